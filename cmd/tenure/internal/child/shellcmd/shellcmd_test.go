//go:build unix

package shellcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/lastline"
	"github.com/tenure-go/tenure/internal/testenv"
)

// The test binary is also the guard.
const guardArg = "test-guard"

func TestMain(m *testing.M) {
	if len(os.Args) >= 2 && os.Args[1] == guardArg {
		for _, fifo := range os.Args[2:] {
			_, _ = os.ReadFile(fifo) // the guard starts only when the test has opened and closed it
		}
		os.Exit(guard.Main(nil))
	}
	os.Exit(m.Run())
}

// never is much longer than any of these commands may take.
const never = time.Hour

func newChecker(t *testing.T, args ...string) *Checker {
	c := NewChecker(append(child.GuardLine{os.Args[0], guardArg}, args...))
	t.Cleanup(c.Close)
	return c
}

func run(t *testing.T, ctx context.Context, line string, limit time.Duration) error {
	t.Helper()
	return newChecker(t).Run(ctx, line, append(os.Environ(), "GREETING=hello"), limit)
}

func TestACommandThatFailsSaysWhy(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", lastline.Max)
	for _, c := range []struct{ name, line, want string }{
		{"success", "echo fine", ""},
		{"its code and last line", "echo first; echo last; exit 3", "exit code 3: last"},
		{"the last line that says something", "echo $GREETING; echo; echo ' '; exit 1", "exit code 1: hello"},
		{"standard error", "echo broken >&2; exit 1", "exit code 1: broken"},
		{"a line without an end", "printf 'one\ntwo'; exit 1", "exit code 1: two"},
		{"nothing to say", "exit 1", "exit code 1"},
		{"a signal", "kill -TERM $$", "ended by signal 15"},
		{"a long line", "echo " + long + "yz; exit 1", "exit code 1: " + long + "..."},
		{"what is no text", `printf '\377bad\n'; exit 1`, "exit code 1: \uFFFDbad"},
		{"much output", "head -c 3000000 /dev/zero | tr '\\0' a; echo; echo end; exit 1", "exit code 1: end"},
		{"its input is empty", "cat && exit 1", "exit code 1"},
		{"the shell's own complaint", "no-such-command-here", "exit code 127: "},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			got := fmt.Sprint(run(t, t.Context(), c.line, never))
			if c.want == "" {
				c.want = "<nil>"
			}
			if got != c.want && (!strings.HasSuffix(c.want, ": ") || !strings.HasPrefix(got, c.want)) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestACommandThatHangsIsKilledWithAllItHasStarted(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		end  func(ctx context.Context, started <-chan struct{}) (context.Context, time.Duration)
	}{
		{"at its limit", func(ctx context.Context, _ <-chan struct{}) (context.Context, time.Duration) {
			return ctx, 300 * time.Millisecond
		}},
		{"with its context", func(ctx context.Context, started <-chan struct{}) (context.Context, time.Duration) {
			ctx, cancel := context.WithCancel(ctx)
			go func() {
				<-started
				cancel()
			}()
			return ctx, never
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			fifo := filepath.Join(t.TempDir(), "alive") // EOF when no process has it open
			mkfifo(t, fifo)
			started, gone := make(chan struct{}), make(chan error, 1)
			go func() {
				f, err := os.Open(fifo)
				close(started)
				if err == nil {
					_, err = f.Read(make([]byte, 1))
				}
				gone <- err
			}()
			ctx, limit := c.end(t.Context(), started)
			err := run(t, ctx, "exec 9>"+fifo+"; trap '' TERM; (trap '' TERM; sleep 1000) & echo waits; sleep 1000", limit)
			if !errors.Is(err, ErrOverrun) {
				t.Errorf("got %v, want %v", err, ErrOverrun)
			}
			// On a busy machine, the deadline may pass before the shell opens the file. Then only
			// this ends the wait above.
			if f, err := os.OpenFile(fifo, os.O_WRONLY|unix.O_NONBLOCK, 0); err == nil {
				_ = f.Close()
			}
			if err := <-gone; !errors.Is(err, io.EOF) {
				t.Error(err)
			}
		})
	}
}

// The guard cannot kill a process that has left the group, so Run must not wait for it.
func TestADaemonThatKeepsTheOutputOpenIsNotWaitedFor(t *testing.T) {
	t.Parallel()
	fifo, left := filepath.Join(t.TempDir(), "stop"), filepath.Join(t.TempDir(), "left")
	mkfifo(t, fifo)
	mkfifo(t, left)
	err := run(t, t.Context(), "setsid sh -c 'echo >"+left+"; read x <"+fifo+"' & read x <"+left+"; echo said; exit 1", never)
	if fmt.Sprint(err) != "exit code 1: said" {
		t.Errorf("got %v", err)
	}
	f, err := os.OpenFile(fifo, os.O_WRONLY, 0) // this ends the daemon
	if err != nil {
		t.Fatal(err)
	}
	_ = f.Close()
}

func TestADeadlineThatMovesLetsACommandGoOn(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	fifo := filepath.Join(t.TempDir(), "go")
	mkfifo(t, fifo)
	end, err := os.OpenFile(fifo, os.O_RDWR, 0) // O_RDWR does not wait for a reader
	if err != nil {
		t.Fatal(err)
	}
	defer end.Close()
	c := Command{Guard: child.GuardLine{os.Args[0], guardArg}, Line: "read x <" + fifo, Out: os.Stderr}
	var renewals child.Renewals
	running, passed := make(chan struct{}), make(chan struct{})
	result := make(chan error, 1)
	asked, first := 0, time.Now().Add(3*time.Second) // enough to start the command and to move its deadline
	time.AfterFunc(time.Until(first), func() { close(passed) })
	go func() {
		result <- c.Run(t.Context(), func() time.Time {
			switch asked++; asked {
			case 1: // for the start
			case 2:
				close(running)
			default:
				return time.Now().Add(never)
			}
			return first
		}, &renewals)
	}()
	select {
	case <-running:
	case err := <-result:
		t.Fatal(err)
	}
	renewals.Notify()
	<-passed
	if _, err := end.WriteString("\n"); err != nil {
		t.Fatal(err)
	}
	if err := <-result; err != nil {
		t.Error(err)
	}
}

func TestACommandThatCannotStartInTimeHasOverrun(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := run(t, ctx, "true", never); !errors.Is(err, ErrOverrun) {
		t.Errorf("got %v, want %v", err, ErrOverrun)
	}
	c := Command{Guard: child.GuardLine{os.Args[0], guardArg}, Line: "true", Out: os.Stderr}
	if err := c.Run(t.Context(), func() time.Time { return time.Now().Add(-time.Second) }, nil); !errors.Is(err, ErrOverrun) {
		t.Errorf("got %v, want %v", err, ErrOverrun)
	}
}

func mkfifo(t *testing.T, path string) {
	t.Helper()
	if err := unix.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
}
