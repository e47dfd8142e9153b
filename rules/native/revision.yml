groups:
  # A revision never goes back. Members are scraped at different times, so these rules compare
  # with values that are older than a scrape interval, and miss a loss of less than three
  # minutes of writes.
  - name: etcd-native-revision
    rules:
      # The revision and applied index of each member that has a leader. A pod keeps its name
      # through a restore, but not its address. A new cluster ID comes with new member IDs.
      # `was` includes the instance, because one pod may be scraped at two addresses.
      - record: etcd_server:revision
        expr: >-
          max by (cluster, job, via, instance, pod, member, server_id) (label_replace(label_replace(label_join(
            etcd_server_id * on (cluster, job, instance) group_left () max by (cluster, job, instance) (etcd_debugging_mvcc_current_revision)
            and on (cluster, job, instance) etcd_server_has_leader == 1
          , "was", ";", "job", "instance"), "job", "", "cluster", ".+"), "instance", "", "pod", ".+"))
      - record: etcd_server:applied
        expr: >-
          max by (cluster, job, via, instance, pod, member, server_id) (label_replace(label_replace(label_join(
            etcd_server_id * on (cluster, job, instance) group_left () max by (cluster, job, instance) (etcd_server_proposals_applied_total)
            and on (cluster, job, instance) etcd_server_has_leader == 1
          , "was", ";", "job", "instance"), "job", "", "cluster", ".+"), "instance", "", "pod", ".+"))

      # The highest of those values among the peers of each member. One job may have several clusters.
      - record: etcd_server:peer_revision
        expr: >-
          max by (cluster, job, via, server_id) (label_replace(label_replace(label_join(
            (etcd_network_active_peers == 1) * on (cluster, job, instance) group_left () max by (cluster, job, instance) (etcd_debugging_mvcc_current_revision)
          , "was", "", "job"), "job", "", "cluster", ".+"), "server_id", "$1", "Remote", "(.*)"))
      - record: etcd_server:peer_applied
        expr: >-
          max by (cluster, job, via, server_id) (label_replace(label_replace(label_join(
            (etcd_network_active_peers == 1) * on (cluster, job, instance) group_left () max by (cluster, job, instance) (etcd_server_proposals_applied_total)
          , "was", "", "job"), "job", "", "cluster", ".+"), "server_id", "$1", "Remote", "(.*)"))

      # Only the leader's keys count: it neither lags nor loads a snapshot.
      - record: etcd_server:keys
        expr: >-
          max by (cluster, job, via) (label_replace(label_join(
            etcd_debugging_mvcc_keys_total
            and on (cluster, job, instance) etcd_server_is_leader == 1
            and on (cluster, job, instance) etcd_server_id
          , "was", "", "job"), "job", "", "cluster", ".+"))

      # The last known values before a possible loss. They are recorded because such long ranges are expensive.
      - record: etcd_server:keys_before
        expr: last_over_time(etcd_server:keys[12h] offset 5m)
      - record: etcd_server:revision_before
        expr: last_over_time(etcd_server:revision[12h] offset 3m)

      # Keys were deleted, or the cluster has come back without them under a new ID.
      - record: etcd_server:keys_fell
        expr: >-
          max by (cluster, job, via) (label_replace(label_join(
            (
              (
                min_over_time(etcd_debugging_mvcc_keys_total[65m] offset 5m) - etcd_debugging_mvcc_keys_total
                and on (cluster, job, instance) etcd_server_is_leader == 1
                and on (cluster, job, instance) process_start_time_seconds == last_over_time(process_start_time_seconds[5m] offset 5m)
                and on (cluster, job, instance) etcd_server_id
              )
              or (
                etcd_server:keys_before - etcd_server:keys
                and on (cluster, job, via) (
                  etcd_server:leader
                  unless on (cluster, job, via, server_id) last_over_time(etcd_server:leader[12h] offset 5m)
                  unless on (cluster, job, via, server_id) etcd_server:revision_before
                )
              )
            ) >= 100
            and on (cluster, job, via, instance) (
              (min_over_time(etcd_debugging_mvcc_keys_total[65m] offset 5m) - etcd_debugging_mvcc_keys_total) / min_over_time(etcd_debugging_mvcc_keys_total[65m] offset 5m)
              or (etcd_server:keys_before - etcd_server:keys) / etcd_server:keys_before
            ) >= 0.1
          , "was", "", "job"), "job", "", "cluster", ".+"))

      # There is no `for`, because Kubernetes compacts the deleted keys after five minutes.
      - alert: EtcdServerKeysFell
        # Fires when the number of keys falls by at least `keys_fall_ratio` and `keys_fall_min` within five minutes.
        expr: >-
          max by (cluster, via) (label_replace(label_join(
            max_over_time(etcd_server:keys_fell[55m])
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        labels: {severity: warning, origin: native, kind: keys_fell, type: data_consistency}
        annotations:
          summary: 'The number of keys in etcd cluster {{ $labels.cluster }} has dropped sharply.'
          description: >-
            {{ $labels.cluster }} lost at least {{ $value | printf "%.0f" }} keys within minutes. If they were deleted by mistake,
            save a snapshot now: they stay in the history only until the next compaction. If the cluster has lost its data,
            only a backup has them.
          resolved: 'The number of keys in etcd cluster {{ $labels.cluster }} dropped sharply. The alert has expired, but the keys may still be missing.'
          command: etcd-monitor ctl --local snapshot save etcd-backups/
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # A follower may be behind its old revision after a restart, but a leader has all entries.
      - record: etcd_server:revision_fell
        expr: >-
          group by (cluster, job, via) (
            etcd_server:revision < etcd_server:revision_before
            and on (cluster, job, via, server_id) etcd_server:leader
          )

      # Tested in rules/tests/native_revision.yml.
      - alert: EtcdServerRevisionWentBack
        # Fires when the leader's revision is lower than it was three minutes ago, or when last seen.
        expr: >-
          max by (cluster, via) (label_replace(label_join(
            last_over_time(etcd_server:revision_fell[1h])
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        labels: {severity: critical, origin: native, kind: revision_went_back, type: data_consistency}
        annotations:
          summary: 'The revision of etcd cluster {{ $labels.cluster }} has gone backwards.'
          description: >-
            {{ $labels.cluster }} lost data or was restored.
            If this was unplanned, stop all writers. Otherwise, restart clients that use watches.
          resolved: 'The revision of etcd cluster {{ $labels.cluster }} went backwards. The alert has expired, but clients may still need a restart.'
          command: etcd-monitor ctl --local get '' --prefix --count-only -w fields
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Members whose data differs from that of their peers.
      - record: etcd_server:data_differs
        expr: |-
          group by (cluster, job, via, instance, pod, member) (
            # The member has not reached the revision that its peers had three minutes ago.
            last_over_time(etcd_server:revision[3m])
              < on (cluster, job, via, server_id) group_left () last_over_time(etcd_server:peer_revision[3m] offset 3m)
            # It has applied as many entries as they had, so it is not merely lagging.
            and last_over_time(etcd_server:applied[3m])
              >= on (cluster, job, via, server_id) group_left () last_over_time(etcd_server:peer_applied[3m] offset 3m)
          )

      # `for` is longer than the offset, because for that long a restored cluster is compared with
      # its revisions from before the restore.
      # The page stays for an hour even if the cluster was removed.
      # Tested in rules/tests/native_revision.yml.
      - alert: EtcdServerMemberDataDiffers
        # Fires when a member has applied as many entries as its peers, but has a lower revision.
        expr: |-
          # starts
          group by (cluster, via, instance, pod, member) (label_replace(label_join(
            etcd_server:data_differs
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          or (
            # holds
            group by (cluster, via, instance, pod, member) (ALERTS{alertname="EtcdServerMemberDataDiffers",alertstate="firing"})
            and on (cluster, via) label_replace(label_join(
              # A member cannot be measured, or all targets disappeared within the last hour.
              etcd_server:partly_unseen or (last_over_time(etcd_server:member[1h]) unless on (cluster, job, via) etcd_server:member)
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
            # clears
            unless on (cluster, via, instance, pod, member) label_replace(label_join(
              # The member has a leader and reports its revision again.
              etcd_server:revision
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
          )
        for: 10m
        keep_firing_for: 5m
        labels: {severity: critical, origin: native, kind: member_data_differs, type: data_consistency}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} has different data from its peers.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} has applied as many entries as its peers in
            {{ $labels.cluster }}, but has a lower revision. What a client reads depends on the member it is connected to.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} had different data from its peers.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}
