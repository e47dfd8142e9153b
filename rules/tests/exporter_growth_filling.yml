# Growth over minutes. internal/tests/ruletest/filling_test.go generates more shapes and speeds.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a database that fills in 20 minutes warns and pages until it is repaired; an import and a jump do not
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100+45x20 1000x3 300x5'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100+45x20 1000x3 300x5'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x30'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="import",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+90x5 490x24'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="import",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+90x5 490x24'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="import",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x30'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="jump",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100x9 1000x20'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="jump",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100x9 1000x20'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="jump",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x30'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"}', exp_samples: []}
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="database_filling_up",type="disk_usage"}'}
      # From minute 9 to minute 24.
      - eval_time: 30m
        expr: sum by (cluster) (count_over_time(ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",severity="warning"}[30m]))
        exp_samples: [{value: 16, labels: '{cluster="prod"}'}]
      # The page ends with the repair, so that no later message repeats its forecast.
      - {eval_time: 25m, expr: 'ALERTS{alertname="EtcdDatabaseFillingUp"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdDatabaseFillingUp
        eval_time: 9m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m1, severity: warning, origin: exporter, kind: database_filling_up, type: disk_usage}
            exp_annotations:
              summary: The database on m1 in etcd cluster prod is filling up.
              description: >-
                At its recent growth rate, m1 will reach its quota in about 11m. At the quota, prod will reject writes.
              resolved: The database on member m1 of etcd cluster prod was filling up.
              command: etcd-monitor ctl census --live=30s --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod
          - exp_labels: {cluster: prod, member: m1, severity: critical, origin: exporter, kind: database_filling_up, type: disk_usage}
            exp_annotations:
              summary: The database on m1 in etcd cluster prod is about to reach its quota.
              description: >-
                At its recent growth rate, m1 will be full in about 11m. At the quota, prod will reject writes.
              resolved: The database on member m1 of etcd cluster prod was about to reach its quota.
              command: etcd-monitor ctl census --live=30s --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: the page needs half the quota and less than a quarter of an hour, and ends with the growth
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100+45x20 1000x19'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100+45x20 1000x19'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x40'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="stops",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100+45x12 640x27'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="stops",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100+45x12 640x27'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="stops",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x40'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="small",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+45x11 495x28'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="small",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+45x11 495x28'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="small",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x40'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="slower",member="m1",instance="a:8080",job="etcd-monitor"}', values: '400+20x14 680x25'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="slower",member="m1",instance="a:8080",job="etcd-monitor"}', values: '400+20x14 680x25'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="slower",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x40'}
    promql_expr_test:
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",severity="critical",cluster="prod"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",cluster="prod",member="m1",severity="critical",origin="exporter",kind="database_filling_up",type="disk_usage"}'}
      # Both begin in minute 9. The full database keeps its page.
      - eval_time: 40m
        expr: sum by (cluster) (count_over_time(ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",severity="critical"}[40m]))
        exp_samples: [{value: 32, labels: '{cluster="prod"}'}, {value: 12, labels: '{cluster="stops"}'}]

  - name: the page stays between two batches of writes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '460x9 580x9 700x9 820x9 940x9'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '460x9 580x9 700x9 820x9 940x9'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x49'}
    promql_expr_test:
      - eval_time: 49m
        expr: group by (cluster) (ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="prod"}'}]

  - name: the alerts end once the growth is compacted away, unless it returns or the file is nearly full
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="compacted",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+50x16 840x43'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="compacted",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+50x16 840 40x42'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="compacted",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x60'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="again",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+50x16 840x39 890+30x3'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="again",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+50x16 840 40x21 40+50x16 890+30x3'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="again",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x60'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="full",member="m1",instance="a:8080",job="etcd-monitor"}', values: '20+60x16 980x43'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="full",member="m1",instance="a:8080",job="etcd-monitor"}', values: '20+60x16 980 20x42'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="full",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x60'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="kept",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+50x16 840x43'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="kept",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+50x16 840 700x42'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="kept",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x60'}
    promql_expr_test:
      - eval_time: 22m
        expr: count(ALERTS{alertname="EtcdDatabaseFillingUp"})
        exp_samples: [{value: 8, labels: '{}'}]
      - eval_time: 30m
        expr: count by (cluster) (ALERTS{alertname="EtcdDatabaseFillingUp"})
        exp_samples: [{value: 2, labels: '{cluster="full"}'}, {value: 2, labels: '{cluster="kept"}'}]
      - eval_time: 43m
        expr: count by (cluster, severity) (ALERTS{alertname="EtcdDatabaseFillingUp",cluster=~"compacted|again"})
        exp_samples: [{value: 1, labels: '{cluster="again",severity="warning"}'}]
      # The page waits for the file to grow.
      - eval_time: 58m
        expr: count by (cluster) (ALERTS{alertname="EtcdDatabaseFillingUp",cluster=~"compacted|again"})
        exp_samples: [{value: 2, labels: '{cluster="again"}'}]

  - name: the warning says that the growth has paused
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100+45x12 640x27'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100+45x12 640x27'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x60'}
    alert_rule_test:
      - alertname: EtcdDatabaseFillingUp
        eval_time: 34m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m1, severity: warning, origin: exporter, kind: database_filling_up, type: disk_usage}
            exp_annotations:
              summary: The database on m1 in etcd cluster prod is filling up.
              description: >-
                The growth has paused. If it resumes, m1 will reach its quota in about 43m. At the quota, prod will reject writes.
              resolved: The database on member m1 of etcd cluster prod was filling up.
              command: etcd-monitor ctl census --live=30s --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: after a flood, a small batch does not page again, and slower growth is no pause
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="batch",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+50x16 840x33'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="batch",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+50x16 840 40x21 140x10'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="batch",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x50'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="slower",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+30x16 525+5x33'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="slower",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40+30x16 525+5x33'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="slower",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x50'}
    promql_expr_test:
      - eval_time: 45m
        expr: ALERTS{alertname="EtcdDatabaseFillingUp",severity="critical"}
        exp_samples: []
      - eval_time: 45m
        expr: etcd_monitor:db_growth_paused{cluster="slower"}
        exp_samples: []
