# Alerts for etcd clusters, based only on the metrics of etcd-monitor.
#
#   severity  critical wakes someone up, warning can wait until the morning
#   origin    exporter
#   kind      what happened. etcd-native.rules.yml uses the same word for the same
#             fault
#   type      the broad category, for routing and reports
#
# Conventions:
#
# * Alerts aggregate the scrape labels (instance, job, pod, namespace) away. Two exporters
#   that watch one cluster raise one alert, and the exporter's address is never
#   mistaken for a member's. rate() and increase() come before the aggregation, or a
#   counter reset would look like an increase.
# * The exporter counts, and Prometheus remembers: no page depends on a window that a restart
#   of the exporter would empty. Groups with `interval: 1m` read hours or days, and have no page.
# * The first comment in an alert says when it fires, and names the keys of its limits.
# * The labels `endpoint` and `service` collide with those that the Prometheus Operator
#   gives to targets. Without honorLabels, ours are renamed to exported_endpoint and
#   exported_service, so the rules read both. The target's label is first copied to `was`,
#   because it may be all that distinguishes two scrapes of one exporter.
# * Values go into annotations, never into labels. A label that changes with the
#   value creates a new alert at every evaluation, and `for` never elapses.
# * People paste the `command` annotation into a shell on the machine that `run_on` names.
#   `resolved` is in the past tense and contains no measured value, because Prometheus expands
#   it while the alert is firing.
# * A description gives the cause, if the exporter has found one, then the effect, and warns
#   against harmful steps. It must still be true if `query` returns nothing, as in Grafana.
#   No expression reads the cause, and the rest of the text must not claim one.
# * An annotation may be sent at any time while its alert is firing. Its numbers come from
#   $value or from current samples, because a range would include dead exporters. Omit a
#   number that cannot be kept accurate.
# * A lost scrape must not restart `for`, or an exporter that often answers late would
#   never raise an alert. So rules with a `for` fall back to the last value. Their range
#   is shorter than `for`, or one bad scrape before a gap would become an alert. A
#   restart of the exporter leaves a longer gap, which keep_firing_for bridges.
# * Scrapes may be 5 seconds to 2 minutes apart. A sample counts until the next one, so
#   a single scrape during an election could outlast a `for` of one minute. Such rules
#   pause while a sample is a minute old and differs from the one before:
#     time() - timestamp(X) >= 60 and X unless X == last_over_time(X[5m] offset 2m)
#   `and X` is for VictoriaMetrics, whose timestamp() also returns series that have ended.
# * Histograms may be stored as classic buckets, as native histograms, or as both. The
#   buckets come first, and `or` keeps the other form from counting too.
# * What cannot be measured has no series, so rules that need it stay silent. Other
#   alerts say why: EtcdClusterUnreachable, EtcdMonitorScrapeErrors and
#   EtcdMonitorDown.
# * A page (a critical alert) ends when the repair is seen, not when its input disappears. Its
#   expression has three parts: it *starts* with the fault, *holds* itself through ALERTS while
#   its subject is unseen (cannot be measured), and *clears* when a measurement is back. If the
#   annotations show the value, the held alert has the value 0, and they say that there is no
#   measurement. A page that starts with the value 0 is held with 1.
# * A range of five minutes outlasts a fault, but a page must start within two minutes of the repair.
#   A series that ends in `:ongoing` says whether the last two minutes were bad, and each fall to 0
#   ends an episode. The first episode in an hour is ignored if it is over when `for` elapses.
#   That is decided no sooner, or each pause between bursts would restart `for`.
# * A ruler may add its own labels to recorded series, so a join between a recorded series and
#   any other series must use `on`.
# * Limits come from etcd_monitor_threshold, which the exporter's flags and
#   configuration set for each cluster.
#
# Requires Prometheus 2.42 or later.
groups:
  - name: etcd-monitor-thresholds
    rules:
      # The limits of each cluster. If exporters disagree, the largest value counts.
      - record: etcd_monitor:threshold
        expr: max by (cluster, name) (last_over_time(etcd_monitor_threshold[3m]))

  # Which exporters watch the same cluster. Tested in internal/tests/ruletest/identity_test.go.
  - name: etcd-monitor-identity
    rules:
      # An exporter's own subject has the value 1, and the others that it may speak for have 0. Only an
      # exporter that has another's own subject can contradict it. Rules use only `and` and `unless` on this
      # series, which cannot fail, however identities change.
      - record: etcd_monitor:identity
        expr: |-
          max by (cluster, job, instance, subject) (
            last_over_time(etcd_monitor_cluster_identity[6m])
            # An exporter that declares nothing stands alone.
            or on (cluster, job, instance) label_join(last_over_time(etcd_monitor_cluster_up[6m]) ^ 0, "subject", " ", "job", "instance")
            # A lost exporter keeps its subjects.
            or etcd_monitor:identity and on (job, instance) ALERTS{alertname="EtcdMonitorDown",severity!="none"}
            # After a restore, an exporter speaks for the old ID as long as another has it and confirms no quorum.
            or 0 * etcd_monitor:identity and on (cluster, subject) (
              etcd_monitor:identity == 1 unless on (cluster, job, instance) etcd_monitor_cluster_has_quorum == 1
            )
          )

  # What exporters have reported in the last day.
  - name: etcd-monitor-yesterday
    interval: 1m
    rules:
      - record: etcd_monitor:exporter_seen
        expr: group by (job, instance) (last_over_time(etcd_monitor_build_info[1d]))

      # Exporters whose login once worked. While no exporter of a name can check the quorum, that of
      # any of them counts, because the one that fails may be a successor.
      - record: etcd_monitor:quorum_seen
        expr: >-
          group by (cluster, job, instance) (
            max_over_time(etcd_monitor_cluster_has_quorum[1d]) == 1
            or etcd_monitor_cluster_quorum_unknown and on (cluster) etcd_monitor:quorum_seen unless on (cluster) etcd_monitor_cluster_has_quorum
          )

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='quorum_lost'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='quorum_lost'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}{{ $labels.cluster }} cannot be checked right now. The alert keeps firing until recovery is confirmed
            {{- else if printf "etcd_monitor_cluster_has_quorum{cluster=%q} == 0 and on (cluster) etcd_monitor:has_quorum == 1" $labels.cluster | query }}Several
            clusters may have this name. Writes are failing in the one that {{ range printf "topk(1, etcd_monitor:quorum_lost{cluster=%q})" $labels.cluster | query }}{{ .Labels.instance }}{{ end }} monitors
            {{- else if printf "etcd_monitor_cluster_has_quorum{cluster=%q} == 1 unless on (cluster) etcd_monitor:cluster_unseen" $labels.cluster | query }}The quorum is back for now, but
            writes to {{ $labels.cluster }} fail in each outage
            {{- else }}Writes to {{ $labels.cluster }} are failing{{ end }}. Do not remove members or use --force-new-cluster.
          resolved: 'etcd cluster {{ $labels.cluster }} had lost its quorum.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdQuorumLost.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='cluster_unreachable'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='cluster_unreachable'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}{{ $labels.cluster }} cannot be checked right now. The alert keeps firing until recovery is confirmed
            {{- else if printf "etcd_monitor_cluster_up{cluster=%q} == 0 and on (cluster) etcd_monitor:reachable == 1" $labels.cluster | query }}Several
            clusters may have this name. etcd-monitor at {{ range printf "topk(1, etcd_monitor_cluster_up{cluster=%q} == 0)" $labels.cluster | query }}{{ .Labels.instance }}{{ end }} cannot reach its own
            {{- else if printf "etcd_monitor_cluster_up{cluster=%q} == 1" $labels.cluster | query }}{{ $labels.cluster }} is responding
            for now, after repeated outages
            {{- else }}etcd-monitor cannot reach {{ $labels.cluster }}{{ end }}. Clients may or may not be affected.
          resolved: 'etcd cluster {{ $labels.cluster }} was unreachable.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterUnreachable.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='no_fault_tolerance'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='no_fault_tolerance'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            {{ range printf "max by (cluster) (etcd_monitor_cluster_failure_tolerance{cluster=%q}) >= 0" $labels.cluster | query -}}
            {{ if value . }}Fewer members are up than min_available_nodes requires{{ else }}One more failure would
            cost the cluster its quorum{{ end }}. {{ end }}Do not restart or defragment a working member of {{ $labels.cluster }}.
          resolved: 'Too few voting members of etcd cluster {{ $labels.cluster }} were working.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNoFaultTolerance.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='network_partition',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='network_partition',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.member }} in {{ $labels.cluster }} has no current leader, so its clients cannot write.
            {{ range printf "max by (cluster) (etcd_monitor_cluster_failure_tolerance{cluster=%q})" $labels.cluster | query -}}
            {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure
            {{- else if eq (value .) 0.0 }}One more failure would cost the cluster its quorum {{- else }}The cluster has lost
            its quorum. Do not remove members{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was cut off from its peers.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNetworkPartition.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='network_partition',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='network_partition',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            Writes to {{ $labels.cluster }} are failing even though enough members are up. Do not restart or remove members yet.
          resolved: 'etcd cluster {{ $labels.cluster }} had no quorum, and members appeared to be cut off from their peers.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNetworkPartition.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='clients_locked_out'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='clients_locked_out'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}{{ $labels.cluster }} cannot be checked right now. The alert keeps firing until recovery is confirmed
            {{- else }}etcd-monitor cannot open new connections to {{ $labels.cluster }}, so clients may be
            unable to reconnect{{ end }}. Do not restart clients.
          resolved: 'New connections to etcd cluster {{ $labels.cluster }} were failing.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNewConnectionsFailing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='connections_failing',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='connections_failing',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            etcd-monitor cannot open new connections to {{ $labels.member }} in {{ $labels.cluster }}, so clients may be
            unable to reconnect.
          resolved: 'New connections to member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were failing.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNewConnectionsFailing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # The share of the observed time in which a cluster was available. Dashboards and SLO tools take its average.
  # Tested in internal/tests/ruletest/availability_test.go.
  - name: etcd-monitor-availability
    rules:
      # How much of the last two minutes each exporter has observed, if it still observes. It is listed for each
      # subject that it speaks for.
      # Unlike increase(), the subquery does not extrapolate, and lines up exporters that are scraped at different moments.
      - record: etcd_monitor:observed_seconds:2m
        expr: >-
          group by (cluster, subject, job, instance) (etcd_monitor:identity and on (cluster, subject) etcd_monitor:identity == 1)
          * on (cluster, job, instance) group_left () sum by (cluster, job, instance) (sum_over_time((
            irate(etcd_monitor_cluster_availability_seconds_total{status!="unobserved"}[5m]) and etcd_monitor_cluster_availability_seconds_total
          )[2m:5s])) * 5 > 0
          and on (cluster, job, instance) (
            irate(etcd_monitor_cluster_availability_seconds_total{status!="unobserved"}[5m]) > 0 and etcd_monitor_cluster_availability_seconds_total
          )

      - record: etcd_monitor:available_seconds:2m
        expr: >-
          group by (cluster, subject, job, instance) (etcd_monitor:observed_seconds:2m)
          * on (cluster, job, instance) group_left () sum by (cluster, job, instance) (sum_over_time((
            irate(etcd_monitor_cluster_availability_seconds_total{status="available"}[5m]) and etcd_monitor_cluster_availability_seconds_total
          )[2m:5s])) * 5

      # The best news of each moment, which follows exporters that start, stop or are cut off. But a scrape does not say
      # when in its interval an outage was, so with two exporters this shortens each outage at both ends.
      # An interval that was largely unobserved, as at a restart, is no news.
      - record: etcd_monitor:best_availability:ratio
        expr: >-
          avg_over_time(max by (cluster, subject) (
            group by (cluster, subject, job, instance) (etcd_monitor:observed_seconds:2m)
            * on (cluster, job, instance) group_left () (
              sum by (cluster, job, instance) (irate(etcd_monitor_cluster_availability_seconds_total{status="available"}[5m]))
              / (sum by (cluster, job, instance) (irate(etcd_monitor_cluster_availability_seconds_total{status!="unobserved"}[5m])) > 0.6)
              and on (cluster, job, instance) etcd_monitor_cluster_availability_seconds_total{status="available"}
            )
          )[2m:5s])
          and on (cluster, subject) etcd_monitor:observed_seconds:2m

      - record: etcd_monitor:availability:ratio
        expr: |-
          # Of several clusters with one name, the worst counts.
          min by (cluster) (
            # A confirmed quorum wins.
            etcd_monitor:best_availability:ratio == 1
            # An outage is measured by the exporters that saw the whole two minutes. One that has confirmed
            # much less than another is cut off. Smaller differences come from the timing of scrapes.
            or on (cluster, subject) avg by (cluster, subject) (
              (etcd_monitor:available_seconds:2m > on (cluster, subject) group_left () max by (cluster, subject) (etcd_monitor:available_seconds:2m) - 15)
              / (etcd_monitor:observed_seconds:2m > 112)
            )
            or on (cluster, subject) etcd_monitor:best_availability:ratio
          )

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
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNetworkPartition.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='split_brain'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='split_brain'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            As long as several members lead, the data in {{ $labels.cluster }} diverges with every write. Stop all writes to every
            part. The alert keeps firing until all members can be checked.
          resolved: 'etcd cluster {{ $labels.cluster }} had more than one leader.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSplitBrain.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='cluster_id_mismatch'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='cluster_id_mismatch'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}A member of {{ $labels.cluster }} was started as a new cluster, or the configuration mixes
            clusters. Clients may see different data{{ else }}Not all endpoints of {{ $labels.cluster }} can be checked right now.
            The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'The endpoints of etcd cluster {{ $labels.cluster }} belonged to different clusters.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterIDMismatch.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterIDMismatch.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='leader_flapping'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='leader_flapping'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            A new raft term began at least {{ $value | printf "%.0f" }} times in {{ $labels.cluster }} within an hour, including any
            planned maintenance. Writes wait each time.
          resolved: 'The leader of etcd cluster {{ $labels.cluster }} changed too often.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLeaderFlapping.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Individual members.
  - name: etcd-monitor-members
    rules:
      # A reboot takes about three minutes. A member does not respond while it is being
      # defragmented; its own metrics say that it is. A member without an endpoint becomes unknown when it
      # returns, so its last sample counts only after a lost scrape.
      - alert: EtcdMemberDown
        # Fires when a member does not respond, and is not being defragmented.
        expr: >-
          min by (cluster, member) (etcd_monitor_member_down or last_over_time(etcd_monitor_member_down[1m]) unless etcd_monitor_member_configured) == 1
          unless on (cluster, member) max_over_time(etcd_monitor_member_defrag_inflight[2m]) == 1
        for: 3m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: member_down, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is down.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='member_down',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='member_down',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.member }} in {{ $labels.cluster }} is not responding to etcd-monitor.
            {{ range printf "max by (cluster) (etcd_monitor_cluster_failure_tolerance{cluster=%q})" $labels.cluster | query -}}
            {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure
            {{- else if eq (value .) 0.0 }}One more failure would cost the cluster its quorum {{- else }}The cluster has lost
            its quorum. Do not remove members{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was down.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Configured endpoints that have not responded since the exporter started. If members
      # advertise other addresses, it is unknown which member such an endpoint is. The last sample
      # counts only while no exporter reports, because the series also ends when the endpoint responds.
      - record: etcd_monitor:endpoint_never_reached
        expr: >-
          max by (cluster, endpoint) (label_replace(label_join(
            etcd_monitor_member_unreachable{member="",reason=~"dns|refused|unreachable|timeout"}
            or last_over_time(etcd_monitor_member_unreachable{member="",reason=~"dns|refused|unreachable|timeout"}[1m])
            unless on (cluster) etcd_monitor_cluster_up
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")) == 1
          unless on (cluster, endpoint)
          label_replace(label_join(last_over_time(etcd_monitor_member_unreachable{member!=""}[2m]), "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")

      # If all members are up, the endpoint is out of date, or its member never joined. That matters
      # only if it leaves the cluster with fewer than three. The alert is held for three minutes while no
      # exporter reports. With keep_firing_for, it would go on saying that a working endpoint has never responded.
      - alert: EtcdMemberDown
        # Fires when an endpoint has never responded, and a member is missing or there are fewer than three.
        expr: >-
          etcd_monitor:endpoint_never_reached and on (cluster) (
            (last_over_time(etcd_monitor_member_configured[3m]) unless on (cluster, member) last_over_time(etcd_monitor_member_up[2m]))
            or last_over_time(etcd_monitor_cluster_voters[3m]) < 3
          )
          or on (cluster, endpoint) (
            group by (cluster, endpoint) (ALERTS{alertname="EtcdMemberDown",kind="endpoint_down",alertstate="firing"})
            and on (cluster, endpoint) last_over_time(etcd_monitor:endpoint_never_reached[3m])
            unless on (cluster) etcd_monitor_cluster_up
          )
        for: 3m
        labels: {severity: warning, origin: exporter, kind: endpoint_down, type: cluster_health}
        annotations:
          summary: 'The endpoint {{ $labels.endpoint }} of etcd cluster {{ $labels.cluster }} is not responding.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='endpoint_down'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='endpoint_down'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.endpoint }} has not responded since etcd-monitor was started{{ with printf
            "group by (reason) (last_over_time(etcd_monitor_member_unreachable{cluster=%q,endpoint=%q}[3m]) or last_over_time(etcd_monitor_member_unreachable{cluster=%q,exported_endpoint=%q}[3m]))"
            $labels.cluster $labels.endpoint $labels.cluster $labels.endpoint | query | sortByLabel "reason" }}
            ({{ range $i, $e := . }}{{ if $i }}, {{ end }}{{ .Labels.reason }}{{ end }}){{ end }}. A member of
            {{ $labels.cluster }} is down or never joined, or the address is out of date.
            {{ range printf "max by (cluster) (etcd_monitor_cluster_failure_tolerance{cluster=%q})" $labels.cluster | query -}}
            {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure
            {{- else if eq (value .) 0.0 }}One more failure would cost the cluster its quorum {{- else }}The cluster has lost
            its quorum. Do not remove members{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'The endpoint {{ $labels.endpoint }} of etcd cluster {{ $labels.cluster }} was not responding.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # A member that keeps restarting is up again before EtcdMemberDown fires. Only a restart resets
      # a process's CPU time. Three rolling restarts, as for a new CA, are no crash loop. Members can
      # also crash in turn, and etcd does not tell a stop from a crash, so a fourth restart counts.
      - alert: EtcdMemberRestarting
        # Fires when a member restarts three times in an hour, or four times if all members take turns.
        expr: |-
          max by (cluster, member) (resets(etcd_monitor_member_cpu_seconds_total[1h])) >= 3
          unless (
            max by (cluster, member) (resets(etcd_monitor_member_cpu_seconds_total[1h])) == 3
            # No member is more than one turn behind. The hour may begin in the middle of a rolling restart.
            and max by (cluster, member) (resets(etcd_monitor_member_cpu_seconds_total[2h])) <= on (cluster) group_left ()
              1 + min by (cluster) (max by (cluster, member) (resets(etcd_monitor_member_cpu_seconds_total[2h])))
            # With fewer members, each restart is an outage.
            and on (cluster) count by (cluster) (group by (cluster, member) (resets(etcd_monitor_member_cpu_seconds_total[1h]))) >= 3
            # The members did not wait for each other.
            unless on (cluster) max by (cluster) (min_over_time(etcd_monitor_cluster_has_quorum[1h])) == 0
          )
        labels: {severity: warning, origin: exporter, kind: member_restarting, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} keeps restarting.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} restarted at least
            {{ $value | printf "%.0f" }} times within an hour.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} restarted repeatedly.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberRestarting.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # A member counts towards the quorum size as soon as it is added. Starting it
      # should take less than ten minutes.
      - alert: EtcdMemberUnstarted
        # Fires when a listed member has never started.
        expr: max by (cluster) (last_over_time(etcd_monitor_cluster_unstarted[3m])) > 0
        for: 10m
        labels: {severity: warning, origin: exporter, kind: member_unstarted, type: cluster_health}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} has a member that was added but never started.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='member_unstarted'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='member_unstarted'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            Members of {{ $labels.cluster }} that have never started: {{ $value | humanize }}. If they
            are voting members, they raise the quorum size.
            {{ range printf "max by (cluster) (etcd_monitor_cluster_failure_tolerance{cluster=%q})" $labels.cluster | query -}}
            {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure
            {{- else if eq (value .) 0.0 }}One more failure would cost the cluster its quorum {{- else }}The cluster has lost
            its quorum. Do not remove members{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'etcd cluster {{ $labels.cluster }} had a member that was added but not started.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}' member list -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberUnstarted.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      - alert: EtcdLearnerStuck
        # Fires when a member is a learner.
        expr: max by (cluster, member) (last_over_time(etcd_monitor_member_is_learner[15m])) == 1
        for: 1h
        labels: {severity: warning, origin: exporter, kind: learner_stuck, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is still a learner.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} is still a learner. A learner does not vote, so
            it adds no fault tolerance until it is promoted.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was a learner for too long.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}' endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLearnerStuck.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Silent for a day, to leave time for an upgrade.
      - alert: EtcdVersionSkew
        # Fires when the members run different versions.
        expr: >-
          count by (cluster) (
            group by (cluster, version) (last_over_time(etcd_monitor_member_info{version!=""}[15m]))
          ) > 1
        for: 24h
        labels: {severity: info, origin: exporter, kind: version_skew, type: version}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} is still running {{ $value | humanize }} different versions.'
          description: >-
            An upgrade of {{ $labels.cluster }} was probably left unfinished {{- range $i, $v := printf
            "count by (version) (group by (member, version) (last_over_time(etcd_monitor_member_info{cluster=%q,version!=\"\"}[3m])))"
            $labels.cluster | query | sortByLabel "version" }}{{ if $i }},{{ else }}. Members by version:{{ end }}
            {{ .Labels.version }} ({{ .Value | humanize }}){{ end }}.
          resolved: 'The members of etcd cluster {{ $labels.cluster }} were running different versions.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}' endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdVersionSkew.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      - alert: EtcdDowngradeOpen
        # Fires when a member reports an enabled downgrade.
        expr: max by (cluster) (last_over_time(etcd_monitor_member_downgrade_enabled[15m])) == 1
        for: 24h
        labels: {severity: info, origin: exporter, kind: downgrade_open, type: version}
        annotations:
          summary: 'A downgrade of etcd cluster {{ $labels.cluster }} is still pending.'
          description: >-
            A downgrade of {{ $labels.cluster }} was enabled, but neither completed nor cancelled. While it is pending, no
            upgrade takes effect, and new members can join only with the older version.
          resolved: 'A downgrade of etcd cluster {{ $labels.cluster }} was pending.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}' endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDowngradeOpen.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Informational: membership changes should never go unnoticed.
      - alert: EtcdMembershipChanged
        # Fires when the member list has changed in the last 15 minutes.
        expr: max by (cluster) (increase(etcd_monitor_cluster_membership_changes_total[15m])) > 0
        labels: {severity: info, origin: exporter, kind: membership_changed, type: cluster_health}
        annotations:
          summary: 'The membership of etcd cluster {{ $labels.cluster }} has changed.'
          description: >-
            Members of {{ $labels.cluster }} were added, removed or promoted within the last 15 minutes.
          resolved: 'The membership of etcd cluster {{ $labels.cluster }} changed.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}' member list -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMembershipChanged.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Revisions are compared within one scrape of one exporter, or the time
      # between two scrapes would look like lag. A busy cluster writes thousands of
      # revisions in a moment, so the lag must amount to half a minute of writes.
      - alert: EtcdRevisionLag
        # Fires when a member is more than 1000 revisions and 30 seconds of writes behind.
        expr: >-
          max by (cluster, member) (
            max without (member) (last_over_time(etcd_monitor_member_revision[3m]))
            - ignoring (member) group_right () last_over_time(etcd_monitor_member_revision[3m])
          )
          > on (cluster) group_left ()
          clamp_min(30 * max by (cluster) (deriv(etcd_monitor_member_revision[5m])), 1000)
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: revision_lag, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is falling behind.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='revision_lag',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='revision_lag',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.member }} in {{ $labels.cluster }} is {{ $value | printf "%.0f" }} revisions behind the other members.
            Serializable reads from it return stale data, and it cannot take over if another member fails.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was behind the others.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}' endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdRevisionLag.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # etcd's own alarms, and members whose data differ.
  - name: etcd-monitor-alarms
    rules:
      # Whether an alarm still has a series, 1 or 0, while a member responds. An alarm that names no
      # current member loses its series when it is disarmed.
      - record: etcd_monitor:alarm_listed
        expr: >-
          group by (cluster, member, alarm) (etcd_monitor_member_alarm_active)
          or 0 * group by (cluster, member, alarm) (
            last_over_time(etcd_monitor_member_alarm_active[1h]) and on (cluster) etcd_monitor_member_alarm_active
          )

      # Every member reports all alarms in its status, so this works without a
      # quorum and after restarts. It also covers alarms that future versions of
      # etcd may add.
      # Tested in rules/tests/exporter_all_database.yml.
      - alert: EtcdAlarmActive
        # Fires when a member reports an alarm, such as NOSPACE or CORRUPT.
        expr: |-
          # starts
          # A member reports the alarm.
          max by (cluster, member, alarm) (etcd_monitor_member_alarm_active) == 1
          or (
            # No member responds, and the alarm was active when last seen.
            min by (cluster, member, alarm) (last_over_time(etcd_monitor_member_alarm_active[1h])) == 1
            unless on (cluster, member, alarm) last_over_time(etcd_monitor:alarm_listed[1h]) == 0
            and on (cluster) max by (cluster) (etcd_monitor_cluster_up) == 0
          )
          or (
            # holds
            group by (cluster, member, alarm) (ALERTS{alertname="EtcdAlarmActive",alertstate="firing"})
            and on (cluster) (
              etcd_monitor:cluster_unseen unless on (cluster, job, instance) etcd_monitor_member_alarm_active
              or ALERTS{alertname="EtcdQuorumLost"} unless on (cluster) etcd_monitor_member_alarm_active
            )
          )
        keep_firing_for: 5m
        labels: {severity: critical, origin: exporter, kind: alarm_active, type: system_alarm}
        annotations:
          summary: '{{ if eq $labels.alarm "NOSPACE" }}The database of etcd cluster {{ $labels.cluster }} became full{{ else }}The {{ $labels.alarm }} alarm is active in etcd cluster {{ $labels.cluster }}{{ end }}.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='alarm_active',member=%q,subject=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='alarm_active',member=%q,subject=%q}[2m]))"
            $labels.cluster $labels.member $labels.alarm $labels.cluster $labels.member $labels.alarm | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.cluster }} rejects writes until the {{ $labels.alarm }} alarm{{ with $labels.member }} on
            {{ . }}{{ end }} is disarmed. {{- if eq $labels.alarm "NOSPACE" }} {{- range printf
            "max(etcd_monitor_member_db_size_bytes{cluster=%q,member=%q})"
            $labels.cluster $labels.member | query }} Size: {{ .Value | humanize1024 }}B {{- range printf
            "min(etcd_monitor_member_db_quota_bytes{cluster=%q,member=%q})"
            $labels.cluster $labels.member | query }}, quota: {{ .Value | humanize1024 }}B{{ end }}.{{ end }}
            Reclaim space if needed, then disarm the alarm {{- else }} Do not disarm it until the cause is fixed{{ end }}.
          resolved: '{{ if eq $labels.alarm "NOSPACE" }}The database of etcd cluster {{ $labels.cluster }} was full{{ else }}The {{ $labels.alarm }} alarm was active in etcd cluster {{ $labels.cluster }}{{ end }}.'
          command: etcd-monitor {{ if eq $labels.alarm "NOSPACE" }}ctl repair nospace{{ else }}diagnose{{ end }} --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAlarmActive.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Requires --collector.hash. Hashes are compared at the same revision on all
      # members, and only rarely, so the alert is kept for a while.
      # It is also held while there is no quorum or any member is down.
      # Tested in rules/tests/exporter_all_database.yml.
      - alert: EtcdDataInconsistent
        # Fires when the members' hashes differ at the same revision.
        expr: |-
          # starts
          # The hashes of the members differ.
          max by (cluster) (etcd_monitor_cluster_hash_mismatch) == 1
          or (
            # holds
            group by (cluster) (ALERTS{alertname="EtcdDataInconsistent",alertstate="firing"})
            and on (cluster) (
              etcd_monitor:cluster_unseen or etcd_monitor_cluster_has_quorum == 0 and on (cluster) ALERTS{alertname="EtcdQuorumLost"}
              or max by (cluster, member) (etcd_monitor_member_up) == 0
            )
          )
        keep_firing_for: 30m
        labels: {severity: critical, origin: exporter, kind: data_inconsistent, type: data_consistency}
        annotations:
          summary: 'The members of etcd cluster {{ $labels.cluster }} hold different data.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='data_inconsistent'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='data_inconsistent'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            What a client of {{ $labels.cluster }} reads depends on the member it is connected to.
          resolved: 'The members of etcd cluster {{ $labels.cluster }} held different data.'
          command: etcd-monitor ctl repair corrupt --dry-run --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataInconsistent.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='revision_went_back'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='revision_went_back'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.cluster }} lost data or was restored.
            If this was unplanned, stop all writers. Otherwise, restart clients that use watches.
          resolved: 'The revision of etcd cluster {{ $labels.cluster }} went backwards. The alert has expired, but clients may still need a restart.'
          command: curl -fsSG http://localhost:8080/api/v1/events -d type=revision_went_back,cluster_connected -d format=csv -d 'cluster={{ $labels.cluster | urlquery }}'
          run_on: the exporter's host, with https and a login if the exporter requires them
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdRevisionWentBack.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='member_data_differs',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='member_data_differs',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            Clients of {{ $labels.member }} may not see the same data as other clients of {{ $labels.cluster }}.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} had different data from its peers.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDataDiffers.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # The exporter compares the number of keys with keys_fall_ratio and keys_fall_min, and
  # reports a fall for 15 minutes. The range extends that to an hour, even across a restart.
  # There is no `for`, because Kubernetes compacts the deleted keys after five minutes.
  - name: etcd-monitor-keys
    rules:
      - alert: EtcdKeysFell
        # Fires when at least `keys_fall_ratio` of the keys, and `keys_fall_min` of them, have vanished within minutes.
        expr: max by (cluster) (max_over_time(etcd_monitor_cluster_keys_fell[45m])) > 0
        labels: {severity: warning, origin: exporter, kind: keys_fell, type: data_consistency}
        annotations:
          summary: 'The number of keys in etcd cluster {{ $labels.cluster }} has dropped sharply.'
          description: >-
            {{ $labels.cluster }} lost {{ $value | printf "%.0f" }} keys within minutes. If they were deleted by mistake,
            save a snapshot now: they stay in the history only until the next compaction. If the cluster has lost its data,
            only a backup has them.
          resolved: 'The number of keys in etcd cluster {{ $labels.cluster }} dropped sharply. The alert has expired, but the keys may still be missing.'
          command: etcd-monitor ctl snapshot save etcd-backups/ --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdKeysFell.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Database sizes without scrape labels: forecasts need history that survives a new
  # exporter instance.
  - name: etcd-monitor-database
    rules:
      - record: etcd_monitor:db_size_bytes
        expr: max by (cluster, member) (last_over_time(etcd_monitor_member_db_size_bytes[3m]))
      - record: etcd_monitor:db_in_use_bytes
        expr: max by (cluster, member) (last_over_time(etcd_monitor_member_db_in_use_bytes[3m]))
      - record: etcd_monitor:db_quota_bytes
        expr: max by (cluster, member) (last_over_time(etcd_monitor_member_db_quota_bytes[3m]))
      - record: etcd_monitor:revision
        expr: max by (cluster) (last_over_time(etcd_monitor_member_revision[3m]))
      - record: etcd_monitor:compact_revision
        expr: max by (cluster) (last_over_time(etcd_monitor_member_compact_revision[3m]))

      # The quotient comes first, so that the larger quota of another cluster with the same name cannot hide a full database.
      - record: etcd_monitor:db_quota_ratio
        expr: >-
          max by (cluster, member) (
            last_over_time(etcd_monitor_member_db_size_bytes[3m]) / max without (source) (last_over_time(etcd_monitor_member_db_quota_bytes[3m]))
          )

      # etcd raises NOSPACE by the size of the whole file, not by the part in use.
      # Without a quota the exporter reports +Inf, and the ratio is 0.
      #
      # Alertmanager drops the resolution of a muted alert. So if this warning was sent before
      # EtcdAlarmActive began, it keeps firing until that has ended. It counts as sent a minute
      # after its `for` has elapsed.
      - alert: EtcdDatabaseNearQuota
        # Fires when the file exceeds `db_quota_ratio_warning` of its quota, or leaves less than `min_disk_space_percent` free.
        expr: >-
          etcd_monitor:db_quota_ratio and on (cluster, member) (
            etcd_monitor:db_quota_ratio > on (cluster) group_left () min by (cluster) (
              etcd_monitor:threshold{name="db_quota_ratio_warning"} or 1 - etcd_monitor:threshold{name="min_free_quota_ratio"}
            )
            or ALERTS_FOR_STATE{alertname="EtcdDatabaseNearQuota",kind="database_near_quota",severity="warning"} + 11 * 60
            < on (cluster) group_left () min by (cluster) (ALERTS_FOR_STATE{alertname="EtcdAlarmActive",alarm="NOSPACE"})
          )
        for: 10m
        labels: {severity: warning, origin: exporter, kind: database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is close to its quota.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='database_near_quota',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='database_near_quota',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.member }} is at {{ $value | printf "%.3g" | humanizePercentage }} of its quota. At 100%,
            {{ $labels.cluster }} will reject writes.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was close to its quota.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # This page does not begin once the database is full, because it would come too late.
      # Tested in rules/tests/exporter_all_database.yml.
      - alert: EtcdDatabaseNearQuota
        # Fires when the file exceeds `db_quota_ratio_critical` of its quota, and is not full yet.
        expr: |-
          # starts
          (
            max by (cluster, member) (etcd_monitor:db_quota_ratio > on (cluster) group_left () etcd_monitor:threshold{name="db_quota_ratio_critical"})
            # A NOSPACE alarm keeps this page from starting, but does not end it.
            unless on (cluster) (
              ALERTS{alertname="EtcdAlarmActive",alarm="NOSPACE"}
              unless on (cluster) ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",severity="critical"}
            )
          )
          or (
            # holds
            0 * group by (cluster, member) (ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",severity="critical"})
            and on (cluster, member) (
              # The member is listed without a size, or its whole cluster is unseen.
              last_over_time(etcd_monitor_member_configured[3m]) unless on (cluster, member) etcd_monitor:db_quota_ratio
              or ALERTS{alertname="EtcdDatabaseNearQuota",severity="critical"} and on (cluster) etcd_monitor:cluster_unseen
            )
          )
        for: 5m
        labels: {severity: critical, origin: exporter, kind: database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} has almost reached its quota.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='database_near_quota',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='database_near_quota',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}{{ $labels.member }} is at {{ $value | printf "%.3g" | humanizePercentage }} of its quota. At
            100%, {{ $labels.cluster }} will reject writes{{ else }}{{ $labels.member }} in {{ $labels.cluster }} cannot be
            measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} had almost reached its quota.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # A limit in bytes, independent of the quota.
      - alert: EtcdDatabaseNearQuota
        # Fires when the file exceeds `max_database_size_mb`.
        expr: >-
          etcd_monitor:db_size_bytes
          > on (cluster) group_left () etcd_monitor:threshold{name="max_db_size_bytes"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: database_too_large, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is larger than the configured limit.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='database_too_large',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='database_too_large',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            The database on {{ $labels.member }} in {{ $labels.cluster }} is {{ $value | humanize1024 }}B, above the
            configured limit. etcd recommends at most 8 GiB: the larger the database, the longer startups, snapshots and
            defragmentations take.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was larger than the configured limit.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # A single resource takes up half of the space that may be used before
      # EtcdDatabaseNearQuota fires. The data is from the last census that a backup job
      # has pushed, if that is less than two days old.
      - alert: EtcdDatabaseResourceLarge
        # Fires when one resource in a recent census takes half of `db_quota_ratio_warning` of the quota.
        expr: >-
          max by (cluster, resource) (etcd_monitor_census_resource_bytes{resource!="other"})
          / on (cluster) group_left () min by (cluster) (etcd_monitor:db_quota_bytes)
          > on (cluster) group_left () (etcd_monitor:threshold{name="db_quota_ratio_warning"} / 2)
          and on (cluster)
          time() - max by (cluster) (etcd_monitor_census_timestamp_seconds) < 172800
        labels: {severity: warning, origin: exporter, kind: database_resource_large, type: disk_usage}
        annotations:
          summary: 'Much of the database of etcd cluster {{ $labels.cluster }} is taken up by {{ $labels.resource }}.'
          description: >-
            In the last backup of {{ $labels.cluster }}, {{ $labels.resource }} and its old revisions took
            up {{ $value | printf "%.3g" | humanizePercentage }} of the database quota.
          resolved: 'Much of the database of etcd cluster {{ $labels.cluster }} was taken up by {{ $labels.resource }}.'
          command: etcd-monitor ctl census --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseResourceLarge.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # The minimum applies to the space that a defragmentation would free, not to the space in use: a large,
      # nearly empty file is exactly the case that matters.
      - record: etcd_monitor:db_fragmented_bytes
        expr: (etcd_monitor:db_size_bytes - etcd_monitor:db_in_use_bytes > 209715200) > etcd_monitor:db_in_use_bytes

      # The free space comes back with each compaction, so the alert ends only when the file shrinks,
      # or has not been fragmented for a day.
      - alert: EtcdDatabaseFragmented
        # Fires when more than half of the file, and more than 200 MiB, is free.
        expr: >-
          max by (cluster, member) (
            etcd_monitor:db_fragmented_bytes
            or etcd_monitor:db_size_bytes - etcd_monitor:db_in_use_bytes
            and on (cluster, member) ALERTS{alertname="EtcdDatabaseFragmented",alertstate="firing"}
            and last_over_time(etcd_monitor:db_fragmented_bytes[1d]) unless resets(etcd_monitor:db_size_bytes[10m]) > 0
          )
        for: 30m
        labels: {severity: info, origin: exporter, kind: database_fragmented, type: disk_usage}
        annotations:
          summary: 'More than half of the database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is free space.'
          description: >-
            Defragmenting {{ $labels.member }} in {{ $labels.cluster }} would free {{ $value | humanize1024 }}B, which
            counts towards the quota until then.
          resolved: 'Much of the database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was free space.'
          command: etcd-monitor ctl defrag --dry-run --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFragmented.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # This covers a job that fails, that is not started, and that never meets its hours. On a busy cluster, the free
      # space can be back before the next scrape, so a file that shrinks also counts as defragmented.
      - alert: EtcdDefragOverdue
        # Fires when a cluster has `etcd.scheduled_defrag`, and a member's defragmentation is due.
        expr: >-
          max by (cluster, member) (last_over_time(etcd_monitor_member_defrag_due[15m])) == 1
          unless on (cluster, member) resets(etcd_monitor:db_size_bytes[10m]) > 0
        for: 50h
        labels: {severity: warning, origin: exporter, kind: defrag_overdue, type: disk_usage}
        annotations:
          summary: 'The scheduled defragmentation of {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is overdue.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} still needs a defragmentation. The job is
            failing, is not running, or never starts within the allowed hours.
          resolved: 'The scheduled defragmentation of {{ $labels.member }} in etcd cluster {{ $labels.cluster }} was overdue.'
          command: etcd-monitor ctl defrag --dry-run --hours= --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDefragOverdue.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Only for clusters that have been compacted before. Some are never compacted
      # on purpose; for those, the alerts on the size are enough.
      - alert: EtcdCompactionStalled
        # Fires when a cluster that was compacted before adds 10,000 revisions in two hours without a compaction.
        expr: >-
          etcd_monitor:revision - on (cluster) (etcd_monitor:revision offset 2h) > 10000
          and on (cluster) changes(etcd_monitor:compact_revision[2h]) == 0
          and on (cluster) etcd_monitor:compact_revision > 0
        for: 30m
        labels: {severity: warning, origin: exporter, kind: compaction_stalled, type: disk_usage}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} is no longer being compacted.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='compaction_stalled'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='compaction_stalled'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.cluster }} added {{ $value | printf "%.0f" }} revisions within two hours, and none were compacted.
            Compaction worked before, so whatever ran it has stopped or runs rarely. Old revisions take up space until it runs.
          resolved: 'etcd cluster {{ $labels.cluster }} was not being compacted.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCompactionStalled.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Growth over hours. The exceptions read the ratios, which outlast a lost scrape at any interval, because one
  # that lapsed for a single evaluation would start the alert.
  - name: etcd-monitor-growth-trends
    interval: 1m
    rules:
      # Slow growth: the fraction of the quota that the data will take in a day if that is over 1,
      # otherwise 0. The conditions exclude a cluster that was just filled.
      # Tested in rules/tests/exporter_all_history.yml and exporter_all_mixin.yml.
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

      # Slow growth that has lasted for half an hour.
      - record: etcd_monitor:db_slow_growth
        expr: |-
          min_over_time(etcd_monitor:db_overflow_ratio[30m1s]) > 0
          # It is ignored if one burst explains it.
          unless max_over_time(etcd_monitor:db_data_burst_ratio[2h])
            > 0.9 * (max_over_time(etcd_monitor:db_data_ratio[2h]) - min_over_time(etcd_monitor:db_data_ratio[6h]))
          # Below half the quota, it is ignored after any large burst.
          unless (max_over_time(etcd_monitor:db_data_burst_ratio[2h]) > 0.03 and last_over_time(etcd_monitor:db_data_ratio[3m]) < 0.5)

      # Most of the growth was compacted away. The file keeps its size, so it still yields a forecast.
      # Tested in rules/tests/exporter_growth_filling.yml.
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

  # When the database will reach its quota.
  - name: etcd-monitor-growth
    rules:
      # The file, and the part of it in use, as fractions of the quota.
      - record: etcd_monitor:db_file_ratio
        expr: >-
          max by (cluster, member) (last_over_time(etcd_monitor_member_db_size_bytes[5m]))
          / max by (cluster, member) (last_over_time(etcd_monitor_member_db_quota_bytes[5m]) > 0)

      - record: etcd_monitor:db_data_ratio
        expr: >-
          max by (cluster, member) (last_over_time(etcd_monitor_member_db_in_use_bytes[5m]))
          / max by (cluster, member) (last_over_time(etcd_monitor_member_db_quota_bytes[5m]) > 0)

      # The growth within seven minutes (420 seconds; the range adds one evaluation). That
      # covers an import of five minutes, even with two minutes between scrapes.
      - record: etcd_monitor:db_file_burst_ratio
        expr: etcd_monitor:db_file_ratio - min_over_time(etcd_monitor:db_file_ratio[8m])

      - record: etcd_monitor:db_data_burst_ratio
        expr: etcd_monitor:db_data_ratio - min_over_time(etcd_monitor:db_data_ratio[8m])

      # Fast growth: the seconds left until the quota is reached. In each branch, the first condition
      # is the forecast. The second subtracts the largest burst from the growth over a longer range,
      # which cancels out a single import or snapshot. The remaining growth must be significant
      # compared with the free quota.
      # The first two branches use the file size, in which compaction causes no saw-tooth. The third
      # looks only 18 minutes ahead, because the growth between two hourly compactions looks the same.
      # Tested in rules/tests/exporter_growth_filling.yml and internal/tests/ruletest/filling_test.go.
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

      # The seconds left. This series exists while the warning fires, and replaces `for`, which cannot
      # depend on the speed of the growth. The first block supplies the value, from the first estimate
      # that has one. The second block decides when the series begins and ends. Once begun, it continues
      # while any estimate has a value, so also between two steps of growth and while the file is full.
      # Tested in rules/tests/exporter_growth_filling.yml, exporter_growth.yml and exporter_all_mixin.yml.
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

      # The file has stopped growing, and the data grows at less than a fifth of its earlier rate.
      - record: etcd_monitor:db_growth_paused
        expr: >-
          max_over_time(etcd_monitor:db_data_burst_ratio[5m]) < max_over_time(etcd_monitor:db_data_burst_ratio[2h]) / 5
          and etcd_monitor:db_file_burst_ratio == 0

      # While the file is growing, the value is the exporter's own forecast, which the page and the
      # dashboards also show.
      # Tested in rules/tests/exporter_growth.yml and exporter_growth_filling.yml.
      - alert: EtcdDatabaseFillingUp
        # Fires when fast growth will reach the quota within two hours, or steady growth within a day.
        expr: |-
          round(
            # The forecast of the exporter is preferred if it is under two days.
            (
              min by (cluster, member) (etcd_monitor_member_db_seconds_to_quota) < 2 * 86400
              and on (cluster, member) etcd_monitor:db_filling_seconds
            )
            or max by (cluster, member) (etcd_monitor:db_filling_seconds)
          , 60)
          # The forecast is left running after a compaction, so that new growth alerts at once.
          unless on (cluster, member) (etcd_monitor:db_growth_paused and etcd_monitor:db_growth_compacted)
        labels: {severity: warning, origin: exporter, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is filling up.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='database_filling_up',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='database_filling_up',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}{{ if printf "etcd_monitor:db_growth_paused{cluster=%q,member=%q}" $labels.cluster $labels.member | query -}}
            The growth has paused. If it resumes,{{ else }}At its recent growth rate,{{ end }}
            {{ $labels.member }} will reach its quota in about
            {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}
            {{- else }}{{ $labels.member }} has little or no room left{{ end }}.
            At the quota, {{ $labels.cluster }} will reject writes.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was filling up.'
          command: etcd-monitor ctl census --live=30s --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Exists if a database that is filling up has less than a quarter of an hour left, and its
      # file is over half the quota and still growing. Growth into free pages may be a regular batch.
      # The value is at least a minute, because 0 marks a held page.
      # Tested in rules/tests/exporter_growth_filling.yml and internal/tests/faulttest/batches_test.go.
      - record: etcd_monitor:db_seconds_left
        expr: >-
          clamp_min(round(
            min by (cluster, member) (etcd_monitor_member_db_seconds_to_quota or etcd_monitor:db_filling_seconds) < 15 * 60
          , 60), 60)
          and on (cluster, member) etcd_monitor:db_filling_seconds
          and on (cluster, member) etcd_monitor:db_file_ratio > 0.5
          and on (cluster, member) etcd_monitor:db_file_ratio > etcd_monitor:db_file_ratio offset 3m

      # Databases for which the page must continue. Unlike keep_firing_for, this ends with a repair
      # and does not repeat an old forecast.
      # Tested in rules/tests/exporter_growth_filling.yml.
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

      # Tested in rules/tests/exporter_growth_filling.yml.
      - alert: EtcdDatabaseFillingUp
        # Fires when a growing file above half its quota will reach it within 15 minutes.
        expr: |-
          # starts
          min by (cluster, member) (etcd_monitor:db_seconds_left)
          or (
            # holds
            0 * group by (cluster, member) (ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",severity="critical"})
            and on (cluster, member) (last_over_time(etcd_monitor:member_unseen[3m]) or etcd_monitor:db_file_ratio)
            # clears
            # The file is measured and is out of danger.
            unless on (cluster, member) (etcd_monitor:db_file_ratio unless etcd_monitor:db_endangered unless on (cluster) etcd_monitor:cluster_unseen)
          )
        labels: {severity: critical, origin: exporter, kind: database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} is about to reach its quota.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='database_filling_up',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='database_filling_up',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}At its recent growth rate, {{ $labels.member }} will be full in about
            {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ else }}Recovery of {{ $labels.member }} has not
            been confirmed{{ end }}. At the quota, {{ $labels.cluster }} will reject writes.
          resolved: 'The database on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was about to reach its quota.'
          command: etcd-monitor ctl census --live=30s --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Certificates that endpoints present, and the exporter's own. The limits leave
  # time first for automatic renewal, then for a person to step in.
  - name: etcd-monitor-certificates
    rules:
      # The range equals that of the page. Otherwise this warning would be sent when the page ends
      # and stops muting it.
      - alert: EtcdCertificateExpiring
        # Fires when a certificate expires within `certificate_warning_seconds`.
        expr: >-
          min by (cluster, endpoint, file, subject) (label_replace(label_join(
            last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[12m])
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")) - time()
          < on (cluster) group_left () etcd_monitor:threshold{name="certificate_warning_seconds"}
        for: 1h
        labels: {severity: warning, origin: exporter, kind: certificate_expiring, type: certificate}
        annotations:
          summary: 'A certificate for etcd cluster {{ $labels.cluster }} {{ if lt $value 0.0 }}has expired{{ else }}expires in {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ end }}.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='certificate_expiring',subject=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='certificate_expiring',subject=%q}[2m]))"
            $labels.cluster (print $labels.subject " of " (or $labels.file $labels.endpoint)) $labels.cluster (print $labels.subject " of " (or $labels.file $labels.endpoint)) | query }}{{ .Labels.cause }} {{ end -}}
            Renew {{ $labels.subject }} ({{ or $labels.file $labels.endpoint }}) for {{ $labels.cluster }}.
          resolved: 'A certificate for etcd cluster {{ $labels.cluster }} was about to expire, or had expired.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCertificateExpiring.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # The range is short enough to end the page within a quarter of an hour after a member is
      # removed.
      # Tested in rules/tests/exporter_certificates.yml.
      - alert: EtcdCertificateExpiring
        # Fires when a certificate expires within `certificate_critical_seconds`.
        expr: |-
          # starts
          # The time left is below the critical limit. No other page foresees this outage, so without the limit's
          # series, its default applies.
          min by (cluster, endpoint, file, subject) (label_replace(label_join(
            last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[12m])
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")) - time()
          < on (cluster) group_left () (
            etcd_monitor:threshold{name="certificate_critical_seconds"} or on (cluster) 172800 * group by (cluster) (etcd_monitor_cluster_up)
          )
          # The page does not start if another file or subject has taken the certificate's place by then.
          unless on (cluster, endpoint, file, subject) (
            label_replace(label_join(
              last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[12m])
              and ignoring (file, subject) last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[2m])
              unless on (cluster, endpoint, exported_endpoint, file, subject) last_over_time(etcd_monitor_certificate_not_after_timestamp_seconds[2m])
            , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")
            and on (cluster, endpoint, file, subject) ALERTS{alertname="EtcdCertificateExpiring",alertstate="pending",severity="critical"} offset 10m
            unless on (cluster, endpoint, file, subject) ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",severity="critical"}
          )
          or (
            # holds
            0 * group by (cluster, endpoint, file, subject) (ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",severity="critical"})
            and on (cluster, endpoint) last_over_time(etcd_monitor:endpoint_unseen[3m])
            # clears
            unless on (cluster, endpoint, file) (
              # Both the certificate and its limit are known again.
              label_replace(label_join(etcd_monitor_certificate_not_after_timestamp_seconds, "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")
              and on (cluster) etcd_monitor:threshold{name="certificate_critical_seconds"}
            )
          )
        for: 10m
        labels: {severity: critical, origin: exporter, kind: certificate_expiring, type: certificate}
        annotations:
          summary: 'A certificate for etcd cluster {{ $labels.cluster }} {{ if lt $value 0.0 }}has expired{{ else if $value }}expires in {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }}{{ else }}was about to expire when it was last seen{{ end }}.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='certificate_expiring',subject=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='certificate_expiring',subject=%q}[2m]))"
            $labels.cluster (print $labels.subject " of " (or $labels.file $labels.endpoint)) $labels.cluster (print $labels.subject " of " (or $labels.file $labels.endpoint)) | query }}{{ .Labels.cause }} {{ end -}}
            TLS connections fail once a certificate has expired. Renew {{ $labels.subject }}
            ({{ or $labels.file $labels.endpoint }}) for {{ $labels.cluster }}.
          resolved: 'A certificate for etcd cluster {{ $labels.cluster }} was about to expire, or had expired.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCertificateExpiring.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # These rules apply only if the configuration says where the backups are. If two
  # exporters disagree, the one that sees a newer backup is right: the other may be
  # reading a different directory.
  - name: etcd-monitor-backups
    rules:
      - alert: EtcdSnapshotTooOld
        # Fires when the newest backup is older than `snapshot_max_age_seconds`.
        expr: >-
          time() - max by (cluster) (last_over_time(etcd_monitor_snapshot_last_success_timestamp_seconds[15m]))
          > on (cluster) group_left () etcd_monitor:threshold{name="snapshot_max_age_seconds"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: snapshot_too_old, type: backup}
        annotations:
          summary: 'The last backup of etcd cluster {{ $labels.cluster }} is {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }} old.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='snapshot_too_old'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='snapshot_too_old'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            The backups of {{ $labels.cluster }} have stopped or are failing. A restore would lose all later changes.
          resolved: 'The last backup of etcd cluster {{ $labels.cluster }} was too old.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSnapshotTooOld.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Since when the first backup has been awaited. It is -Inf once there was a backup or the alert
      # has fired, so that backups that vanish are not mistaken for a new cluster.
      - record: etcd_monitor:first_snapshot_awaited_timestamp_seconds
        expr: >-
          (
            -Inf * group by (cluster) (etcd_monitor_snapshots > 0 or ALERTS{alertname="EtcdSnapshotNeverTaken",alertstate="firing"} offset 1ms)
            or min by (cluster) (last_over_time(etcd_monitor:first_snapshot_awaited_timestamp_seconds[1d]))
            or time() * group by (cluster) (etcd_monitor_snapshots)
          )
          and on (cluster) last_over_time(etcd_monitor_snapshots[15m])

      # The first backup may take as long as a backup may be old, of which `for` is the last hour.
      # A location that cannot be read gets only that hour.
      - alert: EtcdSnapshotNeverTaken
        # Fires when the backups' location cannot be read, is empty again, or has stayed empty for `snapshot_max_age_seconds`.
        expr: >-
          max by (cluster) (last_over_time(etcd_monitor_snapshots[15m])
          or last_over_time(etcd_monitor_snapshots_readable[15m]) == 0) == 0
          unless on (cluster) (
            time() - etcd_monitor:first_snapshot_awaited_timestamp_seconds
            < on (cluster) etcd_monitor:threshold{name="snapshot_max_age_seconds"} - 3600
          )
        for: 1h
        labels: {severity: warning, origin: exporter, kind: snapshot_never_taken, type: backup}
        annotations:
          summary: 'No backup was found for etcd cluster {{ $labels.cluster }}.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='snapshot_never_taken'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='snapshot_never_taken'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            The configured backup location for {{ $labels.cluster }} is empty or cannot be read.
          resolved: 'etcd cluster {{ $labels.cluster }} had no known backup.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSnapshotNeverTaken.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Not every backup has to be tested, but one in seven must be. If there has been
      # no backup since the last test, the two alerts above fire instead.
      - alert: EtcdSnapshotUnproven
        # Fires when no backup has passed a test restore, or none for seven times `snapshot_max_age_seconds`.
        expr: >-
          (
            max by (cluster) (last_over_time(etcd_monitor_snapshots_proven[15m])) == 0
            and on (cluster) last_over_time(etcd_monitor_snapshots[15m]) > 0
          ) or (
            max by (cluster) (last_over_time(etcd_monitor_snapshots_unread{reason="record"}[15m]))
            unless on (cluster) last_over_time(etcd_monitor_snapshots_proven[15m])
          ) or (
            time() - (
              max by (cluster) (last_over_time(etcd_monitor_snapshot_last_proven_timestamp_seconds[15m]))
              < max by (cluster) (last_over_time(etcd_monitor_snapshot_last_success_timestamp_seconds[15m]))
            ) > on (cluster) 7 * etcd_monitor:threshold{name="snapshot_max_age_seconds"}
          )
        for: 1h
        labels: {severity: warning, origin: exporter, kind: snapshot_unproven, type: backup}
        annotations:
          summary: 'No recent backup of etcd cluster {{ $labels.cluster }} has been tested by restoring it.'
          description: >-
            There are backups of {{ $labels.cluster }}, but none of the recent ones is known to have passed a test restore.
          resolved: 'etcd cluster {{ $labels.cluster }} had no recent backup that was known to have passed a test restore.'
          command: etcd-monitor render runbook EtcdSnapshotUnproven
          run_on: the exporter's host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSnapshotUnproven.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Restarts between two scrapes, which EtcdLatencySLOBurn ignores.
  - name: etcd-monitor-restarts
    rules:
      # Members that have just restarted, although no scrape saw them down.
      - record: etcd_monitor:member_restarted
        expr: |-
          group by (cluster, member) (
            resets(etcd_monitor_member_cpu_seconds_total[8m]) == 1
            # A slow crash loop.
            unless (resets(etcd_monitor_member_cpu_seconds_total[1h]) >= 3 and resets(etcd_monitor_member_cpu_seconds_total[25m]) > 1)
          )
          unless on (cluster, member) min_over_time(etcd_monitor_member_up[8m]) == 0
          # A fast crash loop or an outage.
          unless on (cluster) (resets(etcd_monitor_member_cpu_seconds_total[8m]) > 1 or min_over_time(etcd_monitor_cluster_has_quorum[8m]) == 0)

      # The part of the bad probes that is due to one restart between two scrapes. These probes still
      # use up the error budget, because the restart may be the first of a crash loop. For the same
      # reason, the alerts subtract them only when `for` is about to elapse.
      # Tested in internal/tests/ruletest/restarts_test.go.
      - record: etcd_monitor:probes_restart:rate5m
        expr: |-
          (
            sum by (cluster, member, op) (
              rate(etcd_monitor_probe_errors_total{reason=~"refused|unreachable|timeout|no_leader|other"}[5m])
              # The failures were brief and are over.
              and changes(etcd_monitor_probe_errors_total[5m]) <= 3
              and irate(etcd_monitor_probe_errors_total[5m]) == 0
            )
            and on (cluster, member) etcd_monitor:member_restarted
          )
          or on (cluster, member, op) 0 * etcd_monitor:probes:rate5m

      # The rate of a single restart lasts for a sixth of the 30 minutes. In a crash loop, there is no series.
      - record: etcd_monitor:probes_bad_without_restart:ratio30m
        expr: >-
          quantile by (cluster, op) (0.5,
            (avg_over_time(etcd_monitor:probes_bad:rate5m[30m]) - max_over_time(etcd_monitor:probes_restart:rate5m[30m]) / 6)
            / avg_over_time(etcd_monitor:probes:rate5m[30m])
          )
          unless on (cluster) resets(etcd_monitor_member_cpu_seconds_total[25m]) > 1

  # Latency and availability as measured by the exporter's probes: about one read of
  # each kind per second and member, plus writes if they are enabled. Probes run
  # even when clients are idle, so there is always data.
  - name: etcd-monitor-probes
    rules:
      # The second operand is for a Prometheus that stores only native histograms.
      - record: etcd_monitor:probe_latency_seconds:p99
        expr: >-
          histogram_quantile(0.99, sum by (cluster, member, op, le) (rate(etcd_monitor_probe_duration_seconds_bucket[5m]))) >= 0
          or histogram_quantile(0.99, sum by (cluster, member, op) (rate(etcd_monitor_probe_duration_seconds[5m])))
      - record: etcd_monitor:probes_answered:rate5m
        expr: sum by (cluster, member, op) (rate(etcd_monitor_probes_answered_total[5m]))
      - record: etcd_monitor:probes_slow:rate5m
        expr: sum by (cluster, member, op) (rate(etcd_monitor_probes_slow_total[5m]))
      # Missing permissions or a wrong CA are problems of our configuration, not
      # failures of etcd.
      - record: etcd_monitor:probes_failed:rate5m
        expr: >-
          sum by (cluster, member, op) (rate(etcd_monitor_probe_errors_total{
            reason!~"auth|denied|dns|tls|tls_unknown_ca|tls_name_mismatch|tls_client_cert_rejected|unimplemented|wrong_member"
          }[5m]))
          or on (cluster, member, op) etcd_monitor:probes_answered:rate5m * 0
      - record: etcd_monitor:probes:rate5m
        expr: >-
          (etcd_monitor:probes_answered:rate5m or etcd_monitor:probes_failed:rate5m * 0)
          + on (cluster, member, op) etcd_monitor:probes_failed:rate5m
      # The failures of a member that was down do not count while a majority was up. In a
      # rolling restart every member has some, although clients could always use the others.
      # The ranges cover the range of the rate, plus the scrape before it. While all members are
      # down, there is no count of voters, so a restart of the only member is ignored too. The
      # resets() condition keeps a crash loop from being ignored in the same way.
      - record: etcd_monitor:probes_bad:rate5m
        expr: |-
          (etcd_monitor:probes_slow:rate5m or etcd_monitor:probes_failed:rate5m * 0)
          + on (cluster, member, op) (
            (
              etcd_monitor:probes_failed:rate5m
              # The member was down while a majority was up.
              unless on (cluster, member) (
                min_over_time(etcd_monitor_member_up[8m]) == 0
                and on (cluster) (
                  min_over_time(etcd_monitor_cluster_voters_up[8m]) >= min_over_time(etcd_monitor_cluster_quorum_size[8m])
                  unless resets(etcd_monitor_cluster_up[30m]) >= 4
                )
              )
            )
            # Ignored failures count as 0.
            or etcd_monitor:probes_failed:rate5m * 0
          )

      # The fraction of probes that were slow or failed, for the median member: clients
      # can switch to another member. One slow or dead member has its own alerts;
      # once half of them are affected, the service is.
      - record: etcd_monitor:probes_bad:ratio5m
        expr: >-
          quantile by (cluster, op) (0.5,
          etcd_monitor:probes_bad:rate5m / etcd_monitor:probes:rate5m)
      - record: etcd_monitor:probes_bad:ratio30m
        expr: >-
          quantile by (cluster, op) (0.5,
          sum_over_time(etcd_monitor:probes_bad:rate5m[30m]) / sum_over_time(etcd_monitor:probes:rate5m[30m]))

      # This is per member, to distinguish one slow member from a slow cluster. With only one probe
      # every ten seconds, the 99th percentile is a single sample, so at least two must be slow.
      # Interpolation can lift the percentile above a limit that lies inside a bucket, so some probes
      # must really be slow. A percentile beyond the last bucket is reported as its bound, 5 s.
      # The timeouts of a member that was down raise its percentile, but must not fire the alert.
      - record: etcd_monitor:probe_latency_high
        expr: >-
          (
            etcd_monitor:probe_latency_seconds:p99 > on (cluster) group_left () etcd_monitor:threshold{name="max_latency_seconds"}
            or etcd_monitor:probe_latency_seconds:p99 >= 5
          )
          and on (cluster, member, op) (etcd_monitor:probes_answered:rate5m >= 0.12 or etcd_monitor:probes_slow:rate5m > 1.5 / 300)
          unless on (cluster, member, op) etcd_monitor:probes_slow:rate5m < 0.001 * etcd_monitor:probes_answered:rate5m
          unless on (cluster, member, op) (etcd_monitor:probes_bad:rate5m < 0.01 * etcd_monitor:probes:rate5m and etcd_monitor:probes_failed:rate5m > 0)
          unless on (cluster, member) max_over_time(etcd_monitor_member_defrag_inflight[10m]) == 1
      - record: etcd_monitor:probe_latency_high:ongoing
        expr: >-
          sum by (cluster, member, op) (rate(etcd_monitor_probes_slow_total[2m]) or rate(etcd_monitor_probe_errors_total{reason="timeout"}[2m]))
          > bool on (cluster, member, op) 0.01 * etcd_monitor:probes:rate5m
          and on (cluster, member, op) etcd_monitor:probe_latency_high
      - alert: EtcdProbeLatencyHigh
        # Fires when the 99th percentile of a member's probes over five minutes exceeds `max_latency_ms`.
        expr: |-
          etcd_monitor:probe_latency_high
          # A single episode ended before the alert was due.
          unless on (cluster, member, op) (
            etcd_monitor:probe_latency_high:ongoing == 0 and etcd_monitor:probe_latency_high:ongoing offset 5m
            and resets(etcd_monitor:probe_latency_high:ongoing[15m]) == 1
            and sum_over_time(etcd_monitor:probe_latency_high:ongoing[15m]) <= count_over_time(etcd_monitor:probe_latency_high:ongoing[5m])
          )
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: latency_high, type: high_latency}
        annotations:
          summary: '{{ with $labels.member }}Member {{ . }} of {{ end }}etcd cluster {{ $labels.cluster }} is slow ({{ $labels.op }}).'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='latency_high',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='latency_high',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            The 99th percentile latency of {{ $labels.op }} probes{{ with $labels.member }} through {{ . }}{{ end }} in {{ $labels.cluster }} is
            {{ $value | printf "%.3g" | humanizeDuration }}{{ range printf
            "etcd_monitor:threshold{cluster=%q,name=\"max_latency_seconds\"}" $labels.cluster | query }}; the limit is
            {{ .Value | humanizeDuration }}{{ end }}.
          resolved: '{{ with $labels.member }}Member {{ . }} of {{ end }}etcd cluster {{ $labels.cluster }} was slow ({{ $labels.op }}).'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProbeLatencyHigh.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Objective: 99.9 % of probes within the limit, over 30 days. At 14.4 times the allowed
      # failure rate, the error budget is gone in two days; at 6 times, in five. The short window
      # ends the alert soon after the problem does.
      - record: etcd_monitor:probes_bad:fast_burn
        expr: >-
          quantile by (cluster, op) (0.5, sum_over_time(etcd_monitor:probes_bad:rate5m[1h]) / sum_over_time(etcd_monitor:probes:rate5m[1h])) > 14.4 * 0.001
          and on (cluster, op) etcd_monitor:probes_bad:ratio5m > 14.4 * 0.001

      # Whether probes were slow or failed in the last two minutes, 1 or 0. Each fall to 0 marks the
      # end of an episode.
      - record: etcd_monitor:probes_bad:ongoing
        expr: |-
          # One stray probe is not an episode.
          0 * (max by (cluster, op) (etcd_monitor:probes_bad:rate5m) < 1.5 / 300)
          # Probes are failing.
          or group by (cluster, op) (
            rate(etcd_monitor_probe_errors_total[2m]) > 0 and on (cluster, member, op) etcd_monitor:probes_bad:rate5m > 0
          )
          # More than one in a hundred is slow.
          or sum by (cluster, op) (rate(etcd_monitor_probes_slow_total[2m])) > bool 0.01 * sum by (cluster, op) (rate(etcd_monitor_probes_answered_total[2m]))

      # There are enough probes and enough history, and no outage page already reports that requests
      # are failing.
      - record: etcd_monitor:probes_conclusive
        expr: |-
          sum by (cluster, op) (etcd_monitor:probes:rate5m) >= 0.02
          and on (cluster, op) last_over_time(etcd_monitor:probes_bad:ratio5m[10m] offset 30m)
          unless on (cluster) ALERTS{alertname=~"EtcdQuorumLost|EtcdClusterUnreachable|EtcdAlarmActive",alertstate="firing"}
          # A single episode that ends before the page fires is ignored.
          unless on (cluster, op) (
            etcd_monitor:probes_bad:ongoing == 0 and resets(etcd_monitor:probes_bad:ongoing[1h]) == 1
            and etcd_monitor:probes_bad:fast_burn offset 2m
          )
          # So are restarts.
          unless on (cluster, op) (
            quantile by (cluster, op) (0.5,
              (etcd_monitor:probes_bad:rate5m - etcd_monitor:probes_restart:rate5m) / etcd_monitor:probes:rate5m
            ) <= 14.4 * 0.001
            and on (cluster, op) etcd_monitor:probes_bad:fast_burn offset 2m
          )

      # Tested in rules/tests/exporter_latency_burn.yml.
      - alert: EtcdLatencySLOBurn
        # Fires when over 1.44 % of the median member's probes fail or exceed `max_latency_ms`, over both one hour and five minutes.
        expr: |-
          # starts
          (
            max by (cluster, op) (etcd_monitor:probes_bad:fast_burn)
            # The page needs conclusive probes to start, but not to continue.
            and on (cluster, op) (etcd_monitor:probes_conclusive or ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="critical"})
          )
          or (
            # holds
            0 * group by (cluster, op) (ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="critical"})
            and on (cluster) last_over_time(etcd_monitor:cluster_unseen[5m])
            # clears
            unless on (cluster, op) (etcd_monitor:probes_bad:ratio5m <= 14.4 * 0.001 unless on (cluster) etcd_monitor:cluster_unseen)
          )
        for: 2m
        labels: {severity: critical, origin: exporter, kind: latency_slo_burn, type: high_latency}
        annotations:
          summary: 'Many requests to etcd cluster {{ $labels.cluster }} are slow or failing ({{ $labels.op }}).'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='latency_slo_burn'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='latency_slo_burn'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}In the last hour, {{ $value | printf "%.3g" | humanizePercentage }} of probes to
            {{ $labels.cluster }} failed or were slow. The objective allows 0.1%{{ else }}{{ $labels.cluster }} cannot be
            measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Too many {{ $labels.op }} probes of etcd cluster {{ $labels.cluster }} were slow or failed.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLatencySLOBurn.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Probes over hours.
  - name: etcd-monitor-probes-trends
    interval: 1m
    rules:
      - record: etcd_monitor:probes_bad:ratio6h
        expr: >-
          quantile by (cluster, op) (0.5,
          sum_over_time(etcd_monitor:probes_bad:rate5m[6h]) / sum_over_time(etcd_monitor:probes:rate5m[6h]))

      # An outage that had its own alert stays in the long windows after its repair. It
      # counts only if the failures go on. A single restart of each member does not count either.
      - alert: EtcdLatencySLOBurn
        # Fires when over 0.6 % of the median member's probes fail or exceed `max_latency_ms`, over both six hours and 30 minutes.
        expr: >-
          etcd_monitor:probes_bad:ratio6h > 6 * 0.001
          and on (cluster, op) etcd_monitor:probes_bad:ratio30m > 6 * 0.001
          and on (cluster, op) sum by (cluster, op) (etcd_monitor:probes:rate5m) >= 0.02
          and on (cluster, op) last_over_time(etcd_monitor:probes_bad:ratio5m[10m] offset 3h)
          unless on (cluster, op) (
            etcd_monitor:probes_bad:ratio5m <= 6 * 0.001
            and on (cluster) last_over_time(ALERTS{origin="exporter",kind=~"quorum_lost|cluster_unreachable|alarm_active|network_partition|latency_high|wal_fsync_slow|peer_round_trip_slow",severity!="none",alertstate="firing"}[35m])
          )
          unless on (cluster, op) (
            etcd_monitor:probes_bad_without_restart:ratio30m <= 6 * 0.001
            and on (cluster, op) min_over_time(etcd_monitor:probes_bad:ratio30m[15m]) > 6 * 0.001
          )
        for: 15m
        labels: {severity: warning, origin: exporter, kind: latency_slo_burn, type: high_latency}
        annotations:
          summary: 'In recent hours, too many requests to etcd cluster {{ $labels.cluster }} were slow or failed ({{ $labels.op }}).'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='latency_slo_burn'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='latency_slo_burn'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            In the last six hours, {{ $value | printf "%.3g" | humanizePercentage }} of probes to {{ $labels.cluster }}
            failed or were slow. The objective allows 0.1%.
          resolved: 'Too many {{ $labels.op }} probes of etcd cluster {{ $labels.cluster }} were slow or failed.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLatencySLOBurn.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # The following groups use the digest: the members' own metrics, as passed on by
  # the exporter. With --no-collector.digest these rules stay silent;
  # etcd-native.rules.yml has the same alerts for members that Prometheus scrapes
  # directly.
  - name: etcd-monitor-disk
    rules:
      # According to etcd's documentation, 10 ms is healthy. 0.1 s is the heartbeat interval, 0.5 s half the
      # election timeout. A page depends on this percentile, so Prometheus keeps its window: the exporter's
      # would be empty after a restart.
      - record: etcd_monitor:wal_fsync_seconds:p99
        expr: >-
          histogram_quantile(0.99, sum by (cluster, member, le) (rate(etcd_monitor_member_wal_fsync_duration_seconds_bucket[5m]))) >= 0
          or histogram_quantile(0.99, sum by (cluster, member) (rate(etcd_monitor_member_wal_fsync_duration_seconds[5m]))) >= 0

      # etcd's buckets double from 1 ms, and interpolation would turn syncs of 65 ms into 127 ms. So this is the
      # bottom of the percentile's bucket, or the exporter's lower bound if that lies in the bucket.
      # An idle member has too few samples for a percentile. vmalert cannot count those of a native histogram,
      # so the proposals that cause them are counted instead.
      - record: etcd_monitor:wal_fsync_seconds:p99_floor
        expr: >-
          max by (cluster, member) (
            0.001 * 2 ^ (ceil(log2(etcd_monitor:wal_fsync_seconds:p99 / 0.001)) - 1)
            or last_over_time(etcd_monitor_member_wal_fsync_p99_floor_seconds[3m])
            <= on (cluster, member) group_left () 0.001 * 2 ^ ceil(log2(etcd_monitor:wal_fsync_seconds:p99 / 0.001))
          )
          unless on (cluster, member) (
            max by (cluster, member) (rate(etcd_monitor_member_wal_fsync_duration_seconds_count[5m]))
            or max by (cluster, member) (rate(etcd_monitor_member_proposals_committed[5m]))
          ) < 0.1

      # A process that gets no CPU time measures slow syncs too, so the texts do not blame the disk.
      - alert: EtcdWALFsyncSlow
        # Fires when the 99th percentile of WAL syncs reaches `wal_fsync_p99_seconds_warning`.
        expr: >-
          etcd_monitor:wal_fsync_seconds:p99_floor
          >= on (cluster) group_left () etcd_monitor:threshold{name="wal_fsync_p99_seconds_warning"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: wal_fsync_slow, type: high_latency}
        annotations:
          summary: 'Disk syncs on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} are slow.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='wal_fsync_slow',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='wal_fsync_slow',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            WAL syncs on {{ $labels.member }} in {{ $labels.cluster }} are taking over {{ $value | humanizeDuration }} (p99). Below
            10ms is healthy. Every write waits for a sync.
          resolved: 'Disk syncs on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were slow.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWALFsyncSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # The percentile if it reaches the critical limit, 0 if it does not, and absent if that is
      # unknown.
      - record: etcd_monitor:wal_fsync_seconds:critical
        expr: >-
          etcd_monitor:wal_fsync_seconds:p99_floor * on (cluster, member) (
            etcd_monitor:wal_fsync_seconds:p99_floor >= bool on (cluster) group_left () etcd_monitor:threshold{name="wal_fsync_p99_seconds_critical"}
          )

      # Whether syncs took at least half that limit (one bucket less) in the last two minutes, 1 or 0.
      - record: etcd_monitor:wal_fsync_slow:ongoing
        expr: >-
          max by (cluster, member) (
            histogram_quantile(0.99, rate(etcd_monitor_member_wal_fsync_duration_seconds_bucket[2m])) >= 0
            or histogram_quantile(0.99, rate(etcd_monitor_member_wal_fsync_duration_seconds[2m])) >= 0
          ) >= bool on (cluster) group_left () etcd_monitor:threshold{name="wal_fsync_p99_seconds_critical"} / 2

      # Slow syncs that justify a page. If the whole cluster is affected, the page starts early, so
      # that it names the cause before EtcdLatencySLOBurn fires.
      - record: etcd_monitor:wal_fsync_harmful
        expr: |-
          (
            # Syncs have been critically slow for four minutes.
            (min_over_time(etcd_monitor:wal_fsync_seconds:critical[4m]) > 0 and etcd_monitor:wal_fsync_seconds:critical offset 4m > 0)
            # They are that slow now, and the whole cluster is affected.
            or (etcd_monitor:wal_fsync_seconds:critical > 0 and on (cluster) (etcd_monitor:probes_bad:fast_burn and etcd_monitor:probes_conclusive))
          )
          # Neither a defragmentation nor a single episode that is over counts.
          unless on (cluster, member) max_over_time(etcd_monitor_member_defrag_inflight[6m]) == 1
          unless (etcd_monitor:wal_fsync_slow:ongoing == 0 and resets(etcd_monitor:wal_fsync_slow:ongoing[1h]) == 1)

      # Members whose percentile may be missing although they are not idle. Either they were unseen, or
      # their disk is so slow that too few syncs complete, which pending proposals or syncs of over a
      # second indicate.
      - record: etcd_monitor:wal_fsync_unseen
        expr: >-
          group by (cluster, member) (
            last_over_time(etcd_monitor:member_unseen[5m])
            or max_over_time(etcd_monitor_member_proposals_pending[5m]) > 0
            or etcd_monitor:wal_fsync_seconds:p99 > 1
          )

      # Tested in rules/tests/exporter_disk.yml and exporter_all_unseen.yml.
      - alert: EtcdWALFsyncSlow
        # Fires when the 99th percentile of WAL syncs reaches `wal_fsync_p99_seconds_critical` for four minutes, or while the probes are slow too.
        expr: |-
          # starts
          (
            max by (cluster, member) (etcd_monitor:wal_fsync_seconds:critical) > 0
            # The syncs must be harmful for the page to start, but not to continue.
            and on (cluster, member) (etcd_monitor:wal_fsync_harmful or ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})
          )
          or (
            # holds
            0 * group by (cluster, member) (ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})
            and on (cluster, member) etcd_monitor:wal_fsync_unseen
            # clears
            unless on (cluster, member) (etcd_monitor:wal_fsync_seconds:critical == 0 unless on (cluster) etcd_monitor:cluster_unseen)
          )
        for: 1m
        labels: {severity: critical, origin: exporter, kind: wal_fsync_slow, type: high_latency}
        annotations:
          summary: 'Disk syncs on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} are very slow.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='wal_fsync_slow',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='wal_fsync_slow',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}WAL syncs on {{ $labels.member }} in {{ $labels.cluster }} are taking over
            {{ $value | humanizeDuration }} (p99). Expect timeouts and failed writes{{ else }}{{ $labels.member }} in
            {{ $labels.cluster }} cannot be measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Disk syncs on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were slow enough to make writes fail.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWALFsyncSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Three stalls in an hour, counted like the changes in EtcdLeaderFlapping. VictoriaMetrics
      # counts the first sample as a change, so causes that never occurred must be excluded.
      - alert: EtcdMemberStalling
        # Fires when a member stalls three times in an hour.
        expr: >-
          max by (cluster, member) (sum without (cause) (
            last_over_time(etcd_monitor_member_stalls_total[1h]) - min_over_time(etcd_monitor_member_stalls_total[1h])
            or label_replace(
              changes(etcd_monitor_member_stalls_total[1h]) - resets(etcd_monitor_member_stalls_total[1h])
              and max_over_time(etcd_monitor_member_stalls_total[1h]) > 0
            , "across", "restarts", "", "")
          )) >= 3
        for: 5m
        labels: {severity: warning, origin: exporter, kind: member_stalling, type: high_latency}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} keeps stalling.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='member_stalling',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='member_stalling',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.member }} in {{ $labels.cluster }} stalled at least {{ $value | printf "%.0f" }} times in the last hour, for
            seconds at a time. Each stall can expire leases and interrupt clients.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} stalled repeatedly.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberStalling.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # A defragmentation counts as one long commit.
      - alert: EtcdBackendCommitSlow
        # Fires when the 99th percentile of commits reaches `backend_commit_p99_seconds`, without a recent defragmentation.
        expr: >-
          max by (cluster, member) (last_over_time(etcd_monitor_member_backend_commit_p99_floor_seconds[3m]))
          >= on (cluster) group_left () etcd_monitor:threshold{name="backend_commit_p99_seconds"}
          unless on (cluster, member) max_over_time(etcd_monitor_member_defrag_inflight[10m]) == 1
        for: 10m
        labels: {severity: warning, origin: exporter, kind: backend_commit_slow, type: high_latency}
        annotations:
          summary: 'Database commits on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} are slow.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='backend_commit_slow',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='backend_commit_slow',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            Commits on {{ $labels.member }} in {{ $labels.cluster }} are taking over {{ $value | humanizeDuration }} (p99). Below
            25ms is healthy.
          resolved: 'Database commits on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were slow.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBackendCommitSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Members probe their peers even without traffic. They report a moving average, in which each probe
      # (one every 4 s) weighs an eighth. Even a probe that hung for an hour fades from it within five
      # minutes, and `for` is longer than that.
      # keep_firing_for lasts until the fault has left the ranges of the alerts that this one mutes.
      # A read through a follower takes two round trips, so a raised latency limit allows for longer ones.
      - alert: EtcdPeerRoundTripSlow
        # Fires when three in four round trips to a peer exceed both 205 ms and half of `max_latency_ms`.
        expr: >-
          max by (cluster, member, peer) (last_over_time(etcd_monitor_member_peer_round_trip_p25_floor_seconds[3m])) >= 0.15
          >= on (cluster) group_left () etcd_monitor:threshold{name="max_latency_seconds"} / 2
        for: 6m
        keep_firing_for: 6m
        labels: {severity: warning, origin: exporter, kind: peer_round_trip_slow, type: high_latency}
        annotations:
          summary: 'The network from {{ $labels.member }} to {{ $labels.peer }} in etcd cluster {{ $labels.cluster }} is slow.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='peer_round_trip_slow',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='peer_round_trip_slow',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            Most round trips from {{ $labels.member }} to {{ $labels.peer }} in {{ $labels.cluster }} take more than
            {{ $value | humanizeDuration }}, including the peer's response time. They must fit within the heartbeat interval (100ms
            by default).
          resolved: 'The network from member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} to its peer {{ $labels.peer }} was slow.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdPeerRoundTripSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Expected, and never sent to anyone: Alertmanager uses it to mute other
      # alerts for the same member.
      - alert: EtcdDefragRunning
        # Fires when a member is being defragmented.
        expr: max by (cluster, member) (etcd_monitor_member_defrag_inflight) == 1
        labels: {severity: none, origin: exporter, kind: defrag_running, type: disk_usage}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is being defragmented.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} will not respond until its defragmentation has finished.
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDefragRunning.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='proposals_pending',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='proposals_pending',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            At least {{ $value | printf "%.0f" }} writes are persistently pending on {{ $labels.member }} in {{ $labels.cluster }}.
          resolved: 'Writes were queuing up on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }}.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProposalsPending.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='proposals_failing',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='proposals_failing',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ $value | printf "%.0f" }} proposals through {{ $labels.member }} in {{ $labels.cluster }} failed within five
            minutes.
          resolved: 'Writes through member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were failing.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProposalsFailing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='apply_lag',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='apply_lag',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.member }} in {{ $labels.cluster }} has a backlog of {{ $value | printf "%.0f" }} committed entries
            that it has not applied. At 5000, etcd will reject further proposals.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} did not apply writes fast enough.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdApplyLag.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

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
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='slow_applies',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='slow_applies',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            On {{ $labels.member }} in {{ $labels.cluster }}, {{ $value | printf "%.2f" }} requests per second are taking more than
            100ms. etcd also counts those that only waited, for example for the leader or the disk. The member's log shows them.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was slow to apply requests.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSlowApplies.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Requests of real clients, and those of them that etcd failed to serve.
  - name: etcd-monitor-requests
    rules:
      - record: etcd_monitor:grpc_requests:rate5m
        expr: sum by (cluster) (max by (cluster, member) (rate(etcd_monitor_member_requests_total[5m])))
      - record: etcd_monitor:grpc_errors:rate5m
        expr: sum by (cluster) (max by (cluster, member) (rate(etcd_monitor_member_request_errors_total[5m])))
      - record: etcd_monitor:grpc_errors:ratio5m
        expr: etcd_monitor:grpc_errors:rate5m / etcd_monitor:grpc_requests:rate5m

      # Clusters with a member whose requests were counted in the last hour, and are not now, although it
      # is not down. They may be the ones that fail.
      - record: etcd_monitor:requests_unseen
        expr: >-
          group by (cluster) (
            last_over_time(etcd_monitor_member_requests_total[1h])
            and on (cluster, member) (etcd_monitor_member_up or etcd_monitor_member_digest_error)
            unless on (cluster, member) etcd_monitor_member_requests_total
            unless on (cluster, member) max by (cluster, member) (etcd_monitor_member_up) == 0
          )

      # Whether requests failed at half the rate that pages, or more, in the last two minutes, 1 or 0.
      - record: etcd_monitor:grpc_errors:ongoing
        expr: >-
          sum by (cluster) (max by (cluster, member) (rate(etcd_monitor_member_request_errors_total[2m])))
          > bool on (cluster) 7.2 * 0.001 * etcd_monitor:grpc_requests:rate5m
          unless on (cluster) etcd_monitor:requests_unseen

      # There are enough requests and enough history, and no outage page already reports that requests
      # are failing. With hardly any traffic, the ratio is noise. A single episode that ends before the
      # page fires is ignored.
      - record: etcd_monitor:requests_conclusive
        expr: >-
          etcd_monitor:grpc_requests:rate5m > 1
          and on (cluster) last_over_time(etcd_monitor:grpc_requests:rate5m[10m] offset 30m)
          unless on (cluster) ALERTS{alertname=~"EtcdQuorumLost|EtcdClusterUnreachable|EtcdAlarmActive",alertstate="firing"}
          unless on (cluster) (
            etcd_monitor:grpc_errors:ongoing == 0 and resets(etcd_monitor:grpc_errors:ongoing[1h]) == 1
            and on (cluster) ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="pending",severity="critical"} offset 2m
          )

      # The objective and the windows are those of EtcdLatencySLOBurn.
      # Tested in rules/tests/exporter_requests.yml.
      - alert: EtcdGRPCErrorBudgetBurn
        # Fires when over 1.44 % of the requests fail, over both one hour and five minutes.
        expr: |-
          # starts
          (
            max by (cluster) (
              sum_over_time(etcd_monitor:grpc_errors:rate5m[1h]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[1h]) > 14.4 * 0.001
              and etcd_monitor:grpc_errors:ratio5m > 14.4 * 0.001
            )
            # The page needs conclusive requests to start, but not to continue.
            and on (cluster) (etcd_monitor:requests_conclusive or ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing",severity="critical"})
          )
          or (
            # holds
            0 * group by (cluster) (ALERTS{alertname="EtcdGRPCErrorBudgetBurn",alertstate="firing",severity="critical"})
            and on (cluster) (last_over_time(etcd_monitor:cluster_unseen[5m]) or last_over_time(etcd_monitor_member_digest_error[5m]))
            # clears
            unless on (cluster) (etcd_monitor:grpc_errors:ratio5m <= 14.4 * 0.001 unless on (cluster) (etcd_monitor:requests_unseen or etcd_monitor:cluster_unseen))
          )
        for: 2m
        labels: {severity: critical, origin: exporter, kind: grpc_error_budget_burn, type: errors}
        annotations:
          summary: 'Requests to etcd cluster {{ $labels.cluster }} are failing.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='grpc_error_budget_burn'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='grpc_error_budget_burn'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            {{ if $value }}In the last hour, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to
            {{ $labels.cluster }} failed. The objective allows 0.1%{{ else }}{{ $labels.cluster }} cannot be measured right now.
            The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Too many requests to etcd cluster {{ $labels.cluster }} were failing.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorBudgetBurn.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # The configured limit, independent of the objective.
      - record: etcd_monitor:grpc_errors_high
        expr: >-
          etcd_monitor:grpc_errors:ratio5m > on (cluster) etcd_monitor:threshold{name="max_error_ratio"}
          and on (cluster) etcd_monitor:grpc_requests:rate5m > 1
      # A fault can exceed a very low limit without counting as ongoing.
      - record: etcd_monitor:grpc_errors_high:ongoing
        expr: >-
          etcd_monitor:grpc_errors:ongoing and on (cluster) etcd_monitor:grpc_errors_high
          and on (cluster) etcd_monitor:threshold{name="max_error_ratio"} > 7.2 * 0.001
      - alert: EtcdGRPCErrorBudgetBurn
        # Fires when more than `max_error_rate` of the requests fail over five minutes.
        expr: |-
          etcd_monitor:grpc_errors_high
          # A single episode ended before the alert was due.
          unless on (cluster) (
            etcd_monitor:grpc_errors_high:ongoing == 0 and etcd_monitor:grpc_errors_high:ongoing offset 5m
            and resets(etcd_monitor:grpc_errors_high:ongoing[15m]) == 1
            and sum_over_time(etcd_monitor:grpc_errors_high:ongoing[15m]) <= count_over_time(etcd_monitor:grpc_errors_high:ongoing[5m])
          )
        for: 5m
        labels: {severity: warning, origin: exporter, kind: grpc_error_budget_burn, type: errors}
        annotations:
          summary: 'Too many requests to etcd cluster {{ $labels.cluster }} are failing.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='grpc_error_budget_burn'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='grpc_error_budget_burn'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            In the last five minutes, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to
            {{ $labels.cluster }} failed{{ range printf "etcd_monitor:threshold{cluster=%q,name=\"max_error_ratio\"}"
            $labels.cluster | query }}; the limit is {{ .Value | humanizePercentage }}{{ end }}.
          resolved: 'Too many requests to etcd cluster {{ $labels.cluster }} were failing.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorBudgetBurn.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Requests over hours.
  - name: etcd-monitor-requests-trends
    interval: 1m
    rules:
      # 5 % of the error budget in six hours, or 10 % in a day.
      - record: etcd_monitor:grpc_errors:slow_burn
        expr: >-
          sum_over_time(etcd_monitor:grpc_errors:rate5m[6h]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[6h]) > 6 * 0.001
          and sum_over_time(etcd_monitor:grpc_errors:rate5m[30m]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[30m]) > 6 * 0.001
          or sum_over_time(etcd_monitor:grpc_errors:rate5m[1d]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[1d]) > 3 * 0.001
          and sum_over_time(etcd_monitor:grpc_errors:rate5m[2h]) / sum_over_time(etcd_monitor:grpc_requests:rate5m[2h]) > 3 * 0.001

      # An outage that had its own alert stays in the long windows after its repair. It
      # counts only if the failures go on.
      - alert: EtcdGRPCErrorsSlowBurn
        # Fires when over 0.6 % of the requests fail over six hours, or 0.3 % over a day, and still do.
        expr: >-
          etcd_monitor:grpc_errors:slow_burn
          and on (cluster) etcd_monitor:grpc_requests:rate5m > 1
          and on (cluster) last_over_time(etcd_monitor:grpc_requests:rate5m[10m] offset 3h)
          unless on (cluster) (
            etcd_monitor:grpc_errors:ratio5m <= 3 * 0.001
            and on (cluster) last_over_time(ALERTS{origin="exporter",kind=~"quorum_lost|cluster_unreachable|alarm_active|network_partition|grpc_error_budget_burn",severity!="none",alertstate="firing"}[125m])
          )
        for: 15m
        labels: {severity: warning, origin: exporter, kind: grpc_errors_slow_burn, type: errors}
        annotations:
          summary: 'Failed requests to etcd cluster {{ $labels.cluster }} are using up the error budget.'
          description: >-
            In recent hours, {{ $value | printf "%.3g" | humanizePercentage }} of the requests to {{ $labels.cluster }}
            failed. The objective allows 0.1%.
          resolved: 'Too many requests to etcd cluster {{ $labels.cluster }} failed over several hours.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdGRPCErrorsSlowBurn.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Slow writes of real clients, which etcd measures since 3.7, or with --metrics=extensive. They are
  # counted, because a client that waits for each slow write sends too few for a percentile.
  - name: etcd-monitor-writes
    rules:
      - record: etcd_monitor:writes:rate5m
        expr: >-
          max by (cluster, member, op) (rate(etcd_monitor_member_request_duration_seconds_bucket{op!="read", le="+Inf"}[5m]))

      # The bound is 1.024 in etcd's own histogram and 1 in gRPC's, which Prometheus 3 writes as 1.0.
      - record: etcd_monitor:writes_slow:rate5m
        expr: >-
          etcd_monitor:writes:rate5m - on (cluster, member, op)
          max by (cluster, member, op) (rate(etcd_monitor_member_request_duration_seconds_bucket{op!="read", le=~"1|1[.]0|1[.]024"}[5m]))

      - record: etcd_monitor:writes_slow:ratio5m
        expr: >-
          etcd_monitor:writes_slow:rate5m / on (cluster, member, op) etcd_monitor:writes:rate5m
          or max by (cluster, member, op) (
            1 - histogram_fraction(0, 1.024, rate(etcd_monitor_member_request_duration_seconds{op!="read"}[5m]))
          )

      # Each member is judged separately, because a client sticks to one member, but a cluster gets
      # one alert. In a nearly idle cluster, one or two slow writes in five minutes are not enough.
      # With native histograms, the number of proposals replaces the number of writes.
      - alert: EtcdWritesSlow
        # Fires when over a tenth of a member's writes take more than a second.
        expr: >-
          max by (cluster) (
            etcd_monitor:writes_slow:ratio5m > 0.1
            unless on (cluster, member) max_over_time(etcd_monitor_member_defrag_inflight[6m]) == 1
          )
          unless on (cluster) (
            sum by (cluster) (etcd_monitor:writes_slow:rate5m)
            or on (cluster) max by (cluster) (rate(etcd_monitor_member_proposals_committed[5m]))
          ) < 3 / 300
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: writes_slow, type: high_latency}
        annotations:
          summary: 'Writes to etcd cluster {{ $labels.cluster }} are slow.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='writes_slow'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='writes_slow'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            On the slowest member of {{ $labels.cluster }}, {{ $value | printf "%.3g" | humanizePercentage }} of recent writes or
            transactions took more than a second.
          resolved: 'Writes to etcd cluster {{ $labels.cluster }} were slow.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWritesSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Resources that a member uses, and clients that use up too many.
  - name: etcd-monitor-resources
    interval: 1m
    rules:
      - record: etcd_monitor:watchers
        expr: max by (cluster, member) (last_over_time(etcd_monitor_member_watchers[3m]))

      - alert: EtcdFileDescriptorsNearLimit
        # Fires when a member uses over 80 % of its file descriptors.
        expr: >-
          max by (cluster, member) (
            last_over_time(etcd_monitor_member_open_fds[3m]) / last_over_time(etcd_monitor_member_max_fds[3m])
          ) > 0.8
        for: 10m
        labels: {severity: warning, origin: exporter, kind: file_descriptors_near_limit, type: resource}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is running out of file descriptors.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} is using {{ $value | printf "%.3g" | humanizePercentage }} of its
            file descriptors. At 100%, it will reject connections and be unable to open its write-ahead log.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was running out of file descriptors.'
          command: etcd-monitor render runbook EtcdFileDescriptorsNearLimit
          run_on: the exporter's host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdFileDescriptorsNearLimit.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Silent unless --threshold.memory-bytes is set.
      - alert: EtcdMemoryHigh
        # Fires when a member's resident memory exceeds `memory_bytes`.
        expr: >-
          max by (cluster, member) (last_over_time(etcd_monitor_member_resident_memory_bytes[3m]))
          > on (cluster) group_left () etcd_monitor:threshold{name="memory_bytes"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: memory_high, type: resource}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is using too much memory.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} is using {{ $value | humanize1024 }}B of memory, above the
            configured limit. This includes the database, which is memory-mapped.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was using too much memory.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemoryHigh.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # GOMAXPROCS is only an upper bound for a container's limit, so the text gives cores and no share.
      # Silent for builds of etcd that do not report it.
      - alert: EtcdCPUHigh
        # Fires when a member uses over 90 % of its CPUs.
        expr: >-
          max by (cluster, member) (
            rate(etcd_monitor_member_cpu_seconds_total[5m]) > 0.9 * last_over_time(etcd_monitor_member_gomaxprocs[3m])
          )
        for: 15m
        labels: {severity: warning, origin: exporter, kind: cpu_high, type: resource}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is short of CPU.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='cpu_high',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='cpu_high',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.member }} in {{ $labels.cluster }} is using {{ $value | printf "%.3g" | humanize }} cores, nearly all
            that it can. Heartbeats may be late, and the cluster may lose its leader.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was short of CPU.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCPUHigh.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      - alert: EtcdSlowWatchers
        # Fires when a member has had slow watchers for ten minutes.
        expr: max by (cluster, member) (min_over_time(etcd_monitor_member_slow_watchers[10m])) > 0
        for: 5m
        labels: {severity: warning, origin: exporter, kind: slow_watchers, type: resource}
        annotations:
          summary: 'Watchers on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} cannot keep up.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='slow_watchers',member=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='slow_watchers',member=%q}[2m]))"
            $labels.cluster $labels.member $labels.cluster $labels.member | query }}{{ .Labels.cause }} {{ end -}}
            At least {{ $value | printf "%.0f" }} watchers on {{ $labels.member }} in {{ $labels.cluster }} are persistently
            behind. Their clients are acting on stale data, and the member is holding the pending events in memory.
          resolved: 'Watchers on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were not keeping up.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSlowWatchers.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # There must be many watchers, and twice as many as a day ago: a cluster that is
      # simply large does not have a leak.
      # After a rolling restart, the same watchers are on fewer members, so their total must
      # have grown too.
      - alert: EtcdWatcherExplosion
        # Fires when a member has more than `watchers`, and twice as many as a day ago.
        expr: >-
          etcd_monitor:watchers > on (cluster) group_left () etcd_monitor:threshold{name="watchers"}
          and on (cluster, member)
          etcd_monitor:watchers > on (cluster, member) 2 * last_over_time(etcd_monitor:watchers[10m] offset 1d)
          unless on (cluster)
          sum by (cluster) (etcd_monitor:watchers) < 1.1 * sum by (cluster) (last_over_time(etcd_monitor:watchers[10m] offset 1d))
        for: 15m
        labels: {severity: warning, origin: exporter, kind: watcher_explosion, type: resource}
        annotations:
          summary: 'The number of watchers on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} has doubled within a day.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} has {{ $value | printf "%.0f" }} watchers, more than twice as many
            as a day ago. Either a client is leaking watchers, or there are many new clients.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} had many more watchers than a day before.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWatcherExplosion.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # A slow leak is looked for in the total, because watchers move between members.
      - record: etcd_monitor:cluster_watchers
        expr: sum by (cluster) (etcd_monitor:watchers)

      # The mean of a whole day has no daily rhythm, and little noise.
      - record: etcd_monitor:cluster_watchers:avg1d
        expr: avg_over_time(etcd_monitor:cluster_watchers[1d])

      - record: etcd_monitor:cluster_watchers:delta1d
        expr: etcd_monitor:cluster_watchers:avg1d - last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 1d)

      - record: etcd_monitor:cluster_watchers:delta3d
        expr: etcd_monitor:cluster_watchers:avg1d - last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 3d)

      # A rollout raises the mean on two days at most, so each of the last three days must have added
      # a sixth of their total growth. The comparison with last week rules out a weekly rhythm.
      - record: etcd_monitor:watchers_growing
        expr: >-
          etcd_monitor:cluster_watchers:delta3d > 0.015 * etcd_monitor:cluster_watchers:avg1d
          and etcd_monitor:cluster_watchers:delta1d > etcd_monitor:cluster_watchers:delta3d / 6
          and last_over_time(etcd_monitor:cluster_watchers:delta1d[1h] offset 1d) > etcd_monitor:cluster_watchers:delta3d / 6
          and last_over_time(etcd_monitor:cluster_watchers:delta1d[1h] offset 2d) > etcd_monitor:cluster_watchers:delta3d / 6
          and etcd_monitor:cluster_watchers:avg1d > 1.05 * (
            last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 7d)
            or last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 3d)
          )

      # The mean shows that the growth has stopped, but the current number shows a repair much sooner.
      - record: etcd_monitor:watchers_settled
        expr: >-
          etcd_monitor:cluster_watchers:avg1d < 1.003 * last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 2d)
          or etcd_monitor:cluster_watchers < min_over_time(etcd_monitor:cluster_watchers[1h] offset 2d)

      # A slow leak stays near the limits for days, so the alert holds itself until the number
      # has settled. keep_firing_for bridges the restart of a member.
      - alert: EtcdWatcherLeak
        # Fires when a member has more than `watchers`, and their total has grown for three days.
        expr: >-
          max by (cluster) (etcd_monitor:cluster_watchers)
          and on (cluster) (
            etcd_monitor:watchers > on (cluster) group_left () etcd_monitor:threshold{name="watchers"}
            and on (cluster) etcd_monitor:watchers_growing
            or on (cluster) last_over_time(ALERTS{alertname="EtcdWatcherLeak",alertstate="firing"}[15m])
          )
          unless on (cluster) etcd_monitor:watchers_settled
        for: 30m
        keep_firing_for: 1h
        labels: {severity: warning, origin: exporter, kind: watcher_explosion, type: resource}
        annotations:
          summary: 'The number of watchers in etcd cluster {{ $labels.cluster }} has been growing for days.'
          description: >-
            {{ $labels.cluster }} reached {{ $value | printf "%.0f" }} watchers after days of steady growth. Either a client is
            leaking watchers, or new clients keep arriving. Each watcher uses memory.
          resolved: 'The number of watchers in etcd cluster {{ $labels.cluster }} was growing steadily.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWatcherExplosion.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # If etcd refuses to list the leases, those granted minus those revoked since a member
      # started are a lower bound.
      - alert: EtcdLeaseExplosion
        # Fires when there are more than `leases`.
        expr: >-
          (
            max by (cluster) (last_over_time(etcd_monitor_cluster_leases[10m]))
            or max by (cluster) (
              last_over_time(etcd_monitor_member_leases_granted_total[3m])
              - last_over_time(etcd_monitor_member_leases_revoked_total[3m])
            )
          )
          > on (cluster) etcd_monitor:threshold{name="leases"}
        for: 15m
        labels: {severity: warning, origin: exporter, kind: lease_explosion, type: resource}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} has too many leases.'
          description: >-
            {{ $labels.cluster }} has at least {{ $value | printf "%.0f" }} leases. The leader has to renew and checkpoint
            every one of them, and a new leader has to take them all over.
          resolved: 'Leases were piling up in etcd cluster {{ $labels.cluster }}.'
          command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}' lease list | head -1
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLeaseExplosion.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Results of `etcd-monitor benchmark`, from a Pushgateway that is scraped with
  # honor_labels. Their label `type` names the benchmark. It is renamed to
  # `benchmark` here, because `type` is the category of an alert. Each job and
  # scenario is judged by itself, so that a good result does not hide a bad one.
  - name: etcd-monitor-benchmark
    rules:
      # A result expires after twice the expected interval between runs, or after a
      # day if no interval is known.
      - record: etcd_monitor:benchmark_job_age_limit_seconds
        expr: >-
          2 * (max by (cluster, benchmark, benchmark_scenario, job) (
            label_replace(etcd_monitor_benchmark_expected_interval_seconds, "benchmark", "$1", "type", "(.*)")
          ) > 0)
      - record: etcd_monitor:benchmark_job_age_seconds
        expr: >-
          time() - max by (cluster, benchmark, benchmark_scenario, job) (
            label_replace(etcd_monitor_benchmark_last_run_timestamp_seconds, "benchmark", "$1", "type", "(.*)")
          )

      # A failed run does not resolve this alert, because it leaves the missed objective in
      # the Pushgateway and renews its timestamp.
      - record: etcd_monitor:benchmark_job_slo_missed
        expr: >-
          max by (cluster, benchmark, benchmark_scenario, job, slo) (
            label_replace(etcd_monitor_benchmark_slo_met, "benchmark", "$1", "type", "(.*)")
          ) == 0
          and on (cluster, benchmark, benchmark_scenario, job) etcd_monitor:benchmark_job_age_seconds
          < (etcd_monitor:benchmark_job_age_limit_seconds or etcd_monitor:benchmark_job_age_seconds * 0 + 86400)
      - alert: EtcdBenchmarkSLOViolated
        # Fires when a recent benchmark has missed an objective.
        expr: max by (cluster, benchmark, benchmark_scenario, slo) (etcd_monitor:benchmark_job_slo_missed)
        labels: {severity: warning, origin: exporter, kind: benchmark_slo_violated, type: benchmark}
        annotations:
          summary: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} missed its {{ $labels.slo }} objective.'
          description: >-
            When last measured, a {{ $labels.benchmark }} benchmark against {{ $labels.cluster }} missed the {{ $labels.slo }}
            objective{{ range printf "max by (job) (etcd_monitor_benchmark_slo_target{cluster=%q,type=%q,slo=%q} and on (benchmark_scenario, job, slo) etcd_monitor:benchmark_job_slo_missed{cluster=%q,benchmark=%q,benchmark_scenario=%q})"
            $labels.cluster $labels.benchmark $labels.slo $labels.cluster $labels.benchmark $labels.benchmark_scenario | query }}; the target of job {{ .Labels.job }} is
            {{ if match "latency" $labels.slo }}{{ .Value | humanizeDuration }}
            {{- else if eq $labels.slo "error_rate" }}{{ .Value | humanizePercentage }}
            {{- else }}{{ .Value | printf "%.0f" }} operations per second{{ end }}{{ end }}.
          resolved: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} missed its {{ $labels.slo }} objective.'
          command: etcd-monitor render runbook EtcdBenchmarkSLOViolated
          run_on: the exporter's host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkSLOViolated.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Only for benchmarks that run at a known interval. A single failure, which comes one interval
      # after the last success, is tolerated. If no success is known, the first failure counts.
      - alert: EtcdBenchmarkFailing
        # Fires when a scheduled benchmark has failed twice, or has never succeeded.
        expr: >-
          max by (cluster, benchmark, benchmark_scenario) (label_replace(
            (max by (cluster, type, benchmark_scenario, job) (etcd_monitor_benchmark_last_run_success) == 0)
            unless (
              max by (cluster, type, benchmark_scenario, job) (etcd_monitor_benchmark_last_run_timestamp_seconds)
              - max by (cluster, type, benchmark_scenario, job) (etcd_monitor_benchmark_last_success_timestamp_seconds)
              < 1.5 * max by (cluster, type, benchmark_scenario, job) (etcd_monitor_benchmark_expected_interval_seconds)
            ), "benchmark", "$1", "type", "(.*)"
          ) and on (cluster, benchmark, benchmark_scenario, job) etcd_monitor:benchmark_job_age_limit_seconds)
        for: 5m
        keep_firing_for: 5m
        labels: {severity: warning, origin: exporter, kind: benchmark_failing, type: benchmark}
        annotations:
          summary: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} is failing.'
          description: >-
            A job that runs the {{ $labels.benchmark }} benchmark against {{ $labels.cluster }} has no record of a recent success.
            {{ range printf "max by (job) (etcd_monitor_benchmark_last_run_success{cluster=%q,type=%q,benchmark_scenario=%q}) == 0"
            $labels.cluster $labels.benchmark $labels.benchmark_scenario | query }}The last run of {{ .Labels.job }} failed. {{ end }}See its log for the reason.
          resolved: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} was failing.'
          command: curl -sS http://localhost:9091/metrics | grep benchmark_last_
          run_on: the Pushgateway host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkFailing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Only for benchmarks that run at a known interval. This compares two clocks, which
      # matters only for runs minutes apart.
      - alert: EtcdBenchmarkStale
        # Fires when a scheduled benchmark has not run for twice its interval.
        expr: >-
          max by (cluster, benchmark, benchmark_scenario) (
            etcd_monitor:benchmark_job_age_seconds > etcd_monitor:benchmark_job_age_limit_seconds
          )
        for: 5m
        labels: {severity: warning, origin: exporter, kind: benchmark_stale, type: benchmark}
        annotations:
          summary: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} has stopped running.'
          description: >-
            A job that runs the {{ $labels.benchmark }} benchmark against {{ $labels.cluster }} last ran
            {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }} ago, more than twice its interval
            {{- range printf "etcd_monitor:benchmark_job_age_seconds{cluster=%q,benchmark=%q,benchmark_scenario=%q} > on (cluster, benchmark, benchmark_scenario, job) etcd_monitor:benchmark_job_age_limit_seconds"
            $labels.cluster $labels.benchmark $labels.benchmark_scenario | query }}. {{ .Labels.job }} is overdue{{ end }}.
          resolved: 'A {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }} was overdue.'
          command: kubectl get cronjobs,jobs -A | grep benchmark
          run_on: a machine with kubectl access to the benchmark of {{ $labels.cluster }}
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkStale.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # From the Pushgateway's own metrics: it records when it last rejected a push. A job with
      # another name is recognised by the results that it has pushed before.
      - alert: EtcdBenchmarkPushFailing
        # Fires when the Pushgateway has rejected the latest push.
        expr: >-
          max by (cluster, benchmark, benchmark_scenario) (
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
          summary: 'The Pushgateway is rejecting results from the {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }}.'
          description: >-
            The Pushgateway rejected the latest results from the {{ $labels.benchmark }} benchmark of
            {{ $labels.cluster }} at {{ $value | humanizeTimestamp }}. It is still exposing older results.
          resolved: 'The Pushgateway rejected results from the {{ $labels.benchmark }} benchmark{{ with $labels.benchmark_scenario }} ({{ . }}){{ end }} of etcd cluster {{ $labels.cluster }}.'
          command: curl -sS http://localhost:9091/metrics | grep -E '^push_(failure_)?time_seconds'
          run_on: the Pushgateway host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdBenchmarkPushFailing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Whether monitoring itself works.
  - name: etcd-monitor-itself
    rules:
      # The clusters that each exporter monitors. While an exporter is down, its entries
      # are carried over from the previous evaluation, however long that lasts.
      - record: etcd_monitor:exporter_cluster
        expr: |-
          group by (cluster, job, instance) (
            etcd_monitor_cluster_up or etcd_monitor_cluster_quorum_unknown
            or (etcd_monitor:exporter_cluster and on (job, instance) up == 0)
            or (
              # A /probe target belongs to an exporter that stopped responding at about the same time.
              group by (cluster) (etcd_monitor:probe_target > time() - 240 unless on (cluster, job, instance) etcd_monitor_cluster_up)
              * on () group_left (job, instance) topk(1,
                group by (job, instance) (last_over_time(etcd_monitor_build_info[4m]) or etcd_monitor_build_info offset 4m)
                unless group by (job, instance) (etcd_monitor_build_info)
                unless on (job, instance) last_over_time(etcd_monitor_cluster_up[15m])
              )
            )
          )

      # The clusters of exporters that are not responding. Exporters in two sites may have the same
      # job and instance, so a failed scrape alone does not show which of them is down.
      - record: etcd_monitor:exporter_lost
        expr: >-
          group by (cluster, job, instance) (etcd_monitor:exporter_cluster and on (job, instance) up == 0)
          unless on (cluster, job, instance) etcd_monitor_cluster_up

      # Exporters that have a successor: a new exporter of the same job has taken over one of their
      # clusters, under any name. That is what a configuration change looks like in Kubernetes.
      - record: etcd_monitor:exporter_superseded
        expr: |-
          (
            group by (cluster, job, instance) (
              (
                # A new exporter reports the same cluster name.
                (last_over_time(etcd_monitor:exporter_cluster[10m]) or etcd_monitor:exporter_missed offset 1ms)
                and on (cluster, job) (
                  etcd_monitor_cluster_up
                  unless on (cluster, job, instance) (last_over_time(etcd_monitor:exporter_cluster[5m] offset 10m) or etcd_monitor:exporter_missed offset 1ms)
                )
              ) or (
                # A new exporter reports the same cluster ID.
                last_over_time(etcd_monitor_member_info[10m])
                and on (job, cluster_id) (etcd_monitor_member_info unless on (job, instance) last_over_time(etcd_monitor:exporter_cluster[5m] offset 10m))
              )
            )
            unless on (cluster, job, instance) etcd_monitor_cluster_up
            # If there are fewer exporters now, the new one may have replaced another.
            unless on (cluster, job) (
              count by (cluster, job) (etcd_monitor:exporter_cluster unless etcd_monitor:exporter_lost)
              < count by (cluster, job) (etcd_monitor:exporter_cluster offset 10m)
            )
          )
          or on (cluster, job, instance) (
            # The result is kept for as long as the old target is down.
            (etcd_monitor:exporter_superseded and last_over_time(etcd_monitor:exporter_lost[10m]))
            unless on (cluster, job, instance) etcd_monitor_cluster_up
          )

      # The last exporters of each cluster that is no longer monitored. The value is the time when
      # they were last a target. An exporter that is gone from service discovery may have died with
      # its cluster. Exporters in several sites may have the same job and instance.
      - record: etcd_monitor:exporter_missed
        expr: |-
          (
            # The exporter is still a target, but is down.
            (
              time() * etcd_monitor:exporter_lost and on (job, instance) up == 0
              # A /probe target gives way to its exporter just before both would page, but not for a short restart.
              unless (
                etcd_monitor:probe_target < time() - 240
                and on (cluster) (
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
                unless on (job, instance) (group by (job, instance) (etcd_monitor:exporter_seen) unless group by (job, instance) (etcd_monitor_build_info))
              )
            )
          )
          # Another exporter monitors the cluster, and not just one of the same name.
          unless on (cluster, job, instance) (
            (last_over_time(etcd_monitor:exporter_cluster[5m]) or etcd_monitor:exporter_lost or etcd_monitor:exporter_missed)
            and on (cluster) etcd_monitor_cluster_up
            unless on (cluster, job, instance) (
              etcd_monitor:identity == 1 unless on (cluster, subject) (etcd_monitor:identity and on (cluster, job, instance) etcd_monitor_cluster_up)
            )
          )

      # Clusters that the dashboards list although no exporter reports them.
      - record: etcd_monitor:unobserved
        expr: >-
          group by (cluster) (etcd_monitor:exporter_missed) unless on (cluster) (etcd_monitor_cluster_up or last_over_time(etcd_monitor_cluster_up[1m]))

      # Clusters that a running exporter, or its successor, has just stopped monitoring. The native
      # rules use this to end their pages too. It lasts only a quarter of an hour, because the
      # cluster may still be running. A /probe target waits a minute, in case its exporter vanishes too.
      - record: etcd_monitor:cluster_removed
        expr: >-
          group by (cluster) (
            (last_over_time(etcd_monitor:exporter_cluster[15m]) or last_over_time(etcd_monitor:exporter_missed[15m]))
            and on (job, instance) (
              etcd_monitor_build_info or last_over_time(etcd_monitor:exporter_superseded[15m]) or etcd_monitor:probe_target < time() - 60
            )
          )
          unless on (cluster) (etcd_monitor:exporter_cluster or etcd_monitor:exporter_missed)

      # Members that cannot be measured. If a whole cluster cannot, its members may have no series,
      # so their names come from their pages.
      - record: etcd_monitor:member_unseen
        expr: |-
          group by (cluster, member) (
            # The member is down, cut off, or has unreadable metrics.
            ((etcd_monitor_member_up or etcd_monitor_member_configured) unless on (cluster, member) etcd_monitor_member_up == 1)
            or etcd_monitor_member_partition_suspected == 1
            or etcd_monitor_member_digest_error{reason!="wrong_member"} == 1
            # It has a page, and its cluster cannot be measured.
            or ALERTS{alertname=~"EtcdMemberDataDiffers|EtcdDatabaseFillingUp|EtcdWALFsyncSlow",severity="critical"}
            and on (cluster) (etcd_monitor:cluster_unseen or etcd_monitor_cluster_has_quorum == 0 and on (cluster) ALERTS{alertname="EtcdQuorumLost"})
          )

      # Exporters whose clusters have kept labels (prometheus.keep_labels) that the target lacks, with
      # one series for each set of them. Alerts about an exporter take their labels from here, so that
      # they reach the same people as the alerts about its clusters.
      - record: etcd_monitor:exporter_audience
        expr: >-
          group by (job, instance) (last_over_time(etcd_monitor_cluster_up[3m]))
          and on (job, instance) (
            group by (job, instance) (last_over_time(etcd_monitor_cluster_up[3m]))
            unless group by (job, instance) (last_over_time(etcd_monitor_build_info[3m]))
          )

      # One alert for each cluster of each exporter that does not respond. It fires with
      # the first failed scrape, stays for a while after the last, and is never sent to
      # anyone. It only mutes warnings about members that are scraped through the exporter,
      # since those look down too.
      - alert: EtcdMonitorDown
        # Fires when the scrape of an exporter fails.
        expr: etcd_monitor:exporter_lost or etcd_monitor:exporter_missed and on () absent(etcd_monitor_build_info)
        keep_firing_for: 5m
        labels: {severity: none, origin: exporter, kind: monitor_down, type: monitoring}
        annotations:
          summary: 'An etcd-monitor instance for etcd cluster {{ $labels.cluster }} is not responding.'
          description: >-
            Prometheus cannot scrape an etcd-monitor instance that monitors {{ $labels.cluster }}. Alerts about members that are
            scraped through it are muted.
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
          dashboard_url: /d/etcd-monitor-cluster

      # One alert for each exporter, however many clusters it has and whatever its job is called.
      # keep_firing_for lasts until an exporter that is back has paged for the faults it finds. The
      # alert has no `cluster` label: in the queries of its annotations, the matcher on `cluster` only
      # marks where a site's kept labels are added. The page is held while no exporter is left at all.
      # Tested in rules/tests/exporter_monitoring.yml and exporter_monitoring_outage.yml.
      - alert: EtcdMonitorDown
        # Fires when a cluster has lost its last exporter without a successor, or there is no exporter at all.
        expr: |-
          # starts
          # A cluster has lost its last exporter.
          group by (job, instance) (etcd_monitor:exporter_missed)
          or on (job, instance) group by (job, instance) (
            # An exporter is down, and its clusters are unknown.
            (up == 0 and on (job, instance) etcd_monitor:exporter_seen)
            unless on (job, instance) etcd_monitor:exporter_cluster
          )
          or on (job, instance) group by (job, instance) (
            # The exporter may be scraped last, so `for` starts with its /probe targets. This lasts two minutes, too short to page.
            (etcd_monitor_build_info unless on (job, instance) etcd_monitor_cluster_up)
            and on () (etcd_monitor:exporter_missed and etcd_monitor:probe_target > time() - 240)
            unless on () (etcd_monitor:exporter_missed offset 2m and etcd_monitor:probe_target > time() - 360)
          )
          or (
            # holds
            group by (job, instance) (ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"})
            and on () absent(etcd_monitor_build_info)
          )
          # starts
          # There is no exporter at all, and none can be named.
          or on () absent(etcd_monitor_build_info)
        for: 5m
        keep_firing_for: 3m
        labels: {severity: critical, origin: exporter, kind: monitor_down, type: monitoring}
        annotations:
          summary: 'etcd-monitor{{ with $labels.instance }} {{ . }}{{ end }} is down{{ with printf "etcd_monitor:exporter_missed{job=%q,instance=%q,cluster!=%q}" $labels.job $labels.instance $labels.cluster | query | sortByLabel "cluster" }}, so no exporter is monitoring etcd cluster {{ (first .).Labels.cluster }}{{ if gt (len .) 1 }} and others{{ end }}{{ end }}.'
          description: >-
            Prometheus cannot scrape etcd-monitor{{ with $labels.instance }} at {{ . }}{{ end }}. Clusters that only
            this exporter monitors could fail without an
            alert{{ with printf "etcd_monitor:exporter_missed{job=%q,instance=%q,cluster!=%q}" $labels.job $labels.instance $labels.cluster | query | sortByLabel "cluster" }}. Without an exporter:
            {{ range $i, $c := . }}{{ if lt $i 20 }}{{ if $i }}, {{ end }}{{ .Labels.cluster }}{{ end }}{{ end }}{{ if gt (len .) 20 }}
            and others, {{ len . }} in total{{ end }}{{ end }}.
          resolved: 'etcd-monitor{{ with $labels.instance }} {{ . }}{{ end }} was down{{ with printf "etcd_monitor:exporter_missed{job=%q,instance=%q,cluster!=%q}" $labels.job $labels.instance $labels.cluster | query | sortByLabel "cluster" }}, so no exporter was monitoring etcd cluster {{ (first .).Labels.cluster }}{{ if gt (len .) 1 }} and others{{ end }}{{ end }}.'
          command: journalctl -u etcd-monitor | tail -20
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
          dashboard_url: /d/etcd-monitor-cluster

      # Exporters that are down while others still monitor each of their clusters,
      # for example when one of three control-plane nodes is down. No fault can go
      # unnoticed, so nobody needs to be paged.
      - alert: EtcdMonitorDown
        # Fires when an exporter is down, but others of the same clusters respond.
        expr: |-
          group by (job, instance) (etcd_monitor:exporter_lost and on (job, instance) up == 0)
          unless on (job, instance) (etcd_monitor:exporter_cluster unless on (cluster) etcd_monitor_cluster_up)
          unless on (job, instance) etcd_monitor:exporter_missed
          # A /probe target gives way to its exporter.
          unless on (job, instance) (etcd_monitor:probe_target and on (cluster) (etcd_monitor:exporter_lost unless etcd_monitor:probe_target))
        for: 15m
        labels: {severity: warning, origin: exporter, kind: monitor_down, type: monitoring}
        annotations:
          summary: 'etcd-monitor {{ $labels.instance }} is down, but other instances are still monitoring its clusters.'
          description: >-
            Prometheus cannot scrape etcd-monitor at {{ $labels.instance }}. Each of its clusters is still monitored
            by another instance.
          resolved: 'etcd-monitor{{ with $labels.instance }} {{ . }}{{ end }} was down.'
          command: journalctl -u etcd-monitor | tail -20
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
          dashboard_url: /d/etcd-monitor-cluster

      # After a cluster is deliberately removed from the configuration, this resolves by itself
      # within an hour. If an exporter is down, the alert has its job and instance, so that
      # EtcdMonitorDown can mute the alert.
      - alert: EtcdClusterNoLongerObserved
        # Fires when a cluster that an exporter reported in the last hour is no longer reported.
        expr: |-
          (
            # This holds pages, so one lost scrape does not count.
            group by (cluster, job, instance) (etcd_monitor:exporter_missed and on (cluster) etcd_monitor:unobserved)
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
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterNoLongerObserved.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # A target label `cluster` replaces ours unless Prometheus honours our labels. Then
      # all clusters of the exporter get the same name, and no alert can say which one has failed.
      - alert: EtcdMonitorLabelsReplaced
        # Fires when a target label replaces the exporter's cluster label.
        expr: group by (cluster, job, instance) (last_over_time(etcd_monitor_cluster_up{exported_cluster!=""}[3m]))
        for: 10m
        labels: {severity: warning, origin: exporter, kind: labels_replaced, type: monitoring}
        annotations:
          summary: 'All clusters monitored by etcd-monitor {{ $labels.instance }} appear as etcd cluster {{ $labels.cluster }}.'
          description: >-
            Prometheus is overwriting the `cluster` label on metrics from etcd-monitor at {{ $labels.instance }} with a target label.
            If the exporter monitors several clusters, alerts and dashboards cannot tell them apart.
          resolved: 'All clusters monitored by etcd-monitor {{ $labels.instance }} appeared as etcd cluster {{ $labels.cluster }}.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorLabelsReplaced.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # The old configuration stays in use until a restart, which then fails.
      - alert: EtcdMonitorConfigRejected
        # Fires when the last reload has failed.
        expr: >-
          etcd_monitor:exporter_audience and on (job, instance) last_over_time(etcd_monitor_config_last_reload_successful[3m]) == 0
          or on (job, instance) group by (job, instance) (last_over_time(etcd_monitor_config_last_reload_successful[3m]) == 0)
        for: 5m
        labels: {severity: warning, origin: exporter, kind: config_rejected, type: monitoring}
        annotations:
          summary: 'etcd-monitor {{ $labels.instance }} has rejected its new configuration.'
          description: >-
            The configuration of etcd-monitor at {{ $labels.instance }} is invalid. The previous configuration is still in use,
            but the next restart will fail.
          resolved: 'etcd-monitor {{ $labels.instance }} had rejected its new configuration.'
          command: etcd-monitor check config /etc/etcd-monitor/etcd-monitor.yml
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorConfigRejected.md
          dashboard_url: /d/etcd-monitor-cluster

      - alert: EtcdMonitorScrapeErrors
        # Fires when a collector fails.
        expr: min by (cluster, collector) (last_over_time(etcd_monitor_scrape_collector_success[3m])) == 0
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: collector_failed, type: monitoring}
        annotations:
          summary: 'The {{ $labels.collector }} collector in etcd-monitor is failing for etcd cluster {{ $labels.cluster }}.'
          description: >-
            The {{ $labels.collector }} collector is failing for {{ $labels.cluster }}. Alerts that need its metrics cannot
            fire.
          resolved: 'The {{ $labels.collector }} collector in etcd-monitor was failing for etcd cluster {{ $labels.cluster }}.'
          command: journalctl -u etcd-monitor | grep 'collector failed' | tail -3
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorScrapeErrors.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Without this, an exporter that is not allowed to log in would say nothing
      # about the quorum. A cluster that does not respond at all has its own alert.
      - alert: EtcdMonitorScrapeErrors
        # Fires when the quorum is unknown for another reason than silence.
        expr: >-
          max by (cluster, reason) (etcd_monitor_cluster_quorum_unknown{reason!="no_answer"} or last_over_time(etcd_monitor_cluster_quorum_unknown{reason!="no_answer"}[1m])) == 1
          unless on (cluster) last_over_time(etcd_monitor_cluster_has_quorum[2m])
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: quorum_unknown, type: monitoring}
        annotations:
          summary: 'It is unknown whether etcd cluster {{ $labels.cluster }} has a quorum ({{ $labels.reason }}).'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='quorum_unknown'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='quorum_unknown'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            etcd-monitor cannot confirm a quorum in {{ $labels.cluster }}: {{ $labels.reason }}. If the
            cluster loses its quorum, EtcdQuorumLost will not fire.
          resolved: 'It was unknown whether etcd cluster {{ $labels.cluster }} had a quorum.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorScrapeErrors.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # If the quorum could be confirmed before, the cause is not an installation mistake. It may be
      # an outage, for which nothing else would page.
      # Tested in rules/tests/exporter_all_unseen.yml.
      - alert: EtcdMonitorScrapeErrors
        # Fires when no exporter of a responding cluster can check its quorum, although one could before.
        expr: |-
          # starts
          group by (cluster) (
            last_over_time(etcd_monitor_cluster_quorum_unknown{reason!~"no_answer|tls"}[5m]) and on (cluster, job, instance) etcd_monitor:quorum_seen
            unless ignoring (reason) last_over_time(etcd_monitor_cluster_has_quorum[4m])
            # Another exporter of the cluster can check it.
            unless on (cluster, job, instance) (etcd_monitor:identity == 1 and on (cluster, subject) (
              etcd_monitor:identity and on (cluster, job, instance) last_over_time(etcd_monitor_cluster_has_quorum[4m])
              unless on (cluster, job, instance) etcd_monitor_cluster_quorum_unknown{exported_cluster!=""}
            ))
          )
          or (
            # holds
            group by (cluster) (ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing",severity="critical"})
            and on (cluster) etcd_monitor:cluster_unseen
          )
        for: 3m
        keep_firing_for: 3m
        labels: {severity: critical, origin: exporter, kind: quorum_unknown, type: monitoring}
        annotations:
          summary: 'It is no longer known whether etcd cluster {{ $labels.cluster }} has a quorum.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='quorum_unknown'} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='quorum_unknown'}[2m]))"
            $labels.cluster $labels.cluster | query }}{{ .Labels.cause }} {{ end -}}
            Writes to {{ $labels.cluster }} may be failing without triggering EtcdQuorumLost.
          resolved: 'It was unknown whether etcd cluster {{ $labels.cluster }} had a quorum.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorScrapeErrors.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Half of the alerts depend on the members' own metrics. Those of a member
      # that is down do not matter. Behind a load balancer a different member may
      # respond, which is not an error.
      - alert: EtcdMonitorScrapeErrors
        # Fires when a responding member's own metrics cannot be read.
        expr: >-
          max by (cluster, member, reason) (etcd_monitor_member_digest_error{reason!="wrong_member"} or last_over_time(etcd_monitor_member_digest_error{reason!="wrong_member"}[1m])) == 1
          unless on (cluster, member) max by (cluster, member) (last_over_time(etcd_monitor_member_up[2m])) == 0
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: digest_failed, type: monitoring}
        annotations:
          summary: 'etcd-monitor cannot read metrics from {{ or $labels.member "a member" }} in etcd cluster {{ $labels.cluster }} ({{ $labels.reason }}).'
          description: >-
            The member's own metrics cannot be read: {{ $labels.reason }}. Alerts on its disk, requests, watchers,
            memory and file descriptors cannot fire.
          resolved: 'etcd-monitor was unable to read the metrics of {{ with $labels.member }}member {{ . }}{{ else }}a member{{ end }} of etcd cluster {{ $labels.cluster }}.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorScrapeErrors.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Which unreachable endpoints still matter.
  - name: etcd-monitor-endpoints
    rules:
      # Members that have left the member list of a working cluster in the last day. The value is a
      # timestamp, and server_id is etcd's own label for the member ID.
      - record: etcd_monitor:member_removed
        expr: >-
          max by (cluster, member_id, server_id) (
            (
              time() * label_replace(last_over_time(etcd_monitor_member_info[1h]), "server_id", "$1", "member_id", "(.*)")
              and on (cluster) (etcd_monitor_member_info and on (cluster) etcd_monitor_cluster_has_quorum == 1)
            )
            or etcd_monitor:member_removed > time() - 86400
          )
          unless on (cluster, member_id) etcd_monitor_member_info

      # Endpoints that cannot be measured. If a member was removed and all others respond, an
      # unreachable endpoint without a member is assumed to be left over from that member.
      - record: etcd_monitor:endpoint_unseen
        expr: |-
          group by (cluster, endpoint) (label_replace(label_join(
            etcd_monitor_member_unreachable{member!=""}
            # An endpoint without a member counts unless it is left over.
            or (etcd_monitor_member_unreachable unless on (cluster) (etcd_monitor:member_removed unless on (cluster) etcd_monitor:member_unseen))
            # It has a page, and its cluster cannot be measured.
            or (ALERTS{alertname="EtcdCertificateExpiring",severity="critical"} and on (cluster) etcd_monitor:cluster_unseen)
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)"))

  # What the exporter does besides monitoring.
  - name: etcd-monitor-duties
    rules:
      # The stored history, which survives a restart of the exporter. These series exist
      # only if it is written to a database.
      - alert: EtcdMonitorStorageFailing
        # Fires when writes to the history fail.
        expr: >-
          etcd_monitor:exporter_audience and on (job, instance) last_over_time(etcd_monitor_storage_up[3m]) == 0
          or on (job, instance) group by (job, instance) (last_over_time(etcd_monitor_storage_up[3m]) == 0)
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: storage_failing, type: monitoring}
        annotations:
          summary: 'etcd-monitor {{ $labels.instance }} cannot write history to its database.'
          description: >-
            Every recent attempt by etcd-monitor {{ $labels.instance }} (job {{ $labels.job }}) to write to its
            database has failed. History is buffered in memory. Once the buffer is full, the oldest rows are lost.
          resolved: 'etcd-monitor {{ $labels.instance }} was unable to write history to its database.'
          command: journalctl -u etcd-monitor | grep 'history cannot be written' | tail -3
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorStorageFailing.md
          dashboard_url: /d/etcd-monitor-cluster

      - alert: EtcdMonitorStorageDropping
        # Fires when rows of history were dropped in the last 15 minutes.
        expr: >-
          0 * etcd_monitor:exporter_audience and on (job, instance) increase(etcd_monitor_storage_dropped_rows_total[15m]) > 0
          or on (job, instance) sum by (job, instance) (max by (job, instance, kind) (increase(etcd_monitor_storage_dropped_rows_total[15m]))) > 0
        labels: {severity: warning, origin: exporter, kind: storage_dropping, type: monitoring}
        annotations:
          summary: 'etcd-monitor {{ $labels.instance }} is losing history.'
          description: >-
            etcd-monitor {{ $labels.instance }} (job {{ $labels.job }}) dropped {{ if $value }}{{ $value | printf "%.0f" }}
            {{ end }}rows of history in the last 15 minutes. Its database is accepting them too slowly or not at all.
          resolved: 'etcd-monitor {{ $labels.instance }} was losing history.'
          command: journalctl -u etcd-monitor | grep history | tail -3
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorStorageDropping.md
          dashboard_url: /d/etcd-monitor-cluster

      # 512 MiB last for a day or more, even with a hundred clusters.
      - alert: EtcdMonitorStorageNearlyFull
        # Fires when less than 512 MiB is free on the history's disk.
        expr: >-
          0 * etcd_monitor:exporter_audience and on (job, instance) last_over_time(etcd_monitor_storage_free_bytes[3m]) < 536870912
          or on (job, instance) min by (job, instance) (last_over_time(etcd_monitor_storage_free_bytes[3m])) < 536870912
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: storage_nearly_full, type: monitoring}
        annotations:
          summary: 'The history disk of etcd-monitor {{ $labels.instance }} is nearly full.'
          description: >-
            {{ if $value }}Only {{ $value | humanize1024 }}B{{ else }}Less than 512MiB{{ end }} is free
            where etcd-monitor {{ $labels.instance }} (job {{ $labels.job }}) keeps
            its history. Once the disk is full, no more history can be stored.
          resolved: 'The history disk of etcd-monitor {{ $labels.instance }} was nearly full.'
          command: df -h /var/lib/etcd-monitor
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorStorageNearlyFull.md
          dashboard_url: /d/etcd-monitor-cluster

      # A remediation policy whose conditions are met, and which nothing is blocking.
      # These series exist only if remediation is enabled.
      - alert: EtcdRemedyProposed
        # Fires when a policy proposes a remedy.
        expr: max by (cluster, policy) (etcd_monitor_remedy_proposed or last_over_time(etcd_monitor_remedy_proposed[1m])) == 1
        for: 5m
        keep_firing_for: 3m
        labels: {severity: info, origin: exporter, kind: remedy_proposed, type: monitoring}
        annotations:
          summary: 'The {{ $labels.policy }} remediation policy proposes a remedy for etcd cluster {{ $labels.cluster }}.'
          description: >-
            The conditions of the {{ $labels.policy }} policy are met for {{ $labels.cluster }}. The cluster's status page shows
            the steps and the command that runs them.
          resolved: 'The {{ $labels.policy }} remediation policy proposed a remedy for etcd cluster {{ $labels.cluster }}.'
          command: curl -fsSG http://localhost:8080/api/v1/events -d type=remedy_proposed -d format=csv -d 'cluster={{ $labels.cluster | urlquery }}'
          run_on: the exporter's host, with https and a login if the exporter requires them
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdRemedyProposed.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # The policy tries again after a pause, but not for ever.
      - alert: EtcdRemedyFailed
        # Fires when a policy's last remedy has failed.
        expr: max by (cluster, policy) (etcd_monitor_remedy_failed) == 1
        keep_firing_for: 5m
        labels: {severity: warning, origin: exporter, kind: remedy_failed, type: monitoring}
        annotations:
          summary: 'The {{ $labels.policy }} remediation policy could not repair etcd cluster {{ $labels.cluster }}.'
          description: >-
            The last remedy that the {{ $labels.policy }} policy ran on {{ $labels.cluster }} failed. The cluster's status page
            shows why.
          resolved: 'The {{ $labels.policy }} remediation policy failed to repair etcd cluster {{ $labels.cluster }}.'
          command: curl -fsSG http://localhost:8080/api/v1/events -d type=remedy_failed -d format=csv -d 'cluster={{ $labels.cluster | urlquery }}'
          run_on: the exporter's host, with https and a login if the exporter requires them
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdRemedyFailed.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # The exporter has waited for 15 minutes already.
      - alert: EtcdLockLeftBehind
        # Fires when an operation has held the lock for 15 minutes.
        expr: max by (cluster) (etcd_monitor_operation_lock_left_behind) == 1
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: lock_left_behind, type: monitoring}
        annotations:
          summary: 'An operation has held the lock on etcd cluster {{ $labels.cluster }} for more than 15 minutes.'
          description: >-
            No other operation or remedy can start on {{ $labels.cluster }}. The cluster's status page shows who holds the
            lock, and the command that releases it if that process has crashed.
          resolved: 'An operation held the lock on etcd cluster {{ $labels.cluster }} for too long.'
          command: etcd-monitor ctl unlock --dry-run --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLockLeftBehind.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # An alert whose input metrics are missing stays silent, as if all were well.
  - name: etcd-monitor-input
    rules:
      # Metric filters drop whole families, so one metric represents each collector that always
      # exports some. A disabled collector has no success metric, and so is not checked. Clusters
      # that the exporter has only just begun to monitor, or cannot read, are excluded.
      - record: etcd_monitor:metrics_missing
        expr: |-
          group by (cluster, job, instance, missing) (
            label_replace(
              etcd_monitor_cluster_up
              unless on (cluster, job, instance) etcd_monitor_scrape_collector_success
            , "missing", "etcd_monitor_scrape_collector_success", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="quorum"} == 1
              unless on (cluster, job, instance) etcd_monitor_cluster_up
            , "missing", "etcd_monitor_cluster_up", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="leader"} == 1
              unless on (cluster, job, instance) etcd_monitor_cluster_leader_changes_total
            , "missing", "etcd_monitor_cluster_leader_changes_total", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="members"} == 1
              unless on (cluster, job, instance) etcd_monitor_member_up
            , "missing", "etcd_monitor_member_up", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="alarms"} == 1
              unless on (cluster, job, instance) etcd_monitor_member_alarm_active
            , "missing", "etcd_monitor_member_alarm_active", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="database"} == 1
              unless on (cluster, job, instance) etcd_monitor_member_db_size_bytes
            , "missing", "etcd_monitor_member_db_size_bytes", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="raft"} == 1
              unless on (cluster, job, instance) etcd_monitor_member_revision
            , "missing", "etcd_monitor_member_revision", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="probes"} == 1
              unless on (cluster, job, instance) (
                etcd_monitor_probe_duration_seconds_bucket{le="+Inf"}
                or etcd_monitor_probe_duration_seconds
                or etcd_monitor_probe_errors_total > 0 unless on (cluster, job, instance) etcd_monitor_probes_answered_total
              )
            , "missing", "etcd_monitor_probe_duration_seconds_bucket", "", "")
            or label_replace(
              etcd_monitor_scrape_collector_success{collector="digest"} == 1
              unless on (cluster, job, instance) (
                etcd_monitor_member_wal_fsync_duration_seconds_bucket{le="+Inf"}
                or etcd_monitor_member_wal_fsync_duration_seconds
                or etcd_monitor_cluster_blind_spot{subject="member_metrics"}
              )
            , "missing", "etcd_monitor_member_wal_fsync_duration_seconds_bucket", "", "")
          )
          and on (cluster, job, instance) (etcd_monitor_cluster_up offset 5m or etcd_monitor_scrape_duration_seconds offset 5m)
          unless on (cluster, job, instance) (
            etcd_monitor_cluster_up == 0 or etcd_monitor_cluster_has_quorum == 0 or etcd_monitor_cluster_quorum_unknown == 1
            or max by (cluster, job, instance) (etcd_monitor_member_up) == 0
            or etcd_monitor_cluster_blind_spot{subject=~"members|status|read"}
          )
          or group by (cluster, job, instance, missing) (
            # Pages need the limits, so these are missed even if their collector is disabled.
            label_replace(
              etcd_monitor_cluster_up unless on (cluster, job, instance) etcd_monitor_threshold{name="max_latency_seconds"}
            , "missing", "etcd_monitor_threshold", "", "")
            # An exporter or a filter that is older than the rules lacks these. They are missed in an outage too.
            or label_replace(etcd_monitor_member_up unless etcd_monitor_member_down, "missing", "etcd_monitor_member_down", "", "")
            or label_replace(etcd_monitor_probes_answered_total unless etcd_monitor_probes_slow_total, "missing", "etcd_monitor_probes_slow_total", "", "")
            or label_replace(
              etcd_monitor_member_grpc_requests_total{method="Range",code="OK"}
              unless on (cluster, job, instance) (etcd_monitor_member_requests_total and etcd_monitor_member_request_errors_total)
            , "missing", "etcd_monitor_member_requests_total", "", "")
          )

      # The range bridges failed scrapes.
      - alert: EtcdMetricsMissing
        # Fires when Prometheus lacks a metric that alerts need.
        expr: >-
          group by (cluster, missing) (last_over_time(etcd_monitor:metrics_missing[5m]))
        for: 15m
        labels: {severity: warning, origin: exporter, kind: metrics_missing, type: monitoring}
        annotations:
          summary: 'Some alerts for etcd cluster {{ $labels.cluster }} cannot fire, because metrics are missing.'
          description: >-
            Prometheus has no {{ $labels.missing }} for {{ $labels.cluster }}. A filter may be dropping it and related
            metrics, {{ if eq $labels.missing "etcd_monitor_threshold" }}or the thresholds collector is disabled{{ else }}or the exporter is older than the rules{{ end }}.
          resolved: 'The alerts for etcd cluster {{ $labels.cluster }} were missing the {{ $labels.missing }} metric.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMetricsMissing.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # With one scrape of /probe for each cluster, an exporter and its clusters are separate targets,
      # and no label connects them. These are the clusters' targets, until an hour after their removal.
      # The value is the time when they last responded.
      # Tested in internal/tests/ruletest/probe_targets_test.go.
      - record: etcd_monitor:probe_target
        expr: |-
          max by (cluster, job, instance) (
            (
              time() * group by (cluster, job, instance) (etcd_monitor_cluster_up)
              # Some exporter is scraped without its clusters.
              and on () (etcd_monitor_build_info unless on (job, instance) last_over_time(etcd_monitor_cluster_up[5m]))
            )
            or (etcd_monitor:probe_target and last_over_time(etcd_monitor:exporter_cluster[1h]))
          )
          unless on (job, instance) last_over_time(etcd_monitor_build_info[1h])

      # A target that has never been up can be recognised as an exporter only by its job: either
      # by the name, or by other /probe targets that have responded.
      # EtcdMonitorDown covers exporters and /probe targets that were up before, and the case that there is none at all.
      - alert: EtcdMonitorNeverUp
        # Fires when an exporter's target fails, and has never responded.
        expr: >-
          max by (job, instance) (
            up{job=~".*etcd-monitor([^a-z].*)?", job!~".*etcd-monitor-(operator|benchmark).*", via!="proxy"}
            or (up and on (job) etcd_monitor:probe_target)
          ) == 0
          and on () etcd_monitor_build_info
          unless on (job, instance) (ALERTS{alertname="EtcdMonitorDown"} or etcd_monitor:probe_target)
        for: 15m
        labels: {severity: warning, origin: exporter, kind: monitor_never_up, type: monitoring}
        annotations:
          summary: 'Prometheus has never reached the etcd-monitor target {{ $labels.instance }}.'
          description: >-
            Every scrape of {{ $labels.instance }} (job {{ $labels.job }}) is failing, with no record of an
            earlier success. Clusters that only this target reports could fail without an alert.
          resolved: 'Prometheus had never reached the etcd-monitor target {{ $labels.instance }}.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerTargetNeverUp.md
          dashboard_url: /d/etcd-monitor-cluster

      # A round includes a linearizable read, so a raised latency limit allows for longer rounds.
      - alert: EtcdMonitorScrapeSlow
        # Fires when each round in five minutes takes over a second, and over 1.5 times `max_latency_ms`.
        expr: >-
          max by (cluster) (min_over_time(etcd_monitor_scrape_duration_seconds[5m])) > 1
          unless max by (cluster) (min_over_time(etcd_monitor_scrape_duration_seconds[5m]))
          <= on (cluster) 1.5 * etcd_monitor:threshold{name="max_latency_seconds"}
        for: 15m
        labels: {severity: info, origin: exporter, kind: scrape_slow, type: monitoring}
        annotations:
          summary: 'Checking etcd cluster {{ $labels.cluster }} is taking {{ $value | printf "%.3g" | humanizeDuration }}.'
          description: >-
            Every recent round of checks on {{ $labels.cluster }} has taken
            {{ $value | printf "%.3g" | humanizeDuration }} or longer. A member that hangs delays each round until the
            timeout, which delays alerts by the same amount.
          resolved: 'The checks of etcd cluster {{ $labels.cluster }} were slow.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorScrapeSlow.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # A dead man's switch: it always fires. If it stops arriving, Prometheus,
      # Alertmanager or the connection between them is broken.
      - alert: EtcdMonitorWatchdog
        # Fires when Prometheus evaluates the rules.
        expr: vector(1)
        labels: {severity: none, origin: exporter, kind: watchdog, type: monitoring}
        annotations:
          summary: 'The etcd-monitor alerting pipeline is working.'
          description: >-
            This alert always fires. If it stops arriving, either Prometheus has stopped evaluating rules or Alertmanager
            has stopped delivering alerts.
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorWatchdog.md
          dashboard_url: /d/etcd-monitor-cluster

  # Findings that have no alert of their own, and the alert that mutes the consequences of a fault.
  - name: etcd-monitor-causes
    rules:
      # Findings that another alert already names as its cause.
      - record: etcd_monitor:finding_reported
        expr: >-
          group by (cluster, code, member) (
            (
              last_over_time(etcd_monitor_cluster_finding{code=~"certificate_.+|login_rejected|peer_port_closed|status_denied"}[3m])
              and on (cluster) (
                ALERTS{origin="exporter",kind=~"quorum_lost|cluster_unreachable|quorum_unknown|network_partition|member_unstarted|connections_failing",severity!="none"}
                or (ALERTS{alertname="EtcdMemberDown"} and on (cluster, member) etcd_monitor_member_unreachable{reason=~"tls.*"})
              )
            ) or (
              last_over_time(etcd_monitor_cluster_finding{code="member_unconfirmed"}[3m])
              and on (cluster) ALERTS{alertname="EtcdNoFaultTolerance"}
            )
          )

      # Findings that have no alert of their own. If another alert already reports the finding,
      # this one does not start, but it does continue if it is already firing.
      # `make generate` copies the codes from the catalogue of checks.
      - alert: EtcdFindingPersists
        # Fires when a check reports a warning that no other alert covers.
        expr: >-
          group by (cluster, code, member) (last_over_time(etcd_monitor_cluster_finding{
            severity="warning",
            code=~"backups_endangered|certificate_other_ca|certificate_wrong_name|certificate_wrong_usage|hash_denied|login_rejected|login_unanswered|member_unconfirmed|peer_port_closed|release_loses_data|status_denied|too_old_for_kubernetes"
          }[3m]))
          unless on (cluster, code, member) (
            etcd_monitor:finding_reported
            unless on (cluster, code, member) ALERTS{alertname="EtcdFindingPersists",alertstate="firing"}
          )
        for: 10m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: finding_persists, type: cluster_health}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} has a persistent {{ $labels.code }} finding.'
          description: >-
            {{ range printf "topk(1, etcd_monitor_cluster_cause{cluster=%q,kind='finding_persists',member=%q,subject=%q} or on () last_over_time(etcd_monitor_cluster_cause{cluster=%q,kind='finding_persists',member=%q,subject=%q}[2m]))"
            $labels.cluster $labels.member $labels.code $labels.cluster $labels.member $labels.code | query }}{{ .Labels.cause }} {{ end -}}
            {{ $labels.code }} persists{{ with $labels.member }} on {{ . }}{{ end }} in
            {{ $labels.cluster }}.
          resolved: 'etcd cluster {{ $labels.cluster }} had a persistent {{ $labels.code }} finding.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdFindingPersists.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

      # Never sent. Alertmanager mutes warnings by the `kind` label of their cause. This alert
      # copies the kind of the other alerts and extends it in time, because a consequence stays
      # in a five-minute range after its cause has ended, and may fire before a cause with a long
      # `for`. A pending cause counts only for its first twelve minutes. Otherwise one that never
      # fires could mute warnings for ever.
      - alert: EtcdFaultKnown
        # Fires when another alert is firing, or was in the last seven minutes.
        expr: >-
          group by (cluster, member, kind, alarm, fault_severity) (label_replace(
            last_over_time(ALERTS{alertname=~"Etcd.+",origin="exporter",severity!="none",type!="monitoring",alertstate="firing"}[7m])
            or ALERTS{origin="exporter",kind=~"wal_fsync_slow|peer_round_trip_slow|member_unstarted",severity="warning",alertstate="pending"}
            unless last_over_time(ALERTS{origin="exporter",kind=~"wal_fsync_slow|peer_round_trip_slow|member_unstarted",alertstate="pending"}[1h] offset 12m)
          , "fault_severity", "$1", "severity", "(.*)"))
        labels: {severity: none, origin: exporter, type: monitoring}
        annotations:
          summary: 'A fault in etcd cluster {{ $labels.cluster }} has its own alert ({{ $labels.kind }}).'
          description: That alert is firing, is pending or has just resolved. Alerts on its consequences are muted.
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdFaultKnown.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}

  # Alertmanager does not notice when a muted warning ends. If the warning fires again,
  # Alertmanager treats it as already sent. This group reports such warnings.
  - name: etcd-monitor-returns
    rules:
      # 1 while a warning is firing, then 0 for as long as Alertmanager may wait to send the resolution.
      - record: etcd_monitor:warning_firing
        expr: >-
          max by (cluster, alertname, name, origin, kind, type, member, job, instance, op, endpoint, file, subject, code, collector, missing, peer, reason) (label_replace(
            ALERTS{alertname=~"Etcd.+",origin="exporter",severity="warning",kind!="warning_returned",alertstate="firing"}
            or 0 * last_over_time(ALERTS{alertname=~"Etcd.+",origin="exporter",severity="warning",kind!="warning_returned",alertstate="firing"}[7m])
          , "name", "$1", "alertname", "(.*)"))

      # Generated from the inhibition rules by `make generate`.
      - record: etcd_monitor:warning_muted
        expr: |-
          group by (cluster, alertname, name, origin, kind, type, member, job, instance, op, endpoint, file, subject, code, collector, missing, peer, reason) (
            etcd_monitor:warning_firing
              and on (alertname, cluster, member, instance, pod, kind, op, endpoint, file, subject, storage) ALERTS{alertname=~"Etcd.+",severity="critical",origin=~"exporter|native|apiserver",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname="EtcdNewConnectionsFailing"}
              and on (cluster) ALERTS{alertname="EtcdNewConnectionsFailing",origin="exporter",severity="critical",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd.+",alertname!="EtcdMemberDown",kind!="warning_returned",type=~"cluster_health|network_partition|leader_election|high_latency|proposal_queue|errors|monitoring"}
              and on (cluster, origin, via) ALERTS{alertname=~"Etcd(Server)?(QuorumLost|ClusterUnreachable)",origin=~"exporter|native",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname="EtcdMemberDown"}
              and on (cluster) ALERTS{alertname="EtcdClusterUnreachable",origin="exporter",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|GRPCRequestsSlow|WritesSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|SlowApplies|SlowReadIndex|HeartbeatSendFailures|ProposalsPending|MonitorScrapeSlow)"}
              and on (cluster) ALERTS{alertname=~"Etcd.+",kind=~"quorum_lost|alarm_active|network_partition|wal_fsync_slow|peer_round_trip_slow",origin=~"exporter|native",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(WritesSlow)"}
              and on (cluster) ALERTS{alertname="EtcdServerGRPCRequestsSlow",method=~"Put|DeleteRange|Txn",origin="native",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(RevisionLag|ProposalsPending|ProposalsFailing|SlowApplies|SlowReadIndex|PeerRoundTripSlow|SnapshotSendFailing|HeartbeatSendFailures|ProbeLatencyHigh|BackendCommitSlow)"}
              and on (cluster, member, instance, pod) ALERTS{alertname=~"Etcd.+",kind=~"member_down|network_partition|defrag_running|wal_fsync_slow",origin=~"exporter|native",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(NoFaultTolerance|MemberMissing|MonitorScrapeSlow)"}
              and on (cluster) ALERTS{alertname=~"Etcd.+",kind=~"member_down|endpoint_down|member_unstarted|network_partition",origin="exporter",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(DatabaseNearQuota|DatabaseFragmented)"}
              and on (cluster) ALERTS{alertname=~"Etcd(Server)?(AlarmActive|DatabaseFillingUp)",alarm!="CORRUPT",origin=~"exporter|native",severity="critical",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname=~"Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|GRPCRequestsSlow|WritesSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|SlowApplies|SlowReadIndex|RevisionLag)"}
              and on (cluster) ALERTS{alertname=~"Etcd.+",kind=~"latency_slo_burn|grpc_error_budget_burn|split_brain|cluster_id_mismatch",origin=~"exporter|native",severity!="warning",fault_severity!="warning",alertstate="firing"}
            or etcd_monitor:warning_firing{alertname="EtcdClusterNoLongerObserved",instance!=""}
              and on (job, instance) ALERTS{alertname="EtcdMonitorDown",origin="exporter",alertstate="firing"}
          )

      # The last sample is 1 if the resolution may have been muted, and 0 if it was not.
      - record: etcd_monitor:warning_ended_muted
        expr: >-
          max by (cluster, alertname, name, origin, kind, type, member, job, instance, op, endpoint, file, subject, code, collector, missing, peer, reason) (
            (last_over_time(etcd_monitor:warning_muted[7m]) or etcd_monitor:warning_firing)
            and etcd_monitor:warning_firing == 0
          )

      # After twelve hours, Alertmanager repeats the warning itself. This alert lasts as long as the
      # warning, even if the warning is muted again. Like group_wait, `for` gives the alert about a
      # cause time to fire first.
      - alert: EtcdWarningReturned
        # Fires when a warning fires again after it ended while it was muted.
        expr: >-
          group by (cluster, name, member, instance, endpoint, file, subject) (
            etcd_monitor:warning_firing == 1 and last_over_time(etcd_monitor:warning_ended_muted[12h]) == 1
            unless etcd_monitor:warning_muted
            or etcd_monitor:warning_firing == 1
            and on (cluster, name, member, instance, endpoint, file, subject) ALERTS{alertname="EtcdWarningReturned",alertstate="firing"}
          )
        for: 1m
        labels: {severity: warning, origin: exporter, kind: warning_returned, type: monitoring}
        annotations:
          summary: '{{ $labels.name }} is firing again {{ if $labels.cluster }}in etcd cluster {{ $labels.cluster }}{{ else }}for {{ $labels.instance }}{{ end }}.'
          description: >-
            {{ $labels.name }} has returned{{ with or $labels.member $labels.endpoint $labels.file $labels.subject $labels.instance }}
            for {{ . }}{{ end }}{{ with $labels.cluster }} in {{ . }}{{ end }}.
            If it was muted when it last ended, Alertmanager may not send it this time.
          resolved: '{{ $labels.name }} was firing again {{ if $labels.cluster }}in etcd cluster {{ $labels.cluster }}{{ else }}for {{ $labels.instance }}{{ end }}.'
          command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'
          run_on: the exporter's host, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWarningReturned.md
          dashboard_url: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}
