# Alerts that take a day or longer. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 5m

tests:
  - name: twice as many keys as a day ago, and more than 100000, fire after half an hour, for a day
    interval: 5m
    input_series:
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '50000x289 100001x270'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '50000x289 100003x270'}
      - {series: 'etcd_debugging_mvcc_keys_total{instance="10.0.0.1:2379",job="east"}', values: '50000x289 100001x270'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="few",instance="1",job="etcd"}', values: '40000x289 100000x270'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="slow",instance="1",job="etcd"}', values: '50001x289 100002x270'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="slower",instance="1",job="etcd"}', values: '80000x289 150000x270'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="new",instance="1",job="etcd"}', values: '_x100 200000x400'}
    promql_expr_test:
      - {eval_time: 24h35m, expr: 'ALERTS{alertname="EtcdServerKeysGrowth",alertstate="firing",severity="info"}', exp_samples: []}
      - eval_time: 24h40m
        expr: ALERTS{alertname="EtcdServerKeysGrowth",alertstate="firing",severity="info"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysGrowth",alertstate="firing",cluster="prod",via="proxy",severity="info",origin="native",kind="keys_growth",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerKeysGrowth",alertstate="firing",cluster="east",severity="info",origin="native",kind="keys_growth",type="disk_usage"}'}
      - {eval_time: 44h, expr: 'count(ALERTS{alertname="EtcdServerKeysGrowth",alertstate="firing"})', exp_samples: [{value: 2}]}
    alert_rule_test:
      - alertname: EtcdServerKeysGrowth
        eval_time: 24h40m
        exp_alerts:
          - exp_labels: {cluster: "east", severity: info, origin: native, kind: keys_growth, type: disk_usage}
            exp_annotations:
              summary: The number of keys in etcd cluster east has doubled within a day.
              description: east has 100001 keys, more than twice as many as a day ago.
              resolved: etcd cluster east had many more keys than a day before.
              command: etcd-monitor diagnose
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerKeysGrowth.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", via: "proxy", severity: info, origin: native, kind: keys_growth, type: disk_usage}
            exp_annotations:
              summary: The number of keys in etcd cluster prod has doubled within a day.
              description: prod has 100003 keys, more than twice as many as a day ago.
              resolved: etcd cluster prod had many more keys than a day before.
              command: etcd-monitor diagnose
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerKeysGrowth.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: deleted keys count until they are compacted, which does not end the alert on their number
    interval: 5m
    input_series:
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="hourly",instance="1",job="etcd"}', values: '30000x299 90000+5000x11 90000+5000x11 90000+5000x11 30000x20'}
    promql_expr_test:
      - eval_time: 28h
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdServerKeysGrowth",alertstate="firing"}[2h1m]) == 25)
        exp_samples: [{value: 1, labels: '{cluster="hourly"}'}]
      - {eval_time: 29h, expr: 'ALERTS{alertname="EtcdServerKeysGrowth",alertstate="firing"}', exp_samples: []}

  - name: the number of keys is kept after a failed scrape, but not for five minutes
    interval: 1m
    input_series:
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="short",instance="1",job="etcd"}', values: '50000x1440 200000x11 stale _x2 200000x60'}
      - {series: 'etcd_debugging_mvcc_keys_total{cluster="long",instance="1",job="etcd"}', values: '50000x1440 200000x8 stale _x7 200000x60'}
    promql_expr_test:
      - {eval_time: 24h35m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerKeysGrowth",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="short"}'}]}

  - name: twice as many watchers as a day ago, and more than 10000, warn after 15 minutes, for a day
    interval: 5m
    input_series:
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '5000x289 10001x270'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '5000x289 10002x270'}
      - {series: 'etcd_debugging_mvcc_watcher_total{instance="10.0.0.1:2379",job="east"}', values: '5000x289 10001x270'}
      - {series: 'etcd_debugging_mvcc_watcher_total{instance="10.0.0.2:2379",job="east"}', values: '4000x289 10000x270'}
      - {series: 'etcd_debugging_mvcc_watcher_total{instance="10.0.0.3:2379",job="east"}', values: '5001x289 10002x270'}
      - {series: 'etcd_debugging_mvcc_watcher_total{instance="10.0.0.4:2379",job="east"}', values: '8000x289 15000x270'}
      - {series: 'etcd_debugging_mvcc_watcher_total{instance="10.0.0.5:2379",job="east"}', values: '_x100 20000x460'}
    promql_expr_test:
      - {eval_time: 24h20m, expr: 'ALERTS{alertname="EtcdServerWatcherExplosion",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 24h25m
        expr: ALERTS{alertname="EtcdServerWatcherExplosion",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWatcherExplosion",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="watcher_explosion",type="resource"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerWatcherExplosion",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="watcher_explosion",type="resource"}'}
      - {eval_time: 44h, expr: 'count(ALERTS{alertname="EtcdServerWatcherExplosion",alertstate="firing"})', exp_samples: [{value: 2}]}
    alert_rule_test:
      - alertname: EtcdServerWatcherExplosion
        eval_time: 24h25m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: watcher_explosion, type: resource}
            exp_annotations:
              summary: The number of watchers on member 10.0.0.1:2379 of etcd cluster east has doubled within a day.
              description: 10.0.0.1:2379 in east has 10001 watchers, more than twice as many as a day ago.
              resolved: Member 10.0.0.1:2379 of etcd cluster east had many more watchers than a day before.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWatcherExplosion.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: watcher_explosion, type: resource}
            exp_annotations:
              summary: The number of watchers on member m1 of etcd cluster prod has doubled within a day.
              description: m1 in prod has 10002 watchers, more than twice as many as a day ago.
              resolved: Member m1 of etcd cluster prod had many more watchers than a day before.
              command: etcd-monitor diagnose
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWatcherExplosion.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: an upgrade that is not finished within a day fires, despite a failed scrape
    interval: 1m
    input_series:
      - {series: 'etcd_server_version{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_version="3.5.35"}', values: '1x1500'}
      - {series: 'etcd_server_version{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_version="3.5.35"}', values: '1x1500'}
      - {series: 'etcd_server_version{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",server_version="3.6.16"}', values: '1x601 stale _x3 1x900'}
      - {series: 'etcd_server_version{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy",server_version="3.6.16"}', values: '1x601 stale _x3 1x900'}
      - {series: 'etcd_server_version{instance="10.0.0.1:2379",job="east",server_version="3.5.35"}', values: '1x1500'}
      - {series: 'etcd_server_version{instance="10.0.0.2:2379",job="east",server_version="3.6.16"}', values: '1x1500'}
      - {series: 'etcd_server_version{cluster="upgraded",instance="1",job="etcd",server_version="3.6.16"}', values: '1x1500'}
      - {series: 'etcd_server_version{cluster="upgraded",instance="2",job="etcd",server_version="3.5.35"}', values: '1x1380 stale'}
      - {series: 'etcd_server_version{cluster="gone",instance="1",job="etcd",server_version="3.6.16"}', values: '1x1500'}
      - {series: 'etcd_server_version{cluster="gone",instance="2",job="etcd",server_version="3.5.35"}', values: '1x601 stale _x8 1x900'}
      - {series: 'etcd_server_version{cluster="same",instance="1",job="etcd",server_version="3.6.16"}', values: '1x1500'}
      - {series: 'etcd_server_version{cluster="same",instance="2",job="etcd",server_version="3.6.16"}', values: '1x1500'}
      - {series: 'etcd_server_version{cluster="same",instance="3",job="etcd",server_version="3.6.16"}', values: '1x1500'}
      - {series: 'etcd_server_version{cluster="same-not",instance="1",job="etcd",server_version="3.4.23"}', values: '1x1500'}
      - {series: 'etcd_server_version{cluster="same",instance="1",job="etcd",server_version="3.4.23",via="proxy"}', values: '1x1500'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_id="1"}', values: '1x1500'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_id="1"}', values: '1x1500'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",server_id="2"}', values: '1x601 stale _x3 1x900'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy",server_id="2"}', values: '1x601 stale _x3 1x900'}
      - {series: 'etcd_server_id{instance="10.0.0.1:2379",job="east",server_id="1"}', values: '1x1500'}
      - {series: 'etcd_server_id{instance="10.0.0.2:2379",job="east",server_id="2"}', values: '1x1500'}
      - {series: 'etcd_server_id{cluster="upgraded",instance="1",job="etcd",server_id="1"}', values: '1x1500'}
      - {series: 'etcd_server_id{cluster="upgraded",instance="2",job="etcd",server_id="2"}', values: '1x1380 stale'}
      - {series: 'etcd_server_id{cluster="gone",instance="1",job="etcd",server_id="1"}', values: '1x1500'}
      - {series: 'etcd_server_id{cluster="gone",instance="2",job="etcd",server_id="2"}', values: '1x601 stale _x8 1x900'}
      - {series: 'etcd_server_id{cluster="same",instance="1",job="etcd",server_id="1"}', values: '1x1500'}
      - {series: 'etcd_server_id{cluster="same",instance="2",job="etcd",server_id="2"}', values: '1x1500'}
      - {series: 'etcd_server_id{cluster="same",instance="3",job="etcd",server_id="3"}', values: '1x1500'}
      - {series: 'etcd_server_id{cluster="same-not",instance="1",job="etcd",server_id="1"}', values: '1x1500'}
      - {series: 'etcd_server_id{cluster="same",instance="1",job="etcd",server_id="1",via="proxy"}', values: '1x1500'}
      # A program that only links etcd's packages has a version, but no ID.
      - {series: 'etcd_server_version{cluster="same",instance="1",job="logs",server_version="3.5.4"}', values: '1x1500'}
      - {series: 'etcd_server_version{cluster="same",instance="4",job="etcd",server_version="3.5.4"}', values: '1x1500'}
    promql_expr_test:
      - {eval_time: 23h55m, expr: 'ALERTS{alertname="EtcdServerVersionSkew",alertstate="firing"}', exp_samples: []}
      - eval_time: 24h
        expr: ALERTS{alertname="EtcdServerVersionSkew",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerVersionSkew",alertstate="firing",cluster="prod",via="proxy",severity="info",origin="native",kind="version_skew",type="version"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerVersionSkew",alertstate="firing",cluster="east",severity="info",origin="native",kind="version_skew",type="version"}'}
    alert_rule_test:
      - alertname: EtcdServerVersionSkew
        eval_time: 24h
        exp_alerts:
          - exp_labels: {cluster: "east", severity: info, origin: native, kind: version_skew, type: version}
            exp_annotations:
              summary: etcd cluster east is still running 2 different versions.
              description: >-
                Members of east are still running 2 different versions of etcd. An upgrade was
                probably left unfinished.
              resolved: The members of etcd cluster east were running different versions.
              command: etcd-monitor ctl --local endpoint status --cluster -w table
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdVersionSkew.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", via: "proxy", severity: info, origin: native, kind: version_skew, type: version}
            exp_annotations:
              summary: etcd cluster prod is still running 2 different versions.
              description: >-
                Members of prod are still running 2 different versions of etcd. An upgrade was
                probably left unfinished.
              resolved: The members of etcd cluster prod were running different versions.
              command: etcd-monitor ctl --local endpoint status --cluster -w table
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdVersionSkew.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: watchers that move to another member are no leak
    interval: 2m
    input_series:
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="moved",instance="1",job="etcd"}', values: '6000x15 _x704 18000x15'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="moved",instance="2",job="etcd"}', values: '12000x15 _x704 0x15'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="leak",instance="1",job="etcd"}', values: '6000x15 _x704 18000x15'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="leak",instance="2",job="etcd"}', values: '12000x15 _x704 12000x15'}
    promql_expr_test:
      - eval_time: 1460m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdServerWatcherExplosion",alertstate="firing"}[1460m]))
        exp_samples:
          - {value: 1, labels: '{cluster="leak"}'}
