# Prometheus scrapes only etcd-monitor: the state of every cluster,
# latency probes, and a digest of each member's own metrics.
global:
  scrape_interval: 15s
  # 8s or more: docs/prometheus.md says why.
  scrape_timeout: 10s
  evaluation_interval: 10s

rule_files: [/etc/prometheus/rules/*.rules.yml]

alerting:
  alertmanagers:
    - static_configs:
        - targets: [alertmanager:9093]

scrape_configs:
  - job_name: etcd-monitor
    # Keep the labels cluster and member of the series.
    honor_labels: true
    # Restores them if your platform does not allow honor_labels.
    metric_relabel_configs:
      - {action: labelmap, regex: exported_(cluster|member|endpoint|service)}
      - {action: labeldrop, regex: exported_(cluster|member|endpoint|service)}
    static_configs:
      - targets: [etcd-monitor:8080]
