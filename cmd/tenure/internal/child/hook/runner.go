package hook

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/store"
)

// Config configures a Runner.
type Config struct {
	Commands map[Kind]string // run with /bin/sh -c; a kind may have no command
	Timeout  time.Duration   // time limit for each hook
	Guard    child.Guards

	Election, Member, Endpoint, Store string // passed to hooks; Member may still be empty
	Observer                          bool   // this process is not a member

	// Environ returns the environment of this process, with vars replacing the variables of the
	// same names.
	Environ func(vars ...string) []string
	// Report is called with the error of each hook that fails.
	Report func(err error)
}

// Runner runs hooks. Its methods are safe for concurrent use.
type Runner struct {
	conf     Config
	wake     chan struct{} // signals that the queue may have a job to run; buffer of one
	renewals child.Renewals
	abort    context.Context
	kill     context.CancelFunc
	loop     sync.WaitGroup
	launcher child.Launcher // only the goroutine of Runner.run starts guards

	mu      sync.Mutex
	member  string
	queue   queue
	seen    tenure.Leader // the latest leader observed; may be this member
	closing bool
}

// Start returns a running Runner. Call Close to end it.
func Start(conf Config) *Runner {
	r := &Runner{conf: conf, member: conf.Member, wake: make(chan struct{}, 1), launcher: child.Launcher{Guard: conf.Guard}}
	r.abort, r.kill = context.WithCancel(context.Background())
	r.loop.Go(r.run)
	return r
}

// Joined sets the ID of this member, which may not be known until it has joined.
func (r *Runner) Joined(member string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.member = member
}

// Opened sets the URL of the store, whose canonical form may not be known until it has been opened.
func (r *Runner) Opened(store string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.conf.Store = store
}

// SessionStarted sets the lease of the member's session.
func (r *Runner) SessionStarted(lease store.LeaseID) {
	r.mu.Lock()
	url := r.conf.Store
	r.mu.Unlock()
	r.launcher.Session.Started(url, lease)
}

// errKilled is the result of every hook after Kill has been called.
var errKilled = errors.New("hooks were killed, because tenure was told to stop immediately")

// Elected implements Callbacks.Elected. It runs the hook and returns when the hook has ended. If it returns an error while the term is
// still active, the member gives up the term. If the term ended before the hook began, the error is the term's cause, and means that Lost
// has nothing to undo.
func (r *Runner) Elected(_ context.Context, t tenure.Term) error {
	j := newJob(Elected)
	j.term = t
	err := r.await(j, func() { r.queue.elected(j) })
	if errors.Is(err, errNotBegun) {
		return t.Cause()
	}
	return err
}

// Lost implements Callbacks.Lost. It runs the hook and returns when the hook has ended.
func (r *Runner) Lost(t tenure.Term, cause error) {
	j := newJob(Lost)
	j.term, j.reason = t, cause.Error()
	_ = r.await(j, func() { r.queue.lost(j) }) // Runner.run has already reported the error
}

// await puts a job into the queue and waits until it has ended.
func (r *Runner) await(j *job, add func()) error {
	r.mu.Lock()
	if r.abort.Err() != nil {
		r.mu.Unlock()
		return errKilled
	}
	add()
	r.wakeLoop()
	r.mu.Unlock()
	select {
	case err := <-j.done:
		return err
	case <-j.context().Done():
	}
	if r.withdraw(j) {
		return errNotBegun
	}
	return <-j.done // Runner.run sends a result for every job that it has taken
}

// withdraw takes a job out of the queue. It returns false if the job has already begun.
func (r *Runner) withdraw(j *job) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.wakeLoop() // a Follower hook may be waiting for the term to end
	return r.queue.withdraw(j)
}

// Changed handles a change of the leader.
func (r *Runner) Changed(ev tenure.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen = ev.Leader
	if ev.Kind != tenure.Elected || ev.Leader.Member == r.member || r.conf.Commands[Follower] == "" || r.ended() {
		return
	}
	j := newJob(Follower)
	j.leader = ev.Leader
	if r.queue.follow(j) {
		r.wakeLoop()
	}
}

