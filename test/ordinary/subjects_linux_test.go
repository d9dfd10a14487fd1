package ordinary

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
)

// A subject is a pair of columns of the table: a way to use Tenure, and the tool that it replaces.
type subject struct {
	name, rivalName string
	tenure, rival   setUp
	resolution      time.Duration // of its schedules
	// leads is true if a leader starts the jobs. It goes on until its lease ends, so only a time late in an outage is at risk.
	leads bool
}

// setUp returns the service that runs some jobs. It starts all else that the service needs, except the store.
type setUp func(t *testing.T, r *release, l *ledger, jobs []job) service

// A job has a name and three fields of a cron expression.
type job struct{ name, second, minute, hour string }

func (j job) cron() string { return fmt.Sprintf("%s %s %s * * *", j.second, j.minute, j.hour) }

var subjects = []subject{
	{tenureCron, "supercronic", cronWithTenure, supercronic, time.Second, false},
	{pythonRecipe, "APScheduler alone", apschedulerWithTenure, apschedulerAlone, time.Second, false},
	{nodeRecipe, "node-cron alone", nodeCronWithTenure, nodeCronAlone, time.Second, false},
	{celeryRecipe, "Celery beat alone", celeryWithTenure, celeryAlone, time.Minute, true},
}

// repeating is the only subject with a flag. It has a table of its own, with the events that end a run, and shares the first subject's rival.
var repeating = subject{tenureCronRetry, subjects[0].rivalName, cronWithRetries, nil, time.Second, false}

func cronWithRetries(t *testing.T, r *release, l *ledger, jobs []job) service {
	s := cronWithTenure(t, r, l, jobs)
	s.line += " --retry lost"
	return s
}

func cronWithTenure(t *testing.T, _ *release, _ *ledger, jobs []job) service {
	return service{files: crontab(t, jobs), line: "tenure cron crontab --name shop", ready: "waits for scheduled times"}
}

func supercronic(t *testing.T, _ *release, _ *ledger, jobs []job) service {
	path, err := testenv.Built{Target: "supercronic", Program: "supercronic"}.Path()
	testenv.Check(t, err)
	return service{files: crontab(t, jobs), line: path + " crontab", ready: "read crontab"}
}

func crontab(t *testing.T, jobs []job) map[string]string {
	self, err := os.Executable()
	testenv.Check(t, err)
	var text strings.Builder
	for _, j := range jobs {
		fmt.Fprintf(&text, "# tenure: %s\n%s * %s %s %[1]s\n", j.name, j.cron(), self, jobArgument)
	}
	return map[string]string{"crontab": text.String()}
}

func apschedulerWithTenure(t *testing.T, r *release, _ *ledger, jobs []job) service {
	recipe := r.recipe(t, "any-language.md", "With APScheduler", "python")
	return gunicorn(t, r, jobs, "import tenure\n"+forEachJob(t, recipe, "add_job(", jobs, func(j job) []string {
		return []string{`second="*"`, trigger(j), ", 1, ", fmt.Sprintf(", %q, ", j.cron())}
	}))
}

func apschedulerAlone(t *testing.T, r *release, _ *ledger, jobs []job) service {
	const program = `def start_scheduler():
    scheduler = BackgroundScheduler()
    scheduler.add_job(report, "cron", TRIGGER)
    scheduler.start()
    return scheduler
`
	return gunicorn(t, r, jobs, forEachJob(t, program, "add_job(", jobs, func(j job) []string { return []string{"TRIGGER", trigger(j)} }))
}

func trigger(j job) string {
	return fmt.Sprintf("second=%q, minute=%q, hour=%q", j.second, j.minute, j.hour)
}

// gunicorn gives both sides the manual's hooks, which wait for running jobs.
func gunicorn(t *testing.T, r *release, jobs []job, program string) service {
	var wsgi strings.Builder
	wsgi.WriteString("from functools import partial\nfrom apscheduler.schedulers.background import BackgroundScheduler\nfrom job import work\n")
	for _, j := range jobs {
		fmt.Fprintf(&wsgi, "%s = partial(work, %[1]q)\n", j.name)
	}
	wsgi.WriteString(program + "def app(environ, start_response): ...\nprint('scheduler is ready', flush=True)\n")
	return service{
		files: map[string]string{
			"job.py":           readFile(t, "testdata/job.py"),
			"wsgi.py":          wsgi.String(),
			"gunicorn.conf.py": r.recipe(t, "frameworks.md", "\n## gunicorn\n", "python"),
		},
		line:  "python3 -m gunicorn --bind 127.0.0.1:0 wsgi:app",
		ready: "scheduler is ready",
	}
}

func nodeCronWithTenure(t *testing.T, r *release, _ *ledger, jobs []job) service {
	return node(t, r, jobs, r.recipe(t, "any-language.md", "With node-cron", "js"))
}

func nodeCronAlone(t *testing.T, r *release, _ *ledger, jobs []job) service {
	return node(t, r, jobs, `import cron from "node-cron";
cron.schedule("* * * * * *", () => report());
`)
}

func node(t *testing.T, r *release, jobs []job, program string) service {
	var server strings.Builder
	server.WriteString("import { work } from './job.mjs';\n")
	for _, j := range jobs {
		fmt.Fprintf(&server, "const %s = (term) => work(%[1]q, term);\n", j.name)
	}
	server.WriteString(forEachJob(t, program, "cron.schedule(", jobs, func(j job) []string { return []string{"* * * * * *", j.cron()} }))
	server.WriteString("console.log('scheduler is ready');\n")
	return service{
		files: map[string]string{"job.mjs": readFile(t, "testdata/job.mjs"), "server.mjs": server.String()},
		links: map[string]string{"node_modules": r.modules},
		line:  "node server.mjs",
		ready: "scheduler is ready",
	}
}

func celeryWithTenure(t *testing.T, r *release, l *ledger, jobs []job) service {
	s := celeryAlone(t, r, l, jobs)
	s.line = r.recipe(t, "frameworks.md", "\n## Celery beat\n", "sh")
	s.ready += "|waits to lead"
	return s
}

// celeryAlone starts a broker and a worker, which no event touches.
func celeryAlone(t *testing.T, _ *release, l *ledger, jobs []job) service {
	testenv.Program(t, "celery", "celery")
	var tasks strings.Builder
	tasks.WriteString(readFile(t, "testdata/tasks.py"))
	for _, j := range jobs {
		fmt.Fprintf(&tasks, "schedule(%q, %q, %q)\n", j.name, j.minute, j.hour)
	}
	beat := service{
		files: map[string]string{"job.py": readFile(t, "testdata/job.py"), "tasks.py": tasks.String()},
		env:   []string{"BROKER=redis://" + redistest.New(t).Addr(), "PYTHONUNBUFFERED=1"},
		line:  "celery -A tasks beat",
		ready: "celery beat .* is starting",
	}
	startHost(t, "worker", service{
		files: beat.files,
		env:   append([]string{ledgerEnv + "=" + l.address}, beat.env...),
		line:  "celery -A tasks worker --pool threads --concurrency 20 --without-mingle --without-gossip --without-heartbeat",
	})
	return beat
}
