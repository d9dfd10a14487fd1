package once_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/faultstore"
)

// In these tests a task is "NAME ID DIGEST". An unnamed crontab line has both, a named line has only a digest, and a typical Go task has
// neither. All tasks run hourly.

func TestEachTimeRunsOnceInARollout(t *testing.T) {
	for name, c := range map[string]struct {
		oldScope, newScope string
		before, after      string // tasks, separated by commas
		during, afterwards string // the runs
	}{
		"line gets a name":        {"s", "s", "php x 1", "tick  1", "s/php@1", "s/tick@2"},
		"line loses its name":     {"s", "s", "tick  1", "php x 1", "s/tick@1", "s/php@2"},
		"line is renamed":         {"s", "s", "tick  1", "tock  1", "s/tick@1", "s/tock@2"},
		"line is edited":          {"s", "s", "php x 1", "sh y 2", "s/php@1", "s/sh@2"},
		"line is split":           {"s", "s", "php x 1", "sh y 2,rm z 3", "s/php@1", "s/rm@2 s/sh@2"},
		"lines are merged":        {"s", "s", "kept  4,sh y 2,rm z 3", "php x 1,kept  4", "s/kept@1 s/rm@1 s/sh@1", "s/kept@2 s/php@2"},
		"scope comes with a name": {"", "s", "php x 1", "tick  1", "php@1", "s/tick@2"},

		"line is added beside a renamed one":      {"s", "s", "php x 1", "tick  1,sh y 2", "s/php@1 s/sh@1", "s/sh@2 s/tick@2"},
		"two roles share a scope":                 {"s", "s", "files  1", "database  2", "s/database@1 s/files@1", "s/database@2"},
		"neighbor has the same line":              {"s", "t", "tick  1", "tick  1", "s/tick@1 t/tick@1", "t/tick@2"},
		"named job of a neighbor without a scope": {"", "s", "tick  1", "tock  1", "s/tock@1 tick@1", "s/tock@2"},
		"copy without a scope":                    {"", "", "tick  1", "tock  1", "tick@1 tock@1", "tock@2"},
	} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				old := f.app("a", c.oldScope, strings.Split(c.before, ",")...)
				pass(time.Minute)
				f.app("b", c.newScope, strings.Split(c.after, ",")...)
				until(t, "1h10m")
				f.expect(c.during)
				jobs, err := once.Jobs(t.Context(), f.st)
				noError(t, err)
				for _, j := range jobs {
					if ran := strings.Contains(c.during, j.Name+"@"); j.Late || len(j.Missed) > 0 || j.Failed() || j.LastSuccess.IsZero() == ran {
						t.Errorf("during the rollout: %+v", j)
					}
				}
				old.stop()
				until(t, "2h10m")
				f.expect(c.afterwards)
			})
		})
	}
}

func TestNewJobTakesOverAPause(t *testing.T) {
	const (
		reload  = iota // the old replica gets the new tasks
		restart        // the old replica stops before the new one starts
		rollout        // the old replica keeps running
		gap            // like reload, but the old replica has no tasks for a while
	)
	for name, c := range map[string]struct {
		how                int
		oldScope, newScope string
		before, after      string
		paused, want       string // jobs
	}{
		"renamed":               {restart, "s", "s", "tick  1", "tock  1", "s/tick", "s/tick s/tock"},
		"edited":                {rollout, "s", "s", "php x 1", "sh y 2", "s/php", "s/php s/sh"},
		"edited and shifted":    {restart, "s", "s", "p p 1,q q 2,kept  3", "kept  3,p2 p2 4,q2 q2 5", "s/q", "s/q s/q2"},
		"renamed after a gap":   {gap, "s", "s", "php x 1", "tick  1", "s/php", "s/php s/tick"},
		"renamed with no scope": {restart, "", "", "php x 1", "tick  1", "php", "php tick"},
		"Go task, by Set":       {reload, "", "", "tick  ", "tock  ", "tick", "tick tock"},
		"Go task, in a scope":   {rollout, "s", "s", "tick  ", "tock  ", "s/tick", "s/tick s/tock"},

		"job is added":         {rollout, "s", "s", "tick  1", "tick  1,tock  2", "s/tick", "s/tick"},
		"retired earlier":      {gap, "s", "s", "php x 1", "sh y 2", "s/php", "s/php"},
		"unrelated, no scope":  {rollout, "", "", "tick  1", "tock  2", "tick", "tick"},
		"neighbor's same line": {rollout, "s", "t", "tick  1", "tick  1", "s/tick", "s/tick"},
	} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				a := f.app("a", c.oldScope, strings.Split(c.before, ",")...)
				pass(time.Minute)
				noError(t, tenure.NewView(f.st, c.paused).Pause(t.Context(), tenure.Reason{}))
				switch c.how {
				case restart:
					a.stop()
				case gap:
					a.set()
				}
				pass(time.Minute)
				if after := strings.Split(c.after, ","); c.how == reload || c.how == gap {
					a.set(after...)
				} else {
					f.app("b", c.newScope, after...)
				}
				f.expectPaused(c.want)
			})
		})
	}
}

