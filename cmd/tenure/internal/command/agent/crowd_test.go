//go:build unix

package agent

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/faultstore"
)

// crowd calls so many different jobs at once.
func (a *testAgent) crowd(jobs int) (peers []*peer) {
	for i := range jobs {
		peers = append(peers, a.request(strings.Replace(patient, `"e"`, fmt.Sprintf(`"e%d"`, i), 1)))
	}
	return peers
}

func TestAProgramThatStopsBeginsAllDueJobsOfALongQueue(t *testing.T) {
	testenv.Slow(t)
	// The race detector crashes if two threads fire timers of one bubble at once (go.dev/issue/78156). This crowd makes that likely.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	runWorld(t, func(w *world) {
		const jobs = 200
		a, began := w.agent(), time.Now()
		a.program.keepsAgent.Store(true)
		a.program.signalled.Store(&began)
		a.faults.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: 600 * time.Millisecond})
		var calls sync.WaitGroup
		var begun atomic.Int32
		for _, p := range a.crowd(jobs) {
			calls.Go(func() {
				defer p.close()
				for e := range p.events {
					if e.Ev == "elected" {
						begun.Add(1)
						return
					}
				}
			})
		}
		calls.Wait()
		if took := time.Since(began); begun.Load() != jobs || took < longestDelay+2*stopGrace {
			w.Errorf("%d of %d jobs have begun in %v; want all, in a queue of more than a minute", begun.Load(), jobs, took)
		}
	})
}

func TestATimeOutInACrowdNamesTheCrowd(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		defer a.faults.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: time.Minute})()
		peers := a.crowd(20)
		time.Sleep(30 * time.Second) // virtual
		var log string
		for _, p := range peers {
			p.close()
			for e := range p.events {
				log += e.Message
			}
		}
		if !strings.Contains(log, "20 jobs") {
			w.Errorf("the log has %q", log)
		}
	})
}
