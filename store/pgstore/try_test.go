//go:build unix

package pgstore

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
)

func TestTryLeadElectsOneOfThree(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	var members []*tenure.Member
	for range 3 {
		members = append(members, join(t, open(t, url, Options{}), tenure.Options{TTL: time.Hour}))
	}
	for range 5 {
		var all, decided sync.WaitGroup
		decided.Add(len(members))
		runs := make(chan string, len(members))
		for _, m := range members {
			all.Go(func() {
				decide := sync.OnceFunc(decided.Done)
				defer decide()
				err := m.TryLead(t.Context(), "e", func(context.Context, tenure.Term) error {
					runs <- m.ID()
					decide()
					decided.Wait()
					return nil
				}, tenure.LeadOptions{})
				if err != nil && !errors.Is(err, tenure.ErrTaken) {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if len(runs) != 1 {
			t.Fatalf("%d runs", len(runs))
		}
	}
}

// Each try has its own handle, so none observes the leader for a TTL by chance.
func TestTryLeadAloneFindsADeadLeader(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	dying := open(t, url, Options{})
	_, err := join(t, dying, tenure.Options{TTL: time.Hour}).Campaign(t.Context(), "e", tenure.CampaignOptions{})
	testenv.Check(t, err)
	testenv.Check(t, dying.Close())
	administer(t, url, hasten)
	for began := time.Now(); time.Since(began) < testenv.Patience; {
		st := open(t, url, Options{})
		m := join(t, st, tenure.Options{})
		err = m.TryLead(t.Context(), "e", func(context.Context, tenure.Term) error { return nil }, tenure.LeadOptions{})
		testenv.Check(t, errors.Join(m.Close(), st.Close()))
		if !errors.Is(err, tenure.ErrTaken) {
			break
		}
	}
	testenv.Check(t, err)
}
