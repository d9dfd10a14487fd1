package memberlog

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/store"
)

// relapseAfter is the minimum time between two resets of the duplicate-error filter. The filter is reset on recovery, so that the next
// failure is logged. The limit keeps a flapping store from flooding the log.
const relapseAfter = 10 * time.Second

// level is the log level at which a failure was reported. The recovery is logged at the same level.
type level int

const (
	unlogged level = iota
	asInfo
	asWarning
)

func (l Log) at(level level, event, format string, args ...any) {
	switch level {
	case unlogged:
	case asInfo:
		l.Info(event, format, args...)
	case asWarning:
		l.Warn(event, format, args...)
	}
}

// Troubles logs a member's failures and its recovery from them, suppressing duplicates. It is safe for concurrent use, because a job
// reports its polls from a different goroutine than the member's callbacks.
type Troubles struct {
	log Log

	mu       sync.Mutex
	failed   func(error) // logs a failed store request, unless it is a recent duplicate
	streak   warn.Streak
	told     level // highest level logged in this streak of failures
	relapses warn.Repeats
	other    func(error) // logs other errors, unless they are recent duplicates
	noDeputy func(error) // non-nil after a warning that no peer (deputy) watches this member
	deputy   string
	answered time.Time     // time of the last successful heartbeat
	took     time.Duration // latency of that heartbeat
	lastErr  error         // why the last heartbeat failed; nil if it succeeded
	until    time.Time     // the session's deadline as of the last heartbeat
	lost     time.Time     // when the session was lost; zero while there is a session
}

// Troubles returns a new Troubles that writes to l.
func (l Log) Troubles() *Troubles {
	t := &Troubles{log: l}
	t.failed = stores.OnNews(t.tell)
	t.other = stores.OnNews(func(err error) { l.at(l.levelOf(err), "trouble", "%v", err) })
	return t
}

// Trace returns the trace that feeds t.
func (t *Troubles) Trace() *tenure.Trace {
	began := func(text string, _ error) { t.log.Warn("outage", "%s", text) }
	ended := func(text string) {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.streak.Forget()
		t.told = asWarning
		t.end("outage", text)
	}
	wait := func(text string) { t.log.Warn("wait", "%s", text) }
	return tenure.MultiTrace(watch(began, ended, wait), &tenure.Trace{
		Trouble: func(_, request string, err error) { t.trouble(request, err) },
		Round: func(r tenure.RoundInfo) {
			t.noteRound(r)
			if r.Err == nil {
				t.Answered(warn.Written)
			}
		},
		Ended:          func(_ tenure.TermInfo, cause error) { t.termEnded(cause) },
		SessionLost:    func(_ tenure.SessionInfo, cause error) { t.sessionLost(cause) },
		SessionStarted: func(tenure.SessionInfo) { t.sessionStarted() },
		Peer:           t.peer,
	})
}

func (t *Troubles) trouble(request string, err error) {
	if failover.DelayOf(err) != nil { // logged by watch, as a wait after a failover
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch request {
	case warn.RequestFindDeputy:
		if t.noDeputy == nil {
			t.noDeputy = stores.OnNews(func(err error) {
				t.log.Warn("warning", "no deputy, so a failed host is replaced only after the TTL: %v", err)
			})
		}
		t.noDeputy(err)
	case warn.RequestKeepOrder, warn.RequestCheckSettings:
		t.log.Warn("warning", "%v", err)
	case warn.RequestDropHistory:
		if errors.Is(err, tenure.ErrClosed) {
			err = errors.New("the store did not confirm them before the member ended")
		}
		t.other(fmt.Errorf("the history may lack this member's last terms: %w", err))
	case warn.RequestRevoke: // not retried
		t.other(fmt.Errorf("%s: %w", request, err))
	case warn.RequestHealthCheck, warn.RequestCallback, warn.RequestAskPolicy, warn.RequestLockFile: // not store requests
		t.other(fmt.Errorf("%s: %w; trying again", request, err))
	case warn.RequestOpenStore: // the error names the store
		t.streak.Fail(request)
		t.failed(notOpenError{fmt.Errorf("%w; waiting for it", err)})
	default:
		t.streak.Fail(request)
		t.failed(fmt.Errorf("%s: %w; trying again", request, err))
	}
}

// tell logs a failed store request and remembers its level for the recovery message. t.mu must be held.
func (t *Troubles) tell(err error) {
	level := t.log.levelOf(err)
	t.told = max(t.told, level)
	t.log.at(level, "trouble", "%v", err)
}

func (l Log) levelOf(err error) level {
	if errclass.Of(err).NeedsPerson || l.Unattended && unreachable(err) {
		return asWarning
	}
	return asInfo
}

// Answered records a successful store request, and logs the recovery if that ends a streak of failures. Trace calls it for heartbeats.
func (t *Troubles) Answered(a warn.Answer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch lasted, over := t.streak.Answer(a); {
	case over && lasted > 0:
		t.end("recovered", fmt.Sprintf("requests to the store succeed again after %v", lasted))
	case over:
		t.end("recovered", "requests to the store succeed again")
	}
}

// end logs the recovery from a streak of failures. t.mu must be held.
func (t *Troubles) end(event, text string) {
	t.log.at(t.told, event, "%s", text)
	if t.told != unlogged && t.relapses.Due("", relapseAfter) {
		t.failed = stores.OnNews(t.tell)
	}
	t.told = unlogged
}

func (t *Troubles) sessionLevel() level {
	if t.log.WarnOfSessions {
		return asWarning
	}
	return asInfo
}

func (t *Troubles) noteRound(r tenure.RoundInfo) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.until = r.Until
	if r.Err == nil {
		t.answered, t.took = time.Now(), r.Took
	}
	if !warn.Expired(r.Err) { // the end of the session also fails a heartbeat in flight
		t.lastErr = r.Err
	}
}

