//go:build unix

package member

import (
	"cmp"
	"sync"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/stopcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/secrets/redact"
)

// The next leader must not start while the old leader's work is still running. A guard can kill the command's descendants, but not a
// job's daemon, a process of another user, or a container. This file attaches the user's stop command for such work, and
// warns when some of it may survive its term.

// repeatWarning is how often the warning about work that has not stopped is repeated.
const repeatWarning = time.Minute

// Work describes the command of an election, a shard or a job.
type Work struct {
	Election   string
	LocalName  string // identifies the work on this host; defaults to Election
	Stop       stopcmd.Options
	Shell      string // shell for the stop command; defaults to /bin/sh
	Info, Warn func(event, format string, args ...any)
	OnStopping func() // optional; called when the stop command starts, or a process survives being killed
	OnCleared  func() // optional; StopLeftovers calls it once no leftover of this work can be running
	// OnStopped, if not nil, replaces the default log line for a successful stop command. failed is true if an earlier failure of that
	// command was logged.
	OnStopped func(exit guard.Exit, failed bool)
	// Units names the systemd units that the stop command stops, for messages; see guard.StopCommand.Units.
	Units string
	// Completed is set only for jobs. It reports whether the run succeeded without being interrupted. Such a run is never repeated, so
	// processes that it leaves behind can't conflict with another host. No warning is logged about them, because cron would mail it on
	// every run.
	Completed func(guard.Exit) bool
	// Mailed is true if cron may mail any log output of this run. The warning about a process of another user is then deferred until the
	// run ends, and dropped if it succeeded.
	Mailed bool
	// QuietTask is true if the command runs with -q and without --restart always, typically from a crontab. Its caller expects it to end,
	// so the wait for a daemon is logged as a warning.
	QuietTask bool
}

// StoreURL returns the store's URL. It can be called before Open.
func (p *Process) StoreURL() string {
	url, _ := p.flags.WhichStore() // Open reports the error
	return stores.Absolute(url)
}

// WorkName returns the name that identifies an election's work to all guards on this host; see guard.StopCommand.Work.
func (p *Process) WorkName(election string) string {
	return redact.Identity(stores.WithoutTuning(p.StoreURL())) + "\n" + election
}

// Attend attaches w's stop command to c, and starts reporting any work that escapes or fails to stop. Call the returned function once c has
// exited or failed to start.
func (p *Process) Attend(c *guard.Command, w Work) (ended func(guard.Exit)) {
	if w.Stop.Given() {
		c.Stop = &guard.StopCommand{
			Args: []string{cmp.Or(w.Shell, "/bin/sh"), "-c", w.Stop.Line}, Timeout: w.Stop.Time(p.flags.Lease()),
			Work: p.WorkName(cmp.Or(w.LocalName, w.Election)), Units: w.Units,
		}
	}
	c.Progress = make(chan guard.Progress, 1)
	isJob := w.Completed != nil
	if w.Stop.Line == "" {
		c.Hidden, c.Foreign, c.Unadopted = make(chan int, 1), make(chan int, 1), make(chan int, 1)
	}
	if c.Daemons {
		c.Awaited = make(chan int, 1)
	}
	hidden, foreign, unadopted, awaited := c.Hidden, c.Foreign, c.Unadopted, c.Awaited
	done, stopFailed := make(chan struct{}), false
	var watching sync.WaitGroup
	warnAtOnce := func(pids <-chan int, warn func(Work, int)) {
		select {
		case pid := <-pids:
			warn(w, pid)
		case <-done:
		}
	}
	if !isJob {
		watching.Go(func() { warnAtOnce(hidden, p.warnOfHidden) })
		watching.Go(func() { warnAtOnce(unadopted, p.warnOfUnadopted) })
	}
	if c.Daemons {
		watching.Go(func() { warnAtOnce(awaited, Work.logDaemon) })
	}
	if !w.Mailed {
		watching.Go(func() { warnAtOnce(foreign, p.warnOfForeign) })
	}
	watching.Go(func() { stopFailed = p.watchProgress(w, c.Progress, done) })
	return func(exit guard.Exit) {
		close(done)
		watching.Wait()
		completed := isJob && w.Completed(exit)
		if len(hidden) > 0 && !completed {
			p.warnOfHidden(w, <-hidden)
		}
		if len(unadopted) > 0 && !completed {
			p.warnOfUnadopted(w, <-unadopted)
		}
		wouldMailSuccess := completed && w.Mailed
		if len(foreign) > 0 && !wouldMailSuccess {
			p.warnOfForeign(w, <-foreign)
		}
		if stopFailed {
			p.SetUnstopped(w.Election, "")
		}
		w.logEnd(c, exit, stopFailed, completed)
	}
}

