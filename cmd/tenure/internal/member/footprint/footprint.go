// Package footprint keeps the memory of a process small while it waits.
//
// Go keeps the memory of a busy moment for minutes. And the start touches pages all over the program's file, because it initializes
// the libraries of all stores. Those pages count as resident, although the process never needs most of them again.
package footprint

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// GuardArg is the last argument of a guard that calls Shrink at its start.
const GuardArg = "small"

const (
	// A process is idle if it allocates less than idleBelow bytes in lookEvery.
	lookEvery, idleBelow = time.Second, 1 << 20
	// worthwhile is how many bytes a process allocates between two collections of Keep. Go's own rule has the same minimum.
	worthwhile = 4 << 20
)

// Shrink returns the free memory to the system, and unmaps the pages of the program that it has touched so far. These stay in the
// kernel's cache, so the next use of one costs a minor fault.
func Shrink() {
	free()
	unmapProgram()
}

func free() {
	runtime.GC() // a sync.Pool keeps its values through one collection
	debug.FreeOSMemory()
}

// Keep calls Shrink when the process is idle for the first time, and returns the free memory after each busy time, until ctx ends.
func Keep(ctx context.Context) {
	allocated := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	var before, freedAt uint64
	for {
		select {
		case <-time.After(lookEvery):
		case <-ctx.Done():
			return
		}
		metrics.Read(allocated)
		now := allocated[0].Value.Uint64()
		switch {
		case now-before >= idleBelow:
		case freedAt == 0:
			Shrink()
			freedAt = now
		case now-freedAt >= worthwhile:
			free()
			freedAt = now
		}
		before = now
	}
}
