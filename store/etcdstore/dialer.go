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
	// Reconnect backoff. A server that comes back is only noticed by the next connection attempt, so the backoff stays short however long
	// the outage lasts. The jitter spreads out the attempts of many processes.
	retryMin    = 100 * time.Millisecond
	retryMax    = time.Second
	retryJitter = 0.4

	// connectTimeout limits the TCP connect. The kernel retransmits a SYN after 1 s and after 3 s, so starting over at 2 s is faster than
	// waiting for the second retransmission.
	connectTimeout = 2 * time.Second
	// attemptTimeout limits a whole connection attempt, including handshakes, unless Config.DialTimeout calls for more. It is a trade-off:
	// a server that accepts connections and then hangs wastes this much time before another address is tried, but a server flooded with new
	// clients needs this long for their handshakes.
	attemptTimeout = 3 * time.Second
)

// connecting returns the gRPC dial options for conf, which must have been returned by Config.complete.
func connecting(conf Config) []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithContextDialer(newDialer(conf).dial), // also stops gRPC from using the proxy environment variables
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: retryMin, Multiplier: 1.6, Jitter: retryJitter, MaxDelay: retryMax},
			MinConnectTimeout: max(attemptTimeout, conf.DialTimeout*3/5), // leaves Open time for a second attempt
		}),
	}
}

// dialer opens a Store's TCP connections.
type dialer struct {
	scheme  string // "http" or "https", as in the endpoints
	proxy   func(*http.Request) (*url.URL, error)
	lookup  func(ctx context.Context, host string) ([]string, error)
	tcp     lookup.DialFunc
	timeout time.Duration // limits the TCP connect
}

func newDialer(conf Config) *dialer {
	return &dialer{
		scheme: conf.scheme(), proxy: conf.Proxy, lookup: conf.lookup, tcp: conf.names.Track(new(net.Dialer).DialContext),
		timeout: max(connectTimeout, conf.connecting),
	}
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

// connect resolves the host name and connects to whichever of its addresses responds first. It shuffles the addresses each time, so that
// one that accepts connections and then hangs isn't always tried first.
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
	conn, errs := lookup.Race(ctx, d.tcp, hosts, port)
	return conn, errors.Join(errs...)
}
