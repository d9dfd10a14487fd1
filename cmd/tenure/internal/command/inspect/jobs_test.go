package inspect

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/status/web"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/regstore"
)

// shop is a store with replicas of the crontab "shop", in virtual time.
type shop struct {
	*testing.T
	st store.Store
}

func inShop(t *testing.T, test func(shop)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		t.Cleanup(func() { _ = st.Close() })
		pass(30 * time.Minute)
		test(shop{t, st})
	})
}

func pass(d time.Duration) { time.Sleep(d) } // of virtual time

func isLost(r once.Record) bool { return r.State == once.Lost }

func (s shop) hourly(work func(context.Context, once.Run) error) once.Task {
	schedule, err := once.Parse("@hourly", time.UTC)
	testenv.Check(s, err)
	return once.Task{Name: "n", Schedule: schedule, Work: work, Source: once.Source{File: "app.cron", Line: 4, Command: "php \x1b[2J", Digest: "d"}}
}

func (s shop) replica(host string, tasks ...once.Task) (scheduler *once.Scheduler, stop func()) {
	scheduler, err := once.NewScheduler(s.st, once.SchedulerOptions{Host: host, Scope: "shop", Member: tenure.Options{History: true}})
	testenv.Check(s, err)
	testenv.Check(s, scheduler.Set(tasks))
	ctx, cancel := context.WithCancel(s.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = scheduler.Run(ctx) }) // the test looks at the store
	stop = func() { cancel(); running.Wait() }
	s.Cleanup(stop)
	return scheduler, stop
}

// shows checks a route, or the output of a command line, against patterns. One that begins with "!" must not match.
func (s shop) shows(what string, patterns ...string) {
	s.Helper()
	out := httptest.NewRecorder()
	cmd, flags := &cobra.Command{}, &cli.Flags{}
	cmd.SetContext(s.Context())
	cmd.SetOut(out)
	switch args := strings.Fields(what); args[0] {
	case "jobs", "json":
		flags.JSON = args[0] == "json"
		testenv.Check(s, (&jobsFlags{Flags: flags}).show(cmd, s.st, "mem:", args[1:]))
	case "status":
		testenv.Check(s, showAll(flags, cmd, s.st, "mem:"))
	default:
		web.Handler(uiPages(s.st, "mem:"), true).ServeHTTP(out, httptest.NewRequestWithContext(s.Context(), http.MethodGet, what, nil))
	}
	for _, pattern := range patterns {
		pattern, absent := strings.CutPrefix(pattern, "!")
		if regexp.MustCompile("(?m)"+pattern).MatchString(out.Body.String()) == absent {
			s.Errorf("%s: want a match of %s: %v, in\n%s", what, pattern, !absent, out.Body)
		}
	}
}

func TestAJobShowsItsLineAndItsReplicas(t *testing.T) {
	inShop(t, func(s shop) {
		task := s.hourly(func(_ context.Context, r once.Run) error { r.Note("killed\n2"); return nil })
		_, stopA := s.replica("a", task)
		_, stopB := s.replica("b", task)
		pass(40 * time.Minute)
		s.shows("jobs", `^shop/n +ok .* done; "killed\\n2" +2 +app.cron:4 \(shop\): "php \\x1b\[2J"$`)
		s.shows("jobs shop/n", `done\n    note: "killed\\n2"$`, `^source: +app.cron:4 \(shop\)\ncommand: +"php \\x1b\[2J"\nreplicas: +a, b$`)
		for _, route := range []string{"/v1/jobs", "/overview.json"} {
			s.shows(route, `"crontab":"shop","file":"app.cron","line":4,"command":"php \\u001b\[2J","replicas":\["a","b"\]`, `"tries":1,"note":"killed\\n2"`)
		}
		s.shows("/metrics", `^tenure_job_source_info{crontab="shop",file="app.cron",job_name="shop/n",line="4"} 1`, `^tenure_job_replicas.* 2$`, "!php")
		stopA()
		stopB()
		s.shows("jobs", `^shop/n +no-replica .* 0 +app.cron`)
		s.shows("jobs shop/n", `^replicas: +none`)
		s.shows("/v1/jobs", `"replicas":\[\]`)
		s.shows("/metrics", `^tenure_job_replicas.* 0$`)
	})
}

func TestAJobWithoutASchedulerLacksNoReplica(t *testing.T) {
	inShop(t, func(s shop) {
		_, err := once.Do(s.Context(), s.st, "n", once.Every(time.Hour), func(context.Context, once.Run) error { return nil }, once.Options{})
		testenv.Check(s, err)
		for _, what := range []string{"jobs", "jobs n", "/v1/jobs", "/overview.json", "/metrics"} {
			s.shows(what, "done", "!(?i)replica")
		}
	})
}

