package measure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
	"github.com/tenure-go/tenure/internal/format/keyspace"
)

// failOver is the name of the election that FailOvers uses.
const failOver = "fail-over"

// Victim is a process that leads until it is killed.
type Victim interface {
	// Renewed returns the time at which the last successful renewal was sent, and the TTL that it granted.
	Renewed() (time.Time, time.Duration)
	// Kill kills the process without letting it clean up, and waits for it to exit.
	Kill() error
	// Stop shuts the process down cleanly, if it is still running.
	Stop() error
}

// FailOver holds the measured times of a series of takeovers.
type FailOver struct {
	// Whole is the time from just before the leader was killed until the function of the next
	// leader was called.
	Whole Sample
	// Beyond is the part of the takeover time that came after the killed leader's TTL ran out. The TTL is counted from when its last
	// renewal was sent.
	Beyond Sample
}

// FailOvers measures how long it takes to replace a leader that crashes. start must return a process that uses the same store and leads the
// named election.
func FailOvers(ctx context.Context, plan Plan, start func(ctx context.Context, election string) (Victim, error)) (f FailOver, err error) {
	b, err := times.Of(tenure.Options{TTL: plan.TTL}).Bounds()
	if err != nil {
		return f, err
	}
	plan.Members-- // the leader to be killed counts as a member
	members, err := join(ctx, plan)
	defer func() { err = errors.Join(err, members.close()) }()
	if err != nil {
		return f, err
	}
	for disturbed := 0; len(f.Whole) < plan.Count; {
		// Each time, kill the leader at a different point between two renewals.
		done := len(f.Whole)
		age := b.Round * time.Duration(done) / time.Duration(plan.Count)
		err := f.add(ctx, plan, members, start, age)
		if errors.Is(err, errDisturbed) && disturbed < plan.Count+mayDisturb {
			disturbed++
			continue
		}
		if err != nil {
			return f, fmt.Errorf("fail-over %d of %d: %w", done+1, plan.Count, err)
		}
		plan.Tell(done+1, plan.Count)
	}
	return f, nil
}

// errDisturbed means that the leader was replaced before it was killed, which spoils the measurement. That can happen on a busy host, where
// the leader may fail to renew in time.
var errDisturbed = errors.New("another member was elected although the leader lived")

// mayDisturb limits retries after errDisturbed: FailOvers allows Plan.Count + mayDisturb of them in total.
const mayDisturb = 3

// add measures one takeover. It waits until the other members are candidates, sleeps for the duration age, and then kills the leader.
func (f *FailOver) add(ctx context.Context, plan Plan, members members, start func(context.Context, string) (Victim, error), age time.Duration) (err error) {
	idle, err := plan.idle()
	if err != nil {
		return err
	}
	victim, err := start(ctx, failOver)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, victim.Stop()) }()
	running, stop := context.WithCancel(ctx)
	defer stop()
	called := make(chan time.Time, len(members)) // times at which members were elected; only the first is used
	errs := make([]error, len(members))
	var waiting sync.WaitGroup
	defer waiting.Wait()
	defer stop()
	for i, m := range members {
		waiting.Go(func() {
			errs[i] = m.Lead(running, failOver, func(context.Context, tenure.Term) error {
				called <- time.Now()
				return nil
			}, tenure.LeadOptions{})
		})
	}
	if err := inLine(running, members, failOver, idle); err != nil {
		return err
	}
	select {
	case <-time.After(age):
	case <-called:
		return errDisturbed
	case <-ctx.Done():
		return ctx.Err()
	}
	killed := time.Now()
	if err := victim.Kill(); err != nil {
		return err
	}
	select {
	case next := <-called:
		if next.Before(killed) {
			return errDisturbed
		}
		renewed, ttl := victim.Renewed()
		f.Whole = append(f.Whole, next.Sub(killed))
		f.Beyond = append(f.Beyond, next.Sub(renewed.Add(ttl)))
	case <-time.After(idle):
		return fmt.Errorf("no member was elected within %v", idle)
	case <-ctx.Done():
		return ctx.Err()
	}
	done := make(chan struct{})
	go func() {
		waiting.Wait()
		close(done)
	}()
	select { // let each remaining member lead and return
	case <-done:
	case <-time.After(idle):
		stop()
		<-done
	}
	return errors.Join(errs...)
}

// inLine waits until all members are waiting candidates.
func inLine(ctx context.Context, members members, election string, atMost time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, atMost)
	defer cancel()
	view := tenure.NewView(members[0].st, election)
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	for {
		all, err := view.Candidates(ctx)
		if err != nil {
			return err
		}
		waits := func(m member) bool {
			return slices.ContainsFunc(all, func(c tenure.Candidate) bool { return c.Member == m.ID() && c.State == string(keyspace.Waiting) })
		}
		if !slices.ContainsFunc(members, func(m member) bool { return !waits(m) }) {
			return nil
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return fmt.Errorf("not all members became candidates within %v: %w", atMost, ctx.Err())
		}
	}
}
