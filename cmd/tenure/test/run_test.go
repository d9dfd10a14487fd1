//go:build unix

package test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/status/snapshot"
)

// forever is a CMD that works until a signal stops it.
var forever = []string{"--", "sh", "-c", "echo works; exec sleep 1000"}

// stopsCleanly is a command that ends with 0 after TERM.
var stopsCleanly = []string{"--", "sh", "-c", `trap 'echo stops; exit 0' TERM; echo works; while :; do sleep 0.05; done`}

func TestCommandKnowsItsTerm(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.do("run", "nightly", "--id", "a", "--", "sh", "-c",
		`echo "$TENURE_ELECTION|$TENURE_MEMBER|$TENURE_STORE|$TENURE_TOKEN"; "$TENURE" leader nightly --json`).expect(0)
	lines := strings.Split(p.stdout.String(), "\n")
	got := decode[snapshot.LeaderJSON](t, lines[1])
	want := fmt.Sprintf("nightly|a|%s|%d", w.store, got.Token)
	if lines[0] != want {
		t.Errorf("the environment says %q, want %q", lines[0], want)
	}
	w.expectEmpty()
}

func TestCommandIsToldOfTheSameStoreInAnyFolder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("run", "--store", "sqlite:here.db", "n", "--", "sh", "-c", `cd / && "$TENURE" leader n >/dev/null && echo "$TENURE_STORE"`).
		expect(0).says("sqlite:" + w.path("here.db") + "\n")
}

func TestStreamsPassThrough(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.command("run", "-q", "n", "--", "sh", "-c", "cat; echo complaint >&2")
	p.cmd.Stdin = strings.NewReader("from outside\n")
	p.begin().expect(0).says("from outside\n")
	if got := p.stderr.String(); got != "complaint\n" {
		t.Errorf("standard error: %q", got)
	}
}

func TestExitCodes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		args []string
		code int
		says string // on standard error
	}{
		{"success", []string{"n", "--", "true"}, 0, ""},
		{"the command's own", []string{"n", "--", "sh", "-c", "exit 3"}, 3, ""},
		{"a signal", []string{"n", "--", "sh", "-c", "kill -TERM $$"}, 128 + 15, ""},
		{"killed", []string{"n", "--", "sh", "-c", "kill -KILL $$"}, 128 + 9, ""},
		{"cannot be executed", []string{"n", "--", "./plain"}, 126, " ./plain: "},
		{"a folder", []string{"n", "--", "/"}, 126, " /: "},
		{"is not there", []string{"n", "--", "no-such-command"}, 127, " no-such-command: executable file not found"},
		{"is not there either", []string{"n", "--", "./no-such-command"}, 127, " ./no-such-command: "},
		{"no dashes", []string{"n", "true"}, 125, "want NAME -- CMD"},
		{"no command", []string{"n", "--"}, 125, "no command"},
		{"no name", []string{"--", "true"}, 125, "want NAME -- CMD"},
		{"unknown flag", []string{"n", "--no-such-flag", "--", "true"}, 125, "unknown flag: --no-such-flag"},
		{"unknown policy", []string{"n", "--restart", "often", "--", "true"}, 125, "want no, on-failure or always"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			if err := os.WriteFile(w.path("plain"), []byte("#!/bin/sh\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			p := w.do(append([]string{"run", "-q"}, c.args...)...).expect(c.code)
			if got := p.stderr.String(); !strings.Contains(got, c.says) || (c.says == "") != (got == "") {
				t.Errorf("standard error %q, want one with %q", got, c.says)
			}
			w.expectEmpty()
		})
	}
}

