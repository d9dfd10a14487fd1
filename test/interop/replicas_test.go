package interop

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// Recipes may exit, so each replica is a process: the test binary, with the name of its recipe in this variable.
const recipeEnv = "INTEROP_RECIPE"

// fleet is the replicas of one test. They append each step of their work to one file, whose order shows an overlap without a clock.
type fleet struct {
	*testing.T
	store *storeenv.Store
	steps string        // the file
	job   time.Duration // how long one run of the work takes
	count int
}

type replica struct {
	*testenv.Process
	id   string
	link *storeenv.Link
}

func newFleet(t *testing.T, kind storeenv.Kind, job time.Duration) *fleet {
	t.Helper()
	f := &fleet{T: t, store: storeenv.Own(t, kind), steps: filepath.Join(t.TempDir(), "steps"), job: job}
	testenv.Check(t, os.WriteFile(f.steps, nil, 0o600))
	if kube, ok := f.store.Server.(*kubetest.Server); ok {
		_, err := kube.Do(t.Context(), "POST", "/api/v1/namespaces", `{"metadata":{"name":"jobs"}}`)
		testenv.Check(t, err)
	}
	return f
}

func (f *fleet) start(recipe string) *replica {
	f.Helper()
	f.count++
	r := &replica{id: fmt.Sprint("replica-", f.count), link: f.store.Link()}
	cmd := testenv.Self(f, recipeEnv+"="+recipe, r.id, r.link.URL, f.store.URL, f.steps, f.job.String())
	var out testenv.Output
	cmd.Stdout, cmd.Stderr = &out, &out
	r.Process = testenv.Run(f, cmd)
	f.Cleanup(func() {
		if f.Failed() {
			f.Logf("%s, %s:\n%s", r.id, recipe, &out)
		}
	})
	out.Await(f, r.Process, "started", 1)
	return r
}

func (f *fleet) read() string {
	f.Helper()
	text, err := os.ReadFile(f.steps)
	testenv.Check(f, err)
	return string(text[:strings.LastIndex(string(text), "\n")+1])
}

// await waits until one of the replicas has made n more steps. It fails if a run went on after another had begun.
func (f *fleet) await(n int, replicas ...*replica) {
	f.Helper()
	from := len(f.read())
	testenv.Eventually(f, "steps of the work", func() bool {
		steps := f.read()[from:]
		return slices.ContainsFunc(replicas, func(r *replica) bool { return strings.Count(steps, r.id+"/") >= n })
	})
	runs := slices.Compact(strings.Fields(f.read()))
	for i, run := range runs {
		if slices.Contains(runs[:i], run) {
			f.Fatalf("%s has worked beside %s", run, runs[i-1])
		}
	}
}

// program is a replica from the inside.
type program struct {
	id     string
	url    string // of the store, through the link
	direct string // the same without the link
	steps  *os.File
	job    time.Duration
}

// runReplica calls a recipe again and again, until the process gets TERM.
func runReplica(recipe string, args []string) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	p := &program{args[0], args[1], args[2], must(os.OpenFile(args[3], os.O_WRONLY|os.O_APPEND, 0)), must(time.ParseDuration(args[4]))}
	st := p.open(ctx)
	defer st.Close()
	m := p.join(ctx, st)
	defer m.Close()
	log.Print("started")
	for ctx.Err() == nil {
		if err := p.run(ctx, recipe, st, m); err != nil {
			log.Print(err)
		}
		time.Sleep(50 * time.Millisecond) // lets another replica get the lock
	}
}

// while is one run of the work.
func (p *program) while(may func() bool) error {
	run := p.id + "/" + rand.Text()[:8]
	for began := time.Now(); time.Since(began) < p.job && may(); time.Sleep(50 * time.Millisecond) { // one step
		if _, err := fmt.Fprintln(p.steps, run); err != nil {
			return err
		}
	}
	return nil
}

// obedient is work that stops with its context.
func (p *program) obedient(ctx context.Context) error {
	return p.while(func() bool { return ctx.Err() == nil })
}

// deaf is work that ignores its context.
func (p *program) deaf(ctx context.Context) error { return p.obedient(context.WithoutCancel(ctx)) }

// detached is work that starts a goroutine, and returns.
func (p *program) detached(ctx context.Context) { go func() { _ = p.deaf(ctx) }() }

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
