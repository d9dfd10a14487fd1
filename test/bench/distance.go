package bench

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// roundTrip is long beside the work of a busy machine, and short beside a heartbeat.
const roundTrip = 200 * time.Millisecond

// longLink is a proxy that puts a server far away, by default one roundTrip, and notes the times of messages. Unlike with
// testenv.Proxy.Delay, a message does not wait for the one before it, and the handshake of TCP takes its time.
type longLink struct {
	addr          string
	distance      atomic.Int64 // the round trip, in nanoseconds
	starting      atomic.Int64 // the process ID of a client whose work is about to begin, or zero
	held          atomic.Int64 // nanoseconds; see awaitChildren
	sent, replied moments      // as the client sees them
}

// moments is a list of times for concurrent use.
type moments struct {
	mu    sync.Mutex
	times []time.Time
}

func (m *moments) note() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.times = append(m.times, time.Now())
}

func (m *moments) all() []time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.times)
}

func newLongLink(t *testing.T, server string) *longLink {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	testenv.Check(t, err)
	l := &longLink{addr: listener.Addr().String()}
	l.distance.Store(int64(roundTrip))
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context())) // the cleanups of clients still need the link
	background(t, func() {
		var serving sync.WaitGroup
		defer serving.Wait()
		defer cancel()
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			serving.Go(func() { l.serve(ctx, client, server) })
		}
	})
	testenv.CloseAtEnd(t, listener)
	return l
}

func (l *longLink) trip() time.Duration { return time.Duration(l.distance.Load()) }

func (l *longLink) serve(ctx context.Context, client net.Conn, addr string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = client.Close() }) // may be closed already
	reply := func() {
		l.awaitChildren(ctx)
		l.replied.note()
	}
	l.sent.note() // SYN
	drain(ctx, l.trip())
	reply()
	l.sent.note() // ACK, which MySQL answers with its greeting
	server, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return
	}
	runAll(true,
		func() { l.convey(client, server, l.sent.note, func() {}) },
		func() {
			drain(ctx, l.trip()/2) // until the ACK has arrived
			l.convey(server, client, func() {}, reply)
		})
}

// convey delivers each message after half a round trip, between calls of departs and arrives. At the end it closes the receiver.
func (l *longLink) convey(from, to net.Conn, departs, arrives func()) {
	type message struct {
		data []byte
		sent time.Time
	}
	underWay := make(chan message, 1024)
	runAll(true, func() {
		defer close(underWay)
		for buf := make([]byte, 256<<10); ; {
			n, err := from.Read(buf)
			if err != nil {
				underWay <- message{sent: time.Now()} // the end travels, too
				return
			}
			departs()
			underWay <- message{bytes.Clone(buf[:n]), time.Now()}
		}
	}, func() {
		for m := range underWay {
			time.Sleep(time.Until(m.sent.Add(l.trip() / 2))) // the distance
			if m.data != nil {
				arrives()
				_, _ = to.Write(m.data) // the other direction notices a broken connection
			}
		}
		_ = to.Close() // may be closed already
	})
}

// awaitChildren holds a reply back while a command starts its guard or its work. Otherwise background requests would go back and
// forth meanwhile, and a busy machine would lengthen the chain. The limit is for all replies together, so no lease runs out.
func (l *longLink) awaitChildren(ctx context.Context) {
	const step, limit = roundTrip / 20, 4 * time.Second
	for ctx.Err() == nil && time.Duration(l.held.Load()) < limit && hasBusyChild(fmt.Sprint(l.starting.Load())) {
		before, began := l.held.Load(), time.Now()
		drain(ctx, step)
		l.held.CompareAndSwap(before, before+int64(time.Since(began))) // or another connection has added this time
	}
}

// tripsSince returns the sequential round trips that some links have carried from a time until now.
func tripsSince(began time.Time, links ...*longLink) int {
	var sent, replied []time.Time
	for _, l := range links {
		sent, replied = append(sent, l.sent.all()...), append(replied, l.replied.all()...)
	}
	return longestChain(sent, replied, began)
}

// longestChain counts the steps from a time on. A step is the next request, and the first reply that is late enough to answer it.
func longestChain(sent, replied []time.Time, at time.Time) int {
	slices.SortFunc(sent, time.Time.Compare)
	slices.SortFunc(replied, time.Time.Compare)
	for n := 0; ; n++ {
		request, _ := slices.BinarySearchFunc(sent, at, time.Time.Compare)
		if request == len(sent) {
			return n
		}
		reply, _ := slices.BinarySearchFunc(replied, sent[request].Add(roundTrip), time.Time.Compare)
		if reply == len(replied) {
			return n
		}
		at = replied[reply]
	}
}
