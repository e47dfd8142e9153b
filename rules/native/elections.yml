groups:
  # Elections and restarts that keep recurring, and how many more members may fail.
  - name: etcd-native-elections
    rules:
      # How often each member has seen a new leader. increase() extrapolates, heavily so if a series
      # is short. This therefore takes the larger of two counts that are never too high. The first is
      # exact unless the member has restarted. The second omits each reset, and the first leader
      # that the member sees after it.
      - record: etcd_server:leaders_seen:count1h
        expr: >-
          max by (cluster, job, via, server_id) (label_replace(label_join(
            topk by (cluster, job, instance) (1, last_over_time(etcd_server_id[1h]))
            * on (cluster, job, instance) group_left () max by (cluster, job, instance) (
              last_over_time(etcd_server_leader_changes_seen_total[1h]) - min_over_time(etcd_server_leader_changes_seen_total[1h])
              or label_replace(
                changes(etcd_server_leader_changes_seen_total[1h]) - 2 * resets(etcd_server_leader_changes_seen_total[1h])
              , "across", "restarts", "", "")
            )
          , "was", "", "job"), "job", "", "cluster", ".+"))

      # A member's counter also rises when it finds the same leader again. So a count must be reached
      # by two members, and by one that has been the leader. Leaders that crash lose their counts, so
      # the result is at least the number of times that a member was seen to stop leading.
      - record: etcd_server:leader_changes:count1h
        expr: >-
          max by (cluster, job, via) (
            min by (cluster, job, via) (
              topk by (cluster, job, via) (2, etcd_server:leaders_seen:count1h)
              or max by (cluster, job, via) (etcd_server:leaders_seen:count1h and last_over_time(etcd_server:leader[1h]))
            )
            or label_replace(
              sum by (cluster, job, via) (max by (cluster, job, via, server_id) (label_replace(label_join(
                topk by (cluster, job, instance) (1, last_over_time(etcd_server_id[1h]))
                * on (cluster, job, instance) group_left () max by (cluster, job, instance) (
                  resets(etcd_server_is_leader[1h])
                )
              , "was", "", "job"), "job", "", "cluster", ".+")))
            , "across", "restarts", "", "")
          )

      # Restarting the leader, or moving leadership away before a restart, is one change.
      # The limit allows for a rolling restart of three members. It rises by one for each
      # additional member that the cluster had in that hour, even if its target is gone now.
      - alert: EtcdServerLeaderFlapping
        # Fires when leader changes in an hour exceed `max_leader_changes_per_hour`, plus one for each member beyond three.
        expr: >-
          max by (cluster, via) (label_replace(label_join(
            etcd_server:leader_changes:count1h
            and on (cluster, job, via) etcd_server:leader_changes:count1h - on (cluster, job, via) group_left () clamp_min(
              count by (cluster, job, via) (group by (cluster, job, via, server_id) (last_over_time(etcd_server:member[1h]))) - 3
            , 0) > 3
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        keep_firing_for: 15m
        labels: {severity: warning, origin: native, kind: leader_flapping, type: leader_election}
        annotations:
          summary: 'The leader of etcd cluster {{ $labels.cluster }} keeps changing.'
          description: >-
            A new raft term began at least {{ $value | printf "%.0f" }} times in {{ $labels.cluster }} within an hour, including any
            planned maintenance. Writes wait each time.
          resolved: 'The leader of etcd cluster {{ $labels.cluster }} changed too often.'
          command: journalctl -u etcd --since=-1h | etcd-monitor explain
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # The members' restarts in two hours. One hour may begin in the middle of a rolling restart.
      - record: etcd_server:restarts:count2h
        expr: >-
          max by (cluster, job, via, instance) (label_replace(label_join(
            resets(process_cpu_seconds_total[2h]) and on (cluster, job, instance) last_over_time(etcd_server_id[1h])
          , "was", "", "job"), "job", "", "cluster", ".+"))

      # Only a restart resets a process's CPU time. The start time cannot count restarts: it moves
      # whenever the host's clock is adjusted. Three rolling restarts, as for a new CA, are no crash
      # loop. Members can also crash in turn, and etcd does not tell a stop from a crash, so a fourth
      # restart counts.
      - alert: EtcdServerRestarting
        # Fires when a member restarts four times in an hour, or three times outside rolling restarts.
        expr: |-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            resets(process_cpu_seconds_total[1h]) >= 3
            and on (cluster, job, instance) last_over_time(etcd_server_id[15m])
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          unless on (cluster, via, instance) label_replace(label_join(
            # No member is more than one turn behind.
            etcd_server:restarts:count2h <= on (cluster, job, via) group_left () 1 + min by (cluster, job, via) (etcd_server:restarts:count2h)
            unless on (cluster, via, instance) resets(process_cpu_seconds_total[1h]) > 3
            # With fewer members, each restart is an outage.
            and on (cluster, job, via) count by (cluster, job, via) (group by (cluster, job, via, instance) (etcd_server:restarts:count2h)) >= 3
            # The members did not wait for each other.
            unless on (cluster, job, via) min_over_time(etcd_server:has_quorum[1h]) == 0
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
        labels: {severity: warning, origin: native, kind: member_restarting, type: cluster_health}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} keeps restarting.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} restarted at least
            {{ $value | printf "%.0f" }} times within an hour.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} restarted repeatedly.'
          command: journalctl -u etcd --since=-2h | etcd-monitor explain
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # A lower bound on how many more voting members may fail: a member that is not scraped
      # counts as a failed voter. That is good enough for the annotations of alerts, but not
      # for their conditions.
      - record: etcd_server:failure_tolerance
        expr: >-
          count by (cluster, job, via) (group by (cluster, job, via, server_id) (label_replace(label_join(
            etcd_server_id and on (cluster, job, instance) etcd_server_has_leader == 1
            unless on (cluster, job, instance) etcd_server_is_learner == 1
          , "was", "", "job"), "job", "", "cluster", ".+")))
          - floor(1 + count by (cluster, job, via) (
            (etcd_server:peer or etcd_server:member)
            unless on (cluster, job, via, server_id) label_replace(label_join(
              etcd_server_id and on (cluster, job, instance) etcd_server_is_learner == 1
            , "was", "", "job"), "job", "", "cluster", ".+")
          ) / 2)
