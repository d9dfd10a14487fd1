package once_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

func jobIn(t *testing.T, st store.Store, name string) once.Job {
	t.Helper()
	j, err := once.ReadJob(t.Context(), st, name)
	noError(t, err)
	return j
}

func minute(n int) time.Time { return time.Date(2000, 1, 1, 0, n, 0, 0, time.UTC) }

func TestAPauseThatEndsJustBeforeTheNextTimeExplainsTheLastMissedOne(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"34m58s", "34m59.4s", "34m59.99s"} {
		t.Run(end, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				l := &listeners{fleet: f, change: func(t *once.Task) { t.Missed = nil }}
				f.takes = 10 * time.Second
				l.add()
				until(t, "32m30s")
				noError(t, tenure.NewView(f.st, "n").Pause(t.Context(), tenure.Reason{By: "ann"}))
				until(t, end)
				noError(t, tenure.NewView(f.st, "n").Unpause(t.Context()))
				until(t, "38m")
				j := jobIn(t, f.st, "n")
				if why := j.WhyMissed(j.LastMissed); why != "the job was paused by ann" {
					t.Errorf("%v: %q", j.LastMissed, why)
				}
			})
		})
	}
}

func TestAMissedTimeKeepsItsCauseWithoutAHook(t *testing.T) {
	t.Parallel()
	order := tenure.Reason{By: "ann", Why: "migration"}
	pause := func(l *listeners, meanwhile func()) {
		until(l.t, "32m30s")
		noError(l.t, tenure.NewView(l.st, "n").Pause(l.t.Context(), order))
		meanwhile()
		until(l.t, "35m30s")
		noError(l.t, tenure.NewView(l.st, "n").Unpause(l.t.Context()))
	}
	for name, c := range map[string]struct {
		takes time.Duration
		harm  func(*listeners)
		want  string
	}{
		"a long run": {takes: 210 * time.Second, harm: func(*listeners) {}, want: "the run for 2000-01-01T00:32:00Z on host"},
		"no replica": {harm: func(l *listeners) { l.downtime("32m30s", "35m10s") }, want: "no replica was running"},
		"an outage": {want: "the store was not available", harm: func(l *listeners) {
			l.during("32m30s", "35m10s", faultstore.Fault{Kind: faultstore.Fail})
		}},
		"a pause":                 {harm: func(l *listeners) { pause(l, func() {}) }, want: "the job was paused by ann: migration"},
		"a deployment in a pause": {harm: func(l *listeners) { pause(l, func() { l.downtime("33m30s", "34m30s") }) }, want: "paused by ann: migration"},
		"replicas that cannot write": {want: "no cause is recorded", harm: func(l *listeners) { // new ones must not say that none was running
			until(l.t, "32m30s")
			for _, s := range l.all {
				s.st.Inject(faultstore.Fault{Kind: faultstore.Partition, Ops: faultstore.OpCommit})
				defer s.kill()
			}
			until(l.t, "35m10s")
			l.add()
			until(l.t, "37m30s")
		}},
		"a drain": {want: "was drained by ann: migration", harm: func(l *listeners) {
			until(l.t, "32m30s")
			noError(l.t, errors.Join(tenure.Drain(l.t.Context(), l.st, "host0", order), tenure.Drain(l.t.Context(), l.st, "host1", order)))
			until(l.t, "35m30s")
			noError(l.t, tenure.Undrain(l.t.Context(), l.st, "host0"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				l := &listeners{fleet: f, change: func(t *once.Task) { t.Missed = nil }}
				f.takes = c.takes
				l.add()
				c.harm(l)
				until(t, "38m")
				j := jobIn(t, f.st, "n")
				for _, at := range []time.Time{minute(33), minute(34)} {
					if !strings.Contains(j.WhyMissed(at), c.want) {
						t.Errorf("%v: %q, want %q", at, j.WhyMissed(at), c.want)
					}
				}
				if why := j.WhyMissed(minute(35)); why != "" {
					t.Errorf("a time with a run has the cause %q", why)
				}
				until(t, "90m")
				if j := jobIn(t, f.st, "n"); len(j.Missed) > 0 || !strings.Contains(j.WhyMissed(j.LastMissed), c.want) {
					t.Errorf("after 50 runs: %v, %q", j.Missed, j.WhyMissed(j.LastMissed))
				}
			})
		})
	}
}

func TestALongPauseOfAFrequentJobHasOneCause(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		l := &listeners{fleet: f, change: func(t *once.Task) { t.Schedule = once.Every(time.Second) }}
		l.add()
		until(t, "30m3.5s")
		noError(t, tenure.NewView(f.st, "n").Pause(t.Context(), tenure.Reason{By: "ann"}))
		until(t, "30m45.5s")
		noError(t, tenure.NewView(f.st, "n").Unpause(t.Context()))
		until(t, "31m")
		j := jobIn(t, f.st, "n")
		for _, at := range j.Missed {
			if why := j.WhyMissed(at); why != "the job was paused by ann" {
				t.Errorf("%v: %q", at, why)
			}
		}
		key := keyspace.JobSpecKey("n")
		stored, err := tenure.Data(f.st).List(t.Context(), store.Keys(key))
		noError(t, err)
		if spec := string(stored.Entry(key).Value); len(j.Missed) < 40 || strings.Count(spec, "paused") != 1 {
			t.Errorf("%d missed times, and the schedule %s", len(j.Missed), spec)
		}
	})
}

