package once

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

// A replica whose clock is a day ahead would run tomorrow's nightly job tonight. The job would run twice, and tomorrow the other replicas
// would find its record and not run it at all. The store's clock can be just as wrong, so the replicas of a scope vote.
//
// Each replica reads the store's clock once a minute, and after its own clock has jumped. It announces the difference, its "skew". A
// replica with a skew counts the other hosts that agree with the store, and those that agree with itself. If the former are more, it is
// outvoted: it schedules by the store's time. It also ranks last for every job, because the job's own code still sees the wrong date.
//
// An announcement of no skew does not prove that its host agrees with the time that we have read. It may predate a jump of the store's
// clock, or refer to another of the store's servers. So a replica without skew answers each announced skew with its current time, and
// that answer is its vote.
//
//	event                                     the replica is outvoted afterward
//	----------------------------------------  -------------------------------------------------------------------
//	it starts                                 no, but its first jobs wait for answers that could outvote it
//	the votes are not tied                    if most of them are for the store
//	the votes are tied, or nobody else votes  if it was before
//	its clock jumps away from the store's     if most other hosts agreed with the store before
//	the store's clock jumps                   no, until new answers arrive
//	its clock agrees with the store's again   no
//
// Invariants:
//
//   - A replica leaves its own clock only if another host has agreed with the store.
//   - No vote stops a job, and nothing is written while all clocks agree.

const (
	// maxSkew is the largest difference between two clocks that agree.
	maxSkew = 5 * time.Second
	// maxDrift is the largest change of a skew between two samples that is not a jump.
	maxDrift = 4 * maxSkew
	// sampleEvery is how often a replica reads the store's clock, and sampleTimeout bounds each read.
	sampleEvery, sampleTimeout = time.Minute, 10 * time.Second
	// firstSampleWait limits how long a new replica waits for the first read, and answerWait how long it then waits for answers.
	firstSampleWait, answerWait = 2 * time.Second, 10 * time.Second
	// maxAnswerAge is how old an answer may be when a replica first sees it.
	maxAnswerAge = time.Minute
)

// votedClock is a scheduler's clock: that of the host, or that of the store if the host is outvoted.
type votedClock struct {
	host func() time.Time // SchedulerOptions.Clock as the program has set it

	mu sync.Mutex
	clockState
}

// clockState is what one call of Scheduler.Run knows about the clocks.
type clockState struct {
	wall, monotonic time.Time // the last reading of the host's clock, and the real time of that reading

	tried    chan struct{} // closed when the first sample has succeeded or failed
	failed   bool          // the last sample has failed, and a later one may succeed
	measured bool
	skew     time.Duration // 0 if the clocks agree; changes only by more than maxSkew, so that corrected times don't jitter
	sampled  time.Duration // skew after the last sample, before any jumps of the host's clock
	jumps    int           // how often the host's clock has jumped

	forStore  bool              // the last vote that counts was for the store's clock
	undecided bool              // answers that are still missing may outvote this host
	answers   map[string]answer // by peer.Start
	toAnswer  string            // identifies the skews that other replicas announce
	published *clockReport
}

// answer is another replica's answer. It is judged once, when it is first seen, because it says nothing about later times.
type answer struct {
	at   time.Time
	vote int // 1 for the store's clock, -1 for this host's, or 0
}

// lock locks c.mu and returns the host's time. It adds any jump of the host's clock to the skew, so that no job starts by a wrong time
// before the next sample. A suspend looks like a jump, until that sample corrects the skew.
func (c *votedClock) lock() time.Time {
	monotonic := time.Now()
	now := monotonic
	if c.host != nil {
		now = c.host()
	}
	c.mu.Lock()
	if jump := now.Round(0).Sub(c.wall) - monotonic.Sub(c.monotonic); c.measured && jump.Abs() > maxSkew {
		c.skew = significant(c.skew + jump)
		c.jumps++
	}
	c.wall, c.monotonic = now.Round(0), monotonic
	return now
}

func significant(skew time.Duration) time.Duration {
	if skew.Abs() <= maxSkew {
		return 0
	}
	return skew
}

func (c clockState) isOutvoted() bool { return c.skew != 0 && c.forStore }

// now returns the time by which jobs are scheduled.
func (c *votedClock) now() time.Time {
	now := c.lock()
	defer c.mu.Unlock()
	if c.isOutvoted() {
		return now.Round(0).Add(-c.skew)
	}
	return now
}

