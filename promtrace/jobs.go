package promtrace

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// jobDesc describes a per-job metric. Its label is "job_name", because Prometheus reserves "job" for scrape targets.
func jobDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, append([]string{"job_name"}, labels...), nil)
}

var (
	jobInfo    = jobDesc("tenure_job_info", "1 for each job, with its schedule and zone.", "schedule", "zone")
	jobFailed  = jobDesc("tenure_job_failed", "1 if the last finished run failed or was lost.")
	jobLate    = jobDesc("tenure_job_late", "1 if a scheduled time has passed without a run.")
	jobRunning = jobDesc("tenure_job_running", "1 while the job is running.")
	jobPaused  = jobDesc("tenure_job_paused", "1 while the job is paused.")

	jobSkipped  = jobDesc("tenure_job_last_missed_in_pause", "1 if the latest missed run was caused by a pause.")
	jobSource   = jobDesc("tenure_job_source_info", "1 for each job from a crontab, with its file and line.", "crontab", "file", "line")
	jobLabel    = jobDesc("tenure_job_label_info", "1 for a job whose name does not say what it does, with its label.", "label")
	jobReplicas = jobDesc("tenure_job_replicas", "Live replicas that have the job.")
	jobRetrying = jobDesc("tenure_job_retrying", "1 while a retry is pending or running.")
	jobTries    = jobDesc("tenure_job_last_run_tries", "Number of tries for the last run's scheduled time.")

	jobUnattended = jobDesc("tenure_job_unattended", "1 if the job has had no replica for longer than a restart takes.")
	jobDiffers    = jobDesc("tenure_job_replicas_differ", "1 while the replicas have different versions of the job, even during a rollout.")
	jobDiverged   = jobDesc("tenure_job_diverged", "1 if the replicas have differed for more than an hour.")

	jobOutstanding = jobDesc("tenure_job_outstanding_times", "Scheduled times that a job in order has yet to finish, counted up to its limit plus 1.")
	jobBlocked     = jobDesc("tenure_job_blocked", "1 if a job in order runs nothing until an operator repeats or skips a time.")
	jobUnblock     = jobDesc("tenure_job_unblock_info", "1 for a blocked job, with the commands that unblock it.", "again", "skip")

	jobNext     = jobDesc("tenure_job_next_run_timestamp_seconds", "The next scheduled time.")
	jobSuccess  = jobDesc("tenure_job_last_success_timestamp_seconds", "When the last successful run ended.")
	jobMissed   = jobDesc("tenure_job_last_missed_timestamp_seconds", "The latest scheduled time without a run; absent while the job is paused.")
	jobBegan    = jobDesc("tenure_job_last_run_timestamp_seconds", "When the last run began.")
	jobState    = jobDesc("tenure_job_last_run_state", "1 for the state of the last run, and 0 for the others.", "state")
	jobDuration = jobDesc("tenure_job_last_run_duration_seconds", "How long the last run took, or has taken so far.")
	jobExitCode = jobDesc("tenure_job_last_run_exit_code", "Exit code of the last run, if it has one.")

	jobDescs = []*prometheus.Desc{
		jobInfo, jobFailed, jobLate, jobRunning, jobPaused, jobSource, jobLabel, jobReplicas, jobRetrying, jobTries, jobSkipped,
		jobNext, jobSuccess, jobMissed, jobBegan, jobState, jobDuration, jobExitCode, jobWait, jobUnattended, jobDiffers, jobDiverged,
		jobOutstanding, jobBlocked, jobUnblock,
	}
)

// Jobs returns a collector for all jobs of package once in st, wherever they run. Each scrape reads the store, for at most 4 s.
//
// If the store has more than 128 jobs, the collector watches it, and a scrape reads only the jobs that have changed. A scrape that times
// out reports tenure_store_readable 0, and its read continues in the background for the next scrape. The watch ends when st is closed, or
// 10 minutes after the last scrape.
func Jobs(st store.Store) prometheus.Collector {
	return &storeCollector{st, snapshot.Jobs, readableDesc("jobs"), jobDescs, jobMetrics, snapshot.NewJobReader()}
}

func jobMetrics(e snapshot.Entry) []prometheus.Metric {
	j := e.Job
	if j.Retired { // a retired job must not fire alerts, such as one on the age of its last success
		return nil
	}
	metrics := waitMetric(jobWait, e.Wait, label(j.Name))
	add := func(d *prometheus.Desc, v float64, labels ...string) {
		metrics = append(metrics, gauge(d, v, append([]string{label(j.Name)}, labels...)...))
	}
	addTime := func(d *prometheus.Desc, t time.Time) {
		if !t.IsZero() {
			add(d, float64(t.UnixMilli())/1000)
		}
	}
	r := j.Last
	add(jobInfo, 1, label(j.Schedule), label(j.Zone))
	add(jobFailed, number(j.Failed()))
	add(jobLate, number(j.Late))
	add(jobRunning, number(r != nil && r.State == once.Running))
	add(jobPaused, number(j.Paused))
	add(jobRetrying, number(snapshot.Retrying(*j)))
	if s := j.Source; s.Scope != "" || s.File != "" { // the command is left out, so that it doesn't leak into another system
		add(jobSource, 1, label(s.Scope), label(s.File), strconv.Itoa(s.Line))
	}
	if j.Source.Label != "" {
		add(jobLabel, 1, label(j.Source.Label))
	}
	if snapshot.NeedsReplicas(*j) {
		add(jobReplicas, float64(len(j.Replicas)))
		add(jobUnattended, number(j.Unattended))
		add(jobDiffers, number(j.Difference != ""))
		add(jobDiverged, number(j.Diverged))
	}
	if j.InOrder > 0 {
		add(jobOutstanding, float64(j.Owed))
		add(jobBlocked, number(j.Blocked != ""))
	}
	if again, skip := j.Unblock(); skip != "" {
		add(jobUnblock, 1, label(again), label(skip))
	}
	addTime(jobNext, j.Next)
	addTime(jobSuccess, j.LastSuccess)
	if !j.Paused && !j.LastMissed.IsZero() {
		addTime(jobMissed, j.LastMissed)
		add(jobSkipped, number(snapshot.MissedInPause(*j)))
	}
	if r == nil {
		return metrics
	}
	addTime(jobBegan, r.Began)
	if r.Tries > 0 {
		add(jobTries, float64(r.Tries))
	}
	for _, s := range []once.State{once.Running, once.Done, once.Failed, once.Lost} {
		add(jobState, number(r.State == s), string(s))
	}
	switch {
	case r.State == once.Running:
		add(jobDuration, max(0, time.Since(r.Began).Seconds()))
	case r.State != once.Lost && !r.Ended.IsZero():
		add(jobDuration, max(0, r.Ended.Sub(r.Began).Seconds()))
	}
	if r.State == once.Done || r.ExitCode != 0 {
		add(jobExitCode, float64(r.ExitCode))
	}
	return metrics
}
