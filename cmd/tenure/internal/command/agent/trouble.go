//go:build unix

package agent

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/memberlog"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/election/warn"
)

const (
	// A store outage, or a client that keeps resigning immediately, is reported at most once per remindAfter. A configuration problem is
	// reported at most once per remindOfSettingAfter.
	remindAfter, remindOfSettingAfter = time.Minute, time.Hour
	// quietAfterBack is the minimum time between reporting that the store is back and reporting the same problem again.
	quietAfterBack = 10 * time.Second
	// maxWarnings is the maximum number of distinct warnings sent per remindOfSettingAfter.
	maxWarnings = 16
	// manyJobs is the number of concurrent jobs at which store requests may time out simply from queuing behind each other.
	manyJobs = 8
)

// troubleLimiter rate-limits "trouble" events. The zero value is ready to use.
type troubleLimiter struct {
	codes    warn.Repeats
	warnings warn.Repeats // keyed by message rather than by code

	mu          sync.Mutex
	openTrouble string // "unreachable" or "refused" while that problem is unresolved; otherwise ""
}

// allow reports whether an event may be sent now and, if so, records it as sent.
func (t *troubleLimiter) allow(code, message string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if code == "warning" {
		return t.warnings.DueAmong(maxWarnings, message, remindOfSettingAfter)
	}
	if !t.codes.Due(code, remindAfter) {
		return false
	}
	if code == "unreachable" || code == "refused" {
		t.openTrouble = code
	}
	return true
}

// noteRecovery reports whether an answer from the store resolves the problem that was last reported, and clears that problem if so.
// Any answer resolves an outage. A refusal is resolved only by a new session, or by a successful write of the kind that was refused.
func (t *troubleLimiter) noteRecovery(answer warn.Answer) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.openTrouble == "" || t.openTrouble == "refused" && answer != warn.Written {
		return false
	}
	t.codes.Restart(t.openTrouble, quietAfterBack)
	t.openTrouble = ""
	return true
}

// trouble sends a "trouble" event for the client to log, unless the same one was sent recently.
func (c *client) trouble(code, message string) { c.sendTrouble(code, message, false) }

// sendTrouble is like trouble, but also sets Event.Ineffective.
func (c *client) sendTrouble(code, message string, ineffective bool) {
	message = clip(message)
	c.mu.Lock()
	due := !c.over() && c.troubles.allow(code, message)
	if due {
		c.sendLocked(Event{Ev: "trouble", Code: code, Message: message, Ineffective: ineffective})
	}
	c.mu.Unlock()
	mayIgnoreIt := !c.program.keepsAgent.Load() // a client that does not send "stay" may predate "trouble" events
	if due && c.sharesLog && mayIgnoreIt && code != "hasty" {
		c.log.Warn("trouble", "%s", message)
	}
}

// warn forwards a warning from a job or a shard group to the client.
func (c *client) warn(err error) {
	c.sendTrouble("warning", err.Error(), warn.IsIneffectiveOption(err))
}

func (c *client) refused(err error) {
	c.trouble("refused", "the store refuses the agent: "+err.Error())
}

// answered is called when a store request succeeds. If that ends a reported problem, it tells the client that the store is back.
func (c *client) answered(answer warn.Answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.over() && c.troubles.noteRecovery(answer) {
		c.sendLocked(Event{Ev: "trouble", Code: "back", Message: "the store answers again"})
	}
}

// trace returns a Trace that forwards the member's problems to the client as "trouble" events.
func (c *client) trace() *tenure.Trace {
	waits := memberlog.WatchWaits(func(text string) { c.trouble("warning", text) }) // outages are reported sooner, by Trouble below
	var renewRefused, noDeputy bool                                                 // no lock needed: callbacks never run concurrently
	var deadline time.Time
	var lastErr string
	return tenure.MultiTrace(waits, &tenure.Trace{
		Trouble: func(_, request string, err error) {
			noDeputy = noDeputy || request == warn.RequestFindDeputy
			switch err = fmt.Errorf("%s: %w", request, err); {
			case errclass.Of(err).NeedsPerson:
				renewRefused = request == string(protocol.MoveRenew)
				c.refused(err)
			case failover.DelayOf(err) != nil: // already reported by the WatchWaits trace above
			case isUnreachable(err):
				c.trouble("unreachable", c.whyUnanswered(err)+", and the agent tries again: "+err.Error())
			default:
				c.trouble("warning", err.Error())
			}
		},
		SessionStarted: func(tenure.SessionInfo) { c.answered(warn.Written) },
		SessionLost: func(tenure.SessionInfo, error) { // if the store hangs, the session expires before any request times out
			if !deadline.IsZero() && time.Until(deadline) <= 0 && warn.Frozen(deadline) == "" {
				c.trouble("unreachable", "the store did not answer the heartbeats in time, so the agent is rejoining"+lastErr)
			}
			deadline, lastErr = time.Time{}, ""
		},
		Round: func(r tenure.RoundInfo) {
			deadline = r.Until
			if r.Err == nil {
				lastErr = ""
			}
			switch {
			case warn.Expired(r.Err):
			case r.Err != nil:
				lastErr = "; last error: " + r.Err.Error()
			case renewRefused:
				c.answered(warn.Written)
			default: // a successful heartbeat does not prove that other writes are accepted
				c.answered(warn.Read)
			}
		},
		Peer: func(p tenure.PeerInfo) {
			if noDeputy && p.Deputy != "" {
				noDeputy = false
				c.trouble("warning", "the member has a deputy again")
			}
		},
	})
}

// whyUnanswered explains why a store request got no answer. When many jobs are running concurrently, a timeout does not prove that the
// store is at fault.
func (a *agent) whyUnanswered(err error) string {
	jobs := 0
	if errors.Is(err, context.DeadlineExceeded) {
		for _, c := range a.allClients() {
			if c.is(func(c *client) bool { return c.first != nil && c.first.Op == "once" && !c.over() }) {
				jobs++
			}
		}
	}
	if jobs < manyJobs {
		return "the store does not answer"
	}
	return fmt.Sprintf("%d jobs are using the store concurrently; a request was queued behind the others, or the store does not answer", jobs)
}

func isUnreachable(err error) bool {
	return stores.Away(err) || errors.Is(err, context.DeadlineExceeded)
}

// unanswered returns the failure for a "try", "once" or "leader" request that timed out waiting for the store. why is the last error, and
// may be nil.
func unanswered(within time.Duration, why error) *failure {
	if d := failover.DelayOf(why); d != nil {
		return &failure{"unreachable", d.Text("new work waits")}
	}
	text := fmt.Sprintf("the store has not answered within %v; check its URL and its server", within.Round(time.Millisecond))
	if why != nil {
		text += ": " + why.Error()
	}
	return &failure{"unreachable", text}
}

// awaitStoreFor is like awaitStore, but gives up after limit.
func (c *client) awaitStoreFor(ctx context.Context, limit time.Duration) error {
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := c.awaitStore(bounded)
	if !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	if why := c.openErr.Load(); why != nil {
		return unanswered(limit, *why)
	}
	return unanswered(limit, nil)
}
