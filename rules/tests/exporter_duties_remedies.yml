# What remediation policies propose.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a proposal fires once for two exporters, one that is held back does not
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_remedy_proposed{cluster="prod",policy="fragmentation",instance="a:8080",job="etcd-monitor"}', values: '0x4 1x20 stale'}
      - {series: 'etcd_monitor_remedy_proposed{cluster="prod",policy="fragmentation",instance="b:8080",job="etcd-monitor"}', values: '0x4 1x20 stale'}
      - {series: 'etcd_monitor_remedy_proposed{cluster="prod",policy="nospace",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_remedy_proposed{cluster="lab",policy="learner",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdRemedyProposed",alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdRemedyProposed",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdRemedyProposed",alertstate="firing",cluster="prod",policy="fragmentation",severity="info",origin="exporter",kind="remedy_proposed",type="monitoring"}'}
      - {eval_time: 40m, expr: 'ALERTS{alertname="EtcdRemedyProposed"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdRemedyProposed
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: prod, policy: fragmentation, severity: info, origin: exporter, kind: remedy_proposed, type: monitoring}
            exp_annotations:
              summary: The fragmentation remediation policy proposes a remedy for etcd cluster prod.
              description: The conditions of the fragmentation policy are met for prod. The cluster's status page shows the steps and the command that runs them.
              resolved: The fragmentation remediation policy proposed a remedy for etcd cluster prod.
              command: curl -fsSG http://localhost:8080/api/v1/events -d type=remedy_proposed -d format=csv -d 'cluster=prod'
              run_on: the exporter's host, with https and a login if the exporter requires them
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdRemedyProposed.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: a failure fires at once, until the problem is over
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_remedy_failed{cluster="prod",policy="nospace",instance="a:8080",job="etcd-monitor"}', values: '0x4 1x10 stale'}
      - {series: 'etcd_monitor_remedy_failed{cluster="prod",policy="nospace",instance="b:8080",job="etcd-monitor"}', values: '0x60'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="EtcdRemedyFailed"}', exp_samples: []}
      - eval_time: 5m
        expr: ALERTS{alertname="EtcdRemedyFailed",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdRemedyFailed",alertstate="firing",cluster="prod",policy="nospace",severity="warning",origin="exporter",kind="remedy_failed",type="monitoring"}'}
      - {eval_time: 30m, expr: 'ALERTS{alertname="EtcdRemedyFailed"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdRemedyFailed
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: prod, policy: nospace, severity: warning, origin: exporter, kind: remedy_failed, type: monitoring}
            exp_annotations:
              summary: The nospace remediation policy could not repair etcd cluster prod.
              description: The last remedy that the nospace policy ran on prod failed. The cluster's status page shows why.
              resolved: The nospace remediation policy failed to repair etcd cluster prod.
              command: curl -fsSG http://localhost:8080/api/v1/events -d type=remedy_failed -d format=csv -d 'cluster=prod'
              run_on: the exporter's host, with https and a login if the exporter requires them
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdRemedyFailed.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: a lock that was left behind fires once for two exporters, until it is released
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_operation_lock_left_behind{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x4 1x10 0x45'}
      - {series: 'etcd_monitor_operation_lock_left_behind{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '0x5 1x9 0x45'}
      - {series: 'etcd_monitor_operation_lock_left_behind{cluster="lab",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="EtcdLockLeftBehind"}', exp_samples: []}
      - eval_time: 7m
        expr: ALERTS{alertname="EtcdLockLeftBehind",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdLockLeftBehind",alertstate="firing",cluster="prod",severity="warning",origin="exporter",kind="lock_left_behind",type="monitoring"}'}
      - {eval_time: 30m, expr: 'ALERTS{alertname="EtcdLockLeftBehind"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdLockLeftBehind
        eval_time: 7m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: warning, origin: exporter, kind: lock_left_behind, type: monitoring}
            exp_annotations:
              summary: An operation has held the lock on etcd cluster prod for more than 15 minutes.
              description: No other operation or remedy can start on prod. The cluster's status page shows who holds the lock, and the command that releases it if that process has crashed.
              resolved: An operation held the lock on etcd cluster prod for too long.
              command: etcd-monitor ctl unlock --dry-run --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLockLeftBehind.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod
