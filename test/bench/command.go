package bench

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// build runs "go build" in a folder, and returns the path of the program. It is stripped, as a release is.
func build(t *testing.T, dir string, env []string, args ...string) string {
	path := filepath.Join(t.TempDir(), "program")
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"build", "-ldflags", "-s -w", "-o", path}, args...)...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("go build %v: %v\n%s", args, err, out)
	}
	return path
}

// buildCommand builds the command. If times count, it takes all flags of .goreleaser.yaml, with which each package is compiled anew.
func (b *bench) buildCommand(t *testing.T) string {
	env, args := []string{"GOWORK="}, []string{"./cmd/tenure"} // only this module is outside the workspace
	if b.timed {
		env, args = append(env, "CGO_ENABLED=0"), slices.Insert(args, 0, "-trimpath")
	}
	return build(t, "../..", env, args...)
}

// benchmark is the output of "tenure bench --json".
type benchmark struct{ HandOver, FailOver, BeyondTTL figures }

// spoiled matches the errors of "tenure bench" that a busy machine can cause.
var spoiled = regexp.MustCompile(`elected within|in line within|no answer within|although the leader lived|deadline exceeded|` +
	regexp.QuoteMeta(store.ErrUnavailable.Error()))

// run runs "tenure bench". Unless times count, a spoiled run returns no figures.
func (b *bench) run(t *testing.T, s *storeenv.Store, members, handOvers, failOvers int, ttl time.Duration) (found benchmark) {
	cmd := exec.CommandContext(t.Context(), b.tenure, "bench", "--json", "--quiet", "--store", s.URL, fmt.Sprint("--members=", members),
		fmt.Sprint("--hand-overs=", handOvers), fmt.Sprint("--fail-overs=", failOvers), "--ttl", ttl.String())
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil && !b.timed && spoiled.MatchString(stderr.String()) {
		t.Logf("left out: %s", &stderr)
		return found
	}
	if err != nil {
		t.Fatalf("tenure bench: %v\n%s", err, &stderr)
	}
	testenv.Check(t, json.Unmarshal(out, &found))
	if handOvers > 0 && found.HandOver.P50 == 0 || failOvers > 0 && found.FailOver.P50 == 0 {
		t.Fatalf("tenure bench has printed no times: %s", out)
	}
	return found
}

// handOvers measures Tenure's hand-overs in an election with that many candidates.
func (b *bench) handOvers(t *testing.T, s *storeenv.Store, candidates int) figures {
	return b.run(t, s, candidates, b.samples, 0, usualTTL).HandOver
}

// worker is the work of a process that leads.
const worker = "echo works; exec sleep 1000"

// runLine returns the command line of a new member.
func (b *bench) runLine(s *storeenv.Store) func() []string {
	return func() []string {
		return []string{b.tenure, "run", "n", "--store", s.URL, "--id", newName(), "--", "sh", "-c", worker}
	}
}

// process is a process with a group of its own.
type process struct {
	*testenv.Process
	stop func(syscall.Signal) // signals the group and waits for the end; later calls do nothing
}

// printed reports the first output of a process.
type printed struct {
	by *process
	at time.Time
}

type writerFunc func()

func (f writerFunc) Write(b []byte) (int, error) { f(); return len(b), nil }

// start starts a process that ends with the test. first needs room for the report of its first output.
func start(t *testing.T, first chan<- printed, line ...string) *process {
	p := &process{}
	var stderr testenv.Output
	cmd := testenv.Command(line...)
	cmd.Stdout, cmd.Stderr = writerFunc(sync.OnceFunc(func() { first <- printed{p, time.Now()} })), &stderr
	cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true}, time.Second
	p.Process = testenv.Run(t, cmd)
	p.stop = func(sig syscall.Signal) {
		p.stop = func(syscall.Signal) {}
		_ = syscall.Kill(-cmd.Process.Pid, sig) // fails if all have ended
		select {
		case <-p.Ended():
		case <-time.After(10 * time.Second):
			p.Kill()
		}
	}
	t.Cleanup(func() {
		p.stop(syscall.SIGTERM)
		if t.Failed() {
			t.Logf("%s: %s", filepath.Base(line[0]), &stderr)
		}
	})
	return p
}

// receive waits for the next value.
func receive[T any](t *testing.T, values <-chan T, what string) (v T) {
	select {
	case v = <-values:
	case <-time.After(patience):
		t.Fatalf("not within %v: %s", patience, what)
	}
	return v
}

// atRest is the time for a new process to join, and for the guard of a new leader to connect to the
// store. An earlier signal would measure those.
const atRest = 400 * time.Millisecond

// successions lets three processes compete. In each round it sends a signal to the one that works,
// and measures the time until the next one works.
func successions(t *testing.T, sig syscall.Signal, rounds int, line func() []string) sample {
	return successionsAfter(t, atRest, 0, sig, rounds, line)
}

// successionsAfter is successions with a longer rest before each signal, to which it adds a random part of a period.
func successionsAfter(t *testing.T, rest, period time.Duration, sig syscall.Signal, rounds int, line func() []string) (s sample) {
	works := make(chan printed, 3+rounds)
	for range 3 {
		start(t, works, line()...)
	}
	leader := receive(t, works, "a process works").by
	for range rounds {
		drain(t.Context(), rest+phase(period))
		sent := time.Now()
		testenv.Check(t, leader.Signal(sig))
		next := receive(t, works, "the next process works")
		if next.at.After(sent) { // or the leader had lost its lease before
			s.add(next.at.Sub(sent))
		}
		leader.stop(sig)
		start(t, works, line()...)
		leader = next.by
	}
	return s
}
