# Mistakes of other rule bundles, with one test each.
# '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: three of five members are a quorum, one of three is not
    interval: 30s
    input_series:
      - {series: 'up{cluster="five",instance="1",job="etcd"}', values: '1x40'}
      - {series: 'up{cluster="five",instance="2",job="etcd"}', values: '1x40'}
      - {series: 'up{cluster="five",instance="3",job="etcd"}', values: '1x40'}
      - {series: 'up{cluster="five",instance="4",job="etcd"}', values: '1x9 0x30'}
      - {series: 'up{cluster="five",instance="5",job="etcd"}', values: '1x9 0x30'}
      - {series: 'etcd_server_id{cluster="five",instance="1",job="etcd",server_id="1"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="five",instance="2",job="etcd",server_id="2"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="five",instance="3",job="etcd",server_id="3"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="five",instance="4",job="etcd",server_id="4"}', values: '1x9 stale'}
      - {series: 'etcd_server_id{cluster="five",instance="5",job="etcd",server_id="5"}', values: '1x9 stale'}
      - {series: 'etcd_server_has_leader{cluster="five",instance="1",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{cluster="five",instance="2",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{cluster="five",instance="3",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{cluster="five",instance="4",job="etcd"}', values: '1x9 stale'}
      - {series: 'etcd_server_has_leader{cluster="five",instance="5",job="etcd"}', values: '1x9 stale'}
      - {series: 'up{cluster="three",instance="6",job="etcd"}', values: '1x40'}
      - {series: 'up{cluster="three",instance="7",job="etcd"}', values: '1x9 0x30'}
      - {series: 'up{cluster="three",instance="8",job="etcd"}', values: '1x9 0x30'}
      - {series: 'etcd_server_id{cluster="three",instance="6",job="etcd",server_id="6"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="three",instance="7",job="etcd",server_id="7"}', values: '1x9 stale'}
      - {series: 'etcd_server_id{cluster="three",instance="8",job="etcd",server_id="8"}', values: '1x9 stale'}
      - {series: 'etcd_server_has_leader{cluster="three",instance="6",job="etcd"}', values: '1x9 0x30'}
      - {series: 'etcd_server_has_leader{cluster="three",instance="7",job="etcd"}', values: '1x9 stale'}
      - {series: 'etcd_server_has_leader{cluster="three",instance="8",job="etcd"}', values: '1x9 stale'}
    promql_expr_test:
      - eval_time: 15m
        expr: count by (alertname, cluster) (ALERTS{alertstate="firing",kind!="server_metrics_missing",alertname!="EtcdServerFaultKnown"})
        exp_samples:
          - {value: 2, labels: '{alertname="EtcdServerMemberDown",cluster="five"}'}
          - {value: 2, labels: '{alertname="EtcdServerMemberDown",cluster="three"}'}
          - {value: 1, labels: '{alertname="EtcdServerQuorumLost",cluster="three"}'}

  - name: six members in two clusters, and four in one, are healthy
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="a",instance="1",job="etcd",server_id="1"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="a",instance="2",job="etcd",server_id="2"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="a",instance="3",job="etcd",server_id="3"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="b",instance="4",job="etcd",server_id="4"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="b",instance="5",job="etcd",server_id="5"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="b",instance="6",job="etcd",server_id="6"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="four",instance="7",job="other",server_id="7"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="four",instance="8",job="other",server_id="8"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="four",instance="9",job="other",server_id="9"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="four",instance="10",job="other",server_id="10"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{cluster="a",instance="1",job="etcd"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{cluster="b",instance="4",job="etcd"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{cluster="four",instance="7",job="other"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'count_over_time(ALERTS{alertstate="firing",kind!="server_metrics_missing",alertname!="EtcdServerFaultKnown"}[1h])', exp_samples: []}

  - name: leader changes between scrapes show, even if three other clusters have none
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="a",instance="1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="b",instance="2",job="etcd",server_id="2"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="c",instance="3",job="etcd",server_id="3"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="d",instance="4",job="etcd",server_id="4"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{cluster="a",instance="1",job="etcd"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{cluster="b",instance="2",job="etcd"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="3",job="etcd"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{cluster="d",instance="4",job="etcd"}', values: '1x80'}
      - {series: 'etcd_server_is_leader{cluster="a",instance="1",job="etcd"}', values: '1x80'}
      - {series: 'etcd_server_is_leader{cluster="b",instance="2",job="etcd"}', values: '1x80'}
      - {series: 'etcd_server_is_leader{cluster="c",instance="3",job="etcd"}', values: '1x80'}
      - {series: 'etcd_server_is_leader{cluster="d",instance="4",job="etcd"}', values: '1x80'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="a",instance="1",job="etcd"}', values: '1x9 3x9 5x9 7x50'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="b",instance="2",job="etcd"}', values: '1x80'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="c",instance="3",job="etcd"}', values: '1x80'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="d",instance="4",job="etcd"}', values: '1x80'}
    promql_expr_test:
      - {eval_time: 50m, expr: 'count by (alertname, cluster) (ALERTS{alertstate="firing",kind!="server_metrics_missing",alertname!="EtcdServerFaultKnown"})', exp_samples: [{value: 1, labels: '{alertname="EtcdServerLeaderFlapping",cluster="a"}'}]}

  - name: a database that is 85 % full warns, and the message names the quota
    interval: 1m
    input_series:
      - {series: 'etcd_server_quota_backend_bytes{cluster="c",instance="1",job="etcd"}', values: '2147483648x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="c",instance="1",job="etcd"}', values: '1825361101x60'}
    alert_rule_test:
      - alertname: EtcdServerDatabaseNearQuota
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "1", severity: warning, origin: native, kind: database_near_quota, type: disk_usage}
            exp_annotations:
              summary: The database on member 1 of etcd cluster c is close to its quota.
              description: 1 is at 85% of its quota. At 100%, c will reject writes.
              resolved: The database on member 1 of etcd cluster c was close to its quota.
              command: etcd-monitor diagnose
              run_on: the host of 1 in c, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=c

  - name: closed watches and leases, client errors, and one request in ten seconds are not failures of etcd
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{cluster="streams",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",instance="1",job="etcd"}', values: '0+120x120'}
      - {series: 'grpc_server_handled_total{cluster="streams",grpc_code="Unavailable",grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream",instance="1",job="etcd"}', values: '0+60x120'}
      - {series: 'grpc_server_handled_total{cluster="streams",grpc_code="Unavailable",grpc_method="LeaseKeepAlive",grpc_service="etcdserverpb.Lease",grpc_type="bidi_stream",instance="1",job="etcd"}', values: '0+60x120'}
      - {series: 'grpc_server_handled_total{cluster="clients",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",instance="2",job="etcd"}', values: '0+120x120'}
      - {series: 'grpc_server_handled_total{cluster="clients",grpc_code="FailedPrecondition",grpc_method="MemberPromote",grpc_service="etcdserverpb.Cluster",grpc_type="unary",instance="2",job="etcd"}', values: '0+60x120'}
      - {series: 'grpc_server_handled_total{cluster="idle",grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",instance="3",job="etcd"}', values: '0+3x120'}
      - {series: 'grpc_server_handled_total{cluster="idle",grpc_code="Unavailable",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary",instance="3",job="etcd"}', values: '0+3x120'}
    promql_expr_test:
      - {eval_time: 2h, expr: 'count by (alertname, cluster) (count_over_time(ALERTS{alertname=~"EtcdServerGRPCErrorBudgetBurn|EtcdServerGRPCErrorsSlowBurn",alertstate="firing"}[2h]))', exp_samples: []}

  - name: maintenance calls may be slow, and a few slow transactions are too few for a percentile, so they are counted
    interval: 1m
    input_series:
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="Compact",grpc_service="etcdserverpb.KV",grpc_type="unary",instance="1",job="etcd",le="1"}', values: '0x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="Compact",grpc_service="etcdserverpb.KV",grpc_type="unary",instance="1",job="etcd",le="10"}', values: '0+120x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="Compact",grpc_service="etcdserverpb.KV",grpc_type="unary",instance="1",job="etcd",le="+Inf"}', values: '0+120x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="HashKV",grpc_service="etcdserverpb.Maintenance",grpc_type="unary",instance="1",job="etcd",le="1"}', values: '0x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="HashKV",grpc_service="etcdserverpb.Maintenance",grpc_type="unary",instance="1",job="etcd",le="10"}', values: '0+120x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="HashKV",grpc_service="etcdserverpb.Maintenance",grpc_type="unary",instance="1",job="etcd",le="+Inf"}', values: '0+120x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="MemberList",grpc_service="etcdserverpb.Cluster",grpc_type="unary",instance="1",job="etcd",le="0.1"}', values: '0x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="MemberList",grpc_service="etcdserverpb.Cluster",grpc_type="unary",instance="1",job="etcd",le="0.25"}', values: '0+120x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="MemberList",grpc_service="etcdserverpb.Cluster",grpc_type="unary",instance="1",job="etcd",le="+Inf"}', values: '0+120x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary",instance="1",job="etcd",le="1"}', values: '0x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary",instance="1",job="etcd",le="10"}', values: '0+6x60'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="c",grpc_method="Txn",grpc_service="etcdserverpb.KV",grpc_type="unary",instance="1",job="etcd",le="+Inf"}', values: '0+6x60'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'count by (alertname, method) (count_over_time(ALERTS{alertstate="firing",kind!="server_metrics_missing",alertname!="EtcdServerFaultKnown"}[1h]))', exp_samples: [{value: 1, labels: '{alertname="EtcdServerWritesSlow"}'}]}

  - name: ten failed proposals in five minutes are ten in the message
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd"}', values: '1x60'}
      - {series: 'etcd_server_proposals_failed_total{cluster="c",instance="1",job="etcd"}', values: '0+2x60'}
    alert_rule_test:
      - alertname: EtcdServerProposalsFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "1", severity: warning, origin: native, kind: proposals_failing, type: proposal_queue}
            exp_annotations:
              summary: Writes through member 1 of etcd cluster c are failing.
              description: 10 proposals through 1 in c failed within five minutes, although the member has a leader.
              resolved: Writes through member 1 of etcd cluster c were failing.
              command: journalctl -u etcd --since=-15min | etcd-monitor explain
              run_on: the host of 1 in c, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProposalsFailing.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=c

  # Scraped once a minute, so a rate over one minute would have no result.
  - name: syncs of 200 ms, 20 times the healthy value, warn; one sync per minute is too few for a percentile
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="busy",instance="1",job="etcd",le="0.128"}', values: '0+900x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="busy",instance="1",job="etcd",le="0.256"}', values: '0+1000x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="busy",instance="1",job="etcd",le="+Inf"}', values: '0+1000x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="busy",instance="1",job="etcd"}', values: '0+1000x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="busy",instance="1",job="etcd",le="0.256"}', values: '0+90x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="busy",instance="1",job="etcd",le="0.512"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="busy",instance="1",job="etcd",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="busy",instance="1",job="etcd"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="idle",instance="2",job="etcd",le="0.512"}', values: '0x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="idle",instance="2",job="etcd",le="1.024"}', values: '0+1x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="idle",instance="2",job="etcd",le="+Inf"}', values: '0+1x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="idle",instance="2",job="etcd"}', values: '0+1x60'}
    promql_expr_test:
      - eval_time: 30m
        expr: count by (alertname, cluster, severity) (ALERTS{alertstate="firing",kind!="server_metrics_missing",alertname!="EtcdServerFaultKnown"})
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdServerWALFsyncSlow",cluster="busy",severity="warning"}'}
          - {value: 1, labels: '{alertname="EtcdServerBackendCommitSlow",cluster="busy",severity="warning"}'}
