package cli

import (
	"os"
	"path/filepath"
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
