package natsstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store/internal/recheck"
)

// connection is a NATS client together with the store's stream. The client reconnects by itself when its socket is closed.
type connection struct {
	*nats.Conn
	names
	opts      Options
	client    jetstream.JetStream
	conf      jetstream.StreamConfig // the stream's configuration when open found it
	limit     int                    // maximum size of a value, in bytes
	warnings  []string               // warnings about missing permissions
	verdict   recheck.Verdict        // on the stream's settings at connect time
	url       string                 // URL of the server that the client first connected to
	abort     context.CancelFunc     // closes the socket
	announced []string               // other servers that the cluster advertised at connect time
	refusals  refusals
	logins    *logins
	filters   atomic.Bool               // the server can filter a consumer to the subject of the store's state
	bookFound atomic.Pointer[time.Time] // when hasBook last sent a request that found the store's state

	mu      sync.Mutex
	found   jetstream.Stream // nil if the store is read-only and the stream does not exist yet
	history *history
}

// keysPrefix is the subject prefix of all NATS key-value buckets.
const keysPrefix = "$KV."

// names holds a store's stream name and subject prefixes.
type names struct {
	name    string // stream name
	subject string // prefix of each register's subject
	writes  string // prefix for publishing; with a domain it is an API subject, as leaf nodes forward only those
	api     string // prefix of JetStream API requests
}

func namesOf(opts Options) names {
	n := names{name: "KV_" + opts.Name, subject: keysPrefix + opts.Name + ".", api: jetstream.DefaultAPIPrefix}
	n.writes = n.subject
	if opts.Domain != "" {
		n.api = "$JS." + opts.Domain + ".API."
		n.writes = n.api + n.subject
	}
	return n
}

// unansweredPings makes the NATS client tolerate an unresponsive connection for two minutes. That leaves the job to redial.Link, which
// reacts much sooner but, unlike the client, keeps the old connection until a new one works.
const unansweredPings = int(2 * time.Minute / requestTime)

// connect connects to one of the comma-separated servers in address. The argument before is the connection being replaced, or nil.
func (s *servers) connect(ctx context.Context, address string, before *connection) (*connection, error) {
	life, abort := context.WithCancel(context.Background())
	defer context.AfterFunc(ctx, abort)()
	all := []nats.Option{nats.Name("tenure"), nats.MaxReconnects(-1), nats.IgnoreAuthErrorAbort(), nats.PingInterval(requestTime)}
	all = append(all, nats.MaxPingsOutstanding(unansweredPings))
	if s.slow.Load() { // extend the timeout only if needed: the client holds its lock while it dials a dead server
		all = append(all, nats.Timeout(retry.LongerLogin(nats.DefaultTimeout)))
	}
	for _, option := range s.opts.Connect {
		all = append(all, func(o *nats.Options) error {
			if option == nil {
				return nil
			}
			return invalid(option(o))
		})
	}
	c := &connection{names: namesOf(s.opts), opts: s.opts, abort: abort, logins: &s.logins}
	all = append(all, nats.ReconnectBufSize(-1), func(o *nats.Options) error { // don't buffer writes: the next server may have been restored
		report := o.AsyncErrorCB
		o.AsyncErrorCB = func(conn *nats.Conn, sub *nats.Subscription, err error) { // without a handler, the client prints the errors
			c.refusals.note(err)
			if report != nil {
				report(conn, sub, err)
			}
		}
		if o.CustomDialer == nil {
			o.CustomDialer = newDialer(life, o, &s.names)
			o.SkipHostLookup = true // the client's own DNS lookup cannot be canceled
		}
		return nil
	})
	began := time.Now()
	conn, err := nats.Connect(address, all...)
	if err == nil || timedOut(err) {
		s.slow.Store(time.Since(began) >= nats.DefaultTimeout)
	}
	if err != nil {
		abort()
		return nil, fail(cmp.Or(ctx.Err(), err))
	}
	c.Conn, c.url, c.announced = conn, conn.ConnectedUrl(), conn.DiscoveredServers()
	if err := c.open(ctx, before); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func timedOut(err error) bool {
	failed, ok := errors.AsType[net.Error](err)
	return ok && failed.Timeout()
}

// Close closes the connection. It waits at most 100 ms for an unresponsive server.
func (c *connection) Close() error {
	defer c.abort()
	defer time.AfterFunc(100*time.Millisecond, c.abort).Stop()
	c.Conn.Close()
	return nil
}

// ready waits until the client is connected, and returns the versions that it has seen since the last reconnect. It returns store.ErrDenied
// if all servers reject the login.
func (c *connection) ready(ctx context.Context) (*history, error) {
	for began := time.Now(); !c.IsConnected(); retry.Sleep(ctx, 10*time.Millisecond) {
		if err := c.logins.refusal(); err != nil {
			return nil, err
		}
		if ctx.Err() != nil || c.IsClosed() || time.Since(began) > requestTime {
			return nil, c.unconnected(ctx)
		}
	}
	reconnects := c.Stats().Reconnects
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.history == nil || c.history.reconnects < reconnects {
		c.history = &history{reconnects: reconnects}
	}
	return c.history, nil
}

// unconnected returns the error for a request that could not reach any server. If the last server rejected the client, the error includes
// the reason.
func (c *connection) unconnected(ctx context.Context) error {
	err := fail(cmp.Or(ctx.Err(), nats.ErrNoServers))
	if last := fail(c.LastError()); lasting(last) {
		return fmt.Errorf("%w; the last server failed with: %s", err, last.Error())
	}
	return err
}
