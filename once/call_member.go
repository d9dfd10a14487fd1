package once

import (
	"cmp"
	"context"
	"os"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/joblease"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/store"
)

// withDefaultLease fills in the default TTL and heartbeat for jobs, unless member has a TTL.
func withDefaultLease(member tenure.Options, st store.Store) tenure.Options {
	if member.TTL != 0 {
		return member
	}
	member.TTL = max(joblease.ProgramTTL, st.Capabilities().MinTTL)
	if member.Heartbeat == 0 {
		member.Heartbeat = joblease.DefaultHeartbeat(member) // Join reports invalid options
	}
	return member
}

// identity validates the host name and the member ID, and fills in defaults for empty ones.
func identity(host, member string) (string, string, error) {
	if host == "" {
		host, _ = os.Hostname()
		if name.Check("host", host, tenure.MaxName) != nil {
			host = "host" // the same fallback as in tenure.NewID
		}
	}
	if member == "" {
		member = tenure.NewID()
	}
	if err := cmp.Or(name.Check("host", host, tenure.MaxName), name.Check("member id", member, tenure.MaxName)); err != nil {
		return "", "", invalid("%w", err)
	}
	return host, member, nil
}

// join calls tenure.Join, and retries while the store is unavailable.
func join(ctx context.Context, st store.Store, opts tenure.Options, t *trouble) (m *tenure.Member, err error) {
	err = store.Await(ctx, func(ctx context.Context) (err error) {
		m, err = tenure.Join(memberapi.ForJobs(ctx, t.sessionless.Relay), st, opts)
		return err
	}, t.failed)
	if err == nil {
		t.answered()
	}
	return m, err
}

// longestStart is how long a campaign may hold a slot in the campaign semaphore when the store is fast. The limit keeps a stuck campaign
// from blocking other jobs.
const longestStart = time.Second

// holdSlot releases an acquired slot after limit or when release is called, whichever comes first.
func holdSlot(slots <-chan struct{}, limit time.Duration) (release func()) {
	free := sync.OnceFunc(func() { <-slots })
	timer := time.AfterFunc(limit, free)
	return func() {
		timer.Stop()
		free()
	}
}
