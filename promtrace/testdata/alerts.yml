# For "promtool test rules", which TestDocumentedConfiguration runs.
rule_files: [../tenure-rules.yml, ../tenure-optional-rules.yml]
evaluation_interval: 1m
tests:
  - name: an election without a leader fires, but not in a pause or just after it
    interval: 1m
    input_series:
      - {series: 'tenure_leaderless_seconds_total{election="drained",member="a"}', values: 0+60x4 240x4}
      - {series: 'tenure_leaderless_seconds_total{election="paused",member="a"}', values: 0+60x4 290x4}
      - {series: 'tenure_leaderless_seconds_total{election="broken",member="a"}', values: 0+60x9}
      - {series: 'tenure_paused_timestamp_seconds{election="paused"}', values: 1x4 stale}
      - {series: 'tenure_paused_timestamp_seconds{election="broken"}', values: 1x4 stale}
    alert_rule_test:
      - alertname: NobodyLeads
        eval_time: 3m
        exp_alerts:
          - {exp_labels: {election: drained}, exp_annotations: {summary: drained has no leader}}
      - {alertname: NobodyLeads, eval_time: 5m}
      - alertname: NobodyLeads
        eval_time: 7m
        exp_alerts:
          - {exp_labels: {election: broken}, exp_annotations: {summary: broken has no leader}}
  - name: an election that keeps failing fires once, and a short series of failures does not
    interval: 1m
    input_series:
      - {series: 'tenure_election_failing{election="web",instance="a"}', values: 1x5 stale}
      - {series: 'tenure_election_failing{election="web",instance="b"}', values: 1x5 stale}
      - {series: 'tenure_election_failing{election="short",instance="a"}', values: _ 1x4 stale}
      - {series: 'tenure_store_readable{records="elections",instance="a"}', values: 1x6}
      - {series: 'tenure_store_readable{records="elections",instance="b"}', values: 1x6}
    alert_rule_test:
      - alertname: ElectionFailing
        eval_time: 5m
        exp_alerts:
          - {exp_labels: {election: web}, exp_annotations: {summary: the work of web fails in every term; run tenure history web}}
      - {alertname: ElectionFailing, eval_time: 6m}
  - name: a suggested command quotes the name
    interval: 1m
    input_series:
      - {series: 'tenure_election_failing{election="-it''s $(a)",instance="a"}', values: 1x6}
      - {series: 'tenure_store_readable{records="elections",instance="a"}', values: 1x6}
    alert_rule_test:
      - alertname: ElectionFailing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {election: "-it's $(a)"}
            exp_annotations:
              summary: the work of -it's $(a) fails in every term; run tenure history -- '-it'\''s $(a)'
  - name: the alerts of failing work outlast a restart of the store, and one of its reader
    interval: 1m
    input_series:
      - {series: 'tenure_election_failing{election="web"}', values: 1x5 stale _ 1}
      - {series: 'tenure_job_failed{job_name="backup"}', values: 1x5 stale _ 1}
      - {series: 'tenure_shard_trouble_timestamp_seconds{group="orders",shard="7",state="failing"}', values: 60x5 stale _ 60}
      - {series: 'tenure_store_readable{records="elections"}', values: 1x5 0 stale 1}
      - {series: 'tenure_store_readable{records="jobs"}', values: 1x5 0 stale 1}
      - {series: 'tenure_store_readable{records="groups"}', values: 1x5 0 stale 1}
      - {series: 'tenure_store_readable{records="elections",instance="another-store"}', values: 1x8}
    promql_expr_test:
      - expr: count(ALERTS{alertname=~"ElectionFailing|JobFailed|ShardFailing",alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: "{}", value: 3}]
  - name: a member that stays away fires; a restart, the pods of a rollout and other programs do not
    interval: 1m
    input_series:
      - {series: 'up{job="tenure",instance="dead"}', values: 0x5 1}
      - {series: 'up{job="tenure",instance="restarted"}', values: 1 1 0x3 1}
      - {series: 'up{job="tenure",instance="old-pod"}', values: 0 0 0 stale}
      - {series: 'up{job="tenure",instance="new-pod"}', values: _ _ 0x3 1}
      - {series: 'up{job="node",instance="other"}', values: 0x6}
    alert_rule_test:
      - alertname: MemberNotScraped
        eval_time: 5m
        exp_alerts:
          - {exp_labels: {job: tenure, instance: dead}, exp_annotations: {summary: Prometheus cannot scrape dead}}
      - {alertname: MemberNotScraped, eval_time: 6m}
  - name: a lost standby fires until it is back; a reboot and a pause do not
    interval: 1m
    input_series:
      - {series: 'tenure_election_standbys{election="web"}', values: 0x10 1}
      - {series: 'tenure_election_standbys{election="rebooted"}', values: 1 1 0x8 1}
      - {series: 'tenure_election_standbys{election="paused"}', values: 0x11}
      - {series: 'tenure_paused_timestamp_seconds{election="paused"}', values: 1x11}
    alert_rule_test:
      - alertname: ElectionHasNoStandby
        eval_time: 10m
        exp_alerts:
          - {exp_labels: {election: web}, exp_annotations: {summary: no member can take over web}}
      - {alertname: ElectionHasNoStandby, eval_time: 11m}
  - name: a pause fires after four hours, until it ends
    interval: 1m
    input_series:
      - {series: 'tenure_paused_timestamp_seconds{election="web"}', values: 0x241 stale}
    alert_rule_test:
      - {alertname: PauseForgotten, eval_time: 4h}
      - alertname: PauseForgotten
        eval_time: 4h1m
        exp_alerts:
          - {exp_labels: {election: web}, exp_annotations: {summary: web has been paused for 4h 1m 0s}}
      - {alertname: PauseForgotten, eval_time: 4h2m}
  - name: a restart of the store that the TTL covers does not fire
    interval: 1m
    input_series:
      - {series: 'tenure_is_leader{election="web",member="a",job="tenure"}', values: 1x3}
      - {series: 'tenure_session_heartbeat_seconds{member="a",job="tenure"}', values: 3x3}
      - {series: 'tenure_renewal_age_seconds{member="a",job="tenure"}', values: 2 62 122 1}
      - {series: 'tenure_store_readable{records="elections",instance="ui",job="tenure"}', values: 0 0 0 1}
    alert_rule_test:
      - {alertname: LeaderWithoutStore, eval_time: 2m}
      - {alertname: StoreUnreadable, eval_time: 2m}
  - name: a leader without its store fires until a renewal is answered, and a candidate does not
    interval: 1m
    input_series:
      - {series: 'tenure_is_leader{election="job",member="a"}', values: 1x3}
      - {series: 'tenure_is_leader{election="job",member="b"}', values: 0x3}
      - {series: 'tenure_session_heartbeat_seconds{member="a"}', values: 3x3}
      - {series: 'tenure_session_heartbeat_seconds{member="b"}', values: 3x3}
      - {series: 'tenure_renewal_age_seconds{member="a"}', values: 2 15 75 1}
      - {series: 'tenure_renewal_age_seconds{member="b"}', values: 2 15 75 1}
    alert_rule_test:
      - {alertname: LeaderWithoutStore, eval_time: 1m}
      - alertname: LeaderWithoutStore
        eval_time: 2m
        exp_alerts:
          - {exp_labels: {election: job, member: a}, exp_annotations: {summary: a leads job without its store}}
      - {alertname: LeaderWithoutStore, eval_time: 3m}
  - name: a leader without a deputy fires until it has one, unless no other member has peers
    interval: 1m
    input_series:
      - {series: 'tenure_is_leader{election="job",member="a"}', values: 1x7}
      - {series: 'tenure_is_leader{election="job",member="b"}', values: 0x7}
      - {series: 'tenure_is_leader{election="lone",member="c"}', values: 1x7}
      - {series: 'tenure_is_leader{election="mixed",member="d"}', values: 1x7}
      - {series: 'tenure_is_leader{election="mixed",member="e"}', values: 0x7}
      - {series: 'tenure_has_deputy{member="a"}', values: 0x6 1}
      - {series: 'tenure_has_deputy{member="b"}', values: 0x7}
      - {series: 'tenure_has_deputy{member="c"}', values: 0x7}
      - {series: 'tenure_has_deputy{member="d"}', values: 0x7}
    alert_rule_test:
      - {alertname: LeaderWithoutDeputy, eval_time: 4m}
      - alertname: LeaderWithoutDeputy
        eval_time: 6m
        exp_alerts:
          - {exp_labels: {election: job, member: a}, exp_annotations: {summary: a leads job without a deputy}}
      - {alertname: LeaderWithoutDeputy, eval_time: 7m}
  - name: a failed job fires once, although two processes report it, until it succeeds; a lost run that is repeated does not
    interval: 1m
    input_series:
      - {series: 'tenure_job_failed{job_name="backup",instance="a"}', values: 0 1 1 1 0}
      - {series: 'tenure_job_failed{job_name="backup",instance="b"}', values: 0 1 1 1 0}
      - {series: 'tenure_job_failed{job_name="repeated",instance="a"}', values: 0 0 1 0 0}
    alert_rule_test:
      - {alertname: JobFailed, eval_time: 1m}
      - alertname: JobFailed
        eval_time: 2m
        exp_alerts:
          - {exp_labels: {job_name: backup}, exp_annotations: {summary: backup has failed}}
      - {alertname: JobFailed, eval_time: 4m}
  - name: the alerts of a job have its label
    interval: 1m
    input_series:
      - {series: 'tenure_job_label_info{job_name="shop/manage.py-1",label="manage.py clearsessions"}', values: 1x2}
      - {series: 'tenure_job_label_info{job_name="shop/manage.py-2",label="manage.py send_invoices",instance="a"}', values: 1x2}
      - {series: 'tenure_job_label_info{job_name="shop/manage.py-2",label="manage.py send_invoices",instance="b"}', values: 1x2}
      - {series: 'tenure_job_failed{job_name="shop/manage.py-2"}', values: 1x2}
      - {series: 'tenure_job_late{job_name="shop/manage.py-2"}', values: 1x2}
      - {series: 'tenure_job_last_missed_timestamp_seconds{job_name="shop/manage.py-2"}', values: 0x2}
    alert_rule_test:
      - alertname: JobFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job_name: shop/manage.py-2}
            exp_annotations: {summary: shop/manage.py-2 has failed (manage.py send_invoices)}
      - alertname: JobHasNotRun
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job_name: shop/manage.py-2}
            exp_annotations: {summary: shop/manage.py-2 has not run at its scheduled time (manage.py send_invoices)}
      - alertname: JobMissedATime
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job_name: shop/manage.py-2}
            exp_annotations: {summary: shop/manage.py-2 has missed a scheduled time (manage.py send_invoices)}
  - name: a blocked job fires with its commands until it is unblocked
    interval: 1m
    input_series:
      - {series: 'tenure_job_blocked{job_name="invoices",instance="a"}', values: 0 1 1 1 0}
      - {series: 'tenure_job_blocked{job_name="invoices",instance="b"}', values: 0 1 1 1 0}
      - {series: 'tenure_job_unblock_info{job_name="invoices",again="tenure AGAIN",skip="tenure SKIP"}', values: _ 1 1 1 stale}
      - {series: 'tenure_job_blocked{job_name="over",instance="a"}', values: 0 1 1 1 0}
      - {series: 'tenure_job_label_info{job_name="over",label="rake bill"}', values: 1x4}
      - {series: 'tenure_job_unblock_info{job_name="over",skip="tenure SKIP"}', values: _ 1 1 1 stale}
    alert_rule_test:
      - {alertname: JobBlocked, eval_time: 1m}
      - alertname: JobBlocked
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job_name: invoices}
            exp_annotations: {summary: "invoices is blocked; repeat its run with `tenure AGAIN`, or give up with `tenure SKIP`"}
          - exp_labels: {job_name: over}
            exp_annotations: {summary: "over is blocked (rake bill); raise its limit, or give up with `tenure SKIP`"}
      - {alertname: JobBlocked, eval_time: 4m}
  - name: a blocked job keeps firing while its reader restarts
    interval: 1m
    input_series:
      - {series: 'tenure_job_blocked{job_name="invoices",instance="a"}', values: 1 1 1 stale _ 0}
      - {series: 'tenure_store_readable{records="jobs",instance="a"}', values: 1 1 1 stale _ 1}
    alert_rule_test:
      - alertname: JobBlocked
        eval_time: 4m
        exp_alerts:
          - {exp_labels: {job_name: invoices}, exp_annotations: {summary: invoices is blocked}}
      - {alertname: JobBlocked, eval_time: 5m}
  - name: a job that stays late fires
    interval: 1m
    input_series:
      - {series: 'tenure_job_late{job_name="backup",instance="a"}', values: 0 1 1 1 0}
      - {series: 'tenure_job_late{job_name="report",instance="a"}', values: 0 0 1 0 0}
    alert_rule_test:
      - alertname: JobHasNotRun
        eval_time: 2m
        exp_alerts:
          - {exp_labels: {job_name: backup}, exp_annotations: {summary: backup has not run at its scheduled time}}
      - {alertname: JobHasNotRun, eval_time: 4m}
  - name: a job that stays unattended fires
    interval: 1m
    input_series:
      - {series: 'tenure_job_unattended{job_name="backup"}', values: 0 1 1 0}
    alert_rule_test:
      - {alertname: JobHasNoReplica, eval_time: 1m}
      - alertname: JobHasNoReplica
        eval_time: 2m
        exp_alerts:
          - {exp_labels: {job_name: backup}, exp_annotations: {summary: backup has no live replica}}
  - name: a job that stays diverged fires
    interval: 1m
    input_series:
      - {series: 'tenure_job_diverged{job_name="backup"}', values: 0 1 1 0}
    alert_rule_test:
      - {alertname: JobReplicasDiverged, eval_time: 1m}
      - alertname: JobReplicasDiverged
        eval_time: 2m
        exp_alerts:
          - {exp_labels: {job_name: backup}, exp_annotations: {summary: backup differs between its replicas}}
  - name: a missed time fires for an hour, unless it fell into a pause
    interval: 1m
    input_series:
      - {series: 'tenure_job_last_missed_timestamp_seconds{job_name="backup",instance="a"}', values: _ _ 60+0x70}
      - {series: 'tenure_job_last_missed_timestamp_seconds{job_name="paused",instance="a"}', values: _ _ 60+0x70}
      - {series: 'tenure_job_last_missed_in_pause{job_name="paused",instance="a"}', values: _ _ 0 1x69}
    alert_rule_test:
      - {alertname: JobMissedATime, eval_time: 2m}
      - alertname: JobMissedATime
        eval_time: 3m
        exp_alerts:
          - {exp_labels: {job_name: backup}, exp_annotations: {summary: backup has missed a scheduled time}}
      - {alertname: JobMissedATime, eval_time: 62m}
  - name: an outage fires until it is cleared, and one of a moment does not
    interval: 1m
    input_series:
      - {series: 'tenure_election_outage{election="payments",instance="a"}', values: _ 1 1 1 stale}
      - {series: 'tenure_election_outage{election="stopped",instance="a"}', values: _ _ 1 stale}
    alert_rule_test:
      - alertname: ElectionHasNoMembers
        eval_time: 2m
        exp_alerts:
          - {exp_labels: {election: payments}, exp_annotations: {summary: payments has lost all its members}}
      - {alertname: ElectionHasNoMembers, eval_time: 4m}
  - name: shards that stay without a holder fire once; a move and free slots do not
    interval: 1m
    input_series:
      - {series: 'tenure_group_unserved_shards{group="orders",instance="a"}', values: 0 16 16 16 0}
      - {series: 'tenure_group_unserved_shards{group="orders",instance="b"}', values: 0 16 16 16 0}
      - {series: 'tenure_group_unserved_shards{group="moving",instance="a"}', values: 0 0 3 0 0}
      - {series: 'tenure_group_unserved_shards{group="slots",instance="a"}', values: 0x4}
      - {series: 'tenure_group_free_shards{group="slots",instance="a"}', values: 2x4}
    alert_rule_test:
      - {alertname: ShardsWithoutHolder, eval_time: 1m}
      - alertname: ShardsWithoutHolder
        eval_time: 2m
        exp_alerts:
          - {exp_labels: {group: orders}, exp_annotations: {summary: orders has 16 shards without a holder}}
      - {alertname: ShardsWithoutHolder, eval_time: 4m}
  - name: a shard that keeps failing or stays stuck fires once; a single failure does not
    interval: 1m
    input_series:
      - {series: 'tenure_shard_trouble_timestamp_seconds{group="orders",shard="7",state="failing",instance="a"}', values: 60x6 stale}
      - {series: 'tenure_shard_trouble_timestamp_seconds{group="orders",shard="7",state="failing",instance="b"}', values: 60x6 stale}
      - {series: 'tenure_shard_trouble_timestamp_seconds{group="orders",shard="8",state="failing",instance="a"}', values: _ _ _ _ 240 240 stale}
      - {series: 'tenure_shard_trouble_timestamp_seconds{group="orders",shard="3",state="stuck",instance="a"}', values: 0x6 stale}
      - {series: 'tenure_store_readable{records="groups",instance="a"}', values: 1x7}
      - {series: 'tenure_store_readable{records="groups",instance="b"}', values: 1x7}
    alert_rule_test:
      - alertname: ShardFailing
        eval_time: 5m
        exp_alerts:
          - {exp_labels: {group: orders, shard: "7"}, exp_annotations: {summary: "orders/7 has failed since 1970-01-01 00:01:00 +0000 UTC"}}
      - alertname: ShardStuck
        eval_time: 1m
        exp_alerts:
          - {exp_labels: {group: orders, shard: "3"}, exp_annotations: {summary: "orders/3 has been stuck since 1970-01-01 00:00:00 +0000 UTC"}}
      - {alertname: ShardFailing, eval_time: 7m}
      - {alertname: ShardStuck, eval_time: 7m}
  - name: a store that cannot be read fires, and so does a reader that is gone
    interval: 1m
    input_series:
      - {series: 'tenure_store_readable{records="jobs",instance="a"}', values: 0 0 0 0 stale}
      - {series: 'tenure_store_readable{records="elections",instance="a"}', values: 1 1 1 1 stale}
    alert_rule_test:
      - {alertname: StoreUnreadable, eval_time: 2m}
      - alertname: StoreUnreadable
        eval_time: 3m
        exp_alerts:
          - {exp_labels: {instance: a}, exp_annotations: {summary: a cannot read the store}}
      - {alertname: JobsUnknown, eval_time: 8m}
      - alertname: JobsUnknown
        eval_time: 9m
        exp_alerts:
          - {exp_labels: {records: jobs}, exp_annotations: {summary: no process reports the jobs}}
  - name: a refused crontab fires until a reload succeeds
    interval: 1m
    input_series:
      - {series: 'tenure_cron_last_reload_successful{instance="a"}', values: 1 0 0 0 1}
      - {series: 'tenure_cron_last_reload_successful{instance="b"}', values: 1 1 0 1 1}
    alert_rule_test:
      - alertname: CrontabRefused
        eval_time: 3m
        exp_alerts:
          - {exp_labels: {instance: a}, exp_annotations: {summary: "a has refused its crontab, and runs the earlier jobs"}}
      - {alertname: CrontabRefused, eval_time: 4m}
  - name: unstopped work fires once, until it has stopped
    interval: 1m
    input_series:
      - {series: 'tenure_unstopped_work{election="app",member="a",instance="a"}', values: 1 1 stale}
      - {series: 'tenure_unstopped_work{election="app",member="a",instance="ui"}', values: 1 1 stale}
    alert_rule_test:
      - {alertname: WorkNotStopped, eval_time: 0m}
      - alertname: WorkNotStopped
        eval_time: 1m
        exp_alerts:
          - {exp_labels: {election: app, member: a}, exp_annotations: {summary: a cannot stop the work of app}}
      - {alertname: WorkNotStopped, eval_time: 2m}
  - name: one server dies, then the second, then the last, and all return
    interval: 1m
    input_series:
      - {series: 'tenure_server_reaches_peer{server="a",peer="c",job="store"}', values: 1 0x7 stale _x3 1}
      - {series: 'tenure_server_reaches_peer{server="b",peer="c",job="store"}', values: 1 0x3 stale _x7 1}
      - {series: 'tenure_server_has_majority{server="a",job="store"}', values: 1x4 0x3 stale _x3 1}
      - {series: 'tenure_server_has_majority{server="b",job="store"}', values: 1x4 stale _x7 1}
    alert_rule_test:
      - {alertname: ServerLost, eval_time: 2m}
      - alertname: ServerLost
        eval_time: 3m
        exp_alerts:
          - {exp_labels: {peer: c}, exp_annotations: {summary: server c does not answer; run tenure servers}}
      - {alertname: ServersWithoutMajority, eval_time: 4m}
      - alertname: ServersWithoutMajority
        eval_time: 6m
        exp_alerts: &noMajority
          - {exp_labels: {job: store}, exp_annotations: {summary: "the servers of store have no majority, so elections wait"}}
      - {alertname: ServersWithoutMajority, eval_time: 12m, exp_alerts: *noMajority}
      - {alertname: ServersWithoutMajority, eval_time: 13m}
      - {alertname: ServerLost, eval_time: 13m}
  - name: the data of two servers differ until a restore
    interval: 1m
    input_series:
      - {series: 'tenure_server_data_differ{server="a",peer="b",job="store"}', values: 0 0 0}
      - {series: 'tenure_server_data_differ{server="a",peer="c",job="store"}', values: 0 1 0}
    alert_rule_test:
      - {alertname: ServerDataDiffer, eval_time: 0m}
      - alertname: ServerDataDiffer
        eval_time: 1m
        exp_alerts:
          - {exp_labels: {job: store}, exp_annotations: {summary: the servers of store have different data; run tenure servers}}
      - {alertname: ServerDataDiffer, eval_time: 2m}
  - name: a database fills, and a certificate nears its end until it is renewed
    interval: 1m
    input_series:
      - {series: 'tenure_server_database_bytes{server="a"}', values: 79 81x6 50}
      - {series: 'tenure_server_quota_bytes{server="a"}', values: 100x8}
      - {series: 'tenure_server_certificate_expiry_timestamp_seconds{server="a"}', values: 1814490x2 9000000}
    alert_rule_test:
      - {alertname: ServerDatabaseFull, eval_time: 5m}
      - alertname: ServerDatabaseFull
        eval_time: 6m
        exp_alerts:
          - {exp_labels: {server: a}, exp_annotations: {summary: the database of server a is nearly full}}
      - {alertname: ServerDatabaseFull, eval_time: 8m}
      - {alertname: ServerCertificateExpires, eval_time: 1m}
      - alertname: ServerCertificateExpires
        eval_time: 2m
        exp_alerts:
          - {exp_labels: {server: a}, exp_annotations: {summary: a certificate of server a expires within 21 days}}
      - {alertname: ServerCertificateExpires, eval_time: 3m}
