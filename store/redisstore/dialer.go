package redisstore

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store/internal/lookup"
)

const (
	// readTime is the default ReadTimeout. It must be longer than waitTime.
	readTime = 5 * time.Second
	// oldReadTime is go-redis's default ReadTimeout before version 9.22.
	oldReadTime = 3 * time.Second
	// connectTime is the default DialTimeout. It leaves room for a lookup whose first DNS server is down, which costs 5 s. An unresponsive
	// Redis server doesn't block the store for this long, because redial.Link starts further attempts in parallel.
	connectTime = 8 * time.Second
)

// network holds what all connections of a store share.
type network struct {
	names    lookup.Resolver
	limiters sync.Map // a *loginLimiter for each address
}

func (nw *network) limiter(address string) *loginLimiter {
	l, _ := nw.limiters.LoadOrStore(address, new(loginLimiter))
	return l.(*loginLimiter)
}

// complete fills in conf so that timeouts are the same with every version of go-redis, and installs a dialer whose failures go-redis does
// not log.
//
// go-redis logs every failed dial to a global logger that belongs to the application, which means several lines per second during an
// outage. So the dialer never returns an error. Instead it returns a fake connection that fails its first request with that error.
func complete(conf *redis.Options, names *lookup.Resolver) *redis.Options {
	conf.ReadTimeout, conf.DialTimeout = cmp.Or(conf.ReadTimeout, readTime), cmp.Or(conf.DialTimeout, connectTime)
	conf.DisableIdentity = conf.DisableIdentity || conf.IdentitySuffix == "" // skip CLIENT SETINFO, which costs each login a round trip
	dial, tries, pause := conf.Dialer, conf.DialerRetries, cmp.Or(conf.DialerRetryTimeout, 100*time.Millisecond)
	if dial == nil {
		dial = newDialer(conf, names)
	}
	conf.Dialer = func(ctx context.Context, network, address string) (net.Conn, error) {
		for try := 1; ; try++ { // one try by default; redial.Link does the retrying
			conn, err := dial(ctx, network, address)
			if err == nil {
				return conn, nil
			}
			if try >= tries || !retry.Sleep(ctx, pause) {
				return failedConn{fmt.Errorf("%w", err)}, nil // wrapped because go-redis strips one layer from login errors
			}
		}
	}
	return conf
}

// dialer returns the Dialer for all of the target's servers, or nil for the default. It rereads the cacert= file for each connection.
func (t target) dialer(names *lookup.Resolver) lookup.DialFunc {
	given := t.server
	if t.sentinels != nil {
		given = &redis.Options{DialTimeout: t.sentinels.DialTimeout}
	}
	if t.trusting == nil {
		return given.Dialer
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conf := &redis.Options{DialTimeout: cmp.Or(given.DialTimeout, connectTime), TLSConfig: tlsFor(t.trusting(), address)}
		return newDialer(conf, names)(ctx, network, address)
	}
}

// newDialer is like redis.NewDialer, but a slow DNS lookup keeps running after the dial times out, so that a later dial can use its result.
func newDialer(conf *redis.Options, names *lookup.Resolver) lookup.DialFunc {
	plain := names.Dial(redis.NewDialer(&redis.Options{}))
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, conf.DialTimeout)
		defer cancel()
		conn, err := plain(ctx, network, address)
		if err != nil || conf.TLSConfig == nil {
			return conn, err
		}
		named := conf.TLSConfig.Clone()
		if named.ServerName == "" {
			named.ServerName, _, _ = net.SplitHostPort(address) // on error the name stays empty, and the handshake fails
		}
		secure := tls.Client(conn, named)
		if err := secure.HandshakeContext(ctx); err != nil {
			_ = conn.Close() // it may be closed already
			return nil, err
		}
		return secure, nil
	}
}

// failedConn is a net.Conn that stands in for a failed dial. Reads and writes return the dial's error.
type failedConn struct{ err error }

func (u failedConn) Read([]byte) (int, error)       { return 0, u.err }
func (u failedConn) Write([]byte) (int, error)      { return 0, u.err }
func (failedConn) Close() error                     { return nil }
func (failedConn) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (failedConn) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (failedConn) SetDeadline(time.Time) error      { return nil }
func (failedConn) SetReadDeadline(time.Time) error  { return nil }
func (failedConn) SetWriteDeadline(time.Time) error { return nil }

// SyscallConn returns an error so that go-redis's health check discards the connection once it is idle. A later request then never sees the
// error of an earlier dial.
func (u failedConn) SyscallConn() (syscall.RawConn, error) { return nil, u.err }
