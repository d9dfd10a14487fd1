//go:build unix

package member

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/cut"
	"github.com/tenure-go/tenure/internal/format/leasedkey"
	"github.com/tenure-go/tenure/internal/format/readiness"
	"github.com/tenure-go/tenure/internal/secrets/redact"
)

// maxNotReady is the maximum length of the stored reason, in bytes. A small store has little space, and needs it for the leader records.
const maxNotReady = 600

// Readiness tracks the reasons why a member that holds a lease is still not ready. /readyz and "tenure status" show them. Its methods never
// block, and are safe for concurrent use.
type Readiness struct {
	key leasedkey.Writer

	mu      sync.Mutex
	reasons map[string]string // keyed by topic
	report  readiness.Report
}

// Set sets the reason for a topic, or clears it if reason is empty, and reports whether it changed. Logging is left to the caller.
func (r *Readiness) Set(topic, reason string) (changed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.reasons[topic] == reason:
		return false
	case reason == "":
		delete(r.reasons, topic)
	case r.reasons == nil:
		r.reasons = map[string]string{topic: reason}
	default:
		r.reasons[topic] = reason
	}
	r.report.NotReady = cut.Ellipsis(redact.FailureHead(r.textLocked(""), maxNotReady), maxNotReady)
	r.key.Set(r.report)
	return true
}

// Besides reports whether any topic other than the given one keeps the member from being ready.
func (r *Readiness) Besides(topic string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.textLocked(topic) != ""
}

// SetProved records that this release of the user's program has passed its trial, that is, its work lasted in its first term.
func (r *Readiness) SetProved() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Proved = true
	r.key.Set(r.report)
}

// SetPassed records that --check-cmd has passed in the given term.
func (r *Readiness) SetPassed(term tenure.Token) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Passed = term
	r.key.Set(r.report)
}

// err returns an error that lists all reasons, or nil if there are none.
func (r *Readiness) err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if text := r.textLocked(""); text != "" {
		return errors.New(text)
	}
	return nil
}

// textLocked joins the reasons of all topics but the given one.
func (r *Readiness) textLocked(except string) string {
	var all []string
	for _, topic := range slices.Sorted(maps.Keys(r.reasons)) {
		if topic != except {
			all = append(all, r.reasons[topic])
		}
	}
	return strings.Join(all, "; ")
}
