package memberapi

import (
	"context"
	"runtime/debug"
	"sync"

	"github.com/tenure-go/tenure/internal/keyspace"
)

type aboutKey struct{}

// WithAbout returns the context for the Join of a member that the command runs.
func WithAbout(ctx context.Context, about keyspace.About) context.Context {
	return context.WithValue(ctx, aboutKey{}, about)
}

// AboutIn returns the description of a member that joins with ctx.
func AboutIn(ctx context.Context) keyspace.About {
	if about, ok := ctx.Value(aboutKey{}).(keyspace.About); ok {
		return about
	}
	return keyspace.About{Version: libraryVersion()}
}

// libraryVersion returns the version of Tenure that this program requires. It is empty if the program has replaced the module.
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
