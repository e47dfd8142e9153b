# Figures and consequences that the texts look up, for targets without a label cluster.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 1m

tests:
  - name: a full database
    interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{instance="1",job="c",alarm_type="NOSPACE",server_id="1"}', values: '1 1'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="1",job="c"}', values: '2415919104x1'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="1",job="other"}', values: '9415919104x1'}
      - {series: 'etcd_server_quota_backend_bytes{instance="1",job="c"}', values: '2147483648x1'}
    promql_expr_test:
      - eval_time: 1m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerAlarmActive",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="c"}'}
    alert_rule_test:
      - alertname: EtcdServerAlarmActive
        eval_time: 1m
        exp_alerts:
          - exp_labels: {cluster: c, alarm: NOSPACE, server_id: '1', origin: native, severity: critical, kind: alarm_active, type: system_alarm}
            exp_annotations:
              summary: The database of etcd cluster c became full.
              description: >-
                c rejects writes until the NOSPACE alarm on 1 is disarmed. Size: 2.25GiB, quota: 2GiB. Reclaim space if needed,
                then disarm the alarm.
              resolved: The database of etcd cluster c was full.
              command: etcd-monitor diagnose
              run_on: any etcd host in c, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAlarmActive.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=c

  - name: one of five voters is down, and one of three with a learner
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{instance="m1",job="five",server_id="1"}', values: '1 1 stale'}
      - {series: 'etcd_server_has_leader{instance="m1",job="five"}', values: '1 1 stale'}
      - {series: 'up{instance="m1",job="five"}', values: '1 1 0x6'}
      - {series: 'etcd_server_id{instance="m2",job="five",server_id="2"}', values: '1x8'}
      - {series: 'etcd_server_has_leader{instance="m2",job="five"}', values: '1x8'}
      - {series: 'etcd_server_id{instance="m3",job="five",server_id="3"}', values: '1x8'}
      - {series: 'etcd_server_has_leader{instance="m3",job="five"}', values: '1x8'}
      - {series: 'etcd_server_id{instance="m4",job="five",server_id="4"}', values: '1x8'}
      - {series: 'etcd_server_has_leader{instance="m4",job="five"}', values: '1x8'}
      - {series: 'etcd_server_id{instance="m5",job="five",server_id="5"}', values: '1x8'}
      - {series: 'etcd_server_has_leader{instance="m5",job="five"}', values: '1x8'}
      - {series: 'etcd_server_id{instance="m1",job="learner",server_id="1"}', values: '1 1 stale'}
      - {series: 'etcd_server_has_leader{instance="m1",job="learner"}', values: '1 1 stale'}
      - {series: 'up{instance="m1",job="learner"}', values: '1 1 0x6'}
      - {series: 'etcd_server_id{instance="m2",job="learner",server_id="2"}', values: '1x8'}
      - {series: 'etcd_server_has_leader{instance="m2",job="learner"}', values: '1x8'}
      - {series: 'etcd_server_id{instance="m3",job="learner",server_id="3"}', values: '1x8'}
      - {series: 'etcd_server_has_leader{instance="m3",job="learner"}', values: '1x8'}
      - {series: 'etcd_server_id{instance="m4",job="learner",server_id="4"}', values: '1x8'}
      - {series: 'etcd_server_has_leader{instance="m4",job="learner"}', values: '1x8'}
      - {series: 'etcd_server_is_learner{instance="m4",job="learner"}', values: '1x8'}
    promql_expr_test:
      - eval_time: 8m
        expr: group by (cluster) (ALERTS{alertname="EtcdServerMemberDown",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="five"}'}
          - {value: 1, labels: '{cluster="learner"}'}
    alert_rule_test:
      - alertname: EtcdServerMemberDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: five, instance: m1, severity: warning, origin: native, kind: member_down, type: cluster_health}
            exp_annotations:
              summary: Member m1 of etcd cluster five is down.
              description: >-
                Prometheus cannot scrape m1 in five. The cluster would keep its quorum after one more failure.
              resolved: Member m1 of etcd cluster five was down.
              command: etcd-monitor diagnose
              run_on: the host of m1 in five, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=five
          - exp_labels: {cluster: learner, instance: m1, severity: warning, origin: native, kind: member_down, type: cluster_health}
            exp_annotations:
              summary: Member m1 of etcd cluster learner is down.
              description: >-
                Prometheus cannot scrape m1 in learner. One more failure may cost the cluster its quorum.
              resolved: Member m1 of etcd cluster learner was down.
              command: etcd-monitor diagnose
              run_on: the host of m1 in learner, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=learner
