# Pages stay while their subject cannot be measured, and end when the repair is seen.
# count_over_time shows that a page fired in every evaluation.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a quorum that is no longer known pages, but not if the exporter never had a login
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x2 stale _x11 1x5'}
      - {series: 'etcd_monitor_cluster_quorum_unknown{cluster="prod",reason="auth",instance="a:8080",job="etcd-monitor"}', values: '_x3 1x11 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="new",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_quorum_unknown{cluster="new",reason="auth",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing",cluster="prod",severity="critical",origin="exporter",kind="quorum_unknown",type="monitoring"}'}
      - {eval_time: 19m, expr: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing",severity="critical"}', exp_samples: []}

  - name: pages end with the outage if the exporter never had a login
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x2 0x3 1x9'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x2 stale'}
      - {series: 'etcd_monitor_cluster_quorum_unknown{cluster="prod",reason="auth",instance="a:8080",job="etcd-monitor"}', values: '_x7 1x9'}
    promql_expr_test:
      - eval_time: 7m
        expr: count(count_over_time(ALERTS{alertname=~"EtcdQuorumLost|EtcdClusterUnreachable",alertstate="firing",severity="critical"}[2m30s]) == 3)
        exp_samples: [{value: 2}]
      - {eval_time: 16m, expr: 'ALERTS{alertname=~"EtcdQuorumLost|EtcdClusterUnreachable",alertstate="firing",severity="critical"}', exp_samples: []}

  - name: pages about the data outlast the exporter
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x3 0x33 1x32'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x3 stale _x33 1x32'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale _x33 1x32'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale _x33 1x32'}
      - {series: 'etcd_monitor_cluster_ids{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '2x3 stale _x33 1x32'}
      - {series: 'etcd_monitor_cluster_hash_mismatch{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale _x33 0x32'}
      - {series: 'etcd_monitor_cluster_revision_went_back{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale _x33 0x32'}
    promql_expr_test:
      - eval_time: 37m
        expr: count(count_over_time(ALERTS{alertname=~"EtcdClusterIDMismatch|EtcdDataInconsistent|EtcdRevisionWentBack",alertstate="firing",severity="critical"}[35m30s]) == 36)
        exp_samples: [{value: 3}]
      - {eval_time: 45m, expr: 'ALERTS{alertname=~"EtcdClusterIDMismatch|EtcdRevisionWentBack",alertstate="firing",severity="critical"}', exp_samples: []}
      - {eval_time: 70m, expr: 'ALERTS{alertname="EtcdDataInconsistent",alertstate="firing",severity="critical"}', exp_samples: []}

  - name: the burn pages outlast the exporter
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x35 0x9 1x5'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x35 stale _x9 1x5'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x35 stale _x9 1x5'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.05x35 stale _x9 0.05x5'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x35 stale _x9 1x5'}
      - {series: 'etcd_monitor_member_requests_total{cluster="prod",member="m0",instance="a:8080",job="etcd-monitor"}', values: '0+1200x35 stale _x9 0+600x5'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="prod",member="m0",instance="a:8080",job="etcd-monitor"}', values: '0+600x35 stale _x9 0x5'}
      - {series: 'etcd_monitor_probe_errors_total{cluster="prod",member="m0",op="write",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '0+60x35 stale _x9 0x5'}
      - {series: 'etcd_monitor_probes_answered_total{cluster="prod",member="m0",op="write",instance="a:8080",job="etcd-monitor"}', values: '0+60x35 stale _x9 0+60x5'}
      - {series: 'etcd_monitor_probes_slow_total{cluster="prod",member="m0",op="write",instance="a:8080",job="etcd-monitor"}', values: '0x35 stale _x9 0x5'}
    promql_expr_test:
      - eval_time: 46m
        expr: count(count_over_time(ALERTS{alertname=~"EtcdLatencySLOBurn|EtcdGRPCErrorBudgetBurn",alertstate="firing",severity="critical"}[12m30s]) == 13)
        exp_samples: [{value: 2}]
      - {eval_time: 48m, expr: 'ALERTS{alertname=~"EtcdLatencySLOBurn|EtcdGRPCErrorBudgetBurn",alertstate="firing",severity="critical"}', exp_samples: []}

  - name: a disk page stays while its member is dead, and ends when that is removed
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x23'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '0.1x23'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.5x23'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x23'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m0",instance="a:8080",job="etcd-monitor"}', values: '1x7 0x8 stale'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="0.512",instance="a:8080",job="etcd-monitor"}', values: '0x7 stale'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="2.048",instance="a:8080",job="etcd-monitor"}', values: '0+600x7 stale'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+600x7 stale'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m0",instance="a:8080",job="etcd-monitor"}', values: '0+600x7 stale'}
    promql_expr_test:
      - eval_time: 16m
        expr: count(count_over_time(ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"}[9m30s]) == 10)
        exp_samples: [{value: 1}]
      - {eval_time: 23m, expr: 'ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"}', exp_samples: []}

  - name: a defragmentation keeps a disk page from beginning, but does not end one
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x12'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '0.1x12'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.5x12'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="0.512",instance="a:8080",job="etcd-monitor"}', values: '0x12'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="2.048",instance="a:8080",job="etcd-monitor"}', values: '0+600x12'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+600x12'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m0",instance="a:8080",job="etcd-monitor"}', values: '0+600x12'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m0",instance="a:8080",job="etcd-monitor"}', values: '1x12'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="0.512",instance="a:8080",job="etcd-monitor"}', values: '0x12'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="2.048",instance="a:8080",job="etcd-monitor"}', values: '0+600x12'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m1",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+600x12'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+600x12'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x7 1x4'}
    promql_expr_test:
      - eval_time: 12m
        expr: count by (member) (ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"})
        exp_samples:
          - {value: 1, labels: '{member="m1"}'}

  - name: the page for the only exporter has no gap a day after it has vanished
    interval: 1m
    input_series:
      - {series: 'etcd_monitor:exporter_missed{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '-86000'}
    promql_expr_test:
      - eval_time: 14m
        expr: count(count_over_time(ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"}[9m30s]) == 10)
        exp_samples: [{value: 1}]

  - name: a lost scrape after the repair does not prolong a page
    interval: 20s
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x8 0x0 1x8'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x8 stale _x0 1x8'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x8 stale _x0 1x8'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x8 stale _x0 1x8'}
      - {series: 'etcd_monitor_cluster_revision_went_back{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1 0x7 stale 0x8'}
    promql_expr_test:
      - eval_time: 4m
        expr: count(ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1}]
      - {eval_time: 7m, expr: 'ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",severity="critical"}', exp_samples: []}

  - name: a pod that is replaced by one with fewer clusters pages nobody
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x2 0 stale'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x2 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x2 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x2 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="removed",instance="a:8080",job="etcd-monitor"}', values: '1x2 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '_x5 1x17'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor"}', values: '_x5 1x17'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '_x5 1x17'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '_x5 1x17'}
    promql_expr_test:
      - {eval_time: 22m, expr: 'count_over_time(ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"}[1h])', exp_samples: []}

  - name: a disk page stays while fewer and fewer syncs end, and then none
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_pending_proposals",instance="a:8080",job="etcd-monitor"}', values: '100x30'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '0.1x30'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.5x30'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="0.256",instance="a:8080",job="etcd-monitor"}', values: '10000x22 10600+600x3'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="2.048",instance="a:8080",job="etcd-monitor"}', values: '10000+600x8 14801+1x6 14807x6 15407+600x3'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '10000+600x8 14801+1x6 14807x6 15407+600x3'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m0",instance="a:8080",job="etcd-monitor"}', values: '10000+600x8 14801+1x6 14807x6 15407+600x3'}
      - {series: 'etcd_monitor_member_proposals_pending{cluster="prod",member="m0",instance="a:8080",job="etcd-monitor"}', values: '0x15 3x6 0x3'}
    promql_expr_test:
      - eval_time: 22m
        expr: sum(count_over_time(ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"}[14m30s]))
        exp_samples: [{value: 15}]
      - eval_time: 25m
        expr: sum(count_over_time(ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"}[30s]))
        exp_samples: []

  - name: the slow syncs of a defragmentation do not page after it
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_warning",instance="a:8080",job="etcd-monitor"}', values: '0.1x30'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="wal_fsync_p99_seconds_critical",instance="a:8080",job="etcd-monitor"}', values: '0.5x30'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="0.256",instance="a:8080",job="etcd-monitor"}', values: '0+600x2 1200x2 1800+600x8'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="2.048",instance="a:8080",job="etcd-monitor"}', values: '0+600x14'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_bucket{cluster="prod",member="m0",le="+Inf",instance="a:8080",job="etcd-monitor"}', values: '0+600x14'}
      - {series: 'etcd_monitor_member_wal_fsync_duration_seconds_count{cluster="prod",member="m0",instance="a:8080",job="etcd-monitor"}', values: '0+600x14'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m0",instance="a:8080",job="etcd-monitor"}', values: '0x2 1x2 0x8'}
    promql_expr_test:
      - eval_time: 14m
        expr: sum(count_over_time(ALERTS{alertname="EtcdWALFsyncSlow",alertstate="firing",severity="critical"}[14m30s]))
        exp_samples: []

  - name: the page for a split brain stays while one side does not respond
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x16'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x16'}
      - {series: 'etcd_monitor_cluster_split_brain{cluster="prod",reason="leaders",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x12'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m0",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x6 1x5'}
    promql_expr_test:
      - eval_time: 10m
        expr: sum(count_over_time(ALERTS{alertname="EtcdSplitBrain",alertstate="firing",severity="critical"}[8m30s]))
        exp_samples: [{value: 9}]
      - eval_time: 16m
        expr: sum(count_over_time(ALERTS{alertname="EtcdSplitBrain",alertstate="firing",severity="critical"}[30s]))
        exp_samples: []
    alert_rule_test:
      - alertname: EtcdSplitBrain
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: critical, origin: exporter, kind: split_brain, type: leader_election}
            exp_annotations:
              summary: 'Split brain: etcd cluster prod may still have more than one leader.'
              description: >-
                As long as several members lead, the data in prod diverges with every write. Stop all writes to every part.
                The alert keeps firing until all members can be checked.
              resolved: etcd cluster prod had more than one leader.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSplitBrain.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: a pod that is replaced by one with a new name for its cluster pages nobody
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x2 stale'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x2 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="default",instance="a:8080",job="etcd-monitor"}', values: '1x2 stale'}
      - {series: 'etcd_monitor_member_info{cluster="default",member="m0",cluster_id="c1",instance="a:8080",job="etcd-monitor"}', values: '1x2 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '_x3 1x17'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor"}', values: '_x3 1x17'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '_x3 1x17'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m0",cluster_id="c1",instance="b:8080",job="etcd-monitor"}', values: '_x3 1x17'}
    promql_expr_test:
      - eval_time: 20m
        expr: sum(count_over_time(ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"}[20m30s]))
        exp_samples: []

  - name: a quota page outlasts a lost scrape while its member is down
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x14 stale 1x14'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x14 stale 1x14'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x14 stale 0.95x14'}
      - {series: 'etcd_monitor_member_configured{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x14 stale 1x14'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '97x8 stale _x15 50x5'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100x8 stale _x15 100x5'}
    promql_expr_test:
      - {eval_time: 22m, expr: 'count(ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
      - {eval_time: 27m, expr: 'count(ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",severity="critical"})', exp_samples: []}

  - name: an exporter that is contradicted holds no page
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '0x30'}
      - {series: 'etcd_monitor_cluster_revision_went_back{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x26'}
      - {series: 'etcd_monitor_cluster_accepts_connections{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x5 1x24'}
      - {series: 'etcd_monitor_member_accepts_connections{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0x30'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'count(ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",severity="critical"})', exp_samples: []}
      - {eval_time: 5m, expr: 'count(ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="EtcdNewConnectionsFailing",alertstate="firing",severity="critical"})', exp_samples: []}

  - name: an alarm stays while there is neither a quorum nor a status
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x4 0x15 1x9'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m1",alarm="CORRUPT",instance="a:8080",job="etcd-monitor"}', values: '1x4 stale _x15 0x9'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="EtcdAlarmActive",alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
      - {eval_time: 28m, expr: 'count(ALERTS{alertname="EtcdAlarmActive",alertstate="firing",severity="critical"})', exp_samples: []}
