//go:build unix

package languages

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

// This file tests what the README promises for its Go program, and the guide for its complete service.
// TestRecipesOutlastRestartsOfTheDatabase shows that both wait for the store.

const servicePage = "docs/guide/programs.md"

var (
	goProgram = manualProgram{
		name: "README, Go", sources: []string{"README.md go 1"}, line: "./main", work: holdsPrintedTerm,
		install: func(s *service) { s.buildPage("README.md") },
	}
	goService = manualProgram{
		name: "guide, Go", sources: []string{servicePage + " go 1"}, line: "./main", work: prints("working, token"),
		install: func(s *service) { s.installService() },
	}
	goServiceFromPool = manualProgram{
		name: "guide, Go, own pool", sources: []string{servicePage + " go 3"}, line: "env -u TENURE_STORE ./main", work: prints("syncing acme"),
		install: func(s *service) {
			code := manualSources(s.t)
			deleted := regexp.MustCompile(`(?ms)^func main\(.*?^}$|^\t"(cmp|os|[^\n]*/pgstore)"$`) // main, run and their imports
			s.build(s.write("main.go", []byte(deleted.ReplaceAllString(code[servicePage+" go 1"], ""))), s.write("pool.go", []byte(code[servicePage+" go 3"])))
			s.createTenants()
		},
	}
)

// installService builds the complete service, and creates its table. edits are pairs of old and new code.
func (s *service) installService(edits ...string) {
	s.t.Helper()
	code := firstCode(s.t, servicePage, "go")
	for edit := range slices.Chunk(edits, 2) {
		if !strings.Contains(code, edit[0]) {
			s.t.Fatalf("the complete service no longer has %s", edit[0])
		}
		code = strings.Replace(code, edit[0], edit[1], 1)
	}
	s.build(s.write("main.go", []byte(code)))
	s.createTenants()
}

// createTenants runs the guide's psql command.
func (s *service) createTenants() {
	s.t.Helper()
	psql, _, _ := strings.Cut(commands(s.t, "programs", "Try it"), "\n")
	s.run("env", "DATABASE_URL=", "TENURE_STORE="+s.db.URL(s.database), "sh", "-ec", psql)
}

func TestGoProgramsHandOverAndRecordACrash(t *testing.T) {
	t.Parallel()
	db := pgtest.New(t)
	for election, p := range map[string]manualProgram{"worker": goProgram, "shop": goService} {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			s := newService(t, p, db, election)
			if election == "worker" {
				s.env = append(s.env, "TENURE_STORE=sqlite:tenure.db") // as the README says
			}

			early := s.start("env", "TENURE_STORE=postgres://app@"+testenv.Addresses(t, 1)[0]+"/app", "./main")
			early.await("waiting for the store", 1)
			early.stop()
			if err := early.Wait(); err != nil {
				t.Errorf("a stop during the wait for the store: %v", err)
			}

			first, second := s.startLeader(), s.startReplica()
			s.awaitStatus(election, "waiting")
			first.stop()
			testenv.Check(t, first.Wait())
			s.awaitWork(second, 0)
			second.Kill()
			s.awaitStatus(election, "outage")

			history := s.shell("tenure history " + election)
			if !strings.Contains(history, "signal received") {
				t.Errorf("no term has ended with a hand-over:\n%s", history)
			}
			for _, r := range []*replica{first, second} {
				if pid := fmt.Sprintf("-%d-", r.Cmd.Process.Pid); !strings.Contains(history, pid) {
					t.Errorf("the history has no term of the member with %s in its ID:\n%s", pid, history)
				}
			}
		})
	}
}

func TestTheCompleteServiceServesProbesAndMetrics(t *testing.T) {
	t.Parallel()
	s := newService(t, goService, pgtest.New(t), "shop")
	leader, standby := s.startLeader(), s.startReplica()
	for r, leads := range map[*replica]string{leader: "1", standby: "0"} {
		for _, path := range []string{"/readyz", "/livez"} {
			testenv.Eventually(t, path+" succeeds", func() bool {
				answer, err := testenv.Request{Method: http.MethodGet, URL: "http://" + testenv.Address(r.port) + path}.Do(t.Context())
				return err == nil && answer.Status == http.StatusOK
			})
		}
		for _, series := range []string{
			`tenure_is_leader\{election="shop",.*\} ` + leads,
			`tenure_job_last_success_timestamp_seconds\{job_name="shop/report"\}`,
			`tenure_job_replicas\{job_name="shop/cleanup"\} 2`,
		} {
			testenv.Eventually(t, "the metrics match "+series, func() bool {
				answer, err := testenv.Request{Method: http.MethodGet, URL: "http://" + testenv.Address(r.port) + "/metrics"}.Do(t.Context())
				return err == nil && regexp.MustCompile(series).MatchString(answer.Body)
			})
		}
	}
}

func TestTheCompleteServiceFollowsItsTenants(t *testing.T) {
	t.Parallel()
	s := newService(t, goServiceFromPool, pgtest.New(t), "shop")
	r := s.startReplica()
	r.await("syncing globex", 1)
	s.sql("UPDATE tenants SET name = 'initech' WHERE name = 'globex'")
	for _, text := range []string{"syncing initech", "working, token", "running shop/report"} {
		r.await(text, 1)
	}
	testenv.Eventually(t, "the deleted tenant has no shard", func() bool {
		time.Sleep(psPause) // each check starts a process
		return !strings.Contains(s.shell("tenure shards tenants"), "globex")
	})
	r.stop()
	testenv.Check(t, r.Wait())
}

func TestTheCompleteServiceReplacesAHungLeader(t *testing.T) {
	t.Parallel()
	hung := goService
	hung.install = func(s *service) {
		s.installService("// one round of your work", "; time.Sleep(time.Hour)", "time.Minute, lead)", "5*time.Second, lead)")
	}
	s := newService(t, hung, pgtest.New(t), "shop")
	leader, standby := s.startLeader(), s.startReplica()
	s.awaitWork(standby, 0)
	testenv.Eventually(t, "the history says why the term ended", func() bool {
		time.Sleep(psPause) // each check starts a process
		return strings.Contains(s.shell("tenure history shop"), "took more than 5s")
	})
	standby.Kill() // it hangs too
	testenv.Eventually(t, "the hung leader exits", leader.HasEnded)
	if code := leader.Cmd.ProcessState.ExitCode(); code != 1 {
		t.Errorf("the leader has exited with %d, want 1", code)
	}
}

func TestTheGuidesTestOfTheCompleteServicePasses(t *testing.T) {
	t.Parallel()
	w, code := newWorld(t), manualSources(t)
	out := w.run("go", "test", "-C", here(t, "."), "-ldflags=-s -w", "-v",
		w.write("main.go", []byte(code[servicePage+" go 1"])),
		w.write("main_test.go", []byte(code[servicePage+" go 2"])))
	if !strings.Contains(out, "--- PASS") {
		t.Errorf("no test has run:\n%s", out)
	}
}

func (s *service) awaitStatus(election, text string) {
	s.t.Helper()
	testenv.Eventually(s.t, "the status says "+text, func() bool {
		time.Sleep(psPause) // each check starts a process
		return strings.Contains(s.status(election), text)
	})
}
