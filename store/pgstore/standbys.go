package pgstore

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

// With synchronous replication, there may be more standbys than have to confirm each commit, as with ANY 1 of two. Such a "spare" standby
// may be missing acknowledged commits. If it is promoted, the other standby keeps confirming the old primary's commits. This file records
// whether there are spare standbys, so that the store knows whether to wait after a promotion. It also records if commits wait for
// no standby at all despite Options.Synchronous, because the settings of the new primary say nothing about those of the old one.

const (
	// standbysKey is written after the first commit that is made while there is a spare standby, and deleted at the next promotion. Its
	// value is the number of standbys that were connected at the last commit.
	standbysKey = keyspace.StandbysKey
	// asynchronous is the value of standbysKey while commits wait for no standby. The key is deleted once they do, because a standby that
	// confirms a commit also has all earlier ones.
	asynchronous = "async"
	// recountPause is how often the standbys are counted while one of them is missing.
	recountPause = 100 * time.Millisecond

	standbysSQL = `SELECT ` + replicationColumns + `, ` + connpool.ConnectedSQL + `, e.value, coalesce(e.modified, 0)
		FROM (SELECT) one LEFT JOIN "tenure".entries e ON substr(e.key, 1, 1000) = $1 AND e.key = $1`
)

// standbys describes the standbys of a server.
type standbys struct {
	required  int // how many must confirm a commit; 0 if the server waits for none
	listed    int // how many names synchronous_standby_names lists
	connected int
	recorded  []byte         // the value of standbysKey, or nil if it does not exist
	modified  store.Revision // the revision of that value
}

// spare reports whether there is a spare standby, or has been one since the last promotion.
func (n standbys) spare() bool {
	return n.recorded != nil && string(n.recorded) != asynchronous || n.required > 0 && max(n.listed, n.connected) > n.required
}

// complete reports whether every standby has had to confirm each acknowledged commit.
func (n standbys) complete() bool { return n.required > 0 && n.recorded == nil && !n.spare() }

func (s *Store) countStandbys(ctx context.Context) (n standbys, err error) {
	var names, commit string
	err = s.call(ctx, firstRow(&names, &commit, &n.connected, &n.recorded, (*int64)(&n.modified)), standbysSQL, []byte(standbysKey))
	if errors.Is(err, store.ErrDenied) { // an administrator has hidden the views
		err = s.call(ctx, firstRow(&names, &commit, &n.connected, &n.recorded, (*int64)(&n.modified)), strings.Replace(standbysSQL, connpool.ConnectedSQL, "0", 1), []byte(standbysKey))
	}
	if connpool.WaitsForStandbys(commit) {
		n.required, n.listed = connpool.ParseStandbyNames(names)
	}
	return n, err
}

// replicated wraps database for a server with synchronous standbys. It checks the standbys after each write.
type replicated struct {
	database
	grace revisions.Grace
}

// withStandbys returns s, wrapped in replicated if Options.Synchronous is set.
func (s database) withStandbys() store.Store {
	if s.synchronous {
		return &replicated{database: s}
	}
	return s
}

// Commit implements store.Store.
func (s *replicated) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	res, err := s.database.Commit(ctx, tx)
	if err != nil || !res.Committed || len(tx.Then) == 0 {
		return res, err
	}
	if err := s.checkStandbys(ctx); err != nil { // don't wrap err, because its kind might imply that the commit had no effect
		return store.Result{}, fmt.Errorf("%w: postgres: the commit took effect, but a failover may lose it: %s", store.ErrUnavailable, err.Error())
	}
	return res, nil
}

// recordLagging updates standbysKey on a server without a spare standby.
func (s *replicated) recordLagging(ctx context.Context, n standbys) (err error) {
	switch {
	case n.required == 0 && n.recorded == nil:
		_, err = s.database.Commit(ctx, store.Tx{If: []store.Cond{store.Absent(standbysKey)}, Then: []store.Op{store.Put(standbysKey, []byte(asynchronous), store.NoLease)}})
	case n.required > 0 && n.recorded != nil:
		_, err = s.database.Commit(ctx, store.Tx{If: []store.Cond{store.ModifiedAt(standbysKey, n.modified)}, Then: []store.Op{store.Delete(standbysKey)}})
	}
	return err
}

// checkStandbys records the number of connected standbys in standbysKey after a commit. If a standby has disconnected, it may have been
// promoted, and this server may be about to lose the commit. So checkStandbys first waits for revisions.ReplicaGrace, which gives the other
// standbys time to leave. If its write is acknowledged after that, one of them still follows this server. Otherwise it returns an error.
func (s *replicated) checkStandbys(ctx context.Context) error {
	for began := time.Now(); ; retry.Sleep(ctx, recountPause) {
		n, err := s.countStandbys(ctx)
		if err != nil {
			return err
		}
		s.lagging.Store(n.required == 0)
		if !n.spare() {
			return s.recordLagging(ctx, n)
		}
		before, _ := strconv.Atoi(string(n.recorded)) // 0 if the key does not exist
		if n.connected < before && !s.grace.Missed(began) {
			continue
		}
		if string(n.recorded) != strconv.Itoa(n.connected) {
			_, err = s.database.Commit(ctx, store.Tx{Then: []store.Op{store.Put(standbysKey, []byte(strconv.Itoa(n.connected)), store.NoLease)}})
		}
		if err == nil {
			s.grace.Reset()
		}
		return err
	}
}
