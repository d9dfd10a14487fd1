//go:build unix

package test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// healthTTL gives a check enough time on a busy machine: a third of the TTL.
const healthTTL = "9s"

// TestHealthCommandThatHangsIsKilledAndCounts checks that a hanging check counts as failed, and
// that all processes that it has started are killed at its timeout.
func TestHealthCommandThatHangsIsKilledAndCounts(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const hangs = `if [ -e hang ]; then echo x >>hung; trap "" TERM; sleep 1000 & echo waiting for it; sleep 1000; fi`
	args := []string{"n", "--ttl", healthTTL, "--health-grace", "1s", "--health-cmd", hangs}
	a := w.lead("a", append(args, forever...)...)
	a.stdout.await(a, "works")
	b := w.member("b", append([]string{"n"}, forever...)...)
	w.write("hang", "")
	b.stdout.await(b, "works")
	a.stderr.await(a, "health check: has not ended in time, and was killed: waiting for it")
	testenv.Eventually(t, "another check", func() bool { return strings.Count(w.read("hung"), "x") > 1 })
	a.signal(syscall.SIGTERM)
	a.expect(128 + 15) // usually while a check runs
	b.signal(syscall.SIGTERM)
	b.expect(128 + 15)
	w.expectEmpty()
}

func TestHealthCommandEndsWithARunThatIsKilled(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.start("run", "n", "--ttl", keptTTL, "--health-cmd", `trap "" TERM HUP; sleep 1000 & touch hangs; sleep 1000`, "--", "true")
	testenv.Eventually(t, "a check", func() bool { return strings.Contains(fmt.Sprint(w.files()), "hangs") })
	p.signal(syscall.SIGKILL)
	p.wait()
	w.expectNoProcess()
}

func TestHealthCommandDoesNotReadWhatIsTheCommands(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.command("run", "-q", "n", "--health-cmd", "cat >>stolen", "--", "cat")
	p.cmd.Stdin = strings.NewReader("from outside\n")
	p.begin().expect(0).says("from outside\n")
	if got := w.read("stolen"); got != "" {
		t.Errorf("it has read %q", got)
	}
}
