package redisstore

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// go-redis closes a connection whose request has timed out. A stall would so take all connections from a leader, and a new one needs a
// name server and a free slot. So one request lingers: it waits for its answer after its caller has left redial.Do. These rules hold:
//
//   - At most one request of a client lingers.
//   - It ends with its answer, after lingerTime, or when the link closes the client. The link does that once a replacement works.
//   - A ReadTimeout of the user's own applies to all requests.
const (
	lingerTime = time.Minute
	// soon is the latest deadline of a request that may linger. A caller with more time relies on readTime.
	soon = 8 * time.Second
)

// send sends a pipeline, and returns its commands. Each command has its own error.
func (m *master) send(ctx context.Context, p redis.Pipeliner) []redis.Cmder {
	cmds := p.Cmds()
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) < soon {
		select {
		case client := <-m.lingering:
			defer func() { m.lingering <- client }()
			ctx, p = noDeadline{ctx}, client.Pipeline()
			for _, cmd := range cmds {
				_ = p.Process(ctx, cmd) // it only queues the command
			}
		default:
		}
	}
	_, _ = p.Exec(ctx)
	return cmds
}

// noDeadline hides a deadline from the socket. The wait for a connection still ends with it.
type noDeadline struct{ context.Context }

// Deadline implements context.Context.
func (noDeadline) Deadline() (time.Time, bool) { return time.Time{}, false }
