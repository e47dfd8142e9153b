# Quorum, reachability and fault tolerance. '1x3' is 1 1 1 1.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 15s

tests:
  - name: a lost quorum pages after a minute, until five minutes after its return
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x11 1x40'}
    promql_expr_test:
      - {eval_time: 1m45s, expr: 'ALERTS{alertname="EtcdQuorumLost",alertstate="firing"}', exp_samples: []}
      - eval_time: 2m
        expr: ALERTS{alertname="EtcdQuorumLost",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdQuorumLost",alertstate="firing",cluster="prod",severity="critical",origin="exporter",kind="quorum_lost",type="cluster_health"}'}
      - {eval_time: 8m45s, expr: 'count(ALERTS{alertname="EtcdQuorumLost",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdQuorumLost",alertstate="firing"}', exp_samples: []}

  - name: an election lasts only seconds and does not page
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x3 1x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count_over_time(ALERTS{alertname="EtcdQuorumLost",alertstate="firing"}[10m])', exp_samples: []}

  - name: one exporter that sees a quorum is enough, and two that see none raise one alert
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="one",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
      - {series: 'etcd_monitor_cluster_identity{cluster="one",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="one",instance="b:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_identity{cluster="one",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="both",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
      - {series: 'etcd_monitor_cluster_identity{cluster="both",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="both",instance="b:8080",job="etcd-monitor"}', values: '0x40'}
      - {series: 'etcd_monitor_cluster_identity{cluster="both",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'count by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="both"}'}]}

  - name: an exporter restart during an outage neither ends the page nor starts another one
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x20 stale _x7 0x40'}
    promql_expr_test:
      - {eval_time: 12m, expr: 'count_over_time(ALERTS{alertname="EtcdQuorumLost",alertstate="firing"}[11m])', exp_samples: [{value: 44, labels: '{alertname="EtcdQuorumLost",alertstate="firing",cluster="prod",severity="critical",origin="exporter",kind="quorum_lost",type="cluster_health"}'}]}

  - name: the message about a lost quorum
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_quorum_size{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '2x20'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_up{cluster="other",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
    alert_rule_test:
      - alertname: EtcdQuorumLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: critical, origin: exporter, kind: quorum_lost, type: cluster_health}
            exp_annotations:
              summary: etcd cluster prod has lost its quorum.
              description: >-
                Writes to prod are failing. Do not remove members or use --force-new-cluster.
              resolved: etcd cluster prod had lost its quorum.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdQuorumLost.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: a cluster that does not respond pages after two minutes
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x19 1x40'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale _x19 1x40'}
      - {series: 'etcd_monitor_cluster_up{cluster="seen by one",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_cluster_identity{cluster="seen by one",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_cluster_up{cluster="seen by one",instance="b:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_cluster_identity{cluster="seen by one",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 2m45s, expr: 'ALERTS{alertname="EtcdClusterUnreachable",alertstate="firing"}', exp_samples: []}
      - eval_time: 3m
        expr: ALERTS{alertname="EtcdClusterUnreachable",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdClusterUnreachable",alertstate="firing",cluster="prod",severity="critical",origin="exporter",kind="cluster_unreachable",type="cluster_health"}'}
      - {eval_time: 10m45s, expr: 'count(ALERTS{alertname="EtcdClusterUnreachable",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 11m, expr: 'ALERTS{alertname="EtcdClusterUnreachable",alertstate="firing"}', exp_samples: []}

  - name: a cluster that does not respond for less than two minutes does not page
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x7 1x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count_over_time(ALERTS{alertname="EtcdClusterUnreachable",alertstate="firing"}[10m])', exp_samples: []}

  - name: the message gives the reasons, whatever the name of the cluster
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="a \"b\" {c}",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_unreachable{cluster="a \"b\" {c}",instance="a:8080",job="etcd-monitor",member="m1",endpoint="http://m1:2379",reason="refused"}', values: '1x20'}
      - {series: 'etcd_monitor_member_unreachable{cluster="a \"b\" {c}",instance="a:8080",job="etcd-monitor",member="m2",endpoint="http://m2:2379",reason="refused"}', values: '1x20'}
    alert_rule_test:
      - alertname: EtcdClusterUnreachable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: 'a "b" {c}', severity: critical, origin: exporter, kind: cluster_unreachable, type: cluster_health}
            exp_annotations:
              summary: No member of etcd cluster a "b" {c} is responding.
              description: >-
                etcd-monitor cannot reach a "b" {c}. Clients may or may not be affected.
              resolved: etcd cluster a "b" {c} was unreachable.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='a "b" {c}'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterUnreachable.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=a+%22b%22+%7Bc%7D

  - name: a cluster that disappears fires after ten minutes, for an hour
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="gone",instance="a:8080",job="etcd-monitor"}', values: '1x10 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="stays",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_up{cluster="moves to another exporter",instance="a:8080",job="etcd-monitor"}', values: '1x10 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="moves to another exporter",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x10 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="moves to another exporter",instance="b:8080",job="etcd-monitor"}', values: '_x10 1x90'}
      - {series: 'etcd_monitor_cluster_identity{cluster="moves to another exporter",subject="name",instance="b:8080",job="etcd-monitor"}', values: '_x10 1x90'}
    promql_expr_test:
      - {eval_time: 20m45s, expr: 'ALERTS{alertname="EtcdClusterNoLongerObserved",alertstate="firing"}', exp_samples: []}
      - eval_time: 21m
        expr: ALERTS{alertname="EtcdClusterNoLongerObserved",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdClusterNoLongerObserved",alertstate="firing",cluster="gone",severity="warning",origin="exporter",kind="cluster_not_observed",type="monitoring"}'}
      - {eval_time: 69m45s, expr: 'count(ALERTS{alertname="EtcdClusterNoLongerObserved",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 70m15s, expr: 'ALERTS{alertname="EtcdClusterNoLongerObserved"}', exp_samples: []}

  - name: two of three members are a quorum without fault tolerance
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_voters{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '3x100'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '3x3 2x31 3x60'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '3x3 2x31 3x60'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x31 1x60'}
    promql_expr_test:
      - {eval_time: 5m45s, expr: 'ALERTS{alertname="EtcdNoFaultTolerance",alertstate="firing"}', exp_samples: []}
      - eval_time: 6m
        expr: ALERTS{alertname="EtcdNoFaultTolerance",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdNoFaultTolerance",alertstate="firing",cluster="prod",severity="warning",origin="exporter",kind="no_fault_tolerance",type="cluster_health"}'}
      - {eval_time: 11m45s, expr: 'count(ALERTS{alertname="EtcdNoFaultTolerance",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 12m, expr: 'ALERTS{alertname="EtcdNoFaultTolerance",alertstate="firing"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdNoFaultTolerance
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: warning, origin: exporter, kind: no_fault_tolerance, type: cluster_health}
            exp_annotations:
              summary: Too few voting members of etcd cluster prod are working.
              description: >-
                One more failure would cost the cluster its quorum. Do not restart or defragment a working member of prod.
              resolved: Too few voting members of etcd cluster prod were working.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNoFaultTolerance.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: no alert on fault tolerance with one or two members, or without a quorum
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="one",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_identity{cluster="one",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="one",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_voters{cluster="one",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="one",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="one",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="one",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      # Another exporter cannot reach it, and does not know that it has only one
      # member.
      - {series: 'etcd_monitor_cluster_up{cluster="one",instance="b:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_cluster_identity{cluster="one",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="one",name="min_available_nodes",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="one",name="min_available_nodes",instance="b:8080",job="etcd-monitor"}', values: '2x100'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_voters{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '2x100'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '2x100'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '2x100'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="lost",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_cluster_voters{cluster="lost",instance="a:8080",job="etcd-monitor"}', values: '3x100'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="lost",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="lost",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="lost",instance="a:8080",job="etcd-monitor"}', values: '-2x100'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'count_over_time(ALERTS{alertname="EtcdNoFaultTolerance",alertstate="firing"}[20m])', exp_samples: []}

  - name: if four of five members are required, the second one that is down fires
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="five",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="five",instance="a:8080",job="etcd-monitor",name="min_available_nodes"}', values: '4x100'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="five",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_voters{cluster="five",instance="a:8080",job="etcd-monitor"}', values: '5x100'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="five",instance="a:8080",job="etcd-monitor"}', values: '4x40 3x60'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="five",instance="a:8080",job="etcd-monitor"}', values: '4x40 3x60'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="five",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EtcdNoFaultTolerance"}', exp_samples: []}
      - {eval_time: 16m, expr: 'count by (cluster) (ALERTS{alertname="EtcdNoFaultTolerance",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="five"}'}]}
    alert_rule_test:
      - alertname: EtcdNoFaultTolerance
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: five, severity: warning, origin: exporter, kind: no_fault_tolerance, type: cluster_health}
            exp_annotations:
              summary: Too few voting members of etcd cluster five are working.
              description: >-
                Fewer members are up than min_available_nodes requires. Do not restart or defragment a working member of five.
              resolved: Too few voting members of etcd cluster five were working.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='five'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNoFaultTolerance.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=five