// Error queues the Error hook for an error that does not end the campaign.
func (r *Runner) Error(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.conf.Commands[Error] == "" || r.ended() {
		return
	}
	j := newJob(Error)
	j.reason = err.Error()
	if r.queue.fail(j, time.Now()) {
		r.wakeLoop()
	}
}

// Trace returns a trace that must be installed on the member, or no deadline is ever extended.
func (r *Runner) Trace() *tenure.Trace { return r.renewals.Trace() }

func (r *Runner) wakeLoop() {
	select {
	case r.wake <- struct{}{}:
	default: // a wakeup is already pending
	}
}

// ended reports whether the runner accepts no more events. The caller holds r.mu.
func (r *Runner) ended() bool { return r.closing || r.abort.Err() != nil }

// Kill kills the running hook and prevents any other from starting.
func (r *Runner) Kill() { r.kill() }

// Close stops a running Follower hook, runs the queued Error hooks, and returns when all have ended. Do not call it while Elected or Lost
// runs.
func (r *Runner) Close() {
	r.mu.Lock()
	r.closing = true
	r.queue.follower = nil
	r.queue.stopRunning(Follower)
	r.wakeLoop()
	r.mu.Unlock()
	r.loop.Wait()
	r.kill()
}

// run runs the queued hooks one at a time. No other goroutine starts hooks.
func (r *Runner) run() {
	defer r.launcher.Discard()
	for {
		j, ended := r.take()
		switch {
		case j != nil:
			if j.kind == Elected {
				r.armGuard(j.term)
			}
			err := r.execute(j)
			if j.kind == Elected && errors.Is(err, ErrTimedOut) { // it may have promoted this host already
				undo := newJob(Lost)
				undo.term, undo.reason = j.term, "on-elected: "+err.Error()
				r.report(undo, r.execute(undo))
			}
			r.mu.Lock()
			r.queue.ended(err)
			over := r.queue.term == 0
			r.mu.Unlock()
			if over {
				r.launcher.Session.First(nil, 0)
				r.launcher.Session.Keep(false)
			}
			r.report(j, err)
			if j.kind == Elected && err == nil {
				// Start the next guard before Elected returns, so that the member announces its leadership only once a guard would notice
				// its death.
				r.prepare()
			}
			j.done <- err
		case ended:
			return
		default:
			if r.runs() {
				r.prepare()
			}
			select {
			case <-r.wake:
			case <-r.abort.Done():
			}
		}
	}
}

// armGuard makes the guard run the Lost hook if this process dies during the term. If there is an Elected hook but no Lost hook, the guard
// lets the session expire instead of releasing it, because a process that the Elected hook started may still be running.
func (r *Runner) armGuard(t tenure.Term) {
	text := r.conf.Commands[Lost]
	if text == "" {
		r.launcher.Session.Keep(r.conf.Commands[Elected] != "")
		return
	}
	j := newJob(Lost)
	j.term, j.reason = t, "the member's process died"
	r.mu.Lock()
	f := r.factsOf(j)
	r.mu.Unlock()
	r.launcher.Session.First(&guard.Command{Args: []string{"/bin/sh", "-c", text}, Env: r.env(Lost, f), OwnGroupOnly: true}, r.conf.Timeout)
}

// runs reports whether any command is configured.
func (r *Runner) runs() bool {
	for _, text := range r.conf.Commands {
		if text != "" {
			return true
		}
	}
	return false
}

// take returns the job to run next. If ended is true and j is nil, no more jobs will come.
func (r *Runner) take() (j *job, ended bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.abort.Err() != nil {
		if role := r.queue.drop(); role != nil {
			role.done <- errKilled
		}
		return nil, true
	}
	j = r.queue.next()
	return j, r.closing
}

// report reports the error of a failed hook, and queues an Error hook for it.
func (r *Runner) report(j *job, err error) {
	if err == nil || errors.Is(err, errNotBegun) {
		return
	}
	err = fmt.Errorf("on-%s: %w", j.kind, err)
	r.conf.Report(err)
	if j.kind != Error {
		r.Error(err)
	}
}
