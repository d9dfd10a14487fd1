//go:build unix

package faults

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"syscall"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// member is a process of a cell, in a process group of its own.
type member struct {
	spec
	c       *cell
	process *testenv.Process
	orders  io.Writer
	partial []byte // of a note
}

// start starts a member. By default it has the URL of the store and the TTL of the cell.
func (c *cell) start(s spec) *member {
	s.URL, s.TTL = cmp.Or(s.URL, c.store.URL), cmp.Or(s.TTL, c.ttl)
	s.Shards = c.shards
	text, err := json.Marshal(s)
	c.check(err)
	m, cmd := &member{spec: s, c: c}, testenv.Self(c.t, memberEnv+"="+string(text))
	if s.Released != "" {
		cmd.Path, cmd.Args = s.Released, []string{
			s.Released, "run", group, "--store", storeenv.Strict(s.URL), "--id", s.ID, "--ttl", s.TTL.String(),
			"--shards", strconv.Itoa(shards), "--settle", tick.String(), "--", cmd.Path,
		}
	}
	if s.host != nil {
		there := testenv.Command(append(s.host.Before(), cmd.Args...)...)
		there.Env, cmd = cmd.Env, there
		cmd.Env = append(cmd.Env, "NO_PROXY=*")
	}
	cmd.Env = append(cmd.Env, "GOMAXPROCS=1", "GOGC=400") // a hundred members share the processors
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = m, m, &syscall.SysProcAttr{Setpgid: true}
	m.orders, err = cmd.StdinPipe()
	c.check(err)
	m.process = testenv.Run(c.t, cmd)
	c.members = append(c.members, m)
	return m
}

// crash matches the first line of a report by Go's runtime. No load excuses it, so the cell fails and is not repeated.
var crash = regexp.MustCompile(`^(panic: |fatal error: |WARNING: DATA RACE)`)

// Write takes the output of the process.
func (m *member) Write(b []byte) (int, error) {
	m.partial = append(m.partial, b...)
	for {
		line, rest, complete := bytes.Cut(m.partial, []byte("\n"))
		if !complete {
			return len(b), nil
		}
		n := note{by: m}
		if json.Unmarshal(line, &n) != nil {
			n = note{by: m, At: time.Now(), Kind: "printed", Text: string(line)}
			if crash.Match(line) {
				m.c.t.Errorf("%s has crashed: %s", m.ID, line)
			}
		}
		m.c.add(n)
		m.partial = rest
	}
}

func (m *member) signal(sig syscall.Signal) {
	m.c.add(note{by: m, At: time.Now(), Kind: "gets the signal", Text: sig.String()})
	if err := syscall.Kill(-m.process.Cmd.Process.Pid, sig); err != nil {
		m.c.miss("%s has ended: %v", m.ID, err)
	}
}

func (m *member) kill() {
	m.signal(syscall.SIGKILL)
	<-m.process.Ended()
}

func (m *member) pause() {
	m.signal(syscall.SIGSTOP)
	m.c.check(m.process.Freeze(m.c.t.Context())) // waits for all threads
}

func (m *member) resume() { m.signal(syscall.SIGCONT) }

// order returns when the member has obeyed.
func (m *member) order(order string) note {
	since := time.Now()
	if _, err := fmt.Fprintln(m.orders, order); err != nil {
		m.c.miss("%s has ended: %v", m.ID, err)
	}
	return m.c.await(m.ID+" obeys "+order, func(n note) bool { return n.by == m && n.Kind == obeyed && n.At.After(since) })
}

// says waits for a note of this kind, which may be there already. If causes are given, it has one of them.
func (m *member) says(kind string, causes ...error) note {
	return m.c.await(fmt.Sprintf("%s: %s %v", m.ID, kind, causes), func(n note) bool {
		return n.by == m && n.Kind == kind && (len(causes) == 0 || n.is(causes...))
	})
}

// works waits until the member does a new piece of work.
func (m *member) works() {
	since := time.Now()
	m.c.await(m.ID+" works", func(n note) bool { return n.by == m && n.Kind == worked && n.At.After(since) })
}

// leads returns the next piece of work, which must be this member's.
func (m *member) leads() note {
	work := m.c.leader()
	if work.by != m {
		m.c.miss("%s has lost its term before the fault", m.ID)
	}
	return work
}

// expires is ends for a leader that has no answers. The fault may come between a renewal and its read.
func (c *cell) expires(work note) { c.ends(work, tenure.ErrSessionExpired, tenure.ErrUnproven) }

// ends waits for the end of the term to which a piece of work belongs, and checks its cause.
func (c *cell) ends(work note, causes ...error) {
	end := c.await(work.by.ID+" ends its term", func(n note) bool { return n.by == work.by && n.Kind == ended && n.Token == work.Token })
	if !end.is(causes...) {
		c.miss("the term of %s has ended with %q, want %v", work.by.ID, end.Error, causes)
	}
}

// lasts checks that the term to which a piece of work belongs goes on for so many TTLs.
func (c *cell) lasts(work note, ttls float64) {
	until := time.Now().Add(c.ttls(ttls))
	last := c.await(work.by.ID+" works on", func(n note) bool {
		return n.by == work.by && n.Token == work.Token && (n.Kind == ended || n.At.After(until))
	})
	if last.Kind == ended {
		c.miss("%s has lost its term: %s", work.by.ID, last.Error)
	}
}
