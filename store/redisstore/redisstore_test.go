//go:build unix

package redisstore

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/suites/clustertest"
	"github.com/tenure-go/tenure/internal/suites/registerstest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

var server = testenv.Shared(func(ctx context.Context) (*redistest.Server, error) { return redistest.Start(ctx) })

func TestMain(m *testing.M) {
	redis.SetLogger(&clientLog)
	os.Exit(testenv.Main(m, 16))
}

// address returns the URL of the server that all tests share.
func address(t *testing.T) string {
	t.Helper()
	return "redis://" + server(t).Addr()
}

// opened opens a store that accepts data loss, so that it does not begin with a wait.
func opened(t *testing.T, address string, opts Options) *Store {
	t.Helper()
	opts.AcceptDataLoss = true
	return openedStrictly(t, address, opts)
}

func openedStrictly(t *testing.T, address string, opts Options) *Store {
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

// connect returns the registers of the old form at a URL of go-redis.
func connect(ctx context.Context, address string, opts Options) (*registers, error) {
	t, err := parseClientURL(address)
	if err != nil {
		return nil, err
	}
	return t.connect(ctx, opts)
}

func TestDriver(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	url := address(t)
	registerstest.Run(t, clustertest.Sample(clustertest.OverRegisters()),
		func(ctx context.Context, name string) (regstore.Registers, error) {
			return connect(ctx, url, Options{Key: name, AcceptDataLoss: true})
		},
		func(ctx context.Context, name string) (*Store, error) {
			return Open(ctx, url, Options{Key: name, AcceptDataLoss: true})
		})
}

// An error of Open says what is wrong and what helps, and never has the password.
func TestOpenIsRefused(t *testing.T) {
	t.Parallel()
	locked := redistest.New(t, "--requirepass", "right")
	evicting := redistest.New(t, "--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru")
	for url, c := range map[string]struct {
		is   error
		says string
	}{
		"redis://" + locked.Addr():                     {store.ErrDenied, "NOAUTH"},
		"redis://:s3cret@" + locked.Addr():             {store.ErrDenied, "WRONGPASS"},
		"redis://" + evicting.Addr():                   {store.ErrInvalid, "set maxmemory-policy to noeviction"},
		"redis://:s3cret@host:port/0":                  {store.ErrInvalid, "invalid"},
		"redis://:s3cret@" + server(t).Addr() + "/x":   {store.ErrInvalid, "invalid"},
		"redis://:s3cret@" + server(t).Addr() + "?a=b": {store.ErrInvalid, "unexpected option: a"},
	} {
		s, err := Open(t.Context(), url, Options{})
		if err == nil {
			t.Errorf("%s: opened", url)
			_ = s.Close() // it should not be open
			continue
		}
		if !errors.Is(err, c.is) || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: got %v, want %v that says %q", url, err, c.is, c.says)
		}
	}
}
