# Certificates.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  # 14 days are 1209600 s, 2 days are 172800 s. Time starts at 0, so the
  # certificates below cross a limit after ten minutes.
  - name: a certificate that is about to expire
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x100'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="certificate_warning_seconds",instance="a:8080",job="etcd-monitor"}', values: '1209600x100'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="certificate_critical_seconds",instance="a:8080",job="etcd-monitor"}', values: '172800x100'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="https://m1:2379",file="",kind="server",subject="CN=m1",instance="a:8080",job="etcd-monitor"}', values: '1210200x20 stale _x8 1210200x80'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="https://m1:2379",file="",kind="server",subject="CN=m1",instance="b:8080",job="etcd-monitor"}', values: '1210200x20 stale _x8 1210200x80'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="",file="/etc/etcd/client.pem",kind="client",subject="CN=monitor",instance="a:8080",job="etcd-monitor"}', values: '173400x100'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="",file="/etc/etcd/ca.pem",kind="ca",subject="CN=ca",instance="a:8080",job="etcd-monitor"}', values: '1215000x100'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="https://m2:2379",file="",kind="server",subject="CN=m2",instance="a:8080",job="etcd-monitor"}', values: '1210200x60 99999999x40'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing"}', exp_samples: []}
      - eval_time: 21m
        expr: ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",cluster="prod",endpoint="",file="/etc/etcd/client.pem",subject="CN=monitor",severity="critical",origin="exporter",kind="certificate_expiring",type="certificate"}'}
      - {eval_time: 70m, expr: 'ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",endpoint!=""}', exp_samples: []}
      - eval_time: 71m
        expr: ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",endpoint!=""}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",cluster="prod",endpoint="https://m1:2379",file="",subject="CN=m1",severity="warning",origin="exporter",kind="certificate_expiring",type="certificate"}'}
      - {eval_time: 100m, expr: 'count_over_time(ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing",subject=~"CN=(m2|ca)"}[100m])', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdCertificateExpiring
        eval_time: 21m
        exp_alerts:
          - exp_labels: {cluster: prod, file: /etc/etcd/client.pem, subject: CN=monitor, severity: critical, origin: exporter, kind: certificate_expiring, type: certificate}
            exp_annotations:
              summary: A certificate for etcd cluster prod expires in 1d 23h.
              description: >-
                TLS connections fail once a certificate has expired. Renew CN=monitor (/etc/etcd/client.pem) for prod.
              resolved: A certificate for etcd cluster prod was about to expire, or had expired.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCertificateExpiring.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: a certificate that has expired
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="certificate_warning_seconds",instance="a:8080",job="etcd-monitor"}', values: '1209600x20'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="certificate_critical_seconds",instance="a:8080",job="etcd-monitor"}', values: '172800x20'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="https://m1:2379",file="",kind="server",subject="CN=m1",instance="a:8080",job="etcd-monitor"}', values: '60x20'}
    alert_rule_test:
      - alertname: EtcdCertificateExpiring
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: prod, endpoint: 'https://m1:2379', subject: CN=m1, severity: critical, origin: exporter, kind: certificate_expiring, type: certificate}
            exp_annotations:
              summary: A certificate for etcd cluster prod has expired.
              description: >-
                TLS connections fail once a certificate has expired. Renew CN=m1 (https://m1:2379) for prod.
              resolved: A certificate for etcd cluster prod was about to expire, or had expired.
              command: etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='prod'
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCertificateExpiring.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=prod

  - name: the page has the default limit if a filter drops the thresholds
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x30'}
      - {series: 'etcd_monitor_certificate_not_after_timestamp_seconds{cluster="prod",endpoint="https://m1:2379",kind="server",subject="CN=m1",instance="a:8080",job="etcd-monitor"}', values: '173400x30'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing"}', exp_samples: []}
      - {eval_time: 21m, expr: 'count by (severity) (ALERTS{alertname="EtcdCertificateExpiring",alertstate="firing"})', exp_samples: [{value: 1, labels: '{severity="critical"}'}]}
