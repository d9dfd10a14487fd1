//go:build unix

package test

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/internal/snapshot"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// token returns the token of an election's leader.
func (w *world) token(election string) tenure.Token {
	w.t.Helper()
	var token tenure.Token
	w.look(func(st store.Store) error {
		l, ok, err := tenure.NewView(st, election).Read(w.t.Context())
		if token = l.Token; !ok {
			w.t.Errorf("nobody leads %s", election)
		}
		return err
	})
	return token
}

// dead starts a leader of n and kills it. Its TTL is longer than the test, so its seat stays
// vacant after the test has deposed it.
func (w *world) dead(id string) tenure.Token {
	w.t.Helper()
	p := w.lead(id, append([]string{"n", "--ttl", keptTTL, "--endpoint", "10.0.0.1:80"}, forever...)...)
	p.stdout.await(p, "works")
	p.vanish()
	return w.token("n")
}

func TestDepose(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.member("a", append([]string{"n", "--ttl", keptTTL}, forever...)...)
	token := w.token("n")
	b := w.member("b", append([]string{"n"}, forever...)...)
	w.do("depose", "n", "--yes", "--reason", "works no more").expect(0).
		says(fmt.Sprintf("the seat is vacant: a, token %d, was deposed by %s: works no more\n", token, cli.Operator()))
	b.stdout.await(b, "works")
	if next := w.token("n"); next <= token {
		t.Errorf("token %d after %d", next, token)
	}
}

func TestDeposeWaitsForTheNextLeader(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lead("a", append([]string{"n", "--endpoint", "10.0.0.1:80"}, forever...)...)
	token := w.token("n")
	w.member("b", append([]string{"n", "--endpoint", "10.0.0.2:80"}, forever...)...)
	out := w.do("depose", "n", "--yes", "--json", "--wait", patience.String()).expect(0).stdout.String()
	lines := strings.SplitAfter(out, "\n")
	vacant, elected := decode[cli.OutcomeJSON](t, lines[0]), decode[cli.OutcomeJSON](t, lines[1]).EventJSON
	if want := (snapshot.VacancyJSON{Deposed: "a", Endpoint: "10.0.0.1:80", Token: token, TTL: "10s", ReasonJSON: snapshot.ReasonJSON{By: cli.Operator()}}); vacant.Event != "vacant" || !vacant.Changed || *vacant.Vacancy != want {
		t.Errorf("got %q, want the vacancy %+v", lines[0], want)
	}
	next := w.token("n")
	if want := (cli.EventJSON{Event: "elected", Election: "n", Leader: "b", Endpoint: "10.0.0.2:80", Token: next}); elected != want {
		t.Errorf("got %+v, want %+v", elected, want)
	}
	// a stands back now, so nobody takes over at once.
	p := w.do("depose", "n", "--yes", "--wait", "50ms").expect(1).
		says(fmt.Sprintf("the seat is vacant: b, token %d, was deposed by %s\n", next, cli.Operator()))
	expectOneError(t, p, "no member was elected within 50ms")
}

func TestDeposeWaitSaysWhoLeads(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lead("a", append([]string{"n"}, forever...)...)
	w.member("b", append([]string{"n", "--endpoint", "10.0.0.2:80"}, forever...)...)
	out := w.do("depose", "n", "--yes", "--wait", patience.String()).expect(0).stdout.String()
	if want := fmt.Sprintf("\nb at 10.0.0.2:80 leads, token %d\n", w.token("n")); !strings.HasSuffix(out, want) {
		t.Errorf("printed %q, want %q at its end", out, want)
	}
}

// With --token, depose must not end the term of any other leader.
func TestDeposeIsOfTheLeaderThatWasSeen(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lead("a", append([]string{"n"}, forever...)...)
	token := w.token("n")
	p := w.do("depose", "n", "--yes", "--token", fmt.Sprint(token+1)).expect(1).says("")
	expectOneError(t, p, "the leader has changed", fmt.Sprintf("a leads, token %d", token))
	if got := w.token("n"); got != token {
		t.Fatalf("token %d, want %d as before", got, token)
	}
	w.do("depose", "n", "--yes", "--token", fmt.Sprint(token)).expect(0)
}

