# How long the rules use the last value of a series. '1x3' is 1 1 1 1, and _
# for a missing sample.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  # With five voting members, four changes are allowed.
  - name: the cluster size is kept for an hour, like the leader changes
    interval: 15m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="remembered",instance="a:8080",job="etcd-monitor"}', values: '1x7'}
      - {series: 'etcd_monitor_threshold{cluster="remembered",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x7'}
      - {series: 'etcd_monitor_cluster_up{cluster="forgotten",instance="a:8080",job="etcd-monitor"}', values: '1x7'}
      - {series: 'etcd_monitor_threshold{cluster="forgotten",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x7'}
      - {series: 'etcd_monitor_cluster_up{cluster="disputed",instance="a:8080",job="etcd-monitor"}', values: '1x7'}
      - {series: 'etcd_monitor_threshold{cluster="disputed",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x7'}
      - {series: 'etcd_monitor_cluster_up{cluster="one sees more",instance="a:8080",job="etcd-monitor"}', values: '1x7'}
      - {series: 'etcd_monitor_threshold{cluster="one sees more",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x7'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="remembered",instance="a:8080",job="etcd-monitor"}', values: '10x4 14x1'}
      - {series: 'etcd_monitor_cluster_voters{cluster="remembered",instance="a:8080",job="etcd-monitor"}', values: '_ _ _ 3 _x3'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="forgotten",instance="a:8080",job="etcd-monitor"}', values: '10x4 14x1'}
      - {series: 'etcd_monitor_cluster_voters{cluster="forgotten",instance="a:8080",job="etcd-monitor"}', values: '3 _x6'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="disputed",instance="a:8080",job="etcd-monitor"}', values: '10x4 14x1'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="disputed",instance="b:8080",job="etcd-monitor"}', values: '10x4 14x1'}
      - {series: 'etcd_monitor_cluster_voters{cluster="disputed",instance="a:8080",job="etcd-monitor"}', values: '3x6'}
      - {series: 'etcd_monitor_cluster_voters{cluster="disputed",instance="b:8080",job="etcd-monitor"}', values: '5x6'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="one sees more",instance="a:8080",job="etcd-monitor"}', values: '10x4 14x1'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="one sees more",instance="b:8080",job="etcd-monitor"}', values: '10x6'}
      - {series: 'etcd_monitor_cluster_voters{cluster="one sees more",instance="a:8080",job="etcd-monitor"}', values: '3x6'}
    promql_expr_test:
      - eval_time: 1h30m
        expr: count by (cluster) (ALERTS{alertname="EtcdLeaderFlapping"})
        exp_samples:
          - {value: 1, labels: '{cluster="remembered"}'}
          - {value: 1, labels: '{cluster="one sees more"}'}

  # The larger value of two exporters counts. After five minutes, the values end, or
  # those that they are compared with.
  - name: values of members are kept for three minutes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_db_size_bytes",instance="a:8080",job="etcd-monitor"}', values: '8589934592x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.1x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '0.8x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x10'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '10000x10'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100x5'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '200x5'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '101x5'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '201x5'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '102x5'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '202x5'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '103x5'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '203x5'}
      - {series: 'etcd_monitor_member_compact_revision{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '104x5'}
      - {series: 'etcd_monitor_member_compact_revision{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '204x5'}
      - {series: 'etcd_monitor_member_watchers{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '105x5'}
      - {series: 'etcd_monitor_member_watchers{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '205x5'}
      - {series: 'etcd_monitor_cluster_unstarted{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x5'}
      - {series: 'etcd_monitor_cluster_unstarted{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '1x5'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="memory_bytes",instance="a:8080",job="etcd-monitor"}', values: '1000x10'}
      - {series: 'etcd_monitor_member_resident_memory_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '999x5'}
      - {series: 'etcd_monitor_member_resident_memory_bytes{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '1001x5'}
      - {series: 'etcd_monitor_member_resident_memory_bytes{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1000x5'}
      - {series: 'etcd_monitor_member_open_fds{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x5'}
      - {series: 'etcd_monitor_member_max_fds{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '10000x10'}
      - {series: 'etcd_monitor_member_open_fds{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '9000x5'}
      - {series: 'etcd_monitor_member_max_fds{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '10000x10'}
      - {series: 'etcd_monitor_member_leases_granted_total{cluster="m1",member="m1",instance="a:8080",job="etcd-monitor"}', values: '300000x5'}
      - {series: 'etcd_monitor_member_leases_granted_total{cluster="m1",member="m1",instance="b:8080",job="etcd-monitor"}', values: '300000x5'}
      - {series: 'etcd_monitor_member_leases_revoked_total{cluster="m1",member="m1",instance="a:8080",job="etcd-monitor"}', values: '250000x10'}
      - {series: 'etcd_monitor_member_leases_revoked_total{cluster="m1",member="m1",instance="b:8080",job="etcd-monitor"}', values: '150000x10'}
      - {series: 'etcd_monitor_member_open_fds{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1000x10'}
      - {series: 'etcd_monitor_member_max_fds{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '10000x5'}
      - {series: 'etcd_monitor_member_open_fds{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '9000x10'}
      - {series: 'etcd_monitor_member_max_fds{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '10000x5'}
      - {series: 'etcd_monitor_member_leases_granted_total{cluster="m2",member="m1",instance="a:8080",job="etcd-monitor"}', values: '300000x10'}
      - {series: 'etcd_monitor_member_leases_granted_total{cluster="m2",member="m1",instance="b:8080",job="etcd-monitor"}', values: '300000x10'}
      - {series: 'etcd_monitor_member_leases_revoked_total{cluster="m2",member="m1",instance="a:8080",job="etcd-monitor"}', values: '250000x5'}
      - {series: 'etcd_monitor_member_leases_revoked_total{cluster="m2",member="m1",instance="b:8080",job="etcd-monitor"}', values: '150000x5'}
      - {series: 'etcd_monitor_cluster_up{cluster="m1",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="m1",name="leases",instance="a:8080",job="etcd-monitor"}', values: '100000x10'}
      - {series: 'etcd_monitor_cluster_up{cluster="m2",instance="a:8080",job="etcd-monitor"}', values: '1x10'}
      - {series: 'etcd_monitor_threshold{cluster="m2",name="leases",instance="a:8080",job="etcd-monitor"}', values: '100000x10'}
    promql_expr_test:
      - eval_time: 7m
        expr: '{__name__=~"etcd_monitor:(db_.*_bytes|db_quota_ratio|watchers)"}'
        exp_samples:
          - {value: 200, labels: 'etcd_monitor:db_size_bytes{cluster="prod",member="m1"}'}
          - {value: 201, labels: 'etcd_monitor:db_in_use_bytes{cluster="prod",member="m1"}'}
          - {value: 202, labels: 'etcd_monitor:db_quota_bytes{cluster="prod",member="m1"}'}
          - {value: 0.9900990099009901, labels: 'etcd_monitor:db_quota_ratio{cluster="prod",member="m1"}'}
          - {value: 205, labels: 'etcd_monitor:watchers{cluster="prod",member="m1"}'}
      - eval_time: 7m
        expr: '{__name__=~"etcd_monitor:.*revision"}'
        exp_samples:
          - {value: 203, labels: 'etcd_monitor:revision{cluster="prod"}'}
          - {value: 204, labels: 'etcd_monitor:compact_revision{cluster="prod"}'}
      - {eval_time: 7m, expr: 'count by (cluster) (ALERTS{alertname="EtcdMemberUnstarted"})', exp_samples: [{value: 1, labels: '{cluster="prod"}'}]}
      - eval_time: 7m
        expr: count by (cluster, member) (ALERTS{alertname="EtcdMemoryHigh"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m1"}'}
      - eval_time: 7m
        expr: count by (cluster, member) (ALERTS{alertname="EtcdFileDescriptorsNearLimit"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m1"}'}
          - {value: 1, labels: '{cluster="prod",member="m2"}'}
      - eval_time: 7m
        expr: count by (cluster) (ALERTS{alertname="EtcdLeaseExplosion"})
        exp_samples:
          - {value: 1, labels: '{cluster="m1"}'}
          - {value: 1, labels: '{cluster="m2"}'}
      - {eval_time: 9m, expr: '{__name__=~"etcd_monitor:(db_.*_bytes|db_quota_ratio|watchers)"}', exp_samples: []}
      - {eval_time: 9m, expr: '{__name__=~"etcd_monitor:.*revision"}', exp_samples: []}
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdMemberUnstarted"}', exp_samples: []}
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdMemoryHigh"}', exp_samples: []}
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdFileDescriptorsNearLimit"}', exp_samples: []}
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdLeaseExplosion"}', exp_samples: []}

  # All series end after three minutes, and count for another 15 minutes.
  - name: past values of members that no longer respond
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="certificate_warning_seconds",instance="a:8080",job="etcd-monitor"}', values: '1209600x25'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="certificate_critical_seconds",instance="a:8080",job="etcd-monitor"}', values: '172800x25'}
      - {series: 'etcd_monitor_cluster_up{cluster="dev",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="dev",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_member_is_learner{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_member_is_learner{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '1x2'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m1",version="3.6.16",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m2",version="3.5.35",instance="a:8080",job="etcd-monitor"}', values: '1x2'}
      - {series: 'etcd_monitor_member_downgrade_enabled{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_member_downgrade_enabled{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '1x2'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="certificate_warning_seconds",instance="a:8080",job="etcd-monitor"}', values: '100x25'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="certificate_critical_seconds",instance="a:8080",job="etcd-monitor"}', values: '100x25'}
      # Two exporters report the same file, but only one has reloaded it. The other
      # certificates are valid for longer.
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="e1",file="f1",subject="s",instance="a:8080",job="etcd-monitor"}', values: '100000x2'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="e1",file="f1",subject="s",instance="b:8080",job="etcd-monitor"}', values: '900000000x2'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="e1",file="f2",subject="s",instance="a:8080",job="etcd-monitor"}', values: '900000000x2'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="e2",file="f1",subject="s",instance="a:8080",job="etcd-monitor"}', values: '900000000x2'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="e1",file="f2",subject="s2",instance="a:8080",job="etcd-monitor"}', values: '100000x2'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="e1",file="f3",subject="s2",instance="a:8080",job="etcd-monitor"}', values: '100000x2'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="e2",file="f3",subject="s2",instance="a:8080",job="etcd-monitor"}', values: '100000x2'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="dev",endpoint="e1",file="",subject="s",instance="a:8080",job="etcd-monitor"}', values: '100000x2'}
    promql_expr_test:
      - eval_time: 12m
        expr: count by (cluster, member) (ALERTS{alertname="EtcdLearnerStuck"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m1"}'}
      - {eval_time: 12m, expr: 'count by (cluster) (ALERTS{alertname="EtcdVersionSkew"})', exp_samples: [{value: 1, labels: '{cluster="prod"}'}]}
      - {eval_time: 12m, expr: 'count by (cluster) (ALERTS{alertname="EtcdDowngradeOpen"})', exp_samples: [{value: 1, labels: '{cluster="prod"}'}]}
      - eval_time: 12m
        expr: count by (cluster, endpoint, file, subject, severity) (ALERTS{alertname="EtcdCertificateExpiring"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",endpoint="e1",file="f1",subject="s",severity="warning"}'}
          - {value: 1, labels: '{cluster="prod",endpoint="e1",file="f1",subject="s",severity="critical"}'}
          - {value: 1, labels: '{cluster="prod",endpoint="e1",file="f2",subject="s2",severity="warning"}'}
          - {value: 1, labels: '{cluster="prod",endpoint="e1",file="f2",subject="s2",severity="critical"}'}
          - {value: 1, labels: '{cluster="prod",endpoint="e1",file="f3",subject="s2",severity="warning"}'}
          - {value: 1, labels: '{cluster="prod",endpoint="e1",file="f3",subject="s2",severity="critical"}'}
          - {value: 1, labels: '{cluster="prod",endpoint="e2",file="f3",subject="s2",severity="warning"}'}
          - {value: 1, labels: '{cluster="prod",endpoint="e2",file="f3",subject="s2",severity="critical"}'}
      - {eval_time: 22m, expr: 'ALERTS{alertname="EtcdLearnerStuck"}', exp_samples: []}
      - {eval_time: 22m, expr: 'ALERTS{alertname="EtcdVersionSkew"}', exp_samples: []}
      - {eval_time: 22m, expr: 'ALERTS{alertname="EtcdDowngradeOpen"}', exp_samples: []}
      - {eval_time: 22m, expr: 'ALERTS{alertname="EtcdCertificateExpiring"}', exp_samples: []}

  # 100 per second for three minutes, which is a rate of 80 over five.
  - name: the lag is compared with the write rate over five minutes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000000x10 1006000+6000x5'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1000000x10 1003300+6000x5'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1000000x10 1004300+6000x5'}
    promql_expr_test:
      - {eval_time: 13m, expr: 'count by (member) (ALERTS{alertname="EtcdRevisionLag"})', exp_samples: [{value: 1, labels: '{member="m2"}'}]}
