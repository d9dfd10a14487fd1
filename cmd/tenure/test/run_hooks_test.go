//go:build unix

package test

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/hook"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

// noted is a hook that appends its event, token and member to a file.
const noted = `echo "$TENURE_EVENT ${TENURE_TOKEN:-0} $TENURE_MEMBER" >>hooks`

// allNoted holds flags with hooks that write all events to one file.
var allNoted = []string{"--on-elected", noted, "--on-lost", noted, "--on-follower", noted, "--on-error", noted}

// hooked starts a campaign with hooks, and waits until it is a candidate.
func (w *world) hooked(id string, args ...string) *proc {
	w.t.Helper()
	p := w.start(append([]string{"campaign", "n", "--id", id}, args...)...)
	p.stderr.await(p, "waits to lead")
	w.awaitCandidate(id)
	return p
}

// awaitHooks waits until the hooks have written text.
func (w *world) awaitHooks(text string) {
	w.t.Helper()
	testenv.Eventually(w.t, fmt.Sprintf("%q from the hooks", text), func() bool {
		all, _ := os.ReadFile(w.path("hooks")) // it may not be there yet
		return strings.Contains(string(all), text)
	})
}

// ends stops a process with TERM, and fails unless it ends with exit code 0.
func (p *proc) ends() {
	p.t.Helper()
	p.signal(syscall.SIGTERM)
	p.expect(0)
}

// TestHooksKnowTheElection checks that a hook finds each variable once, whatever the environment of
// the campaign contains. A variable that does not apply to the event is empty.
func TestHooksKnowTheElection(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const environment = `{ tr '\0' '\n' </proc/$$/environ || env; }` // only /proc shows duplicates, and macOS has none
	const dump = environment + ` | grep -E '^TENURE_(EVENT|ROLE|ELECTION|MEMBER|STORE|LEADER|ENDPOINT|TOKEN|REASON)=' | sort >$TENURE_MEMBER.$TENURE_EVENT.new && mv $TENURE_MEMBER.$TENURE_EVENT.new $TENURE_MEMBER.$TENURE_EVENT`
	stale := []string{"TENURE_TOKEN=999", "TENURE_LEADER=nobody", "TENURE_REASON=none", "TENURE_EVENT=x", "TENURE_MEMBER=other", "TENURE_ELECTION=other"}
	expect := func(file string, want ...string) {
		t.Helper()
		testenv.Eventually(t, "hook "+file, func() bool { _, err := os.Stat(w.path(file)); return err == nil })
		want = append(want, "TENURE_ELECTION=n", "TENURE_STORE="+w.store)
		slices.Sort(want)
		if got := w.read(file); got != strings.Join(want, "\n")+"\n" {
			t.Errorf("%s: got\n%swant %q", file, got, want)
		}
	}
	a := w.command("campaign", "n", "--id", "a", "--endpoint", "10.0.0.1:80",
		"--on-elected", dump, "--on-lost", dump, "--on-follower", dump+"; exit 7", "--on-error", dump).setenv(stale...).begin()
	a.stderr.await(a, "elected")
	first := w.token("n")
	expect("a.elected", "TENURE_EVENT=elected", "TENURE_ROLE=leader", "TENURE_MEMBER=a", "TENURE_LEADER=a",
		"TENURE_ENDPOINT=10.0.0.1:80", fmt.Sprint("TENURE_TOKEN=", first), "TENURE_REASON=")

	observer := w.command("campaign", "n", "--observe", "--on-follower", dump).setenv(stale...).begin()
	expect(".follower", "TENURE_EVENT=follower", "TENURE_ROLE=observer", "TENURE_MEMBER=", "TENURE_LEADER=a",
		"TENURE_ENDPOINT=10.0.0.1:80", fmt.Sprint("TENURE_TOKEN=", first), "TENURE_REASON=")
	observer.ends()

	b := w.hooked("b", "--endpoint", `10.0.0.2:80 "$x"`)
	w.do("transfer", "n", "--to", "b", "--yes", "--reason", "a move").expect(0)
	second := w.token("n")
	expect("a.lost", "TENURE_EVENT=lost", "TENURE_ROLE=follower", "TENURE_MEMBER=a", "TENURE_LEADER=",
		"TENURE_ENDPOINT=", fmt.Sprint("TENURE_TOKEN=", first), "TENURE_REASON=tenure: transferred to b by "+cli.Operator()+": a move")
	expect("a.follower", "TENURE_EVENT=follower", "TENURE_ROLE=follower", "TENURE_MEMBER=a", "TENURE_LEADER=b",
		`TENURE_ENDPOINT=10.0.0.2:80 "$x"`, fmt.Sprint("TENURE_TOKEN=", second), "TENURE_REASON=")
	expect("a.error", "TENURE_EVENT=error", "TENURE_ROLE=follower", "TENURE_MEMBER=a", "TENURE_LEADER=b",
		`TENURE_ENDPOINT=10.0.0.2:80 "$x"`, fmt.Sprint("TENURE_TOKEN=", second), "TENURE_REASON=on-follower: exit code 7")
	b.ends()
	a.ends()
	w.expectEmpty()
}

