# A value exactly at the limit is allowed, the next one is not. '1x3' is 1 1 1 1.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  # With two samples within an hour, half an hour apart, increase() would return twice
  # the difference.
  - name: as many leader changes as the limit are allowed
    interval: 30m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="below",instance="a:8080",job="etcd-monitor"}', values: '1x2'}
      - {series: 'etcd_monitor_cluster_up{cluster="on",instance="a:8080",job="etcd-monitor"}', values: '1x2'}
      - {series: 'etcd_monitor_cluster_up{cluster="above",instance="a:8080",job="etcd-monitor"}', values: '1x2'}
      - {series: 'etcd_monitor_cluster_up{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '1x2'}
      - {series: 'etcd_monitor_threshold{cluster="two",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x2'}
      - {series: 'etcd_monitor_threshold{cluster="below",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '5x2'}
      - {series: 'etcd_monitor_cluster_voters{cluster="below",instance="a:8080",job="etcd-monitor"}', values: '3x2'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="below",instance="a:8080",job="etcd-monitor"}', values: '10 10 14'}
      - {series: 'etcd_monitor_threshold{cluster="on",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '4x2'}
      - {series: 'etcd_monitor_cluster_voters{cluster="on",instance="a:8080",job="etcd-monitor"}', values: '3x2'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="on",instance="a:8080",job="etcd-monitor"}', values: '10 10 14'}
      - {series: 'etcd_monitor_threshold{cluster="above",name="max_leader_changes_per_hour",instance="a:8080",job="etcd-monitor"}', values: '3x2'}
      - {series: 'etcd_monitor_cluster_voters{cluster="above",instance="a:8080",job="etcd-monitor"}', values: '3x2'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="above",instance="a:8080",job="etcd-monitor"}', values: '10 10 14'}
      # Two members have the same limit as three. The increase is 3.
      - {series: 'etcd_monitor_cluster_voters{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '2x2'}
      - {series: 'etcd_monitor_cluster_leader_changes_total{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '10 10 13'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'count by (cluster) (ALERTS{alertname="EtcdLeaderFlapping"})', exp_samples: [{value: 1, labels: '{cluster="above"}'}]}

  - name: fractions of the quota, and limits for single clusters
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="eighty",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="eighty",name="max_db_size_bytes",instance="a:8080",job="etcd-monitor"}', values: '8589934592x20'}
      - {series: 'etcd_monitor_threshold{cluster="eighty",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.1x20'}
      - {series: 'etcd_monitor_threshold{cluster="eighty",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '0.8x20'}
      - {series: 'etcd_monitor_threshold{cluster="eighty",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="ninety",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="ninety",name="max_db_size_bytes",instance="a:8080",job="etcd-monitor"}', values: '8589934592x20'}
      - {series: 'etcd_monitor_threshold{cluster="ninety",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.1x20'}
      - {series: 'etcd_monitor_threshold{cluster="ninety",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="ninetyfive",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="ninetyfive",name="max_db_size_bytes",instance="a:8080",job="etcd-monitor"}', values: '8589934592x20'}
      - {series: 'etcd_monitor_threshold{cluster="ninetyfive",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.1x20'}
      - {series: 'etcd_monitor_threshold{cluster="ninetyfive",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '0.8x20'}
      - {series: 'etcd_monitor_threshold{cluster="ninetyfive",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="other",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="size",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="size",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.1x20'}
      - {series: 'etcd_monitor_threshold{cluster="size",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '0.8x20'}
      - {series: 'etcd_monitor_threshold{cluster="size",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x20'}
      - {series: 'etcd_monitor_threshold{cluster="ninety",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '2x20'}
      - {series: 'etcd_monitor_threshold{cluster="other",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '0.5x20'}
      - {series: 'etcd_monitor_threshold{cluster="other",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.5x20'}
      - {series: 'etcd_monitor_threshold{cluster="other",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.5x20'}
      - {series: 'etcd_monitor_threshold{cluster="other",name="max_db_size_bytes",instance="a:8080",job="etcd-monitor"}', values: '50x20'}
      - {series: 'etcd_monitor_threshold{cluster="size",name="max_db_size_bytes",instance="a:8080",job="etcd-monitor"}', values: '60x20'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="eighty",member="m1",instance="a:8080",job="etcd-monitor"}', values: '8x20'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="eighty",member="m1",instance="a:8080",job="etcd-monitor"}', values: '10x20'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="ninety",member="m1",instance="a:8080",job="etcd-monitor"}', values: '9x20'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="ninety",member="m1",instance="a:8080",job="etcd-monitor"}', values: '10x20'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="ninetyfive",member="m1",instance="a:8080",job="etcd-monitor"}', values: '95x20'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="ninetyfive",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100x20'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="other",member="m1",instance="a:8080",job="etcd-monitor"}', values: '60x20'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="other",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100x20'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="size",member="m1",instance="a:8080",job="etcd-monitor"}', values: '60x20'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="size",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x20'}
    promql_expr_test:
      - eval_time: 15m
        expr: count by (cluster, kind, severity) (ALERTS{alertname="EtcdDatabaseNearQuota"})
        exp_samples:
          - {value: 1, labels: '{cluster="ninetyfive",kind="database_near_quota",severity="warning"}'}
          - {value: 1, labels: '{cluster="other",kind="database_near_quota",severity="warning"}'}
          - {value: 1, labels: '{cluster="other",kind="database_near_quota",severity="critical"}'}
          - {value: 1, labels: '{cluster="other",kind="database_too_large",severity="warning"}'}

  # The free space must exceed both 200 MiB and half of the file.
  - name: free space in database files
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '509715199x3'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '300000000x3'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '300000000x3'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '100000000x3'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '900000000x3'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '680000000x3'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="dev",member="m2",instance="a:8080",job="etcd-monitor"}', values: '900000000x3'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="dev",member="m2",instance="a:8080",job="etcd-monitor"}', values: '600000000x3'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="dev",member="m1",instance="a:8080",job="etcd-monitor"}', values: '300000000x3'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="dev",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000000x3'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="dev",member="m3",instance="a:8080",job="etcd-monitor"}', values: '420000000x3'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="dev",member="m3",instance="a:8080",job="etcd-monitor"}', values: '200000000x3'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="dev",member="m4",instance="a:8080",job="etcd-monitor"}', values: '400000000x3'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="dev",member="m4",instance="a:8080",job="etcd-monitor"}', values: '190284800x3'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="dev",member="m5",instance="a:8080",job="etcd-monitor"}', values: '500000000x3'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="dev",member="m5",instance="a:8080",job="etcd-monitor"}', values: '250000000x3'}
    promql_expr_test:
      - eval_time: 2m
        expr: count by (cluster, member) (ALERTS{alertname="EtcdDatabaseFragmented"})
        exp_samples:
          - {value: 1, labels: '{cluster="dev",member="m3"}'}

  # At 100 writes per second, half a minute is 3000 revisions. m4 has stopped
  # completely, and the exporters disagree on m3.
  - name: the minimum lag in revisions
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000000+1500x40'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '997150+1500x40'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '996850+1500x40'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '900000x40'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '1000000+1500x40'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m3",instance="b:8080",job="etcd-monitor"}', values: '1000000+1500x40'}
    promql_expr_test:
      - eval_time: 5m
        expr: count by (cluster, member) (ALERTS{alertname="EtcdRevisionLag"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m3"}'}
          - {value: 1, labels: '{cluster="prod",member="m4"}'}

  # With two samples within five minutes, increase() returns twice the difference.
  - name: exactly five and a half failed proposals
    interval: 150s
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x4'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="prod",member="on",instance="a:8080",job="etcd-monitor"}', values: '1000+2.75x4'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="prod",member="above",instance="a:8080",job="etcd-monitor"}', values: '1000+2.875x4'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count by (member) (ALERTS{alertname="EtcdProposalsFailing"})', exp_samples: [{value: 1, labels: '{member="above"}'}]}
