package redisstore

import (
	"context"
	"os"
	"reflect"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
)

// go-redis closes a connection whose request has timed out. A stall would so take all connections from a leader, and a new one needs a
// name server and a free slot. So one request lingers: it waits for its answer after its caller has left. These rules hold:
//
//   - At most one request of a client lingers.
//   - It ends with its answer, after lingerTime, or when the link closes the client. The link does that once a replacement works.
//   - A ReadTimeout of the user's own applies to all requests.
const lingerTime = time.Minute

// send sends a pipeline, and returns its commands. Each command has its own error.
func (m *master) send(ctx context.Context, p redis.Pipeliner) []redis.Cmder {
	cmds := p.Cmds()
	select {
	case client := <-m.lingering:
		m.linger(noDeadline{ctx}, client, cmds)
	default:
		execute(ctx, p)
	}
	return cmds
}

// execute sends a pipeline, and returns its commands with their errors. If the server refuses the login, go-redis gives the commands
// no error, so they would seem to have empty answers.
func execute(ctx context.Context, p redis.Pipeliner) []redis.Cmder {
	cmds, err := p.Exec(ctx)
	if err != nil && !slices.ContainsFunc(cmds, func(cmd redis.Cmder) bool { return cmd.Err() != nil }) {
		for _, cmd := range cmds {
			cmd.SetErr(err)
		}
	}
	return cmds
}

// linger waits for a login and an answer. It sends copies of the commands, because a later answer must not change the caller's.
func (m *master) linger(ctx context.Context, client *redis.Client, cmds []redis.Cmder) {
	p, answered := client.Pipeline(), make(chan []redis.Cmder, 1)
	for _, cmd := range cmds {
		copied := reflect.New(reflect.TypeOf(cmd).Elem())
		copied.Elem().Set(reflect.ValueOf(cmd).Elem())
		_ = p.Process(ctx, copied.Interface().(redis.Cmder)) // it only queues the command
	}
	go func() {
		copies := execute(ctx, p)
		m.lingering <- client
		answered <- copies
	}()
	select {
	case copies := <-answered:
		for i, cmd := range cmds {
			reflect.ValueOf(cmd).Elem().Set(reflect.ValueOf(copies[i]).Elem())
		}
	case <-time.After(m.dialTime + readTime):
		for _, cmd := range cmds {
			cmd.SetErr(os.ErrDeadlineExceeded)
		}
	}
}

// noDeadline hides a deadline from the socket. The wait for a connection still ends with it.
type noDeadline struct{ context.Context }

// Deadline implements context.Context.
func (noDeadline) Deadline() (time.Time, bool) { return time.Time{}, false }
