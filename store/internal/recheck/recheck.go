// Package recheck periodically repeats a driver's check of its server's settings. Checking once is not enough: operators change settings
// while members run, and after a failover the new server may be configured differently.
//
// Members ask for the store's warning after each heartbeat. If the last result (the "verdict") is old, that call starts a check in the
// background, and a later call returns its result. So no heartbeat waits for a check, and a store without members runs no checks.
//
//	fresh    -> old       after Interval, or by Expire
//	old      -> checking  Warning
//	checking -> fresh     the check ended; if it failed, the last verdict stays, and the next check comes sooner
//	any      -> closed    Close, which waits for the check
package recheck

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
)

const (
	// Interval is how long a verdict is used before the settings are checked again.
	Interval = time.Minute
	// timeout limits a check. It is also the delay before a failed check is retried.
	timeout = 10 * time.Second
)

// Verdict is what a driver concludes from the settings of its server.
type Verdict struct {
	// Risk names a setting that can give two leaders unnoticed, with its remedy. "tenure verify" says AT RISK, and members refuse the server
	// unless the user has accepted the risk.
	Risk      string
	Warning   string // a mere cost; see store.Warning
	Forgetful bool   // see store.Capabilities
}

// RiskError is the error that [Settings.Refusal] returns.
type RiskError = failover.RiskError

// Settings holds the latest verdict. The zero value has an empty verdict, and checks nothing.
type Settings struct {
	// Accepted is true if a risk is no reason for a refusal: the URL has accept=data-loss, or the store is only read. Set it before Start.
	Accepted bool

	running sync.WaitGroup

	mu      sync.Mutex
	check   func(context.Context) (Verdict, error) // nil before Start and after Close
	verdict Verdict
	due     time.Time
	expired bool               // Expire was called since the last check began
	cancel  context.CancelFunc // cancels the running check; nil if there is none
}

// Start sets the result of the check that ran when the store was opened, and the function that later checks will call.
func (s *Settings) Start(first Verdict, check func(context.Context) (Verdict, error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.verdict, s.check, s.due, s.expired = first, check, time.Now().Add(Interval), false
}

// Risk returns the latest verdict's risk, even if it is accepted. A nil Settings has none.
func (s *Settings) Risk() string {
	if s == nil {
		return ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.verdict.Risk
}

// Refusal returns the error with which a driver refuses to open its store, or nil. Call it after Start.
func (s *Settings) Refusal() error {
	if risk := s.Risk(); risk != "" && !s.Accepted {
		return &failover.RiskError{Risk: risk}
	}
	return nil
}

// Expire makes the next call of Warning check again. A driver calls it when a reply suggests that the settings have changed.
func (s *Settings) Expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expired = true
}

// Forgetful reports whether the latest check found that a failover can lose acknowledged commits.
func (s *Settings) Forgetful() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.verdict.Forgetful
}

// Warning returns the latest verdict's warning, and starts a background check if the verdict is old. The warning includes a risk that
// keeps new terms from beginning, so that operators hear of it before the next election.
func (s *Settings) Warning() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if check := s.check; check != nil && s.cancel == nil && (s.expired || !time.Now().Before(s.due)) {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		s.cancel, s.expired = cancel, false
		s.running.Go(func() {
			defer cancel()
			s.finish(check(ctx))
		})
	}
	if s.verdict.Risk != "" && !s.Accepted {
		return Join("no new term can begin: "+s.verdict.Risk, s.verdict.Warning)
	}
	return s.verdict.Warning
}

func (s *Settings) finish(v Verdict, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cancel, s.due = nil, time.Now().Add(timeout)
	if err == nil {
		s.verdict, s.due = v, time.Now().Add(Interval)
	}
}

// Close cancels any running check, waits for it, and prevents new ones.
func (s *Settings) Close() {
	s.mu.Lock()
	s.check = nil
	if s.cancel != nil {
		s.cancel()
	}
	s.mu.Unlock()
	s.running.Wait()
}

// Join joins the non-empty warnings with semicolons.
func Join(warnings ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(warnings), func(w string) bool { return w == "" }), "; ")
}
