groups:
  # A revision never goes back. The exporter confirms that it did, and reports it for an hour.
  - name: etcd-monitor-revision
    rules:
      - record: etcd_monitor:revision_mark
        expr: max by (cluster, cluster_id) (etcd_monitor_cluster_revision_mark)

      # The mark is the revision that the exporter remembers. An exporter without stored history
      # loses it by restarting together with etcd, but Prometheus still has it. The offset is longer
      # than a scrape interval, so that the older sample of a second exporter does not look like a fall.
      - record: etcd_monitor:revision_fell
        expr: |-
          group by (cluster) (etcd_monitor:revision_mark < last_over_time(etcd_monitor:revision_mark[12h] offset 3m))
          # The mark is also lowered if it came from a member with different data.
          unless on (cluster) max_over_time(etcd_monitor_member_data_differs[5m]) == 1

      # The `command` annotation queries the running exporter, because a new process would not have
      # the earlier revision.
      # Tested in rules/tests/exporter_revision.yml.
      - alert: EtcdRevisionWentBack
        # Fires when the cluster's revision has fallen in the last hour.
        expr: |-
          # starts
          # The exporter or Prometheus has seen the revision fall.
          max by (cluster) (etcd_monitor_cluster_revision_went_back == 1 or last_over_time(etcd_monitor:revision_fell[1h]))
          or (
            # holds
            group by (cluster) (ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing"})
            and on (cluster) (etcd_monitor:cluster_unseen or etcd_monitor_cluster_has_quorum == 0 and on (cluster) ALERTS{alertname="EtcdQuorumLost"})
          )
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: revision_went_back, type: data_consistency}
        annotations:
          summary: 'The revision of etcd cluster {{ $labels.cluster }} has gone backwards.'
          description: >-
            ${cause}
            {{ $labels.cluster }} lost data or was restored.
            If this was unplanned, stop all writers. Otherwise, restart clients that use watches.
          resolved: 'The revision of etcd cluster {{ $labels.cluster }} went backwards. The alert has expired, but clients may still need a restart.'
          command: curl -fsSG http://localhost:8080/api/v1/events -d type=revision_went_back,cluster_connected -d format=csv -d 'cluster={{ $labels.cluster | urlquery }}'
          run_on: the exporter's host, with https and a login if the exporter requires them
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Tested in rules/tests/exporter_revision.yml.
      - alert: EtcdMemberDataDiffers
        # Fires when a member has another revision than its peers at the same raft index.
        expr: |-
          # starts
          max by (cluster, member) (etcd_monitor_member_data_differs) == 1
          or (
            # holds
            group by (cluster, member) (ALERTS{alertname="EtcdMemberDataDiffers",alertstate="firing"})
            and on (cluster, member) etcd_monitor:member_unseen
            # clears
            unless on (cluster, member) (etcd_monitor_member_data_differs unless on (cluster) etcd_monitor:cluster_unseen)
          )
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: member_data_differs, type: data_consistency}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} has different data from its peers.'
          description: >-
            ${cause_of_member}
            Clients of {{ $labels.member }} may not see the same data as other clients of {{ $labels.cluster }}.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} had different data from its peers.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
