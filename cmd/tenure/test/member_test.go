//go:build unix

package test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/internal/testenv"
)

// stubbornWork prints the signals that it gets, and ends only after letGo.
const stubbornWork = `for s in TERM INT HUP QUIT; do trap "echo got $s" $s; done; echo works; until [ -e go ]; do sleep 0.01; done; echo finished`

// memberKind is one way to make a process a member, with what its manual promises.
type memberKind struct {
	name     string
	args     []string // nil for the agent
	waits    string   // its output while another member works
	stops    string   // its output when it has begun to stop its work
	hup      string   // its output after HUP, if that does not stop it while it works
	quit     string   // the same for QUIT
	reloads  bool     // HUP never stops it
	forwards bool     // HUP and QUIT do not stop it even while it waits
	idleCode int      // its exit code after a signal while it waits; 128 stands for 128 plus the signal
	forced   int      // its exit code after a second TERM
}

var memberKinds = []memberKind{
	{name: "run", args: []string{"run", "n", "--grace", "1h", "--", "sh", "-c", stubbornWork},
		waits: "waits to lead", stops: "got ", hup: "got HUP", quit: "got QUIT", idleCode: 128, forced: 128 + 9},
	{name: "shards", args: []string{"run", "n", "--shards", "1", "--grace", "1h", "--", "sh", "-c", stubbornWork},
		waits: "waits for shards", stops: "got TERM", hup: "got HUP", quit: "got QUIT", forwards: true, forced: 128 + 15},
	{name: "once", args: []string{"once", "n", "--every", "52w", "--grace", "1h", "--", "sh", "-c", stubbornWork},
		waits: "waits for its turn", stops: "got ", hup: "got HUP", quit: "got QUIT", idleCode: 128, forced: 128 + 9},
	{name: "cron", args: []string{"cron", "crontab", "--name", "shop", "--grace", "1h"},
		waits: "waits for scheduled times", stops: "stopped by a signal", hup: "crontab: 1 job", reloads: true, forced: 128 + 15},
	{name: "campaign", args: []string{"campaign", "n", "--listen", "127.0.0.1:0", "--hook-timeout", "1h",
		"--on-elected", "echo works", "--on-lost", stubbornWork},
		waits: "waits to lead", stops: "works\nworks", forced: 128 + 15},
	{name: "agent", waits: `"ev":"joined"`, stops: `"cause":"shutdown"`, forced: 128 + 15},
}

// memberProc is a running member of any kind.
type memberProc struct {
	*proc
	finish func() // lets its work end
}

func (m memberProc) output() string { return m.stdout.String() + m.stderr.String() }

// awaitTimes waits until the two streams together have text n times.
func (m memberProc) awaitTimes(text string, n int) {
	m.t.Helper()
	testenv.Eventually(m.t, fmt.Sprintf("%q from %q", text, m.cmd.Args[1]), func() bool { return strings.Count(m.output(), text) >= n })
}

// expectAlive fails if the member ends within the time in which two signals count as one.
func (m memberProc) expectAlive() {
	m.t.Helper()
	select {
	case <-m.process.Ended():
		m.t.Fatalf("it has ended:\n%s", m.output())
	case <-time.After(member.SameSignal):
	}
}

func (k memberKind) start(w *world, id string) memberProc {
	if k.args == nil {
		c := w.stdioAgent()
		c.join(id)
		return memberProc{c.agent, func() { _ = c.to.Close() }}
	}
	w.crontab("# tenure: n", "@every 1s "+stubbornWork)
	flag := "--id"
	if k.name == "once" || k.name == "cron" {
		flag = "--host"
	}
	return memberProc{w.start(slices.Concat(k.args[:2], []string{flag, id, "--ttl", keptTTL}, k.args[2:])...), w.letGo}
}

// working starts a member, and waits until it does the leader's work.
func (k memberKind) working(w *world) memberProc {
	if k.args == nil {
		c := w.stdioAgent()
		c.join("a")
		c.lead()
		return memberProc{c.agent, func() { _ = c.to.Close() }}
	}
	m := k.start(w, "a")
	m.awaitTimes("works", 1)
	return m
}

// waiting starts a member beside one that works.
func (k memberKind) waiting(w *world, id string) memberProc {
	m := k.start(w, id)
	m.awaitTimes(k.waits, 1)
	return m
}

