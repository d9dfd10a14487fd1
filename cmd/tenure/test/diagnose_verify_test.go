//go:build unix

package test

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/rules"
	"github.com/tenure-go/tenure/internal/suites/leftout"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

// trialTime is how long a verify may take on a busy machine.
const trialTime = 4 * time.Minute

// endWithin waits up to d until a process ends, and returns its exit code.
func (p *proc) endWithin(t *testing.T, d time.Duration) int {
	t.Helper()
	select {
	case <-p.process.Ended():
	case <-time.After(d):
		t.Errorf("%q does not end; stderr:\n%s", p.cmd.Args[1:], p.stderr.String())
		p.signal(syscall.SIGKILL)
		<-p.process.Ended()
	}
	return p.cmd.ProcessState.ExitCode()
}

// inUse puts a key of another program into the store.
func (w *world) inUse() {
	w.t.Helper()
	w.look(func(st store.Store) error {
		_, err := st.Commit(w.t.Context(), store.Tx{Then: []store.Op{store.Put("of others", []byte("kept"), store.NoLease)}})
		return err
	})
}

// expectAsBefore fails the test unless the store holds only the unchanged key of inUse, and
// neither a lease nor a process is left.
func (w *world) expectAsBefore(leases func() int) {
	w.t.Helper()
	w.look(func(st store.Store) error {
		l, err := st.List(w.t.Context(), store.Prefix(""))
		if len(l.Entries) != 1 || string(l.Entries[0].Value) != "kept" || l.Entries[0].Created != l.Entries[0].Modified {
			w.t.Errorf("the store holds %+v, want what others had put", l.Entries)
		}
		return err
	})
	testenv.Eventually(w.t, "no lease is left", func() bool { return leases() == 0 })
	w.expectNoProcess()
}

// sqliteLeases counts the leases in the SQLite file of a world.
func (w *world) sqliteLeases() int {
	w.t.Helper()
	db, err := sql.Open("sqlite", filepath.Join(w.dir, "tenure.db")) // registered by sqlitestore
	if err != nil {
		w.t.Fatal(err)
	}
	defer db.Close()
	var n int
	if err := db.QueryRowContext(w.t.Context(), "SELECT count(*) FROM leases").Scan(&n); err != nil {
		w.t.Fatal(err)
	}
	return n
}

// etcdLeases counts the leases of an etcd cluster. Each store handle creates one when it is
// opened, and that one expires by itself.
func etcdLeases(t *testing.T, c *etcdtest.Cluster) int {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.Endpoints()[0]+"/v3/lease/leases", strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	var out struct{ Leases []any }
	text, err := io.ReadAll(res.Body)
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	if err != nil || res.StatusCode != http.StatusOK {
		t.Fatalf("%s: %v", text, err)
	}
	return len(out.Leases)
}

// passed fails the test unless verify has found no fault. It returns the result of verify.
func passed(t *testing.T, p *proc) diagnose.VerificationJSON {
	t.Helper()
	code := p.endWithin(t, trialTime)
	slow := code == cli.ExitFailed && strings.Contains(lastLine(p.stderr.String()), "too slow") // the right answer on a busy machine
	if code != 0 && !slow {
		t.Fatalf("exit code %d; stdout:\n%s\nstderr:\n%s", code, p.stdout.String(), p.stderr.String())
	}
	v := decode[diagnose.VerificationJSON](t, p.stdout.String())
	left := map[string]bool{}
	for _, r := range v.Rules {
		if r.Outcome == rules.Broken || r.Rule == "" {
			t.Errorf("%+v", r)
		}
		if r.Outcome == rules.NotExercised {
			left[r.Name] = true
			switch {
			case slices.Contains(leftout.WithoutCompaction, r.Name) && strings.Contains(r.Why, "does not compact"):
			// verify must not compact a user's store
			case strings.Contains(r.Why, "too slow"): // the right answer of verify on a busy machine
				testenv.SkipPart(t, "the rule "+r.Name, r.Why)
			default:
				t.Errorf("%+v", r)
			}
		}
	}
	if len(v.Rules) != rules.Contract()+rules.Elected() || v.OK == slow || !left["watch/compacted"] || !left["watch/after-compaction"] {
		t.Errorf("%d rules, of which were not exercised: %v", len(v.Rules), left)
	}
	for what, f := range map[string]*diagnose.FiguresJSON{"renewal": v.Renewal, "round": v.Round, "hand-over": v.HandOver} {
		if f == nil || f.N == 0 || f.Min <= 0 || f.P50 < f.Min || f.P99 < f.P50 || f.Max < f.P99 {
			t.Errorf("%s: %+v", what, f)
		}
	}
	if v.Advice == nil || len(v.Advice.Needs) != 3 || v.Advice.Needs[2].What != "Round" || v.Advice.TTL == "" || v.Advice.Patience == "" || v.Default.TTL != "10s" {
		t.Errorf("advice: %+v, default: %+v", v.Advice, v.Default)
	}
	if v.Requests == 0 || v.Requests > diagnose.VerifyRequests || v.Handles == 0 {
		t.Errorf("%d requests, %d handles", v.Requests, v.Handles)
	}
	return v
}

