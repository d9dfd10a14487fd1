package unit

import (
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
	restarts map[string]int
}

// ending returns why the term must end, or nil. A unit with a job is being restarted or stopped, so its end is not certain yet.
func (w *watcher) ending(s set) error {
	if w.ran == nil {
		w.ran, w.restarts = map[string]bool{}, map[string]int{}
	}
	for _, u := range s.units {
		id := u.id()
		restarted := w.ran[id] && u.number("NRestarts") > w.restarts[id]
		w.restarts[id] = u.number("NRestarts")
		w.ran[id] = w.ran[id] || u.active()
		switch {
		case s.periodic(u):
		case restarted || strings.HasPrefix(u.get("SubState"), "auto-restart"):
			return fmt.Errorf("%s has ended, and systemd would restart it", id)
		case u.hasJob():
		case u.failed():
			return fmt.Errorf("%s has failed with the result %s", id, u.get("Result"))
		case w.ran[id] && u.idle() && !slices.ContainsFunc(s.triggersOf(u), unit.listens):
			return fmt.Errorf("%s %w", id, errStopped)
		}
	}
	return nil
}

// periodic reports whether a timer or a path starts u. Its end or failure concerns one run, and not the term.
func (s set) periodic(u unit) bool {
	return !u.named && slices.ContainsFunc(s.triggersOf(u), func(t unit) bool { return t.kind() == "timer" || t.kind() == "path" })
}

// listens reports whether u starts its unit on demand.
func (u unit) listens() bool { return u.active() && (u.kind() == "socket" || u.kind() == "automount") }
