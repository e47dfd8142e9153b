# Figures and consequences that the texts look up.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a full database
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_alarm_active{cluster="c",member="m1",alarm="NOSPACE",instance="a:8080",job="etcd-monitor"}', values: '1 1'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="c",member="m1",instance="a:8080",job="etcd-monitor"}', values: '2415919104x1'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="c",member="m2",instance="a:8080",job="etcd-monitor"}', values: '9415919104x1'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="c",member="m1",instance="a:8080",job="etcd-monitor"}', values: '2147483648x1'}
    promql_expr_test:
      - eval_time: 1m
        expr: group by (cluster) (ALERTS{alertname="EtcdAlarmActive",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="c"}'}
    alert_rule_test:
      - alertname: EtcdAlarmActive
        eval_time: 1m
        exp_alerts:
          - exp_labels: {cluster: c, alarm: NOSPACE, member: m1, origin: exporter, severity: critical, kind: alarm_active, type: system_alarm}
            exp_annotations:
              summary: The database of etcd cluster c became full.
              description: >-
                c rejects writes until the NOSPACE alarm on m1 is disarmed. Size: 2.25GiB, quota: 2GiB. Reclaim space if needed,
                then disarm the alarm.
              resolved: The database of etcd cluster c was full.
              command: etcd-monitor ctl repair nospace --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='c'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAlarmActive.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=c

  - name: a member is down
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_up{cluster="five",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x5'}
      - {series: 'etcd_monitor_member_down{cluster="five",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x5'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="five",instance="a:8080",job="etcd-monitor"}', values: '1x5'}
      - {series: 'etcd_monitor_member_up{cluster="three",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x5'}
      - {series: 'etcd_monitor_member_down{cluster="three",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x5'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="three",instance="a:8080",job="etcd-monitor"}', values: '0x5'}
      - {series: 'etcd_monitor_member_up{cluster="two",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x5'}
      - {series: 'etcd_monitor_member_down{cluster="two",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x5'}
      - {series: 'etcd_monitor_cluster_failure_tolerance{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '-1x5'}
    promql_expr_test:
      - eval_time: 5m
        expr: group by (cluster) (ALERTS{alertname="EtcdMemberDown",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="five"}'}
          - {value: 1, labels: '{cluster="three"}'}
          - {value: 1, labels: '{cluster="two"}'}
    alert_rule_test:
      - alertname: EtcdMemberDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: five, member: m1, severity: warning, origin: exporter, kind: member_down, type: cluster_health}
            exp_annotations:
              summary: Member m1 of etcd cluster five is down.
              description: >-
                m1 in five is not responding to etcd-monitor. The cluster would keep its quorum after one more failure.
              resolved: Member m1 of etcd cluster five was down.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='five'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=five
          - exp_labels: {cluster: three, member: m1, severity: warning, origin: exporter, kind: member_down, type: cluster_health}
            exp_annotations:
              summary: Member m1 of etcd cluster three is down.
              description: >-
                m1 in three is not responding to etcd-monitor. One more failure would cost the cluster its quorum.
              resolved: Member m1 of etcd cluster three was down.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='three'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=three
          - exp_labels: {cluster: two, member: m1, severity: warning, origin: exporter, kind: member_down, type: cluster_health}
            exp_annotations:
              summary: Member m1 of etcd cluster two is down.
              description: >-
                m1 in two is not responding to etcd-monitor. The cluster has lost its quorum. Do not remove members.
              resolved: Member m1 of etcd cluster two was down.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='two'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMemberDown.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=two

  - name: a metrics URL that has never responded belongs to no known member
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_digest_error{cluster="prod",endpoint="http://m1:2381",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '1x5'}
    alert_rule_test:
      - alertname: EtcdMonitorScrapeErrors
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: prod, reason: refused, severity: warning, origin: exporter, kind: digest_failed, type: monitoring}
            exp_annotations:
              summary: etcd-monitor cannot read metrics from a member in etcd cluster prod (refused).
              description: "The member's own metrics cannot be read: refused. Alerts on its disk, requests, watchers, memory and file descriptors cannot fire."
              resolved: etcd-monitor was unable to read the metrics of a member of etcd cluster prod.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorScrapeErrors.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod
