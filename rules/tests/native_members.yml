# Members that are down, missing, restarting or learners. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 30s

tests:
  - name: a member that cannot be scraped warns after three minutes, for as long as it is a target
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_id="aa"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_id="aa"}', values: '1x3 stale'}
      - {series: 'up{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1x3 0x210'}
      - {series: 'up{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1x3 0x210'}
      - {series: 'etcd_server_id{instance="10.0.0.1:2379",job="east",server_id="aa"}', values: '1x3 stale'}
      - {series: 'up{instance="10.0.0.1:2379",job="east"}', values: '1x3 0x210'}
    promql_expr_test:
      - {eval_time: 4m30s, expr: 'ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"}', exp_samples: []}
      - eval_time: 5m
        expr: ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMemberDown",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="member_down",type="cluster_health"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMemberDown",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="member_down",type="cluster_health"}'}
      - {eval_time: 1h40m, expr: 'count(ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"})', exp_samples: [{value: 2}]}
    alert_rule_test:
      - alertname: EtcdServerMemberDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: member_down, type: cluster_health}
            exp_annotations:
              summary: 'Member 10.0.0.1:2379 of etcd cluster east is down.'
              description: >-
                Prometheus cannot scrape 10.0.0.1:2379 in east. Check the quorum before you stop a member.
              resolved: Member 10.0.0.1:2379 of etcd cluster east was down.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: member_down, type: cluster_health}
            exp_annotations:
              summary: Member m1 of etcd cluster prod is down.
              description: >-
                Prometheus cannot scrape m1 in prod. Check the quorum before you stop a member.
              resolved: Member m1 of etcd cluster prod was down.
              command: etcd-monitor diagnose
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: one successful scrape restarts the three minutes
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x3 stale _x4 1 stale'}
      - {series: 'up{cluster="c",instance="1",job="etcd"}', values: '1x3 0x5 1 0x5 1x20'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count_over_time(ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"}[15m])', exp_samples: []}

  - name: a member that another Prometheus still scrapes is up
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",replica="a",server_id="1"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",replica="b",server_id="1"}', values: '1x40'}
      - {series: 'up{cluster="c",instance="1",job="etcd",replica="a"}', values: '1x3 0x40'}
      - {series: 'up{cluster="c",instance="1",job="etcd",replica="b"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"}', exp_samples: []}

  - name: no alert for targets that never were etcd, or because a target with the same instance is down
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x40'}
      - {series: 'up{cluster="c",instance="1",job="etcd"}', values: '1x40'}
      - {series: 'up{cluster="c",instance="1",job="node"}', values: '0x40'}
      - {series: 'up{cluster="d",instance="1",job="etcd"}', values: '0x40'}
      - {series: 'up{cluster="c",instance="2",job="etcd"}', values: '0x40'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"}', exp_samples: []}

  - name: a member that is down does not affect members that were removed on purpose
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="d",instance="1",job="etcd",server_id="1"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",server_id="1"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="other",server_id="1"}', values: '1x3 stale'}
      - {series: 'up{cluster="c",instance="1",job="etcd"}', values: '1x3 0x40'}
      - {series: 'up{cluster="d",instance="1",job="etcd"}', values: '1x3 stale'}
      - {series: 'up{cluster="c",instance="2",job="etcd"}', values: '1x3 stale'}
      - {series: 'up{cluster="c",instance="1",job="other"}', values: '1x3 stale'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'etcd_server:target', exp_samples: [{value: 1, labels: 'etcd_server:target{cluster="c",instance="1",job="etcd",server_id="1"}'}]}
      - eval_time: 15m
        expr: count by (alertname, cluster, instance) (ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdServerMemberDown",cluster="c",instance="1"}'}

  - name: a member is down even if the same instance in another cluster and another job is up
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x3 stale'}
      - {series: 'up{cluster="c",instance="1",job="etcd"}', values: '1x3 0x40'}
      - {series: 'up{cluster="d",instance="1",job="etcd"}', values: '1x40'}
      - {series: 'up{cluster="c",instance="1",job="other"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="d",instance="1",job="etcd",server_id="2"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="other",server_id="2"}', values: '1x40'}
    promql_expr_test:
      - eval_time: 15m
        expr: count by (alertname, cluster, instance) (ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdServerMemberDown",cluster="c",instance="1"}'}

  - name: a target is dropped if one scraper gets no response and another one finds a different program
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",replica="a",server_id="1"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",replica="b",server_id="1"}', values: '1x3 stale'}
      - {series: 'up{cluster="c",instance="1",job="etcd",replica="a"}', values: '1x3 0x40'}
      - {series: 'up{cluster="c",instance="1",job="etcd",replica="b"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 2m, expr: 'etcd_server:target', exp_samples: []}

  - name: a target that comes back as a different program is dropped
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x3 stale'}
      - {series: 'up{cluster="c",instance="1",job="etcd"}', values: '1x3 0x9 1x34 0x60'}
    promql_expr_test:
      - {eval_time: 4m30s, expr: 'ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"}', exp_samples: []}
      - {eval_time: 5m, expr: 'count(ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 8m, expr: 'ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"}', exp_samples: []}
      - {eval_time: 40m, expr: 'ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"}', exp_samples: []}

  - name: members that are down are remembered if Prometheus is away for ten minutes, but not for twenty
    interval: 30s
    input_series:
      - {series: 'etcd_server:target{cluster="short",instance="1",job="etcd",server_id="1"}', values: '1 stale'}
      - {series: 'up{cluster="short",instance="1",job="etcd"}', values: '_x19 0x60'}
      - {series: 'etcd_server:target{cluster="long",instance="1",job="etcd",server_id="1"}', values: '1 stale'}
      - {series: 'up{cluster="long",instance="1",job="etcd"}', values: '_x39 0x60'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="short"}'}]}

  - name: a peer dropped by service discovery warns after ten minutes, whatever its own series were
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_id="aa"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_id="aa"}', values: '1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",To="bb"}', values: '0+1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",To="bb"}', values: '0+1x60'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",server_id="bb"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy",server_id="bb"}', values: '1x3 stale'}
      - {series: 'up{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy"}', values: '1x3 stale'}
      - {series: 'up{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{instance="10.0.0.1:2379",job="east",server_id="aa"}', values: '1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="10.0.0.1:2379",job="east",To="bb"}', values: '0+1x60'}
      - {series: 'etcd_server_id{instance="10.0.0.2:2379",job="east",server_id="bb"}', values: '1x3 stale'}
      - {series: 'up{instance="10.0.0.2:2379",job="east"}', values: '1x3 stale'}
    promql_expr_test:
      - {eval_time: 11m30s, expr: 'ALERTS{alertname="EtcdServerMemberMissing",alertstate="firing"}', exp_samples: []}
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdServerMemberMissing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMemberMissing",alertstate="firing",cluster="prod",server_id="bb",via="proxy",severity="warning",origin="native",kind="member_down",type="cluster_health"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMemberMissing",alertstate="firing",cluster="east",server_id="bb",severity="warning",origin="native",kind="member_down",type="cluster_health"}'}
    alert_rule_test:
      - alertname: EtcdServerMemberMissing
        eval_time: 12m
        exp_alerts:
          - exp_labels: {cluster: "east", server_id: "bb", severity: warning, origin: native, kind: member_down, type: cluster_health}
            exp_annotations:
              summary: Member bb of etcd cluster east is not being scraped.
              description: >-
                Members of east have a peer with the ID bb that is not a Prometheus target. It is down, was never started, or is
                running unmonitored. Check the quorum before you stop a member.
              resolved: Member bb of etcd cluster east was not being scraped.
              command: etcd-monitor ctl --local member list -w table
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", server_id: "bb", via: "proxy", severity: warning, origin: native, kind: member_down, type: cluster_health}
            exp_annotations:
              summary: Member bb of etcd cluster prod is not being scraped.
              description: >-
                Members of prod have a peer with the ID bb that is not a Prometheus target. It is down, was never started, or is
                running unmonitored. Check the quorum before you stop a member.
              resolved: Member bb of etcd cluster prod was not being scraped.
              command: etcd-monitor ctl --local member list -w table
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: a peer that is not scraped is still missing after 40 minutes
    interval: 30s
    input_series:
      - {series: 'up{instance="1",job="etcd"}', values: '1x80'}
      - {series: 'up{instance="2",job="etcd"}', values: '1x80'}
      - {series: 'etcd_server_id{instance="1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'etcd_server_id{instance="2",job="etcd",server_id="2"}', values: '1x80'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="1",job="etcd",To="3"}', values: '0+3x80'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="2",job="etcd",To="3"}', values: '0+3x80'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="1",job="etcd",To="2"}', values: '0+1x80'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="2",job="etcd",To="1"}', values: '0+1x80'}
    promql_expr_test:
      - {eval_time: 11m, expr: 'count(ALERTS{alertname="EtcdServerMemberMissing",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="EtcdServerMemberMissing",alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: a peer is not missing if it is a target that is down, or was removed from the cluster
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="aa"}', values: '1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="1",job="etcd",To="bb"}', values: '0+1x60'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",server_id="bb"}', values: '1x3 stale'}
      - {series: 'up{cluster="c",instance="2",job="etcd"}', values: '1x3 0x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="1",job="etcd",To="cc"}', values: '0+1x20 20x60'}
      - {series: 'etcd_server_id{cluster="c",instance="3",job="etcd",server_id="cc"}', values: '1x20 stale'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'count_over_time(ALERTS{alertname="EtcdServerMemberMissing",alertstate="firing"}[30m])', exp_samples: []}

  - name: the same ID in another cluster, or with another via, is not the peer
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="aa"}', values: '1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="1",job="etcd",To="bb"}', values: '0+1x60'}
      - {series: 'etcd_server_id{cluster="d",instance="2",job="etcd",server_id="bb"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="c",instance="c/2",job="etcd",server_id="bb",via="proxy"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count by (cluster, server_id) (ALERTS{alertname="EtcdServerMemberMissing",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="c",server_id="bb"}'}]}

  - name: one round trip every 30 seconds is enough
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="aa"}', values: '1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="1",job="etcd",To="bb"}', values: '0x6 2x6 4x6 6x6 8x6 10x6'}
    promql_expr_test:
      - {eval_time: 16m, expr: 'count(ALERTS{alertname="EtcdServerMemberMissing",alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: a learner that is not promoted warns after an hour, despite failed scrapes
    interval: 30s
    input_series:
      - {series: 'etcd_server_is_learner{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1x30 stale _x6 1x100'}
      - {series: 'etcd_server_is_learner{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1x30 stale _x6 1x100'}
      - {series: 'etcd_server_is_learner{instance="10.0.0.1:2379",job="east"}', values: '1x30 stale _x6 1x100'}
      - {series: 'etcd_server_is_learner{instance="10.0.0.2:2379",job="east"}', values: '1x30 stale _x14 1x80 0x20'}
      - {series: 'etcd_server_is_learner{instance="10.0.0.3:2379",job="east"}', values: '1x118 0x20'}
    promql_expr_test:
      - {eval_time: 59m30s, expr: 'ALERTS{alertname="EtcdServerLearnerStuck",alertstate="firing"}', exp_samples: []}
      - eval_time: 1h
        expr: ALERTS{alertname="EtcdServerLearnerStuck",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerLearnerStuck",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="learner_stuck",type="cluster_health"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerLearnerStuck",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="learner_stuck",type="cluster_health"}'}
    alert_rule_test:
      - alertname: EtcdServerLearnerStuck
        eval_time: 1h
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: learner_stuck, type: cluster_health}
            exp_annotations:
              summary: 'Member 10.0.0.1:2379 of etcd cluster east is still a learner.'
              description: >-
                10.0.0.1:2379 in east is still a learner. A learner does not vote, so it adds
                no fault tolerance until it is promoted.
              resolved: Member 10.0.0.1:2379 of etcd cluster east was a learner for too long.
              command: etcd-monitor ctl --local endpoint status --cluster -w table
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLearnerStuck.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: learner_stuck, type: cluster_health}
            exp_annotations:
              summary: Member m1 of etcd cluster prod is still a learner.
              description: >-
                m1 in prod is still a learner. A learner does not vote, so it adds no fault
                tolerance until it is promoted.
              resolved: Member m1 of etcd cluster prod was a learner for too long.
              command: etcd-monitor ctl --local endpoint status --cluster -w table
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdLearnerStuck.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: three rolling restarts are no crash loop
    interval: 1m
    input_series:
      - {series: 'process_cpu_seconds_total{instance="rolling-1",job="rolling"}', values: '1+1x4 1+1x9 1+1x9 1+1x55'}
      - {series: 'etcd_server_id{instance="rolling-1",job="rolling",server_id="1"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{instance="rolling-1",job="rolling"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{instance="rolling-2",job="rolling"}', values: '1+1x6 1+1x9 1+1x9 1+1x53'}
      - {series: 'etcd_server_id{instance="rolling-2",job="rolling",server_id="2"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{instance="rolling-2",job="rolling"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{instance="rolling-3",job="rolling"}', values: '1+1x8 1+1x9 1+1x9 1+1x51'}
      - {series: 'etcd_server_id{instance="rolling-3",job="rolling",server_id="3"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{instance="rolling-3",job="rolling"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="reordered",instance="reordered-1",job="etcd"}', values: '1+1x19 1+1x19 1+1x29 1+1x10'}
      - {series: 'etcd_server_id{cluster="reordered",instance="reordered-1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="reordered",instance="reordered-2",job="etcd"}', values: '1+1x4 1+1x36 1+1x31 1+1x6'}
      - {series: 'etcd_server_id{cluster="reordered",instance="reordered-2",job="etcd",server_id="2"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="reordered",instance="reordered-3",job="etcd"}', values: '1+1x6 1+1x36 1+1x27 1+1x8'}
      - {series: 'etcd_server_id{cluster="reordered",instance="reordered-3",job="etcd",server_id="3"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="fourth",instance="fourth-1",job="etcd"}', values: '1+1x4 1+1x9 1+1x9 1+1x9 1+1x45'}
      - {series: 'etcd_server_id{cluster="fourth",instance="fourth-1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="fourth",instance="fourth-2",job="etcd"}', values: '1+1x6 1+1x9 1+1x9 1+1x53'}
      - {series: 'etcd_server_id{cluster="fourth",instance="fourth-2",job="etcd",server_id="2"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="fourth",instance="fourth-3",job="etcd"}', values: '1+1x8 1+1x9 1+1x9 1+1x51'}
      - {series: 'etcd_server_id{cluster="fourth",instance="fourth-3",job="etcd",server_id="3"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="ahead",instance="ahead-1",job="etcd"}', values: '1+1x4 1+1x9 1+1x9 1+1x55'}
      - {series: 'etcd_server_id{cluster="ahead",instance="ahead-1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="ahead",instance="ahead-2",job="etcd"}', values: '1+1x6 1+1x9 1+1x63'}
      - {series: 'etcd_server_id{cluster="ahead",instance="ahead-2",job="etcd",server_id="2"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="ahead",instance="ahead-3",job="etcd"}', values: '1+1x8 1+1x71'}
      - {series: 'etcd_server_id{cluster="ahead",instance="ahead-3",job="etcd",server_id="3"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="outage",instance="outage-1",job="etcd"}', values: '1+1x4 1+1x9 1+1x9 1+1x55'}
      - {series: 'etcd_server_id{cluster="outage",instance="outage-1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{cluster="outage",instance="outage-1",job="etcd"}', values: '1x15 0 1x63'}
      - {series: 'process_cpu_seconds_total{cluster="outage",instance="outage-2",job="etcd"}', values: '1+1x6 1+1x9 1+1x9 1+1x53'}
      - {series: 'etcd_server_id{cluster="outage",instance="outage-2",job="etcd",server_id="2"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{cluster="outage",instance="outage-2",job="etcd"}', values: '1x15 0 1x63'}
      - {series: 'process_cpu_seconds_total{cluster="outage",instance="outage-3",job="etcd"}', values: '1+1x8 1+1x9 1+1x9 1+1x51'}
      - {series: 'etcd_server_id{cluster="outage",instance="outage-3",job="etcd",server_id="3"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{cluster="outage",instance="outage-3",job="etcd"}', values: '1x15 0 1x63'}
      - {series: 'process_cpu_seconds_total{cluster="pair",instance="pair-1",job="etcd"}', values: '1+1x4 1+1x9 1+1x9 1+1x55'}
      - {series: 'etcd_server_id{cluster="pair",instance="pair-1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="pair",instance="pair-2",job="etcd"}', values: '1+1x6 1+1x9 1+1x9 1+1x53'}
      - {series: 'etcd_server_id{cluster="pair",instance="pair-2",job="etcd",server_id="2"}', values: '1x80'}
    promql_expr_test:
      - eval_time: 25m
        expr: count by (cluster) (ALERTS{alertname="EtcdServerRestarting"})
        exp_samples:
          - {value: 1, labels: '{cluster="ahead"}'}
          - {value: 1, labels: '{cluster="outage"}'}
          - {value: 1, labels: '{cluster="pair"}'}
      - eval_time: 80m
        expr: count by (cluster) (count_over_time(ALERTS{alertname="EtcdServerRestarting"}[80m]))
        exp_samples:
          - {value: 1, labels: '{cluster="ahead"}'}
          - {value: 3, labels: '{cluster="outage"}'}
          - {value: 2, labels: '{cluster="pair"}'}
          - {value: 1, labels: '{cluster="fourth"}'}

  - name: the third restart within an hour warns, until the member stays up or disappears
    interval: 30s
    input_series:
      - {series: 'process_cpu_seconds_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '5+1x9 0+1x9 0+1x9 0+1x110'}
      - {series: 'process_cpu_seconds_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '5+1x9 0+1x9 0+1x9 0+1x3 0+1x110'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_id="aa"}', values: '1x9 1x60 stale'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_id="aa"}', values: '1x9 1x60 stale'}
      - {series: 'process_cpu_seconds_total{instance="10.0.0.1:2379",job="east"}', values: '5+1x9 0+1x9 0+1x9 0+1x110'}
      - {series: 'etcd_server_id{instance="10.0.0.1:2379",job="east",server_id="aa"}', values: '1x9 1x20 stale _x2 1x120'}
      - {series: 'process_cpu_seconds_total{instance="10.0.0.2:2379",job="east"}', values: '5+1x9 0+1x9 0+1x120'}
      - {series: 'etcd_server_id{instance="10.0.0.2:2379",job="east",server_id="bb"}', values: '1x140'}
    promql_expr_test:
      - {eval_time: 14m30s, expr: 'ALERTS{alertname="EtcdServerRestarting",alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdServerRestarting",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerRestarting",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="member_restarting",type="cluster_health"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerRestarting",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="member_restarting",type="cluster_health"}'}
      - eval_time: 49m30s
        expr: count by (cluster) (ALERTS{alertname="EtcdServerRestarting",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod"}'}
          - {value: 1, labels: '{cluster="east"}'}
      - {eval_time: 50m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerRestarting",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="east"}'}]}
      - {eval_time: 1h4m, expr: 'count by (cluster) (ALERTS{alertname="EtcdServerRestarting",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="east"}'}]}
      - {eval_time: 1h4m30s, expr: 'ALERTS{alertname="EtcdServerRestarting",alertstate="firing"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdServerRestarting
        eval_time: 18m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: member_restarting, type: cluster_health}
            exp_annotations:
              summary: 'Member 10.0.0.1:2379 of etcd cluster east keeps restarting.'
              description: >-
                10.0.0.1:2379 in east restarted at least 3 times within an hour.
              resolved: Member 10.0.0.1:2379 of etcd cluster east restarted repeatedly.
              command: journalctl -u etcd --since=-2h | etcd-monitor explain
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberRestarting.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: member_restarting, type: cluster_health}
            exp_annotations:
              summary: Member m1 of etcd cluster prod keeps restarting.
              description: >-
                m1 in prod restarted at least 4 times within an hour.
              resolved: Member m1 of etcd cluster prod restarted repeatedly.
              command: journalctl -u etcd --since=-2h | etcd-monitor explain
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberRestarting.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: restarts of other programs do not fire
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x60'}
      - {series: 'process_cpu_seconds_total{cluster="d",instance="1",job="etcd"}', values: '5+1x5 0+1x5 0+1x5 0+1x5 0+1x20'}
      - {series: 'process_cpu_seconds_total{cluster="c",instance="2",job="etcd"}', values: '5+1x5 0+1x5 0+1x5 0+1x5 0+1x20'}
      - {series: 'process_cpu_seconds_total{cluster="c",instance="1",job="other"}', values: '5+1x5 0+1x5 0+1x5 0+1x5 0+1x20'}
    promql_expr_test:
      - {eval_time: 25m, expr: 'ALERTS{alertname="EtcdServerRestarting",alertstate="firing"}', exp_samples: []}

  - name: repeated clock adjustments are not restarts
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x120'}
      - {series: 'process_start_time_seconds{cluster="c",instance="1",job="etcd"}', values: '1000x9 1300x9 700x9 1000x9 1600x90'}
      - {series: 'process_cpu_seconds_total{cluster="c",instance="1",job="etcd"}', values: '5+1x120'}
    promql_expr_test:
      - {eval_time: 25m, expr: 'changes(process_start_time_seconds[1h])', exp_samples: [{value: 4, labels: '{cluster="c",instance="1",job="etcd"}'}]}
      - {eval_time: 25m, expr: 'ALERTS{alertname="EtcdServerRestarting"}', exp_samples: []}

  # At long scrape intervals, the gaps of the other test on learners become longer than the rule bridges.
  - name: a learner that is scraped without a gap
    interval: 1m
    input_series:
      - {series: 'etcd_server_is_learner{instance="10.0.0.1:2379",job="east"}', values: '1x60'}
    promql_expr_test:
      - eval_time: 1h
        expr: ALERTS{alertname="EtcdServerLearnerStuck",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerLearnerStuck",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="learner_stuck",type="cluster_health"}'}
