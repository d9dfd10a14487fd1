//go:build unix

package languages

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// A framework runs a program of testdata. Each worker's scheduler calls once every second.
type framework struct {
	name   string
	line   string
	quoted bool // by the guide
}

// gunicorn replaces its workers. For the others the test does, as a process manager would.
func (f framework) hasMaster() bool { return strings.HasPrefix(f.name, "gunicorn") }

var frameworks = []framework{
	{"gunicorn", "python3 -m gunicorn --workers 2 --bind ADDRESS wsgi:app", true},
	{"gunicorn-gevent", "python3 -m gunicorn --workers 2 --bind ADDRESS --worker-class gevent wsgi:app", false},
	{"gunicorn-preload", "python3 -m gunicorn --workers 2 --bind ADDRESS --preload wsgi:app", false},
	{"uvicorn", "python3 -m uvicorn --port PORT --lifespan on asgi:app", false},
	{"node-cron", "node cron.mjs", true},
	{"NestJS", "node nest.js", true},
}

// newApplication installs the programs of testdata, with the client that the command line needs.
func newApplication(t *testing.T, line string) *world {
	t.Helper()
	w := newWorld(t)
	testenv.Check(t, os.CopyFS(w.dir, os.DirFS("testdata")))
	if strings.HasPrefix(line, "python3") {
		w.installPython()
		return w
	}
	w.installNode()
	if name, compiled := strings.CutSuffix(strings.TrimPrefix(line, "node "), ".js"); compiled {
		w.compile(name + ".ts")
	}
	return w
}

func (w *world) compile(file string) {
	w.t.Helper()
	w.run("node_modules/.bin/tsc", "--noCheck", "--experimentalDecorators", "--target", "es2022", "--module", "node16", file)
}

// A run is a call of the job, which logs its start and its end.
type run struct {
	job   string
	at    string
	pid   int
	ended bool
	lost  bool // the term was over at the end
}

func (w *world) runs() (runs []*run) {
	w.t.Helper()
	text, _ := os.ReadFile(filepath.Join(w.dir, "runs.log")) // the first run creates it
	latest := map[string]*run{}
	for line := range strings.Lines(string(text)) {
		var event string
		r := &run{}
		if !strings.HasSuffix(line, "\n") {
			break
		}
		if _, err := fmt.Sscan(line, &event, &r.at, &r.pid, &r.job); err != nil {
			w.t.Fatalf("runs.log has %q: %v", line, err)
		}
		key := fmt.Sprintln(r.pid, r.job)
		if event == "start" {
			runs, latest[key] = append(runs, r), r
		} else {
			latest[key].ended, latest[key].lost = true, event == "lost"
		}
	}
	return runs
}

// nextRun waits for two runs to end, and for a further one to begin in a process that was not struck.
func (w *world) nextRun(struck map[int]bool) (last *run) {
	w.t.Helper()
	before := len(w.runs())
	testenv.Eventually(w.t, "the job goes on", func() bool {
		runs := w.runs()[before:]
		if len(runs) < 3 {
			return false
		}
		last = runs[len(runs)-1]
		return runs[len(runs)-2].ended && !last.ended && !struck[last.pid]
	})
	return last
}

