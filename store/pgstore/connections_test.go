//go:build unix

package pgstore

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

// limited is a database whose role may have a limited number of connections.
type limited struct {
	t         *testing.T
	url, role string
	admin     *pgx.Conn
}

func newLimited(t *testing.T, limit int) limited {
	t.Helper()
	url := newDatabase(t)
	admin, err := pgx.Connect(t.Context(), url)
	must(t, err)
	t.Cleanup(func() { _ = admin.Close(context.Background()) })
	role := "of_" + admin.Config().Database
	_, err = admin.Exec(t.Context(), fmt.Sprintf("CREATE ROLE %s LOGIN PASSWORD 'secret' CONNECTION LIMIT %d; GRANT CREATE ON DATABASE %s TO %[1]s",
		role, limit, admin.Config().Database))
	must(t, err)
	return limited{t, url + "&password=secret&user=" + role, role, admin}
}

// connections counts those of the role, on the server.
func (l limited) connections() (n int) {
	must(l.t, l.admin.QueryRow(l.t.Context(), "SELECT count(*) FROM pg_stat_activity WHERE usename = $1", l.role).Scan(&n))
	return n
}

// burst lets many goroutines write a key each, and wait until a watch shows it.
func burst(t *testing.T, st store.Store, n int) error {
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	var all sync.WaitGroup
	errs := make([]error, n)
	for i := range n {
		all.Go(func() {
			key, written := fmt.Sprintf("key-%d.", i), false
			for ch, err := range st.Watch(ctx, key, 0) {
				if err == nil && !written {
					_, err = st.Commit(ctx, store.Tx{Then: []store.Op{store.Put(key, nil, store.NoLease)}})
					written = true
				}
				if errs[i] = err; err != nil || len(ch.Events) > 0 {
					return
				}
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

func TestOneConnectionServesLeasesAndWatches(t *testing.T) {
	t.Parallel()
	db := newLimited(t, -1)
	st, err := OpenURL(t.Context(), db.url+"&one_connection=on")
	must(t, err)
	testenv.CloseAtEnd(t, st)
	campaign(t, st, "a", "x")
	must(t, burst(t, st, 20))
	testenv.Eventually(t, "one connection", func() bool { return db.connections() == 1 })

	other := open(t, db.url, Options{})
	for ch, err := range st.Watch(t.Context(), "other", 0) {
		must(t, err)
		if len(ch.Events) > 0 {
			break
		}
		_, err = other.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("other", nil, store.NoLease)}})
		must(t, err)
	}
}

func TestASlowStatementDoesNotHoldUpARenewalOnOneConnection(t *testing.T) {
	t.Parallel()
	db := newLimited(t, -1)
	st := open(t, db.url, Options{OneConnection: true})
	lease, err := st.Grant(t.Context(), time.Hour)
	must(t, err)
	_, err = db.admin.Exec(t.Context(), "BEGIN; SELECT FROM tenure.state FOR UPDATE")
	must(t, err)
	committed := make(chan error, 1)
	go func() {
		_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("slow", nil, store.NoLease)}})
		committed <- err
	}()
	testenv.Eventually(t, "the commit to wait", func() (waits bool) {
		must(t, db.admin.QueryRow(t.Context(), "SELECT EXISTS (SELECT FROM pg_locks WHERE pg_backend_pid() = ANY(pg_blocking_pids(pid)))").Scan(&waits))
		return waits
	})
	_, err = st.Renew(t.Context(), lease.ID)
	must(t, err)
	_, err = db.admin.Exec(t.Context(), "COMMIT")
	must(t, errors.Join(err, <-committed))
	testenv.Eventually(t, "one connection again", func() bool { return db.connections() == 1 })
}

func TestAnIdleMemberHasTwoConnectionsAfterABusyTime(t *testing.T) {
	t.Parallel()
	db := newLimited(t, -1)
	st := open(t, db.url+"&pool_health_check_period=1h", Options{}) // the pool itself closes nothing
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	campaign(t, st, "a", "x")
	next, stop := iter.Pull2(st.Watch(ctx, "k", 0))
	defer stop()
	_, err, _ := next()
	must(t, err)
	lease, err := st.Grant(ctx, time.Hour)
	must(t, err)

	blocker, err := pgx.Connect(ctx, server(t).URL(db.admin.Config().Database))
	must(t, err)
	defer func() { _ = blocker.Close(ctx) }()
	_, err = blocker.Exec(ctx, "BEGIN; LOCK tenure.entries")
	must(t, err)
	const slow = connpool.Connections - 1
	listed := make(chan error, slow)
	for range slow {
		go func() {
			_, err := st.List(ctx, store.Keys("k"))
			listed <- err
		}()
	}
	testenv.Eventually(t, "a connection for each slow call", func() bool { return db.connections() > slow })
	_, err = st.Renew(ctx, lease.ID) // it waits for none of them
	must(t, err)
	_, err = blocker.Exec(ctx, "COMMIT")
	must(t, errors.Join(err, <-listed, <-listed, <-listed))
	testenv.Eventually(t, "two connections", func() bool { return db.connections() == 2 })
}

func TestAStoreGoesOnWithItsConnectionWhenTheServerIsFull(t *testing.T) {
	t.Parallel()
	db := newLimited(t, 1)
	st := open(t, db.url, Options{})
	_, err := Open(t.Context(), db.url, Options{})
	if !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "raise max_connections") {
		t.Errorf("a second store: %v", err)
	}
	began := time.Now()
	if err := burst(t, st, 20); err != nil && time.Since(began) < 3*time.Second { // later, the store may replace a connection as silent
		t.Error(err)
	}
}

func TestAFullPoolerIsAnOutage(t *testing.T) {
	t.Parallel()
	for _, message := range []string{"no more connections allowed (max_client_conn)", "client connections exceeded (max_db_client_connections)"} {
		e := &pgconn.PgError{Severity: "FATAL", Code: "08P01", Message: message}
		if remedy, kind := pgerr.ExplainLogin(e); !pgerr.TooMany(e) || !errors.Is(kind, store.ErrUnavailable) || remedy == "" {
			t.Errorf("%s: %v%s", message, kind, remedy)
		}
	}
}

func TestWatchesInQuickSuccessionShareALogin(t *testing.T) {
	t.Parallel()
	st := open(t, newDatabase(t), Options{})
	f := st.join()
	left := time.Now()
	st.leave(f)
	if st.join() != f && time.Since(left) < feedLinger {
		t.Error("the second watch has a new feed")
	}
}
