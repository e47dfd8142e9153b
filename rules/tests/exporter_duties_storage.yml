# History in a database.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a database that rejects writes, a flapping one, and a restart
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_storage_up{instance="a:8080",job="monitoring"}', values: '1x4 0x20 1x20'}
      - {series: 'etcd_monitor_storage_up{instance="b:8080",job="monitoring"}', values: '1x4 0x8 1x30'}
      - {series: 'etcd_monitor_storage_up{instance="c:8080",job="monitoring"}', values: '1x44'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="EtcdMonitorStorageFailing",alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdMonitorStorageFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorStorageFailing",alertstate="firing",instance="a:8080",job="monitoring",severity="warning",origin="exporter",kind="storage_failing",type="monitoring"}'}
      - {eval_time: 28m, expr: 'count(ALERTS{alertname="EtcdMonitorStorageFailing",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 29m, expr: 'ALERTS{alertname="EtcdMonitorStorageFailing",alertstate="firing"}', exp_samples: []}
      - {eval_time: 44m, expr: 'count(count_over_time(ALERTS{alertname="EtcdMonitorStorageFailing",alertstate="firing"}[44m]))', exp_samples: [{value: 1}]}
    alert_rule_test:
      - alertname: EtcdMonitorStorageFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: 'a:8080', job: monitoring, severity: warning, origin: exporter, kind: storage_failing, type: monitoring}
            exp_annotations:
              summary: etcd-monitor a:8080 cannot write history to its database.
              description: >-
                Every recent attempt by etcd-monitor a:8080 (job monitoring) to write to its database has failed.
                History is buffered in memory. Once the buffer is full, the oldest rows are lost.
              resolved: etcd-monitor a:8080 was unable to write history to its database.
              command: journalctl -u etcd-monitor | grep 'history cannot be written' | tail -3
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorStorageFailing.md
              dashboard_url: /d/etcd-monitor-cluster

  - name: dropped rows of two kinds
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_storage_dropped_rows_total{kind="point",instance="a:8080",job="monitoring"}', values: '0x20 15x40'}
      - {series: 'etcd_monitor_storage_dropped_rows_total{kind="event",instance="a:8080",job="monitoring"}', values: '0x20 15x40'}
      - {series: 'etcd_monitor_storage_dropped_rows_total{kind="point",instance="b:8080",job="monitoring"}', values: '7x60'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'ALERTS{alertname="EtcdMonitorStorageDropping"}', exp_samples: []}
      - eval_time: 21m
        expr: ALERTS{alertname="EtcdMonitorStorageDropping",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorStorageDropping",alertstate="firing",instance="a:8080",job="monitoring",severity="warning",origin="exporter",kind="storage_dropping",type="monitoring"}'}
      - {eval_time: 34m, expr: 'count(ALERTS{alertname="EtcdMonitorStorageDropping",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 37m, expr: 'ALERTS{alertname="EtcdMonitorStorageDropping"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdMonitorStorageDropping
        eval_time: 30m
        exp_alerts:
          - exp_labels: {instance: 'a:8080', job: monitoring, severity: warning, origin: exporter, kind: storage_dropping, type: monitoring}
            exp_annotations:
              summary: etcd-monitor a:8080 is losing history.
              description: >-
                etcd-monitor a:8080 (job monitoring) dropped 30 rows of history in the last 15 minutes. Its database is accepting
                them too slowly or not at all.
              resolved: etcd-monitor a:8080 was losing history.
              command: journalctl -u etcd-monitor | grep history | tail -3
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorStorageDropping.md
              dashboard_url: /d/etcd-monitor-cluster

  - name: a disk that fills up, and one with just enough space
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_storage_free_bytes{instance="a:8080",job="monitoring"}', values: '536870912x4 402653184x20 1073741824x20'}
      - {series: 'etcd_monitor_storage_free_bytes{instance="b:8080",job="monitoring"}', values: '536870912x44'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="EtcdMonitorStorageNearlyFull",alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdMonitorStorageNearlyFull",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorStorageNearlyFull",alertstate="firing",instance="a:8080",job="monitoring",severity="warning",origin="exporter",kind="storage_nearly_full",type="monitoring"}'}
      - {eval_time: 28m, expr: 'count(ALERTS{alertname="EtcdMonitorStorageNearlyFull",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 29m, expr: 'ALERTS{alertname="EtcdMonitorStorageNearlyFull"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdMonitorStorageNearlyFull
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: 'a:8080', job: monitoring, severity: warning, origin: exporter, kind: storage_nearly_full, type: monitoring}
            exp_annotations:
              summary: The history disk of etcd-monitor a:8080 is nearly full.
              description: >-
                Only 384MiB is free where etcd-monitor a:8080 (job monitoring) keeps its history. Once the disk is full,
                no more history can be stored.
              resolved: The history disk of etcd-monitor a:8080 was nearly full.
              command: df -h /var/lib/etcd-monitor
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorStorageNearlyFull.md
              dashboard_url: /d/etcd-monitor-cluster
