package command

import (
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/status/snapshot"
)

// sinceTheStart is the time of an order at the start of a bubble, as "tenure status" prints it.
const sinceTheStart = " (since 2000-01-01 00:00:00Z)"

func TestDrainOfAMemberThatDoesNotRun(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		got := value[cli.OrderJSON](w.do("drain a --yes --reason r --json").expect(0))
		equal(t, got, cli.OrderJSON{Event: "draining", Member: "a", By: cli.Operator(), Why: "r", Changed: true})
		w.member("n", "a")
		w.do("leader n").expect(cli.ExitNobody)
		drained := "a is drained by " + cli.Operator() + ": r" + sinceTheStart + "; to undo, run: tenure undrain a\n"
		w.do("status n").expect(0).says(candidates("a|draining|0|-|-") + drained)
		w.do("status").expect(0).says(table("ELECTION|LEADER|TOKEN|ENDPOINT|WAITING|NOTE", "n|-|-|-|0|drained: a") + drained)
		got = value[cli.OrderJSON](w.do("undrain a --json").expect(0))
		equal(t, got, cli.OrderJSON{Event: "undrained", Member: "a", Changed: true})
		w.awaitLeader("a")
		w.do("undrain a").expect(0) // it is not drained any more
	})
}

func TestDrainWarnsOfAnUnknownName(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.member("web", "web-1")
		w.ranAgo(0, "n", "host-a", nil)
		for name, want := range map[string]int{"web-1": 0, "host-a": 0, "web1": 1} {
			if p := w.do("drain", name, "--yes").expect(0); strings.Count(p.stderr.String(), "check the name") != want {
				t.Errorf("drain %s: want %d warnings, got %q", name, want, p.stderr.String())
			}
		}
	})
}

func TestStatusShowsDrainsOfMembersThatDoNotRun(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.ranAgo(0, "backup", "db", nil)
		for _, line := range []string{"db", "gone", "--host down"} {
			w.do("drain --yes --reason disk " + line).expect(0)
		}
		given := time.Now().UTC()
		pass(time.Minute)
		by := " is drained by " + cli.Operator() + ": disk" + sinceTheStart + "; "
		lines := "db" + by + "jobs: backup; to undo, run: tenure undrain db\n" +
			"host down" + by + "no running member obeys it; to undo, run: tenure undrain --host down\n" +
			"gone" + by + "no running member obeys it; to undo, run: tenure undrain gone\n"
		w.do("status").expect(0).says(table("ELECTION|LEADER|TOKEN|ENDPOINT|WAITING|NOTE") + lines)
		w.do("status --drains").expect(0).says(lines)
		w.do("status --json").expect(0).says("") // scripts take each value for an election
		reason := snapshot.ReasonJSON{By: cli.Operator(), Why: "disk"}
		want := []snapshot.Drain{
			{Name: "db", ReasonJSON: reason, Since: given, Jobs: []string{"backup"}, Undrain: "tenure undrain db"},
			{Name: "down", Host: true, ReasonJSON: reason, Since: given, Undrain: "tenure undrain --host down"},
			{Name: "gone", ReasonJSON: reason, Since: given, Undrain: "tenure undrain gone"},
		}
		equal(t, values[snapshot.Drain](w.do("status --drains --json").expect(0)), want)
		for election, want := range map[string][]snapshot.Drain{"backup": want, "other": want[1:]} {
			equal(t, value[snapshot.EntryJSON](w.do("status", election, "--json").expect(0)).Drains, want)
		}
		w.do("status n --drains").expect(cli.ExitUsage)
	})
}