// hookLine is one line of noted.
type hookLine struct {
	event  string
	token  tenure.Token
	member string
}

// expectPairs fails unless the elected and lost events of all members come in pairs that do not
// overlap, with rising tokens. It also fails if a follower hook runs twice for a term, or for the
// member's own term. It returns the number of terms.
func (w *world) expectPairs() (terms int) {
	w.t.Helper()
	var leads, last tenure.Token
	told := map[hookLine]bool{}
	for text := range strings.Lines(w.read("hooks")) {
		var l hookLine
		if _, err := fmt.Sscan(text, &l.event, &l.token, &l.member); err != nil {
			w.t.Fatalf("line %q: %v", text, err)
		}
		if told[l] && l.event != "error" {
			w.t.Errorf("twice: %q", text)
		}
		told[l] = true
		switch l.event {
		case "elected":
			if leads != 0 || l.token <= last {
				w.t.Errorf("%q while %d leads, and after %d", text, leads, last)
			}
			leads, last = l.token, l.token
			terms++
		case "lost":
			if l.token != leads {
				w.t.Errorf("%q while %d leads", text, leads)
			}
			leads = 0
		case "follower":
			if told[hookLine{"elected", l.token, l.member}] {
				w.t.Errorf("of its own term: %q", text)
			}
		}
	}
	if leads != 0 {
		w.t.Errorf("the term of token %d was not lost", leads)
	}
	return terms
}

// TestHooksOfAHandOverAreInOrder checks that the hooks of two members run in one consistent order,
// over any store.
func TestHooksOfAHandOverAreInOrder(t *testing.T) {
	t.Parallel()
	for name, world := range map[string]func(t *testing.T) *world{
		"sqlite": func(t *testing.T) *world { return newWorld(t) },
		"etcd": func(t *testing.T) *world {
			_, hosts := startEtcd(t, etcdtest.Options{Members: 1})
			return newWorldOver(t, t.TempDir(), "etcd://"+hosts+"/hooks")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := world(t)
			// The lost hook is slow, and the next elected hook must not begin before it ends.
			args := append(slices.Clone(allNoted), "--on-lost", "sleep 0.05; "+noted)
			a := w.hooked("a", args...)
			w.awaitHooks("elected")
			b := w.hooked("b", args...)
			const moves = 6
			for i := range moves {
				from, to := "a", "b"
				if i%2 == 1 {
					from, to = to, from
				}
				w.awaitHooks(fmt.Sprintf("elected %d %s\n", w.token("n"), from)) // the hook has ended, or nearly
				w.do("transfer", "n", "--to", to, "--yes").expect(0)
			}
			w.awaitHooks(fmt.Sprintf("elected %d a\n", w.token("n")))
			a.ends()
			w.awaitHooks(fmt.Sprintf("elected %d b\n", w.token("n")))
			b.ends()
			if terms := w.expectPairs(); terms != moves+2 {
				t.Errorf("%d terms, want %d:\n%s", terms, moves+2, w.read("hooks"))
			}
			w.expectEmpty()
		})
	}
}

