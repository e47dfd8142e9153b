groups:
  - name: etcd-monitor-raft
    rules:
      # The minimum within the window: a spike does not count, and a missed scrape
      # does not restart `for`.
      - alert: EtcdProposalsPending
        # Fires when more than `max_pending_proposals` have been pending for three minutes.
        expr: >-
          max by (cluster, member) (min_over_time(etcd_monitor_member_proposals_pending[3m]))
          > on (cluster) group_left () etcd_monitor:threshold{name="max_pending_proposals"}
        for: 2m
        labels: {severity: warning, origin: exporter, kind: proposals_pending, type: proposal_queue}
        annotations:
          summary: 'Writes are queuing up on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }}.'
          description: >-
            ${cause_of_member}
            At least {{ $value | printf "%.0f" }} writes are persistently pending on {{ $labels.member }} in {{ $labels.cluster }}.
          resolved: 'Writes were queuing up on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }}.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Whether proposals failed in the last two minutes, 1 or 0.
      - record: etcd_monitor:proposals_failing:ongoing
        expr: max by (cluster, member) (rate(etcd_monitor_member_proposals_failed_total[2m])) > bool 0

      # Proposals that fail for lack of a quorum are covered by EtcdQuorumLost. This
      # stays silent for as long as they are still within the window.
      # Each election causes a burst of failures. In a rolling restart, these bursts could
      # together outlast `for`.
      - alert: EtcdProposalsFailing
        # Fires when more than five proposals fail in five minutes, with a quorum and a stable leader.
        expr: |-
          max by (cluster, member) (increase(etcd_monitor_member_proposals_failed_total[5m])) > 5.5
          and on (cluster) max by (cluster) (min_over_time(etcd_monitor_cluster_has_quorum[10m])) == 1
          unless on (cluster) changes(etcd_monitor_cluster_leader_changes_total[5m]) > 0
          # The alert does not start for a single episode that is over before it would fire.
          unless on (cluster, member) (
            etcd_monitor:proposals_failing:ongoing == 0 and resets(etcd_monitor:proposals_failing:ongoing[1h]) == 1
            and on (cluster, member) ALERTS{alertname="EtcdProposalsFailing",alertstate="pending"} offset 5m
            unless on (cluster, member) ALERTS{alertname="EtcdProposalsFailing",alertstate="firing"}
          )
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: proposals_failing, type: proposal_queue}
        annotations:
          summary: 'Writes through {{ $labels.member }} in etcd cluster {{ $labels.cluster }} are failing.'
          description: >-
            ${cause_of_member}
            {{ $value | printf "%.0f" }} proposals through {{ $labels.member }} in {{ $labels.cluster }} failed within five
            minutes.
          resolved: 'Writes through member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were failing.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Both values come from one response of one process, so they are consistent.
      # At a backlog of 5000, etcd itself rejects proposals.
      - alert: EtcdApplyLag
        # Fires when more than 1000 committed entries are not applied.
        expr: >-
          max by (cluster, member) (
            last_over_time(etcd_monitor_member_proposals_committed[3m]) - last_over_time(etcd_monitor_member_proposals_applied[3m])
          ) > 1000
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: apply_lag, type: proposal_queue}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} cannot apply writes fast enough.'
          description: >-
            ${cause_of_member}
            {{ $labels.member }} in {{ $labels.cluster }} has a backlog of {{ $value | printf "%.0f" }} committed entries
            that it has not applied. At 5000, etcd will reject further proposals.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} did not apply writes fast enough.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # etcd counts a request as slow if it takes more than 100 ms, including the time that a read
      # waits for the leader. A read may wait for the one before it too, so where hardly any is faster
      # than 50 ms, distance alone can make all of them count.
      - alert: EtcdSlowApplies
        # Fires when over six requests a minute take more than 100 ms, unless a raised `max_latency_ms` allows for the distance.
        expr: |-
          max by (cluster, member) (rate(etcd_monitor_member_slow_applies_total[5m])) > 0.1
          unless on (cluster, member) (
            # The member is far from a quorum, and the limit allows for that.
            (
              histogram_quantile(0.1, rate(etcd_monitor_probe_duration_seconds_bucket{op="read_linearizable"}[5m]))
              or histogram_quantile(0.1, rate(etcd_monitor_probe_duration_seconds{op="read_linearizable"}[5m]))
            ) > 0.05
            and on (cluster) etcd_monitor:threshold{name="max_latency_seconds"} > 0.1
            # Reads can account for the slow requests. There are at least as many as our own.
            and on (cluster, member) rate(etcd_monitor_member_slow_applies_total[5m]) - on (cluster, member) group_left () max by (cluster, member) (
              sum by (cluster, member) (max by (cluster, member, method, code) (rate(etcd_monitor_member_grpc_requests_total{method=~"Range|RangeStream|Txn"}[5m])))
              or etcd_monitor:probes_answered:rate5m{op="read_linearizable"}
            ) <= 0.1
          )
        for: 10m
        labels: {severity: warning, origin: exporter, kind: slow_applies, type: high_latency}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is slow to apply requests.'
          description: >-
            ${cause_of_member}
            On {{ $labels.member }} in {{ $labels.cluster }}, {{ $value | printf "%.2f" }} requests per second are taking more than
            100ms. etcd also counts those that only waited, for example for the leader or the disk. The member's log shows them.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was slow to apply requests.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
