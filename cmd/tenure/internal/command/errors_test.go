package command

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// typed runs a command line in this process.
func typed(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs strings.Builder
	root := NewRoot()
	root.SetOut(&out)
	root.SetErr(&errs)
	code = Perform(t.Context(), root, args)
	return code, out.String(), errs.String()
}

func TestMistakesInACommandLine(t *testing.T) {
	t.Parallel()
	const noDashes = `missing "--" before "df": want NAME -- CMD [ARG...]; see `
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"stauts", cli.ExitUsage, `unknown command "stauts": did you mean "tenure status"?`},
		{"job", cli.ExitUsage, `unknown command "job": did you mean "tenure jobs"?`},
		{"hist", cli.ExitUsage, `unknown command "hist": did you mean "tenure history"?`},
		{"rnu n --ttl 5s -- df", cli.ExitUsage, `unknown command "rnu": did you mean "tenure run"?`},
		{"state gte", cli.ExitUsage, `unknown command "gte": did you mean "tenure state get"?`},
		{"resume", cli.ExitUsage, `unknown command "resume": use "tenure unpause"; see "tenure --help"`},
		{"banana", cli.ExitUsage, `unknown command "banana"; see "tenure --help"`},
		{"help stauts", cli.ExitUsage, `unknown command "stauts": did you mean "tenure status"?`},
		{"help exitcodes", cli.ExitUsage, `unknown command "exitcodes": did you mean "tenure exit-codes"?`},
		{"help state banana", cli.ExitUsage, `unknown command "banana"; see "tenure state --help"`},
		{"stauts --help", cli.ExitUsage, `unknown command "stauts": did you mean "tenure status"?`},

		{"run n df", cli.ExitRunFailed, noDashes + `"tenure run --help"`},
		{"run n df -k", cli.ExitRunFailed, noDashes + `"tenure run --help"`},
		{"run n df -h", cli.ExitRunFailed, noDashes + `"tenure run --help"`},
		{"once n --every 1h df --total", cli.ExitRunFailed, noDashes + `"tenure once --help"`},
		{"once n --every 1h df -h", cli.ExitRunFailed, noDashes + `"tenure once --help"`},
		{"leader -n", cli.ExitUsage, `unknown shorthand flag: 'n' in -n; an argument that begins with a dash goes after "--"; see "tenure leader --help"`},

		{"once n --now --timeout 5s -- df", cli.ExitRunFailed, `unknown flag: --timeout: did you mean --max-runtime?`},
		{"cron crontab --id a", cli.ExitUsage, `unknown flag: --id: did you mean --host?`},
		{"run n --tll 5s -- df", cli.ExitRunFailed, `unknown flag: --tll: did you mean --ttl?`},
		{"run n -ttl 5s -- df", cli.ExitRunFailed, `unknown shorthand flag: 't' in -ttl: did you mean --ttl?`},
		{"wait n --timeout 3", cli.ExitUsage, `invalid argument "3" for "--timeout": must be a duration like "30s" or "5m"; see "tenure wait --help"`},
		{"depose n --token x", cli.ExitUsage, `invalid argument "x" for "--token": must be an integer; see "tenure depose --help"`},
		{"status --json=x", cli.ExitUsage, `invalid argument "x" for "--json": must be true or false; see "tenure status --help"`},
	} {
		code, stdout, stderr := typed(t, strings.Fields(c.line)...)
		if want := "tenure: " + c.want + "\n"; code != c.code || stdout != "" || stderr != want {
			t.Errorf("tenure %s: exit code %d, output %q, and the error\n%swant %d and\n%s", c.line, code, stdout, stderr, c.code, want)
		}
	}
}

// Nothing listens on port 1.
func TestErrorsOfStoresNameTheCauseOnceAndThenTheRemedy(t *testing.T) {
	t.Parallel()
	const refused = "unavailable: 127.0.0.1:1: connection refused; check the address, and that the server runs"
	for url, want := range map[string]string{
		"postgres://u@127.0.0.1:1/db":                          refused,
		"mysql://u@127.0.0.1:1/db":                             refused,
		"redis://127.0.0.1:1/?name=a":                          refused,
		"consul://127.0.0.1:1":                                 refused,
		"nats://127.0.0.1:1":                                   "unavailable: no servers available for connection; check the address, and that the server runs",
		"sqlite:" + filepath.Join(t.TempDir(), "no", "the.db"): "invalid: its folder does not exist; make it first",
	} {
		t.Run(strings.Split(url, ":")[0], func(t *testing.T) {
			t.Parallel()
			code, _, stderr := typed(t, "pause", "n", "--yes", "--store", url)
			if want := `tenure: store "` + url + `": ` + want + "\n"; code != cli.ExitFailed || stderr != want {
				t.Errorf("exit code %d, and the error\n%swant\n%s", code, stderr, want)
			}
		})
	}
}

func TestOnlyAnHTTPCheckMayHaveALogin(t *testing.T) {
	t.Parallel()
	for url, want := range map[string]string{
		"http://u:secret@127.0.0.1:1/":     "--release", // the next mistake in the line
		"http://u:a@secret/b@127.0.0.1:1/": "escaped",
		"http://u:secret%@127.0.0.1:1/":    "escaped",
		"https://u:secret@127.0.0.1:1/":    "curl",
		"redis://u:secret@127.0.0.1:1":     "only an http:// URL",
	} {
		for _, flag := range []string{"--check-cmd", "--health-cmd"} {
			_, _, stderr := typed(t, "run", "n", flag, url, "--release=$(HASH)", "--", "true")
			if !strings.Contains(stderr, want) || strings.Contains(stderr, "secret") {
				t.Errorf("%s %s: got %q, want %q", flag, url, stderr, want)
			}
		}
	}
}