// TestAFollowerHookIsSuperseded checks that follower hooks skip leaders whose terms end before
// their turn. A hook that runs for a leader is stopped when the leader's term ends.
func TestAFollowerHookIsSuperseded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	observer := w.start("campaign", "n", "--observe", "--on-follower",
		`case $TENURE_LEADER in a) trap '' TERM; echo begun; while :; do sleep 0.01; done;; esac; echo $TENURE_LEADER leads`, "--on-error", "echo an error")
	a := w.hooked("a")
	observer.stdout.await(observer, "begun")
	w.hooked("b")
	w.hooked("c")
	began := time.Now()
	for _, to := range []string{"b", "c"} {
		w.do("transfer", "n", "--to", to, "--yes").expect(0)
	}
	late := time.Since(began) >= hook.Grace // on a busy host, b's turn comes before its term ends
	observer.stdout.await(observer, "c leads\n")
	got := observer.stdout.String()
	observer.ends()
	a.ends()
	if late {
		t.Skipf("NOT TESTED: the hook leaves out a term that has ended: the transfers took more than %v", hook.Grace)
	}
	if got != "begun\nc leads\n" {
		t.Errorf("the hooks have printed %q", got)
	}
}

func TestAFailingElectedHookHandsOverAndStandsBack(t *testing.T) {
	t.Parallel()
	for name, hook := range map[string]string{
		"exit code": "exit 3", "signal": "kill -9 $$", "no such command": "no-such-command",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			first := w.hooked("first")
			failing := w.hooked("failing", append(slices.Clone(allNoted), "--on-elected", "echo tried; "+hook)...)
			next := w.hooked("next", "--on-elected", "echo works")
			first.ends()
			next.stdout.await(next, "works")
			failing.stdout.await(failing, "tried")
			if n := strings.Count(failing.stdout.String(), "tried"); n != 1 {
				t.Errorf("tried %d times, while another waited", n)
			}
			w.awaitHooks("error")
			next.ends()
			failing.stderr.await(failing, "backing off for") // even if it is the only member
			if n := strings.Count(failing.stdout.String(), "tried"); n > tenure.DefaultFlapLimit+2 {
				t.Errorf("tried %d times before that", n)
			}
			failing.ends()
			if got := w.read("hooks"); strings.Contains(got, "lost") || strings.Count(got, "error") != 1 {
				t.Errorf("hooks: %s", got)
			}
			w.expectEmpty()
		})
	}
}

// TestAnElectedHookThatHangsIsKilledAndRefusesTheTerm checks a hook that ignores TERM, and hangs
// together with the processes that it has started. The hook still refuses the term, and leaves
// nothing behind. It may have done part of its work, so --on-lost runs before the next member leads.
func TestAnElectedHookThatHangsIsKilledAndRefusesTheTerm(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	first := w.hooked("first")
	hanging := w.hooked("hanging", "--hook-timeout", "4s", "--on-error", `echo "$TENURE_REASON"`,
		"--on-elected", `trap '' TERM; (sleep 1000; sleep 1000) & echo begun; while :; do sleep 0.01; done`, "--on-lost", "echo lost >>order")
	next := w.hooked("next", "--on-elected", "echo next >>order; echo works")
	began := time.Now()
	first.ends()
	next.stdout.await(next, "works")
	if took := time.Since(began); took < 4*time.Second+hook.Grace {
		t.Errorf("the next leads after %v, and a hook may still have run", took)
	}
	hanging.stdout.await(hanging, "on-elected: stopped, because it has not ended within 4s")
	hanging.ends()
	next.ends()
	if got := w.read("order"); got != "lost\nnext\n" {
		t.Errorf("order: %q", got)
	}
	w.expectEmpty()
}

func TestStopDuringLostHookAfterTimeoutExitsWithZero(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.hooked("a", "--hook-timeout", "3s", "--on-elected", "sleep 1000", "--on-lost", "echo undoes; sleep 1")
	a.stdout.await(a, "undoes")
	a.ends()
}

// TestACleanEndStopsTheElectedHookFirst checks that the end of a term first stops the elected hook,
// and that the seat is handed over only after that.
func TestACleanEndStopsTheElectedHookFirst(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.hooked("a", "--on-elected", `trap 'echo a stopped >>order; exit 1' TERM; echo begun; while :; do sleep 0.01; done`,
		"--on-lost", `sleep 0.2; echo "a lost" >>order`)
	a.stdout.await(a, "begun")
	b := w.hooked("b", "--on-elected", "echo b elected >>order; echo works")
	a.ends()
	b.stdout.await(b, "works")
	if got := w.read("order"); got != "a stopped\na lost\nb elected\n" {
		t.Errorf("order: %q", got)
	}
	b.ends()
	w.expectEmpty()
}

