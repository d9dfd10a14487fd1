package pgstore

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// Commits wait for each other at the lock of state, so the server cannot sync two at once. Therefore the commits that arrive while
// another one is in flight form a batch. Each keeps its own conditions, revision and notification.
//
//   - A batch is one statement, so a client cannot freeze in the middle of it while it holds the lock.
//   - A batch takes effect as a whole or not at all, so its error is true of each commit. No caller gets a result before that.

const (
	// A batch has these limits, so that it holds the lock only briefly.
	batchCommits, batchBytes = 32, 64 << 10

	// batchSQL has the arguments of all commits in the arrays of commit_1. Three more arrays say where the conditions, the writes and
	// the reads of each commit begin. Each use has a cast, because with the simple protocol pgx puts a literal in its place.
	batchSQL = `SELECT outcome, revision, found_key, found_value, found_created, found_modified, found_lease, i
	FROM generate_series(1, cardinality($9::integer[]) - 1) i, LATERAL "tenure".commit_1(
		($1::integer[])[($9::integer[])[i] + 1 : ($9::integer[])[i + 1]],
		($2::bytea[])[($9::integer[])[i] + 1 : ($9::integer[])[i + 1]],
		($3::bigint[])[($9::integer[])[i] + 1 : ($9::integer[])[i + 1]],
		($4::boolean[])[($10::integer[])[i] + 1 : ($10::integer[])[i + 1]],
		($5::bytea[])[($10::integer[])[i] + 1 : ($10::integer[])[i + 1]],
		($6::bytea[])[($10::integer[])[i] + 1 : ($10::integer[])[i + 1]],
		($7::bigint[])[($10::integer[])[i] + 1 : ($10::integer[])[i + 1]],
		($8::bytea[])[($11::integer[])[i] + 1 : ($11::integer[])[i + 1]])`
)

// prepareBatches sets up s.commits.
func (s *Store) prepareBatches() {
	s.commits.Send = s.sendBatch
	s.commits.Size = func(a *arguments) float64 { return max(1.0/batchCommits, float64(a.bytes)/batchBytes) }
	s.commits.Queued = func(ctx context.Context) func(error) { // a commit may be overdue before its batch is
		end := s.silence.BeginAttempt(ctx)
		return func(err error) { end(err == nil) }
	}
}

func (s *Store) sendBatch(ctx context.Context, commits []*arguments) (replies []reply, err error) {
	replies = make([]reply, len(commits))
	if len(commits) == 1 {
		replies[0], err = s.sendAlone(ctx, commits[0])
		return replies, err
	}
	all, ifs, thens, elses := newArguments(), []int32{0}, []int32{0}, []int32{0}
	for _, c := range commits {
		all.add(c)
		ifs, thens, elses = append(ifs, int32(len(all.ifs))), append(thens, int32(len(all.keys))), append(elses, int32(len(all.elses)))
	}
	return replies, s.call(ctx, func(rows pgx.Rows) error {
		for rows.Next() {
			var r reply
			var i int32
			if err := rows.Scan(append(r.fields(), &i)...); err != nil {
				return err
			}
			replies[i-1] = r
		}
		return rows.Err()
	}, batchSQL, append(all.list(), ifs, thens, elses)...)
}
