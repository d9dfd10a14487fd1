//go:build unix

package agent

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/memberlog"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

// maxRefused is how many clients over the --max-clients limit can be sent their "busy" error concurrently. Any others wait in the socket's
// backlog.
const maxRefused = 64

// agent holds the state that all client connections share.
type agent struct {
	release string
	flags   member.Flags // a TTL of 0 means the default of the store
	log     memberlog.Log

	// sharesLog means that the agent shares standard error with its client. The client logs each "trouble" event itself, so the agent
	// avoids logging them twice; see client.sendTrouble.
	sharesLog bool
	// isChild means that the agent's client has started it, with --stdio.
	isChild bool

	program      program
	clients      sync.Map                     // set of connected clients, with *client keys
	callTroubles troubleLimiter               // shared by all "try", "once" and "leader" connections
	lastCalls    lastCalls                    // kept here because each "once" request is a new connection
	lastStart    atomic.Pointer[time.Time]    // when a "once" request most recently started its first run
	lookups      lookups                      // cache for "leader" requests
	folder       atomic.Pointer[string]       // directory of the socket created by "share"
	openErr      atomic.Pointer[error]        // why the store is not open yet
	reopen       func(opened chan<- struct{}) // opens the store again; nil without --stdio

	storeMu sync.Mutex    // guards the fields below, which never change once the store is open
	opened  chan struct{} // closed when the attempt to open the store has finished
	st      store.Store
	url     string
	refusal *failure // why the store cannot be opened
}

