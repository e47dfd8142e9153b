# Free space in the database file.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: more than half of the file, and more than 200 MiB, for half an hour
    interval: 1m
    input_series:
      # A large file with 90 MB in use.
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '8000000000x60'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '8000000000x1 90000000x10 stale _x1 90000000x40'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="small",instance="a:8080",job="etcd-monitor"}', values: '209715200x60'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="small",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="half",instance="a:8080",job="etcd-monitor"}', values: '8000000000x60'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="half",instance="a:8080",job="etcd-monitor"}', values: '4000000000x60'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="defragmented in time",instance="a:8080",job="etcd-monitor"}', values: '8000000000x27 3000000000x40'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="defragmented in time",instance="a:8080",job="etcd-monitor"}', values: '3000000000x60'}
    promql_expr_test:
      - {eval_time: 31m, expr: 'ALERTS{alertname="EtcdDatabaseFragmented",alertstate="firing"}', exp_samples: []}
      - eval_time: 32m
        expr: ALERTS{alertname="EtcdDatabaseFragmented",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDatabaseFragmented",alertstate="firing",cluster="prod",member="m1",severity="info",origin="exporter",kind="database_fragmented",type="disk_usage"}'}
      - {eval_time: 60m, expr: 'count by (member) (count_over_time(ALERTS{alertname="EtcdDatabaseFragmented",alertstate="firing"}[1h]))', exp_samples: [{value: 1, labels: '{member="m1"}'}]}
    alert_rule_test:
      - alertname: EtcdDatabaseFragmented
        eval_time: 32m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m1, severity: info, origin: exporter, kind: database_fragmented, type: disk_usage}
            exp_annotations:
              summary: More than half of the database on m1 in etcd cluster prod is free space.
              description: Defragmenting m1 in prod would free 7.367GiB, which counts towards the quota until then.
              resolved: Much of the database on member m1 of etcd cluster prod was free space.
              command: etcd-monitor ctl defrag --dry-run --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFragmented.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: a defragmentation that has been due for 50 hours, unless the file has shrunk
    interval: 2m
    input_series:
      - {series: 'etcd_monitor_member_defrag_due{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x700 stale _x5 1x804 0x10'}
      - {series: 'etcd_monitor_member_defrag_due{cluster="prod",member="not due",instance="a:8080",job="etcd-monitor"}', values: '0x1520'}
      - {series: 'etcd_monitor_member_defrag_due{cluster="prod",member="busy",instance="a:8080",job="etcd-monitor"}', values: '1x1520'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="busy",instance="a:8080",job="etcd-monitor"}', values: '900000000x720 800000000x800'}
    promql_expr_test:
      - {eval_time: 49h59m, expr: 'ALERTS{alertname="EtcdDefragOverdue",alertstate="firing"}', exp_samples: []}
      - eval_time: 50h
        expr: ALERTS{alertname="EtcdDefragOverdue",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDefragOverdue",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="defrag_overdue",type="disk_usage"}'}
      - {eval_time: 50h30m, expr: 'ALERTS{alertname="EtcdDefragOverdue",alertstate="firing"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdDefragOverdue
        eval_time: 50h
        exp_alerts:
          - exp_labels: {cluster: prod, member: m1, severity: warning, origin: exporter, kind: defrag_overdue, type: disk_usage}
            exp_annotations:
              summary: The scheduled defragmentation of m1 in etcd cluster prod is overdue.
              description: m1 in prod still needs a defragmentation. The job is failing, is not running, or never starts within the allowed hours.
              resolved: The scheduled defragmentation of m1 in etcd cluster prod was overdue.
              command: etcd-monitor ctl defrag --dry-run --hours= --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDefragOverdue.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod
