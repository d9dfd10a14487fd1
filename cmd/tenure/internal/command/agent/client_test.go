//go:build unix

package agent

import (
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/faultstore"
)

func TestABadClientGetsAnErrorAndDisturbsNoOther(t *testing.T) {
	const lead = `{"op":"lead","v":1,"election":"e"`
	for name, c := range map[string]struct{ line, code, text string }{
		"no line":      {"", "timeout", "10s"},
		"no lead":      {`{"op":"ask"}`, "invalid", "send lead first"},
		"version":      {`{"op":"lead","v":2}`, "version", "speaks version 1"},
		"duplicate id": {lead + `,"id":"p","ttl_ms":1000}`, "duplicate", `"p"`},
		"share":        {`{"op":"share","v":1}`, "invalid", "share over a socket"},
		"a group":      {`{"op":"lead","v":1,"election":"g"}`, "invalid", "group of shards"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a := w.agent()
				p, group, bad := a.leader("p"), a.connect(), a.connect()
				group.say(`{"op":"lead","v":1,"election":"g","shards":1}`)
				group.expect("joined")
				group.expect("elected")
				bad.say("%s", c.line)
				p.work(3 * ttl)
				bad.expectError(c.code, c.text)
				if e, open := <-bad.events; open || w.members() != 2 {
					w.Errorf("after the error: %+v, and %d members", e, w.members())
				}
			})
		})
	}
}

// Node connects at once, but writes only when its event loop runs again.
func TestOwnAgentWaitsForTheRequestOfABlockedProgram(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.unopened(defaultMaxClients)
		a.isChild = true
		close(a.opened)
		p := a.connect()
		time.Sleep(10 * leadTimeout) // virtual
		p.say(`{"op":"lead","v":1,"election":"e"}`)
		p.expect("joined")
	})
}

func TestASecondLeadIsRefused(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.agent().leader("p")
		p.say(`{"op":"lead","v":1,"election":"f"}`)
		p.expectError("invalid", "second lead")
	})
}

func TestClientsBeyondTheLimitAreRefused(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.unopened(2)
		close(a.opened)
		p, other := a.leader("p"), a.join("other")
		for range 2 * maxRefused {
			a.connect().expectError("busy", "--max-clients")
		}
		p.work(ttl)
		other.close()
		if n := w.members(); n != 1 {
			w.Errorf("%d members", n)
		}
		a.join("third")
	})
}

func TestHelloDoesNotWaitForTheStore(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.unopened(2)
		p := a.connect()
		p.say(`{"op":"lead","v":1,"election":"e"}`)
		time.Sleep(time.Hour) // virtual
		a.refusal = &failure{"store", "wrong password"}
		close(a.opened)
		p.expectError("store", "wrong password")
	})
}

func TestAnIDIsFreeAfterAClose(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.agent()
		p := a.leader("p")
		a.faults.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: 100 * time.Millisecond})
		p.close()
		a.leader("p")
	})
}

func TestTheExitWaitsForTheRecordOfAJobUntilASignal(t *testing.T) {
	inWorld(t, func(w *world) {
		a, ended := w.agent(), make(chan struct{})
		p := a.request(patient)
		p.begin()
		defer takeStore(a)()
		p.complete()
		p.close()
		a.program.signalled.Store(new(time.Now())) // it has stopped the program
		close(ended)
		began := time.Now()
		time.AfterFunc(time.Minute, func() { a.program.signalled.Store(new(time.Now())) })
		testenv.Check(w.T, a.awaitExit(ended, nil, longestStay, func() {}))
		if after := time.Since(began); after < time.Minute || after > time.Minute+exitTimeout {
			w.Errorf("the exit came after %v, and the signal after a minute", after)
		}
	})
}

func TestTheExitWaitsForTermsButNotForTheStore(t *testing.T) {
	inWorld(t, func(w *world) {
		a, ended := w.agent(), make(chan struct{})
		p := a.leader("p")
		close(ended)
		var exit time.Time
		var exiting sync.WaitGroup
		exiting.Go(func() {
			testenv.Check(w.T, a.awaitExit(ended, nil, longestStay, func() {}))
			exit = time.Now()
		})
		p.work(ttl)
		a.faults.Inject(faultstore.Fault{Kind: faultstore.Partition})
		p.close()
		closed := time.Now()
		exiting.Wait()
		if after := exit.Sub(closed); after < exitTimeout/2 || after > exitTimeout {
			w.Errorf("the exit came %v after the close", after)
		}
	})
}

func TestTheStayForAResultHasALimit(t *testing.T) {
	inWorld(t, func(w *world) {
		a, ended, result := w.agent(), make(chan struct{}), make(chan error, 1)
		a.clients.Store(&client{recording: true, first: &Request{Job: "e"}}, nil)
		close(ended)
		began := time.Now()
		defer time.AfterFunc(2*time.Minute, func() { result <- nil }).Stop()
		testenv.Check(w.T, a.awaitExit(ended, result, time.Minute, func() {}))
		if after := time.Since(began); after.Round(time.Minute) != time.Minute {
			w.Errorf("the exit came after %v", after)
		}
	})
}
