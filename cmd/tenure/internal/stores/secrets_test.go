package stores

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// Each URL names only a closed port of this host, however a client cuts it.
func TestNoDriverShowsASecretOfAURL(t *testing.T) {
	const secret = "Sesame77"
	nobody := testenv.Addresses(t, 1)[0]
	t.Chdir(t.TempDir())
	t.Setenv("KUBECONFIG", "missing")
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	var urls []string
	for _, d := range Drivers {
		scheme := d.Schemes[0] + "://"
		for _, password := range []string{"S", "S@HOST/S", "S/S", "S#S", "S?S", "S?S=S", "S%S", "S%zz", "S S", "S\"S", "S;S&S"} {
			urls = append(urls, scheme+"app:"+password+"@HOST/1")
		}
		for _, tail := range []string{"?password=S", "?password=S&S", "?password=S%S", "?token=S;S", "?api_key=S", "?X-Amz-Signature=S", "?S", ";password=S", "&password=S", " password=S"} {
			urls = append(urls, scheme+"HOST/1"+tail)
		}
		urls = append(urls, scheme+"app:S", d.Schemes[0]+":/app:S@HOST/1", "jdbc:"+scheme+"HOST/1?user=app&password=S", d.Schemes[0]+"+other://app:S@HOST/1")
	}
	urls = append(urls, "S", "host=HOST password=S S", "Server=HOST;Pwd=S;S", "HOST,password=S", "app:S@tcp(HOST)/app", "mysql://app:S@tcp(HOST)/app",
		"nats://S@HOST", "redis://S@HOST", "consul://S@HOST", "s3://bucket?endpoint=http://app:S@HOST", "etcd://HOST?proxy=socks5://app:S%40HOST")
	for _, url := range urls {
		url = strings.NewReplacer("HOST", nobody, "Server", "Server", "Signature", "Signature", "S", secret).Replace(url)
		if strings.HasPrefix(url, "sqlite:/") && !strings.HasPrefix(url, "sqlite://") { // a valid path
			continue
		}
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond) // some clients dial again and again
		_, _, err := Open(ctx, url, ToRead)
		cancel()
		if err == nil || strings.Contains(strings.ToLower(err.Error()), strings.ToLower(secret)) {
			t.Errorf("%s: %v", url, err)
		}
	}
}
