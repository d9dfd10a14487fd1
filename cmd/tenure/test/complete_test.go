//go:build unix

package test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/testenv"
)

// completed returns the suggestions for the last of args, without their descriptions.
func (w *world) completed(args ...string) []string {
	w.t.Helper()
	return completions(w.do(append([]string{"__complete"}, args...)...))
}

func completions(p *proc) []string {
	p.t.Helper()
	p.expect(0)
	lines := strings.Split(strings.TrimSpace(p.stdout.String()), "\n")
	if len(lines) == 0 || !strings.HasPrefix(lines[len(lines)-1], ":") {
		p.t.Fatalf("%q printed %q", p.cmd.Args[1:], p.stdout.String())
	}
	var all []string
	for _, line := range lines[:len(lines)-1] {
		name, _, _ := strings.Cut(line, "\t")
		all = append(all, name)
	}
	return all
}

// TestCompletionMakesNoStoreAndChangesNone checks that completion has no side effects. The user has
// only pressed a key, and not run a command.
func TestCompletionMakesNoStoreAndChangesNone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if got := completions(w.command("__complete", "leader", "").unsetenv(stores.StoreEnv).setenv("HOME=" + w.path("home")).begin()); got != nil {
		t.Errorf("got %q", got)
	}
	empty := w.path("empty")
	testenv.Check(t, os.WriteFile(empty, nil, 0o600))
	for _, url := range []string{"sqlite:" + w.path("none"), "sqlite:" + empty, "sqlite:" + w.dir, "sqlite:", "nonsense", "mem:"} {
		for _, args := range [][]string{{"leader", ""}, {"nodes", ""}, {"state", "list", "c", ""}} {
			if got := w.completed(append([]string{"--store", url}, args...)...); got != nil {
				t.Errorf("%q: got %q", url, got)
			}
		}
	}
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	testenv.Check(t, err)
	defer silent.Close()
	if p := w.do("__complete", "--store", "etcd://"+silent.Addr().String(), "leader", "").expect(0).says(":4\n"); count(p, "rror") > 0 {
		t.Errorf("said %q", p.stderr.String())
	}
	if got := w.files(); !slices.Equal(got, []string{"empty"}) {
		t.Errorf("completion made %q", got)
	}
	if info, err := os.Stat(empty); err != nil || info.Size() != 0 {
		t.Errorf("completion wrote %v, %v", info, err)
	}

	w.do("pause", "n", "--yes").expect(0)
	content := func() string {
		text, err := os.ReadFile(w.path("tenure.db"))
		testenv.Check(t, err)
		return string(text)
	}
	before, files := content(), w.files()
	testenv.Eventually(t, "the suggestion", func() bool { // on a busy machine, completion may give up
		p := w.command("__complete", "--store", w.store, "leader", "").setenv("TENURE_STORE=sqlite:none").begin()
		return slices.Equal(completions(p), []string{"n"})
	})
	if content() != before || !slices.Equal(w.files(), files) {
		t.Errorf("completion changed the store; files before %q, now %q", files, w.files())
	}
}

// bashCompletion completes a command line as a key press does. It contains a minimal version of the
// one function that the script needs from the package bash-completion.
const bashCompletion = `
_init_completion() { words=("${COMP_WORDS[@]}") cword=$COMP_CWORD cur=${COMP_WORDS[COMP_CWORD]}; }
compopt() { :; }
source <(tenure completion bash) || exit
COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMP_TYPE=9 COMP_LINE="$*" COLUMNS=80
__start_tenure
printf '%s\n' "${COMPREPLY[@]}"
`

func TestCompletionWorksInBash(t *testing.T) {
	t.Parallel()
	bash := testenv.Program(t, "bash", "bash")
	w := newWorld(t)
	testenv.Check(t, os.Symlink(self(t), w.path("tenure")))
	w.do("pause", "nightly", "--yes").expect(0)
	w.do("pause", "hourly", "--yes").expect(0)
	for _, c := range []struct{ args, want []string }{
		{[]string{"dep"}, []string{"depose"}},
		{[]string{"leader", "n"}, []string{"nightly"}},
		{[]string{"status", ""}, []string{"hourly   (no leader)", "nightly  (no leader)"}},
		{[]string{"run", "nightly", "--restart", "on"}, []string{"on-failure"}},
		{[]string{"leader", "--js"}, []string{"--json"}},
	} {
		testenv.Eventually(t, fmt.Sprintf("%q for %q", c.want, c.args), func() bool { // on a busy machine, completion may give up
			cmd := exec.CommandContext(t.Context(), bash, append([]string{"--norc", "-c", bashCompletion, "bash", "tenure"}, c.args...)...)
			cmd.Env = append(slices.Clone(w.env), "PATH="+w.dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
			cmd.Dir = w.dir
			out, err := cmd.CombinedOutput()
			testenv.Check(t, err)
			return slices.Equal(strings.Split(strings.TrimSpace(string(out)), "\n"), c.want)
		})
	}
}

func TestEveryShellHasAScript(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, shell := range []string{"bash", "zsh", "fish", "powershell"} {
		if script := w.do("completion", shell).expect(0).stdout.String(); !strings.Contains(script, cobra.ShellCompRequestCmd) {
			t.Errorf("%s: got %q", shell, script)
		}
	}
	expectOneError(t, w.do("completion", "tcsh").expect(cli.ExitUsage).says(""), `unknown command "tcsh"`)
	expectOneError(t, w.do("completion", "bash", "more").expect(cli.ExitUsage).says(""), "want no arguments")
}
