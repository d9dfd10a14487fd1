package testenv

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"runtime/pprof"
	"time"
)

// WithoutLeaks returns the exit code of run, or 1 if run has left a goroutine behind.
func WithoutLeaks(run func() int) int {
	before := runtime.NumGoroutine()
	if code := run(); code != 0 || fuzzing() { // the fuzzer has goroutines that stay
		return code
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if Poll(ctx, func() (bool, error) { return runtime.NumGoroutine() <= before, nil }) != nil {
		fmt.Fprintln(os.Stderr, "goroutines were left behind:")
		_ = pprof.Lookup("goroutine").WriteTo(os.Stderr, 1) // the exit code tells, too
		return 1
	}
	return 0
}