func TestVacancyIsShownWithItsReason(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	watch := w.start("watch", "n")
	values := w.start("watch", "n", "--json")
	watch.stdout.await(watch, "vacant\n")
	values.stdout.await(values, "vacant")
	token := w.dead("a")
	by := cli.Operator()
	vacancy := fmt.Sprintf("a, token %d, was deposed by %s: %q", token, by, "does\nnot answer")
	w.do("depose", "n", "--yes", "--reason", "does\nnot answer").expect(0).says("the seat is vacant: " + vacancy + "\n")

	w.do("status", "n").expect(0).says(candidates("a|deposed|0|-|10.0.0.1:80") + "vacant: " + vacancy + "\n")
	w.do("status").expect(0).says(table(
		"ELECTION|LEADER|TOKEN|ENDPOINT|WAITING|NOTE", "n|-|-|-|0|vacant: "+vacancy))
	want := snapshot.VacancyJSON{Deposed: "a", Endpoint: "10.0.0.1:80", Token: token, TTL: "1h0m0s", ReasonJSON: snapshot.ReasonJSON{By: by, Why: "does\nnot answer"}}
	s := decode[snapshot.StatusJSON](t, w.do("status", "n", "--json").expect(0).stdout.String())
	if s.Leader != nil || s.Vacancy == nil || *s.Vacancy != want || s.Candidates[0].State != "deposed" {
		t.Errorf("got %+v, want the vacancy %+v", s, want)
	}
	w.do("leader", "n").expect(cli.ExitNobody).says("")

	watch.stdout.awaitTimes(watch, "\n", 3)
	values.stdout.awaitTimes(values, "\n", 3)
	watch.says0(fmt.Sprintf("vacant\nelected a token %d 10.0.0.1:80\nvacant: %s\n", token, vacancy))
	ev := decode[cli.EventJSON](t, strings.SplitAfter(values.stdout.String(), "\n")[2])
	if ev.Event != "vacant" || ev.Vacancy == nil || *ev.Vacancy != want {
		t.Errorf("got %+v, want the vacancy %+v", ev, want)
	}
	late := w.start("watch", "n")
	late.stdout.await(late, "vacant: "+vacancy+"\n")

	// Another depose changes neither the vacancy nor its first reason.
	w.do("depose", "n", "--reason", "again", "--yes").expect(0).says("the seat is vacant already: " + vacancy + "\n")
	w.do("depose", "n", "--token", fmt.Sprint(token), "--yes").expect(0)
	expectOneError(t, w.do("depose", "n", "--token", "1", "--yes").expect(1).says(""), "the leader has changed")
	p := w.do("transfer", "n", "--to", "b", "--yes").expect(cli.ExitNobody).says("")
	expectOneError(t, p, "the election has no leader: "+vacancy)
}

func TestNobodyLeads(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	before := w.keys()
	for _, args := range [][]string{{"depose", "n"}, {"depose", "n", "--json"}, {"depose", "n", "--token", "1"}, {"transfer", "n", "--to", "a"}} {
		p := w.do(append(args, "--yes")...).expect(cli.ExitNobody).says("")
		expectOneError(t, p, args[0]+` "n": the election has no leader`)
	}
	if after := w.keys(); len(after) != len(before) {
		t.Errorf("left %q", after)
	}
}

func TestTransfer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	cmd := []string{"n", "--", "sh", "-c",
		`trap 'sleep 0.1; echo $TENURE_MEMBER ended >>order; exit 0' TERM; echo $TENURE_MEMBER began >>order; echo works; while :; do sleep 0.01; done`}
	a := w.lead("a", cmd...)
	a.stdout.await(a, "works")
	b := w.member("b", cmd...)
	c := w.member("c", cmd...)
	w.do("transfer", "n", "--to", "c", "--yes", "--reason", "c is\nfaster").expect(0).says(fmt.Sprintf("c leads, token %d\n", w.token("n")))
	a.stderr.await(a, fmt.Sprintf(`given up: "transferred to c by %s: c is\nfaster"`, cli.Operator()))
	a.stderr.await(a, "command ended with exit code 0; waiting to lead again")
	s := decode[snapshot.StatusJSON](t, w.do("status", "n", "--json").expect(0).stdout.String())
	if got := s.Candidates[0]; got.Member != "c" || got.State != "leading" {
		t.Errorf("the first in the status is %+v", got)
	}
	// Transfer it to a member that has led before, and to one that has only waited.
	token := w.token("n")
	for _, to := range []*proc{a, b, a} {
		id := to.cmd.Args[3]
		times := strings.Count(to.stdout.String(), "works")
		out := w.do("transfer", "n", "--to", id, "--yes", "--json").expect(0).stdout.String()
		ev := decode[cli.OutcomeJSON](t, out)
		if ev.Event != "elected" || ev.Leader != id || !ev.Changed || ev.Token <= token {
			t.Errorf("got %s", out)
		}
		token = ev.Token
		to.stdout.awaitTimes(to, "works", times+1)
	}
	w.do("transfer", "n", "--to", "a", "--yes").expect(0).says(fmt.Sprintf("a leads, token %d\n", token)) // a leads already
	for _, p := range []*proc{b, c, a} {
		p.signal(syscall.SIGTERM)
		p.wait()
	}
	if got := strings.Join(strings.Split(w.read("order"), "\n"), ","); got !=
		"a began,a ended,c began,c ended,a began,a ended,b began,b ended,a began,a ended," {
		t.Errorf("order: %s", got)
	}
	w.expectEmpty()
}

