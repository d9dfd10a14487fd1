package warn

import (
	"bytes"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"
	"weak"
)

// Panicked is the message of the line that has a panic's stack.
const Panicked = "recovered from a panic"

// maxPanicSites limits how many sites are remembered. While that many are within their window, the stacks of others are dropped.
const maxPanicSites = 1000

// A panicSite is a chain of calls that has panicked, and the logger that got its stack.
type panicSite struct {
	log   weak.Pointer[slog.Logger]
	calls string
}

// panicSites holds the time at which each site was logged. It is process-wide, because a program may create a new member for every call.
var panicSites = struct {
	sync.Mutex
	logged map[panicSite]time.Time
}{logged: map[panicSite]time.Time{}}

// Panic logs the stack of a recovered panic or of a runtime.Goexit. The error's text has no stack, because that text is stored.
//
// A broken health check panics at every heartbeat, and a broken job at every try. So a logger gets the same stack only once per window.
// A nil log means the default logger. Panic ignores a panic of the log's handler.
func Panic(log *slog.Logger, err error, stack []byte, args ...any) {
	defer func() { _ = recover() }()
	log = Logger(log)
	receiver := log
	if log == fallback {
		receiver = slog.Default()
	}
	if (panicSite{weak.Make(receiver), callsOf(stack)}).due() {
		log.Error(Panicked, slices.Concat(args, []any{"error", err, "stack", string(stack)})...)
	}
}

// due reports whether to log the site's stack now. If so, it starts a new window.
func (s panicSite) due() bool {
	panicSites.Lock()
	defer panicSites.Unlock()
	maps.DeleteFunc(panicSites.logged, func(s panicSite, at time.Time) bool { return time.Since(at) >= window || s.log.Value() == nil })
	if _, known := panicSites.logged[s]; known || len(panicSites.logged) >= maxPanicSites {
		return false
	}
	panicSites.logged[s] = time.Now()
	return true
}

// callsOf returns the files and lines of a stack. It leaves out goroutine IDs and arguments, which differ each time.
func callsOf(stack []byte) string {
	var calls []byte
	for line := range bytes.Lines(stack) {
		if line[0] == '\t' {
			position, _, _ := bytes.Cut(line, []byte(" +0x"))
			calls = append(calls, position...)
		}
	}
	return string(calls)
}
