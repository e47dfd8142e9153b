# What a census has found, in a Pushgateway. Time starts at 0, and the census is two days old at 20m.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: one resource takes more than 40 % of the quota
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.1x30'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '0.8x30'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x30'}
      # The smallest quota counts.
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '8000000000x30'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="prod",member="m2",source="status",instance="a:8080",job="etcd-monitor"}', values: '16000000000x30'}
      - {series: 'etcd_monitor_census_timestamp_seconds{cluster="prod",instance="",job="etcd-monitor-census"}', values: '-171600x30'}
      - {series: 'etcd_monitor_census_resource_bytes{cluster="prod",resource="admissionreports.kyverno.io",instance="",job="etcd-monitor-census"}', values: '4000000000x30'}
      - {series: 'etcd_monitor_census_resource_bytes{cluster="prod",resource="pods",instance="",job="etcd-monitor-census"}', values: '3200000000x30'}
      - {series: 'etcd_monitor_census_resource_bytes{cluster="prod",resource="other",instance="",job="etcd-monitor-census"}', values: '8000000000x30'}
      # The quota is unknown, or there is none.
      - {series: 'etcd_monitor_cluster_up{cluster="unknown",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_census_timestamp_seconds{cluster="unknown",instance="",job="etcd-monitor-census"}', values: '-171600x30'}
      - {series: 'etcd_monitor_census_resource_bytes{cluster="unknown",resource="pods",instance="",job="etcd-monitor-census"}', values: '8000000000x30'}
      - {series: 'etcd_monitor_cluster_up{cluster="none",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_threshold{cluster="none",name="min_free_quota_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.1x30'}
      - {series: 'etcd_monitor_threshold{cluster="none",name="db_quota_ratio_warning",instance="a:8080",job="etcd-monitor"}', values: '0.8x30'}
      - {series: 'etcd_monitor_threshold{cluster="none",name="db_quota_ratio_critical",instance="a:8080",job="etcd-monitor"}', values: '0.95x30'}
      - {series: 'etcd_monitor_member_db_quota_bytes{cluster="none",member="m1",source="status",instance="a:8080",job="etcd-monitor"}', values: '1e300x30'}
      - {series: 'etcd_monitor_census_timestamp_seconds{cluster="none",instance="",job="etcd-monitor-census"}', values: '-171600x30'}
      - {series: 'etcd_monitor_census_resource_bytes{cluster="none",resource="pods",instance="",job="etcd-monitor-census"}', values: '8000000000x30'}
    promql_expr_test:
      - eval_time: 1m
        expr: ALERTS{alertname="EtcdDatabaseResourceLarge"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDatabaseResourceLarge",alertstate="firing",cluster="prod",resource="admissionreports.kyverno.io",severity="warning",origin="exporter",kind="database_resource_large",type="disk_usage"}'}
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="EtcdDatabaseResourceLarge"})', exp_samples: [{value: 1}]}
      # Nothing has counted the database for two days.
      - {eval_time: 20m, expr: 'ALERTS{alertname="EtcdDatabaseResourceLarge"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdDatabaseResourceLarge
        eval_time: 1m
        exp_alerts:
          - exp_labels: {cluster: prod, resource: admissionreports.kyverno.io, severity: warning, origin: exporter, kind: database_resource_large, type: disk_usage}
            exp_annotations:
              summary: Much of the database of etcd cluster prod is taken up by admissionreports.kyverno.io.
              description: >-
                In the last backup of prod, admissionreports.kyverno.io and its old revisions took up 50% of the
                database quota.
              resolved: Much of the database of etcd cluster prod was taken up by admissionreports.kyverno.io.
              command: etcd-monitor ctl census --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDatabaseResourceLarge.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod
