//go:build unix

package test

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/snapshot"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

const noWord = "no word of its end (crashed, cut off, or just over)"

// history returns the terms of an election as the command prints them.
func (w *world) history(election string) []snapshot.TermJSON {
	w.t.Helper()
	var all []snapshot.TermJSON
	for line := range strings.Lines(w.do("history", election, "--json").expect(0).stdout.String()) {
		term := decode[snapshot.TermJSON](w.t, line)
		if n := len(all); term.Election != election || n > 0 && term.Token <= all[n-1].Token {
			w.t.Errorf("%+v after %+v", term, all)
		}
		all = append(all, term)
	}
	return all
}

// tells waits until the history has exactly these terms, each as "MEMBER: CAUSE".
func (w *world) tells(election string, want ...string) {
	w.t.Helper()
	testenv.Eventually(w.t, fmt.Sprintf("history %q", want), func() bool {
		var got []string
		for _, term := range w.history(election) {
			got = append(got, term.Member+": "+term.Cause)
		}
		return slices.Equal(got, want)
	})
}

func TestHistoryHasEachTermWithItsCause(t *testing.T) {
	t.Parallel()
	everyEnd(newWorld(t))
}

func TestHistoryOverEtcd(t *testing.T) {
	round.Also(t, "stores/breadth")
	testenv.Representative(t, false) // the test over SQLite stands for it
	t.Parallel()
	_, hosts := startEtcd(t, etcdtest.Options{Members: 1})
	everyEnd(newWorldOver(t, t.TempDir(), "etcd://"+hosts+"/history"))
}

// everyEnd ends terms in every possible way, and checks the history.
func everyEnd(w *world) {
	w.t.Helper()
	began := time.Now()
	var want []string
	w.do("run", "n", "--id", "done", "--", "true").expect(0)
	want = append(want, "done: tenure: resigned")
	if got := w.history("n"); len(got) != 1 || got[0].Cause != "tenure: resigned" { // at once: run waits until it is written
		w.t.Errorf("got %+v", got)
	}
	args := append([]string{"n"}, forever...)
	a := w.lead("a", args...)
	b := w.member("b", args...)
	w.do("transfer", "n", "--to", "b", "--yes", "--reason", "b is faster").expect(0)
	want = append(want, "a: tenure: transferred to b by "+cli.Operator()+": b is faster")
	b.stdout.await(b, "works")
	w.do("depose", "n", "--yes", "--reason", "it hangs").expect(0)
	want = append(want, "b: tenure: deposed by "+cli.Operator()+": it hangs")
	a.stdout.awaitTimes(a, "works", 2)
	w.awaitState("b", "waiting")
	a.signal(syscall.SIGKILL)
	a.wait()
	want = append(want, "a: tenure: leadership lost: its tenure process was killed or has crashed")
	b.stdout.awaitTimes(b, "works", 2)
	w.tells("n", append(want, "b: ")...)
	b.signal(syscall.SIGTERM)
	b.wait()
	want = append(want, "b: told to stop by a signal: terminated")
	w.tells("n", want...)
	for i, term := range w.history("n") {
		if term.From.Before(began.Truncate(time.Millisecond)) || term.To.Before(term.From) || term.To.After(time.Now()) {
			w.t.Errorf("term %d: from %v to %v", i, term.From, term.To)
		}
	}
}

