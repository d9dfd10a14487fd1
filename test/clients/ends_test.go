//go:build unix

package clients

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// An end is one way in which a function or its program ends. testdata/ends.py and ends.cjs play it.
// A program that "awaits" the promise or task of its job ends right after it; with "first", before the client has seen it end.
type end struct {
	kind     string // job, leader, handle; or waiter, whose job runs elsewhere
	function string // how it ends after the event; for a handle, how the main program does
	program  string // the reaction to TERM; "": the default. A pool and a scheduler exit, and the scheduler first waits for its threads
	event    string // see scene.cause
	want     string
	runtimes string // "": all
}

// The ways in which a run is lost.
const (
	yielded = "yielded" // the job gave up, or raised its cancellation
	cutOff  = "cut off" // it returned after it saw the stop, or its program exited in order
	crashed = "crashed"
)

// afterLoss holds what the next call gets, by retry policy. The policy "" is the default.
var afterLoss = map[string]map[string]string{
	yielded: {"": "try 1"},
	cutOff:  {"": "lost", "lost": "try 1"},
	crashed: {"": "lost", "lost": "try 2"},
}

// byPolicy returns e for each retry policy that matters to it, with the result to expect.
func (e end) byPolicy() map[string]end {
	all := map[string]end{"": e}
	for retry, want := range afterLoss[e.want] {
		e.want = want
		all[retry] = e
	}
	return all
}

const threaded = "threads gevent eventlet"

