//go:build unix

package redisstore

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestASilentSubscriptionIsReplaced(t *testing.T) {
	t.Parallel()
	gateway := testenv.ProxyTo(t, server(t).Addr())
	r, err := connect(t.Context(), "redis://"+gateway.Addr, Options{Key: "subscription"})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	other, err := connect(t.Context(), address(t), Options{Key: "subscription"})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, other)
	shows := func(want string) func() bool {
		return func() bool { value, _, _ := r.Peek(regstore.Book); return string(value) == want }
	}
	version, err := other.Swap(t.Context(), regstore.Book, "", []byte("before"))
	testenv.Check(t, err)
	testenv.Check(t, r.Changed(t.Context(), regstore.Book, "")) // subscribes
	testenv.Eventually(t, "notifications arrive", shows("before"))
	gateway.Silence()
	_, err = other.Swap(t.Context(), regstore.Book, version, []byte("after"))
	testenv.Check(t, err)
	testenv.Eventually(t, "notifications arrive again", shows("after"))
}

func TestALeaderOutlivesSilentConnections(t *testing.T) {
	t.Parallel()
	gateway := testenv.ProxyTo(t, server(t).Addr())
	st := opened(t, "redis://"+gateway.Addr, Options{Key: "silence"})
	// Requests at the same time leave several connections in the pool.
	var requests sync.WaitGroup
	for range 8 {
		requests.Go(func() {
			if _, err := st.List(t.Context(), store.Keys("k")); err != nil {
				t.Error(err)
			}
		})
	}
	requests.Wait()
	testenv.Check(t, operatetest.OutlivesSilence(t.Context(), t, st, opened(t, address(t), Options{Key: "silence"}), gateway.Silence))
}

// One address leads to the master. After a switch, the connections to the old master stay open.
func TestADemotedMasterIsLeft(t *testing.T) {
	t.Parallel()
	for name, options := range map[string][]string{
		"read-only replica": nil,
		"writable replica":  {"--replica-read-only", "no"},
		"user without ROLE": {"--user", "default", "on", "nopass", "~*", "&*", "+@all", "-role"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			old, promoted := redistest.New(t, options...), redistest.New(t)
			gateway := testenv.ProxyTo(t, old.Addr())
			var handles [2]*registers // one for each kind of request
			for i := range handles {
				r, err := connect(t.Context(), "redis://"+gateway.Addr, Options{})
				testenv.Check(t, err)
				testenv.CloseAtEnd(t, r)
				handles[i] = r
			}
			reader, writer := handles[0], handles[1]
			version, err := writer.Swap(t.Context(), "k", "", []byte("old"))
			testenv.Check(t, err)
			_, _, err = reader.Load(t.Context(), "k")
			testenv.Check(t, err)
			gateway.Retarget(promoted.Addr())
			nobody := testenv.ProxyTo(t, "") // the old master keeps its data
			host, port, _ := net.SplitHostPort(nobody.Addr)
			command(t, old, "REPLICAOF", host, port)

			if value, _, _ := reader.Load(t.Context(), "k"); value != nil {
				t.Errorf("read %q from the demoted master", value)
			}
			if _, err := writer.Swap(t.Context(), "k", version, []byte("stale")); err == nil {
				t.Error("a write to the demoted master has succeeded")
			}
			testenv.Eventually(t, "a write to the new master", func() bool {
				_, err := writer.Swap(t.Context(), "k", "", []byte("new"))
				return err == nil || errors.Is(err, regstore.ErrRefused)
			})
			testenv.Eventually(t, "a read from the new master", func() bool {
				value, _, _ := reader.Load(t.Context(), "k")
				return string(value) == "new"
			})
		})
	}
}

// command sends a command to a server, as an operator does.
func command(t *testing.T, s *redistest.Server, args ...any) {
	t.Helper()
	client := redis.NewClient(&redis.Options{Addr: s.Addr(), ReadTimeout: testenv.Patience})
	defer client.Close()
	testenv.Check(t, client.Do(t.Context(), args...).Err())
}

func TestAConnectionOutlastsAStallWhileNewOnesFail(t *testing.T) {
	t.Parallel()
	gateway := testenv.ProxyTo(t, server(t).Addr())
	r, err := connect(t.Context(), "redis://"+gateway.Addr, Options{Key: "stall"})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	read := func(ctx context.Context) error { _, _, err := r.Load(ctx, "k"); return err }
	testenv.Check(t, operatetest.OutlastsStall(t.Context(), gateway, read, time.Hour, 300*time.Millisecond)) // readTime ends the first
}