func TestVerifyPassesOnSQLite(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.inUse()
	p := w.start("verify", "--json", "--quiet")
	if passed(t, p).OK && p.stderr.String() != "" {
		t.Errorf("--quiet, and it says %s", p.stderr.String())
	}
	w.expectAsBefore(w.sqliteLeases)
}

func TestVerifyPassesOnEtcd(t *testing.T) {
	t.Parallel()
	c, hosts := startEtcd(t, etcdtest.Options{})
	w := newWorldOver(t, t.TempDir(), "etcd://"+hosts+"/some/prefix")
	w.inUse()
	p := w.start("verify", "--json")
	v := passed(t, p)
	if v.Kind != "etcd" || v.Store != w.store {
		t.Errorf("%+v", v)
	}
	log := p.stderr.String()
	if !v.OK { // passed has checked the error
		log = strings.TrimSuffix(log, lastLine(log))
	}
	for line := range strings.Lines(log) { // one value a line
		ev := decode[struct {
			Event, Phase string
			Done, Of     int
		}](t, line)
		if ev.Event != "progress" || ev.Phase == "" || ev.Done > ev.Of {
			t.Errorf("progress: %s", line)
		}
	}
	w.expectAsBefore(func() int { return etcdLeases(t, c) })
}

// The text names every rule and figure, and shows the formula of the TTL with its numbers.
func TestVerifyTellsWhatItHasFound(t *testing.T) {
	t.Parallel()
	w := newWorldOver(t, t.TempDir(), "broken:none")
	p := w.start("verify", "--outage", "4.1s", "--details")
	if code := p.endWithin(t, trialTime); code != 0 {
		t.Fatalf("exit code %d: %s", code, p.stderr.String())
	}
	for _, text := range []string{
		"SAFE: the store has kept ", "Store: broken:", "Note: upgrade the servers", " rules:\n", "one-holder", "made-again",
		"Lost in a power failure: everything.", "docs/guide/risks.md",
		"2 rules not exercised:\n  watch/compacted: Watch ends with ErrCompacted",
		"MEDIAN", "renewal ", "round: renewal and read ", "hand-over: function returned to next called ",
		"Flags for members: ", "The shortest TTL is 10s.", "at least 4.1s + 2 x ", "PATIENCE", "default   10s  2s",
	} {
		if !strings.Contains(p.stdout.String(), text) {
			t.Errorf("does not say %q:\n%s", text, p.stdout.String())
		}
	}
	p.stderr.await(p, "tenure: rules of a store: 1 of")
	p.stderr.await(p, "tenure: hand-overs: 40 of 40\n")
	p.stderr.await(p, "left: 0 keys, <nil>")
}

// verify names exactly the rules that a store breaks.
func TestVerifyNamesTheRuleThatIsBroken(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for name, f := range flaws {
		if len(f.rules) == 0 {
			continue
		}
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, name == "unfenced" || name == "unsorted-lists") // as JSON, and as text
			t.Parallel()
			w := newWorldOver(t, t.TempDir(), "broken:"+name)
			asJSON := name != "unsorted-lists"
			args := []string{"verify", "--quiet", "--details"}
			if asJSON {
				args = append(args, "--json")
			}
			p := w.start(args...)
			if code := p.endWithin(t, trialTime); code != cli.ExitFailed {
				t.Errorf("exit code %d, want %d", code, cli.ExitFailed)
			}
			for _, rule := range f.rules {
				p.stderr.await(p, rule) // the error names it
			}
			p.stderr.await(p, "tenure: the store breaks ")
			p.stderr.await(p, "left: 0 keys, <nil>")
			if !asJSON {
				if text := "\nBROKEN list/sorted: A Listing is sorted by key, byte by byte.\n      "; !strings.Contains(p.stdout.String(), text) {
					t.Errorf("does not say %q:\n%s", text, p.stdout.String())
				}
				return
			}
			v := decode[diagnose.VerificationJSON](t, p.stdout.String())
			var broken []string
			for _, r := range v.Rules {
				if r.Outcome == rules.Broken {
					broken = append(broken, r.Name)
					if r.Why == "" || r.Rule == "" || strings.Contains(r.Why, r.Rule) {
						t.Errorf("%+v", r)
					}
				}
			}
			broken = slices.DeleteFunc(broken, func(name string) bool { return slices.Contains(f.may, name) })
			slices.Sort(broken)
			if want := slices.Sorted(slices.Values(f.rules)); !slices.Equal(broken, want) || v.OK {
				t.Errorf("broken: %q, want %q\n%+v", broken, want, v.Rules)
			}
		})
	}
}

