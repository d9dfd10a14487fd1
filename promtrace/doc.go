// Package promtrace exports metrics of a member, of elections, of jobs and of shards to Prometheus.
//
//	id := tenure.NewID()
//	metrics, err := promtrace.New(registry, id, promtrace.Options{})
//	m, err := tenure.Join(ctx, st, tenure.Options{ID: id, Trace: metrics.Trace()})
//	go metrics.Observe("billing", tenure.NewView(st, "billing").Observe(ctx))
//
// [Metrics.Trace] is the trace of a member, and fills the first two tables. [Metrics.Observe]
// follows the leader of an election, with or without a member, and fills the third. There is no
// global registry. Several members may share a registry, because each series has the label member.
//
// The session of the member:
//
//	tenure_renewal_duration_seconds    histogram  from before a renewal was sent until its answer; result is
//	                                              success, timeout or error
//	tenure_renewal_interval_seconds    histogram  between two renewals that were answered
//	tenure_renewal_lateness_seconds    histogram  how late a renewal was sent; if this is not close to zero, the
//	                                              process was stopped or starved
//	tenure_session_remaining_seconds   gauge      how long the session can still be relied on, as of the scrape; 0 without one
//	tenure_session_ttl_seconds         gauge      as the store has granted it
//	tenure_session_heartbeat_seconds   gauge      the time between two renewals
//	tenure_renewal_age_seconds         gauge      since the last renewal that was answered, while the session lasts
//	tenure_has_deputy                  gauge      1 while the session has a deputy; absent without peers
//	tenure_sessions_started_total      counter
//	tenure_sessions_lost_total         counter    by reason
//	tenure_request_failures_total      counter    requests that are tried again, by request
//
// The elections in which the member takes part, each with the label election:
//
//	tenure_is_leader                   gauge      1 while the member leads, as of the scrape
//	tenure_priority                    gauge      with SetPriority
//	tenure_term_remaining_seconds      gauge      up to Term.Until, as of the scrape, with TrackTerm
//	tenure_terms_total                 counter    terms begun
//	tenure_terms_ended_total           counter    by reason: resigned, closed, stopped, session_expired, unproven,
//	                                              dispossessed, deposed, transferred, preempted, drained, ineligible,
//	                                              unhealthy, condition_failed or other
//	tenure_term_warnings_total         counter    terms that were about to end without a renewal
//	tenure_term_failures_total         counter    functions and commands that failed, and are started again
//	tenure_term_overruns_total         counter    functions that ran on after their stop time
//	tenure_stand_backs_total           counter    times that the member stood back because it flaps
//	tenure_wait_seconds                gauge      the rest of its wait, by cause: failover or loss; absent without a wait,
//	                                              and with an empty election if all its work waits
//
// The observed elections, each with the label election:
//
//	tenure_leader_info                 gauge      1, with the labels leader and endpoint; absent without a leader
//	tenure_token                       gauge      of the present leader, or the last; exact up to 2^53
//	tenure_transitions_total           counter    new leaders since the observation began
//	tenure_leaderless_seconds_total    counter    time without a known leader, up to the scrape
//	tenure_observation_gaps_total      counter    times that changes may have been missed
//
// While the store does not answer, the last known leader is still shown. To notice that, watch
// tenure_renewal_age_seconds and tenure_session_remaining_seconds of the members.
// If all members are dead, a new handle on the store can show them for one TTL after its first read.
//
// The number of series does not grow with time: an election has one tenure_leader_info, that of
// the present leader. If the elections of your program come and go, call [Metrics.Forget]. In a group of package
// shard, each member leads an election of its own. Its label is "GROUP/members", without the member's ID.
//
// # Jobs, outages and shards
//
// [Jobs], [Outages] and [Shards] read a whole store at each scrape, and need no member. "tenure ui" serves them.
//
//	registry.MustRegister(promtrace.Jobs(st), promtrace.Outages(st), promtrace.Shards(st))
//
// The jobs of package once, each with the label job_name. A retired job has no series, and neither has an unknown value:
//
//	tenure_job_info                            gauge  1, with the labels schedule and zone
//	tenure_job_source_info                     gauge  1, with the labels crontab, file and line
//	tenure_job_label_info                      gauge  1, with once.Source.Label as label; absent without one
//	tenure_job_replicas                        gauge  live replicas; only for the jobs of a scheduler, like the next three
//	tenure_job_unattended                      gauge  1 if the job has had no replica for longer than a restart takes
//	tenure_job_replicas_differ                 gauge  1 while the replicas have different versions of the job
//	tenure_job_diverged                        gauge  1 if they have differed for more than an hour
//	tenure_job_failed                          gauge  1 if the last run that has ended failed or was lost
//	tenure_job_late                            gauge  1 if a scheduled time has passed without a run
//	tenure_job_running                         gauge  1 while the job runs
//	tenure_job_retrying                        gauge  1 while another try for one time waits or runs
//	tenure_job_paused                          gauge  1 while the job is paused
//	tenure_job_wait_seconds                    gauge  by cause, while its runs wait after a failover or a loss of data
//	tenure_job_next_run_timestamp_seconds      gauge
//	tenure_job_last_success_timestamp_seconds  gauge
//	tenure_job_last_missed_timestamp_seconds   gauge  the latest scheduled time without a run; absent in a pause
//	tenure_job_last_missed_in_pause            gauge  1 if a pause has caused that missed time
//	tenure_job_last_run_timestamp_seconds      gauge  when the last run began
//	tenure_job_last_run_state                  gauge  1 or 0, by state: running, done, failed or lost
//	tenure_job_last_run_duration_seconds       gauge  so far, while the job runs
//	tenure_job_last_run_tries                  gauge  for its scheduled time
//	tenure_job_last_run_exit_code              gauge  0 after a success
//
// The groups of package shard, each with the label group. At most 20 shards of a group have series of their own: the stuck
// ones, and those that have failed longest.
//
//	tenure_group_shards                        gauge  all shards or slots
//	tenure_group_free_shards                   gauge  those without a holder
//	tenure_group_unserved_shards               gauge  the free ones that need a holder: none if the group is paused or its
//	                                                  members ended cleanly, and only as many slots as members wait
//	tenure_group_working_shards                gauge  those with a holder that are neither failing nor stuck
//	tenure_group_failing_shards                gauge  their work has failed, and has not lasted since
//	tenure_group_stuck_shards                  gauge  their work goes on after its stop time
//	tenure_group_members                       gauge
//	tenure_group_paused                        gauge  1 while the group is paused
//	tenure_group_wait_seconds                  gauge  by cause, while moves wait after a failover or a loss of data
//	tenure_group_member_shards                 gauge  by member; the series ends when the member leaves
//	tenure_shard_trouble_timestamp_seconds     gauge  since when, by shard and state: failing or stuck
//	tenure_shard_last_exit_code                gauge  by shard, while its command fails
//
// The store:
//
//	tenure_election_outage                     gauge  1, by election, if it has lost all its members; stays until
//	                                                  a member joins or its history is cleared
//	tenure_election_failing                    gauge  1, by election, after three failed terms in a row; stays until a term
//	                                                  lasts or ends cleanly
//	tenure_election_standbys                   gauge  the waiting candidates, by election; absent without a leader, and for
//	                                                  jobs and groups
//	tenure_paused_timestamp_seconds            gauge  the start of a pause, by election (or job, or group); absent for a move
//	tenure_unstopped_work                      gauge  1, by election (or shard, or job) and member, while the member fails to
//	                                                  stop that work; "tenure run" and "tenure cron" also serve their own
//	tenure_store_wait_seconds                  gauge  by cause, the longest that any election may still wait
//	tenure_store_readable                      gauge  by records: jobs, elections or groups; 0 if the store did not
//	                                                  answer within 4 s, or has a corrupt record
//
// # Prometheus
//
// Copy two files from this package's folder: [prometheus.yml] scrapes two members and "tenure ui", and [tenure-rules.yml] has the alerts.
//
// [prometheus.yml]: https://github.com/tenure-go/tenure/blob/main/promtrace/prometheus.yml
// [tenure-rules.yml]: https://github.com/tenure-go/tenure/blob/main/promtrace/tenure-rules.yml
package promtrace
