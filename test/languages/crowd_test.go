//go:build unix

package languages

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/test/internal/recipe"
)

const (
	crowdSize  = 50
	downBefore = 3 * time.Second // the database stops so long before the jobs are due
	downAfter  = 5 * time.Second
	loaded     = "the program is loaded"
)

type dailyJob struct {
	name string
	due  time.Time
}

func (j dailyJob) cron() string { return j.due.Format("5 4 15 * * *") }

func (j dailyJob) inAPScheduler() []string {
	return append(j.inDjango(), "report]", fmt.Sprintf(`__import__("functools").partial(report, job=%q)]`, j.name))
}

func (j dailyJob) inDjango() []string {
	return []string{
		`second="*"`, fmt.Sprintf("second=%d, minute=%d, hour=%d", j.due.Second(), j.due.Minute(), j.due.Hour()),
		`"report", 1`, fmt.Sprintf("%q, %q", j.name, j.cron()),
	}
}

func (j dailyJob) inNode() []string {
	return []string{"* * * * * *", j.cron(), `"report"`, `"` + j.name + `"`, "report)", fmt.Sprintf("(term) => report(term, %q))", j.name)}
}

// A crowdedRecipe is a recipe whose one job is replaced by many.
type crowdedRecipe struct {
	name, line string
	resolution time.Duration // of its schedules
	install    func(t *testing.T, line string) *world
	schedule   func(*world, []dailyJob)
}

func crowdedRecipes(t *testing.T) []crowdedRecipe {
	const gunicorn = "python3 -m gunicorn --bind 127.0.0.1:0 "
	django := func(t *testing.T, _ string) *world { return newProject(t, "django") }
	celery := func(t *testing.T, _ string) *world { w, _ := newCelery(t); return w }
	return []crowdedRecipe{
		{"gunicorn", gunicorn + "wsgi:app", time.Second, newApplication, func(w *world, jobs []dailyJob) {
			w.multiply("wsgi.py", "add_job(", jobs, dailyJob.inAPScheduler)
		}},
		{"uvicorn", "python3 -m uvicorn --port 0 --lifespan on asgi:app", time.Second, newApplication, func(w *world, jobs []dailyJob) {
			w.multiply("asgi.py", "add_job(", jobs, dailyJob.inAPScheduler)
		}},
		{"Django", gunicorn + "wsgi", time.Second, django, func(w *world, jobs []dailyJob) {
			w.run("cp", here(w.t, "testdata/gunicorn.conf.py"), ".")
			w.multiply("wsgi.py", "add_job(", jobs, dailyJob.inDjango)
			for _, j := range jobs {
				testenv.Check(w.t, os.Symlink("report.py", filepath.Join(w.dir, "reports/management/commands", j.name+".py")))
			}
		}},
		{"node-cron", "node cron.mjs", time.Second, newApplication, func(w *world, jobs []dailyJob) {
			w.multiply("cron.mjs", "cron.schedule(", jobs, dailyJob.inNode)
		}},
		{"NestJS", "node nest-shutdown.js", time.Second, newApplication, func(w *world, jobs []dailyJob) {
			w.multiply("nest-shutdown.ts", "@Cron(", jobs, func(j dailyJob) []string { return append(j.inNode(), "tick", j.name) })
			w.compile("nest-shutdown.ts")
		}},
		{"Celery", commands(t, "frameworks", "Celery beat"), time.Minute, celery, func(w *world, jobs []dailyJob) {
			zone, err := time.LoadLocation("Asia/Kolkata") // that of tasks.py
			testenv.Check(w.t, err)
			w.multiply("tasks.py", "crontab(", jobs, func(j dailyJob) []string {
				due := j.due.In(zone)
				return []string{
					`"bill"`, `"` + j.name + `"`, "tasks.bill", "tasks.log", "BeatLazyFunc(while_sending)", `"` + j.name + `"`,
					"crontab()", fmt.Sprintf("crontab(%d, %d)", due.Minute(), due.Hour()),
				}
			})
		}},
	}
}

// multiply gives a program the jobs, and makes it print when it is loaded.
func (w *world) multiply(file, call string, jobs []dailyJob, replacements func(dailyJob) []string) {
	w.t.Helper()
	path := filepath.Join(w.dir, file)
	text, err := os.ReadFile(path)
	testenv.Check(w.t, err)
	printer := "console.log"
	if filepath.Ext(file) == ".py" {
		printer = "print"
	}
	text = fmt.Appendf(nil, "%s%s(%q)\n", recipe.ForEach(w.t, string(text), call, jobs, replacements), printer, loaded)
	testenv.Check(w.t, os.WriteFile(path, text, 0o600))
}