// None of these transfers changes the leader.
func TestTransferThatCannotBe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lead("a", append([]string{"n"}, forever...)...)
	w.member("b", append([]string{"n"}, forever...)...)
	w.member("c", append([]string{"n"}, forever...)...)
	token := w.token("n")
	expectOneError(t, w.do("transfer", "n", "--to", "nobody", "--yes").expect(1).says(""), `not a candidate: "nobody"`, "these can take over: b, c")
	expectOneError(t, w.do("transfer", "n", "--to", "b", "--yes", "--token", "1").expect(1).says(""),
		"the leader has changed", fmt.Sprintf("a leads, token %d", token))
	w.do("drain", "c", "--yes").expect(0)
	w.awaitState("c", "draining")
	expectOneError(t, w.do("transfer", "n", "--to", "c", "--yes").expect(1).says(""), `not a candidate: "c" is draining`, "these can take over: b\n")
	w.do("pause", "n", "--yes", "--reason", "a move").expect(0)
	expectOneError(t, w.do("transfer", "n", "--to", "b", "--yes").expect(1).says(""),
		"paused by "+cli.Operator()+": a move", `until "tenure unpause"`)
	w.do("transfer", "n", "--to", "a", "--yes").expect(0).says(fmt.Sprintf("a leads, token %d\n", token)) // a leads already
	if got := w.token("n"); got != token {
		t.Errorf("token %d, want %d as before", got, token)
	}
}

// awaitState waits until a candidate is in a state.
func (w *world) awaitState(id, state string) {
	w.t.Helper()
	w.look(func(st store.Store) (err error) {
		testenv.Eventually(w.t, id+" is "+state, func() bool {
			var s tenure.Status
			s, err = tenure.NewView(st, "n").Status(w.t.Context())
			return err != nil || slices.ContainsFunc(s.Candidates, func(c tenure.Candidate) bool {
				return c.Member == id && snapshot.StateOf(s, c) == state
			})
		})
		return err
	})
}

// slow is a CMD that goes on after TERM, until the file "stay" is removed.
var slow = []string{"--", "sh", "-c", `trap 'echo told' TERM; echo works; while [ -e stay ]; do sleep 0.01; done`}

func TestTransferGoesOnWhenNobodyWaits(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.write("stay", "")
	a := w.lead("a", append([]string{"n"}, slow...)...)
	a.stdout.await(a, "works")
	b := w.member("b", append([]string{"n"}, forever...)...)
	p := w.do("transfer", "n", "--to", "b", "--yes", "--timeout", "1s").expect(1).says("")
	expectOneError(t, p, "a has not handed over within 1s; the hand-over continues")
	a.stdout.await(a, "told")
	w.remove("stay")
	b.stdout.await(b, "works")
}

func TestTransferWentElsewhere(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.write("stay", "")
	a := w.lead("a", append([]string{"n"}, slow...)...)
	a.stdout.await(a, "works")
	b := w.member("b", append([]string{"n"}, forever...)...)
	c := w.member("c", append([]string{"n"}, forever...)...)
	p := w.start("transfer", "n", "--to", "c", "--yes")
	a.stdout.await(a, "told")
	c.signal(syscall.SIGTERM)
	c.wait()
	w.remove("stay")
	expectOneError(t, p.expect(1).says(""), `went to another: "b" leads`)
	b.stdout.await(b, "works")
}