func TestVerifyNamesTheCapabilityThatIsLacking(t *testing.T) {
	t.Parallel()
	w := newWorldOver(t, t.TempDir(), "broken:one-key")
	p := w.start("verify", "--quiet", "--details")
	if code := p.endWithin(t, trialTime); code != cli.ExitFailed {
		t.Errorf("exit code %d", code)
	}
	for _, text := range []string{
		"BROKEN election/needs: The store can do what an election needs.\n",
		"store: unsupported: a memory store has no transactions over several keys, which an election needs",
		"commit/atomic: All of Then takes effect at one revision: no reader sees a part of it.\n      memory has no transactions of several keys",
		"election/fail-over: When a leader falls silent, another is elected, within Bounds.Crash.\n      no election can be held",
	} {
		if !strings.Contains(p.stdout.String(), text) {
			t.Errorf("does not say %q:\n%s", text, p.stdout.String())
		}
	}
}

// A store that does nothing breaks many rules, but does not make the command panic.
func TestVerifyOfAStoreThatDoesNothing(t *testing.T) {
	t.Parallel()
	w := newWorldOver(t, t.TempDir(), "broken:void")
	p := w.start("verify", "--quiet")
	if code := p.endWithin(t, trialTime); code != cli.ExitFailed {
		t.Errorf("exit code %d", code)
	}
	p.stderr.await(p, "commit/linearizable")
	p.stderr.await(p, "left: 0 keys, <nil>")
	if strings.Contains(p.stderr.String(), "goroutine") {
		t.Errorf("it panicked:\n%s", p.stderr.String())
	}
	if !strings.Contains(p.stdout.String(), "NOT SAFE: ") || strings.Count(p.stdout.String(), "\n") > 24 {
		t.Errorf("stdout:\n%s", p.stdout.String())
	}
}

// Whenever verify is interrupted, it leaves nothing in the store, and no process.
func TestVerifyThatIsInterruptedLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	for phase, sig := range map[string]syscall.Signal{
		"rules of a store: 1 of": syscall.SIGINT, "renewals: 1 of": syscall.SIGHUP, "hand-overs: 0 of": syscall.SIGTERM,
	} {
		t.Run(strings.Fields(phase)[0], func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.inUse()
			p := w.command("verify", "--ttl", lastingTTL.String())
			if !strings.HasPrefix(phase, "rules") {
				p.setenv(noRulesEnv + "=1")
			}
			p.begin().awaitLong(t, phase)
			p.signal(sig)
			p.expect(cli.ExitFailed).says("")
			if last := lastLine(p.stderr.String()); !strings.HasPrefix(last, "tenure: ") || !strings.HasSuffix(last, " signal received\n") {
				t.Errorf("its last words: %q", last)
			}
			w.expectAsBefore(w.sqliteLeases)
		})
	}
}

func TestVerifyOverEtcdThatIsInterruptedLeavesNothingBehind(t *testing.T) {
	round.Also(t, "stores/breadth")
	testenv.Representative(t, false) // the test over SQLite stands for it
	t.Parallel()
	c, hosts := startEtcd(t, etcdtest.Options{})
	w := newWorldOver(t, t.TempDir(), "etcd://"+hosts+"/x")
	w.inUse()
	for _, phase := range []string{"rules of a store: 1 of", "rules of elections: 1 of"} {
		p := w.start("verify")
		p.awaitLong(t, phase)
		p.signal(syscall.SIGINT)
		p.expect(cli.ExitFailed).says("")
		w.expectAsBefore(func() int { return etcdLeases(t, c) })
	}
}

