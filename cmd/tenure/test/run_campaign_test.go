//go:build unix

package test

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

const campaignSize = 5

// TestCampaign strikes the leader of five members again and again, each time in the same way. The
// leaders' workers append lines to a file. The tokens in these lines must only rise, whatever
// happens.
func TestCampaign(t *testing.T) {
	round.Also(t, "faults/leaders")
	t.Parallel()
	for _, fault := range []fault{
		{name: "TERM of run", strike: term, ttl: times.TTL}, // no lease has to expire
		{name: "KILL of run", strike: kill, ttl: times.TTL}, // the guard ends the session
		{name: "KILL of the guard", strike: killGuard, ttl: times.TTL},
		{name: "KILL of run and guard", strike: killBoth, atLeast: time.Second}, // work may continue
		{name: "STOP of run", strike: stop},
		{name: "STOP of run, guard and worker", strike: stopAll, stale: true},
	} {
		t.Run(fault.name, func(t *testing.T) {
			t.Parallel()
			c := beginCampaign(t, cmp.Or(fault.ttl, lastingTTL))
			for range round.Size(3, 25) {
				c.round(fault)
			}
			c.finish(fault)
		})
	}
}

// fault describes what a round does to the leader.
type fault struct {
	name string
	// strike causes the fault, and repairs it before the next round.
	strike func(c *campaign, leader line)
	// stale means that an old worker may continue for a moment. Its lines are counted, but a writer
	// that checks the token must refuse them.
	stale bool
	ttl   time.Duration // 0: lastingTTL
	// atLeast is the minimum time for which the session must survive the fault, because nobody can
	// know which processes are still running.
	atLeast time.Duration
}

// campaign is an election with several members, whose workers write a journal.
type campaign struct {
	*world
	t       *testing.T // the test of the fault
	ttl     time.Duration
	members map[string]*proc
	journal *journal
	checked *journal

	last    line            // with the highest token
	begun   map[int64]line  // the first line of each token
	stale   []line          // written after a line with a higher token
	passed  int             // rounds in which the current leader was struck
	blocked int             // rounds in which nobody was elected before the victim continued
	locked  int             // of these, rounds in which the victim had locked the store
	gaps    []time.Duration // from the fault to the successor's first line
	lines   int
	refused int
}

func beginCampaign(t *testing.T, ttl time.Duration) *campaign {
	w := newWorld(t)
	c := &campaign{
		world: w, t: t, ttl: ttl, members: map[string]*proc{},
		journal: &journal{t: t, path: w.path("journal")},
		checked: &journal{t: t, path: w.path("checked")},
		begun:   map[int64]line{},
	}
	for i := range campaignSize {
		c.join(fmt.Sprintf("member-%d", i))
	}
	for _, p := range c.members {
		p.stderr.await(p, "waits to lead")
	}
	return c
}

// join starts or restarts a member.
func (c *campaign) join(id string) *proc {
	p := c.start("run", "campaign", "--ttl", c.ttl.String(), "--id", id, "--",
		workerPath, "work", c.journal.path, c.checked.path)
	c.members[id] = p
	return p
}

// round strikes the current leader, and waits for the next one.
func (c *campaign) round(f fault) {
	c.t.Helper()
	leader := c.inOffice()
	at := time.Now().UnixNano()
	f.strike(c, leader)
	next := c.successor(leader)
	if next.at < at {
		c.t.Fatalf("the fault missed: token %d began %v before", next.token, time.Duration(at-next.at))
	}
	gap := time.Duration(next.at - at)
	if gap < f.atLeast {
		c.t.Errorf("%s: the next leader worked after %v, and the last one might still", f.name, gap)
	}
	c.passed++
	c.gaps = append(c.gaps, gap)
}

// inOffice returns a line that the current leader has written since the call.
func (c *campaign) inOffice() line {
	c.t.Helper()
	now := time.Now().UnixNano()
	testenv.Eventually(c.t, "a line of the leader in office", func() bool {
		c.take()
		return c.last.at > now
	})
	return c.last
}

// successor waits for a token above the leader's. It returns the first line of the next term.
func (c *campaign) successor(leader line) line {
	c.t.Helper()
	testenv.Eventually(c.t, fmt.Sprintf("a token above %d", leader.token), func() bool {
		c.take()
		return c.last.token > leader.token
	})
	first := c.last
	for token, l := range c.begun {
		if token > leader.token && token < first.token {
			first = l
		}
	}
	return c.begun[first.token]
}

// take reads and checks the lines that workers have written since the last call.
func (c *campaign) take() {
	c.t.Helper()
	for _, l := range c.journal.next() {
		c.lines++
		switch {
		case l.what == "refused":
			c.refused++
			continue
		case l.token < c.last.token:
			c.stale = append(c.stale, l)
			continue
		case c.begun[l.token].token == 0:
			c.begun[l.token] = l
		}
		if first := c.begun[l.token]; first.pid != l.pid {
			c.t.Errorf("token %d was given to processes %d and %d", l.token, first.pid, l.pid)
		}
		c.last = l
	}
}

