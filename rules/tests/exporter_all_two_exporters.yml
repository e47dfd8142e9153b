# If only one of two exporters sees a problem, the alert fires.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: only one of two exporters sees the problems
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_latency_seconds",instance="a:8080",job="etcd-monitor"}', values: '0.1x25'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_pending_proposals",instance="a:8080",job="etcd-monitor"}', values: '100x25'}
      - {series: 'etcd_monitor_cluster_split_brain{cluster="prod",reason="leaders",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_split_brain{cluster="prod",reason="leaders",instance="b:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_cluster_ids{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '2x25'}
      - {series: 'etcd_monitor_cluster_ids{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_hash_mismatch{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_hash_mismatch{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_cluster_unstarted{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_cluster_unstarted{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_member_partition_suspected{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_member_partition_suspected{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m1",alarm="NOSPACE",instance="a:8080",job="etcd-monitor"}', values: '1x25'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m1",alarm="NOSPACE",instance="b:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_member_proposals_pending{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '200x25'}
      - {series: 'etcd_monitor_member_proposals_pending{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_member_slow_watchers{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '2x25'}
      - {series: 'etcd_monitor_member_slow_watchers{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x25'}
      - {series: 'etcd_monitor_scrape_duration_seconds{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '2x25'}
      - {series: 'etcd_monitor_scrape_duration_seconds{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '0.1x25'}
    promql_expr_test:
      - eval_time: 24m
        expr: count by (alertname) (ALERTS{alertstate="firing",alertname!~"EtcdMonitor(Watchdog|Down)|EtcdMetricsMissing",alertname!="EtcdFaultKnown"})
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdSplitBrain"}'}
          - {value: 1, labels: '{alertname="EtcdClusterIDMismatch"}'}
          - {value: 1, labels: '{alertname="EtcdDataInconsistent"}'}
          - {value: 1, labels: '{alertname="EtcdMemberUnstarted"}'}
          - {value: 1, labels: '{alertname="EtcdNetworkPartition"}'}
          - {value: 1, labels: '{alertname="EtcdAlarmActive"}'}
          - {value: 1, labels: '{alertname="EtcdProposalsPending"}'}
          - {value: 1, labels: '{alertname="EtcdSlowWatchers"}'}
          - {value: 1, labels: '{alertname="EtcdMonitorScrapeSlow"}'}
