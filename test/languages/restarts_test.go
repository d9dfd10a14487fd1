//go:build unix

package languages

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// outlast is how long a held run goes on after its process was told to stop. That is longer than the job's period, the
// wait of a call that has no run, and the default wait of pm2.
const outlast = 3 * time.Second

// holdRun makes a run last until release, which checks that its time has then run once, to its end.
func (w *world) holdRun() (held *run, release func()) {
	w.t.Helper()
	hold := filepath.Join(w.dir, "hold")
	testenv.Check(w.t, os.WriteFile(hold+".new", []byte("touch held; while [ -e hold ]; do sleep 0.05; done"), 0o600))
	testenv.Check(w.t, os.Rename(hold+".new", hold))
	w.t.Cleanup(func() { _ = os.Remove(hold) }) // release may have removed it
	testenv.Eventually(w.t, "a run is held", func() bool { _, err := os.Stat(filepath.Join(w.dir, "held")); return err == nil })
	runs := w.runs()
	held = runs[len(runs)-1]
	return held, func() {
		w.t.Helper()
		testenv.Check(w.t, os.Remove(hold))
		w.nextRun(nil)
		tries := slices.DeleteFunc(w.runs(), func(r *run) bool { return r.at != held.at })
		if len(tries) != 1 || !tries[0].ended || tries[0].lost {
			w.t.Errorf("the held time has %d tries, and the first is %+v; want one that has ended in its term", len(tries), *tries[0])
		}
	}
}

// checkTimesSince returns an error for testenv.Retry unless each time since the given run has run once, to its end.
func (w *world) checkTimesSince(first *run) error {
	w.t.Helper()
	last := w.freshRun()
	w.nextRun(nil) // the last one has had its time
	runs := w.runs()
	_, twice, never := countTimes(w.t, runs, first, last)
	cutOff := slices.ContainsFunc(runs, func(r *run) bool { return r.at <= last.at && !r.ended })
	switch {
	case len(twice) > 0 || cutOff:
		return fmt.Errorf("during the deployments, twice: %v; not ended: %v", twice, never)
	case len(never) > 0: // on a busy machine, a call can miss its second
		return testenv.Latef("no run has begun for %v", never)
	}
	return nil
}

// The deployment first restarts the other host, so no call is left that would repeat the run.
func TestRecipesFinishAJobThatADeploymentMeets(t *testing.T) {
	round.Only(t, "days")
	t.Parallel()
	for _, f := range graceful {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			w := newApplication(t, f.line)
			w.env = append(w.env, "TENURE_STORE=sqlite:tenure.db")
			line := strings.Fields(strings.ReplaceAll(f.line, "ADDRESS", "127.0.0.1:0"))
			busy := w.start(line...)
			held, release := w.holdRun()
			other := &host{servers: []*program{w.start(line...)}}
			testenv.Eventually(t, "the other host has called", func() bool {
				time.Sleep(psPause) // each check starts ps
				return other.survey(processes(t)) > 0
			})
			other.servers[0].stop()
			w.start(line...)

			testenv.Check(t, busy.Signal(syscall.SIGTERM))
			time.Sleep(outlast) // no event marks a process that goes on waiting
			if _, lives := processes(t)[held.pid]; !lives {
				t.Fatal("the process has not waited for its job")
			}
			release()
			testenv.Eventually(t, "the server ends after its job", busy.HasEnded)
		})
	}
}

// The test runs alone, because each new process has only a second to start its agent and its first run.
func TestRecipeForPM2(t *testing.T) {
	round.Only(t, "days")
	w := newProject(t, "pm2")
	w.run("cp", here(t, "testdata/cron.mjs"), here(t, "testdata/job.js"), ".")
	// These settings keep pm2 from contacting its makers.
	w.env = append(w.env, "PM2_DISCRETE_MODE=true", "PM2_DISABLE_VERSION_CHECK=true", "PM2_NO_INTERACTION=true",
		"PM2_HOME="+w.dir+"/home", "PATH="+w.dir+"/node_modules/.bin:"+os.Getenv("PATH"))
	t.Cleanup(func() { w.shell("pm2 kill") }) // the daemon of this PM2_HOME
	deploy := commands(t, "frameworks", "pm2")
	w.shell(deploy)
	testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
		first := w.freshRun()
		for range 3 {
			w.shell(deploy)
		}
		return w.checkTimesSince(first)
	}))

	held, release := w.holdRun()
	reload := w.start("sh", "-ec", deploy)
	testenv.Eventually(t, "pm2 waits for the busy process", func() bool {
		log, _ := os.ReadFile(w.dir + "/home/pm2.log") // an empty log does not match
		return strings.Contains(string(log), fmt.Sprintf("pid=%d msg=", held.pid))
	})
	time.Sleep(outlast) // no event marks a process that goes on waiting
	release()
	testenv.Eventually(t, "the reload ends", reload.HasEnded)
	testenv.Check(t, reload.Wait())
}

func TestRecipeForDjangoSurvivesARestartOfTheDatabase(t *testing.T) {
	round.Only(t, "days")
	t.Parallel()
	w, db := newProject(t, "django"), pgtest.New(t)
	w.env = append(w.env, "TENURE_STORE="+db.URL("postgres"))
	w.start("python3", "-m", "gunicorn", "--workers", "2", "--bind", "127.0.0.1:0", "--config", here(t, "testdata/gunicorn.conf.py"), "wsgi")
	awaitRuns := func(n int) []*run {
		before := len(w.runs())
		testenv.Eventually(t, "the job goes on", func() bool { return len(w.runs()) > before+n })
		return w.runs()[before : before+n]
	}
	awaitRuns(4)
	db.Kill()
	testenv.Check(t, db.Run(t.Context()))
	for _, r := range awaitRuns(8) {
		if !r.ended {
			t.Errorf("a run has failed after the restart: %+v", *r)
		}
	}
}

// here returns the absolute path of a file of this package.
func here(t *testing.T, file string) string {
	t.Helper()
	path, err := filepath.Abs(file)
	testenv.Check(t, err)
	return path
}
