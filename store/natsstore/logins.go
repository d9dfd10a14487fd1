package natsstore

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/store"
)

// logins decides from the dials of an open store whether the servers refuse it. The last error of the client cannot tell that: it is
// that of one server, and a closed client tries no more.
//
// The verdict needs a refusal by each given server, with no other result between them. It holds for requestTime. Requests then wait
// for a connection again, which makes the link dial.
type logins struct {
	mu       sync.Mutex
	refusing []string // since the last verdict
	verdict  error
	until    time.Time
}

// note takes the result of a dial.
func (l *logins) note(given []string, server string, err error) {
	if err != nil && !slices.Contains(given, server) { // an announced address may be out of reach, or not in the certificate
		return
	}
	if errors.Is(err, store.ErrInvalid) { // a file may only be half-written, so callers must try again
		err = fmt.Errorf("%w: %s", store.ErrDenied, err.Error())
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !errors.Is(err, store.ErrDenied) {
		l.refusing, l.verdict = nil, nil
		return
	}
	if !slices.Contains(l.refusing, server) {
		l.refusing = append(l.refusing, server)
	}
	if !slices.ContainsFunc(given, func(other string) bool { return !slices.Contains(l.refusing, other) }) {
		l.refusing, l.verdict, l.until = nil, err, time.Now().Add(requestTime)
	}
}

// refusal returns the verdict, or nil.
func (l *logins) refusal() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Now().After(l.until) {
		return nil
	}
	return l.verdict
}
