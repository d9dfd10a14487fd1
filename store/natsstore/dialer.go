package natsstore

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net"

	"github.com/nats-io/nats.go"

	"github.com/tenure-go/tenure/store/internal/lookup"
)

// dialer opens sockets that are closed when the context in its field life ends. That is the only way to interrupt the NATS client, which
// takes no context and holds its lock while it waits for a server.
type dialer struct {
	life    context.Context
	base    *net.Dialer
	names   *lookup.Resolver // if nil, base resolves host names
	ordered bool             // don't shuffle a host's IP addresses
}

func newDialer(life context.Context, o *nats.Options, names *lookup.Resolver) *dialer {
	d := &dialer{life: life, base: cmp.Or(o.Dialer, &net.Dialer{Timeout: cmp.Or(o.Timeout, nats.DefaultTimeout)}), ordered: o.NoRandomize}
	if !o.SkipHostLookup && d.base.Resolver == nil {
		d.names = names
	}
	return d
}

// Dial implements nats.CustomDialer.
func (d *dialer) Dial(network, address string) (net.Conn, error) {
	conn, err := d.connect(network, address)
	if err != nil {
		return nil, err
	}
	return &socket{conn, context.AfterFunc(d.life, func() { _ = conn.Close() })}, nil // the client notices the closed socket
}

// connect tries a host's IP addresses in random order, as the NATS client does. Otherwise every dial might go to the same frozen server,
// whose kernel still accepts connections.
func (d *dialer) connect(network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" || d.names == nil {
		return d.base.DialContext(d.life, network, address)
	}
	hosts, err := d.names.Host(d.life, host)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	if !d.ordered {
		rand.Shuffle(len(hosts), func(i, j int) { hosts[i], hosts[j] = hosts[j], hosts[i] })
	}
	conn, errs := lookup.Race(d.life, d.names.Track(d.base.DialContext), hosts, port)
	if conn == nil {
		return nil, errs[len(errs)-1] // prefer a timeout (sorted last), which gives the next login more time
	}
	return conn, nil
}

type socket struct {
	net.Conn
	forget func() bool
}

// Close implements net.Conn.
func (s *socket) Close() error {
	s.forget()
	return s.Conn.Close()
}
