# How often the leader may change.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: a fourth leader change within an hour warns, until 15 minutes after it has left that hour
    interval: 1m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0x9 1x2 2x2 3x2 4x100'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0x9 1x2 2x2 3x2 4x1 5x100'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_id="aa"}', values: '1x120'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_id="aa"}', values: '1x120'}
      - {series: 'etcd_server_leader_changes_seen_total{instance="10.0.0.1:2379",job="east"}', values: '0x9 1x2 2x2 3x2 4x100'}
      - {series: 'etcd_server_id{instance="10.0.0.1:2379",job="east",server_id="aa"}', values: '1x120'}
    promql_expr_test:
      - {eval_time: 18m, expr: 'ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing"}', exp_samples: []}
      - eval_time: 19m
        expr: ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing",cluster="prod",via="proxy",severity="warning",origin="native",kind="leader_flapping",type="leader_election"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing",cluster="east",severity="warning",origin="native",kind="leader_flapping",type="leader_election"}'}
      - eval_time: 1h23m
        expr: count by (cluster) (ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod"}'}
          - {value: 1, labels: '{cluster="east"}'}
      - {eval_time: 1h24m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="prod"}'}]}
    alert_rule_test:
      - alertname: EtcdServerLeaderFlapping
        eval_time: 22m
        exp_alerts:
          - exp_labels: {cluster: "east", severity: warning, origin: native, kind: leader_flapping, type: leader_election}
            exp_annotations:
              summary: The leader of etcd cluster east keeps changing.
              description: >-
                A new raft term began at least 4 times in east within an hour, including any planned maintenance. Writes wait each time.
              resolved: The leader of etcd cluster east changed too often.
              command: journalctl -u etcd --since=-1h | etcd-monitor explain
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLeaderFlapping.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", via: "proxy", severity: warning, origin: native, kind: leader_flapping, type: leader_election}
            exp_annotations:
              summary: The leader of etcd cluster prod keeps changing.
              description: >-
                A new raft term began at least 5 times in prod within an hour, including any planned maintenance. Writes wait each time.
              resolved: The leader of etcd cluster prod changed too often.
              command: journalctl -u etcd --since=-1h | etcd-monitor explain
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLeaderFlapping.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: three changes in an hour are a rolling restart of three members, even if increase() returns more
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",server_id="2"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="c",instance="3",job="etcd",server_id="3"}', values: '1x80'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="c",instance="1",job="etcd"}', values: '1x9 2x9 3x9 4x80'}
    promql_expr_test:
      - {eval_time: 1h10m, expr: 'count_over_time(ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing"}[70m])', exp_samples: []}

  - name: five changes in an hour are a rolling restart of five members, and too many for three
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="five",instance="1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="five",instance="2",job="etcd",server_id="2"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="five",instance="3",job="etcd",server_id="3"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="five",instance="4",job="etcd",server_id="4"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="five",instance="5",job="etcd",server_id="5"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="five",instance="again",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="three",instance="again",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="three",instance="more",job="etcd",server_id="2"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="three",instance="1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="three",instance="2",job="etcd",server_id="2"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="three",instance="3",job="etcd",server_id="3"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="three",instance="4",job="etcd",server_id="4",via="proxy"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="three",instance="5",job="etcd",server_id="5",via="proxy"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="three",instance="6",job="etcd",server_id="6",via="proxy"}', values: '1x80'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="five",instance="1",job="etcd"}', values: '1x5 2x5 3x5 4x5 5x5 6x80'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="three",instance="1",job="etcd"}', values: '1x5 2x5 3x5 4x5 5x5 6x80'}
    promql_expr_test:
      - eval_time: 50m
        expr: count by (alertname, cluster) (ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdServerLeaderFlapping",cluster="three"}'}

  - name: the member with the largest counter disappears, which is not a leader change
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",server_id="2"}', values: '1x20 stale'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="c",instance="1",job="etcd"}', values: '31x80'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="c",instance="2",job="etcd"}', values: '40x20 stale'}
    promql_expr_test:
      - {eval_time: 1h10m, expr: 'count_over_time(ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing"}[70m])', exp_samples: []}

  - name: after a reset, a counter counts only what it shows
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="c",instance="1",job="etcd"}', values: '90x9 0x2 1x80'}
    promql_expr_test:
      - {eval_time: 1h10m, expr: 'count_over_time(ALERTS{alertname="EtcdServerLeaderFlapping",alertstate="firing"}[70m])', exp_samples: []}

  - name: a follower that finds the same leader again is no leader change, but leaders that crash are
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="two followers",instance="1",job="etcd",server_id="1"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="two followers",instance="1",job="etcd"}', values: '0x10'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="two followers",instance="1",job="etcd"}', values: '1+1x10'}
      - {series: 'etcd_server_id{cluster="two followers",instance="2",job="etcd",server_id="2"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="two followers",instance="2",job="etcd"}', values: '0x10'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="two followers",instance="2",job="etcd"}', values: '1+1x10'}
      - {series: 'etcd_server_id{cluster="two followers",instance="3",job="etcd",server_id="3"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="two followers",instance="3",job="etcd"}', values: '1x10'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="two followers",instance="3",job="etcd"}', values: '1x10'}
      - {series: 'etcd_server_id{cluster="former leader",instance="1",job="etcd",server_id="1"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="former leader",instance="1",job="etcd"}', values: '1 0x9'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="former leader",instance="1",job="etcd"}', values: '1+1x10'}
      - {series: 'etcd_server_id{cluster="former leader",instance="1",job="again",server_id="1"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="former leader",instance="1",job="again"}', values: '1 0x9'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="former leader",instance="1",job="again"}', values: '1+1x10'}
      - {series: 'etcd_server_id{cluster="former leader",instance="2",job="etcd",server_id="2"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="former leader",instance="2",job="etcd"}', values: '0 1x9'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="former leader",instance="2",job="etcd"}', values: '1 2x9'}
      - {series: 'etcd_server_id{cluster="crashes",instance="1",job="etcd",server_id="1"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="crashes",instance="1",job="etcd"}', values: '1 0 1 0 1 0x5'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="crashes",instance="1",job="etcd"}', values: '2 1 2 1 2 1x5'}
      - {series: 'etcd_server_id{cluster="crashes",instance="2",job="etcd",server_id="2"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="crashes",instance="2",job="etcd"}', values: '0 1 0 1 0 1x5'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="crashes",instance="2",job="etcd"}', values: '1 2 1 2 1 2x5'}
      - {series: 'etcd_server_id{cluster="crashes",instance="3",job="etcd",server_id="3"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="crashes",instance="3",job="etcd"}', values: '0x10'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="crashes",instance="3",job="etcd"}', values: '1+1x4 6x5'}
      - {series: 'etcd_server_id{cluster="elections",instance="1",job="etcd",server_id="1"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="elections",instance="1",job="etcd"}', values: '1x10'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="elections",instance="1",job="etcd"}', values: '1+1x10'}
      - {series: 'etcd_server_id{cluster="elections",instance="2",job="etcd",server_id="2"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="elections",instance="2",job="etcd"}', values: '0x10'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="elections",instance="2",job="etcd"}', values: '1+1x10'}
      - {series: 'etcd_server_id{cluster="elections",instance="3",job="etcd",server_id="3"}', values: '1x10'}
      - {series: 'etcd_server_is_leader{cluster="elections",instance="3",job="etcd"}', values: '0x10'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="elections",instance="3",job="etcd"}', values: '1x10'}
    promql_expr_test:
      - eval_time: 10m
        expr: max by (cluster) (etcd_server:leader_changes:count1h)
        exp_samples:
          - {value: 0, labels: '{cluster="two followers"}'}
          - {value: 1, labels: '{cluster="former leader"}'}
          - {value: 5, labels: '{cluster="crashes"}'}
          - {value: 10, labels: '{cluster="elections"}'}
