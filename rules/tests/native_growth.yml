# Growth over hours. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 5m

tests:
  - name: data that will not fit tomorrow warn after three and a half hours; slow growth, little or shrinking data, and no quota do not
    interval: 5m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '485+1.6x42'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '485+1.6x42'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1000x42'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1000x42'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.1:2379",job="east"}', values: '220+2.5x42'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.1:2379",job="east"}', values: '1000x42'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.2:2379",job="east"}', values: '460+1.6x42'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.2:2379",job="east"}', values: '1000x42'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.3:2379",job="east"}', values: '182+2.6x42'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.3:2379",job="east"}', values: '1000x42'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.4:2379",job="east"}', values: '485+9x42'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.4:2379",job="east"}', values: '-1x42'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.5:2379",job="east"}', values: '600+0x42'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.5:2379",job="east"}', values: '1000x42'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.6:2379",job="east"}', values: '900-1x42'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.6:2379",job="east"}', values: '1000x42'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.9:2379",job="east"}', values: '_x20 500+5x22'}
      - {series: 'etcd_server_quota_backend_bytes{instance="10.0.0.9:2379",job="east"}', values: '_x20 1000x22'}
    promql_expr_test:
      - {eval_time: 3h25m, expr: 'ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 3h30m
        expr: ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="database_filling_up",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="database_filling_up",type="disk_usage"}'}
    alert_rule_test:
      - alertname: EtcdServerDatabaseFillingUp
        eval_time: 3h30m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: database_filling_up, type: disk_usage}
            exp_annotations:
              summary: 'The database on member 10.0.0.1:2379 of etcd cluster east is filling up.'
              description: >-
                At its recent growth rate, 10.0.0.1:2379 will reach its quota in about 22h 30m. At the quota, east will reject
                writes.
              resolved: The database on member 10.0.0.1:2379 of etcd cluster east was filling up.
              command: etcd-monitor ctl --local census --live=30s
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: database_filling_up, type: disk_usage}
            exp_annotations:
              summary: The database on member m1 of etcd cluster prod is filling up.
              description: >-
                At its recent growth rate, m1 will reach its quota in about 23h 19m. At the quota, prod will reject writes.
              resolved: The database on member m1 of etcd cluster prod was filling up.
              command: etcd-monitor ctl --local census --live=30s
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFillingUp.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: growth that has stopped no longer counts two hours later
    interval: 5m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="c",instance="1",job="etcd"}', values: '400+5x36 580x120'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="c",instance="1",job="etcd"}', values: '700x160'}
    promql_expr_test:
      - {eval_time: 4h35m, expr: 'count(ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 4h40m, expr: 'ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing"}', exp_samples: []}

  - name: 480 MB in twelve minutes after a start are not a trend
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="c",instance="1",job="etcd"}', values: '20e6+40e6x12 500e6x400'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="c",instance="1",job="etcd"}', values: '8589934592x410'}
    promql_expr_test:
      - {eval_time: 6h, expr: 'count_over_time(ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing"}[6h])', exp_samples: []}

  - name: failed scrapes do not restart the half hour
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="short",instance="1",job="etcd"}', values: '400+1x192 stale _x2 600+1x60'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="short",instance="1",job="etcd"}', values: '700x192 stale _x2 700x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="long",instance="1",job="etcd"}', values: '400+1x189 stale _x7 600+1x60'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="long",instance="1",job="etcd"}', values: '700x189 stale _x7 700x60'}
    promql_expr_test:
      - {eval_time: 3h30m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerDatabaseFillingUp",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="short"}'}, {value: 1, labels: '{cluster="long"}'}]}

  - name: a file that is half empty fires after half an hour if more than 200 MiB are free
    interval: 5m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '524288000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '524288000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '251658240x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '241172480x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.1:2379",job="east"}', values: '419430400x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.1:2379",job="east"}', values: '199229440x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.2:2379",job="east"}', values: '314572800x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.2:2379",job="east"}', values: '105906176x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.3:2379",job="east"}', values: '524288000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.3:2379",job="east"}', values: '272629760x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.4:2379",job="east"}', values: '104857600x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.4:2379",job="east"}', values: '10485760x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="10.0.0.5:2379",job="east"}', values: '419430400x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="10.0.0.5:2379",job="east"}', values: '209715200x60'}
    promql_expr_test:
      - {eval_time: 25m, expr: 'ALERTS{alertname="EtcdServerDatabaseFragmented",alertstate="firing",severity="info"}', exp_samples: []}
      - eval_time: 30m
        expr: ALERTS{alertname="EtcdServerDatabaseFragmented",alertstate="firing",severity="info"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDatabaseFragmented",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="info",origin="native",kind="database_fragmented",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerDatabaseFragmented",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="info",origin="native",kind="database_fragmented",type="disk_usage"}'}
    alert_rule_test:
      - alertname: EtcdServerDatabaseFragmented
        eval_time: 30m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: info, origin: native, kind: database_fragmented, type: disk_usage}
            exp_annotations:
              summary: More than half of the database on member 10.0.0.1:2379 of etcd cluster east is free space.
              description: Defragmenting 10.0.0.1:2379 in east would free 210MiB.
              resolved: Much of the database on member 10.0.0.1:2379 of etcd cluster east was free space.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFragmented.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: info, origin: native, kind: database_fragmented, type: disk_usage}
            exp_annotations:
              summary: More than half of the database on member m1 of etcd cluster prod is free space.
              description: Defragmenting m1 in prod would free 270MiB.
              resolved: Much of the database on member m1 of etcd cluster prod was free space.
              command: etcd-monitor diagnose
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseFragmented.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: 8 GB of which 90 MB are in use fire, although little is in use
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="c",instance="1",job="etcd"}', values: '8e9x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="c",instance="1",job="etcd"}', values: '9e7x60'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'count(ALERTS{alertname="EtcdServerDatabaseFragmented",alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: the free space is kept after a failed scrape, but not for five minutes
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="short",instance="1",job="etcd"}', values: '8e9x12 stale _x2 8e9x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="short",instance="1",job="etcd"}', values: '9e7x12 stale _x2 9e7x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="long",instance="1",job="etcd"}', values: '8e9x9 stale _x7 8e9x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="long",instance="1",job="etcd"}', values: '9e7x9 stale _x7 9e7x60'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerDatabaseFragmented",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="short"}'}]}

  - name: more than 100000 leases warn, unless they expire
    interval: 5m
    input_series:
      - {series: 'etcd_debugging_lease_granted_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0+9000x60'}
      - {series: 'etcd_debugging_lease_granted_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0+9100x60'}
      - {series: 'etcd_debugging_lease_revoked_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0+500x60'}
      - {series: 'etcd_debugging_lease_revoked_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0+500x60'}
      - {series: 'etcd_debugging_lease_granted_total{instance="10.0.0.1:2379",job="east"}', values: '0+9000x60'}
      - {series: 'etcd_debugging_lease_revoked_total{instance="10.0.0.1:2379",job="east"}', values: '0+500x60'}
      - {series: 'etcd_debugging_lease_granted_total{instance="10.1.0.1:1",job="calm"}', values: '0+8800x60'}
      - {series: 'etcd_debugging_lease_revoked_total{instance="10.1.0.1:1",job="calm"}', values: '0+500x60'}
      - {series: 'etcd_debugging_lease_granted_total{cluster="expiring",instance="1",job="etcd"}', values: '0+9000x60'}
      - {series: 'etcd_debugging_lease_revoked_total{cluster="expiring",instance="1",job="etcd"}', values: '0+8900x60'}
      - {series: 'etcd_debugging_server_lease_expired_total{cluster="expiring",instance="1",job="etcd"}', values: '0+8900x60'}
    promql_expr_test:
      - {eval_time: 1h10m, expr: 'ALERTS{alertname="EtcdServerLeaseExplosion",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 1h15m
        expr: ALERTS{alertname="EtcdServerLeaseExplosion",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerLeaseExplosion",alertstate="firing",cluster="prod",via="proxy",severity="warning",origin="native",kind="lease_explosion",type="resource"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerLeaseExplosion",alertstate="firing",cluster="east",severity="warning",origin="native",kind="lease_explosion",type="resource"}'}
    alert_rule_test:
      - alertname: EtcdServerLeaseExplosion
        eval_time: 1h15m
        exp_alerts:
          - exp_labels: {cluster: "east", severity: warning, origin: native, kind: lease_explosion, type: resource}
            exp_annotations:
              summary: Leases are piling up in etcd cluster east.
              description: >-
                east has at least 127500 leases. Clients may be creating leases without reusing or revoking them.
              resolved: Leases were piling up in etcd cluster east.
              command: etcd-monitor ctl --local lease list | head -1
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLeaseExplosion.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", via: "proxy", severity: warning, origin: native, kind: lease_explosion, type: resource}
            exp_annotations:
              summary: Leases are piling up in etcd cluster prod.
              description: >-
                prod has at least 129000 leases. Clients may be creating leases without reusing or revoking them.
              resolved: Leases were piling up in etcd cluster prod.
              command: etcd-monitor ctl --local lease list | head -1
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLeaseExplosion.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: a steady leak of leases warns, whether it began long ago or the member has restarted
    interval: 2m
    input_series:
      - {series: 'etcd_debugging_lease_granted_total{cluster="old",instance="1",job="etcd"}', values: '150000+10x200'}
      - {series: 'etcd_debugging_lease_revoked_total{cluster="old",instance="1",job="etcd"}', values: '0x200'}
      - {series: 'etcd_debugging_lease_granted_total{cluster="restarted",instance="1",job="etcd"}', values: '0+1000x90 0+1000x110'}
      - {series: 'etcd_debugging_lease_revoked_total{cluster="restarted",instance="1",job="etcd"}', values: '0x200'}
      - {series: 'etcd_debugging_lease_granted_total{cluster="repaired",instance="1",job="etcd"}', values: '0+2000x60 0x140'}
      - {series: 'etcd_debugging_lease_revoked_total{cluster="repaired",instance="1",job="etcd"}', values: '0x100 120000x100'}
    promql_expr_test:
      - eval_time: 4h
        expr: count by (cluster) (ALERTS{alertname="EtcdServerLeaseExplosion",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{cluster="old"}'}, {value: 1, labels: '{cluster="restarted"}'}]

  - name: a compaction does not end the warning if each hourly batch leaves more data behind
    interval: 5m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",instance="m1",job="etcd"}', values: '600x11 630x11 660x11 690x11 720x11 750x11'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="prod",instance="m1",job="etcd"}', values: '600x1 500x9 630x1 530x9 660x1 560x9 690x1 590x9 720x1 620x9 750x1 650x9'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",instance="m1",job="etcd"}', values: '1000x71'}
    promql_expr_test:
      - eval_time: 350m
        expr: group(last_over_time(ALERTS{alertname="EtcdServerDatabaseFillingUp",severity="warning"}[2h])) unless on () last_over_time(etcd_server:db_growth_undone[2h])
        exp_samples: [{value: 1, labels: '{}'}]
