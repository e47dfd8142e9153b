groups:
  # The following groups use the digest: the members' own metrics, as passed on by
  # the exporter. With --no-collector.digest these rules stay silent;
  # etcd-native.rules.yml has the same alerts for members that Prometheus scrapes
  # directly.
  - name: etcd-monitor-disk
    rules:
      # According to etcd's documentation, 10 ms is healthy. 0.1 s is the heartbeat
      # interval, 0.5 s half the election timeout. An idle member has too few
      # samples for a percentile. Only histogram_count() could count the samples of a
      # native histogram, and vmalert does not start with that function. Proposals are
      # counted instead, because they cause the syncs and commits.
      - record: etcd_monitor:wal_fsync_seconds:p99
        expr: >-
          (
            histogram_quantile(0.99, sum by (cluster, member, le) (rate(etcd_monitor_member_wal_fsync_duration_seconds_bucket[5m])))
            or histogram_quantile(0.99, sum by (cluster, member) (rate(etcd_monitor_member_wal_fsync_duration_seconds[5m])))
          )
          unless on (cluster, member) (
            max by (cluster, member) (rate(etcd_monitor_member_wal_fsync_duration_seconds_count[5m]))
            or max by (cluster, member) (rate(etcd_monitor_member_proposals_committed[5m]))
          ) < 0.1
      - record: etcd_monitor:backend_commit_seconds:p99
        expr: >-
          (
            histogram_quantile(0.99, sum by (cluster, member, le) (rate(etcd_monitor_member_backend_commit_duration_seconds_bucket[5m])))
            or histogram_quantile(0.99, sum by (cluster, member) (rate(etcd_monitor_member_backend_commit_duration_seconds[5m])))
          )
          unless on (cluster, member) (
            max by (cluster, member) (rate(etcd_monitor_member_backend_commit_duration_seconds_count[5m]))
            or max by (cluster, member) (rate(etcd_monitor_member_proposals_committed[5m]))
          ) < 0.1

      # etcd's buckets double from 1 ms, and interpolation would turn syncs of 65 ms into 127 ms. So
      # this is the highest of three lower bounds: the bottom of the percentile's bucket, the mean,
      # and the bound that the exporter reports. The last two count only if they lie in that bucket.
      - record: etcd_monitor:wal_fsync_seconds:p99_floor
        expr: >-
          max by (cluster, member) (
            0.001 * 2 ^ (ceil(log2(etcd_monitor:wal_fsync_seconds:p99 / 0.001)) - 1)
            or label_replace(
              sum by (cluster, member) (rate(etcd_monitor_member_wal_fsync_duration_seconds_sum[5m]))
              / sum by (cluster, member) (rate(etcd_monitor_member_wal_fsync_duration_seconds_count[5m]))
              <= on (cluster, member) etcd_monitor:wal_fsync_seconds:p99
            , "source", "mean", "", "")
            or last_over_time(etcd_monitor_member_wal_fsync_p99_floor_seconds[3m])
            <= on (cluster, member) group_left () 0.001 * 2 ^ ceil(log2(etcd_monitor:wal_fsync_seconds:p99 / 0.001))
          )
      - record: etcd_monitor:backend_commit_seconds:p99_floor
        expr: >-
          max by (cluster, member) (
            0.001 * 2 ^ (ceil(log2(etcd_monitor:backend_commit_seconds:p99 / 0.001)) - 1)
            or label_replace(
              sum by (cluster, member) (rate(etcd_monitor_member_backend_commit_duration_seconds_sum[5m]))
              / sum by (cluster, member) (rate(etcd_monitor_member_backend_commit_duration_seconds_count[5m]))
              <= on (cluster, member) etcd_monitor:backend_commit_seconds:p99
            , "source", "mean", "", "")
            or last_over_time(etcd_monitor_member_backend_commit_p99_floor_seconds[3m])
            <= on (cluster, member) group_left () 0.001 * 2 ^ ceil(log2(etcd_monitor:backend_commit_seconds:p99 / 0.001))
          )

      # A process that gets no CPU time measures slow syncs too, so the texts do not blame the disk.
      - alert: EtcdWALFsyncSlow
        expr: >-
          etcd_monitor:wal_fsync_seconds:p99_floor
          >= on (cluster) group_left () etcd_monitor:threshold{name="wal_fsync_p99_seconds_warning"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: wal_fsync_slow, type: high_latency}
        annotations:
          summary: 'Disk syncs on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} are slow.'
          description: >-
            ${cause_of_member}
            WAL syncs on {{ $labels.member }} in {{ $labels.cluster }} are taking over {{ $value | humanizeDuration }} (p99). Below
            10ms is healthy. Every write waits for a sync.
          resolved: 'Disk syncs on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were slow.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # The percentile if it reaches the critical limit, 0 if it does not, and absent if that is
      # unknown.
      - record: etcd_monitor:wal_fsync_seconds:critical
        expr: >-
          etcd_monitor:wal_fsync_seconds:p99_floor * on (cluster, member) (
            etcd_monitor:wal_fsync_seconds:p99_floor >= bool on (cluster) group_left () etcd_monitor:threshold{name="wal_fsync_p99_seconds_critical"}
          )

      # Whether syncs took at least half that limit (one bucket less) in the last two minutes, 1 or 0.
      - record: etcd_monitor:wal_fsync_slow:ongoing
        expr: >-
          max by (cluster, member) (
            histogram_quantile(0.99, rate(etcd_monitor_member_wal_fsync_duration_seconds_bucket[2m])) >= 0
            or histogram_quantile(0.99, rate(etcd_monitor_member_wal_fsync_duration_seconds[2m])) >= 0
          ) >= bool on (cluster) group_left () etcd_monitor:threshold{name="wal_fsync_p99_seconds_critical"} / 2

      # Slow syncs that justify a page. If the whole cluster is affected, the page starts early, so
      # that it names the cause before EtcdLatencySLOBurn fires.
      - record: etcd_monitor:wal_fsync_harmful
        expr: |-
          (
            # Syncs have been critically slow for four minutes.
            (min_over_time(etcd_monitor:wal_fsync_seconds:critical[4m]) > 0 and etcd_monitor:wal_fsync_seconds:critical offset 4m > 0)
            # They are that slow now, and the whole cluster is affected.
            or (etcd_monitor:wal_fsync_seconds:critical > 0 and on (cluster) (etcd_monitor:probes_bad:fast_burn and etcd_monitor:probes_conclusive))
          )
          # Neither a defragmentation nor a single episode that is over counts.
          unless on (cluster, member) max_over_time(etcd_monitor_member_defrag_inflight[6m]) == 1
          unless (etcd_monitor:wal_fsync_slow:ongoing == 0 and resets(etcd_monitor:wal_fsync_slow:ongoing[1h]) == 1)

      # Members whose percentile may be missing although they are not idle. Either they were unseen, or
      # their disk is so slow that too few syncs complete, which pending proposals or syncs of over a
      # second indicate.
      - record: etcd_monitor:wal_fsync_unseen
        expr: >-
          group by (cluster, member) (
            last_over_time(etcd_monitor:member_unseen[5m])
            or max_over_time(etcd_monitor_member_proposals_pending[5m]) > 0
            or histogram_quantile(0.99, rate(etcd_monitor_member_wal_fsync_duration_seconds_bucket[5m])) > 1
            or histogram_quantile(0.99, rate(etcd_monitor_member_wal_fsync_duration_seconds[5m])) > 1
          )

      # Tested in rules/tests/exporter_disk.yml and exporter_all_unseen.yml.
      - alert: EtcdWALFsyncSlow
        expr: |-
          # starts
          (
            max by (cluster, member) (etcd_monitor:wal_fsync_seconds:critical) > 0
            # The syncs must be harmful for the page to start, but not to continue.
            and on (cluster, member) (etcd_monitor:wal_fsync_harmful or ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})
          )
          or (
            # holds
            0 * group by (cluster, member) (ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})
            and on (cluster, member) etcd_monitor:wal_fsync_unseen
            # clears
            unless on (cluster, member) etcd_monitor:wal_fsync_seconds:critical == 0
          )
        for: 1m
        labels: {severity: critical, origin: exporter, kind: wal_fsync_slow, type: high_latency}
        annotations:
          summary: 'Disk syncs on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} are very slow.'
          description: >-
            ${cause_of_member}
            {{ if $value }}WAL syncs on {{ $labels.member }} in {{ $labels.cluster }} are taking over
            {{ $value | humanizeDuration }} (p99). Expect timeouts and failed writes{{ else }}{{ $labels.member }} in
            {{ $labels.cluster }} cannot be measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Disk syncs on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were slow enough to make writes fail.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Three stalls in an hour, counted like the changes in EtcdLeaderFlapping. VictoriaMetrics
      # counts the first sample as a change, so causes that never occurred must be excluded.
      - alert: EtcdMemberStalling
        expr: >-
          max by (cluster, member) (sum without (cause) (
            last_over_time(etcd_monitor_member_stalls_total[1h]) - min_over_time(etcd_monitor_member_stalls_total[1h])
            or label_replace(
              changes(etcd_monitor_member_stalls_total[1h]) - resets(etcd_monitor_member_stalls_total[1h])
              and max_over_time(etcd_monitor_member_stalls_total[1h]) > 0
            , "across", "restarts", "", "")
          )) >= 3
        for: 5m
        labels: {severity: warning, origin: exporter, kind: member_stalling, type: high_latency}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} keeps stalling.'
          description: >-
            ${cause_of_member}
            {{ $labels.member }} in {{ $labels.cluster }} stalled at least {{ $value | printf "%.0f" }} times in the last hour, for
            seconds at a time. Each stall can expire leases and interrupt clients.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} stalled repeatedly.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # A defragmentation counts as one long commit.
      - alert: EtcdBackendCommitSlow
        expr: >-
          etcd_monitor:backend_commit_seconds:p99_floor
          >= on (cluster) group_left () etcd_monitor:threshold{name="backend_commit_p99_seconds"}
          unless on (cluster, member)
          max by (cluster, member) (max_over_time(etcd_monitor_member_defrag_inflight[10m])) == 1
        for: 10m
        labels: {severity: warning, origin: exporter, kind: backend_commit_slow, type: high_latency}
        annotations:
          summary: 'Database commits on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} are slow.'
          description: >-
            ${cause_of_member}
            Commits on {{ $labels.member }} in {{ $labels.cluster }} are taking over {{ $value | humanizeDuration }} (p99). Below
            25ms is healthy.
          resolved: 'Database commits on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were slow.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Members probe their peers even without traffic. Half of the samples include setting up a
      # connection, with DNS and TLS, so the lower quartile is the median of those that measure the
      # network. Only the lower bound of its bucket is certain; buckets double from 0.1 ms. For a
      # removed peer the quantile is NaN, which never reaches the limit.
      # Members report a moving average, in which each probe (one every 4 s) weighs an eighth. Even a
      # probe that hung for an hour fades from it within five minutes, and `for` is longer than that.
      # keep_firing_for lasts until the fault has left the ranges of the alerts that this one mutes.
      # A read through a follower takes two round trips, so a raised latency limit allows for longer ones.
      # The limit's series can end before the range is empty, and then 0 stands in for it.
      - alert: EtcdPeerRoundTripSlow
        expr: >-
          0.0001 * 2 ^ (ceil(log2((
            histogram_quantile(0.25, sum by (cluster, member, peer, le) (rate(etcd_monitor_member_peer_round_trip_duration_seconds_bucket[5m])))
            or histogram_quantile(0.25, sum by (cluster, member, peer) (rate(etcd_monitor_member_peer_round_trip_duration_seconds[5m])))
          ) / 0.0001)) - 1) >= 0.15
          >= on (cluster) group_left () (
            etcd_monitor:threshold{name="max_latency_seconds"} / 2 or on (cluster) 0 * group by (cluster)
            (last_over_time(etcd_monitor_member_peer_round_trip_duration_seconds_bucket{le="+Inf"}[5m]) or last_over_time(etcd_monitor_member_peer_round_trip_duration_seconds[5m]))
          )
        for: 6m
        keep_firing_for: 6m
        labels: {severity: warning, origin: exporter, kind: peer_round_trip_slow, type: high_latency}
        annotations:
          summary: 'The network from {{ $labels.member }} to {{ $labels.peer }} in etcd cluster {{ $labels.cluster }} is slow.'
          description: >-
            ${cause_of_member}
            Most round trips from {{ $labels.member }} to {{ $labels.peer }} in {{ $labels.cluster }} take more than
            {{ $value | humanizeDuration }}, including the peer's response time. They must fit within the heartbeat interval (100ms
            by default).
          resolved: 'The network from member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} to its peer {{ $labels.peer }} was slow.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Expected, and never sent to anyone: Alertmanager uses it to mute other
      # alerts for the same member.
      - alert: EtcdDefragRunning
        expr: max by (cluster, member) (etcd_monitor_member_defrag_inflight) == 1
        labels: {severity: none, origin: exporter, kind: defrag_running, type: disk_usage}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is being defragmented.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} will not respond until its defragmentation has finished.
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
