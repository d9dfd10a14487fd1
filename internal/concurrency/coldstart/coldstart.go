// Package coldstart decides whether a refusal may come from a server that is still starting.
//
// Some servers answer before they have loaded their users and roles. Kubernetes then returns 403 to everybody, and Consul says "ACL not
// found". These answers look exactly like a wrong setting, which must fail immediately. What tells them apart is the attempt before: a
// starting server was unreachable a moment ago, or has kept the connection waiting.
//
// Only the answers that a driver has marked as a [RefusalError] are retried. The other stores say that they are starting, which is an
// outage. And repeating a wrong password could lock an account of a database for all its clients.
package coldstart

import (
	"errors"
	"time"
)

const (
	// Time is how long a server may refuse requests after it has started.
	Time = 10 * time.Second
	// slow is the duration from which an attempt may have waited for a server that had opened its port but did not serve yet.
	slow = time.Second
)

// RefusalError wraps an error that the server also gives to correct requests while it starts.
type RefusalError struct{ Err error }

func (r RefusalError) Error() string { return r.Err.Error() }
func (r RefusalError) Unwrap() error { return r.Err }

// Grace follows the attempts of one wait for a server. The zero value is ready for use. It is not safe for concurrent use.
type Grace struct {
	outage, delayed bool
	refusedAt       time.Time     // when the last attempt ended, if it was refused
	spent           time.Duration // total time from each refusal to the end of the next attempt
}

// Outage records an attempt that got no answer. It does not renew the grace period, because refusals and outages in turn would then
// cause an endless wait.
func (g *Grace) Outage() {
	g.charge()
	g.outage = true
}

// Excuses records that the attempt that started at began has just failed with err, and reports whether to try again. That is so for a
// [RefusalError] after an outage or a slow attempt, until the server has refused for a total of [Time].
func (g *Grace) Excuses(err error, began time.Time) bool {
	if _, ok := errors.AsType[RefusalError](err); !ok {
		return false
	}
	g.charge()
	g.refusedAt = time.Now()
	g.delayed = g.delayed || time.Since(began) >= slow
	return (g.outage || g.delayed) && g.spent < Time
}

func (g *Grace) charge() {
	if !g.refusedAt.IsZero() {
		g.spent += time.Since(g.refusedAt)
	}
	g.refusedAt = time.Time{}
}
