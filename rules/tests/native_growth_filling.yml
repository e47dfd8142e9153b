# Growth over minutes. internal/tests/ruletest/filling_test.go generates more shapes and speeds.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: a database that fills in 20 minutes warns and pages until it is repaired; an import and a jump do not
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",instance="m1",job="etcd"}', values: '100+45x20 1000x3 300x5'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="prod",instance="m1",job="etcd"}', values: '100+45x20 1000x3 300x5'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",instance="m1",job="etcd"}', values: '1000x30'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="import",instance="m1",job="etcd"}', values: '40+90x5 490x24'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="import",instance="m1",job="etcd"}', values: '40+90x5 490x24'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="import",instance="m1",job="etcd"}', values: '1000x30'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="jump",instance="m1",job="etcd"}', values: '100x9 1000x20'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="jump",instance="m1",job="etcd"}', values: '100x9 1000x20'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="jump",instance="m1",job="etcd"}', values: '1000x30'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing"}', exp_samples: []}
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",cluster="prod",instance="m1",severity="warning",origin="native",kind="database_filling_up",type="disk_usage"}'}
      # From minute 9 to minute 24.
      - eval_time: 30m
        expr: sum by (cluster) (count_over_time(ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",severity="warning"}[30m]))
        exp_samples: [{value: 16, labels: '{cluster="prod"}'}]
      # The page ends with the repair, so that no later message repeats its forecast.
      - {eval_time: 25m, expr: 'ALERTS{alertname="EtcdServerDatabaseFillingUp"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdServerDatabaseFillingUp
        eval_time: 9m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: m1, severity: warning, origin: native, kind: database_filling_up, type: disk_usage}
            exp_annotations:
              summary: The database on member m1 of etcd cluster prod is filling up.
              description: >-
                At its recent growth rate, m1 will reach its quota in about 11m. At the quota, prod will reject writes.
              resolved: The database on member m1 of etcd cluster prod was filling up.
              command: etcd-monitor ctl --local census --live=30s
              run_on: the host of m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod
          - exp_labels: {cluster: prod, instance: m1, severity: critical, origin: native, kind: database_filling_up, type: disk_usage}
            exp_annotations:
              summary: The database on member m1 of etcd cluster prod is about to reach its quota.
              description: >-
                At its recent growth rate, m1 will be full in about 11m. At the quota, prod will reject writes.
              resolved: The database on member m1 of etcd cluster prod was about to reach its quota.
              command: etcd-monitor ctl --local census --live=30s
              run_on: the host of m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: the page needs half the quota and less than a quarter of an hour, and ends with the growth
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '100+45x20 1000x19'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="prod",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '100+45x20 1000x19'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '1000x40'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="stops",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '100+45x12 640x27'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="stops",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '100+45x12 640x27'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="stops",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '1000x40'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="small",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '0+45x11 495x28'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="small",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '0+45x11 495x28'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="small",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '1000x40'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="slower",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '400+20x14 680x25'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="slower",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '400+20x14 680x25'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="slower",instance="m1",pod="etcd-1",member="m1",job="etcd"}', values: '1000x40'}
    promql_expr_test:
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",severity="critical",cluster="prod"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",cluster="prod",instance="m1",pod="etcd-1",member="m1",severity="critical",origin="native",kind="database_filling_up",type="disk_usage"}'}
      # Both begin in minute 9. The full database keeps its page.
      - eval_time: 40m
        expr: sum by (cluster) (count_over_time(ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",severity="critical"}[40m]))
        exp_samples: [{value: 32, labels: '{cluster="prod"}'}, {value: 12, labels: '{cluster="stops"}'}]

  - name: the page stays between two batches of writes
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",instance="a:2379",job="etcd"}', values: '460x9 580x9 700x9 820x9 940x9'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="prod",instance="a:2379",job="etcd"}', values: '460x9 580x9 700x9 820x9 940x9'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",instance="a:2379",job="etcd"}', values: '1000x49'}
    promql_expr_test:
      - eval_time: 49m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="prod"}'}]

  - name: the alerts end once the growth is compacted away, unless it returns or the file is nearly full
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="compacted",instance="m1",job="etcd"}', values: '40+50x16 840x43'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="compacted",instance="m1",job="etcd"}', values: '40+50x16 840 40x42'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="compacted",instance="m1",job="etcd"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="again",instance="m1",job="etcd"}', values: '40+50x16 840x39 890+30x3'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="again",instance="m1",job="etcd"}', values: '40+50x16 840 40x21 40+50x16 890+30x3'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="again",instance="m1",job="etcd"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="full",instance="m1",job="etcd"}', values: '20+60x16 980x43'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="full",instance="m1",job="etcd"}', values: '20+60x16 980 20x42'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="full",instance="m1",job="etcd"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="kept",instance="m1",job="etcd"}', values: '40+50x16 840x43'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="kept",instance="m1",job="etcd"}', values: '40+50x16 840 700x42'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="kept",instance="m1",job="etcd"}', values: '1000x60'}
    promql_expr_test:
      - eval_time: 22m
        expr: count(ALERTS{alertname="EtcdServerDatabaseFillingUp"})
        exp_samples: [{value: 8, labels: '{}'}]
      - eval_time: 30m
        expr: count by (cluster) (ALERTS{alertname="EtcdServerDatabaseFillingUp"})
        exp_samples: [{value: 2, labels: '{cluster="full"}'}, {value: 2, labels: '{cluster="kept"}'}]
      - eval_time: 43m
        expr: count by (cluster, severity) (ALERTS{alertname="EtcdServerDatabaseFillingUp",cluster=~"compacted|again"})
        exp_samples: [{value: 1, labels: '{cluster="again",severity="warning"}'}]
      # The page waits for the file to grow.
      - eval_time: 58m
        expr: count by (cluster) (ALERTS{alertname="EtcdServerDatabaseFillingUp",cluster=~"compacted|again"})
        exp_samples: [{value: 2, labels: '{cluster="again"}'}]

  - name: the warning says that the growth has paused
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",instance="m1",job="etcd"}', values: '100+45x12 640x27'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="prod",instance="m1",job="etcd"}', values: '100+45x12 640x27'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",instance="m1",job="etcd"}', values: '1000x60'}
    alert_rule_test:
      - alertname: EtcdServerDatabaseFillingUp
        eval_time: 34m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: m1, severity: warning, origin: native, kind: database_filling_up, type: disk_usage}
            exp_annotations:
              summary: The database on member m1 of etcd cluster prod is filling up.
              description: >-
                The growth has paused. If it resumes, m1 will reach its quota in about 43m. At the quota, prod will reject writes.
              resolved: The database on member m1 of etcd cluster prod was filling up.
              command: etcd-monitor ctl --local census --live=30s
              run_on: the host of m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: after a flood, a small batch does not page again, and slower growth is no pause
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="batch",instance="m1",job="etcd"}', values: '40+50x16 840x33'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="batch",instance="m1",job="etcd"}', values: '40+50x16 840 40x21 140x10'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="batch",instance="m1",job="etcd"}', values: '1000x50'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="slower",instance="m1",job="etcd"}', values: '40+30x16 525+5x33'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="slower",instance="m1",job="etcd"}', values: '40+30x16 525+5x33'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="slower",instance="m1",job="etcd"}', values: '1000x50'}
    promql_expr_test:
      - eval_time: 45m
        expr: ALERTS{alertname="EtcdServerDatabaseFillingUp",severity="critical"}
        exp_samples: []
      - eval_time: 45m
        expr: etcd_server:db_growth_paused{cluster="slower"}
        exp_samples: []
