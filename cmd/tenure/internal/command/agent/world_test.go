//go:build unix

package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/memberlog"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

const (
	ttl    = tenure.DefaultTTL
	round  = ttl / 3
	margin = 3500 * time.Millisecond
)

// world is a store with agents, in virtual time.
type world struct {
	*testing.T
	st     *memstore.Store
	view   *tenure.View
	agents []*testAgent
	peers  []*peer
	wg     sync.WaitGroup
}

func inWorld(t *testing.T, f func(w *world)) {
	t.Parallel()
	runWorld(t, f)
}

// runWorld is inWorld for a test that cannot run in parallel.
func runWorld(t *testing.T, f func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, st: memstore.New()}
		w.view = tenure.NewView(w.st, "e")
		defer func() {
			for _, p := range w.peers {
				p.close()
			}
			for _, a := range w.agents {
				a.stop(errShutdown)
			}
			w.wg.Wait()
			for _, a := range w.agents {
				testenv.Check(t, a.faults.Close())
			}
			testenv.Check(t, w.st.Close())
		}()
		f(w)
	})
}

// testAgent is an agent, and the listener that it accepts from.
type testAgent struct {
	*agent
	net.Listener
	w      *world
	faults *faultstore.Store
	conns  chan net.Conn
	stop   context.CancelCauseFunc
}

// unopened starts an agent whose store is not open yet.
func (w *world) unopened(most int) *testAgent {
	a := &testAgent{w: w, faults: faultstore.New(w.st.Open()), conns: make(chan net.Conn)}
	a.agent = &agent{release: "test", log: memberlog.Log{Election: "agent", Quiet: true}, opened: make(chan struct{}), st: a.faults}
	ctx, stop := context.WithCancelCause(w.Context())
	a.stop = stop
	w.agents = append(w.agents, a)
	w.wg.Go(func() { a.accept(ctx, a, most) })
	return a
}

func (w *world) agent() *testAgent {
	a := w.unopened(defaultMaxClients)
	close(a.opened)
	return a
}

func (a *testAgent) Accept() (net.Conn, error) {
	if c, ok := <-a.conns; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (a *testAgent) Close() error {
	close(a.conns)
	return nil
}

// duplex has a pipe for each direction, so that a client can close one of them.
type duplex struct {
	net.Conn
	in *io.PipeReader
}

func (d duplex) Read(p []byte) (int, error) { return d.in.Read(p) }

func (d duplex) Close() error {
	_ = d.in.Close()
	return d.Conn.Close()
}

// peer is a client.
type peer struct {
	*world
	in       net.Conn
	out      *io.PipeWriter
	events   chan heard
	token    int64
	deadline time.Time
}

type heard struct {
	Event
	at time.Time
}

func (a *testAgent) connect() *peer {
	ours, theirs := net.Pipe()
	in, out := io.Pipe()
	p := &peer{world: a.w, in: ours, out: out, events: make(chan heard, 4096)}
	a.w.peers = append(a.w.peers, p)
	a.conns <- duplex{theirs, in}
	p.wg.Go(func() {
		defer close(p.events)
		for dec := json.NewDecoder(ours); ; {
			var e Event
			if dec.Decode(&e) != nil {
				return
			}
			p.events <- heard{e, time.Now()}
		}
	})
	if e := p.expect("hello"); e.V != 1 || e.Agent != "test" {
		p.Fatalf("hello is %+v", e)
	}
	return p
}

// join returns a client that stands in line. more has further fields of lead.
func (a *testAgent) join(id string, more ...string) *peer {
	p := a.connect()
	p.say(`{"op":"lead","v":1,"election":"e","id":%q%s}`, id, strings.Join(append([]string{""}, more...), ","))
	p.expect("joined")
	synctest.Wait()
	return p
}

// leader returns a client that has a promise.
func (a *testAgent) leader(id string, more ...string) *peer {
	p := a.join(id, more...)
	p.token = *p.expect("elected").Token
	if p.ask() <= 0 {
		p.Fatal("no promise")
	}
	return p
}

func (p *peer) say(format string, args ...any) {
	p.Helper()
	if _, err := fmt.Fprintf(p.out, format+"\n", args...); err != nil {
		p.Fatal(err)
	}
}

func (p *peer) close() {
	_ = p.in.Close()
	_ = p.out.Close()
}

// stopReading leaves all further lines unread.
func (p *peer) stopReading() {
	testenv.Check(p.T, p.in.SetReadDeadline(time.Now()))
	synctest.Wait()
}

// expect returns the next event, which must be of this kind. It skips news of leaders and of trouble.
func (p *peer) expect(kind string) heard {
	p.Helper()
	for {
		select {
		case e := <-p.events:
			if e.Ev == kind {
				return e
			}
			if e.Ev != "leader" && e.Ev != "trouble" && e.Ev != "delayed" && e.Ev != "due" {
				p.Fatalf("got %+v, want %s", e.Event, kind)
			}
		case <-time.After(10 * ttl):
			p.Fatalf("no %s", kind)
		}
	}
}

func (p *peer) expectStop(cause string, lost bool) heard {
	p.Helper()
	e := p.expect("stop")
	if e.Cause != cause || *e.Lost != lost {
		p.Fatalf("stop has %s, lost %v (%s); want %s, %v", e.Cause, *e.Lost, e.Message, cause, lost)
	}
	return e
}

func (p *peer) expectError(code, text string) {
	p.Helper()
	if e := p.expect("error"); e.Code != code || !strings.Contains(e.Message, text) {
		p.Fatalf("error %s: %s; want %s: %s", e.Code, e.Message, code, text)
	}
	synctest.Wait()
}

// ask follows rule 1.
func (p *peer) ask() time.Duration {
	p.Helper()
	asked := time.Now()
	p.say(`{"op":"ask"}`)
	left := time.Duration(*p.expect("valid").Left) * time.Millisecond
	if left > 0 {
		p.deadline = asked.Add(left)
	}
	return left
}

// work keeps asking for a time.
func (p *peer) work(d time.Duration) {
	p.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); {
		left := p.ask()
		if left <= 0 {
			p.Fatal("no promise")
		}
		time.Sleep(left / 3) // virtual
	}
}

func (p *peer) done() { p.say(`{"op":"done","token":%d}`, p.token) }

func (w *world) candidates() (ids []string) {
	synctest.Wait()
	all, err := w.view.Candidates(w.Context())
	testenv.Check(w.T, err)
	for _, c := range all {
		ids = append(ids, c.Member)
	}
	return ids
}

func (w *world) members() int {
	synctest.Wait()
	l, err := w.st.List(w.Context(), store.Prefix("members/"))
	testenv.Check(w.T, err)
	return len(l.Entries)
}
