//go:build unix

package agent

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

const (
	// leadTimeout is how long a client of --socket may take to send its first line.
	leadTimeout = 10 * time.Second
	// maxUnread is how many outgoing lines may be queued for a client. The limit is raised for clients with shards.
	maxUnread = 1024
	// linger is how long the connection stays open after the last line, so that the client can read it. The agent keeps reading meanwhile,
	// because many runtimes discard unread input when a write fails.
	linger = time.Second
	// probeEvery is how often the agent checks whether a half-closed connection has been fully closed.
	probeEvery = 5 * time.Millisecond
	// closeProbes is the maximum number of polls in awaitClose. The limit is a count rather than a deadline, so that a stall of this
	// process cannot use it up.
	closeProbes = 200
)

// client is the agent's state for one connection.
type client struct {
	*agent
	stdio bool
	// serving is canceled when the agent stops.
	serving   context.Context
	conn      io.ReadWriteCloser      // Close must interrupt Read and Write
	leave     context.CancelCauseFunc // makes the member leave; its terms last until client.hold returns
	firstLine chan validRequest       // delivers the connection's first request
	gotLine   chan struct{}           // signaled when the client sends a line
	ready     chan struct{}           // signaled when queue has lines; closed after the last one

	mu        sync.Mutex
	queue     []Event
	maxQueue  int             // maximum length of queue
	first     *Request        // the first request; nil until it arrives
	member    string          // the member's ID, once the client has joined
	offered   bool            // the client has been offered a term
	troubles  *troubleLimiter // rate-limits "trouble" events
	terms     map[termID]*term
	shards    shardHealth
	silent    bool
	recording bool     // the job's last try has ended, but its result may not be stored yet
	owesBye   bool     // closing without "bye" would mean that the client has crashed
	saidBye   bool     // the client sent "bye", or its program was told to stop before it closed
	failure   *failure // why the agent ended the connection; nil until then
	closed    bool     // the client has closed the connection
}

// serve handles a connection until its terms have ended and its member has left. It returns the error that was sent to the client, if any.
// If refusal is not nil, serve sends that error instead of serving a request.
func (a *agent) serve(serving context.Context, conn io.ReadWriteCloser, refusal *failure) *failure {
	ctx, leave := context.WithCancelCause(serving)
	defer leave(nil)
	c := &client{
		agent: a, serving: serving, conn: conn, leave: leave, maxQueue: maxUnread, terms: map[termID]*term{}, shards: newShardHealth(),
		firstLine: make(chan validRequest, 1), gotLine: make(chan struct{}, 1), ready: make(chan struct{}, 1),
	}
	_, c.stdio = conn.(stdio)
	a.clients.Store(c, nil)
	defer a.clients.Delete(c)
	c.send(Event{Ev: "hello", V: version, Agent: a.release, Ops: ops})
	if refusal != nil {
		c.fail(refusal)
	}
	reading, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	var wg sync.WaitGroup
	wg.Go(func() { c.read(reading) })
	wg.Go(func() { c.write(reading) })

	c.fail(failureOf(c.serveRequest(ctx)))
	close(c.ready) // safe: nothing is queued after the connection has failed or closed
	hangUp := sync.OnceFunc(func() {
		stop()
		_ = conn.Close() // the connection is finished, so an error does not matter
	})
	defer hangUp()
	defer time.AfterFunc(linger, hangUp).Stop()
	wg.Wait()
	return c.failure
}

