# A revision that goes back in etcd's own metrics, at the shortest and the longest scrape interval.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: a restore, and a member with other data, scraped every 5s
    interval: 5s
    input_series:
      # The pod comes back at another address, and soon passes its old revision.
      - {series: 'etcd_server_id{cluster="restored",instance="1",pod="etcd-0",job="etcd",server_id="aa"}', values: '1x71 stale _x1008'}
      - {series: 'etcd_server_has_leader{cluster="restored",instance="1",pod="etcd-0",job="etcd"}', values: '1x71 stale _x1008'}
      - {series: 'etcd_server_is_leader{cluster="restored",instance="1",pod="etcd-0",job="etcd"}', values: '1x71 stale _x1008'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="restored",instance="1",pod="etcd-0",job="etcd"}', values: '5000+50x71 stale _x1008'}
      - {series: 'etcd_server_id{cluster="restored",instance="2",pod="etcd-0",job="etcd",server_id="aa"}', values: '_x192 1x888'}
      - {series: 'etcd_server_has_leader{cluster="restored",instance="2",pod="etcd-0",job="etcd"}', values: '_x192 1x888'}
      - {series: 'etcd_server_is_leader{cluster="restored",instance="2",pod="etcd-0",job="etcd"}', values: '_x192 1x888'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="restored",instance="2",pod="etcd-0",job="etcd"}', values: '_x192 600+50x888'}
      # The second member lacks 195 revisions, with a write every five seconds.
      - {series: 'etcd_server_id{cluster="lacking",instance="1",job="etcd",server_id="aa"}', values: '1x360'}
      - {series: 'etcd_server_has_leader{cluster="lacking",instance="1",job="etcd"}', values: '1x360'}
      - {series: 'etcd_server_is_leader{cluster="lacking",instance="1",job="etcd"}', values: '1x360'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="lacking",instance="1",job="etcd"}', values: '207+1x360'}
      - {series: 'etcd_server_proposals_applied_total{cluster="lacking",instance="1",job="etcd"}', values: '218+1x360'}
      - {series: 'etcd_network_active_peers{cluster="lacking",instance="1",job="etcd",Local="aa",Remote="bb"}', values: '1x360'}
      - {series: 'etcd_server_id{cluster="lacking",instance="2",job="etcd",server_id="bb"}', values: '1x360'}
      - {series: 'etcd_server_has_leader{cluster="lacking",instance="2",job="etcd"}', values: '1x360'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="lacking",instance="2",job="etcd"}', values: '12+1x360'}
      - {series: 'etcd_server_proposals_applied_total{cluster="lacking",instance="2",job="etcd"}', values: '218+1x360'}
      - {series: 'etcd_network_active_peers{cluster="lacking",instance="2",job="etcd",Local="bb",Remote="aa"}', values: '1x360'}
    promql_expr_test:
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing"}
        exp_samples: []
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdServerMemberDataDiffers",alertstate="firing"}
        exp_samples: []
      - eval_time: 17m
        expr: ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing",cluster="restored",severity="critical",origin="native",kind="revision_went_back",type="data_consistency"}'}
      - eval_time: 75m
        expr: ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing",cluster="restored",severity="critical",origin="native",kind="revision_went_back",type="data_consistency"}'}
      - eval_time: 85m
        expr: ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing"}
        exp_samples: []
      - eval_time: 14m
        expr: ALERTS{alertname="EtcdServerMemberDataDiffers",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMemberDataDiffers",alertstate="firing",cluster="lacking",instance="2",severity="critical",origin="native",kind="member_data_differs",type="data_consistency"}'}

  - name: no fault, scraped every 5s
    interval: 5s
    input_series:
      - {series: 'etcd_server_id{cluster="bumped",instance="1",job="etcd",server_id="aa"}', values: '1x71 stale _x47 1x240'}
      - {series: 'etcd_server_has_leader{cluster="bumped",instance="1",job="etcd"}', values: '1x71 stale _x47 1x240'}
      - {series: 'etcd_server_is_leader{cluster="bumped",instance="1",job="etcd"}', values: '1x71 stale _x47 1x240'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="bumped",instance="1",job="etcd"}', values: '5000x71 stale _x47 1000000020x240'}
      - {series: 'etcd_server_id{cluster="replaced",instance="1",job="etcd",server_id="aa"}', values: '1x71 stale _x288'}
      - {series: 'etcd_server_has_leader{cluster="replaced",instance="1",job="etcd"}', values: '1x71 stale _x288'}
      - {series: 'etcd_server_is_leader{cluster="replaced",instance="1",job="etcd"}', values: '1x71 stale _x288'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="replaced",instance="1",job="etcd"}', values: '5000x71 stale _x288'}
      - {series: 'etcd_server_id{cluster="replaced",instance="1",run="2",job="etcd",server_id="bb"}', values: '_x96 1x264'}
      - {series: 'etcd_server_has_leader{cluster="replaced",instance="1",run="2",job="etcd"}', values: '_x96 1x264'}
      - {series: 'etcd_server_is_leader{cluster="replaced",instance="1",run="2",job="etcd"}', values: '_x96 1x264'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="replaced",instance="1",run="2",job="etcd"}', values: '_x96 20x264'}
      # A follower is far behind, and is even below its old revision after a restart.
      - {series: 'etcd_server_id{cluster="behind",instance="1",job="etcd",server_id="aa"}', values: '1x360'}
      - {series: 'etcd_server_has_leader{cluster="behind",instance="1",job="etcd"}', values: '1x360'}
      - {series: 'etcd_server_is_leader{cluster="behind",instance="1",job="etcd"}', values: '1x360'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="behind",instance="1",job="etcd"}', values: '9000+50x360'}
      - {series: 'etcd_server_proposals_applied_total{cluster="behind",instance="1",job="etcd"}', values: '9100+50x360'}
      - {series: 'etcd_network_active_peers{cluster="behind",instance="1",job="etcd",Local="aa",Remote="bb"}', values: '1x360'}
      - {series: 'etcd_server_id{cluster="behind",instance="2",job="etcd",server_id="bb"}', values: '1x71 stale _x23 1x264'}
      - {series: 'etcd_server_has_leader{cluster="behind",instance="2",job="etcd"}', values: '1x71 stale _x23 1x264'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="behind",instance="2",job="etcd"}', values: '1000x71 stale _x23 990x264'}
      - {series: 'etcd_server_proposals_applied_total{cluster="behind",instance="2",job="etcd"}', values: '1100x71 stale _x23 1090x264'}
      - {series: 'etcd_network_active_peers{cluster="behind",instance="2",job="etcd",Local="bb",Remote="aa"}', values: '1x71 stale _x23 1x264'}
      # Two clusters in one job.
      - {series: 'etcd_server_id{instance="1",job="etcd",server_id="aa"}', values: '1x360'}
      - {series: 'etcd_server_has_leader{instance="1",job="etcd"}', values: '1x360'}
      - {series: 'etcd_server_is_leader{instance="1",job="etcd"}', values: '1x360'}
      - {series: 'etcd_debugging_mvcc_current_revision{instance="1",job="etcd"}', values: '9000x360'}
      - {series: 'etcd_server_proposals_applied_total{instance="1",job="etcd"}', values: '9100x360'}
      - {series: 'etcd_network_active_peers{instance="1",job="etcd",Local="aa",Remote="bb"}', values: '1x360'}
      - {series: 'etcd_server_id{instance="2",job="etcd",server_id="cc"}', values: '1x360'}
      - {series: 'etcd_server_has_leader{instance="2",job="etcd"}', values: '1x360'}
      - {series: 'etcd_server_is_leader{instance="2",job="etcd"}', values: '1x360'}
      - {series: 'etcd_debugging_mvcc_current_revision{instance="2",job="etcd"}', values: '50x360'}
      - {series: 'etcd_server_proposals_applied_total{instance="2",job="etcd"}', values: '99000x360'}
      - {series: 'etcd_network_active_peers{instance="2",job="etcd",Local="cc",Remote="dd"}', values: '1x360'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'count_over_time(ALERTS{alertname=~"EtcdServerRevisionWentBack|EtcdServerMemberDataDiffers",alertstate="firing"}[30m])', exp_samples: []}

  - name: a restore, and a member with other data, scraped every 2m
    interval: 2m
    input_series:
      # The pod comes back at another address, and soon passes its old revision.
      - {series: 'etcd_server_id{cluster="restored",instance="1",pod="etcd-0",job="etcd",server_id="aa"}', values: '1x2 stale _x42'}
      - {series: 'etcd_server_has_leader{cluster="restored",instance="1",pod="etcd-0",job="etcd"}', values: '1x2 stale _x42'}
      - {series: 'etcd_server_is_leader{cluster="restored",instance="1",pod="etcd-0",job="etcd"}', values: '1x2 stale _x42'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="restored",instance="1",pod="etcd-0",job="etcd"}', values: '5000+1200x2 stale _x42'}
      - {series: 'etcd_server_id{cluster="restored",instance="2",pod="etcd-0",job="etcd",server_id="aa"}', values: '_x8 1x37'}
      - {series: 'etcd_server_has_leader{cluster="restored",instance="2",pod="etcd-0",job="etcd"}', values: '_x8 1x37'}
      - {series: 'etcd_server_is_leader{cluster="restored",instance="2",pod="etcd-0",job="etcd"}', values: '_x8 1x37'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="restored",instance="2",pod="etcd-0",job="etcd"}', values: '_x8 600+1200x37'}
      # The second member lacks 195 revisions, with a write every five seconds.
      - {series: 'etcd_server_id{cluster="lacking",instance="1",job="etcd",server_id="aa"}', values: '1x15'}
      - {series: 'etcd_server_has_leader{cluster="lacking",instance="1",job="etcd"}', values: '1x15'}
      - {series: 'etcd_server_is_leader{cluster="lacking",instance="1",job="etcd"}', values: '1x15'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="lacking",instance="1",job="etcd"}', values: '207+24x15'}
      - {series: 'etcd_server_proposals_applied_total{cluster="lacking",instance="1",job="etcd"}', values: '218+24x15'}
      - {series: 'etcd_network_active_peers{cluster="lacking",instance="1",job="etcd",Local="aa",Remote="bb"}', values: '1x15'}
      - {series: 'etcd_server_id{cluster="lacking",instance="2",pod="etcd-1",member="m2",job="etcd",server_id="bb"}', values: '1x15'}
      - {series: 'etcd_server_has_leader{cluster="lacking",instance="2",pod="etcd-1",member="m2",job="etcd"}', values: '1x15'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="lacking",instance="2",pod="etcd-1",member="m2",job="etcd"}', values: '12+24x15'}
      - {series: 'etcd_server_proposals_applied_total{cluster="lacking",instance="2",pod="etcd-1",member="m2",job="etcd"}', values: '218+24x15'}
      - {series: 'etcd_network_active_peers{cluster="lacking",instance="2",pod="etcd-1",member="m2",job="etcd",Local="bb",Remote="aa"}', values: '1x15'}
    promql_expr_test:
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing"}
        exp_samples: []
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdServerMemberDataDiffers",alertstate="firing"}
        exp_samples: []
      - eval_time: 17m
        expr: ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing",cluster="restored",severity="critical",origin="native",kind="revision_went_back",type="data_consistency"}'}
      - eval_time: 75m
        expr: ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing",cluster="restored",severity="critical",origin="native",kind="revision_went_back",type="data_consistency"}'}
      - eval_time: 85m
        expr: ALERTS{alertname="EtcdServerRevisionWentBack",alertstate="firing"}
        exp_samples: []
      - eval_time: 14m
        expr: ALERTS{alertname="EtcdServerMemberDataDiffers",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMemberDataDiffers",alertstate="firing",cluster="lacking",pod="etcd-1",member="m2",severity="critical",origin="native",kind="member_data_differs",type="data_consistency"}'}

  - name: no fault, scraped every 2m
    interval: 2m
    input_series:
      - {series: 'etcd_server_id{cluster="bumped",instance="1",job="etcd",server_id="aa"}', values: '1x2 stale _ 1x10'}
      - {series: 'etcd_server_has_leader{cluster="bumped",instance="1",job="etcd"}', values: '1x2 stale _ 1x10'}
      - {series: 'etcd_server_is_leader{cluster="bumped",instance="1",job="etcd"}', values: '1x2 stale _ 1x10'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="bumped",instance="1",job="etcd"}', values: '5000x2 stale _ 1000000020x10'}
      - {series: 'etcd_server_id{cluster="replaced",instance="1",job="etcd",server_id="aa"}', values: '1x2 stale _x12'}
      - {series: 'etcd_server_has_leader{cluster="replaced",instance="1",job="etcd"}', values: '1x2 stale _x12'}
      - {series: 'etcd_server_is_leader{cluster="replaced",instance="1",job="etcd"}', values: '1x2 stale _x12'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="replaced",instance="1",job="etcd"}', values: '5000x2 stale _x12'}
      - {series: 'etcd_server_id{cluster="replaced",instance="1",run="2",job="etcd",server_id="bb"}', values: '_x4 1x11'}
      - {series: 'etcd_server_has_leader{cluster="replaced",instance="1",run="2",job="etcd"}', values: '_x4 1x11'}
      - {series: 'etcd_server_is_leader{cluster="replaced",instance="1",run="2",job="etcd"}', values: '_x4 1x11'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="replaced",instance="1",run="2",job="etcd"}', values: '_x4 20x11'}
      # A follower is far behind, and is even below its old revision after a restart.
      - {series: 'etcd_server_id{cluster="behind",instance="1",job="etcd",server_id="aa"}', values: '1x15'}
      - {series: 'etcd_server_has_leader{cluster="behind",instance="1",job="etcd"}', values: '1x15'}
      - {series: 'etcd_server_is_leader{cluster="behind",instance="1",job="etcd"}', values: '1x15'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="behind",instance="1",job="etcd"}', values: '9000+1200x15'}
      - {series: 'etcd_server_proposals_applied_total{cluster="behind",instance="1",job="etcd"}', values: '9100+1200x15'}
      - {series: 'etcd_network_active_peers{cluster="behind",instance="1",job="etcd",Local="aa",Remote="bb"}', values: '1x15'}
      - {series: 'etcd_server_id{cluster="behind",instance="2",job="etcd",server_id="bb"}', values: '1x2 stale 1x11'}
      - {series: 'etcd_server_has_leader{cluster="behind",instance="2",job="etcd"}', values: '1x2 stale 1x11'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="behind",instance="2",job="etcd"}', values: '1000x2 stale 990x11'}
      - {series: 'etcd_server_proposals_applied_total{cluster="behind",instance="2",job="etcd"}', values: '1100x2 stale 1090x11'}
      - {series: 'etcd_network_active_peers{cluster="behind",instance="2",job="etcd",Local="bb",Remote="aa"}', values: '1x2 stale 1x11'}
      # Two clusters in one job.
      - {series: 'etcd_server_id{instance="1",job="etcd",server_id="aa"}', values: '1x15'}
      - {series: 'etcd_server_has_leader{instance="1",job="etcd"}', values: '1x15'}
      - {series: 'etcd_server_is_leader{instance="1",job="etcd"}', values: '1x15'}
      - {series: 'etcd_debugging_mvcc_current_revision{instance="1",job="etcd"}', values: '9000x15'}
      - {series: 'etcd_server_proposals_applied_total{instance="1",job="etcd"}', values: '9100x15'}
      - {series: 'etcd_network_active_peers{instance="1",job="etcd",Local="aa",Remote="bb"}', values: '1x15'}
      - {series: 'etcd_server_id{instance="2",job="etcd",server_id="cc"}', values: '1x15'}
      - {series: 'etcd_server_has_leader{instance="2",job="etcd"}', values: '1x15'}
      - {series: 'etcd_server_is_leader{instance="2",job="etcd"}', values: '1x15'}
      - {series: 'etcd_debugging_mvcc_current_revision{instance="2",job="etcd"}', values: '50x15'}
      - {series: 'etcd_server_proposals_applied_total{instance="2",job="etcd"}', values: '99000x15'}
      - {series: 'etcd_network_active_peers{instance="2",job="etcd",Local="cc",Remote="dd"}', values: '1x15'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'count_over_time(ALERTS{alertname=~"EtcdServerRevisionWentBack|EtcdServerMemberDataDiffers",alertstate="firing"}[30m])', exp_samples: []}
