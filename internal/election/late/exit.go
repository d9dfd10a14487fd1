package late

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"reflect"
	"runtime"
	"slices"
	"time"
)

// Call identifies a running function of the user, for the last log line.
type Call struct {
	function  any
	goroutine []byte // how the goroutine's stack trace begins, such as "goroutine 7 ["; nil if it is unknown
}

// Calling returns the Call of a function that is about to run on this goroutine.
func Calling(function any) *Call {
	header := make([]byte, 32)
	header = header[:runtime.Stack(header, false)]
	return &Call{function, header[:bytes.IndexByte(header, '[')+1]}
}

// Elsewhere returns the Call of work that runs on goroutines of the user's choice.
func Elsewhere() *Call { return &Call{} }

// stackTime is a generous estimate of how long runtime.Stack needs for each goroutine. It stops the whole process meanwhile, and so delays
// the exit.
const stackTime = 20 * time.Microsecond

// attributes returns the function's name, and its stack if that can be found within limit.
func (c *Call) attributes(limit time.Duration) []any {
	if c.function == nil {
		return nil
	}
	args := []any{"function", runtime.FuncForPC(reflect.ValueOf(c.function).Pointer()).Name()}
	if n := runtime.NumGoroutine(); time.Duration(n)*stackTime < limit {
		all := make([]byte, 1<<20+n<<12)
		for stack := range bytes.SplitSeq(all[:runtime.Stack(all, true)], []byte("\n\n")) {
			if bytes.HasPrefix(stack, c.goroutine) {
				return append(args, "stack", string(stack))
			}
		}
	}
	return args
}

// exitIfRunning exits the process if a function of the user still runs. First it calls vacate, unless that is nil, and logs the reason.
func (w Work) exitIfRunning(level slog.Level, why string, vacate func(string)) {
	call := w.Running()
	if call == nil {
		return
	}
	if vacate != nil {
		vacate(why)
	}
	Within(w.poll(), func(ctx context.Context) {
		args := slices.Concat(w.Args, []any{"member", w.Member, "cause", w.Term.Cause(), "reason", why})
		logger := w.Logger
		if !w.Asked {
			args = append(args, "remedy", "make the function return when its context ends, or fence all its writes and set the option NeverExit")
			if !logger.Enabled(ctx, level) { // an exit that nobody has asked for must not be silent
				logger = slog.New(slog.NewTextHandler(os.Stderr, nil))
			}
		}
		logger.Log(ctx, level, "the process exits, because its work is still running after its term ended", append(args, call.attributes(w.poll())...)...)
	})
	os.Exit(1)
}

// Within runs f and waits for at most limit, even if f ignores its context. The goroutine may leak, and a panic is dropped, so call Within
// only if the process is about to exit.
func Within(limit time.Duration, f func(context.Context)) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	go func() {
		defer cancel()
		defer func() { _ = recover() }()
		f(ctx)
	}()
	<-ctx.Done()
}
