# Alerts that do not suit every installation. Copy this file, adapt it, and add it to rule_files. Both alerts need "tenure ui".
groups:
  - name: tenure-optional
    rules:
      - alert: ElectionHasNoStandby
        # Leave out the elections that have one member on purpose: tenure_election_standbys{election!~"migrate|report"}.
        # Choose a time that is longer than the reboot of a host.
        expr: max by (election) (tenure_election_standbys) == 0 unless on (election) tenure_paused_timestamp_seconds
        for: 10m
        annotations:
          summary: "no member can take over {{ $labels.election }}"
      - alert: PauseForgotten
        # For elections, jobs and groups. Choose a limit, in seconds, that is longer than your planned pauses.
        expr: time() - min by (election) (tenure_paused_timestamp_seconds) > 4 * 3600
        annotations:
          summary: "{{ $labels.election }} has been paused for {{ $value | humanizeDuration }}"