// termEnded logs the store's last error if a term was lost while its session continues. The duplicate filter may have hidden that error.
func (t *Troubles) termEnded(cause error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if errors.Is(cause, tenure.ErrUnproven) && t.lastErr != nil {
		t.log.at(t.sessionLevel(), "trouble", "the store has not confirmed a term in time; last error: %v", t.lastErr)
		t.lastErr = nil // one line is enough for all terms that end together
	}
}

func (t *Troubles) sessionLost(cause error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lost = time.Now()
	switch why := warn.Frozen(t.until); {
	case why != "":
		t.lost, cause = t.until, fmt.Errorf("%w; %s", cause, why)
	case !t.until.IsZero() && !t.lost.Before(t.until):
		cause = fmt.Errorf("%w; the store has answered no heartbeat for %v", cause, warn.Rounded(t.lost.Sub(t.answered)))
		if t.took >= time.Second { // latency matters: the deadline counts from when the request was sent
			cause = fmt.Errorf("%w, and the last one took %v", cause, warn.Rounded(t.took))
		}
	}
	var last string
	if t.lastErr != nil {
		last = fmt.Sprintf("; last error: %v", t.lastErr)
	}
	t.log.at(t.sessionLevel(), "session", "%v; joining again%s", cause, last)
}

func (t *Troubles) sessionStarted() {
	t.Answered(warn.Written)
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.lost.IsZero() {
		t.log.at(t.sessionLevel(), "recovered", "has joined again after %v without a session", warn.Rounded(time.Since(t.lost)))
	}
	t.lost, t.until = time.Time{}, time.Time{}
	t.answered, t.took, t.lastErr = time.Now(), 0, nil
}

func (t *Troubles) peer(p tenure.PeerInfo) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p.Deputy != t.deputy && p.Deputy != "" && t.noDeputy != nil {
		t.noDeputy = nil
		t.log.Warn("recovered", "has a deputy again: %s", cli.Plain(p.Deputy))
	}
	t.deputy = p.Deputy
}

// Attention returns a trace that logs when the store's warning (see store.Warning) clears, and when that warning comes back.
func (l Log) Attention(st store.Store) *tenure.Trace {
	var attention warn.StoreWarning
	attention.Note(store.Warning(st))
	return &tenure.Trace{Round: func(r tenure.RoundInfo) {
		if r.Err != nil {
			return
		}
		text := store.Warning(st)
		switch ended, back := attention.Note(text); {
		case ended:
			l.Warn("recovered", "the warning of the store no longer applies")
		case back:
			l.Warn("warning", "%s", cli.Plain(text))
		}
	}}
}

// unreachable reports whether err means that the store does not answer.
func unreachable(err error) bool {
	_, closed := errors.AsType[notOpenError](err)
	return closed || stores.Away(err) || errors.Is(err, context.DeadlineExceeded)
}

// notOpenError wraps an error from opening the store.
type notOpenError struct{ error }

func (e notOpenError) Unwrap() error { return e.error }
