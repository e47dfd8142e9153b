# The error budget of the probes, over thirteen hours. There is a sample every two
# minutes. '0+5x3' is 0 5 10 15.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 10m

tests:
  # The windows are half an hour with six hours, and five minutes with an hour. For
  # "prod", the median of its three members counts.
  - name: the fraction of failed probes within each window
    interval: 2m
    input_series:
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+12x390'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+108x390'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m2",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+36x390'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+84x390'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m2",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m3",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+108x390'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+12x390'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m3",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m1",op="read_serializable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+60x390'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0+60x390'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="six hours below",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x210 0.637091+0.637091x164 106.320015+1.2x14'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="six hours below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+120x210 25319.36291+119.363x164 45013.67999+118.8x14'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="six hours below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="six hours above",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x210 0.715636+0.715636x164 119.27994+1.2x14'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="six hours above",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+120x210 25319.28436+119.284x164 45000.72006+118.8x14'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="six hours above",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="half an hour below",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x210 1.246909+1.24691x164 206.423985+0.684x14'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="half an hour below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+120x210 25318.75309+118.753x164 44913.57601+119.316x14'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="half an hour below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="half an hour above",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x210 1.240364+1.24036x164 205.41606+0.756x14'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="half an hour above",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+120x210 25318.75964+118.76x164 44914.58394+119.244x14'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="half an hour above",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="five minutes below",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+3.6x386 1391.244+1.644x3'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="five minutes below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+116.4x386 45048.756+118.356x3'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="five minutes below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="five minutes above",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+3.6x386 1391.4+1.8x3'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="five minutes above",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+116.4x386 45048.6+118.2x3'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="five minutes above",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="an hour below",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x360 1.2528+1.2528x25 36.1728+3.6x3'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="an hour below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+120x360 43318.7472+118.747x25 46403.8272+116.4x3'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="an hour below",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="an hour above",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x360 1.44+1.44x25 41.04+3.6x3'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="an hour above",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+120x360 43318.56+118.56x25 46398.96+116.4x3'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="an hour above",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      # In each pair, one problem has ended and one has just begun.
      - {series: 'etcd_monitor_probe_errors_total{cluster="c1",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+12x370 4440x19'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="c1",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+108x370 40080+120x19'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="c1",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="c1",member="m1",op="read_serializable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x376 2.4+2.4x13'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="c1",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0+120x376 45237.6+117.6x13'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="c1",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="c2",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x376 2.4+2.4x13'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="c2",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+120x376 45237.6+117.6x13'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="c2",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="c2",member="m1",op="read_serializable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+12x370 4440x19'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="c2",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0+108x370 40080+120x19'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="c2",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      # The minimum is one probe in fifty seconds. The second and third cluster have
      # two members, each with an exporter of its own.
      - {series: 'etcd_monitor_probe_errors_total{cluster="tenth",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+6x390'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="tenth",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+6x390'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="tenth",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="more",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+0.636x390'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="more",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+0.636x390'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="more",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="fewer",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+0.57x390'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="fewer",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+0.57x390'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="fewer",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="more",member="m2",op="write",reason="timeout",instance="b:8080",job="etcd-monitor"}', values: '0+0.636x390'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="more",member="m2",op="write",instance="b:8080",job="etcd-monitor"}', values: '0+0.636x390'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="more",member="m2",op="write",instance="b:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="fewer",member="m2",op="write",reason="timeout",instance="b:8080",job="etcd-monitor"}', values: '0+0.57x390'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="fewer",member="m2",op="write",instance="b:8080",job="etcd-monitor"}', values: '0+0.57x390'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="fewer",member="m2",op="write",instance="b:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="fewer",member="m1",op="read_serializable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="fewer",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0+120x390'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="fewer",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      # One kind of probe has been running for only twenty minutes.
      - {series: 'etcd_monitor_probe_errors_total{cluster="new",member="m1",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '_x380 0+60x10'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="new",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '_x380 0+60x10'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="new",member="m1",op="write",instance="a:8080",job="etcd-monitor"}', values: '_x380 0x10'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="new",member="m1",op="read_serializable",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="new",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0+120x390'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="new",member="m1",op="read_serializable",instance="a:8080",job="etcd-monitor"}', values: '0x390'}
    promql_expr_test:
      - eval_time: 13h
        expr: round(etcd_monitor:probes_bad:ratio5m{cluster="prod"}, 0.0001)
        exp_samples:
          - {value: 0.3, labels: '{cluster="prod",op="write"}'}
          - {value: 0.5, labels: '{cluster="prod",op="read_serializable"}'}
      - eval_time: 13h
        expr: round(etcd_monitor:probes_bad:ratio30m{cluster="prod"}, 0.0001)
        exp_samples:
          - {value: 0.3, labels: '{cluster="prod",op="write"}'}
          - {value: 0.5, labels: '{cluster="prod",op="read_serializable"}'}
      - eval_time: 13h
        expr: round(etcd_monitor:probes_bad:fast_burn{cluster="prod"}, 0.0001)
        exp_samples:
          - {value: 0.3, labels: '{cluster="prod",op="write"}'}
          - {value: 0.5, labels: '{cluster="prod",op="read_serializable"}'}
      - eval_time: 13h
        expr: round(etcd_monitor:probes_bad:ratio6h{cluster="prod"}, 0.0001)
        exp_samples:
          - {value: 0.3, labels: '{cluster="prod",op="write"}'}
          - {value: 0.5, labels: '{cluster="prod",op="read_serializable"}'}
      - eval_time: 13h
        expr: count by (cluster, op) (ALERTS{alertname="EtcdLatencySLOBurn",severity="critical"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",op="write"}'}
          - {value: 1, labels: '{cluster="prod",op="read_serializable"}'}
          - {value: 1, labels: '{cluster="five minutes above",op="write"}'}
          - {value: 1, labels: '{cluster="an hour above",op="write"}'}
          - {value: 1, labels: '{cluster="more",op="write"}'}
          - {value: 1, labels: '{cluster="tenth",op="write"}'}
      - eval_time: 13h
        expr: count by (cluster, op) (ALERTS{alertname="EtcdLatencySLOBurn",severity="warning"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",op="write"}'}
          - {value: 1, labels: '{cluster="prod",op="read_serializable"}'}
          - {value: 1, labels: '{cluster="six hours above",op="write"}'}
          - {value: 1, labels: '{cluster="half an hour above",op="write"}'}
          - {value: 1, labels: '{cluster="more",op="write"}'}
          - {value: 1, labels: '{cluster="tenth",op="write"}'}
          - {value: 1, labels: '{cluster="five minutes above",op="write"}'}
          - {value: 1, labels: '{cluster="five minutes below",op="write"}'}
