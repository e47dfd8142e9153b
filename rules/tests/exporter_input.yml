# Input that is missing. families_test.go drops the metrics of each collector.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a filter drops the sizes, unlike a cluster that cannot be read
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_threshold{cluster="down",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x25'}
      - {series: 'etcd_monitor_threshold{cluster="denied",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x25'}
      - {series: 'etcd_monitor_threshold{cluster="filtered",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x25'}
      - {series: 'etcd_monitor_threshold{cluster="k3s",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x25'}
      - {series: 'etcd_monitor_cluster_up{cluster="filtered",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_scrape_collector_success{cluster="filtered",collector="database",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_up{cluster="down",instance="a:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_scrape_collector_success{cluster="down",collector="database",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_up{cluster="denied",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_scrape_collector_success{cluster="denied",collector="database",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_blind_spot{cluster="denied",subject="status",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_up{cluster="k3s",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_scrape_collector_success{cluster="k3s",collector="digest",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_blind_spot{cluster="k3s",subject="member_metrics",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="EtcdMetricsMissing"}', exp_samples: []}
      - eval_time: 25m
        expr: ALERTS{alertname="EtcdMetricsMissing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMetricsMissing",alertstate="firing",cluster="filtered",missing="etcd_monitor_member_db_size_bytes",severity="warning",origin="exporter",kind="metrics_missing",type="monitoring"}'}

  - name: an exporter was never up, and EtcdMonitorDown does not say so
    interval: 1m
    input_series:
      - {series: 'up{instance="wrong:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'up{instance="was:8080",job="etcd-monitor"}', values: '1 0x19'}
      - {series: 'etcd_monitor_build_info{instance="was:8080",job="etcd-monitor"}', values: '1 stale'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'up{instance="m1",job="etcd-monitor-members",via="proxy"}', values: '0x20'}
      - {series: 'up{instance="1",job="node"}', values: '0x20'}
      - {series: 'up{instance="m1:2381",job="etcd-monitoring"}', values: '0x20'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="EtcdMonitorNeverUp",alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: ALERTS{alertname="EtcdMonitorNeverUp",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorNeverUp",alertstate="firing",instance="wrong:8080",job="etcd-monitor",severity="warning",origin="exporter",kind="monitor_never_up",type="monitoring"}'}

  - name: without any exporter, EtcdMonitorDown is enough
    interval: 1m
    input_series:
      - {series: 'up{instance="wrong:8080",job="etcd-monitor"}', values: '0x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'ALERTS{alertname="EtcdMonitorNeverUp",alertstate="firing"}', exp_samples: []}

  - name: the exporter is older than the rules, and its lost quorum still pages
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x35'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x25 0x9'}
      - {series: 'etcd_monitor_scrape_collector_success{cluster="prod",collector="quorum",instance="a:8080",job="etcd-monitor"}', values: '1x35'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x35'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x35'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+60x35'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="prod",member="m1",service="etcdserverpb.KV",method="Range",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+60x35'}
    promql_expr_test:
      - eval_time: 25m
        expr: group by (missing) (ALERTS{alertname="EtcdMetricsMissing",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{missing="etcd_monitor_member_down"}'}
          - {value: 1, labels: '{missing="etcd_monitor_member_requests_total"}'}
          - {value: 1, labels: '{missing="etcd_monitor_probes_slow_total"}'}
      - {eval_time: 28m, expr: 'count(ALERTS{alertname="EtcdQuorumLost",alertstate="firing"})', exp_samples: [{value: 1}]}