func TestAJobShowsItsTries(t *testing.T) {
	inShop(t, func(s shop) {
		task := s.hourly(func(context.Context, once.Run) error { pass(time.Minute); return &once.ExitError{Code: 3} })
		task.Retry, task.Retries, task.RetryDelay = func(once.Record) bool { return true }, 1, 10*time.Minute
		s.replica("a", task)
		pass(35 * time.Minute)
		s.shows("jobs", `^shop/n +retrying .* 01:11:0\dZ .* failed: exit code 3 `)
		s.shows("jobs shop/n", `^state: +retrying; next try at .* 01:11:0\dZ$`)
		s.shows("/v1/jobs", `"failed":false`, `"retry_at":"[^"]*T01:11:0`)
		s.shows("/metrics", `^tenure_job_retrying.* 1$`, `^tenure_job_failed.* 0$`)
		pass(6*time.Minute + 30*time.Second)
		s.shows("jobs", `^shop/n +retrying,running .* running \(try 2\) `)
		s.shows("status", `^shop/n .* job retrying,running`)
		s.shows("/overview.json", `"retrying":true`, `"tries":2`)
		s.shows("/metrics", `^tenure_job_retrying.* 1$`, `^tenure_job_last_run_tries.* 2$`)
		pass(time.Minute)
		s.shows("jobs", `^shop/n +failed .* failed \(try 2\): exit code 3 `)
		s.shows("/metrics", `^tenure_job_retrying.* 0$`, `^tenure_job_failed.* 1$`)
	})
}

func TestAJobShowsWhyItCannotStart(t *testing.T) {
	inShop(t, func(s shop) {
		s.replica("a", s.hourly(func(context.Context, once.Run) error { return fmt.Errorf("%w: no such shell", once.ErrUnable) }))
		pass(40 * time.Minute)
		s.shows("jobs", `^shop/n +failed .* failed: could not start: no such shell `)
		s.shows("/overview.json", `"failed":true`, `"why":"no such shell"`, `"unable":true`)
		s.shows("/metrics", `^tenure_job_failed.* 1$`)
	})
}

func TestAGapFollowsAFailureThatHasOutlivedItsNeighbours(t *testing.T) {
	inShop(t, func(s shop) {
		s.replica("a", s.hourly(func(_ context.Context, r once.Run) error {
			if r.At.Day() == 1 && r.At.Hour() == 2 {
				return &once.ExitError{Code: 3}
			}
			return nil
		}))
		pass(60 * time.Hour)
		s.shows("jobs shop/n", `exit code 3\n.*in between are no longer kept\)\n(.*done\n){50}`)
	})
}

func TestTheHistoryFindsAStartThatALaterOneHasReplaced(t *testing.T) {
	inShop(t, func(s shop) {
		task := s.hourly(func(ctx context.Context, _ once.Run) error {
			retry.Sleep(ctx, 10*time.Minute)
			return ctx.Err()
		})
		task.Retry = isLost
		link := faultstore.New(s.st)
		shop{s.T, link}.replica("a", task)
		pass(35 * time.Minute)
		s.replica("b", task)
		heal := link.Inject(faultstore.Fault{Kind: faultstore.Fail})
		defer heal()
		pass(20 * time.Minute)

		job, err := once.ReadJob(s.Context(), s.st, "shop/n")
		testenv.Check(s, err)
		terms, err := tenure.NewView(s.st, "shop/n").History(s.Context())
		testenv.Check(s, err)
		if terms = asRuns(job, terms); len(terms) != 2 || !strings.HasPrefix(terms[0].Cause, "lost") || !strings.HasPrefix(terms[1].Cause, "done") {
			t.Errorf("terms %+v", terms)
		}
	})
}

func TestAJobCannotStartWhateverItsErrorSaysFirst(t *testing.T) {
	inShop(t, func(s shop) {
		s.replica("a", s.hourly(func(context.Context, once.Run) error { return fmt.Errorf("no such shell: %w", once.ErrUnable) }))
		pass(40 * time.Minute)
		s.shows("/overview.json", `"why":"no such shell`, `"unable":true`)
	})
}

func TestARetiredJobRaisesNoAlert(t *testing.T) {
	inShop(t, func(s shop) {
		stays := s.hourly(func(context.Context, once.Run) error { return nil })
		stays.Name = "z"
		scheduler, _ := s.replica("a", stays, s.hourly(func(context.Context, once.Run) error { return &once.ExitError{Code: 3} }))
		pass(40 * time.Minute)
		s.shows("status", `^shop/n .*failed`)
		testenv.Check(s, scheduler.Set([]once.Task{stays}))
		pass(3 * time.Hour)
		s.shows("jobs", `^shop/z +ok .*\nshop/n +retired `)
		s.shows("/overview.json", `"shop/z".*"shop/n".*"retired":true`, `!"(failed|late|outage)":true`)
		s.shows("status", "!shop/n")
		s.shows("/metrics", "shop/z", "!shop/n")
	})
}

