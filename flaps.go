package tenure

import (
	"math/rand/v2"
	"time"
)

// The numbers of Options.FlapLimit.
const (
	flapWindow = 5 * time.Minute
	flapMin    = time.Second // how long to back off, doubled each further time
	flapMax    = time.Minute
)

// flaps records when a member's recent terms of one election were lost or have failed. The record
// outlasts sessions and candidacies. Member.mu protects it.
type flaps struct {
	ends  []time.Time
	until time.Time // when it stops backing off
}

func (f *flaps) forget(now time.Time) {
	for len(f.ends) > 0 && now.Sub(f.ends[0]) > flapWindow {
		f.ends = f.ends[1:]
	}
}

// Flaps returns how many terms of an election have ended against this member's will in the last
// 5 minutes; see Options.FlapLimit.
func (m *Member) Flaps(election string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	f := m.flaps[election]
	if f == nil {
		return 0
	}
	f.forget(time.Now())
	return len(f.ends)
}

// ResetFlaps sets the count of Flaps to zero. If the member backs off, it stops that.
func (m *Member) ResetFlaps(election string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.flaps, election)
	if c := m.candidates[election]; c != nil && c.waiting() {
		ev := m.campaignEvent(c)
		ev.Aside, ev.Amend = -1, true
		m.post(ev)
	}
}

func (m *Member) forgetFlaps(election string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.flaps, election)
}

// flapped counts the end of a term that was against this member's will. Member.mu is held.
func (m *Member) flapped(election string) {
	f := m.flaps[election]
	if f == nil {
		f = &flaps{}
		m.flaps[election] = f
	}
	now := time.Now()
	f.forget(now)
	f.ends = append(f.ends, now)
	over := len(f.ends) - m.opts.FlapLimit
	if over <= 0 || m.opts.FlapLimit < 0 {
		return
	}
	during := min(flapMin<<min(over-1, 10), flapMax)
	during += rand.N(during / 4) // so that members that fail together do not return together
	f.until = now.Add(during)
	n := len(f.ends)
	m.notify(func() {
		m.opts.Logger.Warn("standing back", "election", election, "member", m.opts.ID, "flaps", n, "during", during)
		if g := m.opts.Trace.StoodBack; g != nil {
			g(election, n, during)
		}
	})
}

// backoffLeft returns for how long this member still backs off from an election. Member.mu is held.
func (m *Member) backoffLeft(election string) time.Duration {
	if f := m.flaps[election]; f != nil {
		return max(0, time.Until(f.until))
	}
	return 0
}
