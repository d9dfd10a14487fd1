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
	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// term is how long each leader works before handing over. It exceeds the 100 ms that a leader may need to learn which members are waiting.
const term = 150 * time.Millisecond

// handOver is the name of the election that HandOvers uses.
const handOver = "hand-over"

// Plan configures a measurement.
type Plan struct {
	Open    Opener
	Members int
	TTL     time.Duration
	Count   int
	Tell    Tell
}

// idle returns how long a measurement waits for the next election before it gives up.
func (p Plan) idle() (time.Duration, error) {
	b, err := times.Of(tenure.Options{TTL: p.TTL}).Bounds()
	return b.Crash + 10*time.Second, err
}

// relay times the hand-overs as leadership passes from one member to the next.
type relay struct {
	plan    Plan
	members members
	idle    time.Duration
	stop    context.CancelCauseFunc

	mu       sync.Mutex
	last     string    // ID of the most recent leader
	returned time.Time // when that leader's function returned; zero if still running or it lost its term
	skip     int       // number of initial terms to ignore, while members are still joining
	turn     int       // number of elections so far
	sample   Sample
}

// HandOvers measures the time from when one leader's function returns until the next leader's function is called. The members run in this
// process and lead in turn. Each has its own store connection and its own session.
func HandOvers(ctx context.Context, plan Plan) (sample Sample, err error) {
	idle, err := plan.idle()
	if err != nil {
		return nil, err
	}
	members, err := join(ctx, plan)
	defer func() { err = errors.Join(err, members.close()) }()
	if err != nil {
		return nil, err
	}
	running, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	r := &relay{plan: plan, members: members, idle: idle, stop: stop, skip: plan.Members}
	alarm := time.AfterFunc(idle, func() { stop(fmt.Errorf("no member was elected within %v", idle)) })
	defer alarm.Stop()
	var leading sync.WaitGroup
	for _, m := range members {
		leading.Go(func() {
			err := m.Lead(running, handOver, func(ctx context.Context, t tenure.Term) error {
				alarm.Reset(idle)
				return r.lead(ctx, m.ID())
			}, tenure.LeadOptions{Requeue: true})
			if err != nil {
				stop(err) // only the first error is kept
			}
		})
	}
	leading.Wait()
	if cause := context.Cause(running); !errors.Is(cause, errEnough) {
		return r.sample, cause
	}
	return r.sample, nil
}

var errEnough = errors.New("enough")

// fewTurns is the number of warm-up terms to ignore if all members are known to be candidates.
const fewTurns = 3

// awaitOthers waits until all members except the leader are candidates, and then shortens the warm-up to fewTurns. If the wait fails, the
// warm-up stays at one term per member, which is slower.
func (r *relay) awaitOthers(ctx context.Context, leader string) {
	others := slices.DeleteFunc(slices.Clone(r.members), func(m member) bool { return m.ID() == leader })
	if inLine(ctx, others, handOver, r.idle/2) == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.skip = fewTurns
	}
}

// lead is the function that each member runs as leader. It records the preceding hand-over, and then works for one term.
func (r *relay) lead(ctx context.Context, member string) error {
	called := time.Now()
	r.mu.Lock()
	r.turn++
	if r.turn > r.skip && member != r.last && !r.returned.IsZero() {
		r.sample = append(r.sample, called.Sub(r.returned))
	}
	r.last, r.returned = member, time.Time{}
	done, first := len(r.sample), r.turn == 1
	r.mu.Unlock()
	r.plan.Tell(done, r.plan.Count)
	if done >= r.plan.Count {
		r.stop(errEnough)
		return nil
	}
	if first && r.skip > fewTurns {
		r.awaitOthers(ctx, member)
	}
	if !retry.Sleep(ctx, term) {
		return nil // the term was lost, so the next election is not a hand-over
	}
	r.mu.Lock()
	r.returned = time.Now()
	r.mu.Unlock()
	return nil
}
