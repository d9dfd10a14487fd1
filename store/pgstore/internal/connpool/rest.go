package connpool

import "time"

const (
	quickAnswer  = 50 * time.Millisecond
	quickAnswers = 10               // in a row: reads are often quick between slow writes
	restSilence  = 20 * time.Second // an overloaded server answers sooner
)

// rest spares a server all logins after a stall. Writes wait for one lock, whose holder shares the processor with each login. So logins
// make working connections look silent, which causes further logins.
//
// A rest begins when a statement is answered late while a login hangs, too. It ends when answers are quick again, or after loginMemory.
// It does not apply to a store that has no connection, or whose connections have been silent half again as long as the slowest
// answer, or for restSilence.
type rest struct {
	until   time.Time
	quick   int           // answers since the last slow one
	slowest time.Duration // answer of this rest
}

// answered takes the time of a statement, and the age of the oldest login.
func (r *rest) answered(took, login time.Duration) {
	if time.Now().After(r.until) {
		r.slowest = 0
	}
	r.slowest = max(r.slowest, took)
	r.quick++
	if took >= quickAnswer {
		r.quick = 0
	}
	switch {
	case min(took, login) > QueueTimeout:
		r.until = time.Now().Add(loginMemory)
	case r.quick >= quickAnswers:
		r.until = time.Time{}
	}
}

// holds reports whether a call must wait for the connections of g.
func (r *rest) holds(g *generation) bool {
	return time.Now().Before(r.until) && g.busy > 0 && time.Since(g.quiet) < min(r.slowest*3/2, restSilence)
}
