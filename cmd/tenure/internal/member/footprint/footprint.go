// Package footprint returns free memory to the system while a process waits. By itself, Go keeps the memory of a busy moment for
// minutes.
package footprint

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// A process is idle if it allocates less than idleBelow bytes in lookEvery.
	lookEvery, idleBelow = time.Second, 1 << 20
	// worthwhile is how many bytes a process allocates between two collections of Keep. Go's own rule has the same minimum.
	worthwhile = 4 << 20
)

// Keep returns the free memory after each busy time, until ctx ends.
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
		if idle := now-before < idleBelow; idle && now-freedAt >= worthwhile {
			runtime.GC() // a sync.Pool keeps its values through one collection
			debug.FreeOSMemory()
			freedAt = now
		}
		before = now
	}
}