// awaitLong waits for a text on standard error, longer than await does.
func (p *proc) awaitLong(t *testing.T, text string) {
	t.Helper()
	deadline := time.Now().Add(trialTime)
	for !strings.Contains(p.stderr.String(), text) {
		select {
		case <-p.process.Ended():
			t.Fatalf("ended without %q: %s", text, p.stderr.String())
		case <-time.After(time.Millisecond):
		}
		if time.Now().After(deadline) {
			t.Fatalf("no %q: %s", text, p.stderr.String())
		}
	}
}

func lastLine(text string) string {
	text = strings.TrimSuffix(text, reportMark(text))
	i := bytes.LastIndexByte([]byte(strings.TrimSuffix(text, "\n")), '\n')
	return text[i+1:]
}

// reportMark returns the part of a text that the tests have added with reportLeft.
func reportMark(text string) string {
	if i := strings.Index(text, "left: "); i >= 0 {
		return text[i:]
	}
	return ""
}

// If the store hangs, verify does not end soon after the first signal. A second signal ends it at
// once.
func TestASecondSignalEndsVerifyAtOnce(t *testing.T) {
	t.Parallel()
	w := newWorldOver(t, t.TempDir(), "broken:silent")
	p := w.start("verify", "--ttl", "200ms")
	p.stderr.await(p, "asked")
	p.signal(syscall.SIGINT)
	testenv.Eventually(t, "the first signal is taken", func() bool {
		p.signal(syscall.SIGINT)
		select {
		case <-p.process.Ended():
			return true
		default:
			return false
		}
	})
	if status := p.cmd.ProcessState.Sys().(syscall.WaitStatus); !status.Signaled() || status.Signal() != syscall.SIGINT {
		t.Errorf("ended with %v; stderr: %s", p.cmd.ProcessState, p.stderr.String())
	}
}

// verify ends even if the store does not return from cancelled calls.
func TestVerifyOfAStoreThatHangsComesToAnEnd(t *testing.T) {
	t.Parallel()
	w := newWorldOver(t, t.TempDir(), "broken:silent")
	p := w.start("verify", "--ttl", "200ms", "--timeout", "500ms", "--quiet")
	if code := p.endWithin(t, trialTime); code != cli.ExitFailed {
		t.Errorf("exit code %d", code)
	}
	p.stderr.await(p, "tenure: not done within 500ms; see --timeout\n") // not diagnose.errAbandoned
}

// verify ends at its timeout, and does not report the remaining rules as broken.
func TestVerifyKeepsItsTime(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.inUse()
	p := w.start("verify", "--ttl", (2 * lastingTTL).String(), "--timeout", lastingTTL.String(), "--quiet").expect(cli.ExitFailed)
	out, says := p.stdout.String(), "not done within "+lastingTTL.String()+"; see --timeout"
	expectOneError(t, p, says)
	if !strings.Contains(out, says) || !strings.HasPrefix(out, "UNKNOWN: ") {
		t.Errorf("stdout:\n%s", out)
	}
	w.expectAsBefore(w.sqliteLeases)
}

func TestVerifyOfAStoreThatDoesNotAnswer(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0") // nothing accepts connections
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	w := newWorldOver(t, t.TempDir(), "etcd://"+l.Addr().String())
	for _, p := range []*proc{w.start("verify", "--quiet"), w.start("bench", "--quiet")} {
		expectOneError(t, p.expect(cli.ExitFailed).says(""), l.Addr().String(), "no endpoint answers")
	}
}

func TestBadArgumentsOfTrials(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, c := range []struct{ args, says string }{
		{"verify n", "want no arguments, got 1"},
		{"verify --ttl 0", "invalid --ttl 0s: want 100ms to 1h0m0s"},
		{"verify --timeout 0", "invalid --timeout 0s: want more than 0s"},
		{"verify --outage -1s", "invalid --outage -1s: want 0s to 1h0m0s"},
		{"bench n", "want no arguments, got 1"},
		{"bench --ttl 1ns", "invalid --ttl 1ns: want 100ms to 1h0m0s"},
		{"bench --members 1", "invalid --members 1: want 2 to 100"},
		{"bench -n -1", "invalid --hand-overs -1: want 0 to 10000"},
		{"bench --fail-overs 101", "invalid --fail-overs 101: want 0 to 100"},
	} {
		expectOneError(t, w.refuse(strings.Fields(c.args)...).expect(cli.ExitUsage).says(""), c.says)
	}
	if files := w.files(); len(files) > 0 {
		t.Errorf("left %q", files)
	}
}
