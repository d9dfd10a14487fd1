//go:build unix

package run

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/store"
)

// This file implements --failback, which returns the leadership to a preferred member after that member has recovered. Once it has been
// healthy and next in the queue for the whole delay, the preferred member requests a transfer to itself.
//
// LeadOptions.PreemptAfter is not suitable. It counts from the start of the leader's term, so a host that has just come back would take
// over immediately. Also, the leader cannot see that a candidate has just died, or is failing its health check but is still within
// --health-grace.
//
// Past failbacks and transfers are read from the election's history. That way, restarting the member neither resets the backoff nor
// overrides an operator's transfer.

const (
	// If a failback leads to a term shorter than settledTerm, the delay before the next failback doubles, up to maxFailback. Such failbacks
	// are remembered for failbackMemory. A term that lasts for settledTerm resets the delay.
	settledTerm    = time.Hour
	maxFailback    = 24 * time.Hour
	failbackMemory = 7 * 24 * time.Hour
)

// failbackReason returns the reason to record for a failback. It identifies the member by priority, because a member's ID may change on
// every restart. The reason is parsed later, so it must not change.
func failbackReason(priority int) tenure.Reason {
	return tenure.Reason{By: history.FailbackBy, Why: fmt.Sprintf("it has the higher priority %d", priority)}
}

// claim is a snapshot of the conditions for a failback: this member is healthy, is next in the queue, and has a higher priority than the
// leader. The zero value means that the conditions do not hold. If they stopped holding between two reads, even briefly, the two snapshots
// differ.
type claim struct {
	leader   tenure.Leader
	enrolled store.Revision
	healthy  *time.Time
}

// failBack polls the conditions for a failback, and requests a transfer once they have held for the whole delay. It runs until ctx is done.
func (r *runner) failBack(ctx context.Context) {
	every := min(r.flags.failback, memberapi.MemberOf(r.member.Member).Heartbeat)
	var (
		held  claim
		since time.Time
		told  string
	)
	tell := func(format string, args ...any) {
		if text := fmt.Sprintf(format, args...); text != told {
			told = text
			r.Log.Info("failback", "%s", text)
		}
	}
	for pause := every; retry.Sleep(ctx, pause); {
		pause = every
		if now := r.readClaim(ctx); now != held {
			held, since = now, time.Now()
		}
		if held == (claim{}) {
			told = ""
			continue
		}
		terms, err := r.view.History(ctx)
		if err != nil {
			if ctx.Err() == nil {
				tell("cannot fail back, because the election's history cannot be read: %s", cli.Plain(cli.OneLine(err.Error())))
			}
			continue
		}
		leader := cli.Plain(held.leader.Member)
		delay, setbacks := failbackDelay(r.flags.failback, terms, r.member.ID(), r.flags.Priority, time.Now())
		left := delay - time.Since(since)
		if left > 0 {
			pause = min(every, left)
		}
		switch {
		case chosenByOperator(terms, held.leader):
			tell("%s was chosen by a transfer, so it keeps leading; to take over, run: %s", leader, name.Command("tenure transfer", r.election, "--to", r.member.ID()))
		case left <= 0:
			tell("this member asks %s to hand over", leader)
			if _, err := r.view.Transfer(ctx, held.leader.Token, r.member.ID(), failbackReason(r.flags.Priority)); err != nil && ctx.Err() == nil {
				r.Log.Warn("failback", "%s", cli.Plain(cli.OneLine(err.Error())))
			}
			held = claim{}
		case setbacks > 0:
			tell("will take over from %s in %v; earlier failbacks that did not last: %d", leader, delay, setbacks)
		default:
			tell("will take over from %s in %v", leader, delay)
		}
	}
}

// readClaim checks whether this member currently qualifies for a failback. It returns the zero claim if the store cannot be read.
func (r *runner) readClaim(ctx context.Context) claim {
	healthy := r.health.since.Load()
	if r.term.token.Load() != 0 || (r.flags.healthCmd != "" && healthy == nil) {
		return claim{}
	}
	s, err := r.view.Status(ctx) // errors are ignored; the member already logs store problems
	if err != nil || s.Leader == nil || s.Paused != nil || len(s.Candidates) < 2 {
		return claim{}
	}
	leader, next := s.Candidates[0], s.Candidates[1]
	isNext := next.Member == r.member.ID() && next.State == string(keyspace.Waiting)
	if !isNext || leader.Session != s.Leader.Session || leader.Priority >= next.Priority {
		return claim{}
	}
	return claim{leader: *s.Leader, enrolled: next.Since, healthy: healthy}
}

// chosenByOperator reports whether the leader got its term through an operator's transfer that named it, as opposed to a failback.
func chosenByOperator(terms []tenure.PastTerm, leader tenure.Leader) bool {
	i := slices.IndexFunc(terms, func(t tenure.PastTerm) bool { return t.Token == leader.Token })
	if i < 1 {
		return false
	}
	rest, named := strings.CutPrefix(terms[i-1].Cause, tenure.ErrTransferred.Error()+" to "+leader.Member)
	wholeID := rest == "" || rest[0] == ' ' || rest[0] == ':'
	return named && wholeID && !strings.HasPrefix(rest, keyspace.Order{By: history.FailbackBy}.String())
}

// failbackDelay returns how long a member must wait before a failback. It also returns how many recent failbacks to a member of the same
// priority were short-lived.
func failbackDelay(base time.Duration, terms []tenure.PastTerm, member string, priority int, now time.Time) (delay time.Duration, setbacks int) {
	mark := keyspace.Order(failbackReason(priority)).String()
	delay = base
	for i := len(terms) - 1; i > 0; i-- {
		t, byFailback := terms[i], strings.HasSuffix(terms[i-1].Cause, mark)
		settled := (byFailback || t.Member == member) && t.To.Sub(t.From) >= settledTerm
		forgotten := byFailback && now.Sub(terms[i-1].To) >= failbackMemory
		if settled || forgotten {
			break
		}
		if byFailback && history.EndingOf(t.Cause) != history.HandedOver {
			setbacks++
			delay = max(base, min(2*delay, maxFailback))
		}
	}
	return delay, setbacks
}
