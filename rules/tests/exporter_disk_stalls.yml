# Stalls of seconds.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: three stalls of one member in an hour, whatever their causes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_stalls_total{cluster="prod",member="m1",cause="disk",instance="a:8080",job="etcd-monitor"}', values: '0x4 1x19 2x45'}
      - {series: 'etcd_monitor_member_stalls_total{cluster="prod",member="m1",cause="other",instance="a:8080",job="etcd-monitor"}', values: '0x14 1x55'}
      - {series: 'etcd_monitor_member_stalls_total{cluster="prod",member="m2",cause="disk",instance="a:8080",job="etcd-monitor"}', values: '7x4 8x19 9x45'}
      - {series: 'etcd_monitor_member_stalls_total{cluster="prod",member="m3",cause="disk",instance="a:8080",job="etcd-monitor"}', values: '5x19 0x50'}
    promql_expr_test:
      - {eval_time: 24m, expr: 'ALERTS{alertname="EtcdMemberStalling",alertstate="firing"}', exp_samples: []}
      - eval_time: 40m
        expr: ALERTS{alertname="EtcdMemberStalling",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMemberStalling",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="member_stalling",type="high_latency"}'}
      - {eval_time: 70m, expr: 'ALERTS{alertname="EtcdMemberStalling"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdMemberStalling
        eval_time: 40m
        exp_alerts:
          - exp_labels: {cluster: 'prod', member: 'm1', severity: 'warning', origin: 'exporter', kind: 'member_stalling', type: 'high_latency'}
            exp_annotations:
              summary: Member m1 of etcd cluster prod keeps stalling.
              description: m1 in prod stalled at least 3 times in the last hour, for seconds at a time. Each stall can expire leases and interrupt clients.
              resolved: Member m1 of etcd cluster prod stalled repeatedly.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberStalling.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod
