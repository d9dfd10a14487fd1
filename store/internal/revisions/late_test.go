package revisions_test

import (
	"errors"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

// promoteBackup is a failover that loses the commits since a backup. It skips only a few revisions.
func promoteBackup(t *testing.T, mem *memstore.Store, restore func()) {
	t.Helper()
	restore()
	before := list(t, mem).Revision
	for range 10 {
		put(t, mem, "skipped")
	}
	_, err := mem.Commit(t.Context(), store.Tx{Then: revisions.Jump(before)})
	testenv.Check(t, err)
	failOver(t, mem)
}

func TestAWitnessOfALostCommitRaisesTheBaseOnlyWhileAHolderCanBeHidden(t *testing.T) {
	for name, c := range map[string]struct {
		lostTTL        time.Duration // of a lease that the failover has lost
		away           time.Duration
		renews, grants bool // before its first read on the new primary
		raises         bool
	}{
		"after the wait":                   {away: 2 * ttl},
		"with a new lease":                 {away: 2 * ttl, grants: true},
		"during the wait":                  {away: ttl - time.Second, raises: true},
		"with a lease from before":         {away: 2 * ttl, renews: true, raises: true},
		"with a longer TTL":                {away: 2 * time.Minute, lostTTL: time.Minute, raises: true},
		"with a longer TTL, after an hour": {away: 2 * time.Hour, lostTTL: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, mem *memstore.Store) {
				witness, other := revisions.New(mem.Open(), false), revisions.New(mem.Open(), false)
				lease, err := witness.Grant(t.Context(), ttl)
				testenv.Check(t, err)
				if !c.renews {
					testenv.Check(t, witness.Revoke(t.Context(), lease.ID))
				}
				restore := mem.Backup()
				if c.lostTTL > 0 {
					_, err = witness.Grant(t.Context(), c.lostTTL)
					testenv.Check(t, err)
				}
				lost := put(t, witness, "lost").Revision
				promoteBackup(t, mem, restore)
				before := list(t, other).Revision
				for end := time.Now().Add(c.away); time.Now().Before(end); time.Sleep(time.Second) { // virtual
					if c.renews {
						_, err = witness.Renew(t.Context(), lease.ID)
						testenv.Check(t, err)
					}
				}
				if c.grants {
					_, err = witness.Grant(t.Context(), ttl)
					testenv.Check(t, err)
				}
				if _, err = witness.List(t.Context(), store.Keys("lost")); !errors.Is(err, store.ErrWentBack) || !errors.Is(err, store.ErrUnavailable) {
					t.Errorf("the first listing of the witness: %v", err)
				}
				if raised := list(t, revisions.New(mem.Open(), true)).Revision > before+100; raised != c.raises {
					t.Fatalf("the base was raised: %v", raised)
				}
				if !c.raises && (list(t, witness).Revision <= lost || put(t, witness, "lost", store.ModifiedAt("lost", lost)).Committed) {
					t.Errorf("the witness still counts from the lost revision %d", lost)
				}
			})
		})
	}
}

func TestALateWitnessEndsItsWatches(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		raw := faultstore.New(mem.Open())
		witness := revisions.New(raw, false)
		defer witness.Close()
		ledOnce(t, witness, "web", ttl)
		restore, ended := mem.Backup(), make(chan error, 1)
		lost := put(t, witness, "lost").Revision
		raw.Inject(faultstore.Fault{Kind: faultstore.Partition, Ops: faultstore.OpWatch})
		go func() {
			for _, err := range witness.Watch(t.Context(), "", lost) {
				ended <- err
				return
			}
		}()
		promoteBackup(t, mem, restore)
		list(t, revisions.New(mem.Open(), false))
		time.Sleep(2 * ttl) // virtual
		if len(ended) > 0 {
			t.Fatalf("the watch has passed the partition: %v", <-ended)
		}
		_, _ = witness.List(t.Context(), store.Keys("lost"))
		if err := <-ended; !errors.Is(err, store.ErrCompacted) {
			t.Errorf("the watch has ended with %v", err)
		}
	})
}
