# The state of one cluster or member must not affect the alerts of others. If
# exporters disagree, the rules decide which one counts. '1x3' is 1 1 1 1.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 30s

tests:
  # In "one sees more", one exporter sees fault tolerance. In "no tolerance",
  # neither does, and the alert combines values of both. Another cluster is being
  # defragmented.
  - name: two exporters disagree on the fault tolerance
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="one sees more",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_identity{cluster="one sees more",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="one sees more",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_voters{cluster="one sees more",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="one sees more",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="one sees more",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="one sees more",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_identity{cluster="one sees more",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="one sees more",instance="b:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_cluster_voters{cluster="one sees more",instance="b:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="one sees more",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="one sees more",instance="b:8080",job="etcd-monitor"}', values: '2x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="no tolerance",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_identity{cluster="no tolerance",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="no tolerance",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_cluster_voters{cluster="no tolerance",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="no tolerance",instance="a:8080",job="etcd-monitor"}', values: '2x20'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="no tolerance",instance="a:8080",job="etcd-monitor"}', values: '2x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="no tolerance",instance="b:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_cluster_identity{cluster="no tolerance",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="no tolerance",instance="b:8080",job="etcd-monitor"}', values: '-1x20'}
      - {series: 'etcd_monitor_cluster_voters{cluster="no tolerance",instance="b:8080",job="etcd-monitor"}', values: '2x20'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="no tolerance",instance="b:8080",job="etcd-monitor"}', values: '2x20'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="no tolerance",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="defragmented",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="defragmented",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_cluster_voters{cluster="defragmented",instance="a:8080",job="etcd-monitor"}', values: '3x20'}
      - {series: 'etcd_monitor_cluster_voters_up{cluster="defragmented",instance="a:8080",job="etcd-monitor"}', values: '2x20'}
      - {series: 'etcd_monitor_cluster_voters_confirmed{cluster="defragmented",instance="a:8080",job="etcd-monitor"}', values: '2x20'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="defragmented",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x8 0x12'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="defragmented",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x20'}
    promql_expr_test:
      - eval_time: 5m30s
        expr: count by (cluster, alertstate) (ALERTS{alertname="EtcdNoFaultTolerance"})
        exp_samples:
          - {value: 1, labels: '{cluster="no tolerance",alertstate="firing"}'}
      - eval_time: 7m
        expr: count by (cluster, alertstate) (ALERTS{alertname="EtcdNoFaultTolerance"})
        exp_samples:
          - {value: 1, labels: '{cluster="no tolerance",alertstate="firing"}'}
          - {value: 1, labels: '{cluster="defragmented",alertstate="pending"}'}
    alert_rule_test:
      - alertname: EtcdNoFaultTolerance
        eval_time: 5m30s
        exp_alerts:
          - exp_labels: {cluster: no tolerance, severity: warning, origin: exporter, kind: no_fault_tolerance, type: cluster_health}
            exp_annotations:
              summary: Too few voting members of etcd cluster no tolerance are working.
              description: >-
                One more failure would cost the cluster its quorum. Do not restart or defragment a working member of no tolerance.
              resolved: Too few voting members of etcd cluster no tolerance were working.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='no tolerance'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNoFaultTolerance.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=no+tolerance

  - name: a partition that only one exporter suspects, and a cluster without a quorum
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_member_partition_suspected{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_member_partition_suspected{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_member_partition_suspected{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_member_partition_suspected{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="down",instance="a:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_cluster_identity{cluster="down",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="down",instance="b:8080",job="etcd-monitor"}', values: '0x10'}
      - {series: 'etcd_monitor_cluster_identity{cluster="down",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_member_partition_suspected{cluster="down",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_member_partition_suspected{cluster="down",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x10'}
    promql_expr_test:
      - eval_time: 4m
        expr: count by (cluster, member, kind, severity) (ALERTS{alertname="EtcdNetworkPartition",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m1",kind="network_partition",severity="warning"}'}
          - {value: 1, labels: '{cluster="prod",kind="exporters_disagree",severity="warning"}'}
          - {value: 1, labels: '{cluster="down",member="m1",kind="network_partition",severity="warning"}'}
          - {value: 1, labels: '{cluster="down",member="m1",kind="network_partition",severity="critical"}'}

  - name: a member that only one exporter reaches, and a defragmentation that only one sees
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m3",instance="b:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m3",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
    promql_expr_test:
      - eval_time: 5m
        expr: count by (cluster, member, alertstate) (ALERTS{alertname="EtcdMemberDown"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m3",alertstate="firing"}'}
