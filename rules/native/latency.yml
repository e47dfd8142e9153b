groups:
  - name: etcd-native-latency
    rules:
      # The lower bound of the bucket that holds the percentile, or the mean if it lies in that
      # bucket. etcd's buckets double from 1 ms, and interpolation would turn syncs of 65 ms into
      # 127 ms. With less than one sync in ten seconds, the percentile would be a single sample.
      - record: etcd_server:wal_fsync_seconds:p99_floor
        expr: >-
          max by (cluster, job, via, instance, pod, member) (
            (
              0.001 * 2 ^ (ceil(log2((
                histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))
                or histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds[5m]))
              ) / 0.001)) - 1)
              or label_replace(
                rate(etcd_disk_wal_fsync_duration_seconds_sum[5m]) / rate(etcd_disk_wal_fsync_duration_seconds_count[5m])
                <= histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))
              , "source", "mean", "", "")
            )
            unless ignoring (source) (rate(etcd_disk_wal_fsync_duration_seconds_count[5m]) or rate(etcd_server_proposals_committed_total[5m])) < 0.1
          )

      # According to etcd's documentation, 10 ms is healthy. 0.1 s is the heartbeat interval, 0.5 s
      # half the election timeout. A process that gets no CPU time measures slow syncs too, so the
      # texts do not blame the disk.
      - alert: EtcdServerWALFsyncSlow
        # Fires when the p99 of WAL syncs reaches `wal_fsync_p99_seconds_warning`.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            etcd_server:wal_fsync_seconds:p99_floor >= 0.1
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: wal_fsync_slow, type: high_latency}
        annotations:
          summary: 'Disk syncs on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} are slow.'
          description: >-
            WAL syncs on {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} are taking over
            {{ $value | humanizeDuration }} (p99). Below 10ms is healthy. Every write waits for a sync.
          resolved: 'Disk syncs on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} were slow.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Members whose disk is so slow that too few syncs complete to calculate a percentile.
      - record: etcd_server:wal_fsync_stuck
        expr: |-
          group by (cluster, job, via, instance, pod, member) (label_replace(label_join(
            # Fewer than one sync completes in ten seconds.
            (rate(etcd_disk_wal_fsync_duration_seconds_count[5m]) or rate(etcd_server_proposals_committed_total[5m])) < 0.1
            and (
              # The member is not idle: proposals are waiting, or syncs take over a second.
              max_over_time(etcd_server_proposals_pending[5m]) > 0
              or histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 1
              or histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds[5m])) > 1
            )
          , "was", "", "job"), "job", "", "cluster", ".+"))

      # Members whose disk can be judged.
      - record: etcd_server:wal_fsync_measurable
        expr: |-
          # A member that was unavailable must first have had a leader for three minutes.
          (min_over_time(etcd_server:has_leader[3m]) == 1 and etcd_server:has_leader and etcd_server:has_leader offset 3m)
          # A stuck disk has no percentile.
          unless etcd_server:wal_fsync_stuck

      # Whether syncs took over about half the critical limit in the last two minutes, 1 or 0. For the
      # default limit, the divisor makes that the bucket bound of 256 ms.
      - record: etcd_server:wal_fsync_slow:ongoing
        expr: >-
          max by (cluster, job, via, instance, pod, member) (label_replace(label_join(
            histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[2m])) >= 0
            or histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds[2m])) >= 0
          , "was", "", "job"), "job", "", "cluster", ".+")) / 0.512 > bool 0.5

      # Tested in rules/tests/native_latency.yml and native_all_unseen.yml.
      - alert: EtcdServerWALFsyncSlow
        # Fires when the p99 of WAL syncs reaches `wal_fsync_p99_seconds_critical`, except during a defragmentation.
        expr: |-
          # starts
          (
            max by (cluster, via, instance, pod, member) (label_replace(label_join(
              etcd_server:wal_fsync_seconds:p99_floor >= 0.5
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
            unless on (cluster, via, instance, pod, member) (
              label_replace(label_join(
                # The page does not start for a defragmentation.
                max_over_time(etcd_disk_defrag_inflight[6m]) == 1
                or (
                  # Nor does it start for a single episode that is over before it would fire.
                  etcd_server:wal_fsync_slow:ongoing == 0 and resets(etcd_server:wal_fsync_slow:ongoing[1h]) == 1
                  and etcd_server:wal_fsync_slow:ongoing offset 5m == 1
                )
              , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
              # Neither exception ends a page that is already firing.
              unless on (cluster, via, instance, pod, member) ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"}
            )
          )
          or (
            # holds
            0 * group by (cluster, via, instance, pod, member) (ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing",severity="critical"})
            and on (cluster, via) label_replace(label_join(
              # A member cannot be measured, or its disk is too slow for a percentile.
              etcd_server:partly_unseen or etcd_server:wal_fsync_stuck
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
            # clears
            unless on (cluster, via, instance, pod, member) label_replace(label_join(
              # The disk can be judged again, or the member was removed.
              etcd_server:wal_fsync_measurable or etcd_server:target_removed
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
          )
        for: 5m
        labels: {severity: critical, origin: native, kind: wal_fsync_slow, type: high_latency}
        annotations:
          summary: 'Disk syncs on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} are very slow.'
          description: >-
            {{ if $value }}WAL syncs on {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} are
            taking over {{ $value | humanizeDuration }} (p99). Expect timeouts and failed
            writes{{ else }}{{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} cannot be measured
            right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Disk syncs on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} were slow enough to make writes fail.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # The most recent of the last five minutes in which the longest sync was in a bucket above
      # 1.024 s. Unlike increase(), the difference sees each sync once, at any scrape interval.
      # A minute is excluded if the member restarted, or if a defragmentation or a snapshot was
      # running during it. Only three buckets are read: they are enough, and the others would
      # make up most of the data that the query loads.
      - record: etcd_server:stall_timestamp_seconds
        expr: >-
          max_over_time((time() * group by (cluster, job, via, instance, pod, member) (
            (
              histogram_quantile(1,
                last_over_time(etcd_disk_wal_fsync_duration_seconds_bucket{le=~"1.024|8.192|.Inf"}[5m])
                - last_over_time(etcd_disk_wal_fsync_duration_seconds_bucket{le=~"1.024|8.192|.Inf"}[5m] offset 1m)
              ) > 1.5
              or histogram_quantile(1,
                last_over_time(etcd_disk_wal_fsync_duration_seconds[5m])
                - last_over_time(etcd_disk_wal_fsync_duration_seconds[5m] offset 1m)
              ) > 1.5
            )
            unless on (cluster, job, instance)
              last_over_time(process_cpu_seconds_total[5m]) < last_over_time(process_cpu_seconds_total[5m] offset 1m)
            unless on (cluster, job, instance)
              sum by (cluster, job, instance) (last_over_time(grpc_server_started_total{grpc_service="etcdserverpb.Maintenance", grpc_method=~"Defragment|Snapshot"}[5m]))
              > sum by (cluster, job, instance) (last_over_time(grpc_server_handled_total{grpc_service="etcdserverpb.Maintenance", grpc_method=~"Defragment|Snapshot"}[5m] offset 1m))
          ))[5m:1m])

      # This counts minutes with a stall, because one stall may delay several syncs. Each such minute
      # is recorded for five minutes, so three within an hour stay in the range until `for` has elapsed.
      # That is the `for` of the exporter's alert, which must arrive in time to mute this one.
      - alert: EtcdServerMemberStalling
        # Fires when a WAL sync takes over a second in three separate minutes of an hour.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            changes(etcd_server:stall_timestamp_seconds[1h]) + 1 >= 3
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 5m
        labels: {severity: warning, origin: native, kind: member_stalling, type: high_latency}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} keeps stalling.'
          description: >-
            WAL syncs on {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} took more than
            a second on at least {{ $value | printf "%.0f" }} occasions in the last hour. Each stall can expire leases and
            interrupt clients.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} stalled repeatedly.'
          command: journalctl -u etcd --since=-1h | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Calculated like that of the fsyncs.
      - record: etcd_server:backend_commit_seconds:p99_floor
        expr: >-
          max by (cluster, job, via, instance, pod, member) (
            (
              0.001 * 2 ^ (ceil(log2((
                histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket[5m]))
                or histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds[5m]))
              ) / 0.001)) - 1)
              or label_replace(
                rate(etcd_disk_backend_commit_duration_seconds_sum[5m]) / rate(etcd_disk_backend_commit_duration_seconds_count[5m])
                <= histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket[5m]))
              , "source", "mean", "", "")
            )
            unless ignoring (source) (rate(etcd_disk_backend_commit_duration_seconds_count[5m]) or rate(etcd_server_proposals_committed_total[5m])) < 0.1
          )

      # According to etcd's documentation, 25 ms is healthy.
      - alert: EtcdServerBackendCommitSlow
        # Fires when the p99 of database commits reaches `backend_commit_p99_seconds`.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            etcd_server:backend_commit_seconds:p99_floor >= 0.25
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: backend_commit_slow, type: high_latency}
        annotations:
          summary: 'Database commits on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} are slow.'
          description: >-
            Commits on {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} are taking over
            {{ $value | humanizeDuration }} (p99). Below 25ms is healthy.
          resolved: 'Database commits on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} were slow.'
          command: journalctl -u etcd --since=-30min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # The heartbeat interval is 0.1 s. Each peer is probed even without traffic, so no minimum
      # rate is needed. Half of the samples include setting up a connection, with DNS and TLS, so
      # the lower quartile is the median of those that measure the network. Only the lower bound of
      # its bucket is certain; buckets double from 0.1 ms. For a removed peer the quantile is NaN.
      # Members report a moving average, in which each probe (one every 4 s) weighs an eighth. Even a
      # probe that hung for an hour fades from it within five minutes, and `for` is longer than that.
      # keep_firing_for lasts until the fault has left the ranges of the alerts that this one mutes.
      - alert: EtcdServerPeerRoundTripSlow
        # Fires when three quarters of the round trips to a peer reach `peer_round_trip_p99_seconds`.
        expr: >-
          max by (cluster, via, instance, pod, member, peer) (label_replace(label_replace(label_join(
            0.0001 * 2 ^ (ceil(log2((
              histogram_quantile(0.25, rate(etcd_network_peer_round_trip_time_seconds_bucket[5m]))
              or histogram_quantile(0.25, rate(etcd_network_peer_round_trip_time_seconds[5m]))
            ) / 0.0001)) - 1) >= 0.15
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"), "peer", "$1", "To", "(.*)"))
        for: 6m
        keep_firing_for: 6m
        labels: {severity: warning, origin: native, kind: peer_round_trip_slow, type: high_latency}
        annotations:
          summary: 'The network from member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} to its peer {{ $labels.peer }} is slow.'
          description: >-
            Most round trips from {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} to the member
            with the ID {{ $labels.peer }} take more than {{ $value | humanizeDuration }}, including the peer's response
            time. They must fit within the heartbeat interval (100ms by default).
          resolved: 'The network from member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} to its peer {{ $labels.peer }} was slow.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Only the leader sends heartbeats. If they are late, it is overloaded. Here and
      # for slow reads, `for` has an extra minute: the burst of one election may span
      # several scrapes.
      - record: etcd_server:heartbeats_late
        expr: >-
          max by (cluster, job, via, instance, pod, member) (increase(etcd_server_heartbeat_send_failures_total[5m])) > 5
      - record: etcd_server:heartbeats_late:ongoing
        expr: >-
          max by (cluster, job, via, instance, pod, member) (increase(etcd_server_heartbeat_send_failures_total[2m])) > bool 1
          and on (cluster, job, instance) etcd_server:heartbeats_late
      - alert: EtcdServerHeartbeatSendFailures
        # Fires when a leader sends more than 5 late heartbeats in five minutes.
        expr: |-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            etcd_server:heartbeats_late
            # A single episode ended before the alert was due.
            unless (
              etcd_server:heartbeats_late:ongoing == 0 and etcd_server:heartbeats_late:ongoing offset 6m
              and resets(etcd_server:heartbeats_late:ongoing[15m]) == 1
              and sum_over_time(etcd_server:heartbeats_late:ongoing[15m]) <= count_over_time(etcd_server:heartbeats_late:ongoing[6m])
            )
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 6m
        labels: {severity: warning, origin: native, kind: heartbeat_send_failures, type: high_latency}
        annotations:
          summary: 'Leader {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is sending heartbeats too late.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} sent {{ $value | printf "%.0f" }}
            late heartbeats within five minutes. Its disk or CPU cannot keep up. Followers may elect a new leader.
          resolved: 'Leader {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was sending heartbeats too late.'
          command: journalctl -u etcd --since=-30min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # The round trip to each connected peer. A peer that is down keeps its last average, and a
      # removed one gives NaN.
      - record: etcd_server:peer_round_trip_seconds:p25
        expr: >-
          max by (cluster, job, via, instance, server_id) (label_replace(
            histogram_quantile(0.25, rate(etcd_network_peer_round_trip_time_seconds_bucket[5m])) >= 0
            or histogram_quantile(0.25, rate(etcd_network_peer_round_trip_time_seconds[5m])) >= 0
          , "server_id", "$1", "To", "(.*)"))
          unless on (cluster, job, instance, server_id) label_replace(etcd_network_active_peers == 0, "server_id", "$1", "Remote", "(.*)")

      # The longest round trip that a read through the member needs.
      # Tested in internal/tests/ruletest/regions_test.go.
      - record: etcd_server:quorum_round_trip_seconds
        expr: |-
          max by (cluster, job, via, instance) (
            # The member forms a majority with the nearer half of its peers.
            etcd_server:peer_round_trip_seconds:p25
              <= on (cluster, job, via, instance) group_left () quantile by (cluster, job, via, instance) (0.5,
                etcd_server:peer_round_trip_seconds:p25
                # A peer that is down counts as an hour away, until it is removed.
                or on (cluster, job, instance, server_id) 3600 * group by (cluster, job, via, instance, server_id) (
                  label_replace(etcd_network_active_peers == 0, "server_id", "$1", "Remote", "(.*)")
                  and on (cluster, via, server_id) etcd_server:peer
                )
              )
            # It needs the leader at any distance.
            or (etcd_server:peer_round_trip_seconds:p25 and on (cluster, via, server_id) etcd_server:leader)
            # If the leader is not scraped, it may be any peer.
            or (etcd_server:peer_round_trip_seconds:p25 unless on (cluster, job, instance) (
              etcd_server_is_leader == 1 or (etcd_server:peer_round_trip_seconds:p25 and on (cluster, via, server_id) etcd_server:leader)
            ))
          )

      # etcd counts a request as slow if it takes more than 100 ms, including the up to four round
      # trips that a read waits for. If they take that long, only the slow requests that reads
      # cannot account for are counted. Health checks read without gRPC, so one a second is allowed
      # for. EtcdServerPeerRoundTripSlow judges the distance itself. A member that is starved of CPU
      # time can look distant too, which the runbook states as a limit.
      - alert: EtcdServerSlowApplies
        # Fires when more than 0.1 requests per second take over 100 ms, and distance does not explain it.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            rate(etcd_server_slow_apply_total[5m]) > 0.1
            unless (
              rate(etcd_server_slow_apply_total[5m]) - on (cluster, job, instance) group_left () sum by (cluster, job, instance) (
                max by (cluster, job, instance, grpc_method, grpc_code) (rate(grpc_server_handled_total{grpc_method=~"Range|RangeStream|Txn"}[5m]))
              ) <= 1.1
              and on (cluster, job, instance) etcd_server:quorum_round_trip_seconds > 0.0256
            )
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: slow_applies, type: high_latency}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is slow to apply requests.'
          description: >-
            On {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }},
            {{ $value | printf "%.2f" }} requests per second are taking more than 100ms. etcd also counts those that
            only waited, for example for the leader or the disk.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was slow to apply requests.'
          command: journalctl -u etcd --since=-15min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Each election causes a burst of slow reads. In a rolling restart, these bursts could
      # together outlast `for`. etcd asks again after half a second, which two long round trips
      # can exceed. EtcdServerPeerRoundTripSlow judges those.
      - record: etcd_server:read_index_slow
        expr: >-
          max by (cluster, job, via, instance, pod, member) (increase(etcd_server_slow_read_indexes_total[5m])) > 5
          unless on (cluster, job, instance) changes(etcd_server_leader_changes_seen_total[5m]) > 0
          unless on (cluster, job, instance) etcd_server:quorum_round_trip_seconds > 0.2048
      - record: etcd_server:read_index_slow:ongoing
        expr: >-
          max by (cluster, job, via, instance, pod, member) (increase(etcd_server_slow_read_indexes_total[2m])) > bool 1
          and on (cluster, job, instance) etcd_server:read_index_slow
      - alert: EtcdServerSlowReadIndex
        # Fires when a member has more than 5 slow linearizable reads in five minutes, without an election or distant peers.
        expr: |-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            etcd_server:read_index_slow
            # A single episode ended before the alert was due.
            unless (
              etcd_server:read_index_slow:ongoing == 0 and etcd_server:read_index_slow:ongoing offset 6m
              and resets(etcd_server:read_index_slow:ongoing[15m]) == 1
              and sum_over_time(etcd_server:read_index_slow:ongoing[15m]) <= count_over_time(etcd_server:read_index_slow:ongoing[6m])
            )
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 6m
        labels: {severity: warning, origin: native, kind: slow_read_index, type: high_latency}
        annotations:
          summary: 'Linearizable reads through member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} are slow.'
          description: >-
            Within five minutes, {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} had
            {{ $value | printf "%.0f" }} long waits for the leader to confirm a linearizable read.
          resolved: 'Linearizable reads through member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} were slow.'
          command: journalctl -u etcd --since=-30min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}
