//go:build unix

package test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/run"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

// expectSays fails unless standard error contains all parts.
func (p *proc) expectSays(parts ...string) {
	p.t.Helper()
	p.wait()
	for _, part := range parts {
		if !strings.Contains(p.stderr.String(), part) {
			p.t.Errorf("%q does not say %q on standard error, but:\n%s", p.cmd.Args[1:], part, p.stderr.String())
		}
	}
}

func TestLimitsOfARunAreChecked(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, c := range []struct {
		args []string
		says string
	}{
		{[]string{"--grace", "-1s"}, "invalid --grace -1s: want 0s to 24h"},
		{[]string{"--grace", "25h"}, "invalid --grace 25h0m0s: want 0s to 24h"},
		{[]string{"--wait-timeout", "-1s"}, "invalid --wait-timeout -1s: want 0s or more"},
		{[]string{"--max-hold", "999ms"}, "invalid --max-hold 999ms: want at least 1s"},
		{[]string{"--max-hold", "-1s"}, "invalid --max-hold -1s: want at least 1s"},
		{[]string{"--max-stopped", "999ms"}, "invalid --max-stopped 999ms: want at least 1s"},
		{[]string{"--health-cmd", "true", "--health-grace", "-1s"}, "invalid --health-grace -1s"},
		{[]string{"--health-grace", "1s"}, "--health-grace needs --health-cmd"},
		{[]string{"--health-cmd", " "}, "--health-cmd is empty"},
		{[]string{"--check-cmd", ""}, "--check-cmd is empty"},
		{[]string{"--check-start", "5s"}, "--check-start needs --check-cmd"},
		{[]string{"--check-cmd", "true", "--check-start", "0s"}, "invalid --check-start 0s: want at least 1s"},
		{[]string{"--check-cmd", "true", "--shards", "2"}, "--check-cmd does not work with --shards: use --health-cmd"},
		{[]string{"--failback", "0s"}, "invalid --failback 0s: want at least 1s"},
		{[]string{"--failback", "1s", "--max-hold", "1h"}, "--failback would undo each hand-over of --max-hold"},
		{[]string{"--failback", "1s", "--slots", "2"}, "--failback does not work with --slots"},
		{[]string{"--failback", "1s", "--shards", "2"}, "--failback does not work with --shards"},
		{[]string{"--pre-stop", ""}, "--pre-stop is empty"},
	} {
		args := slices.Concat([]string{"run", "n"}, c.args, []string{"--", "true"})
		w.refuse(args...).expect(cli.ExitRunFailed).expectSays(c.says)
	}
	if files := w.files(); len(files) > 0 {
		t.Errorf("files: %q", files)
	}
}

// TestWaitTimeoutWhileAnotherLeads checks that a member that gives up leaves nothing behind, and
// does not keep others from the seat.
func TestWaitTimeoutWhileAnotherLeads(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	first := w.lead("first", append([]string{"n"}, forever...)...)
	before := w.keys()
	p := w.start(append([]string{"run", "n", "--id", "late", "--wait-timeout", "1s"}, forever...)...)
	p.expect(cli.ExitRunTimeout).says("").expectSays("n: not elected within 1s")
	if after := w.keys(); !slices.Equal(before, after) {
		t.Errorf("the store held %q, and holds %q", before, after)
	}
	next := w.member("next", append([]string{"n"}, forever...)...)
	first.signal(syscall.SIGTERM)
	next.stdout.await(next, "works")
	first.expect(128 + 15)
	next.signal(syscall.SIGTERM)
	next.expect(128 + 15)
	w.expectEmpty()
}

// TestWaitTimeoutBoundsEachWait checks that an election ends a wait, and that the end of the term
// begins a new one.
func TestWaitTimeoutBoundsEachWait(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var p *proc
	var limit time.Duration
	testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
		limit = scale.Of(4 * time.Second)
		p = w.start(append([]string{"run", "n", "--id", "a", "--wait-timeout", limit.String()}, forever...)...)
		testenv.Eventually(t, "an election, or the end of the wait", func() bool {
			return strings.Contains(p.stdout.String(), "works") || strings.Contains(p.stderr.String(), "gave up waiting")
		})
		if strings.Contains(p.stdout.String(), "works") {
			return nil
		}
		p.expect(cli.ExitRunTimeout)
		return testenv.Latef("the first election took more than %v", limit)
	}))
	time.Sleep(limit + limit/4) // if the limit still applied, it would be over by now
	p.stdout.awaitTimes(p, "works", 1)
	w.expectLeader("n")
	b := w.member("b", append([]string{"n"}, forever...)...)
	began := time.Now()
	w.do("transfer", "n", "--to", "b", "--yes").expect(0)
	p.expect(cli.ExitRunTimeout).expectSays("n: not elected within " + limit.String())
	if took := time.Since(began); took < limit {
		t.Errorf("it waited %v", took)
	}
	b.signal(syscall.SIGTERM)
	b.expect(128 + 15)
	w.expectEmpty()
}

// expectLeader fails unless the election has a leader.
func (w *world) expectLeader(election string) {
	w.t.Helper()
	if p := w.do("leader", election); p.wait() != 0 {
		w.t.Errorf("nobody leads: %s", p.stderr.String())
	}
}

func (w *world) awaitFile(name string) {
	w.t.Helper()
	testenv.Eventually(w.t, name, func() bool {
		_, err := os.Stat(w.path(name))
		return err == nil
	})
}

// TestWaitTimeoutWhileTheStoreIsAway checks that time without a store counts as waiting, both
// before the store was first reached and after that.
func TestWaitTimeoutWhileTheStoreIsAway(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		joined bool
	}{{"from the start", false}, {"later", true}} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w, proxy := newWorldBehindProxy(t)
			before := w.lead("before", append([]string{"n", "--ttl", "2s", "--store", w.direct}, forever...)...)
			args := append([]string{"run", "n", "--id", "a", "--ttl", "2s", "--wait-timeout", "4s"}, forever...)
			if !c.joined {
				proxy.Cut()
			}
			p := w.start(args...)
			if c.joined {
				p.stderr.await(p, "waits to lead")
				proxy.Cut()
			}
			p.expect(cli.ExitRunTimeout).says("").expectSays("n: not elected within 4s")
			proxy.Heal()
			before.signal(syscall.SIGTERM)
			before.expect(128 + 15)
			w.store = w.direct
			testenv.Eventually(t, "an empty store, after the TTL", func() bool { return len(w.keys()) == 0 })
			w.expectNoProcess()
		})
	}
}

// behindProxy is a world whose store can be cut off.
type behindProxy struct {
	*world
	direct string // the store without the proxy
}

func newWorldBehindProxy(t *testing.T) (behindProxy, *testenv.Proxy) {
	t.Helper()
	c, hosts := startEtcd(t, etcdtest.Options{Members: 1})
	proxy, err := testenv.NewProxy(c.Endpoints()[0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := proxy.Close(); err != nil {
			t.Error(err)
		}
	})
	_, host, _ := strings.Cut(proxy.Endpoint, "://")
	w := newWorldOver(t, t.TempDir(), "etcd://"+host)
	return behindProxy{w, "etcd://" + hosts}, proxy
}

func TestGraceIsForACommandThatIgnoresTerm(t *testing.T) {
	t.Parallel()
	for _, grace := range []time.Duration{0, 700 * time.Millisecond} {
		t.Run(grace.String(), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			p := w.lead("a", append([]string{"n", "--grace", grace.String()}, stubborn...)...)
			p.stdout.await(p, "works")
			began := time.Now()
			p.signal(syscall.SIGTERM)
			p.expect(128 + 9)
			if took := time.Since(began); took < grace || took > grace+run.StopGrace/2 {
				t.Errorf("it took %v", took)
			}
			w.expectEmpty()
		})
	}
}

func TestGraceOfAnInterrupt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.lead("a", "n", "--grace", "300ms", "--", "sh", "-c", `trap 'echo no' INT; echo works; while :; do sleep 0.01; done`)
	p.stdout.await(p, "works")
	p.signal(syscall.SIGINT)
	p.stdout.await(p, "no")
	p.expect(128 + 9)
	w.expectEmpty()
}

