package memberapi

import (
	"context"
	"runtime/debug"
	"sync"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Join holds the private settings of tenure.Join. They are passed in a context, because About applies to every member in a process.
type Join struct {
	About keyspace.About
	// ForJobs marks a member that runs jobs. Draining its host does not drain such a member, because that would abort its runs. Package
	// once handles host drains itself.
	ForJobs bool
	// Relay, if not nil, is used to run each of the member's callbacks. The package "once" calls the same Trace as the member, and uses
	// Relay to keep those calls from overlapping.
	Relay func(f func())
	// Guarded means that the work runs in child processes, whose guard times their stop and reports those that don't stop.
	Guarded bool
	// Ahead is read in the same round trip as the first grant. A campaign that follows within a heartbeat interval needs no read of its own
	// if Ahead covers protocol.LookQuery.
	Ahead store.Query
	// GotAhead, if not nil, gets that read before Join returns. It is not called if the read has failed, or if joining has outdated it.
	GotAhead func(Read)
}

type joinKey struct{}

// ForCommand returns the context with which the tenure command joins all its members. They publish the given description of themselves.
func ForCommand(ctx context.Context, about keyspace.About, guarded bool) context.Context {
	return context.WithValue(ctx, joinKey{}, Join{About: about, Guarded: guarded})
}

// ForJobs returns the context to pass to tenure.Join for a member that runs jobs.
func ForJobs(ctx context.Context, relay func(func())) context.Context {
	j := JoinIn(ctx)
	j.ForJobs, j.Relay = true, relay
	return context.WithValue(ctx, joinKey{}, j)
}

// JoinIn returns the settings of a member that joins with ctx.
func JoinIn(ctx context.Context) Join {
	if j, ok := ctx.Value(joinKey{}).(Join); ok {
		return j
	}
	return Join{About: keyspace.About{Version: libraryVersion()}}
}

// libraryVersion returns the version of the Tenure module that this program was built with. It is empty if the module has a replace
// directive.
var libraryVersion = sync.OnceValue(func() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, module := range info.Deps {
			if module.Path == "github.com/tenure-go/tenure" && module.Replace == nil && module.Version != "(devel)" {
				return module.Version
			}
		}
	}
	return ""
})
