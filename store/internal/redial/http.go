package redial

import (
	"context"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/store/internal/silence"
)

// Transport is a silence.Transport that keeps its old connections until a new one is known to work. Retire only marks them as suspect (a
// "doubt"). While they are:
//
//	a request begins                                 it starts a probe on a new connection, and waits
//	a probe succeeds                                 the old connections are retired, and the doubt ends
//	any request is answered                          the doubt ends
//	its probe fails, or a quarter of its time is up  the request uses the old connections
//
// A probe is canceled when its request ends. No request is sent twice.
type Transport struct {
	silence.Transport
	doubt atomic.Pointer[doubt]     // nil unless the connections are suspect
	heard atomic.Pointer[time.Time] // when the last slow response arrived
}

// freshAnswer is the period after a slow response in which requests skip the probe. On a slow server, the second request of a heartbeat has
// no time to wait for a probe.
const freshAnswer = 50 * time.Millisecond

// doubt is a period in which the open connections are suspect. It lasts from Retire until a probe or a request succeeds.
type doubt struct {
	settled atomic.Bool
	ended   chan struct{}
	probing atomic.Pointer[time.Time] // start of the latest probe; requests that begin together share one
}

// Retire makes later requests use new connections, if those work.
func (t *Transport) Retire() { t.doubt.CompareAndSwap(nil, &doubt{ended: make(chan struct{})}) }

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	if d := t.doubt.Load(); d != nil && !t.justAnswered() {
		defer t.await(req, d)()
	}
	sent := time.Now()
	res, err := t.Transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	if time.Since(sent) >= longestPause {
		t.heard.Store(new(time.Now()))
	}
	if d := t.doubt.Load(); d != nil {
		t.settle(d, func() {})
	}
	return res, nil
}

func (t *Transport) justAnswered() bool {
	heard := t.heard.Load()
	return heard != nil && time.Since(*heard) < freshAnswer
}

// await probes a new connection, and blocks until req should be sent. stop cancels the probe.
func (t *Transport) await(req *http.Request, d *doubt) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background()) // not req's context, whose httptrace hooks must not see the probe
	var probe sync.WaitGroup
	now, last := time.Now(), d.probing.Load()
	if (last == nil || now.Sub(*last) >= shortestPause) && d.probing.CompareAndSwap(last, &now) {
		probe.Go(func() {
			defer cancel()
			defer d.probing.CompareAndSwap(&now, nil)
			if t.connects(ctx, req.URL) {
				t.settle(d, t.Transport.Retire)
			}
		})
	}
	wait := slowestPause
	if deadline, ok := req.Context().Deadline(); ok {
		wait = min(wait, deadline.Sub(now)/4)
	}
	select {
	case <-d.ended:
	case <-ctx.Done():
	case <-req.Context().Done():
	case <-time.After(wait):
	}
	return func() { cancel(); probe.Wait() }
}

// settle calls the function act and ends the period of suspicion d, unless another goroutine has already done so.
func (t *Transport) settle(d *doubt, act func()) {
	late := d.settled.Swap(true) // an atomic instead of a lock, because act can be slow
	if late {
		return
	}
	act()
	t.doubt.Store(nil)
	close(d.ended)
}

// connects reports whether a new connection works. It sends "OPTIONS *", which has no effect on a server. The WebSocket headers force a new
// dial even through a wrapped transport, because net/http doesn't use its normal pool for such requests.
func (t *Transport) connects(ctx context.Context, to *url.URL) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var secured atomic.Bool
	if to.Scheme == "https" { // a completed TLS handshake is proof enough
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { secured.Store(true); cancel() }})
	}
	req := &http.Request{
		Method: http.MethodOptions, URL: &url.URL{Scheme: to.Scheme, Host: to.Host, Path: "*"}, Close: true,
		Header: http.Header{"Connection": {"upgrade"}, "Upgrade": {"websocket"}},
	}
	res, err := t.Next.RoundTrip(req.WithContext(ctx))
	if err != nil {
		return secured.Load()
	}
	_ = res.Body.Close()
	return res.StatusCode != http.StatusTooManyRequests // Consul sends 429 at its connection limit
}
