groups:
  # Whether the cluster works. The exporter confirms the quorum with a read; it does
  # not count targets.
  - name: etcd-monitor-quorum
    rules:
      # Exporters of whose cluster no exporter can say whether it has a quorum. This holds the pages. A lost
      # exporter counts for as long as it has an identity, which is while EtcdMonitorDown is pending or firing.
      - record: etcd_monitor:cluster_unseen
        expr: |-
          group by (cluster, job, instance) (
            etcd_monitor:identity == 1
            unless on (cluster, subject) (etcd_monitor:identity and on (cluster, job, instance) (
              # One lost scrape does not count, because it would restart keep_firing_for.
              etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m])
              # Nor does a login that has never worked, or the exporter's pages would never end.
              or etcd_monitor_cluster_quorum_unknown{reason!~"no_answer|tls"} unless on (cluster, job, instance) etcd_monitor:quorum_seen
            ))
            # For /probe targets, only this alert says which clusters a lost exporter had.
            or ALERTS{alertname="EtcdClusterNoLongerObserved",instance!=""}
          )

      # What each exporter says of the quorum. Outages shorter than `for` count if they recur so often that
      # keep_firing_for joins them. An exporter or a last member that keeps crashing never responds for a
      # whole minute, and needs the five-minute range. If a target label has replaced the clusters' names, the
      # worst of them counts.
      - record: etcd_monitor:has_quorum
        expr: |-
          min by (cluster, job, instance) (
            # If short outages keep recurring, the worst recent sample counts.
            (
              min_over_time(etcd_monitor_cluster_has_quorum[2m])
              and resets(etcd_monitor_cluster_has_quorum[20m]) >= 4 and avg_over_time(etcd_monitor_cluster_has_quorum[20m]) < 0.9
            )
            # Otherwise the latest sample counts, even after a lost scrape.
            or etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m])
            # Older samples count if no exporter has a newer one. Otherwise, only bad news counts, and only from a target that still exists.
            or on (cluster) max_over_time(etcd_monitor_cluster_has_quorum[5m])
            or max_over_time(etcd_monitor_cluster_has_quorum[5m]) == 0 and on (job, instance) up
          )

      # If two exporters of one cluster disagree, the one that sees a quorum is right, because its read succeeded.
      - record: etcd_monitor:quorum_lost
        expr: >-
          etcd_monitor:has_quorum == 0 unless on (cluster, job, instance) (
            etcd_monitor:identity == 1 and on (cluster, subject) (etcd_monitor:identity and on (cluster, job, instance) etcd_monitor:has_quorum == 1)
          )

      # Clusters whose last sample of the quorum is a minute old and differs from the one before.
      # With long scrape intervals, it may have caught an election.
      - record: etcd_monitor:quorum_unsettled
        expr: |-
          group by (cluster) (
            (time() - timestamp(etcd_monitor_cluster_has_quorum) >= 60 and etcd_monitor_cluster_has_quorum)
            # A sample that agrees with the one before is settled.
            unless etcd_monitor_cluster_has_quorum == last_over_time(etcd_monitor_cluster_has_quorum[5m] offset 2m)
          )

      # An election takes seconds, so `for` is a minute. keep_firing_for lasts as long as the failures stay in
      # the windows of the burn rates.
      # Tested in rules/tests/exporter_quorum.yml.
      - alert: EtcdQuorumLost
        # Fires when members respond, but none serves a linearizable read, or such outages keep recurring.
        expr: |-
          # starts
          min by (cluster) (etcd_monitor:quorum_lost) unless on (cluster) etcd_monitor:quorum_unsettled
          or (
            # holds
            group by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing"})
            and on (cluster) etcd_monitor:cluster_unseen
          )
        for: 1m
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: quorum_lost, type: cluster_health}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} {{ if printf "resets(etcd_monitor_cluster_has_quorum{cluster=%q}[20m]) >= 4" $labels.cluster | query }}keeps losing{{ else }}has lost{{ end }} its quorum.'
          description: >-
            ${cause}
            {{ if $value }}{{ $labels.cluster }} cannot be checked right now. The alert keeps firing until recovery is confirmed
            {{- else if printf "etcd_monitor_cluster_has_quorum{cluster=%q} == 0 and on (cluster) etcd_monitor:has_quorum == 1" $labels.cluster | query }}Several
            clusters may have this name. Writes are failing in the one that {{ range printf "topk(1, etcd_monitor:quorum_lost{cluster=%q})" $labels.cluster | query }}{{ .Labels.instance }}{{ end }} monitors
            {{- else if printf "etcd_monitor_cluster_has_quorum{cluster=%q} == 1 unless on (cluster) etcd_monitor:cluster_unseen" $labels.cluster | query }}The quorum is back for now, but
            writes to {{ $labels.cluster }} fail in each outage
            {{- else }}Writes to {{ $labels.cluster }} are failing{{ end }}. Do not remove members or use --force-new-cluster.
          resolved: 'etcd cluster {{ $labels.cluster }} had lost its quorum.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Whether each exporter reaches the cluster, chosen from its samples as in etcd_monitor:has_quorum.
      - record: etcd_monitor:reachable
        expr: >-
          min by (cluster, job, instance) (
            (
              min_over_time(etcd_monitor_cluster_up[3m])
              and resets(etcd_monitor_cluster_up[20m]) >= 4 and avg_over_time(etcd_monitor_cluster_up[20m]) < 0.9
            )
            or etcd_monitor_cluster_up or last_over_time(etcd_monitor_cluster_up[1m])
            or on (cluster) max_over_time(etcd_monitor_cluster_up[5m])
            or max_over_time(etcd_monitor_cluster_up[5m]) == 0 and on (job, instance) up
          )

      # A working exporter has a cluster_up series for every configured cluster, so a
      # cluster that is entirely gone shows as 0 rather than as missing data.
      # Tested in rules/tests/exporter_quorum.yml.
      - alert: EtcdClusterUnreachable
        # Fires when no member responds to any exporter of the cluster, or such outages keep recurring.
        expr: |-
          # starts
          min by (cluster) (etcd_monitor:reachable == 0 unless on (cluster, job, instance) (
            etcd_monitor:identity == 1 and on (cluster, subject) (etcd_monitor:identity and on (cluster, job, instance) etcd_monitor:reachable == 1)
          ))
          or (
            # holds
            group by (cluster) (ALERTS{alertname="EtcdClusterUnreachable",alertstate="firing"})
            and on (cluster) etcd_monitor:cluster_unseen
          )
        for: 2m
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: cluster_unreachable, type: cluster_health}
        annotations:
          summary: '{{ if printf "resets(etcd_monitor_cluster_up{cluster=%q}[20m]) >= 4" $labels.cluster | query }}etcd cluster {{ $labels.cluster }} keeps becoming unreachable{{ else }}No member of etcd cluster {{ $labels.cluster }} is responding{{ end }}.'
          description: >-
            ${cause}
            {{ if $value }}{{ $labels.cluster }} cannot be checked right now. The alert keeps firing until recovery is confirmed
            {{- else if printf "etcd_monitor_cluster_up{cluster=%q} == 0 and on (cluster) etcd_monitor:reachable == 1" $labels.cluster | query }}Several
            clusters may have this name. etcd-monitor at {{ range printf "topk(1, etcd_monitor_cluster_up{cluster=%q} == 0)" $labels.cluster | query }}{{ .Labels.instance }}{{ end }} cannot reach its own
            {{- else if printf "etcd_monitor_cluster_up{cluster=%q} == 1" $labels.cluster | query }}{{ $labels.cluster }} is responding
            for now, after repeated outages
            {{- else }}etcd-monitor cannot reach {{ $labels.cluster }}{{ end }}. Clients may or may not be affected.
          resolved: 'etcd cluster {{ $labels.cluster }} was unreachable.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # A member that is being defragmented is unavailable on purpose, and only briefly. Each member
      # that comes back restarts `for`, because in a rolling restart the next one may go down before
      # any scrape has seen all of them up.
      - alert: EtcdNoFaultTolerance
        # Fires when one more failure would cost three or more members their quorum, or fewer than `min_available_nodes` respond.
        expr: |-
          max by (cluster) (last_over_time(etcd_monitor_cluster_voters_confirmed[3m]))
          and on (cluster) (
            # Clusters of one or two members never tolerate a failure.
            max by (cluster) (last_over_time(etcd_monitor_cluster_failure_tolerance[3m])) == 0
            and on (cluster) last_over_time(etcd_monitor_cluster_voters[3m]) >= 3
            # An exporter that cannot reach the cluster exports the limit as configured, which may exceed the number of members.
            or max by (cluster) (last_over_time(etcd_monitor_cluster_voters_up[3m]))
            < on (cluster) etcd_monitor:threshold{name="min_available_nodes"}
            < on (cluster) max by (cluster) (last_over_time(etcd_monitor_cluster_voters[3m]))
          )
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
        # Fires when a member responds, but is cut off from its peers.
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
        # Fires when a member seems cut off, and the quorum is lost.
        expr: >-
          max by (cluster, member) (etcd_monitor_member_partition_suspected or last_over_time(etcd_monitor_member_partition_suspected[1m])) == 1
          and on (cluster) etcd_monitor:quorum_lost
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
        # Fires when no voting member accepts a new connection from any exporter of the cluster.
        expr: |-
          # starts
          min by (cluster) (last_over_time(etcd_monitor_cluster_accepts_connections[150s]) == 0 unless on (cluster, job, instance) (
            etcd_monitor:identity == 1
            and on (cluster, subject) (
              etcd_monitor:identity
              and on (cluster, job, instance) min by (cluster, job, instance) (last_over_time(etcd_monitor_cluster_accepts_connections[150s])) == 1
            )
          ))
          or (
            # holds
            group by (cluster) (ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing",severity="critical"})
            and on (cluster) (
              etcd_monitor:cluster_unseen unless on (cluster, job, instance) etcd_monitor_cluster_accepts_connections
              or (etcd_monitor_cluster_has_quorum == 0 or etcd_monitor_member_accepts_connections == 0) unless on (cluster) etcd_monitor_cluster_accepts_connections
            )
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
        # Fires when a member accepts no new connection from an exporter.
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
