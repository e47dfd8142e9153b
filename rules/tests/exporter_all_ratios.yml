# Alerts that look back a whole day, with 26 hours of requests. There is a sample
# every two minutes. '0+5x3' is 0 5 10 15.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 10m

tests:
  # There are 100 requests per second, but only 1.5 in "few". The windows are half
  # an hour with six hours, and two hours with a day.
  - name: the fraction of failed requests within each window
    interval: 2m
    input_series:
      - {series: 'etcd_monitor_member_requests_total{cluster="six hours below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x780'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="six hours below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x600 61.8+61.8x119 7484.8+68.8x44 10632+120x14'}
      - {series: 'etcd_monitor_member_requests_total{cluster="six hours above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x780'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="six hours above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x600 72.6+72.6x119 8780.8+68.8x44 11928+120x14'}
      - {series: 'etcd_monitor_member_requests_total{cluster="half an hour below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x780'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="half an hour below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x600 120+120x119 14537.2+137.2x44 20642.4+68.4x14'}
      - {series: 'etcd_monitor_member_requests_total{cluster="half an hour above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x780'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="half an hour above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x600 120+120x119 14534.8+134.8x44 20541.6+75.6x14'}
      - {series: 'etcd_monitor_member_requests_total{cluster="a day below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x780'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="a day below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+29.6x600 17808+48x179'}
      - {series: 'etcd_monitor_member_requests_total{cluster="a day above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x780'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="a day above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+34.4x600 20688+48x179'}
      - {series: 'etcd_monitor_member_requests_total{cluster="two hours below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x780'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="two hours below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+64x600 38454.9+54.9x119 45022.4+34.4x44 46569.6+33.6x14'}
      - {series: 'etcd_monitor_member_requests_total{cluster="two hours above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x780'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="two hours above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+64x600 38453.1+53.1x119 44811.2+39.2x44 46569.6+33.6x14'}
      - {series: 'etcd_monitor_member_requests_total{cluster="few",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+180x780'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="few",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+45x780'}
      # The short window sees only the last minutes.
      - {series: 'etcd_monitor_member_requests_total{cluster="five minutes below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x780'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="five minutes below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+240x720 173160+360x55 193124.4+164.4x3'}
      - {series: 'etcd_monitor_member_requests_total{cluster="five minutes above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+12000x780'}
      - {series: 'etcd_monitor_member_request_errors_total{cluster="five minutes above",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+240x720 173160+360x55 193140+180x3'}
      - {series: 'etcd_monitor_member_watchers{cluster="dev",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x780'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x780'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '10000x780'}
      - {series: 'etcd_monitor_cluster_up{cluster="dev",instance="a:8080",job="etcd-monitor"}', values: '1x780'}
      - {series: 'etcd_monitor_threshold{cluster="dev",name="watchers",instance="a:8080",job="etcd-monitor"}', values: '10000x780'}
      - {series: 'etcd_monitor_cluster_up{cluster="few",instance="a:8080",job="etcd-monitor"}', values: '1x780'}
      - {series: 'etcd_monitor_threshold{cluster="few",name="max_error_ratio",instance="a:8080",job="etcd-monitor"}', values: '0.05x780'}
      # prod/m1 has doubled within a day, though not within twelve hours. prod/m2
      # has not grown. dev/m2 has grown, but has only a few.
      - {series: 'etcd_monitor_member_watchers{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '6000x300 13000x480'}
      - {series: 'etcd_monitor_member_watchers{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '12000x780'}
      - {series: 'etcd_monitor_member_watchers{cluster="dev",member="m2",instance="a:8080",job="etcd-monitor"}', values: '100x700 900x80'}
    promql_expr_test:
      - {eval_time: 26h, expr: 'count(etcd_monitor:watchers)', exp_samples: [{value: 4, labels: '{}'}]}
      - eval_time: 26h
        expr: ceil(etcd_monitor:grpc_errors:ratio5m{cluster="few"} * 10000)
        exp_samples:
          - {value: 2500, labels: '{cluster="few"}'}
      - eval_time: 26h
        expr: round(etcd_monitor:grpc_errors:slow_burn{cluster="few"}, 0.0001)
        exp_samples:
          - {value: 0.25, labels: '{cluster="few"}'}
      - eval_time: 26h
        expr: count by (cluster) (ALERTS{alertname="EtcdGRPCErrorsSlowBurn",cluster!~"five.*"})
        exp_samples:
          - {value: 1, labels: '{cluster="six hours above"}'}
          - {value: 1, labels: '{cluster="half an hour above"}'}
          - {value: 1, labels: '{cluster="a day above"}'}
          - {value: 1, labels: '{cluster="two hours above"}'}
          - {value: 1, labels: '{cluster="few"}'}
      - eval_time: 26h
        expr: count by (cluster, severity) (ALERTS{alertname="EtcdGRPCErrorBudgetBurn"})
        exp_samples:
          - {value: 1, labels: '{cluster="five minutes above",severity="critical"}'}
          - {value: 1, labels: '{cluster="few",severity="critical"}'}
          - {value: 1, labels: '{cluster="few",severity="warning"}'}
      - eval_time: 26h
        expr: count by (cluster, member) (ALERTS{alertname="EtcdWatcherExplosion"})
        exp_samples:
          - {value: 1, labels: '{cluster="prod",member="m1"}'}

  - name: an exporter is known for a day, by job and instance
    interval: 10m
    input_series:
      - {series: 'up{instance="a:8080",job="etcd-monitor"}', values: '1x160'}
      - {series: 'etcd_monitor_build_info{instance="a:8080",job="etcd-monitor"}', values: '1x160'}
      - {series: 'up{instance="half a day",job="etcd-monitor"}', values: '1x48 0x110'}
      - {series: 'etcd_monitor_build_info{instance="half a day",job="etcd-monitor"}', values: '1x48'}
      - {series: 'up{instance="longer",job="etcd-monitor"}', values: '1 0x160'}
      - {series: 'etcd_monitor_build_info{instance="longer",job="etcd-monitor"}', values: '1'}
      - {series: 'up{instance="a:8080",job="another"}', values: '0x160'}
      - {series: 'up{instance="c:8080",job="etcd-monitor"}', values: '0x160'}
    promql_expr_test:
      - eval_time: 26h
        expr: count by (instance, job, severity) (ALERTS{alertname="EtcdMonitorDown",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{instance="half a day",job="etcd-monitor",severity="critical"}'}
