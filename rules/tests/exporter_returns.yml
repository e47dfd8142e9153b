# A warning that returns after it ended muted.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: only the return after a muted end is reported, for as long as it lasts
    interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="prod",kind="example",member="m1",origin="exporter",severity="warning"}', values: '1x5 stale _x9 1x15 stale _x9 1x5'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="prod",kind="example",member="m1",origin="exporter",severity="critical"}', values: '_x2 1x3 stale _x15 1x1 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="alone",kind="example",member="m1",origin="exporter",severity="warning"}', values: '1x5 stale _x9 1x15 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="covered",kind="example",member="m1",origin="exporter",severity="warning"}', values: '1x5 stale _x9 1x15 stale'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="covered",kind="example",member="m1",origin="exporter",severity="critical"}', values: '1x31 stale'}
    promql_expr_test:
      - {eval_time: 16m, expr: 'ALERTS{alertname="EtcdWarningReturned",alertstate="firing"}', exp_samples: []}
      - eval_time: 17m
        expr: ALERTS{alertname="EtcdWarningReturned",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdWarningReturned",alertstate="firing",cluster="prod",name="EtcdExample",member="m1",severity="warning",origin="exporter",kind="warning_returned",type="monitoring"}'}
      - {eval_time: 23m, expr: 'count by (cluster) (ALERTS{alertname="EtcdWarningReturned",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="prod"}'}]}
      - {eval_time: 32m, expr: 'ALERTS{alertname="EtcdWarningReturned",alertstate="firing"}', exp_samples: []}
      - {eval_time: 46m, expr: 'ALERTS{alertname="EtcdWarningReturned",alertstate="firing"}', exp_samples: []}

  - name: a member fails again after a lost quorum, which does not mute its warning
    interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="EtcdMemberDown",alertstate="firing",cluster="lab",kind="member_down",type="cluster_health",endpoint="m1:2379",origin="exporter",severity="warning"}', values: '1x5 stale _x9 1x5'}
      - {series: 'ALERTS{alertname="EtcdQuorumLost",alertstate="firing",cluster="lab",kind="quorum_lost",origin="exporter",severity="critical"}', values: '_x2 1x3 stale'}
    promql_expr_test:
      - {eval_time: 18m, expr: 'count by (name, endpoint) (ALERTS{alertname="EtcdWarningReturned",alertstate="firing"})', exp_samples: []}

  - name: the alert keeps the labels that name a warning's subject
    interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="lab",kind="example",endpoint="e",file="f",instance="i",subject="s",origin="exporter",severity="warning"}', values: '1x5 stale _x9 1x5'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",cluster="lab",kind="example",endpoint="e",file="f",instance="i",subject="s",origin="exporter",severity="critical"}', values: '_x2 1x3 stale'}
    promql_expr_test:
      - eval_time: 18m
        expr: ALERTS{alertname="EtcdWarningReturned",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdWarningReturned",alertstate="firing",cluster="lab",name="EtcdExample",endpoint="e",file="f",instance="i",subject="s",severity="warning",origin="exporter",kind="warning_returned",type="monitoring"}'}

  - name: a warning without a cluster names its subject
    interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",kind="example",instance="a:8080",origin="exporter",severity="warning"}', values: '1x5 stale _x9 1x5'}
      - {series: 'ALERTS{alertname="EtcdExample",alertstate="firing",kind="example",instance="a:8080",origin="exporter",severity="critical"}', values: '_x2 1x3 stale'}
    alert_rule_test:
      - alertname: EtcdWarningReturned
        eval_time: 18m
        exp_alerts:
          - exp_labels: {name: EtcdExample, instance: 'a:8080', severity: warning, origin: exporter, kind: warning_returned, type: monitoring}
            exp_annotations:
              summary: EtcdExample is firing again for a:8080.
              description: >-
                EtcdExample has returned for a:8080. If it was muted when it last ended, Alertmanager may not send it this time.
              resolved: EtcdExample was firing again for a:8080.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster=''
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWarningReturned.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=
