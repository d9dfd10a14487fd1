package pgstore

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/feed"
)

const (
	pageCommits = 256

	// pageSQL returns up to $2 commits after revision $1. Each change is a line of text, and lines that begin with a prefix in $3 are
	// returned in full. If $4 is true, the other lines are returned as "outlines", with "?" in place of the value. Otherwise they are left
	// out, and so are commits without a matching line, except for the one that marks the end of a full page. Malformed lines are always
	// returned. The statement lacks its first word, SELECT, so that page can add a column.
	pageSQL = `s.revision, s.compacted, l.revision, l.lines, l.n FROM "tenure".state s LEFT JOIN (
			SELECT revision, row_number() OVER (ORDER BY revision) AS n, (
				SELECT string_agg(CASE WHEN line ^@ ANY ($3::text[]) OR split_part(line, ' ', 4) = '' THEN line
					ELSE concat_ws(' ', split_part(line, ' ', 1), split_part(line, ' ', 2), split_part(line, ' ', 3), '?') END, E'\n' ORDER BY i)
				FROM unnest(string_to_array(events, E'\n')) WITH ORDINALITY e(line, i)
				WHERE $4::boolean OR line ^@ ANY ($3::text[]) OR strpos(line, ' ') = 0) AS lines
			FROM (SELECT * FROM "tenure".log WHERE $1::bigint >= 0 AND revision > $1::bigint ORDER BY revision LIMIT $2::bigint) page
		) l ON l.lines IS NOT NULL OR l.n = $2::bigint
		ORDER BY l.revision`
)

// extract says which values a read of the log returns.
type extract struct {
	starts   []string // prefixes of the log lines to return in full
	outlines bool     // whether to also return the other changes, without their values
}

// valuesOf returns an extract for the values of the given keys, and for all other changes without their values.
func valuesOf(keys []string) extract {
	c := extract{starts: make([]string, len(keys)), outlines: true}
	for i, key := range keys {
		c.starts[i] = hex.EncodeToString([]byte(key)) + " "
	}
	return c
}

// logUnder returns a function with which a watch reads the logged changes under prefix.
func (s *Store) logUnder(prefix string) feed.Log {
	c := extract{starts: []string{hex.EncodeToString([]byte(prefix))}}
	return func(ctx context.Context, after store.Revision) (feed.Page, error) {
		p, _, err := s.page(ctx, after, c, false)
		return p, err
	}
}

// page reads one page of the commits that follow the given revision. If that revision is -1, page reads only the current revision.
//
// If checkLoss is true, page also reports whether the database has lost commits, which means that a primary is behind that revision. A
// standby proves nothing, because a pooler may alternate between standbys that lag by different amounts.
func (s *Store) page(ctx context.Context, from store.Revision, c extract, checkLoss bool) (p feed.Page, lost bool, err error) {
	var compacted store.Revision
	sql, first := "SELECT "+pageSQL, []any(nil)
	if checkLoss {
		sql, first = "SELECT s.revision < $1::bigint AND NOT ("+leases{database{s}}.replicaSQL()+"), "+pageSQL, []any{&lost}
	}
	err = s.restartableRead(ctx, func(rows pgx.Rows) error {
		p = feed.Page{}
		for rows.Next() {
			var rev, n *int64 // nil in a row without a commit
			var lines *string
			if err := rows.Scan(append(first, (*int64)(&p.Now), (*int64)(&compacted), &rev, &lines, &n)...); err != nil {
				return err
			}
			p.Upto = p.Now
			if n != nil && *n == pageCommits {
				p.Upto = store.Revision(*rev)
			}
			if lines == nil {
				continue
			}
			ch, ok := decodeEvents(store.Revision(*rev), *lines)
			if !ok {
				return fmt.Errorf("%w: postgres: the log is corrupt at revision %d; list again", store.ErrCompacted, ch.Revision)
			}
			p.Changes = append(p.Changes, ch)
		}
		return rows.Err()
	}, sql, int64(from), pageCommits, c.starts, c.outlines)
	switch {
	case err != nil:
		return feed.Page{Now: p.Now}, false, err
	case from >= 0 && from < compacted:
		return feed.Page{Now: p.Now}, false, fmt.Errorf("%w: postgres: history begins after revision %d; requested revision %d", store.ErrCompacted, compacted, from)
	}
	return p, lost, nil
}

// decode parses a notification: a line with the revision, and then the events. It returns false if the events are missing or malformed.
func decode(payload string) (ch store.Changes, ok bool) {
	head, lines, found := strings.Cut(payload, "\n")
	rev, err := strconv.ParseInt(head, 10, 64)
	if err != nil {
		return ch, false
	}
	if !found {
		return store.Changes{Revision: store.Revision(rev)}, false
	}
	return decodeEvents(store.Revision(rev), lines)
}

// decodeEvents parses one event per line, in the format that schema.sql describes. A value of "?" means that the value was left out.
func decodeEvents(rev store.Revision, lines string) (ch store.Changes, ok bool) {
	ch.Revision = rev
	for line := range strings.SplitSeq(lines, "\n") {
		fields := strings.Split(line, " ")
		if len(fields) != 4 {
			return ch, false
		}
		key, err1 := hex.DecodeString(fields[0])
		created, err2 := strconv.ParseInt(fields[1], 10, 64)
		lease, err3 := strconv.ParseInt(fields[2], 10, 64)
		if fields[3] == "?" && errors.Join(err1, err2, err3) == nil {
			ch.Events = append(ch.Events, feed.Outline(rev, string(key), store.LeaseID(lease)))
			continue
		}
		value, err4 := base64.StdEncoding.DecodeString(fields[3])
		if err := errors.Join(err1, err2, err3, err4); err != nil {
			return ch, false
		}
		ch.Events = append(ch.Events, event(ch.Revision, key, value, created, lease))
	}
	return ch, true
}

func event(rev store.Revision, key, value []byte, created, lease int64) store.Event {
	e := store.Entry{Key: string(key), Modified: rev}
	if created == 0 {
		return store.Event{Deleted: true, Entry: e}
	}
	e.Value, e.Created, e.Lease = value, store.Revision(created), store.LeaseID(lease)
	return store.Event{Entry: e}
}
