package etcdstore

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"github.com/tenure-go/tenure/store/internal/lookup"
)

const (
	// A server that returns is found by the next attempt to connect. So the pauses stay short,
	// however long it was away. The jitter spreads the attempts of many processes over more
	// than a second.
	retryMin    = 100 * time.Millisecond
	retryMax    = time.Second
	retryJitter = 0.4

	// connectTimeout limits TCP's part of an attempt. The kernel repeats its request after 1 s
	// and after 3 s; a new attempt comes sooner than the second of these.
	connectTimeout = 2 * time.Second
	// attemptTimeout limits a whole attempt, unless a longer Config.DialTimeout shows that more
	// is needed. If a name has several addresses, a server that accepts connections and then
	// says nothing costs that much time. A server with very many new clients needs it for their
	// handshakes.
	attemptTimeout = 3 * time.Second
)

// connecting returns the options with which the clients of a complete configuration connect.
func connecting(conf Config) []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithContextDialer(newDialer(conf).dial), // it also keeps gRPC from using the environment's proxies
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: retryMin, Multiplier: 1.6, Jitter: retryJitter, MaxDelay: retryMax},
			MinConnectTimeout: max(attemptTimeout, conf.DialTimeout*3/5), // a second one fits into Open
		}),
	}
}

// dialer makes the connections of a handle.
type dialer struct {
	scheme  string // of the endpoints
	proxy   func(*http.Request) (*url.URL, error)
	lookup  func(ctx context.Context, host string) ([]string, error)
	timeout time.Duration // of TCP's part
}

func newDialer(conf Config) *dialer {
	return &dialer{scheme: conf.scheme(), proxy: conf.Proxy, lookup: conf.lookup, timeout: max(connectTimeout, conf.connecting)}
}

// dial connects to "host:port", directly or through a proxy.
func (d *dialer) dial(ctx context.Context, address string) (net.Conn, error) {
	if d.proxy == nil {
		return d.connect(ctx, address)
	}
	target := &url.URL{Scheme: d.scheme, Host: address}
	proxy, err := d.proxy(&http.Request{Method: http.MethodConnect, URL: target, Host: address, Header: http.Header{}})
	switch {
	case err != nil:
		return nil, proxyError(nil, err)
	case proxy == nil:
		return d.connect(ctx, address)
	}
	conn, err := d.tunnel(ctx, proxy, address)
	if err != nil {
		return nil, proxyError(proxy, err)
	}
	return conn, nil
}

// connect looks up a name and connects to the first of its addresses that answers. It shuffles
// them each time, because an address that accepts connections and then says nothing must not
// always come first.
func (d *dialer) connect(ctx context.Context, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	hosts := []string{host}
	if net.ParseIP(host) == nil {
		if hosts, err = d.lookup(ctx, host); err != nil {
			return nil, err
		}
		rand.Shuffle(len(hosts), func(i, j int) { hosts[i], hosts[j] = hosts[j], hosts[i] })
	}
	ctx, cancel := context.WithTimeout(ctx, d.timeout)
	defer cancel()
	conn, errs := lookup.Race(ctx, new(net.Dialer).DialContext, hosts, port)
	return conn, errors.Join(errs...)
}