// TestAForcedEndKillsTheElectedHookInTime checks that a hook of a lost leadership does not work
// while another member leads, whatever has happened to the campaign. The on-lost hook gets the
// reason for the loss.
func TestAForcedEndKillsTheElectedHookInTime(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		strike func(w *world, a *proc)
		reason string
	}{
		{"deposed", func(w *world, _ *proc) { w.do("depose", "n", "--yes").expect(0) }, "deposed"},
		{"stopped", func(_ *world, a *proc) { stopUnlocked(a) }, "session expired"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			const work = `trap 'echo asked' TERM; echo works; while :; do echo $TENURE_MEMBER >>lines; sleep 0.005; done`
			args := []string{"--on-elected", work, "--on-lost", `echo "lost: $TENURE_REASON"`}
			a := w.hooked("a", append(args, "--ttl", lastingTTL.String())...)
			a.stdout.await(a, "works")
			b := w.hooked("b", args...)
			c.strike(w, a)
			b.stdout.await(b, "works")
			testenv.Eventually(t, "work of b", func() bool { return strings.Count(w.read("lines"), "b\n") > 3 })
			if first := strings.Index(w.read("lines"), "b"); strings.Contains(w.read("lines")[first:], "a") {
				t.Error("both work")
			}
			a.signal(syscall.SIGCONT)
			a.stdout.await(a, "lost: ")
			a.stdout.await(a, c.reason)
			if got := a.stdout.String(); strings.Count(got, "lost: ") != 1 || strings.Contains(got, "asked") {
				t.Errorf("the hooks have printed %q", got) // there is no time for TERM
			}
			w.awaitCandidate("a")
		})
	}
}

func TestSignalsEndACampaignThatWaits(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	leader := w.hooked("leader", "--ttl", keptTTL)
	leader.token()
	before := w.keys()
	for _, sig := range endings {
		id := fmt.Sprint("waits for ", sig)
		p := w.hooked(id, allNoted...)
		w.awaitHooks(id) // it knows the leader
		p.signal(sig)
		p.expect(0)
	}
	if after := w.keys(); !slices.Equal(before, after) {
		t.Errorf("the store held %q, and holds %q", before, after)
	}
	if strings.Contains(w.read("hooks"), "lost") {
		t.Errorf("who never led has lost: %s", w.read("hooks"))
	}
	leader.ends()
	w.expectEmpty()
}

func TestASecondSignalKillsTheHook(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.hooked("a", "--on-elected", "echo works", "--on-lost", `trap '' TERM INT; (sleep 1000) & echo ending; while :; do sleep 0.01; done`)
	p.stdout.await(p, "works")
	p.signal(syscall.SIGTERM)
	p.stdout.await(p, "ending")
	p.signalAgain(syscall.SIGINT)
	p.expect(128 + int(syscall.SIGINT))
	w.expectEmpty() // the seat was handed over
}

// TestHooksDieWithTheCampaign checks that a killed campaign leaves no hook behind, and no process
// that a hook has started.
func TestHooksDieWithTheCampaign(t *testing.T) {
	t.Parallel()
	for _, event := range []string{"elected", "follower", "lost", "error"} {
		t.Run(event, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			// With this long TTL, the deadline cannot be what ends them.
			args := []string{"--ttl", keptTTL, "--on-" + event, `trap '' TERM HUP; (sleep 1000; sleep 1000) & echo begun; sleep 1000`}
			if event == "follower" {
				w.hooked("leader")
			}
			switch event {
			case "error":
				args = append(args, "--on-elected", "exit 1")
			case "lost":
				args = append(args, "--on-elected", "echo works")
			}
			p := w.start(append([]string{"campaign", "n", "--id", "a"}, args...)...)
			if event == "lost" {
				p.stdout.await(p, "works")
				p.signal(syscall.SIGTERM)
			}
			p.stdout.await(p, "begun")
			p.signal(syscall.SIGKILL)
			p.wait()
			if event == "follower" {
				w.procs[0].ends()
			}
			w.expectNoProcess()
		})
	}
}