// expectOrderlyEnd checks that a member that was told to stop waits for its work, and then leaves the store.
func (k memberKind) expectOrderlyEnd(w *world, m memberProc) {
	w.t.Helper()
	m.awaitTimes(k.stops, 1)
	m.finish()
	if m.expect(0); k.args != nil && !strings.Contains(m.output(), "finished") {
		w.t.Errorf("its work has not finished:\n%s", m.output())
	}
	if left := w.sessions(); len(left) > 0 {
		w.t.Errorf("left in the store: %q", left)
	}
}

// sessions lists the keys of all members.
func (w *world) sessions() []string {
	return slices.DeleteFunc(w.keys(), func(key string) bool { return !strings.HasPrefix(key, "members/") })
}

// TestAllKindsOfMemberTakeTheSameSignals gives each kind of member each ending. The end of a world checks that no process is left.
func TestAllKindsOfMemberTakeTheSameSignals(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	for name, ending := range map[string]func(*world, memberKind){
		"TERM twice at once": func(w *world, k memberKind) { // as timeout(1) sends it
			m := k.working(w)
			m.signal(syscall.SIGTERM)
			m.signal(syscall.SIGTERM)
			k.expectOrderlyEnd(w, m)
		},
		"INT":  func(w *world, k memberKind) { k.signalWhileWorking(w, syscall.SIGINT, "") },
		"HUP":  func(w *world, k memberKind) { k.signalWhileWorking(w, syscall.SIGHUP, k.hup) },
		"QUIT": func(w *world, k memberKind) { k.signalWhileWorking(w, syscall.SIGQUIT, k.quit) },
		"a second signal": func(w *world, k memberKind) {
			m := k.working(w)
			m.signal(syscall.SIGINT)
			m.awaitTimes(k.stops, 1)
			m.signalAgain(syscall.SIGTERM)
			m.expect(k.forced)
			w.expectNoProcess()
		},
		"KILL": func(w *world, k memberKind) {
			m := k.working(w)
			if k.name == "campaign" {
				m.site().awaitStatus("/leader/n", http.StatusOK) // its next guard is ready
				m.finish()                                       // that guard runs the hook of lost
			}
			m.signal(syscall.SIGKILL)
			m.wait()
			w.expectNoProcess()
			if kept, want := len(w.sessions()) > 0, k.args == nil; kept != want { // the client of an agent may still work
				w.t.Errorf("its session is kept: %v, want %v", kept, want)
			}
		},
		"while it waits": func(w *world, k memberKind) {
			k.working(w)
			defer w.letGo()
			before := w.sessions()
			for _, sig := range endings {
				if sig == syscall.SIGHUP && k.reloads || k.forwards && (sig == syscall.SIGHUP || sig == syscall.SIGQUIT) {
					continue
				}
				m := k.waiting(w, fmt.Sprint("b", int(sig)))
				m.signal(sig)
				k.expectIdleEnd(m, sig)
			}
			if after := w.sessions(); !slices.Equal(before, after) {
				w.t.Errorf("the store held %q, and holds %q", before, after)
			}
		},
		"HUP under nohup": func(w *world, k memberKind) {
			k.working(w)
			defer w.letGo()
			testenv.Check(w.t, w.program("nohup", []byte("#!/bin/sh\ntrap '' HUP; exec \"$TENURE\" \"$@\"\n")))
			w.binary = w.path("nohup")
			m := k.waiting(w, "b")
			m.signal(syscall.SIGHUP)
			m.expectAlive()
			m.signal(syscall.SIGTERM)
			k.expectIdleEnd(m, syscall.SIGTERM)
		},
	} {
		for _, k := range memberKinds {
			t.Run(k.name+"/"+name, func(t *testing.T) {
				t.Parallel()
				ending(newWorld(t), k)
			})
		}
	}
}

// signalWhileWorking checks that sig stops a member in order. If a reaction is given, the member must print that instead, and go on.
func (k memberKind) signalWhileWorking(w *world, sig syscall.Signal, reaction string) {
	m := k.working(w)
	before := strings.Count(m.output(), reaction)
	m.signal(sig)
	if reaction != "" {
		m.awaitTimes(reaction, before+1)
		m.expectAlive()
		m.signal(syscall.SIGTERM) // a second signal would kill the work
		if k.stops == "got " {
			k.stops = "got TERM"
		}
	}
	k.expectOrderlyEnd(w, m)
}

func (k memberKind) expectIdleEnd(m memberProc, sig syscall.Signal) {
	m.t.Helper()
	if k.idleCode == 128 {
		k.idleCode += int(sig)
	}
	m.expect(k.idleCode)
}
