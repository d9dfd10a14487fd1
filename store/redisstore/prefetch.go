package redisstore

import (
	"context"
	"sync"

	"github.com/redis/go-redis/v9"
)

// Open checks the server's role, its settings, the store's keys and the user's permissions. Sent in turn, each check would cost a round
// trip. So Open's logins pipeline the commands of the later checks with their ROLE. Each check still runs in its usual order, and handles
// a prefetched reply or error as it would a fresh one. Invariants:
//
//   - A prefetched command changes nothing, even if another program owns the store's keys.
//   - Only commands that a successful Open always needs are prefetched, and each reply is used once. So none is left for a later call.
//   - The replies belong to the client that got them. If the link replaces that client, the checks ask the new server.

// questions holds commands by name. The name of a script call is its operation.
type questions map[string][]any

type prefetchKey struct{}

// prefetching returns a context whose logins prefetch the replies to qs.
func prefetching(ctx context.Context, qs questions) context.Context {
	return context.WithValue(ctx, prefetchKey{}, qs)
}

// prefetched holds the replies that no check has used yet.
type prefetched struct{ replies sync.Map }

// queue adds the questions of ctx to p. Run p before calling take.
func (f *prefetched) queue(ctx context.Context, p redis.Pipeliner) {
	qs, _ := ctx.Value(prefetchKey{}).(questions)
	for name, args := range qs {
		f.replies.Store(name, p.Do(ctx, args...))
	}
}

// take removes and returns the reply to the named question. It returns nil if no such reply is stored.
func (f *prefetched) take(name string) *redis.Cmd {
	value, _ := f.replies.LoadAndDelete(name)
	cmd, _ := value.(*redis.Cmd)
	return cmd
}

// ask returns the replies to qs by name. It sends those that were not prefetched in one pipeline.
func (m *master) ask(ctx context.Context, qs questions) map[string]*redis.Cmd {
	p, replies := m.Pipeline(), map[string]*redis.Cmd{}
	for name, args := range qs {
		replies[name] = m.prefetched.take(name)
		if replies[name] == nil {
			replies[name] = p.Do(ctx, args...)
		}
	}
	execute(ctx, p) // an empty pipeline sends nothing
	return replies
}
