//go:build unix

package agent

import (
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
)

const patient = hourly + `,"patient":true`

func (p *peer) complete() { p.say(`{"op":"done","token":%d,"complete":true}`, p.token) }

func TestASilentClientKeepsItsRunAndTheRecordShowsIt(t *testing.T) {
	inWorld(t, func(w *world) {
		p, other := w.agent().request(patient), w.agent().request(patient)
		p.begin()
		time.Sleep(10 * ttl) // virtual
		if r := w.record(); r.State != once.Running || !strings.Contains(r.Note, "silent since") {
			w.Errorf("in the silence: %+v", r)
		}
		p.work(ttl)
		if r := w.record(); r.Note != "" {
			w.Errorf("after the silence: %+v", r)
		}
		time.Sleep(2 * ttl) // virtual
		p.complete()
		p.expectFinished("done", true)
		other.expectFinished("done", false)
	})
}

func TestASilentRunEndsWithItsConnectionOrItsLease(t *testing.T) {
	for name, end := range map[string]func(*testAgent, *peer){
		"close":        func(_ *testAgent, p *peer) { p.close() },
		"error":        func(_ *testAgent, p *peer) { p.say("?") },
		"lost session": func(a *testAgent, _ *peer) { loseSession(a) },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a := w.agent()
				p, other := a.request(patient+retryLost), w.agent().request(patient+retryLost)
				p.begin()
				time.Sleep(3 * ttl) // virtual
				ended := time.Now()
				end(a, p)
				if e := other.begin(); e.Attempt != 2 || e.at.Before(ended) {
					w.Errorf("attempt %d began %v after the end", e.Attempt, e.at.Sub(ended))
				}
			})
		})
	}
}

func TestASilentRunIsNotTriedAgainAtItsLimit(t *testing.T) {
	for _, retry := range []string{``, `,"retries":2`, `,"retry":"failed"`} {
		t.Run(retry, func(t *testing.T) {
			inWorld(t, func(w *world) {
				line := patient + `,"max_runtime_ms":30000` + retry
				p, other := w.agent().request(line), w.agent().request(line)
				p.begin()
				other.expectFinished("failed", false)
				p.expectStop("timeout", false)
				p.expectStop("silent", true)
				p.expectFinished("failed", true)
				if r := w.record(); !r.TimedOut || r.Tries != 1 || r.Note == "" || r.Ended.Sub(r.Began) < 30*time.Second {
					w.Errorf("record %+v", r)
				}
			})
		})
	}
}

func TestACompleteRunCountsAfterAStop(t *testing.T) {
	for _, cause := range []string{"shutdown", "drained"} {
		for state, failure := range map[string]string{"done": "", "failed": "broken"} {
			t.Run(cause+","+state, func(t *testing.T) {
				inWorld(t, func(w *world) {
					a := w.agent()
					p, other := a.request(patient), w.agent().request(patient)
					p.begin()
					if cause == "shutdown" {
						a.stop(errShutdown)
					} else {
						testenv.Check(w.T, tenure.Drain(w.Context(), w.st, w.record().Member, tenure.Reason{}))
					}
					p.expectStop(cause, false)
					time.Sleep(3 * ttl) // virtual
					p.say(`{"op":"done","token":%d,"complete":true,"error":%q}`, p.token, failure)
					p.expectFinished(state, true)
					other.expectFinished(state, false)
				})
			})
		}
	}
}

func TestAClientThatIsBlockedAtTheStartRunsTheJobLater(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.agent().request(patient + `,"retry":"never"`)
		p.token = *p.expect("elected").Token
		p.expectStop("silent", true)
		time.Sleep(ttl) // virtual
		p.done()
		if e := p.begin(); e.Attempt != 1 {
			w.Errorf("attempt %d", e.Attempt)
		}
		p.complete()
		p.expectFinished("done", true)
	})
}

func TestATimeLimitDoesNotFailARunThatHasNotBegun(t *testing.T) {
	inWorld(t, func(w *world) {
		const line = patient + `,"max_runtime_ms":100`
		w.agent().request(line).expect("elected")
		other := w.agent().request(line)
		other.begin()
		other.complete()
		other.expectFinished("done", true)
	})
}
