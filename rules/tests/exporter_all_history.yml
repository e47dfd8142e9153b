# Alerts that require enough history. There is a sample every two minutes. '0+5x3'
# is 0 5 10 15, and _ for a missing sample.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 5m

tests:
  # The rules look back half an hour, or three hours. A sample from five minutes
  # before that time is enough, one from ten minutes before is not.
  - name: a gap at the time that the rules look back to
    interval: 2m
    input_series:
      - {series: 'etcd_monitor_member_requests_total{cluster="five before half an hour",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x87 _x5 1116000+12000x12'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="five before half an hour",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+3000x87 _x5 279000+3000x12'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="five before half an hour",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+90x87 _x5 8370+90x12'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="five before half an hour",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x87 _x5 0x12'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="five before half an hour",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+30x87 _x5 2790+30x12'}
      - {series: 'etcd_monitor_member_requests_total{cluster="ten before half an hour",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x85 _x7 1116000+12000x12'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="ten before half an hour",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+3000x85 _x7 279000+3000x12'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="ten before half an hour",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+90x85 _x7 8370+90x12'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="ten before half an hour",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x85 _x7 0x12'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="ten before half an hour",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+30x85 _x7 2790+30x12'}
      - {series: 'etcd_monitor_member_requests_total{cluster="five before three hours",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x12 _x5 216000+12000x87'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="five before three hours",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+3000x12 _x5 54000+3000x87'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="five before three hours",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+90x12 _x5 1620+90x87'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="five before three hours",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x12 _x5 0x87'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="five before three hours",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+30x12 _x5 540+30x87'}
      - {series: 'etcd_monitor_member_requests_total{cluster="ten before three hours",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x10 _x7 216000+12000x87'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="ten before three hours",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+3000x10 _x7 54000+3000x87'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="ten before three hours",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+90x10 _x7 1620+90x87'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="ten before three hours",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x10 _x7 0x87'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="ten before three hours",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+30x10 _x7 540+30x87'}
    promql_expr_test:
      - eval_time: 3h30m
        expr: count by (cluster) (ALERTS{alertname="EtcdGRPCErrorBudgetBurn",severity="critical"})
        exp_samples:
          - {value: 1, labels: '{cluster="five before half an hour"}'}
          - {value: 1, labels: '{cluster="five before three hours"}'}
          - {value: 1, labels: '{cluster="ten before three hours"}'}
      - eval_time: 3h30m
        expr: count by (cluster) (ALERTS{alertname="EtcdLatencySLOBurn",severity="critical"})
        exp_samples:
          - {value: 1, labels: '{cluster="five before half an hour"}'}
          - {value: 1, labels: '{cluster="five before three hours"}'}
          - {value: 1, labels: '{cluster="ten before three hours"}'}
      - eval_time: 3h30m
        expr: count by (cluster) (ALERTS{alertname="EtcdGRPCErrorsSlowBurn"})
        exp_samples:
          - {value: 1, labels: '{cluster="five before half an hour"}'}
          - {value: 1, labels: '{cluster="ten before half an hour"}'}
          - {value: 1, labels: '{cluster="five before three hours"}'}
      - eval_time: 3h30m
        expr: count by (cluster) (ALERTS{alertname="EtcdLatencySLOBurn",severity="warning"})
        exp_samples:
          - {value: 1, labels: '{cluster="five before half an hour"}'}
          - {value: 1, labels: '{cluster="ten before half an hour"}'}
          - {value: 1, labels: '{cluster="five before three hours"}'}

  # m1 to m3 use around 30 % of the quota. m4 is new. m5 and m6 have a gap at the
  # time that the rules look back to, of five and of ten minutes.
  - name: a forecast needs enough data and enough history
    interval: 2m
    input_series:
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000000+1809524x105'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000000000x110'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '100000000+2000000x105'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1000000000x110'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '90000000+2000000x105'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1000000000x110'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '_x20 140000000+2000000x85'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '1000000000x110'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m5",instance="a:8080",job="etcd-monitor"}', values: '100000000+2000000x12 _x5 136000000+2000000x87'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m5",instance="a:8080",job="etcd-monitor"}', values: '1000000000x110'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m6",instance="a:8080",job="etcd-monitor"}', values: '100000000+2000000x10 _x7 136000000+2000000x87'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m6",instance="a:8080",job="etcd-monitor"}', values: '1000000000x110'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="dev",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000000+2000000x105'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="dev",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000000000x110'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="dev",member="m4",instance="a:8080",job="etcd-monitor"}', values: '100000000+2000000x105'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="dev",member="m4",instance="a:8080",job="etcd-monitor"}', values: '1000000000x110'}
    promql_expr_test:
      - eval_time: 3h30m
        expr: count by (cluster, member) (etcd_monitor:db_overflow_ratio > 0)
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m2"}'}
          - {value: 1, labels: '{cluster="prod",member="m5"}'}
          - {value: 1, labels: '{cluster="dev",member="m1"}'}
          - {value: 1, labels: '{cluster="dev",member="m4"}'}

  - name: 10000 revisions within two hours, compacted once
    interval: 2m
    input_series:
      - {series: 'etcd_monitor_member_revision{cluster="exactly",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x50 11000x60'}
      - {series: 'etcd_monitor_member_compact_revision{cluster="exactly",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x110'}
      - {series: 'etcd_monitor_member_revision{cluster="above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x50 11500x60'}
      - {series: 'etcd_monitor_member_compact_revision{cluster="above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x110'}
    promql_expr_test:
      - eval_time: 3h30m
        expr: count by (cluster) (ALERTS{alertname="EtcdCompactionStalled"})
        exp_samples:
          - {value: 1, labels: '{cluster="above"}'}
