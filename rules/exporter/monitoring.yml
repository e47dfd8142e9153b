groups:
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
          runbook_url: ${runbook_url}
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
          runbook_url: ${runbook_url}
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
          runbook_url: ${runbook_url}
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
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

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
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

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
          runbook_url: ${runbook_url}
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
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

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
            ${cause}
            etcd-monitor cannot confirm a quorum in {{ $labels.cluster }}: {{ $labels.reason }}. If the
            cluster loses its quorum, EtcdQuorumLost will not fire.
          resolved: 'It was unknown whether etcd cluster {{ $labels.cluster }} had a quorum.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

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
            ${cause}
            Writes to {{ $labels.cluster }} may be failing without triggering EtcdQuorumLost.
          resolved: 'It was unknown whether etcd cluster {{ $labels.cluster }} had a quorum.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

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
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