func TestNoTimeRunsTwice(t *testing.T) {
	round.Also(t, "days")
	t.Parallel()
	for _, f := range frameworks {
		if !round.On() && !f.quoted {
			continue
		}
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			w := newApplication(t, f.line)
			w.env = append(w.env, "TENURE_STORE="+pgtest.New(t).URL("postgres"))
			servers := map[int]*program{}
			start := func() {
				address := testenv.Addresses(t, 1)[0]
				_, port, _ := strings.Cut(address, ":")
				p := w.start(strings.Fields(strings.NewReplacer("ADDRESS", address, "PORT", port).Replace(f.line))...)
				servers[p.Cmd.Process.Pid] = p
				if f.hasMaster() {
					p.await("Booting worker", 2) // from now on it handles SIGHUP
				}
			}
			for range 2 { // hosts, with two workers each
				if start(); !f.hasMaster() {
					start()
				}
			}

			struck := map[int]bool{} // processes that were ended without time to finish their run
			for i := range round.Size(2, 8) {
				pid, kill := w.nextRun(struck).pid, i%2 == 0
				switch {
				case f.hasMaster() && kill:
					struck[pid] = true
					_ = syscall.Kill(pid, syscall.SIGKILL) // a reload may have ended it
				case f.hasMaster():
					for _, master := range servers {
						testenv.Check(t, master.Signal(syscall.SIGHUP))
					}
				default:
					struck[pid] = true
					if kill {
						servers[pid].Kill()
					}
					servers[pid].stop()
					start()
				}
			}
			w.nextRun(struck)
			checkRuns(t, w.runs(), struck, f.name == "uvicorn")
		})
	}
}

// checkRuns allows no time to begin twice, even if its first run was cut off. The exception is a server that cancels its job when it stops.
func checkRuns(t *testing.T, runs []*run, struck map[int]bool, cancels bool) {
	t.Helper()
	ofTime, ofProcess := map[string]*run{}, map[int]*run{}
	for _, r := range runs {
		ofProcess[r.pid] = r
	}
	cutOff := 0
	for _, r := range runs {
		if struck[r.pid] && !r.ended {
			cutOff++
		}
		if before := ofTime[r.at]; before != nil && (!cancels || !struck[before.pid] || ofProcess[before.pid] != before) {
			t.Errorf("a time has run twice: %+v, and then %+v", *before, *r)
		}
		ofTime[r.at] = r
	}
	times := slices.Sorted(maps.Keys(ofTime))
	t.Logf("%d times from %s to %s in %d processes; %d runs cut off", len(times), times[0], times[len(times)-1], len(ofProcess), cutOff)
}

func TestTheClientWarnsIfAPSchedulerCanDropJobs(t *testing.T) {
	t.Parallel()
	w := newApplication(t, "python3")
	w.env = append(w.env, "TENURE_STORE=sqlite:tenure.db")
	expectWarnings := func(want int) {
		p := w.start("python3", "-B", "scheduler.py")
		w.freshRun()
		w.freshRun()
		p.stop()
		if got := strings.Count(p.out.String(), "misfire_grace_time"); got != want {
			t.Errorf("got %d warnings, want %d", got, want)
		}
	}
	expectWarnings(0)
	w.run("sed", "-i.old", "s/job_defaults={.*}//", "wsgi.py")
	expectWarnings(1)
}

func TestEveryServerWithAHandleKnowsTheLeader(t *testing.T) {
	t.Parallel()
	w := newApplication(t, "python3")
	servers := map[string]*program{}
	for _, address := range testenv.Addresses(t, 2) {
		w.env = append(w.env, "TENURE_STORE=sqlite:tenure.db", "ADDRESS="+address)
		servers[address] = w.start("python3", "handle.py")
	}
	for len(servers) > 0 {
		var leader string
		testenv.Eventually(t, "one server leads, and the others name it", func() bool {
			answers := map[string]string{}
			for address := range servers {
				answer, err := testenv.Request{Method: http.MethodGet, URL: "http://" + address}.Do(t.Context())
				if err != nil {
					return false
				}
				if answers[address] = answer.Body; answers[address] == "here" {
					leader = address
				}
			}
			here := answers[leader] == "here"
			maps.DeleteFunc(answers, func(_, answer string) bool { return answer == leader })
			return here && len(answers) == 1
		})
		servers[leader].Kill()
		delete(servers, leader)
	}
}

func TestATryLeadsOnlyIfTheElectionIsFree(t *testing.T) {
	t.Parallel()
	w := newApplication(t, "python3")
	w.env = append(w.env, "TENURE_STORE=sqlite:tenure.db")
	w.start("python3", "-u", "attempt.py").await("cleaning", 1)
	w.start("python3", "-u", "attempt.py").await("another process leads", 1)
}
