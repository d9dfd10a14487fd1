//go:build unix

package agent

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

func (a *testAgent) request(line string) *peer {
	p := a.connect()
	p.say("%s}", line)
	synctest.Wait()
	return p
}

// begin takes the next term, and returns its elected.
func (p *peer) begin() heard {
	p.Helper()
	e := p.expect("elected")
	if p.token = *e.Token; p.ask() <= 0 {
		p.Fatal("no promise")
	}
	return e
}

func (p *peer) expectFinished(state string, here bool) heard {
	p.Helper()
	e := p.expect("finished")
	if e.State != state || *e.Here != here {
		p.Fatalf("finished %s, here %v (%s); want %s, %v", e.State, *e.Here, e.Message, state, here)
	}
	return e
}

func (w *world) record() once.Record {
	w.Helper()
	synctest.Wait()
	records, err := once.Records(w.Context(), w.st, "e")
	if err != nil || len(records) != 1 {
		w.Fatalf("records %+v, %v", records, err)
	}
	return records[0]
}

func TestOneClientRunsEachTime(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		for range 3 {
			p, other := a.request(hourly), a.request(hourly)
			if e := p.begin(); e.At != stamp(time.Now()) || e.Attempt != 1 {
				w.Fatalf("elected %+v", e.Event)
			}
			p.work(2 * ttl)
			p.done()
			p.expectFinished("done", true)
			other.expectFinished("done", false)
			a.request(hourly).expectFinished("done", false)
			time.Sleep(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour))) // virtual
		}
	})
}

func TestACloseAfterDoneKeepsTheSuccess(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.agent().request(hourly)
		p.begin()
		p.done()
		p.close()
		if r := w.record(); r.State != once.Done {
			w.Errorf("record %+v", r)
		}
	})
}

const retryLost = `,"retry":"lost"`

func TestRetryLostRepeatsARunThatWasCutOff(t *testing.T) {
	for name, c := range map[string]struct {
		end     func(*testAgent, *peer)
		attempt int
		waits   bool // for the promise
	}{
		"close":  {func(_ *testAgent, p *peer) { p.close() }, 2, false},
		"lost":   {func(_ *testAgent, p *peer) { p.say(`{"op":"done","token":%d,"lost":true}`, p.token) }, 2, false},
		"silent": {func(*testAgent, *peer) {}, 2, true},
		"error":  {func(_ *testAgent, p *peer) { p.say("?"); p.done() }, 2, false},
		"shutdown": {func(a *testAgent, p *peer) {
			a.stop(errShutdown)
			p.expectStop("shutdown", false)
			p.work(2 * ttl)
			p.done()
		}, 1, false},
		"shutdown, and a close": {func(a *testAgent, p *peer) {
			a.stop(errShutdown)
			p.expectStop("shutdown", false)
			p.close()
		}, 2, false},
		"lost session": {func(a *testAgent, _ *peer) { loseSession(a) }, 2, true},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a := w.agent()
				p := a.request(hourly + retryLost)
				p.begin()
				other := w.agent().request(hourly + retryLost)
				c.end(a, p)
				ended := time.Now()
				e := other.begin()
				if e.Attempt != c.attempt || e.at.Before(ended) || c.waits == e.at.Before(p.deadline) {
					w.Errorf("attempt %d began %v after the end, and %v after the deadline", e.Attempt, e.at.Sub(ended), e.at.Sub(p.deadline))
				}
				other.done()
				other.expectFinished("done", true)
			})
		})
	}
}

func TestByDefaultOnlyAYieldedRunIsRepeated(t *testing.T) {
	const lost, yielded = `{"op":"done","token":%d,"lost":true}`, `{"op":"done","token":%d,"lost":true,"yielded":true}`
	stops := map[string]func(*testAgent, *peer){
		"no stop":  func(*testAgent, *peer) {},
		"bye":      func(_ *testAgent, p *peer) { p.say(`{"op":"bye"}`) },
		"shutdown": func(a *testAgent, p *peer) { a.stop(errShutdown); p.expectStop("shutdown", false) },
		"expiry":   func(a *testAgent, p *peer) { loseSession(a); p.expect("stop") },
	}
	for name, c := range map[string]struct {
		fields, done string
		repeated     bool
	}{
		"yielded":               {"", yielded, true},
		"yielded, but no retry": {`,"retry":"never"`, yielded, false},
		"returned":              {"", lost, false},
		"died":                  {"", "", false},
	} {
		for cause, stop := range stops {
			if c.repeated && cause == "expiry" { // a host without a lease cannot tell the others that its run has yielded
				continue
			}
			t.Run(name+"/"+cause, func(t *testing.T) {
				inWorld(t, func(w *world) {
					a := w.agent()
					p := a.request(patient + c.fields)
					p.begin()
					other := w.agent().request(patient + c.fields)
					stop(a, p)
					if c.done == "" {
						p.close()
					} else {
						p.say(c.done, p.token)
					}
					if c.repeated {
						other.begin()
						other.complete()
						other.expectFinished("done", true)
					} else {
						other.expectFinished("lost", false)
					}
				})
			})
		}
	}
}

func TestByDefaultARunWithoutAPromiseIsRepeated(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.agent().request(hourly)
		p.expect("elected")
		other := w.agent().request(hourly)
		p.close()
		other.begin()
		other.done()
		other.expectFinished("done", true)
	})
}

func TestARunInAnotherTimeZoneCoversTheCall(t *testing.T) {
	const nightly = onceLine + `,"schedule":"0 3 * * *","time_zone":`
	inWorld(t, func(w *world) {
		time.Sleep(2 * time.Hour) // virtual; until 03:00 in Berlin
		p := w.agent().request(nightly + `"Europe/Berlin"`)
		p.begin()
		p.done()
		ran := p.expectFinished("done", true)
		time.Sleep(time.Hour) // virtual
		if e := w.agent().request(nightly+`"UTC"`).expectFinished("covered", false); !strings.Contains(e.Message, ran.At) {
			w.Errorf("the message %q does not name the run for %s", e.Message, ran.At)
		}
	})
}

func TestADoneWithoutAPromiseIsNoSuccess(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.agent().request(hourly)
		p.token = *p.expect("elected").Token
		p.done()
		p.expectFinished("lost", true)
	})
}

func TestAFailedRunIsRetriedAndRecorded(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.agent().request(hourly + `,"retries":1,"max_runtime_ms":2000`)
		p.begin()
		p.expectStop("timeout", false)
		p.done()
		p.begin()
		p.say(`{"op":"done","token":%d,"error":"broken"}`, p.token)
		p.expectFinished("failed", true)
		if r := w.record(); r.Error != "broken" || r.Tries != 2 {
			w.Errorf("record %+v", r)
		}
	})
}

func TestAWaitingClientIsFreeBeforeItsNextTime(t *testing.T) {
	const eachSecond = onceLine + `,"every_ms":1000`
	inWorld(t, func(w *world) {
		a, first := w.agent(), time.Now().Add(time.Second)
		time.Sleep(950 * time.Millisecond) // virtual; an early start
		p, other := a.request(eachSecond), a.request(eachSecond)
		p.begin()
		if after := other.expectFinished("pending", false).at.Sub(first); after < 800*time.Millisecond || after >= time.Second {
			w.Errorf("released %v after its time", after)
		}
		p.work(ttl)
		p.done()
		p.expectFinished("done", true)
	})
}

func TestACallCannotTellWithoutItsStore(t *testing.T) {
	for _, line := range []string{onceLine + `,"every_ms":2000`, tryLine} {
		t.Run(line, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a := w.agent()
				a.faults.Inject(faultstore.Fault{Kind: faultstore.Partition})
				a.request(line).expectError("unreachable", "has not answered")
				a = w.unopened(2)
				a.request(line).expectError("unreachable", "has not answered")
			})
		})
	}
}

const tryLine = leadLine + `,"try":true`

func TestATryGetsOneTermOrTheLeader(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		for range 3 {
			p := a.request(tryLine + `,"endpoint":"here:80"`)
			id := *p.expect("joined").Member
			p.begin()
			p.work(ttl)
			if e := a.request(tryLine).expect("taken"); *e.Member != id || *e.Token != p.token || e.Endpoint != "here:80" {
				w.Errorf("taken %+v", e.Event)
			}
			heal := a.faults.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: time.Second})
			p.done() // the next try finds the seat still in the store
			synctest.Wait()
			heal()
		}
		time.Sleep(ttl) // virtual
		if n := w.members(); n != 0 {
			w.Errorf("%d members are left", n)
		}
		testenv.Check(w.T, w.view.Pause(w.Context(), tenure.Reason{}))
		if e := a.request(tryLine).expect("taken"); *e.Member != "" {
			w.Errorf("taken in a pause: %+v", e.Event)
		}
	})
}

// slowReplies is a store whose listings arrive when they are out of date.
type slowReplies struct{ store.Store }

func (s slowReplies) List(ctx context.Context, q store.Query) (store.Listing, error) {
	defer time.Sleep(100 * time.Millisecond) // virtual
	return s.Store.List(ctx, q)
}

func TestATryIsNotRefusedForAClientThatHasClosed(t *testing.T) {
	t.Run("it leaves during the read", func(t *testing.T) {
		inWorld(t, func(w *world) {
			a := w.agent()
			last := a.leader("last")
			synctest.Wait()
			a.st = slowReplies{a.st} // for the try alone
			a.faults.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: 10 * time.Millisecond})
			last.close()
			p := a.request(tryLine)
			p.expect("joined")
			p.begin()
		})
	})
	t.Run("the agent has not read its close yet", func(t *testing.T) {
		inWorld(t, func(w *world) {
			a := w.agent()
			last := a.leader("last")
			testenv.Check(w.T, last.in.Close())
			p := a.request(tryLine)
			last.close()
			p.expect("joined")
			p.begin()
		})
	})
}

func TestOneOfManyTriesWins(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		a.faults.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: 10 * time.Millisecond})
		tries := []*peer{a.request(tryLine), a.request(tryLine), a.request(tryLine)}
		time.Sleep(time.Second) // virtual
		got := map[string]int{}
		for _, p := range tries {
			for len(p.events) > 0 {
				got[(<-p.events).Ev]++
			}
		}
		if got["elected"] != 1 || got["taken"] != 2 || len(w.candidates()) != 1 {
			w.Errorf("lines %v, candidates %v", got, w.candidates())
		}
	})
}

func TestATryNamesAWinnerWithItsOwnID(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		a.faults.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: 10 * time.Millisecond})
		a.request(tryLine + `,"id":"me"`)
		time.Sleep(15 * time.Millisecond) // virtual; it has joined, and does not lead yet
		if e := a.request(tryLine + `,"id":"me"`).expect("taken"); e.Message != "e is led by me" {
			w.Errorf("got %q", e.Message)
		}
	})
}

func TestATryNamesThePauseOrTheDrainAtOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		a, began := w.agent(), time.Now()
		testenv.Check(w.T, tenure.Drain(w.Context(), w.st, "me", tenure.Reason{}))
		p := a.request(tryLine + `,"id":"me"`)
		p.expect("joined")
		if e := p.expect("taken"); !strings.Contains(e.Message, " me ") || !strings.Contains(e.Message, "drained") || time.Since(began) > time.Second {
			w.Errorf("%q after %v", e.Message, time.Since(began))
		}
		testenv.Check(w.T, w.view.Pause(w.Context(), tenure.Reason{}))
		if e := a.request(tryLine).expect("taken"); !strings.Contains(e.Message, "tenure unpause e") {
			w.Errorf("got %q", e.Message)
		}
	})
}

// warningsOf makes a call, does its run if it gets one, and returns its warnings.
func (a *testAgent) warningsOf(line string) (text string) {
	for p := a.request(line); len(p.events) > 0; synctest.Wait() {
		switch e := <-p.events; {
		case e.Code == "warning":
			text += e.Message
		case e.Ev == "elected":
			p.token = *e.Token
			p.ask()
			p.done()
		}
	}
	return text
}

func TestACallThatDoesNotFitItsScheduleGetsAWarning(t *testing.T) {
	type call struct {
		at   time.Duration
		want string
	}
	for line, calls := range map[string][]call{
		hourly: {{time.Minute, ""}, {time.Hour - time.Second, ""}, {70 * time.Minute, "catches up"}, {80 * time.Minute, ""}},
		onceLine + `,"schedule":"0 3 * * *","time_zone":"UTC"`:   {{7 * time.Minute, "catches up"}, {510*time.Minute + time.Second, "time zone"}},
		onceLine + `,"schedule":"0 3 * * SAT","time_zone":"UTC"`: {{27 * time.Hour, "Monday as 0"}},
		onceLine + `,"every_ms":3600000`:                         {{10 * time.Minute, ""}, {40 * time.Minute, ""}},
		onceLine + `,"every_ms":2000`:                            {{1801 * time.Millisecond, ""}, {3799 * time.Millisecond, "twice"}},
	} {
		t.Run(line, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a, began := w.agent(), time.Now()
				for _, c := range calls {
					time.Sleep(c.at - time.Since(began)) // virtual
					if got := a.warningsOf(line); !strings.Contains(got, c.want) || c.want == "" && got != "" {
						w.Errorf("after %v: got %q, want %q", c.at, got, c.want)
					}
				}
			})
		})
	}
}

func TestAnAgentRestoresTheRunThatTheStoreHasLost(t *testing.T) {
	for state, failure := range map[string]string{"done": "", "failed": "broken"} {
		t.Run(state, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a := w.agent()
				p := a.request(hourly)
				p.begin()
				p.say(`{"op":"done","token":%d,"error":%q}`, p.token, failure)
				p.expectFinished(state, true)
				before, empty := w.record(), memstore.New()
				defer empty.Close()
				a.st = empty
				a.request(hourly).expectFinished(state, false)
				if got, err := once.Records(w.Context(), empty, "e"); err != nil || len(got) != 1 || got[0] != before {
					w.Errorf("records %+v, %v; want %+v", got, err, before)
				}
			})
		})
	}
}

func TestTheMemoryOfCallsIsBounded(t *testing.T) {
	m, now := lastCalls{}, time.Now()
	for i := range maxJobs + 1 {
		m.begin(fmt.Sprint(i), now.Add(time.Duration(i)), now)
	}
	if _, kept := m.jobs["0"]; kept || len(m.jobs) != maxJobs {
		t.Errorf("%d jobs; the oldest is kept: %v", len(m.jobs), kept)
	}
}

func TestSixFieldsBeginWithTheSecondUnlessTheyEndWithAYear(t *testing.T) {
	for text, want := range map[string]string{
		"5 0 3 * * *":             "2030-01-01T03:00:05Z",
		"CRON_TZ=UTC 5 0 3 * * *": "2030-01-01T03:00:05Z",
		"CRON_TZ=UTC 5 3 * * *":   "2030-01-01T03:05:00Z",
		"5 3 * * * 2031":          "2031-01-01T03:05:00Z",
	} {
		s, _, err := Request{Schedule: text, Zone: "UTC"}.parseSchedule()
		testenv.Check(t, err)
		if got := stamp(s.Next(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
