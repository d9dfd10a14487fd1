//go:build unix

package test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
)

const printsResult = `echo "$TENURE_ELECTION $TENURE_STATE [$TENURE_EXIT_CODE] $TENURE_TRIES [$TENURE_REASON] [$TENURE_OUTPUT]"`

func TestCronSaysWhyNoTryFollows(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	w.crontab("# tenure: n --retries 2 --retry-delay 5m", "@every 1s exit 3")
	p := w.cron("--json")
	p.stderr.await(p, "comes before the end of the delay of 5m0s")
	p.stderr.await(p, `"level":"ERROR","event":"failed"`)
}

func TestOnceRunsAHookAfterTheLastTry(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	hooks := []string{"--on-failure", "printf 'failure: '; " + printsResult, "--on-success", printsResult, "--keep-output", "--retries", "2"}
	t.Run("failure", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		const fails = `echo >>runs; printf '$(no) room' >&2; exit 3`
		w.once(fails, hooks...).expect(3).says("failure: n failed [3] 3 [exit code 3] [$(no) room]\n").expectSays(
			"try 2 for ", "; the next try is due in 2s\n", ", try 3; try 2 has failed on ", "the retries are used up")
		w.once(fails, hooks...).expect(0).says("")
		expectRuns(t, w, 3)
	})
	t.Run("success", func(t *testing.T) {
		t.Parallel()
		newWorld(t).once("echo >>runs; [ $(wc -l <runs) -eq 2 ]", hooks...).expect(0).says("n done [0] 2 [] []\n")
	})
	t.Run("bad hooks", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		w.once("true", "-q", "--on-success", "exit 7").expect(0).expectSays("--on-success for ", "exit code 7")
		w.once("exit 3", "-q", "--now", "--on-failure", "sleep 1000", "--hook-timeout", "100ms").expect(3).expectSays("--on-failure for ", "the --hook-timeout")
		p := w.once("true", "--now", "--on-success", "echo works; sleep 1000", "--hook-timeout", "1h")
		p.stdout.await(p, "works")
		p.signal(syscall.SIGKILL)
		w.expectNoProcess()
	})
}

func TestCronRunsHooksAsItRunsTheJob(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	testenv.Check(t, os.Mkdir(w.path("home"), 0o700))
	w.crontab("HOME="+w.path("home"), "WORD=word",
		`# tenure: n --retry failed --retry-delay 10ms --keep-output --show-command --on-failure 'echo "$WORD $(basename "$PWD") $TENURE_TRIES $TENURE_OUTPUT"'`,
		"@every 6s (printf 'no room' >&2; exit 3) 2>&1",
		"HOME="+w.path("missing"), "# tenure: homeless", "@every 1s true")
	p := w.cron("--on-failure", `echo "$TENURE_ELECTION $TENURE_STATE [$TENURE_EXIT_CODE] $TENURE_REASON"`)
	p.stdout.await(p, "shop/n | word home 3 no room\n")
	p.stderr.await(p, " in try 3: exit code 3")
	p.stdout.await(p, "shop/homeless | shop/homeless failed [] ")
	w.awaitJob("shop/n", "its command", func(j once.Job) bool { return j.Source.Line == 4 && strings.Contains(j.Source.Command, "no room") })
	w.awaitJob("shop/homeless", "no command", func(j once.Job) bool { return j.Source.Line == 7 && j.Source.Command == "" })
}

func TestTheGuidesWebhookAndDeadMansSwitch(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "curl", "curl")
	var calls sync.Map
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		calls.Store(fmt.Sprint(r.Method, " ", r.URL.Path, " ", r.PostFormValue("text")), true)
	}))
	defer server.Close()
	await := func(call string) {
		testenv.Eventually(t, call, func() bool { _, ok := calls.Load(call); return ok })
	}
	_, text, _ := strings.Cut(string(readFile(t, "../../../docs/guide/cron.md")), "```text\n")
	text, _, _ = strings.Cut(text, "```")
	text = regexp.MustCompile(`https?://[^/\s]+`).ReplaceAllString(text, server.URL)
	w := newWorld(t)
	w.crontab("no_proxy=*", strings.Replace(text, "0 3 * * *", "@every 1s", 1))
	testenv.Check(t, w.program("backup", []byte("#!/bin/sh\n[ -e go ] || { echo 'disk \"a&b\" is full' >&2; exit 37; }\n")))
	w.cron()
	await("POST /hook shop/backup: exit code 37: disk \"a&b\" is full\n")
	if _, pinged := calls.Load("GET /backup "); pinged {
		t.Error("the switch is pinged after a failure")
	}
	w.letGo()
	await("GET /backup ")
}
