//go:build unix

package test

import (
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// test/members has all kinds of loss. This test checks that each command restores a pause, and says so once.
func TestQuietCommandRestoresLostPause(t *testing.T) {
	t.Parallel()
	const work = "touch worked; sleep 1"
	for kind, line := range map[string][]string{
		"election": {"run", "n", "--", "sh", "-c", work},
		"group":    {"run", "n", "--shards", "1", "--", "sh", "-c", work},
		"crontab":  {"cron", "crontab", "--name", "shop"},
		"job":      {"once", "n", "--now", "--", "sh", "-c", work},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			name := "n"
			if kind == "crontab" {
				name = "shop/n"
			}
			warning := "has restored it; to end it, run: tenure unpause " + name + "\n"
			testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
				server, ttl := storeenv.Own(t, storeenv.RedisFull), scale.Of(lastingTTL)
				w := newWorldOver(t, t.TempDir(), server.URL)
				w.crontab("# tenure: n", "@every 2s "+work)
				line := slices.Concat(line[:2], []string{"-q", "--ttl", ttl.String()}, line[2:])
				w.workOnce(w.start(line...)) // so the backup knows the group or job, and the restore is no empty store
				restore := server.Backup()
				w.do("pause", name, "--yes").expect(0)

				p := w.start(line...)
				testenv.Eventually(t, "its start", func() bool { return kind == "job" || len(w.sessions()) > 0 }) // a paused job has no session

				time.Sleep(ttl) // a quiet command does not say when it has seen the pause
				restore()
				// The switch reports a missing warning.
				_ = testenv.Poll(t.Context(), func() (bool, error) { return count(p, warning) > 0, nil })
				if count(p, warning) > 0 && slices.Contains(w.files(), "worked") {
					t.Errorf("the work began despite the pause:\n%s", p.stderr.String())
				}
				testenv.Eventually(t, "the unpause", func() bool { return w.do("unpause", name).code == 0 }) // refused during the wait
				w.workOnce(p)
				switch warnings := count(p, warning); {
				case warnings == 0:
					return testenv.Latef("no warning of a pause that has lasted %v\n%s", ttl, p.stderr.String())
				case warnings > 1:
					t.Errorf("%d warnings:\n%s", warnings, p.stderr.String())
				}
				return nil
			}))
		})
	}
}

// workOnce waits until the work of p has made the file "worked". Then it stops p, and removes the file.
func (w *world) workOnce(p *proc) {
	w.t.Helper()
	testenv.Eventually(w.t, "the work begins", func() bool { return slices.Contains(w.files(), "worked") })
	_ = p.process.Signal(syscall.SIGTERM) // it may have ended with its work
	p.wait()
	testenv.Check(w.t, os.Remove(w.path("worked")))
}
