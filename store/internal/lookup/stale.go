package lookup

import (
	"context"
	"maps"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Say a server moves to a new address, another server gets the old one, and DNS keeps returning the old address for a few seconds. A
// member that reconnects in that time reaches the stranger, takes it for an emptied store, and has no reason to dial ever again. Members
// that start later reach the true store, and elect a second leader there.
//
// So when a store looks new or has lost data, its handle calls Recheck. The Resolver then polls the names of the open connections, and
// hangs up on an address that its name has dropped. The driver reconnects by name, as after any broken connection.
//
//   - Without a call of Recheck, there is no extra lookup, and no connection is touched.
//   - A failed lookup ends no connection.
//   - The answers of a load balancer's name can rotate, which looks like a move. So two answers in a row must be the same, and the
//     interval between two hang-ups grows quickly. We never give up, because the new connection may get the stale address again.

const (
	// RecheckTime is how long Recheck polls. It exceeds the usual TTLs of DNS records.
	RecheckTime = time.Hour
	// recheckPause is the shortest time between two polls. The time grows to an eighth of the age of the recheck.
	recheckPause = time.Second
	// sameCause is the time in which a second call of Recheck does not restart the schedule.
	sameCause = time.Minute
	// originMemory limits the time between a lookup and a dial of one of its addresses.
	originMemory = 5 * time.Minute
)

// socket is the part of *net.TCPConn that we use.
type socket interface {
	syscall.Conn
	CloseRead() error
	CloseWrite() error
}

// tracked is a connection to an address of a named host.
type tracked struct {
	socket
	host, address string
}

// origin is the name whose lookup last returned an address.
type origin struct {
	host string
	at   time.Time
}

func (c tracked) closed() bool {
	raw, err := c.SyscallConn()
	return err != nil || raw.Control(func(uintptr) {}) != nil
}

// hangUp makes the connection behave as if the server had closed it. Its owner still calls Close.
func (c tracked) hangUp() {
	_, _ = c.CloseRead(), c.CloseWrite() // it may be broken already
}

// Track wraps dial, which must get its addresses from r.Host, so that Recheck covers its TCP connections. Dial does that by itself. The
// connections are not wrapped, because client libraries inspect their type.
func (r *Resolver) Track(dial DialFunc) DialFunc {
	if r == nil {
		return dial
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if s, ok := conn.(socket); ok && err == nil {
			ip, _, _ := net.SplitHostPort(address) // on error, ip has no origin
			r.mu.Lock()
			defer r.mu.Unlock()
			if from, named := r.origins[ip]; named {
				r.conns = append(slices.DeleteFunc(r.conns, tracked.closed), tracked{s, from.host, ip})
			}
		}
		return conn, err
	}
}

// noteOrigin records that a lookup of host has returned addresses.
func (r *Resolver) noteOrigin(host string, addresses []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.origins == nil {
		r.origins = map[string]origin{}
	}
	maps.DeleteFunc(r.origins, func(_ string, o origin) bool { return time.Since(o.at) > originMemory })
	for _, address := range addresses {
		r.origins[address] = origin{host, time.Now()}
	}
}

// Recheck reports that the connections may lead to the wrong server. For the next RecheckTime, r ends the connections to addresses that
// DNS has dropped. Recheck does not block, and does nothing if r is nil.
func (r *Resolver) Recheck() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed || len(r.newest) == 0 || time.Since(r.rechecked) < sameCause {
		return
	}
	if r.endRecheck != nil {
		r.endRecheck()
	}
	ctx, cancel := context.WithCancel(context.Background())
	r.rechecked, r.endRecheck = time.Now(), cancel
	r.running.Go(func() { r.recheck(ctx) })
}

func (r *Resolver) recheck(ctx context.Context) {
	began := time.Now()
	previous := map[string][]string{}    // each host's last answer
	hungUp := map[string]time.Duration{} // the age of the recheck at each host's last hang-up
	for age := time.Duration(0); age < RecheckTime; age = time.Since(began) {
		select {
		case <-time.After(max(recheckPause, age/8)):
		case <-ctx.Done():
			return
		}
		for host := range r.connectedHosts() {
			q := r.join(ctx, host)
			if q == nil {
				return
			}
			<-q.done
			if q.answer.err != nil {
				continue
			}
			addresses := slices.Sorted(slices.Values(q.answer.addresses))
			if slices.Equal(addresses, previous[host]) && age >= 4*hungUp[host] && r.leave(host, addresses) {
				hungUp[host] = age
			}
			previous[host] = addresses
		}
	}
}

func (r *Resolver) connectedHosts() map[string]bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.conns = slices.DeleteFunc(r.conns, tracked.closed)
	hosts := map[string]bool{}
	for _, c := range r.conns {
		hosts[c.host] = true
	}
	return hosts
}

// leave ends the connections to host whose addresses are missing from its current ones, and reports whether there were any.
func (r *Resolver) leave(host string, current []string) bool {
	var stale []tracked
	r.mu.Lock()
	r.conns = slices.DeleteFunc(r.conns, func(c tracked) bool {
		if c.host != host || !dropped(c.address, current) {
			return false
		}
		stale = append(stale, c)
		return true
	})
	r.mu.Unlock()
	for _, c := range stale {
		c.hangUp()
	}
	return len(stale) > 0
}

// dropped reports whether an answer has replaced an address. IPv4 and IPv6 take separate queries, and a lookup succeeds even if one of them
// fails. So an answer says nothing about a family of which it has no address.
func dropped(address string, answer []string) bool {
	sameFamily := func(other string) bool { return strings.Contains(other, ":") == strings.Contains(address, ":") }
	return !slices.Contains(answer, address) && slices.ContainsFunc(answer, sameFamily)
}
