//go:build unix

package unit

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/member/memberlog"
	"github.com/tenure-go/tenure/internal/retry"
)

// A look at the set costs a process, so the client looks at once only when a main process is gone.
const (
	lookInterval = 2 * time.Second
	pidInterval  = 100 * time.Millisecond
)

// quietFailures is the number of failed looks in a row at which the log begins. A daemon-reexec causes one or two.
const quietFailures = 5

// client runs the set for one term.
type client struct {
	folder
	log     memberlog.Log
	term    term
	watcher watcher
}

// run returns when the set has stopped. An error means that the term has failed.
func (c *client) run() error {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2) // the member passes all on
	ctx, release := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer release()
	cause := c.work(ctx)
	if ctx.Err() != nil {
		cause = nil
		c.log.Info("unit", "stopping the units")
	} else {
		c.log.Warn("unit", "%v; stopping the units, and handing over", cause)
		_ = c.write(causeFile, cause.Error()) // without it, the history has only the exit code
	}
	if err := c.remove(leadsFile); err != nil {
		return err
	}
	st := stopper{folder: c.folder, selection: &c.term.selection, report: func(text string) { c.log.Warn("unit", "%s", text) }}
	if err := st.run(context.WithoutCancel(ctx)); err != nil || errors.Is(cause, errStopped) {
		return err
	}
	return cause
}

// work starts the set, and returns why the term must end.
func (c *client) work(ctx context.Context) error {
	if err := errors.Join(c.writeTerm(c.term), c.write(envFile, environmentFile(os.Getenv))); err != nil {
		return err
	}
	if err := c.write(leadsFile, ""); err != nil {
		return err
	}
	s, err := c.start(ctx)
	if err != nil {
		return err
	}
	c.log.Info("unit", "started %s", listed(s.where(unit.active)))
	for err == nil {
		awaitChange(ctx, s)
		if s, err = c.look(ctx); err == nil {
			err = c.watcher.ending(s)
		}
	}
	return err
}

// look reads the set, and notes it for the stop command. systemd may be busy with its own upgrade while the units run, so look retries.
func (c *client) look(ctx context.Context) (set, error) {
	before := c.term
	for failures := 1; ; failures++ {
		s, err := c.term.read(ctx)
		if err == nil {
			c.term.Groups = s.killableGroups()
			if !slices.Equal(before.Groups, c.term.Groups) || !slices.Equal(before.Known, c.term.Known) {
				err = c.writeTerm(c.term)
			}
			return s, err
		}
		if !retry.Sleep(ctx, time.Second) {
			return s, ctx.Err()
		}
		if failures == quietFailures {
			c.log.Warn("trouble", "%v; trying again", err)
		}
	}
}

// awaitChange returns when another look is due.
func awaitChange(ctx context.Context, s set) {
	gone := func(u unit) bool { return u.number("MainPID") > 0 && syscall.Kill(u.number("MainPID"), 0) != nil }
	changing := func(u unit) bool { return !u.active() && !u.idle() && !s.periodic(u) }
	interval := lookInterval
	if slices.ContainsFunc(s.units, changing) {
		interval /= 4
	}
	for end := time.Now().Add(interval); retry.Sleep(ctx, pidInterval) && time.Now().Before(end); {
		if slices.ContainsFunc(s.units, gone) {
			return
		}
	}
}
