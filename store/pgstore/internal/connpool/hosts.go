package connpool

import (
	"context"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
)

const (
	// HostTimeout is how long one of several hosts may take to accept a connection, unless the URL has connect_timeout.
	HostTimeout = 3 * time.Second
	// CompareTimeout is how long a writer's first search waits for the other hosts once it has found a primary; see twoPrimaries.
	CompareTimeout = 500 * time.Millisecond
	// Stagger is how long a search waits for one host before it also tries the next.
	Stagger = 100 * time.Millisecond
)

// host is one of the servers that the URL lists.
type host struct {
	name string
	port uint16
}

func (h host) String() string { return net.JoinHostPort(h.name, strconv.Itoa(int(h.port))) }

func hostOf(f *pgconn.FallbackConfig) host { return host{f.Host, f.Port} }

// SeveralHosts reports whether there is another host to try. Each host may be listed twice, with and without TLS.
func SeveralHosts(conf *pgconn.Config) bool {
	return slices.ContainsFunc(conf.Fallbacks, func(f *pgconn.FallbackConfig) bool { return hostOf(f) != host{conf.Host, conf.Port} })
}

// hosts remembers which of several hosts works. pgx tries them in order, so an unresponsive host would delay every new connection.
type hosts struct {
	schema string // the store's schema; immutable
	writes bool   // see Options.Writes; immutable

	mu    sync.Mutex
	at    choice
	works bool // the latest login succeeded, and no connection has gone silent since

	conf    *pgconn.Config // settings of the latest successful login, reused by hosts.advance; never modified
	looking bool           // a search for a newer primary is running
	looked  time.Time      // when the last search for a newer primary finished
	moves   int            // how many times a search has found a newer primary
}

// choice is a host that has accepted a login.
type choice struct {
	host
	standing
}

// standing returns the replication state of the server that accepted the latest login. It is zero if the URL has only one host.
func (h *hosts) standing() standing {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.at.standing
}

// doubt makes the next login search for a host.
func (h *hosts) doubt() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.works = false
}

// order reorders the hosts in conf so that a working one is tried first. It searches for one if necessary.
func (h *hosts) order(ctx context.Context, conf *pgconn.Config) error {
	if !SeveralHosts(conf) {
		return nil
	}
	h.mu.Lock()
	best, works, moves := h.at, h.works, h.moves
	h.works = false // assume failure until AfterConnect runs, because pgx has no hook for a failed login
	h.mu.Unlock()
	noteStanding(conf, best.timeline)
	if !works {
		var err error
		if best, err = h.search(ctx, conf, best.host, best.timeline); err != nil {
			return err
		}
	}
	first, others := split(conf, best.host)
	dsn.SetServers(conf, append(first, others...))
	after, used := conf.AfterConnect, conf.Copy()
	conf.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		if after != nil { // run the hook first, so that we don't remember a host that it rejects
			if err := after(ctx, conn); err != nil {
				return err
			}
		}
		h.mu.Lock()
		overtaken := h.moves != moves && standingOf(conn).behind(h.at.timeline)
		if !overtaken {
			h.at, h.works, h.conf = choice{best.host, standingOf(conn)}, true, used
		}
		h.mu.Unlock()
		if overtaken {
			return ErrReplaced
		}
		return nil
	}
	return nil
}

// split divides the servers in conf into those for the host h and the others.
func split(conf *pgconn.Config, h host) (its, others []*pgconn.FallbackConfig) {
	for _, s := range dsn.Servers(conf) {
		if hostOf(s) == h {
			its = append(its, s)
		} else {
			others = append(others, s)
		}
	}
	return its, others
}
