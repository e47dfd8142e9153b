# An exporter that is down or stuck, and the dead man's switch, with all rules loaded.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  # 14 days are 1209600 s, 2 days are 172800 s. Time starts at 0, so the
  # certificates below cross a limit after ten minutes.
  - name: an exporter that is down pages once, for all its clusters
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="monitoring"}', values: '1x9 0x40'}
      - {series: 'up{instance="m1:2379",job="etcd"}', values: '0x50'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="monitoring",version="1.0.0",revision="x",branch="main",goversion="go1.26",goos="linux",goarch="amd64",tags="none"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m1",instance="a:8080",job="monitoring"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m1",instance="a:8080",job="monitoring"}', values: '0x9 stale'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m2",instance="a:8080",job="monitoring"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m2",instance="a:8080",job="monitoring"}', values: '0x9 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="monitoring"}', values: '1x9 stale'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertstate="firing",severity!="none"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorDown",alertstate="firing",instance="a:8080",job="monitoring",severity="critical",origin="exporter",kind="monitor_down",type="monitoring"}'}
      - {eval_time: 50m, expr: 'count(count_over_time(ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"}[50m]))', exp_samples: [{value: 1}]}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="none"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorDown",alertstate="firing",cluster="prod",instance="a:8080",job="monitoring",severity="none",origin="exporter",kind="monitor_down",type="monitoring"}'}
    alert_rule_test:
      - alertname: EtcdMonitorDown
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: 'a:8080', job: monitoring, severity: none, origin: exporter, kind: monitor_down, type: monitoring}
            exp_annotations:
              summary: An etcd-monitor instance for etcd cluster prod is not responding.
              description: >-
                Prometheus cannot scrape an etcd-monitor instance that monitors prod. Alerts about members that are scraped
                through it are muted.
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
              dashboard_url: /d/etcd-monitor-cluster
          - exp_labels: {instance: 'a:8080', job: monitoring, severity: critical, origin: exporter, kind: monitor_down, type: monitoring}
            exp_annotations:
              summary: etcd-monitor a:8080 is down, so no exporter is monitoring etcd cluster prod.
              description: >-
                Prometheus cannot scrape etcd-monitor at a:8080. Clusters that only this exporter monitors could fail without an
                alert. Without an exporter: prod.
              resolved: etcd-monitor a:8080 was down, so no exporter was monitoring etcd cluster prod.
              command: journalctl -u etcd-monitor | tail -20
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
              dashboard_url: /d/etcd-monitor-cluster

  - name: what was wrong before the exporter went down is not reported as resolved until it is back
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x19 0x99 1x60'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor",version="1.0.0"}', values: '1x19 stale _x98 1x60'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x19 stale _x98 1x60'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_db_size_bytes",instance="a:8080",job="etcd-monitor"}', values: '8589934592x19 stale _x98 8589934592x60'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.1x19 stale _x98 0.1x60'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '0.8x19 stale _x98 0.8x60'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x19 stale _x98 0.95x60'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x19 stale _x98 1x60'}
      - {series: 'etcd_monitor_cluster_hash_mismatch{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x19 stale _x98 0x60'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m1",alarm="NOSPACE",instance="a:8080",job="etcd-monitor"}', values: '0x9 1x9 stale _x98 0x60'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m2",alarm="NOSPACE",instance="a:8080",job="etcd-monitor"}', values: '0x19 stale _x98 0x60'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '99x19 stale _x98 10x60'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100x19 stale _x98 100x60'}
      - {series: 'etcd_monitor_cluster_up{cluster="gone",instance="a:8080",job="etcd-monitor"}', values: '0x19 stale'}
      # The other cluster has a second exporter, which sees that the fault is over.
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '1x200'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor",version="1.0.0"}', values: '1x200'}
      - {series: 'etcd_monitor_cluster_up{cluster="other",instance="a:8080",job="etcd-monitor"}', values: '1x19 stale _x98 1x60'}
      - {series: 'etcd_monitor_cluster_identity{cluster="other",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x19 stale _x98 1x60'}
      - {series: 'etcd_monitor_cluster_up{cluster="other",instance="b:8080",job="etcd-monitor"}', values: '1x200'}
      - {series: 'etcd_monitor_cluster_identity{cluster="other",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x200'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="other",instance="a:8080",job="etcd-monitor"}', values: '0x19 stale _x98 1x60'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="other",instance="b:8080",job="etcd-monitor"}', values: '0x19 1x180'}
    promql_expr_test:
      - eval_time: 19m
        expr: count by (alertname, cluster, member, alarm) (ALERTS{alertstate="firing",severity="critical",alertname!="EtcdMonitorDown"})
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdQuorumLost",cluster="prod"}'}
          - {value: 1, labels: '{alertname="EtcdQuorumLost",cluster="other"}'}
          - {value: 1, labels: '{alertname="EtcdClusterUnreachable",cluster="gone"}'}
          - {value: 1, labels: '{alertname="EtcdDataInconsistent",cluster="prod"}'}
          - {value: 1, labels: '{alertname="EtcdAlarmActive",cluster="prod",member="m1",alarm="NOSPACE"}'}
          - {value: 1, labels: '{alertname="EtcdDatabaseNearQuota",cluster="prod",member="m1"}'}
      - eval_time: 115m
        expr: count by (alertname, cluster, member, alarm) (count_over_time(ALERTS{alertstate="firing",severity="critical",alertname!="EtcdMonitorDown"}[80m]) == 80)
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdQuorumLost",cluster="prod"}'}
          - {value: 1, labels: '{alertname="EtcdClusterUnreachable",cluster="gone"}'}
          - {value: 1, labels: '{alertname="EtcdDataInconsistent",cluster="prod"}'}
          - {value: 1, labels: '{alertname="EtcdAlarmActive",cluster="prod",member="m1",alarm="NOSPACE"}'}
          - {value: 1, labels: '{alertname="EtcdDatabaseNearQuota",cluster="prod",member="m1"}'}
      - {eval_time: 155m, expr: 'ALERTS{alertstate="firing",severity="critical"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdDatabaseNearQuota
        eval_time: 100m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m1, severity: critical, origin: exporter, kind: database_near_quota, type: disk_usage}
            exp_annotations:
              summary: The database on m1 in etcd cluster prod has almost reached its quota.
              description: >-
                m1 in prod cannot be measured right now. The alert keeps firing until recovery is confirmed.
              resolved: The database on member m1 of etcd cluster prod had almost reached its quota.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: a stuck exporter pages, unless another one sees the quorum
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x4 stale _x19 1x15'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x4 stale _x19 1x15'}
      - {series: 'etcd_monitor_cluster_quorum_unknown{cluster="prod",reason="stuck",instance="a:8080",job="etcd-monitor"}', values: '_x5 1x19 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="shared",instance="a:8080",job="etcd-monitor"}', values: '1x4 stale _x19 1x15'}
      - {series: 'etcd_monitor_cluster_identity{cluster="shared",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="shared",instance="a:8080",job="etcd-monitor"}', values: '1x4 stale _x19 1x15'}
      - {series: 'etcd_monitor_cluster_quorum_unknown{cluster="shared",reason="stuck",instance="a:8080",job="etcd-monitor"}', values: '_x5 1x19 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="shared",instance="b:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_identity{cluster="shared",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="shared",instance="b:8080",job="etcd-monitor"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing",cluster="prod",severity="critical",origin="exporter",kind="quorum_unknown",type="monitoring"}'}
      # The cluster is not taken for a removed one, which would end its native pages.
      - {eval_time: 12m, expr: 'etcd_monitor:cluster_removed or ALERTS{alertname="EtcdClusterNoLongerObserved"}', exp_samples: []}
      - {eval_time: 24m, expr: 'count(ALERTS{alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
      - {eval_time: 29m, expr: 'ALERTS{alertstate="firing",severity="critical"}', exp_samples: []}

  - name: the dead man's switch always fires, even without any series
    interval: 1m
    input_series: []
    promql_expr_test:
      - eval_time: 0m
        expr: ALERTS
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorWatchdog",alertstate="firing",severity="none",origin="exporter",kind="watchdog",type="monitoring"}'}
          # Prometheus may just have started, so this alert is pending until it
          # finds an exporter.
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorDown",alertstate="pending",severity="critical",origin="exporter",kind="monitor_down",type="monitoring"}'}