func TestExitCodesOfOtherCommands(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, c := range []struct {
		args []string
		code int
	}{
		{[]string{}, 0},
		{[]string{"help"}, 0},
		{[]string{"no-such-command"}, 2},
		{[]string{"leader"}, 2},
		{[]string{"leader", "a", "b"}, 2},
		{[]string{"leader", "--no-such-flag", "a"}, 2},
		{[]string{"watch"}, 2},
		{[]string{"status", "a", "b"}, 2},
		{[]string{"version", "a"}, 2},
		{[]string{child.GuardArg}, 2},
		{[]string{"leader", "nobody"}, 3},
		{[]string{"depose", "nobody", "--yes"}, 3},
		{[]string{"transfer", "nobody", "--to", "a", "--yes"}, 3},
		{[]string{"pause", "nobody", "--yes"}, 0},
		{[]string{"unpause", "nobody"}, 0},
		{[]string{"drain", "nobody", "--yes"}, 0},
		{[]string{"undrain", "nobody"}, 0},
	} {
		p := w.do(c.args...).expect(c.code)
		if c.code != 0 && p.stdout.String() != "" {
			t.Errorf("%q printed %q", c.args, p.stdout.String())
		}
	}
}

func TestHelpSaysWhatOneMustKnow(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, c := range []struct{ args, parts []string }{
		{[]string{"help", "run"}, []string{"Exit codes:", "124: --wait-timeout", "128+N", "126", "127", "125", "Stop command:", "Signals:",
			"TENURE_ENDPOINT", "Type=notify", "`--pre-stop` is", "`--health-cmd` is", "`--max-hold`", "`--wait-timeout` limits"}},
		{[]string{"run", "--help"}, []string{"TENURE_TOKEN", "\"tenure help run\" has more: Leadership", "\nFlags for shards:\n      --shards "}},
		{[]string{"once", "--help"}, []string{"--host ", "--max-runtime "}},
		{[]string{"help", "jobs"}, []string{"Exit codes:", "- 2: invalid command line", "- 5: the work has not ended"}},
		{[]string{"environment"}, []string{"NOTIFY_SOCKET", "TENURE_SHARD_EPOCH"}},
		{[]string{"--help"}, []string{"TENURE_STORE", "\"tenure stores\"", "exit-codes", "\"tenure help COMMAND\""}},
		{[]string{"stores"}, []string{"sqlite:PATH", "a file of the current user", "`certkey=FILE`", "stores/etcd.md"}},
		{[]string{"exit-codes"}, []string{"the election has no leader"}},
	} {
		help := w.do(c.args...).expect(0).stdout.String()
		for _, part := range c.parts {
			if !strings.Contains(help, part) && !strings.Contains(strings.Join(strings.Fields(help), " "), part) { // a line may break in it
				t.Errorf("%q does not mention %q", c.args, part)
			}
		}
	}
}

// TestGrandchildrenEndWithTheTerm checks that all processes in the command's group end with the
// command, however it ends.
func TestGrandchildrenEndWithTheTerm(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(p *proc){
		"run is killed":         func(p *proc) { p.signal(syscall.SIGKILL) },
		"run is asked to stop":  func(p *proc) { p.signal(syscall.SIGTERM) },
		"the command goes away": func(p *proc) { _ = os.Remove(p.cmd.Dir + "/stay") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			if err := os.WriteFile(w.path("stay"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			// With this long TTL, the deadline cannot be what ends them.
			p := w.lead("a", "n", "--ttl", keptTTL, "--", "sh", "-c",
				`(trap "" HUP; sleep 1000 & sleep 1000) & echo works; while [ -e stay ]; do sleep 0.01; done`)
			p.stdout.await(p, "works")
			end(p)
			p.wait()
			w.expectNoProcess()
		})
	}
}

func expectRuns(t *testing.T, w *world, n int) {
	t.Helper()
	runs, err := os.ReadFile(w.path("runs"))
	if err != nil || strings.Count(string(runs), "\n") != n {
		t.Errorf("the command ran %d times, want %d (%v)", strings.Count(string(runs), "\n"), n, err)
	}
}

// TestAKilledLeaderIsReplacedAtOnce checks that the guard of a killed member ends the member's
// session, whatever the TTL. This works over any store.
func TestAKilledLeaderIsReplacedAtOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	args := append([]string{"n", "--ttl", "1h"}, forever...)
	a := w.lead("a", args...)
	waiting := w.member("b", args...) // the next in line dies first, and must not be elected
	c := w.member("c", args...)
	waiting.signal(syscall.SIGKILL)
	waiting.wait()
	a.signal(syscall.SIGKILL)
	c.stdout.await(c, "works")
	again := w.lead("b", "other", "--", "true") // with the id of a killed member
	again.expect(0)
	c.signal(syscall.SIGTERM)
	c.expect(128 + 15)
	w.expectEmpty()
}

