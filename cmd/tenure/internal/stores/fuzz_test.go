package stores

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// FuzzStoreURLs checks that a URL has one spelling, and that an invalid one cannot be opened.
func FuzzStoreURLs(f *testing.F) {
	for _, url := range []string{
		"sqlite:tenure.db", "sqlite:///var/lib/tenure.db", "sqlite:", "mem:", "zk://x", "",
		"redis://u:p@x:1/2?key=a&replicas=1", "rediss://%zz", "nats://u:p@a,b:1/n?creds=f&replicas=3", "postgres://u@h/d?schema=s", "kube://n/m?context=c", "consul://h/a/b?dc=d", ":", "etcd:",
		"mysql://u:p@h:1/d?name=n&cacert=f", "mysql://%zz", "s3://b/a/b?endpoint=http://127.0.0.1:1&region=r", "s3:",
		"jdbc:postgresql://h/d?ssl=true&password=a+b", "jdbc:mysql://h/d?useSSL=false", "postgresql+asyncpg://h/d?ssl=require",
	} {
		f.Add(url)
	}
	for _, c := range spellings {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, url string) {
		spelled, err := storeurl.Spell(url, Drivers...)
		if again, againErr := storeurl.Spell(spelled, Drivers...); err == nil && (againErr != nil || again != spelled) {
			t.Errorf("%q is %q, and that %q, %v", url, spelled, again, againErr)
		}
		if err == nil || formerly(url, "") != "" { // the latter is a file, which may exist
			return
		}
		if _, err := OpenToWrite(t.Context(), url); !errors.Is(err, store.ErrInvalid) || !strings.HasPrefix(err.Error(), "store "+strconv.Quote(storeurl.Redacted(url))+": ") {
			t.Errorf("%q: %v", url, err)
		}
	})
}