func (f *flags) run(ctx context.Context) error {
	// Clients start the agent with -q, but their users still need to be told when the store is unreachable.
	const name = "agent"
	a := &agent{release: cli.Version().Version, flags: f.Flags, log: f.Log(name, f.Quiet), opened: make(chan struct{})}
	a.isChild, a.sharesLog = f.stdio, f.stdio && f.Quiet
	// With --stdio, nobody may see standard error, so the client gets the refusal as the answer to its request instead.
	if err := f.RequireStore(); err != nil && !f.stdio {
		return err
	}
	// The agent does not notify systemd, because with --stdio the notification socket belongs to its client.
	signalled, p, err := member.Start(ctx, &f.Flags, member.Config{Name: name, ForClients: true, Unattended: f.Quiet, OnStop: func() {
		a.log.Info("stopping", "the agent stops when all its clients have stopped their work")
	}})
	if err != nil {
		return err
	}
	defer p.Close()
	var l net.Listener
	if !f.stdio {
		if l, err = listen(ctx, f.socket, f.mode); err != nil {
			return err
		}
		a.log.Info("listening", "listens on %s", cli.Plain(f.socket))
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	defer context.AfterFunc(signalled, func() { stop(errShutdown) })() // clients are sent errShutdown as the cause
	return f.serve(ctx, stop, p, a, l)
}

// serve opens the store in the background, and serves the clients that connect to l or, with --stdio, the single client.
func (f *flags) serve(ctx context.Context, stop context.CancelCauseFunc, p *member.Process, a *agent, l net.Listener) error {
	open := func(opened chan<- struct{}) {
		defer close(opened)
		st, url, err := f.reach(ctx, p, a)
		a.storeMu.Lock()
		defer a.storeMu.Unlock()
		switch {
		case err == nil:
			a.st, a.url, a.refusal = st, url, nil
			return
		case ctx.Err() == nil:
			a.refusal = &failure{"store", err.Error()}
		default:
			a.refusal = errShutdown
		}
		if !f.stdio { // with --stdio, keep running and answer each request with the error
			stop(a.refusal)
		}
	}
	go open(a.opened)
	finish := func(failed *failure) error {
		stop(errShutdown)
		<-a.opened
		if a.st != nil {
			_ = a.st.Close() // all members have left, so an error no longer matters
		}
		for _, err := range []*failure{failed, a.refusal} {
			if err.isAbnormal() && err == a.refusal && a.sharesLog && a.program.keepsAgent.Load() { // clients already got this error
				return cli.ExitWith(cli.ExitFailed, nil)
			}
			if err.isAbnormal() {
				return errors.New(cli.Plain(err.message))
			}
		}
		return nil
	}
	if !f.stdio {
		a.accept(ctx, l, f.maxClients)
		return finish(nil)
	}
	a.reopen = open
	defer a.removeFolder()
	input, ended := context.WithCancel(context.WithoutCancel(ctx))
	defer ended()
	result := make(chan error, 1)
	go func() { result <- finish(a.serve(ctx, stdio{make(chan struct{}), ended}, nil)) }() // may still be running when the process exits
	return a.awaitExit(input.Done(), result, longestStay, releaseLog)
}

// reach opens the store, and waits if it is unreachable. It logs the wait, unless the client will do so.
func (f *flags) reach(ctx context.Context, p *member.Process, a *agent) (store.Store, string, error) {
	noteError := func(err error) { a.openErr.Store(&err) }
	if a.sharesLog {
		return f.open(ctx, noteError)
	}
	return p.Open(ctx, f.open, &tenure.Trace{Trouble: func(_, _ string, err error) { noteError(err) }})
}

// open opens the store. An agent with few clients uses few connections, because many such agents may share one store.
func (f *flags) open(ctx context.Context, trouble func(error)) (store.Store, string, error) {
	url, err := f.StoreURL()
	if err != nil {
		return nil, "", err
	}
	how := stores.ToWrite
	if f.stdio || f.maxClients <= fewClients {
		how = stores.Sparingly
	}
	return stores.OpenWithRetry(ctx, url, how, trouble)
}

// awaitStore waits until the store is open. It sends the client any warnings about the store, including that it is unreachable.
func (c *client) awaitStore(ctx context.Context) error {
	for opened := c.opening(); ; {
		select {
		case <-opened:
			c.storeMu.Lock()
			refusal := c.refusal
			c.storeMu.Unlock()
			if refusal != nil {
				return refusal
			}
			if warning := store.Warning(c.st); warning != "" {
				c.trouble("warning", warning)
			}
			return nil
		case <-time.After(250 * time.Millisecond):
			if err := c.openErr.Load(); err != nil {
				c.trouble("unreachable", fmt.Sprintf("%v; waiting for it", *err))
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// opening returns a channel that is closed when the latest attempt to open the store has finished. If that attempt failed, an agent started
// with "share" tries again. Such an agent lives as long as its program, so the cause, such as a wrong password, may have been fixed since.
func (c *client) opening() <-chan struct{} {
	c.storeMu.Lock()
	defer c.storeMu.Unlock()
	select {
	case <-c.opened:
		if c.refusal.isAbnormal() && c.reopen != nil && !c.stdio {
			c.opened = make(chan struct{})
			go c.reopen(c.opened)
		}
	default:
	}
	return c.opened
}

// isAbnormal reports whether f is a real error, as opposed to one of the ordinary ways for a connection to end.
func (f *failure) isAbnormal() bool {
	return f != nil && f != errShutdown && f != errUnwritable && f != errRequestComplete
}

// accept serves clients until ctx ends. Then it closes l, and waits for the clients.
func (a *agent) accept(ctx context.Context, l net.Listener, most int) {
	var clients sync.WaitGroup
	defer clients.Wait()
	clients.Go(func() {
		<-ctx.Done()
		_ = l.Close() // unblocks Accept
	})
	served, refused := make(chan struct{}, most), make(chan struct{}, maxRefused)
	busy := &failure{"busy", fmt.Sprintf("the agent has %d clients, which is its limit; try again later, or raise --max-clients", most)}
	trouble := stores.OnNews(func(err error) { a.log.Warn("trouble", "%v", err) })
	for ctx.Err() == nil {
		conn, err := l.Accept()
		if err != nil {
			if retry.Sleep(ctx, 100*time.Millisecond) { // usually means too many open files
				trouble(fmt.Errorf("%w; trying again", err))
			}
			continue
		}
		slots, refusal := served, (*failure)(nil)
		select {
		case served <- struct{}{}:
		default:
			slots, refusal = refused, busy
			refused <- struct{}{} // blocks only briefly: a refused client is dropped after the linger period
			trouble(busy)
		}
		clients.Go(func() {
			f := a.serve(ctx, conn, refusal)
			<-slots
			if f.isAbnormal() && f != busy {
				a.log.Info("refused", "a client got the error %s: %s", f.code, cli.Plain(f.message))
			}
		})
	}
}
