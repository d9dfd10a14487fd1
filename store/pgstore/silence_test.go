//go:build unix

package pgstore

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

// inPool opens a store with a pool of the program.
func inPool(t *testing.T, url string, opts Options) *Store {
	t.Helper()
	pool, err := pgxpool.New(t.Context(), url)
	testenv.Check(t, err)
	t.Cleanup(pool.Close)
	st, err := New(t.Context(), pool, opts)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, st)
	return st
}

// The leader has about a second for its login. So the test runs alone: others keep the server busy with dozens of logins and writers.
func TestSilentConnectionsAreLeft(t *testing.T) {
	for _, name := range []string{"Open", "New"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url, balancer := newDatabase(t), testenv.ProxyTo(t, server(t).Addr())
			other := open(t, url, Options{})
			url = strings.Replace(url, server(t).Addr(), balancer.Addr, 1)
			var st *Store
			if name == "New" {
				st = inPool(t, url, Options{})
			} else {
				st = open(t, url, Options{})
			}
			testenv.Check(t, operatetest.OutlivesSilence(t.Context(), t, st, other, func() {
				var calls sync.WaitGroup
				for range connpool.Connections { // they leave idle connections
					calls.Go(func() {
						if err := st.call(t.Context(), nothing, "SELECT pg_sleep(0.2)"); err != nil {
							t.Error(err)
						}
					})
				}
				calls.Wait()
				testenv.Check(t, st.call(t.Context(), nothing, "SELECT")) // or the sleeps would look like a slow network
				balancer.Silence()
			}))
		})
	}
}

// The timeout for a login is longer than the test, so a silent host must not be waited for.
func TestTheHostThatWorksIsFound(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	var proxies []*testenv.Proxy // one for each try
	var hosts []string
	for range 3 {
		proxy, err := testenv.NewProxy("postgres://" + server(t).Addr())
		testenv.Check(t, err)
		testenv.CloseAtEnd(t, proxy)
		proxies, hosts = append(proxies, proxy), append(hosts, proxy.Addr)
	}
	silent, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts connections, and nobody answers
	testenv.Check(t, err)
	defer silent.Close()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	st, err := Open(ctx, strings.Replace(url, "@", fmt.Sprintf("@%s,%s,", silent.Addr(), strings.Join(hosts, ",")), 1)+"&connect_timeout=3600", Options{})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, st)
	testenv.Check(t, operatetest.OutlivesSilence(ctx, t, st, open(t, url, Options{}), func() {
		proxies[0].Cut()
		proxies = proxies[1:]
	}))
}

// pgx waits 15 s for the end of a connection whose statement was cancelled.
func TestCloseEndsSilentConnections(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	proxy, err := testenv.NewProxy("postgres://" + server(t).Addr())
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, proxy)
	st := open(t, strings.Replace(url, server(t).Addr(), proxy.Addr, 1), Options{})
	proxy.Cut()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if _, err := st.List(ctx, store.Keys("a")); err == nil {
		t.Fatal("a read has passed the cut")
	}
	began := time.Now()
	testenv.Check(t, st.Close())
	if took := time.Since(began); took > 14*time.Second {
		t.Errorf("Close has waited %v, for the timeout of pgx", took)
	}
}

// After a restore, new commits have revisions that the feed has seen already.
func TestTheFeedEndsWhenTheDatabaseHasLostCommits(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	db := database{open(t, url, Options{})}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	put := func(key string) store.Revision {
		res, err := db.Commit(ctx, store.Tx{Then: []store.Op{store.Put(key, nil, store.NoLease)}})
		testenv.Check(t, err)
		return res.Revision
	}
	kept := put("kept")
	put("lost")
	var ended error
	for ch, err := range db.Watch(ctx, "lost", kept) {
		if ended = err; len(ch.Events) > 0 {
			exec1(t, url, fmt.Sprintf(`WITH l AS (DELETE FROM tenure.log WHERE revision > %[1]d), e AS (DELETE FROM tenure.entries WHERE modified > %[1]d)
				UPDATE tenure.state SET revision = %[1]d`, kept))
			_, err := db.List(ctx, store.Keys("kept")) // as a heartbeat does
			testenv.Check(t, err)
		}
	}
	if ended == nil || !strings.Contains(ended.Error(), errAhead.Error()) {
		t.Fatalf("the watch has ended with %v, want %v", ended, errAhead)
	}
	for ch, err := range db.Watch(ctx, "new", kept) {
		testenv.Check(t, err)
		if len(ch.Events) > 0 {
			break
		}
		put("new")
	}
}

// Each call without an answer occupies its own connection, so a member may get through all silent ones by itself. This test has no
// other calls: the one after the first must use a new connection.
func TestOneLostCallRetiresAllConnections(t *testing.T) {
	t.Parallel()
	url, proxy := newDatabase(t), testenv.ProxyTo(t, server(t).Addr())
	st := open(t, strings.Replace(url, server(t).Addr(), proxy.Addr, 1), Options{})
	var releases []func()
	for range connpool.Connections {
		_, release, err := st.pool.Acquire(t.Context())
		testenv.Check(t, err)
		releases = append(releases, release)
	}
	for _, release := range releases {
		release()
	}
	proxy.Silence()
	call := func(limit time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		return st.call(ctx, nothing, "SELECT")
	}
	if call(300*time.Millisecond) == nil {
		t.Fatal("a silent connection has answered")
	}
	testenv.Check(t, call(testenv.Patience))
}
