package connpool

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
)

// probe is a test login at one host during a search, and its result.
type probe struct {
	choice
	place int // position in the search order
	role  logicalRole
	ended bool
	err   error
}

func (p probe) pending() bool { return !p.ended }

func (p probe) mayWork() bool { return p.err == nil }

// doubtful reports whether another primary may have replaced the server.
func (p probe) doubtful(timeline uint64) bool { return p.stalled || p.behind(timeline) }

// replaces reports whether p is a better choice than a host that comes earlier in the search. Normally the higher timeline wins, but the
// timelines of a logical publisher and its subscriber cannot be compared. A synchronous primary that has its standbys still has members.
func (p probe) replaces(earlier probe, timeline uint64) bool {
	if (p.role != noLogicalRole || earlier.waits) && !earlier.doubtful(timeline) || p.role == logicalSubscriber && earlier.role != logicalSubscriber {
		return false
	}
	return p.timeline > earlier.timeline
}

// bestProbe returns the best host so far, or nil. final is true if the search need not wait for the other hosts.
func bestProbe(all []probe, timeline uint64) (best *probe, final bool) {
	for i, p := range all {
		if p.ended && p.err == nil && (best == nil || p.replaces(*best, timeline)) {
			best = &all[i]
		}
	}
	if best == nil || best.doubtful(timeline) {
		return best, false
	}
	return best, best.role == noLogicalRole || !slices.ContainsFunc(all[:best.place], probe.pending)
}

// twoPrimaries returns an error if an asynchronous primary still accepts writes although another host has replaced it, as after a reboot.
// Members that are already running may use either one, so neither is a safe choice.
func twoPrimaries(all []probe) error {
	for _, old := range all {
		for _, p := range all {
			if old.behind(p.timeline) && !old.waits && old.role == noLogicalRole && p.role == noLogicalRole {
				return fmt.Errorf("two servers accept writes, and each would elect a leader: stop the old primary %v, or make it a standby; "+
					"if %v was promoted by mistake, stop that one", old.host, p.host)
			}
		}
	}
	return nil
}

// search returns the first host that accepts a login. It starts with the host named best, and tries the next host when the previous one has
// failed or is slow. If the server that it finds is missing its standbys or is behind the given timeline, the other hosts get HostTimeout
// to show a higher one. If that server takes part in logical replication, the hosts before it get HostTimeout to answer.
//
// A writer that knows no timeline yet tries all hosts concurrently, and gives them CompareTimeout to show a second primary.
func (h *hosts) search(ctx context.Context, conf *pgconn.Config, best host, timeline uint64) (choice, error) {
	var all []probe
	first, others := split(conf, best)
	for _, s := range append(first, others...) {
		if !slices.ContainsFunc(all, func(p probe) bool { return p.host == hostOf(s) }) {
			all = append(all, probe{host: hostOf(s), place: len(all)})
		}
	}
	var logins sync.WaitGroup
	defer logins.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs, ended := make([]error, len(all)), make(chan probe, len(all))
	next := time.NewTimer(0)
	defer next.Stop()
	compares, stagger := h.writes && timeline == 0, Stagger
	if compares {
		stagger = 0
	}
	var found *probe
	var enough <-chan time.Time
	for begun := 0; slices.ContainsFunc(all, probe.pending); {
		select {
		case <-next.C:
			if begun < len(all) {
				p, contested := all[begun], slices.ContainsFunc(all[:begun], probe.mayWork)
				logins.Go(func() { ended <- h.try(ctx, conf, p, contested, timeline) })
				begun++
				next.Reset(stagger)
			}
		case p := <-ended:
			all[p.place], errs[p.place] = p, p.err
			if err := twoPrimaries(all); compares && err != nil {
				return choice{}, err
			}
			switch better, final := bestProbe(all, timeline); {
			case final && !compares:
				return better.choice, nil
			case final:
				found, enough = better, time.After(CompareTimeout)
			case better != found:
				found, enough = better, time.After(HostTimeout)
			}
			next.Reset(0)
		case <-enough:
			return found.choice, nil
		}
	}
	if found == nil {
		return choice{}, errors.Join(errs...)
	}
	return found.choice, nil
}

// try logs in at one host and disconnects again, because pgxpool cannot adopt an existing connection. contested is true if an earlier host
// may still work. Asking whether the server is a logical publisher or subscriber costs a round trip, so that happens only if the search may
// have to compare two hosts.
func (h *hosts) try(ctx context.Context, conf *pgconn.Config, p probe, contested bool, timeline uint64) probe {
	conf = conf.Copy()
	its, _ := split(conf, p.host)
	dsn.SetServers(conf, its)
	conf.AfterConnect = nil
	conn, err := pgconn.ConnectConfig(ctx, conf)
	p.ended, p.err = true, err
	if err != nil {
		return p
	}
	defer func() { _ = conn.Close(ctx) }() // nothing was written, so the error doesn't matter
	p.standing = standingOf(conn)
	if contested || p.doubtful(timeline) {
		p.role = askLogicalRole(ctx, conn, h.schema)
	}
	return p
}
