//go:build unix

package rotations

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// authorities are those before and after a rotation.
type authorities struct {
	old, next *testenv.Certs
	both      string         // in PEM
	served    *testenv.Certs // the server's files: at first it shows a certificate of old, and trusts both
}

func newAuthorities(t *testing.T) authorities {
	create := func(name string) *testenv.Certs {
		certs, err := testenv.NewCertsOf(name, folder(t))
		testenv.Check(t, err)
		return certs
	}
	a := authorities{old: create("old"), next: create("next"), served: create("served")}
	a.both = read(t, a.old.CA) + read(t, a.next.CA)
	copyCerts(t, a.served, a.old)
	write(t, a.served.CA, a.both)
	return a
}

func copyCerts(t *testing.T, to, from *testenv.Certs) {
	write(t, to.CA, read(t, from.CA))
	write(t, to.Server, read(t, from.Server))
	write(t, to.ServerKey, read(t, from.ServerKey))
	write(t, to.Client, read(t, from.Client))
	write(t, to.ClientKey, read(t, from.ClientKey))
}

func folder(t *testing.T) string {
	dir, err := os.MkdirTemp("", "tenure-rotations-") //nolint:usetesting // the test's name in a path could pass for the cause in a log
	testenv.Check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func read(t *testing.T, file string) string {
	text, err := os.ReadFile(file)
	testenv.Check(t, err)
	return string(text)
}

// write renames a new file into place, and returns its path.
func write(t *testing.T, file, text string) string {
	testenv.Check(t, os.MkdirAll(filepath.Dir(file), 0o700))
	testenv.Check(t, os.WriteFile(file+".new", []byte(text), 0o600))
	testenv.Check(t, os.Rename(file+".new", file))
	return file
}

type object = map[string]any

func toJSON(t *testing.T, o object) string {
	text, err := json.Marshal(o)
	testenv.Check(t, err)
	return string(text)
}
