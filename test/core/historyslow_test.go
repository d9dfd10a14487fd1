package core_test

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure/store/faultstore"
)

func TestTheHistoryOfALostTermGivesWayOnASlowStore(t *testing.T) {
	for name, c := range map[string]struct {
		fault faultstore.Fault
		waits bool
	}{
		"quick commits": {faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: time.Millisecond}, false},
		"slow commits":  {faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: time.Second}, true},
		"no session":    {faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpGrant}, true},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				a := w.scribe("a")
				a.campaign("x")
				w.pass(time.Second)
				defer a.st.Inject(c.fault)()
				heal := a.cut()
				w.pass(ttl)
				heal()
				w.pass(ttl)
				if waits := w.history("x")[0].To.IsZero(); waits != c.waits {
					t.Errorf("the end of the term waits: %v, want %v", waits, c.waits)
				}
				w.pass(6 * ttl)
				if w.history("x")[0].To.IsZero() {
					t.Error("the end of the term is missing")
				}
			})
		})
	}
}
