package promtrace_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/memstore"
)

func pass(d time.Duration) { time.Sleep(d) } // of virtual time

func TestAJobSucceedsFailsAndIsLate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		reg, hourly, start := registryOf(st), once.Every(time.Hour), float64(time.Now().Unix())
		do(t, st, "n", hourly, func() error {
			pass(3 * time.Second)
			expect(t, reg, `
				tenure_job_running{job_name="n"} 1
				tenure_job_last_run_duration_seconds{job_name="n"} 3
				!tenure_job_last_run_exit_code
				!tenure_job_last_success_timestamp_seconds`)
			pass(2 * time.Second)
			return nil
		})
		expect(t, reg, fmt.Sprintf(`
			tenure_job_running{job_name="n"} 0
			tenure_job_failed{job_name="n"} 0
			tenure_job_late{job_name="n"} 0
			tenure_job_last_run_state{job_name="n",state="done"} 1
			tenure_job_last_run_exit_code{job_name="n"} 0
			tenure_job_last_run_duration_seconds{job_name="n"} 5
			tenure_job_last_run_timestamp_seconds{job_name="n"} %v
			tenure_job_next_run_timestamp_seconds{job_name="n"} %v`, start, start+3600))
		pass(time.Hour)
		do(t, st, "n", hourly, func() error { return &once.ExitError{Code: 37} })
		expect(t, reg, fmt.Sprintf(`
			tenure_job_failed{job_name="n"} 1
			tenure_job_last_run_state{job_name="n",state="done"} 0
			tenure_job_last_run_state{job_name="n",state="failed"} 1
			tenure_job_last_run_exit_code{job_name="n"} 37
			tenure_job_last_success_timestamp_seconds{job_name="n"} %v`, start+5))
		pass(time.Hour)
		do(t, st, "n", hourly, func() error {
			expect(t, reg, `tenure_job_failed{job_name="n"} 1`) // the alert must not end while the next run goes on
			return errors.New("no exit code")
		})
		pass(90 * time.Minute)
		expect(t, reg, `
			tenure_job_late{job_name="n"} 1
			!tenure_job_last_run_exit_code`)
	})
}

func TestBlockedJobMetrics(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		reg, hourly := registryOf(st), once.Every(time.Hour)
		do(t, st, "plain", hourly, func() error { return nil })
		expect(t, reg, `
			!tenure_job_outstanding_times
			!tenure_job_blocked`)

		failure := errors.New("no database")
		_, err := once.Do(t.Context(), st, "n", hourly, func(context.Context, once.Run) error { return failure }, once.Options{InOrder: 5})
		if !errors.Is(err, failure) {
			t.Fatalf("Do = %v, want %v", err, failure)
		}
		pass(150 * time.Minute)
		j, err := once.ReadJob(t.Context(), st, "n")
		testenv.Check(t, err)
		again, skip := j.Unblock()
		expect(t, reg, fmt.Sprintf(`
			tenure_job_outstanding_times{job_name="n"} 3
			tenure_job_blocked{job_name="n"} 1
			tenure_job_unblock_info{again=%q,job_name="n",skip=%q} 1`, again, skip))

		// Nobody works on the remaining times, so the job must not look healthy.
		_, err = once.Skip(t.Context(), st, "n", j.Outstanding[0], "sent manually")
		testenv.Check(t, err)
		pass(10 * time.Minute)
		expect(t, reg, `
			tenure_job_outstanding_times{job_name="n"} 2
			tenure_job_blocked{job_name="n"} 0
			tenure_job_late{job_name="n"} 1
			!tenure_job_unblock_info`)
	})
}

func TestTheLabelOfAJobIsAMetric(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		s, err := once.NewScheduler(st, once.SchedulerOptions{})
		if err == nil {
			err = s.Set([]once.Task{{
				Name: "n", Schedule: once.Every(time.Hour), Source: once.Source{Label: "rake report"},
				Work: func(context.Context, once.Run) error { return nil },
			}})
		}
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_ = s.Run(ctx)
		expect(t, registryOf(st), `tenure_job_label_info{job_name="n",label="rake report"} 1`)
	})
}

func TestTheTimesOfAPauseAreMarkedAfterItsEnd(t *testing.T) {
	t.Parallel()
	for _, length := range []time.Duration{91 * time.Second, 2 * time.Minute, 10*time.Minute + 29*time.Second, 10*time.Minute + 31*time.Second, 70 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			st := memstore.New()
			defer st.Close()
			s, err := once.NewScheduler(st, once.SchedulerOptions{Ended: func(string, once.Record, error) {}})
			testenv.Check(t, err)
			testenv.Check(t, s.Set([]once.Task{{Name: "n", Schedule: once.Every(time.Minute), Work: func(context.Context, once.Run) error { return nil }}}))
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			go func() { _ = s.Run(ctx) }() // the bubble waits for it
			reg, view := registryOf(st), tenure.NewView(st, "n")
			pass(90 * time.Second)
			testenv.Check(t, view.Pause(ctx, tenure.Reason{}))
			pass(length)
			testenv.Check(t, view.Unpause(ctx))
			for range 10 {
				pass(15 * time.Second)
				expect(t, reg, `
					tenure_job_last_missed_in_pause{job_name="n"} 1
					tenure_job_late{job_name="n"} 0`)
			}
			stop()
			pass(5 * time.Minute)
			expect(t, reg, `tenure_job_last_missed_in_pause{job_name="n"} 0`)
		})
	}
}
