# New connections fail while open ones work.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: no voter accepts connections for three minutes, from any exporter
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_accepts_connections{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1 1 0 stale _ 0x9 1x10'}
      - {series: 'etcd_monitor_cluster_accepts_connections{cluster="brief",instance="a:8080",job="etcd-monitor"}', values: '1 1 0 0 1x20'}
      - {series: 'etcd_monitor_cluster_accepts_connections{cluster="one scrape",instance="a:8080",job="etcd-monitor"}', values: '1 1 0 stale'}
      - {series: 'etcd_monitor_cluster_accepts_connections{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_cluster_identity{cluster="two",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_accepts_connections{cluster="two",instance="b:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_identity{cluster="two",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_cause{cluster="prod",kind="clients_locked_out",cause="The name is wrong.",instance="a:8080",job="etcd-monitor"}', values: '1x15'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing"}', exp_samples: []}
      - eval_time: 5m
        expr: ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing",cluster="prod",severity="critical",kind="clients_locked_out",origin="exporter",type="cluster_health"}'}
      - eval_time: 17m
        expr: ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing",cluster="prod",severity="critical",kind="clients_locked_out",origin="exporter",type="cluster_health"}'}
      - {eval_time: 18m, expr: 'ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing"}', exp_samples: []}
      - eval_time: 25m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing"}[1h]))
        exp_samples: [{value: 1, labels: '{cluster="prod"}'}]
    alert_rule_test:
      - alertname: EtcdNewConnectionsFailing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: critical, kind: clients_locked_out, origin: exporter, type: cluster_health}
            exp_annotations:
              summary: New connections to etcd cluster prod are failing.
              description: The name is wrong. etcd-monitor cannot open new connections to prod, so clients may be unable to reconnect. Do not restart clients.
              resolved: New connections to etcd cluster prod were failing.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNewConnectionsFailing.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: one member refuses one exporter for five minutes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_accepts_connections{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1 1 0 stale _ 0x9 1x10'}
      - {series: 'etcd_monitor_member_accepts_connections{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_member_accepts_connections{cluster="brief",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1 1 0x3 1x20'}
      - {series: 'etcd_monitor_member_accepts_connections{cluster="one scrape",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1 1 0 stale'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing"}', exp_samples: []}
      - eval_time: 7m
        expr: ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing",cluster="prod",member="m1",severity="warning",kind="connections_failing",origin="exporter",type="cluster_health"}'}
      - eval_time: 17m
        expr: ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing",cluster="prod",member="m1",severity="warning",kind="connections_failing",origin="exporter",type="cluster_health"}'}
      - {eval_time: 18m, expr: 'ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing"}', exp_samples: []}
      - eval_time: 25m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing"}[1h]))
        exp_samples: [{value: 1, labels: '{cluster="prod"}'}]
    alert_rule_test:
      - alertname: EtcdNewConnectionsFailing
        eval_time: 7m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m1, severity: warning, kind: connections_failing, origin: exporter, type: cluster_health}
            exp_annotations:
              summary: New connections to member m1 of etcd cluster prod are failing.
              description: etcd-monitor cannot open new connections to m1 in prod, so clients may be unable to reconnect.
              resolved: New connections to member m1 of etcd cluster prod were failing.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNewConnectionsFailing.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: the page stays until a connection works
    interval: 1m
    input_series:
      # The old connections break too.
      - {series: 'etcd_monitor_cluster_accepts_connections{cluster="cut",instance="a:8080",job="etcd-monitor"}', values: '0x7 stale _x16 1x10'}
      - {series: 'etcd_monitor_cluster_up{cluster="cut",instance="a:8080",job="etcd-monitor"}', values: '1x7 0x16 1x10'}
      # The state of another voter is unknown for a while, and m1 is never repaired.
      - {series: 'etcd_monitor_cluster_accepts_connections{cluster="unknown",instance="a:8080",job="etcd-monitor"}', values: '0x7 stale _x16 1x10'}
      - {series: 'etcd_monitor_member_accepts_connections{cluster="unknown",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x35'}
      - {series: 'etcd_monitor_cluster_accepts_connections{cluster="removed",instance="a:8080",job="etcd-monitor"}', values: '0x7 stale'}
    promql_expr_test:
      - eval_time: 24m
        expr: group by (cluster) (ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="cut"}'}, {value: 1, labels: '{cluster="unknown"}'}]
      - eval_time: 30m
        expr: group by (cluster) (ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing",severity="critical"})
        exp_samples: []