// TestMaxHoldHandsOverAndEndsTheRun checks that the seat is handed over only after CMD has ended,
// and that CMD's exit code does not count.
func TestMaxHoldHandsOverAndEndsTheRun(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, onTerm string }{
		{"the command succeeds", "echo first ended >>order; exit 0"},
		{"the command fails", "echo first ended >>order; exit 7"},
		{"the command does not stop", ":"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			// Both members are in line before the first one is elected. Otherwise its time might be
			// over too soon.
			before := w.lead("before", append([]string{"n"}, forever...)...)
			first := w.member("first", "n", "--max-hold", "1s", "--grace", "1s", "--", "sh", "-c",
				fmt.Sprintf(`trap '%s' TERM; echo works; while :; do sleep 0.01; done`, c.onTerm))
			next := w.member("next", "n", "--", "sh", "-c", "echo next began >>order; cat order")
			before.signal(syscall.SIGTERM)
			first.expect(cli.ExitRunTimeout).expectSays("has led for 1s, the --max-hold")
			want := "next began\n"
			if c.onTerm != ":" {
				want = "first ended\n" + want
			}
			next.expect(0).says(want)
			w.expectEmpty()
		})
	}
}

// TestMaxHoldWithRestartTakesTurns checks that members with --restart take turns, and that each
// goes to the end of the line after its turn. A turn ends only when all others wait, however long
// they need to get in line again.
func TestMaxHoldWithRestartTakesTurns(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	cmd := []string{"n", "--max-hold", "1s", "--grace", "1m", "--restart", "on-failure", "--", "sh", "-c",
		`trap 'until [ -e "over$turn" ]; do sleep 0.01; done; exit 0' TERM
		echo $TENURE_MEMBER >>turns; turn=$(wc -l <turns); while :; do sleep 0.01; done`}
	members := map[string]*proc{"a": w.lead("a", cmd...), "b": w.member("b", cmd...), "c": w.member("c", cmd...)}
	var turns []string
	for turn := 1; turn <= 7; turn++ {
		testenv.Eventually(t, fmt.Sprintf("turn %d", turn), func() bool {
			text, _ := os.ReadFile(w.path("turns")) // missing before the first turn
			turns = strings.Fields(string(text))
			return len(turns) == turn
		})
		for id := range members {
			if id != turns[turn-1] {
				w.awaitState(id, "waiting")
			}
		}
		w.write(fmt.Sprintf("over%d", turn), "")
	}
	for _, p := range members {
		p.signal(syscall.SIGTERM)
	}
	w.write("over8", "")
	for id, p := range members {
		p.wait()
		if pauses := count(p, "campaigning again in"); pauses > 0 {
			t.Errorf("%s has paused %d times, as after a failure", id, pauses)
		}
	}
	for i, id := range turns[3:] {
		if id != turns[i] {
			t.Errorf("the order changes in turn %d: %q", i+4, turns)
		}
	}
	w.expectEmpty()
}

// TestMaxHoldOfTheOnlyMember checks that a member leads again in a new term if no other member
// waits.
func TestMaxHoldOfTheOnlyMember(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.lead("a", "n", "--max-hold", "1s", "--restart", "always", "--", "sh", "-c", `echo token $TENURE_TOKEN; exec sleep 1000`)
	a.stdout.awaitTimes(a, "token ", 2)
	a.signal(syscall.SIGTERM)
	a.expect(128 + 15)
	tokens := strings.Fields(strings.ReplaceAll(a.stdout.String(), "token ", ""))
	if tokens[0] == tokens[1] {
		t.Errorf("tokens: %q", tokens)
	}
	w.expectEmpty()
}

// TestMaxHoldOfAShortCommand checks that the run returns the exit code of a command that ends
// before the limit.
func TestMaxHoldOfAShortCommand(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("run", "n", "--max-hold", "1m", "--", "sh", "-c", "exit 5").expect(5)
	w.expectEmpty()
}