func TestLocalStore(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		env  func(w *world) []string
		file string
	}{
		{"XDG_STATE_HOME", func(w *world) []string {
			return []string{"XDG_STATE_HOME=" + w.path("state"), "HOME=" + w.path("home")}
		}, "state/tenure/tenure.db"},
		{"HOME", func(w *world) []string { return []string{"HOME=" + w.path("home")} }, "home/.local/state/tenure/tenure.db"},
		{"a relative XDG_STATE_HOME is ignored", func(w *world) []string { return []string{"XDG_STATE_HOME=state", "HOME=" + w.path("home")} }, "home/.local/state/tenure/tenure.db"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			p := w.command("run", "n", "--", "sh", "-c", `echo "$TENURE_STORE"`).setenv(stores.StoreEnv + "=local").setenv(c.env(w)...).begin()
			p.expect(0).says("sqlite:" + w.path(c.file) + "\n")
			for path, want := range map[string]os.FileMode{c.file: 0o600, c.file[:len(c.file)-len("/tenure.db")]: os.ModeDir | 0o700} {
				info, err := os.Stat(w.path(path))
				if err != nil || info.Mode() != want {
					t.Errorf("%s: %v, want mode %v (%v)", path, info, want, err)
				}
			}
		})
	}
}

func TestStoreFlagBeatsTheEnvironment(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("run", "n", "--store", "sqlite:"+w.path("other.db"), "--", "true").expect(0)
	if got := fmt.Sprint(w.files()); got != "[other.db other.db-bell]" {
		t.Errorf("files: %s", got)
	}
	w.do("run", "n", "--", "true").expect(0)
	if _, err := os.Stat(w.path("tenure.db")); err != nil {
		t.Errorf("TENURE_STORE was not used: %v", err)
	}
}

func TestNoHomeForTheLocalStore(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.command("run", "n", "--store", "local", "--", "true")
	p.cmd.Env = []string{w.mark, commandEnv + "=1", "GOCOVERDIR=" + os.Getenv("GOCOVERDIR")}
	if got := p.begin().expect(125).stderr.String(); !strings.Contains(got, "use sqlite:PATH") {
		t.Errorf("standard error: %q", got)
	}
}

// TestTwoMembersWithoutConfiguration runs a short form of the README's example, which needs no set-up.
func TestTwoMembersWithoutConfiguration(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	cmd := []string{"run", "nightly", "--store", "local", "--", "sh", "-c", `echo "$TENURE_MEMBER leads, token $TENURE_TOKEN"; exec sleep 1000`}
	first := w.command(cmd...).unsetenv(stores.StoreEnv).setenv("HOME=" + w.dir).begin()
	first.stdout.await(first, "leads, token")
	second := w.command(cmd...).unsetenv(stores.StoreEnv).setenv("HOME=" + w.dir).begin()
	second.stderr.await(second, "waits to lead")
	if got := second.stdout.String(); got != "" {
		t.Errorf("both work: %s", got)
	}
	first.signal(syscall.SIGINT)
	second.stdout.await(second, "leads, token")
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	if want := fmt.Sprintf("%s-%d-", host, second.cmd.Process.Pid); !strings.HasPrefix(second.stdout.String(), want) {
		t.Errorf("%q does not begin with %q", second.stdout.String(), want)
	}
}
