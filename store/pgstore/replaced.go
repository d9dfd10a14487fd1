package pgstore

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/internal/retry"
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
	// stallTime is how long a call hangs before the store looks for a newer primary, and the time between two looks.
	stallTime = 2 * time.Second
	// standingKey is the key of the standing in the custom data of a connection.
	standingKey = "tenure: standing"

	standingSQL = `SELECT CASE WHEN NOT pg_is_in_recovery() THEN substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) END,
		current_setting('synchronous_standby_names'), current_setting('synchronous_commit')`
)

var errReplaced = errors.New("another primary has replaced the server")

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
	required, _ := parseStandbyNames(string(row[1]))
	s.waits = required > 0 && waitsForStandbys(string(row[2]))
	if !s.waits {
		return s, nil
	}
	row, err = onlyRow(ctx, conn, 1, "SELECT "+connectedSQL+" < "+strconv.Itoa(required))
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

// leaveIfStalled looks for a newer primary while a call hangs. ctx has the call's deadline. The caller calls ended after the call.
func (s *Store) leaveIfStalled(ctx context.Context) (ended func()) {
	at := s.pools.hosts.standing()
	if !at.waits {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	deadline, _ := ctx.Deadline()
	look := func() {
		for again := true; again && s.pools.hosts.standing().timeline == at.timeline; again = retry.Sleep(ctx, stallTime) {
			if s.pools.hosts.advance(s.ctx) { // a login may take longer than the call has left
				s.pools.retire()
				s.silence.Lost(time.Now())
			}
		}
	}
	timer := time.AfterFunc(min(stallTime, max(time.Until(deadline)*3/4, stallTime/4)), func() {
		s.mu.Lock() // prevents a new goroutine during Close
		defer s.mu.Unlock()
		if s.ctx.Err() == nil {
			s.running.Go(look)
		}
	})
	return func() {
		timer.Stop()
		cancel()
	}
}

// advance makes later logins go to a primary with a higher timeline. It reports whether it has found one. Calls that come during a
// look, or soon after it, do nothing.
func (h *hosts) advance(ctx context.Context) bool {
	h.mu.Lock()
	conf, at, due := h.conf, h.at, !h.looking && time.Since(h.looked) >= stallTime/2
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
