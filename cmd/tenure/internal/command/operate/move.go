package operate

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/move"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

const moveHelp = `Moves elections to another store while they run, for example from a file to PostgreSQL. There are
never two leaders, and fencing tokens keep rising.

Start this command first. Then restart the members one by one, with the new store. An election moves
as soon as a member waits for it there: its leader ends its work cleanly, and the waiting member
takes over. Without names, all elections and jobs of the old store move, even idle ones. The command
asks for confirmation.

A group of shards cannot move while it runs: see "tenure help shards".`

type moveFlags struct {
	*cli.Flags
	cli.OrderFlags
	from, to string
	now      bool
	timeout  time.Duration
}

// NewMove returns the command "tenure move".
func NewMove(c *cli.Flags) *cobra.Command {
	f := moveFlags{Flags: c}
	cmd := &cobra.Command{
		Use:   "move --to URL [NAME...]",
		Short: "Move elections to another store while they run",
		Long:  moveHelp,
		Example: `  tenure move --from sqlite:/var/lib/jobs.db --to postgres://db/jobs
  tenure move --to etcd://a,b,c web --yes --timeout 1h`,
		Args: func(cmd *cobra.Command, args []string) error {
			for _, name := range args {
				if err := cli.CheckName("election name", name); err != nil {
					return cli.Usage(cmd, "%w", err)
				}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			if f.from != "" && f.from != f.Store.String() {
				cli.MarkIgnored(cmd.Flags(), "with --from, which names the old store; leave it out", "store")
			}
			cli.WarnIgnored(cmd)
			return f.move(cmd, args)
		},
	}
	f.Add(cmd)
	flags := cmd.Flags()
	flags.StringVar(&f.from, "from", "", "the old store (default: --store)")
	flags.StringVar(&f.to, "to", "", "the new store")
	cli.AllowLogin(flags, "from", "to")
	flags.BoolVar(&f.now, "now", false, "do not wait until a member uses the new store")
	flags.DurationVar(&f.timeout, "timeout", 0, "give up after this time (default: never)")
	return cmd
}

func (f *moveFlags) check() error {
	switch {
	case f.to == "":
		return errors.New("want --to URL, the new store")
	case f.timeout < 0:
		return fmt.Errorf("invalid --timeout %v: want 0s or more", f.timeout)
	}
	return f.Check()
}

func (f *moveFlags) move(cmd *cobra.Command, names []string) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM) // on a signal, resume elections in the old store
	defer stop()
	f.HandlesSignals = true
	if f.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, f.timeout)
		defer cancel()
	}
	from, fromURL, err := f.old(ctx, cmd)
	if err != nil {
		return err
	}
	defer func() { _ = from.Close() }() // all writes are already acknowledged
	to, toURL, err := stores.Open(ctx, f.to, stores.ToWrite, f.Drivers...)
	if err != nil {
		return err
	}
	defer func() { _ = to.Close() }() // all writes are already acknowledged
	if stores.WithoutTuning(fromURL) == stores.WithoutTuning(toURL) {
		return fmt.Errorf("%s is both the old store and the new one", storeurl.Redacted(toURL))
	}
	if len(names) == 0 {
		if names, err = move.Elections(ctx, from); err != nil {
			return err
		}
		if len(names) == 0 {
			return fmt.Errorf("%s has no elections", storeurl.Redacted(fromURL))
		}
	} else {
		known := cli.ReadElections(ctx, from)
		for _, name := range names {
			if unknown := known.Unknown(name); unknown != "" {
				warnf(cmd, "before the move, %s", unknown)
			}
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if err := move.Check(ctx, from, to, names...); err != nil {
		return err
	}
	if err := f.Confirm("%d of the elections in %s will move to %s.\nContinue?", len(names), storeurl.Redacted(fromURL), storeurl.Redacted(toURL)); err != nil {
		return err
	}
	return f.all(ctx, cmd, from, to, names)
}

// old opens the old store.
func (f *moveFlags) old(ctx context.Context, cmd *cobra.Command) (store.Store, string, error) {
	if f.from != "" {
		return stores.Open(ctx, f.from, stores.ToWrite, f.Drivers...)
	}
	cmd.SetContext(ctx) // so that a signal or --timeout also cancels opening the store
	return f.OpenForOrder(cmd)
}

// moveEvent reports that an election's move has reached a step, or has failed.
type moveEvent struct {
	election string
	step     move.Step
	changed  bool // false if the election had already moved
	err      error
}

// all moves the named elections concurrently, and prints their progress.
func (f *moveFlags) all(ctx context.Context, cmd *cobra.Command, from, to store.Store, names []string) error {
	steps := make(chan moveEvent)
	var running sync.WaitGroup
	for _, name := range names {
		running.Go(func() {
			closed, unread := readOrder(ctx, to, keyspace.PauseKey(name)) // an unfinished move leaves a pause in the new store
			changed := closed != nil || unread != nil
			err := move.Election(ctx, from, to, name, move.Options{Reason: f.Order(), Now: f.now, Report: func(s move.Step) {
				changed = changed || s != move.Moved
				steps <- moveEvent{election: name, step: s, changed: changed}
			}})
			if err != nil {
				steps <- moveEvent{election: name, err: err}
			}
		})
	}
	go func() { running.Wait(); close(steps) }() // ends the loop below once all moves are done
	var failed []error
	for s := range steps {
		if s.err != nil {
			failed = append(failed, s.err)
			continue
		}
		if err := f.print(cmd, s); err != nil {
			failed = append(failed, err)
		}
	}
	if len(failed) > 0 && ctx.Err() != nil {
		failed = append(failed, errors.New("run the command again to move the rest"))
	}
	return errors.Join(failed...)
}

func (f *moveFlags) print(cmd *cobra.Command, s moveEvent) error {
	event, text := "moved", "has moved"
	switch s.step {
	case move.Prepared:
		event, text = "prepared", "waits for a member in the new store: restart its members with that store"
	case move.Handing:
		event, text = "handing", "is handing over to the new store"
	}
	if !s.changed {
		text = "has already moved; nothing has changed"
	}
	return f.PrintOrder(cmd, cli.Plain(s.election)+" "+text, cli.OrderJSON{Event: event, Election: s.election, Changed: s.changed})
}
