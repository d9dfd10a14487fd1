//go:build unix

package rotations

import (
	"os"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// ttl is the default of jobs. With it, a leader outlasts the restart of a server on a busy machine.
const ttl = 30 * time.Second

const tenureRun = "tenure run"

// programs has the command lines of members. Each start of their work prints a line that matches workLine.
var programs = map[string]func() []string{
	tenureRun: func() []string {
		return []string{*command, "run", "web", "--ttl", ttl.String(), "--heartbeat", "2s", "--", "sh", "-c", `printf 'work%s\n' =$$; exec sleep 3600`}
	},
	"tenure cron": func() []string { return []string{*command, "cron", "--name=shop", "--raw-output", "testdata/crontab"} },
	"Python":      func() []string { return []string{"python3", "-B", "testdata/jobs.py"} },
}

var workLine = regexp.MustCompile(`work=(\d+)\n`)

// program is a process with its output.
type program struct {
	*testenv.Process
	out testenv.Output
}

// start starts a program. It inherits only PATH, so it finds no credentials of whoever runs the test.
func start(t *testing.T, s settings, line ...string) *program {
	p, cmd := &program{}, testenv.Command(line...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "PYTHONPATH=../../clients/python/src", "TENURE_BIN=" + *command, "TENURE_STORE=" + s.url}, s.env...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &p.out, &p.out, ttl
	p.Process = testenv.Run(t, cmd)
	t.Cleanup(func() { p.stop(t) })
	return p
}

// stop lets the program end its children.
func (p *program) stop(t *testing.T) {
	_ = p.Signal(syscall.SIGTERM) // it may have ended
	testenv.Eventually(t, "the program ends after SIGTERM", p.HasEnded)
}

func (p *program) awaitWork(t *testing.T) {
	t.Helper()
	p.out.Await(t, p.Process, "work=", 1)
}

// works returns the process ID of each start of the work.
func (p *program) works() (pids []int) {
	for _, m := range workLine.FindAllStringSubmatch(p.out.String(), -1) {
		pid, _ := strconv.Atoi(m[1]) // only digits
		pids = append(pids, pid)
	}
	return pids
}

func (p *program) endedWith(cause *regexp.Regexp) bool {
	return p.HasEnded() && p.Wait() != nil && cause.MatchString(p.lastLine())
}

func (p *program) lastLine() string {
	text := strings.TrimSpace(p.out.String())
	return text[strings.LastIndex(text, "\n")+1:]
}
