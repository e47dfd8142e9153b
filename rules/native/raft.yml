groups:
  - name: etcd-native-raft
    rules:
      # Each member counts the writes that wait for it. The minimum over three
      # minutes ignores spikes, and a failed scrape does not restart `for`. The
      # `for` of two minutes keeps the first scrape of a new member from firing.
      # During a defragmentation, all writes wait.
      - alert: EtcdServerProposalsPending
        # Fires when a member's pending proposals stay above `max_pending_proposals` for three minutes.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            min_over_time(etcd_server_proposals_pending[3m]) > 100
            unless on (cluster, job, instance) etcd_disk_defrag_inflight == 1
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 2m
        labels: {severity: warning, origin: native, kind: proposals_pending, type: proposal_queue}
        annotations:
          summary: 'Writes are queuing up on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }}.'
          description: >-
            At least {{ $value | printf "%.0f" }} writes are persistently pending on
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }}.
          resolved: 'Writes were queuing up on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }}.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Whether proposals failed in the last two minutes, 1 or 0.
      - record: etcd_server:proposals_failing:ongoing
        expr: max by (cluster, job, via, instance, pod, member) (rate(etcd_server_proposals_failed_total[2m])) > bool 0

      # Without a leader all proposals fail, and EtcdServerQuorumLost or
      # EtcdServerMemberNoLeader fires.
      # Each election causes a burst of failures. In a rolling restart, these bursts could
      # together outlast `for`.
      - alert: EtcdServerProposalsFailing
        # Fires when more than 5 proposals fail in five minutes on a member with a stable leader.
        expr: |-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            increase(etcd_server_proposals_failed_total[5m]) > 5
            and on (cluster, job, instance) last_over_time(etcd_server_has_leader[3m]) == 1
            unless on (cluster, job, instance) changes(etcd_server_leader_changes_seen_total[5m]) > 0
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          # The alert does not start for a single episode that is over before it would fire.
          unless on (cluster, via, instance, pod, member) (
            label_replace(label_join(
              etcd_server:proposals_failing:ongoing == 0 and resets(etcd_server:proposals_failing:ongoing[1h]) == 1
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
            and on (cluster, via, instance, pod, member) ALERTS{alertname="EtcdServerProposalsFailing",alertstate="pending"} offset 5m
            unless on (cluster, via, instance, pod, member) ALERTS{alertname="EtcdServerProposalsFailing",alertstate="firing"}
          )
        for: 5m
        labels: {severity: warning, origin: native, kind: proposals_failing, type: proposal_queue}
        annotations:
          summary: 'Writes through member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} are failing.'
          description: >-
            {{ $value | printf "%.0f" }} proposals through {{ or $labels.member $labels.pod $labels.instance }} in
            {{ $labels.cluster }} failed within five minutes, although the member has a leader.
          resolved: 'Writes through member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} were failing.'
          command: journalctl -u etcd --since=-15min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # The limit is a fifth of the backlog of 5000 at which etcd rejects writes. Both
      # values come from one scrape of one process, so they are consistent. During a
      # defragmentation nothing is applied.
      - alert: EtcdServerApplyLag
        # Fires when a member has more than 1000 committed entries left to apply.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            last_over_time(etcd_server_proposals_committed_total[3m]) - last_over_time(etcd_server_proposals_applied_total[3m]) > 1000
            unless on (cluster, job, instance) last_over_time(etcd_disk_defrag_inflight[3m]) == 1
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 5m
        labels: {severity: warning, origin: native, kind: apply_lag, type: proposal_queue}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} cannot apply writes fast enough.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} has a backlog of
            {{ $value | printf "%.0f" }} committed entries that it has not applied. At 5000, it will reject writes.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} did not apply writes fast enough.'
          command: journalctl -u etcd --since=-15min | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # The series appears with the first failure, so increase() sees only the
      # second. A snapshot that is sent at the second attempt therefore fires
      # nothing.
      - alert: EtcdServerSnapshotSendFailing
        # Fires when sending a snapshot to a peer has failed again in the last 15 minutes.
        expr: >-
          max by (cluster, via, instance, pod, member, peer) (label_replace(label_replace(label_join(
            increase(etcd_network_snapshot_send_failures[15m]) > 0
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"), "peer", "$1", "To", "(.*)"))
        for: 5m
        labels: {severity: warning, origin: native, kind: snapshot_send_failing, type: proposal_queue}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} cannot send a snapshot to {{ $labels.peer }}.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} has recently failed to send
            a snapshot to the member with the ID {{ $labels.peer }}, which cannot catch up without it.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} failed to send a snapshot to {{ $labels.peer }}.'
          command: journalctl -u etcd | grep -E 'snapshot' | tail -20
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}
