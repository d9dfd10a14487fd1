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

const (
	fastAPI     = "FastAPI and uvicorn" // a heading of the guide
	workerReady = "Application startup complete"
)

// newWebProject installs the guide's programs for FastAPI and Flask. Their servers listen on any free port.
func newWebProject(t *testing.T) *world {
	t.Helper()
	bin := here(t, "../../bin/python-web/bin")
	if _, err := os.Stat(bin); err != nil {
		testenv.Missing(t, "python-web", `run "make python-web"`)
	}
	w, code := newProject(t, "web"), manualSources(t)
	w.run("cp", here(t, "testdata/job.py"), here(t, "testdata/wsgi.py"), ".")
	for _, file := range []string{"main.py", "app.py"} {
		w.write(file, []byte(code["web/"+file])) // the page must not leave out a line
	}
	w.env = append(w.env, "PATH="+w.dir+"/bin:"+bin+":"+os.Getenv("PATH"), "UVICORN_PORT=0", "FLASK_RUN_PORT=0",
		"UVICORN_TIMEOUT_WORKER_HEALTHCHECK=120") // on a busy machine, uvicorn would kill workers that start slowly
	return w
}

// serve starts the command below a heading of the page of frameworks.
func (w *world) serve(heading string) *replica {
	w.t.Helper()
	return &replica{program: w.start("sh", "-c", "exec "+commands(w.t, "frameworks", heading))}
}

// A turn is a call of a function of work.py that only one process may run at a time.
type turn struct {
	pid  int
	code string
}

// turns returns the turns that have begun. It fails if one began before the end of the previous one.
func (w *world) turns(name string) (turns []turn) {
	w.t.Helper()
	text, _ := os.ReadFile(filepath.Join(w.dir, name+".log")) // the first turn creates it
	lines := strings.Split(string(text), "\n")
	for i, line := range lines[:len(lines)-1] {
		var event string
		var next turn
		_, err := fmt.Sscan(line, &event, &next.pid, &next.code)
		testenv.Check(w.t, err)
		if event != "start" {
			continue
		}
		if i%2 != 0 {
			w.t.Fatalf("%s: a turn has begun before the end of the previous one:\n%s", name, text)
		}
		turns = append(turns, next)
	}
	return turns
}

func (w *world) awaitTask(server *replica, code string) {
	w.t.Helper()
	testenv.Eventually(w.t, "the server runs the background task with the "+code+" code", func() bool {
		time.Sleep(psPause) // each check starts ps
		pids := server.pids()
		return slices.ContainsFunc(w.turns("task"), func(t turn) bool { return t.code == code && slices.Contains(pids, t.pid) })
	})
}

func TestRecipeForFastAPI(t *testing.T) {
	round.Only(t, "days")
	w := newWebProject(t) // the test runs alone, because each call has only a second to begin its run
	w.env = append(w.env, "TENURE_STORE="+pgtest.New(t).URL("postgres"))
	startHost := func() *replica {
		r := w.serve(fastAPI)
		r.await(workerReady, 2)
		return r
	}
	old := startHost()
	w.awaitTask(old, "first")
	held, release := w.holdRun()
	defer func() { _ = os.Remove(filepath.Join(w.dir, "hold")) }() // after a failure, a held run would keep the second host from ending
	present := startHost()
	testenv.Check(t, old.Signal(syscall.SIGTERM))
	w.awaitTask(present, "first") // the hand-over does not wait for the job
	time.Sleep(outlast)           // no event marks a process that goes on waiting
	if _, lives := processes(t)[held.pid]; !lives {
		t.Fatal("the worker has not waited for its job")
	}
	release()
	testenv.Eventually(t, "the server ends after its job", old.HasEnded)

	testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
		first := w.freshRun()
		for range 2 {
			stopping := host{servers: []*program{present.program}, pids: present.pids()}
			present = startHost()
			w.freshRun()
			stopping.stop(t)
			w.awaitTask(present, "first")
		}
		return w.checkTimesSince(first)
	}))
}

// The first migration outlasts its TTL, and a deployment arrives meanwhile.
func TestRecipeForFastAPIMigratesInOneWorkerAtATime(t *testing.T) {
	round.Only(t, "days")
	t.Parallel()
	ttl, err := time.ParseDuration(testenv.Recipes(t, "docs/guide/frameworks.md", `"migrate", ttl=(\d+)`)[0] + "s")
	testenv.Check(t, err)
	w := newWebProject(t)
	hold := w.write("migrating", nil)
	defer func() { _ = os.Remove(hold) }() // after a failure, so that the servers can end
	old := w.serve(fastAPI)
	old.await("Waiting for application startup", 2)
	testenv.Eventually(t, "a migration begins", func() bool { return len(w.turns("migrations")) > 0 })
	next := w.serve(fastAPI)
	next.await("Waiting for application startup", 2)
	testenv.Check(t, old.Signal(syscall.SIGTERM))
	time.Sleep(ttl + outlast) // a term that nobody renews would end
	if len(w.turns("migrations")) != 1 || len(w.runs()) > 0 || strings.Contains(next.out.String(), workerReady) {
		t.Fatal("a worker has not waited for the first migration")
	}
	testenv.Check(t, os.Remove(hold))
	next.await(workerReady, 2)
	testenv.Eventually(t, "the old server ends", old.HasEnded)
	if got := w.turns("migrations"); len(got) != 4 {
		t.Errorf("got the migrations %v, want one for each of the four workers", got)
	}
}

func TestRecipesLeadWithTheNewCodeAfterAReload(t *testing.T) {
	round.Only(t, "days")
	t.Parallel()
	for _, heading := range []string{"uvicorn's reloader", "Flask's reloader"} {
		t.Run(heading, func(t *testing.T) {
			t.Parallel()
			w := newWebProject(t)
			server := w.serve(heading)
			w.awaitTask(server, "first")
			if w.turns("task")[0].pid == server.Cmd.Process.Pid {
				t.Fatal("the reloader's parent leads")
			}
			held, release := w.holdRun()
			w.run("sed", "-i.old", `s/"first"/"second"/`, "work.py")
			testenv.Eventually(t, "the reloader sees the change", func() bool {
				time.Sleep(psPause)       // each check starts a process
				w.run("touch", "work.py") // the reloader may have begun to watch only after the change
				return strings.Contains(strings.ToLower(server.out.String()), "detected change")
			})
			time.Sleep(outlast) // no event marks a process that goes on waiting
			release()
			w.awaitTask(server, "second")
			if pid := w.freshRun().pid; pid == held.pid || pid == server.Cmd.Process.Pid {
				t.Errorf("process %d still runs the job with the old code", pid)
			}
			checkRuns(t, w.runs(), nil, false)
		})
	}
}
