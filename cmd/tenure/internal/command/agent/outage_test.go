//go:build unix

package agent

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/faultstore"
)

// takeStore takes the store from agents, until the result is called.
func takeStore(agents ...*testAgent) (heal func()) {
	var heals []func()
	for _, a := range agents {
		heals = append(heals, a.faults.Inject(faultstore.Fault{Kind: faultstore.Fail}))
	}
	return func() {
		for _, heal := range heals {
			heal()
		}
	}
}

func TestARunOutlastsAnOutageOfTwentySeconds(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		p := a.request(hourly)
		p.begin()
		p.work(13 * time.Second)
		heal := takeStore(a)
		p.work(20 * time.Second)
		heal()
		p.work(time.Minute)
		p.done()
		p.expectFinished("done", true)
	})
}

// Most functions never look at their term, and nothing can stop them.
func TestARunThatOutlivesItsLeaseAndEndsInTheOutageIsNotRepeated(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b := w.agent(), w.agent()
		p := a.request(patient)
		p.begin()
		other := b.request(patient)
		p.work(ttl)
		heal := takeStore(a, b)
		p.expectStop("expired", true)
		time.Sleep(time.Minute) // virtual
		p.complete()
		time.Sleep(time.Minute) // virtual
		heal()
		p.expectFinished("done", true)
		other.expectFinished("done", false)
	})
}

func TestTheResultOfAClientThatHasLeftIsRecordedAfterALongOutage(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		p := a.request(patient)
		p.begin()
		heal := takeStore(a)
		p.complete()
		p.close()
		time.Sleep(10 * time.Minute) // virtual
		heal()
		time.Sleep(time.Second) // virtual
		if r := w.record(); r.State != once.Done {
			w.Errorf("record %+v", r)
		}
	})
}

// A deployment would otherwise end every call for this time.
func TestAProgramThatStopsWaitsForARunThatTheStoreDelays(t *testing.T) {
	for outage, runs := range map[time.Duration]bool{50 * time.Second: true, 2 * longestDelay: false} {
		t.Run(outage.String(), func(t *testing.T) {
			inWorld(t, func(w *world) {
				a := w.agent()
				a.program.keepsAgent.Store(true)
				a.program.signalled.Store(new(time.Now()))
				defer time.AfterFunc(outage, takeStore(a)).Stop()
				p := a.request(patient)
				p.expect("delayed")
				if !runs {
					p.expectFinished("pending", false)
					return
				}
				p.begin()
				p.complete()
				p.expectFinished("done", true)
			})
		})
	}
}
