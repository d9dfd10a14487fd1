package lookup

import (
	"context"
	"net"
	"time"
)

// stagger is how long Race waits for one address before it also tries the next.
const stagger = 250 * time.Millisecond

// DialFunc is the type of net.Dialer.DialContext.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// Dial wraps dial so that names are resolved with r.Host. Errors look like those of net.Dialer. dial only sees IP addresses, so TLS must be
// added on top of the result, where the host name is known.
func (r *Resolver) Dial(dial DialFunc) DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, port, err := net.SplitHostPort(address)
		if err != nil || host == "" || network != "tcp" {
			return dial(ctx, network, address)
		}
		hosts, err := r.Host(ctx, host)
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err}
		}
		conn, errs := Race(ctx, r.Track(dial), hosts, port)
		if conn == nil {
			return nil, errs[0]
		}
		return conn, nil
	}
}

// Race dials the hosts in order, starting the next one when the previous one fails or is slow. It returns the first connection that
// succeeds, or else all errors. It closes all other connections before it returns.
func Race(ctx context.Context, dial DialFunc, hosts []string, port string) (net.Conn, []error) {
	if len(hosts) == 0 {
		return nil, []error{&net.AddrError{Err: "the host name has no IP address"}}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		conn net.Conn
		err  error
	}
	results := make(chan result)
	next := time.NewTimer(0)
	defer next.Stop()
	var winner net.Conn
	var errs []error
	for begun, ended := 0, 0; ended < begun || winner == nil && begun < len(hosts); {
		select {
		case <-next.C:
			if winner != nil || begun == len(hosts) {
				continue
			}
			address := net.JoinHostPort(hosts[begun], port)
			begun++
			go func() {
				conn, err := dial(ctx, "tcp", address)
				results <- result{conn, err}
			}()
			next.Reset(stagger)
		case r := <-results:
			ended++
			switch {
			case r.err != nil:
				errs = append(errs, r.err)
				next.Reset(0)
			case winner != nil:
				_ = r.conn.Close() // another dial won; nothing was written on this connection
			default:
				winner = r.conn
				cancel()
			}
		}
	}
	if winner != nil {
		return winner, nil
	}
	return nil, errs
}