func TestHistoryAsATable(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("history", "n").expect(0).says("")
	w.do("history", "n", "--json").expect(0).says("")
	w.look(func(st store.Store) error {
		_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("history/n", []byte(`{"v":1,"terms":[
			{"token":3,"member":"a\nb","endpoint":"10.0.0.1:80","from":"2026-11-30T23:59:59.1Z","to":"2026-12-01T01:02:03.6Z","cause":"tenure: resigned"},
			{"token":5,"member":"c","from":"2026-12-01T01:02:04+02:00","to":"2026-11-30T23:02:04.25Z","cause":"a\tb"},
			{"token":9,"member":"d","from":"2026-12-01T01:02:05Z"}]}`), store.NoLease)}})
		return err
	})
	rows := []string{
		"TOKEN|MEMBER|ENDPOINT|FROM|TO|LASTED|CAUSE",
		`3|"a\nb"|10.0.0.1:80|2026-11-30 23:59:59Z|2026-12-01 01:02:03Z|1h2m5s|resigned`,
		`5|c|-|2026-11-30 23:02:04Z|2026-11-30 23:02:04Z|250ms|"a\tb"`,
		"9|d|-|2026-12-01 01:02:05Z|-|-|" + noWord,
	}
	w.do("history", "n").expect(0).says(table(rows...))
	w.do("history", "n", "-n", "1").expect(0).says(table(rows[0], rows[3]))
	w.do("history", "n", "-n", "4").expect(0).says(table(rows...))
	w.do("history", "n", "--json", "-n", "1").expect(0).
		says(`{"election":"n","token":9,"member":"d","endpoint":"","from":"2026-12-01T01:02:05Z","cause":"` + noWord + `"}` + "\n")

	w.do("history", "n", "--clear", "--yes").expect(0).says("")
	w.do("history", "n").expect(0).says("")

	w.lead("e", append([]string{"n", "--endpoint", "10.0.0.2:80"}, forever...)...)
	testenv.Eventually(t, "a term that goes on", func() bool { return !w.history("n")[0].From.IsZero() })
	e := w.history("n")[0]
	w.do("history", "n").expect(0).says(table(rows[0],
		fmt.Sprintf("%d|e|10.0.0.2:80|%s|-|-|-", e.Token, e.From.Format("2006-01-02 15:04:05Z"))))
}

func TestHistoryThatCannotBeRead(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.look(func(st store.Store) error {
		_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("history/n", []byte("?"), store.NoLease)}})
		return err
	})
	expectOneError(t, w.do("history", "n").expect(cli.ExitFailed).says(""), `read history of "n": corrupt record`)
	a := w.lead("a", append([]string{"n"}, forever...)...) // a member can still lead
	a.stderr.await(a, "leave terms out of history: corrupt record")
	token := w.token("n")
	p := w.do("history", "n").expect(cli.ExitFailed).says(table("TOKEN|MEMBER|ENDPOINT|FROM|TO|LASTED|CAUSE", fmt.Sprintf("%d|a|-|-|-|-|-", token)))
	expectOneError(t, p, "corrupt record")
	w.do("history", "n", "--clear", "--yes").expect(0)
	a.signal(syscall.SIGTERM)
	a.wait()
	w.tells("n", "a: told to stop by a signal: terminated")
}

func TestHistoryFlagsThatCannotBe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, c := range []struct {
		args []string
		says string
	}{
		{nil, "want the name of one election"},
		{[]string{"n", "-n", "0"}, "invalid -n 0: want 1 or more"},
		{[]string{"n", "-n", "many"}, "many"},
		{[]string{"n", "--clear", "-n", "1", "--yes"}, "leave -n out"},
		{[]string{"n", "--clear"}, "add --yes to confirm"},
		{[]string{"n", "--yes"}, "--yes needs --clear"},
		{[]string{strings.Repeat("n", tenure.MaxName+1)}, "election name has 1025 bytes"},
	} {
		p := w.do(append([]string{"history"}, c.args...)...).expect(cli.ExitUsage).says("")
		if got := p.stderr.String(); !strings.Contains(got, c.says) {
			t.Errorf("%q says %q, want %q", c.args, got, c.says)
		}
	}
	if files := w.files(); len(files) > 0 {
		t.Errorf("left %q", files)
	}
}

func TestAFailedCommandIsNoCleanEnd(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("run", "broken", "--id", "a", "--", "sh", "-c", "exit 3").expect(3)
	w.do("run", "finished", "--id", "a", "--", "true").expect(0)
	w.tells("broken", "a: command failed: exit code 3")
	if got := w.do("status").expect(0).stdout.String(); !strings.Contains(got, "broken") || strings.Contains(got, "finished") {
		t.Errorf("want broken as the only outage:\n%s", got)
	}
}
