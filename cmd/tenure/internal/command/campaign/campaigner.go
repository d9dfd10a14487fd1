//go:build unix

package campaign

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/childenv"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/hook"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

// observePause is the delay before observing an election again after its leader record was unreadable.
const observePause = 5 * time.Second

// campaigner holds the state of one "tenure campaign" process.
type campaigner struct {
	*member.Process
	flags    *campaignFlags
	election string
	st       store.Store
	url      string
	hooks    *hook.Runner
	gaveUp   bool // the member resigned because of a signal
}

// run campaigns or observes until a signal stops it.
func (f *campaignFlags) run(ctx context.Context, election string) error {
	url, err := f.StoreURL()
	if err != nil {
		return err
	}
	ctx, p, err := member.Start(ctx, &f.Flags, member.Config{Name: election, Systemd: !f.observe})
	if err != nil {
		return err
	}
	defer p.Close()
	c := &campaigner{Process: p, flags: f, election: election, url: stores.Absolute(url)}
	c.hooks = c.startHooks() // before opening the store, so that --on-error can report an outage
	p.Signals.OnForce(c.hooks.Kill)
	err = c.run(ctx)
	c.hooks.Close()
	switch err = p.Result(err); {
	case err != nil || ctx.Err() == nil:
	case f.observe:
		p.Log.Info("ended", "stopped by a signal; no longer watching")
	default:
		p.LogStop(c.gaveUp)
	}
	return err
}

// run opens the store, and campaigns or observes until ctx ends.
func (c *campaigner) run(ctx context.Context) (err error) {
	if err := c.Listen(); err != nil {
		return err
	}
	c.st, c.url, err = c.Open(ctx, c.flags.OpenWithRetry, c.trace())
	if err != nil {
		return err
	}
	defer func() { _ = c.st.Close() }() // runs after the member's Close, which already reports store errors
	c.hooks.Opened(c.url)
	if c.flags.observe {
		return c.observe(ctx)
	}
	return c.campaign(ctx)
}

func (c *campaigner) startHooks() *hook.Runner {
	commands := map[hook.Kind]string{}
	for kind, flag := range map[hook.Kind]string{
		hook.Elected: onElected, hook.Follower: onFollower, hook.Lost: onLost, hook.Error: onError,
	} {
		commands[kind] = *c.flags.hooks[flag]
	}
	return hook.Start(hook.Config{
		Commands: commands, Timeout: c.flags.timeout, Guard: child.GuardCommand(), Environ: childenv.With,
		Election: c.election, Member: c.flags.ID, Endpoint: c.flags.Endpoint, Store: c.url,
		Observer: c.flags.observe,
		Report:   func(err error) { c.Log.Warn("hook", "%s", cli.Plain(err.Error())) },
	})
}

// campaign joins the store and campaigns until ctx ends. With --once it ends after one term.
func (c *campaigner) campaign(ctx context.Context) error {
	m, err := c.Join(ctx, c.st, c.url, c.Options(c.flags.ID, c.trace()))
	if err != nil {
		return err
	}
	c.Status.Set("waits to lead %s", c.election)
	c.hooks.Joined(m.ID())
	run := ctx
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m.LogWait(ctx, "to lead")
	observed := make(chan error, 1)
	go func() {
		defer cancel()
		observed <- c.observe(ctx)
	}()
	ends := func() {}
	callbacks := tenure.Callbacks{Elected: func(ctx context.Context, t tenure.Term) error {
		if err := c.hooks.Elected(ctx, t); err != nil {
			return err
		}
		ends = m.Works(t) // --on-elected has succeeded, so load balancers may send traffic here
		return nil
	}, Lost: func(t tenure.Term, cause error) {
		ends()
		c.hooks.Lost(t, cause)
		c.gaveUp = run.Err() != nil && !errors.Is(cause, tenure.ErrLost)
		if c.flags.once {
			cancel()
		}
		if ctx.Err() == nil {
			c.Status.Set("waits to lead %s", c.election)
		}
	}}
	err = callbacks.Run(ctx, m.Member, c.election, tenure.LeadOptions{
		Priority: c.flags.Priority, DrainTimeout: hook.LongestEnd(c.flags.timeout),
	})
	if run.Err() != nil && errors.Is(err, hook.ErrTimedOut) { // the signal arrived during --on-lost, and the timeout has been reported
		err = nil
	}
	cancel()
	return errors.Join(err, <-observed, m.Close())
}

// trace notifies the hooks of renewals, new sessions and errors.
func (c *campaigner) trace() *tenure.Trace {
	return tenure.MultiTrace(c.hooks.Trace(), &tenure.Trace{
		SessionStarted: func(info tenure.SessionInfo) { c.hooks.SessionStarted(info.Lease) },
		Trouble:        func(_, request string, err error) { c.hooks.Error(fmt.Errorf("%s: %w", request, err)) },
		SessionLost:    func(_ tenure.SessionInfo, cause error) { c.hooks.Error(fmt.Errorf("%w; joining again", cause)) },
	})
}

// observe notifies the hooks of each change of leader until ctx ends.
func (c *campaigner) observe(ctx context.Context) error {
	view := tenure.NewView(c.st, c.election)
	logged := ""
	for {
		for ev, err := range view.Observe(ctx) {
			switch {
			case err == nil:
				c.changed(ev)
			case ctx.Err() != nil:
				return nil
			case !errors.Is(err, tenure.ErrCorrupt):
				return err
			default: // a corrupt leader record; retry, because the next leader will overwrite it
				if text := err.Error(); text != logged {
					logged = text
					c.Log.Info("trouble", "%s; trying again", cli.Plain(text))
				}
				c.hooks.Error(err)
			}
		}
		if !retry.Sleep(ctx, observePause) {
			return nil
		}
	}
}

func (c *campaigner) changed(ev tenure.Event) {
	if c.flags.observe && ev.Kind == tenure.Elected {
		c.Log.Info("follower", "%s", cli.LeaderText(ev.Leader))
	}
	c.hooks.Changed(ev)
}
