package redisstore

import (
	"context"
	"os"
	"reflect"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// go-redis closes a connection when a request on it times out. A brief server stall would therefore close all of a leader's connections,
// and opening a new one fails if DNS is down or the server is at maxclients. So one request "lingers": it keeps waiting for its reply after
// its caller has given up, which keeps its connection open. Invariants:
//
//   - At most one request per client lingers.
//   - It ends when its reply arrives, after lingerTime, or when the link closes the client, which the link does once a replacement works.
//   - If the user has set a ReadTimeout, it applies to all requests, and none lingers.
const lingerTime = time.Minute

// send sends a pipeline, and returns its commands. Each command has its own error.
func (m *master) send(ctx context.Context, p redis.Pipeliner) []redis.Cmder {
	if retry.IsUrgent(ctx) {
		m.logins.resume()
	}
	cmds := p.Cmds()
	select {
	case client := <-m.lingering:
		m.linger(noDeadline{ctx}, client, cmds)
	default:
		execute(ctx, p)
	}
	m.logins.record(cmds[0].Err())
	return cmds
}

// execute sends a pipeline, and returns its commands with their errors. If the server rejects the login, go-redis sets no error on the
// commands, which would make them look like empty replies. So execute sets it.
func execute(ctx context.Context, p redis.Pipeliner) []redis.Cmder {
	cmds, err := p.Exec(ctx)
	if err != nil && !slices.ContainsFunc(cmds, func(cmd redis.Cmder) bool { return cmd.Err() != nil }) {
		for _, cmd := range cmds {
			cmd.SetErr(err)
		}
	}
	return cmds
}

// linger sends cmds in a goroutine that keeps waiting for the reply even after the call has timed out. It sends copies, so that a late
// reply can't modify commands that the caller is reading.
func (m *master) linger(ctx context.Context, client *redis.Client, cmds []redis.Cmder) {
	p, answered := client.Pipeline(), make(chan []redis.Cmder, 1)
	for _, cmd := range cmds {
		copied := reflect.New(reflect.TypeOf(cmd).Elem())
		copied.Elem().Set(reflect.ValueOf(cmd).Elem())
		_ = p.Process(ctx, copied.Interface().(redis.Cmder)) // only queues the command, so it can't fail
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

// noDeadline hides a context's deadline, so that go-redis doesn't set it on the socket. Done still fires, so the wait for a connection
// still ends at the deadline.
type noDeadline struct{ context.Context }

// Deadline implements context.Context.
func (noDeadline) Deadline() (time.Time, bool) { return time.Time{}, false }