func TestAJobNamesItsDrainedReplicas(t *testing.T) {
	inShop(t, func(s shop) {
		s.replica("a", s.hourly(func(context.Context, once.Run) error { return nil }))
		testenv.Check(s, tenure.Drain(s.Context(), s.st, "a", tenure.Reason{}))
		pass(40 * time.Minute)
		s.shows("jobs", `^shop/n +late .* 1 \(drained: a\) `)
		s.shows("jobs shop/n", `^replicas: +a \(drained: a\)$`)
	})
}

func TestARequestSaysThatItWaitsForARun(t *testing.T) {
	inShop(t, func(s shop) {
		s.replica("a", s.hourly(func(context.Context, once.Run) error { pass(5 * time.Minute); return nil }))
		pass(31 * time.Minute)
		for _, waits := range []bool{true, false} {
			var out strings.Builder
			cmd := &cobra.Command{}
			cmd.SetErr(&out)
			j, err := once.ReadJob(s.Context(), s.st, "shop/n")
			testenv.Check(s, err)
			sayIfRunning(cmd, j)
			if strings.Contains(out.String(), "shop/n has been running on a since") != waits {
				s.Errorf("waits: %v; standard error: %q", waits, &out)
			}
			pass(5 * time.Minute)
		}
	})
}

type smallRegisters struct{ regstore.Registers }

func (smallRegisters) Limit() int { return 10_000 }

func TestAPurgedJobRaisesNoAlert(t *testing.T) {
	t.Parallel()
	for _, by := range []string{"age", "room"} {
		t.Run(by, func(t *testing.T) {
			inShop(t, func(s shop) {
				if by == "room" {
					s.st = regstore.New(smallRegisters{regstore.NewMemory()}, regstore.Options{Name: "small"})
					s.Cleanup(func() { _ = s.st.Close() })
				}
				pass(29 * time.Minute)
				scheduler, stop := s.replica("a", s.hourly(func(context.Context, once.Run) error { return &once.ExitError{Code: 3} }))
				pass(2 * time.Minute)
				testenv.Check(s, scheduler.Set(nil))
				pass(time.Minute)
				s.shows("jobs", `^shop/n +retired .* failed`)
				stop()
				if by == "age" {
					pass(8 * 24 * time.Hour)
					s.replica("b")
				}
				var err error
				for i := 0; by == "room" && err == nil; i++ {
					_, err = tenure.Data(s.st).Commit(s.Context(), store.Tx{Then: []store.Op{store.Put(fmt.Sprint(i), make([]byte, 50), store.NoLease)}})
				}
				pass(10 * time.Minute)
				for _, what := range []string{"jobs", "status", "/overview.json", "/metrics"} {
					s.shows(what, "!shop/n")
				}
			})
		})
	}
}

func TestAJobSaysWhyItFailedWasMissedOrWasSlow(t *testing.T) {
	inShop(t, func(s shop) {
		task := s.hourly(func(ctx context.Context, r once.Run) error {
			switch hour := r.At.Hour(); {
			case hour == 1 && time.Now().Minute() == 0:
				<-ctx.Done()
			case hour == 2:
				return &once.ExitError{Code: 137}
			case hour == 4:
				pass(130 * time.Minute)
			}
			pass(time.Second)
			return nil
		})
		task.Retry = isLost
		_, stop := s.replica("old", task)
		pass(35 * time.Minute)
		s.replica("new", task)
		stop()
		pass(6*time.Hour + 30*time.Minute)
		s.shows("jobs shop/n",
			`01:00:00Z +old +\S+ +lost: stopped by a shutdown\n.* new +1s +done \(repeated\)$`,
			`failed: exit code 137, which a shell returns after SIGKILL$`, `^output: .* --keep-output`,
			`2h10m1s +done\n    slow: a run usually takes 1s$`, `^usual: +1s`, `^times: +in UTC$`,
			`05:00:00Z .* missed: the run for \S+04:00:00Z on new had not ended$`,
			`^    late: it began 10m\d+s after its scheduled time; the run for .* 04:00:00Z had not ended$`)
		s.shows("json shop/n", `"earlier":\[{"state":"lost","host":"old"`, `"slow":true`, `"late_seconds":6`, `"usual_seconds":1`,
			`"missed_causes":{"2000-01-01T05:00:00Z":"the run for`)
	})
}
