package connpool

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
)

const (
	// HostTimeout is how long one of several hosts may take to accept a connection, unless the URL has connect_timeout.
	HostTimeout = 3 * time.Second
	// Stagger is the time after which a search also tries the next host.
	Stagger = 100 * time.Millisecond
)

// host is a server of the URL.
type host struct {
	name string
	port uint16
}

func hostOf(f *pgconn.FallbackConfig) host { return host{f.Host, f.Port} }

// SeveralHosts reports whether there is another host to try. Each host may be listed twice, with and without TLS.
func SeveralHosts(conf *pgconn.Config) bool {
	return slices.ContainsFunc(conf.Fallbacks, func(f *pgconn.FallbackConfig) bool { return hostOf(f) != host{conf.Host, conf.Port} })
}

// hosts remembers which of several hosts works. pgx tries one after the other, so a silent host would delay every connection.
type hosts struct {
	schema string // of the store; never changed

	mu    sync.Mutex
	at    choice
	works bool // the latest login has succeeded, and no connection has fallen silent since

	conf    *pgconn.Config // of the latest login that has succeeded, for advance; never changed
	looking bool           // advance runs
	looked  time.Time      // when it last ended
	moves   int            // counts its successes
}

// choice is a host that has accepted a login.
type choice struct {
	host
	standing
}

// standing describes the server of the latest login. It is zero with one host.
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

// order puts a host that works first in the settings of one login.
func (h *hosts) order(ctx context.Context, conf *pgconn.Config) error {
	if !SeveralHosts(conf) {
		return nil
	}
	h.mu.Lock()
	best, works, moves := h.at, h.works, h.moves
	h.works = false // pgx has no hook for a login that fails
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
		if after != nil { // first, so that the store does not keep to a host that the hook refuses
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

// split returns the servers of one host, and the others.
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
