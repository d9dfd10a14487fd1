package tenure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/store"
)

// Callbacks reports on an election through callbacks, for event-driven programs. Run takes part in the election, and Observe only watches
// it. Any callback may be nil.
//
// Run orders its calls of Elected, BeforeRelease, Lost and LeaderChanged, so that the latest call always tells a program its current role:
//
//   - LeaderChanged is not called while Elected runs, nor between the end of a term and the return of Lost and BeforeRelease. During this
//     member's term, LeaderChanged reports no other leader. Once this member is elected, Run drops all older changes that it has not
//     reported yet.
//   - Elected is not called while LeaderChanged runs. If LeaderChanged does not return within LeadOptions.DrainTimeout, Run gives the term
//     up without calling Elected, so that another member gets the seat.
//   - The first rule has one exception. The call of LeaderChanged that reports this member's own election may overlap with Lost and
//     BeforeRelease. They do not wait for it, so that it cannot delay the hand-over.
//
// Error may be called concurrently with any of them.
type Callbacks struct {
	// Elected is called when a term begins, with a context that ends with the term. It should start the work and return, because Lost and
	// LeaderChanged wait for it. If it returns nil, the term continues. If it returns an error or panics, the term is refused: leadership
	// is handed over, and the failure is counted (Options.FlapLimit) and reported to Error.
	Elected func(context.Context, Term) error
	// BeforeRelease is called after a term has ended, just before leadership is handed over. It gets a new context, which ends after
	// LeadOptions.DrainTimeout. It is also called for a term that Elected refused, and for a lost term (ErrLost), in which case another
	// member may already be leading.
	BeforeRelease func(context.Context, Term) error
	// Lost is called once the term has ended and Elected has returned. Despite its name, it is also called after a clean end. It is called
	// before BeforeRelease, once for each term that Elected did not refuse.
	Lost func(Term, error)
	// LeaderChanged reports who leads the election, or that nobody does. It is called with the current state first, and then after every
	// change.
	LeaderChanged func(Event)
	// Error reports failures that do not stop Run or Observe: a refused term, a failed BeforeRelease, a panic in LeaderChanged, a failed
	// request to observe the election (which will be retried), or an unreadable leader record (ErrCorrupt).
	Error func(error)
	// Fatal is called with the error that stops Run or Observe, before they return it.
	Fatal func(error)
}

// Run campaigns for an election repeatedly and calls the callbacks, until ctx ends or the member is closed. It returns nil when ctx has
// ended. It always sets opts.Requeue and opts.Retry. It ignores opts.BeforeRelease with a warning; set Callbacks.BeforeRelease instead. The
// other options and the errors are the same as for [Member.Lead].
//
// Run does not wait for a first successful health check; see [Options.Health].
func (c Callbacks) Run(ctx context.Context, m *Member, election string, opts LeadOptions) error {
	if opts.BeforeRelease != nil {
		m.logWarning("LeadOptions.BeforeRelease has no effect on Callbacks.Run; set Callbacks.BeforeRelease instead", "election", election)
	}
	r := newRun(c, election, cmp.Or(opts.DrainTimeout, DefaultDrainTimeout))
	opts.Requeue, opts.Retry, opts.BeforeRelease = true, true, r.release
	opts.failed = c.failed
	var wg sync.WaitGroup
	observing, stop := context.WithCancel(ctx)
	if c.LeaderChanged != nil {
		wg.Go(func() { r.observe(observing, m, election) })
	}
	err := m.Lead(ctx, election, r.lead, opts)
	stop()
	wg.Wait()
	return c.finish(ctx, err)
}

// Observe watches an election without taking part. It calls LeaderChanged with the events of
// [View.Observe], and Error, one call at a time. It returns nil when ctx has ended, and an error when no
// more changes can be observed: [ErrInvalid], [store.ErrClosed], or [store.ErrUnsupported]. If
// LeaderChanged panics and Error is nil, Observe ends with the panic as its error. While Observe runs, it
// keeps the result of v.Leader up to date.
func (c Callbacks) Observe(ctx context.Context, v *View) error {
	var panicked error
	log := func(err error, stack []byte) { warn.Panic(nil, err, stack, "election", v.election) } // a View has no Logger
	err := v.follow(ctx, func(ev Event) bool {
		if c.LeaderChanged == nil {
			return true
		}
		err := catchAndLog(log, func() { c.LeaderChanged(ev) })
		if err != nil && c.Error == nil {
			panicked = v.fail("observe", err)
			return false
		}
		if err != nil {
			c.Error(err)
		}
		return true
	}, c.failed)
	return c.finish(ctx, cmp.Or(err, panicked))
}

// finish returns the result of Run or Observe, and calls Fatal if it is an error.
func (c Callbacks) finish(ctx context.Context, err error) error {
	if stoppedBy(ctx, err) {
		return nil
	}
	if err != nil && c.Fatal != nil {
		c.Fatal(err)
	}
	return err
}

// stoppedBy reports whether ctx has ended and err is either nil or caused by ctx ending.
func stoppedBy(ctx context.Context, err error) bool {
	if ctx.Err() == nil {
		return false
	}
	return err == nil || errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx))
}

func (c Callbacks) failed(err error) {
	if c.Error != nil {
		c.Error(err)
	}
}

// run holds the state of one call of Callbacks.Run. It provides the functions that Lead calls, and the observer that runs concurrently.
type run struct {
	Callbacks
	election  string
	sequencer sequencer
	timeout   time.Duration // how long Elected waits for a running LeaderChanged to return
}

