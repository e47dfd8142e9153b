# A sharp fall in the number of keys, in etcd's own metrics.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: a fall is reported at once, and for an hour
    interval: 1m
    input_series:
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="prefix",instance="m1:2379",job="etcd"}', values: '5000x19 3000x140'}
      - {series: 'etcd_server_is_leader{cluster="prefix",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'process_start_time_seconds{cluster="prefix",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="prefix",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x160'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="fraction",instance="m1:2379",job="etcd"}', values: '5000x19 4500x140'}
      - {series: 'etcd_server_is_leader{cluster="fraction",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'process_start_time_seconds{cluster="fraction",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="fraction",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x160'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="minimum",instance="m1:2379",job="etcd"}', values: '200x19 100x140'}
      - {series: 'etcd_server_is_leader{cluster="minimum",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'process_start_time_seconds{cluster="minimum",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="minimum",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x160'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="after a benchmark",instance="m1:2379",job="etcd"}', values: '5000x7 900000x10 5000 3000x140'}
      - {series: 'etcd_server_is_leader{cluster="after a benchmark",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'process_start_time_seconds{cluster="after a benchmark",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="after a benchmark",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x160'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="namespace",instance="m1:2379",job="etcd"}', values: '5000x19 4800 4600 4400x138'}
      - {series: 'etcd_server_is_leader{cluster="namespace",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'process_start_time_seconds{cluster="namespace",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="namespace",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x160'}
    promql_expr_test:
      - eval_time: 19m
        expr: ALERTS{alertname="EtcdServerKeysFell",alertstate="firing"}
        exp_samples: []
      - eval_time: 20m
        expr: ALERTS{alertname="EtcdServerKeysFell",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="prefix",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="fraction",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="minimum",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="after a benchmark",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
      - eval_time: 22m
        expr: ALERTS{alertname="EtcdServerKeysFell",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="prefix",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="fraction",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="minimum",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="after a benchmark",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="namespace",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
      - eval_time: 75m
        expr: ALERTS{alertname="EtcdServerKeysFell",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="prefix",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="fraction",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="minimum",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="after a benchmark",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysFell",alertstate="firing",cluster="namespace",severity="warning",origin="native",kind="keys_fell",type="data_consistency"}'}
      - eval_time: 82m
        expr: ALERTS{alertname="EtcdServerKeysFell",alertstate="firing"}
        exp_samples: []

  - name: no mass deletion
    interval: 1m
    input_series:
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="less than the fraction",instance="m1:2379",job="etcd"}', values: '5000x19 4501x140'}
      - {series: 'etcd_server_is_leader{cluster="less than the fraction",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'process_start_time_seconds{cluster="less than the fraction",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="less than the fraction",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x160'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="less than the minimum",instance="m1:2379",job="etcd"}', values: '200x19 101x140'}
      - {series: 'etcd_server_is_leader{cluster="less than the minimum",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'process_start_time_seconds{cluster="less than the minimum",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="less than the minimum",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x160'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="slow decline",instance="m1:2379",job="etcd"}', values: '5000-20x160'}
      - {series: 'etcd_server_is_leader{cluster="slow decline",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'process_start_time_seconds{cluster="slow decline",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="slow decline",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x160'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="benchmark",instance="m1:2379",job="etcd"}', values: '5000x19 900000x1 400000 5000x137'}
      - {series: 'etcd_server_is_leader{cluster="benchmark",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'process_start_time_seconds{cluster="benchmark",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="benchmark",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x160'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="benchmark of an hour",instance="m1:2379",job="etcd"}', values: '5000x19 900000x59 400000 5000x79'}
      - {series: 'etcd_server_is_leader{cluster="benchmark of an hour",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'process_start_time_seconds{cluster="benchmark of an hour",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="benchmark of an hour",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x160'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="restored",instance="m1:2379",job="etcd"}', values: '5000x19 stale _ 1000x138'}
      - {series: 'etcd_server_is_leader{cluster="restored",instance="m1:2379",job="etcd"}', values: '1x19 stale _ 1x138'}
      - {series: 'process_start_time_seconds{cluster="restored",instance="m1:2379",job="etcd"}', values: '1x19 stale _ 1300x138'}
      - {series: 'etcd_server_id{cluster="restored",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x19 stale _ 1x138'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="unread",instance="m1:2379",job="etcd"}', values: '5000x19 stale _x9 5000x129'}
      - {series: 'etcd_server_is_leader{cluster="unread",instance="m1:2379",job="etcd"}', values: '1x19 stale _x9 1x129'}
      - {series: 'process_start_time_seconds{cluster="unread",instance="m1:2379",job="etcd"}', values: '1x19 stale _x9 1x129'}
      - {series: 'etcd_server_id{cluster="unread",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x19 stale _x9 1x129'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="follower loads a snapshot",instance="m1:2379",job="etcd"}', values: '5000x160'}
      - {series: 'etcd_server_is_leader{cluster="follower loads a snapshot",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'process_start_time_seconds{cluster="follower loads a snapshot",instance="m1:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="follower loads a snapshot",instance="m1:2379",job="etcd",server_id="a1"}', values: '1x160'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="follower loads a snapshot",instance="m2:2379",job="etcd"}', values: '5000x19 70 5000x139'}
      - {series: 'etcd_server_is_leader{cluster="follower loads a snapshot",instance="m2:2379",job="etcd"}', values: '0x160'}
      - {series: 'process_start_time_seconds{cluster="follower loads a snapshot",instance="m2:2379",job="etcd"}', values: '1x160'}
      - {series: 'etcd_server_id{cluster="follower loads a snapshot",instance="m2:2379",job="etcd",server_id="a2"}', values: '1x160'}
    promql_expr_test:
      - {eval_time: 160m, expr: 'count_over_time(ALERTS{alertname="EtcdServerKeysFell"}[160m])', exp_samples: []}

  - name: a cluster returns under a new ID, with or without its keys
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="empty",instance="old",job="etcd",server_id="a1"}', values: '1x9 stale'}
      - {series: 'etcd_server_is_leader{cluster="empty",instance="old",job="etcd"}', values: '1x9 stale'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="empty",instance="old",job="etcd"}', values: '5000x9 stale'}
      - {series: 'etcd_server_has_leader{cluster="empty",instance="old",job="etcd"}', values: '1x9 stale'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="empty",instance="old",job="etcd"}', values: '9000x9 stale'}
      - {series: 'etcd_server_id{cluster="empty",instance="new",job="etcd",server_id="b1"}', values: '_x11 1x10'}
      - {series: 'etcd_server_is_leader{cluster="empty",instance="new",job="etcd"}', values: '_x11 1x10'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="empty",instance="new",job="etcd"}', values: '_x11 0x10'}
      - {series: 'etcd_server_id{cluster="empty after hours",instance="old",job="etcd",server_id="a1"}', values: '1x9 stale'}
      - {series: 'etcd_server_is_leader{cluster="empty after hours",instance="old",job="etcd"}', values: '1x9 stale'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="empty after hours",instance="old",job="etcd"}', values: '5000x9 stale'}
      - {series: 'etcd_server_has_leader{cluster="empty after hours",instance="old",job="etcd"}', values: '1x9 stale'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="empty after hours",instance="old",job="etcd"}', values: '9000x9 stale'}
      - {series: 'etcd_server_id{cluster="empty after hours",instance="new",job="etcd",server_id="b1"}', values: '_x130 1x10'}
      - {series: 'etcd_server_is_leader{cluster="empty after hours",instance="new",job="etcd"}', values: '_x130 1x10'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="empty after hours",instance="new",job="etcd"}', values: '_x130 0x10'}
      - {series: 'etcd_server_id{cluster="restored",instance="old",job="etcd",server_id="a1"}', values: '1x9 stale'}
      - {series: 'etcd_server_is_leader{cluster="restored",instance="old",job="etcd"}', values: '1x9 stale'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="restored",instance="old",job="etcd"}', values: '5000x9 stale'}
      - {series: 'etcd_server_has_leader{cluster="restored",instance="old",job="etcd"}', values: '1x9 stale'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="restored",instance="old",job="etcd"}', values: '9000x9 stale'}
      - {series: 'etcd_server_id{cluster="restored",instance="new",job="etcd",server_id="b1"}', values: '_x11 1x10'}
      - {series: 'etcd_server_is_leader{cluster="restored",instance="new",job="etcd"}', values: '_x11 1x10'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="restored",instance="new",job="etcd"}', values: '_x11 4501x10'}
      - {series: 'etcd_server_id{cluster="same ID",instance="old",job="etcd",server_id="a1"}', values: '1x9 stale'}
      - {series: 'etcd_server_is_leader{cluster="same ID",instance="old",job="etcd"}', values: '1x9 stale'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="same ID",instance="old",job="etcd"}', values: '5000x9 stale'}
      - {series: 'etcd_server_has_leader{cluster="same ID",instance="old",job="etcd"}', values: '1x9 stale'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="same ID",instance="old",job="etcd"}', values: '9000x9 stale'}
      - {series: 'etcd_server_id{cluster="same ID",instance="new",job="etcd",server_id="a1"}', values: '_x11 1x10'}
      - {series: 'etcd_server_is_leader{cluster="same ID",instance="new",job="etcd"}', values: '_x11 1x10'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="same ID",instance="new",job="etcd"}', values: '_x11 0x10'}
    promql_expr_test:
      - eval_time: 140m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdServerKeysFell"}[140m]))
        exp_samples:
          - {value: 1, labels: '{cluster="empty"}'}
          - {value: 1, labels: '{cluster="empty after hours"}'}
