package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/election/joblease"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/staleleases"
	"github.com/tenure-go/tenure/store"
)

// In some stores, a lease expires only after a running process has watched it for a full TTL (see store.AwaitOverdue). If all members have
// crashed, nobody is watching, and a short-lived command would show them as alive. The functions in this file wait to confirm that members
// with overdue heartbeats are dead, and then repeat the read without them.

const (
	// listTimeout is how long a listing command waits to confirm that overdue members are dead. It exceeds the default TTLs.
	listTimeout = joblease.ProgramTTL + 5*time.Second
	// requestTimeout is the timeout for a single store request.
	requestTimeout = 10 * time.Second
	// quietWait is how long a command waits for overdue members before it tells the user about the delay.
	quietWait = time.Second
	// promptTTL is the longest member TTL that readPromptly is willing to wait out.
	promptTTL = tenure.DefaultTTL
)

// replicaNote is printed when the store is a database replica, where replication lag can make live members look dead.
const replicaNote = "the server is a replica; if it lags, live members are shown as dead: point --store at the primary to be sure"

var errSilentOnReplica = fmt.Errorf("%w: the server is a replica, and has seen no heartbeat from the leader for a TTL; "+
	"either the replica lags or the leader is dead: point --store at the primary", store.ErrUnavailable)

// livenessCheck configures how readWithoutDead confirms that a member is dead.
type livenessCheck struct {
	limit  time.Duration // maximum time to wait; zero means no limit
	prompt bool          // don't wait for members with long TTLs; see readPromptly
	strict bool          // fail rather than trust a database replica; see readProven
}

// readLiving calls the read function, and then checks for members with overdue heartbeats. If there are any, it repeats the read with a
// store that hides the dead members. Confirming that a member is dead takes up to one TTL, but readLiving gives up after limit.
func readLiving(cmd *cobra.Command, st store.Store, limit time.Duration, read func(store.Store) error) error {
	return readWithoutDead(cmd, st, livenessCheck{limit: limit}, read)
}

// readProven is like readLiving, for results that scripts act on. It has no time limit, and it fails if a heartbeat is overdue on a
// database replica, which may just be lagging.
func readProven(cmd *cobra.Command, st store.Store, read func(store.Store) error) error {
	return readWithoutDead(cmd, st, livenessCheck{strict: true}, read)
}

// readPromptly is like readLiving, for commands that an operator needs in an emergency. It does not wait for an overdue member whose TTL
// exceeds promptTTL. Instead it shows the member as dead, with a warning that this is unconfirmed.
func readPromptly(cmd *cobra.Command, st store.Store, read func(store.Store) error) error {
	return readWithoutDead(cmd, st, livenessCheck{limit: listTimeout, prompt: true}, read)
}

func readWithoutDead(cmd *cobra.Command, st store.Store, want livenessCheck, read func(store.Store) error) error {
	// After losing data, a store fails reads with ErrWentBack until a special "hold" lease expires. So don't give up on that error: the
	// wait below covers that lease too.
	first := read(st)
	if first != nil && !errors.Is(first, store.ErrWentBack) {
		return first
	}
	ctx, cancel := cmd.Context(), func() {}
	if want.limit > 0 {
		ctx, cancel = context.WithTimeout(ctx, want.limit)
	}
	defer cancel()
	suspects := map[store.LeaseID]time.Duration{} // time since the last heartbeat, for each lease that we skip
	if want.prompt && first == nil {              // after ErrWentBack, skip nothing: reads fail until the hold expires
		ctx = staleleases.WithSkip(ctx, func(s staleleases.Suspect) bool {
			if s.TTL > promptTTL {
				suspects[s.ID] = s.Silent
			}
			return s.TTL > promptTTL
		})
	}
	replica := false
	ctx = staleleases.WithReader(ctx, staleleases.Reader{OnReplica: func() { replica = true }})
	said := make(chan struct{})
	timer := time.AfterFunc(quietWait, func() {
		defer close(said)
		cmd.PrintErrln("tenure: a member has sent no heartbeat for its TTL, or its clock is slow; waiting up to one TTL")
	})
	dead, err := store.AwaitOverdue(ctx, st)
	waited := !timer.Stop()
	if waited {
		<-said
	}
	switch {
	case errors.Is(err, store.ErrDenied): // the user may read entries but not heartbeats, so skip the check
	case err != nil && (ctx.Err() == nil || cmd.Context().Err() != nil):
		return err
	case err != nil:
		cmd.PrintErrf("tenure: gave up waiting after %v; the list may show dead members\n", want.limit)
	}
	if replica && want.strict {
		return errSilentOnReplica
	}
	if replica {
		cmd.PrintErrln("tenure: note:", replicaNote)
	}
	if len(suspects) > 0 {
		noteSuspects(cmd, st, suspects)
		dead = slices.AppendSeq(dead, maps.Keys(suspects))
	}
	if len(dead) == 0 && !waited {
		return first
	}
	return read(deadLeaseFilter{st, dead})
}

// noteSuspects warns about the members that the output shows as dead without confirmation.
func noteSuspects(cmd *cobra.Command, st store.Store, suspects map[store.LeaseID]time.Duration) {
	ctx, cancel := context.WithTimeout(cmd.Context(), cli.HintTime)
	defer cancel()
	l, _ := st.List(ctx, store.Prefix(keyspace.MembersPrefix)) // on error, print the note without names
	var names []string
	for _, e := range l.Entries {
		_, suspect := suspects[e.Lease]
		if m, err := keyspace.DecodeMember(e.Value); suspect && err == nil {
			names = append(names, cli.Plain(m.ID))
		}
	}
	silent := slices.Min(slices.Collect(maps.Values(suspects))).Round(time.Second)
	text := "tenure: %s has sent no heartbeat for %v, and is probably dead, unless the clocks differ; this output counts it as dead\n"
	if len(names) > 1 {
		text = "tenure: %s have sent no heartbeat for %v, and are probably dead, unless the clocks differ; this output counts them as dead\n"
	}
	cmd.PrintErrf(text, cmp.Or(firstNames(names), "a member"), silent)
}

// deadLeaseFilter is a store that hides the entries attached to dead leases, since a read-only user cannot revoke those leases. It also
// hides the driver's AwaitOverdue method, so store.AwaitOverdue returns immediately for it.
type deadLeaseFilter struct {
	store.Store
	dead []store.LeaseID
}

// List implements store.Store.
func (s deadLeaseFilter) List(ctx context.Context, q store.Query) (store.Listing, error) {
	l, err := s.Store.List(ctx, q)
	l.Entries = slices.DeleteFunc(l.Entries, func(e store.Entry) bool { return slices.Contains(s.dead, e.Lease) })
	return l, err
}
