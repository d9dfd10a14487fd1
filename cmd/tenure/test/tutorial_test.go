//go:build unix

package test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

// A block of commands, and the output that the page shows for it.
var tutorialStep = regexp.MustCompile("(?ms)^(<!-- not run: [^\n]+ -->\n)?```sh\n(.*?)^```\n(?:```text\n(.*?)^```$)?")

// shows repeats a step until it prints $want, as a reader would who has typed too fast. Only 0 and 1 must be the page's numbers, and any version will do.
const shows = `shows() {
	local got pattern=$(tr -s ' ' <<<"$want" | sed -E 's/ v[0-9][^ ]*$/ v*/; s/\b([2-9]|[0-9]{2,})\b/[0-9]*/g') end=$((SECONDS + patience))
	until got=$(step | tr -s ' '); [[ $got == $pattern ]]; do
		((SECONDS < end)) || { printf 'got:\n%s\nwant:\n%s\n' "$got" "$want"; exit 1; }
		sleep 0.1
	done
}
`

func TestTheTutorialWorks(t *testing.T) {
	t.Parallel()
	server := pgtest.New(t)
	testenv.Program(t, "psql", "postgresql")
	testenv.Program(t, "curl", "curl")
	page, err := os.ReadFile("../../../docs/guide/tutorial.md")
	testenv.Check(t, err)
	steps := tutorialStep.FindAllStringSubmatch(string(page), -1)

	var terminals [2]*proc
	w := newWorld(t)
	for i := range terminals {
		terminals[i] = w.bash("unset TENURE_STORE; exec " + steps[0][2])
		terminals[i].stderr.await(terminals[i], []string{"elected, token", "waits to lead"}[i])
	}
	for _, p := range terminals {
		p.stdout.await(p, fmt.Sprint("I lead with token ", p.token()))
		p.signal(syscall.SIGINT)
		p.wait()
	}
	if first, second := terminals[0].token(), terminals[1].token(); second <= first {
		t.Errorf("token %d follows token %d", second, first)
	}

	script := fmt.Sprintf("patience=%.0f\n%s", patience.Seconds(), shows)
	for _, step := range steps[1:] {
		switch skip, commands, output := step[1] != "", step[2], strings.TrimSpace(step[3]); {
		case skip:
		case output == "":
			script += commands
		default:
			script += fmt.Sprintf("step() {\n%s}\nwant='%s' shows\n", commands, output)
		}
	}
	ports, err := testenv.FreePorts(1)
	testenv.Check(t, err)
	script = strings.NewReplacer("postgres://postgres@127.0.0.1:5432/postgres", server.URL("postgres"),
		"127.0.0.1:9100", testenv.Address(ports[0])).Replace(script)
	newWorld(t).bash(script + "wait").expect(0)
}
