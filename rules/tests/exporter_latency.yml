# Latency and availability as measured by probes. m1 of each cluster gets 100 probes
# per minute, some of which take between 0.1 and 0.25 seconds.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: more than 1 % of the probes are slower than the limit
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x40'}
      # 2 % are slow, until 15m.
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+98x15 1569+100x25'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '0+100x40'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x40'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+100x40'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+2x15 31x24'}
      # 0.9 % are.
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+991x40'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '0+1000x40'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+1000x40'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+1000x40'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+9x40'}
      # Of six probes a minute, a single one is slow. It is the percentile for five minutes.
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m3",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+6x7 47+6x32'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m3",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '0+6x40'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m3",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+6x40'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+6x40'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x7 1x32'}
      # All are, because the member is defragmented until 12m.
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0x12 0+100x28'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '0+100x40'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x40'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m4",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+100x40'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m4",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+100x13 1300x26'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '1x12 0x28'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="EtcdProbeLatencyHigh",alertstate="firing"}', exp_samples: []}
      - eval_time: 6m
        expr: ALERTS{alertname="EtcdProbeLatencyHigh",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdProbeLatencyHigh",alertstate="firing",cluster="prod",member="m1",op="write",severity="warning",origin="exporter",kind="latency_high",type="high_latency"}'}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="EtcdProbeLatencyHigh",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 22m, expr: 'ALERTS{alertname="EtcdProbeLatencyHigh"}', exp_samples: []}
      - {eval_time: 40m, expr: 'ALERTS{alertname="EtcdProbeLatencyHigh"}', exp_samples: []}
      - {eval_time: 40m, expr: 'count_over_time(ALERTS{alertname="EtcdProbeLatencyHigh",alertstate="firing",member!="m1"}[40m])', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdProbeLatencyHigh
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m1, op: write, severity: warning, origin: exporter, kind: latency_high, type: high_latency}
            exp_annotations:
              summary: Member m1 of etcd cluster prod is slow (write).
              description: The 99th percentile latency of write probes through m1 in prod is 175ms; the limit is 100ms.
              resolved: Member m1 of etcd cluster prod was slow (write).
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProbeLatencyHigh.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: writes through a load balancer belong to no member
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+98x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+2x10'}
    promql_expr_test:
      - eval_time: 6m
        expr: ALERTS{alertname="EtcdProbeLatencyHigh",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdProbeLatencyHigh",alertstate="firing",cluster="prod",op="write",severity="warning",origin="exporter",kind="latency_high",type="high_latency"}'}
    alert_rule_test:
      - alertname: EtcdProbeLatencyHigh
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: prod, op: write, severity: warning, origin: exporter, kind: latency_high, type: high_latency}
            exp_annotations:
              summary: etcd cluster prod is slow (write).
              description: The 99th percentile latency of write probes in prod is 175ms; the limit is 100ms.
              resolved: etcd cluster prod was slow (write).
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProbeLatencyHigh.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: the configured limit applies
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.2x40'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+98x40'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '0+100x40'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x40'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+100x40'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+2x40'}
    promql_expr_test:
      - {eval_time: 40m, expr: 'count_over_time(ALERTS{alertname="EtcdProbeLatencyHigh",alertstate="firing"}[40m])', exp_samples: []}

  # The result must be the same as with classic histograms.
  - name: Prometheus stores only native histograms
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x100'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_probe_duration_seconds{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '{{schema:0 count:0 sum:0 offset:-5 buckets:[0 0 0 0 0]}}+{{schema:0 count:100 sum:10 offset:-5 buckets:[96 0 0 0 4]}}x100'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+100x100'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+4x100'}
      - {series: 'etcd_monitor_probe_duration_seconds{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '{{schema:0 count:0 sum:0 offset:-5 buckets:[0 0 0 0 0]}}+{{schema:0 count:100 sum:10 offset:-5 buckets:[96 0 0 0 4]}}x100'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+100x100'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+4x100'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'round(etcd_monitor:probes_bad:ratio5m, 0.001)', exp_samples: [{value: 0.04, labels: '{cluster="prod",op="write"}'}]}
      - {eval_time: 10m, expr: 'count by (member) (ALERTS{alertname="EtcdProbeLatencyHigh",alertstate="firing"})', exp_samples: [{value: 1, labels: '{member="m1"}'}, {value: 1, labels: '{member="m2"}'}]}
      - {eval_time: 30m, expr: 'ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="critical"}', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="EtcdLatencySLOBurn",alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}

  - name: with native histograms and a custom limit, only failures are bad
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.6x20'}
      - {series: 'etcd_monitor_probe_duration_seconds{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '{{schema:0 count:0 sum:0 offset:-5 buckets:[0 0 0 0 0]}}+{{schema:0 count:100 sum:60 offset:-5 buckets:[86 0 0 0 4 0 0 0 10]}}x20'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+90x20'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+10x20'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'round(etcd_monitor:probes_bad:ratio5m, 0.001)', exp_samples: [{value: 0.1, labels: '{cluster="prod",op="write"}'}]}

  - name: which probes are bad
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x20'}
      # 80 are fast, 10 are slow, 10 fail because of etcd, and 100 because of our
      # configuration.
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.05",instance="a:8080",job="etcd-monitor"}', values: '0+20x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+80x20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '0+90x20'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+90x20'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+10x20'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+5x20'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="no_space",instance="a:8080",job="etcd-monitor"}', values: '0+5x20'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="auth",instance="a:8080",job="etcd-monitor"}', values: '0+50x20'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="tls_unknown_ca",instance="a:8080",job="etcd-monitor"}', values: '0+50x20'}
      # A member that never responded has no latency.
      - {series: 'etcd_monitor_probe_errors_total{cluster="dead",member="m1",op="write",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '0+5x20'}
    promql_expr_test:
      - eval_time: 10m
        expr: round(etcd_monitor:probes_bad:ratio5m, 0.001)
        exp_samples:
          - {value: 0.2, labels: '{cluster="prod",op="write"}'}
          - {value: 1, labels: '{cluster="dead",op="write"}'}

  # The bucket for a limit is the smallest one that does not end below it.
