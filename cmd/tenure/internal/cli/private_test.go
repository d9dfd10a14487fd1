package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestTheRemedyNamesTheFilesThatSetAStore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const plain = "give --store or set TENURE_STORE"
	if got := storeRemedy(dir); got != plain {
		t.Errorf("without files: %q", got)
	}
	for file, text := range map[string]string{
		"env":       "TENURE_STORE=postgres://app:secret@db/app\n",
		"shop/env":  "FLAGS=-q\n TENURE_STORE=etcd://a\n",
		"nginx/env": "# TENURE_STORE=etcd://a\nFLAGS=-q\n",
	} {
		path := filepath.Join(dir, file)
		testenv.Check(t, os.MkdirAll(filepath.Dir(path), 0o700))
		testenv.Check(t, os.WriteFile(path, []byte(text), 0o600))
	}
	if got, want := storeRemedy(dir), plain+", as in "+filepath.Join(dir, "env")+", "+filepath.Join(dir, "shop", "env"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAPackagedUnitMakesNoPrivateFile(t *testing.T) {
	t.Parallel()
	fresh, used := t.TempDir(), t.TempDir()
	testenv.Check(t, os.WriteFile(used+privateName, nil, 0o600))
	for service, packaged := range map[string]bool{"tenure@shop.service": true, "tenure-cron@shop.service": true, "tenure.service": false, "my@shop.service": false} {
		for _, dir := range []string{"", fresh, used} {
			err := refusePrivateStore(service, dir)
			if (err != nil) != (packaged && dir != used) || err != nil && !strings.Contains(err.Error(), "/etc/tenure/shop/env") {
				t.Errorf("%s with the folder %q: %v", service, dir, err)
			}
		}
	}
}
