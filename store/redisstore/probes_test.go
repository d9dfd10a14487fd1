//go:build unix

package redisstore

import (
	"context"
	"crypto/rand"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestTheLogIsCheckedRarelyOnlyWhileAllWatchesHaveAHeartbeat(t *testing.T) {
	t.Parallel()
	st := opened(t, address(t), Options{Name: rand.Text()})
	raw := st.full.raw
	blocks := func(what string, watches int, want time.Duration) {
		t.Helper()
		testenv.Eventually(t, what, func() bool { return raw.feed.Watches() >= watches && raw.blockFor() == want })
	}
	m, err := tenure.Join(t.Context(), st, tenure.Options{ID: "m"})
	testenv.Check(t, err)
	blocks("a member blocks for long", 1, lazyBlockTime)

	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	watching.Go(func() {
		for _, err := range st.Watch(ctx, "", 0) {
			if err != nil && ctx.Err() == nil {
				t.Error(err)
			}
		}
	})
	blocks("another watch shortens the wait", 2, blockTime)
	testenv.Check(t, m.Close())
	testenv.Eventually(t, "the member's watches end", func() bool { return raw.feed.Watches() == 1 })
	blocks("the wait stays short without the member", 1, blockTime)
}

// Behind a proxy that closes idle connections, a longer silence would make each member reconnect forever.
func TestIdleConnectionsOutlastAProxysShortTimeout(t *testing.T) {
	t.Parallel()
	const proxyTimeout = 6 * time.Second
	if longest := max(lazyBlockTime, longestQuiet); longest >= proxyTimeout {
		t.Errorf("a connection can be idle for %v, want less than %v", longest, proxyTimeout)
	}
}

func TestAReadPostponesThePingOnlyForAWhile(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := regstore.State{Version: "1-a"}
		load := func(context.Context, string) ([]byte, regstore.Version, error) { return nil, server.Version, nil }
		r := &registers{BookMirror: regstore.NewBookMirror(number, load, nil, nil)}
		defer r.Stop()
		r.Begin(1, map[string]regstore.State{regstore.Book: server})
		read := func() {
			_, _, err := r.Refresh(t.Context(), regstore.Book, "")
			testenv.Check(t, err)
		}
		pings := func(when string, idle time.Duration, want bool) {
			t.Helper()
			if got := r.needsPing(idle); got != want {
				t.Errorf("%s: needsPing is %v, want %v", when, got, want)
			}
		}
		pings("without a read", quiet, true)
		read()
		pings("after a read", quiet, false)
		pings("after a read and a long silence", longestQuiet, true)
		time.Sleep(checkLasts) // virtual
		pings("after the reads have stopped", quiet, true)
		read()
		server.Version = "2-a"
		read()
		pings("after a read has found a missed change", quiet, true)
	})
}
