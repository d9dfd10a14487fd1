//go:build unix

package run

import (
	"context"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// healthCheck runs --health-cmd. The library calls check once per heartbeat while the member
// lives. The context of each call ends after a third of the TTL.
type healthCheck struct {
	line   string
	env    func() []string // for the next call
	joined <-chan struct{} // closed when env may be called

	once sync.Once
	good chan struct{} // closed after the first successful call
}

func newHealthCheck(line string, joined <-chan struct{}, env func() []string) *healthCheck {
	return &healthCheck{line: line, joined: joined, env: env, good: make(chan struct{})}
}

func (h *healthCheck) check(ctx context.Context) error {
	select {
	case <-h.joined:
	case <-ctx.Done():
		return ctx.Err()
	}
	until, _ := ctx.Deadline() // a check always has a deadline
	run := shellcmd.Command{Guard: child.GuardCommand(), Line: h.line, Env: h.env()}
	err := run.Run(ctx, func() time.Time { return until }, nil)
	if err == nil && ctx.Err() == nil {
		h.once.Do(func() { close(h.good) })
	}
	return err
}

// awaitHealth waits for the first successful health check of this member. The library treats a
// member as healthy until its check fails, but a member that was never healthy should not be
// elected. The wait also ends with the member.
func (r *runner) awaitHealth(ctx context.Context, m *tenure.Member) error {
	if r.health == nil {
		return nil
	}
	select {
	case <-r.health.good:
		return nil
	default:
	}
	r.Log.Info("health", "member %s waits for its health command to succeed", cli.Plain(r.member.ID()))
	for {
		session, err := m.Session(ctx)
		if err != nil {
			return err
		}
		select {
		case <-r.health.good:
			return nil
		case <-session.Context().Done():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// healthEnv returns the current environment for a health command.
func (r *runner) healthEnv() []string { return r.environment(tenure.Token(r.token.Load())) }
