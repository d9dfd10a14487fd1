package once_test

import (
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

func mustReadJob(t *testing.T, st store.Store, job string) once.Job {
	t.Helper()
	j, err := once.ReadJob(t.Context(), st, job)
	noError(t, err)
	return j
}

func TestTheLastSuccessSurvivesAnyNumberOfFailures(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		_, err := once.Now(t.Context(), a, "nightly", nothing, a.opts) // an older success, whose record stays
		noError(t, err)
		pass(time.Hour)
		success, err := a.do(t.Context(), nothing)
		noError(t, err)
		for i := range 110 {
			pass(time.Hour)
			_, _ = a.do(t.Context(), exits(1, ""))
			if j := mustReadJob(t, b, "nightly"); !j.LastSuccess.Equal(success.Ended) || !j.Failed() || len(j.Missed) > 0 {
				t.Fatalf("after %d failures: the last success is %v, failed is %v, missed are %v", i+1, j.LastSuccess, j.Failed(), j.Missed)
			}
		}
		pass(time.Hour)
		next, err := a.do(t.Context(), nothing)
		noError(t, err)
		j := mustReadJob(t, b, "nightly")
		if !j.LastSuccess.Equal(next.Ended) || slices.ContainsFunc(j.Runs, func(r once.Record) bool { return r.Token == success.Token }) {
			t.Errorf("after a new success, the last one is %v, and the runs are %v", j.LastSuccess, j.Runs)
		}
	})
}

func TestATimeThatWasMadeUpStaysMadeUp(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		run := func(hours int) {
			for range hours {
				_, err := a.do(t.Context(), nothing)
				noError(t, err)
				pass(time.Hour)
			}
		}
		run(2)
		pass(time.Hour)
		run(2)
		missed, err := once.ClaimMissed(t.Context(), a, "nightly")
		if err != nil || len(missed.Times) != 1 {
			t.Fatalf("missed are %v; %v", missed.Times, err)
		}
		_, err = once.Again(t.Context(), a, "nightly", missed.Times[0], nothing, a.opts)
		noError(t, err)
		run(60)
		if j := mustReadJob(t, b, "nightly"); !j.LastMissed.IsZero() {
			t.Errorf("%v is missed again", j.LastMissed)
		}
	})
}

func TestALostRunCountsAsFailedOnlyIfNoReplicaRepeatsIt(t *testing.T) {
	for name, c := range map[string]struct {
		standby, stuck bool
		atOnce, later  bool // whether the job has failed
	}{
		"a new replica repeats it": {standby: true},
		"the replica never acts":   {standby: true, stuck: true, later: true},
		"no replica is left":       {atOnce: true, later: true},
	} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				f.retry = repeatLost
				f.takes = 30 * time.Second
				a := f.start("a", false, "job")
				until(t, "2h0m5s")
				if c.standby {
					b := f.start("b", false, "job")
					until(t, "2h0m6s")
					if c.stuck {
						defer b.st.Inject(faultstore.Fault{Kind: faultstore.Partition, Ops: faultstore.OpCommit})()
					}
				}
				a.kill()
				until(t, "2h0m7s")
				if j := mustReadJob(t, f.st, "job"); j.Last.State != once.Lost || j.Failed() != c.atOnce {
					t.Errorf("after the loss, the run is %s, and failed is %v", j.Last.State, j.Failed())
				}
				until(t, "2h4m")
				if j := mustReadJob(t, f.st, "job"); j.Failed() != c.later {
					t.Errorf("minutes later, the run is %s, and failed is %v", j.Last.State, j.Failed())
				}
			})
		})
	}
}
