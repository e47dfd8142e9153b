# Exact limits, and exact windows: a slow phase counts until five minutes after its
# end. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: WAL syncs
    interval: 1m
    input_series:
      # Exactly 0.1 s, the highest bound.
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="at 0.1",instance="1",job="etcd",le="0.1"}', values: '0x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="at 0.1",instance="1",job="etcd",le="+Inf"}', values: '0+60x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="at 0.1",instance="1",job="etcd"}', values: '0+60x50'}
      # Exactly 0.5 s, the highest bound.
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="at 0.5",instance="1",job="etcd",le="0.5"}', values: '0x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="at 0.5",instance="1",job="etcd",le="+Inf"}', values: '0+60x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="at 0.5",instance="1",job="etcd"}', values: '0+60x50'}
      # Very slow, with slightly fewer or more observations than one in ten seconds.
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="rarely",instance="1",job="etcd",le="1"}', values: '0x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="rarely",instance="1",job="etcd",le="+Inf"}', values: '0+5.7x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="rarely",instance="1",job="etcd"}', values: '0+5.7x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="often",instance="1",job="etcd",le="1"}', values: '0x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="often",instance="1",job="etcd",le="+Inf"}', values: '0+6.3x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="often",instance="1",job="etcd"}', values: '0+6.3x50'}
      # Slow for 20 minutes, then fast; and slow, but hardly used after 20 minutes.
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="was slow",instance="1",job="etcd",le="0.01"}', values: '0x20 60+60x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="was slow",instance="1",job="etcd",le="1"}', values: '0x20 60+60x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="was slow",instance="1",job="etcd",le="+Inf"}', values: '0+60x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="was slow",instance="1",job="etcd"}', values: '0+60x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="was busy",instance="1",job="etcd",le="1"}', values: '0x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="was busy",instance="1",job="etcd",le="+Inf"}', values: '0+60x20 1203+3x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="was busy",instance="1",job="etcd"}', values: '0+60x20 1203+3x30'}
      # One member with two scrapers, at different moments.
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="a",le="0.3"}', values: '0x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="a",le="2"}', values: '0x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="a",le="+Inf"}', values: '0+60x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="two",instance="1",job="etcd",replica="a"}', values: '0+60x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="b",le="0.3"}', values: '0+6x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="b",le="2"}', values: '0+60x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="b",le="+Inf"}', values: '0+60x50'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="two",instance="1",job="etcd",replica="b"}', values: '0+60x50'}
    promql_expr_test:
      - eval_time: 23m
        expr: 'sort(count by (cluster, severity) (ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing"}))'
        exp_samples:
          - {labels: '{cluster="often",severity="warning"}', value: 1}
          - {labels: '{cluster="often",severity="critical"}', value: 1}
          - {labels: '{cluster="two",severity="warning"}', value: 1}
          - {labels: '{cluster="two",severity="critical"}', value: 1}
          - {labels: '{cluster="at 0.5",severity="warning"}', value: 1}
          - {labels: '{cluster="was slow",severity="warning"}', value: 1}
          - {labels: '{cluster="was slow",severity="critical"}', value: 1}
          - {labels: '{cluster="was busy",severity="warning"}', value: 1}
          - {labels: '{cluster="was busy",severity="critical"}', value: 1}
      - eval_time: 27m
        expr: 'sort(count by (cluster, severity) (ALERTS{alertname="EtcdServerWALFsyncSlow",alertstate="firing"}))'
        exp_samples:
          - {labels: '{cluster="often",severity="warning"}', value: 1}
          - {labels: '{cluster="often",severity="critical"}', value: 1}
          - {labels: '{cluster="two",severity="warning"}', value: 1}
          - {labels: '{cluster="two",severity="critical"}', value: 1}
          - {labels: '{cluster="at 0.5",severity="warning"}', value: 1}
  - name: database commits
    interval: 1m
    input_series:
      # Exactly 0.25 s, the highest bound.
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="at 0.25",instance="1",job="etcd",le="0.25"}', values: '0x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="at 0.25",instance="1",job="etcd",le="+Inf"}', values: '0+60x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="at 0.25",instance="1",job="etcd"}', values: '0+60x50'}
      # Very slow, with slightly fewer or more observations than one in ten seconds.
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="rarely",instance="1",job="etcd",le="1"}', values: '0x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="rarely",instance="1",job="etcd",le="+Inf"}', values: '0+5.7x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="rarely",instance="1",job="etcd"}', values: '0+5.7x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="often",instance="1",job="etcd",le="1"}', values: '0x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="often",instance="1",job="etcd",le="+Inf"}', values: '0+6.3x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="often",instance="1",job="etcd"}', values: '0+6.3x50'}
      # Slow for 20 minutes, then fast; and slow, but hardly used after 20 minutes.
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="was slow",instance="1",job="etcd",le="0.01"}', values: '0x20 60+60x30'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="was slow",instance="1",job="etcd",le="1"}', values: '0x20 60+60x30'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="was slow",instance="1",job="etcd",le="+Inf"}', values: '0+60x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="was slow",instance="1",job="etcd"}', values: '0+60x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="was busy",instance="1",job="etcd",le="1"}', values: '0x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="was busy",instance="1",job="etcd",le="+Inf"}', values: '0+60x20 1203+3x30'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="was busy",instance="1",job="etcd"}', values: '0+60x20 1203+3x30'}
      # One member with two scrapers, at different moments.
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="a",le="0.3"}', values: '0x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="a",le="2"}', values: '0x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="a",le="+Inf"}', values: '0+60x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="two",instance="1",job="etcd",replica="a"}', values: '0+60x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="b",le="0.3"}', values: '0+6x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="b",le="2"}', values: '0+60x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="two",instance="1",job="etcd",replica="b",le="+Inf"}', values: '0+60x50'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_count{cluster="two",instance="1",job="etcd",replica="b"}', values: '0+60x50'}
    promql_expr_test:
      - eval_time: 23m
        expr: 'sort(count by (cluster, severity) (ALERTS{alertname="EtcdServerBackendCommitSlow",alertstate="firing"}))'
        exp_samples:
          - {labels: '{cluster="often",severity="warning"}', value: 1}
          - {labels: '{cluster="two",severity="warning"}', value: 1}
          - {labels: '{cluster="was slow",severity="warning"}', value: 1}
          - {labels: '{cluster="was busy",severity="warning"}', value: 1}
      - eval_time: 27m
        expr: 'sort(count by (cluster, severity) (ALERTS{alertname="EtcdServerBackendCommitSlow",alertstate="firing"}))'
        exp_samples:
          - {labels: '{cluster="often",severity="warning"}', value: 1}
          - {labels: '{cluster="two",severity="warning"}', value: 1}

  - name: request latency, and the minimum number of requests
    interval: 1m
    input_series:
      # Exactly a second, the highest bound.
      - {series: 'grpc_server_handling_seconds_bucket{cluster="at 1",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="1"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="at 1",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="+Inf"}', values: '0+120x30'}
      # Very slow, but too few, although another cluster, via or method has enough.
      - {series: 'grpc_server_handling_seconds_bucket{cluster="all",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="1"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="all",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="10"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="all",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="+Inf"}', values: '0+120x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="few",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="1"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="few",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="10"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="few",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="+Inf"}', values: '0+30x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="way",instance="1",job="etcd",via="proxy",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="1"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="way",instance="1",job="etcd",via="proxy",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="10"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="way",instance="1",job="etcd",via="proxy",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="+Inf"}', values: '0+30x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="way",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="1"}', values: '0+120x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="way",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="+Inf"}', values: '0+120x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="method",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",le="1"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="method",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",le="10"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="method",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",le="+Inf"}', values: '0+30x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="method",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="1"}', values: '0+120x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="method",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="+Inf"}', values: '0+120x30'}
      # Two members have enough together.
      - {series: 'grpc_server_handling_seconds_bucket{cluster="sum",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="1"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="sum",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="10"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="sum",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="+Inf"}', values: '0+36x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="sum of 3.7",instance="1",job="etcd",type="Range",le="1"}', values: '0x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="sum of 3.7",instance="1",job="etcd",type="Range",le="10"}', values: '0x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="sum of 3.7",instance="1",job="etcd",type="Range",le="+Inf"}', values: '0+36x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="sum",instance="2",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="1"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="sum",instance="2",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="10"}', values: '0x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="sum",instance="2",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="+Inf"}', values: '0+36x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="sum of 3.7",instance="2",job="etcd",type="Range",le="1"}', values: '0x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="sum of 3.7",instance="2",job="etcd",type="Range",le="10"}', values: '0x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="sum of 3.7",instance="2",job="etcd",type="Range",le="+Inf"}', values: '0+36x30'}
      # Directly and through the proxy, there are different metrics.
      - {series: 'grpc_server_handling_seconds_bucket{cluster="both",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="1"}', values: '0+120x30'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="both",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Range",le="+Inf"}', values: '0+120x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="both",instance="1",job="etcd",via="proxy",type="Range",le="1"}', values: '0x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="both",instance="1",job="etcd",via="proxy",type="Range",le="10"}', values: '0x30'}
      - {series: 'etcd_server_request_duration_seconds_bucket{cluster="both",instance="1",job="etcd",via="proxy",type="Range",le="+Inf"}', values: '0+120x30'}
      # Has neither metric.
      - {series: 'etcd_server_id{cluster="both",instance="2",job="etcd",via="other",server_id="aa"}', values: '1x30'}
      - {series: 'etcd_server_id{cluster="few",instance="2",job="etcd",server_id="bb"}', values: '1x30'}
    promql_expr_test:
      - eval_time: 20m
        expr: 'count by (cluster, via, method) (ALERTS{alertname="EtcdServerGRPCRequestsSlow",alertstate="firing"})'
        exp_samples:
          - {labels: '{cluster="all",method="Range"}', value: 1}
          - {labels: '{cluster="both",method="Range",via="proxy"}', value: 1}
          - {labels: '{cluster="sum",method="Range"}', value: 1}
          - {labels: '{cluster="sum of 3.7",method="Range"}', value: 1}
      - eval_time: 20m
        expr: etcd_server:request_duration_measured{cluster=~"both|few"}
        exp_samples:
          - {labels: 'etcd_server:request_duration_measured{cluster="both"}', value: 1}
          - {labels: 'etcd_server:request_duration_measured{cluster="both",via="proxy"}', value: 1}
          - {labels: 'etcd_server:request_duration_measured{cluster="both",via="other"}', value: 0}
          - {labels: 'etcd_server:request_duration_measured{cluster="few"}', value: 1}

  # 10 000 requests per minute: 200 failures are 2 %.
  - name: an error budget, and the windows over which it burns
    interval: 1m
    input_series:
      # All the time.
      - {series: 'grpc_server_handled_total{cluster="always",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="OK"}', values: '0+9800x190'}
      - {series: 'grpc_server_handled_total{cluster="always",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="Unavailable"}', values: '0+200x190'}
      # Just below the limit in the last minutes, far above before.
      - {series: 'grpc_server_handled_total{cluster="lately less",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="OK"}', values: '0+9800x190'}
      - {series: 'grpc_server_handled_total{cluster="lately less",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="Unavailable"}', values: '0+400x150 60137+137x38'}
      # Only in the last minutes. Another cluster, or the proxy, has had failures
      # for an hour.
      - {series: 'grpc_server_handled_total{cluster="lately",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="OK"}', values: '0+9800x190'}
      - {series: 'grpc_server_handled_total{cluster="lately",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="Unavailable"}', values: '0x174 200+200x14'}
      - {series: 'grpc_server_handled_total{cluster="always",instance="1",job="etcd",via="proxy",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="OK"}', values: '0+9800x190'}
      - {series: 'grpc_server_handled_total{cluster="always",instance="1",job="etcd",via="proxy",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="Unavailable"}', values: '0x174 200+200x14'}
      # In the last minutes, and for an hour that ended an hour ago.
      - {series: 'grpc_server_handled_total{cluster="again",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="OK"}', values: '0+9800x190'}
      - {series: 'grpc_server_handled_total{cluster="again",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="Unavailable"}', values: '0+400x110 44000x64 44200+200x12'}
    promql_expr_test:
      - eval_time: 180m
        expr: 'count by (cluster, via) (ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"})'
        exp_samples:
          - {labels: '{cluster="always"}', value: 1}
