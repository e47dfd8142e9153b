# Partitions, split brain, mixed-up clusters, elections.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 15s

tests:
  - name: a member that is cut off for a minute warns, and pages if the quorum is lost
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_partition_suspected{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_member_partition_suspected{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x3 1x19 0x40'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x11 0x11 1x40'}
    promql_expr_test:
      - {eval_time: 1m45s, expr: 'ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"}', exp_samples: []}
      - eval_time: 2m
        expr: ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdNetworkPartition",alertstate="firing",cluster="prod",member="m2",severity="warning",origin="exporter",kind="network_partition",type="network_partition"}'}
      - {eval_time: 3m45s, expr: 'ALERTS{alertname="EtcdNetworkPartition",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 4m
        expr: ALERTS{alertname="EtcdNetworkPartition",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdNetworkPartition",alertstate="firing",cluster="prod",member="m2",severity="critical",origin="exporter",kind="network_partition",type="network_partition"}'}
      - {eval_time: 8m45s, expr: 'count by (severity) (ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"})', exp_samples: [{value: 1, labels: '{severity="critical"}'}, {value: 1, labels: '{severity="warning"}'}]}
      - {eval_time: 9m, expr: 'count by (severity) (ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"})', exp_samples: [{value: 1, labels: '{severity="critical"}'}]}
      - {eval_time: 10m45s, expr: 'count by (severity) (ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"})', exp_samples: [{value: 1, labels: '{severity="critical"}'}]}
      - {eval_time: 11m, expr: 'ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdNetworkPartition
        eval_time: 2m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m2, severity: warning, origin: exporter, kind: network_partition, type: network_partition}
            exp_annotations:
              summary: Member m2 of etcd cluster prod is cut off from its peers.
              description: >-
                m2 in prod has no current leader, so its clients cannot write. Check the quorum before you stop a member.
              resolved: Member m2 of etcd cluster prod was cut off from its peers.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNetworkPartition.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: an election, which looks like a partition for seconds, does not fire
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_partition_suspected{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x3 1x3 0x30'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x3 1x30'}
    promql_expr_test:
      - {eval_time: 7m, expr: 'count_over_time(ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"}[7m])', exp_samples: []}

  - name: two exporters, one of them on the side without a quorum
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '1x3 0x7 1x40'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x52'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="agreed",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_cluster_identity{cluster="agreed",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="agreed",instance="b:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_cluster_identity{cluster="agreed",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 1m45s, expr: 'ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"}', exp_samples: []}
      - eval_time: 2m
        expr: ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdNetworkPartition",alertstate="firing",cluster="prod",severity="warning",origin="exporter",kind="exporters_disagree",type="network_partition"}'}
      - {eval_time: 5m45s, expr: 'count(ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 6m, expr: 'ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"}', exp_samples: []}

  - name: exporters scraped at different moments of an election disagree for less than a minute
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '1x3 0x3 1x40'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x48'}
    promql_expr_test:
      - {eval_time: 7m, expr: 'count_over_time(ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"}[7m])', exp_samples: []}

  - name: two lasting leaders page after half a minute
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_split_brain{cluster="prod",reason="leaders",instance="a:8080",job="etcd-monitor"}', values: '0x3 1x3 0x40'}
      - {series: 'etcd_monitor_cluster_split_brain{cluster="prod",reason="cluster_id",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
    promql_expr_test:
      - {eval_time: 1m15s, expr: 'ALERTS{alertname="EtcdSplitBrain",alertstate="firing"}', exp_samples: []}
      - eval_time: 1m30s
        expr: ALERTS{alertname="EtcdSplitBrain",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdSplitBrain",alertstate="firing",cluster="prod",severity="critical",origin="exporter",kind="split_brain",type="leader_election"}'}
      - {eval_time: 4m45s, expr: 'count(ALERTS{alertname="EtcdSplitBrain",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 5m, expr: 'ALERTS{alertname="EtcdSplitBrain",alertstate="firing"}', exp_samples: []}

  - name: a deposed leader that still claims to lead for a moment is not a split brain
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_leader_claims{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 2x3 1x20'}
      - {series: 'etcd_monitor_cluster_split_brain{cluster="prod",reason="leaders",instance="a:8080",job="etcd-monitor"}', values: '0x3 1x1 0x40'}
    promql_expr_test:
      - {eval_time: 7m, expr: 'count_over_time(ALERTS{alertname="EtcdSplitBrain",alertstate="firing"}[7m])', exp_samples: []}

  - name: endpoints of two clusters page once, not twice
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_ids{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 2x11 1x40'}
      - {series: 'etcd_monitor_cluster_split_brain{cluster="prod",reason="cluster_id",instance="a:8080",job="etcd-monitor"}', values: '0x3 1x11 0x40'}
    promql_expr_test:
      - {eval_time: 2m45s, expr: 'ALERTS{alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 3m
        expr: ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing",cluster="prod",severity="critical",origin="exporter",kind="cluster_id_mismatch",type="cluster_health"}'}
      - {eval_time: 3m, expr: 'ALERTS{alertname="EtcdSplitBrain"}', exp_samples: []}
      - {eval_time: 6m45s, expr: 'count(ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 7m, expr: 'ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing"}', exp_samples: []}

  - name: a second cluster ID that disappears within two minutes does not fire
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_ids{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 2x7 1x40'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count_over_time(ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing"}[9m])', exp_samples: []}

  - name: two exporters that monitor different clusters under one name
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_info{cluster="default",member="m1",cluster_id="abc",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_info{cluster="default",member="m2",cluster_id="abc",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_info{cluster="default",member="m1",cluster_id="def",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m1",cluster_id="abc",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m1",cluster_id="abc",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
      # A restored cluster: one exporter still remembers a silent member of the old one.
      - {series: 'etcd_monitor_member_info{cluster="restored",member="m1",cluster_id="new",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_info{cluster="restored",member="m2",cluster_id="old",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_info{cluster="restored",member="m1",cluster_id="new",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing",cluster="default",severity="warning",origin="exporter",kind="cluster_id_mismatch",type="cluster_health"}'}
