//go:build unix

package redisstore

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

var bothForms = []Options{{Name: "app"}, {Key: "old"}}

// catchUp waits until the replica has all writes of the master.
func catchUp(t *testing.T, master, replica *redistest.Server) {
	t.Helper()
	mark := newMark()
	do(t, master, "SET mark "+mark)
	testenv.Eventually(t, "the replica has caught up", func() bool {
		got, _ := replica.Do(t.Context(), "GET mark") // it fails while the replica loads
		return strings.Contains(got, mark)
	})
}

// wantWait writes a seat in both forms with new handles, which remember nothing.
func wantWait(t *testing.T, when string, s *redistest.Server, want bool) {
	t.Helper()
	for _, opts := range bothForms {
		st := opened(t, "redis://"+s.Addr(), opts)
		_, err := st.Grant(t.Context(), time.Hour) // it sets the length of the wait
		testenv.Check(t, err)
		_, err = st.Commit(t.Context(), putting(keyspace.SeatKey("job"), "v"))
		if want && !errors.Is(err, handlestate.ErrFailedOver) || !want && err != nil {
			t.Errorf("%s, %+v: got %v, want a wait: %v", when, opts, err, want)
		}
	}
}

func TestThePromotionOfAReplicaThatCameLaterIsNoticed(t *testing.T) {
	t.Parallel()
	master := redistest.New(t, "--repl-diskless-sync-delay", "0")
	wantWait(t, "alone", master, false)
	replica := testenv.Own(t, master.Replicate)
	catchUp(t, master, replica)
	do(t, replica, "REPLICAOF NO ONE")
	wantWait(t, "after the promotion", replica, true)
}

func TestOnlyAServerWithReplicasWaitsAfterARestart(t *testing.T) {
	t.Parallel()
	s := redistest.New(t, "--repl-diskless-sync-delay", "0", "--repl-backlog-ttl", "1", "--appendonly", "yes", "--appendfsync", "always")
	wantWait(t, "alone", s, false)
	crash(t, s)
	wantWait(t, "after a restart", s, false)

	backup := testenv.Own(t, s.Replicate) // as redis-cli --rdb
	catchUp(t, s, backup)
	wantWait(t, "with a replica", s, false)
	backup.Kill()
	testenv.Eventually(t, "the backlog is freed", func() bool {
		return strings.Contains(fmt.Sprint(do(t, s, "INFO replication")), "repl_backlog_active:0")
	})
	wantWait(t, "alone again", s, false)

	catchUp(t, s, testenv.Own(t, s.Replicate))
	wantWait(t, "with another replica", s, false)
	crash(t, s) // a replica that is restarted as a master looks the same
	wantWait(t, "after a restart with a replica", s, true)
}

func TestANewStoreDoesNotWaitForAPastPromotion(t *testing.T) {
	t.Parallel()
	master := redistest.New(t, "--repl-diskless-sync-delay", "0")
	replica := testenv.Own(t, master.Replicate)
	catchUp(t, master, replica)
	do(t, replica, "REPLICAOF NO ONE")
	wantWait(t, "a new store", replica, false)
}

func TestSettingsThatChangeLaterAreJudged(t *testing.T) {
	t.Parallel()
	for _, opts := range bothForms {
		s := redistest.New(t, "--repl-diskless-sync-delay", "0")
		st := openedStrictly(t, "redis://"+s.Addr(), opts)
		lease, err := st.Grant(t.Context(), time.Hour)
		testenv.Check(t, err)
		await := func(warning string, forgetful bool) {
			t.Helper()
			testenv.Eventually(t, "the store warns: "+warning, func() bool {
				_, err := st.Renew(t.Context(), lease.ID)
				return err == nil && strings.Contains(store.Warning(st), warning)
			})
			if got := st.Capabilities().Forgetful; got != forgetful {
				t.Errorf("%+v, %s: Forgetful is %v", opts, warning, got)
			}
		}
		testenv.Own(t, s.Replicate)
		await("has 1 replica,", false)
		do(t, s, "ACL SETUSER default -info")
		st.settings.Expire()
		await("may not call INFO", true)
	}
}

// The jump hides the lower revision, and a key whose creation was lost looks deleted. A revocation must not reuse its revision either.
func TestAHandleNoticesThatTheJumpHasSkippedItsCommit(t *testing.T) {
	t.Parallel()
	for _, r := range []storeenv.Replication{storeenv.RedisAsync, storeenv.RedisFullAsync} {
		s := storeenv.Replicated(t, r)
		var handles [2]*Store
		for i := range handles {
			st, err := OpenURL(t.Context(), s.URL)
			testenv.Check(t, err)
			t.Cleanup(func() { _ = st.Close() })
			handles[i] = st
		}
		witness, other := handles[0], handles[1]
		lease, err := other.Grant(t.Context(), time.Hour)
		testenv.Check(t, err)
		_, err = other.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("leased", nil, lease.ID)}})
		testenv.Check(t, err)
		s.Replicas.Detach()
		_, err = witness.Commit(t.Context(), putting("lost", "v"))
		testenv.Check(t, err)
		s.Replicas.FailOver()
		testenv.Eventually(t, "the lease ends", func() bool { return !errors.Is(other.Revoke(t.Context(), lease.ID), store.ErrUnavailable) })
		testenv.Eventually(t, "the new master answers", func() bool {
			_, err = witness.List(t.Context(), store.Keys("another"))
			return err == nil || errors.Is(err, store.ErrWentBack)
		})
		if err == nil {
			t.Errorf("%s: the loss stays unnoticed", r)
		}
	}
}
