package unit

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// errStopped is the end of a unit that has not failed, such as after "systemctl stop".
var errStopped = errors.New("has stopped")

// watcher notices the end of a unit. The zero value works.
type watcher struct {
	ran      map[string]bool
	empty    map[string]bool // the daemons that had no process at the last look
	restarts map[string]int
}

// ending returns why the set no longer works, or nil. A unit with a job is being restarted or stopped, so its end is not certain yet.
func (w *watcher) ending(s set) error {
	if w.ran == nil {
		w.ran, w.empty, w.restarts = map[string]bool{}, map[string]bool{}, map[string]int{}
	}
	var first error
	for _, u := range s.units {
		first = cmp.Or(first, w.endingOf(s, u))
	}
	return first
}

func (w *watcher) endingOf(s set, u unit) error {
	id := u.id()
	restarted := w.ran[id] && u.number("NRestarts") > w.restarts[id]
	wasEmpty := w.empty[id]
	w.restarts[id] = u.number("NRestarts")
	w.ran[id] = w.ran[id] || u.active()
	w.empty[id] = u.daemon && u.active() && !u.hasJob() && !u.hasProcesses()
	switch {
	case s.periodic(u), s.bystander(u):
	case (restarted || strings.HasPrefix(u.get("SubState"), "auto-restart")) && (!u.bound || u.runsContainer()):
		return fmt.Errorf("%s has ended, and systemd restarts it", id)
	case u.hasJob():
	case u.failed():
		return fmt.Errorf("%s has failed with the result %s", id, u.get("Result"))
	case u.bound: // it may end by design, like a container that prepares its pod
	case wasEmpty && w.empty[id]: // one look may fall into a restart that bypasses systemd
		return fmt.Errorf("all processes of %s have ended", id)
	case w.ran[id] && u.idle() && !slices.ContainsFunc(s.triggersOf(u), unit.listens):
		return fmt.Errorf("%s %w", id, errStopped)
	}
	return nil
}

// periodic reports whether a timer or a path starts u. Its end or failure concerns one run, and not the term.
func (s set) periodic(u unit) bool {
	return !u.named && slices.ContainsFunc(s.triggersOf(u), func(t unit) bool { return t.kind() == "timer" || t.kind() == "path" })
}

// listens reports whether u starts its unit on demand.
func (u unit) listens() bool { return u.active() && (u.kind() == "socket" || u.kind() == "automount") }
