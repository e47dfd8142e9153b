# Alerts that take hours or days to fire.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 5m

tests:
  - name: a learner that is not promoted
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_member_is_learner{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '0x1 1x5 stale 1x20'}
      - {series: 'etcd_monitor_member_is_learner{cluster="prod",member="m5",instance="a:8080",job="etcd-monitor"}', values: '0x1 1x8 0x20'}
      - {series: 'etcd_monitor_member_is_learner{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
    promql_expr_test:
      - {eval_time: 65m, expr: 'ALERTS{alertname="EtcdLearnerStuck",alertstate="firing"}', exp_samples: []}
      - eval_time: 70m
        expr: ALERTS{alertname="EtcdLearnerStuck",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdLearnerStuck",alertstate="firing",cluster="prod",member="m4",severity="warning",origin="exporter",kind="learner_stuck",type="cluster_health"}'}
      # m5 was promoted after 45 minutes.
      - {eval_time: 2h, expr: 'count_over_time(ALERTS{alertname="EtcdLearnerStuck",alertstate="firing",member!="m4"}[2h])', exp_samples: []}

  - name: an upgrade that is not finished within a day
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m1",member_id="a",cluster_id="c",version="3.6.16",storage_version="3.6.0",instance="a:8080",job="etcd-monitor"}', values: '1x300'}
      - {series: 'etcd_monitor_member_info{cluster="prod",member="m2",member_id="b",cluster_id="c",version="3.5.35",storage_version="",instance="a:8080",job="etcd-monitor"}', values: '1x300'}
      # A member that is down has no version.
      - {series: 'etcd_monitor_member_info{cluster="one version",member="m1",member_id="a",cluster_id="d",version="3.6.16",storage_version="3.6.0",instance="a:8080",job="etcd-monitor"}', values: '1x300'}
      - {series: 'etcd_monitor_member_info{cluster="one version",member="m2",member_id="b",cluster_id="d",version="",storage_version="",instance="a:8080",job="etcd-monitor"}', values: '1x300'}
      - {series: 'etcd_monitor_member_info{cluster="one version",member="m1",member_id="a",cluster_id="d",version="3.6.16",storage_version="3.6.0",instance="b:8080",job="etcd-monitor"}', values: '1x300'}
      # Upgraded within 23 hours.
      - {series: 'etcd_monitor_member_info{cluster="upgraded",member="m1",member_id="a",cluster_id="e",version="3.6.16",storage_version="3.6.0",instance="a:8080",job="etcd-monitor"}', values: '1x300'}
      - {series: 'etcd_monitor_member_info{cluster="upgraded",member="m2",member_id="b",cluster_id="e",version="3.5.35",storage_version="",instance="a:8080",job="etcd-monitor"}', values: '1x276 stale'}
    promql_expr_test:
      - {eval_time: 23h55m, expr: 'ALERTS{alertname="EtcdVersionSkew",alertstate="firing"}', exp_samples: []}
      - eval_time: 24h
        expr: ALERTS{alertname="EtcdVersionSkew",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdVersionSkew",alertstate="firing",cluster="prod",severity="info",origin="exporter",kind="version_skew",type="version"}'}
    alert_rule_test:
      - alertname: EtcdVersionSkew
        eval_time: 24h
        exp_alerts:
          - exp_labels: {cluster: prod, severity: info, origin: exporter, kind: version_skew, type: version}
            exp_annotations:
              summary: etcd cluster prod is still running 2 different versions.
              description: >-
                An upgrade of prod was probably left unfinished. Members by version: 3.5.35 (1), 3.6.16 (1).
              resolved: The members of etcd cluster prod were running different versions.
              command: etcd-monitor ctl --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod' endpoint status --cluster -w table
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdVersionSkew.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: a downgrade that is open for a day
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_member_downgrade_enabled{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x300'}
      - {series: 'etcd_monitor_member_downgrade_enabled{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x300'}
      - {series: 'etcd_monitor_member_downgrade_enabled{cluster="done",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x280 0x20'}
      - {series: 'etcd_monitor_member_downgrade_enabled{cluster="none",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x300'}
    promql_expr_test:
      - {eval_time: 23h55m, expr: 'ALERTS{alertname="EtcdDowngradeOpen",alertstate="firing"}', exp_samples: []}
      - eval_time: 24h
        expr: ALERTS{alertname="EtcdDowngradeOpen",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDowngradeOpen",alertstate="firing",cluster="prod",severity="info",origin="exporter",kind="downgrade_open",type="version"}'}

  # Clients write 15000 revisions in two hours. Compaction ran every five minutes,
  # and stops at 1h.
  - name: compaction that has stopped
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000+625x80'}
      - {series: 'etcd_monitor_member_compact_revision{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '99000+625x12 107125x70'}
      - {series: 'etcd_monitor_member_revision{cluster="goes on",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000+625x80'}
      - {series: 'etcd_monitor_member_compact_revision{cluster="goes on",member="m1",instance="a:8080",job="etcd-monitor"}', values: '99000+625x80'}
      - {series: 'etcd_monitor_member_revision{cluster="idle",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000+416x80'}
      - {series: 'etcd_monitor_member_compact_revision{cluster="idle",member="m1",instance="a:8080",job="etcd-monitor"}', values: '99000x80'}
      - {series: 'etcd_monitor_member_revision{cluster="never compacted",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000+625x80'}
      - {series: 'etcd_monitor_member_compact_revision{cluster="never compacted",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x80'}
    promql_expr_test:
      - {eval_time: 3h25m, expr: 'ALERTS{alertname="EtcdCompactionStalled",alertstate="firing"}', exp_samples: []}
      - eval_time: 3h30m
        expr: ALERTS{alertname="EtcdCompactionStalled",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdCompactionStalled",alertstate="firing",cluster="prod",severity="warning",origin="exporter",kind="compaction_stalled",type="disk_usage"}'}
      - {eval_time: 6h, expr: 'count by (cluster) (count_over_time(ALERTS{alertname="EtcdCompactionStalled",alertstate="firing"}[6h]))', exp_samples: [{value: 1, labels: '{cluster="prod"}'}]}

  - name: watchers that have doubled within a day
    interval: 5m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x400'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '10000x400'}
      - {series: 'etcd_monitor_member_watchers{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '6000x300 12001x100'}
      - {series: 'etcd_monitor_member_watchers{cluster="prod",member="many as ever",instance="a:8080",job="etcd-monitor"}', values: '12000x300 24000x100'}
      - {series: 'etcd_monitor_member_watchers{cluster="prod",member="few",instance="a:8080",job="etcd-monitor"}', values: '1000x300 10000x100'}
      - {series: 'etcd_monitor_member_watchers{cluster="prod",member="new",instance="a:8080",job="etcd-monitor"}', values: '_x299 20000x100'}
    promql_expr_test:
      - {eval_time: 25h15m, expr: 'ALERTS{alertname="EtcdWatcherExplosion",alertstate="firing"}', exp_samples: []}
      - eval_time: 25h20m
        expr: ALERTS{alertname="EtcdWatcherExplosion",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdWatcherExplosion",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="watcher_explosion",type="resource"}'}
      - {eval_time: 33h, expr: 'count by (member) (count_over_time(ALERTS{alertname="EtcdWatcherExplosion",alertstate="firing"}[33h]))', exp_samples: [{value: 1, labels: '{member="m1"}'}]}

  - name: watchers that move to another member are no leak
    interval: 2m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="moved",instance="a:8080",job="etcd-monitor"}', values: '_x720 1x15'}
      - {series: 'etcd_monitor_threshold{cluster="moved",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '_x720 10000x15'}
      - {series: 'etcd_monitor_cluster_up{cluster="leak",instance="a:8080",job="etcd-monitor"}', values: '_x720 1x15'}
      - {series: 'etcd_monitor_threshold{cluster="leak",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '_x720 10000x15'}
      - {series: 'etcd_monitor_member_watchers{cluster="moved",member="m1",instance="a:8080",job="etcd-monitor"}', values: '6000x15 _x704 18000x15'}
      - {series: 'etcd_monitor_member_watchers{cluster="moved",member="m2",instance="a:8080",job="etcd-monitor"}', values: '12000x15 _x704 0x15'}
      - {series: 'etcd_monitor_member_watchers{cluster="leak",member="m1",instance="a:8080",job="etcd-monitor"}', values: '6000x15 _x704 18000x15'}
      - {series: 'etcd_monitor_member_watchers{cluster="leak",member="m2",instance="a:8080",job="etcd-monitor"}', values: '12000x15 _x704 12000x15'}
    promql_expr_test:
      - eval_time: 1460m
        expr: group by (cluster) (count_over_time(ALERTS{alertname="EtcdWatcherExplosion",alertstate="firing"}[1460m]))
        exp_samples:
          - {value: 1, labels: '{cluster="leak"}'}
