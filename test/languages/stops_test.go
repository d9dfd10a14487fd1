//go:build unix

package languages

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// A trouble disturbs the work of a program from outside. Each function returns one that ends the disturbance.
type trouble struct {
	hold    func(*service) (held func() bool, release func()) // keeps the work from returning
	fail    func(*service) (mend func())                      // makes it fail with the text workError
	cleanUp bool                                              // the work is held only after it was told to stop, and its error ends the program
	retries bool                                              // an error ends the program only during a stop
}

const workError = "out_of_order"

// holdScript holds the work of testdata, which runs the script "hold".
func holdScript(s *service) (held func() bool, release func()) {
	s.shell(`rm -f held; : >holding; echo ': >held; while [ -e holding ]; do sleep 0.05; done' >new; mv new hold`)
	held = func() bool { _, err := os.Stat(filepath.Join(s.dir, "held")); return err == nil }
	return held, func() { s.shell("rm -f holding") }
}

var inCleanUp = trouble{cleanUp: true, hold: holdScript, fail: func(s *service) func() {
	s.write("fail", nil)
	return func() { s.shell("rm fail") }
}}

var inRetriedCleanUp = trouble{cleanUp: true, retries: true, hold: holdScript, fail: inCleanUp.fail}

var inJob = trouble{hold: holdScript, fail: inCleanUp.fail}

// inTable refuses the program's writes to a table.
func inTable(table string) trouble {
	return trouble{fail: func(s *service) func() {
		s.sql("ALTER TABLE " + table + " ADD CONSTRAINT " + workError + " CHECK (false) NOT VALID")
		return func() { s.sql("ALTER TABLE " + table + " DROP CONSTRAINT " + workError) }
	}}
}

// inTicks also holds a write. The clients do not interrupt it.
var inTicks = trouble{fail: inTable("ticks").fail, hold: func(s *service) (func() bool, func()) {
	s.sql(`CREATE TABLE IF NOT EXISTS holding (); INSERT INTO holding DEFAULT VALUES;
		CREATE OR REPLACE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS
			'BEGIN WHILE EXISTS (SELECT FROM holding) LOOP PERFORM pg_sleep(0.05); END LOOP; RETURN NULL; END';
		CREATE OR REPLACE TRIGGER hold BEFORE INSERT ON ticks EXECUTE FUNCTION hold()`)
	held := func() bool {
		return s.rows("pg_stat_activity WHERE datname = current_database() AND wait_event = 'PgSleep'") > 0
	}
	return held, func() { s.sql("DELETE FROM holding") }
}}

// troubledPrograms are the programs of the READMEs, whose own work neither fails nor cleans up, with a wrapper around that work.
func troubledPrograms(t *testing.T) []manualProgram {
	wrapper := func(file string) []byte { return []byte(testenv.ReadRepository(t, "test/languages/testdata/"+file)) }
	wrapped := func(page, language, head, work string) []byte {
		return []byte(head + strings.Replace(firstCode(t, page, language), `"worker", work`, `"worker", `+work, 1))
	}
	return []manualProgram{
		{name: "README, Go, troubled", line: "./main", work: prints("leading"), trouble: inRetriedCleanUp, install: func(s *service) {
			program := strings.Replace(firstCode(t, "README.md", "go"), "Run(ctx, work)", "Run(ctx, troubled)", 1)
			s.build(s.write("main.go", []byte(program)), s.write("troubled.go", wrapper("troubled.go.txt")))
		}},
		{name: "README, Python, troubled", line: "python3 -u main.py", work: prints("leading"), trouble: inCleanUp, install: func(s *service) {
			s.write("main.py", wrapped(pythonPage, "python", "from troubled import troubled\n", "troubled(work)"))
			s.write("troubled.py", wrapper("troubled.py"))
			s.installPython()
		}},
		{name: "README, Node, troubled", line: "node main.mjs", work: prints("leading"), trouble: inCleanUp, install: func(s *service) {
			s.write("main.mjs", wrapped(nodePage, "js", `import { troubled } from "./troubled.mjs";`, "troubled(work)"))
			s.write("troubled.mjs", wrapper("troubled.mjs"))
			s.write("package.json", []byte("{}"))
			s.installNode()
		}},
	}
}

var tryOnce = manualProgram{
	name: "try once", line: "python3 -u attempt.py", work: prints("cleaning"),
	install: func(s *service) { s.world = newApplication(s.t, s.line) },
}

// Each program meets each event in a new replica. None may leave a lease behind, for which a successor would wait.
func TestRecipesEndInOrder(t *testing.T) {
	round.Also(t, "days")
	t.Parallel()
	programs := troubledPrograms(t)
	if round.On() {
		programs = slices.Concat(programs, readmePrograms(t), otherPrograms(), projectPrograms(t), []manualProgram{tryOnce})
	}
	db := pgtest.New(t, "-c", "max_connections=400")
	for i, p := range programs {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			s := newService(t, p, db, fmt.Sprint("program", i))
			s.env = append(s.env, "SHUTDOWN_LOCK="+s.write("lock", nil))
			s.write("hold", nil)
			for _, e := range []struct {
				name    string
				applies bool
				happen  func(*service)
			}{
				{"TERM", true, func(s *service) { s.stopOnce(s.startLeader()) }},
				{"TERM twice", round.On(), func(s *service) { s.stopTwice(syscall.SIGTERM) }},
				// For gunicorn, INT means that it must not wait for its workers.
				{"INT twice", !strings.HasPrefix(p.line, gunicornLine), func(s *service) { s.stopTwice(syscall.SIGINT) }},
				{"error", p.trouble.fail != nil, (*service).failInWork},
				{"error in a stop", p.trouble.cleanUp, (*service).failInStop},
			} {
				if e.applies {
					t.Run(e.name, func(t *testing.T) {
						own := *s
						own.world = &world{t: t, dir: s.dir, env: s.env}
						e.happen(&own)
					})
				}
			}
		})
	}
}