// state returns a copy of the state. The caller must not use its map.
func (c *votedClock) state() clockState {
	c.lock()
	defer c.mu.Unlock()
	return c.clockState
}

// sample measures the skew.
func (c *votedClock) sample(ctx context.Context, st store.Store) error {
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	sent := time.Now()
	theirs, err := store.Now(ctx, st)
	now := c.lock()
	defer c.mu.Unlock()
	c.failed = err != nil && !errors.Is(err, store.ErrUnsupported)
	if err != nil {
		return err
	}
	// The store has read its clock during the request, and may have rounded down. Take the upper bound, so that no job starts early.
	skew := now.Round(0).Sub(theirs)
	least := skew - time.Since(sent) - time.Second
	near := func(d, within time.Duration) bool { return least-within <= d && d <= skew+within }
	switch {
	case near(0, time.Second):
		c.skew = 0
	case near(c.skew, maxSkew):
	case near(c.sampled, maxSkew): // the host was suspended
		c.skew = c.sampled
	case c.skew != 0 && near(c.skew, maxDrift): // without its votes, the host would return to its wrong clock until new answers arrive
		c.skew = significant(skew)
	default: // the store's clock has jumped, as far as this host can tell
		c.skew, c.forStore = significant(skew), false
		for start, a := range c.answers {
			c.answers[start] = answer{at: a.at}
		}
	}
	c.measured, c.sampled = true, c.skew
	return nil
}

// count counts the votes of the other replicas. Each host has one vote, and this host's cancels out the store's.
func (c *votedClock) count(host string, others []*peer) {
	now := c.lock().Round(0)
	defer c.mu.Unlock()
	var skews []string
	answers, votes, possible := map[string]answer{}, map[string]int{}, map[string]int{}
	for _, p := range others {
		a, theirs := c.answers[p.Start], time.Duration(p.Clock.Skew)*time.Second
		if !a.at.Equal(p.Clock.Answer) {
			a = c.judge(p.Clock.Answer, now)
		}
		answers[p.Start] = a
		if theirs != 0 {
			skews = append(skews, fmt.Sprint(p.Start, " ", p.Clock.Skew))
		}
		switch {
		case p.Host == host:
		case theirs == 0 && c.skew == 0:
			votes[p.Host] = 1
		case theirs == 0:
			votes[p.Host], possible[p.Host] = cmp.Or(votes[p.Host], a.vote), cmp.Or(a.vote, 1)
		case c.skew == 0 || (theirs-c.skew).Abs() <= 2*maxSkew:
			votes[p.Host], possible[p.Host] = -1, -1
		}
	}
	slices.Sort(skews)
	c.answers, c.toAnswer = answers, strings.Join(skews, " ")
	if lead := sumOf(votes); lead != 0 || c.skew == 0 {
		c.forStore = lead > 0
	}
	c.undecided = !c.forStore && sumOf(possible) > 0
}

func sumOf(votes map[string]int) (sum int) {
	for _, vote := range votes {
		sum += vote
	}
	return sum
}

// judge compares the time in a new answer with both clocks. now is the host's time.
func (c clockState) judge(at, now time.Time) answer {
	switch within := min(c.skew.Abs()/2, maxAnswerAge); {
	case now.Add(-c.skew).Sub(at).Abs() < within:
		return answer{at, 1}
	case now.Sub(at).Abs() < within:
		return answer{at, -1}
	}
	return answer{at: at}
}

// report returns what the replica should announce, or nil if it has not read the store's clock. If nothing has changed, the result is the
// pointer that was last published.
func (c *votedClock) report() *clockReport {
	now := c.lock()
	defer c.mu.Unlock()
	if !c.measured {
		return nil
	}
	r := &clockReport{Skew: int64(c.skew / time.Second)}
	if c.skew == 0 && c.toAnswer != "" {
		r.Answer, r.answered = now.UTC().Truncate(time.Millisecond), c.toAnswer
	}
	if old := c.published; old != nil && old.Skew == r.Skew && old.answered == r.answered {
		return old
	}
	return r
}

// voters returns the announcements of the other replicas in this scope that have read the store's clock.
func (r *replica) voters() (others []*peer) {
	r.fleet.anyOther(func(p *peer) bool {
		if p.Clock != nil && p.Scope == r.opts.Scope {
			others = append(others, p)
		}
		return false
	})
	return others
}

