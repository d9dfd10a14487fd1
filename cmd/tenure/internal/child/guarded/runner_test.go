//go:build linux

package guarded

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/reaper"
	"github.com/tenure-go/tenure/internal/testenv"
)

// The test binary is also the guard, and process 1 of a container.
const guardArg = "test-guard"

func TestMain(m *testing.M) {
	switch {
	case reaper.Needed():
		os.Exit(reaper.Main())
	case len(os.Args) == 2 && os.Args[1] == guardArg:
		os.Exit(guard.Main(nil))
	}
	os.Exit(m.Run())
}

// term is a term whose end and deadline the test decides.
type term struct {
	tenure.Term
	ctx   context.Context
	end   context.CancelCauseFunc
	until atomic.Pointer[time.Time]
}

func newTerm(t *testing.T) *term {
	m := &term{}
	m.ctx, m.end = context.WithCancelCause(t.Context())
	m.until.Store(new(time.Now().Add(time.Hour)))
	return m
}

func (m *term) Context() context.Context { return m.ctx }
func (m *term) Held() bool               { return m.ctx.Err() == nil }
func (m *term) Cause() error             { return context.Cause(m.ctx) }
func (m *term) Until() time.Time         { return *m.until.Load() }

func newRunner(t *testing.T) *Runner {
	r := New(child.GuardLine{os.Args[0], guardArg})
	t.Cleanup(r.Close)
	return r
}

// job is a shell that runs until the test closes its input.
type job struct {
	guard int // process id
	in    *os.File
	exit  chan guard.Exit
}

func begin(ctx context.Context, t *testing.T, r *Runner, m tenure.Term, trap string, grace time.Duration) *job {
	t.Helper()
	stdin, in, err1 := os.Pipe()
	out, stdout, err2 := os.Pipe()
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = in.Close(), out.Close() })
	j := &job{in: in, exit: make(chan guard.Exit, 1)}
	go func() {
		cmd := guard.Command{Args: []string{"sh", "-c", `trap "$0" TERM; echo $PPID; read x; exit 7`, trap}}
		exit, err := r.Run(ctx, m, cmd, guard.Streams{In: stdin, Out: stdout}, grace)
		if err != nil {
			t.Error(err)
		}
		_, _ = stdin.Close(), stdout.Close()
		j.exit <- exit
	}()
	if _, err := fmt.Fscanln(out, &j.guard); err != nil {
		t.Fatal(err)
	}
	return j
}

func (j *job) expect(t *testing.T, code int, killed guard.Reason) {
	t.Helper()
	if got := <-j.exit; got.ShellCode() != code || got.Killed != killed {
		t.Errorf("exit %+v, want %d, %q", got, code, killed)
	}
}

func TestACommandIsStoppedWithItsContextAndKilledWithItsTerm(t *testing.T) {
	r := newRunner(t)
	other := begin(t.Context(), t, r, newTerm(t), "-", 0)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	stubborn := newTerm(t)
	obeys := begin(ctx, t, r, newTerm(t), "-", time.Hour)
	ignores := begin(ctx, t, r, newTerm(t), "", time.Millisecond)
	lingers := begin(ctx, t, r, stubborn, "", time.Hour)
	cancel()
	obeys.expect(t, 143, guard.NotKilled)
	ignores.expect(t, 137, guard.ByGrace)
	stubborn.end(tenure.ErrLost) // during the grace
	lingers.expect(t, 137, guard.ByKill)

	m := newTerm(t)
	lost := begin(t.Context(), t, r, m, "-", time.Hour)
	m.end(tenure.ErrLost)
	lost.expect(t, 137, guard.ByKill)
	if _, err := r.Run(t.Context(), m, guard.Command{Args: []string{"true"}}, guard.Streams{}, 0); !errors.Is(err, tenure.ErrLost) {
		t.Errorf("a command for a lost term: %v", err)
	}

	_ = other.in.Close()
	other.expect(t, 7, guard.NotKilled)
	if other.guard != lost.guard {
		t.Errorf("two guards: %d and %d", other.guard, lost.guard)
	}
}

// The heartbeat belongs to the next session, and the old term has not been told of its end yet.
func TestADeadlineComesFromTheTermOfTheCommand(t *testing.T) {
	r, old := newRunner(t), newTerm(t)
	j := begin(t.Context(), t, r, old, "-", time.Hour)
	old.until.Store(new(time.Now()))
	r.Trace("url").Round(tenure.RoundInfo{Until: time.Now().Add(time.Hour)})
	j.expect(t, 137, guard.ByDeadline)
}

func TestTheNextCommandGetsANewGuard(t *testing.T) {
	r := newRunner(t)
	r.Trace("url").SessionStarted(tenure.SessionInfo{Lease: 7, TTL: time.Hour})
	a, b := begin(t.Context(), t, r, newTerm(t), "-", 0), begin(t.Context(), t, r, newTerm(t), "-", 0)
	if err := syscall.Kill(a.guard, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	a.expect(t, 137, guard.ByLoss)
	b.expect(t, 137, guard.ByLoss)
	next := begin(t.Context(), t, r, newTerm(t), "-", 0)
	r.Close()
	next.expect(t, 137, guard.ByKill)
	if _, err := r.Run(t.Context(), newTerm(t), guard.Command{Args: []string{"true"}}, guard.Streams{}, 0); !errors.Is(err, errClosed) {
		t.Errorf("a command after Close: %v", err)
	}
}

func TestARunnerWorksUnderProcess1(t *testing.T) {
	testenv.Slow(t)
	c := exec.Command("/proc/self/exe", "-test.run=TestACommandIsStopped|TestTheNextCommand")
	c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	out, err := c.CombinedOutput()
	if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.ENOSYS) || errors.Is(err, syscall.EINVAL) {
		testenv.Missing(t, "namespace", "run the tests as root, who may make namespaces")
	}
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
