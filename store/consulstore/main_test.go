package consulstore

import (
	"os"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
)

var server = testenv.Shared(consultest.Start)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m, 16)) }

// address returns the address of the server that all tests share.
func address(t *testing.T) string {
	t.Helper()
	return server(t).Addr()
}

func opened(t *testing.T, address string, opts Options) *Store {
	t.Helper()
	s, err := Open(t.Context(), address, opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}
