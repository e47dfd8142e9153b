# Proposals, entries and snapshots. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 30s

tests:
  - name: writes that are pending for two minutes warn, spikes and a single first scrape do not
    interval: 30s
    input_series:
      - {series: 'etcd_server_proposals_pending{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0x3 101x100'}
      - {series: 'etcd_server_proposals_pending{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0x3 105x100'}
      - {series: 'etcd_server_proposals_pending{instance="10.0.0.1:2379",job="east"}', values: '0x3 101x100'}
      - {series: 'etcd_server_proposals_pending{instance="10.0.0.20:2379",job="east"}', values: '100x100'}
      - {series: 'etcd_server_proposals_pending{instance="10.0.0.21:2379",job="east"}', values: '0x3 101x7 0 101x7 0x80'}
      - {series: 'etcd_server_proposals_pending{instance="10.0.0.22:2379",job="east"}', values: '5x20 150x1 0x60'}
      - {series: 'etcd_server_proposals_pending{instance="10.0.0.23:2379",job="east"}', values: '_x20 120x3 0x40'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'ALERTS{alertname="EtcdServerProposalsPending",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 6m30s
        expr: ALERTS{alertname="EtcdServerProposalsPending",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerProposalsPending",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="proposals_pending",type="proposal_queue"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerProposalsPending",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="proposals_pending",type="proposal_queue"}'}
    alert_rule_test:
      - alertname: EtcdServerProposalsPending
        eval_time: 6m30s
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: proposals_pending, type: proposal_queue}
            exp_annotations:
              summary: Writes are queuing up on member 10.0.0.1:2379 of etcd cluster east.
              description: >-
                At least 101 writes are persistently pending on 10.0.0.1:2379 in east.
              resolved: Writes were queuing up on member 10.0.0.1:2379 of etcd cluster east.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProposalsPending.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: proposals_pending, type: proposal_queue}
            exp_annotations:
              summary: Writes are queuing up on member m1 of etcd cluster prod.
              description: >-
                At least 105 writes are persistently pending on m1 in prod.
              resolved: Writes were queuing up on member m1 of etcd cluster prod.
              command: etcd-monitor diagnose
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProposalsPending.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: a failed scrape does not restart the two minutes
    interval: 30s
    input_series:
      - {series: 'etcd_server_proposals_pending{cluster="c",instance="1",job="etcd"}', values: '0x3 101x6 stale _x1 101x20'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'ALERTS{alertname="EtcdServerProposalsPending",alertstate="firing"}', exp_samples: []}
      - {eval_time: 6m30s, expr: 'count(ALERTS{alertname="EtcdServerProposalsPending",alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: more than five failed writes in five minutes warn; a burst, and failures without a leader, do not
    interval: 30s
    input_series:
      - {series: 'etcd_server_proposals_failed_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0+0.55x80'}
      - {series: 'etcd_server_proposals_failed_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0+0.55x40 23+1x40'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1x80'}
      - {series: 'etcd_server_proposals_failed_total{instance="10.0.0.1:2379",job="east"}', values: '0+0.55x80'}
      - {series: 'etcd_server_has_leader{instance="10.0.0.1:2379",job="east"}', values: '1x80'}
      - {series: 'etcd_server_proposals_failed_total{instance="10.0.0.7:2379",job="east"}', values: '0+0.45x80'}
      - {series: 'etcd_server_has_leader{instance="10.0.0.7:2379",job="east"}', values: '1x80'}
      - {series: 'etcd_server_proposals_failed_total{instance="10.0.0.8:2379",job="east"}', values: '0+0.5x80'}
      - {series: 'etcd_server_has_leader{instance="10.0.0.8:2379",job="east"}', values: '1x80'}
      - {series: 'etcd_server_proposals_failed_total{instance="10.0.0.9:2379",job="east"}', values: '0x9 100x70'}
      - {series: 'etcd_server_has_leader{instance="10.0.0.9:2379",job="east"}', values: '1x80'}
      - {series: 'etcd_server_proposals_failed_total{instance="10.0.0.10:2379",job="east"}', values: '0+9x80'}
      - {series: 'etcd_server_has_leader{instance="10.0.0.10:2379",job="east"}', values: '0x80'}
      - {series: 'etcd_server_has_leader{instance="10.0.0.10:2379",job="other"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{cluster="other",instance="10.0.0.10:2379",job="east"}', values: '1x80'}
    promql_expr_test:
      - {eval_time: 9m30s, expr: 'ALERTS{alertname="EtcdServerProposalsFailing",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdServerProposalsFailing",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerProposalsFailing",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="proposals_failing",type="proposal_queue"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerProposalsFailing",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="proposals_failing",type="proposal_queue"}'}
    alert_rule_test:
      - alertname: EtcdServerProposalsFailing
        eval_time: 25m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: proposals_failing, type: proposal_queue}
            exp_annotations:
              summary: Writes through member 10.0.0.1:2379 of etcd cluster east are failing.
              description: >-
                6 proposals through 10.0.0.1:2379 in east failed within five minutes, although the member has a leader.
              resolved: Writes through member 10.0.0.1:2379 of etcd cluster east were failing.
              command: journalctl -u etcd --since=-15min | etcd-monitor explain
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProposalsFailing.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: proposals_failing, type: proposal_queue}
            exp_annotations:
              summary: Writes through member m1 of etcd cluster prod are failing.
              description: 10 proposals through m1 in prod failed within five minutes, although the member has a leader.
              resolved: Writes through member m1 of etcd cluster prod were failing.
              command: journalctl -u etcd --since=-15min | etcd-monitor explain
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdProposalsFailing.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: more than 1000 entries to apply warn after five minutes
    interval: 30s
    input_series:
      - {series: 'etcd_server_proposals_committed_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '5001+10x80'}
      - {series: 'etcd_server_proposals_committed_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '5101+10x80'}
      - {series: 'etcd_server_proposals_applied_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '4000+10x80'}
      - {series: 'etcd_server_proposals_applied_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '4000+10x80'}
      - {series: 'etcd_server_proposals_committed_total{instance="10.0.0.1:2379",job="east"}', values: '5001+10x80'}
      - {series: 'etcd_server_proposals_applied_total{instance="10.0.0.1:2379",job="east"}', values: '4000+10x80'}
      - {series: 'etcd_server_proposals_committed_total{instance="10.0.0.7:2379",job="east"}', values: '5000+10x80'}
      - {series: 'etcd_server_proposals_applied_total{instance="10.0.0.7:2379",job="east"}', values: '4000+10x80'}
      - {series: 'etcd_server_proposals_committed_total{instance="10.0.0.8:2379",job="east"}', values: '9000x8 4000x60'}
      - {series: 'etcd_server_proposals_applied_total{instance="10.0.0.8:2379",job="east"}', values: '4000x80'}
    promql_expr_test:
      - {eval_time: 4m30s, expr: 'ALERTS{alertname="EtcdServerApplyLag",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 5m
        expr: ALERTS{alertname="EtcdServerApplyLag",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerApplyLag",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="apply_lag",type="proposal_queue"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerApplyLag",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="apply_lag",type="proposal_queue"}'}
    alert_rule_test:
      - alertname: EtcdServerApplyLag
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: apply_lag, type: proposal_queue}
            exp_annotations:
              summary: Member 10.0.0.1:2379 of etcd cluster east cannot apply writes fast enough.
              description: >-
                10.0.0.1:2379 in east has a backlog of 1001 committed entries that it has not applied. At 5000, it
                will reject writes.
              resolved: Member 10.0.0.1:2379 of etcd cluster east did not apply writes fast enough.
              command: journalctl -u etcd --since=-15min | etcd-monitor explain
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdApplyLag.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: apply_lag, type: proposal_queue}
            exp_annotations:
              summary: Member m1 of etcd cluster prod cannot apply writes fast enough.
              description: >-
                m1 in prod has a backlog of 1101 committed entries that it has not applied. At 5000, it will reject writes.
              resolved: Member m1 of etcd cluster prod did not apply writes fast enough.
              command: journalctl -u etcd --since=-15min | etcd-monitor explain
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdApplyLag.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: a snapshot that cannot be sent twice warns for 15 minutes, once does not
    interval: 30s
    input_series:
      - {series: 'etcd_network_snapshot_send_failures{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",To="bb"}', values: '_x9 1x3 2x60'}
      - {series: 'etcd_network_snapshot_send_failures{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",To="bb"}', values: '_x9 1x3 3x60'}
      - {series: 'etcd_network_snapshot_send_failures{instance="10.0.0.1:2379",job="east",To="bb"}', values: '_x9 1x3 2x60'}
      - {series: 'etcd_network_snapshot_send_failures{instance="10.0.0.1:2379",job="east",To="cc"}', values: '_x9 1x70'}
      - {series: 'etcd_network_snapshot_send_failures{instance="10.0.0.1:2379",job="east",To="dd"}', values: '7x80'}
    promql_expr_test:
      - {eval_time: 11m, expr: 'ALERTS{alertname="EtcdServerSnapshotSendFailing",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 11m30s
        expr: ALERTS{alertname="EtcdServerSnapshotSendFailing",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerSnapshotSendFailing",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",peer="bb",severity="warning",origin="native",kind="snapshot_send_failing",type="proposal_queue"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerSnapshotSendFailing",alertstate="firing",cluster="east",instance="10.0.0.1:2379",peer="bb",severity="warning",origin="native",kind="snapshot_send_failing",type="proposal_queue"}'}
      - {eval_time: 20m30s, expr: 'count(ALERTS{alertname="EtcdServerSnapshotSendFailing",alertstate="firing"})', exp_samples: [{value: 2}]}
      - {eval_time: 21m, expr: 'ALERTS{alertname="EtcdServerSnapshotSendFailing",alertstate="firing"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdServerSnapshotSendFailing
        eval_time: 11m30s
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", peer: "bb", severity: warning, origin: native, kind: snapshot_send_failing, type: proposal_queue}
            exp_annotations:
              summary: Member 10.0.0.1:2379 of etcd cluster east cannot send a snapshot to bb.
              description: >-
                10.0.0.1:2379 in east has recently failed to send a snapshot to the member with the ID bb, which cannot catch up
                without it.
              resolved: Member 10.0.0.1:2379 of etcd cluster east failed to send a snapshot to bb.
              command: journalctl -u etcd | grep -E 'snapshot' | tail -20
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerSnapshotSendFailing.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", peer: "bb", severity: warning, origin: native, kind: snapshot_send_failing, type: proposal_queue}
            exp_annotations:
              summary: Member m1 of etcd cluster prod cannot send a snapshot to bb.
              description: >-
                m1 in prod has recently failed to send a snapshot to the member with the ID bb, which cannot catch up without it.
              resolved: Member m1 of etcd cluster prod failed to send a snapshot to bb.
              command: journalctl -u etcd | grep -E 'snapshot' | tail -20
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdServerSnapshotSendFailing.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod
