groups:
  - name: etcd-monitor-thresholds
    rules:
      - record: etcd_monitor:threshold
        expr: |-
          max by («cluster:», name«keep:, LABEL») (last_over_time(etcd_monitor_threshold[3m]))
  - name: etcd-monitor-identity
    rules:
      - record: etcd_monitor:identity
        expr: |-
          max by («cluster:», job, instance, subject«keep:, LABEL») (
            last_over_time(etcd_monitor_cluster_identity[6m])
            # An exporter that declares nothing stands alone.
            or on («cluster:», job, instance«keep:, LABEL») label_join(last_over_time(etcd_monitor_cluster_up[6m]) ^ 0, "subject", " ", "job", "instance")
            # A lost exporter keeps its subjects.
            or etcd_monitor:identity and on (job, instance) ALERTS{alertname="EtcdMonitorDown",severity!="none"}
            # After a restore, an exporter speaks for the old ID as long as another has it and confirms no quorum.
            or 0 * etcd_monitor:identity and on («cluster:», subject«keep:, LABEL») (
              etcd_monitor:identity == 1 unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_has_quorum == 1
            )
          )
  - name: etcd-monitor-yesterday
    interval: 1m
    rules:
      - record: etcd_monitor:exporter_seen
        expr: |-
          group by (job, instance«keep:, LABEL») (last_over_time(etcd_monitor_build_info[1d]))
      - record: etcd_monitor:quorum_seen
        expr: |-
          group by («cluster:», job, instance«keep:, LABEL») (
            max_over_time(etcd_monitor_cluster_has_quorum[1d]) == 1
            or etcd_monitor_cluster_quorum_unknown and on («cluster:»«keep:, LABEL») etcd_monitor:quorum_seen unless on («cluster:»«keep:, LABEL») etcd_monitor_cluster_has_quorum
          )
  - name: etcd-monitor-quorum
    rules:
      - record: etcd_monitor:cluster_unseen
        expr: |-
          group by («cluster:», job, instance«keep:, LABEL») (
            etcd_monitor:identity == 1
            unless on («cluster:», subject«keep:, LABEL») (etcd_monitor:identity and on («cluster:», job, instance«keep:, LABEL») (
              # One lost scrape does not count, because it would restart keep_firing_for.
              etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m])
              # Nor does a login that has never worked, or the exporter's pages would never end.
              or etcd_monitor_cluster_quorum_unknown{reason!~"no_answer|tls"} unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor:quorum_seen
            ))
            # For /probe targets, only this alert says which clusters a lost exporter had.
            or ALERTS{alertname="EtcdClusterNoLongerObserved",instance!=""}
          )
      - record: etcd_monitor:has_quorum
        expr: |-
          min by («cluster:», job, instance«keep:, LABEL») (
            # If short outages keep recurring, the worst recent sample counts.
            (
              min_over_time(etcd_monitor_cluster_has_quorum[2m])
              and resets(etcd_monitor_cluster_has_quorum[20m]) >= 4 and avg_over_time(etcd_monitor_cluster_has_quorum[20m]) < 0.9
            )
            # Otherwise the latest sample counts, even after a lost scrape.
            or etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m])
            # Older samples count if no exporter has a newer one. Otherwise, only bad news counts, and only from a target that still exists.
            or on («cluster:»«keep:, LABEL») max_over_time(etcd_monitor_cluster_has_quorum[5m])
            or max_over_time(etcd_monitor_cluster_has_quorum[5m]) == 0 and on (job, instance) up
          )
      - record: etcd_monitor:quorum_lost
        expr: |-
          etcd_monitor:has_quorum == 0 unless on («cluster:», job, instance«keep:, LABEL») (
            etcd_monitor:identity == 1 and on («cluster:», subject«keep:, LABEL») (etcd_monitor:identity and on («cluster:», job, instance«keep:, LABEL») etcd_monitor:has_quorum == 1)
          )
      - record: etcd_monitor:quorum_unsettled
        expr: |-
          group by («cluster:»«keep:, LABEL») (
            (time() - timestamp(etcd_monitor_cluster_has_quorum) >= 60 and etcd_monitor_cluster_has_quorum)
            # A sample that agrees with the one before is settled.
            unless etcd_monitor_cluster_has_quorum == last_over_time(etcd_monitor_cluster_has_quorum[5m] offset 2m)
          )
      - alert: EtcdQuorumLost
        expr: |-
          # starts
          min by («cluster:»«keep:, LABEL») (etcd_monitor:quorum_lost) unless on («cluster:»«keep:, LABEL») etcd_monitor:quorum_unsettled
          or (
            # holds
            group by («cluster:»«keep:, LABEL») (ALERTS{alertname="EtcdQuorumLost",alertstate="firing"})
            and on («cluster:»«keep:, LABEL») etcd_monitor:cluster_unseen
          )
        for: 1m
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: quorum_lost, type: cluster_health}
        annotations:
          summary: 'etcd cluster {{ $labels.«cluster:» }} {{ if printf "resets(etcd_monitor_cluster_has_quorum{«cluster:»=%q«keep:,LABEL=%q»}[20m]) >= 4" $labels.«cluster:»«keep: $labels.LABEL» | query }}keeps losing{{ else }}has lost{{ end }} its quorum.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='quorum_lost'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='quorum_lost'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} {{ if $value }}{{ $labels.«cluster:» }} cannot be checked right now. The alert keeps firing until recovery is confirmed {{- else if printf "etcd_monitor_cluster_has_quorum{«cluster:»=%q«keep:,LABEL=%q»} == 0 and on («cluster:»«keep:, LABEL») etcd_monitor:has_quorum == 1" $labels.«cluster:»«keep: $labels.LABEL» | query }}Several clusters may have this name. Writes are failing in the one that {{ range printf "topk(1, etcd_monitor:quorum_lost{«cluster:»=%q«keep:,LABEL=%q»})" $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.instance }}{{ end }} monitors {{- else if printf "etcd_monitor_cluster_has_quorum{«cluster:»=%q«keep:,LABEL=%q»} == 1 unless on («cluster:»«keep:, LABEL») etcd_monitor:cluster_unseen" $labels.«cluster:»«keep: $labels.LABEL» | query }}The quorum is back for now, but writes to {{ $labels.«cluster:» }} fail in each outage {{- else }}Writes to {{ $labels.«cluster:» }} are failing{{ end }}. Do not remove members or use --force-new-cluster.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} had lost its quorum.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdQuorumLost.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - record: etcd_monitor:reachable
        expr: |-
          min by («cluster:», job, instance«keep:, LABEL») (
            (
              min_over_time(etcd_monitor_cluster_up[3m])
              and resets(etcd_monitor_cluster_up[20m]) >= 4 and avg_over_time(etcd_monitor_cluster_up[20m]) < 0.9
            )
            or etcd_monitor_cluster_up or last_over_time(etcd_monitor_cluster_up[1m])
            or on («cluster:»«keep:, LABEL») max_over_time(etcd_monitor_cluster_up[5m])
            or max_over_time(etcd_monitor_cluster_up[5m]) == 0 and on (job, instance) up
          )
      - alert: EtcdClusterUnreachable
        expr: |-
          # starts
          min by («cluster:»«keep:, LABEL») (etcd_monitor:reachable == 0 unless on («cluster:», job, instance«keep:, LABEL») (
            etcd_monitor:identity == 1 and on («cluster:», subject«keep:, LABEL») (etcd_monitor:identity and on («cluster:», job, instance«keep:, LABEL») etcd_monitor:reachable == 1)
          ))
          or (
            # holds
            group by («cluster:»«keep:, LABEL») (ALERTS{alertname="EtcdClusterUnreachable",alertstate="firing"})
            and on («cluster:»«keep:, LABEL») etcd_monitor:cluster_unseen
          )
        for: 2m
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: cluster_unreachable, type: cluster_health}
        annotations:
          summary: '{{ if printf "resets(etcd_monitor_cluster_up{«cluster:»=%q«keep:,LABEL=%q»}[20m]) >= 4" $labels.«cluster:»«keep: $labels.LABEL» | query }}etcd cluster {{ $labels.«cluster:» }} keeps becoming unreachable{{ else }}No member of etcd cluster {{ $labels.«cluster:» }} is responding{{ end }}.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='cluster_unreachable'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='cluster_unreachable'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} {{ if $value }}{{ $labels.«cluster:» }} cannot be checked right now. The alert keeps firing until recovery is confirmed {{- else if printf "etcd_monitor_cluster_up{«cluster:»=%q«keep:,LABEL=%q»} == 0 and on («cluster:»«keep:, LABEL») etcd_monitor:reachable == 1" $labels.«cluster:»«keep: $labels.LABEL» | query }}Several clusters may have this name. etcd-monitor at {{ range printf "topk(1, etcd_monitor_cluster_up{«cluster:»=%q«keep:,LABEL=%q»} == 0)" $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.instance }}{{ end }} cannot reach its own {{- else if printf "etcd_monitor_cluster_up{«cluster:»=%q«keep:,LABEL=%q»} == 1" $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ $labels.«cluster:» }} is responding for now, after repeated outages {{- else }}etcd-monitor cannot reach {{ $labels.«cluster:» }}{{ end }}. Clients may or may not be affected.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} was unreachable.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterUnreachable.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdNoFaultTolerance
        expr: |-
          max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_cluster_voters_confirmed[3m]))
          and on («cluster:»«keep:, LABEL») (
            # Clusters of one or two members never tolerate a failure.
            max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_cluster_failure_tolerance[3m])) == 0
            and on («cluster:»«keep:, LABEL») last_over_time(etcd_monitor_cluster_voters[3m]) >= 3
            # An exporter that cannot reach the cluster exports the limit as configured, which may exceed the number of members.
            or max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_cluster_voters_up[3m]))
            < on («cluster:»«keep:, LABEL») etcd_monitor:threshold{name="min_available_nodes"}
            < on («cluster:»«keep:, LABEL») max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_cluster_voters[3m]))
          )
          and on («cluster:»«keep:, LABEL») last_over_time(etcd_monitor_cluster_has_quorum[3m]) == 1
          unless on («cluster:»«keep:, LABEL») max_over_time(etcd_monitor_member_defrag_inflight[2m]) == 1
          unless on («cluster:»«keep:, LABEL») last_over_time(etcd_monitor_member_up[3m]) > min_over_time(etcd_monitor_member_up[3m])
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: no_fault_tolerance, type: cluster_health}
        annotations:
          summary: 'Too few voting members of etcd cluster {{ $labels.«cluster:» }} are working.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='no_fault_tolerance'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='no_fault_tolerance'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} {{ range printf "max by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_failure_tolerance{«cluster:»=%q«keep:,LABEL=%q»}) >= 0" $labels.«cluster:»«keep: $labels.LABEL» | query -}} {{ if value . }}Fewer members are up than min_available_nodes requires{{ else }}One more failure would cost the cluster its quorum{{ end }}. {{ end }}Do not restart or defragment a working member of {{ $labels.«cluster:» }}.
          resolved: 'Too few voting members of etcd cluster {{ $labels.«cluster:» }} were working.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNoFaultTolerance.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdNetworkPartition
        expr: |-
          max by («cluster:», member«keep:, LABEL») (etcd_monitor_member_partition_suspected or last_over_time(etcd_monitor_member_partition_suspected[1m])) == 1 unless on («cluster:», member«keep:, LABEL») (
            time() - timestamp(etcd_monitor_member_partition_suspected) >= 60 and etcd_monitor_member_partition_suspected
            unless etcd_monitor_member_partition_suspected == last_over_time(etcd_monitor_member_partition_suspected[5m] offset 2m)
          )
        for: 1m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: network_partition, type: network_partition}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} is cut off from its peers.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='network_partition',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='network_partition',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.member }} in {{ $labels.«cluster:» }} has no current leader, so its clients cannot write. {{ range printf "max by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_failure_tolerance{«cluster:»=%q«keep:,LABEL=%q»})" $labels.«cluster:»«keep: $labels.LABEL» | query -}} {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure {{- else if eq (value .) 0.0 }}One more failure would cost the cluster its quorum {{- else }}The cluster has lost its quorum. Do not remove members{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was cut off from its peers.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNetworkPartition.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdNetworkPartition
        expr: |-
          max by («cluster:», member«keep:, LABEL») (etcd_monitor_member_partition_suspected or last_over_time(etcd_monitor_member_partition_suspected[1m])) == 1 and on («cluster:»«keep:, LABEL») etcd_monitor:quorum_lost unless on («cluster:»«keep:, LABEL») etcd_monitor:quorum_unsettled
        for: 1m
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: network_partition, type: network_partition}
        annotations:
          summary: 'etcd cluster {{ $labels.«cluster:» }} has no quorum, and {{ $labels.member }} seems cut off.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='network_partition',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='network_partition',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} Writes to {{ $labels.«cluster:» }} are failing even though enough members are up. Do not restart or remove members yet.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} had no quorum, and members appeared to be cut off from their peers.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNetworkPartition.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdNewConnectionsFailing
        expr: |-
          # starts
          min by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_cluster_accepts_connections[150s]) == 0 unless on («cluster:», job, instance«keep:, LABEL») (
            etcd_monitor:identity == 1
            and on («cluster:», subject«keep:, LABEL») (
              etcd_monitor:identity
              and on («cluster:», job, instance«keep:, LABEL») min by («cluster:», job, instance«keep:, LABEL») (last_over_time(etcd_monitor_cluster_accepts_connections[150s])) == 1
            )
          ))
          or (
            # holds
            group by («cluster:»«keep:, LABEL») (ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing",severity="critical"})
            and on («cluster:»«keep:, LABEL») (
              etcd_monitor:cluster_unseen unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_accepts_connections
              or (etcd_monitor_cluster_has_quorum == 0 or etcd_monitor_member_accepts_connections == 0) unless on («cluster:»«keep:, LABEL») etcd_monitor_cluster_accepts_connections
            )
          )
        for: 3m
        keep_firing_for: 3m
        labels: {severity: critical, origin: exporter, kind: clients_locked_out, type: cluster_health}
        annotations:
          summary: 'New connections to etcd cluster {{ $labels.«cluster:» }} are failing.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='clients_locked_out'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='clients_locked_out'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} {{ if $value }}{{ $labels.«cluster:» }} cannot be checked right now. The alert keeps firing until recovery is confirmed {{- else }}etcd-monitor cannot open new connections to {{ $labels.«cluster:» }}, so clients may be unable to reconnect{{ end }}. Do not restart clients.
          resolved: 'New connections to etcd cluster {{ $labels.«cluster:» }} were failing.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNewConnectionsFailing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdNewConnectionsFailing
        expr: |-
          min by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_accepts_connections[3m])) == 0
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: connections_failing, type: cluster_health}
        annotations:
          summary: 'New connections to member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} are failing.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='connections_failing',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='connections_failing',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} etcd-monitor cannot open new connections to {{ $labels.member }} in {{ $labels.«cluster:» }}, so clients may be unable to reconnect.
          resolved: 'New connections to member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} were failing.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNewConnectionsFailing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-availability
    rules:
      - record: etcd_monitor:observed_seconds:2m
        expr: |-
          group by («cluster:», subject, job, instance«keep:, LABEL») (etcd_monitor:identity and on («cluster:», subject«keep:, LABEL») etcd_monitor:identity == 1) * on («cluster:», job, instance«keep:, LABEL») group_left () sum by («cluster:», job, instance«keep:, LABEL») (sum_over_time((
            irate(etcd_monitor_cluster_availability_seconds_total{status!="unobserved"}[5m]) and etcd_monitor_cluster_availability_seconds_total
          )[2m:5s])) * 5 > 0 and on («cluster:», job, instance«keep:, LABEL») (
            irate(etcd_monitor_cluster_availability_seconds_total{status!="unobserved"}[5m]) > 0 and etcd_monitor_cluster_availability_seconds_total
          )
      - record: etcd_monitor:available_seconds:2m
        expr: |-
          group by («cluster:», subject, job, instance«keep:, LABEL») (etcd_monitor:observed_seconds:2m) * on («cluster:», job, instance«keep:, LABEL») group_left () sum by («cluster:», job, instance«keep:, LABEL») (sum_over_time((
            irate(etcd_monitor_cluster_availability_seconds_total{status="available"}[5m]) and etcd_monitor_cluster_availability_seconds_total
          )[2m:5s])) * 5
      - record: etcd_monitor:best_availability:ratio
        expr: |-
          avg_over_time(max by («cluster:», subject«keep:, LABEL») (
            group by («cluster:», subject, job, instance«keep:, LABEL») (etcd_monitor:observed_seconds:2m)
            * on («cluster:», job, instance«keep:, LABEL») group_left () (
              sum by («cluster:», job, instance«keep:, LABEL») (irate(etcd_monitor_cluster_availability_seconds_total{status="available"}[5m]))
              / (sum by («cluster:», job, instance«keep:, LABEL») (irate(etcd_monitor_cluster_availability_seconds_total{status!="unobserved"}[5m])) > 0.6)
              and on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_availability_seconds_total{status="available"}
            )
          )[2m:5s]) and on («cluster:», subject«keep:, LABEL») etcd_monitor:observed_seconds:2m
      - record: etcd_monitor:availability:ratio
        expr: |-
          # Of several clusters with one name, the worst counts.
          min by («cluster:»«keep:, LABEL») (
            # A confirmed quorum wins.
            etcd_monitor:best_availability:ratio == 1
            # An outage is measured by the exporters that saw the whole two minutes. One that has confirmed
            # much less than another is cut off. Smaller differences come from the timing of scrapes.
            or on («cluster:», subject«keep:, LABEL») avg by («cluster:», subject«keep:, LABEL») (
              (etcd_monitor:available_seconds:2m > on («cluster:», subject«keep:, LABEL») group_left () max by («cluster:», subject«keep:, LABEL») (etcd_monitor:available_seconds:2m) - 15)
              / (etcd_monitor:observed_seconds:2m > 112)
            )
            or on («cluster:», subject«keep:, LABEL») etcd_monitor:best_availability:ratio
          )
  - name: etcd-monitor-partition
    rules:
      - alert: EtcdNetworkPartition
        expr: |-
          min by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m])) != on («cluster:»«keep:, LABEL») max by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m])) unless on («cluster:»«keep:, LABEL») (etcd_monitor:quorum_lost or etcd_monitor:quorum_unsettled)
        for: 1m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: exporters_disagree, type: network_partition}
        annotations:
          summary: 'Two etcd-monitor instances disagree on whether etcd cluster {{ $labels.«cluster:» }} has a quorum.'
          description: >-
            One instance sees a quorum in {{ $labels.«cluster:» }} and another does not. The network between their locations may be partitioned, in which case clients on the wrong side cannot write.
          resolved: 'Two etcd-monitor instances disagreed on whether etcd cluster {{ $labels.«cluster:» }} had a quorum.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNetworkPartition.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdSplitBrain
        expr: |-
          # starts
          # An exporter sees two leaders.
          max by («cluster:»«keep:, LABEL») (
            etcd_monitor_cluster_split_brain{reason="leaders"} or last_over_time(etcd_monitor_cluster_split_brain{reason="leaders"}[30s])
          ) == 1
          or (
            # holds
            group by («cluster:»«keep:, LABEL») (ALERTS{alertname="EtcdSplitBrain",alertstate="firing"})
            and on («cluster:»«keep:, LABEL») (
              etcd_monitor:cluster_unseen or etcd_monitor_cluster_has_quorum == 0 and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdQuorumLost"}
              or max by («cluster:», member«keep:, LABEL») (etcd_monitor_member_up) == 0
            )
          )
        for: 30s
        keep_firing_for: 3m
        labels: {severity: critical, origin: exporter, kind: split_brain, type: leader_election}
        annotations:
          summary: >-
            Split brain: etcd cluster {{ $labels.«cluster:» }} {{ if printf "max(etcd_monitor_cluster_split_brain{«cluster:»=%q«keep:,LABEL=%q»,reason='leaders'}) == 0" $labels.«cluster:»«keep: $labels.LABEL» | query }}may still have more than one leader{{ else }}has several active leaders{{ end }}.
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='split_brain'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='split_brain'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} As long as several members lead, the data in {{ $labels.«cluster:» }} diverges with every write. Stop all writes to every part. The alert keeps firing until all members can be checked.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} had more than one leader.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSplitBrain.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdClusterIDMismatch
        expr: |-
          # starts
          # An exporter sees more than one cluster ID.
          max by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_ids or last_over_time(etcd_monitor_cluster_ids[1m])) > 1
          or (
            # holds
            0 * group by («cluster:»«keep:, LABEL») (ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing",severity="critical"})
            and on («cluster:»«keep:, LABEL») (etcd_monitor:endpoint_unseen or etcd_monitor:cluster_unseen unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_ids)
          )
        for: 2m
        keep_firing_for: 3m
        labels: {severity: critical, origin: exporter, kind: cluster_id_mismatch, type: cluster_health}
        annotations:
          summary: 'The endpoints of etcd cluster {{ $labels.«cluster:» }} belong to {{ if $value }}{{ $value | humanize }} {{ end }}different clusters.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='cluster_id_mismatch'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='cluster_id_mismatch'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} {{ if $value }}A member of {{ $labels.«cluster:» }} was started as a new cluster, or the configuration mixes clusters. Clients may see different data{{ else }}Not all endpoints of {{ $labels.«cluster:» }} can be checked right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'The endpoints of etcd cluster {{ $labels.«cluster:» }} belonged to different clusters.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterIDMismatch.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdClusterIDMismatch
        expr: |-
          count by («cluster:»«keep:, LABEL») (group by («cluster:», cluster_id«keep:, LABEL») (last_over_time(etcd_monitor_member_info[3m]))) > on («cluster:»«keep:, LABEL») max by («cluster:»«keep:, LABEL») (
            count by («cluster:», job, instance«keep:, LABEL») (group by («cluster:», job, instance, cluster_id«keep:, LABEL») (last_over_time(etcd_monitor_member_info[3m])))
          )
        for: 15m
        labels: {severity: warning, origin: exporter, kind: cluster_id_mismatch, type: cluster_health}
        annotations:
          summary: '{{ $value | humanize }} different clusters are monitored as etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            Several etcd-monitor instances use the name {{ $labels.«cluster:» }} for {{ $value | humanize }} clusters with different IDs. Alerts and dashboards cannot tell them apart. Give each cluster a unique name.
          resolved: 'Different clusters were monitored as etcd cluster {{ $labels.«cluster:» }}.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterIDMismatch.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - record: etcd_monitor:leader_changes:count1h
        expr: |-
          max by («cluster:»«keep:, LABEL») (
            last_over_time(etcd_monitor_cluster_leader_changes_total[1h]) - min_over_time(etcd_monitor_cluster_leader_changes_total[1h])
            or label_replace(
              changes(etcd_monitor_cluster_leader_changes_total[1h]) - resets(etcd_monitor_cluster_leader_changes_total[1h])
            , "across", "restarts", "", "")
          )
      - alert: EtcdLeaderFlapping
        expr: |-
          etcd_monitor:leader_changes:count1h > on («cluster:»«keep:, LABEL») (
            etcd_monitor:threshold{name="max_leader_changes_per_hour"}
            + on («cluster:»«keep:, LABEL») clamp_min(max by («cluster:»«keep:, LABEL») (max_over_time(etcd_monitor_cluster_voters[1h])) - 3, 0)
          )
        keep_firing_for: 15m
        labels: {severity: warning, origin: exporter, kind: leader_flapping, type: leader_election}
        annotations:
          summary: 'The leader of etcd cluster {{ $labels.«cluster:» }} keeps changing.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='leader_flapping'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='leader_flapping'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} A new raft term began at least {{ $value | printf "%.0f" }} times in {{ $labels.«cluster:» }} within an hour, including any planned maintenance. Writes wait each time.
          resolved: 'The leader of etcd cluster {{ $labels.«cluster:» }} changed too often.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLeaderFlapping.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-members
    rules:
      - alert: EtcdMemberDown
        expr: |-
          min by («cluster:», member«keep:, LABEL») (etcd_monitor_member_down or last_over_time(etcd_monitor_member_down[1m]) unless etcd_monitor_member_configured) == 1 unless on («cluster:», member«keep:, LABEL») max_over_time(etcd_monitor_member_defrag_inflight[2m]) == 1
        for: 3m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: member_down, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} is down.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='member_down',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='member_down',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.member }} in {{ $labels.«cluster:» }} is not responding to etcd-monitor. {{ range printf "max by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_failure_tolerance{«cluster:»=%q«keep:,LABEL=%q»})" $labels.«cluster:»«keep: $labels.LABEL» | query -}} {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure {{- else if eq (value .) 0.0 }}One more failure would cost the cluster its quorum {{- else }}The cluster has lost its quorum. Do not remove members{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was down.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - record: etcd_monitor:endpoint_never_reached
        expr: |-
          max by («cluster:», endpoint«keep:, LABEL») (label_replace(label_join(
            etcd_monitor_member_unreachable{member="",reason=~"dns|refused|unreachable|timeout"}
            or last_over_time(etcd_monitor_member_unreachable{member="",reason=~"dns|refused|unreachable|timeout"}[1m])
            unless on («cluster:»«keep:, LABEL») etcd_monitor_cluster_up
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")) == 1 unless on («cluster:», endpoint«keep:, LABEL») label_replace(label_join(last_over_time(etcd_monitor_member_unreachable{member!=""}[2m]), "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")
      - alert: EtcdMemberDown
        expr: |-
          etcd_monitor:endpoint_never_reached and on («cluster:»«keep:, LABEL») (
            (last_over_time(etcd_monitor_member_configured[3m]) unless on («cluster:», member«keep:, LABEL») last_over_time(etcd_monitor_member_up[2m]))
            or last_over_time(etcd_monitor_cluster_voters[3m]) < 3
          ) or on («cluster:», endpoint«keep:, LABEL») (
            group by («cluster:», endpoint«keep:, LABEL») (ALERTS{alertname="EtcdMemberDown",kind="endpoint_down",alertstate="firing"})
            and on («cluster:», endpoint«keep:, LABEL») last_over_time(etcd_monitor:endpoint_never_reached[3m])
            unless on («cluster:»«keep:, LABEL») etcd_monitor_cluster_up
          )
        for: 3m
        labels: {severity: warning, origin: exporter, kind: endpoint_down, type: cluster_health}
        annotations:
          summary: 'The endpoint {{ $labels.endpoint }} of etcd cluster {{ $labels.«cluster:» }} is not responding.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='endpoint_down'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='endpoint_down'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.endpoint }} has not responded since etcd-monitor was started{{ with printf "group by (reason«keep:, LABEL») (last_over_time(etcd_monitor_member_unreachable{«cluster:»=%q«keep:,LABEL=%q»,endpoint=%q}[3m]) or last_over_time(etcd_monitor_member_unreachable{«cluster:»=%q«keep:,LABEL=%q»,exported_endpoint=%q}[3m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.endpoint $labels.«cluster:»«keep: $labels.LABEL» $labels.endpoint | query | sortByLabel "reason" }} ({{ range $i, $e := . }}{{ if $i }}, {{ end }}{{ .Labels.reason }}{{ end }}){{ end }}. A member of {{ $labels.«cluster:» }} is down or never joined, or the address is out of date. {{ range printf "max by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_failure_tolerance{«cluster:»=%q«keep:,LABEL=%q»})" $labels.«cluster:»«keep: $labels.LABEL» | query -}} {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure {{- else if eq (value .) 0.0 }}One more failure would cost the cluster its quorum {{- else }}The cluster has lost its quorum. Do not remove members{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'The endpoint {{ $labels.endpoint }} of etcd cluster {{ $labels.«cluster:» }} was not responding.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdMemberRestarting
        expr: |-
          max by («cluster:», member«keep:, LABEL») (resets(etcd_monitor_member_cpu_seconds_total[1h])) >= 3
          unless (
            max by («cluster:», member«keep:, LABEL») (resets(etcd_monitor_member_cpu_seconds_total[1h])) == 3
            # No member is more than one turn behind. The hour may begin in the middle of a rolling restart.
            and max by («cluster:», member«keep:, LABEL») (resets(etcd_monitor_member_cpu_seconds_total[2h])) <= on («cluster:»«keep:, LABEL») group_left ()
              1 + min by («cluster:»«keep:, LABEL») (max by («cluster:», member«keep:, LABEL») (resets(etcd_monitor_member_cpu_seconds_total[2h])))
            # With fewer members, each restart is an outage.
            and on («cluster:»«keep:, LABEL») count by («cluster:»«keep:, LABEL») (group by («cluster:», member«keep:, LABEL») (resets(etcd_monitor_member_cpu_seconds_total[1h]))) >= 3
            # The members did not wait for each other.
            unless on («cluster:»«keep:, LABEL») max by («cluster:»«keep:, LABEL») (min_over_time(etcd_monitor_cluster_has_quorum[1h])) == 0
          )
        labels: {severity: warning, origin: exporter, kind: member_restarting, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} keeps restarting.'
          description: >-
            {{ $labels.member }} in {{ $labels.«cluster:» }} restarted at least {{ $value | printf "%.0f" }} times within an hour.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} restarted repeatedly.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberRestarting.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdMemberUnstarted
        expr: |-
          max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_cluster_unstarted[3m])) > 0
        for: 10m
        labels: {severity: warning, origin: exporter, kind: member_unstarted, type: cluster_health}
        annotations:
          summary: 'etcd cluster {{ $labels.«cluster:» }} has a member that was added but never started.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='member_unstarted'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='member_unstarted'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} Members of {{ $labels.«cluster:» }} that have never started: {{ $value | humanize }}. If they are voting members, they raise the quorum size. {{ range printf "max by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_failure_tolerance{«cluster:»=%q«keep:,LABEL=%q»})" $labels.«cluster:»«keep: $labels.LABEL» | query -}} {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure {{- else if eq (value .) 0.0 }}One more failure would cost the cluster its quorum {{- else }}The cluster has lost its quorum. Do not remove members{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} had a member that was added but not started.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}' member list -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberUnstarted.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdLearnerStuck
        expr: |-
          max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_is_learner[15m])) == 1
        for: 1h
        labels: {severity: warning, origin: exporter, kind: learner_stuck, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} is still a learner.'
          description: >-
            {{ $labels.member }} in {{ $labels.«cluster:» }} is still a learner. A learner does not vote, so it adds no fault tolerance until it is promoted.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was a learner for too long.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}' endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLearnerStuck.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdVersionSkew
        expr: |-
          count by («cluster:»«keep:, LABEL») (
            group by («cluster:», version«keep:, LABEL») (last_over_time(etcd_monitor_member_info{version!=""}[15m]))
          ) > 1
        for: 24h
        labels: {severity: info, origin: exporter, kind: version_skew, type: version}
        annotations:
          summary: 'etcd cluster {{ $labels.«cluster:» }} is still running {{ $value | humanize }} different versions.'
          description: >-
            An upgrade of {{ $labels.«cluster:» }} was probably left unfinished {{- range $i, $v := printf "count by (version«keep:, LABEL») (group by (member, version«keep:, LABEL») (last_over_time(etcd_monitor_member_info{«cluster:»=%q«keep:,LABEL=%q»,version!=\"\"}[3m])))" $labels.«cluster:»«keep: $labels.LABEL» | query | sortByLabel "version" }}{{ if $i }},{{ else }}. Members by version:{{ end }} {{ .Labels.version }} ({{ .Value | humanize }}){{ end }}.
          resolved: 'The members of etcd cluster {{ $labels.«cluster:» }} were running different versions.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}' endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdVersionSkew.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdDowngradeOpen
        expr: |-
          max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_member_downgrade_enabled[15m])) == 1
        for: 24h
        labels: {severity: info, origin: exporter, kind: downgrade_open, type: version}
        annotations:
          summary: 'A downgrade of etcd cluster {{ $labels.«cluster:» }} is still pending.'
          description: >-
            A downgrade of {{ $labels.«cluster:» }} was enabled, but neither completed nor cancelled. While it is pending, no upgrade takes effect, and new members can join only with the older version.
          resolved: 'A downgrade of etcd cluster {{ $labels.«cluster:» }} was pending.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}' endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDowngradeOpen.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdMembershipChanged
        expr: |-
          max by («cluster:»«keep:, LABEL») (increase(etcd_monitor_cluster_membership_changes_total[15m])) > 0
        labels: {severity: info, origin: exporter, kind: membership_changed, type: cluster_health}
        annotations:
          summary: 'The membership of etcd cluster {{ $labels.«cluster:» }} has changed.'
          description: >-
            Members of {{ $labels.«cluster:» }} were added, removed or promoted within the last 15 minutes.
          resolved: 'The membership of etcd cluster {{ $labels.«cluster:» }} changed.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}' member list -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMembershipChanged.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdRevisionLag
        expr: |-
          max by («cluster:», member«keep:, LABEL») (
            max without (member) (last_over_time(etcd_monitor_member_revision[3m]))
            - ignoring (member) group_right () last_over_time(etcd_monitor_member_revision[3m])
          ) > on («cluster:»«keep:, LABEL») group_left () clamp_min(30 * max by («cluster:»«keep:, LABEL») (deriv(etcd_monitor_member_revision[5m])), 1000)
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: revision_lag, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} is falling behind.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='revision_lag',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='revision_lag',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.member }} in {{ $labels.«cluster:» }} is {{ $value | printf "%.0f" }} revisions behind the other members. Serializable reads from it return stale data, and it cannot take over if another member fails.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was behind the others.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}' endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdRevisionLag.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-alarms
    rules:
      - record: etcd_monitor:alarm_listed
        expr: |-
          group by («cluster:», member, alarm«keep:, LABEL») (etcd_monitor_member_alarm_active) or 0 * group by («cluster:», member, alarm«keep:, LABEL») (
            last_over_time(etcd_monitor_member_alarm_active[1h]) and on («cluster:»«keep:, LABEL») etcd_monitor_member_alarm_active
          )
      - alert: EtcdAlarmActive
        expr: |-
          # starts
          # A member reports the alarm.
          max by («cluster:», member, alarm«keep:, LABEL») (etcd_monitor_member_alarm_active) == 1
          or (
            # No member responds, and the alarm was active when last seen.
            min by («cluster:», member, alarm«keep:, LABEL») (last_over_time(etcd_monitor_member_alarm_active[1h])) == 1
            unless on («cluster:», member, alarm«keep:, LABEL») last_over_time(etcd_monitor:alarm_listed[1h]) == 0
            and on («cluster:»«keep:, LABEL») max by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_up) == 0
          )
          or (
            # holds
            group by («cluster:», member, alarm«keep:, LABEL») (ALERTS{alertname="EtcdAlarmActive",alertstate="firing"})
            and on («cluster:»«keep:, LABEL») (
              etcd_monitor:cluster_unseen unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_member_alarm_active
              or ALERTS{alertname="EtcdQuorumLost"} unless on («cluster:»«keep:, LABEL») etcd_monitor_member_alarm_active
            )
          )
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: alarm_active, type: system_alarm}
        annotations:
          summary: '{{ if eq $labels.alarm "NOSPACE" }}The database of etcd cluster {{ $labels.«cluster:» }} became full{{ else }}The {{ $labels.alarm }} alarm is active in etcd cluster {{ $labels.«cluster:» }}{{ end }}.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='alarm_active',member=%q,subject=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='alarm_active',member=%q,subject=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.alarm $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.alarm | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.«cluster:» }} rejects writes until the {{ $labels.alarm }} alarm{{ with $labels.member }} on {{ . }}{{ end }} is disarmed. {{- if eq $labels.alarm "NOSPACE" }} {{- range printf "max(etcd_monitor_member_db_size_bytes{«cluster:»=%q«keep:,LABEL=%q»,member=%q})" $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }} Size: {{ .Value | humanize1024 }}B {{- range printf "min(etcd_monitor_member_db_quota_bytes{«cluster:»=%q«keep:,LABEL=%q»,member=%q})" $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}, quota: {{ .Value | humanize1024 }}B{{ end }}.{{ end }} Reclaim space if needed, then disarm the alarm {{- else }} Do not disarm it until the cause is fixed{{ end }}.
          resolved: '{{ if eq $labels.alarm "NOSPACE" }}The database of etcd cluster {{ $labels.«cluster:» }} was full{{ else }}The {{ $labels.alarm }} alarm was active in etcd cluster {{ $labels.«cluster:» }}{{ end }}.'
          command: etcd-monitor {{ if eq $labels.alarm "NOSPACE" }}ctl repair nospace{{ else }}diagnose{{ end }} --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAlarmActive.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdDataInconsistent
        expr: |-
          # starts
          # The hashes of the members differ.
          max by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_hash_mismatch) == 1
          or (
            # holds
            group by («cluster:»«keep:, LABEL») (ALERTS{alertname="EtcdDataInconsistent",alertstate="firing"})
            and on («cluster:»«keep:, LABEL») (
              etcd_monitor:cluster_unseen or etcd_monitor_cluster_has_quorum == 0 and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdQuorumLost"}
              or max by («cluster:», member«keep:, LABEL») (etcd_monitor_member_up) == 0
            )
          )
        keep_firing_for: 30m
        labels: {severity: critical, origin: exporter, kind: data_inconsistent, type: data_consistency}
        annotations:
          summary: 'The members of etcd cluster {{ $labels.«cluster:» }} hold different data.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='data_inconsistent'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='data_inconsistent'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} What a client of {{ $labels.«cluster:» }} reads depends on the member it is connected to.
          resolved: 'The members of etcd cluster {{ $labels.«cluster:» }} held different data.'
          command: etcd-monitor ctl repair corrupt --dry-run --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataInconsistent.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-revision
    rules:
      - record: etcd_monitor:revision_mark
        expr: |-
          max by («cluster:», cluster_id«keep:, LABEL») (etcd_monitor_cluster_revision_mark)
      - record: etcd_monitor:revision_fell
        expr: |-
          group by («cluster:»«keep:, LABEL») (etcd_monitor:revision_mark < last_over_time(etcd_monitor:revision_mark[12h] offset 3m))
          # The mark is also lowered if it came from a member with different data.
          unless on («cluster:»«keep:, LABEL») max_over_time(etcd_monitor_member_data_differs[5m]) == 1
      - alert: EtcdRevisionWentBack
        expr: |-
          # starts
          # The exporter or Prometheus has seen the revision fall.
          max by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_revision_went_back == 1 or last_over_time(etcd_monitor:revision_fell[1h]))
          or (
            # holds
            group by («cluster:»«keep:, LABEL») (ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing"})
            and on («cluster:»«keep:, LABEL») (etcd_monitor:cluster_unseen or etcd_monitor_cluster_has_quorum == 0 and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdQuorumLost"})
          )
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: revision_went_back, type: data_consistency}
        annotations:
          summary: 'The revision of etcd cluster {{ $labels.«cluster:» }} has gone backwards.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='revision_went_back'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='revision_went_back'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.«cluster:» }} lost data or was restored. If this was unplanned, stop all writers. Otherwise, restart clients that use watches.
          resolved: 'The revision of etcd cluster {{ $labels.«cluster:» }} went backwards. The alert has expired, but clients may still need a restart.'
          command: curl -fsSG http://localhost:8080/api/v1/events -d type=revision_went_back,cluster_connected -d format=csv -d 'cluster={{ $labels.«cluster:» | urlquery }}'
          run_on: the exporter's host, with https and a login if the exporter requires them
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdRevisionWentBack.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdMemberDataDiffers
        expr: |-
          # starts
          max by («cluster:», member«keep:, LABEL») (etcd_monitor_member_data_differs) == 1
          or (
            # holds
            group by («cluster:», member«keep:, LABEL») (ALERTS{alertname="EtcdMemberDataDiffers",alertstate="firing"})
            and on («cluster:», member«keep:, LABEL») etcd_monitor:member_unseen
            # clears
            unless on («cluster:», member«keep:, LABEL») (etcd_monitor_member_data_differs unless on («cluster:»«keep:, LABEL») etcd_monitor:cluster_unseen)
          )
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: member_data_differs, type: data_consistency}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} has different data from its peers.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='member_data_differs',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='member_data_differs',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} Clients of {{ $labels.member }} may not see the same data as other clients of {{ $labels.«cluster:» }}.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} had different data from its peers.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDataDiffers.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-keys
    rules:
      - alert: EtcdKeysFell
        expr: |-
          max by («cluster:»«keep:, LABEL») (max_over_time(etcd_monitor_cluster_keys_fell[45m])) > 0
        labels: {severity: warning, origin: exporter, kind: keys_fell, type: data_consistency}
        annotations:
          summary: 'The number of keys in etcd cluster {{ $labels.«cluster:» }} has dropped sharply.'
          description: >-
            {{ $labels.«cluster:» }} lost {{ $value | printf "%.0f" }} keys within minutes. If they were deleted by mistake, save a snapshot now: they stay in the history only until the next compaction. If the cluster has lost its data, only a backup has them.
          resolved: 'The number of keys in etcd cluster {{ $labels.«cluster:» }} dropped sharply. The alert has expired, but the keys may still be missing.'
          command: etcd-monitor ctl snapshot save etcd-backups/ --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdKeysFell.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-database
    rules:
      - record: etcd_monitor:db_size_bytes
        expr: |-
          max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_db_size_bytes[3m]))
      - record: etcd_monitor:db_in_use_bytes
        expr: |-
          max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_db_in_use_bytes[3m]))
      - record: etcd_monitor:db_quota_bytes
        expr: |-
          max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_db_quota_bytes[3m]))
      - record: etcd_monitor:revision
        expr: |-
          max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_member_revision[3m]))
      - record: etcd_monitor:compact_revision
        expr: |-
          max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_member_compact_revision[3m]))
      - record: etcd_monitor:db_quota_ratio
        expr: |-
          max by («cluster:», member«keep:, LABEL») (
            last_over_time(etcd_monitor_member_db_size_bytes[3m]) / max without (source) (last_over_time(etcd_monitor_member_db_quota_bytes[3m]))
          )
      - alert: EtcdDatabaseNearQuota
        expr: |-
          etcd_monitor:db_quota_ratio and on («cluster:», member«keep:, LABEL») (
            etcd_monitor:db_quota_ratio > on («cluster:»«keep:, LABEL») group_left () min by («cluster:»«keep:, LABEL») (
              etcd_monitor:threshold{name="db_quota_ratio_warning"} or 1 - etcd_monitor:threshold{name="min_free_quota_ratio"}
            )
            or ALERTS_FOR_STATE{alertname="EtcdDatabaseNearQuota",kind="database_near_quota",severity="warning"} + 11 * 60
            < on («cluster:»«keep:, LABEL») group_left () min by («cluster:»«keep:, LABEL») (ALERTS_FOR_STATE{alertname="EtcdAlarmActive",alarm="NOSPACE"})
          )
        for: 10m
        labels: {severity: warning, origin: exporter, kind: database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} is close to its quota.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='database_near_quota',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='database_near_quota',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.member }} is at {{ $value | printf "%.3g" | humanizePercentage }} of its quota. At 100%, {{ $labels.«cluster:» }} will reject writes.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was close to its quota.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdDatabaseNearQuota
        expr: |-
          # starts
          (
            max by («cluster:», member«keep:, LABEL») (etcd_monitor:db_quota_ratio > on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="db_quota_ratio_critical"})
            # A NOSPACE alarm keeps this page from starting, but does not end it.
            unless on («cluster:»«keep:, LABEL») (
              ALERTS{alertname="EtcdAlarmActive",alarm="NOSPACE"}
              unless on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",severity="critical"}
            )
          )
          or (
            # holds
            0 * group by («cluster:», member«keep:, LABEL») (ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",severity="critical"})
            and on («cluster:», member«keep:, LABEL») (
              # The member is listed without a size, or its whole cluster is unseen.
              last_over_time(etcd_monitor_member_configured[3m]) unless on («cluster:», member«keep:, LABEL») etcd_monitor:db_quota_ratio
              or ALERTS{alertname="EtcdDatabaseNearQuota",severity="critical"} and on («cluster:»«keep:, LABEL») etcd_monitor:cluster_unseen
            )
          )
        for: 5m
        labels: {severity: critical, origin: exporter, kind: database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} has almost reached its quota.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='database_near_quota',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='database_near_quota',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ if $value }}{{ $labels.member }} is at {{ $value | printf "%.3g" | humanizePercentage }} of its quota. At 100%, {{ $labels.«cluster:» }} will reject writes{{ else }}{{ $labels.member }} in {{ $labels.«cluster:» }} cannot be measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} had almost reached its quota.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdDatabaseNearQuota
        expr: |-
          etcd_monitor:db_size_bytes > on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="max_db_size_bytes"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: database_too_large, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} is larger than the configured limit.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='database_too_large',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='database_too_large',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} The database on {{ $labels.member }} in {{ $labels.«cluster:» }} is {{ $value | humanize1024 }}B, above the configured limit. etcd recommends at most 8 GiB: the larger the database, the longer startups, snapshots and defragmentations take.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was larger than the configured limit.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdDatabaseResourceLarge
        expr: |-
          max by («cluster:», resource«keep:, LABEL») (etcd_monitor_census_resource_bytes{resource!="other"}) / on («cluster:»«keep:, LABEL») group_left () min by («cluster:»«keep:, LABEL») (etcd_monitor:db_quota_bytes) > on («cluster:»«keep:, LABEL») group_left () (etcd_monitor:threshold{name="db_quota_ratio_warning"} / 2) and on («cluster:»«keep:, LABEL») time() - max by («cluster:»«keep:, LABEL») (etcd_monitor_census_timestamp_seconds) < 172800
        labels: {severity: warning, origin: exporter, kind: database_resource_large, type: disk_usage}
        annotations:
          summary: 'Much of the database of etcd cluster {{ $labels.«cluster:» }} is taken up by {{ $labels.resource }}.'
          description: >-
            In the last backup of {{ $labels.«cluster:» }}, {{ $labels.resource }} and its old revisions took up {{ $value | printf "%.3g" | humanizePercentage }} of the database quota.
          resolved: 'Much of the database of etcd cluster {{ $labels.«cluster:» }} was taken up by {{ $labels.resource }}.'
          command: etcd-monitor ctl census --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseResourceLarge.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - record: etcd_monitor:db_fragmented_bytes
        expr: |-
          (etcd_monitor:db_size_bytes - etcd_monitor:db_in_use_bytes > 209715200) > etcd_monitor:db_in_use_bytes
      - alert: EtcdDatabaseFragmented
        expr: |-
          max by («cluster:», member«keep:, LABEL») (
            etcd_monitor:db_fragmented_bytes
            or etcd_monitor:db_size_bytes - etcd_monitor:db_in_use_bytes
            and on («cluster:», member«keep:, LABEL») ALERTS{alertname="EtcdDatabaseFragmented",alertstate="firing"}
            and last_over_time(etcd_monitor:db_fragmented_bytes[1d]) unless resets(etcd_monitor:db_size_bytes[10m]) > 0
          )
        for: 30m
        labels: {severity: info, origin: exporter, kind: database_fragmented, type: disk_usage}
        annotations:
          summary: 'More than half of the database on {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} is free space.'
          description: >-
            Defragmenting {{ $labels.member }} in {{ $labels.«cluster:» }} would free {{ $value | humanize1024 }}B, which counts towards the quota until then.
          resolved: 'Much of the database on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was free space.'
          command: etcd-monitor ctl defrag --dry-run --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFragmented.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdDefragOverdue
        expr: |-
          max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_defrag_due[15m])) == 1 unless on («cluster:», member«keep:, LABEL») resets(etcd_monitor:db_size_bytes[10m]) > 0
        for: 50h
        labels: {severity: warning, origin: exporter, kind: defrag_overdue, type: disk_usage}
        annotations:
          summary: 'The scheduled defragmentation of {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} is overdue.'
          description: >-
            {{ $labels.member }} in {{ $labels.«cluster:» }} still needs a defragmentation. The job is failing, is not running, or never starts within the allowed hours.
          resolved: 'The scheduled defragmentation of {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} was overdue.'
          command: etcd-monitor ctl defrag --dry-run --hours= --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDefragOverdue.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdCompactionStalled
        expr: |-
          etcd_monitor:revision - on («cluster:»«keep:, LABEL») (etcd_monitor:revision offset 2h) > 10000 and on («cluster:»«keep:, LABEL») changes(etcd_monitor:compact_revision[2h]) == 0 and on («cluster:»«keep:, LABEL») etcd_monitor:compact_revision > 0
        for: 30m
        labels: {severity: warning, origin: exporter, kind: compaction_stalled, type: disk_usage}
        annotations:
          summary: 'etcd cluster {{ $labels.«cluster:» }} is no longer being compacted.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='compaction_stalled'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='compaction_stalled'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.«cluster:» }} added {{ $value | printf "%.0f" }} revisions within two hours, and none were compacted. Compaction worked before, so whatever ran it has stopped or runs rarely. Old revisions take up space until it runs.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} was not being compacted.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCompactionStalled.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-growth-trends
    interval: 1m
    rules:
      - record: etcd_monitor:db_overflow_ratio
        expr: |-
          (
            # The trends over two and six hours both exceed the quota.
            predict_linear(etcd_monitor:db_in_use_bytes[2h], 86400) / last_over_time(etcd_monitor:db_quota_bytes[5m]) > 1
            and predict_linear(etcd_monitor:db_in_use_bytes[6h], 86400) > last_over_time(etcd_monitor:db_quota_bytes[5m])
            # There are three hours of history, and enough data.
            and last_over_time(etcd_monitor:db_in_use_bytes[10m] offset 3h)
            and etcd_monitor:db_in_use_bytes > 0.3 * etcd_monitor:db_quota_bytes
            # If the file is smaller than the data was, the trend predates a repair.
            unless etcd_monitor:db_size_bytes < 0.9 * max_over_time(etcd_monitor:db_in_use_bytes[2h])
          )
          or 0 * etcd_monitor:db_in_use_bytes
      - record: etcd_monitor:db_slow_growth
        expr: |-
          min_over_time(etcd_monitor:db_overflow_ratio[30m1s]) > 0
          # It is ignored if one burst explains it.
          unless max_over_time(etcd_monitor:db_data_burst_ratio[2h])
            > 0.9 * (max_over_time(etcd_monitor:db_data_ratio[2h]) - min_over_time(etcd_monitor:db_data_ratio[6h]))
          # Below half the quota, it is ignored after any large burst.
          unless (max_over_time(etcd_monitor:db_data_burst_ratio[2h]) > 0.03 and last_over_time(etcd_monitor:db_data_ratio[3m]) < 0.5)
      - record: etcd_monitor:db_growth_compacted
        expr: |-
          last_over_time(etcd_monitor:db_data_ratio[3m]) < 0.9 * max_over_time(etcd_monitor:db_data_ratio[2h])
          and last_over_time(etcd_monitor:db_data_ratio[3m])
            < (min_over_time(etcd_monitor:db_data_ratio[2h]) + last_over_time(etcd_monitor:db_file_ratio[3m])) / 2
          # The quota applies to the file.
          and last_over_time(etcd_monitor:db_file_ratio[3m]) <= 0.95
          # Regular batches have been leaving more and more data behind.
          unless min_over_time(etcd_monitor:db_data_ratio[2h]) - min_over_time(etcd_monitor:db_data_ratio[6h])
            > (1 - last_over_time(etcd_monitor:db_data_ratio[3m])) / 48
  - name: etcd-monitor-growth
    rules:
      - record: etcd_monitor:db_file_ratio
        expr: |-
          max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_db_size_bytes[5m])) / max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_db_quota_bytes[5m]) > 0)
      - record: etcd_monitor:db_data_ratio
        expr: |-
          max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_db_in_use_bytes[5m])) / max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_db_quota_bytes[5m]) > 0)
      - record: etcd_monitor:db_file_burst_ratio
        expr: |-
          etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[8m])
      - record: etcd_monitor:db_data_burst_ratio
        expr: |-
          etcd_monitor:db_data_ratio - min_over_time(etcd_monitor:db_data_ratio[8m])
      - record: etcd_monitor:db_fast_fill_seconds
        expr: |-
          (
            # The file will be full within 40 minutes.
            420 * (1 - etcd_monitor:db_file_ratio) / (etcd_monitor:db_file_burst_ratio > 0) < 40 * 60
            and etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[20m])
              - max_over_time(etcd_monitor:db_file_burst_ratio[13m]) > (1 - etcd_monitor:db_file_ratio) / 10
          ) or (
            # It will be full within two hours, after long growth, possibly in steps.
            420 * (1 - etcd_monitor:db_file_ratio) / (etcd_monitor:db_file_burst_ratio > 0) < 2 * 3600
            and etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[2h])
              - max_over_time(etcd_monitor:db_file_burst_ratio[113m]) > 1 - etcd_monitor:db_file_ratio
          ) or (
            # The data is growing into free pages, beyond its last peak.
            420 * (1 - etcd_monitor:db_data_ratio)
              / (etcd_monitor:db_data_ratio - max_over_time(etcd_monitor:db_data_ratio[10m] offset 7m) > 0) < 18 * 60
            and etcd_monitor:db_data_ratio - min_over_time(etcd_monitor:db_data_ratio[20m])
              - max_over_time(etcd_monitor:db_data_burst_ratio[13m]) > (1 - etcd_monitor:db_data_ratio) / 8
          )
      - record: etcd_monitor:db_filling_seconds
        expr: |-
          (
            # The file is full.
            0 * (etcd_monitor:db_file_ratio >= 1)
            or etcd_monitor:db_fast_fill_seconds
            # At the rate of the last hour, the file fills within two days.
            or 3900 * (1 - etcd_monitor:db_file_ratio)
              / (etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[65m]) > 0) < 2 * 86400
            # Slow growth reaches the quota within a day.
            or 86400 * (1 - etcd_monitor:db_data_ratio) / ((etcd_monitor:db_overflow_ratio > 0) - etcd_monitor:db_data_ratio)
            # The recent trend of the data reaches it within six hours.
            or (1 - etcd_monitor:db_data_ratio) / (deriv(etcd_monitor:db_data_ratio[30m]) > 0) < 6 * 3600
          )
          and (
            # It begins with fast or slow growth, unless the file is already full.
            ((etcd_monitor:db_fast_fill_seconds or etcd_monitor:db_slow_growth) unless etcd_monitor:db_file_ratio > 0.98)
            # It continues until the file shrinks.
            or (etcd_monitor:db_filling_seconds unless etcd_monitor:db_file_ratio < 0.9 * max_over_time(etcd_monitor:db_file_ratio[8m]))
          )
      - record: etcd_monitor:db_growth_paused
        expr: |-
          max_over_time(etcd_monitor:db_data_burst_ratio[5m]) < max_over_time(etcd_monitor:db_data_burst_ratio[2h]) / 5 and etcd_monitor:db_file_burst_ratio == 0
      - alert: EtcdDatabaseFillingUp
        expr: |-
          round(
            # The forecast of the exporter is preferred if it is under two days.
            (
              min by («cluster:», member«keep:, LABEL») (etcd_monitor_member_db_seconds_to_quota) < 2 * 86400
              and on («cluster:», member«keep:, LABEL») etcd_monitor:db_filling_seconds
            )
            or max by («cluster:», member«keep:, LABEL») (etcd_monitor:db_filling_seconds)
          , 60)
          # The forecast is left running after a compaction, so that new growth alerts at once.
          unless on («cluster:», member«keep:, LABEL») (etcd_monitor:db_growth_paused and etcd_monitor:db_growth_compacted)
        labels: {severity: warning, origin: exporter, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} is filling up.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='database_filling_up',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='database_filling_up',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ if $value }}{{ if printf "etcd_monitor:db_growth_paused{«cluster:»=%q«keep:,LABEL=%q»,member=%q}" $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query -}} The growth has paused. If it resumes,{{ else }}At its recent growth rate,{{ end }} {{ $labels.member }} will reach its quota in about {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }} {{- else }}{{ $labels.member }} has little or no room left{{ end }}. At the quota, {{ $labels.«cluster:» }} will reject writes.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was filling up.'
          command: etcd-monitor ctl census --live=30s --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - record: etcd_monitor:db_seconds_left
        expr: |-
          clamp_min(round(
            min by («cluster:», member«keep:, LABEL») (etcd_monitor_member_db_seconds_to_quota or etcd_monitor:db_filling_seconds) < 15 * 60
          , 60), 60) and on («cluster:», member«keep:, LABEL») etcd_monitor:db_filling_seconds and on («cluster:», member«keep:, LABEL») etcd_monitor:db_file_ratio > 0.5 and on («cluster:», member«keep:, LABEL») etcd_monitor:db_file_ratio > etcd_monitor:db_file_ratio offset 3m
      - record: etcd_monitor:db_endangered
        expr: |-
          # The file is nearly full.
          etcd_monitor:db_file_ratio > 0.95
          or (
            # Little time was left just now, as between two batches of writes.
            etcd_monitor:db_file_ratio > 0.5
            and (last_over_time(etcd_monitor:db_seconds_left[6m]) or min_over_time(etcd_monitor:db_filling_seconds[6m]) < 15 * 60)
            unless (etcd_monitor:db_growth_paused and etcd_monitor:db_growth_compacted)
          )
      - alert: EtcdDatabaseFillingUp
        expr: |-
          # starts
          min by («cluster:», member«keep:, LABEL») (etcd_monitor:db_seconds_left)
          or (
            # holds
            0 * group by («cluster:», member«keep:, LABEL») (ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",severity="critical"})
            and on («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor:member_unseen[3m]) or etcd_monitor:db_file_ratio)
            # clears
            # The file is measured and is out of danger.
            unless on («cluster:», member«keep:, LABEL») (etcd_monitor:db_file_ratio unless etcd_monitor:db_endangered unless on («cluster:»«keep:, LABEL») etcd_monitor:cluster_unseen)
          )
        labels: {severity: critical, origin: exporter, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} is about to reach its quota.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='database_filling_up',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='database_filling_up',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ if $value }}At its recent growth rate, {{ $labels.member }} will be full in about {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ else }}Recovery of {{ $labels.member }} has not been confirmed{{ end }}. At the quota, {{ $labels.«cluster:» }} will reject writes.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was about to reach its quota.'
          command: etcd-monitor ctl census --live=30s --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-certificates
    rules:
      - alert: EtcdCertificateExpiring
        expr: |-
          min by («cluster:», endpoint, file, subject«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[12m])
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")) - time() < on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="certificate_warning_seconds"}
        for: 1h
        labels: {severity: warning, origin: exporter, kind: certificate_expiring, type: certificate}
        annotations:
          summary: 'A certificate for etcd cluster {{ $labels.«cluster:» }} {{ if lt $value 0.0 }}has expired{{ else }}expires in {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ end }}.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='certificate_expiring',subject=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='certificate_expiring',subject=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» (print $labels.subject " of " (or $labels.file $labels.endpoint)) $labels.«cluster:»«keep: $labels.LABEL» (print $labels.subject " of " (or $labels.file $labels.endpoint)) | query }}{{ .Labels.cause }} {{ end -}} Renew {{ $labels.subject }} ({{ or $labels.file $labels.endpoint }}) for {{ $labels.«cluster:» }}.
          resolved: 'A certificate for etcd cluster {{ $labels.«cluster:» }} was about to expire, or had expired.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCertificateExpiring.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdCertificateExpiring
        expr: |-
          # starts
          # The time left is below the critical limit. No other page foresees this outage, so without the limit's
          # series, its default applies.
          min by («cluster:», endpoint, file, subject«keep:, LABEL») (label_replace(label_join(
            last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[12m])
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")) - time()
          < on («cluster:»«keep:, LABEL») group_left () (
            etcd_monitor:threshold{name="certificate_critical_seconds"} or on («cluster:»«keep:, LABEL») 172800 * group by («cluster:»«keep:, LABEL») (etcd_monitor_cluster_up)
          )
          # The page does not start if another file or subject has taken the certificate's place by then.
          unless on («cluster:», endpoint, file, subject«keep:, LABEL») (
            label_replace(label_join(
              last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[12m])
              and ignoring (file, subject) last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[2m])
              unless on («cluster:», endpoint, exported_endpoint, file, subject«keep:, LABEL») last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[2m])
            , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")
            and on («cluster:», endpoint, file, subject«keep:, LABEL») ALERTS{alertname="EtcdCertificateExpiring",alertstate="pending",severity="critical"} offset 10m
            unless on («cluster:», endpoint, file, subject«keep:, LABEL») ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",severity="critical"}
          )
          or (
            # holds
            0 * group by («cluster:», endpoint, file, subject«keep:, LABEL») (ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",severity="critical"})
            and on («cluster:», endpoint«keep:, LABEL») last_over_time(etcd_monitor:endpoint_unseen[3m])
            # clears
            unless on («cluster:», endpoint, file«keep:, LABEL») (
              # Both the certificate and its limit are known again.
              label_replace(label_join(etcd_monitor_certificate_not_after_timestamp_seconds, "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")
              and on («cluster:»«keep:, LABEL») etcd_monitor:threshold{name="certificate_critical_seconds"}
            )
          )
        for: 10m
        labels: {severity: critical, origin: exporter, kind: certificate_expiring, type: certificate}
        annotations:
          summary: 'A certificate for etcd cluster {{ $labels.«cluster:» }} {{ if lt $value 0.0 }}has expired{{ else if $value }}expires in {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ else }}was about to expire when it was last seen{{ end }}.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='certificate_expiring',subject=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='certificate_expiring',subject=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» (print $labels.subject " of " (or $labels.file $labels.endpoint)) $labels.«cluster:»«keep: $labels.LABEL» (print $labels.subject " of " (or $labels.file $labels.endpoint)) | query }}{{ .Labels.cause }} {{ end -}} TLS connections fail once a certificate has expired. Renew {{ $labels.subject }} ({{ or $labels.file $labels.endpoint }}) for {{ $labels.«cluster:» }}.
          resolved: 'A certificate for etcd cluster {{ $labels.«cluster:» }} was about to expire, or had expired.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCertificateExpiring.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-backups
    rules:
      - alert: EtcdSnapshotTooOld
        expr: |-
          time() - max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_snapshot_last_success_timestamp_seconds[15m])) > on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="snapshot_max_age_seconds"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: snapshot_too_old, type: backup}
        annotations:
          summary: 'The last backup of etcd cluster {{ $labels.«cluster:» }} is {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }} old.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='snapshot_too_old'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='snapshot_too_old'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} The backups of {{ $labels.«cluster:» }} have stopped or are failing. A restore would lose all later changes.
          resolved: 'The last backup of etcd cluster {{ $labels.«cluster:» }} was too old.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSnapshotTooOld.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - record: etcd_monitor:first_snapshot_awaited_timestamp_seconds
        expr: |-
          (
            -Inf * group by («cluster:»«keep:, LABEL») (etcd_monitor_snapshots > 0 or ALERTS{alertname="EtcdSnapshotNeverTaken",alertstate="firing"} offset 1ms)
            or min by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor:first_snapshot_awaited_timestamp_seconds[1d]))
            or time() * group by («cluster:»«keep:, LABEL») (etcd_monitor_snapshots)
          ) and on («cluster:»«keep:, LABEL») last_over_time(etcd_monitor_snapshots[15m])
      - alert: EtcdSnapshotNeverTaken
        expr: |-
          max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_snapshots[15m]) or last_over_time(etcd_monitor_snapshots_readable[15m]) == 0) == 0 unless on («cluster:»«keep:, LABEL») (
            time() - etcd_monitor:first_snapshot_awaited_timestamp_seconds
            < on («cluster:»«keep:, LABEL») etcd_monitor:threshold{name="snapshot_max_age_seconds"} - 3600
          )
        for: 1h
        labels: {severity: warning, origin: exporter, kind: snapshot_never_taken, type: backup}
        annotations:
          summary: 'No backup was found for etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='snapshot_never_taken'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='snapshot_never_taken'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} The configured backup location for {{ $labels.«cluster:» }} is empty or cannot be read.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} had no known backup.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSnapshotNeverTaken.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdSnapshotUnproven
        expr: |-
          (
            max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_snapshots_proven[15m])) == 0
            and on («cluster:»«keep:, LABEL») last_over_time(etcd_monitor_snapshots[15m]) > 0
          ) or (
            max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_snapshots_unread{reason="record"}[15m]))
            unless on («cluster:»«keep:, LABEL») last_over_time(etcd_monitor_snapshots_proven[15m])
          ) or (
            time() - (
              max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_snapshot_last_proven_timestamp_seconds[15m]))
              < max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_snapshot_last_success_timestamp_seconds[15m]))
            ) > on («cluster:»«keep:, LABEL») 7 * etcd_monitor:threshold{name="snapshot_max_age_seconds"}
          )
        for: 1h
        labels: {severity: warning, origin: exporter, kind: snapshot_unproven, type: backup}
        annotations:
          summary: 'No recent backup of etcd cluster {{ $labels.«cluster:» }} has been tested by restoring it.'
          description: >-
            There are backups of {{ $labels.«cluster:» }}, but none of the recent ones is known to have passed a test restore.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} had no recent backup that was known to have passed a test restore.'
          command: etcd-monitor render runbook EtcdSnapshotUnproven
          run_on: the exporter's host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSnapshotUnproven.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-restarts
    rules:
      - record: etcd_monitor:member_restarted
        expr: |-
          group by («cluster:», member«keep:, LABEL») (
            resets(etcd_monitor_member_cpu_seconds_total[8m]) == 1
            # A slow crash loop.
            unless (resets(etcd_monitor_member_cpu_seconds_total[1h]) >= 3 and resets(etcd_monitor_member_cpu_seconds_total[25m]) > 1)
          )
          unless on («cluster:», member«keep:, LABEL») min_over_time(etcd_monitor_member_up[8m]) == 0
          # A fast crash loop or an outage.
          unless on («cluster:»«keep:, LABEL») (resets(etcd_monitor_member_cpu_seconds_total[8m]) > 1 or min_over_time(etcd_monitor_cluster_has_quorum[8m]) == 0)
      - record: etcd_monitor:probes_restart:rate5m
        expr: |-
          (
            sum by («cluster:», member, op«keep:, LABEL») (
              rate(etcd_monitor_probe_errors_total{reason=~"refused|unreachable|timeout|no_leader|other"}[5m])
              # The failures were brief and are over.
              and changes(etcd_monitor_probe_errors_total[5m]) <= 3
              and irate(etcd_monitor_probe_errors_total[5m]) == 0
            )
            and on («cluster:», member«keep:, LABEL») etcd_monitor:member_restarted
          )
          or on («cluster:», member, op«keep:, LABEL») 0 * etcd_monitor:probes:rate5m
      - record: etcd_monitor:probes_bad_without_restart:ratio30m
        expr: |-
          quantile by («cluster:», op«keep:, LABEL») (0.5,
            (avg_over_time(etcd_monitor:probes_bad:rate5m[30m]) - max_over_time(etcd_monitor:probes_restart:rate5m[30m]) / 6)
            / avg_over_time(etcd_monitor:probes:rate5m[30m])
          ) unless on («cluster:»«keep:, LABEL») resets(etcd_monitor_member_cpu_seconds_total[25m]) > 1
  - name: etcd-monitor-probes
    rules:
      - record: etcd_monitor:probe_latency_seconds:p99
        expr: |-
          histogram_quantile(0.99, sum by («cluster:», member, op, le«keep:, LABEL») (rate(etcd_monitor_probe_duration_seconds_bucket[5m]))) >= 0 or histogram_quantile(0.99, sum by («cluster:», member, op«keep:, LABEL») (rate(etcd_monitor_probe_duration_seconds[5m])))
      - record: etcd_monitor:probes_answered:rate5m
        expr: |-
          sum by («cluster:», member, op«keep:, LABEL») (rate(etcd_monitor_probes_answered_total[5m]))
      - record: etcd_monitor:probes_slow:rate5m
        expr: |-
          sum by («cluster:», member, op«keep:, LABEL») (rate(etcd_monitor_probes_slow_total[5m]))
      - record: etcd_monitor:probes_failed:rate5m
        expr: |-
          sum by («cluster:», member, op«keep:, LABEL») (rate(etcd_monitor_probe_errors_total{
            reason!~"auth|denied|dns|tls|tls_unknown_ca|tls_name_mismatch|tls_client_cert_rejected|unimplemented|wrong_member"
          }[5m])) or on («cluster:», member, op«keep:, LABEL») etcd_monitor:probes_answered:rate5m * 0
      - record: etcd_monitor:probes:rate5m
        expr: |-
          (etcd_monitor:probes_answered:rate5m or etcd_monitor:probes_failed:rate5m * 0) + on («cluster:», member, op«keep:, LABEL») etcd_monitor:probes_failed:rate5m
      - record: etcd_monitor:probes_bad:rate5m
        expr: |-
          (etcd_monitor:probes_slow:rate5m or etcd_monitor:probes_failed:rate5m * 0)
          + on («cluster:», member, op«keep:, LABEL») (
            (
              etcd_monitor:probes_failed:rate5m
              # The member was down while a majority was up.
              unless on («cluster:», member«keep:, LABEL») (
                min_over_time(etcd_monitor_member_up[8m]) == 0
                and on («cluster:»«keep:, LABEL») (
                  min_over_time(etcd_monitor_cluster_voters_up[8m]) >= min_over_time(etcd_monitor_cluster_quorum_size[8m])
                  unless resets(etcd_monitor_cluster_up[30m]) >= 4
                )
              )
            )
            # Ignored failures count as 0.
            or etcd_monitor:probes_failed:rate5m * 0
          )
      - record: etcd_monitor:probes_bad:ratio5m
        expr: |-
          quantile by («cluster:», op«keep:, LABEL») (0.5, etcd_monitor:probes_bad:rate5m / etcd_monitor:probes:rate5m)
      - record: etcd_monitor:probes_bad:ratio30m
        expr: |-
          quantile by («cluster:», op«keep:, LABEL») (0.5, sum_over_time(etcd_monitor:probes_bad:rate5m[30m]) / sum_over_time(etcd_monitor:probes:rate5m[30m]))
      - record: etcd_monitor:probe_latency_high
        expr: |-
          (
            etcd_monitor:probe_latency_seconds:p99 > on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="max_latency_seconds"}
            or etcd_monitor:probe_latency_seconds:p99 >= 5
          ) and on («cluster:», member, op«keep:, LABEL») (etcd_monitor:probes_answered:rate5m >= 0.12 or etcd_monitor:probes_slow:rate5m > 1.5 / 300) unless on («cluster:», member, op«keep:, LABEL») etcd_monitor:probes_slow:rate5m < 0.001 * etcd_monitor:probes_answered:rate5m unless on («cluster:», member, op«keep:, LABEL») (etcd_monitor:probes_bad:rate5m < 0.01 * etcd_monitor:probes:rate5m and etcd_monitor:probes_failed:rate5m > 0) unless on («cluster:», member«keep:, LABEL») max_over_time(etcd_monitor_member_defrag_inflight[10m]) == 1
      - record: etcd_monitor:probe_latency_high:ongoing
        expr: |-
          sum by («cluster:», member, op«keep:, LABEL») (rate(etcd_monitor_probes_slow_total[2m]) or rate(etcd_monitor_probe_errors_total{reason="timeout"}[2m])) > bool on («cluster:», member, op«keep:, LABEL») 0.01 * etcd_monitor:probes:rate5m and on («cluster:», member, op«keep:, LABEL») etcd_monitor:probe_latency_high
      - alert: EtcdProbeLatencyHigh
        expr: |-
          etcd_monitor:probe_latency_high
          # A single episode ended before the alert was due.
          unless on («cluster:», member, op«keep:, LABEL») (
            etcd_monitor:probe_latency_high:ongoing == 0 and etcd_monitor:probe_latency_high:ongoing offset 5m
            and resets(etcd_monitor:probe_latency_high:ongoing[15m]) == 1
            and sum_over_time(etcd_monitor:probe_latency_high:ongoing[15m]) <= count_over_time(etcd_monitor:probe_latency_high:ongoing[5m])
          )
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: latency_high, type: high_latency}
        annotations:
          summary: '{{ with $labels.member }}Member {{ . }} of {{ end }}etcd cluster {{ $labels.«cluster:» }} is slow ({{ $labels.op }}).'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='latency_high',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='latency_high',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} The 99th percentile latency of {{ $labels.op }} probes{{ with $labels.member }} through {{ . }}{{ end }} in {{ $labels.«cluster:» }} is {{ $value | printf "%.3g" | humanizeDuration }}{{ range printf "etcd_monitor:threshold{«cluster:»=%q«keep:,LABEL=%q»,name=\"max_latency_seconds\"}" $labels.«cluster:»«keep: $labels.LABEL» | query }}; the limit is {{ .Value | humanizeDuration }}{{ end }}.
          resolved: '{{ with $labels.member }}Member {{ . }} of {{ end }}etcd cluster {{ $labels.«cluster:» }} was slow ({{ $labels.op }}).'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProbeLatencyHigh.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - record: etcd_monitor:probes_bad:fast_burn
        expr: |-
          quantile by («cluster:», op«keep:, LABEL») (0.5, sum_over_time(etcd_monitor:probes_bad:rate5m[1h]) / sum_over_time(etcd_monitor:probes:rate5m[1h])) > 14.4 * 0.001 and on («cluster:», op«keep:, LABEL») etcd_monitor:probes_bad:ratio5m > 14.4 * 0.001
      - record: etcd_monitor:probes_bad:ongoing
        expr: |-
          # One stray probe is not an episode.
          0 * (max by («cluster:», op«keep:, LABEL») (etcd_monitor:probes_bad:rate5m) < 1.5 / 300)
          # Probes are failing.
          or group by («cluster:», op«keep:, LABEL») (
            rate(etcd_monitor_probe_errors_total[2m]) > 0 and on («cluster:», member, op«keep:, LABEL») etcd_monitor:probes_bad:rate5m > 0
          )
          # More than one in a hundred is slow.
          or sum by («cluster:», op«keep:, LABEL») (rate(etcd_monitor_probes_slow_total[2m])) > bool 0.01 * sum by («cluster:», op«keep:, LABEL») (rate(etcd_monitor_probes_answered_total[2m]))
      - record: etcd_monitor:probes_conclusive
        expr: |-
          sum by («cluster:», op«keep:, LABEL») (etcd_monitor:probes:rate5m) >= 0.02
          and on («cluster:», op«keep:, LABEL») last_over_time(etcd_monitor:probes_bad:ratio5m[10m] offset 30m)
          unless on («cluster:»«keep:, LABEL») ALERTS{alertname=~"EtcdQuorumLost|EtcdClusterUnreachable|EtcdAlarmActive",alertstate="firing"}
          # A single episode that ends before the page fires is ignored.
          unless on («cluster:», op«keep:, LABEL») (
            etcd_monitor:probes_bad:ongoing == 0 and resets(etcd_monitor:probes_bad:ongoing[1h]) == 1
            and etcd_monitor:probes_bad:fast_burn offset 2m
          )
          # So are restarts.
          unless on («cluster:», op«keep:, LABEL») (
            quantile by («cluster:», op«keep:, LABEL») (0.5,
              (etcd_monitor:probes_bad:rate5m - etcd_monitor:probes_restart:rate5m) / etcd_monitor:probes:rate5m
            ) <= 14.4 * 0.001
            and on («cluster:», op«keep:, LABEL») etcd_monitor:probes_bad:fast_burn offset 2m
          )
      - alert: EtcdLatencySLOBurn
        expr: |-
          # starts
          (
            max by («cluster:», op«keep:, LABEL») (etcd_monitor:probes_bad:fast_burn)
            # The page needs conclusive probes to start, but not to continue.
            and on («cluster:», op«keep:, LABEL») (etcd_monitor:probes_conclusive or ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="critical"})
          )
          or (
            # holds
            0 * group by («cluster:», op«keep:, LABEL») (ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="critical"})
            and on («cluster:»«keep:, LABEL») last_over_time(etcd_monitor:cluster_unseen[5m])
            # clears
            unless on («cluster:», op«keep:, LABEL») (etcd_monitor:probes_bad:ratio5m <= 14.4 * 0.001 unless on («cluster:»«keep:, LABEL») etcd_monitor:cluster_unseen)
          )
        for: 2m
        labels: {severity: critical, origin: exporter, kind: latency_slo_burn, type: high_latency}
        annotations:
          summary: 'Many requests to etcd cluster {{ $labels.«cluster:» }} are slow or failing ({{ $labels.op }}).'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='latency_slo_burn'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='latency_slo_burn'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} {{ if $value }}In the last hour, {{ $value | printf "%.3g" | humanizePercentage }} of probes to {{ $labels.«cluster:» }} failed or were slow. The objective allows 0.1%{{ else }}{{ $labels.«cluster:» }} cannot be measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Too many {{ $labels.op }} probes of etcd cluster {{ $labels.«cluster:» }} were slow or failed.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLatencySLOBurn.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-probes-trends
    interval: 1m
    rules:
      - record: etcd_monitor:probes_bad:ratio6h
        expr: |-
          quantile by («cluster:», op«keep:, LABEL») (0.5, sum_over_time(etcd_monitor:probes_bad:rate5m[6h]) / sum_over_time(etcd_monitor:probes:rate5m[6h]))
      - alert: EtcdLatencySLOBurn
        expr: |-
          etcd_monitor:probes_bad:ratio6h > 6 * 0.001 and on («cluster:», op«keep:, LABEL») etcd_monitor:probes_bad:ratio30m > 6 * 0.001 and on («cluster:», op«keep:, LABEL») sum by («cluster:», op«keep:, LABEL») (etcd_monitor:probes:rate5m) >= 0.02 and on («cluster:», op«keep:, LABEL») last_over_time(etcd_monitor:probes_bad:ratio5m[10m] offset 3h) unless on («cluster:», op«keep:, LABEL») (
            etcd_monitor:probes_bad:ratio5m <= 6 * 0.001
            and on («cluster:»«keep:, LABEL») last_over_time(ALERTS{origin="exporter",kind=~"quorum_lost|cluster_unreachable|alarm_active|network_partition|latency_high|wal_fsync_slow|peer_round_trip_slow",severity!="none",alertstate="firing"}[35m])
          ) unless on («cluster:», op«keep:, LABEL») (
            etcd_monitor:probes_bad_without_restart:ratio30m <= 6 * 0.001
            and on («cluster:», op«keep:, LABEL») min_over_time(etcd_monitor:probes_bad:ratio30m[15m]) > 6 * 0.001
          )
        for: 15m
        labels: {severity: warning, origin: exporter, kind: latency_slo_burn, type: high_latency}
        annotations:
          summary: 'In recent hours, too many requests to etcd cluster {{ $labels.«cluster:» }} were slow or failed ({{ $labels.op }}).'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='latency_slo_burn'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='latency_slo_burn'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} In the last six hours, {{ $value | printf "%.3g" | humanizePercentage }} of probes to {{ $labels.«cluster:» }} failed or were slow. The objective allows 0.1%.
          resolved: 'Too many {{ $labels.op }} probes of etcd cluster {{ $labels.«cluster:» }} were slow or failed.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLatencySLOBurn.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-disk
    rules:
      - record: etcd_monitor:wal_fsync_seconds:p99
        expr: |-
          histogram_quantile(0.99, sum by («cluster:», member, le«keep:, LABEL») (rate(etcd_monitor_member_wal_fsync_duration_seconds_bucket[5m]))) >= 0 or histogram_quantile(0.99, sum by («cluster:», member«keep:, LABEL») (rate(etcd_monitor_member_wal_fsync_duration_seconds[5m]))) >= 0
      - record: etcd_monitor:wal_fsync_seconds:p99_floor
        expr: |-
          max by («cluster:», member«keep:, LABEL») (
            0.001 * 2 ^ (ceil(log2(etcd_monitor:wal_fsync_seconds:p99 / 0.001)) - 1)
            or last_over_time(etcd_monitor_member_wal_fsync_p99_floor_seconds[3m])
            <= on («cluster:», member«keep:, LABEL») group_left () 0.001 * 2 ^ ceil(log2(etcd_monitor:wal_fsync_seconds:p99 / 0.001))
          ) unless on («cluster:», member«keep:, LABEL») (
            max by («cluster:», member«keep:, LABEL») (rate(etcd_monitor_member_wal_fsync_duration_seconds_count[5m]))
            or max by («cluster:», member«keep:, LABEL») (rate(etcd_monitor_member_proposals_committed[5m]))
          ) < 0.1
      - alert: EtcdWALFsyncSlow
        expr: |-
          etcd_monitor:wal_fsync_seconds:p99_floor >= on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="wal_fsync_p99_seconds_warning"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: wal_fsync_slow, type: high_latency}
        annotations:
          summary: 'Disk syncs on {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} are slow.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='wal_fsync_slow',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='wal_fsync_slow',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} WAL syncs on {{ $labels.member }} in {{ $labels.«cluster:» }} are taking over {{ $value | humanizeDuration }} (p99). Below 10ms is healthy. Every write waits for a sync.
          resolved: 'Disk syncs on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} were slow.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWALFsyncSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - record: etcd_monitor:wal_fsync_seconds:critical
        expr: |-
          etcd_monitor:wal_fsync_seconds:p99_floor * on («cluster:», member«keep:, LABEL») (
            etcd_monitor:wal_fsync_seconds:p99_floor >= bool on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="wal_fsync_p99_seconds_critical"}
          )
      - record: etcd_monitor:wal_fsync_slow:ongoing
        expr: |-
          max by («cluster:», member«keep:, LABEL») (
            histogram_quantile(0.99, rate(etcd_monitor_member_wal_fsync_duration_seconds_bucket[2m])) >= 0
            or histogram_quantile(0.99, rate(etcd_monitor_member_wal_fsync_duration_seconds[2m])) >= 0
          ) >= bool on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="wal_fsync_p99_seconds_critical"} / 2
      - record: etcd_monitor:wal_fsync_harmful
        expr: |-
          (
            # Syncs have been critically slow for four minutes.
            (min_over_time(etcd_monitor:wal_fsync_seconds:critical[4m]) > 0 and etcd_monitor:wal_fsync_seconds:critical offset 4m > 0)
            # They are that slow now, and the whole cluster is affected.
            or (etcd_monitor:wal_fsync_seconds:critical > 0 and on («cluster:»«keep:, LABEL») (etcd_monitor:probes_bad:fast_burn and etcd_monitor:probes_conclusive))
          )
          # Neither a defragmentation nor a single episode that is over counts.
          unless on («cluster:», member«keep:, LABEL») max_over_time(etcd_monitor_member_defrag_inflight[6m]) == 1
          unless (etcd_monitor:wal_fsync_slow:ongoing == 0 and resets(etcd_monitor:wal_fsync_slow:ongoing[1h]) == 1)
      - record: etcd_monitor:wal_fsync_unseen
        expr: |-
          group by («cluster:», member«keep:, LABEL») (
            last_over_time(etcd_monitor:member_unseen[5m])
            or max_over_time(etcd_monitor_member_proposals_pending[5m]) > 0
            or etcd_monitor:wal_fsync_seconds:p99 > 1
          )
      - alert: EtcdWALFsyncSlow
        expr: |-
          # starts
          (
            max by («cluster:», member«keep:, LABEL») (etcd_monitor:wal_fsync_seconds:critical) > 0
            # The syncs must be harmful for the page to start, but not to continue.
            and on («cluster:», member«keep:, LABEL») (etcd_monitor:wal_fsync_harmful or ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})
          )
          or (
            # holds
            0 * group by («cluster:», member«keep:, LABEL») (ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})
            and on («cluster:», member«keep:, LABEL») etcd_monitor:wal_fsync_unseen
            # clears
            unless on («cluster:», member«keep:, LABEL») (etcd_monitor:wal_fsync_seconds:critical == 0 unless on («cluster:»«keep:, LABEL») etcd_monitor:cluster_unseen)
          )
        for: 1m
        labels: {severity: critical, origin: exporter, kind: wal_fsync_slow, type: high_latency}
        annotations:
          summary: 'Disk syncs on {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} are very slow.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='wal_fsync_slow',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='wal_fsync_slow',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ if $value }}WAL syncs on {{ $labels.member }} in {{ $labels.«cluster:» }} are taking over {{ $value | humanizeDuration }} (p99). Expect timeouts and failed writes{{ else }}{{ $labels.member }} in {{ $labels.«cluster:» }} cannot be measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Disk syncs on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} were slow enough to make writes fail.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWALFsyncSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdMemberStalling
        expr: |-
          max by («cluster:», member«keep:, LABEL») (sum without (cause) (
            last_over_time(etcd_monitor_member_stalls_total[1h]) - min_over_time(etcd_monitor_member_stalls_total[1h])
            or label_replace(
              changes(etcd_monitor_member_stalls_total[1h]) - resets(etcd_monitor_member_stalls_total[1h])
              and max_over_time(etcd_monitor_member_stalls_total[1h]) > 0
            , "across", "restarts", "", "")
          )) >= 3
        for: 5m
        labels: {severity: warning, origin: exporter, kind: member_stalling, type: high_latency}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} keeps stalling.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='member_stalling',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='member_stalling',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.member }} in {{ $labels.«cluster:» }} stalled at least {{ $value | printf "%.0f" }} times in the last hour, for seconds at a time. Each stall can expire leases and interrupt clients.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} stalled repeatedly.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberStalling.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdBackendCommitSlow
        expr: |-
          max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_backend_commit_p99_floor_seconds[3m])) >= on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="backend_commit_p99_seconds"} unless on («cluster:», member«keep:, LABEL») max_over_time(etcd_monitor_member_defrag_inflight[10m]) == 1
        for: 10m
        labels: {severity: warning, origin: exporter, kind: backend_commit_slow, type: high_latency}
        annotations:
          summary: 'Database commits on {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} are slow.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='backend_commit_slow',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='backend_commit_slow',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} Commits on {{ $labels.member }} in {{ $labels.«cluster:» }} are taking over {{ $value | humanizeDuration }} (p99). Below 25ms is healthy.
          resolved: 'Database commits on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} were slow.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBackendCommitSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdPeerRoundTripSlow
        expr: |-
          max by («cluster:», member, peer«keep:, LABEL») (last_over_time(etcd_monitor_member_peer_round_trip_p25_floor_seconds[3m])) >= 0.15 >= on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="max_latency_seconds"} / 2
        for: 6m
        keep_firing_for: 6m
        labels: {severity: warning, origin: exporter, kind: peer_round_trip_slow, type: high_latency}
        annotations:
          summary: 'The network from {{ $labels.member }} to {{ $labels.peer }} in etcd cluster {{ $labels.«cluster:» }} is slow.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='peer_round_trip_slow',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='peer_round_trip_slow',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} Most round trips from {{ $labels.member }} to {{ $labels.peer }} in {{ $labels.«cluster:» }} take more than {{ $value | humanizeDuration }}, including the peer's response time. They must fit within the heartbeat interval (100ms by default).
          resolved: 'The network from member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} to its peer {{ $labels.peer }} was slow.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdPeerRoundTripSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdDefragRunning
        expr: |-
          max by («cluster:», member«keep:, LABEL») (etcd_monitor_member_defrag_inflight) == 1
        labels: {severity: none, origin: exporter, kind: defrag_running, type: disk_usage}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} is being defragmented.'
          description: >-
            {{ $labels.member }} in {{ $labels.«cluster:» }} will not respond until its defragmentation has finished.
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDefragRunning.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-raft
    rules:
      - alert: EtcdProposalsPending
        expr: |-
          max by («cluster:», member«keep:, LABEL») (min_over_time(etcd_monitor_member_proposals_pending[3m])) > on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="max_pending_proposals"}
        for: 2m
        labels: {severity: warning, origin: exporter, kind: proposals_pending, type: proposal_queue}
        annotations:
          summary: 'Writes are queuing up on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='proposals_pending',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='proposals_pending',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} At least {{ $value | printf "%.0f" }} writes are persistently pending on {{ $labels.member }} in {{ $labels.«cluster:» }}.
          resolved: 'Writes were queuing up on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }}.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProposalsPending.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - record: etcd_monitor:proposals_failing:ongoing
        expr: |-
          max by («cluster:», member«keep:, LABEL») (rate(etcd_monitor_member_proposals_failed_total[2m])) > bool 0
      - alert: EtcdProposalsFailing
        expr: |-
          max by («cluster:», member«keep:, LABEL») (increase(etcd_monitor_member_proposals_failed_total[5m])) > 5.5
          and on («cluster:»«keep:, LABEL») max by («cluster:»«keep:, LABEL») (min_over_time(etcd_monitor_cluster_has_quorum[10m])) == 1
          unless on («cluster:»«keep:, LABEL») changes(etcd_monitor_cluster_leader_changes_total[5m]) > 0
          # The alert does not start for a single episode that is over before it would fire.
          unless on («cluster:», member«keep:, LABEL») (
            etcd_monitor:proposals_failing:ongoing == 0 and resets(etcd_monitor:proposals_failing:ongoing[1h]) == 1
            and on («cluster:», member«keep:, LABEL») ALERTS{alertname="EtcdProposalsFailing",alertstate="pending"} offset 5m
            unless on («cluster:», member«keep:, LABEL») ALERTS{alertname="EtcdProposalsFailing",alertstate="firing"}
          )
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: proposals_failing, type: proposal_queue}
        annotations:
          summary: 'Writes through {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} are failing.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='proposals_failing',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='proposals_failing',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ $value | printf "%.0f" }} proposals through {{ $labels.member }} in {{ $labels.«cluster:» }} failed within five minutes.
          resolved: 'Writes through member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} were failing.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProposalsFailing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdApplyLag
        expr: |-
          max by («cluster:», member«keep:, LABEL») (
            last_over_time(etcd_monitor_member_proposals_committed[3m]) - last_over_time(etcd_monitor_member_proposals_applied[3m])
          ) > 1000
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: apply_lag, type: proposal_queue}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} cannot apply writes fast enough.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='apply_lag',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='apply_lag',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.member }} in {{ $labels.«cluster:» }} has a backlog of {{ $value | printf "%.0f" }} committed entries that it has not applied. At 5000, etcd will reject further proposals.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} did not apply writes fast enough.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdApplyLag.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdSlowApplies
        expr: |-
          max by («cluster:», member«keep:, LABEL») (rate(etcd_monitor_member_slow_applies_total[5m])) > 0.1
          unless on («cluster:», member«keep:, LABEL») (
            # The member is far from a quorum, and the limit allows for that.
            (
              histogram_quantile(0.1, rate(etcd_monitor_probe_duration_seconds_bucket{op="read_linearizable"}[5m]))
              or histogram_quantile(0.1, rate(etcd_monitor_probe_duration_seconds{op="read_linearizable"}[5m]))
            ) > 0.05
            and on («cluster:»«keep:, LABEL») etcd_monitor:threshold{name="max_latency_seconds"} > 0.1
            # Reads can account for the slow requests. There are at least as many as our own.
            and on («cluster:», member«keep:, LABEL») rate(etcd_monitor_member_slow_applies_total[5m]) - on («cluster:», member«keep:, LABEL») group_left () max by («cluster:», member«keep:, LABEL») (
              sum by («cluster:», member«keep:, LABEL») (max by («cluster:», member, method, code«keep:, LABEL») (rate(etcd_monitor_member_grpc_requests_total{method=~"Range|RangeStream|Txn"}[5m])))
              or etcd_monitor:probes_answered:rate5m{op="read_linearizable"}
            ) <= 0.1
          )
        for: 10m
        labels: {severity: warning, origin: exporter, kind: slow_applies, type: high_latency}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} is slow to apply requests.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='slow_applies',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='slow_applies',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} On {{ $labels.member }} in {{ $labels.«cluster:» }}, {{ $value | printf "%.2f" }} requests per second are taking more than 100ms. etcd also counts those that only waited, for example for the leader or the disk. The member's log shows them.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was slow to apply requests.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSlowApplies.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-requests
    rules:
      - record: etcd_monitor:grpc_requests:rate5m
        expr: |-
          sum by («cluster:»«keep:, LABEL») (max by («cluster:», member«keep:, LABEL») (rate(etcd_monitor_member_requests_total[5m])))
      - record: etcd_monitor:grpc_errors:rate5m
        expr: |-
          sum by («cluster:»«keep:, LABEL») (max by («cluster:», member«keep:, LABEL») (rate(etcd_monitor_member_request_errors_total[5m])))
      - record: etcd_monitor:grpc_errors:ratio5m
        expr: |-
          etcd_monitor:grpc_errors:rate5m / etcd_monitor:grpc_requests:rate5m
      - record: etcd_monitor:requests_unseen
        expr: |-
          group by («cluster:»«keep:, LABEL») (
            last_over_time(etcd_monitor_member_requests_total[1h])
            and on («cluster:», member«keep:, LABEL») (etcd_monitor_member_up or etcd_monitor_member_digest_error)
            unless on («cluster:», member«keep:, LABEL») etcd_monitor_member_requests_total
            unless on («cluster:», member«keep:, LABEL») max by («cluster:», member«keep:, LABEL») (etcd_monitor_member_up) == 0
          )
      - record: etcd_monitor:grpc_errors:ongoing
        expr: |-
          sum by («cluster:»«keep:, LABEL») (max by («cluster:», member«keep:, LABEL») (rate(etcd_monitor_member_request_errors_total[2m]))) > bool on («cluster:»«keep:, LABEL») 7.2 * 0.001 * etcd_monitor:grpc_requests:rate5m unless on («cluster:»«keep:, LABEL») etcd_monitor:requests_unseen
      - record: etcd_monitor:requests_conclusive
        expr: |-
          etcd_monitor:grpc_requests:rate5m > 1 and on («cluster:»«keep:, LABEL») last_over_time(etcd_monitor:grpc_requests:rate5m[10m] offset 30m) unless on («cluster:»«keep:, LABEL») ALERTS{alertname=~"EtcdQuorumLost|EtcdClusterUnreachable|EtcdAlarmActive",alertstate="firing"} unless on («cluster:»«keep:, LABEL») (
            etcd_monitor:grpc_errors:ongoing == 0 and resets(etcd_monitor:grpc_errors:ongoing[1h]) == 1
            and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="pending",severity="critical"} offset 2m
          )
      - alert: EtcdGRPCErrorBudgetBurn
        expr: |-
          # starts
          (
            max by («cluster:»«keep:, LABEL») (
              sum_over_time(etcd_monitor:grpc_errors:rate5m[1h]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[1h]) > 14.4 * 0.001
              and etcd_monitor:grpc_errors:ratio5m > 14.4 * 0.001
            )
            # The page needs conclusive requests to start, but not to continue.
            and on («cluster:»«keep:, LABEL») (etcd_monitor:requests_conclusive or ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing",severity="critical"})
          )
          or (
            # holds
            0 * group by («cluster:»«keep:, LABEL») (ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing",severity="critical"})
            and on («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor:cluster_unseen[5m]) or last_over_time(etcd_monitor_member_digest_error[5m]))
            # clears
            unless on («cluster:»«keep:, LABEL») (etcd_monitor:grpc_errors:ratio5m <= 14.4 * 0.001 unless on («cluster:»«keep:, LABEL») (etcd_monitor:requests_unseen or etcd_monitor:cluster_unseen))
          )
        for: 2m
        labels: {severity: critical, origin: exporter, kind: grpc_error_budget_burn, type: errors}
        annotations:
          summary: 'Requests to etcd cluster {{ $labels.«cluster:» }} are failing.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='grpc_error_budget_burn'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='grpc_error_budget_burn'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} {{ if $value }}In the last hour, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to {{ $labels.«cluster:» }} failed. The objective allows 0.1%{{ else }}{{ $labels.«cluster:» }} cannot be measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Too many requests to etcd cluster {{ $labels.«cluster:» }} were failing.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorBudgetBurn.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - record: etcd_monitor:grpc_errors_high
        expr: |-
          etcd_monitor:grpc_errors:ratio5m > on («cluster:»«keep:, LABEL») etcd_monitor:threshold{name="max_error_ratio"} and on («cluster:»«keep:, LABEL») etcd_monitor:grpc_requests:rate5m > 1
      - record: etcd_monitor:grpc_errors_high:ongoing
        expr: |-
          etcd_monitor:grpc_errors:ongoing and on («cluster:»«keep:, LABEL») etcd_monitor:grpc_errors_high and on («cluster:»«keep:, LABEL») etcd_monitor:threshold{name="max_error_ratio"} > 7.2 * 0.001
      - alert: EtcdGRPCErrorBudgetBurn
        expr: |-
          etcd_monitor:grpc_errors_high
          # A single episode ended before the alert was due.
          unless on («cluster:»«keep:, LABEL») (
            etcd_monitor:grpc_errors_high:ongoing == 0 and etcd_monitor:grpc_errors_high:ongoing offset 5m
            and resets(etcd_monitor:grpc_errors_high:ongoing[15m]) == 1
            and sum_over_time(etcd_monitor:grpc_errors_high:ongoing[15m]) <= count_over_time(etcd_monitor:grpc_errors_high:ongoing[5m])
          )
        for: 5m
        labels: {severity: warning, origin: exporter, kind: grpc_error_budget_burn, type: errors}
        annotations:
          summary: 'Too many requests to etcd cluster {{ $labels.«cluster:» }} are failing.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='grpc_error_budget_burn'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='grpc_error_budget_burn'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} In the last five minutes, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to {{ $labels.«cluster:» }} failed{{ range printf "etcd_monitor:threshold{«cluster:»=%q«keep:,LABEL=%q»,name=\"max_error_ratio\"}" $labels.«cluster:»«keep: $labels.LABEL» | query }}; the limit is {{ .Value | humanizePercentage }}{{ end }}.
          resolved: 'Too many requests to etcd cluster {{ $labels.«cluster:» }} were failing.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorBudgetBurn.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-requests-trends
    interval: 1m
    rules:
      - record: etcd_monitor:grpc_errors:slow_burn
        expr: |-
          sum_over_time(etcd_monitor:grpc_errors:rate5m[6h]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[6h]) > 6 * 0.001 and sum_over_time(etcd_monitor:grpc_errors:rate5m[30m]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[30m]) > 6 * 0.001 or sum_over_time(etcd_monitor:grpc_errors:rate5m[1d]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[1d]) > 3 * 0.001 and sum_over_time(etcd_monitor:grpc_errors:rate5m[2h]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[2h]) > 3 * 0.001
      - alert: EtcdGRPCErrorsSlowBurn
        expr: |-
          etcd_monitor:grpc_errors:slow_burn and on («cluster:»«keep:, LABEL») etcd_monitor:grpc_requests:rate5m > 1 and on («cluster:»«keep:, LABEL») last_over_time(etcd_monitor:grpc_requests:rate5m[10m] offset 3h) unless on («cluster:»«keep:, LABEL») (
            etcd_monitor:grpc_errors:ratio5m <= 3 * 0.001
            and on («cluster:»«keep:, LABEL») last_over_time(ALERTS{origin="exporter",kind=~"quorum_lost|cluster_unreachable|alarm_active|network_partition|grpc_error_budget_burn",severity!="none",alertstate="firing"}[125m])
          )
        for: 15m
        labels: {severity: warning, origin: exporter, kind: grpc_errors_slow_burn, type: errors}
        annotations:
          summary: 'Failed requests to etcd cluster {{ $labels.«cluster:» }} are using up the error budget.'
          description: >-
            In recent hours, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to {{ $labels.«cluster:» }} failed. The objective allows 0.1%.
          resolved: 'Too many requests to etcd cluster {{ $labels.«cluster:» }} failed over several hours.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorsSlowBurn.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-writes
    rules:
      - record: etcd_monitor:writes:rate5m
        expr: |-
          max by («cluster:», member, op«keep:, LABEL») (rate(etcd_monitor_member_request_duration_seconds_bucket{op!="read", le="+Inf"}[5m]))
      - record: etcd_monitor:writes_slow:rate5m
        expr: |-
          etcd_monitor:writes:rate5m - on («cluster:», member, op«keep:, LABEL») max by («cluster:», member, op«keep:, LABEL») (rate(etcd_monitor_member_request_duration_seconds_bucket{op!="read", le=~"1|1[.]0|1[.]024"}[5m]))
      - record: etcd_monitor:writes_slow:ratio5m
        expr: |-
          etcd_monitor:writes_slow:rate5m / on («cluster:», member, op«keep:, LABEL») etcd_monitor:writes:rate5m or max by («cluster:», member, op«keep:, LABEL») (
            1 - histogram_fraction(0, 1.024, rate(etcd_monitor_member_request_duration_seconds{op!="read"}[5m]))
          )
      - alert: EtcdWritesSlow
        expr: |-
          max by («cluster:»«keep:, LABEL») (
            etcd_monitor:writes_slow:ratio5m > 0.1
            unless on («cluster:», member«keep:, LABEL») max_over_time(etcd_monitor_member_defrag_inflight[6m]) == 1
          ) unless on («cluster:»«keep:, LABEL») (
            sum by («cluster:»«keep:, LABEL») (etcd_monitor:writes_slow:rate5m)
            or on («cluster:»«keep:, LABEL») max by («cluster:»«keep:, LABEL») (rate(etcd_monitor_member_proposals_committed[5m]))
          ) < 3 / 300
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: writes_slow, type: high_latency}
        annotations:
          summary: 'Writes to etcd cluster {{ $labels.«cluster:» }} are slow.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='writes_slow'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='writes_slow'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} On the slowest member of {{ $labels.«cluster:» }}, {{ $value | printf "%.3g" | humanizePercentage }} of recent writes or transactions took more than a second.
          resolved: 'Writes to etcd cluster {{ $labels.«cluster:» }} were slow.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWritesSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-resources
    interval: 1m
    rules:
      - record: etcd_monitor:watchers
        expr: |-
          max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_watchers[3m]))
      - alert: EtcdFileDescriptorsNearLimit
        expr: |-
          max by («cluster:», member«keep:, LABEL») (
            last_over_time(etcd_monitor_member_open_fds[3m]) / last_over_time(etcd_monitor_member_max_fds[3m])
          ) > 0.8
        for: 10m
        labels: {severity: warning, origin: exporter, kind: file_descriptors_near_limit, type: resource}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} is running out of file descriptors.'
          description: >-
            {{ $labels.member }} in {{ $labels.«cluster:» }} is using {{ $value | printf "%.3g" | humanizePercentage }} of its file descriptors. At 100%, it will reject connections and be unable to open its write-ahead log.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was running out of file descriptors.'
          command: etcd-monitor render runbook EtcdFileDescriptorsNearLimit
          run_on: the exporter's host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdFileDescriptorsNearLimit.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdMemoryHigh
        expr: |-
          max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_resident_memory_bytes[3m])) > on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="memory_bytes"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: memory_high, type: resource}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} is using too much memory.'
          description: >-
            {{ $labels.member }} in {{ $labels.«cluster:» }} is using {{ $value | humanize1024 }}B of memory, above the configured limit. This includes the database, which is memory-mapped.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was using too much memory.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemoryHigh.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdCPUHigh
        expr: |-
          max by («cluster:», member«keep:, LABEL») (
            rate(etcd_monitor_member_cpu_seconds_total[5m]) > 0.9 * last_over_time(etcd_monitor_member_gomaxprocs[3m])
          )
        for: 15m
        labels: {severity: warning, origin: exporter, kind: cpu_high, type: resource}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} is short of CPU.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='cpu_high',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='cpu_high',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.member }} in {{ $labels.«cluster:» }} is using {{ $value | printf "%.3g" | humanize }} cores, nearly all that it can. Heartbeats may be late, and the cluster may lose its leader.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} was short of CPU.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCPUHigh.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdSlowWatchers
        expr: |-
          max by («cluster:», member«keep:, LABEL») (min_over_time(etcd_monitor_member_slow_watchers[10m])) > 0
        for: 5m
        labels: {severity: warning, origin: exporter, kind: slow_watchers, type: resource}
        annotations:
          summary: 'Watchers on {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} cannot keep up.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='slow_watchers',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='slow_watchers',member=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.«cluster:»«keep: $labels.LABEL» $labels.member | query }}{{ .Labels.cause }} {{ end -}} At least {{ $value | printf "%.0f" }} watchers on {{ $labels.member }} in {{ $labels.«cluster:» }} are persistently behind. Their clients are acting on stale data, and the member is holding the pending events in memory.
          resolved: 'Watchers on member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} were not keeping up.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSlowWatchers.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdWatcherExplosion
        expr: |-
          etcd_monitor:watchers > on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="watchers"} and on («cluster:», member«keep:, LABEL») etcd_monitor:watchers > on («cluster:», member«keep:, LABEL») 2 * last_over_time(etcd_monitor:watchers[10m] offset 1d) unless on («cluster:»«keep:, LABEL») sum by («cluster:»«keep:, LABEL») (etcd_monitor:watchers) < 1.1 * sum by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor:watchers[10m] offset 1d))
        for: 15m
        labels: {severity: warning, origin: exporter, kind: watcher_explosion, type: resource}
        annotations:
          summary: 'The number of watchers on {{ $labels.member }} in etcd cluster {{ $labels.«cluster:» }} has doubled within a day.'
          description: >-
            {{ $labels.member }} in {{ $labels.«cluster:» }} has {{ $value | printf "%.0f" }} watchers, more than twice as many as a day ago. Either a client is leaking watchers, or there are many new clients.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.«cluster:» }} had many more watchers than a day before.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWatcherExplosion.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - record: etcd_monitor:cluster_watchers
        expr: |-
          sum by («cluster:»«keep:, LABEL») (etcd_monitor:watchers)
      - record: etcd_monitor:cluster_watchers:avg1d
        expr: |-
          avg_over_time(etcd_monitor:cluster_watchers[1d])
      - record: etcd_monitor:cluster_watchers:delta1d
        expr: |-
          etcd_monitor:cluster_watchers:avg1d - last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 1d)
      - record: etcd_monitor:cluster_watchers:delta3d
        expr: |-
          etcd_monitor:cluster_watchers:avg1d - last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 3d)
      - record: etcd_monitor:watchers_growing
        expr: |-
          etcd_monitor:cluster_watchers:delta3d > 0.015 * etcd_monitor:cluster_watchers:avg1d and etcd_monitor:cluster_watchers:delta1d > etcd_monitor:cluster_watchers:delta3d / 6 and last_over_time(etcd_monitor:cluster_watchers:delta1d[1h] offset 1d) > etcd_monitor:cluster_watchers:delta3d / 6 and last_over_time(etcd_monitor:cluster_watchers:delta1d[1h] offset 2d) > etcd_monitor:cluster_watchers:delta3d / 6 and etcd_monitor:cluster_watchers:avg1d > 1.05 * (
            last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 7d)
            or last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 3d)
          )
      - record: etcd_monitor:watchers_settled
        expr: |-
          etcd_monitor:cluster_watchers:avg1d < 1.003 * last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 2d) or etcd_monitor:cluster_watchers < min_over_time(etcd_monitor:cluster_watchers[1h] offset 2d)
      - alert: EtcdWatcherLeak
        expr: |-
          max by («cluster:»«keep:, LABEL») (etcd_monitor:cluster_watchers) and on («cluster:»«keep:, LABEL») (
            etcd_monitor:watchers > on («cluster:»«keep:, LABEL») group_left () etcd_monitor:threshold{name="watchers"}
            and on («cluster:»«keep:, LABEL») etcd_monitor:watchers_growing
            or on («cluster:»«keep:, LABEL») last_over_time(ALERTS{alertname="EtcdWatcherLeak",alertstate="firing"}[15m])
          ) unless on («cluster:»«keep:, LABEL») etcd_monitor:watchers_settled
        for: 30m
        keep_firing_for: 1h
        labels: {severity: warning, origin: exporter, kind: watcher_explosion, type: resource}
        annotations:
          summary: 'The number of watchers in etcd cluster {{ $labels.«cluster:» }} has been growing for days.'
          description: >-
            {{ $labels.«cluster:» }} reached {{ $value | printf "%.0f" }} watchers after days of steady growth. Either a client is leaking watchers, or new clients keep arriving. Each watcher uses memory.
          resolved: 'The number of watchers in etcd cluster {{ $labels.«cluster:» }} was growing steadily.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWatcherExplosion.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdLeaseExplosion
        expr: |-
          (
            max by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_cluster_leases[10m]))
            or max by («cluster:»«keep:, LABEL») (
              last_over_time(etcd_monitor_member_leases_granted_total[3m])
              - last_over_time(etcd_monitor_member_leases_revoked_total[3m])
            )
          ) > on («cluster:»«keep:, LABEL») etcd_monitor:threshold{name="leases"}
        for: 15m
        labels: {severity: warning, origin: exporter, kind: lease_explosion, type: resource}
        annotations:
          summary: 'etcd cluster {{ $labels.«cluster:» }} has too many leases.'
          description: >-
            {{ $labels.«cluster:» }} has at least {{ $value | printf "%.0f" }} leases. The leader has to renew and checkpoint every one of them, and a new leader has to take them all over.
          resolved: 'Leases were piling up in etcd cluster {{ $labels.«cluster:» }}.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}' lease list | head -1
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLeaseExplosion.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
  - name: etcd-monitor-benchmark
    rules:
      - record: etcd_monitor:benchmark_job_age_limit_seconds
        expr: |-
          2 * (max by («cluster:», benchmark, benchmark_scenario, job«keep:, LABEL») (
            label_replace(etcd_monitor_benchmark_expected_interval_seconds, "benchmark", "$1", "type", "(.*)")
          ) > 0)
      - record: etcd_monitor:benchmark_job_age_seconds
        expr: |-
          time() - max by («cluster:», benchmark, benchmark_scenario, job«keep:, LABEL») (
            label_replace(etcd_monitor_benchmark_last_run_timestamp_seconds, "benchmark", "$1", "type", "(.*)")
          )
      - record: etcd_monitor:benchmark_job_slo_missed
        expr: |-
          max by («cluster:», benchmark, benchmark_scenario, job, slo«keep:, LABEL») (
            label_replace(etcd_monitor_benchmark_slo_met, "benchmark", "$1", "type", "(.*)")
          ) == 0 and on («cluster:», benchmark, benchmark_scenario, job«keep:, LABEL») etcd_monitor:benchmark_job_age_seconds < (etcd_monitor:benchmark_job_age_limit_seconds or etcd_monitor:benchmark_job_age_seconds * 0 + 86400)
      - alert: EtcdBenchmarkSLOViolated
        expr: |-
          max by («cluster:», benchmark, benchmark_scenario, slo«keep:, LABEL») (etcd_monitor:benchmark_job_slo_missed)
        labels: {severity: warning, origin: exporter, kind: benchmark_slo_violated, type: benchmark}
        annotations:
          summary: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.«cluster:» }} missed its {{ $labels.slo }} objective.'
          description: >-
            When last measured, a {{ $labels.benchmark }} benchmark against {{ $labels.«cluster:» }} missed the {{ $labels.slo }} objective{{ range printf "max by (job«keep:, LABEL») (etcd_monitor_benchmark_slo_target{«cluster:»=%q«keep:,LABEL=%q»,type=%q,slo=%q} and on (benchmark_scenario, job, slo) etcd_monitor:benchmark_job_slo_missed{«cluster:»=%q«keep:,LABEL=%q»,benchmark=%q,benchmark_scenario=%q})" $labels.«cluster:»«keep: $labels.LABEL» $labels.benchmark $labels.slo $labels.«cluster:»«keep: $labels.LABEL» $labels.benchmark $labels.benchmark_scenario | query }}; the target of job {{ .Labels.job }} is {{ if match "latency" $labels.slo }}{{ .Value | humanizeDuration }} {{- else if eq $labels.slo "error_rate" }}{{ .Value | humanizePercentage }} {{- else }}{{ .Value | printf "%.0f" }} operations per second{{ end }}{{ end }}.
          resolved: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.«cluster:» }} missed its {{ $labels.slo }} objective.'
          command: etcd-monitor render runbook EtcdBenchmarkSLOViolated
          run_on: the exporter's host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkSLOViolated.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdBenchmarkFailing
        expr: |-
          max by («cluster:», benchmark, benchmark_scenario«keep:, LABEL») (label_replace(
            (max by («cluster:», type, benchmark_scenario, job«keep:, LABEL») (etcd_monitor_benchmark_last_run_success) == 0)
            unless (
              max by («cluster:», type, benchmark_scenario, job«keep:, LABEL») (etcd_monitor_benchmark_last_run_timestamp_seconds)
              - max by («cluster:», type, benchmark_scenario, job«keep:, LABEL») (etcd_monitor_benchmark_last_success_timestamp_seconds)
              < 1.5 * max by («cluster:», type, benchmark_scenario, job«keep:, LABEL») (etcd_monitor_benchmark_expected_interval_seconds)
            ), "benchmark", "$1", "type", "(.*)"
          ) and on («cluster:», benchmark, benchmark_scenario, job«keep:, LABEL») etcd_monitor:benchmark_job_age_limit_seconds)
        for: 5m
        keep_firing_for: 5m
        labels: {severity: warning, origin: exporter, kind: benchmark_failing, type: benchmark}
        annotations:
          summary: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.«cluster:» }} is failing.'
          description: >-
            A job that runs the {{ $labels.benchmark }} benchmark against {{ $labels.«cluster:» }} has no record of a recent success. {{ range printf "max by (job«keep:, LABEL») (etcd_monitor_benchmark_last_run_success{«cluster:»=%q«keep:,LABEL=%q»,type=%q,benchmark_scenario=%q}) == 0" $labels.«cluster:»«keep: $labels.LABEL» $labels.benchmark $labels.benchmark_scenario | query }}The last run of {{ .Labels.job }} failed. {{ end }}See its log for the reason.
          resolved: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.«cluster:» }} was failing.'
          command: curl -sS http://localhost:9091/metrics | grep benchmark_last_
          run_on: the Pushgateway host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkFailing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdBenchmarkStale
        expr: |-
          max by («cluster:», benchmark, benchmark_scenario«keep:, LABEL») (
            etcd_monitor:benchmark_job_age_seconds > etcd_monitor:benchmark_job_age_limit_seconds
          )
        for: 5m
        labels: {severity: warning, origin: exporter, kind: benchmark_stale, type: benchmark}
        annotations:
          summary: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.«cluster:» }} has stopped running.'
          description: >-
            A job that runs the {{ $labels.benchmark }} benchmark against {{ $labels.«cluster:» }} last ran {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }} ago, more than twice its interval {{- range printf "etcd_monitor:benchmark_job_age_seconds{«cluster:»=%q«keep:,LABEL=%q»,benchmark=%q,benchmark_scenario=%q} > on («cluster:», benchmark, benchmark_scenario, job«keep:, LABEL») etcd_monitor:benchmark_job_age_limit_seconds" $labels.«cluster:»«keep: $labels.LABEL» $labels.benchmark $labels.benchmark_scenario | query }}. {{ .Labels.job }} is overdue{{ end }}.
          resolved: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.«cluster:» }} was overdue.'
          command: kubectl get cronjobs,jobs -A | grep benchmark
          run_on: a machine with kubectl access to the benchmark of {{ $labels.«cluster:» }}
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkStale.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdBenchmarkPushFailing
        expr: |-
          max by («cluster:», benchmark, benchmark_scenario«keep:, LABEL») (
            label_replace(
              (
                push_failure_time_seconds{job=~"etcd-monitor-benchmark.*"}
                or (push_failure_time_seconds and on (job, type, benchmark_scenario) etcd_monitor_benchmark_last_run_timestamp_seconds)
              ) > push_time_seconds,
              "benchmark", "$1", "type", "(.*)"
            )
          )
        for: 5m
        labels: {severity: warning, origin: exporter, kind: benchmark_push_failing, type: benchmark}
        annotations:
          summary: 'The Pushgateway is rejecting results from the {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            The Pushgateway rejected the latest results from the {{ $labels.benchmark }} benchmark of {{ $labels.«cluster:» }} at {{ $value | humanizeTimestamp }}. It is still exposing older results.
          resolved: 'The Pushgateway rejected results from the {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.«cluster:» }}.'
          command: curl -sS http://localhost:9091/metrics | grep -E '^push_(failure_)?time_seconds'
          run_on: the Pushgateway host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkPushFailing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-monitor-itself
    rules:
      - record: etcd_monitor:exporter_cluster
        expr: |-
          group by («cluster:», job, instance«keep:, LABEL») (
            etcd_monitor_cluster_up or etcd_monitor_cluster_quorum_unknown
            or (etcd_monitor:exporter_cluster and on (job, instance) up == 0)
            or (
              # A /probe target belongs to an exporter that stopped responding at about the same time.
              group by («cluster:»«keep:, LABEL») (etcd_monitor:probe_target > time() - 240 unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_up)
              * on () group_left (job, instance) topk(1,
                group by (job, instance«keep:, LABEL») (last_over_time(etcd_monitor_build_info[4m]) or etcd_monitor_build_info offset 4m)
                unless group by (job, instance«keep:, LABEL») (etcd_monitor_build_info)
                unless on (job, instance) last_over_time(etcd_monitor_cluster_up[15m])
              )
            )
          )
      - record: etcd_monitor:exporter_lost
        expr: |-
          group by («cluster:», job, instance«keep:, LABEL») (etcd_monitor:exporter_cluster and on (job, instance) up == 0) unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_up
      - record: etcd_monitor:exporter_superseded
        expr: |-
          (
            group by («cluster:», job, instance«keep:, LABEL») (
              (
                # A new exporter reports the same cluster name.
                (last_over_time(etcd_monitor:exporter_cluster[10m]) or etcd_monitor:exporter_missed offset 1ms)
                and on («cluster:», job«keep:, LABEL») (
                  etcd_monitor_cluster_up
                  unless on («cluster:», job, instance«keep:, LABEL») (last_over_time(etcd_monitor:exporter_cluster[5m] offset 10m) or etcd_monitor:exporter_missed offset 1ms)
                )
              ) or (
                # A new exporter reports the same cluster ID.
                last_over_time(etcd_monitor_member_info[10m])
                and on (job, cluster_id) (etcd_monitor_member_info unless on (job, instance) last_over_time(etcd_monitor:exporter_cluster[5m] offset 10m))
              )
            )
            unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_up
            # If there are fewer exporters now, the new one may have replaced another.
            unless on («cluster:», job«keep:, LABEL») (
              count by («cluster:», job«keep:, LABEL») (etcd_monitor:exporter_cluster unless etcd_monitor:exporter_lost)
              < count by («cluster:», job«keep:, LABEL») (etcd_monitor:exporter_cluster offset 10m)
            )
          )
          or on («cluster:», job, instance«keep:, LABEL») (
            # The result is kept for as long as the old target is down.
            (etcd_monitor:exporter_superseded and last_over_time(etcd_monitor:exporter_lost[10m]))
            unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_up
          )
      - record: etcd_monitor:exporter_missed
        expr: |-
          (
            # The exporter is still a target, but is down.
            (
              time() * etcd_monitor:exporter_lost and on (job, instance) up == 0
              # A /probe target gives way to its exporter just before both would page, but not for a short restart.
              unless (
                etcd_monitor:probe_target < time() - 240
                and on («cluster:»«keep:, LABEL») (
                  etcd_monitor:exporter_missed unless etcd_monitor:probe_target
                  unless on (job, instance) last_over_time(etcd_monitor_build_info[210s])
                )
              )
            )
            or (
              # A vanished exporter counts for a day, unless it has a successor.
              (time() * last_over_time(etcd_monitor:exporter_cluster[5m]) or etcd_monitor:exporter_missed > time() - 86400)
              unless on (job, instance) etcd_monitor:exporter_superseded
              # A /probe target that vanishes without its exporter was retired, unless no cluster is left.
              unless (
                etcd_monitor:probe_target
                and on () (etcd_monitor_cluster_up or etcd_monitor:exporter_lost or (etcd_monitor:exporter_missed unless etcd_monitor:probe_target))
              )
              # It no longer counts once it is back in every site.
              unless on (job, instance) (
                etcd_monitor_build_info
                unless on (job, instance) (group by (job, instance«keep:, LABEL») (etcd_monitor:exporter_seen) unless group by (job, instance«keep:, LABEL») (etcd_monitor_build_info))
              )
            )
          )
          # Another exporter monitors the cluster, and not just one of the same name.
          unless on («cluster:», job, instance«keep:, LABEL») (
            (last_over_time(etcd_monitor:exporter_cluster[5m]) or etcd_monitor:exporter_lost or etcd_monitor:exporter_missed)
            and on («cluster:»«keep:, LABEL») etcd_monitor_cluster_up
            unless on («cluster:», job, instance«keep:, LABEL») (
              etcd_monitor:identity == 1 unless on («cluster:», subject«keep:, LABEL») (etcd_monitor:identity and on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_up)
            )
          )
      - record: etcd_monitor:unobserved
        expr: |-
          group by («cluster:»«keep:, LABEL») (etcd_monitor:exporter_missed) unless on («cluster:»«keep:, LABEL») (etcd_monitor_cluster_up or last_over_time(etcd_monitor_cluster_up[1m]))
      - record: etcd_monitor:cluster_removed
        expr: |-
          group by («cluster:»«keep:, LABEL») (
            (last_over_time(etcd_monitor:exporter_cluster[15m]) or last_over_time(etcd_monitor:exporter_missed[15m]))
            and on (job, instance) (
              etcd_monitor_build_info or last_over_time(etcd_monitor:exporter_superseded[15m]) or etcd_monitor:probe_target < time() - 60
            )
          ) unless on («cluster:»«keep:, LABEL») (etcd_monitor:exporter_cluster or etcd_monitor:exporter_missed)
      - record: etcd_monitor:member_unseen
        expr: |-
          group by («cluster:», member«keep:, LABEL») (
            # The member is down, cut off, or has unreadable metrics.
            ((etcd_monitor_member_up or etcd_monitor_member_configured) unless on («cluster:», member«keep:, LABEL») etcd_monitor_member_up == 1)
            or etcd_monitor_member_partition_suspected == 1
            or etcd_monitor_member_digest_error{reason!="wrong_member"} == 1
            # It has a page, and its cluster cannot be measured.
            or ALERTS{alertname=~"EtcdMemberDataDiffers|EtcdDatabaseFillingUp|EtcdWALFsyncSlow",severity="critical"}
            and on («cluster:»«keep:, LABEL») (etcd_monitor:cluster_unseen or etcd_monitor_cluster_has_quorum == 0 and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdQuorumLost"})
          )
      - record: etcd_monitor:exporter_audience
        expr: |-
          group by (job, instance«keep:, LABEL») (last_over_time(etcd_monitor_cluster_up[3m])) and on (job, instance) (
            group by (job, instance«keep:, LABEL») (last_over_time(etcd_monitor_cluster_up[3m]))
            unless group by (job, instance«keep:, LABEL») (last_over_time(etcd_monitor_build_info[3m]))
          )
      - alert: EtcdMonitorDown
        expr: |-
          etcd_monitor:exporter_lost or etcd_monitor:exporter_missed and on () absent(etcd_monitor_build_info)
        keep_firing_for: 5m
        labels: {severity: none, origin: exporter, kind: monitor_down, type: monitoring}
        annotations:
          summary: 'An etcd-monitor instance for etcd cluster {{ $labels.«cluster:» }} is not responding.'
          description: >-
            Prometheus cannot scrape an etcd-monitor instance that monitors {{ $labels.«cluster:» }}. Alerts about members that are scraped through it are muted.
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
          dashboard_url: /d/etcd-monitor-cluster
          status_url: /
      - alert: EtcdMonitorDown
        expr: |-
          # starts
          # A cluster has lost its last exporter.
          group by (job, instance«keep:, LABEL») (etcd_monitor:exporter_missed)
          or on (job, instance) group by (job, instance«keep:, LABEL») (
            # An exporter is down, and its clusters are unknown.
            (up == 0 and on (job, instance) etcd_monitor:exporter_seen)
            unless on (job, instance) etcd_monitor:exporter_cluster
          )
          or on (job, instance) group by (job, instance«keep:, LABEL») (
            # The exporter may be scraped last, so `for` starts with its /probe targets. This lasts two minutes, too short to page.
            (etcd_monitor_build_info unless on (job, instance) etcd_monitor_cluster_up)
            and on () (etcd_monitor:exporter_missed and etcd_monitor:probe_target > time() - 240)
            unless on () (etcd_monitor:exporter_missed offset 2m and etcd_monitor:probe_target > time() - 360)
          )
          or (
            # holds
            group by (job, instance«keep:, LABEL») (ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"})
            and on () absent(etcd_monitor_build_info)
          )
          # starts
          # There is no exporter at all, and none can be named.
          or on () absent(etcd_monitor_build_info)
        for: 5m
        keep_firing_for: 3m
        labels: {severity: critical, origin: exporter, kind: monitor_down, type: monitoring}
        annotations:
          summary: 'etcd-monitor{{ with $labels.instance }} {{ . }}{{ end }} is down{{ with printf "etcd_monitor:exporter_missed{job=%q,instance=%q,«cluster:»!=%q«keep:,LABEL=%q»}" $labels.job $labels.instance $labels.«cluster:»«keep: $labels.LABEL» | query | sortByLabel "«cluster:»" }}, so no exporter is monitoring etcd cluster {{ (first .).Labels.«cluster:» }}{{ if gt (len .) 1 }} and others{{ end }}{{ end }}.'
          description: >-
            Prometheus cannot scrape etcd-monitor{{ with $labels.instance }} at {{ . }}{{ end }}. Clusters that only this exporter monitors could fail without an alert{{ with printf "etcd_monitor:exporter_missed{job=%q,instance=%q,«cluster:»!=%q«keep:,LABEL=%q»}" $labels.job $labels.instance $labels.«cluster:»«keep: $labels.LABEL» | query | sortByLabel "«cluster:»" }}. Without an exporter: {{ range $i, $c := . }}{{ if lt $i 20 }}{{ if $i }}, {{ end }}{{ .Labels.«cluster:» }}{{ end }}{{ end }}{{ if gt (len .) 20 }} and others, {{ len . }} in total{{ end }}{{ end }}.
          resolved: 'etcd-monitor{{ with $labels.instance }} {{ . }}{{ end }} was down{{ with printf "etcd_monitor:exporter_missed{job=%q,instance=%q,«cluster:»!=%q«keep:,LABEL=%q»}" $labels.job $labels.instance $labels.«cluster:»«keep: $labels.LABEL» | query | sortByLabel "«cluster:»" }}, so no exporter was monitoring etcd cluster {{ (first .).Labels.«cluster:» }}{{ if gt (len .) 1 }} and others{{ end }}{{ end }}.'
          command: journalctl -u etcd-monitor | tail -20
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
          dashboard_url: /d/etcd-monitor-cluster
          status_url: /
      - alert: EtcdMonitorDown
        expr: |-
          group by (job, instance«keep:, LABEL») (etcd_monitor:exporter_lost and on (job, instance) up == 0)
          unless on (job, instance) (etcd_monitor:exporter_cluster unless on («cluster:»«keep:, LABEL») etcd_monitor_cluster_up)
          unless on (job, instance) etcd_monitor:exporter_missed
          # A /probe target gives way to its exporter.
          unless on (job, instance) (etcd_monitor:probe_target and on («cluster:»«keep:, LABEL») (etcd_monitor:exporter_lost unless etcd_monitor:probe_target))
        for: 15m
        labels: {severity: warning, origin: exporter, kind: monitor_down, type: monitoring}
        annotations:
          summary: 'etcd-monitor {{ $labels.instance }} is down, but other instances are still monitoring its clusters.'
          description: >-
            Prometheus cannot scrape etcd-monitor at {{ $labels.instance }}. Each of its clusters is still monitored by another instance.
          resolved: 'etcd-monitor{{ with $labels.instance }} {{ . }}{{ end }} was down.'
          command: journalctl -u etcd-monitor | tail -20
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
          dashboard_url: /d/etcd-monitor-cluster
          status_url: /
      - alert: EtcdClusterNoLongerObserved
        expr: |-
          (
            # This holds pages, so one lost scrape does not count.
            group by («cluster:», job, instance«keep:, LABEL») (etcd_monitor:exporter_missed and on («cluster:»«keep:, LABEL») etcd_monitor:unobserved)
            or on («cluster:»«keep:, LABEL») group by («cluster:»«keep:, LABEL») (last_over_time(etcd_monitor_cluster_up[1h]))
          )
          unless on («cluster:»«keep:, LABEL») (etcd_monitor_cluster_up or etcd_monitor_cluster_quorum_unknown)
        for: 10m
        labels: {severity: warning, origin: exporter, kind: cluster_not_observed, type: monitoring}
        annotations:
          summary: 'etcd cluster {{ $labels.«cluster:» }} is no longer monitored.'
          description: >-
            {{ $labels.«cluster:» }} is no longer being monitored. It was removed from the configuration, or its exporter is gone. Alerts that need the exporter cannot fire for this cluster.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} was not monitored.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterNoLongerObserved.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdMonitorLabelsReplaced
        expr: |-
          group by («cluster:», job, instance«keep:, LABEL») (last_over_time(etcd_monitor_cluster_up{exported_«cluster:»!=""}[3m]))
        for: 10m
        labels: {severity: warning, origin: exporter, kind: labels_replaced, type: monitoring}
        annotations:
          summary: 'All clusters monitored by etcd-monitor {{ $labels.instance }} appear as etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            Prometheus is overwriting the `cluster` label on metrics from etcd-monitor at {{ $labels.instance }} with a target label. If the exporter monitors several clusters, alerts and dashboards cannot tell them apart.
          resolved: 'All clusters monitored by etcd-monitor {{ $labels.instance }} appeared as etcd cluster {{ $labels.«cluster:» }}.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorLabelsReplaced.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdMonitorConfigRejected
        expr: |-
          etcd_monitor:exporter_audience and on (job, instance) last_over_time(etcd_monitor_config_last_reload_successful[3m]) == 0 or on (job, instance) group by (job, instance«keep:, LABEL») (last_over_time(etcd_monitor_config_last_reload_successful[3m]) == 0)
        for: 5m
        labels: {severity: warning, origin: exporter, kind: config_rejected, type: monitoring}
        annotations:
          summary: 'etcd-monitor {{ $labels.instance }} has rejected its new configuration.'
          description: >-
            The configuration of etcd-monitor at {{ $labels.instance }} is invalid. The previous configuration is still in use, but the next restart will fail.
          resolved: 'etcd-monitor {{ $labels.instance }} had rejected its new configuration.'
          command: etcd-monitor check config /etc/etcd-monitor/etcd-monitor.yml
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorConfigRejected.md
          dashboard_url: /d/etcd-monitor-cluster
          status_url: /
      - alert: EtcdMonitorScrapeErrors
        expr: |-
          min by («cluster:», collector«keep:, LABEL») (last_over_time(etcd_monitor_scrape_collector_success[3m])) == 0
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: collector_failed, type: monitoring}
        annotations:
          summary: 'The {{ $labels.collector }} collector in etcd-monitor is failing for etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            The {{ $labels.collector }} collector is failing for {{ $labels.«cluster:» }}. Alerts that need its metrics cannot fire.
          resolved: 'The {{ $labels.collector }} collector in etcd-monitor was failing for etcd cluster {{ $labels.«cluster:» }}.'
          command: journalctl -u etcd-monitor | grep 'collector failed' | tail -3
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorScrapeErrors.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdMonitorScrapeErrors
        expr: |-
          max by («cluster:», reason«keep:, LABEL») (etcd_monitor_cluster_quorum_unknown{reason!="no_answer"} or last_over_time(etcd_monitor_cluster_quorum_unknown{reason!="no_answer"}[1m])) == 1 unless on («cluster:»«keep:, LABEL») last_over_time(etcd_monitor_cluster_has_quorum[2m])
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: quorum_unknown, type: monitoring}
        annotations:
          summary: 'It is unknown whether etcd cluster {{ $labels.«cluster:» }} has a quorum ({{ $labels.reason }}).'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='quorum_unknown'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='quorum_unknown'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} etcd-monitor cannot confirm a quorum in {{ $labels.«cluster:» }}: {{ $labels.reason }}. If the cluster loses its quorum, EtcdQuorumLost will not fire.
          resolved: 'It was unknown whether etcd cluster {{ $labels.«cluster:» }} had a quorum.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorScrapeErrors.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdMonitorScrapeErrors
        expr: |-
          # starts
          group by («cluster:»«keep:, LABEL») (
            last_over_time(etcd_monitor_cluster_quorum_unknown{reason!~"no_answer|tls"}[5m]) and on («cluster:», job, instance«keep:, LABEL») etcd_monitor:quorum_seen
            unless ignoring (reason) last_over_time(etcd_monitor_cluster_has_quorum[4m])
            # Another exporter of the cluster can check it.
            unless on («cluster:», job, instance«keep:, LABEL») (etcd_monitor:identity == 1 and on («cluster:», subject«keep:, LABEL») (
              etcd_monitor:identity and on («cluster:», job, instance«keep:, LABEL») last_over_time(etcd_monitor_cluster_has_quorum[4m])
              unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_quorum_unknown{exported_«cluster:»!=""}
            ))
          )
          or (
            # holds
            group by («cluster:»«keep:, LABEL») (ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing",severity="critical"})
            and on («cluster:»«keep:, LABEL») etcd_monitor:cluster_unseen
          )
        for: 3m
        keep_firing_for: 3m
        labels: {severity: critical, origin: exporter, kind: quorum_unknown, type: monitoring}
        annotations:
          summary: 'It is no longer known whether etcd cluster {{ $labels.«cluster:» }} has a quorum.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='quorum_unknown'} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='quorum_unknown'}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.«cluster:»«keep: $labels.LABEL» | query }}{{ .Labels.cause }} {{ end -}} Writes to {{ $labels.«cluster:» }} may be failing without triggering EtcdQuorumLost.
          resolved: 'It was unknown whether etcd cluster {{ $labels.«cluster:» }} had a quorum.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorScrapeErrors.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdMonitorScrapeErrors
        expr: |-
          max by («cluster:», member, reason«keep:, LABEL») (etcd_monitor_member_digest_error{reason!="wrong_member"} or last_over_time(etcd_monitor_member_digest_error{reason!="wrong_member"}[1m])) == 1 unless on («cluster:», member«keep:, LABEL») max by («cluster:», member«keep:, LABEL») (last_over_time(etcd_monitor_member_up[2m])) == 0
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: digest_failed, type: monitoring}
        annotations:
          summary: 'etcd-monitor cannot read metrics from {{ or $labels.member "a member" }} in etcd cluster {{ $labels.«cluster:» }} ({{ $labels.reason }}).'
          description: >-
            The member's own metrics cannot be read: {{ $labels.reason }}. Alerts on its disk, requests, watchers, memory and file descriptors cannot fire.
          resolved: 'etcd-monitor was unable to read the metrics of {{ with $labels.member }}member {{ . }}{{ else }}a member{{ end }} of etcd cluster {{ $labels.«cluster:» }}.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorScrapeErrors.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-monitor-endpoints
    rules:
      - record: etcd_monitor:member_removed
        expr: |-
          max by («cluster:», member_id, server_id«keep:, LABEL») (
            (
              time() * label_replace(last_over_time(etcd_monitor_member_info[1h]), "server_id", "$1", "member_id", "(.*)")
              and on («cluster:»«keep:, LABEL») (etcd_monitor_member_info and on («cluster:»«keep:, LABEL») etcd_monitor_cluster_has_quorum == 1)
            )
            or etcd_monitor:member_removed > time() - 86400
          ) unless on («cluster:», member_id«keep:, LABEL») etcd_monitor_member_info
      - record: etcd_monitor:endpoint_unseen
        expr: |-
          group by («cluster:», endpoint«keep:, LABEL») (label_replace(label_join(
            etcd_monitor_member_unreachable{member!=""}
            # An endpoint without a member counts unless it is left over.
            or (etcd_monitor_member_unreachable unless on («cluster:»«keep:, LABEL») (etcd_monitor:member_removed unless on («cluster:»«keep:, LABEL») etcd_monitor:member_unseen))
            # It has a page, and its cluster cannot be measured.
            or (ALERTS{alertname="EtcdCertificateExpiring",severity="critical"} and on («cluster:»«keep:, LABEL») etcd_monitor:cluster_unseen)
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)"))
  - name: etcd-monitor-duties
    rules:
      - alert: EtcdMonitorStorageFailing
        expr: |-
          etcd_monitor:exporter_audience and on (job, instance) last_over_time(etcd_monitor_storage_up[3m]) == 0 or on (job, instance) group by (job, instance«keep:, LABEL») (last_over_time(etcd_monitor_storage_up[3m]) == 0)
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: storage_failing, type: monitoring}
        annotations:
          summary: 'etcd-monitor {{ $labels.instance }} cannot write history to its database.'
          description: >-
            Every recent attempt by etcd-monitor {{ $labels.instance }} (job {{ $labels.job }}) to write to its database has failed. History is buffered in memory. Once the buffer is full, the oldest rows are lost.
          resolved: 'etcd-monitor {{ $labels.instance }} was unable to write history to its database.'
          command: journalctl -u etcd-monitor | grep 'history cannot be written' | tail -3
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorStorageFailing.md
          dashboard_url: /d/etcd-monitor-cluster
          status_url: /
      - alert: EtcdMonitorStorageDropping
        expr: |-
          0 * etcd_monitor:exporter_audience and on (job, instance) increase(etcd_monitor_storage_dropped_rows_total[15m]) > 0 or on (job, instance) sum by (job, instance«keep:, LABEL») (max by (job, instance, kind«keep:, LABEL») (increase(etcd_monitor_storage_dropped_rows_total[15m]))) > 0
        labels: {severity: warning, origin: exporter, kind: storage_dropping, type: monitoring}
        annotations:
          summary: 'etcd-monitor {{ $labels.instance }} is losing history.'
          description: >-
            etcd-monitor {{ $labels.instance }} (job {{ $labels.job }}) dropped {{ if $value }}{{ $value | printf "%.0f" }} {{ end }}rows of history in the last 15 minutes. Its database is accepting them too slowly or not at all.
          resolved: 'etcd-monitor {{ $labels.instance }} was losing history.'
          command: journalctl -u etcd-monitor | grep history | tail -3
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorStorageDropping.md
          dashboard_url: /d/etcd-monitor-cluster
          status_url: /
      - alert: EtcdMonitorStorageNearlyFull
        expr: |-
          0 * etcd_monitor:exporter_audience and on (job, instance) last_over_time(etcd_monitor_storage_free_bytes[3m]) < 536870912 or on (job, instance) min by (job, instance«keep:, LABEL») (last_over_time(etcd_monitor_storage_free_bytes[3m])) < 536870912
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: storage_nearly_full, type: monitoring}
        annotations:
          summary: 'The history disk of etcd-monitor {{ $labels.instance }} is nearly full.'
          description: >-
            {{ if $value }}Only {{ $value | humanize1024 }}B{{ else }}Less than 512MiB{{ end }} is free where etcd-monitor {{ $labels.instance }} (job {{ $labels.job }}) keeps its history. Once the disk is full, no more history can be stored.
          resolved: 'The history disk of etcd-monitor {{ $labels.instance }} was nearly full.'
          command: df -h /var/lib/etcd-monitor
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorStorageNearlyFull.md
          dashboard_url: /d/etcd-monitor-cluster
          status_url: /
      - alert: EtcdRemedyProposed
        expr: |-
          max by («cluster:», policy«keep:, LABEL») (etcd_monitor_remedy_proposed or last_over_time(etcd_monitor_remedy_proposed[1m])) == 1
        for: 5m
        keep_firing_for: 3m
        labels: {severity: info, origin: exporter, kind: remedy_proposed, type: monitoring}
        annotations:
          summary: 'The {{ $labels.policy }} remediation policy proposes a remedy for etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            The conditions of the {{ $labels.policy }} policy are met for {{ $labels.«cluster:» }}. The cluster's status page shows the steps and the command that runs them.
          resolved: 'The {{ $labels.policy }} remediation policy proposed a remedy for etcd cluster {{ $labels.«cluster:» }}.'
          command: curl -fsSG http://localhost:8080/api/v1/events -d type=remedy_proposed -d format=csv -d 'cluster={{ $labels.«cluster:» | urlquery }}'
          run_on: the exporter's host, with https and a login if the exporter requires them
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdRemedyProposed.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdRemedyFailed
        expr: |-
          max by («cluster:», policy«keep:, LABEL») (etcd_monitor_remedy_failed) == 1
        keep_firing_for: 5m
        labels: {severity: warning, origin: exporter, kind: remedy_failed, type: monitoring}
        annotations:
          summary: 'The {{ $labels.policy }} remediation policy could not repair etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            The last remedy that the {{ $labels.policy }} policy ran on {{ $labels.«cluster:» }} failed. The cluster's status page shows why.
          resolved: 'The {{ $labels.policy }} remediation policy failed to repair etcd cluster {{ $labels.«cluster:» }}.'
          command: curl -fsSG http://localhost:8080/api/v1/events -d type=remedy_failed -d format=csv -d 'cluster={{ $labels.«cluster:» | urlquery }}'
          run_on: the exporter's host, with https and a login if the exporter requires them
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdRemedyFailed.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdLockLeftBehind
        expr: |-
          max by («cluster:»«keep:, LABEL») (etcd_monitor_operation_lock_left_behind) == 1
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: lock_left_behind, type: monitoring}
        annotations:
          summary: 'An operation has held the lock on etcd cluster {{ $labels.«cluster:» }} for more than 15 minutes.'
          description: >-
            No other operation or remedy can start on {{ $labels.«cluster:» }}. The cluster's status page shows who holds the lock, and the command that releases it if that process has crashed.
          resolved: 'An operation held the lock on etcd cluster {{ $labels.«cluster:» }} for too long.'
          command: etcd-monitor ctl unlock --dry-run --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLockLeftBehind.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-monitor-input
    rules:
      - record: etcd_monitor:metrics_missing
        expr: |-
          group by («cluster:», job, instance, missing«keep:, LABEL») (
            label_replace(
              etcd_monitor_cluster_up
              unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_scrape_collector_success
            , "missing", "etcd_monitor_scrape_collector_success", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="quorum"} == 1
              unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_up
            , "missing", "etcd_monitor_cluster_up", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="leader"} == 1
              unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_cluster_leader_changes_total
            , "missing", "etcd_monitor_cluster_leader_changes_total", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="members"} == 1
              unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_member_up
            , "missing", "etcd_monitor_member_up", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="alarms"} == 1
              unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_member_alarm_active
            , "missing", "etcd_monitor_member_alarm_active", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="database"} == 1
              unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_member_db_size_bytes
            , "missing", "etcd_monitor_member_db_size_bytes", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="raft"} == 1
              unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_member_revision
            , "missing", "etcd_monitor_member_revision", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="probes"} == 1
              unless on («cluster:», job, instance«keep:, LABEL») (
                etcd_monitor_probe_duration_seconds_bucket{le="+Inf"}
                or etcd_monitor_probe_duration_seconds
                or etcd_monitor_probe_errors_total > 0 unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_probes_answered_total
              )
            , "missing", "etcd_monitor_probe_duration_seconds_bucket", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="digest"} == 1
              unless on («cluster:», job, instance«keep:, LABEL») (
                etcd_monitor_member_wal_fsync_duration_seconds_bucket{le="+Inf"}
                or etcd_monitor_member_wal_fsync_duration_seconds
                or etcd_monitor_cluster_blind_spot{subject="member_metrics"}
              )
            , "missing", "etcd_monitor_member_wal_fsync_duration_seconds_bucket", "", "")
          )
          and on («cluster:», job, instance«keep:, LABEL») (etcd_monitor_cluster_up offset 5m or etcd_monitor_scrape_duration_seconds offset 5m)
          unless on («cluster:», job, instance«keep:, LABEL») (
            etcd_monitor_cluster_up == 0 or etcd_monitor_cluster_has_quorum == 0 or etcd_monitor_cluster_quorum_unknown == 1
            or max by («cluster:», job, instance«keep:, LABEL») (etcd_monitor_member_up) == 0
            or etcd_monitor_cluster_blind_spot{subject=~"members|status|read"}
          )
          or group by («cluster:», job, instance, missing«keep:, LABEL») (
            # Pages need the limits, so these are missed even if their collector is disabled.
            label_replace(
              etcd_monitor_cluster_up unless on («cluster:», job, instance«keep:, LABEL») etcd_monitor_threshold{name="max_latency_seconds"}
            , "missing", "etcd_monitor_threshold", "", "")
            # An exporter or a filter that is older than the rules lacks these. They are missed in an outage too.
            or label_replace(etcd_monitor_member_up unless etcd_monitor_member_down, "missing", "etcd_monitor_member_down", "", "")
            or label_replace(etcd_monitor_probes_answered_total unless etcd_monitor_probes_slow_total, "missing", "etcd_monitor_probes_slow_total", "", "")
            or label_replace(
              etcd_monitor_member_grpc_requests_total{method="Range",code="OK"}
              unless on («cluster:», job, instance«keep:, LABEL») (etcd_monitor_member_requests_total and etcd_monitor_member_request_errors_total)
            , "missing", "etcd_monitor_member_requests_total", "", "")
          )
      - alert: EtcdMetricsMissing
        expr: |-
          group by («cluster:», missing«keep:, LABEL») (last_over_time(etcd_monitor:metrics_missing[5m]))
        for: 15m
        labels: {severity: warning, origin: exporter, kind: metrics_missing, type: monitoring}
        annotations:
          summary: 'Some alerts for etcd cluster {{ $labels.«cluster:» }} cannot fire, because metrics are missing.'
          description: >-
            Prometheus has no {{ $labels.missing }} for {{ $labels.«cluster:» }}. A filter may be dropping it and related metrics, {{ if eq $labels.missing "etcd_monitor_threshold" }}or the thresholds collector is disabled{{ else }}or the exporter is older than the rules{{ end }}.
          resolved: 'The alerts for etcd cluster {{ $labels.«cluster:» }} were missing the {{ $labels.missing }} metric.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMetricsMissing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - record: etcd_monitor:probe_target
        expr: |-
          max by («cluster:», job, instance«keep:, LABEL») (
            (
              time() * group by («cluster:», job, instance«keep:, LABEL») (etcd_monitor_cluster_up)
              # Some exporter is scraped without its clusters.
              and on () (etcd_monitor_build_info unless on (job, instance) last_over_time(etcd_monitor_cluster_up[5m]))
            )
            or (etcd_monitor:probe_target and last_over_time(etcd_monitor:exporter_cluster[1h]))
          )
          unless on (job, instance) last_over_time(etcd_monitor_build_info[1h])
      - alert: EtcdMonitorNeverUp
        expr: |-
          max by (job, instance«keep:, LABEL») (
            up{job=~".*etcd-monitor([^a-z].*)?", job!~".*etcd-monitor-(operator|benchmark).*", via!="proxy"}
            or (up and on (job) etcd_monitor:probe_target)
          ) == 0 and on () etcd_monitor_build_info unless on (job, instance) (ALERTS{alertname="EtcdMonitorDown"} or etcd_monitor:probe_target)
        for: 15m
        labels: {severity: warning, origin: exporter, kind: monitor_never_up, type: monitoring}
        annotations:
          summary: 'Prometheus has never reached the etcd-monitor target {{ $labels.instance }}.'
          description: >-
            Every scrape of {{ $labels.instance }} (job {{ $labels.job }}) is failing, with no record of an earlier success. Clusters that only this target reports could fail without an alert.
          resolved: 'Prometheus had never reached the etcd-monitor target {{ $labels.instance }}.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerTargetNeverUp.md
          dashboard_url: /d/etcd-monitor-cluster
          status_url: /
      - alert: EtcdMonitorScrapeSlow
        expr: |-
          max by («cluster:»«keep:, LABEL») (min_over_time(etcd_monitor_scrape_duration_seconds[5m])) > 1 unless max by («cluster:»«keep:, LABEL») (min_over_time(etcd_monitor_scrape_duration_seconds[5m])) <= on («cluster:»«keep:, LABEL») 1.5 * etcd_monitor:threshold{name="max_latency_seconds"}
        for: 15m
        labels: {severity: info, origin: exporter, kind: scrape_slow, type: monitoring}
        annotations:
          summary: 'Checking etcd cluster {{ $labels.«cluster:» }} is taking {{ $value | printf "%.3g" | humanizeDuration }}.'
          description: >-
            Every recent round of checks on {{ $labels.«cluster:» }} has taken {{ $value | printf "%.3g" | humanizeDuration }} or longer. A member that hangs delays each round until the timeout, which delays alerts by the same amount.
          resolved: 'The checks of etcd cluster {{ $labels.«cluster:» }} were slow.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorScrapeSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdMonitorWatchdog
        expr: |-
          vector(1)
        labels: {severity: none, origin: exporter, kind: watchdog, type: monitoring}
        annotations:
          summary: 'The etcd-monitor alerting pipeline is working.'
          description: >-
            This alert always fires. If it stops arriving, either Prometheus has stopped evaluating rules or Alertmanager has stopped delivering alerts.
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorWatchdog.md
          dashboard_url: /d/etcd-monitor-cluster
          status_url: /
  - name: etcd-monitor-causes
    rules:
      - record: etcd_monitor:finding_reported
        expr: |-
          group by («cluster:», code, member«keep:, LABEL») (
            (
              last_over_time(etcd_monitor_cluster_finding{code=~"certificate_.+|login_rejected|peer_port_closed|status_denied"}[3m])
              and on («cluster:»«keep:, LABEL») (
                ALERTS{origin="exporter",kind=~"quorum_lost|cluster_unreachable|quorum_unknown|network_partition|member_unstarted|connections_failing",severity!="none"}
                or (ALERTS{alertname="EtcdMemberDown"} and on («cluster:», member«keep:, LABEL») etcd_monitor_member_unreachable{reason=~"tls.*"})
              )
            ) or (
              last_over_time(etcd_monitor_cluster_finding{code="member_unconfirmed"}[3m])
              and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdNoFaultTolerance"}
            )
          )
      - alert: EtcdFindingPersists
        expr: |-
          group by («cluster:», code, member«keep:, LABEL») (last_over_time(etcd_monitor_cluster_finding{
            severity="warning",
            code=~"backups_endangered|certificate_other_ca|certificate_wrong_name|certificate_wrong_usage|hash_denied|login_rejected|login_unanswered|member_unconfirmed|peer_port_closed|release_loses_data|status_denied|too_old_for_kubernetes"
          }[3m])) unless on («cluster:», code, member«keep:, LABEL») (
            etcd_monitor:finding_reported
            unless on («cluster:», code, member«keep:, LABEL») ALERTS{alertname="EtcdFindingPersists",alertstate="firing"}
          )
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: finding_persists, type: cluster_health}
        annotations:
          summary: 'etcd cluster {{ $labels.«cluster:» }} has a persistent {{ $labels.code }} finding.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='finding_persists',member=%q,subject=%q} or on () last_over_time(etcd_monitor_cluster_cause{«cluster:»=%q«keep:,LABEL=%q»,kind='finding_persists',member=%q,subject=%q}[2m]))" $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.code $labels.«cluster:»«keep: $labels.LABEL» $labels.member $labels.code | query }}{{ .Labels.cause }} {{ end -}} {{ $labels.code }} persists{{ with $labels.member }} on {{ . }}{{ end }} in {{ $labels.«cluster:» }}.
          resolved: 'etcd cluster {{ $labels.«cluster:» }} had a persistent {{ $labels.code }} finding.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdFindingPersists.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /clusters/{{ $labels.«cluster:» | urlquery | reReplaceAll "[+]" "%20" }}
      - alert: EtcdFaultKnown
        expr: |-
          group by («cluster:», member, kind, alarm, fault_severity«keep:, LABEL») (label_replace(
            last_over_time(ALERTS{alertname=~"Etcd.+",origin="exporter",severity!="none",type!="monitoring",alertstate="firing"}[7m])
            or ALERTS{origin="exporter",kind=~"wal_fsync_slow|peer_round_trip_slow|member_unstarted",severity="warning",alertstate="pending"}
            unless last_over_time(ALERTS{origin="exporter",kind=~"wal_fsync_slow|peer_round_trip_slow|member_unstarted",alertstate="pending"}[1h] offset 12m)
          , "fault_severity", "$1", "severity", "(.*)"))
        labels: {severity: none, origin: exporter, type: monitoring}
        annotations:
          summary: 'A fault in etcd cluster {{ $labels.«cluster:» }} has its own alert ({{ $labels.kind }}).'
          description: That alert is firing, is pending or has just resolved. Alerts on its consequences are muted.
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdFaultKnown.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-monitor-returns
    rules:
      - record: etcd_monitor:warning_firing
        expr: |-
          max by («cluster:», alertname, name, origin, kind, type, member, job, instance, op, endpoint, file, subject, code, collector, missing, peer, reason«keep:, LABEL») (label_replace(
            ALERTS{alertname=~"Etcd.+",origin="exporter",severity="warning",kind!="warning_returned",alertstate="firing"}
            or 0 * last_over_time(ALERTS{alertname=~"Etcd.+",origin="exporter",severity="warning",kind!="warning_returned",alertstate="firing"}[7m])
          , "name", "$1", "alertname", "(.*)"))
      - record: etcd_monitor:warning_muted
        expr: |-
          group by («cluster:», alertname, name, origin, kind, type, member, job, instance, op, endpoint, file, subject, code, collector, missing, peer, reason«keep:, LABEL») (
            etcd_monitor:warning_firing
              and on (alertname, «cluster:», member, instance, pod, kind, op, endpoint, file, subject, storage«keep:, LABEL») ALERTS{alertname=~"Etcd.+",severity="critical",origin=~"exporter|native|apiserver",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname="EtcdNewConnectionsFailing"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdNewConnectionsFailing",origin="exporter",severity="critical",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd.+",alertname!="EtcdMemberDown",kind!="warning_returned",type=~"cluster_health|network_partition|leader_election|high_latency|proposal_queue|errors|monitoring"}
              and on («cluster:», origin, via«keep:, LABEL») ALERTS{alertname=~"Etcd(Server)?(QuorumLost|ClusterUnreachable)",origin=~"exporter|native",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname="EtcdMemberDown"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdClusterUnreachable",origin="exporter",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|GRPCRequestsSlow|WritesSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|SlowApplies|SlowReadIndex|HeartbeatSendFailures|ProposalsPending|MonitorScrapeSlow)"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname=~"Etcd.+",kind=~"quorum_lost|alarm_active|network_partition|wal_fsync_slow|peer_round_trip_slow",origin=~"exporter|native",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(WritesSlow)"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdServerGRPCRequestsSlow",method=~"Put|DeleteRange|Txn",origin="native",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(RevisionLag|ProposalsPending|ProposalsFailing|SlowApplies|SlowReadIndex|PeerRoundTripSlow|SnapshotSendFailing|HeartbeatSendFailures|ProbeLatencyHigh|BackendCommitSlow)"}
              and on («cluster:», member, instance, pod«keep:, LABEL») ALERTS{alertname=~"Etcd.+",kind=~"member_down|network_partition|defrag_running|wal_fsync_slow",origin=~"exporter|native",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(NoFaultTolerance|MemberMissing|MonitorScrapeSlow)"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname=~"Etcd.+",kind=~"member_down|endpoint_down|member_unstarted|network_partition",origin="exporter",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(DatabaseNearQuota|DatabaseFragmented)"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname=~"Etcd(Server)?(AlarmActive|DatabaseFillingUp)",alarm!="CORRUPT",origin=~"exporter|native",severity="critical",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|GRPCRequestsSlow|WritesSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|SlowApplies|SlowReadIndex|RevisionLag)"}
              and on («cluster:»«keep:, LABEL») ALERTS{alertname=~"Etcd.+",kind=~"latency_slo_burn|grpc_error_budget_burn|split_brain|cluster_id_mismatch",origin=~"exporter|native",severity!="warning",fault_severity!="warning",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname="EtcdClusterNoLongerObserved",instance!=""}
              and on (job, instance) ALERTS{alertname="EtcdMonitorDown",origin="exporter",alertstate="firing"}
          )
      - record: etcd_monitor:warning_ended_muted
        expr: |-
          max by («cluster:», alertname, name, origin, kind, type, member, job, instance, op, endpoint, file, subject, code, collector, missing, peer, reason«keep:, LABEL») (
            (last_over_time(etcd_monitor:warning_muted[7m]) or etcd_monitor:warning_firing)
            and etcd_monitor:warning_firing == 0
          )
      - alert: EtcdWarningReturned
        expr: |-
          group by («cluster:», name, member, instance, endpoint, file, subject«keep:, LABEL») (
            etcd_monitor:warning_firing == 1 and last_over_time(etcd_monitor:warning_ended_muted[12h]) == 1
            unless etcd_monitor:warning_muted
            or etcd_monitor:warning_firing == 1
            and on («cluster:», name, member, instance, endpoint, file, subject«keep:, LABEL») ALERTS{alertname="EtcdWarningReturned",alertstate="firing"}
          )
        for: 1m
        labels: {severity: warning, origin: exporter, kind: warning_returned, type: monitoring}
        annotations:
          summary: '{{ $labels.name }} is firing again {{ if $labels.«cluster:» }}in etcd cluster {{ $labels.«cluster:» }}{{ else }}for {{ $labels.instance }}{{ end }}.'
          description: >-
            {{ $labels.name }} has returned{{ with or $labels.member $labels.endpoint $labels.file $labels.subject $labels.instance }} for {{ . }}{{ end }}{{ with $labels.«cluster:» }} in {{ . }}{{ end }}. If it was muted when it last ended, Alertmanager may not send it this time.
          resolved: '{{ $labels.name }} was firing again {{ if $labels.«cluster:» }}in etcd cluster {{ $labels.«cluster:» }}{{ else }}for {{ $labels.instance }}{{ end }}.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.«cluster:» }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWarningReturned.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
