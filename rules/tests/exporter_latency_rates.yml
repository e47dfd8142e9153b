# Rates and percentiles of probes. There is a sample every minute, so a rate over
# five minutes sees four steps. '0+60x3' is one per second.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  # The limit is 100 ms in prod, and 250 ms in dev. Two exporters probe m1 and m2.
  # m3 never responds. m5 was probed only in the last two minutes.
  - name: rates of answered, slow and failed probes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_cluster_up{cluster="dev",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.25x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.05",instance="a:8080",job="etcd-monitor"}', values: '1000+120x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '1000+360x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '1000+540x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '1000+660x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+600x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+240x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.05",instance="b:8080",job="etcd-monitor"}', values: '1000+120x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.1",instance="b:8080",job="etcd-monitor"}', values: '1000+240x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.25",instance="b:8080",job="etcd-monitor"}', values: '1000+300x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="+Inf",instance="b:8080",job="etcd-monitor"}', values: '1000+420x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="b:8080",job="etcd-monitor"}', values: '1000+300x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="b:8080",job="etcd-monitor"}', values: '0+60x10'}
      - {series: 'etcd_monitor_probe_duration_seconds{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '{{schema:0 count:100 sum:10 offset:-5 buckets:[96 0 0 0 4]}}+{{schema:0 count:100 sum:10 offset:-5 buckets:[96 0 0 0 4]}}x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '100+100x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+4x10'}
      - {series: 'etcd_monitor_probe_duration_seconds{cluster="prod",member="m2",op="write",instance="b:8080",job="etcd-monitor"}', values: '{{schema:0 count:100 sum:10 offset:-5 buckets:[96 0 0 0 4]}}+{{schema:0 count:100 sum:10 offset:-5 buckets:[96 0 0 0 4]}}x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m2",op="write",instance="b:8080",job="etcd-monitor"}', values: '100+100x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m2",op="write",instance="b:8080",job="etcd-monitor"}', values: '0+4x10'}
      - {series: 'etcd_monitor_probe_duration_seconds{cluster="dev",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '{{schema:0 count:100 sum:10 offset:-5 buckets:[96 0 0 0 4]}}x8 {{schema:0 count:200 sum:10 offset:-5 buckets:[192 0 0 0 8]}} {{schema:0 count:300 sum:10 offset:-5 buckets:[288 0 0 0 12]}}'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="dev",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '100x8 200 300'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="dev",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '5x8 9 13'}
      # m6 was slow in the last two minutes. The latency of m7 is close to the
      # limit.
      - {series: 'etcd_monitor_probe_duration_seconds{cluster="prod",member="m6",op="write",instance="a:8080",job="etcd-monitor"}', values: '{{schema:0 count:100 sum:10 offset:-5 buckets:[100 0 0 0 0]}}+{{schema:0 count:100 sum:10 offset:-5 buckets:[100 0 0 0 0]}}x8 {{schema:0 count:1000 sum:10 offset:-5 buckets:[990 0 0 0 10]}} {{schema:0 count:1100 sum:10 offset:-5 buckets:[1080 0 0 0 20]}}'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m6",op="write",instance="a:8080",job="etcd-monitor"}', values: '100+100x8 1000 1100'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m6",op="write",instance="a:8080",job="etcd-monitor"}', values: '5x8 15 25'}
      - {series: 'etcd_monitor_probe_duration_seconds{cluster="prod",member="m7",op="write",instance="a:8080",job="etcd-monitor"}', values: '{{schema:0 count:100 sum:10 offset:-3 buckets:[100]}}+{{schema:0 count:100 sum:10 offset:-3 buckets:[100]}}x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m7",op="write",instance="a:8080",job="etcd-monitor"}', values: '100+100x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m7",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+32.4x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="write",le="0.05",instance="a:8080",job="etcd-monitor"}', values: '1000+120x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '1000+600x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '1000+600x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '1000+600x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m4",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+600x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m4",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="read_serializable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '1000+60x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="read_serializable",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '1000+240x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m4",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '1000+240x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m4",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0+180x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m5",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '1000x8 2200+1200x1'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m5",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '1000x8 2440+1440x1'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m5",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000x8 2200+1200x1'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m5",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m5",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '1000x8 1240+240x1'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m1",op="write",le="0.05",instance="a:8080",job="etcd-monitor"}', values: '1000+120x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '1000+360x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m1",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '1000+540x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m1",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '1000+600x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="dev",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+600x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="dev",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+60x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '1000+60x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="timeout",instance="b:8080",job="etcd-monitor"}', values: '1000+120x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '1000+240x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m3",op="write",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '1000+60x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="auth",instance="a:8080",job="etcd-monitor"}', values: '1000+480x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="denied",instance="a:8080",job="etcd-monitor"}', values: '1000+960x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="dns",instance="a:8080",job="etcd-monitor"}', values: '1000+1920x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="tls",instance="a:8080",job="etcd-monitor"}', values: '1000+3840x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="tls_unknown_ca",instance="a:8080",job="etcd-monitor"}', values: '1000+7680x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="tls_name_mismatch",instance="a:8080",job="etcd-monitor"}', values: '1000+15360x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="tls_client_cert_rejected",instance="a:8080",job="etcd-monitor"}', values: '1000+30720x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="unimplemented",instance="a:8080",job="etcd-monitor"}', values: '1000+61440x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="wrong_member",instance="a:8080",job="etcd-monitor"}', values: '1000+122880x10'}
    promql_expr_test:
      - eval_time: 10m
        expr: round(etcd_monitor:probes_answered:rate5m, 0.01)
        exp_samples:
          - {value: 1.67, labels: '{cluster="prod",member="m6",op="write"}'}
          - {value: 1.67, labels: '{cluster="prod",member="m7",op="write"}'}
          - {value: 15, labels: '{cluster="prod",member="m1",op="write"}'}
          - {value: 3.33, labels: '{cluster="prod",member="m2",op="write"}'}
          - {value: 10, labels: '{cluster="prod",member="m4",op="write"}'}
          - {value: 4, labels: '{cluster="prod",member="m4",op="read_serializable"}'}
          - {value: 10, labels: '{cluster="prod",member="m5",op="write"}'}
          - {value: 10, labels: '{cluster="dev",member="m1",op="write"}'}
          - {value: 0.83, labels: '{cluster="dev",member="m2",op="write"}'}
      - eval_time: 10m
        expr: round(etcd_monitor:probes_slow:rate5m, 0.01)
        exp_samples:
          - {value: 0.08, labels: '{cluster="prod",member="m6",op="write"}'}
          - {value: 0.54, labels: '{cluster="prod",member="m7",op="write"}'}
          - {value: 5, labels: '{cluster="prod",member="m1",op="write"}'}
          - {value: 0.13, labels: '{cluster="prod",member="m2",op="write"}'}
          - {value: 0, labels: '{cluster="prod",member="m4",op="write"}'}
          - {value: 3, labels: '{cluster="prod",member="m4",op="read_serializable"}'}
          - {value: 0, labels: '{cluster="prod",member="m5",op="write"}'}
          - {value: 1, labels: '{cluster="dev",member="m1",op="write"}'}
          - {value: 0.03, labels: '{cluster="dev",member="m2",op="write"}'}
      - eval_time: 10m
        expr: round(etcd_monitor:probes_failed:rate5m, 0.01)
        exp_samples:
          - {value: 0, labels: '{cluster="prod",member="m6",op="write"}'}
          - {value: 0, labels: '{cluster="prod",member="m7",op="write"}'}
          - {value: 7, labels: '{cluster="prod",member="m1",op="write"}'}
          - {value: 0, labels: '{cluster="prod",member="m2",op="write"}'}
          - {value: 1, labels: '{cluster="prod",member="m3",op="write"}'}
          - {value: 0, labels: '{cluster="prod",member="m4",op="write"}'}
          - {value: 0, labels: '{cluster="prod",member="m4",op="read_serializable"}'}
          - {value: 2, labels: '{cluster="prod",member="m5",op="write"}'}
          - {value: 0, labels: '{cluster="dev",member="m1",op="write"}'}
          - {value: 0, labels: '{cluster="dev",member="m2",op="write"}'}
      - eval_time: 10m
        expr: round(etcd_monitor:probes:rate5m, 0.01)
        exp_samples:
          - {value: 1.67, labels: '{cluster="prod",member="m6",op="write"}'}
          - {value: 1.67, labels: '{cluster="prod",member="m7",op="write"}'}
          - {value: 22, labels: '{cluster="prod",member="m1",op="write"}'}
          - {value: 3.33, labels: '{cluster="prod",member="m2",op="write"}'}
          - {value: 1, labels: '{cluster="prod",member="m3",op="write"}'}
          - {value: 10, labels: '{cluster="prod",member="m4",op="write"}'}
          - {value: 4, labels: '{cluster="prod",member="m4",op="read_serializable"}'}
          - {value: 12, labels: '{cluster="prod",member="m5",op="write"}'}
          - {value: 10, labels: '{cluster="dev",member="m1",op="write"}'}
          - {value: 0.83, labels: '{cluster="dev",member="m2",op="write"}'}
      - eval_time: 10m
        expr: round(etcd_monitor:probes_bad:rate5m, 0.01)
        exp_samples:
          - {value: 0.08, labels: '{cluster="prod",member="m6",op="write"}'}
          - {value: 0.54, labels: '{cluster="prod",member="m7",op="write"}'}
          - {value: 12, labels: '{cluster="prod",member="m1",op="write"}'}
          - {value: 0.13, labels: '{cluster="prod",member="m2",op="write"}'}
          - {value: 1, labels: '{cluster="prod",member="m3",op="write"}'}
          - {value: 0, labels: '{cluster="prod",member="m4",op="write"}'}
          - {value: 3, labels: '{cluster="prod",member="m4",op="read_serializable"}'}
          - {value: 2, labels: '{cluster="prod",member="m5",op="write"}'}
          - {value: 1, labels: '{cluster="dev",member="m1",op="write"}'}
          - {value: 0.03, labels: '{cluster="dev",member="m2",op="write"}'}
      - eval_time: 10m
        expr: round(etcd_monitor:probes_bad:ratio5m, 0.001)
        exp_samples:
          - {value: 0.167, labels: '{cluster="prod",op="write"}'}
          - {value: 0.75, labels: '{cluster="prod",op="read_serializable"}'}
          - {value: 0.07, labels: '{cluster="dev",op="write"}'}

  # m1 was slow in the last two minutes, and so was m3, with native histograms. The
  # exporters disagree on m2. m4 has too few samples, m7 just enough. m5 is slower
  # than the highest bound, which is the limit.
  - name: latency percentiles of probes, and the alerts on them
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_cluster_up{cluster="dev",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+1000x8 8960+960x1'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+1000x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+1000x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+1000x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000x8 1040 1080'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+100x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="0.1",instance="b:8080",job="etcd-monitor"}', values: '0+50x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="0.2",instance="b:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="+Inf",instance="b:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m2",op="write",instance="b:8080",job="etcd-monitor"}', values: '1000+100x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m2",op="write",instance="b:8080",job="etcd-monitor"}', values: '1000+50x10'}
      - {series: 'etcd_monitor_probe_duration_seconds{cluster="prod",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '{{schema:0 count:0 sum:0 offset:-5 buckets:[0 0 0 0 0]}}+{{schema:0 count:100 sum:1 offset:-5 buckets:[100 0 0 0 0]}}x8 {{schema:0 count:900 sum:10 offset:-5 buckets:[890 0 0 0 10]}} {{schema:0 count:1000 sum:10 offset:-5 buckets:[980 0 0 0 20]}}'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+100x8 900 1000'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x8 10 20'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m4",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+0.57x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m4",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m4",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m4",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="dev",member="m4",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="dev",member="m4",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+200x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="dev",member="m4",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+100x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="read_serializable",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="read_serializable",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m4",op="read_serializable",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+200x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m4",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '1000+200x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m4",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '1000+100x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m6",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+3.15x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m6",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+6.3x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m6",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+6.3x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m6",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+6.3x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m6",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+3.15x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m7",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0+3x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m7",op="write",le="0.2",instance="a:8080",job="etcd-monitor"}', values: '0+6x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m7",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+6x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m7",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+6x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m7",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+3x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m5",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m5",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+100x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m5",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+100x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m5",op="write",instance="a:8080",job="etcd-monitor"}', values: '1000+100x10'}
    promql_expr_test:
      - eval_time: 10m
        expr: round(etcd_monitor:probe_latency_seconds:p99, 0.001)
        exp_samples:
          - {value: 0.15, labels: '{cluster="prod",member="m1",op="write"}'}
          - {value: 0.196, labels: '{cluster="prod",member="m2",op="write"}'}
          - {value: 0.435, labels: '{cluster="prod",member="m3",op="write"}'}
          - {value: 0.198, labels: '{cluster="prod",member="m4",op="write"}'}
          - {value: 0.198, labels: '{cluster="dev",member="m4",op="write"}'}
          - {value: 0.198, labels: '{cluster="prod",member="m4",op="read_serializable"}'}
          - {value: 0.1, labels: '{cluster="prod",member="m5",op="write"}'}
          - {value: 0.198, labels: '{cluster="prod",member="m6",op="write"}'}
          - {value: 0.198, labels: '{cluster="prod",member="m7",op="write"}'}
      - eval_time: 10m
        expr: count by (cluster, member, op) (ALERTS{alertname="EtcdProbeLatencyHigh"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m1",op="write"}'}
          - {value: 1, labels: '{cluster="prod",member="m2",op="write"}'}
          - {value: 1, labels: '{cluster="prod",member="m3",op="write"}'}
          - {value: 1, labels: '{cluster="dev",member="m4",op="write"}'}
          - {value: 1, labels: '{cluster="prod",member="m4",op="read_serializable"}'}
          - {value: 1, labels: '{cluster="prod",member="m6",op="write"}'}
          - {value: 1, labels: '{cluster="prod",member="m7",op="write"}'}

  # The interpolated percentile is 249 ms for m1 and 498 ms for m2.
  - name: probes in the bucket of the limit raise no alert
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.21x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.1",instance="a:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '0+60x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m1",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+60x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+60x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="0.25",instance="a:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="0.5",instance="a:8080",job="etcd-monitor"}', values: '0+60x10'}
      - {series: 'etcd_monitor_probe_duration_seconds_bucket{cluster="prod",member="m2",op="write",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+60x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+60x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+60x10'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count by (member) (ALERTS{alertname="EtcdProbeLatencyHigh"})', exp_samples: [{labels: '{member="m2"}', value: 1}]}
