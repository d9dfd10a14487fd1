//go:build unix

package test

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
)

func TestAFailingStopCommandIsShownUntilItSucceeds(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	// Only the first run of the work makes the stop command fail.
	const stop, work = "test ! -e stuck", "test -e ran || touch ran stuck"
	for name, c := range map[string]struct {
		args     []string
		election string
		readers  []string // besides status
	}{
		"run":    {[]string{"run", "n", "--restart", "always", "--stop-cmd", stop, "--", "sh", "-c", work}, "n", nil},
		"shards": {[]string{"run", "n", "--shards", "1", "--stop-cmd", stop, "--", "sh", "-c", work}, "n/0", []string{"shards", "shards n"}},
		"cron":   {[]string{"cron", "crontab", "--name", "shop"}, "shop/n", []string{"jobs", "jobs shop/n", "jobs --check"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, m := newWorld(t), newManager(t)
			w.crontab("# tenure: n --stop-cmd '"+stop+"'", "@every 1s "+work)
			p := w.command(slices.Insert(c.args, 2, "--ttl", "5m", "--listen", "127.0.0.1:0")...).setenv("NOTIFY_SOCKET=" + m.socket).begin()
			s := p.site()
			note := "not stopped: " + c.election
			awaitShown := func(want bool) {
				t.Helper()
				testenv.Eventually(t, "the gauge to change", func() bool {
					_, page := s.ask(http.MethodGet, "/metrics")
					return strings.Contains(page, `tenure_unstopped_work{election="`+c.election+`"`) == want
				})
				testenv.Eventually(t, "the status to change", func() bool { return strings.Contains(w.do("status").stdout.String(), note) == want })
			}
			awaitShown(true)
			m.await("STATUS=" + note)
			for _, line := range append(c.readers, "status", "status "+strings.TrimSuffix(c.election, "/0")) {
				code := 0
				if line == "jobs --check" {
					code = cli.ExitTrouble
				}
				text := w.do(strings.Fields(line)...).expect(code)
				text.printed(&text.stdout, note+" on ", "exit code 1")
				value := w.do(strings.Fields(line + " --json")...).expect(code)
				value.printed(&value.stdout, `"unstopped":[{"election":"`+c.election+`"`)
			}
			testenv.Check(t, os.Remove(w.path("stuck")))
			awaitShown(false)
			p.signal(syscall.SIGTERM)
			p.wait()
		})
	}
}
