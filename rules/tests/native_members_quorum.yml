# Quorum and leaders, as reported by the members. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 30s

tests:
  - name: a lost quorum pages after a minute, until four minutes after its return
    interval: 30s
    input_series:
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1x3 0x11 1x20'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_id="1"}', values: '1x3 1x11 1x20'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1x3 0x11 1x20'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_id="1"}', values: '1x3 1x11 1x20'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy"}', values: '1x3 0x11 1x20'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",server_id="3"}', values: '1x3 1x11 1x20'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy"}', values: '1x3 0x11 1x20'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy",server_id="3"}', values: '1x3 1x11 1x20'}
      - {series: 'etcd_server_has_leader{instance="10.0.0.1:2379",job="east"}', values: '1x3 0x11 1x20'}
      - {series: 'etcd_server_id{instance="10.0.0.1:2379",job="east",server_id="5"}', values: '1x3 1x11 1x20'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="10.0.0.1:2379",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="prod",instance="10.0.0.1:2379",job="etcd",server_id="6"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 2m30s, expr: 'ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing"}', exp_samples: []}
      - eval_time: 3m
        expr: ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing",cluster="prod",via="proxy",severity="critical",origin="native",kind="quorum_lost",type="cluster_health"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing",cluster="east",severity="critical",origin="native",kind="quorum_lost",type="cluster_health"}'}
      - {eval_time: 11m30s, expr: 'count(ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing"})', exp_samples: [{value: 2}]}
      - {eval_time: 12m, expr: 'ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdServerQuorumLost
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: "east", severity: critical, origin: native, kind: quorum_lost, type: cluster_health}
            exp_annotations:
              summary: etcd cluster east has no leader.
              description: >-
                Without a leader, writes and linearizable reads fail on scraped members of east. Do not remove members or use
                --force-new-cluster.
              resolved: etcd cluster east had lost its quorum.
              command: etcd-monitor diagnose
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdQuorumLost.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", via: "proxy", severity: critical, origin: native, kind: quorum_lost, type: cluster_health}
            exp_annotations:
              summary: etcd cluster prod has no leader.
              description: >-
                Without a leader, writes and linearizable reads fail on scraped members of prod. Do not remove members or use
                --force-new-cluster.
              resolved: etcd cluster prod had lost its quorum.
              command: etcd-monitor diagnose
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdQuorumLost.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: no leader anywhere is a lost quorum, even if all members are up
    interval: 30s
    input_series:
      - {series: 'up{cluster="c",instance="1",job="etcd"}', values: '1x20'}
      - {series: 'up{cluster="c",instance="2",job="etcd"}', values: '1x20'}
      - {series: 'up{cluster="c",instance="3",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="c",instance="3",job="etcd",server_id="3"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd"}', values: '0x20'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="2",job="etcd"}', values: '0x20'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="3",job="etcd"}', values: '0x20'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'count by (alertname) (ALERTS{alertstate="firing",alertname!="EtcdServerFaultKnown"})', exp_samples: [{value: 1, labels: '{alertname="EtcdServerQuorumLost"}'}]}

  - name: a lost quorum shows if two clusters in one job have cluster labels
    interval: 30s
    input_series:
      - {series: 'etcd_server_has_leader{cluster="a",instance="1",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="a",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="a",instance="2",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="a",instance="2",job="etcd",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="a",instance="3",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="a",instance="3",job="etcd",server_id="3"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="b",instance="4",job="etcd"}', values: '1x4 0x20'}
      - {series: 'etcd_server_id{cluster="b",instance="4",job="etcd",server_id="4"}', values: '1x4 1x20'}
      - {series: 'etcd_server_has_leader{cluster="b",instance="5",job="etcd"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="b",instance="5",job="etcd",server_id="5"}', values: '1x3 stale'}
      - {series: 'etcd_server_has_leader{cluster="b",instance="6",job="etcd"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="b",instance="6",job="etcd",server_id="6"}', values: '1x3 stale'}
    promql_expr_test:
      - eval_time: 8m
        expr: count by (alertname, cluster) (ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdServerQuorumLost",cluster="b"}'}

  - name: two clusters in one job without cluster labels hide a lost quorum, but not members without a leader
    interval: 30s
    input_series:
      - {series: 'etcd_server_has_leader{instance="1",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{instance="2",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{instance="2",job="etcd",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{instance="3",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{instance="3",job="etcd",server_id="3"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{instance="4",job="etcd"}', values: '1x4 0x20'}
      - {series: 'etcd_server_id{instance="4",job="etcd",server_id="4"}', values: '1x4 1x20'}
    promql_expr_test:
      - eval_time: 8m
        expr: count by (alertname, cluster, instance) (ALERTS{alertstate="firing",alertname!="EtcdServerFaultKnown"})
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdServerMemberNoLeader",cluster="etcd",instance="4"}'}

  - name: one member of five that is cut off is not a lost quorum
    interval: 30s
    input_series:
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="2",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",server_id="2"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="3",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="c",instance="3",job="etcd",server_id="3"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="4",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="c",instance="4",job="etcd",server_id="4"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="5",job="etcd"}', values: '1x3 0x40'}
      - {series: 'etcd_server_id{cluster="c",instance="5",job="etcd",server_id="5"}', values: '1x3 1x40'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count by (alertname, instance) (ALERTS{alertstate="firing",kind!="server_metrics_missing",alertname!="EtcdServerFaultKnown"})', exp_samples: [{value: 1, labels: '{alertname="EtcdServerMemberNoLeader",instance="5"}'}]}

  - name: a learner that still reports a leader does not hide a lost quorum
    interval: 30s
    input_series:
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd"}', values: '0x20'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_is_learner{cluster="c",instance="1",job="etcd"}', values: '0x20'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="2",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_is_learner{cluster="c",instance="2",job="etcd"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'count by (alertname) (ALERTS{alertstate="firing",alertname!="EtcdServerFaultKnown"})', exp_samples: [{value: 1, labels: '{alertname="EtcdServerQuorumLost"}'}]}

  - name: one of two scrapers that sees a leader is enough
    interval: 30s
    input_series:
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd",replica="a"}', values: '0x20'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",replica="a",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd",replica="b"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",replica="b",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="2",job="etcd",replica="b"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",replica="b",server_id="2"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'ALERTS{alertstate="firing",alertname!="EtcdServerFaultKnown"}', exp_samples: []}

  - name: learners in other clusters, jobs and instances do not hide voting members
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_is_learner{cluster="d",instance="1",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_is_learner{cluster="c",instance="1",job="other"}', values: '1x20'}
      - {series: 'etcd_server_is_learner{cluster="c",instance="2",job="etcd"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertstate="firing",alertname!="EtcdServerFaultKnown"}', exp_samples: []}

  - name: a cluster whose members all crash pages after two minutes, for as long as they are targets
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_id="1"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_id="1"}', values: '1x3 stale'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1x3 stale'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1x3 stale'}
      - {series: 'up{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1x3 0x210'}
      - {series: 'up{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1x3 0x210'}
      - {series: 'etcd_server_id{instance="10.0.0.1:2379",job="east",server_id="1"}', values: '1x3 stale'}
      - {series: 'etcd_server_has_leader{instance="10.0.0.1:2379",job="east"}', values: '1x3 stale'}
      - {series: 'up{instance="10.0.0.1:2379",job="east"}', values: '1x3 0x210'}
      - {series: 'etcd_server_id{cluster="prod",instance="1",job="etcd",server_id="1"}', values: '1x210'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="1",job="etcd"}', values: '1x210'}
    promql_expr_test:
      - {eval_time: 3m30s, expr: 'ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing"}', exp_samples: []}
      - eval_time: 4m
        expr: ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing",cluster="prod",via="proxy",severity="critical",origin="native",kind="cluster_unreachable",type="cluster_health"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing",cluster="east",severity="critical",origin="native",kind="cluster_unreachable",type="cluster_health"}'}
      - {eval_time: 1h40m, expr: 'count(ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing"})', exp_samples: [{value: 2}]}
    alert_rule_test:
      - alertname: EtcdServerClusterUnreachable
        eval_time: 4m
        exp_alerts:
          - exp_labels: {cluster: "east", severity: critical, origin: native, kind: cluster_unreachable, type: cluster_health}
            exp_annotations:
              summary: No voting member of etcd cluster east can be scraped.
              description: >-
                The fault is in east, or between it and Prometheus. Clients may or may not be affected.
              resolved: etcd cluster east was unreachable.
              command: etcd-monitor diagnose
              run_on: any etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterUnreachable.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", via: "proxy", severity: critical, origin: native, kind: cluster_unreachable, type: cluster_health}
            exp_annotations:
              summary: No voting member of etcd cluster prod can be scraped.
              description: >-
                The fault is in prod, or between it and Prometheus. Clients may or may not be affected.
              resolved: etcd cluster prod was unreachable.
              command: etcd-monitor diagnose
              run_on: any etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdClusterUnreachable.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: a cluster dropped by service discovery pages after two minutes
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x3 stale'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd"}', values: '1x3 stale'}
      - {series: 'up{cluster="c",instance="1",job="etcd"}', values: '1x3 stale'}
    promql_expr_test:
      - {eval_time: 3m30s, expr: 'ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing"}', exp_samples: []}
      - {eval_time: 4m, expr: 'count(ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: a lost quorum keeps paging when the last members crash
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x7 stale'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd"}', values: '0x7 stale'}
      - {series: 'up{cluster="c",instance="1",job="etcd"}', values: '1x7 0x40'}
    promql_expr_test:
      - {eval_time: 1m0s, expr: 'count(ALERTS{alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
      - {eval_time: 3m30s, expr: 'count(ALERTS{alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
      - {eval_time: 4m0s, expr: 'count(ALERTS{alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
      - {eval_time: 5m30s, expr: 'count(ALERTS{alertstate="firing",severity="critical"})', exp_samples: [{value: 1}]}
      - {eval_time: 6m, expr: 'count(ALERTS{alertstate="firing",severity="critical"})', exp_samples: [{value: 2}]}
      - {eval_time: 15m, expr: 'count(ALERTS{alertstate="firing",severity="critical"})', exp_samples: [{value: 2}]}

  - name: a learner alone does not make a cluster reachable
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",server_id="2"}', values: '1x30'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd"}', values: '1x3 stale'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="2",job="etcd"}', values: '1x30'}
      - {series: 'etcd_server_is_learner{cluster="c",instance="2",job="etcd"}', values: '1x30'}
      - {series: 'up{cluster="c",instance="1",job="etcd"}', values: '1x3 0x30'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'count by (alertname) (ALERTS{alertstate="firing",severity="critical"})', exp_samples: [{value: 1, labels: '{alertname="EtcdServerClusterUnreachable"}'}]}

  - name: if a cluster is scraped directly and through the proxy, only the broken path is unreachable
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="c/1",job="etcd",server_id="1",via="proxy"}', values: '1x3 stale'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="c/1",job="etcd",via="proxy"}', values: '1x3 stale'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x30'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd"}', values: '1x30'}
      - {series: 'etcd_server_id{cluster="d",instance="d/1",job="etcd",server_id="1",via="proxy"}', values: '1x30'}
      - {series: 'etcd_server_has_leader{cluster="d",instance="d/1",job="etcd",via="proxy"}', values: '1x30'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'count by (alertname, cluster, via) (ALERTS{alertstate="firing",alertname!="EtcdServerFaultKnown"})', exp_samples: [{value: 1, labels: '{alertname="EtcdServerClusterUnreachable",cluster="c",via="proxy"}'}]}

  - name: a member without a leader warns after two minutes, until three minutes after it has one again
    interval: 30s
    input_series:
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1x3 0x11 1x20'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_id="1"}', values: '1x3 1x11 1x20'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1x3 0x11 1x20'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_id="1"}', values: '1x3 1x11 1x20'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",server_id="3"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy",server_id="3"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{instance="10.0.0.1:2379",job="east"}', values: '1x3 0x11 1x20'}
      - {series: 'etcd_server_id{instance="10.0.0.1:2379",job="east",server_id="5"}', values: '1x3 1x11 1x20'}
      - {series: 'etcd_server_has_leader{instance="10.0.0.2:2379",job="east"}', values: '1x40'}
      - {series: 'etcd_server_id{instance="10.0.0.2:2379",job="east",server_id="6"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 3m30s, expr: 'ALERTS{alertname="EtcdServerMemberNoLeader",alertstate="firing"}', exp_samples: []}
      - eval_time: 4m
        expr: ALERTS{alertname="EtcdServerMemberNoLeader",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMemberNoLeader",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="network_partition",type="network_partition"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMemberNoLeader",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="network_partition",type="network_partition"}'}
      - {eval_time: 10m30s, expr: 'count(ALERTS{alertname="EtcdServerMemberNoLeader",alertstate="firing"})', exp_samples: [{value: 2}]}
      - {eval_time: 11m, expr: 'ALERTS{alertname="EtcdServerMemberNoLeader",alertstate="firing"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdServerMemberNoLeader
        eval_time: 4m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: network_partition, type: network_partition}
            exp_annotations:
              summary: 'Member 10.0.0.1:2379 of etcd cluster east sees no leader.'
              description: >-
                Other members of east have a leader, but 10.0.0.1:2379 does not: it is stalled, or cut off from its peers. Clients
                connected to it cannot write. One more failure may cost the cluster its quorum.
              resolved: Member 10.0.0.1:2379 of etcd cluster east was cut off from its peers.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNetworkPartition.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: network_partition, type: network_partition}
            exp_annotations:
              summary: Member m1 of etcd cluster prod sees no leader.
              description: >-
                Other members of prod have a leader, but m1 does not: it is stalled, or cut off from its peers. Clients connected
                to it cannot write. One more failure may cost the cluster its quorum.
              resolved: Member m1 of etcd cluster prod was cut off from its peers.
              command: etcd-monitor diagnose
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNetworkPartition.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: a member without a leader does not affect another cluster, or the same one with another via
    interval: 30s
    input_series:
      - {series: 'etcd_server_has_leader{cluster="c",instance="1",job="etcd"}', values: '0x20'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="d",instance="2",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="d",instance="2",job="etcd",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="c",instance="c/1",job="etcd",via="proxy"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="c",instance="c/1",job="etcd",via="proxy",server_id="3"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'count by (alertname, cluster) (ALERTS{alertstate="firing",alertname!="EtcdServerFaultKnown"})', exp_samples: [{value: 1, labels: '{alertname="EtcdServerQuorumLost",cluster="c"}'}]}

  - name: on Kubernetes, a pod is a member, not a cluster
    interval: 30s
    input_series:
      - {series: 'etcd_server_has_leader{endpoint="http",instance="10.0.0.1:2381",job="kube-etcd",namespace="kube-system",pod="etcd-1"}', values: '0x20'}
      - {series: 'etcd_server_id{endpoint="http",instance="10.0.0.1:2381",job="kube-etcd",namespace="kube-system",pod="etcd-1",server_id="1"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{endpoint="http",instance="10.0.0.2:2381",job="kube-etcd",namespace="kube-system",pod="etcd-2"}', values: '1x20'}
      - {series: 'etcd_server_id{endpoint="http",instance="10.0.0.2:2381",job="kube-etcd",namespace="kube-system",pod="etcd-2",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{endpoint="http",instance="10.0.0.3:2381",job="kube-etcd",namespace="kube-system",pod="etcd-3"}', values: '1x20'}
      - {series: 'etcd_server_id{endpoint="http",instance="10.0.0.3:2381",job="kube-etcd",namespace="kube-system",pod="etcd-3",server_id="3"}', values: '1x20'}
    promql_expr_test:
      - eval_time: 5m
        expr: count by (alertname, cluster, pod) (ALERTS{alertstate="firing",alertname!="EtcdServerFaultKnown"})
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdServerMemberNoLeader",cluster="kube-etcd",pod="etcd-1"}'}
    alert_rule_test:
      - alertname: EtcdServerMemberNoLeader
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: "kube-etcd", instance: "10.0.0.1:2381", pod: "etcd-1", severity: warning, origin: native, kind: network_partition, type: network_partition}
            exp_annotations:
              summary: Member etcd-1 of etcd cluster kube-etcd sees no leader.
              description: >-
                Other members of kube-etcd have a leader, but etcd-1 does not: it is stalled, or cut off from its peers. Clients
                connected to it cannot write. One more failure may cost the cluster its quorum.
              resolved: Member etcd-1 of etcd cluster kube-etcd was cut off from its peers.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2381 in kube-etcd, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdNetworkPartition.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=kube-etcd

  - name: two leaders of one cluster page after a minute, until three minutes after one is gone
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_id="aa"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_id="aa"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1x60'}
      - {series: 'etcd_server_is_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1x60'}
      - {series: 'etcd_server_is_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy",server_id="bb"}', values: '1x60'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy",server_id="bb"}', values: '1x60'}
      - {series: 'etcd_server_is_leader{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="a",via="proxy"}', values: '0x3 1x11 0x40'}
      - {series: 'etcd_server_is_leader{cluster="prod",endpoint="metrics",instance="prod/m2",job="etcd",member="m2",pod="etcd-2",replica="b",via="proxy"}', values: '0x3 1x11 0x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",To="bb"}', values: '0+1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",To="bb"}', values: '0+1x60'}
      - {series: 'etcd_server_id{instance="10.0.0.1:2379",job="east",server_id="aa"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{instance="10.0.0.1:2379",job="east"}', values: '1x60'}
      - {series: 'etcd_server_is_leader{instance="10.0.0.1:2379",job="east"}', values: '1x60'}
      - {series: 'etcd_server_id{instance="10.0.0.2:2379",job="east",server_id="bb"}', values: '1x60'}
      - {series: 'etcd_server_is_leader{instance="10.0.0.2:2379",job="east"}', values: '0x3 1x11 0x40'}
      - {series: 'etcd_server_id{instance="10.0.0.3:2379",job="east",server_id="cc"}', values: '1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="10.0.0.3:2379",job="east",To="aa"}', values: '0+1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="10.0.0.3:2379",job="east",To="bb"}', values: '0+1x60'}
    promql_expr_test:
      - {eval_time: 2m30s, expr: 'ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing"}', exp_samples: []}
      - eval_time: 3m
        expr: ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing",cluster="prod",via="proxy",severity="critical",origin="native",kind="split_brain",type="leader_election"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing",cluster="east",severity="critical",origin="native",kind="split_brain",type="leader_election"}'}
      - {eval_time: 10m30s, expr: 'count(ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing"})', exp_samples: [{value: 2}]}
      - {eval_time: 11m, expr: 'ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdServerMultipleLeaders
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: "east", severity: critical, origin: native, kind: split_brain, type: leader_election}
            exp_annotations:
              summary: etcd cluster east has 2 leaders.
              description: >-
                If more than one leader is accepting writes, the data in east is diverging.
              resolved: etcd cluster east had more than one leader.
              command: etcd-monitor diagnose
              run_on: each etcd host in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSplitBrain.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", via: "proxy", severity: critical, origin: native, kind: split_brain, type: leader_election}
            exp_annotations:
              summary: etcd cluster prod has 2 leaders.
              description: >-
                If more than one leader is accepting writes, the data in prod is diverging.
              resolved: etcd cluster prod had more than one leader.
              command: etcd-monitor diagnose
              run_on: each etcd host in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSplitBrain.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: a deposed leader that still claims to lead is not a second leader
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="aa"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="c",instance="1",job="etcd"}', values: '1x3 0x40'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",server_id="bb"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="c",instance="2",job="etcd"}', values: '0x3 0 1x40'}
      - {series: 'etcd_server_id{cluster="d",instance="1",job="etcd",server_id="aa"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="d",instance="1",job="etcd"}', values: '1x4 0x40'}
      - {series: 'etcd_server_id{cluster="d",instance="2",job="etcd",server_id="bb"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="d",instance="2",job="etcd"}', values: '0x3 1x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="d",instance="1",job="etcd",To="bb"}', values: '0+1x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="1",job="etcd",To="bb"}', values: '0+1x40'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count_over_time(ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing"}[15m])', exp_samples: []}

  - name: a leader that is scraped twice is one leader
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="aa"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="c",instance="1",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="c",instance="host1",job="kube-etcd",server_id="aa"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="c",instance="host1",job="kube-etcd"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",server_id="bb"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="c",instance="2",job="etcd"}', values: '0x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="1",job="etcd",To="bb"}', values: '0+1x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="2",job="etcd",To="aa"}', values: '0+1x40'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing"}', exp_samples: []}

  - name: two clusters with one name have two leaders, which does not page
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{instance="1",job="etcd",server_id="a1"}', values: '1x60'}
      - {series: 'etcd_server_id{instance="2",job="etcd",server_id="a2"}', values: '1x60'}
      - {series: 'etcd_server_id{instance="3",job="etcd",server_id="b1"}', values: '1x60'}
      - {series: 'etcd_server_id{instance="4",job="etcd",server_id="b2"}', values: '1x60'}
      - {series: 'etcd_server_is_leader{instance="1",job="etcd"}', values: '1x60'}
      - {series: 'etcd_server_is_leader{instance="2",job="etcd"}', values: '0x60'}
      - {series: 'etcd_server_is_leader{instance="3",job="etcd"}', values: '1x60'}
      - {series: 'etcd_server_is_leader{instance="4",job="etcd"}', values: '0x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="1",job="etcd",To="a2"}', values: '0+1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="2",job="etcd",To="a1"}', values: '0+1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="3",job="etcd",To="b2"}', values: '0+1x60'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{instance="4",job="etcd",To="b1"}', values: '0+1x60'}
    promql_expr_test:
      - {eval_time: 9m30s, expr: 'ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing",cluster="etcd",severity="warning",origin="native",kind="split_brain",type="leader_election"}'}
    alert_rule_test:
      - alertname: EtcdServerMultipleLeaders
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: "etcd", severity: warning, origin: native, kind: split_brain, type: leader_election}
            exp_annotations:
              summary: 2 leaders are being scraped as etcd cluster etcd.
              description: >-
                2 members that are scraped as etcd are leaders. If they belong to different clusters, give each
                cluster its own `cluster` label. Until then, alerts cannot say which one they are about.
              resolved: Several leaders were being scraped as etcd cluster etcd.
              command: etcd-monitor diagnose
              run_on: each etcd host in etcd, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSplitBrain.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=etcd

  - name: leaders of two clusters, or of one cluster with two values of via, are not added up
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="aa"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="c",instance="1",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="d",instance="2",job="etcd",server_id="bb"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="d",instance="2",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="c",instance="c/1",job="etcd",server_id="cc",via="proxy"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="c",instance="c/1",job="etcd",via="proxy"}', values: '1x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="1",job="etcd",To="bb"}', values: '0+1x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="1",job="etcd",To="cc"}', values: '0+1x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="d",instance="2",job="etcd",To="aa"}', values: '0+1x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="d",instance="2",job="etcd",To="cc"}', values: '0+1x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="c/1",job="etcd",To="aa",via="proxy"}', values: '0+1x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="c/1",job="etcd",To="bb",via="proxy"}', values: '0+1x40'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing"}', exp_samples: []}

  - name: the leader of one cluster is not the leader of another one with the same instances
    interval: 30s
    input_series:
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="aa"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="c",instance="1",job="etcd"}', values: '1x40'}
      - {series: 'etcd_server_id{cluster="c",instance="2",job="etcd",server_id="bb"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="c",instance="2",job="etcd"}', values: '0x40'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_count{cluster="c",instance="1",job="etcd",To="bb"}', values: '0+1x40'}
      - {series: 'etcd_server_is_leader{cluster="c",instance="2",job="other"}', values: '1x40'}
      - {series: 'etcd_server_is_leader{cluster="d",instance="2",job="etcd"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing"}', exp_samples: []}

  - name: members whose job is renamed are not unreachable, but those that are dropped are
    interval: 1m
    input_series:
      - {series: 'up{job="old",instance="a:2379"}', values: '1x10 stale'}
      - {series: 'etcd_server_id{job="old",instance="a:2379",server_id="11"}', values: '1x10 stale'}
      - {series: 'etcd_server_has_leader{job="old",instance="a:2379"}', values: '1x10 stale'}
      - {series: 'up{job="new",instance="a:2381"}', values: '_x10 1x30'}
      - {series: 'etcd_server_id{job="new",instance="a:2381",server_id="11"}', values: '_x10 1x30'}
      - {series: 'etcd_server_has_leader{job="new",instance="a:2381"}', values: '_x10 1x30'}
      - {series: 'up{job="dropped",instance="2"}', values: '1x10 stale'}
      - {series: 'etcd_server_id{job="dropped",instance="2",server_id="12"}', values: '1x10 stale'}
      - {series: 'etcd_server_has_leader{job="dropped",instance="2"}', values: '1x10 stale'}
      # It has the ID of a member that works, as single members with default URLs do.
      - {series: 'up{job="down",instance="3"}', values: '1x10 0x30'}
      - {series: 'etcd_server_id{job="down",instance="3",server_id="11"}', values: '1x10 stale'}
      - {series: 'etcd_server_has_leader{job="down",instance="3"}', values: '1x10 stale'}
    promql_expr_test:
      - eval_time: 25m
        expr: count by (cluster) (ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing"})
        exp_samples: [{labels: '{cluster="dropped"}', value: 1}, {labels: '{cluster="down"}', value: 1}]

  - name: programs that only contain etcd's packages have not lost a quorum
    interval: 1m
    input_series:
      - {series: 'up{job="loki",instance="1"}', values: '1x30'}
      - {series: 'etcd_server_has_leader{job="loki",instance="1"}', values: '0x30'}
      - {series: 'etcd_server_is_learner{job="loki",instance="1"}', values: '0x30'}
      - {series: 'etcd_server_is_leader{job="loki",instance="1"}', values: '0x30'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="loki",instance="1"}', values: '0x30'}
      - {series: 'etcd_server_quota_backend_bytes{job="loki",instance="1"}', values: '0x30'}
    promql_expr_test:
      - {eval_time: 25m, expr: 'ALERTS{origin="native"}', exp_samples: []}

  - name: outages of a minute page if they keep recurring, but three elections do not
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="prod",instance="a:2379",server_id="a",job="etcd"}', values: '1x10'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="a:2379",job="etcd"}', values: '1 0 1 0 1 0 1 0 1 0 1'}
      - {series: 'etcd_server_id{cluster="restarted",instance="a:2379",server_id="a",job="etcd"}', values: '1x10'}
      - {series: 'etcd_server_has_leader{cluster="restarted",instance="a:2379",job="etcd"}', values: '1 0 1 0 1 0 1x4'}
    promql_expr_test:
      - eval_time: 7m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: []
      - eval_time: 9m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="prod"}'}]

  - name: the page for recurring outages ends within six minutes after the last
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{cluster="prod",instance="a:2379",server_id="a",job="etcd"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="prod",instance="a:2379",job="etcd"}', values: '1 0 1 0 1 0 1 0 1 0 1 0 1x8'}
    promql_expr_test:
      - eval_time: 12m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{cluster="prod"}'}]
      - eval_time: 17m30s
        expr: group by (cluster) (ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing",severity="critical"})
        exp_samples: []