var ends = []end{
	{"job", "returns", "", "", "done", ""},
	{"job", "throws", "", "", "failed", ""},
	{"job", "exits 0", "", "", "done", ""},
	{"job", "exits 3", "", "", "failed", ""},
	{"job", "gives up", "", "", yielded, ""},
	{"job", "throws in a timer", "", "", crashed, "node"},
	{"job", "blocks", "", "silence", "done", ""},
	{"job", "returns", "goes on", "TERM to all", "done", ""},
	{"job", "throws", "goes on", "TERM to all", "failed", ""},
	{"job", "exits 0", "goes on", "TERM to all", "done", threaded + " asyncio"},
	{"job", "exits 0", "goes on", "TERM to all", cutOff, "node"},
	{"job", "returns", "pool", "TERM to all", "done", "threads"},
	{"job", "returns", "cancels", "TERM", "done", threaded + " node"},
	{"job", "subscribes", "cancels", "TERM", cutOff, "asyncio node"},
	{"job", "raises its cancellation", "cancels", "TERM", yielded, "asyncio node"},
	{"job", "raises its cancellation", "", "TERM to a shared agent", yielded, "asyncio node"},
	{"job", "returns", "", "TERM to a shared agent", "done", threaded + " node"},
	{"job", "polls", "", "TERM to a shared agent", cutOff, threaded + " node"}, // asyncio cancels it before it can look
	{"job", "subscribes", "", "TERM to a shared agent", cutOff, ""},
	{"job", "hangs", "exits", "TERM", yielded, threaded + " asyncio"}, // Python raises the exit inside the job
	{"job", "hangs", "exits", "TERM", cutOff, "node"},
	{"job", "subscribes", "exits", "TERM to all", yielded, threaded},
	{"job", "subscribes", "exits", "TERM to all", cutOff, "asyncio node"},
	{"job", "hangs", "exits inside", "TERM", cutOff, "node"},
	{"job", "hangs", "throws", "TERM", yielded, "threads"},
	{"job", "exits 0", "", "INT", yielded, threaded + " asyncio"},
	{"job", "hangs", "", "TERM to all", cutOff, ""},
	{"job", "hangs", "signals itself", "TERM to all", cutOff, "node"},
	{"job", "hangs", "", "KILL", crashed, ""},

	{"job", "returns", "awaits and exits 0", "TERM", "done", "asyncio node"},
	{"job", "returns", "awaits and exits 3", "TERM", "done", "asyncio node"},
	{"job", "returns", "awaits and throws", "TERM", "done", "node"},
	{"job", "returns", "awaits and dies", "TERM", "done", "asyncio node"},
	{"job", "throws", "awaits and exits 0", "TERM", "failed", "asyncio node"},
	{"job", "gives up", "awaits and exits 0", "TERM", yielded, "asyncio node"},
	{"job", "returns", "awaits first and exits 3", "TERM", "done", "asyncio node"},
	{"job", "returns", "awaits first and throws", "TERM", "done", "node"},
	{"job", "throws", "awaits first and exits 0", "TERM", "failed", "asyncio node"},
	{"job", "gives up", "awaits first and exits 0", "TERM", yielded, "asyncio node"},
	{"job", "throws", "awaits first, cancels and exits 0", "TERM", cutOff, "node"},
	{"job", "returns no promise and exits 3", "", "", "done", "node"},
	{"job", "returns no promise and dies", "", "", "done", "node"},
	{"job", "returns into TERM", "exits", "", "done", "threads"},
	{"job", "hangs, and TERM interrupts the client", "exits", "", yielded, "gevent eventlet"},

	{"waiter", "hangs", "goes on", "TERM to all", "pending", ""},
	{"waiter", "hangs", "goes on", "TERM", "pending", "node"},
	{"waiter", "hangs", "cancels", "TERM", "pending", threaded},
	{"waiter", "hangs", "pool", "TERM", "pending", "threads gevent"}, // eventlet exits without its pools
	{"waiter", "hangs", "scheduler", "TERM", "pending", "threads"},

	{"leader", "returns", "", "", "no outage", ""},
	{"leader", "exits 0", "", "", "no outage", ""},
	{"leader", "exits 3", "", "", "outage", ""},
	{"leader", "throws", "", "", "outage", ""},
	{"leader", "hangs", "exits", "TERM", "no outage", ""},
	{"leader", "hangs", "", "INT", "no outage", threaded + " asyncio"},
	{"leader", "hangs", "", "TERM to all", "no outage", ""},
	{"leader", "hangs", "", "TERM", "outage", ""},

	{"handle", "stops", "", "", "no outage", ""},
	{"handle", "returns", "", "", "no outage", threaded + " asyncio"},
	{"handle", "throws", "", "", "outage", threaded + " node"},
	{"handle", "hangs", "exits", "TERM", "no outage", ""},
	{"handle", "hangs", "", "TERM to all", "no outage", ""},
	{"handle", "hangs", "", "KILL", "outage", ""},
}

// TestEnds runs asyncio, gevent and eventlet only with TENURE_BREADTH=full, because each takes 10 s.
func TestEnds(t *testing.T) {
	round.Also(t, "days/clients")
	if *tenurePath == "" {
		t.Skip(`"make clients" runs it`)
	}
	probes := clientProbes(t, todaysClients)
	here, err := os.Getwd()
	testenv.Check(t, err)
	runtimes := []string{"threads", "node"}
	if testenv.FullBreadth() {
		runtimes = append(runtimes, "asyncio", "gevent", "eventlet")
	}
	for _, runtime := range runtimes {
		line := []string{probes["python"][0], here + "/testdata/ends.py", runtime}
		if runtime == "node" {
			line = []string{probes["node"][0], here + "/testdata/ends.cjs", runtime}
		}
		for _, e := range ends {
			if !strings.Contains(cmp.Or(e.runtimes, runtime), runtime) {
				continue
			}
			for retry, e := range e.byPolicy() {
				t.Run(runtime+"/"+strings.Join([]string{e.kind, e.function, e.program, e.event, retry}, ","), func(t *testing.T) {
					t.Parallel()
					testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
						return newScene(t, filepath.Join(here, todaysClients), retry).play(e, line, scale)
					}))
				})
			}
		}
	}
}

// A scene is one run of an end, with a store of its own.
type scene struct {
	*testing.T
	dir   string
	retry string // the policy of all calls
	env   []string
	out   testenv.Output // of the program and its agent
}

