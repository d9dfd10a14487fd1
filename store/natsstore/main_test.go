package natsstore

import (
	"os"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
)

var server = testenv.Shared(natstest.Start)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m, 16)) }

// address returns the URL of the server that all tests share.
func address(t *testing.T) string {
	t.Helper()
	return server(t).URL()
}
