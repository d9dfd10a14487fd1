//go:build linux

package guard

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

func startPool(tb testing.TB) *Pool {
	tb.Helper()
	p, err := StartPool(tb.Context(), os.Args[0], guardArg)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(p.Close)
	return p
}

// add runs a puppet with a deadline in the far future.
func add(s *stage, p *Pool) (*Process, *puppet) {
	s.t.Helper()
	pr, err := p.Run(s.t.Context(), Command{Args: []string{os.Args[0], cmdArg}}, Streams{}, in(time.Hour))
	if err != nil {
		s.t.Fatal(err)
	}
	return pr, s.accept()
}

// output runs cmd and returns what it has written to stdout and stderr.
func output(p *Pool, cmd Command) (string, Exit, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return "", Exit{}, err
	}
	defer r.Close()
	pr, err := p.Run(ctxForever, cmd, Streams{Out: w, Err: w}, in(time.Hour))
	_ = w.Close()
	if err != nil {
		return "", Exit{}, err
	}
	out, err := io.ReadAll(r) // ends only if neither the guard nor another command holds the pipe
	return string(out), pr.Wait(), err
}

func gone(t *testing.T, puppets ...*puppet) {
	t.Helper()
	for _, p := range puppets {
		if state := procState(p.pid); state != "" && state != "Z" {
			t.Errorf("process %d is in state %s", p.pid, state)
		}
	}
}

func TestEachCommandOfAPoolHasItsOwnStreamsEnvironmentAndFolder(t *testing.T) {
	s, p := newStage(t), startPool(t)
	add(s, p)
	var all sync.WaitGroup
	for i := range 30 {
		dir := t.TempDir()
		all.Go(func() {
			out, exit, err := output(p, Command{
				Args: []string{"sh", "-c", `read x; echo $N$x; pwd >&2; exit $N`}, Dir: dir,
				// The longest are more than the socket takes at once.
				Env: []string{fmt.Sprint("N=", i), "A=" + strings.Repeat("x", i*4000), "B=" + strings.Repeat("x", i*4000)},
			})
			if want := fmt.Sprintf("%d\n%s\n", i, dir); out != want || exit != (Exit{Code: i}) || err != nil {
				t.Errorf("got %q, %+v, %v; want %q", out, exit, err, want)
			}
		})
	}
	all.Wait()
}

func TestTheEndOfOneCommandLeavesTheOthersAlone(t *testing.T) {
	s, p := newStage(t), startPool(t)
	other, bystander := add(s, p)
	for name, tt := range map[string]struct {
		end  func(*Process, *puppet)
		want Exit
	}{
		"exit":   {func(_ *Process, cmd *puppet) { cmd.order("exit 3") }, Exit{Code: 3, Leftovers: true}},
		"signal": {func(pr *Process, _ *puppet) { _ = pr.Signal(syscall.SIGKILL) }, Exit{Signal: syscall.SIGKILL}},
		"stop":   {func(pr *Process, _ *puppet) { pr.Stop(time.Hour) }, Exit{Signal: syscall.SIGTERM}},
		"kill":   {func(pr *Process, _ *puppet) { pr.Kill() }, Exit{Signal: syscall.SIGKILL, Killed: ByKill}},
		"kill while the guard is stopped": {func(pr *Process, _ *puppet) {
			stop(t, p.proc.Pid)
			pr.Kill()
		}, Exit{Signal: syscall.SIGKILL, Killed: ByKill}},
		"grace": {func(pr *Process, cmd *puppet) {
			cmd.ask("ignore 15")
			pr.Stop(time.Millisecond)
		}, Exit{Signal: syscall.SIGKILL, Killed: ByGrace}},
		"a deadline that only the guard watches": {func(pr *Process, _ *puppet) {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.send(message{line: encode(command{Op: opExtend, ID: pr.id, Until: new(in(20 * time.Millisecond))})})
		}, Exit{Signal: syscall.SIGKILL, Killed: ByDeadline}},
	} {
		pr, cmd := add(s, p)
		child := cmd.spawn(s)
		tt.end(pr, cmd)
		if got := pr.Wait(); got != tt.want {
			t.Errorf("%s: exit %+v, want %+v", name, got, tt.want)
		}
		gone(t, cmd, child)
		bystander.ask("ping")
	}
	bystander.order("exit 0")
	if got := other.Wait(); got != (Exit{}) {
		t.Errorf("the other command: exit %+v", got)
	}
}

