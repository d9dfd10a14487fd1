package revisions_test

import (
	"errors"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestANewcomerGivesWayToTheLeaderFromBeforeAFlush(t *testing.T) {
	const heartbeat = 3 * time.Second
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		lead := func(id string, st store.Store) tenure.Term {
			m, err := tenure.Join(t.Context(), st, tenure.Options{ID: id, TTL: 2 * time.Minute, Heartbeat: heartbeat})
			testenv.Check(t, err)
			t.Cleanup(func() { testenv.Check(t, errors.Join(m.Close(), st.Close())) })
			term, err := m.Campaign(t.Context(), "web", tenure.CampaignOptions{})
			testenv.Check(t, err)
			return term
		}
		flush, link := mem.Backup(), faultstore.New(mem.Open())
		witness := revisions.New(link, false)
		earlier := lead("earlier", witness)
		heal := link.Inject(faultstore.Fault{Kind: faultstore.Partition})
		flush()
		newcomer := lead("newcomer", revisions.New(mem.Open(), false))
		heal()
		notice(t, witness)
		time.Sleep(2 * heartbeat) // virtual
		if !earlier.Held() || newcomer.Held() {
			t.Errorf("the earlier leader leads: %v; the newcomer leads: %v", earlier.Held(), newcomer.Held())
		}
	})
}

func notice(t *testing.T, st store.Store) {
	t.Helper()
	if _, err := st.List(t.Context(), store.Keys("lost")); !errors.Is(err, store.ErrWentBack) {
		t.Fatalf("after a loss: %v", err)
	}
}

func TestAHoldEndsOnlyTheLeaseOfANewcomer(t *testing.T) {
	for name, c := range map[string]struct{ old, reopened, witness, promoted, lost, foreign, ends bool }{
		"a newcomer":                     {ends: true},
		"a newcomer with a new handle":   {reopened: true, ends: true},
		"the survivor of a restore":      {old: true},
		"a survivor with a new handle":   {old: true, reopened: true},
		"a young witness of a restore":   {witness: true},
		"a young survivor of a failover": {promoted: true},
		"a lease that is lost":           {lost: true},
		"the lease of another handle":    {foreign: true},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, mem *memstore.Store) {
				st, witness := revisions.New(mem.Open(), false), revisions.New(mem.Open(), false)
				put(t, st, "first")
				if c.old {
					time.Sleep(ttl) // virtual
				}
				restore := mem.Backup()
				lease, err := st.Grant(t.Context(), ttl)
				testenv.Check(t, err)
				if !c.lost {
					restore = mem.Backup()
				}
				if c.witness {
					witness = st
				}
				put(t, witness, "lost")
				if c.promoted {
					promoteBackup(t, mem, restore)
				} else {
					restore()
				}
				notice(t, witness)
				next := revisions.New(mem.Open(), false)
				if c.reopened {
					revisions.Inherit(next, st)
				}
				if c.reopened || c.foreign {
					st = next
				}
				notice(t, st)
				if _, err = st.Renew(t.Context(), lease.ID); errors.Is(err, store.ErrLeaseNotFound) != c.ends || errors.Is(err, store.ErrUnavailable) == c.ends {
					t.Errorf("the renewal: %v", err)
				}
				if _, err = mem.Renew(t.Context(), lease.ID); (err != nil) != (c.ends || c.lost) {
					t.Errorf("the lease in the store: %v", err)
				}
			})
		})
	}
}
