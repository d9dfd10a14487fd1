package once_test

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// visibleEarly is a store that shows commits before they are replicated.
type visibleEarly struct{ store.Store }

func (s visibleEarly) Capabilities() store.Capabilities {
	c := s.Store.Capabilities()
	c.VisibleEarly = true
	return c
}

// TestARunBeginsOnlyOnAnAcknowledgedRecord checks a host whose record "running" is visible, but not
// acknowledged. A failover could lose that record, and another host would run the job again.
func TestARunBeginsOnlyOnAnAcknowledgedRecord(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		var j journal
		early := &host{Store: faultstore.New(visibleEarly{a.Store}), opts: a.opts}
		defer early.Close()
		early.Inject(faultstore.Fault{Kind: faultstore.Delay, Match: writes(once.Running), Name: "sent"})
		early.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Count: 1, Match: writes(once.Running)})
		if r, err := early.do(t.Context(), j.work("a", time.Second, nil)); err != nil || r.State != once.Done {
			t.Errorf("%+v, %v", r, err)
		}
		j.expect(t, "a")
		if n := early.Hits("sent"); n != 3 {
			t.Errorf("the record was sent %d times; want one without a reply, one refused and one acknowledged", n)
		}
	})
}
