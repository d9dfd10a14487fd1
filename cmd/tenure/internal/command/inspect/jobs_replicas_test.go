package inspect

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
)

func (s shop) daily(schedule string) once.Task {
	task := s.hourly(func(context.Context, once.Run) error { return nil })
	var err error
	task.Schedule, err = once.Parse(schedule, time.UTC)
	testenv.Check(s, err)
	return task
}

// alerts checks that --check, the lists, the page and the metric agree on a state.
func (s shop) alerts(state string, want bool) {
	s.Helper()
	cmd := &cobra.Command{}
	cmd.SetContext(s.Context())
	cmd.SetOut(io.Discard)
	if err := (&jobsFlags{Flags: &cli.Flags{}, check: true}).show(cmd, s.st, "mem:", nil); (err != nil) != want {
		s.Errorf("--check: %v, want a failure: %v", err, want)
	}
	not := map[bool]string{false: "!"}[want]
	s.shows("jobs", not+state)
	s.shows("status", not+state)
	s.shows("json", not+`"`+state+`":true`)
	s.shows("/overview.json", not+`"`+state+`":true`)
	s.shows("/metrics", not+"^tenure_job_"+state+".* 1$")
}

func TestAnOldCrontabShowsAtOnceAndAlertsAfterARollout(t *testing.T) {
	for text, edit := range map[string]func(shop, *once.Task){
		"schedules.* a, b; .* old": func(s shop, t *once.Task) { *t = s.daily("0 21 * * *") },
		"commands.* a, b; .* old":  func(_ shop, t *once.Task) { t.Source.Digest = "e" },
		"on old, but not on a, b":  func(_ shop, t *once.Task) { t.Name = "other" },
	} {
		t.Run(text, func(t *testing.T) {
			inShop(t, func(s shop) {
				task := s.daily("0 20 * * *")
				old, _ := s.replica("old", task)
				a, _ := s.replica("a", task)
				pass(2 * time.Hour)
				edit(s, &task)
				testenv.Check(s, a.Set([]once.Task{task}))
				pass(50 * time.Minute)
				s.replica("b", task) // a further replica does not prolong the rollout
				pass(time.Second)
				for _, where := range []string{"jobs", "jobs shop/n", "json", "/overview.json"} {
					s.shows(where, text)
				}
				s.shows("/metrics", "^tenure_job_replicas_differ.* 1$")
				s.alerts("diverged", false)
				pass(11 * time.Minute)
				s.alerts("diverged", true)
				testenv.Check(s, old.Set([]once.Task{task}))
				pass(time.Second)
				s.alerts("diverged", false)
				s.shows("jobs", "!differ")
			})
		})
	}
}

func TestSpellingsOfAScheduleDoNotDiffer(t *testing.T) {
	inShop(t, func(s shop) {
		for _, schedule := range []string{"@daily", "0 0 * * 0-6", "@every 24h", "CRON_TZ=Etc/UTC 0 0 * * *", "0 0 0 * * * *"} {
			s.replica("a", s.daily(schedule))
		}
		pass(time.Minute)
		s.shows("jobs", "!differ")
		s.replica("b", s.daily("CRON_TZ=Europe/London @daily"))
		pass(time.Minute)
		s.shows("jobs", "^shop/n +differs ")
	})
}

func TestAJobWithoutAReplicaAlertsAfterTheTimeOfARestart(t *testing.T) {
	inShop(t, func(s shop) {
		_, stop := s.replica("a", s.daily("@daily"))
		pass(time.Hour - time.Second)
		stop()
		pass(3 * time.Minute)
		s.alerts("unattended", false)
		pass(2 * time.Minute)
		s.alerts("unattended", true)
		s.replica("a") // it retires the job
		pass(time.Second)
		s.alerts("unattended", false)
	})
}

func TestAReplicaShowsAsStoppingUntilItsRunEnds(t *testing.T) {
	inShop(t, func(s shop) {
		_, stop := s.replica("a", s.hourly(func(context.Context, once.Run) error { pass(20 * time.Minute); return nil }))
		pass(31 * time.Minute)
		go stop()
		pass(10 * time.Minute)
		s.shows("jobs", ` 0 \(stopping: a\)`)
		s.shows("jobs shop/n", `^replicas: +none \(stopping: a\)`)
		s.shows("json", `"stopping":\["a"\]`)
		s.shows("/overview.json", `"stopping":\["a"\]`)
		s.alerts("unattended", false)
		pass(11 * time.Minute)
		s.shows("jobs", "!stopping|unattended")
	})
}

func TestANoteShowsBesideEachResult(t *testing.T) {
	for state, err := range map[string]error{"done": nil, "failed": errors.New("bad"), "lost": context.Canceled} {
		t.Run(state, func(t *testing.T) {
			inShop(t, func(s shop) {
				task := s.hourly(func(ctx context.Context, r once.Run) error {
					r.Note("remark")
					if state == "lost" {
						<-ctx.Done()
					}
					return err
				})
				_, stop := s.replica("a", task)
				pass(40 * time.Minute)
				stop()
				for _, where := range []string{"jobs", "jobs shop/n", "json", "json shop/n", "/overview.json"} {
					s.shows(where, state+`.*\n?.*remark`)
				}
				s.shows("/overview.json", map[bool]string{false: "!"}[state == "lost"]+`"lost":true`)
			})
		})
	}
}