func newScene(t *testing.T, clients, retry string) *scene {
	dir, err := os.MkdirTemp("", "ends") //nolint:usetesting // the path of t.TempDir can be too long for a socket
	testenv.Check(t, err)
	s := &scene{T: t, dir: dir, retry: retry, env: append(os.Environ(), "TENURE_STORE=sqlite:"+dir+"/db", "TENURE_AGENT=", "TENURE_BIN=/bin/sh",
		"PYTHONPATH="+clients+"/python/src", "CLIENT="+clients+"/node", "TTL=600", "RETRY="+retry, "TMPDIR="+dir)}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(&s.out)
		}
		_ = os.RemoveAll(dir) // an agent of a failed test may still write
	})
	// Clients run "sh agent". An executable script could be busy, because other tests fork while it is written.
	testenv.Check(t, os.WriteFile(dir+"/agent", fmt.Appendf(nil, `echo $$ >pid; exec '%s' agent "$@"`, *tenurePath), 0o600))
	return s
}

func (s *scene) command(line ...string) *exec.Cmd {
	cmd := testenv.Command(line...)
	cmd.Dir, cmd.Env = s.dir, s.env
	return cmd
}

func (s *scene) start(line ...string) *testenv.Process {
	cmd := s.command(line...)
	cmd.Stdout, cmd.Stderr = &s.out, &s.out
	return testenv.Run(s.T, cmd)
}

func (s *scene) await(text string) {
	testenv.Eventually(s.T, text, func() bool { return strings.Contains(s.out.String(), text) })
}

func (s *scene) shows(text string, args ...string) bool {
	out, _ := s.command(append([]string{*tenurePath}, args...)...).CombinedOutput() // the text decides
	return strings.Contains(string(out), text)
}

func (s *scene) play(e end, line []string, scale testenv.Scale) error {
	switch e.event {
	case "silence":
		s.env = append(s.env, fmt.Sprint("TTL=", 2*int(scale)))
	case "TERM to a shared agent":
		s.env = append(s.env, "TENURE_AGENT="+s.dir+"/s")
		s.start("/bin/sh", "agent", "--socket", s.dir+"/s")
		s.await("listens on")
	}
	if e.kind == "waiter" {
		s.nextCall()
	}
	p := s.start(append(line, strings.Replace(e.kind, "waiter", "job", 1), e.function, e.program)...)
	if e.kind == "waiter" {
		testenv.Eventually(s.T, "the agent's socket", func() bool {
			found, _ := filepath.Glob(s.dir + "/tenure-*/agent.sock") // the pattern is valid
			return found != nil
		})
	} else {
		s.await("begun")
	}
	s.cause(e.event, p)
	if e.program != "" {
		s.await("signalled")
	}
	if !slices.Contains([]string{"hangs", "subscribes", "raises its cancellation"}, e.function) && e.event != "INT" {
		testenv.Check(s.T, os.WriteFile(s.dir+"/go", nil, 0o600))
	}
	testenv.Eventually(s.T, "the end of the program, and of its own agent", p.HasEnded)
	got := s.result(e.kind)
	if err := s.checkRuns(e, got); err != nil || got == e.want {
		return err
	}
	// The agent waits only briefly for its own signal. If that comes later, it takes the program's end for a crash.
	if e.event == "TERM to all" && e.function == "hangs" && (got == "try 2" || e.kind != "job") {
		return testenv.Latef("got %q, want %q", got, e.want)
	}
	return fmt.Errorf("got %q, want %q", got, e.want)
}