// logEnd logs how the work was stopped, or warns that part of it may still be running.
func (w Work) logEnd(c *guard.Command, exit guard.Exit, stopFailed, completed bool) {
	log, logDaemon := w.Info, w.Warn
	if stopFailed {
		log = w.Warn // the failure was a warning, so the recovery must be too
	}
	if completed {
		logDaemon = w.Info
	}
	switch {
	case exit.Stop == guard.StopSucceeded && w.OnStopped != nil:
		w.OnStopped(exit, stopFailed)
	case exit.Stop == guard.StopSucceeded:
		log("stop-cmd", "the stop command has succeeded")
	case exit.Stop == guard.StopSkipped && w.Units != "":
		log("stop-cmd", "did not stop %s, because another member on this host is the leader", w.Units)
	case exit.Stop == guard.StopSkipped:
		log("stop-cmd", "skipped the stop command, because another member on this host is the leader")
	case stopFailed && c.Stop == nil:
		log("unstopped", "all processes of the command have ended")
	case exit.Daemon != 0 && w.Stop.Line == "":
		logDaemon("warning", "the command has left the daemon %d, which is still running; "+
			"keep it in the foreground, or add a --stop-cmd, or --stop-cmd none", exit.Daemon)
	case exit.Signal != 0 && w.Completed != nil && w.Stop.Client(c.Args...) != "": // only a job may start a container without a stop command
		w.Warn("warning", "a signal ended only the client %s; its work may still be running, because there is no --stop-cmd", w.Stop.Client(c.Args...))
	}
}

// logDaemon explains why a term continues although its command has exited.
func (w Work) logDaemon(pid int) {
	log := w.Info
	if w.QuietTask {
		log = w.Warn
	}
	log("daemon", "the command has left the daemon %d; the term lasts until the daemon exits, and the daemon is stopped if the term ends first; "+
		"to leave it running instead, use --stop-cmd none", pid)
}

// warnOfUnadopted warns that tenure cannot adopt orphaned processes. It stays silent if warnOfHidden has already warned, and vice versa,
// because the two problems have the same effect.
func (p *Process) warnOfUnadopted(w Work, _ int) {
	if !p.warnedOfHidden.Swap(true) {
		w.Warn("warning", "this system does not let tenure adopt orphans (PR_SET_CHILD_SUBREAPER), as under qemu-user, so a daemon or a "+
			"process in another session may still be running when the next leader starts; use a native build, or add a --stop-cmd, "+
			"or --stop-cmd none")
	}
}

// warnOfHidden warns that /proc hides the children of pid. The cause is a property of the host, so it warns only once, not for every shard
// and term.
func (p *Process) warnOfHidden(w Work, pid int) {
	if !p.warnedOfHidden.Swap(true) {
		w.Warn("warning", "/proc does not show the children of process %d, as with hidepid or ProtectProc=, so a child in another session "+
			"may still be running when the next leader starts; let tenure see all processes, or add a --stop-cmd, or --stop-cmd none", pid)
	}
}

// warnOfForeign warns that pid runs as another user and can't be killed. It warns once per job, or once in total for other work, because
// all terms and shards of a member run the same command.
func (p *Process) warnOfForeign(w Work, pid int) {
	job := ""
	if w.Completed != nil {
		job = w.Election
	}
	if _, warned := p.warnedOfForeign.LoadOrStore(job, true); !warned {
		w.Warn("warning", "process %d of the command runs as another user, so tenure may not kill it, and it may run alongside the next leader; "+
			"sudo passes on only TERM, and only to its own child; run tenure as that user or as root, or add a --stop-cmd that ends it, "+
			"or --stop-cmd none", pid)
	}
}

// watchProgress reports failures to stop the work until done is closed. It returns true if there were any.
func (p *Process) watchProgress(w Work, progress <-chan guard.Progress, done <-chan struct{}) bool {
	logged := map[string]time.Time{}
	for {
		select {
		case <-done:
			return len(logged) > 0
		case news := <-progress:
			if w.OnStopping != nil {
				w.OnStopping()
			}
			if news.Failure == "" {
				continue
			}
			p.SetUnstopped(w.Election, news.Failure)
			if time.Since(logged[news.Failure]) >= repeatWarning {
				logged[news.Failure] = time.Now()
				w.Warn("unstopped", "%s; the work may still be running, so this member will wait and retry", cli.Plain(news.String()))
			}
		}
	}
}
