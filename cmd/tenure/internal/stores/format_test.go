package stores

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/store"
)

// smallURLs end where a parameter may follow.
var smallURLs = []string{
	"kube://a/b?kubeconfig=/absent&", "consul://127.0.0.1:1/b?", "nats://127.0.0.1:1/b?replicas=3&", "redis://127.0.0.1:1/?key=b&",
	"s3://bucket/b?endpoint=http://127.0.0.1:1&region=r&", "mysql://app@127.0.0.1:1/app?",
}

func TestTheFormatReachesChildrenButDoesNotNameTheStore(t *testing.T) {
	t.Parallel()
	for _, url := range smallURLs {
		without := Absolute(url[:len(url)-1])
		for _, format := range []string{"format=1", "format=2"} {
			if with := Absolute(url + format); !strings.Contains(with, format) || WithoutTuning(with) != without {
				t.Errorf("%s%s is spelled %s, and compared as %s; want %s", url, format, with, WithoutTuning(with), without)
			}
		}
	}
}

func TestAFormatThatTheStoreLacksIsRefused(t *testing.T) {
	t.Parallel()
	refused := func(url, says string) {
		if _, err := OpenToWrite(t.Context(), url); !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v; want ErrInvalid with %q", url, err, says)
		}
	}
	for _, url := range smallURLs {
		for _, format := range []string{"3", "0", "two"} {
			refused(url+"format="+format, "want format=1 or format=2")
		}
		refused(url+"format=", "once")
		refused(url+"format=1&format=2", "once")
	}
	for _, url := range []string{
		"sqlite:" + t.TempDir() + "/tenure.db?", "etcd://127.0.0.1:1/?", "postgresql://app@127.0.0.1:1/app?schema=s&", "redis://127.0.0.1:1/?name=b&",
	} {
		refused(url+"format=2", "only for small stores")
	}
}

func TestAFileWithAFormatInItsNameStaysInUse(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tenure.db?format=2")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	st, url, err := Open(t.Context(), "sqlite:"+file, ToWrite)
	if err != nil {
		t.Fatal(err)
	}
	if err := st.Close(); err != nil || url != "sqlite:"+file {
		t.Errorf("opened %s, %v", url, err)
	}
}
