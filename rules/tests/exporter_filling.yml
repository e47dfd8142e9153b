# Growth over minutes. filling_test.go generates more shapes and speeds.
rule_files: [../exporter/space.yml, ../exporter/growth.yml]
group_eval_order: [etcd-monitor-database, etcd-monitor-growth]
evaluation_interval: 1m

tests:
  - name: a database that fills in 20 minutes warns until it is repaired; an import and a jump do not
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
        expr: ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="database_filling_up",type="disk_usage"}'}
      # From minute 9 to minute 24.
      - eval_time: 30m
        expr: sum by (cluster) (count_over_time(ALERTS{alertname="EtcdDatabaseFillingUp",alertstate="firing"}[30m]))
        exp_samples: [{value: 16, labels: '{cluster="prod"}'}]
    alert_rule_test:
      - alertname: EtcdDatabaseFillingUp
        eval_time: 9m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m1, severity: warning, origin: exporter, kind: database_filling_up, type: disk_usage}
            exp_annotations:
              summary: The database of m1 of etcd cluster prod is filling up.
              description: >-
                At its recent growth rate, the database of m1 in prod reaches its quota in about 11m 0s.
                Then etcd rejects writes.
              resolved: The database of member m1 of etcd cluster prod was filling up.
              command: etcd-monitor ctl census --live=30s --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod
