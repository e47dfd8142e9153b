# A page ends when a running exporter shows that its subject was removed, and not before.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a silent endpoint holds its pages until the member list loses a member
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="removed",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_threshold{cluster="removed",name="certificate_warning_seconds",instance="a:8080",job="etcd-monitor"}', values: '1209600x30'}
      - {series: 'etcd_monitor_threshold{cluster="removed",name="certificate_critical_seconds",instance="a:8080",job="etcd-monitor"}', values: '172800x30'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="removed",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_ids{cluster="removed",instance="a:8080",job="etcd-monitor"}', values: '2x12 1x17'}
      - {series: 'etcd_monitor_member_info{cluster="removed",member="m1",member_id="a1",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_member_info{cluster="removed",member="m3",member_id="a3",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_member_unreachable{cluster="removed",endpoint="https://m3:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '_x13 1x17'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="removed",endpoint="https://m3:2379",subject="CN=m3",instance="a:8080",job="etcd-monitor"}', values: '9000x12 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="listed",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_threshold{cluster="listed",name="certificate_warning_seconds",instance="a:8080",job="etcd-monitor"}', values: '1209600x30'}
      - {series: 'etcd_monitor_threshold{cluster="listed",name="certificate_critical_seconds",instance="a:8080",job="etcd-monitor"}', values: '172800x30'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="listed",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_ids{cluster="listed",instance="a:8080",job="etcd-monitor"}', values: '2x12 1x17'}
      - {series: 'etcd_monitor_member_info{cluster="listed",member="m1",member_id="a1",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_member_info{cluster="listed",member="m3",member_id="a3",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_member_unreachable{cluster="listed",endpoint="https://m3:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '_x13 1x17'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="listed",endpoint="https://m3:2379",subject="CN=m3",instance="a:8080",job="etcd-monitor"}', values: '9000x12 stale'}
    promql_expr_test:
      - eval_time: 12m
        expr: group by (cluster) (ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="listed"}'}, {value: 1, labels: '{cluster="removed"}'}]
      - eval_time: 12m
        expr: group by (cluster) (ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="listed"}'}, {value: 1, labels: '{cluster="removed"}'}]
      - eval_time: 26m
        expr: group by (cluster) (ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="listed"}'}]
      - eval_time: 26m
        expr: group by (cluster) (ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="listed"}'}]

  - name: a successor without the cluster ends its page, and that of EtcdMonitorDown never begins
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="old",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="old",instance="a:8080",job="etcd-monitor"}', values: '0x12 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '_x14 1x20'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor"}', values: '_x14 1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '_x14 1x20'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '_x14 1x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '_x14 1x20'}
    promql_expr_test:
      - eval_time: 12m
        expr: group by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="old"}'}]
      - eval_time: 25m
        expr: group by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: []
      - eval_time: 22m
        expr: group by (cluster) (ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"})
        exp_samples: []

  - name: a successor that comes after twenty minutes ends EtcdMonitorDown too
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="old",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="old",instance="a:8080",job="etcd-monitor"}', values: '0x12 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '_x33 1x20'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor"}', values: '_x33 1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '_x33 1x20'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '_x33 1x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '_x33 1x20'}
    promql_expr_test:
      - eval_time: 32m
        expr: group by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="old"}'}]
      - eval_time: 42m
        expr: group by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: []
      - eval_time: 42m
        expr: group by (cluster) (ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"})
        exp_samples: []

  - name: other exporters of the job are no successors, as for EtcdMonitorDown
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="old",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="old",instance="a:8080",job="etcd-monitor"}', values: '0x12 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'up{instance="c:8080",job="etcd-monitor"}', values: '_x14 1x20'}
      - {series: 'etcd_monitor_build_info{instance="c:8080",job="etcd-monitor"}', values: '_x14 1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="other",instance="c:8080",job="etcd-monitor"}', values: '_x14 1x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="other",instance="c:8080",job="etcd-monitor"}', values: '_x14 1x20'}
    promql_expr_test:
      - eval_time: 30m
        expr: group by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="old"}'}]

  - name: another exporter that gets a new address is no successor
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m1",member_id="1",cluster_id="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="old",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="old",instance="a:8080",job="etcd-monitor"}', values: '0x12 stale'}
      - {series: 'etcd_monitor_member_info{cluster="old",member="m1",member_id="1",cluster_id="old",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '1x18 stale'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor"}', values: '1x18 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '1x18 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x18 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '1x18 stale'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m1",member_id="1",cluster_id="prod",instance="b:8080",job="etcd-monitor"}', values: '1x18 stale'}
      - {series: 'up{instance="c:8080",job="etcd-monitor"}', values: '_x19 1x20'}
      - {series: 'etcd_monitor_build_info{instance="c:8080",job="etcd-monitor"}', values: '_x19 1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="c:8080",job="etcd-monitor"}', values: '_x19 1x20'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="c:8080",job="etcd-monitor"}', values: '_x19 1x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="c:8080",job="etcd-monitor"}', values: '_x19 1x20'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m1",member_id="1",cluster_id="prod",instance="c:8080",job="etcd-monitor"}', values: '_x19 1x20'}
    promql_expr_test:
      - eval_time: 32m
        expr: group by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="old"}'}]
      - eval_time: 32m
        expr: count(ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1}]

  - name: a successor still counts when the old target goes at last
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x12 0x16 stale'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m1",member_id="1",cluster_id="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="old",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="old",instance="a:8080",job="etcd-monitor"}', values: '0x12 stale'}
      - {series: 'etcd_monitor_member_info{cluster="old",member="m1",member_id="1",cluster_id="old",instance="a:8080",job="etcd-monitor"}', values: '1x12 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '_x15 1x30'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor"}', values: '_x15 1x30'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '_x15 1x30'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '_x15 1x30'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '_x15 1x30'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m1",member_id="1",cluster_id="prod",instance="b:8080",job="etcd-monitor"}', values: '_x15 1x30'}
    promql_expr_test:
      - eval_time: 29m
        expr: group by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="old"}'}]
      - eval_time: 40m
        expr: group by (cluster) (ALERTS{alertname="EtcdQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: []
      - eval_time: 40m
        expr: group by (cluster) (ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"})
        exp_samples: []

  - name: an earlier removal ends no page while a listed member is silent
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_ids{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x4 2x4 1x10'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m9",member_id="a9",instance="a:8080",job="etcd-monitor"}', values: '1 stale'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m3",member_id="a3",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_configured{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_unreachable{cluster="prod",endpoint="https://m3:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '_x10 1x10'}
    promql_expr_test:
      - eval_time: 20m
        expr: group by (cluster) (ALERTS{alertname="EtcdClusterIDMismatch",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="prod"}'}]

  - name: an exporter that vanishes in its first minutes is not its own successor, and EtcdMonitorDown names it
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x3 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x3 stale'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m1",cluster_id="c1",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale'}
    promql_expr_test:
      - eval_time: 20m
        expr: group by (cluster, instance) (ALERTS{alertname=~"EtcdQuorumLost|EtcdMonitorDown",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="prod"}'}, {value: 1, labels: '{instance="a:8080"}'}]