func TestVersionsSharePausesAndUnpauses(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.app("a", "s", "tick  1")
		pass(time.Minute)
		b := f.app("b", "s", "tock  1")
		f.expectPaused("")
		for _, names := range [][2]string{{"s/tick", "s/tock"}, {"s/tock", "s/tick"}, {"s/tock", "s/tock"}} {
			noError(t, tenure.NewView(f.st, names[0]).Pause(t.Context(), tenure.Reason{}))
			f.expectPaused("s/tick s/tock")
			noError(t, tenure.NewView(f.st, names[1]).Unpause(t.Context()))
			f.expectPaused("")
		}
		b.stop()
		f.app("c", "s", "tock  1")
		f.expectPaused("")
	})
}

// The new line may replace either of two lines. An earlier unpause of one says nothing about the pause of the other.
func TestUnpauseOfAnotherLineLiftsNoInheritedPause(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.app("a", "s", "x x 1", "y y 2")
		pass(time.Minute)
		noError(t, tenure.NewView(f.st, "s/x").Pause(t.Context(), tenure.Reason{}))
		noError(t, tenure.NewView(f.st, "s/y").Pause(t.Context(), tenure.Reason{}))
		noError(t, tenure.NewView(f.st, "s/y").Unpause(t.Context()))
		f.app("b", "s", "z z 3")
		f.expectPaused("s/x s/y s/z")
		noError(t, tenure.NewView(f.st, "s/z").Unpause(t.Context()))
		f.expectPaused("")
	})
}

// One rollout changes a named line's command and another its name, and a replica from before both is still running.
func TestEachTimeRunsOnceInOverlappingRollouts(t *testing.T) {
	for name, second := range map[string]string{"command first": "tick  2", "name first": "tock  1"} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				a := f.app("a", "s", "tick  1")
				pass(time.Minute)
				b := f.app("b", "s", second)
				pass(time.Minute)
				if name == "name first" {
					b.stop()
				} else {
					b.st.Inject(faultstore.Fault{Kind: faultstore.Stall})
				}
				pass(time.Minute)
				a.set("tick  1", "other  3") // the stored source is now a's
				pass(time.Minute)
				f.app("c", "s", "tock  2", "other  3")
				until(t, "1h10m")
				f.expect("s/other@1 s/tick@1")
			})
		})
	}
}

func TestLinesWithTheSameCommandKeepTheirOwnPauses(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.app("a", "s")
		set := func(hourly, daily string) {
			noError(t, a.Set([]once.Task{
				{Name: hourly, Schedule: once.Every(time.Hour), Work: nothing, Source: once.Source{Digest: "1"}},
				{Name: daily, Schedule: once.Every(24 * time.Hour), Work: nothing, Source: once.Source{Digest: "1"}},
			}))
			pass(time.Minute)
		}
		set("sync-1", "sync-2")
		noError(t, tenure.NewView(f.st, "s/sync-2").Pause(t.Context(), tenure.Reason{}))
		set("hourly", "daily")
		f.expectPaused("s/daily s/sync-2")
	})
}

func TestLinkEndsWhenTheJobsTurnOutToBeDifferent(t *testing.T) {
	for name, c := range map[string]struct{ oldScope, scope, tasks, paused, want string }{
		"a replica has both":       {"s", "s", "php x 1,tick  1", "s/php", "s/tick@1"},
		"the old job gets a scope": {"", "t", "php x 1", "php", "s/tick@1"},
	} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				a := f.app("a", c.oldScope, "php x 1")
				pass(time.Minute)
				f.app("b", "s", "tick  1")
				pass(time.Minute)
				f.app("c", c.scope, strings.Split(c.tasks, ",")...)
				pass(time.Minute)
				a.stop()
				pass(time.Minute)
				noError(t, tenure.NewView(f.st, c.paused).Pause(t.Context(), tenure.Reason{}))
				f.expectPaused(c.paused)
				until(t, "1h1m")
				f.expect(c.want)
			})
		})
	}
}

