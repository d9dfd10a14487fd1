//go:build unix

package unit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// stopper stops all units in a set. The "leads" file must already be removed, so that they cannot restart.
type stopper struct {
	folder
	selection *selection
	term      *term        // nil on a host that is not the leader
	urgent    bool         // kill the units instead of stopping them gracefully
	report    func(string) // called once for each distinct problem
	unstopped func(string) // called with a problem that blocks the stop

	reported map[string]bool
	watched  map[string]bool      // units that were seen running
	queued   map[string]time.Time // when each unit's stop was first queued
	killed   map[int]time.Time    // by conmon PID: when its container was first killed
}

// run stops the units and returns nil once all have stopped. It retries systemctl errors until ctx is done.
func (st *stopper) run(ctx context.Context) error {
	st.reported, st.watched, st.queued = map[string]bool{}, map[string]bool{}, map[string]time.Time{}
	st.killed = map[int]time.Time{}
	var s set
	for pauses, retried := pollPauses(), false; ; {
		older := processesOf(s.units) // list PIDs first, so we can't kill a stop command that starts after the poll
		var err error
		if st.term != nil && shuttingDown() {
			if st.stoppedInShutdown() {
				return nil
			}
		} else if s, err = st.selection.read(ctx); err == nil {
			running := s.where(func(u unit) bool { return !u.stopped() })
			switch {
			case len(running) > 0:
				err = st.step(ctx, s, running, older)
			case !retried && slices.ContainsFunc(s.units, st.mayRetry):
				retried = true
				err = st.retryAll(ctx, s)
			default:
				return st.verdict(ctx, s)
			}
		}
		if err != nil && ctx.Err() == nil {
			st.reportOnce(err.Error())
		}
		if !retry.Sleep(ctx, pauses.Next()) {
			return ctx.Err()
		}
	}
}

func (st *stopper) reportOnce(text string) {
	if !st.reported[text] {
		st.reported[text] = true
		st.report(text)
	}
}

// step queues stop jobs for the units that are next in order. It also kills the processes that stopped units left behind. If st.urgent is
// set, it kills the processes of all running units. The map older holds each unit's PIDs from before s was read.
func (st *stopper) step(ctx context.Context, s set, running []unit, older map[string][]int) error {
	due, mode := running, "ignore-dependencies"
	if st.urgent {
		st.reportOnce("waiting for these units to stop: " + listed(running))
	} else {
		due, mode = s.nextToStop(running)
	}
	for _, u := range due {
		if since, ok := st.queued[u.id()]; !ok {
			st.queued[u.id()] = time.Now()
		} else if u.kind() == "mount" && u.active() && !u.hasJob() {
			st.freeMount(u, time.Since(since))
		}
	}
	// Queue the stop before killing. Otherwise Restart= could restart the unit, because newer systemd versions skip Tenure's start
	// condition on a restart.
	err := queue(ctx, "stop", mode, ids(slices.DeleteFunc(slices.Clone(due), func(u unit) bool {
		return u.is("ActiveState", "deactivating") && u.hasJob() && st.watched[u.id()]
	})))
	for _, u := range running {
		st.watched[u.id()] = true
		if st.urgent || u.idle() && len(older[u.id()]) > 0 {
			st.kill(u, older[u.id()])
		}
	}
	return err
}

// nextToStop returns the units that a graceful stop should stop next, and the systemctl job mode to use. Triggers go first, and then the
// groups in reverse order.
//
// systemd stops units in reverse start order. If the member's own unit is stopping, a unit that started before it would wait for the
// member, which is waiting for that unit. The mode "ignore-dependencies" avoids that deadlock.
func (s set) nextToStop(running []unit) (due []unit, mode string) {
	early := func(u unit) bool {
		return u.kind() != "service" && u.kind() != "target" || slices.Contains(s.own.list("After"), u.id())
	}
	rank := func(u unit) int {
		switch {
		case u.isTrigger():
			return math.MaxInt
		case early(u):
			return 2 * u.group
		}
		return 2*u.group + 1
	}
	first := slices.MaxFunc(running, func(a, b unit) int { return cmp.Compare(rank(a), rank(b)) })
	// Include a named unit even if it has already stopped. Its stop job propagates to its parts, which systemd then stops in the right
	// order.
	due = s.where(func(u unit) bool { return rank(u) == rank(first) && (u.named || !u.idle()) })
	if early(first) && s.own.hasJob() {
		return due, "ignore-dependencies"
	}
	return due, "replace"
}