// checkRuns judges safety. Only a silence has so short a lease that a busy machine can end it. A repeat then counts as late if it
// follows the end of the function, and the store has recorded the loss.
func (s *scene) checkRuns(e end, got string) error {
	out := s.out.String()
	runs := strings.Split(out, "begun\n")[1:] // the output from each start until the next
	repeats := len(runs) - 1
	switch {
	case e.kind == "waiter" && (len(runs) > 0 || strings.Contains("\n"+out, "\ndone\n")):
		return errors.New("the call has run the job, or calls it done, while it runs elsewhere")
	case e.event != "silence" && repeats > 0:
		return fmt.Errorf("the function has run %d times", len(runs))
	case e.event != "silence":
		return nil
	case slices.ContainsFunc(runs[:repeats], func(run string) bool { return !strings.Contains(run, "unblocked\n") }):
		return errors.New("two runs overlap")
	case got == "lost" && repeats == 0:
		return testenv.Latef("the job has lost its term")
	case strings.HasPrefix(got, "try "): // the next call runs it, too
		repeats++
	case repeats == 0:
		return nil
	}
	if lost := s.lostRuns(); lost < repeats {
		return fmt.Errorf("the job has run %d times, and the store has recorded %d lost runs", repeats+1, lost)
	}
	return testenv.Latef("the job has lost its term, and was repeated")
}

// lostRuns returns how many tries before the last one are recorded as lost.
func (s *scene) lostRuns() (lost int) {
	out, err := s.command(*tenurePath, "jobs", "e", "--json").Output()
	testenv.Check(s.T, err)
	var job struct {
		Last struct {
			Earlier []struct{ State string }
		}
	}
	testenv.Check(s.T, json.Unmarshal(out, &job))
	for _, try := range job.Last.Earlier {
		if try.State == "lost" {
			lost++
		}
	}
	return lost
}

func (s *scene) cause(event string, p *testenv.Process) {
	if strings.HasPrefix(event, "TERM to") {
		text, err := os.ReadFile(s.dir + "/pid")
		testenv.Check(s.T, err)
		pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
		testenv.Check(s.T, err)
		testenv.Check(s.T, syscall.Kill(pid, syscall.SIGTERM))
	}
	switch event {
	case "TERM", "TERM to all":
		testenv.Check(s.T, p.Signal(syscall.SIGTERM))
	case "INT":
		testenv.Check(s.T, p.Signal(syscall.SIGINT))
	case "KILL":
		testenv.Check(s.T, p.Signal(syscall.SIGKILL))
	case "TERM to a shared agent":
		s.await("stops when")
	case "silence":
		testenv.Eventually(s.T, "the silence in tenure jobs", func() bool {
			time.Sleep(250 * time.Millisecond) // each look starts a process
			return s.shows("silent since", "jobs") || s.shows("lost", "jobs")
		})
	}
}

func (s *scene) result(kind string) string {
	switch {
	case kind == "job":
		return s.nextCall()
	case kind == "waiter" && strings.Contains(s.out.String(), "pending\n"):
		return "pending"
	case s.shows("outage:", "status", "e"):
		return "outage"
	}
	return "no outage"
}

// nextCall returns the recorded state that another replica finds, or the try that it gets. It keeps that run until the test ends.
func (s *scene) nextCall() string {
	cmd := s.command(*tenurePath, "agent", "--stdio", "-q")
	in, err := cmd.StdinPipe()
	testenv.Check(s.T, err)
	var out testenv.Output
	cmd.Stdout = &out
	testenv.Run(s.T, cmd)
	_, err = fmt.Fprintf(in, `{"op":"once","v":1,"job":"e","schedule":"@yearly","ttl_ms":600000,"heartbeat_ms":500,"retry":%q}`+"\n", s.retry)
	testenv.Check(s.T, err)
	var e struct {
		State   string
		Attempt int
	}
	testenv.Eventually(s.T, "the answer to the next call", func() bool {
		for line := range strings.Lines(out.String()) {
			_ = json.Unmarshal([]byte(line), &e) // the last line may be incomplete
		}
		return e.State != "" || e.Attempt != 0
	})
	return cmp.Or(e.State, fmt.Sprint("try ", e.Attempt))
}
