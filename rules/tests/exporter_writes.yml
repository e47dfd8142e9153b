# Slow writes of clients. Each cluster is one case.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: more than a tenth of a member's writes or transactions take over a second, for ten minutes
    interval: 1m
    input_series:
      # One client waits for each write, beside a busy member that is fast. It recovers after 20 minutes.
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="waits",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="1.024"}', values: '0x20 6000+6000x19'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="waits",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="+Inf"}', values: '0+10x20 6200+6000x19'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="waits",member="m2",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="1.024"}', values: '0+6000x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="waits",member="m2",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="+Inf"}', values: '0+6000x40'}
      # Fast transactions, which may be reads, do not hide slow writes.
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="deletes",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="grpc_histogram",le="1"}', values: '0+88x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="deletes",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="grpc_histogram",le="+Inf"}', values: '0+100x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="deletes",member="m1",instance="a:8080",job="etcd-monitor",op="transaction",source="grpc_histogram",le="1"}', values: '0+6000x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="deletes",member="m1",instance="a:8080",job="etcd-monitor",op="transaction",source="grpc_histogram",le="+Inf"}', values: '0+6000x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="transactions",member="m1",instance="a:8080",job="etcd-monitor",op="transaction",source="grpc_histogram",le="1.0"}', values: '0+50x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="transactions",member="m1",instance="a:8080",job="etcd-monitor",op="transaction",source="grpc_histogram",le="+Inf"}', values: '0+100x40'}
      # The rest stay quiet.
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="small share",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="1.024"}', values: '0+91x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="small share",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="+Inf"}', values: '0+100x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="lists",member="m1",instance="a:8080",job="etcd-monitor",op="read",source="request_histogram",le="1.024"}', values: '0x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="lists",member="m1",instance="a:8080",job="etcd-monitor",op="read",source="request_histogram",le="+Inf"}', values: '0+100x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="one burst",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="1.024"}', values: '0x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="one burst",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="+Inf"}', values: '0x2 5000x37'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="defragmented",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="1.024"}', values: '0x40'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="defragmented",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="+Inf"}', values: '0+100x40'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="defragmented",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EtcdWritesSlow",alertstate="firing"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdWritesSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdWritesSlow",alertstate="firing",cluster="waits",severity="warning",origin="exporter",kind="writes_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdWritesSlow",alertstate="firing",cluster="deletes",severity="warning",origin="exporter",kind="writes_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdWritesSlow",alertstate="firing",cluster="transactions",severity="warning",origin="exporter",kind="writes_slow",type="high_latency"}'}
      - eval_time: 23m
        expr: ALERTS{alertname="EtcdWritesSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdWritesSlow",alertstate="firing",cluster="waits",severity="warning",origin="exporter",kind="writes_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdWritesSlow",alertstate="firing",cluster="deletes",severity="warning",origin="exporter",kind="writes_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdWritesSlow",alertstate="firing",cluster="transactions",severity="warning",origin="exporter",kind="writes_slow",type="high_latency"}'}
      - eval_time: 24m
        expr: ALERTS{alertname="EtcdWritesSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdWritesSlow",alertstate="firing",cluster="deletes",severity="warning",origin="exporter",kind="writes_slow",type="high_latency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdWritesSlow",alertstate="firing",cluster="transactions",severity="warning",origin="exporter",kind="writes_slow",type="high_latency"}'}

  - name: a cluster needs three slow writes in five minutes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_proposals_committed{cluster="idle",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+0.5x30'}
      - {series: 'etcd_monitor_member_proposals_committed{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+0.7x30'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="idle",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="1.024"}', values: '0x30'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="idle",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="+Inf"}', values: '0+0.5x30'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="1.024"}', values: '0x30'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="+Inf"}', values: '0+0.35x30'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="1.024"}', values: '0x30'}
      - {series: 'etcd_monitor_member_request_duration_seconds_bucket{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor",op="write",source="request_histogram",le="+Inf"}', values: '0+0.35x30'}
    alert_rule_test:
      - alertname: EtcdWritesSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: warning, origin: exporter, kind: writes_slow, type: high_latency}
            exp_annotations:
              summary: Writes to etcd cluster prod are slow.
              description: On the slowest member of prod, 100% of recent writes or transactions took more than a second.
              resolved: Writes to etcd cluster prod were slow.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWritesSlow.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod
