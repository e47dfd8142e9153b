# Alarms in etcd's own metrics, which do not return to 0 when an alarm is disarmed.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 30s
tests:
  - name: an alarm ends when its count falls, or with the first successful put
    interval: 30s
    input_series:
      # Raised three times at 5m, disarmed at 10m, and a single put at 10m30s.
      - {series: 'etcd_debugging_server_alarms{cluster="one-put",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 3x9 2x140'}
      - {series: 'etcd_mvcc_put_total{cluster="one-put",instance="1",job="etcd"}', values: '0+5x10 50x10 51x140'}
      # The same, but it was also raised between those two scrapes, with and without a put.
      - {series: 'etcd_debugging_server_alarms{cluster="hidden",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 3x150'}
      - {series: 'etcd_mvcc_put_total{cluster="hidden",instance="1",job="etcd"}', values: '0+5x10 50x10 51x140'}
      - {series: 'etcd_debugging_server_alarms{cluster="no-put",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 3x150'}
      - {series: 'etcd_mvcc_put_total{cluster="no-put",instance="1",job="etcd"}', values: '0+5x10 50x150'}
      # Disarmed, and no client writes.
      - {series: 'etcd_debugging_server_alarms{cluster="idle",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 3x9 2x140'}
      - {series: 'etcd_mvcc_put_total{cluster="idle",instance="1",job="etcd"}', values: '0+5x10 50x150'}
      # Disarmed, with a put before the next scrape.
      - {series: 'etcd_debugging_server_alarms{cluster="at-once",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 3x9 2x140'}
      - {series: 'etcd_mvcc_put_total{cluster="at-once",instance="1",job="etcd"}', values: '0+5x10 50x9 51x141'}
      # The member cannot be scraped for ten minutes, and there are no writes.
      - {series: 'etcd_debugging_server_alarms{cluster="unseen",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 3x9 2x19 stale _x19 2x100'}
      - {series: 'etcd_mvcc_put_total{cluster="unseen",instance="1",job="etcd"}', values: '0+5x10 50x10 51x17 stale _x19 51x100'}
      # Full again at 20m, and there are no more writes.
      - {series: 'etcd_debugging_server_alarms{cluster="again",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 3x9 2x19 3x120'}
      - {series: 'etcd_mvcc_put_total{cluster="again",instance="1",job="etcd"}', values: '0+5x10 50x10 51x17 70x120'}
      # Raised before and after a restart, which resets both counters. The second
      # alarm brings the count to the value that was left of the first.
      - {series: 'etcd_debugging_server_alarms{cluster="restarted",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 3x9 2x19 stale _x39 2x20 1x60'}
      - {series: 'etcd_mvcc_put_total{cluster="restarted",instance="1",job="etcd"}', values: '0+5x10 50x10 51x17 stale 0x60 1x60'}
    promql_expr_test:
      - &firing
        eval_time: 6m
        expr: sort(count by (cluster) (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"}))
        exp_samples:
          - {labels: '{cluster="again"}', value: 1}
          - {labels: '{cluster="at-once"}', value: 1}
          - {labels: '{cluster="hidden"}', value: 1}
          - {labels: '{cluster="idle"}', value: 1}
          - {labels: '{cluster="no-put"}', value: 1}
          - {labels: '{cluster="one-put"}', value: 1}
          - {labels: '{cluster="restarted"}', value: 1}
          - {labels: '{cluster="unseen"}', value: 1}
      # keep_firing_for is over. The alert has ended wherever there was a fall or a put.
      - {<<: *firing, eval_time: 14m30s, exp_samples: [{labels: '{cluster="no-put"}', value: 1}]}
      - {<<: *firing, eval_time: 30m, exp_samples: [{labels: '{cluster="again"}', value: 1}, {labels: '{cluster="no-put"}', value: 1}]}
      - {<<: *firing, eval_time: 40m30s, exp_samples: [{labels: '{cluster="again"}', value: 1}, {labels: '{cluster="no-put"}', value: 1}, {labels: '{cluster="restarted"}', value: 1}]}
      - {<<: *firing, eval_time: 75m, exp_samples: [{labels: '{cluster="again"}', value: 1}, {labels: '{cluster="no-put"}', value: 1}]}

  # The first target is full again. The others share all of its labels but one, and
  # have recovered.
  - name: targets do not affect each other
    interval: 30s
    input_series:
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="1",job="etcd",replica="a",alarm_type="NOSPACE",server_id="11"}', values: '3x9 2x9 3x60'}
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="1",job="etcd",replica="b",alarm_type="NOSPACE",server_id="11"}', values: '3x9 2x9 3x60'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="1",job="etcd",replica="a"}', values: '50x10 51x8 60x60'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="1",job="etcd",replica="b"}', values: '49x10 50x8 59x60'}
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="2",job="etcd",alarm_type="NOSPACE",server_id="12"}', values: '3x9 2x70'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="2",job="etcd"}', values: '50x10 51x70'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="2",job="etcd",replica="b"}', values: '50x80'} # scraped earlier
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="1",job="other",alarm_type="NOSPACE",server_id="13"}', values: '3x9 2x70'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="1",job="other"}', values: '50x10 51x70'}
      - {series: 'etcd_debugging_server_alarms{cluster="d",instance="1",job="etcd",alarm_type="NOSPACE",server_id="14"}', values: '3x9 2x70'}
      - {series: 'etcd_mvcc_put_total{cluster="d",instance="1",job="etcd"}', values: '50x10 51x70'}
      # Full and corrupt, both disarmed.
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="4",job="etcd",alarm_type="NOSPACE",server_id="17"}', values: '3x9 2x70'}
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="4",job="etcd",alarm_type="CORRUPT",server_id="17"}', values: '3x9 2x70'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="4",job="etcd"}', values: '50x10 51x70'}
      # Disarmed, and then corrupt.
      - {series: 'etcd_debugging_server_alarms{cluster="both",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '3x9 2x70'}
      - {series: 'etcd_debugging_server_alarms{cluster="both",instance="1",job="etcd",alarm_type="CORRUPT",server_id="aa"}', values: '_x20 1x60'}
      - {series: 'etcd_mvcc_put_total{cluster="both",instance="1",job="etcd"}', values: '50x10 51x8 60x60'}
      # Never raised, and cleared by a restart.
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="3",job="etcd",alarm_type="NOSPACE",server_id="15"}', values: '0x80'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="3",job="etcd"}', values: '50x80'}
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="1",job="third",alarm_type="NOSPACE",server_id="16"}', values: '3x9 stale'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="1",job="third"}', values: '50x9 0x70'}
    promql_expr_test:
      - eval_time: 30m
        expr: sort(count by (server_id, alarm) (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"}))
        exp_samples: [{labels: '{alarm="NOSPACE",server_id="11"}', value: 1}, {labels: '{alarm="CORRUPT",server_id="aa"}', value: 1}]
      # Only targets with an alarm have this record.
      - eval_time: 30m
        expr: etcd_server:puts_at_alarm
        exp_samples:
          - {labels: 'etcd_server:puts_at_alarm{cluster="c",instance="1",job="etcd"}', value: 60}
          - {labels: 'etcd_server:puts_at_alarm{cluster="c",instance="2",job="etcd"}', value: 50}
          - {labels: 'etcd_server:puts_at_alarm{cluster="c",instance="1",job="other"}', value: 50}
          - {labels: 'etcd_server:puts_at_alarm{cluster="c",instance="4",job="etcd"}', value: 50}
          - {labels: 'etcd_server:puts_at_alarm{cluster="d",instance="1",job="etcd"}', value: 50}
          - {labels: 'etcd_server:puts_at_alarm{cluster="both",instance="1",job="etcd"}', value: 60}

  - name: a disarmed alarm fires again after an hour without scrapes
    interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{cluster="45m",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '3x4 2x5 stale _x44 2x100'}
      - {series: 'etcd_mvcc_put_total{cluster="45m",instance="1",job="etcd"}', values: '50x5 51x4 stale _x44 51x100'}
      - {series: 'etcd_debugging_server_alarms{cluster="90m",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '3x4 2x5 stale _x89 2x100'}
      - {series: 'etcd_mvcc_put_total{cluster="90m",instance="1",job="etcd"}', values: '50x5 51x4 stale _x89 51x100'}
    promql_expr_test:
      - {eval_time: 80m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})', exp_samples: []}
      - {eval_time: 110m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})', exp_samples: [{labels: '{cluster="90m"}', value: 1}]}

  - name: an alarm ends even if its first rise was missed
    interval: 30s
    input_series:
      # At 4m30s, only the count was recorded, as when Prometheus stops between two rules. It is disarmed at 10m, and a put follows.
      - {series: 'etcd_server:alarms{cluster="late",instance="1",job="etcd"}', values: '_x9 3'}
      - {series: 'etcd_debugging_server_alarms{cluster="late",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 3x9 2x40'}
      - {series: 'etcd_mvcc_put_total{cluster="late",instance="1",job="etcd"}', values: '0+5x10 50x10 51x40'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 20m, expr: 'ALERTS{alertname="EtcdServerAlarmActive"}', exp_samples: []}
