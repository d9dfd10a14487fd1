// Package promtrace exports Prometheus metrics for members, elections, jobs and shards.
//
//	id := tenure.NewID()
//	metrics, err := promtrace.New(registry, id, promtrace.Options{})
//	m, err := tenure.Join(ctx, st, tenure.Options{ID: id, Trace: metrics.Trace()})
//	go metrics.Observe("billing", tenure.NewView(st, "billing").Observe(ctx))
//
// [Metrics.Trace] returns a member's trace, which feeds the metrics in the first two tables below. [Metrics.Observe] follows an election's
// leader, with or without a member, and feeds the third. The package uses no global registry. Several members may share a registry, because
// each series has a "member" label.
//
// The member's session:
//
//	tenure_renewal_duration_seconds    histogram  time from sending a renewal to its reply, by result: success,
//	                                              timeout or error
//	tenure_renewal_interval_seconds    histogram  time between two successful renewals
//	tenure_renewal_lateness_seconds    histogram  how late a renewal was sent; if this is not close to zero, the
//	                                              process was stopped or starved
//	tenure_session_remaining_seconds   gauge      how long the session can still be relied on, as of the scrape; 0 without one
//	tenure_session_ttl_seconds         gauge      the TTL that the store granted
//	tenure_session_heartbeat_seconds   gauge      the planned time between two renewals
//	tenure_renewal_age_seconds         gauge      time since the last successful renewal; absent without a session
//	tenure_has_deputy                  gauge      1 while the session has a deputy; absent without peers
//	tenure_sessions_started_total      counter    sessions started
//	tenure_sessions_lost_total         counter    sessions lost, by reason
//	tenure_request_failures_total      counter    failed requests that are retried, by request
//
// The elections in which the member takes part, with an "election" label:
//
//	tenure_is_leader                   gauge      1 while the member leads, as of the scrape
//	tenure_priority                    gauge      the value passed to SetPriority
//	tenure_term_remaining_seconds      gauge      time left until Term.Until, as of the scrape; requires TrackTerm
//	tenure_terms_total                 counter    terms begun
//	tenure_terms_ended_total           counter    by reason: resigned, closed, stopped, session_expired, unproven,
//	                                              dispossessed, deposed, transferred, preempted, drained, ineligible,
//	                                              unhealthy, condition_failed or other
//	tenure_term_warnings_total         counter    terms that were about to end for lack of a renewal
//	tenure_term_failures_total         counter    functions and commands that failed and are restarted
//	tenure_term_overruns_total         counter    functions that kept running past their stop time
//	tenure_stand_backs_total           counter    times that the member backed off because its terms keep failing
//	tenure_wait_seconds                gauge      how much longer the member must wait, by cause: failover or (data) loss;
//	                                              absent if it is not waiting; election is empty if all its work waits; for a member
//	                                              of a shard group, it is GROUP, where other metrics have GROUP/members
//
// The observed elections, with an "election" label:
//
//	tenure_leader_info                 gauge      1, with the labels leader and endpoint; absent without a leader
//	tenure_token                       gauge      the current or last leader's fencing token; exact up to 2^53
//	tenure_transitions_total           counter    new leaders since the observation began
//	tenure_leaderless_seconds_total    counter    time without a known leader, up to the scrape
//	tenure_observation_gaps_total      counter    times that changes may have been missed
//
// While the store is unreachable, the metrics still show the last known leader. To detect that, watch the members'
// tenure_renewal_age_seconds and tenure_session_remaining_seconds. If all members are dead, a newly opened store handle can show them as
// alive for one TTL after its first read.
//
// The number of series does not grow over time, because an election only has a tenure_leader_info series for its current leader. If your
// program's elections come and go, call [Metrics.Forget]. In a group of package shard, each member leads an election of its own. That
// election's label is "GROUP/members", without the member's ID.
//
// # Jobs, outages and shards
//
// [Jobs], [Outages] and [Shards] report on a whole store at each scrape, and need no member. "tenure ui" serves them.
//
//	registry.MustRegister(promtrace.Jobs(st), promtrace.Outages(st), promtrace.Shards(st))
//
// The jobs of package once, with a "job_name" label. Retired jobs have no series, and a series is absent if its value is unknown:
//
//	tenure_job_info                            gauge  1, with the labels schedule and zone
//	tenure_job_source_info                     gauge  1, with the labels crontab, file and line
//	tenure_job_label_info                      gauge  1, with once.Source.Label as label; absent without one
//	tenure_job_replicas                        gauge  live replicas; this and the next three exist only for a scheduler's jobs
//	tenure_job_unattended                      gauge  1 if the job has had no replica for longer than a restart takes
//	tenure_job_replicas_differ                 gauge  1 while the replicas have different versions of the job
//	tenure_job_diverged                        gauge  1 if they have differed for more than an hour
//	tenure_job_failed                          gauge  1 if the last finished run failed or was lost
//	tenure_job_late                            gauge  1 if a scheduled time has passed without a run
//	tenure_job_outstanding_times               gauge  once.Job.Owed; this and the next exist only for jobs that run in order
//	tenure_job_blocked                         gauge  1 if the job runs nothing until an operator repeats or skips a time
//	tenure_job_unblock_info                    gauge  1, with the commands for that as labels again and skip; absent unless blocked
//	tenure_job_running                         gauge  1 while the job runs
//	tenure_job_retrying                        gauge  1 while a retry is pending or running
//	tenure_job_paused                          gauge  1 while the job is paused
//	tenure_job_wait_seconds                    gauge  how much longer runs must wait after a failover or data loss, by cause
//	tenure_job_next_run_timestamp_seconds      gauge  the next scheduled time
//	tenure_job_last_success_timestamp_seconds  gauge  when the last successful run ended
//	tenure_job_last_missed_timestamp_seconds   gauge  the latest scheduled time without a run; absent while paused
//	tenure_job_last_missed_in_pause            gauge  1 if that time was missed because of a pause
//	tenure_job_last_run_timestamp_seconds      gauge  when the last run began
//	tenure_job_last_run_state                  gauge  1 or 0, by state: running, done, failed or lost
//	tenure_job_last_run_duration_seconds       gauge  how long the last run took, or has taken so far
//	tenure_job_last_run_tries                  gauge  number of tries for the last run's scheduled time
//	tenure_job_last_run_exit_code              gauge  the last run's exit code; 0 after a success
//
// The groups of package shard, with a "group" label. At most 20 shards per group have their own series: the stuck ones, and those that have
// been failing longest.
//
//	tenure_group_shards                        gauge  number of shards or slots
//	tenure_group_free_shards                   gauge  shards without a holder
//	tenure_group_unserved_shards               gauge  free shards that need a holder; 0 if the group is paused or its members
//	                                                  exited cleanly; for slots, at most the number of waiting members
//	tenure_group_working_shards                gauge  shards with a holder that are neither failing nor stuck
//	tenure_group_failing_shards                gauge  shards whose work has failed, and has not run stably since
//	tenure_group_stuck_shards                  gauge  shards whose work is still running past its stop time
//	tenure_group_members                       gauge  number of members
//	tenure_group_paused                        gauge  1 while the group is paused
//	tenure_group_wait_seconds                  gauge  how much longer shard moves must wait after a failover or data loss, by cause
//	tenure_group_member_shards                 gauge  shards held, by member; the series ends when the member leaves
//	tenure_shard_trouble_timestamp_seconds     gauge  when a shard's problem began, by shard and state: failing or stuck
//	tenure_shard_last_exit_code                gauge  exit code of a failing shard's command, by shard
//
// The store:
//
//	tenure_election_outage                     gauge  1, by election, if it has lost all its members; stays until
//	                                                  a member joins or its history is cleared
//	tenure_election_failing                    gauge  1, by election, after three failed terms in a row; stays until a term
//	                                                  runs stably or ends cleanly
//	tenure_election_standbys                   gauge  the waiting candidates, by election; absent without a leader, and for
//	                                                  jobs and groups
//	tenure_paused_timestamp_seconds            gauge  when a pause began, by election (or job, or group); absent if the pause
//	                                                  marks a move to another store
//	tenure_unstopped_work                      gauge  1, by election (or shard, or job) and member, while the member fails to
//	                                                  stop that work; "tenure run" and "tenure cron" also serve their own
//	tenure_store_wait_seconds                  gauge  the longest that any election may still have to wait, by cause
//	tenure_store_readable                      gauge  by records: jobs, elections or groups; 0 if the store did not
//	                                                  answer within 4 s, or has a corrupt record
//
// # Prometheus
//
// Copy two files from this package's directory: [prometheus.yml] scrapes two members and "tenure ui", and [tenure-rules.yml] defines the
// alerts.
//
// [prometheus.yml]: https://github.com/tenure-go/tenure/blob/main/promtrace/prometheus.yml
// [tenure-rules.yml]: https://github.com/tenure-go/tenure/blob/main/promtrace/tenure-rules.yml
package promtrace
