package command

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/status/snapshot"
)

func TestDepose(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.join("n", tenure.Options{ID: "a", TTL: time.Hour})
		token := w.token("n")
		w.member("n", "b")
		w.do("depose n --yes --reason", "works no more").expect(0).
			says(fmt.Sprintf("the seat is vacant: a, token %d, was deposed by %s: works no more\n", token, cli.Operator()))
		w.awaitLeader("b")
		if next := w.token("n"); next <= token {
			t.Errorf("token %d after %d", next, token)
		}
	})
}

func TestDeposeWaitsForTheNextLeader(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.join("n", tenure.Options{ID: "a", Endpoint: "10.0.0.1:80"})
		token := w.token("n")
		w.join("n", tenure.Options{ID: "b", Endpoint: "10.0.0.2:80"})
		lines := values[cli.OutcomeJSON](w.do("depose n --yes --json --wait 1m").expect(0))
		vacant, elected := lines[0], lines[1].EventJSON
		want := snapshot.VacancyJSON{Deposed: "a", Endpoint: "10.0.0.1:80", Token: token, TTL: "15s", By: cli.Operator()}
		equal(t, vacant, cli.OutcomeJSON{Event: "vacant", Election: "n", Vacancy: &want, Changed: true})
		next := w.token("n")
		equal(t, elected, cli.EventJSON{Event: "elected", Election: "n", Leader: "b", Endpoint: "10.0.0.2:80", Token: next})
		// a stands back now, so nobody takes over at once.
		p := w.do("depose n --yes --wait 50ms").expect(1).
			says(fmt.Sprintf("the seat is vacant: b, token %d, was deposed by %s\n", next, cli.Operator()))
		p.expectOneError("no member was elected within 50ms")
	})
}

func TestDeposeWaitSaysWhoLeads(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.member("n", "a")
		w.join("n", tenure.Options{ID: "b", Endpoint: "10.0.0.2:80"})
		w.do("depose n --yes --wait 1m").expect(0).matches(fmt.Sprintf(`\nb at 10.0.0.2:80 leads, token %d\n$`, w.token("n")))
	})
}

// With --token, depose must not end the term of any other leader.
func TestDeposeIsOfTheLeaderThatWasSeen(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.member("n", "a")
		token := w.token("n")
		w.do("depose n --yes --token", fmt.Sprint(token+1)).fails(1, "the leader has changed", fmt.Sprintf("a leads, token %d", token))
		equal(t, w.token("n"), token)
		w.do("depose n --yes --token", fmt.Sprint(token)).expect(0)
	})
}

func TestVacancyIsShownWithItsReason(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		watch := w.start("watch n")
		events := w.start("watch n --json")
		w.join("n", tenure.Options{ID: "a", Endpoint: "10.0.0.1:80", TTL: time.Hour}).crash()
		token := w.token("n")
		by := cli.Operator()
		vacancy := fmt.Sprintf("a, token %d, was deposed by %s: %q", token, by, "does\nnot answer")
		w.do("depose n --yes --reason", "does\nnot answer").expect(0).says("the seat is vacant: " + vacancy + "\n")

		w.do("status n").expect(0).says(candidates("a|deposed|0|-|10.0.0.1:80") + "vacant: " + vacancy + "\n")
		w.do("status").expect(0).says(table("ELECTION|LEADER|TOKEN|ENDPOINT|WAITING|NOTE", "n|-|-|-|0|vacant: "+vacancy))
		want := snapshot.VacancyJSON{Deposed: "a", Endpoint: "10.0.0.1:80", Token: token, TTL: "1h0m0s", By: by, Why: "does\nnot answer"}
		s := value[snapshot.StatusJSON](w.do("status n --json").expect(0))
		if s.Leader != nil || s.Vacancy == nil || *s.Vacancy != want || s.Candidates[0].State != "deposed" {
			t.Errorf("got %+v, want the vacancy %+v", s, want)
		}
		w.do("leader n").expect(cli.ExitNobody).says("")

		watch.stop().says(fmt.Sprintf("vacant\nelected a token %d 10.0.0.1:80\nvacant: %s\n", token, vacancy))
		equal(t, values[cli.EventJSON](events.stop())[2], cli.EventJSON{Event: "vacant", Election: "n", Vacancy: &want})
		w.start("watch n").stop().says("vacant: " + vacancy + "\n")

		// Another depose changes neither the vacancy nor its first reason.
		w.do("depose n --reason again --yes").expect(0).says("the seat is already vacant: " + vacancy + "\n")
		w.do("depose n --token", fmt.Sprint(token), "--yes").expect(0)
		w.do("depose n --token 1 --yes").fails(1, "the leader has changed")
		w.do("transfer n --to b --yes").fails(cli.ExitNobody, "the election has no leader: "+vacancy)
	})
}

func TestNobodyLeads(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for _, line := range []string{"depose n", "depose n --json", "depose n --token 1", "transfer n --to a"} {
			w.do(line, "--yes").fails(cli.ExitNobody, strings.Fields(line)[0]+` "n": the election has no leader`)
		}
		equal(t, len(w.entries()), 0)
	})
}

// None of these transfers changes the leader.
func TestTransferThatCannotBe(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.member("n", "a")
		w.member("n", "b")
		w.member("n", "c")
		token := w.token("n")
		w.do("transfer n --to nobody --yes").fails(1, `not a candidate: "nobody"`, "these can take over: b, c")
		w.do("transfer n --to b --yes --token 1").fails(1, "the leader has changed", fmt.Sprintf("a leads, token %d", token))
		w.do("drain c --yes").expect(0)
		w.do("transfer n --to c --yes").fails(1, `not a candidate: "c" is draining`, "these can take over: b\n")
		w.do("pause n --yes --reason", "a move").expect(0)
		w.do("transfer n --to b --yes").fails(1, "paused by "+cli.Operator()+": a move", `until "tenure unpause"`)
		w.do("transfer n --to a --yes").expect(0).says(fmt.Sprintf("a leads, token %d\n", token)) // a leads already
		equal(t, w.token("n"), token)
	})
}

func TestTransferGoesOnWhenNobodyWaits(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.member("n", "a").stopTime = 5 * time.Second
		w.member("n", "b")
		w.do("transfer n --to b --yes --timeout 1s").fails(1, "a has not handed over within 1s; the hand-over continues")
		w.awaitLeader("b")
	})
}

func TestTransferWentElsewhere(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.member("n", "a").stopTime = 5 * time.Second
		w.member("n", "b")
		c := w.member("n", "c")
		p := w.start("transfer n --to c --yes")
		c.leave()
		p.fails(1, `went to another: "b" leads`)
		w.awaitLeader("b")
	})
}
