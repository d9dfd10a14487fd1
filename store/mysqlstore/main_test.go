//go:build unix

package mysqlstore

import (
	"context"
	"os"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
)

var server = testenv.Shared(func(ctx context.Context) (*mysqltest.Server, error) {
	return mysqltest.Start(ctx, "--max-connections=500")
})

func TestMain(m *testing.M) { os.Exit(testenv.Main(m, 16)) }

func opened(tb testing.TB, url string) *Store {
	tb.Helper()
	s, err := OpenURL(tb.Context(), url)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := s.Close(); err != nil {
			tb.Error(err)
		}
	})
	return s
}