func TestACommandThatCannotStartLeavesThePoolUsable(t *testing.T) {
	s, p := newStage(t), startPool(t)
	_, bystander := add(s, p)
	closed, _ := os.Open(os.DevNull)
	_ = closed.Close()
	for _, tt := range []struct {
		program string
		in      *os.File
		left    time.Duration
		want    error
	}{
		{"/no/such/program", nil, time.Hour, ErrNotFound},
		{"/" + strings.Repeat("x", 100_000), nil, time.Hour, ErrNotExecutable}, // the report is more than a pipe takes
		{os.DevNull, nil, time.Hour, ErrNotExecutable},
		{strings.Repeat("x", maxLine), nil, time.Hour, ErrNotExecutable},
		{"true", closed, time.Hour, os.ErrClosed},
		{"true", nil, -time.Second, ErrDeadline},
	} {
		if _, err := p.Run(t.Context(), Command{Args: []string{tt.program}}, Streams{In: tt.in}, in(tt.left)); !errors.Is(err, tt.want) {
			t.Errorf("%.20s: %.100v, want %v", tt.program, err, tt.want)
		}
	}
	bystander.ask("ping")
	add(s, p)
}

func TestACommandRunsAsAnotherUser(t *testing.T) {
	p := startPool(t)
	out, _, err := output(p, Command{
		Args: []string{"sh", "-c", "id -u; id -G"}, Dir: "/", Credential: &Credential{UID: 4001, GID: 4002, Groups: []uint32{4003}},
	})
	switch {
	case os.Geteuid() != 0:
		if err == nil || !strings.Contains(err.Error(), "only root") {
			t.Errorf("without root: %q, %v", out, err)
		}
	case out != "4001\n4002 4003\n" || err != nil:
		t.Errorf("got %q, %v", out, err)
	}
}

func TestAllCommandsEndWithTheirGuard(t *testing.T) {
	for want, end := range map[Reason]func(*Pool){
		ByLoss: func(p *Pool) { kill(t, p.proc.Pid, syscall.SIGKILL) },
		ByKill: (*Pool).Close,
	} {
		s, p := newStage(t), startPool(t)
		first, a := add(s, p)
		second, b := add(s, p)
		children := []*puppet{a.spawn(s), b.spawn(s)}
		end(p)
		for _, pr := range []*Process{first, second} {
			if got := pr.Wait(); got.Killed != want || got.Signal != syscall.SIGKILL || (got.Detail != "") != (want == ByLoss) {
				t.Errorf("exit %+v, want %q", got, want)
			}
		}
		gone(t, append(children, a, b)...)
		if _, err := p.Run(t.Context(), Command{Args: []string{"true"}}, Streams{}, in(time.Hour)); !errors.Is(err, ErrLost) {
			t.Errorf("the next command: %v", err)
		}
	}
}

func TestTheDeadlineHoldsWhileTheGuardOfAPoolIsStopped(t *testing.T) {
	s, p := newStage(t), startPool(t)
	pr, cmd := add(s, p)
	stop(t, p.proc.Pid)
	p.Extend(in(20 * time.Millisecond))
	if got := pr.Wait(); got != (Exit{Signal: syscall.SIGKILL, Killed: ByDeadline}) {
		t.Errorf("exit %+v", got)
	}
	gone(t, cmd)
}

func TestAHangingGuardIsKilledAfterADeadline(t *testing.T) {
	newStage(t)
	p, err := StartPool(t.Context(), os.Args[0], deafArg)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	testenv.Eventually(t, "the loss of the guard", func() bool {
		// On a busy machine, the deadline can pass before the request is sent.
		pr, err := p.Run(t.Context(), Command{Args: []string{"true"}}, Streams{}, in(20*time.Millisecond))
		if err == nil && pr.Wait().Killed != ByDeadline {
			t.Errorf("exit %+v", pr.Wait())
		}
		return p.Lost()
	})
}

// The guard is lazy, so its first request comes after the parent's death. It retries after a refusal.
func TestAPoolReleasesTheSessionAfterAllCommandsOfADeadParent(t *testing.T) {
	testenv.Slow(t)
	s := newStage(t)
	parent, _ := startParent(t, s, nil)
	for _, order := range []string{"lazy", "session 7", "pool", "add"} {
		parent.ask("%s", order)
	}
	first := s.accept()
	first.order("exit 0")
	first.ended()
	var all []*puppet
	for range 3 {
		parent.ask("add")
		cmd := s.accept()
		all = append(all, cmd, cmd.spawn(s))
	}
	_ = s.listener.SetDeadline(time.Now().Add(3 * firstPause))
	if c, err := s.listener.Accept(); err == nil {
		_ = c.Close()
		t.Fatal("the guard connects to the store while the parent lives")
	}
	kill(t, parent.pid, syscall.SIGKILL)
	st := s.accept()
	parent.expect(st, "open url", "too many connections")
	st = s.accept()
	parent.expect(st, "open url", "ok")
	parent.expect(st, "revoke 7", "ok")
	gone(t, all...)
}

func BenchmarkPoolOf70(b *testing.B) {
	p := startPool(b)
	for b.Loop() {
		var all sync.WaitGroup
		for range 70 {
			all.Go(func() {
				if _, _, err := output(p, Command{Args: []string{"true"}}); err != nil {
					b.Error(err)
				}
			})
		}
		all.Wait()
	}
}