// serveRequest waits for the first line, and then serves its request. It never returns nil.
func (c *client) serveRequest(ctx context.Context) error {
	var late <-chan time.Time
	if !c.isChild { // a program that has its own agent blocks nobody else, and its event loop may stall before it has written
		late = time.After(leadTimeout)
	}
	select {
	case r := <-c.firstLine:
		if r.Stay && c.stdio {
			var noting sync.WaitGroup
			defer noting.Wait()
			serving, stop := context.WithCancel(context.WithoutCancel(ctx))
			defer stop()
			c.program.stay(serving, &noting)
		}
		switch {
		case r.Op == "share":
			return c.share(ctx)
		case r.Op == "once":
			return c.call(ctx, r.Request, r.plan)
		case r.Op == "leader":
			return c.tellLeader(ctx, r.Election)
		case r.Try:
			return c.try(ctx, r.Request)
		}
		if err := c.awaitStore(ctx); err != nil {
			return err
		}
		return c.participate(ctx, r.Request)
	case <-late:
		return &failure{"timeout", fmt.Sprintf("no line within %v; send a lead request, ending in a newline, right after connecting", leadTimeout)}
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// read reads and handles the client's lines until its input ends.
func (c *client) read(ctx context.Context) {
	in := bufio.NewReaderSize(c.conn, 512)
	for {
		line, err := readLine(in)
		if errors.Is(err, errTooLong) {
			c.fail(errTooLong)
			for err = bufio.ErrBufferFull; errors.Is(err, bufio.ErrBufferFull); {
				_, err = in.ReadSlice('\n')
			}
		}
		if err != nil {
			c.inputEnded(ctx, err)
			return
		}
		if line == nil {
			continue
		}
		r, bad := parse(line)
		if bad == nil {
			bad = c.handle(r)
		}
		if bad != nil {
			c.fail(bad)
		}
	}
}

// handle processes one request from the client.
func (c *client) handle(r validRequest) *failure {
	c.mu.Lock()
	defer c.mu.Unlock()
	if bad := c.checkSequence(r.Request); bad != nil {
		return bad
	}
	switch {
	case r.opens():
		c.handleFirst(r)
	case r.Op == "ask":
		c.answer(r.Request)
	case r.Op == "bye":
		c.owesBye, c.saidBye = false, true
		return nil // leave c.silent set, so that a departing client does not rejoin the queue
	case r.Shard == "" && c.first.Shards != nil:
		return invalid("done has no shard field; include the term's shard, because shards can have the same token")
	default:
		c.handleDone(r.Request)
	}
	c.silent = false
	notify(c.gotLine)
	return nil
}

// checkSequence returns an error if r is not allowed at this point in the connection. The caller holds c.mu.
func (c *client) checkSequence(r Request) *failure {
	isFirst := c.first == nil
	switch {
	case !isFirst && c.first.Op == "share":
		return invalid("%s after share is not allowed; send the request over the socket", r.Op)
	case !isFirst && r.opens():
		return invalid("a second %s is not allowed; open one connection for each election or job", r.Op)
	case r.Op == "share" && !c.stdio:
		return invalid("share over a socket is not allowed; connect to this socket for each call instead")
	case isFirst && !r.opens():
		return invalid("%s before lead is not allowed; send lead first", r.Op)
	}
	return nil
}

// handleFirst passes the first line to serveRequest. The caller holds c.mu.
func (c *client) handleFirst(r validRequest) {
	c.first, c.troubles = &r.Request, new(troubleLimiter)
	c.owesBye = r.Bye && r.Op == "lead"
	if r.Op == "once" || r.Op == "leader" || r.Try { // each such request is a new connection, so share one rate limiter
		c.troubles = &c.callTroubles
	}
	c.firstLine <- r
}

// handleDone processes a "done" request: it records the client's report and ends the term, unless the term has already ended. The caller
// holds c.mu.
func (c *client) handleDone(done Request) {
	id := termID{done.Shard, *done.Token}
	t := c.terms[id]
	if t == nil {
		c.shards.lateDone(id)
		return
	}
	done.Complete = done.Complete && !done.Lost && t.promised
	done.Lost = done.Lost || c.over() // after an "error" event, the client must have stopped its work
	t.report = &done
	failed := done.Error != ""
	switch c.first.Op {
	case "once":
		mayRetry := failed && c.first.Retries != nil && *c.first.Retries != 0
		c.recording = done.Complete && !mayRetry
	case "lead":
		voluntary := !t.stopping && !c.over()
		if voluntary && (failed || t.shard == "") {
			t.resign()
		}
		if voluntary && failed && t.shard != "" {
			c.shards.lastError, c.shards.failedAt = done.Error, time.Now()
		}
	}
	c.finish(t.termID)
}

// inputEnded handles the end of the client's input. It ends all terms once it is certain that the client has closed the connection, and not
// just its sending half (invariant A5 in doc.go).
func (c *client) inputEnded(ctx context.Context, err error) {
	ended := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
	if !ended {
		c.fail(invalid("cannot read from the client: %v", err))
		return
	}
	for !c.stdio && !hasHungUp(c.conn) {
		c.fail(invalid("the client closed only its sending half of the connection; keep both directions open, and close them when the work has stopped"))
		if !retry.Sleep(ctx, probeEvery) {
			return
		}
	}
	stopped := c.is(func(c *client) bool { return !c.saidBye && len(c.terms) > 0 }) && c.program.wasStopped(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed, c.saidBye = true, c.saidBye || stopped
	cause := c.shards.closeCause()
	if c.owesBye && !stopped {
		cause = errDied
	}
	c.leave(cause) // before finishing the terms, or the member would campaign again
	for id := range c.terms {
		c.finish(id)
	}
}

// awaitClose polls briefly until the over callback returns true. It is called at the first sign that a client has gone, so that client.read
// has time to process the remaining input. That input shows whether the client crashed or exited cleanly.
func awaitClose(ctx context.Context, over func() bool) {
	for range closeProbes {
		if over() || !retry.Sleep(ctx, probeEvery) {
			return
		}
	}
}

// write sends the queued lines.
func (c *client) write(ctx context.Context) {
	for range c.ready {
		c.mu.Lock()
		events := c.queue
		c.queue = nil
		c.mu.Unlock()
		if len(events) == 0 {
			continue
		}
		var b bytes.Buffer
		enc := json.NewEncoder(&b)
		enc.SetEscapeHTML(false)
		for _, e := range events {
			_ = enc.Encode(e) // encoding an Event into a Buffer cannot fail
		}
		if _, err := c.conn.Write(b.Bytes()); err != nil {
			awaitClose(ctx, func() bool {
				c.mu.Lock()
				defer c.mu.Unlock()
				return !c.owesBye || c.over()
			})
			c.fail(errUnwritable)
			return
		}
	}
	if half, ok := c.conn.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite() // best effort: all terms have ended, and Close follows
	}
}

// errUnwritable reports a failed write. Usually the client has closed the connection, and client.read has not noticed yet.
var errUnwritable = invalid("the client is no longer reading")

func (c *client) send(e Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sendLocked(e)
}

func (c *client) sendLocked(e Event) {
	switch {
	case c.over():
	case len(c.queue) >= c.maxQueue:
		c.failLocked(&failure{"timeout", fmt.Sprintf("the client has left more than %d lines unread; read continuously", c.maxQueue)})
	default:
		e.Message = clip(e.Message)
		c.queue = append(c.queue, e)
		notify(c.ready)
	}
}

// fail queues f as the connection's last line, and makes the member leave. The client still keeps its terms for as long as the agent has
// already promised.
func (c *client) fail(f *failure) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failLocked(f)
}

func (c *client) failLocked(f *failure) {
	if c.over() {
		return
	}
	c.failure = f
	if f != errRequestComplete {
		c.queue = append(c.queue, Event{Ev: "error", Code: f.code, Message: clip(f.message)})
		notify(c.ready)
	}
	c.leave(f)
}

// clip truncates a message to fit in a protocol line, and removes line breaks. Clients log messages verbatim, so text from a store or a job
// must not be able to start a new log line.
func clip(message string) string { return fmt.Sprintf("%.4000s", cli.OneLine(message)) }

// allClients returns the currently connected clients.
func (a *agent) allClients() (all []*client) {
	for key := range a.clients.Range {
		c, _ := key.(*client)
		all = append(all, c)
	}
	return all
}

// anyClient reports whether f returns true for any connected client. It calls f with that client's mu held.
func (a *agent) anyClient(f func(*client) bool) bool {
	return slices.ContainsFunc(a.allClients(), func(c *client) bool { return c.is(f) })
}

// awaitsRecord reports whether any job's result is still waiting to be written to the store.
func (a *agent) awaitsRecord() bool { return a.anyClient(func(c *client) bool { return c.recording }) }

// is returns f(c), evaluated with c.mu held.
func (c *client) is(f func(*client) bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return f(c)
}

// over reports whether the connection has failed or closed, after which no more lines are queued. The caller holds c.mu.
func (c *client) over() bool { return c.failure != nil || c.closed }

func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
