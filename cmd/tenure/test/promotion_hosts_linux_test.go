package test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/tenuretest"
)

// deployment is a world whose members have peers. Their workers write one journal for each election.
type deployment struct {
	*world
	flags    []string      // of every member
	release  func() string // returns the command of the next member, or "" for today's
	hosts    map[string]*proc
	journals map[string]*journal
	worked   map[string][]*stint // by election, in the order of their beginnings
	notes    []tenuretest.Event
}

// stint is the time from the first to the last line of a worker.
type stint struct {
	member      string
	token       tenure.Token
	pid         int
	first, last time.Time
}

func newDeployment(t *testing.T, url string, flags ...string) *deployment {
	d := &deployment{
		world: newWorldOver(t, t.TempDir(), url), flags: append(flags, "--peer-listen", "127.0.0.1"), release: func() string { return "" },
		hosts: map[string]*proc{}, journals: map[string]*journal{}, worked: map[string][]*stint{},
	}
	t.Cleanup(func() {
		d.powerOff()
		if t.Failed() {
			t.Log(d.logs())
		}
	})
	return d
}

func (d *deployment) notef(format string, args ...any) {
	d.notes = append(d.notes, tenuretest.Event{At: time.Now(), Text: fmt.Sprintf(format, args...)})
}

func (d *deployment) logs() string {
	const clock = "15:04:05.000"
	var b strings.Builder
	for _, e := range d.notes {
		fmt.Fprintln(&b, e.At.Format(clock), e.Text)
	}
	for _, election := range slices.Sorted(maps.Keys(d.journals)) {
		for _, s := range d.stints(election) {
			fmt.Fprintln(&b, s.first.Format(clock), "to", s.last.Format(clock), election, s.member, s.token)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(d.hosts)) {
		fmt.Fprintf(&b, "%s:\n%s", id, d.hosts[id].stderr.String())
	}
	return b.String()
}

func (d *deployment) boot(id string, args ...string) {
	d.binary = d.release()
	d.notef("%s starts %s", id, cmp.Or(d.binary, "today's command"))
	d.hosts[id] = d.start(args...)
}

// run starts a member. Its ID is the name of its election, a hyphen, and any text.
func (d *deployment) run(id string, flags ...string) {
	election, _, _ := strings.Cut(id, "-")
	d.boot(id, slices.Concat([]string{"run", election, "--id", id}, d.flags, flags, []string{"--", workerPath, "pace", election, "1h"})...)
}

// schedule starts a scheduler of the election "job".
func (d *deployment) schedule(id string, every, length time.Duration, flags ...string) {
	tab := fmt.Appendf(nil, "# tenure: job\n@every %v exec %s pace %s %v\n", every, workerPath, d.path("job"), length)
	testenv.Check(d.t, os.WriteFile(d.path(id), tab, 0o600))
	d.boot(id, slices.Concat([]string{"cron", id, "--host", id, "--name", "tab"}, d.flags, flags)...)
}

// awaitMember waits until a member has joined.
func (d *deployment) awaitMember(id string) { d.hosts[id].stderr.await(d.hosts[id], "waits to lead") }

// stop tells a member to hand over and exit.
func (d *deployment) stop(id string) {
	d.notef("%s is told to stop", id)
	d.hosts[id].signal(syscall.SIGTERM)
}

// fail ends a member as a failure of its host does.
func (d *deployment) fail(id string) {
	d.notef("the host of %s fails", id)
	d.hosts[id].killWithGuards()
}

// powerOff ends all members. A guard that lived on would wait for a store that it cannot reach.
func (d *deployment) powerOff() {
	for _, p := range d.hosts {
		if !p.process.HasEnded() {
			p.killWithGuards()
		}
	}
}

// stints returns the work of an election so far, and brings earlier results up to date.
func (d *deployment) stints(election string) []*stint {
	if d.journals[election] == nil {
		d.journals[election] = &journal{t: d.t, path: d.path(election)}
	}
	all := d.worked[election]
	for _, l := range d.journals[election].next() {
		at, token := time.Unix(0, l.at), tenure.Token(l.token)
		if i := slices.IndexFunc(all, func(s *stint) bool { return s.pid == l.pid && s.token == token }); i >= 0 {
			all[i].last = at
		} else {
			all = append(all, &stint{l.member, token, l.pid, at, at})
		}
	}
	d.worked[election] = all
	return all
}

// find waits for a stint that matches. It returns nil after the limit.
func (d *deployment) find(election string, limit time.Duration, matches func(*stint) bool) *stint {
	for end, tick := time.Now().Add(limit), time.Tick(250*time.Millisecond); ; <-tick {
		all := d.stints(election)
		if i := slices.IndexFunc(all, matches); i >= 0 {
			return all[i]
		}
		if time.Now().After(end) {
			return nil
		}
	}
}

// expectWork is find for a stint that must come.
func (d *deployment) expectWork(election string, limit time.Duration, matches func(*stint) bool) *stint {
	d.t.Helper()
	s := d.find(election, limit, matches)
	if s == nil {
		d.t.Fatalf("the election %s has made no progress for %v; violation: %v", election, limit, d.check())
	}
	return s
}

func worksAfter(t time.Time) func(*stint) bool { return func(s *stint) bool { return s.last.After(t) } }
func beginsAfter(t time.Time) func(*stint) bool {
	return func(s *stint) bool { return s.first.After(t) }
}

// check returns a *tenuretest.Violation if two terms of an election have overlapped, or a token has not risen.
func (d *deployment) check() error {
	h := tenuretest.NewHistory()
	for _, e := range d.notes {
		h.Record(e)
	}
	for election := range d.journals {
		for _, s := range d.stints(election) {
			for _, at := range []time.Time{s.first, s.last} {
				h.Record(tenuretest.Event{At: at, Kind: tenuretest.Held, Election: election, Member: s.member, Token: s.token})
			}
		}
	}
	return h.Check(tenuretest.Expect{})
}
