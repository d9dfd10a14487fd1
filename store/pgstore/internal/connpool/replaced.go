package connpool

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// A synchronous primary may run on after its standby was promoted. It answers logins and reads, and its writes hang. Each promotion
// begins a higher timeline, so a store with several hosts can tell the two primaries apart:
//
//	event                                                   the store
//	a search finds a server that lacks its standbys         also tries the other hosts, and takes a higher timeline
//	a search finds a lower timeline than the last login     does the same
//	a login finds both                                      fails
//	a call to a synchronous server hangs                    looks for a higher timeline, and moves there
//
// A call that hangs never makes the store leave an asynchronous primary. That server goes on acknowledging the writes of the other
// members, so each server would elect a leader.

const (
	// StallTime is how long a call hangs before the store looks for a newer primary, and the time between two looks.
	StallTime = 2 * time.Second
	// standingKey is the key of the standing in the custom data of a connection.
	standingKey = "tenure: standing"

	standingSQL = `SELECT CASE WHEN NOT pg_is_in_recovery() THEN substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) END,
		current_setting('synchronous_standby_names'), current_setting('synchronous_commit')`
)

// ErrReplaced ends the use of a connection to a former primary.
var ErrReplaced = errors.New("another primary has replaced the server")

// standing describes a server at a login. It is zero for a standby, and for a server that hides its timeline.
type standing struct {
	timeline uint64
	waits    bool // its commits wait for standbys
	stalled  bool // too few of them are connected
}

func standingOf(conn *pgconn.PgConn) standing {
	s, _ := conn.CustomData()[standingKey].(standing)
	return s
}

// behind reports whether the server is known to have a lower timeline.
func (s standing) behind(timeline uint64) bool { return s.timeline != 0 && s.timeline < timeline }

// askStanding returns what it has learnt, also with an error.
func askStanding(ctx context.Context, conn *pgconn.PgConn) (s standing, err error) {
	row, err := onlyRow(ctx, conn, 3, standingSQL)
	if err != nil || row[0] == nil {
		return s, err
	}
	s.timeline, _ = strconv.ParseUint(string(row[0]), 16, 32) // 0: unknown
	required, _ := ParseStandbyNames(string(row[1]))
	s.waits = required > 0 && WaitsForStandbys(string(row[2]))
	if !s.waits {
		return s, nil
	}
	row, err = onlyRow(ctx, conn, 1, "SELECT "+ConnectedSQL+" < "+strconv.Itoa(required))
	s.stalled = err == nil && string(row[0]) == "t"
	return s, err
}

// noteStanding makes a login note the standing of its server, and refuse a primary that one with this timeline has replaced. A lower
// timeline alone is no reason: a restore can bring one back.
func noteStanding(conf *pgconn.Config, timeline uint64) {
	validate := conf.ValidateConnect
	conf.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		if validate != nil {
			if err := validate(ctx, conn); err != nil {
				return err
			}
		}
		s, err := askStanding(ctx, conn)
		switch {
		case err != nil && conn.IsClosed(): // otherwise a compatible server lacks a function, or an administrator has hidden a view
			return err
		case s.stalled && s.behind(timeline):
			return fmt.Errorf("it has timeline %d and lacks its synchronous standby, and a primary with timeline %d has replaced it", s.timeline, timeline)
		}
		conn.CustomData()[standingKey] = s
		return nil
	}
}

// Server returns the timeline of the latest login's server, and whether its commits wait for standbys. With one host it knows neither.
func (p *Pool) Server() (timeline uint64, synchronous bool) {
	at := p.hosts.standing()
	return at.timeline, at.waits
}

// HasLeft reports whether the pool has moved to a newer primary than that of conn.
func (p *Pool) HasLeft(conn *pgx.Conn) bool {
	return standingOf(conn.PgConn()).behind(p.hosts.standing().timeline)
}

// Advance looks for a primary with a higher timeline, and reports whether the pool has moved there.
func (p *Pool) Advance(ctx context.Context) bool {
	moved := p.hosts.advance(ctx)
	if moved {
		p.Retire()
	}
	return moved
}

// advance makes later logins go to a primary with a higher timeline. It reports whether it has found one. Calls that come during a
// look, or soon after it, do nothing.
func (h *hosts) advance(ctx context.Context) bool {
	h.mu.Lock()
	conf, at, due := h.conf, h.at, !h.looking && time.Since(h.looked) >= StallTime/2
	h.looking = h.looking || due
	h.mu.Unlock()
	if !due {
		return false
	}
	found, err := h.search(ctx, conf, at.host, at.timeline+1)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.looking, h.looked = false, time.Now()
	if err != nil || found.timeline <= h.at.timeline {
		return false
	}
	h.at = found
	h.moves++
	return true
}
