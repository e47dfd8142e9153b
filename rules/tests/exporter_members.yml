# Members that are down, unstarted, learners, behind, or of another version.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 15s

tests:
  - name: a member that is down fires after three minutes
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x13 1x80'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x3 1x13 0x80'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x11 1x80'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0x3 1x11 0x80'}
      - {series: 'etcd_monitor_member_unreachable{cluster="prod",member="m2",endpoint="http://m2:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '_x3 1x13 stale'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
    promql_expr_test:
      - {eval_time: 3m45s, expr: 'ALERTS{alertname="EtcdMemberDown",alertstate="firing"}', exp_samples: []}
      - eval_time: 4m
        expr: ALERTS{alertname="EtcdMemberDown",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMemberDown",alertstate="firing",cluster="prod",member="m2",severity="warning",origin="exporter",kind="member_down",type="cluster_health"}'}
      - {eval_time: 7m15s, expr: 'count(ALERTS{alertname="EtcdMemberDown",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 7m30s, expr: 'ALERTS{alertname="EtcdMemberDown",alertstate="firing"}', exp_samples: []}
      # m3 was down for 15 seconds less than three minutes.
      - {eval_time: 20m, expr: 'count_over_time(ALERTS{alertname="EtcdMemberDown",alertstate="firing",member!="m2"}[20m])', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdMemberDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m2, severity: warning, origin: exporter, kind: member_down, type: cluster_health}
            exp_annotations:
              summary: Member m2 of etcd cluster prod is down.
              description: >-
                m2 in prod is not responding to etcd-monitor. One more failure would cost the cluster its quorum.
              resolved: Member m2 of etcd cluster prod was down.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: a member without an endpoint is not down once its state is unknown, but is after a lost scrape
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '_x4 0x9 stale'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '_x4 1x9 stale'}
      - {series: 'etcd_monitor_member_configured{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '_x4 0x9 stale 0x25'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '_x4 1x9 stale 1x25'}
      - {series: 'etcd_monitor_member_configured{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0x13 stale 0x25'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'count by (member) (ALERTS{alertname="EtcdMemberDown",alertstate="firing"})', exp_samples: [{value: 1, labels: '{member="m3"}'}]}

  - name: a member is not down during a long defragmentation, but is if it does not respond afterwards
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1x3 0x90'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x3 1x90'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x3 1x39 0x50'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
    promql_expr_test:
      # The defragmentation ends at 11m and counts for two more minutes. The alert
      # fires three minutes later.
      - {eval_time: 15m30s, expr: 'ALERTS{alertname="EtcdMemberDown",alertstate="firing"}', exp_samples: []}
      - {eval_time: 16m, expr: 'count by (member) (ALERTS{alertname="EtcdMemberDown",alertstate="firing"})', exp_samples: [{value: 1, labels: '{member="m2"}'}]}

  # The exporter is restarted after 5m, with m1 as its only endpoint. It finds m2 through the member list, but not m3.
  - name: a member that is down is still down after a restart of the exporter
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0x19 stale _x59 1x20'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1x19 stale _ 1x57 0x20'}
    promql_expr_test:
      - {eval_time: 18m, expr: 'count_over_time(ALERTS{alertname="EtcdMemberDown",alertstate="firing",member="m3"}[10m])', exp_samples: [{value: 40, labels: '{alertname="EtcdMemberDown",alertstate="firing",cluster="prod",member="m3",severity="warning",origin="exporter",kind="member_down",type="cluster_health"}'}]}
      - {eval_time: 24m, expr: 'ALERTS{alertname="EtcdMemberDown"}', exp_samples: []}

  - name: no alert if no advertised address is reachable, or if all members advertise the same one
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_up{cluster="nat",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_down{cluster="nat",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_member_advertised_reachable{cluster="nat",member="m1",endpoint="http://10.0.0.1:2379",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_member_advertised_reachable{cluster="nat",member="m2",endpoint="http://10.0.0.2:2379",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_member_up{cluster="name",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_down{cluster="name",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_member_advertised_reachable{cluster="name",member="m1",endpoint="http://etcd:2379",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_advertised_reachable{cluster="name",member="m2",endpoint="http://etcd:2379",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'ALERTS{alertname="EtcdMemberDown"}', exp_samples: []}

  - name: the third member never joined
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_unreachable{cluster="two",member="",endpoint="https://etcd-3.example:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_voters{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '2x8 _x3 2x88'}
      - {series: 'etcd_monitor_member_unreachable{cluster="three",member="",endpoint="https://etcd-4.example:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_cluster_voters{cluster="three",instance="a:8080",job="etcd-monitor"}', values: '3x100'}
    promql_expr_test:
      - eval_time: 4m
        expr: ALERTS{alertname="EtcdMemberDown"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMemberDown",alertstate="firing",cluster="two",endpoint="https://etcd-3.example:2379",severity="warning",origin="exporter",kind="endpoint_down",type="cluster_health"}'}

  - name: an endpoint that has not responded since the exporter started
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_unreachable{cluster="prod",member="",endpoint="https://etcd-3.example:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '_x3 1x13 stale'}
      - {series: 'etcd_monitor_member_unreachable{cluster="prod",member="",endpoint="https://etcd-2.example:2379",reason="timeout",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_configured{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      - {series: 'etcd_monitor_member_configured{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      # An outdated address in the configuration.
      - {series: 'etcd_monitor_member_unreachable{cluster="left",member="",endpoint="https://etcd-3.example:2379",reason="dns",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_configured{cluster="left",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_up{cluster="left",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_member_down{cluster="left",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x100'}
      # It responds, but denies permission, so it is unknown which member it is.
      - {series: 'etcd_monitor_member_unreachable{cluster="prod",member="",endpoint="https://etcd-1.example:2379",reason="denied",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      # The other exporter has been running for longer.
      - {series: 'etcd_monitor_member_unreachable{cluster="prod",member="m2",endpoint="https://etcd-2.example:2379",reason="timeout",instance="b:8080",job="etcd-monitor"}', values: '1x100'}
    promql_expr_test:
      - {eval_time: 3m30s, expr: 'ALERTS{alertname="EtcdMemberDown",alertstate="firing"}', exp_samples: []}
      - eval_time: 4m
        expr: ALERTS{alertname="EtcdMemberDown",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMemberDown",alertstate="firing",cluster="prod",endpoint="https://etcd-3.example:2379",severity="warning",origin="exporter",kind="endpoint_down",type="cluster_health"}'}
      - {eval_time: 8m, expr: 'ALERTS{alertname="EtcdMemberDown"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdMemberDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: {cluster: prod, endpoint: 'https://etcd-3.example:2379', severity: warning, origin: exporter, kind: endpoint_down, type: cluster_health}
            exp_annotations:
              summary: The endpoint https://etcd-3.example:2379 of etcd cluster prod is not responding.
              description: >-
                https://etcd-3.example:2379 has not responded since etcd-monitor was started (refused). A member of prod is down
                or never joined, or the address is out of date. Check the quorum before you stop a member.
              resolved: The endpoint https://etcd-3.example:2379 of etcd cluster prod was not responding.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  # The exporter has restarted during an outage. The member m2 stays unknown throughout.
  - name: the warning about an endpoint ends when it responds, but not when a scrape is lost
    interval: 15s
    input_series:
      # It responds after two and a half minutes, before the alert is due.
      - {series: 'etcd_monitor_cluster_up{cluster="early",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_member_configured{cluster="early",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_member_unreachable{cluster="early",member="",endpoint="https://etcd-3.example:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '1x9 stale'}
      # It responds after five minutes.
      - {series: 'etcd_monitor_cluster_up{cluster="late",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_member_configured{cluster="late",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_member_unreachable{cluster="late",member="",endpoint="https://etcd-3.example:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '1x19 stale'}
      # It never responds, and the exporter is away from the fifth minute to the eighth.
      - {series: 'etcd_monitor_cluster_up{cluster="gap",instance="a:8080",job="etcd-monitor"}', values: '1x19 stale _x11 1x28'}
      - {series: 'etcd_monitor_member_configured{cluster="gap",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x19 stale _x11 0x28'}
      - {series: 'etcd_monitor_member_unreachable{cluster="gap",member="",endpoint="https://etcd-3.example:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '1x19 stale _x11 1x28'}
      # The exporter does not return.
      - {series: 'etcd_monitor_cluster_up{cluster="gone",instance="a:8080",job="etcd-monitor"}', values: '1x19 stale'}
      - {series: 'etcd_monitor_member_configured{cluster="gone",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x19 stale'}
      - {series: 'etcd_monitor_member_unreachable{cluster="gone",member="",endpoint="https://etcd-3.example:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '1x19 stale'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'count_over_time(ALERTS{cluster="early",alertname="EtcdMemberDown",alertstate="firing"}[4m])', exp_samples: []}
      - eval_time: 4m45s
        expr: count by (cluster) (ALERTS{alertname="EtcdMemberDown",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{cluster="late"}'}, {value: 1, labels: '{cluster="gap"}'}, {value: 1, labels: '{cluster="gone"}'}]
      - eval_time: 5m15s
        expr: count by (cluster) (ALERTS{alertname="EtcdMemberDown",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{cluster="gap"}'}, {value: 1, labels: '{cluster="gone"}'}]
      - eval_time: 9m
        expr: count by (cluster) (ALERTS{alertname="EtcdMemberDown",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{cluster="gap"}'}]

  - name: a member that another exporter reaches is up
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_member_down{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '0x60'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count_over_time(ALERTS{alertname="EtcdMemberDown",alertstate="firing"}[10m])', exp_samples: []}

  - name: members with the same name in two clusters
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_up{cluster="east",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_member_down{cluster="east",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_member_up{cluster="west",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
      - {series: 'etcd_monitor_member_down{cluster="west",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x60'}
      - {series: 'etcd_monitor_member_defrag_inflight{cluster="west",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'count by (cluster) (ALERTS{alertname="EtcdMemberDown",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="east"}'}]}

  - name: an added member that is not started within ten minutes
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_cluster_unstarted{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x1 1x9 stale _x2 1x30'}
      - {series: 'etcd_monitor_cluster_unstarted{cluster="soon",instance="a:8080",job="etcd-monitor"}', values: '0x1 1x18 0x30'}
      - {series: 'etcd_monitor_cluster_unstarted{cluster="soon",instance="b:8080",job="etcd-monitor"}', values: '0x1 1x18 0x30'}
    promql_expr_test:
      - {eval_time: 10m45s, expr: 'ALERTS{alertname="EtcdMemberUnstarted",alertstate="firing"}', exp_samples: []}
      # The exporter was down for one and a half minutes in between.
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdMemberUnstarted",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMemberUnstarted",alertstate="firing",cluster="prod",severity="warning",origin="exporter",kind="member_unstarted",type="cluster_health"}'}
      - {eval_time: 20m, expr: 'count_over_time(ALERTS{alertname="EtcdMemberUnstarted",alertstate="firing",cluster="soon"}[20m])', exp_samples: []}

  - name: a membership change fires an informational alert for 15 minutes
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_cluster_membership_changes_total{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x7 1x100'}
      - {series: 'etcd_monitor_cluster_membership_changes_total{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '4x7 5x100'}
      - {series: 'etcd_monitor_cluster_membership_changes_total{cluster="quiet",instance="a:8080",job="etcd-monitor"}', values: '3x40 0x60'}
    promql_expr_test:
      - {eval_time: 1m45s, expr: 'ALERTS{alertname="EtcdMembershipChanged"}', exp_samples: []}
      - eval_time: 2m
        expr: ALERTS{alertname="EtcdMembershipChanged",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMembershipChanged",alertstate="firing",cluster="prod",severity="info",origin="exporter",kind="membership_changed",type="cluster_health"}'}
      - {eval_time: 16m30s, expr: 'count(ALERTS{alertname="EtcdMembershipChanged",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 17m15s, expr: 'ALERTS{alertname="EtcdMembershipChanged"}', exp_samples: []}
      - {eval_time: 20m, expr: 'count_over_time(ALERTS{alertname="EtcdMembershipChanged",cluster="quiet"}[20m])', exp_samples: []}

  - name: a member that falls behind for five minutes
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000x80'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '100000x3 98999x31 100000x50'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '99000x80'}
    promql_expr_test:
      - {eval_time: 5m45s, expr: 'ALERTS{alertname="EtcdRevisionLag",alertstate="firing"}', exp_samples: []}
      - eval_time: 6m
        expr: ALERTS{alertname="EtcdRevisionLag",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdRevisionLag",alertstate="firing",cluster="prod",member="m2",severity="warning",origin="exporter",kind="revision_lag",type="cluster_health"}'}
      - {eval_time: 11m45s, expr: 'count(ALERTS{alertname="EtcdRevisionLag",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 12m, expr: 'ALERTS{alertname="EtcdRevisionLag",alertstate="firing"}', exp_samples: []}

  # 1000 writes a second: a member that is 20 s behind is 20 000 revisions behind.
  - name: on a busy cluster, the lag must amount to half a minute of writes
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_revision{cluster="busy",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000+15000x80'}
      - {series: 'etcd_monitor_member_revision{cluster="busy",member="m2",instance="a:8080",job="etcd-monitor"}', values: '80000+15000x80'}
      - {series: 'etcd_monitor_member_revision{cluster="busier",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000+15000x80'}
      - {series: 'etcd_monitor_member_revision{cluster="busier",member="m2",instance="a:8080",job="etcd-monitor"}', values: '60000+15000x80'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'count by (cluster, member) (count_over_time(ALERTS{alertname="EtcdRevisionLag",alertstate="firing"}[20m]))', exp_samples: [{value: 1, labels: '{cluster="busier",member="m2"}'}]}

  # Two exporters, scraped 15 s apart, at 1000 writes per second. Neither reports a
  # lag, but comparing one with the other would show one.
  - name: the time between the scrapes of two exporters is not a lag
    interval: 15s
    input_series:
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000+15000x80'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '100000+15000x80'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m1",instance="b:8080",job="etcd-monitor"}', values: '20000+15000x80'}
      - {series: 'etcd_monitor_member_revision{cluster="prod",member="m2",instance="b:8080",job="etcd-monitor"}', values: '20000+15000x80'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'count_over_time(ALERTS{alertname="EtcdRevisionLag",alertstate="firing"}[20m])', exp_samples: []}

  - name: three rolling restarts are no crash loop
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="rolling",instance="a:8080",job="etcd-monitor"}', values: '1x80'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="rolling",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1+1x4 1+1x9 1+1x9 1+1x55'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="rolling",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1+1x6 1+1x9 1+1x9 1+1x53'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="rolling",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1+1x8 1+1x9 1+1x9 1+1x51'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="reordered",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1+1x19 1+1x19 1+1x29 1+1x10'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="reordered",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1+1x4 1+1x36 1+1x31 1+1x6'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="reordered",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1+1x6 1+1x36 1+1x27 1+1x8'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="fourth",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1+1x4 1+1x9 1+1x9 1+1x9 1+1x45'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="fourth",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1+1x6 1+1x9 1+1x9 1+1x53'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="fourth",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1+1x8 1+1x9 1+1x9 1+1x51'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="ahead",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1+1x4 1+1x9 1+1x9 1+1x55'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="ahead",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1+1x6 1+1x9 1+1x63'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="ahead",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1+1x8 1+1x71'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="outage",instance="a:8080",job="etcd-monitor"}', values: '1x15 0 1x63'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="outage",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1+1x4 1+1x9 1+1x9 1+1x55'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="outage",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1+1x6 1+1x9 1+1x9 1+1x53'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="outage",member="m3",instance="a:8080",job="etcd-monitor"}', values: '1+1x8 1+1x9 1+1x9 1+1x51'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="pair",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1+1x4 1+1x9 1+1x9 1+1x55'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="pair",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1+1x6 1+1x9 1+1x9 1+1x53'}
    promql_expr_test:
      - eval_time: 25m
        expr: count by (cluster) (ALERTS{alertname="EtcdMemberRestarting"})
        exp_samples:
          - {value: 1, labels: '{cluster="ahead"}'}
          - {value: 1, labels: '{cluster="outage"}'}
          - {value: 1, labels: '{cluster="pair"}'}
      - eval_time: 80m
        expr: count by (cluster) (count_over_time(ALERTS{alertname="EtcdMemberRestarting"}[80m]))
        exp_samples:
          - {value: 1, labels: '{cluster="ahead"}'}
          - {value: 3, labels: '{cluster="outage"}'}
          - {value: 2, labels: '{cluster="pair"}'}
          - {value: 1, labels: '{cluster="fourth"}'}

  - name: a member that restarts every ten minutes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1+1x9 1+1x9 1+1x9 1+1x9'}
    promql_expr_test:
      - {eval_time: 29m, expr: 'ALERTS{alertname="EtcdMemberRestarting"}', exp_samples: []}
      - eval_time: 30m
        expr: ALERTS{alertname="EtcdMemberRestarting",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMemberRestarting",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="member_restarting",type="cluster_health"}'}

  # It runs for 40 seconds at a time. A rolling restart, with one restart of each member, is
  # normal.
  - name: a member that keeps restarting
    interval: 20s
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x400'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100+1x30 stale 1 3 stale 1 3 stale 1 3 stale 1+1x300'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '100+1x50 stale 1+1x50 stale 1+1x300'}
    promql_expr_test:
      - {eval_time: 12m, expr: 'ALERTS{alertname="EtcdMemberRestarting"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdMemberRestarting",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMemberRestarting",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="member_restarting",type="cluster_health"}'}
      - {eval_time: 80m, expr: 'ALERTS{alertname="EtcdMemberRestarting"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdMemberRestarting
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m1, severity: warning, origin: exporter, kind: member_restarting, type: cluster_health}
            exp_annotations:
              summary: Member m1 of etcd cluster prod keeps restarting.
              description: >-
                m1 in prod restarted at least 4 times within an hour.
              resolved: Member m1 of etcd cluster prod restarted repeatedly.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberRestarting.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod
