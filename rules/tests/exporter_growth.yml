# Databases that fill up. 1e300 stands for no quota, because promtool cannot repeat
# +Inf.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 5m

tests:
  # 4 of 8 GiB are in use. 20 MiB more every five minutes are 5.6 GiB in a day. Half
  # of that would fit.
  - name: growth that fills the quota within a day
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="fills",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '8589934592x200'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="fills",member="m1",instance="a:8080",job="etcd-monitor"}', values: '4294967296+20971520x100'}
      # The exporter's pod was replaced halfway. The history continues.
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="replaced",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '8589934592x17 stale'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="replaced",member="m1",instance="a:8080",job="etcd-monitor"}', values: '4294967296+20971520x17 stale'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="replaced",member="m1",source="status",instance="b:8080",job="etcd-monitor"}', values: '_x17 8589934592x100'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="replaced",member="m1",instance="b:8080",job="etcd-monitor"}', values: '_x17 4672454656+20971520x100'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="slower",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '8589934592x200'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="slower",member="m1",instance="a:8080",job="etcd-monitor"}', values: '4294967296+10485760x60'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="no quota",member="m1",source="metrics",instance="a:8080",job="etcd-monitor"}', values: '1e300x200'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="no quota",member="m1",instance="a:8080",job="etcd-monitor"}', values: '4294967296+20971520x100'}
      # A burst of 480 MB with a quota of 8 GiB, and fast growth with a fifth of the
      # quota in use.
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="burst",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '8589934592x200'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="burst",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000000 200000000 400000000 480000000x100'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="small yet",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '8589934592x200'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="small yet",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000000+31457280x70'}
    promql_expr_test:
      - {eval_time: 3h20m, expr: 'ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"}', exp_samples: []}
      - eval_time: 3h30m
        expr: ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",cluster="fills",member="m1",severity="warning",origin="exporter",kind="database_filling_up",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",cluster="replaced",member="m1",severity="warning",origin="exporter",kind="database_filling_up",type="disk_usage"}'}
      - {eval_time: 6h, expr: 'count by (cluster) (count_over_time(ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"}[6h]))', exp_samples: [{value: 1, labels: '{cluster="fills"}'}, {value: 1, labels: '{cluster="replaced"}'}]}

  - name: a compaction does not end the warning if each hourly batch leaves more data behind
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '600x11 630x11 660x11 690x11 720x11 750x11'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '600x1 500x9 630x1 530x9 660x1 560x9 690x1 590x9 720x1 620x9 750x1 650x9'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x71'}
    promql_expr_test:
      - eval_time: 350m
        expr: group(last_over_time(ALERTS{alertname="EtcdDatabaseFillingUp",severity="warning"}[2h])) unless on () last_over_time((etcd_monitor:db_growth_paused and etcd_monitor:db_growth_compacted)[2h:5m])
        exp_samples: [{value: 1, labels: '{}'}]
