package redisstore

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"
)

// Each request takes a connection from go-redis's pool for a whole round trip. If the server is far away, a few hundred shards that write
// checkpoints take all connections, and the renewals of the lease queue behind them. So once there are as many commits in flight as
// the pool has connections, further commits are collected in batches, and each batch is sent as one pipeline. A batch counts as
// one commit in flight, and waits for its turn outside the pool, because large commits fill a batch each. The pool's queue then stays short.
//
// Each commit remains a script call of its own, with its own reply or error. That matters because a caller sends its commit again after
// some errors, such as NOSCRIPT. Only the wait for the replicas and the check of the server's role are shared, and they follow the last
// commit.

// The size of a batch is limited, because the server runs a whole pipeline before it serves another connection.
const batchCommits, batchBytes = 128, 64 << 10

// queuedCommit is a commit that waits in a batch.
type queuedCommit struct {
	args     []any
	replicas *quorum // the same for all commits of a master
}

func (c queuedCommit) size() float64 {
	bytes := 0
	for _, arg := range c.args {
		text, _ := arg.(string)
		bytes += len(text)
	}
	return max(1.0/batchCommits, float64(bytes)/batchBytes)
}

// commitResult holds what a sender returns for one commit of a batch.
type commitResult struct {
	reply reply
	err   error
}

// batchingSender is like master.sender, but sends commits in batches if many are in flight.
func (m *master) batchingSender(replicas *quorum) sender {
	alone := m.sender(replicas)
	return func(ctx context.Context, c invocation) (reply, error) {
		if c.wait != byAll { // not a commit
			return alone(ctx, c)
		}
		select {
		case m.batches.Slots <- struct{}{}:
			defer func() { <-m.batches.Slots }()
			return alone(ctx, c)
		default:
		}
		result, err := m.batches.Do(ctx, queuedCommit{c.args, replicas})
		if err != nil {
			return reply{}, fail(err)
		}
		return result.reply, result.err
	}
}

func (m *master) sendBatch(ctx context.Context, commits []queuedCommit) ([]commitResult, error) {
	p := m.Pipeline()
	for _, c := range commits {
		p.Do(ctx, c.args...)
	}
	confirmed := commits[0].replicas.wait(ctx, p, m, byAll)
	cmds, demoted := m.sendWithRole(ctx, p)
	if err := cmds[0].Err(); err != nil && answerIn(err) == "" {
		return nil, err // no commit was answered, so the time that this took is not the server's latency
	}
	unconfirmed, results := confirmed(), make([]commitResult, len(commits))
	for i := range results {
		if value, err := cmds[i].(*redis.Cmd).Result(); err != nil && !errors.Is(err, redis.Nil) {
			results[i].err = fail(err)
		} else {
			results[i] = commitResult{reply{value: value, unconfirmed: unconfirmed}, demoted}
		}
	}
	return results, nil
}
