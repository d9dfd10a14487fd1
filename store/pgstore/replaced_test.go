//go:build unix

package pgstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

// listenersSQL counts the connections of feeds. A feed's last statement may be a ping.
const listenersSQL = "SELECT count(*)::text FROM pg_stat_activity WHERE query LIKE 'LISTEN%' OR query = '-- ping'"

// portOf returns the port of the server that answers the calls of a store.
func portOf(t *testing.T, st *Store) (port int) {
	t.Helper()
	testenv.Eventually(t, "the store answers", func() bool { return st.call(t.Context(), firstRow(&port), "SELECT inet_server_port()") == nil })
	return port
}

// distantPair is pair with a standby whose logins take longer than stagger.
func distantPair(t *testing.T) (primary, standby *pgtest.Server, url string) {
	t.Helper()
	primary, standby, url = pair(t)
	way := testenv.ProxyTo(t, standby.Addr())
	way.Delay(connpool.Stagger / 5)
	return primary, standby, strings.Replace(url, standby.Addr(), way.Addr, 1)
}

// The old primary was stopped before the promotion, but starts again when its host boots. Members on it would elect a second leader.
func TestNewProcessRefusesTwoPrimaries(t *testing.T) {
	t.Parallel()
	primary, standby, url := pair(t)
	open(t, url, Options{})
	testenv.Check(t, standby.Promote(t.Context()))
	testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
		began := time.Now()
		st, err := Open(t.Context(), url, Options{})
		switch {
		case err == nil && time.Since(began) >= connpool.CompareTimeout:
			return errors.Join(testenv.Latef("the logins have taken %v", time.Since(began)), st.Close())
		case err == nil:
			return errors.Join(errors.New("a new process uses one of two primaries"), st.Close())
		case !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "stop the old primary "+primary.Addr()):
			return fmt.Errorf("want a transient error that names the old primary, got %w", err)
		}
		return nil
	}))
	open(t, url, Options{ReadOnly: true})
	primary.Kill()
	if port := portOf(t, open(t, url, Options{})); port != standby.Port {
		t.Errorf("after the old primary has stopped, a new process uses port %d", port)
	}
}

// The old primary answers logins and reads, and sooner than the new one. Its writes wait for the standby.
func TestMembersLeaveASynchronousPrimaryThatWasReplaced(t *testing.T) {
	t.Parallel()
	primary, standby, url := distantPair(t)
	synchronize(t, primary)
	handles := map[string]*Store{"synchronous=on": open(t, url, Options{Synchronous: true}), "a plain URL": open(t, url, Options{Schema: "plain"})}
	var members []*tenure.Member
	terms := map[string]*tenure.Leadership{}
	for name, st := range handles {
		m, err := tenure.Join(t.Context(), st, tenure.Options{ID: "a", TTL: time.Hour, Heartbeat: time.Second})
		testenv.Check(t, err)
		defer m.Close()
		members = append(members, m)
		terms[name], err = m.Campaign(t.Context(), "x", tenure.CampaignOptions{})
		testenv.Check(t, err)
	}
	testenv.Check(t, standby.Promote(t.Context()))

	for name, st := range handles {
		testenv.Eventually(t, "the member with "+name+" has left", func() bool { return portOf(t, st) == standby.Port })
		testenv.Eventually(t, "the term with "+name+" commits", func() bool {
			_, err := terms[name].Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}})
			return err == nil || !terms[name].Held()
		})
		if !terms[name].Held() {
			t.Errorf("the term with %s has ended: %v", name, terms[name].Cause())
		}
		if st.pool.Retire(); portOf(t, st) != standby.Port {
			t.Errorf("the member with %s has returned to the old primary", name)
		}
	}
	for _, opts := range []Options{{Synchronous: true}, {ReadOnly: true}} {
		testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
			began := time.Now()
			st := open(t, url, opts)
			switch took := time.Since(began); {
			case portOf(t, st) == standby.Port:
				return nil
			case took >= connpool.HostTimeout: // the search has stopped waiting for the new primary
				return testenv.Latef("the logins have taken %v", took)
			}
			return fmt.Errorf("a new process with %+v uses the old primary", opts)
		}))
	}
	for _, m := range members {
		testenv.Check(t, m.Close())
	}
	standby.Kill()
	for name, st := range handles {
		for range 3 {
			if err := st.call(t.Context(), nothing, "SELECT"); !errors.Is(err, store.ErrUnavailable) {
				t.Errorf("without the new primary, a call with %s returns %v", name, err)
			}
		}
	}
}

