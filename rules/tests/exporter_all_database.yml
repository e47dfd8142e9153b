# Alarms, inconsistent data, sizes and quotas. 2147483648 is the default quota.
# 1e300 stands for no quota, because promtool cannot repeat +Inf.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 30s

tests:
  - name: an alarm is not resolved because the cluster no longer responds
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x6 0x89 1x20'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x6 stale _x88 1x20'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m1",alarm="NOSPACE",instance="a:8080",job="etcd-monitor"}', values: '1x6 stale _x88 0x20'}
      # Another exporter saw that this one was disarmed.
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m2",alarm="NOSPACE",instance="a:8080",job="etcd-monitor"}', values: '1 stale'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m2",alarm="NOSPACE",instance="b:8080",job="etcd-monitor"}', values: '1 0x4 stale'}
    promql_expr_test:
      - {eval_time: 95m, expr: 'count by (member) (ALERTS{alertname="EtcdAlarmActive",alertstate="firing"})', exp_samples: [{value: 1, labels: '{member="m1"}'}]}
      - {eval_time: 103m, expr: 'ALERTS{alertname="EtcdAlarmActive"}', exp_samples: []}

  # The series of an alarm without a current member disappears when the alarm is disarmed.
  - name: a disarmed alarm does not return with an outage
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x19 0x5'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m1",alarm="CORRUPT",instance="a:8080",job="etcd-monitor"}', values: '0x19 stale'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="removed",alarm="CORRUPT",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",alarm="CORRUPT",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale'}
    promql_expr_test:
      - {eval_time: 3m, expr: 'count(ALERTS{alertname="EtcdAlarmActive"})', exp_samples: [{value: 2}]}
      - {eval_time: 24m, expr: 'ALERTS{alertname="EtcdAlarmActive"}', exp_samples: []}

  # Only the scrape at 40 s shows the alarms, and no rule is evaluated before the next one.
  - name: an alarm that is raised just before an outage pages
    interval: 10s
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x4 0x5'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m1",alarm="CORRUPT",instance="a:8080",job="etcd-monitor"}', values: '0x3 1 stale'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",alarm="CORRUPT",instance="a:8080",job="etcd-monitor"}', values: '_x4 1 stale'}
    promql_expr_test:
      - {eval_time: 1m, expr: 'count(ALERTS{alertname="EtcdAlarmActive"})', exp_samples: [{value: 2}]}

  - name: an alarm pages immediately
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m1",alarm="NOSPACE",instance="a:8080",job="etcd-monitor"}', values: '0x3 1x9 0x30'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m1",alarm="NOSPACE",instance="b:8080",job="etcd-monitor"}', values: '0x3 1x9 0x30'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m1",alarm="CORRUPT",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m2",alarm="A_NEW_ONE",instance="a:8080",job="etcd-monitor"}', values: '0x20 1x20'}
    promql_expr_test:
      - {eval_time: 1m30s, expr: 'ALERTS{alertname="EtcdAlarmActive"}', exp_samples: []}
      - eval_time: 2m
        expr: ALERTS{alertname="EtcdAlarmActive",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAlarmActive",alertstate="firing",cluster="prod",member="m1",alarm="NOSPACE",severity="critical",origin="exporter",kind="alarm_active",type="system_alarm"}'}
      - {eval_time: 11m30s, expr: 'count(ALERTS{alertname="EtcdAlarmActive",alertstate="firing",alarm="NOSPACE"})', exp_samples: [{value: 1}]}
      - {eval_time: 12m, expr: 'ALERTS{alertname="EtcdAlarmActive",alarm="NOSPACE"}', exp_samples: []}
      - {eval_time: 12m, expr: 'count by (alarm, member) (ALERTS{alertname="EtcdAlarmActive",alertstate="firing"})', exp_samples: [{value: 1, labels: '{alarm="A_NEW_ONE",member="m2"}'}]}

  - name: an alarm that names no member pages too
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",member="m1",alarm="CORRUPT",instance="a:8080",job="etcd-monitor"}', values: '0x4'}
      - {series: 'etcd_monitor_member_alarm_active{cluster="prod",alarm="CORRUPT",instance="a:8080",job="etcd-monitor"}', values: '1x4'}
    alert_rule_test:
      - eval_time: 1m
        alertname: EtcdAlarmActive
        exp_alerts:
          - exp_labels: {cluster: prod, alarm: CORRUPT, severity: critical, origin: exporter, kind: alarm_active, type: system_alarm}
            exp_annotations:
              summary: The CORRUPT alarm is active in etcd cluster prod.
              description: >-
                prod rejects writes until the CORRUPT alarm is disarmed. Do not disarm it until the cause is fixed.
              resolved: The CORRUPT alarm was active in etcd cluster prod.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAlarmActive.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: inconsistent data page immediately, and for half an hour after they were last found
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_cluster_hash_mismatch{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0x3 1x3 0x80'}
      - {series: 'etcd_monitor_cluster_hash_mismatch{cluster="same",instance="a:8080",job="etcd-monitor"}', values: '0x80'}
    promql_expr_test:
      - {eval_time: 1m30s, expr: 'ALERTS{alertname="EtcdDataInconsistent"}', exp_samples: []}
      - eval_time: 2m
        expr: ALERTS{alertname="EtcdDataInconsistent",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataInconsistent",alertstate="firing",cluster="prod",severity="critical",origin="exporter",kind="data_inconsistent",type="data_consistency"}'}
      - {eval_time: 33m30s, expr: 'count(ALERTS{alertname="EtcdDataInconsistent",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 34m, expr: 'ALERTS{alertname="EtcdDataInconsistent"}', exp_samples: []}

  # 1717986918.4 is 80 % of the quota, 2040109465.6 95 %.
  - name: more than 80 % of the quota warns after ten minutes, more than 95 % pages after five
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_db_size_bytes",instance="a:8080",job="etcd-monitor"}', values: '8589934592x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.1x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '0.8x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x80'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '2147483648x80'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1717986918x1 1717986919x9 stale _x2 1717986919x20 2040109466x40'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m2",source="status",instance="a:8080",job="etcd-monitor"}', values: '2147483648x80'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1717986918x80'}
    promql_expr_test:
      - {eval_time: 10m30s, expr: 'ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="database_near_quota",type="disk_usage"}'}
      - {eval_time: 22m30s, expr: 'ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 23m
        expr: ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",cluster="prod",member="m1",severity="critical",origin="exporter",kind="database_near_quota",type="disk_usage"}'}
      - {eval_time: 40m, expr: 'count_over_time(ALERTS{alertname="EtcdDatabaseNearQuota",member="m2"}[40m])', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdDatabaseNearQuota
        eval_time: 11m
        exp_alerts:
          - exp_labels: {cluster: prod, member: m1, severity: warning, origin: exporter, kind: database_near_quota, type: disk_usage}
            exp_annotations:
              summary: The database on m1 in etcd cluster prod is close to its quota.
              description: >-
                m1 is at 80% of its quota. At 100%, prod will reject writes.
              resolved: The database on member m1 of etcd cluster prod was close to its quota.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseNearQuota.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: without a quota, only the limit in bytes applies
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_db_size_bytes",instance="a:8080",job="etcd-monitor"}', values: '8589934592x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.1x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '0.8x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x80'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",source="metrics",instance="a:8080",job="etcd-monitor"}', values: '1e300x80'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '8589934592x1 8589934593x80'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="quota unknown",instance="a:8080",job="etcd-monitor"}', values: '8589934592x80'}
    promql_expr_test:
      - {eval_time: 10m30s, expr: 'ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="database_too_large",type="disk_usage"}'}

  - name: the limit for free space can be the stricter one
    interval: 30s
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="max_db_size_bytes",instance="a:8080",job="etcd-monitor"}', values: '8589934592x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '0.8x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x80'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.4x80'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '1000x80'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '601x80'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m2",source="status",instance="a:8080",job="etcd-monitor"}', values: '1000x80'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '599x80'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count by (member) (ALERTS{alertname="EtcdDatabaseNearQuota",alertstate="firing"})', exp_samples: [{value: 1, labels: '{member="m1"}'}]}
