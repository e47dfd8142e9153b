# The alerts about the exporter, each by itself.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  # 14 days are 1209600 s, 2 days are 172800 s. Time starts at 0, so the
  # certificates below cross a limit after ten minutes.
  - name: a configuration with a mistake
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_config_last_reload_successful{instance="a:8080",job="etcd-monitor"}', values: '1x9 0x3 1x5 0x9 1x20'}
      - {series: 'etcd_monitor_config_last_reload_successful{instance="b:8080",job="etcd-monitor"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 22m, expr: 'ALERTS{alertname="EtcdMonitorConfigRejected",alertstate="firing"}', exp_samples: []}
      - eval_time: 26m
        expr: ALERTS{alertname="EtcdMonitorConfigRejected",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorConfigRejected",alertstate="firing",instance="a:8080",job="etcd-monitor",severity="warning",origin="exporter",kind="config_rejected",type="monitoring"}'}
      - {eval_time: 31m, expr: 'ALERTS{alertname="EtcdMonitorConfigRejected"}', exp_samples: []}

  - name: a label of the target has replaced the clusters' names
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="site",exported_cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="site",exported_cluster="dev",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdMonitorLabelsReplaced",alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdMonitorLabelsReplaced",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorLabelsReplaced",alertstate="firing",cluster="site",instance="a:8080",job="etcd-monitor",severity="warning",origin="exporter",kind="labels_replaced",type="monitoring"}'}

  - name: alerts on members behind an exporter are muted while it is down, and for five more minutes
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x9 0x3 1x40'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor",version="1.0.0"}', values: '1x9 stale _x3 1x40'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x9 stale _x3 1x40'}
      # Neither a cluster of another exporter nor one that was removed before is affected.
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor",version="1.0.0"}', values: '1x50'}
      - {series: 'etcd_monitor_cluster_up{cluster="other",instance="b:8080",job="etcd-monitor"}', values: '1x50'}
      - {series: 'etcd_monitor_cluster_up{cluster="removed",instance="a:8080",job="etcd-monitor"}', values: '1x3 stale'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdMonitorDown"}', exp_samples: []}
      - {eval_time: 10m, expr: 'count by (cluster, severity) (ALERTS{alertname="EtcdMonitorDown",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="prod",severity="none"}'}]}
      - {eval_time: 18m, expr: 'count by (cluster, severity) (ALERTS{alertname="EtcdMonitorDown",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="prod",severity="none"}'}]}
      - {eval_time: 19m, expr: 'ALERTS{alertname="EtcdMonitorDown"}', exp_samples: []}

  - name: one of two exporters that is down, after an upgrade of both
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x9 0x40'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor",version="1.0.0"}', values: '1x3 stale'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor",version="1.0.1"}', values: '_x4 1x4 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '1x50'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor",version="1.0.1"}', values: '1x50'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count by (instance) (ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"})', exp_samples: [{value: 1, labels: '{instance="a:8080"}'}]}

  - name: one of three exporters of a cluster is down, then all are
    interval: 1m
    input_series:
      - {series: 'up{instance="node-1",job="etcd-monitor"}', values: '1x9 0x90'}
      - {series: 'etcd_monitor_build_info{instance="node-1",job="etcd-monitor",version="1.0.0"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="node-1",job="etcd-monitor"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="node-1",job="etcd-monitor"}', values: '1x9 stale'}
      - {series: 'up{instance="node-2",job="etcd-monitor"}', values: '1x59 0x40'}
      - {series: 'etcd_monitor_build_info{instance="node-2",job="etcd-monitor",version="1.0.0"}', values: '1x59 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="node-2",job="etcd-monitor"}', values: '0x59 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="node-2",job="etcd-monitor"}', values: '1x59 stale'}
      - {series: 'up{instance="node-3",job="etcd-monitor"}', values: '1x59 0x40'}
      - {series: 'etcd_monitor_build_info{instance="node-3",job="etcd-monitor",version="1.0.0"}', values: '1x59 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="node-3",job="etcd-monitor"}', values: '1x59 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="node-3",job="etcd-monitor"}', values: '1x59 stale'}
    promql_expr_test:
      - {eval_time: 24m, expr: 'ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity!="none"}', exp_samples: []}
      - eval_time: 25m
        expr: ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity!="none"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorDown",alertstate="firing",instance="node-1",job="etcd-monitor",severity="warning",origin="exporter",kind="monitor_down",type="monitoring"}'}
      - {eval_time: 64m, expr: 'ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 65m
        expr: count by (instance, severity) (ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity!="none"})
        exp_samples:
          - {value: 1, labels: '{instance="node-1",severity="critical"}'}
          - {value: 1, labels: '{instance="node-2",severity="critical"}'}
          - {value: 1, labels: '{instance="node-3",severity="critical"}'}
    alert_rule_test:
      - alertname: EtcdMonitorDown
        eval_time: 25m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: node-1, job: etcd-monitor, severity: none, origin: exporter, kind: monitor_down, type: monitoring}
            exp_annotations:
              summary: An etcd-monitor instance for etcd cluster prod is not responding.
              description: >-
                Prometheus cannot scrape an etcd-monitor instance that monitors prod. Alerts about members that are scraped
                through it are muted.
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
              dashboard_url: /d/etcd-monitor-cluster
          - exp_labels: {instance: node-1, job: etcd-monitor, severity: warning, origin: exporter, kind: monitor_down, type: monitoring}
            exp_annotations:
              summary: etcd-monitor node-1 is down, but other instances are still monitoring its clusters.
              description: >-
                Prometheus cannot scrape etcd-monitor at node-1. Each of its clusters is still monitored by another
                instance.
              resolved: etcd-monitor node-1 was down.
              command: journalctl -u etcd-monitor | tail -20
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
              dashboard_url: /d/etcd-monitor-cluster

  - name: an exporter that is down pages if one of its clusters has no other exporter
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x9 0x40'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor",version="1.0.0"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="staging",instance="a:8080",job="etcd-monitor"}', values: '1x9 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '1x50'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor",version="1.0.0"}', values: '1x50'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="b:8080",job="etcd-monitor"}', values: '1x50'}
      - {series: 'etcd_monitor_cluster_identity{cluster="prod",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x50'}
    promql_expr_test:
      - eval_time: 40m
        expr: count by (instance, severity) (ALERTS{alertname="EtcdMonitorDown",severity!="none"})
        exp_samples: [{value: 1, labels: '{instance="a:8080",severity="critical"}'}]

  - name: an exporter goes down some hours after a cluster was renamed on both
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x199 0x60'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor",version="1.0.0"}', values: '1x199 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="old",instance="a:8080",job="etcd-monitor"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="old",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="new",instance="a:8080",job="etcd-monitor"}', values: '_x10 1x189 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="new",subject="name",instance="a:8080",job="etcd-monitor"}', values: '_x10 1x189 stale'}
      - {series: 'up{instance="b:8080",job="etcd-monitor"}', values: '1x260'}
      - {series: 'etcd_monitor_build_info{instance="b:8080",job="etcd-monitor",version="1.0.0"}', values: '1x260'}
      - {series: 'etcd_monitor_cluster_up{cluster="old",instance="b:8080",job="etcd-monitor"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_cluster_identity{cluster="old",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="new",instance="b:8080",job="etcd-monitor"}', values: '_x10 1x250'}
      - {series: 'etcd_monitor_cluster_identity{cluster="new",subject="name",instance="b:8080",job="etcd-monitor"}', values: '_x10 1x250'}
    promql_expr_test:
      - eval_time: 250m
        expr: count by (instance, severity) (ALERTS{alertname="EtcdMonitorDown",severity!="none"})
        exp_samples: [{value: 1, labels: '{instance="a:8080",severity="warning"}'}]

  - name: the only exporter is no longer a target
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor",version="1.0.0"}', values: '1x9 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x9 stale'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorDown",alertstate="firing",instance="a:8080",job="etcd-monitor",severity="critical",origin="exporter",kind="monitor_down",type="monitoring"}'}
    alert_rule_test:
      - alertname: EtcdMonitorDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: 'a:8080', job: etcd-monitor, severity: none, origin: exporter, kind: monitor_down, type: monitoring}
            exp_annotations:
              summary: An etcd-monitor instance for etcd cluster prod is not responding.
              description: >-
                Prometheus cannot scrape an etcd-monitor instance that monitors prod. Alerts about members that are scraped
                through it are muted.
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
              dashboard_url: /d/etcd-monitor-cluster

  - name: an exporter that restarts is not down
    interval: 1m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x9 0x3 1x40'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor",version="1.0.0"}', values: '1x9 stale _x2 1x40'}
    promql_expr_test:
      - {eval_time: 50m, expr: 'count_over_time(ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"}[50m])', exp_samples: []}

  - name: a collector that fails for five minutes
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_scrape_collector_success{cluster="prod",collector="hash",instance="a:8080",job="etcd-monitor"}', values: '1x1 0x40'}
      - {series: 'etcd_monitor_scrape_collector_success{cluster="prod",collector="hash",instance="b:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_scrape_collector_success{cluster="prod",collector="raft",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_scrape_collector_success{cluster="prod",collector="digest",instance="a:8080",job="etcd-monitor"}', values: '1x1 0x4 1x40'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"}', exp_samples: []}
      - eval_time: 7m
        expr: ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing",cluster="prod",collector="hash",severity="warning",origin="exporter",kind="collector_failed",type="monitoring"}'}

  - name: without permission to log in, the quorum is unknown
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_quorum_unknown{cluster="prod",reason="auth",instance="a:8080",job="etcd-monitor"}', values: '_x1 1x3 stale 1x10 stale'}
      - {series: 'etcd_monitor_cluster_quorum_unknown{cluster="unreachable",reason="no_answer",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_quorum_unknown{cluster="another exporter can",reason="auth",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_identity{cluster="another exporter can",subject="name",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="another exporter can",instance="b:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_cluster_identity{cluster="another exporter can",subject="name",instance="b:8080",job="etcd-monitor"}', values: '1x40'}
    promql_expr_test:
      # It recovered for a minute, so `for` starts again.
      - {eval_time: 10m, expr: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"}', exp_samples: []}
      - eval_time: 11m
        expr: ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing",cluster="prod",reason="auth",severity="warning",origin="exporter",kind="quorum_unknown",type="monitoring"}'}
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 20m, expr: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"}', exp_samples: []}

  - name: members whose own metrics cannot be read, unless they are down
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_digest_error{cluster="prod",member="m1",endpoint="https://m1:2379",reason="denied",instance="a:8080",job="etcd-monitor"}', values: '_x1 1x10 stale'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_member_digest_error{cluster="lb",member="m1",endpoint="https://lb:2379",reason="wrong_member",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_member_digest_error{cluster="prod",member="m2",endpoint="https://m2:2379",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_member_up{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"}', exp_samples: []}
      - eval_time: 6m
        expr: ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing",cluster="prod",member="m1",reason="denied",severity="warning",origin="exporter",kind="digest_failed",type="monitoring"}'}
      - {eval_time: 14m, expr: 'count(ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 15m, expr: 'ALERTS{alertname="EtcdMonitorScrapeErrors",alertstate="firing"}', exp_samples: []}

  - name: rounds of checks that always take at least a second
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_scrape_duration_seconds{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '0.1x1 1.1x40'}
      - {series: 'etcd_monitor_scrape_duration_seconds{cluster="now and then",instance="a:8080",job="etcd-monitor"}', values: '5 5 5 0.1 5 5 5 5 0.1 5 5 5 5 0.1 5 5 5 5 0.1 5 5 5 5 0.1 5 5 5 5 0.1'}
      - {series: 'etcd_monitor_scrape_duration_seconds{cluster="a second",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
    promql_expr_test:
      # After six minutes, the last fast round leaves the window.
      - {eval_time: 20m, expr: 'ALERTS{alertname="EtcdMonitorScrapeSlow",alertstate="firing"}', exp_samples: []}
      - eval_time: 21m
        expr: ALERTS{alertname="EtcdMonitorScrapeSlow",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMonitorScrapeSlow",alertstate="firing",cluster="prod",severity="info",origin="exporter",kind="scrape_slow",type="monitoring"}'}
      - {eval_time: 28m, expr: 'count by (cluster) (count_over_time(ALERTS{alertname="EtcdMonitorScrapeSlow",alertstate="firing"}[28m]))', exp_samples: [{value: 1, labels: '{cluster="prod"}'}]}
