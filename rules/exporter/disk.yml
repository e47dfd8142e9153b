groups:
  # The following groups use the digest: the members' own metrics, as passed on by
  # the exporter. With --no-collector.digest these rules stay silent;
  # etcd-native.rules.yml has the same alerts for members that Prometheus scrapes
  # directly.
  - name: etcd-monitor-disk
    rules:
      # According to etcd's documentation, 10 ms is healthy. 0.1 s is the heartbeat interval, 0.5 s half the
      # election timeout. A page depends on this percentile, so Prometheus keeps its window: the exporter's
      # would be empty after a restart.
      - record: etcd_monitor:wal_fsync_seconds:p99
        expr: >-
          histogram_quantile(0.99, sum by (cluster, member, le) (rate(etcd_monitor_member_wal_fsync_duration_seconds_bucket[5m]))) >= 0
          or histogram_quantile(0.99, sum by (cluster, member) (rate(etcd_monitor_member_wal_fsync_duration_seconds[5m]))) >= 0

      # etcd's buckets double from 1 ms, and interpolation would turn syncs of 65 ms into 127 ms. So this is the
      # bottom of the percentile's bucket, or the exporter's lower bound if that lies in the bucket.
      # An idle member has too few samples for a percentile. vmalert cannot count those of a native histogram,
      # so the proposals that cause them are counted instead.
      - record: etcd_monitor:wal_fsync_seconds:p99_floor
        expr: >-
          max by (cluster, member) (
            0.001 * 2 ^ (ceil(log2(etcd_monitor:wal_fsync_seconds:p99 / 0.001)) - 1)
            or last_over_time(etcd_monitor_member_wal_fsync_p99_floor_seconds[3m])
            <= on (cluster, member) group_left () 0.001 * 2 ^ ceil(log2(etcd_monitor:wal_fsync_seconds:p99 / 0.001))
          )
          unless on (cluster, member) (
            max by (cluster, member) (rate(etcd_monitor_member_wal_fsync_duration_seconds_count[5m]))
            or max by (cluster, member) (rate(etcd_monitor_member_proposals_committed[5m]))
          ) < 0.1

      # A process that gets no CPU time measures slow syncs too, so the texts do not blame the disk.
      - alert: EtcdWALFsyncSlow
        # Fires when the 99th percentile of WAL syncs reaches `wal_fsync_p99_seconds_warning`.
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
            or etcd_monitor:wal_fsync_seconds:p99 > 1
          )

      # Tested in rules/tests/exporter_disk.yml and exporter_all_unseen.yml.
      - alert: EtcdWALFsyncSlow
        # Fires when the 99th percentile of WAL syncs reaches `wal_fsync_p99_seconds_critical` for four minutes, or while the probes are slow too.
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
            unless on (cluster, member) (etcd_monitor:wal_fsync_seconds:critical == 0 unless on (cluster) etcd_monitor:cluster_unseen)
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
        # Fires when a member stalls three times in an hour.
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
        # Fires when the 99th percentile of commits reaches `backend_commit_p99_seconds`, without a recent defragmentation.
        expr: >-
          max by (cluster, member) (last_over_time(etcd_monitor_member_backend_commit_p99_floor_seconds[3m]))
          >= on (cluster) group_left () etcd_monitor:threshold{name="backend_commit_p99_seconds"}
          unless on (cluster, member) max_over_time(etcd_monitor_member_defrag_inflight[10m]) == 1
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

      # Members probe their peers even without traffic. They report a moving average, in which each probe
      # (one every 4 s) weighs an eighth. Even a probe that hung for an hour fades from it within five
      # minutes, and `for` is longer than that.
      # keep_firing_for lasts until the fault has left the ranges of the alerts that this one mutes.
      # A read through a follower takes two round trips, so a raised latency limit allows for longer ones.
      - alert: EtcdPeerRoundTripSlow
        # Fires when three in four round trips to a peer exceed both 205 ms and half of `max_latency_ms`.
        expr: >-
          max by (cluster, member, peer) (last_over_time(etcd_monitor_member_peer_round_trip_p25_floor_seconds[3m])) >= 0.15
          >= on (cluster) group_left () etcd_monitor:threshold{name="max_latency_seconds"} / 2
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
        # Fires when a member is being defragmented.
        expr: max by (cluster, member) (etcd_monitor_member_defrag_inflight) == 1
        labels: {severity: none, origin: exporter, kind: defrag_running, type: disk_usage}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is being defragmented.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} will not respond until its defragmentation has finished.
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
