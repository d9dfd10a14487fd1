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

// A synchronous primary may keep running after its standby was promoted. It answers logins and reads, but its writes hang. Each promotion
// begins a higher WAL timeline, so a store with several hosts can tell the two primaries apart:
//
//	event                                                   what the store does
//	a search finds a server whose standbys are missing      also tries the other hosts, and prefers a higher timeline
//	a search finds a lower timeline than the last login     does the same
//	a login finds both of these at one server               fails the login
//	a call to a synchronous server hangs                    looks for a higher timeline, and moves there
//
// A hanging call never makes the store leave an asynchronous primary. That server keeps acknowledging the other members' writes, so each
// server would elect a leader. A new process that finds two such primaries uses neither.

const (
	// StallTime is how long a call hangs before the store looks for a newer primary. It is also the interval between those searches.
	StallTime = 2 * time.Second
	// standingKey is the key under which a connection's CustomData holds its server's replication state.
	standingKey = "tenure: standing"

	standingSQL = `SELECT CASE WHEN NOT pg_is_in_recovery() THEN substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) END,
		current_setting('synchronous_standby_names'), current_setting('synchronous_commit')`
)

// ErrReplaced means that a connection leads to a former primary, and must no longer be used.
var ErrReplaced = errors.New("another primary has replaced the server")

// standing is a server's replication state at the time of a login. It is zero for a standby, and for a server that hides its timeline.
type standing struct {
	timeline uint64
	waits    bool // its commits wait for standbys
	stalled  bool // too few standbys are connected, so its commits hang
}

func standingOf(conn *pgconn.PgConn) standing {
	s, _ := conn.CustomData()[standingKey].(standing)
	return s
}

// behind reports whether the server is known to have a lower timeline.
func (s standing) behind(timeline uint64) bool { return s.timeline != 0 && s.timeline < timeline }

// askStanding queries the server's timeline and the state of its standbys. Even after an error, it returns what it has learned so far.
func askStanding(ctx context.Context, conn *pgconn.PgConn) (s standing, err error) {
	row, err := onlyRow(ctx, conn, 3, standingSQL)
	if err != nil || row[0] == nil {
		return s, err
	}
	s.timeline, _ = strconv.ParseUint(string(row[0]), 16, 32) // 0 means unknown
	required, _ := ParseStandbyNames(string(row[1]))
	s.waits = required > 0 && WaitsForStandbys(string(row[2]))
	if !s.waits {
		return s, nil
	}
	row, err = onlyRow(ctx, conn, 1, "SELECT "+ConnectedSQL+" < "+strconv.Itoa(required))
	s.stalled = err == nil && string(row[0]) == "t"
	return s, err
}

// noteStanding makes a login record its server's replication state. If the server is missing its standbys and is behind the given timeline,
// it has been replaced, so the login fails. A lower timeline alone is not enough, since restoring a backup can also cause that.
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
		case err != nil && conn.IsClosed(): // other errors just mean that a function is missing or a view is hidden
			return err
		case s.stalled && s.behind(timeline):
			return fmt.Errorf("the server is on timeline %d and has no synchronous standby; a primary on timeline %d has replaced it", s.timeline, timeline)
		}
		conn.CustomData()[standingKey] = s
		return nil
	}
}

// Server returns the timeline of the server that accepted the latest login, and whether its commits wait for standbys. Both are zero if the
// URL has only one host.
func (p *Pool) Server() (timeline uint64, synchronous bool) {
	at := p.hosts.standing()
	return at.timeline, at.waits
}

// HasLeft reports whether the pool has moved to a newer primary than the one that conn leads to.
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

// advance searches for a primary with a higher timeline, sends later logins there, and reports whether it found one. It does nothing if
// another such search is running or has just finished.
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
