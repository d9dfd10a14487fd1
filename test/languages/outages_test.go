//go:build unix

package languages

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// A service is two replicas of a program, with a database of their own on the shared server.
type service struct {
	manualProgram
	*world
	db       *pgtest.Server
	database string
	replicas []*replica
	leader   *replica // the last one that was seen to work
}

type replica struct {
	*program
	port      int
	successes int // of the test's requests
}

// All programs meet the same events. After each, no replica may have ended unasked, and one must do new work.
func TestRecipesOutlastRestartsOfTheDatabase(t *testing.T) {
	round.Also(t, "days")
	programs := readmePrograms(t)
	if round.On() { // so many programs need the whole machine
		programs = slices.Concat(programs, otherPrograms(), projectPrograms(t))
	} else {
		t.Parallel()
	}
	db := pgtest.New(t, "-c", "max_connections=400")
	// The guide says that a restart in the middle of a transaction ends Lead. This lock puts the shutdown between two.
	lock, err := os.Create(t.TempDir() + "/lock")
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, lock)
	var services []*service
	for i, p := range programs {
		s := newService(t, p, db, fmt.Sprint("program", i))
		s.env = append(s.env, "SHUTDOWN_LOCK="+lock.Name())
		services = append(services, s)
	}

	testenv.Check(t, db.Shutdown(t.Context()))
	for _, s := range services {
		s.replicas = []*replica{s.startReplica(), s.startReplica()}
	}
	for _, s := range services {
		for _, r := range s.replicas {
			testenv.Eventually(t, s.name+" says that the store is away", func() bool {
				return r.HasEnded() || strings.Contains(r.out.String(), "connection refused")
			})
		}
	}
	testenv.Check(t, db.Run(t.Context()))
	expectWork(t, services, "start in an outage")

	for _, outage := range []time.Duration{2 * time.Second, 15 * time.Second} {
		testenv.Eventually(t, "no transaction is open", func() bool { return syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil })
		testenv.Check(t, db.Shutdown(t.Context()))
		testenv.Check(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_UN))
		time.Sleep(outage) // the length of the outage
		testenv.Check(t, db.Run(t.Context()))
		expectWork(t, services, fmt.Sprint("restart of ", outage))
	}

	stopLeaders(t, services)
	expectWork(t, services, "TERM to the leader")
	stopLeaders(t, services)
	for _, s := range services {
		// A group of shards without members always has an outage.
		if status := s.status(); strings.Contains(status, "outage") && !strings.Contains(status, "shards") {
			t.Errorf("%s: the last replica has not left in order:\n%s", s.name, status)
		}
	}
}

// expectWork waits until each service has done new work. It reports and replaces a replica that has ended, so that
// the next event gets a verdict of its own.
func expectWork(t *testing.T, services []*service, event string) {
	t.Helper()
	before := map[*replica]int{}
	for _, s := range services {
		for _, r := range s.replicas {
			before[r] = s.work(s, r)
		}
	}
	for _, s := range services {
		testenv.Eventually(t, s.name+" works after the "+event, func() bool {
			s.leader = nil
			for i, r := range s.replicas {
				if r.HasEnded() {
					t.Errorf("%s, %s: a replica has ended with %v", s.name, event, r.Cmd.ProcessState)
					s.replicas[i] = s.startReplica()
				} else if s.work(s, r) > before[r] {
					s.leader = r
				}
			}
			if s.leader == nil {
				time.Sleep(200 * time.Millisecond) // most checks start a process
			}
			return s.leader != nil
		})
	}
	t.Logf("%s: %d programs checked", event, len(services))
}

func stopLeaders(t *testing.T, services []*service) {
	t.Helper()
	for _, s := range services {
		testenv.Check(t, s.leader.Signal(syscall.SIGTERM))
	}
	for _, s := range services {
		testenv.Eventually(t, s.name+" ends after TERM", s.leader.HasEnded)
		if err := s.leader.Wait(); err != nil && err.Error() != s.end {
			t.Errorf("%s, TERM: %v", s.name, err)
		}
		s.replicas = slices.DeleteFunc(s.replicas, func(r *replica) bool { return r == s.leader })
	}
}

func newService(t *testing.T, p manualProgram, db *pgtest.Server, database string) *service {
	t.Helper()
	_, err := db.SQL(t.Context(), "CREATE DATABASE "+database)
	testenv.Check(t, err)
	s := &service{manualProgram: p, world: newWorld(t), db: db, database: database}
	bin := t.TempDir()
	testenv.Check(t, os.Symlink(os.Getenv("TENURE_BIN"), bin+"/tenure"))
	s.env = append(s.env, "PATH="+bin+":"+os.Getenv("PATH"))
	p.install(s)
	s.env = append(s.env, "TENURE_STORE="+db.URL(database), "DATABASE_URL="+db.URL(database), "PERIOD=0.5")
	return s
}

func (s *service) startReplica() *replica {
	s.t.Helper()
	ports, err := testenv.FreePorts(1)
	testenv.Check(s.t, err)
	s.env = append(s.env, fmt.Sprint("PORT=", ports[0]), "ADDRESS="+testenv.Address(ports[0]))
	return &replica{program: s.start("sh", "-c", "exec "+s.line), port: ports[0]}
}

func (s *service) sql(statement string) string {
	s.t.Helper()
	out, err := s.db.SQL(s.t.Context(), `\connect `+s.database, statement)
	testenv.Check(s.t, err)
	return out
}

func (s *service) status(args ...string) string {
	s.t.Helper()
	return s.run(append([]string{os.Getenv("TENURE_BIN"), "status"}, args...)...)
}

// pids returns the replica's process and its descendants.
func (r *replica) pids() []int {
	h := host{servers: []*program{r.program}}
	h.survey(processes(r.t))
	return h.pids
}

func (r *replica) answers(method, path, text string) bool {
	answer, err := testenv.Request{Method: method, URL: "http://" + testenv.Address(r.port) + path}.Do(r.t.Context())
	return err == nil && strings.Contains(answer.Body, text)
}

// count returns the number of successes so far.
func (r *replica) count(success bool) int {
	if success {
		r.successes++
	}
	return r.successes
}