func TestDrain(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	cmd := []string{"--", "sh", "-c", `trap 'echo told; exit 0' TERM; echo works; while :; do sleep 0.01; done`}
	a := w.lead("a", append([]string{"n"}, cmd...)...)
	a.stdout.await(a, "works")
	w.do("drain", "a", "--yes", "--reason", "new disk").expect(0).
		says("a is draining: it gives up its leaderships, and takes none until it is undrained\n")
	a.stdout.await(a, "told\n")
	a.stderr.await(a, "given up: member drained by "+cli.Operator()+": new disk")
	a.stderr.await(a, "command ended with exit code 0; waiting to lead again")
	w.awaitState("a", "draining")
	if runtime.GOOS == "linux" { // guards reads /proc
		testenv.Eventually(t, "a guard for the next term", func() bool { return w.guards() == 1 })
	}
	w.do("leader", "n").expect(cli.ExitNobody) // although no other member can lead
	drained := "a is drained by " + cli.Operator() + ": new disk" + w.since(keyspace.DrainKey("a")) + "; end that with: tenure undrain a\n"
	w.do("status", "n").expect(0).says(candidates("a|draining|0|-|-") + drained)
	w.do("status").expect(0).says(table("ELECTION|LEADER|TOKEN|ENDPOINT|WAITING|NOTE", "n|-|-|-|0|drained: a") + drained)
	b := w.lead("b", append([]string{"n"}, cmd...)...)
	w.do("undrain", "a").expect(0).says("a is no longer drained\n")
	w.awaitState("a", "waiting")
	b.signal(syscall.SIGTERM)
	b.wait()
	a.stdout.awaitTimes(a, "works", 2)
	if got := count(a, "waiting to lead again"); got != 1 {
		t.Errorf("it has waited again %d times:\n%s", got, a.stderr.String())
	}
	a.signal(syscall.SIGTERM)
	a.expect(0)
	w.expectEmpty()
}

// guards counts the running guards.
func (w *world) guards() int {
	n := 0
	for _, pid := range marked(w.mark) {
		args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // it may have ended
		if strings.Contains(string(args), "\x00"+child.GuardArg) {
			n++
		}
	}
	return n
}

