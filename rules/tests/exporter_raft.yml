# The queue of proposals.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 30s

tests:
  - name: more than 100 pending proposals
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_pending_proposals",instance="a:8080",job="etcd-monitor"}', values: '100x60'}
      - {series: 'etcd_monitor_member_proposals_pending{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x3 101x4 stale 101x30'}
      - {series: 'etcd_monitor_member_proposals_pending{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '100x60'}
      # A spike every two minutes.
      - {series: 'etcd_monitor_member_proposals_pending{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '900 900 900 0 900 900 900 0 900 900 900 0 900 900 900 0 900 900 900 0 900 900 900 0 900 900 900 0 900 900 900 0'}
    promql_expr_test:
      # The last low value leaves the window after three minutes. The alert fires
      # two minutes later.
      - {eval_time: 6m, expr: 'ALERTS{alertname="EtcdProposalsPending",alertstate="firing"}', exp_samples: []}
      - eval_time: 6m30s
        expr: ALERTS{alertname="EtcdProposalsPending",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdProposalsPending",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="proposals_pending",type="proposal_queue"}'}
      - {eval_time: 15m, expr: 'count_over_time(ALERTS{alertname="EtcdProposalsPending",alertstate="firing",member!="m1"}[15m])', exp_samples: []}

  - name: proposals that fail although there is a quorum
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x80'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '40x3 41+1x60'}
      # Five within five minutes, and a member that was restarted.
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0 0 1 1 2 2 3 3 4 4 5 5 6 6 7 7 8 8 9 9 10 10 11 11 12 12 13 13 14 14 15 15 16 16 17 17 18 18 19 19 20'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '900x20 0x60'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="lost",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x20 1x60'}
      - {series: 'etcd_monitor_member_proposals_failed_total{cluster="lost",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x3 100+100x22 2300x60'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdProposalsFailing",alertstate="firing"}', exp_samples: []}
      - eval_time: 9m30s
        expr: ALERTS{alertname="EtcdProposalsFailing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdProposalsFailing",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="proposals_failing",type="proposal_queue"}'}
      - {eval_time: 40m, expr: 'count_over_time(ALERTS{alertname="EtcdProposalsFailing",alertstate="firing",member!="m1"}[40m])', exp_samples: []}
      - {eval_time: 40m, expr: 'count_over_time(ALERTS{alertname="EtcdProposalsFailing",alertstate="firing",cluster="lost"}[40m])', exp_samples: []}

  - name: committed entries that are not applied yet
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_member_proposals_committed{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '90000+5000x60'}
      - {series: 'etcd_monitor_member_proposals_applied{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '90000+5000x1 98999+5000x20 205000+5000x40'}
      # Two exporters, scraped 15 s apart. Their values must not be mixed.
      - {series: 'etcd_monitor_member_proposals_committed{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '90000+5000x60'}
      - {series: 'etcd_monitor_member_proposals_applied{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '89000+5000x60'}
      - {series: 'etcd_monitor_member_proposals_committed{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '92500+5000x60'}
      - {series: 'etcd_monitor_member_proposals_applied{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '92500+5000x60'}
    promql_expr_test:
      - {eval_time: 5m30s, expr: 'ALERTS{alertname="EtcdApplyLag",alertstate="firing"}', exp_samples: []}
      - eval_time: 6m
        expr: ALERTS{alertname="EtcdApplyLag",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdApplyLag",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="apply_lag",type="proposal_queue"}'}
      - {eval_time: 14m, expr: 'count(ALERTS{alertname="EtcdApplyLag",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 15m, expr: 'ALERTS{alertname="EtcdApplyLag",alertstate="firing"}', exp_samples: []}

  - name: more than one slow apply in ten seconds
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_member_slow_applies_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+4x60'}
      - {series: 'etcd_monitor_member_slow_applies_total{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '0+4x60'}
      - {series: 'etcd_monitor_member_slow_applies_total{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0+3x60'}
      - {series: 'etcd_monitor_member_slow_applies_total{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '0+3x60'}
    promql_expr_test:
      # The rate over five minutes exceeds the limit after four.
      - {eval_time: 13m30s, expr: 'ALERTS{alertname="EtcdSlowApplies",alertstate="firing"}', exp_samples: []}
      - eval_time: 14m
        expr: ALERTS{alertname="EtcdSlowApplies",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdSlowApplies",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="slow_applies",type="high_latency"}'}
      - {eval_time: 30m, expr: 'count_over_time(ALERTS{alertname="EtcdSlowApplies",alertstate="firing",member="m2"}[30m])', exp_samples: []}
