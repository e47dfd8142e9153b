# Error budgets that burn for hours.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 5m

tests:
  # 1000 probes per minute. In "prod", 3 % fail from 4h on, and in "slow" as many are slow.
  # In "below", 0.5 % are slow from the start; in "short", 3 % until 2h.
  - name: probes that fail at six times the allowed rate
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x500'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x500'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+1000x240 240970+970x120 357370+1000x140'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+1000x240 240970+970x120 357370+1000x140'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x502'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="other",instance="a:8080",job="etcd-monitor"}', values: '0x240 30+30x120 3630x140'}
      # Without the upper buckets, the percentile would depend on how the histogram is stored.
      - {series: 'etcd_monitor_cluster_up{cluster="slow",instance="a:8080",job="etcd-monitor"}', values: '1x500'}
      - {series: 'etcd_monitor_threshold{cluster="slow",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x500'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="slow",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+1000x240 240970+970x120 357370+1000x140'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="slow",member="m1",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+1000x500'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="slow",member="m1",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+1000x500'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="slow",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+1000x500'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="slow",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x240 30+30x120 4630x138'}
      - {series: 'etcd_monitor_cluster_up{cluster="below",instance="a:8080",job="etcd-monitor"}', values: '1x500'}
      - {series: 'etcd_monitor_threshold{cluster="below",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x500'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="below",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+995x500'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+1000x500'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+5x500'}
      - {series: 'etcd_monitor_cluster_up{cluster="short",instance="a:8080",job="etcd-monitor"}', values: '1x500'}
      - {series: 'etcd_monitor_threshold{cluster="short",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x500'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="short",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+970x120 117400+1000x380'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="short",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+1000x500'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="short",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+30x120 3600x379'}
      # All are bad, but one in two minutes is too few.
      - {series: 'etcd_monitor_cluster_up{cluster="few",instance="a:8080",job="etcd-monitor"}', values: '1x500'}
      - {series: 'etcd_monitor_threshold{cluster="few",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x500'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="few",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0x500'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="few",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+0.5x500'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="few",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+0.5x500'}
    promql_expr_test:
      - {eval_time: 5h15m, expr: 'ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 5h20m
        expr: ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",cluster="prod",op="write",severity="warning",origin="exporter",kind="latency_slo_burn",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",cluster="slow",op="write",severity="warning",origin="exporter",kind="latency_slo_burn",type="high_latency"}'}
      # The ratio is the same however the histogram is stored.
      - {eval_time: 6h, expr: 'round(100 * etcd_monitor:probes_bad:ratio5m{cluster="slow"})', exp_samples: [{value: 3, labels: '{cluster="slow",op="write"}'}]}
      # The problem ends at 6h. The ratio over half an hour is below the limit 25
      # minutes later. The warning for "slow" ends sooner, because EtcdProbeLatencyHigh has reported it.
      - {eval_time: 6h20m, expr: 'count by (cluster) (ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="warning"})', exp_samples: [{value: 1, labels: '{cluster="prod"}'}]}
      - {eval_time: 6h35m, expr: 'ALERTS{alertname="EtcdLatencySLOBurn",severity="warning"}', exp_samples: []}
      - {eval_time: 8h15m, expr: 'count_over_time(ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="warning",cluster!~"prod|slow"}[8h15m])', exp_samples: []}

  # 1000 requests per minute. Three times the allowed rate fires within a day, six
  # times within six hours.
  - name: requests that fail at three and at six times the allowed rate
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_requests_total{cluster="three",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+1000x500'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="three",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+4x500'}
      - {series: 'etcd_monitor_member_requests_total{cluster="below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+10000x500'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+28x500'}
      # A short outage: the ratio over six hours is still above the limit, but the
      # problem is over.
      - {series: 'etcd_monitor_member_requests_total{cluster="over",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+1000x501'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="over",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+100x50 5000x450'}
      # 7 % for half an hour from 4h on, which is far above the limit for a day.
      - {series: 'etcd_monitor_member_requests_total{cluster="six",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+1000x271 271000+1000x230'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="six",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x240 70+70x30 2170x230'}
      - {series: 'etcd_monitor_member_requests_total{cluster="few",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+60x500'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="few",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+30x500'}
    promql_expr_test:
      - {eval_time: 3h15m, expr: 'ALERTS{alertname="EtcdGRPCErrorsSlowBurn",alertstate="firing"}', exp_samples: []}
      - eval_time: 3h20m
        expr: ALERTS{alertname="EtcdGRPCErrorsSlowBurn",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdGRPCErrorsSlowBurn",alertstate="firing",cluster="three",severity="warning",origin="exporter",kind="grpc_errors_slow_burn",type="errors"}'}
      - {eval_time: 4h32m, expr: 'count by (cluster) (ALERTS{alertname="EtcdGRPCErrorsSlowBurn",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="three"}'}, {value: 1, labels: '{cluster="six"}'}]}
      # The failures of "six" have paged, and are over.
      - {eval_time: 4h45m, expr: 'ALERTS{alertname="EtcdGRPCErrorsSlowBurn",cluster="six"}', exp_samples: []}
      - {eval_time: 8h15m, expr: 'count_over_time(ALERTS{alertname="EtcdGRPCErrorsSlowBurn",alertstate="firing",cluster!~"three|six"}[8h15m])', exp_samples: []}
