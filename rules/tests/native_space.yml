# Size, quota, alarms and defragmentation. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 30s

tests:
  - name: a database beyond 80 % of its quota warns after ten minutes, at 80 % or without a quota it does not
    interval: 30s
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '801x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '850x60'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1000x60'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.1:2379",job="east"}', values: '801x60'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.1:2379",job="east"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.7:2379",job="east"}', values: '800x60'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.7:2379",job="east"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.8:2379",job="east"}', values: '999999x60'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.8:2379",job="east"}', values: '-1x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.9:2379",job="east"}', values: '999999x60'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.9:2379",job="east"}', values: '0x60'}
    promql_expr_test:
      - {eval_time: 9m30s, expr: 'ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="database_near_quota",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="database_near_quota",type="disk_usage"}'}
    alert_rule_test:
      - alertname: EtcdServerDatabaseNearQuota
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: database_near_quota, type: disk_usage}
            exp_annotations:
              summary: The database on member 10.0.0.1:2379 of etcd cluster east is close to its quota.
              description: >-
                10.0.0.1:2379 is at 80.1% of its quota. At 100%, east will reject writes.
              resolved: The database on member 10.0.0.1:2379 of etcd cluster east was close to its quota.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: database_near_quota, type: disk_usage}
            exp_annotations:
              summary: The database on member m1 of etcd cluster prod is close to its quota.
              description: >-
                m1 is at 85% of its quota. At 100%, prod will reject writes.
              resolved: The database on member m1 of etcd cluster prod was close to its quota.
              command: etcd-monitor diagnose
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: a database beyond 95 % of its quota pages after five minutes, at 95 % or without a quota it does not
    interval: 30s
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '951x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '990x60'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1000x60'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.1:2379",job="east"}', values: '951x60'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.1:2379",job="east"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.7:2379",job="east"}', values: '950x60'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.7:2379",job="east"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.8:2379",job="east"}', values: '999999x60'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.8:2379",job="east"}', values: '-1x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.9:2379",job="east"}', values: '999999x60'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.9:2379",job="east"}', values: '0x60'}
    promql_expr_test:
      - {eval_time: 4m30s, expr: 'ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 5m
        expr: ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="critical",origin="native",kind="database_near_quota",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="critical",origin="native",kind="database_near_quota",type="disk_usage"}'}

  - name: a database that is defragmented in time does not fire
    interval: 30s
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="c",instance="1",job="etcd"}', values: '960x8 200x40'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="c",instance="1",job="etcd"}', values: '1000x60'}
    promql_expr_test:
      - {eval_time: 25m, expr: 'count_over_time(ALERTS{alertname="EtcdServerDatabaseNearQuota",alertstate="firing"}[25m])', exp_samples: []}

  - name: a defragmentation fires while it runs, if either of two scrapers sees it
    interval: 30s
    input_series:
      - {series: 'etcd_disk_defrag_inflight{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0x1 0x9'}
      - {series: 'etcd_disk_defrag_inflight{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0x1 1x3 0x9'}
      - {series: 'etcd_disk_defrag_inflight{instance="10.0.0.1:2379",job="east"}', values: '0x1 1x3 0x9'}
      - {series: 'etcd_disk_defrag_inflight{instance="10.0.0.7:2379",job="east"}', values: '0x9'}
    promql_expr_test:
      - {eval_time: 30s, expr: 'ALERTS{alertname="EtcdServerDefragRunning",alertstate="firing"}', exp_samples: []}
      - eval_time: 1m
        expr: ALERTS{alertname="EtcdServerDefragRunning",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDefragRunning",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="none",origin="native",kind="defrag_running",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDefragRunning",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="none",origin="native",kind="defrag_running",type="disk_usage"}'}
      - {eval_time: 2m30s, expr: 'count(ALERTS{alertname="EtcdServerDefragRunning",alertstate="firing"})', exp_samples: [{value: 2}]}
      - {eval_time: 3m, expr: 'ALERTS{alertname="EtcdServerDefragRunning",alertstate="firing"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdServerDefragRunning
        eval_time: 1m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: none, origin: native, kind: defrag_running, type: disk_usage}
            exp_annotations:
              summary: 'Member 10.0.0.1:2379 of etcd cluster east is being defragmented.'
              description: 10.0.0.1:2379 in east will not respond until its defragmentation has finished.
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDefragRunning.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: none, origin: native, kind: defrag_running, type: disk_usage}
            exp_annotations:
              summary: Member m1 of etcd cluster prod is being defragmented.
              description: m1 in prod will not respond until its defragmentation has finished.
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDefragRunning.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: an alarm pages immediately, and until the next write, however often it was raised
    interval: 30s
    input_series:
      - {series: 'etcd_debugging_server_alarms{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 1 2x60'}
      - {series: 'etcd_debugging_server_alarms{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 1 2x60'}
      - {series: 'etcd_debugging_server_alarms{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 1 2x60'}
      - {series: 'etcd_debugging_server_alarms{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 1 2x60'}
      - {series: 'etcd_mvcc_put_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0+5x9 50x60'}
      - {series: 'etcd_mvcc_put_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0+5x9 50x60'}
      - {series: 'etcd_mvcc_put_total{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy"}', values: '0+5x9 50x60'}
      - {series: 'etcd_mvcc_put_total{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy"}', values: '0+5x9 50x60'}
      - {series: 'etcd_debugging_server_alarms{instance="10.0.0.1:2379",job="east",alarm_type="NOSPACE",server_id="aa"}', values: '0x9 1x60'}
      - {series: 'etcd_mvcc_put_total{instance="10.0.0.1:2379",job="east"}', values: '0+5x9 50x60'}
      - {series: 'etcd_debugging_server_alarms{instance="10.0.0.1:2379",job="east",alarm_type="CORRUPT",server_id="aa"}', values: '0x70'}
    promql_expr_test:
      - {eval_time: 4m30s, expr: 'ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"}', exp_samples: []}
      - eval_time: 5m
        expr: ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing",alarm="NOSPACE",cluster="prod",server_id="aa",via="proxy",severity="critical",origin="native",kind="alarm_active",type="system_alarm"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing",alarm="NOSPACE",cluster="east",server_id="aa",severity="critical",origin="native",kind="alarm_active",type="system_alarm"}'}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})', exp_samples: [{value: 2}]}
    alert_rule_test:
      - alertname: EtcdServerAlarmActive
        eval_time: 5m
        exp_alerts:
          - exp_labels: {alarm: "NOSPACE", cluster: "east", server_id: "aa", severity: critical, origin: native, kind: alarm_active, type: system_alarm}
            exp_annotations:
              summary: The database of etcd cluster east became full.
              description: >-
                east rejects writes until the NOSPACE alarm on aa is disarmed. Reclaim space if needed, then disarm the alarm.
              resolved: The database of etcd cluster east was full.
              command: etcd-monitor diagnose
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAlarmActive.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {alarm: "NOSPACE", cluster: "prod", server_id: "aa", via: "proxy", severity: critical, origin: native, kind: alarm_active, type: system_alarm}
            exp_annotations:
              summary: The database of etcd cluster prod became full.
              description: >-
                prod rejects writes until the NOSPACE alarm on aa is disarmed. Reclaim space if needed, then disarm the alarm.
              resolved: The database of etcd cluster prod was full.
              command: etcd-monitor diagnose
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAlarmActive.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: an alarm raised twice and disarmed once leaves the metric at 1, but ends with the next writes
    interval: 30s
    input_series:
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '_x10 2x19 1x60'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="1",job="etcd"}', values: '0+5x9 50x19 50+5x60'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 17m30s, expr: 'count(ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 18m30s, expr: 'ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"}', exp_samples: []}
      - {eval_time: 40m, expr: 'ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"}', exp_samples: []}

  - name: an alarm that is raised again pages again
    interval: 30s
    input_series:
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '1x29 2x40'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="1",job="etcd"}', values: '0+5x30 150x40'}
    promql_expr_test:
      - {eval_time: 14m30s, expr: 'ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"}', exp_samples: []}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: writes to another cluster, job or member do not end an alarm
    interval: 30s
    input_series:
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="1",job="etcd",alarm_type="NOSPACE",server_id="aa"}', values: '1x60'}
      - {series: 'etcd_mvcc_put_total{cluster="d",instance="1",job="etcd"}', values: '0+5x60'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="2",job="etcd"}', values: '0+5x60'}
      - {series: 'etcd_mvcc_put_total{cluster="c",instance="1",job="other"}', values: '0+5x60'}
    promql_expr_test:
      - {eval_time: 25m, expr: 'count(ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: a restart clears the alarm only in that member's metrics
    interval: 30s
    input_series:
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="1",job="etcd",alarm_type="CORRUPT",server_id="aa"}', values: '1x60'}
      - {series: 'etcd_debugging_server_alarms{cluster="c",instance="2",job="etcd",alarm_type="CORRUPT",server_id="aa"}', values: '1x10 stale'}
    promql_expr_test:
      - {eval_time: 25m, expr: 'count by (alarm, server_id) (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})', exp_samples: [{value: 1, labels: '{alarm="CORRUPT",server_id="aa"}'}]}
