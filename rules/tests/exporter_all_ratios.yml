# Alerts that look back a whole day, with 26 hours of requests. There is a sample
# every two minutes. '0+5x3' is 0 5 10 15.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-namesakes, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-latency-bounds, etcd-monitor-probes, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 10m

tests:
  # There are 100 requests per second, but only 1.5 in "few". The windows are half
  # an hour with six hours, and two hours with a day.
  - name: the fraction of failed requests within each window
    interval: 2m
    input_series:
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="six hours below",member="m1",service="etcdserverpb.KV",method="Put",code="Internal",instance="a:8080",job="etcd-monitor"}', values: '0x600 61.8+61.8x119 7484.8+68.8x44 10632+120x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="six hours below",member="m1",service="etcdserverpb.KV",method="Put",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+12000x600 7211938.2+11938.2x119 8644515.2+11931.2x44 9181368+11880x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="six hours above",member="m1",service="etcdserverpb.KV",method="Put",code="Internal",instance="a:8080",job="etcd-monitor"}', values: '0x600 72.6+72.6x119 8780.8+68.8x44 11928+120x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="six hours above",member="m1",service="etcdserverpb.KV",method="Put",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+12000x600 7211927.4+11927.4x119 8643219.2+11931.2x44 9180072+11880x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="half an hour below",member="m1",service="etcdserverpb.KV",method="Put",code="Internal",instance="a:8080",job="etcd-monitor"}', values: '0x600 120+120x119 14537.2+137.2x44 20642.4+68.4x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="half an hour below",member="m1",service="etcdserverpb.KV",method="Put",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+12000x600 7211880+11880x119 8637462.8+11862.8x44 9171357.6+11931.6x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="half an hour above",member="m1",service="etcdserverpb.KV",method="Put",code="Internal",instance="a:8080",job="etcd-monitor"}', values: '0x600 120+120x119 14534.8+134.8x44 20541.6+75.6x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="half an hour above",member="m1",service="etcdserverpb.KV",method="Put",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+12000x600 7211880+11880x119 8637465.2+11865.2x44 9171458.4+11924.4x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="a day below",member="m1",service="etcdserverpb.KV",method="Put",code="Internal",instance="a:8080",job="etcd-monitor"}', values: '0+29.6x600 17808+48x119 23568+48x44 25728+48x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="a day below",member="m1",service="etcdserverpb.KV",method="Put",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+11970.4x600 7194192+11952x119 8628432+11952x44 9166272+11952x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="a day above",member="m1",service="etcdserverpb.KV",method="Put",code="Internal",instance="a:8080",job="etcd-monitor"}', values: '0+34.4x600 20688+48x119 26448+48x44 28608+48x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="a day above",member="m1",service="etcdserverpb.KV",method="Put",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+11965.6x600 7191312+11952x119 8625552+11952x44 9163392+11952x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="two hours below",member="m1",service="etcdserverpb.KV",method="Put",code="Internal",instance="a:8080",job="etcd-monitor"}', values: '0+64x600 38454.9+54.9x119 45022.4+34.4x44 46569.6+33.6x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="two hours below",member="m1",service="etcdserverpb.KV",method="Put",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+11936x600 7173545.1+11945.1x119 8606977.6+11965.6x44 9145430.4+11966.4x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="two hours above",member="m1",service="etcdserverpb.KV",method="Put",code="Internal",instance="a:8080",job="etcd-monitor"}', values: '0+64x600 38453.1+53.1x119 44811.2+39.2x44 46569.6+33.6x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="two hours above",member="m1",service="etcdserverpb.KV",method="Put",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+11936x600 7173546.9+11946.9x119 8607188.8+11960.8x44 9145430.4+11966.4x14'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="few",member="m1",service="etcdserverpb.KV",method="Put",code="Internal",instance="a:8080",job="etcd-monitor"}', values: '0+45x780'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="few",member="m1",service="etcdserverpb.KV",method="Put",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+135x780'}
      # The short window sees only the last minutes.
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="five minutes below",member="m1",service="etcdserverpb.KV",method="Put",code="Internal",instance="a:8080",job="etcd-monitor"}', values: '0+240x720 173160+360x55 193124.4+164.4x3'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="five minutes below",member="m1",service="etcdserverpb.KV",method="Put",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+11760x720 8478840+11640x55 9130875.6+11835.6x3'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="five minutes above",member="m1",service="etcdserverpb.KV",method="Put",code="Internal",instance="a:8080",job="etcd-monitor"}', values: '0+240x720 173160+360x55 193140+180x3'}
      - {series: 'etcd_monitor_member_grpc_requests_total{cluster="five minutes above",member="m1",service="etcdserverpb.KV",method="Put",code="OK",instance="a:8080",job="etcd-monitor"}', values: '0+11760x720 8478840+11640x55 9130860+11820x3'}
      - {series: 'etcd_monitor_member_watchers{cluster="dev",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x780'}
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x780'}
      - {series: 'etcd_monitor_cluster_up{cluster="dev",instance="a:8080",job="etcd-monitor"}', values: '1x780'}
      - {series: 'etcd_monitor_cluster_up{cluster="few",instance="a:8080",job="etcd-monitor"}', values: '1x780'}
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
        expr: round(etcd_monitor:grpc_errors:ratio30m{cluster="few"}, 0.0001)
        exp_samples:
          - {value: 0.25, labels: '{cluster="few"}'}
      - eval_time: 26h
        expr: round(etcd_monitor:grpc_errors:ratio1h{cluster="few"}, 0.0001)
        exp_samples:
          - {value: 0.25, labels: '{cluster="few"}'}
      - eval_time: 26h
        expr: round(etcd_monitor:grpc_errors:ratio2h{cluster="few"}, 0.0001)
        exp_samples:
          - {value: 0.25, labels: '{cluster="few"}'}
      - eval_time: 26h
        expr: round(etcd_monitor:grpc_errors:ratio6h{cluster="few"}, 0.0001)
        exp_samples:
          - {value: 0.25, labels: '{cluster="few"}'}
      - eval_time: 26h
        expr: round(etcd_monitor:grpc_errors:ratio1d{cluster="few"}, 0.0001)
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