// term stops the leader with TERM, so that it is replaced at once.
func term(c *campaign, leader line) {
	p := c.members[leader.member]
	p.signal(syscall.SIGTERM)
	c.successor(leader)
	p.expect(128 + 15)
	again := c.join(leader.member)
	again.stderr.await(again, "waits to lead")
	c.awaitCandidate(leader.member) // so that the next round does not include its start
}

// kill kills the leader, which cannot hand over.
func kill(c *campaign, leader line) {
	p := c.members[leader.member]
	p.signal(syscall.SIGKILL)
	p.wait()
	c.replace(leader)
}

// killGuard kills the process that runs the leader's command. Its parent ends the rest.
func killGuard(c *campaign, leader line) {
	if err := syscall.Kill(leader.ppid, syscall.SIGKILL); err != nil {
		c.t.Fatalf("the fault missed: process %d: %v", leader.ppid, err)
	}
	c.members[leader.member].wait()
	c.replace(leader)
}

// killBoth kills both processes that could end the command.
func killBoth(c *campaign, leader line) {
	c.members[leader.member].vanish()
	c.replace(leader)
}

// replace restarts a member that has ended, and waits for the next leader.
func (c *campaign) replace(leader line) {
	c.t.Helper()
	again := c.join(leader.member)
	c.successor(leader)
	again.stderr.await(again, "waits to lead")
}

// stop suspends the leader until another member leads.
func stop(c *campaign, leader line) {
	c.pause(leader, c.members[leader.member].cmd.Process.Pid)
}

// stopAll also suspends the processes that would have ended the leader's work in time. They
// continue in the worst order, the worker first.
func stopAll(c *campaign, leader line) {
	c.pause(leader, leader.pid, leader.ppid, c.members[leader.member].cmd.Process.Pid)
}

func (c *campaign) pause(leader line, pids ...int) {
	c.t.Helper()
	const resumed = "waiting to lead again"
	p := c.members[leader.member]
	times := count(p, resumed)
	began := time.Now()
	for _, pid := range slices.Backward(pids) {
		if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
			c.t.Fatalf("the fault missed: process %d: %v", pid, err)
		}
	}
	// A victim that was suspended while it had the store locked blocks everybody.
	for c.last.token == leader.token && time.Since(began) < 2*c.ttl {
		time.Sleep(time.Millisecond) // between two checks
		c.take()
	}
	if c.last.token == leader.token {
		c.blocked++
		if holdsLock(pids[len(pids)-1]) {
			c.locked++
		}
	}
	time.Sleep(time.Until(began.Add(c.ttl))) // the next leader may be elected slightly early
	for _, pid := range pids {
		_ = syscall.Kill(pid, syscall.SIGCONT) // fails if the guard has killed the worker
	}
	p.stderr.awaitTimes(p, resumed, times+1)
}

// holdsLock reports whether a process has a write lock on any file, if the system shows locks.
func holdsLock(pid int) bool {
	locks, err := os.ReadFile("/proc/locks")
	if err != nil {
		return false
	}
	for l := range strings.Lines(string(locks)) { // 1: POSIX ADVISORY WRITE 4711 ...
		if f := strings.Fields(l); len(f) > 4 && f[3] == "WRITE" && f[4] == strconv.Itoa(pid) {
			return true
		}
	}
	return false
}

// finish ends the members, and reports the results.
func (c *campaign) finish(f fault) {
	c.t.Helper()
	for _, p := range c.members {
		p.signal(syscall.SIGTERM)
	}
	for _, p := range c.members {
		p.wait()
	}
	c.take()
	lines, highest := c.checked.next(), int64(0)
	for _, l := range lines {
		if l.token < highest {
			c.t.Errorf("a writer that checks let token %d in after %d", l.token, highest)
		}
		highest = l.token
	}
	if len(c.stale) > 0 && !f.stale {
		c.t.Errorf("%d lines of an older token follow a newer one, the first by %+v", len(c.stale), c.stale[0])
	}
	late := map[int64]bool{}
	for _, l := range c.stale {
		late[l.token] = true
	}
	// A revoke may take no longer than a TTL, which is short here. If it fails, the lease expires.
	testenv.Eventually(c.t, "all sessions have ended", func() bool { return len(c.keys()) == 0 })
	c.expectEmpty()
	c.t.Logf("%s: %d rounds struck the leader in office; %d terms, %d lines, %d stale of %d terms; checked file: %d lines, %d refused; nobody elected during the stop in %d rounds, in %d of which the victim had the store locked; fault to successor: p50 %v, p99 %v, max %v",
		f.name, c.passed, len(c.begun), c.lines, len(c.stale), len(late), len(lines), c.refused, c.blocked, c.locked,
		quantile(c.gaps, 0.5).Round(100*time.Microsecond), quantile(c.gaps, 0.99).Round(100*time.Microsecond), quantile(c.gaps, 1).Round(100*time.Microsecond))
}
