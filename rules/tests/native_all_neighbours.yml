# Alerts must affect only the right target. Its neighbours share all labels but one,
# and are in a different state. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: a target that is down is kept, one that was removed is not
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="up",job="etcd",instance="1",server_id="11"}', values: '1x20'}
      - {series: 'up{cluster="up",job="etcd",instance="1"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="up",job="etcd",instance="2",server_id="12"}', values: '1x5 stale'}
      - {series: 'up{cluster="up",job="etcd",instance="2"}', values: '1x5 0x20'}
      - {series: 'etcd_server_id{cluster="up",job="other",instance="1",server_id="13"}', values: '1x5 stale'}
      - {series: 'up{cluster="up",job="other",instance="1"}', values: '1x5 0x20'}
      - {series: 'etcd_server_id{cluster="down",job="etcd",instance="1",server_id="14"}', values: '1x5 stale'}
      - {series: 'up{cluster="down",job="etcd",instance="1"}', values: '1x5 0x20'}
      - {series: 'etcd_server_id{cluster="down",job="etcd",instance="gone",server_id="21"}', values: '1x5 stale'}
      - {series: 'up{cluster="down",job="etcd",instance="gone"}', values: '1x5 stale'}
      - {series: 'etcd_server_id{cluster="down",job="gone",instance="1",server_id="22"}', values: '1x5 stale'}
      - {series: 'up{cluster="down",job="gone",instance="1"}', values: '1x5 stale'}
      - {series: 'etcd_server_id{cluster="gone",job="etcd",instance="1",server_id="23"}', values: '1x5 stale'}
      - {series: 'up{cluster="gone",job="etcd",instance="1"}', values: '1x5 stale'}
      # No longer etcd, according to one of two scrapers.
      - {series: 'etcd_server_id{cluster="gone",job="etcd",instance="2",server_id="24"}', values: '1x5 stale'}
      - {series: 'up{cluster="gone",job="etcd",instance="2",replica="a"}', values: '1x20'}
      - {series: 'up{cluster="gone",job="etcd",instance="2",replica="b"}', values: '1x5 0x20'}
      # One scraper is behind the other.
      - {series: 'etcd_server_has_leader{cluster="up",job="etcd",instance="1",replica="a"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="up",job="etcd",instance="1",replica="a",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="up",job="etcd",instance="1",replica="b"}', values: '0x20'}
      - {series: 'etcd_server_id{cluster="up",job="etcd",instance="1",replica="b",server_id="1"}', values: '1x20'}
      # Its neighbours are learners.
      - {series: 'etcd_server_is_learner{cluster="down",job="etcd",instance="1"}', values: '1x20'}
      - {series: 'etcd_server_is_learner{cluster="up",job="other",instance="1"}', values: '1x20'}
      - {series: 'etcd_server_is_learner{cluster="up",job="etcd",instance="2"}', values: '1x20'}
    promql_expr_test:
      - eval_time: 12m
        expr: count by (server_id) (etcd_server:target)
        exp_samples: [{labels: '{server_id="1"}', value: 1}, {labels: '{server_id="11"}', value: 1}, {labels: '{server_id="12"}', value: 1}, {labels: '{server_id="13"}', value: 1}, {labels: '{server_id="14"}', value: 1}]
      - {eval_time: 12m, expr: 'etcd_server:has_leader', exp_samples: [{labels: 'etcd_server:has_leader{cluster="up",instance="1"}', value: 1}]}

  - name: two leaders page only if a member with the same cluster and via has both as peers
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="split",job="etcd",instance="1",server_id="11"}', values: '1x20'}
      - {series: 'etcd_server_is_leader{cluster="split",job="etcd",instance="1"}', values: '1x20'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="split",job="etcd",instance="1",To="12"}', values: '0+2x20'}
      - {series: 'etcd_server_id{cluster="split",job="etcd",instance="2",server_id="12"}', values: '1x20'}
      - {series: 'etcd_server_is_leader{cluster="split",job="etcd",instance="2"}', values: '1x20'}
      # Two clusters with one name: a different name, and the same one with another
      # via.
      - {series: 'etcd_server_id{cluster="two",job="etcd",instance="1",server_id="21"}', values: '1x20'}
      - {series: 'etcd_server_is_leader{cluster="two",job="etcd",instance="1"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="two",job="etcd",instance="2",server_id="22"}', values: '1x20'}
      - {series: 'etcd_server_is_leader{cluster="two",job="etcd",instance="2"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="split",via="proxy",job="etcd",instance="1",server_id="31"}', values: '1x20'}
      - {series: 'etcd_server_is_leader{cluster="split",via="proxy",job="etcd",instance="1"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="split",via="proxy",job="etcd",instance="2",server_id="32"}', values: '1x20'}
      - {series: 'etcd_server_is_leader{cluster="split",via="proxy",job="etcd",instance="2"}', values: '1x20'}
      # Its peers are leaders of another cluster, or only with another via.
      - {series: 'etcd_server_id{cluster="one",job="etcd",instance="1",server_id="41"}', values: '1x20'}
      - {series: 'etcd_server_is_leader{cluster="one",job="etcd",instance="1"}', values: '1x20'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="one",job="etcd",instance="1",To="21"}', values: '0+2x20'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="one",job="etcd",instance="1",To="42"}', values: '0+2x20'}
      - {series: 'etcd_server_id{cluster="one",via="proxy",job="etcd",instance="2",server_id="42"}', values: '1x20'}
      - {series: 'etcd_server_is_leader{cluster="one",via="proxy",job="etcd",instance="2"}', values: '1x20'}
    promql_expr_test:
      - eval_time: 15m
        expr: count by (cluster, via, severity) (ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing"})
        exp_samples:
          - {labels: '{cluster="split",severity="critical"}', value: 1}
          - {labels: '{cluster="split",severity="warning"}', value: 1}
          - {labels: '{cluster="split",via="proxy",severity="warning"}', value: 1}
          - {labels: '{cluster="two",severity="warning"}', value: 1}

  - name: one leader change above the number of members fires, and half a round trip counts
    interval: 1m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{cluster="less",job="etcd",instance="1"}', values: '0x40 3x49'}
      - {series: 'etcd_server_id{cluster="less",job="etcd",instance="1",server_id="11"}', values: '1x90'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="more",job="etcd",instance="1"}', values: '0x40 4x49'}
      - {series: 'etcd_server_id{cluster="more",job="etcd",instance="1",server_id="21"}', values: '1x90'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="more",job="etcd",instance="1",To="22"}', values: '0+0.1x90'}
      # Removed within ten minutes.
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="less",job="etcd",instance="1",To="12"}', values: '0+2x6 12x80'}
    promql_expr_test:
      - {eval_time: 80m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing"})', exp_samples: [{labels: '{cluster="more"}', value: 1}]}
      - {eval_time: 13m, expr: 'count by (server_id) (ALERTS{alertname="EtcdServerMemberMissing",alertstate="firing"})', exp_samples: [{labels: '{server_id="22"}', value: 1}]}

  - name: no member has a leader, or only one has none
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{cluster="none",job="etcd",instance="1"}', values: '0x20'}
      - {series: 'etcd_server_id{cluster="none",job="etcd",instance="1",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="none",job="etcd",instance="1",via="proxy"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="none",job="etcd",instance="1",via="proxy",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="half",job="etcd",instance="1"}', values: '0x20'}
      - {series: 'etcd_server_id{cluster="half",job="etcd",instance="1",server_id="3"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="half",job="etcd",instance="2"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="half",job="etcd",instance="2",server_id="4"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count by (cluster, via) (ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing"})', exp_samples: [{labels: '{cluster="none"}', value: 1}]}
      - {eval_time: 10m, expr: 'count by (cluster, via) (ALERTS{alertname="EtcdServerMemberNoLeader",alertstate="firing"})', exp_samples: [{labels: '{cluster="half"}', value: 1}]}

  - name: only a member's own defragmentation explains its pending proposals
    interval: 1m
    input_series:
      - {series: 'etcd_disk_defrag_inflight{cluster="c",job="etcd",instance="1"}', values: '0x20'}
      - {series: 'etcd_server_proposals_pending{cluster="c",job="etcd",instance="1"}', values: '200x20'}
      - {series: 'etcd_server_proposals_committed_total{cluster="c",job="etcd",instance="1"}', values: '5000x20'}
      - {series: 'etcd_server_proposals_applied_total{cluster="c",job="etcd",instance="1"}', values: '2000x20'}
      - {series: 'etcd_disk_defrag_inflight{cluster="c",job="etcd",instance="2"}', values: '1x20'}
      - {series: 'etcd_server_proposals_pending{cluster="c",job="etcd",instance="2"}', values: '200x20'}
      - {series: 'etcd_server_proposals_committed_total{cluster="c",job="etcd",instance="2"}', values: '5000x20'}
      - {series: 'etcd_server_proposals_applied_total{cluster="c",job="etcd",instance="2"}', values: '2000x20'}
      - {series: 'etcd_disk_defrag_inflight{cluster="c",job="other",instance="1"}', values: '1x20'}
      - {series: 'etcd_server_proposals_pending{cluster="c",job="other",instance="1"}', values: '200x20'}
      - {series: 'etcd_server_proposals_committed_total{cluster="c",job="other",instance="1"}', values: '5000x20'}
      - {series: 'etcd_server_proposals_applied_total{cluster="c",job="other",instance="1"}', values: '2000x20'}
      - {series: 'etcd_disk_defrag_inflight{cluster="d",job="etcd",instance="1"}', values: '1x20'}
      - {series: 'etcd_server_proposals_pending{cluster="d",job="etcd",instance="1"}', values: '200x20'}
      - {series: 'etcd_server_proposals_committed_total{cluster="d",job="etcd",instance="1"}', values: '5000x20'}
      - {series: 'etcd_server_proposals_applied_total{cluster="d",job="etcd",instance="1"}', values: '2000x20'}
      # increase() returns half a failure, which is enough.
      - {series: 'etcd_network_snapshot_send_failures{cluster="c",job="etcd",instance="1",To="aa"}', values: '0+0.03x20'}
      # A tiny quota.
      - {series: 'etcd_server_quota_backend_bytes{cluster="c",job="etcd",instance="1"}', values: '1x20'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="c",job="etcd",instance="1"}', values: '2x20'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count by (cluster, instance) (ALERTS{alertname="EtcdServerProposalsPending",alertstate="firing"})', exp_samples: [{labels: '{cluster="c",instance="1"}', value: 1}]}
      - {eval_time: 15m, expr: 'count by (cluster, instance) (ALERTS{alertname="EtcdServerApplyLag",alertstate="firing"})', exp_samples: [{labels: '{cluster="c",instance="1"}', value: 1}]}
      - {eval_time: 20m, expr: 'count by (cluster, peer) (ALERTS{alertname="EtcdServerSnapshotSendFailing",alertstate="firing"})', exp_samples: [{labels: '{cluster="c",peer="aa"}', value: 1}]}
      - {eval_time: 15m, expr: 'count by (cluster, severity) (ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing"})', exp_samples: [{labels: '{cluster="c",severity="critical"}', value: 1}, {labels: '{cluster="c",severity="warning"}', value: 1}]}