// kill kills u's main process and pids. It spares a running stop command, such as ExecStopPost=, that may be needed to end work outside the
// control group.
func (st *stopper) kill(u unit, pids []int) {
	if !st.urgent {
		st.reportOnce(u.id() + " left processes behind; killing them")
	}
	spared := 0
	if u.is("SubState", "stop-post") || u.stateless() && u.is("ActiveState", "deactivating") {
		spared = u.number("ControlPID")
	}
	pids = append(pids, u.number("MainPID")) // PAMName= moves the main process to another cgroup
	pids = slices.DeleteFunc(pids, func(pid int) bool { return pid <= 1 || descendsFrom(pid, spared) })
	monitors := slices.DeleteFunc(killContainers(append(u.monitorsInAnyGroup(), pids...)), func(monitor int) bool {
		if st.killed[monitor].IsZero() {
			st.killed[monitor] = time.Now()
		}
		return time.Since(st.killed[monitor]) > monitorGrace
	})
	killAll(slices.DeleteFunc(pids, func(pid int) bool { return cleansUp(pid, monitors) }))
}

// mountGrace is how long a graceful stop waits between TERM and KILL for processes that keep a mount busy.
const mountGrace = 5 * time.Second

// freeMount terminates the processes that keep a mount busy, such as a shell. Otherwise the hand-over would hang, and the service would
// stay down on all hosts.
func (st *stopper) freeMount(u unit, waited time.Duration) {
	signal := syscall.SIGKILL
	if !st.urgent && waited < mountGrace {
		signal = syscall.SIGTERM
	}
	for _, pid := range usersOf(u.get("Where")) {
		st.reportOnce(fmt.Sprintf("%s is busy; ending process %d (%s), which uses it", u.id(), pid, nameOf(pid)))
		_ = syscall.Kill(pid, signal) // the next poll finds any survivor
	}
	if waited >= 2*mountGrace {
		reason := mountedReason(u.id())
		st.reportOnce(reason)
		st.unstopped(reason)
	}
}

// mark returns the name of the marker file that records a failure to stop u. The file is needed because systemd forgets which command
// failed after a daemon-reload.
func (u unit) mark() string { return stuckFile + "-" + keyOf(u.id()) }

// stuck reports whether u's stop command failed, so that its work, such as a container, may still be running.
func (f folder) stuck(u unit) bool {
	return u.failed() && (u.stopFailed() || f.has(u.mark()) && !u.commandsSucceeded("ExecStopPost"))
}

func (f folder) markStuck(u unit) error {
	if f.has(u.mark()) { // keep the time of the first failure
		return nil
	}
	return f.write(u.mark(), "")
}

func (st *stopper) mayRetry(u unit) bool {
	return st.stuck(u) && len(u.commandLines("ExecStopPost")) > 0 && st.retryDue(u, time.Now())
}

func (st *stopper) retryAll(ctx context.Context, s set) error {
	for _, u := range s.where(st.mayRetry) {
		st.reportOnce(fmt.Sprintf("the stop of %s has failed; running its ExecStopPost= again", u.id()))
		if err := st.markStuck(u); err != nil {
			return err
		}
		if err := st.retry(ctx, u); err != nil {
			return err
		}
	}
	return nil
}

// verdict is the last step of a stop. It returns an error if any unit's stop has failed, and cleans up the retry files of the other units.
func (st *stopper) verdict(ctx context.Context, s set) (err error) {
	for _, u := range s.units {
		if st.stuck(u) {
			err = errors.Join(st.markStuck(u), errors.New(stuckReason(u.id(), len(u.commandLines("ExecStopPost")) > 0)))
			continue
		}
		if u.failed() && st.watched[u.id()] && !st.urgent {
			st.reportOnce(fmt.Sprintf("%s did not stop cleanly; its result is %s", u.id(), u.get("Result")))
		}
		err = cmp.Or(err, st.remove(u.mark()), st.endRetries(ctx, u))
	}
	return err
}

// stopFailed reports whether one of u's stop commands failed, when that command was the only way to end u's work.
func (u unit) stopFailed() bool {
	if u.stateless() {
		return u.is("RemainAfterExit", "yes") && u.commandFailed("ExecStop") && len(u.commandLines("ExecStopPost")) == 0 ||
			u.kind() == "service" && u.commandFailed("ExecStopPost")
	}
	return u.client() != "" && u.commandFailed("ExecStopPost")
}

// killTerm implements the stop command. It kills whatever is still running from the last term.
func (f folder) killTerm(ctx context.Context, report func(string)) error {
	var t term
	err := f.load(termFile, &t)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := errors.Join(err, f.remove(leadsFile)); err != nil {
		return err
	}
	for _, group := range slices.Concat(t.Groups, t.Monitored) {
		pids, _ := systemd.Processes(group) // on error, st.run below still finds the processes
		killContainers(pids)
		if slices.Contains(t.Groups, group) {
			killAll(pids)
		}
	}
	st := stopper{folder: f, selection: &t.selection, term: &t, urgent: true, report: report, unstopped: func(string) {}}
	if err := st.run(ctx); err != nil {
		return err
	}
	return f.remove(envFile, termFile)
}

// pollPauses returns the backoff for polling units that are starting or stopping.
func pollPauses() *retry.Backoff {
	return &retry.Backoff{Min: 10 * time.Millisecond, Max: 500 * time.Millisecond}
}