// A proxy keeps the connection of the standby open, so only the writes that hang show the fault.
func TestAStoreLeavesAPrimaryThatStillListsItsStandby(t *testing.T) {
	t.Parallel()
	primary, standby, url := distantPair(t)
	link := testenv.ProxyTo(t, primary.Addr())
	_, port, _ := strings.Cut(link.Addr, ":")
	set(t, standby, fmt.Sprintf("primary_conninfo = 'host=127.0.0.1 port=%s user=%s password=%s application_name=far'", port, pgtest.User, pgtest.Password))
	standby.Kill()
	testenv.Check(t, standby.Run(t.Context()))
	set(t, primary, "wal_sender_timeout = 0")
	set(t, primary, "synchronous_standby_names = 'far'")
	testenv.Eventually(t, "replication is synchronous", func() bool {
		return exec1(t, primary.URL("postgres"), "SELECT sync_state FROM pg_stat_replication WHERE application_name = 'far'") == "sync"
	})
	st := open(t, url, Options{Synchronous: true})
	lease, err := st.Grant(t.Context(), time.Hour)
	testenv.Check(t, err)
	var seen atomic.Bool
	var watching sync.WaitGroup
	t.Cleanup(watching.Wait)
	watching.Go(func() {
		for retry.Sleep(t.Context(), connpool.Stagger) {
			if l, err := st.List(t.Context(), store.Keys("a")); err == nil {
				for ch, err := range st.Watch(t.Context(), "a", l.Revision) {
					seen.CompareAndSwap(false, err == nil && len(ch.Events) > 0)
				}
			}
		}
	})
	testenv.Eventually(t, "the store listens", func() bool {
		return exec1(t, primary.URL("postgres"), listenersSQL) != "0"
	})
	link.Silence()
	testenv.Check(t, standby.Promote(t.Context()))

	testenv.Eventually(t, "a renewal succeeds", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		_, err := st.Renew(ctx, lease.ID)
		return err == nil
	})
	testenv.Eventually(t, "the store listens on the new primary", func() bool {
		return exec1(t, standby.URL("postgres"), listenersSQL) != "0"
	})
	other := open(t, standby.URL("postgres"), Options{Synchronous: true})
	testenv.Eventually(t, "the watch shows a commit of the new primary", func() bool {
		_, err := other.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}})
		return err == nil && seen.Load()
	})
}

// A write that has waited in vain for the standby is visible on the old primary, and the new one gives its revision to another.
func TestALateWitnessOfAnUnconfirmedWriteEndsNoTerm(t *testing.T) {
	t.Parallel()
	primary, standby, _ := pair(t)
	synchronize(t, primary)
	way, opts := testenv.ProxyTo(t, primary.Addr()), Options{Synchronous: true}
	witness := open(t, strings.Replace(primary.URL("postgres"), primary.Addr(), way.Addr, 1), opts)
	put := func(ctx context.Context, value string) error {
		_, err := witness.Commit(ctx, store.Tx{Then: []store.Op{store.Put("a", []byte(value), store.NoLease)}})
		return err
	}
	shows := func(value string) bool {
		l, err := witness.List(t.Context(), store.Keys("a"))
		return err == nil && string(l.Entries[0].Value) == value
	}
	lease, err := witness.Grant(t.Context(), time.Minute)
	testenv.Check(t, errors.Join(err, put(t.Context(), "kept"), witness.Revoke(t.Context(), lease.ID)))
	testenv.Check(t, standby.Promote(t.Context()))
	unconfirmed := make(chan error, 1)
	go func() { unconfirmed <- put(t.Context(), "lost") }()
	testenv.Eventually(t, "the old primary shows the write", func() bool {
		exec1(t, primary.URL("postgres"), "SELECT count(pg_cancel_backend(pid))::text FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
		return shows("lost")
	})
	if err := <-unconfirmed; !errors.Is(err, errUnreplicated) {
		t.Fatalf("the write on the old primary: %v", err)
	}

	m, err := tenure.Join(t.Context(), open(t, standby.URL("postgres"), opts), tenure.Options{ID: "b", TTL: time.Minute})
	testenv.Check(t, err)
	defer m.Close()
	l, err := m.Campaign(t.Context(), "x", tenure.CampaignOptions{})
	testenv.Check(t, err)
	way.Retarget(standby.Addr())
	way.Break()
	testenv.Eventually(t, "the witness reads the new primary", func() bool { return shows("kept") })
	if _, err := l.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("b", nil, store.NoLease)}}); err != nil {
		t.Errorf("a commit of the term: %v", err)
	}
}
