//go:build unix

package consulstore

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hashicorp/consul/api"
)

// A second read would block this test.
func TestATokenFromANamedPipe(t *testing.T) {
	t.Parallel()
	pipe, written := filepath.Join(t.TempDir(), "token"), make(chan error, 1)
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	go func() { written <- os.WriteFile(pipe, []byte("secret\n"), 0) }()
	r, err := connect("127.0.0.1:1", Options{Config: api.Config{TokenFile: pipe}}) // it sends no request
	if err != nil {
		t.Fatal(err)
	}
	if err := <-written; err != nil || r.conf.Token != "secret" {
		t.Errorf("the token is %q, %v", r.conf.Token, err)
	}
}