// TestACampaignThatIsKilledHandsOverAfterItsHookOfLost checks the hand-over after a campaign was
// killed. Processes that the elected hook has started may still run. So the next leader waits for
// the lost hook, or for the TTL if the lost hook fails or is missing.
func TestACampaignThatIsKilledHandsOverAfterItsHookOfLost(t *testing.T) {
	t.Parallel()
	for name, lost := range map[string]string{"it succeeds": "echo $TENURE_TOKEN >lost", "it fails": "echo >lost; exit 1", "there is none": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			args := args("campaign", "n", "--ttl", keptTTL, listening, "--on-elected", "echo works")
			if lost != "" {
				args = append(args, "--on-lost", lost)
			}
			a := w.start(append(args, "--id", "a")...)
			a.stdout.await(a, "works")
			a.site().awaitStatus("/leader/n", http.StatusOK) // its next guard is ready
			token := w.token("n")
			b := w.start("campaign", "n", "--id", "b", "--on-elected", "cat lost; echo works")
			b.stderr.await(b, "waits to lead")
			w.awaitCandidate("b")
			a.signal(syscall.SIGKILL)
			a.wait()
			if name == "it succeeds" {
				b.stdout.await(b, fmt.Sprintf("%d\nworks", token))
				b.ends()
				return
			}
			if lost != "" {
				testenv.Eventually(t, "the hook of lost", func() bool { return slices.Contains(w.files(), "lost") })
			}
			testenv.Eventually(t, "the end of the guard", func() bool { return len(marked(w.mark)) == 2 }) // b and its guard are left
			if now := w.token("n"); now != token {
				t.Errorf("token %d after %d: another leads", now, token)
			}
			b.ends()
		})
	}
}

// TestAHookLeavesNothingBehind checks that background processes of a hook end with the hook.
func TestAHookLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.hooked("a", "--on-elected", `(trap '' HUP; sleep 1000) & echo works`, "--on-follower", "true")
	p.stdout.await(p, "works")
	testenv.Eventually(t, "the end of the background job", func() bool { return len(marked(w.mark)) == 2 }) // the campaign and its guard
	p.ends()
}

// TestInputAndOutputOfHooks checks that hooks have no input, and that their output does not slow
// them down. The hook takes longer than the TTL, so its output must not delay renewals either.
func TestInputAndOutputOfHooks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const size = 3 << 20
	p := w.command("campaign", "n", "-q", "--ttl", lastingTTL.String(), "--on-elected", fmt.Sprintf(
		`cat; head -c %d /dev/zero; sleep %v; echo end`, size, (lastingTTL+time.Second).Seconds()), "--on-lost", "echo lost >&2")
	p.cmd.Stdin = strings.NewReader("for somebody else\n")
	p.begin()
	p.stdout.await(p, "end\n")
	out := []byte(p.stdout.String())
	if n := bytes.Count(out, []byte{0}); n != size || len(out) != n+len("end\n") {
		t.Errorf("%d bytes, of them %d zeros, want %d", len(out), n, size)
	}
	if got := p.stderr.String(); got != "" {
		t.Errorf("standard error: %q", got)
	}
	p.ends()
}

// TestACampaignOutlivesTheReaderOfItsOutput checks that a campaign continues when nobody reads its
// output, and still ends cleanly.
func TestACampaignOutlivesTheReaderOfItsOutput(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	r, pipe, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	p := w.command("campaign", "n", "--id", "a", "--on-elected", noted, "--on-lost", noted)
	p.cmd.Stdout, p.cmd.Stderr = pipe, pipe
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	p.begin()
	_ = pipe.Close() // our copy
	w.awaitHooks("elected")
	p.ends()
	w.awaitHooks("lost")
	w.expectPairs()
}

func TestOnceEndsWithTheFirstTerm(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.hooked("a", append(slices.Clone(allNoted), "--once")...)
	w.awaitHooks("elected")
	b := w.hooked("b", "--on-elected", "echo works")
	w.do("transfer", "n", "--to", "b", "--yes").expect(0)
	a.expect(0)
	b.ends()
	if terms := w.expectPairs(); terms != 1 {
		t.Errorf("%d terms", terms)
	}
	w.expectEmpty()
}

