# Alerts for Tenure. Copy this file, and name it under rule_files, as prometheus.yml does.
groups:
  - name: tenure
    rules:
      - alert: NobodyLeads
        # More than half of the last two minutes, by the lowest count of any member.
        # A pause in those minutes excuses it. Only "tenure ui" reports pauses.
        expr: >
          min by (election) (rate(tenure_leaderless_seconds_total[2m])) > 0.5
          unless on (election) max_over_time(tenure_paused_timestamp_seconds[2m])
        annotations:
          summary: "{{ $labels.election }} has no leader"
      - alert: SessionLost
        expr: tenure_session_remaining_seconds == 0
        for: 1m
        annotations:
          summary: "{{ $labels.member }} has no session"
      - alert: LeaderWithoutStore
        # The leader still works, until tenure_session_remaining_seconds is 0.
        # A store that is away for its readers too may just be restarting, so StoreUnreadable reports that later.
        expr: >
          tenure_is_leader == 1 and ignoring (election) tenure_renewal_age_seconds > 3 * tenure_session_heartbeat_seconds
          unless on (job) max by (job) (tenure_store_readable) == 0
        for: 1m
        annotations:
          summary: "{{ $labels.member }} leads {{ $labels.election }} without its store"
      - alert: LeaderWithoutDeputy
        # Only while a second member with peers is scraped, so a lone member never fires.
        expr: >
          tenure_is_leader == 1 and ignoring (election) tenure_has_deputy == 0
          and on (election) count by (election) (tenure_is_leader and ignoring (election) tenure_has_deputy) > 1
        for: 5m
        annotations:
          summary: "{{ $labels.member }} leads {{ $labels.election }} without a deputy"
      - alert: ElectionHasNoMembers
        expr: max by (election) (tenure_election_outage) == 1
        for: 1m
        annotations:
          summary: "{{ $labels.election }} has lost all its members"
      - alert: ElectionFailing
        # A short series of failures is forgotten before this fires.
        # The second part keeps the alert while its reader is down or cannot read the store, as in a restart. ShardFailing, JobFailed and JobBlocked have one too.
        expr: >
          max by (election) (tenure_election_failing) == 1
          or max by (election) (max_over_time(tenure_election_failing[5m]) unless on (instance) tenure_store_readable{records="elections"} == 1)
          and on (election) ALERTS{alertname="ElectionFailing",alertstate="firing"}
        for: 5m
        annotations:
          # The command quotes the name for a shell.
          summary: >-
            the work of {{ $labels.election }} fails in every term; run tenure history
            {{ if match "^-" $labels.election }}-- {{ end }}{{ if match "^[\\w./:@+-]+$" $labels.election }}{{ $labels.election }}{{ else -}}
            '{{ reReplaceAll "'" "'\\''" $labels.election }}'{{ end }}
      - alert: MemberNotScraped
        # Also for "tenure ui" and servers. If the names of your scrape jobs do not begin with "tenure", put them here.
        # A member that restarts, or a pod that ends, is back or gone before this fires.
        expr: up{job=~"tenure.*"} == 0
        for: 5m
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
      - alert: WorkNotStopped
        # Scrape the members too: one that is cut off from the store cannot tell "tenure ui".
        expr: max by (election, member) (tenure_unstopped_work) == 1
        for: 1m
        annotations:
          summary: "{{ $labels.member }} cannot stop the work of {{ $labels.election }}"
      - alert: ShardsWithoutHolder
        # A shard that moves has no holder for a moment. For a group that must never stop,
        # not even cleanly, use tenure_group_free_shards.
        expr: max by (group) (tenure_group_unserved_shards) > 0
        for: 1m
        annotations:
          summary: "{{ $labels.group }} has {{ $value }} shards without a holder"
      - alert: ShardFailing
        # A single failure is forgotten before this fires.
        expr: >
          min by (group, shard) (tenure_shard_trouble_timestamp_seconds{state="failing"})
          or min by (group, shard) (max_over_time(tenure_shard_trouble_timestamp_seconds{state="failing"}[5m])
          unless on (instance) tenure_store_readable{records="groups"} == 1)
          and on (group, shard) ALERTS{alertname="ShardFailing",alertstate="firing"}
        for: 5m
        annotations:
          summary: "{{ $labels.group }}/{{ $labels.shard }} has failed since {{ $value | humanizeTimestamp }}"
      - alert: ShardStuck
        expr: min by (group, shard) (tenure_shard_trouble_timestamp_seconds{state="stuck"})
        for: 1m
        annotations:
          summary: "{{ $labels.group }}/{{ $labels.shard }} has been stuck since {{ $value | humanizeTimestamp }}"
      - alert: JobFailed
        # Several processes may report one job. If they read different stores, add a label to "by".
        # A run that is lost with its host counts as failed for the moment until another host repeats it.
        expr: >
          max by (job_name) (tenure_job_failed) == 1
          or max by (job_name) (max_over_time(tenure_job_failed[5m]) unless on (instance) tenure_store_readable{records="jobs"} == 1)
          and on (job_name) ALERTS{alertname="JobFailed",alertstate="firing"} unless on (job_name) tenure_job_failed
        for: 30s
        annotations:
          summary: >-
            {{ $labels.job_name }} has failed
            {{- with printf "tenure_job_label_info{job_name=%q}" $labels.job_name | query }} ({{ first . | label "label" }}){{ end }}
      - alert: JobBlocked
        # Only for jobs that run in order. The commands are looked up, so that a change in them does not start a new alert.
        expr: >
          max by (job_name) (tenure_job_blocked) == 1
          or max by (job_name) (max_over_time(tenure_job_blocked[5m]) unless on (instance) tenure_store_readable{records="jobs"} == 1)
          and on (job_name) ALERTS{alertname="JobBlocked",alertstate="firing"} unless on (job_name) tenure_job_blocked
        for: 1m
        annotations:
          summary: >-
            {{ $labels.job_name }} is blocked
            {{- with printf "tenure_job_label_info{job_name=%q}" $labels.job_name | query }} ({{ first . | label "label" }}){{ end }}
            {{- with printf "tenure_job_unblock_info{job_name=%q}" $labels.job_name | query }};
            {{ with first . | label "again" }}repeat its run with `{{ . }}`{{ else }}raise its limit{{ end }},
            or give up with `{{ first . | label "skip" }}`{{ end }}
      - alert: JobHasNotRun
        expr: max by (job_name) (tenure_job_late) == 1
        for: 1m
        annotations:
          summary: >-
            {{ $labels.job_name }} has not run at its scheduled time
            {{- with printf "tenure_job_label_info{job_name=%q}" $labels.job_name | query }} ({{ first . | label "label" }}){{ end }}
      - alert: JobMissedATime
        # It also fires if the job has run again since, and ends after an hour.
        # A time that fell into a pause does not count. That cause is stored some seconds after the pause.
        expr: >
          time() - max by (job_name) (tenure_job_last_missed_timestamp_seconds) < 3600
          unless on (job_name) tenure_job_last_missed_in_pause == 1
        for: 1m
        annotations:
          summary: >-
            {{ $labels.job_name }} has missed a scheduled time
            {{- with printf "tenure_job_label_info{job_name=%q}" $labels.job_name | query }} ({{ first . | label "label" }}){{ end }}
      - alert: JobHasNoReplica
        expr: max by (job_name) (tenure_job_unattended) == 1
        for: 1m
        annotations:
          summary: >-
            {{ $labels.job_name }} has no live replica
            {{- with printf "tenure_job_label_info{job_name=%q}" $labels.job_name | query }} ({{ first . | label "label" }}){{ end }}
      - alert: JobReplicasDiverged
        expr: max by (job_name) (tenure_job_diverged) == 1
        for: 1m
        annotations:
          summary: >-
            {{ $labels.job_name }} differs between its replicas
            {{- with printf "tenure_job_label_info{job_name=%q}" $labels.job_name | query }} ({{ first . | label "label" }}){{ end }}
      - alert: JobsUnknown
        # No process reads the jobs, so the six alerts above cannot fire. Leave it out if you have no jobs.
        expr: absent(tenure_store_readable{records="jobs"})
        for: 5m
        annotations:
          summary: "no process reports the jobs"
      - alert: CrontabRefused
        # Only "tenure cron --listen" has this metric, so scrape each replica.
        expr: min by (instance) (tenure_cron_last_reload_successful) == 0
        for: 2m
        annotations:
          summary: "{{ $labels.instance }} has refused its crontab, and runs the earlier jobs"
      - alert: StoreUnreadable
        # The longest recommended TTL covers an outage of about two minutes.
        expr: min by (instance) (tenure_store_readable) == 0
        for: 3m
        annotations:
          summary: "{{ $labels.instance }} cannot read the store"
      # The rest is for "tenure serve --listen". Scrape each server.
      - alert: ServerLost
        expr: min by (peer) (tenure_server_reaches_peer) == 0
        for: 2m
        annotations:
          summary: "server {{ $labels.peer }} does not answer; run tenure servers"
      - alert: ServersWithoutMajority
        # The second part covers the hour after the last server has died.
        expr: >
          max by (job) (tenure_server_has_majority) == 0
          or max by (job) (max_over_time(tenure_server_has_majority[1h])) * 0 unless max by (job) (tenure_server_has_majority)
        for: 1m
        annotations:
          summary: "the servers of {{ $labels.job }} have no majority, so elections wait"
      - alert: ServerDataDiffer
        expr: max by (job) (tenure_server_data_differ) == 1
        annotations:
          summary: "the servers of {{ $labels.job }} have different data; run tenure servers"
      - alert: ServerDatabaseFull
        expr: tenure_server_database_bytes / tenure_server_quota_bytes > 0.8
        for: 5m
        annotations:
          summary: "the database of server {{ $labels.server }} is nearly full"
      - alert: ServerCertificateExpires
        # Choose a shorter time if your certificates last less than 90 days.
        expr: tenure_server_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        annotations:
          summary: "a certificate of server {{ $labels.server }} expires within 21 days"
