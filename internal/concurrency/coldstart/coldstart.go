// Package coldstart decides whether a refusal may come from a server that is still starting.
//
// Some servers answer before they have loaded their users and roles. Kubernetes then returns 403 to everybody, and Consul says "ACL not
// found". These answers look exactly like a wrong setting, which must fail immediately. What tells them apart is the attempt before: a
// starting server was unreachable a moment ago, or has kept the connection waiting.
package coldstart

import "time"

const (
	// Time is how long a server may refuse requests after it has started.
	Time = 10 * time.Second
	// slow is the duration from which an attempt may have waited for a server that had opened its port but did not serve yet.
	slow = time.Second
)

// Grace follows the attempts of one wait for a server. The zero value is ready for use. It is not safe for concurrent use.
type Grace struct {
	outage, delayed bool
	refusedAt       time.Time     // when the last attempt ended, if it was refused
	spent           time.Duration // total time from each refusal to the end of the next attempt
}

// Outage records an attempt that got no answer. It does not renew the grace period, because some servers answer a wrong password with
// refusals and outages in turn, as PgBouncer does.
func (g *Grace) Outage() {
	g.charge()
	g.outage = true
}

// SawOutage reports whether Outage has been called.
func (g *Grace) SawOutage() bool { return g.outage }

// Excuses records that the attempt that started at began has just been refused, and reports whether to try again. That is so after an
// outage or a slow attempt, until the server has refused for a total of [Time].
func (g *Grace) Excuses(began time.Time) bool {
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