// TestACampaignOutlivesTheStore takes the store away for longer than the TTL, and for less. Only
// the longer outage ends the term. Neither ends the campaign, and on-error reports each failing
// request once.
func TestACampaignOutlivesTheStore(t *testing.T) {
	t.Parallel()
	const away = 10 * time.Second
	for _, c := range []struct {
		name string
		ttl  time.Duration
		lost bool
	}{{"shorter than the TTL", 3 * away, false}, {"longer", lastingTTL, true}} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			etcd, hosts := startEtcd(t, etcdtest.Options{Members: 1})
			server, err := etcd.Leader(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			w := newWorldOver(t, t.TempDir(), "etcd://"+hosts+"/away")
			p := w.hooked("a", append(slices.Clone(allNoted), "--ttl", c.ttl.Round(time.Second).String())...)
			w.awaitHooks("elected")
			if err := server.Stop(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(away) // the store must be away for this time
			if err := server.Cont(); err != nil {
				t.Fatal(err)
			}
			if c.lost {
				w.awaitHooks("lost")
				w.awaitHooks("error")
				p.stderr.awaitTimes(p, "elected, token", 2)
				w.awaitHooks(fmt.Sprintf("elected %d a", w.token("n")))
			} else {
				w.do("leader", "n").expect(0).says("a\n")
			}
			p.ends()
			want := 1
			if c.lost {
				want = 2
			}
			if terms := w.expectPairs(); terms != want {
				t.Errorf("%d terms, want %d:\n%s", terms, want, w.read("hooks"))
			}
			if n := strings.Count(w.read("hooks"), "error"); n > 6 { // each of a few requests, once
				t.Errorf("%d errors in %v:\n%s", n, away, p.stderr.String())
			}
		})
	}
}

// TestACampaignOutlivesASeatThatCannotBeRead checks that a campaign reports an unreadable seat, and
// later reads it again.
func TestACampaignOutlivesASeatThatCannotBeRead(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.put(store.Put("leaders/n", []byte("?"), store.NoLease))
	p := w.start("campaign", "n", "--observe", "--on-follower", "echo $TENURE_LEADER leads", "--on-error", `echo "$TENURE_REASON"`)
	p.stdout.await(p, "tenure: corrupt record")
	w.put(store.Delete("leaders/n"))
	w.hooked("a")
	p.stdout.await(p, "a leads\n")
	p.ends()
	if got := p.stdout.String(); strings.Count(got, "\n") != 2 {
		t.Errorf("hooks: %s", got)
	}
}

// put writes to the store without any checks.
func (w *world) put(ops ...store.Op) {
	w.t.Helper()
	w.look(func(st store.Store) error {
		_, err := st.Commit(w.t.Context(), store.Tx{Then: ops})
		return err
	})
}

func TestBadCampaigns(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, c := range []struct {
		args []string
		says string
	}{
		{nil, "want the name of one election, got 0 arguments"},
		{[]string{""}, "election name is empty"},
		{[]string{"n", "m"}, "got 2 arguments"},
		{[]string{"n", "--on-elected", ""}, "--on-elected is empty"},
		{[]string{"n", "--hook-timeout", "0"}, "invalid --hook-timeout 0s: want more than 0s and at most 24h0m0s"},
		{[]string{"n", "--hook-timeout", "2000000h"}, "invalid --hook-timeout 2000000h0m0s"},
		{[]string{"n", "--ttl", "1ms"}, "invalid --ttl 1ms"},
		{[]string{"n", "--id", long}, "--id has 1025 bytes"},
		{[]string{"n", "--observe"}, "--observe needs --on-follower"},
		{[]string{"n", "--observe", "--on-follower", "x", "--on-elected", "x"}, "--on-elected is for members"},
		{[]string{"n", "--observe", "--on-follower", "x", "--on-lost", "x"}, "--on-lost is for members"},
		{[]string{"n", "--observe", "--on-follower", "x", "--id", "x"}, "--id is for members"},
		{[]string{"n", "--observe", "--on-follower", "x", "--once"}, "--once is for members"},
	} {
		expectOneError(t, w.refuse(append([]string{"campaign"}, c.args...)...).expect(cli.ExitUsage).says(""), c.says)
	}
	if files := w.files(); len(files) > 0 {
		t.Errorf("left %q", files)
	}
}

func TestACampaignThatFailsForGoodSaysSo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.hooked("twin", "--ttl", lastingTTL.String())
	p := w.do("campaign", "n", "--id", "twin", "--on-error", "echo an error").expect(cli.ExitFailed).says("")
	if !strings.Contains(p.stderr.String(), `"twin" is alive`) {
		t.Errorf("standard error: %s", p.stderr.String())
	}
}
