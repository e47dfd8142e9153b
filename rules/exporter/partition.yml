groups:
  # Exporters that disagree, split brain, and two clusters configured as one.
  - name: etcd-monitor-partition
    rules:
      # The strongest evidence of a partition: two exporters in different places
      # disagree, because one of them is on the side without a quorum.
      - alert: EtcdNetworkPartition
        # Fires when one exporter of a cluster sees a quorum, and another sees none.
        expr: >-
          min by (cluster) (etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m]))
          != on (cluster) max by (cluster) (etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m]))
          unless on (cluster) (etcd_monitor:quorum_lost or etcd_monitor:quorum_unsettled)
        for: 1m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: exporters_disagree, type: network_partition}
        annotations:
          summary: 'Two etcd-monitor instances disagree on whether etcd cluster {{ $labels.cluster }} has a quorum.'
          description: >-
            One instance sees a quorum in {{ $labels.cluster }} and another does not. The network between their
            locations may be partitioned, in which case clients on the wrong side cannot write.
          resolved: 'Two etcd-monitor instances disagreed on whether etcd cluster {{ $labels.cluster }} had a quorum.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Two leaders, each confirmed by a read, twice in a row. That excludes a
      # deposed leader, which still claims to lead for half a second. The metric's
      # other reason, cluster_id, belongs to the next alert, so that one mistake
      # pages once.
      # The page is also held while any member is down, because that may be one of the leaders.
      # Tested in rules/tests/exporter_partition.yml.
      - alert: EtcdSplitBrain
        # Fires when linearizable reads confirm two leaders, twice in a row.
        expr: |-
          # starts
          # An exporter sees two leaders.
          max by (cluster) (
            etcd_monitor_cluster_split_brain{reason="leaders"} or last_over_time(etcd_monitor_cluster_split_brain{reason="leaders"}[30s])
          ) == 1
          or (
            # holds
            group by (cluster) (ALERTS{alertname="EtcdSplitBrain",alertstate="firing"})
            and on (cluster) (
              etcd_monitor:cluster_unseen or etcd_monitor_cluster_has_quorum == 0 and on (cluster) ALERTS{alertname="EtcdQuorumLost"}
              or max by (cluster, member) (etcd_monitor_member_up) == 0
            )
          )
        for: 30s
        keep_firing_for: 3m
        labels: {severity: critical, origin: exporter, kind: split_brain, type: leader_election}
        annotations:
          summary: >-
            Split brain: etcd cluster {{ $labels.cluster }} {{ if printf "max(etcd_monitor_cluster_split_brain{cluster=%q,reason='leaders'}) == 0"
            $labels.cluster | query }}may still have more than one leader{{ else }}has several active leaders{{ end }}.
          description: >-
            ${cause}
            As long as several members lead, the data in {{ $labels.cluster }} diverges with every write. Stop all writes to every
            part. The alert keeps firing until all members can be checked.
          resolved: 'etcd cluster {{ $labels.cluster }} had more than one leader.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # The count of IDs is conclusive only if no endpoint is unseen.
      # Tested in rules/tests/exporter_partition.yml.
      - alert: EtcdClusterIDMismatch
        # Fires when an exporter's endpoints report more than one cluster ID.
        expr: |-
          # starts
          # An exporter sees more than one cluster ID.
          max by (cluster) (etcd_monitor_cluster_ids or last_over_time(etcd_monitor_cluster_ids[1m])) > 1
          or (
            # holds
            0 * group by (cluster) (ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing",severity="critical"})
            and on (cluster) (etcd_monitor:endpoint_unseen or etcd_monitor:cluster_unseen unless on (cluster, job, instance) etcd_monitor_cluster_ids)
          )
        for: 2m
        keep_firing_for: 3m
        labels: {severity: critical, origin: exporter, kind: cluster_id_mismatch, type: cluster_health}
        annotations:
          summary: 'The endpoints of etcd cluster {{ $labels.cluster }} belong to {{ if $value }}{{ $value | humanize }} {{ end }}different clusters.'
          description: >-
            ${cause}
            {{ if $value }}A member of {{ $labels.cluster }} was started as a new cluster, or the configuration mixes
            clusters. Clients may see different data{{ else }}Not all endpoints of {{ $labels.cluster }} can be checked right now.
            The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'The endpoints of etcd cluster {{ $labels.cluster }} belonged to different clusters.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Two exporters that call different clusters by the same name, often "default".
      # Each one's outages page, but warnings and dashboards mix them up. A
      # single exporter can report two IDs while an endpoint of a restored cluster is not
      # responding, so the total must exceed the number that any one exporter reports.
      - alert: EtcdClusterIDMismatch
        # Fires when exporters use one name for clusters with different IDs.
        expr: >-
          count by (cluster) (group by (cluster, cluster_id) (last_over_time(etcd_monitor_member_info[3m])))
          > on (cluster) max by (cluster) (
            count by (cluster, job, instance) (group by (cluster, job, instance, cluster_id) (last_over_time(etcd_monitor_member_info[3m])))
          )
        for: 15m
        labels: {severity: warning, origin: exporter, kind: cluster_id_mismatch, type: cluster_health}
        annotations:
          summary: '{{ $value | humanize }} different clusters are monitored as etcd cluster {{ $labels.cluster }}.'
          description: >-
            Several etcd-monitor instances use the name {{ $labels.cluster }} for {{ $value | humanize }} clusters with different
            IDs. Alerts and dashboards cannot tell them apart. Give each cluster a unique name.
          resolved: 'Different clusters were monitored as etcd cluster {{ $labels.cluster }}.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # increase() extrapolates, heavily so if a series is short. This therefore takes the larger of
      # two counts that are never too high. The first is exact unless the exporter has restarted.
      - record: etcd_monitor:leader_changes:count1h
        expr: >-
          max by (cluster) (
            last_over_time(etcd_monitor_cluster_leader_changes_total[1h]) - min_over_time(etcd_monitor_cluster_leader_changes_total[1h])
            or label_replace(
              changes(etcd_monitor_cluster_leader_changes_total[1h]) - resets(etcd_monitor_cluster_leader_changes_total[1h])
            , "across", "restarts", "", "")
          )

      # Restarting the leader, or moving leadership away before a restart, is one change. The limit
      # allows for a rolling restart of three members. It rises by one for each additional voting
      # member that the cluster had in that hour.
      # Planned handovers count too, because etcd's metrics do not tell them
      # from elections.
      - alert: EtcdLeaderFlapping
        # Fires when leader changes in an hour exceed `max_leader_changes_per_hour`, plus one for each voter beyond three.
        expr: >-
          etcd_monitor:leader_changes:count1h > on (cluster) (
            etcd_monitor:threshold{name="max_leader_changes_per_hour"}
            + on (cluster) clamp_min(max by (cluster) (max_over_time(etcd_monitor_cluster_voters[1h])) - 3, 0)
          )
        keep_firing_for: 15m
        labels: {severity: warning, origin: exporter, kind: leader_flapping, type: leader_election}
        annotations:
          summary: 'The leader of etcd cluster {{ $labels.cluster }} keeps changing.'
          description: >-
            ${cause}
            A new raft term began at least {{ $value | printf "%.0f" }} times in {{ $labels.cluster }} within an hour, including any
            planned maintenance. Writes wait each time.
          resolved: 'The leader of etcd cluster {{ $labels.cluster }} changed too often.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