// The manual of 0.11.0 said to pause a job before renaming it, so such a pause may be left over.
func TestPauseOfAnEarlierNameDoesNotComeBack(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.app("a", "s", "php x 1")
		pass(time.Minute)
		a.set("tick  1")
		pass(26 * time.Hour)
		noError(t, tenure.NewView(f.st, "s/php").Pause(t.Context(), tenure.Reason{}))
		a.set("tock  1")
		f.expectPaused("s/php")
	})
}

func TestDrainedPredecessorGetsNoHeadStart(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.app("a", "s", "tick  1")
		pass(time.Minute)
		f.app("b", "s", "tock  1")
		noError(t, tenure.Drain(t.Context(), f.st, "a", tenure.Reason{}))
		until(t, "1h0m1s")
		f.expect("s/tock@1")
	})
}

func TestClaimsAreTrimmedAndLeaveTheOldRecords(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		s, err := once.NewScheduler(f.st, once.SchedulerOptions{Scope: "s"})
		noError(t, err)
		f.live.Go(func() { _ = s.Run(t.Context()) })
		runAs := func(name string, d time.Duration) {
			noError(t, s.Set([]once.Task{{Name: name, Schedule: once.Every(time.Minute), Work: nothing, Source: once.Source{Digest: "1"}}}))
			pass(d)
		}
		runAs("tick", 5*time.Minute+time.Second)
		runAs("tock", 2*time.Hour)
		states := map[once.State]int{}
		for _, r := range readJob(t, f, "s/tick").Runs {
			states[r.State]++
		}
		if states[once.Done] < 4 || states[once.Covered] != 50 {
			t.Errorf("the old job's records: %v", states)
		}
	})
}

// Another scope may be another application, so its pause does not apply.
func TestNewJobWarnsOfAPausedCopyInAnotherScope(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.app("a", "s", "tick  1")
		pass(time.Minute)
		noError(t, tenure.NewView(f.st, "s/tick").Pause(t.Context(), tenure.Reason{}))
		b := f.app("b", "t", "tick  1", "other  2")
		f.expectPaused("s/tick")
		b.warnings.expect(t, "t/tick")
	})
}

func TestTwoRolesInAScopeArePausedSeparately(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.app("a", "s", "files  1")
		pass(time.Minute)
		f.app("b", "s", "database  2")
		pass(time.Minute)
		noError(t, tenure.NewView(f.st, "s/files").Pause(t.Context(), tenure.Reason{}))
		f.app("c", "s", "database  2")
		f.expectPaused("s/files")
	})
}

// Two applications have the same scope by mistake, so one of them never runs.
func TestJobThatIsOnlyCoveredDivergesAfterAnHour(t *testing.T) {
	for name, oldScope := range map[string]string{"same scope": "s", "no scope": ""} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				f.app("a", oldScope, "php x 1")
				pass(time.Minute)
				f.app("b", "s", "tick  1")
				until(t, "1h10m")
				j := readJob(t, f, "s/tick")
				if len(j.Runs) != 1 || j.Runs[0].State != once.Covered || j.Runs[0].Host != "a" || j.Last != nil || j.Diverged {
					t.Errorf("after 40 minutes: %+v", j)
				}
				until(t, "1h40m")
				if j := readJob(t, f, "s/tick"); !j.Diverged {
					t.Errorf("after 70 minutes: %+v", j)
				}
			})
		})
	}
}

func TestRenamedJobRunsATimeThatCameDuringTheRestart(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.app("a", "s", "tick  1")
		until(t, "59m50s")
		a.stop()
		until(t, "1h0m10s")
		f.app("a", "s", "tock  1")
		until(t, "1h1m")
		f.expect("s/tock@1")
	})
}

