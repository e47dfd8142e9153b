# Burn rates of the probes. Each member gets 60 probes per minute, and responds
# within 0.1 s. From 40m on, some probes take longer or fail.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a tenth of the probes through two of three members is bad
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x120'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x120'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x120'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x40 2454+54x20 3534+60x60'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+60x120'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x40 6+6x20 186x58'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x40 2454+54x20 3534+60x60'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+60x120'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x40 6+6x20 186x58'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m3",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x120'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+60x120'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x120'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="read_serializable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x120'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0+60x120'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0x120'}
    promql_expr_test:
      - {eval_time: 50m, expr: 'ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing"}', exp_samples: []}
      - eval_time: 51m
        expr: ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",cluster="prod",op="write",severity="critical",origin="exporter",kind="latency_slo_burn",type="high_latency"}'}
      # The problem ends at 61m, and leaves the short window five minutes later.
      - {eval_time: 65m, expr: 'count(ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 67m, expr: 'ALERTS{alertname="EtcdLatencySLOBurn",severity="critical"}', exp_samples: []}

  - name: one bad member of three does not burn the budget
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x100'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="read_linearizable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x40 2400x60'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0+60x40 2400x60'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0x101'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="read_linearizable",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '0x40 0+60x60'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="read_linearizable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x100'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m2",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0+60x100'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m2",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m3",op="read_linearizable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x100'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m3",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0+60x100'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m3",op="read_linearizable",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
    promql_expr_test:
      - {eval_time: 100m, expr: 'count_over_time(ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing"}[100m])', exp_samples: []}

  - name: no alert for 1.4 %, for a short burst, or with hardly any probes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="below",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="below",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x100'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="below",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+986x100'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+1000x100'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+14x100'}
      - {series: 'etcd_monitor_cluster_up{cluster="burst",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="burst",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x100'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="burst",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+60x60 3630+60x40'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="burst",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+60x100'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="burst",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x60 30x39'}
      - {series: 'etcd_monitor_cluster_up{cluster="few",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="few",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x100'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="few",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="few",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+0.5x100'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="few",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+0.5x100'}
    promql_expr_test:
      - {eval_time: 100m, expr: 'count_over_time(ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="critical"}[100m])', exp_samples: []}

  - name: no alert with less than half an hour of history
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x60'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+10x20 260+60x40'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+60x60'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+50x20 1000x39'}
    promql_expr_test:
      - {eval_time: 60m, expr: 'count_over_time(ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing"}[60m])', exp_samples: []}