func (s *service) startLeader() *replica {
	s.t.Helper()
	r := s.startReplica()
	s.awaitWork(r, 0)
	return r
}

func (s *service) awaitWork(r *replica, before int) {
	s.t.Helper()
	testenv.Eventually(s.t, "the replica works", func() bool {
		time.Sleep(psPause) // most checks start a process
		if r.HasEnded() {
			s.t.Fatalf("the replica has ended with %v", r.Cmd.ProcessState)
		}
		return s.work(s, r) > before
	})
}

func (s *service) stopOnce(r *replica) {
	s.t.Helper()
	pids := r.pids()
	testenv.Check(s.t, r.Signal(syscall.SIGTERM))
	if err := s.awaitHandOver(r, pids); err != nil && err.Error() != s.end {
		s.t.Errorf("the replica has ended with %v", err)
	}
	// A group of shards without members always has an outage.
	if status := s.status(); strings.Contains(status, "outage") && !strings.Contains(status, "shards") {
		s.t.Errorf("the stop counts as a crash:\n%s", status)
	}
}

// stopTwice repeats the signal, as a parent does that passes on Ctrl-C.
func (s *service) stopTwice(sig syscall.Signal) {
	s.t.Helper()
	r := s.startLeader()
	pids := r.pids()
	if s.trouble.hold == nil {
		testenv.Check(s.t, r.Signal(sig))
		time.Sleep(time.Millisecond) // two signals at the same moment merge
		_ = r.Signal(sig)            // it may have ended
		_ = s.awaitHandOver(r, pids) // after the hand-over, the signal may end it
		return
	}
	held, release := s.trouble.hold(s)
	defer release()
	if !s.trouble.cleanUp {
		testenv.Eventually(s.t, "the work is held", held)
	}
	for range 2 {
		testenv.Check(s.t, r.Signal(sig))
		time.Sleep(300 * time.Millisecond) // no event marks a process that goes on waiting
		if r.HasEnded() {
			s.t.Fatalf("the replica has not waited for its work: %v", r.Cmd.ProcessState)
		}
		if s.trouble.cleanUp {
			testenv.Eventually(s.t, "the work cleans up", held)
		}
	}
	release()
	if err := s.awaitHandOver(r, pids); err != nil && s.end == "" {
		s.t.Errorf("the replica has ended with %v", err)
	}
	if s.trouble.cleanUp && !strings.Contains(r.out.String(), "cleaned up") {
		s.t.Error("the clean-up was cut off")
	}
	for _, run := range s.runs() {
		if slices.Contains(pids, run.pid) && !run.ended {
			s.t.Errorf("a run was cut off: %+v", *run)
		}
	}
}

// failInWork expects the error in the log. The program must then exit, or work again when the cause has gone.
func (s *service) failInWork() {
	s.t.Helper()
	if s.trouble.cleanUp {
		mend := sync.OnceFunc(s.trouble.fail(s))
		defer mend()
		r := s.startReplica()
		r.await(workError, 1)
		if strings.Contains(r.out.String(), "the store: "+workError) {
			s.t.Fatal("the program blames the store")
		}
		if !s.trouble.retries {
			s.expectFailure(r, r.pids())
			return
		}
		mend()
		s.awaitWork(r, 0)
		s.stopOnce(r)
		return
	}
	r := s.startLeader()
	mend := s.trouble.fail(s)
	testenv.Eventually(s.t, "the log has the error", func() bool {
		time.Sleep(psPause) // most checks start a process
		s.work(s, r)        // some programs work only on request
		return strings.Contains(r.out.String(), workError)
	})
	mend()
	s.awaitWork(r, s.work(s, r))
	s.stopOnce(r)
}

func (s *service) failInStop() {
	s.t.Helper()
	r := s.startLeader()
	pids := r.pids()
	defer s.trouble.fail(s)()
	testenv.Check(s.t, r.Signal(syscall.SIGTERM))
	s.expectFailure(r, pids)
}

func (s *service) expectFailure(r *replica, pids []int) {
	s.t.Helper()
	if err := s.awaitHandOver(r, pids); err == nil || !strings.Contains(r.out.String(), workError) {
		s.t.Errorf("the replica has ended with %v; want a failure, and the error of the work in its log", r.Cmd.ProcessState)
	}
}

// awaitHandOver waits until these processes of the replica have ended, checks that they have left no lease, and returns its result.
func (s *service) awaitHandOver(r *replica, pids []int) error {
	s.t.Helper()
	testenv.Eventually(s.t, "the replica ends", r.HasEnded)
	testenv.Eventually(s.t, "its children end", func() bool {
		all := processes(s.t)
		return !slices.ContainsFunc(pids, func(pid int) bool { _, lives := all[pid]; return lives })
	})
	if n := s.rows("tenure.leases"); n > 0 {
		s.t.Errorf("the replica has left %d leases behind:\n%s", n, s.status())
	}
	return r.Wait()
}