// The database restarts twice. The clients start their agents during the first outage, and have them before the second.
func TestRecipesRunEveryJobThatFallsDueInARestart(t *testing.T) {
	round.Only(t, "days")
	t.Parallel()
	for _, c := range crowdedRecipes(t) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) (err error) {
				t.Run("attempt", func(t *testing.T) { err = c.try(t, scale) }) // its end stops the servers
				return err
			}))
		})
	}
}

func (c crowdedRecipe) try(t *testing.T, scale testenv.Scale) error {
	w, db := c.install(t, c.line), pgtest.New(t)
	w.env = append(w.env, "TENURE_STORE="+db.URL("postgres"), "TZ=UTC", "PYTHONUNBUFFERED=1")
	var jobs []dailyJob
	due := time.Now().UTC()
	for range 2 {
		due = due.Add(scale.Of(40*time.Second) + c.resolution).Truncate(c.resolution)
		for range crowdSize {
			jobs = append(jobs, dailyJob{fmt.Sprint("job", len(jobs)), due})
		}
	}
	c.schedule(w, jobs)
	replicas := []*program{w.start("sh", "-c", "exec "+c.line), w.start("sh", "-c", "exec "+c.line)}
	testenv.Eventually(t, "both replicas are loaded, or one waits for the other", func() bool {
		out := replicas[0].out.String() + replicas[1].out.String()
		return strings.Count(out, loaded) >= 2 || strings.Contains(out, loaded) && strings.Contains(out, "waits to lead")
	})

	defer w.expectNoSecondRun() // also in a late attempt
	for crowd := range slices.Chunk(jobs, crowdSize) {
		due := crowd[0].due
		if time.Until(due) < 3*downBefore {
			return testenv.Latef("the replicas were ready only %v before their jobs", time.Until(due))
		}
		time.Sleep(time.Until(due.Add(-downBefore))) // the outage begins shortly before the jobs are due
		testenv.Check(t, db.Shutdown(t.Context()))
		time.Sleep(time.Until(due.Add(downAfter))) // the length of the outage
		testenv.Check(t, db.Run(t.Context()))
		if testenv.Poll(t.Context(), func() (bool, error) { return len(w.finished(crowd)) == crowdSize, nil }) != nil {
			t.Fatalf("%d of %d jobs have finished", len(w.finished(crowd)), crowdSize)
		}
		t.Logf("%d jobs have finished %.0f s after their time", crowdSize, time.Since(due).Seconds())
	}
	for _, p := range replicas {
		p.stop() // it waits for its calls, so no repeat can follow
	}
	return nil
}

func (w *world) expectNoSecondRun() {
	runs, jobs := w.runs(), map[string]bool{}
	for _, r := range runs {
		jobs[r.job] = true
	}
	if len(runs) != len(jobs) {
		w.t.Errorf("%d jobs have had %d runs:\n%s", len(jobs), len(runs), w.shell("cat runs.log"))
	}
}

// finished returns the jobs that have had a complete run.
func (w *world) finished(jobs []dailyJob) []dailyJob {
	runs := w.runs()
	return slices.DeleteFunc(slices.Clone(jobs), func(j dailyJob) bool {
		return !slices.ContainsFunc(runs, func(r *run) bool { return r.job == j.name && r.ended && !r.lost })
	})
}

// The default pool of APScheduler has ten threads.
func TestPausedJobsLeaveAPSchedulerThreadsForOthers(t *testing.T) {
	t.Parallel()
	w := newApplication(t, "python3")
	w.env = append(w.env, "TENURE_STORE=sqlite:tenure.db")
	w.shell(`"$TENURE_BIN" run first -- true`) // creates the file
	jobs := []dailyJob{{name: "report"}}
	for i := range 10 {
		name := fmt.Sprint("paused", i)
		w.shell(`"$TENURE_BIN" pause --yes ` + name)
		jobs = append(jobs, dailyJob{name: name})
	}
	w.multiply("wsgi.py", "add_job(", jobs, func(j dailyJob) []string {
		if j.name == "report" {
			return nil
		}
		return []string{`"report", 1`, fmt.Sprintf("%q, 86400", j.name)}
	})
	w.start("python3", "-B", "scheduler.py")
	w.nextRun(nil)
}