func TestACallThatWaitsInVainStoresTheCause(t *testing.T) {
	for _, cancelled := range []bool{false, true} {
		t.Run(fmt.Sprint("cancelled ", cancelled), func(t *testing.T) {
			bubble(t, func(t *testing.T, a, _, _ *host) {
				var runs journal
				_, err := a.do(t.Context(), runs.work("a", 0, nil))
				noError(t, err)
				view := tenure.NewView(a, "nightly")
				noError(t, view.Pause(t.Context(), tenure.Reason{By: "ann"}))
				until(t, "1h")
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				if !cancelled {
					a.opts.WaitTimeout = time.Second
				}
				if _, err = a.do(ctx, runs.work("a", 0, nil)); err == nil {
					t.Error("the call has no error")
				}
				noError(t, view.Unpause(t.Context()))
				until(t, "2h30m")
				j := jobIn(t, a, "nightly")
				if j.WhyMissed(minute(60)) != "the job was paused by ann" || !strings.HasPrefix(j.WhyMissed(minute(120)), "no host has recorded a cause") {
					t.Errorf("%q, then %q", j.WhyMissed(minute(60)), j.WhyMissed(minute(120)))
				}
			})
		})
	}
}

func TestARecordHasTheFirstAndTheLastTries(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		a.opts.Retries, a.opts.Host = 9, "host-a"
		_, err := a.do(t.Context(), func(_ context.Context, r once.Run) error {
			if r.Try == 8 {
				return nil
			}
			return &once.ExitError{Code: r.Try, Output: strings.Repeat("x", 999) + "\nreason\n"}
		})
		noError(t, err)
		var got []string
		for _, r := range jobIn(t, a, "nightly").Last.Earlier() {
			got = append(got, fmt.Sprint(r.Tries))
			if r.State != once.Failed || r.Host != "host-a" || r.Error != fmt.Sprint("exit code ", r.Tries) || r.Output != "reason\n" || r.Ended.IsZero() {
				t.Errorf("%+v", r)
			}
		}
		if strings.Join(got, " ") != "1 4 5 6 7" {
			t.Errorf("the tries %v", got)
		}
	})
}

func TestARepeatedRunSaysWhyItsFirstStartEnded(t *testing.T) {
	t.Parallel()
	for want, harm := range map[string]func(context.Context, *host, context.CancelFunc) error{
		"stopped by a shutdown": func(_ context.Context, _ *host, stop context.CancelFunc) error { stop(); return nil },
		"by ann: kernel": func(ctx context.Context, a *host, _ context.CancelFunc) error {
			return tenure.Drain(ctx, a, "a", tenure.Reason{By: "ann", Why: "kernel"})
		},
	} {
		t.Run(want, func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, _ *host) {
				var runs journal
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				a.opts.Host = "first"
				ended := make(chan struct{})
				go func() {
					defer close(ended)
					_, _ = a.do(ctx, runs.work("a", time.Hour, nil)) // the record shows the result
				}()
				pass(time.Minute)
				noError(t, harm(t.Context(), a, stop))
				r, err := b.do(t.Context(), runs.work("b", 0, nil))
				<-ended
				earlier := r.Earlier()
				if err != nil || len(earlier) != 1 || earlier[0].Host != "first" || earlier[0].State != once.Lost || !strings.Contains(earlier[0].Error, want) {
					t.Errorf("%+v, %v", earlier, err)
				}
			})
		})
	}
}

func TestTheLastFailuresOutliveAnyNumberOfSuccesses(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		for hour := range 64 {
			until(t, fmt.Sprint(hour, "h"))
			a.opts.Retries = min(hour/5, 1)
			_, _ = a.do(t.Context(), func(_ context.Context, r once.Run) error { // the records show the results
				if hour < 5 || hour < 10 && r.Try == 1 {
					return &once.ExitError{Code: 1, Output: fmt.Sprint("output ", hour)}
				}
				return nil
			})
		}
		j := jobIn(t, a, "nightly")
		var got []string
		for _, r := range j.Runs[:len(j.Runs)-50] {
			got = append(got, fmt.Sprint(r.At.Hour(), " ", r.State, " ", r.Output))
		}
		if want := "2 failed output 2,3 failed output 3,4 failed output 4,7 done ,8 done ,9 done "; strings.Join(got, ",") != want || len(j.Missed) > 0 || j.Failed() {
			t.Errorf("older runs %q, want %q; missed %v", got, want, j.Missed)
		}
		l, err := tenure.Data(a).List(t.Context(), store.Prefix(keyspace.RunsOf("nightly")))
		noError(t, err)
		for _, e := range l.Entries { // a reader needs 50 times in a row
			if len(l.Entries) != 50 || strings.Contains(string(e.Value), "earlier") {
				t.Fatalf("%d records, with %s", len(l.Entries), e.Value)
			}
		}
	})
}
