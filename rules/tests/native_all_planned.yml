# Rolling restarts and repairs, each beside a fault that looks similar.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: leader changes are counted, not extrapolated, and members that are away still raise the limit
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="young",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="four",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="restarted",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="restless",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="young",instance="1",job="etcd"}', values: '1 3 4 stale'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="four",instance="1",job="etcd"}', values: '1 3 5 stale'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="restarted",instance="1",job="etcd"}', values: '7 8 9 10 0 1x15'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="restless",instance="1",job="etcd"}', values: '7 8 9 10 1 2 3x14'}
      - {series: 'etcd_server_id{cluster="five",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="five",instance="2",job="etcd",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="five",instance="3",job="etcd",server_id="3"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="five",instance="4",job="etcd",server_id="4"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="five",instance="5",job="etcd",server_id="5"}', values: '1x4 stale'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="five",instance="1",job="etcd"}', values: '1+1x5 6x14'}
    promql_expr_test:
      - eval_time: 20m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing"}[20m]))
        exp_samples:
          - {value: 1, labels: '{cluster="four"}'}
          - {value: 1, labels: '{cluster="restless"}'}

  - name: a member that is back at a new address is not down
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="moved",instance="1",job="etcd",server_id="1"}', values: '1 1 stale'}
      - {series: 'up{cluster="moved",instance="1",job="etcd"}', values: '1 1 0x8'}
      - {series: 'etcd_server_id{cluster="moved",instance="2",job="etcd",server_id="1"}', values: '_x3 1x7'}
      - {series: 'etcd_server_id{cluster="down",instance="1",job="etcd",server_id="1"}', values: '1 1 stale'}
      - {series: 'up{cluster="down",instance="1",job="etcd"}', values: '1 1 0x8'}
      - {series: 'etcd_server_id{cluster="down",instance="2",job="etcd",server_id="2"}', values: '_x3 1x7'}
    promql_expr_test:
      - eval_time: 10m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"}[10m]))
        exp_samples:
          - {value: 1, labels: '{cluster="down"}'}

  - name: the bursts of three elections do not add up
    interval: 1m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{cluster="elections",instance="1",job="etcd"}', values: '1x2 2x2 3x2 4x11'}
      - {series: 'etcd_server_has_leader{cluster="elections",instance="1",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_proposals_failed_total{cluster="elections",instance="1",job="etcd"}', values: '0x2 40x2 80x2 120x11'}
      - {series: 'etcd_server_slow_read_indexes_total{cluster="elections",instance="1",job="etcd"}', values: '0x2 40x2 80x2 120x11'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="failing",instance="1",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="failing",instance="1",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_proposals_failed_total{cluster="failing",instance="1",job="etcd"}', values: '0x2 40x2 80x2 120x11'}
      - {series: 'etcd_server_slow_read_indexes_total{cluster="failing",instance="1",job="etcd"}', values: '0x2 40x2 80x2 120x11'}
    promql_expr_test:
      - eval_time: 20m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdServerProposalsFailing",alertstate="firing"}[20m]))
        exp_samples:
          - {value: 1, labels: '{cluster="failing"}'}
      - eval_time: 20m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdServerSlowReadIndex",alertstate="firing"}[20m]))
        exp_samples:
          - {value: 1, labels: '{cluster="failing"}'}

  - name: a database that was cleaned up is not filling up
    interval: 1m
    input_series:
      - {series: 'etcd_server_quota_backend_bytes{cluster="repaired",instance="1",job="etcd"}', values: '1000x235'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="repaired",instance="1",job="etcd"}', values: '0+4x224 400x10'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="repaired",instance="1",job="etcd"}', values: '0+4x224 400x10'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="growing",instance="1",job="etcd"}', values: '1000x235'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="growing",instance="1",job="etcd"}', values: '0+4x224 900+2x10'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="growing",instance="1",job="etcd"}', values: '0+4x224 900+2x10'}
    promql_expr_test:
      - eval_time: 230m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="growing"}'}

  - name: the failures of an outage are not reported again after it
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="repaired",instance="1",job="etcd",server_id="1"}', values: '1x405'}
      - {series: 'etcd_server_has_leader{cluster="repaired",instance="1",job="etcd"}', values: '1x364 0x4 1x35'}
      - {series: 'grpc_server_handled_total{cluster="repaired",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="OK"}', values: '0+600x405'}
      - {series: 'grpc_server_handled_total{cluster="repaired",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="Unavailable"}', values: '0x364 600+600x4 3000x35'}
      - {series: 'etcd_server_id{cluster="failing",instance="1",job="etcd",server_id="1"}', values: '1x405'}
      - {series: 'etcd_server_has_leader{cluster="failing",instance="1",job="etcd"}', values: '1x364 0x4 1x35'}
      - {series: 'grpc_server_handled_total{cluster="failing",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="OK"}', values: '0+600x405'}
      - {series: 'grpc_server_handled_total{cluster="failing",instance="1",job="etcd",grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put",grpc_code="Unavailable"}', values: '0x364 600+600x4 3000+60x35'}
    promql_expr_test:
      - eval_time: 405m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdServerGRPCErrorBudgetBurn",alertstate="firing"}[405m]))
        exp_samples:
          - {value: 1, labels: '{cluster="failing"}'}
      - eval_time: 405m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdServerGRPCErrorsSlowBurn",alertstate="firing"}[405m]))
        exp_samples:
          - {value: 1, labels: '{cluster="failing"}'}

  - name: an exporter knows that an alarm is over if the fall of the count was not scraped
    interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{cluster="disarmed",instance="1",job="etcd",alarm_type="NOSPACE",server_id="1"}', values: '3x4 7x10'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="disarmed",member="m1",alarm="NOSPACE",instance="a:8080",job="etcd-monitor"}', values: '1x4 0x10'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="disarmed",member="m2",alarm="NOSPACE",instance="a:8080",job="etcd-monitor"}', values: '0x15'}
      - {series: 'etcd_debugging_server_alarms{cluster="full",instance="1",job="etcd",alarm_type="NOSPACE",server_id="1"}', values: '3x4 7x10'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="full",member="m1",alarm="NOSPACE",instance="a:8080",job="etcd-monitor"}', values: '1x15'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="full",member="m2",alarm="NOSPACE",instance="a:8080",job="etcd-monitor"}', values: '0x15'}
    promql_expr_test:
      - eval_time: 10m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="full"}'}

  - name: a lower count after a restart is a new alarm
    interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="1",job="etcd",alarm_type="NOSPACE",server_id="1"}', values: '9x4 stale 2x30'}
      - {series: 'process_cpu_seconds_total{cluster="c",instance="1",job="etcd"}', values: '50+1x4 stale 0+1x30'}
    promql_expr_test:
      - eval_time: 12m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="c"}'}
      - eval_time: 24m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="c"}'}
      - eval_time: 35m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="c"}'}
