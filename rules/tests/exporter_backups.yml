# Backups: their age, whether there are any, and whether they were tested. Time
# starts at 0, so a backup with the timestamp 0 is as old as the test.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 5m

tests:
  - name: the newest backup that any exporter sees is too old after 26 hours and ten minutes
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x400'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="snapshot_max_age_seconds",instance="a:8080",job="etcd-monitor"}', values: '93600x400'}
      - {series: 'etcd_monitor_snapshots{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x400'}
      - {series: 'etcd_monitor_snapshots_readable{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x400'}
      - {series: 'etcd_monitor_snapshot_last_success_timestamp_seconds{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x400'}
      - {series: 'etcd_monitor_cluster_up{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '1x400'}
      - {series: 'etcd_monitor_threshold{cluster="two",name="snapshot_max_age_seconds",instance="a:8080",job="etcd-monitor"}', values: '93600x400'}
      - {series: 'etcd_monitor_snapshot_last_success_timestamp_seconds{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '0x400'}
      - {series: 'etcd_monitor_snapshot_last_success_timestamp_seconds{cluster="two",instance="b:8080",job="etcd-monitor"}', values: '0x200 50000x200'}
      - {series: 'etcd_monitor_cluster_up{cluster="patient",instance="a:8080",job="etcd-monitor"}', values: '1x400'}
      - {series: 'etcd_monitor_threshold{cluster="patient",name="snapshot_max_age_seconds",instance="a:8080",job="etcd-monitor"}', values: '604800x400'}
      - {series: 'etcd_monitor_snapshot_last_success_timestamp_seconds{cluster="patient",instance="a:8080",job="etcd-monitor"}', values: '0x400'}
      - {series: 'etcd_monitor_cluster_up{cluster="no backups configured",instance="a:8080",job="etcd-monitor"}', values: '1x400'}
    promql_expr_test:
      - {eval_time: 26h, expr: 'ALERTS{alertname="EtcdSnapshotTooOld"}', exp_samples: []}
      - {eval_time: 26h10m, expr: 'ALERTS{alertname="EtcdSnapshotTooOld",alertstate="firing"}', exp_samples: []}
      - eval_time: 26h15m
        expr: ALERTS{alertname=~"EtcdSnapshot.*",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdSnapshotTooOld",alertstate="firing",cluster="prod",severity="warning",origin="exporter",kind="snapshot_too_old",type="backup"}'}
    alert_rule_test:
      - alertname: EtcdSnapshotTooOld
        eval_time: 26h15m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: warning, origin: exporter, kind: snapshot_too_old, type: backup}
            exp_annotations:
              summary: The last backup of etcd cluster prod is 1d 2h old.
              description: The backups of prod have stopped or are failing. A restore would lose all later changes.
              resolved: The last backup of etcd cluster prod was too old.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSnapshotTooOld.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: no backup for an hour while the limit is unknown, or a location that cannot be read
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_snapshots{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x20 1x20'}
      - {series: 'etcd_monitor_snapshots_readable{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_snapshots_readable{cluster="locked",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
      - {series: 'etcd_monitor_snapshots{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
      - {series: 'etcd_monitor_snapshots{cluster="two",instance="b:8080",job="etcd-monitor"}', values: '3x40'}
      - {series: 'etcd_monitor_snapshots_readable{cluster="two",instance="c:8080",job="etcd-monitor"}', values: '0x40'}
    promql_expr_test:
      - {eval_time: 55m, expr: 'ALERTS{alertname="EtcdSnapshotNeverTaken",alertstate="firing"}', exp_samples: []}
      - eval_time: 1h
        expr: ALERTS{alertname="EtcdSnapshotNeverTaken",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdSnapshotNeverTaken",alertstate="firing",cluster="prod",severity="warning",origin="exporter",kind="snapshot_never_taken",type="backup"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdSnapshotNeverTaken",alertstate="firing",cluster="locked",severity="warning",origin="exporter",kind="snapshot_never_taken",type="backup"}'}
      - {eval_time: 2h, expr: 'count by (cluster) (ALERTS{alertname="EtcdSnapshotNeverTaken"})', exp_samples: [{value: 1, labels: '{cluster="locked"}'}]}

  - name: the first backup may take as long as a backup may be old
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="daily",instance="a:8080",job="etcd-monitor"}', values: '1x320'}
      - {series: 'etcd_monitor_threshold{cluster="daily",name="snapshot_max_age_seconds",instance="a:8080",job="etcd-monitor"}', values: '93600x320'}
      - {series: 'etcd_monitor_snapshots{cluster="daily",instance="a:8080",job="etcd-monitor"}', values: '0x300 1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="never",instance="a:8080",job="etcd-monitor"}', values: '1x320'}
      - {series: 'etcd_monitor_threshold{cluster="never",name="snapshot_max_age_seconds",instance="a:8080",job="etcd-monitor"}', values: '93600x320'}
      - {series: 'etcd_monitor_snapshots{cluster="never",instance="a:8080",job="etcd-monitor"}', values: '0x320'}
      - {series: 'etcd_monitor_cluster_up{cluster="deleted",instance="a:8080",job="etcd-monitor"}', values: '1x320'}
      - {series: 'etcd_monitor_threshold{cluster="deleted",name="snapshot_max_age_seconds",instance="a:8080",job="etcd-monitor"}', values: '93600x320'}
      - {series: 'etcd_monitor_snapshots{cluster="deleted",instance="a:8080",job="etcd-monitor"}', values: '2 0x320'}
      - {series: 'etcd_monitor_cluster_up{cluster="locked",instance="a:8080",job="etcd-monitor"}', values: '1x320'}
      - {series: 'etcd_monitor_threshold{cluster="locked",name="snapshot_max_age_seconds",instance="a:8080",job="etcd-monitor"}', values: '93600x320'}
      - {series: 'etcd_monitor_snapshots_readable{cluster="locked",instance="a:8080",job="etcd-monitor"}', values: '0x320'}
      - {series: 'etcd_monitor_threshold{cluster="hourly",name="snapshot_max_age_seconds",instance="a:8080",job="etcd-monitor"}', values: '7200x320'}
      - {series: 'etcd_monitor_snapshots{cluster="hourly",instance="a:8080",job="etcd-monitor"}', values: '0x320'}
    promql_expr_test:
      - eval_time: 1h55m
        expr: count by (cluster) (ALERTS{alertname="EtcdSnapshotNeverTaken",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="deleted"}'}
          - {value: 1, labels: '{cluster="locked"}'}
      - eval_time: 2h
        expr: count by (cluster) (ALERTS{alertname="EtcdSnapshotNeverTaken",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="deleted"}'}
          - {value: 1, labels: '{cluster="locked"}'}
          - {value: 1, labels: '{cluster="hourly"}'}
      - eval_time: 25h55m
        expr: count by (cluster) (ALERTS{alertname="EtcdSnapshotNeverTaken",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="deleted"}'}
          - {value: 1, labels: '{cluster="locked"}'}
          - {value: 1, labels: '{cluster="hourly"}'}
      - eval_time: 26h
        expr: count by (cluster) (ALERTS{alertname="EtcdSnapshotNeverTaken",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="deleted"}'}
          - {value: 1, labels: '{cluster="locked"}'}
          - {value: 1, labels: '{cluster="hourly"}'}
          - {value: 1, labels: '{cluster="never"}'}

  - name: backups without a test restore
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_snapshots{cluster="never",instance="a:8080",job="etcd-monitor"}', values: '5x40'}
      - {series: 'etcd_monitor_snapshots_proven{cluster="never",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
      - {series: 'etcd_monitor_snapshots{cluster="proven",instance="a:8080",job="etcd-monitor"}', values: '5x40'}
      - {series: 'etcd_monitor_snapshots_proven{cluster="proven",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_snapshots{cluster="empty",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
      - {series: 'etcd_monitor_snapshots_proven{cluster="empty",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
      - {series: 'etcd_monitor_snapshots{cluster="no proof wanted",instance="a:8080",job="etcd-monitor"}', values: '5x40'}
    promql_expr_test:
      - {eval_time: 55m, expr: 'ALERTS{alertname="EtcdSnapshotUnproven",alertstate="firing"}', exp_samples: []}
      - eval_time: 1h
        expr: ALERTS{alertname="EtcdSnapshotUnproven"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdSnapshotUnproven",alertstate="firing",cluster="never",severity="warning",origin="exporter",kind="snapshot_unproven",type="backup"}'}

  - name: records that cannot be read
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_snapshots_unread{cluster="all",reason="record",instance="a:8080",job="etcd-monitor"}', values: '5x40'}
      - {series: 'etcd_monitor_snapshots_unread{cluster="some",reason="record",instance="a:8080",job="etcd-monitor"}', values: '2x40'}
      - {series: 'etcd_monitor_snapshots_proven{cluster="some",instance="a:8080",job="etcd-monitor"}', values: '3x40'}
      - {series: 'etcd_monitor_snapshots_unread{cluster="no proof wanted",reason="sealed",instance="a:8080",job="etcd-monitor"}', values: '5x40'}
    promql_expr_test:
      - eval_time: 1h
        expr: ALERTS{alertname="EtcdSnapshotUnproven"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdSnapshotUnproven",alertstate="firing",cluster="all",severity="warning",origin="exporter",kind="snapshot_unproven",type="backup"}'}

  # With a limit of one hour, the last test restore may be seven hours old.
  - name: old backups were tested, new ones were not
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_threshold{cluster="lately",name="snapshot_max_age_seconds",instance="a:8080",job="etcd-monitor"}', values: '3600x140'}
      - {series: 'etcd_monitor_snapshots_proven{cluster="lately",instance="a:8080",job="etcd-monitor"}', values: '1x140'}
      - {series: 'etcd_monitor_snapshot_last_proven_timestamp_seconds{cluster="lately",instance="a:8080",job="etcd-monitor"}', values: '0x140'}
      - {series: 'etcd_monitor_snapshot_last_success_timestamp_seconds{cluster="lately",instance="a:8080",job="etcd-monitor"}', values: '0+300x140'}
      - {series: 'etcd_monitor_threshold{cluster="all old",name="snapshot_max_age_seconds",instance="a:8080",job="etcd-monitor"}', values: '3600x140'}
      - {series: 'etcd_monitor_snapshots_proven{cluster="all old",instance="a:8080",job="etcd-monitor"}', values: '1x140'}
      - {series: 'etcd_monitor_snapshot_last_proven_timestamp_seconds{cluster="all old",instance="a:8080",job="etcd-monitor"}', values: '0x140'}
      - {series: 'etcd_monitor_snapshot_last_success_timestamp_seconds{cluster="all old",instance="a:8080",job="etcd-monitor"}', values: '0x140'}
    promql_expr_test:
      - {eval_time: 7h, expr: 'ALERTS{alertname="EtcdSnapshotUnproven"}', exp_samples: []}
      - {eval_time: 8h, expr: 'ALERTS{alertname="EtcdSnapshotUnproven",alertstate="firing"}', exp_samples: []}
      - {eval_time: 8h5m, expr: 'count by (cluster) (ALERTS{alertname="EtcdSnapshotUnproven",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="lately"}'}]}