func TestDrainOfAMemberThatDoesNotRun(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	got := decode[cli.OrderJSON](t, w.do("drain", "a", "--yes", "--reason", "r", "--json").expect(0).stdout.String())
	if want := (cli.OrderJSON{Event: "draining", Member: "a", ReasonJSON: snapshot.ReasonJSON{By: cli.Operator(), Why: "r"}, Changed: true}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	a := w.member("a", append([]string{"n"}, forever...)...)
	w.awaitState("a", "draining")
	w.do("leader", "n").expect(cli.ExitNobody)
	got = decode[cli.OrderJSON](t, w.do("undrain", "a", "--json").expect(0).stdout.String())
	if want := (cli.OrderJSON{Event: "undrained", Member: "a", Changed: true}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	a.stdout.await(a, "works")
	w.do("undrain", "a").expect(0) // it is not drained any more
}

func TestDrainWarnsOfAnUnknownName(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lead("web-1", append([]string{"web"}, forever...)...)
	w.once("true", "--id", "host-a").expect(0)
	for name, want := range map[string]int{"web-1": 0, "host-a": 0, "web1": 1} {
		if p := w.do("drain", name, "--yes").expect(0); count(p, "check the name") != want {
			t.Errorf("drain %s: want %d warnings, got %q", name, want, p.stderr.String())
		}
	}
}

func TestPause(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	got := decode[cli.OrderJSON](t, w.do("pause", "n", "--yes", "--reason", "a\tmove", "--json").expect(0).stdout.String())
	if want := (cli.OrderJSON{Event: "paused", Election: "n", ReasonJSON: snapshot.ReasonJSON{By: cli.Operator(), Why: "a\tmove"}, Changed: true}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	a := w.member("a", append([]string{"n"}, forever...)...)
	w.do("leader", "n").expect(cli.ExitNobody)
	paused := `paused by ` + cli.Operator() + `: "a\tmove"` + w.since(keyspace.PauseKey("n"))
	w.do("status", "n").expect(0).says(candidates("a|waiting|0|-|-") + paused + "\n")
	w.do("status").expect(0).says(table("ELECTION|LEADER|TOKEN|ENDPOINT|WAITING|NOTE", "n|-|-|-|1|"+paused))
	s := decode[snapshot.EntryJSON](t, w.do("status", "n", "--json").expect(0).stdout.String())
	if s.Paused == nil || *s.Paused != (snapshot.ReasonJSON{By: cli.Operator(), Why: "a\tmove"}) {
		t.Errorf("got %+v", s)
	}
	w.do("unpause", "n").expect(0).says("n is no longer paused: members can be elected again\n")
	a.stdout.await(a, "works")
	w.do("unpause", "n", "--json").expect(0).says(`{"event":"unpaused","election":"n","changed":false}` + "\n")
	w.do("pause", "n", "--yes").expect(0).says("n is paused: no member can be elected until it is unpaused\n")
	if w.token("n") == 0 { // the leader goes on
		t.Error("nobody leads")
	}
	p := w.do("depose", "n", "--yes", "--wait", "50ms").expect(1)
	expectOneError(t, p, "no member was elected within 50ms; the election is paused by "+cli.Operator())
}

// A command fails before it creates anything if its arguments are bad, or if it has neither --yes
// nor a terminal to ask for confirmation.
func TestBadOrders(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	reason := strings.Repeat("x", tenure.MaxReason+1)
	for _, c := range []struct {
		args []string
		says string
	}{
		{[]string{"depose", "n"}, "no terminal to ask for confirmation: add --yes to confirm"},
		{[]string{"transfer", "n", "--to", "a"}, "add --yes to confirm"},
		{[]string{"pause", "n"}, "add --yes to confirm"},
		{[]string{"drain", "a"}, "add --yes to confirm"},
		{[]string{"depose", "--yes"}, "want the name of one election, got 0 arguments"},
		{[]string{"depose", "", "--yes"}, "election name is empty: want 1 to 1024 bytes"},
		{[]string{"depose", long, "--yes"}, "election name has 1025 bytes: want at most 1024"},
		{[]string{"depose", "caf\xe9", "--yes"}, `election name "caf\xe9" is not UTF-8`},
		{[]string{"depose", "n", "--yes", "--token", "-1"}, `invalid --token -1: want one that "tenure leader --json" has shown`},
		{[]string{"depose", "n", "--yes", "--token", "x"}, `invalid argument "x" for "--token"`},
		{[]string{"depose", "n", "--yes", "--wait", "-1s"}, "invalid --wait -1s: want 0s or more"},
		{[]string{"depose", "n", "--yes", "--reason", reason}, "--reason has 1025 bytes: want at most 1024"},
		{[]string{"depose", "n", "--yes", "--reason", "\xe9"}, `--reason "\xe9" is not UTF-8`},
		{[]string{"transfer", "n", "m", "--yes", "--to", "a"}, "want the name of one election, got 2 arguments"},
		{[]string{"transfer", "n", "--yes"}, "want --to MEMBER"},
		{[]string{"transfer", "n", "--yes", "--to", ""}, "--to is empty: want 1 to 1024 bytes"},
		{[]string{"transfer", "n", "--yes", "--to", long}, "--to has 1025 bytes"},
		{[]string{"transfer", "n", "--yes", "--to", "a", "--timeout", "0"}, "invalid --timeout 0s: want more than 0s"},
		{[]string{"transfer", "n", "--yes", "--to", "a", "--token", "-1"}, "invalid --token -1"},
		{[]string{"transfer", "n", "--yes", "--to", "a", "--reason", reason}, "--reason has 1025 bytes"},
		{[]string{"transfer", "", "--yes", "--to", "a"}, "election name is empty"},
		{[]string{"pause", "--yes"}, "want the name of one election"},
		{[]string{"pause", "", "--yes"}, "election name is empty"},
		{[]string{"pause", "n", "--yes", "--reason", reason}, "--reason has 1025 bytes"},
		{[]string{"unpause"}, "want the name of one election"},
		{[]string{"unpause", long}, "election name has 1025 bytes"},
		{[]string{"unpause", "n", "--reason", "r"}, "unknown flag: --reason"},
		{[]string{"drain", "--yes"}, "want the id of one member, or --host HOST"},
		{[]string{"drain", "a", "b", "--yes"}, "want the id of one member, got 2 arguments"},
		{[]string{"drain", "", "--yes"}, "member id is empty: want 1 to 1024 bytes"},
		{[]string{"drain", long, "--yes"}, "member id has 1025 bytes"},
		{[]string{"drain", "a", "--yes", "--reason", reason}, "--reason has 1025 bytes"},
		{[]string{"undrain"}, "want the id of one member"},
		{[]string{"undrain", ""}, "member id is empty"},
	} {
		expectOneError(t, w.refuse(c.args...).expect(cli.ExitUsage).says(""), c.says)
	}
	if files := w.files(); len(files) > 0 {
		t.Errorf("left %q", files)
	}
}
