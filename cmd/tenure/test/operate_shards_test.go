//go:build unix

package test

import (
	"strings"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/command/inspect"
	"github.com/tenure-go/tenure/internal/testenv"
)

// group returns the output of "tenure shards g --json".
func (w *world) group() inspect.ShardsJSON {
	w.t.Helper()
	return decode[inspect.ShardsJSON](w.t, w.do("shards", "g", "--json").expect(0).stdout.String())
}

func TestAFailingCommandShowsWithItsExitCode(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.start("run", "g", "--shards", "2", "--id", "a", "--ttl", keptTTL, "--", "sh", "-c", `[ $TENURE_SHARD = 1 ] && exit 37; exec sleep 1000`)
	p.stderr.awaitTimes(p, "shard 1: command ended with exit code 37", 2)
	testenv.Eventually(t, "a degraded group in which shard 0 works, and shard 1 fails with exit code 37", func() bool {
		g := w.group()
		return len(g.Troubles) > 0 && g.State == "degraded" && g.Working == 1 && g.Troubles[0].Shard == "1" && g.Troubles[0].ExitCode == 37
	})
	for _, line := range []string{"status", "status g", "shards g"} {
		w.awaitPrinted(line, "shard 1: failing since 2", "on a: command failed: exit code 37")
	}
	if n := count(p, "holds shard 0"); n != 1 {
		t.Errorf("the good shard had %d terms", n)
	}
}

func TestAGroupWhoseLastMemberHasFailedIsAnOutage(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]struct {
		code int
		says string
	}{
		"--shards 2 -- no-such-command": {127, "outage: group of 2 shards has no members, so no shard has a holder; the last member ended: command failed: not started"},
		"--slots 2 -- false":            {1, "outage: group of 2 slots has no members, so no shard has a holder; the last member ended: command failed: exit code 1"},
		"--slots 2 -- true":             {0, "stopped: group of 2 slots"},
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.do(strings.Fields("run g --ttl " + keptTTL + " " + line)...).expect(want.code)
			if out := w.do("status").expect(0).stdout.String(); !strings.Contains(out, want.says) {
				t.Errorf("status prints:\n%s", out)
			}
		})
	}
}

func TestADeposedCommandOfAShardIsKilled(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.start("run", "g", "--shards", "1", "--ttl", keptTTL, "--grace", "1h", "--", "sh", "-c",
		`trap '' TERM; [ 0 -lt $TENURE_SHARD_EPOCH ] && [ $TENURE_SHARD_EPOCH -lt $TENURE_TOKEN ] && echo began; exec sleep 1000`)
	p.stdout.await(p, "began")
	w.do("depose", "g/0", "--yes").expect(0)
	p.stderr.await(p, "lost: deposed")
	p.stdout.awaitTimes(p, "began", 2)
}

func TestACommandThatIsDeposedDuringItsStopIsKilled(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.start("run", "g", "--shards", "1", "--ttl", lastingTTL.String(), "--grace", "1h", "--", "sh", "-c",
		`if read -r last <pid && kill -0 $last; then echo overlap; fi; [ $TENURE_SHARDS = 1 ] && echo $$ >pid; trap 'echo told' TERM; echo "began of $TENURE_SHARDS"
		[ $TENURE_SHARDS = 1 ] || exit 0; while :; do sleep 1000; done`)
	p.stdout.await(p, "began of 1")
	w.do("shards", "g", "--count", "2", "--yes").expect(0)
	testenv.Eventually(t, "the stop", func() bool { // after a stall, the lost term ends instead
		return strings.Contains(p.stdout.String(), "told") || strings.Contains(p.stdout.String(), "of 2")
	})
	w.do("depose", "g/0", "--yes")
	p.stdout.await(p, "began of 2")
	if before, _, _ := strings.Cut(p.stdout.String(), "began of 2"); strings.Contains(before, "overlap") {
		t.Errorf("the deposed command has outlived its shard:\n%s", p.stdout.String())
	}
}

func TestTheNumberOfSlotsChangesWhileCommandsRun(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.joinGroup("a", "--slots", "1")
	w.awaitSpread(map[string]int{"a": 1})
	before := w.lastStarts()["0"]
	w.do("shards", "g", "--count", "3", "--yes").expect(0).says("g now has 3 slots\n")
	w.do("shards", "g", "--count", "3", "--yes").expect(0).says("g already has 3 slots; nothing has changed\n")
	b := w.joinGroup("b", "--slots", "2", "-q")
	w.awaitSpread(map[string]int{"a": 1, "b": 1})
	b.stderr.await(b, "lowered")
	if g := w.group(); !g.Slots || g.Count != 2 || g.Names != nil || w.lastStarts()["0"] != before {
		t.Errorf("the group is %+v, with the starts %v", g, w.lastStarts())
	}
}