func TestPause(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		got := value[cli.OrderJSON](w.do("pause n --yes --reason", "a\tmove", "--json").expect(0))
		equal(t, got, cli.OrderJSON{Event: "paused", Election: "n", By: cli.Operator(), Why: "a\tmove", Changed: true})
		w.member("n", "a")
		w.do("leader n").expect(cli.ExitNobody)
		paused := `paused by ` + cli.Operator() + `: "a\tmove"` + sinceTheStart
		w.do("status n").expect(0).says(candidates("a|waiting|0|-|-") + paused + "\n")
		w.do("status").expect(0).says(table("ELECTION|LEADER|TOKEN|ENDPOINT|WAITING|NOTE", "n|-|-|-|1|"+paused))
		s := value[snapshot.EntryJSON](w.do("status n --json").expect(0))
		equal(t, s.Paused, &got.ReasonJSON)
		w.do("unpause n").expect(0).says("n is no longer paused: members can be elected again\n")
		w.awaitLeader("a")
		w.do("unpause n --json").expect(0).says(`{"event":"unpaused","election":"n","changed":false}` + "\n")
		w.do("pause n --yes").expect(0).says("n is paused: no member can be elected until it is unpaused\n")
		w.do("leader n").expect(0).says("a\n") // the leader goes on
		p := w.do("depose n --yes --wait 50ms").expect(1)
		p.expectOneError("no member was elected within 50ms; the election is paused by " + cli.Operator())
	})
}

func TestUnpauseTakesYesAndIsSuggested(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.do("pause g -y").expect(0)
		w.do("resume g").expect(2).expectSays(`use "tenure unpause"`)
		w.do("unpause g -y").expect(0).says("g is no longer paused: members can be elected again\n")
	})
}

func TestARepeatedOrderSaysThatNothingHasChanged(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.member("n", "a")
		w.member("n", "b")
		w.ranAgo(0, "job", "c", nil)
		for _, line := range []string{
			"transfer n --to b", "pause n", "unpause n", "drain a", "undrain a", "drain --host h", "undrain --host h", "move job --to mem:new",
		} {
			w.do(line + " --yes --json").expect(0).matches(`"changed":true`)
			w.do(line + " --yes --json").expect(0).matches(`"changed":false`)
			if p := w.do(line, "--yes").expect(0); !strings.Contains(p.out()+p.stderr.String(), "nothing has changed") {
				t.Errorf("%s printed %q", line, p.out())
			}
		}
	})
}

func TestAnOrderForAWrongNameSuggestsTheNearOne(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.do("jobs --check").expect(cli.ExitNoKey).expectSays("has no jobs, so --check confirms nothing")
		w.member("web", "host-a")
		w.ranAgo(0, "backup", "db", nil)
		w.do("drain db --yes").expect(0)
		w.do("pause web --yes").expect(0)
		const unknown = "the store knows no election, job or group named wob; the nearest names are web, backup"
		w.do("unpause wob --yes").expect(0).expectSays(unknown)
		w.do("unpause backup --yes").expect(0).expectSays("these names are paused: web")
		w.do("transfer wob --to a --yes").expect(cli.ExitNobody).expectSays(unknown)
		w.do("depose wob --yes").expect(cli.ExitNobody).expectSays(unknown)
		w.do("resign wob --id a --yes").expect(cli.ExitNobody).expectSays(unknown)
		w.do("history wob --clear --yes").expect(0).expectSays("nothing has changed; " + unknown)
		w.do("jobs bakup --delete --yes").expect(cli.ExitNoKey).expectSays("the nearest names are backup, web")
		w.do("undrain dv --yes").expect(0).expectSays("these names are drained: db")
		w.do("drain host-x --yes").expect(0).expectSays("is named host-x; the nearest names are host-a, db")
		w.do("move wob --to mem:new --yes").expect(0).expectSays(unknown)
		w.do("pause backop --yes").expect(0).expectSays("the nearest names are backup, ")
	})
}

func TestMoveWaitsForAMemberOnlyWithoutNow(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.member("n", "a")
		w.do("move --from mem: --to mem:new --yes --timeout 1m").expect(cli.ExitFailed).expectSays("run the command again")
		w.do("leader n").expect(0).says("a\n")
		w.do("move --to mem:new --yes --now --reason upgrade").expect(0).matches(`n has moved\n$`)
		w.do("leader n").expect(cli.ExitNobody).expectSays("upgrade")
	})
}
