# Every third scrape of the only member fails. That is an outage only if the member has restarted.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: lost scrapes do not page
    interval: 1m
    input_series:
      - {series: 'up{cluster="prod",instance="a:2379",job="etcd"}', values: '1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0'}
      - {series: 'etcd_server_id{cluster="prod",instance="a:2379",job="etcd",server_id="a"}', values: '1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="a:2379",job="etcd"}', values: '1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale'}
      - {series: 'process_cpu_seconds_total{cluster="prod",instance="a:2379",job="etcd"}', values: '1 2 stale 4 5 stale 7 8 stale 10 11 stale 13 14 stale 16 17 stale'}
      - {series: 'process_start_time_seconds{cluster="prod",instance="a:2379",job="etcd"}', values: '1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale'}
    promql_expr_test:
      - eval_time: 16m
        expr: count(count_over_time(ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing",severity="critical"}[16m]))
        exp_samples: []

  - name: a crash loop that resets the CPU time pages
    interval: 1m
    input_series:
      - {series: 'up{cluster="prod",instance="a:2379",job="etcd"}', values: '1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0'}
      - {series: 'etcd_server_id{cluster="prod",instance="a:2379",job="etcd",server_id="a"}', values: '1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="a:2379",job="etcd"}', values: '1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale'}
      - {series: 'process_cpu_seconds_total{cluster="prod",instance="a:2379",job="etcd"}', values: '1 2 stale 1 2 stale 1 2 stale 1 2 stale 1 2 stale 1 2 stale'}
    promql_expr_test:
      - eval_time: 16m
        expr: count(count_over_time(ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing",severity="critical"}[16m]))
        exp_samples: [{value: 1}]

  - name: a crash loop that changes the start time pages
    interval: 1m
    input_series:
      - {series: 'up{cluster="prod",instance="a:2379",job="etcd"}', values: '1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0'}
      - {series: 'etcd_server_id{cluster="prod",instance="a:2379",job="etcd",server_id="a"}', values: '1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="a:2379",job="etcd"}', values: '1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale 1 1 stale'}
      - {series: 'process_start_time_seconds{cluster="prod",instance="a:2379",job="etcd"}', values: '0 0 stale 180 180 stale 360 360 stale 540 540 stale 720 720 stale 900 900 stale'}
    promql_expr_test:
      - eval_time: 16m
        expr: count(count_over_time(ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing",severity="critical"}[16m]))
        exp_samples: [{value: 1}]