// startClock starts the goroutines that read the store's clock and count the votes until ctx is done. The first read is concurrent with
// the member's join.
func (r *replica) startClock(ctx context.Context, helpers *sync.WaitGroup) {
	r.clock.mu.Lock()
	r.clock.clockState = clockState{tried: make(chan struct{})}
	r.clock.mu.Unlock()
	ctx, stop := context.WithCancel(ctx)
	helpers.Go(func() {
		defer stop()
		r.sampleClock(ctx)
	})
	helpers.Go(func() { r.watchVotes(ctx) })
}

// sampleClock reads the store's clock until ctx is done, or the store turns out to have none. It ignores other errors, because the member
// reports outages.
func (r *replica) sampleClock(ctx context.Context) {
	tried := sync.OnceFunc(func() { close(r.clock.state().tried) })
	retries := retry.Backoff{Min: clockCheck, Max: sampleEvery}
	for ctx.Err() == nil {
		jumps, wait := r.clock.state().jumps, sampleEvery
		err := r.clock.sample(ctx, r.st)
		tried()
		switch {
		case errors.Is(err, store.ErrUnsupported):
			return
		case err != nil:
			wait = retries.Next()
		default:
			retries.Reset()
		}
		for due := time.Now().Add(wait); retry.Sleep(ctx, clockCheck); {
			if !time.Now().Before(due) || r.clock.state().jumps != jumps {
				break
			}
		}
	}
}

// watchVotes keeps the vote and the announcement current until ctx is done, and warns of each new skew.
func (r *replica) watchVotes(ctx context.Context) {
	var warned clockState
	var waited time.Duration // since the state has differed from warned
	for retry.Sleep(ctx, clockCheck) {
		r.clock.count(r.opts.Host, r.voters())
		c := r.clock.state()
		if r.announced.Load() != nil && r.clock.report() != c.published {
			signal(r.changed)
		}
		if c.skew == warned.skew && c.isOutvoted() == warned.isOutvoted() {
			waited = 0
			continue
		}
		waited += clockCheck
		if waited <= clockCheck || c.undecided && waited <= answerWait { // a sample or an answer may be about to change the state
			continue
		}
		if c.skew != 0 {
			r.warn("", c.warning())
		}
		warned = c
	}
}

func (c clockState) warning() error {
	differs := fmt.Sprintf("this host's clock is %v ahead of the store's", c.skew.Round(time.Second))
	if c.skew < 0 {
		differs = fmt.Sprintf("this host's clock is %v behind the store's", -c.skew.Round(time.Second))
	}
	if c.isOutvoted() {
		return fmt.Errorf("%s, and other hosts agree with the store, so jobs follow the store's clock and prefer those hosts; "+
			"set this host's clock, for example with NTP", differs)
	}
	return fmt.Errorf("%s, and no majority agrees with the store, so jobs follow this host's clock; "+
		"set the clock that is wrong, for example with NTP", differs)
}

// awaitSample lets a new replica's first announcement include its skew. It is called once the member has joined.
func (r *replica) awaitSample(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, firstSampleWait)
	defer cancel()
	select {
	case <-r.clock.state().tried:
	case <-ctx.Done():
		return
	}
	if r.clock.state().failed { // the store may have been down until now
		_ = r.clock.sample(ctx, r.st) // sampleClock keeps trying
	}
}

// awaitVotes is called when the replica's announcement is in the store. The first time, it waits until the vote is decided.
func (g *reconciler) awaitVotes(ctx context.Context) {
	g.clock.mu.Lock()
	g.clock.published = g.own.Clock
	g.clock.mu.Unlock()
	if g.voted {
		return
	}
	defer func(outer context.Context) { g.voted = outer.Err() == nil }(ctx)
	ctx, cancel := context.WithTimeout(ctx, answerWait)
	defer cancel()
	for {
		g.clock.count(g.opts.Host, g.voters())
		if !g.clock.state().undecided || !retry.Sleep(ctx, clockCheck/10) {
			break
		}
	}
	if g.clock.state().isOutvoted() { // the announcement was dated by the wrong clock
		g.own.Since = time.Time{}
		signal(g.changed)
	}
}

// clockOrder is for ranking. It returns 1 if the other replica should try a job first because this host is outvoted, -1 if this replica
// should because only the other's clock differs from the store's, and otherwise 0.
func (r *replica) clockOrder(member string) int {
	p := r.fleet.announcementOf(member)
	if p == nil || p.Clock == nil {
		return 0
	}
	switch c := r.clock.state(); {
	case p.Clock.Skew == 0 && c.isOutvoted():
		return 1
	case p.Clock.Skew != 0 && c.measured && c.skew == 0:
		return -1
	}
	return 0
}
