//go:build unix

package languages

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

// This file tests what the README promises for its Go program, and the guide for its complete service.
// TestRecipesOutlastRestartsOfTheDatabase shows that both wait for the store.

const servicePage, testingPage = "docs/guide/programs.md", "docs/guide/testing.md"

var (
	goProgram = manualProgram{
		name: "README, Go", sources: []string{"README.md go 1"}, line: "./main", work: holdsPrintedTerm,
		install: func(s *service) { s.buildPage("README.md") },
	}
	goService = manualProgram{
		name: "guide, Go", sources: []string{servicePage + " go 1"}, line: "./main", work: prints("working, token"),
		install: func(s *service) { s.buildPage(servicePage) },
	}
)

func TestGoProgramsHandOverAndRecordACrash(t *testing.T) {
	t.Parallel()
	db := pgtest.New(t)
	for election, p := range map[string]manualProgram{"worker": goProgram, "shop": goService} {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			s := newService(t, p, db, election)
			s.env = append(s.env, "TENURE_STORE=sqlite:tenure.db") // as the pages say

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

func TestTheCompleteServiceReplacesAHungLeader(t *testing.T) {
	t.Parallel()
	hung := goService
	hung.install = func(s *service) {
		const work = `log.Println("working, token", t.Token())`
		s.build(s.write("main.go", []byte(strings.Replace(firstCode(t, servicePage, "go"), work, work+"; time.Sleep(time.Hour)", 1))))
	}
	s := newService(t, hung, pgtest.New(t), "shop")
	leader, standby := s.startLeader(), s.startReplica()
	s.awaitWork(standby, 0)
	standby.Kill() // it hangs too
	testenv.Eventually(t, "the hung leader exits", leader.HasEnded)
	if code := leader.Cmd.ProcessState.ExitCode(); code != 1 || !strings.Contains(leader.out.String(), "the loop is stuck") {
		t.Errorf("the leader has exited with %d; want 1, and the error of its check in its log", code)
	}
}

func TestTheGuidesTestsOfTheCompleteServicePass(t *testing.T) {
	t.Parallel()
	w, code := newWorld(t), manualSources(t)
	out := w.run("go", "test", "-C", here(t, "."), "-ldflags=-s -w", "-v",
		w.write("main.go", []byte(code[servicePage+" go 1"])),
		w.write("main_test.go", []byte(code[servicePage+" go 2"])),
		w.write("handover_test.go", []byte(code[testingPage+" go 1"])))
	if passed := strings.Count(out, "--- PASS"); passed != 2 {
		t.Errorf("%d tests have passed, want 2:\n%s", passed, out)
	}
}

func (s *service) awaitStatus(election, text string) {
	s.t.Helper()
	testenv.Eventually(s.t, "the status says "+text, func() bool {
		time.Sleep(psPause) // each check starts a process
		return strings.Contains(s.status(election), text)
	})
}
