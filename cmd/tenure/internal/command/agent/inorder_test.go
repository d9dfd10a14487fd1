//go:build unix

package agent

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
)

const inOrder = patient + `,"time_zone":"UTC","in_order":true`

// backlog runs the job for hour 0, and lets hours 1 to 3 pass without a call. It returns a function that formats those hours.
func backlog(a *testAgent) (hour func(int) string) {
	start := time.Now()
	p := a.request(inOrder)
	p.begin()
	p.succeed("")
	p.expect("recorded")
	p.expectFinished("done", true)
	time.Sleep(3 * time.Hour) // virtual
	return func(n int) string { return stamp(start.Add(time.Duration(n) * time.Hour)) }
}

func (p *peer) succeed(fields string) {
	p.Helper()
	p.say(`{"op":"done","token":%d,"complete":true%s}`, p.token, fields)
}

func (w *world) expectOutstanding(want ...string) {
	w.Helper()
	synctest.Wait()
	j, err := once.ReadJob(w.Context(), w.st, "e")
	testenv.Check(w.T, err)
	var got []string
	for _, at := range j.Outstanding {
		got = append(got, stamp(at))
	}
	if !slices.Equal(got, want) || j.Blocked != "" {
		w.Errorf("outstanding %v, blocked %q; want %v, and no block", got, j.Blocked, want)
	}
}

func TestInOrderRunsEachOutstandingTime(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		hour := backlog(a)
		p := a.request(inOrder)
		for n := 1; n <= 3; n++ {
			if e := p.begin(); e.At != hour(n) || e.Previous != hour(n-1) || e.Attempt != 1 {
				w.Fatalf("run %d: %+v", n, e.Event)
			}
			p.work(40 * time.Minute) // the call outlives the next scheduled time
			p.succeed("")
			p.expect("recorded")
		}
		p.close()
		w.expectOutstanding(hour(4), hour(5))
	})
}

func TestInOrderReportsBlock(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		hour := backlog(a)
		p := a.request(inOrder)
		p.begin()
		p.succeed(`,"error":"no database"`)
		if e := p.expectFinished("failed", true); e.At != hour(1) {
			w.Errorf("finished %+v", e.Event)
		}
		a.request(inOrder).expectError("out_of_order", "--skip "+hour(1))
	})
}

func TestInOrderStopsBetweenRuns(t *testing.T) {
	for name, stop := range map[string]func(*testAgent, *peer){
		"last": func(_ *testAgent, p *peer) {
			p.succeed(`,"last":true`)
			p.expectFinished("pending", true)
		},
		"signal": func(a *testAgent, p *peer) {
			a.program.signalled.Store(new(time.Now()))
			p.succeed("")
			p.expectFinished("pending", true)
		},
		"close while paused": func(_ *testAgent, p *peer) {
			p.succeed("")
			p.close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a := w.agent()
				hour := backlog(a)
				p := a.request(inOrder)
				p.begin()
				if name == "close while paused" { // a call without a client must not wait for the pause to end
					testenv.Check(w.T, w.view.Pause(w.Context(), tenure.Reason{}))
				}
				stop(a, p)
				p.close()
				time.Sleep(time.Minute) // virtual
				w.expectOutstanding(hour(2), hour(3))
				if n := len(a.allClients()); n != 0 {
					w.Errorf("%d calls remain", n)
				}
			})
		})
	}
}

func TestLastRunOfBacklogIsDone(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.agent().request(inOrder)
		p.begin()
		p.succeed(`,"last":true`)
		p.expectFinished("done", true)
	})
}

func TestShutdownWaitsForLaterRunOfBacklog(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		hour := backlog(a)
		p := a.request(inOrder)
		p.begin()
		p.succeed("")
		p.expect("recorded")
		p.begin()
		a.stop(errShutdown)
		p.expectStop("shutdown", false)
		p.work(time.Minute)
		p.succeed("")
		w.expectOutstanding(hour(3))
	})
}
