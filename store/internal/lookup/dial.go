package lookup

import (
	"context"
	"net"
	"time"
)

// stagger is the time before the next address of a name is tried, too.
const stagger = 250 * time.Millisecond

// DialFunc is the type of net.Dialer.DialContext.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// Dial makes dial use Host. Its errors have the form of those of net.Dialer. dial gets IP addresses, so TLS must be added outside,
// where the name is known.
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
		conn, errs := Race(ctx, dial, hosts, port)
		if conn == nil {
			return nil, errs[0]
		}
		return conn, nil
	}
}

// Race tries each host, the next one when the one before has failed or takes long. It returns the first connection, or else all errors.
// It has closed all other connections when it returns.
func Race(ctx context.Context, dial DialFunc, hosts []string, port string) (net.Conn, []error) {
	if len(hosts) == 0 {
		return nil, []error{&net.AddrError{Err: "the name has no address"}}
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
				_ = r.conn.Close() // it came too late, and nothing was written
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
