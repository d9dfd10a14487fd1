//go:build unix

package languages

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// graceful has the recipes that wait for their jobs when they stop.
var graceful = []framework{
	frameworks[0],
	{name: "NestJS", line: "node nest-shutdown.js"},
	{name: "node-cron", line: "node cron.mjs"},
	{name: "APScheduler", line: "python3 scheduler.py"},
}

// control does not wait for its job, so the run is lost. The test must notice that.
var control = framework{name: "control", line: "node nest.js"}

// A host is a service with two workers, each with its scheduler and its agent.
type host struct {
	servers []*program
	pids    []int // of the servers and all their descendants
}

type process struct {
	parent int
	agent  bool
}

// psPause keeps a test that waits for processes from taking a whole core.
const psPause = 200 * time.Millisecond

// processes returns the live processes of the machine.
func processes(t *testing.T) map[int]process {
	t.Helper()
	out, err := testenv.Command("ps", "-A", "-ww", "-o", "pid=", "-o", "ppid=", "-o", "stat=", "-o", "args=").Output()
	testenv.Check(t, err)
	all := map[int]process{}
	for line := range strings.Lines(string(out)) {
		if f := strings.Fields(line); len(f) > 3 && f[2][0] != 'Z' {
			pid, err := strconv.Atoi(f[0])
			testenv.Check(t, err)
			parent, err := strconv.Atoi(f[1])
			testenv.Check(t, err)
			all[pid] = process{parent, strings.Contains(line, os.Getenv("TENURE_BIN")+" agent")}
		}
	}
	return all
}

// survey finds the processes of the host, and returns the number of its agents.
func (h *host) survey(all map[int]process) (agents int) {
	h.pids = nil
	for _, p := range h.servers {
		h.pids = append(h.pids, p.Cmd.Process.Pid)
	}
	for i := 0; i < len(h.pids); i++ {
		for pid, p := range all {
			if p.parent == h.pids[i] {
				h.pids = append(h.pids, pid)
			}
		}
		if all[h.pids[i]].agent {
			agents++
		}
	}
	return agents
}

// startHost returns when both workers have called once.
func (w *world) startHost(f framework) *host {
	w.t.Helper()
	line := strings.Fields(strings.ReplaceAll(f.line, "ADDRESS", "127.0.0.1:0"))
	h := &host{servers: []*program{w.start(line...)}}
	if !f.hasMaster() {
		h.servers = append(h.servers, w.start(line...))
	}
	testenv.Eventually(w.t, "both workers have an agent", func() bool {
		w.freshRun()
		return h.survey(processes(w.t)) >= 2
	})
	return h
}

// stop does as systemd: it sends SIGTERM to all processes, and waits for all.
func (h *host) stop(t *testing.T) {
	t.Helper()
	for _, pid := range h.pids {
		_ = syscall.Kill(pid, syscall.SIGTERM) // its parent may have ended it
	}
	for _, p := range h.servers {
		testenv.Eventually(t, "the server ends after SIGTERM", p.HasEnded)
	}
	testenv.Eventually(t, "no process outlives its server", func() bool {
		time.Sleep(psPause) // each check starts ps
		all := processes(t)
		return !slices.ContainsFunc(h.pids, func(pid int) bool { _, lives := all[pid]; return lives })
	})
}

// freshRun waits for a run to begin.
func (w *world) freshRun() *run {
	w.t.Helper()
	runs := w.runs()
	before := len(runs)
	testenv.Eventually(w.t, "a run begins", func() bool { runs = w.runs(); return len(runs) > before })
	return runs[len(runs)-1]
}

// A deployment restarts the host that is running the job, and then the other one.
func TestDeploymentsRepeatAndSkipNoTime(t *testing.T) {
	round.Only(t, "days/deployments")
	t.Parallel()
	deployments := round.Size(2, 4)
	for _, f := range append(slices.Clone(graceful), control) {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			w := newApplication(t, f.line)
			w.env = append(w.env, "TENURE_STORE="+pgtest.New(t).URL("postgres"))
			hosts := []*host{w.startHost(f), w.startHost(f)}
			first, hits := w.freshRun(), 0
			for range deployments {
				for i := range hosts {
					r := w.freshRun()
					if i == 0 && !slices.Contains(hosts[0].pids, r.pid) {
						slices.Reverse(hosts)
					}
					if !r.ended && slices.Contains(hosts[i].pids, r.pid) {
						hits++
					}
					hosts[i].stop(t)
					hosts[i] = w.startHost(f)
				}
			}
			last := w.freshRun()
			w.nextRun(nil) // a repeat has had its time
			once, twice, never := countTimes(t, w.runs(), first, last)
			t.Logf("%d deployments, %d stops during a run: %d times ran once, %d twice, %d never", deployments, hits, len(once), len(twice), len(never))
			switch {
			case hits == 0:
				t.Error("no stop has met a running job")
			case f == control && (len(never) == 0 || len(twice) > 0):
				t.Errorf("the control must lose a run, and repeat none; twice: %v; never: %v", twice, never)
			case f != control && len(twice)+len(never) > 0:
				t.Errorf("twice: %v; never: %v", twice, never)
			}
		})
	}
}

// countTimes sorts each second between two runs: it began once and ended, it began again, or no run of it ended.
func countTimes(t *testing.T, runs []*run, first, last *run) (once, twice, never []string) {
	t.Helper()
	second := func(r *run) int64 {
		at, err := time.Parse(time.RFC3339, r.at)
		testenv.Check(t, err)
		return at.Unix()
	}
	ofTime := map[int64][]*run{}
	for _, r := range runs {
		ofTime[second(r)] = append(ofTime[second(r)], r)
	}
	for at := second(first); at <= second(last); at++ {
		name := time.Unix(at, 0).UTC().Format(time.TimeOnly)
		switch tries := ofTime[at]; {
		case len(tries) > 1:
			twice = append(twice, name)
		case len(tries) == 1 && tries[0].ended:
			once = append(once, name)
		default:
			never = append(never, name)
		}
	}
	return once, twice, never
}