func newRun(c Callbacks, election string, timeout time.Duration) *run {
	r := &run{Callbacks: c, election: election, timeout: timeout}
	r.sequencer.changed.L = &r.sequencer.mu
	return r
}

func (r *run) lead(ctx context.Context, t Term) error {
	if err := r.sequencer.begin(ctx, t.Token(), r.timeout); err != nil {
		return &Error{Op: "lead", Election: r.election, Err: err}
	}
	if r.Elected != nil {
		if err := r.Elected(ctx, t); err != nil {
			return err
		}
	}
	r.sequencer.enter(leading)
	<-ctx.Done()
	r.sequencer.enter(switching)
	if r.Lost != nil {
		r.Lost(t, t.Cause())
	}
	return nil
}

// release is the LeadOptions.BeforeRelease hook. It is called after r.lead, even if that method failed.
func (r *run) release(ctx context.Context, t Term) error {
	defer r.sequencer.enter(following)
	if r.BeforeRelease == nil {
		return nil
	}
	return r.BeforeRelease(ctx, t)
}

func (r *run) observe(ctx context.Context, m *Member, election string) {
	trouble := func(err error) {
		m.trouble(election, warn.RequestObserve, err)
		m.notify(func() { r.failed(err) })
	}
	err := NewView(m.st, election).follow(ctx, func(ev Event) bool {
		r.sequencer.report(ctx, ev, func() {
			if err := catchAndLog(m.panicLog("election", election), func() { r.LeaderChanged(ev) }); err != nil {
				trouble(err)
			}
		})
		return true
	}, trouble)
	if ctx.Err() == nil {
		trouble(err)
	}
}

// phase is the state of one call of Callbacks.Run. It determines which changes LeaderChanged may report.
//
//	            begin              Elected returned
//	following ---------> switching ---------------> leading
//	    ^                |      ^                      |
//	    |     enter      |      |       term ends      |
//	    +----------------+      +----------------------+
//	   BeforeRelease returned
type phase int

const (
	following phase = iota // report any change that came after this member's last term
	switching              // report nothing, because Elected, Lost or BeforeRelease is running
	leading                // report only this member's own election
)

// sequencer orders the callbacks made by Run's two goroutines, the campaign and the observer. Either one may learn of a change first. A
// member often knows from its own commit that it leads, before the watch reports that the previous leader has left. Conversely, the watch
// may report a successor before the member has noticed that its term is lost.
type sequencer struct {
	mu        sync.Mutex
	changed   sync.Cond // signals changes of the fields below
	phase     phase
	token     Token          // token of this member's latest term, or zero if it has not led yet
	reporting bool           // true while LeaderChanged is running
	reported  store.Revision // revision of the last event passed to LeaderChanged
}

// begin blocks new calls of LeaderChanged and waits for a running call to return, so that Elected can be called. If LeaderChanged has
// already reported a change that is newer than this term, the term is lost, and begin waits for ctx to end. The error says whether the term
// ended or the timeout expired.
func (t *sequencer) begin(ctx context.Context, token Token, timeout time.Duration) error {
	late := fmt.Errorf("%w: Elected was not called, because LeaderChanged has not returned", ErrDrainTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, late)
	defer cancel()
	defer t.wakeAfter(ctx)()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.phase, t.token = switching, token
	for t.blocksElected(token) && ctx.Err() == nil {
		t.changed.Wait()
	}
	return context.Cause(ctx)
}

// blocksElected reports whether LeaderChanged is running, or has reported a change that is newer than the term with this token. The caller
// holds t.mu.
func (t *sequencer) blocksElected(token Token) bool { return t.reporting || t.reported > token }

func (t *sequencer) enter(p phase) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.phase = p
	t.changed.Broadcast()
}

// report waits until ev may be reported, and then calls f to report it. It does not call f if ev is outdated by then, or if ctx has ended.
func (t *sequencer) report(ctx context.Context, ev Event, f func()) {
	if !t.await(ctx, ev) {
		return
	}
	defer func() { // deferred so that it runs even if f calls runtime.Goexit
		t.mu.Lock()
		defer t.mu.Unlock()
		t.reporting = false
		t.changed.Broadcast()
	}()
	f()
}

// await waits until LeaderChanged may report ev. It returns false if ev is outdated, or if ctx has ended.
func (t *sequencer) await(ctx context.Context, ev Event) bool {
	defer t.wakeAfter(ctx)()
	at := revisionOf(ev)
	t.mu.Lock()
	defer t.mu.Unlock()
	for ctx.Err() == nil {
		own := at == t.token && t.token != 0
		outdated := at < t.token || (own && t.phase == following)
		due := t.phase == following || (own && t.phase == leading)
		switch {
		case outdated:
			return false
		case due:
			t.reporting, t.reported = true, at
			return true
		}
		t.changed.Wait()
	}
	return false
}

// revisionOf returns the revision by which ev is ordered. For a Gap that ends with a new leader, that is the leader's token, as it is for
// the Elected event that follows.
func revisionOf(ev Event) store.Revision {
	if ev.Kind == Gap && ev.To != 0 {
		return ev.To
	}
	return ev.Revision
}

// wakeAfter wakes the waiting goroutines when ctx ends, so that they check it.
func (t *sequencer) wakeAfter(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.changed.Broadcast()
	})
}
