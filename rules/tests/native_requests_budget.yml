# Error budgets, and the windows over which they burn. The inputs are the recorded
# rates of requests and failures, so that the ratios are exact. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 5m

tests:
  - name: error ratios at the limits of each window
    interval: 5m
    input_series:
      # At the limit in the short window and above it in the long one, and the other
      # way round.
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="0.6 now"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="0.6 now"}', values: '0x288 7.5x65 3.75x15'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="0.6 for six hours"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="0.6 for six hours"}', values: '0x288 3.75x59 0x5 7.5x15'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="0.3 now"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="0.3 now"}', values: '2.8125x336 1.875x33'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="0.3 for a day"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="0.3 for a day"}', values: '1.875x312 0.9375x23 2.8125x33'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="1.44 now"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="1.44 now"}', values: '10x359 9x10'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="1.44 for an hour"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="1.44 for an hour"}', values: '0x348 9x9 0 18x10'}
      # 0.8 % for six hours is enough. So is 0.45 % for a day, which the proxy
      # reports.
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="six hours"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="six hours"}', values: '0x287 5x82'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="six hours",via="proxy"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="six hours",via="proxy"}', values: '2.8125x370'}
      # 2 % for 55 minutes after 0.2 % is enough only for the window of an hour,
      # whatever the proxy reports.
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="lately"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="lately"}', values: '1.25x349 12.5x20'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="lately",via="proxy"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="lately",via="proxy"}', values: '5x370'}
      # 0.4 % for half an hour, after more; 0.25 % for two hours, after more; 0.45 % for two hours, after less.
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="half an hour"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="half an hour"}', values: '0x288 5x65 2.5x15'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="day before"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="day before"}', values: '2.8125x336 1.5625x33'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="two hours"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="two hours"}', values: '1.25x336 2.8125x33'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="two hours",via="proxy"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="two hours",via="proxy"}', values: '2.8125x370'}
      # 2 % all the time, and the same with half a request per second.
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="2"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="2"}', values: '12.5x370'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="few"}', values: '0.5x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="few"}', values: '0.01x370'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="few",via="proxy"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="few",via="proxy"}', values: '0x370'}
      # 2 %, with a pause of 45 minutes that ended an hour ago.
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="again"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="again"}', values: '12.5x347 0x8 12.5x13'}
      # 2 % from the start, which was less than six hours ago, or less than one. The
      # proxy has more history.
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="young"}', values: '_x301 625x69'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="young"}', values: '_x301 12.5x69'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="young",via="proxy"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="young",via="proxy"}', values: '0x370'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="just born"}', values: '_x351 625x19'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="just born"}', values: '_x351 12.5x19'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="just born",via="proxy"}', values: '625x370'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="just born",via="proxy"}', values: '0x370'}
      # A gap that begins 15 or 5 minutes before the window of six hours or one
      # hour.
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="15m before six hours"}', values: '625x285 stale _x3 625x80'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="15m before six hours"}', values: '0x285 stale _x3 5x80'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="5m before six hours"}', values: '625x287 stale _x1 625x80'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="5m before six hours"}', values: '0x287 stale _x1 5x80'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="15m before an hour"}', values: '625x345 stale _x3 625x20'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="15m before an hour"}', values: '0x345 stale _x3 12.5x20'}
      - {series: 'etcd_server:grpc_requests:rate5m{cluster="5m before an hour"}', values: '625x347 stale _x1 625x20'}
      - {series: 'etcd_server:grpc_errors:rate5m{cluster="5m before an hour"}', values: '0x347 stale _x1 12.5x20'}
    promql_expr_test:
      - eval_time: 30h
        expr: count by (cluster, via) (ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn"})
        exp_samples:
          - {labels: '{cluster="1.44 now"}', value: 1}
          - {labels: '{cluster="2"}', value: 1}
          - {labels: '{cluster="5m before six hours"}', value: 1}
          - {labels: '{cluster="again"}', value: 1}
          - {labels: '{cluster="lately",via="proxy"}', value: 1}
          - {labels: '{cluster="six hours"}', value: 1}
          - {labels: '{cluster="six hours",via="proxy"}', value: 1}
          - {labels: '{cluster="two hours",via="proxy"}', value: 1}
      - eval_time: 30h
        expr: count by (cluster, via) (ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn"})
        exp_samples:
          - {labels: '{cluster="2"}', value: 1}
          - {labels: '{cluster="5m before an hour"}', value: 1}
          - {labels: '{cluster="lately"}', value: 1}
          - {labels: '{cluster="young"}', value: 1}
