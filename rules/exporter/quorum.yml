groups:
  # Whether the cluster works. The exporter confirms the quorum with a read; it does
  # not count targets.
  - name: etcd-monitor-quorum
    rules:
      # Clusters whose last sample of the quorum is a minute old and differs from the one before.
      # With long scrape intervals, it may have caught an election.
      - record: etcd_monitor:quorum_unsettled
        expr: |-
          group by (cluster) (
            (time() - timestamp(etcd_monitor_cluster_has_quorum) >= 60 and etcd_monitor_cluster_has_quorum)
            # A sample that agrees with the one before is settled.
            unless etcd_monitor_cluster_has_quorum == last_over_time(etcd_monitor_cluster_has_quorum[5m] offset 2m)
          )

      # An election takes seconds, so `for` is a minute. If two exporters of one cluster disagree, the one
      # that sees a quorum is right, because its read succeeded. Outages shorter than `for` count if they
      # recur so often that keep_firing_for joins them. An exporter or a last member that keeps
      # crashing never responds for a whole minute, and needs the five-minute range.
      # keep_firing_for lasts as long as the failures stay in the windows of the burn rates.
      # Tested in rules/tests/exporter_quorum.yml.
      - alert: EtcdQuorumLost
        expr: |-
          # starts
          (
            (
              max by (cluster) (
                # If short outages keep recurring, the worst recent sample counts.
                (
                  min_over_time(etcd_monitor_cluster_has_quorum[2m])
                  and resets(etcd_monitor_cluster_has_quorum[20m]) >= 4 and avg_over_time(etcd_monitor_cluster_has_quorum[20m]) < 0.9
                )
                # Otherwise the latest sample counts, even after a lost scrape.
                or etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m])
                # If no exporter has one, as in a crash loop, the best recent sample counts.
                or on (cluster) max_over_time(etcd_monitor_cluster_has_quorum[5m])
              ) == 0
              or min by (cluster) (etcd_monitor:namesake_has_quorum) == 0
            )
            # A single scrape may only have caught an election.
            unless on (cluster) etcd_monitor:quorum_unsettled
          )
          or (
            # holds
            group by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing"})
            and on (cluster) etcd_monitor:cluster_unseen
            # clears
            unless on (cluster) (etcd_monitor_cluster_has_quorum unless on (cluster) etcd_monitor:namesake_unseen)
          )
        for: 1m
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: quorum_lost, type: cluster_health}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} {{ if printf "resets(etcd_monitor_cluster_has_quorum{cluster=%q}[20m]) >= 4" $labels.cluster | query }}keeps losing{{ else }}has lost{{ end }} its quorum.'
          description: >-
            ${cause}
            {{ if $value }}{{ $labels.cluster }} cannot be checked right now. The alert keeps firing until recovery is confirmed
            {{- else if printf "etcd_monitor_cluster_has_quorum{cluster=%q} == 0 and on (cluster) etcd_monitor:namesake_has_quorum == 0" $labels.cluster | query }}Several
            clusters have this name. Writes are failing in the one that {{ range printf "topk(1, etcd_monitor_cluster_has_quorum{cluster=%q} == 0)" $labels.cluster | query }}{{ .Labels.instance }}{{ end }} monitors
            {{- else if printf "etcd_monitor_cluster_has_quorum{cluster=%q} == 1 unless on (cluster) etcd_monitor:namesake_unseen" $labels.cluster | query }}The quorum is back for now, but
            writes to {{ $labels.cluster }} fail in each outage
            {{- else }}Writes to {{ $labels.cluster }} are failing{{ end }}. Do not remove members or use --force-new-cluster.
          resolved: 'etcd cluster {{ $labels.cluster }} had lost its quorum.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # A working exporter has a cluster_up series for every configured cluster, so a
      # cluster that is entirely gone shows as 0 rather than as missing data.
      # Tested in rules/tests/exporter_quorum.yml.
      - alert: EtcdClusterUnreachable
        expr: |-
          # starts
          max by (cluster) (
            # If short outages keep recurring, the worst recent sample counts.
            (
              min_over_time(etcd_monitor_cluster_up[3m])
              and resets(etcd_monitor_cluster_up[20m]) >= 4 and avg_over_time(etcd_monitor_cluster_up[20m]) < 0.9
            )
            # Otherwise the latest sample counts, even after a lost scrape.
            or etcd_monitor_cluster_up or last_over_time(etcd_monitor_cluster_up[1m])
            # If no exporter has one, the best recent sample counts.
            or on (cluster) max_over_time(etcd_monitor_cluster_up[5m])
          ) == 0
          or min by (cluster) (etcd_monitor:namesake_up) == 0
          or (
            # holds
            group by (cluster) (ALERTS{alertname="EtcdClusterUnreachable",alertstate="firing"})
            and on (cluster) etcd_monitor:cluster_unseen
            # clears
            unless on (cluster) (etcd_monitor_cluster_has_quorum unless on (cluster) etcd_monitor:namesake_unseen)
          )
        for: 2m
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: cluster_unreachable, type: cluster_health}
        annotations:
          summary: '{{ if printf "resets(etcd_monitor_cluster_up{cluster=%q}[20m]) >= 4" $labels.cluster | query }}etcd cluster {{ $labels.cluster }} keeps becoming unreachable{{ else }}No member of etcd cluster {{ $labels.cluster }} is responding{{ end }}.'
          description: >-
            ${cause}
            {{ if $value }}{{ $labels.cluster }} cannot be checked right now. The alert keeps firing until recovery is confirmed
            {{- else if printf "etcd_monitor_cluster_up{cluster=%q} == 0 and on (cluster) etcd_monitor:namesake_up == 0" $labels.cluster | query }}Several
            clusters may have this name. etcd-monitor at {{ range printf "topk(1, etcd_monitor_cluster_up{cluster=%q} == 0)" $labels.cluster | query }}{{ .Labels.instance }}{{ end }} cannot reach its own
            {{- else if printf "etcd_monitor_cluster_up{cluster=%q} == 1" $labels.cluster | query }}{{ $labels.cluster }} is responding
            for now, after repeated outages
            {{- else }}etcd-monitor cannot reach {{ $labels.cluster }}{{ end }}. Clients may or may not be affected.
          resolved: 'etcd cluster {{ $labels.cluster }} was unreachable.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # The counterpart for a cluster whose series is gone. After a cluster is
      # deliberately removed from the configuration, this resolves by itself within
      # an hour. If an exporter is down, the alert has its job and instance, so that
      # EtcdMonitorDown can mute the alert.
      - alert: EtcdClusterNoLongerObserved
        expr: >-
          (
            group by (cluster, job, instance) (etcd_monitor:exporter_missed)
            or on (cluster) group by (cluster) (last_over_time(etcd_monitor_cluster_up[1h]))
          )
          unless on (cluster) (etcd_monitor_cluster_up or etcd_monitor_cluster_quorum_unknown)
        for: 10m
        labels: {severity: warning, origin: exporter, kind: cluster_not_observed, type: monitoring}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} is no longer monitored.'
          description: >-
            {{ $labels.cluster }} is no longer being monitored. It was removed from the
            configuration, or its exporter is gone. Alerts that need the exporter cannot fire for this cluster.
          resolved: 'etcd cluster {{ $labels.cluster }} was not monitored.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Clusters that cannot lose another member, or have fewer than min_available_nodes. Learners
      # do not count, and clusters of one or two members never tolerate a failure. The limit may
      # exceed the number of members: an exporter that cannot reach the cluster does not know that
      # number, and exports the limit as configured.
      - record: etcd_monitor:voters_scarce
        expr: >-
          (
            max by (cluster) (last_over_time(etcd_monitor_cluster_failure_tolerance[3m])) == 0
            and on (cluster) last_over_time(etcd_monitor_cluster_voters[3m]) >= 3
          ) or (
            max by (cluster) (last_over_time(etcd_monitor_cluster_voters_up[3m]))
            < on (cluster) etcd_monitor:threshold{name="min_available_nodes"}
            < on (cluster) max by (cluster) (last_over_time(etcd_monitor_cluster_voters[3m]))
          )

      # A member that is being defragmented is unavailable on purpose, and only briefly. Each member
      # that comes back restarts `for`, because in a rolling restart the next one may go down before
      # any scrape has seen all of them up.
      - alert: EtcdNoFaultTolerance
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_cluster_voters_confirmed[3m]))
          and on (cluster) etcd_monitor:voters_scarce
          and on (cluster) last_over_time(etcd_monitor_cluster_has_quorum[3m]) == 1
          unless on (cluster) max_over_time(etcd_monitor_member_defrag_inflight[2m]) == 1
          unless on (cluster) last_over_time(etcd_monitor_member_up[3m]) > min_over_time(etcd_monitor_member_up[3m])
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: no_fault_tolerance, type: cluster_health}
        annotations:
          summary: 'Too few voting members of etcd cluster {{ $labels.cluster }} are working.'
          description: >-
            ${cause}
            {{ range printf "max by (cluster) (etcd_monitor_cluster_failure_tolerance{cluster=%q}) >= 0" $labels.cluster | query -}}
            {{ if value . }}Fewer members are up than min_available_nodes requires{{ else }}One more failure would
            cost the cluster its quorum{{ end }}. {{ end }}Do not restart or defragment a working member of {{ $labels.cluster }}.
          resolved: 'Too few voting members of etcd cluster {{ $labels.cluster }} were working.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Every election looks like this for one to three seconds. A member that the
      # exporter cannot reach is down, not partitioned: it does not have this
      # series.
      - alert: EtcdNetworkPartition
        expr: >-
          max by (cluster, member) (etcd_monitor_member_partition_suspected or last_over_time(etcd_monitor_member_partition_suspected[1m])) == 1
          unless on (cluster, member) (
            time() - timestamp(etcd_monitor_member_partition_suspected) >= 60 and etcd_monitor_member_partition_suspected
            unless etcd_monitor_member_partition_suspected == last_over_time(etcd_monitor_member_partition_suspected[5m] offset 2m)
          )
        for: 1m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: network_partition, type: network_partition}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is cut off from its peers.'
          description: >-
            ${cause_of_member}
            {{ $labels.member }} in {{ $labels.cluster }} has no current leader, so its clients cannot write.
            ${tolerance}
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was cut off from its peers.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # This pages together with EtcdQuorumLost, to say that restarting members will not help.
      # Tested in rules/tests/exporter_partition.yml.
      - alert: EtcdNetworkPartition
        expr: |-
          (
            # The member seems to be cut off, and no exporter sees a quorum.
            max by (cluster, member) (etcd_monitor_member_partition_suspected or last_over_time(etcd_monitor_member_partition_suspected[1m])) == 1
            and on (cluster) (
              max by (cluster) (etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m])) == 0
              or etcd_monitor:namesake_has_quorum == 0
            )
          )
          # A single scrape may only have caught an election.
          unless on (cluster) etcd_monitor:quorum_unsettled
        for: 1m
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: network_partition, type: network_partition}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} has no quorum, and {{ $labels.member }} seems cut off.'
          description: >-
            ${cause_of_member}
            Writes to {{ $labels.cluster }} are failing even though enough members are up. Do not restart or remove members yet.
          resolved: 'etcd cluster {{ $labels.cluster }} had no quorum, and members appeared to be cut off from their peers.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Open connections keep working despite a wrong certificate or a new firewall rule. If two
      # exporters disagree, the one that can connect is right. The page is also held while any
      # member refuses connections and the result for the cluster is unknown.
      # Tested in rules/tests/exporter_quorum_connections.yml.
      - alert: EtcdNewConnectionsFailing
        expr: |-
          # starts
          # No voting member accepts new connections.
          max by (cluster) (last_over_time(etcd_monitor_cluster_accepts_connections[150s])) == 0
          or min by (cluster) (etcd_monitor:namesake_accepts_connections) == 0
          or (
            # holds
            group by (cluster) (ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing",severity="critical"})
            and on (cluster) (etcd_monitor:cluster_unseen or etcd_monitor_member_accepts_connections == 0)
            # clears
            unless on (cluster) (etcd_monitor_cluster_accepts_connections unless on (cluster) etcd_monitor:namesake_unseen)
          )
        for: 3m
        keep_firing_for: 3m
        labels: {severity: critical, origin: exporter, kind: clients_locked_out, type: cluster_health}
        annotations:
          summary: 'New connections to etcd cluster {{ $labels.cluster }} are failing.'
          description: >-
            ${cause}
            {{ if $value }}{{ $labels.cluster }} cannot be checked right now. The alert keeps firing until recovery is confirmed
            {{- else }}etcd-monitor cannot open new connections to {{ $labels.cluster }}, so clients may be
            unable to reconnect{{ end }}. Do not restart clients.
          resolved: 'New connections to etcd cluster {{ $labels.cluster }} were failing.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # One exporter is enough: it will lose sight of the member when it reconnects.
      - alert: EtcdNewConnectionsFailing
        expr: min by (cluster, member) (last_over_time(etcd_monitor_member_accepts_connections[3m])) == 0
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: connections_failing, type: cluster_health}
        annotations:
          summary: 'New connections to member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} are failing.'
          description: >-
            ${cause_of_member}
            etcd-monitor cannot open new connections to {{ $labels.member }} in {{ $labels.cluster }}, so clients may be
            unable to reconnect.
          resolved: 'New connections to member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were failing.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
