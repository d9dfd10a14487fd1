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
	store  *storeenv.Store
	ledger string        // the file
	job    time.Duration // how long one run of the work takes
	pace   time.Duration // how long one step takes
	count  int
}

type replica struct {
	*testenv.Process
	id   string
	link *storeenv.Link
	out  *testenv.Output
}

func newFleet(t *testing.T, kind storeenv.Kind, job time.Duration) *fleet {
	t.Helper()
	f := fleetIn(t, storeenv.Own(t, kind), job, 50*time.Millisecond)
	if kube, ok := f.store.Server.(*kubetest.Server); ok {
		_, err := kube.Do(t.Context(), "POST", "/api/v1/namespaces", `{"metadata":{"name":"jobs"}}`)
		testenv.Check(t, err)
	}
	return f
}

func fleetIn(t *testing.T, store *storeenv.Store, job, pace time.Duration) *fleet {
	t.Helper()
	f := &fleet{T: t, store: store, ledger: filepath.Join(t.TempDir(), "steps"), job: job, pace: pace}
	testenv.Check(t, os.WriteFile(f.ledger, nil, 0o600))
	return f
}

func (f *fleet) start(recipe string) *replica {
	f.Helper()
	f.count++
	r := &replica{id: fmt.Sprint("replica-", f.count), link: f.store.Link(), out: new(testenv.Output)}
	cmd := testenv.Self(f, recipeEnv+"="+recipe, r.id, r.link.URL, f.store.URL, f.store.Name, f.ledger, f.job.String(), f.pace.String())
	cmd.Stdout, cmd.Stderr = r.out, r.out
	r.Process = testenv.Run(f, cmd)
	f.Cleanup(func() {
		if f.Failed() {
			f.Logf("%s, %s:\n%s", r.id, recipe, r.out)
		}
	})
	r.out.Await(f, r.Process, "started", 1)
	return r
}

func (f *fleet) read() steps {
	f.Helper()
	text, err := os.ReadFile(f.ledger)
	testenv.Check(f, err)
	all, err := parseSteps(string(text))
	testenv.Check(f, err)
	return all
}

// await waits until one of the replicas has made n more steps. It fails if a run went on after another had begun.
func (f *fleet) await(n int, replicas ...*replica) {
	f.Helper()
	from := len(f.read())
	testenv.Eventually(f, "steps of the work", func() bool {
		fresh := f.read()[from:]
		return slices.ContainsFunc(replicas, func(r *replica) bool { return len(fresh.of(r.id+"/")) >= n })
	})
	if overlap := f.read().overlap(); overlap != "" {
		f.Fatal(overlap)
	}
}

// awaitFirstStep is await for work that may be over already.
func (f *fleet) awaitFirstStep(replicas ...*replica) {
	f.Helper()
	testenv.Eventually(f, "the first step of the work", func() bool {
		return slices.ContainsFunc(replicas, func(r *replica) bool { return len(f.read().of(r.id+"/")) > 0 })
	})
	f.await(0, replicas...)
}

// program is a replica from the inside.
type program struct {
	id     string
	url    string // of the store, through the link
	direct string // the same without the link
	name   string // of the store; no other fleet on its server has it
	ledger *os.File
	job    time.Duration
	pace   time.Duration
}

// runReplica calls a recipe again and again, until the process gets TERM.
func runReplica(recipe string, args []string) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM) // a signal after stop must not change the exit code
	p := &program{
		id: args[0], url: args[1], direct: args[2], name: args[3], ledger: must(os.OpenFile(args[4], os.O_WRONLY|os.O_APPEND, 0)),
		job: must(time.ParseDuration(args[5])), pace: must(time.ParseDuration(args[6])),
	}
	var run func() error
	if name, inTable := strings.CutPrefix(recipe, columnPrefix); inTable {
		run = p.subject(ctx, name)
	} else {
		st := p.open(ctx)
		defer st.Close()
		m := p.join(ctx, st)
		defer m.Close()
		run = func() error { return p.run(ctx, recipe, st, m) }
	}
	log.Print("started")
	for ctx.Err() == nil {
		if err := run(); err != nil {
			log.Print(err)
		}
		time.Sleep(50 * time.Millisecond) // lets another replica get the lock
	}
}

// A file with the ledger's name and this suffix makes the next run fail.
const failSuffix = ".fail"

// failure returns a timeout of the work's own, if the test has asked for one.
func (p *program) failure() error {
	if asked := os.Remove(p.ledger.Name()+failSuffix) == nil; !asked {
		return nil
	}
	log.Print("the work fails")
	return context.DeadlineExceeded
}

// while is one run of the work.
func (p *program) while(may func() bool) error {
	if err := p.failure(); err != nil {
		return err
	}
	run := p.id + "/" + rand.Text()[:8]
	for began, finished := time.Now(), false; !finished && may(); time.Sleep(p.pace) { // one step
		finished = time.Since(began)+p.pace >= p.job
		if _, err := fmt.Fprintln(p.ledger, step{run, time.Now(), finished}); err != nil {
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