// Nobody would look at the old job, because it retires.
func TestRenamedJobReportsTheLostRunOfItsPredecessor(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.takes = 30 * time.Minute
		a := f.app("a", "s", "tick  1")
		until(t, "1h5m")
		a.st.Inject(partition)
		until(t, "1h10m")
		f.app("b", "s", "tock  1")
		until(t, "1h15m")
		if j := readJob(t, f, "s/tock"); !j.Failed() || j.Last.State != once.Lost || j.Last.Host != "a" {
			t.Errorf("%+v", j)
		}
		f.expect("s/tick@1")
		a.stop()
	})
}

// A call of Do knows nothing of versions, like a replica of release 0.11.0.
func TestRunUnderTheNewNameExcludesAHostThatOnlyKnowsTheOld(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.takes = 70 * time.Minute
		a := f.app("a", "s", "tick  1")
		pass(time.Minute)
		a.set("tock  1")
		until(t, "1h10m")
		if r, err := once.Do(t.Context(), f.st, "s/tick", once.Every(time.Hour), nothing, once.Options{}); err != nil || r.State != once.Covered {
			t.Errorf("the same time: %+v, %v", r, err)
		}
		if r, err := once.Now(t.Context(), f.st, "s/tick", nothing, once.Options{WaitTimeout: 10 * time.Minute}); !errors.Is(err, once.ErrMissed) {
			t.Errorf("a manual run during the long one: %+v, %v", r, err)
		}
		a.stop()
	})
}

func TestDeleteRefusesAJobThatAReplicaHas(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.app("a", "s", "tick  1")
		pass(time.Minute)
		if err := once.Delete(t.Context(), f.st, "s/tick"); !errors.Is(err, once.ErrRunning) {
			t.Errorf("Delete: %v", err)
		}
		a.set("other  2")
		pass(time.Minute)
		noError(t, once.Delete(t.Context(), f.st, "s/tick"))
		f.expectJobs("s/other[a]")
	})
}

func TestClaimDoesNotBringBackADeletedVersion(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.app("a", "s", "tick  1")
		pass(time.Minute)
		a.set("tock  1")
		pass(time.Minute)
		noError(t, once.Delete(t.Context(), f.st, "s/tick"))
		until(t, "1h1m")
		f.expectJobs("s/tock[a]")
	})
}

// expectPaused checks which jobs are paused a few seconds from now.
func (f *fleet) expectPaused(want string) {
	f.t.Helper()
	pass(5 * time.Second)
	jobs, err := once.Jobs(f.t.Context(), f.st)
	noError(f.t, err)
	var got []string
	for _, j := range slices.DeleteFunc(jobs, func(j once.Job) bool { return !j.Paused }) {
		got = append(got, j.Name)
	}
	if strings.Join(got, " ") != want {
		f.t.Errorf("paused jobs %q, want %q", got, want)
	}
}

// delayFirstWrite delays the replica's next commit that writes a key with the prefix.
func (a *app) delayFirstWrite(prefix string) {
	a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Match: changes(prefix), Count: 1, Delay: 3 * time.Second})
}

func TestOldNameDoesNotRepeatATimeThatRanSinceItsRead(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		old := f.app("a", "s", "tick  1")
		pass(time.Minute)
		f.app("b", "s", "tock  1")
		until(t, "59m")
		old.delayFirstWrite(keyspace.DataPrefix + keyspace.RunsOf("s/tick"))
		until(t, "1h0m1s")
		if r, err := once.Do(t.Context(), f.st, "s/tock", once.Every(time.Hour), nothing, once.Options{}); err != nil || r.State != once.Done {
			t.Errorf("the run under the new name: %+v, %v", r, err)
		}
		until(t, "1h10m")
		f.expect("")
	})
}

func TestOldNameWaitsForARunThatBeganSinceItsRead(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		old := f.app("a", "s", "tick  1")
		pass(time.Minute)
		f.app("b", "s", "tock  1")
		until(t, "59m")
		old.delayFirstWrite(keyspace.DataPrefix + keyspace.RunsOf("s/tick"))
		until(t, "1h0m1s")
		_, err := once.Now(t.Context(), f.st, "s/tock", func(context.Context, once.Run) error {
			pass(time.Minute)
			f.expect("")
			return nil
		}, once.Options{})
		noError(t, err)
		until(t, "1h10m")
		if runs := f.taken(); len(runs) != 1 {
			t.Errorf("runs after the manual one: %+v, want one", runs)
		}
	})
}
