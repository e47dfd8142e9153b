# Resources that members use, and clients that use too many.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: file descriptors
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_max_fds{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1000x40'}
      - {series: 'etcd_monitor_member_open_fds{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '800x1 801x3 stale _x1 801x40'}
      - {series: 'etcd_monitor_member_max_fds{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '1000x40'}
      - {series: 'etcd_monitor_member_open_fds{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '800x40'}
    promql_expr_test:
      - {eval_time: 11m, expr: 'ALERTS{alertname="EtcdFileDescriptorsNearLimit",alertstate="firing"}', exp_samples: []}
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdFileDescriptorsNearLimit",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdFileDescriptorsNearLimit",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="file_descriptors_near_limit",type="resource"}'}
      - {eval_time: 40m, expr: 'count_over_time(ALERTS{alertname="EtcdFileDescriptorsNearLimit",alertstate="firing",member="m2"}[40m])', exp_samples: []}

  - name: memory, if a limit is set
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="no limit",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_member_resident_memory_bytes{cluster="no limit",member="m1",instance="a:8080",job="etcd-monitor"}', values: '99000000000x40'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="memory_bytes",instance="a:8080",job="etcd-monitor"}', values: '4294967296x40'}
      - {series: 'etcd_monitor_member_resident_memory_bytes{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '4294967296x1 4294967297x3 stale _x1 4294967297x40'}
      - {series: 'etcd_monitor_member_resident_memory_bytes{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '4294967296x40'}
    promql_expr_test:
      - {eval_time: 11m, expr: 'ALERTS{alertname="EtcdMemoryHigh",alertstate="firing"}', exp_samples: []}
      - eval_time: 12m
        expr: ALERTS{alertname="EtcdMemoryHigh",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMemoryHigh",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="memory_high",type="resource"}'}
      - {eval_time: 40m, expr: 'count(count_over_time(ALERTS{alertname="EtcdMemoryHigh",alertstate="firing"}[40m]))', exp_samples: [{value: 1}]}

  # 111 s in a minute of 2 CPUs are 92.5 %, 107 are 89 %.
  - name: CPU time
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_gomaxprocs{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '2x60'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0+111x60'}
      - {series: 'etcd_monitor_member_gomaxprocs{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '2x60'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '0+107x60'}
      # One that does not report its number of CPUs, and one that restarts.
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="prod",member="m3",instance="a:8080",job="etcd-monitor"}', values: '0+500x60'}
      - {series: 'etcd_monitor_member_gomaxprocs{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '2x60'}
      - {series: 'etcd_monitor_member_cpu_seconds_total{cluster="prod",member="m4",instance="a:8080",job="etcd-monitor"}', values: '90000+10x20 0+10x40'}
    promql_expr_test:
      - {eval_time: 19m, expr: 'ALERTS{alertname="EtcdCPUHigh",alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: ALERTS{alertname="EtcdCPUHigh",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdCPUHigh",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="cpu_high",type="resource"}'}
      - {eval_time: 60m, expr: 'count(count_over_time(ALERTS{alertname="EtcdCPUHigh",alertstate="firing"}[60m]))', exp_samples: [{value: 1}]}

  - name: watchers that cannot keep up
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_slow_watchers{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x1 1x5 stale 3x40'}
      - {series: 'etcd_monitor_member_slow_watchers{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '9 9 9 9 0 9 9 9 9 9 9 9 9 0 9 9 9 9 9 9 9 9 0 9 9 9 9 9 9 9 9 0'}
    promql_expr_test:
      # The last low value leaves the window after ten minutes. The alert fires five
      # minutes later.
      - {eval_time: 15m, expr: 'ALERTS{alertname="EtcdSlowWatchers",alertstate="firing"}', exp_samples: []}
      - eval_time: 16m
        expr: ALERTS{alertname="EtcdSlowWatchers",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdSlowWatchers",alertstate="firing",cluster="prod",member="m1",severity="warning",origin="exporter",kind="slow_watchers",type="resource"}'}
      - {eval_time: 31m, expr: 'count_over_time(ALERTS{alertname="EtcdSlowWatchers",alertstate="firing",member="m2"}[31m])', exp_samples: []}

  - name: leases
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_up{cluster="prod",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_threshold{cluster="prod",name="leases",instance="a:8080",job="etcd-monitor"}', values: '100000x40'}
      # m2 was started later and has counted fewer.
      - {series: 'etcd_monitor_member_leases_granted_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '500000x1 500001x3 stale _x1 500001x40'}
      - {series: 'etcd_monitor_member_leases_revoked_total{cluster="prod",member="m1",instance="a:8080",job="etcd-monitor"}', values: '400000x40'}
      - {series: 'etcd_monitor_member_leases_granted_total{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '10x40'}
      - {series: 'etcd_monitor_member_leases_revoked_total{cluster="prod",member="m2",instance="a:8080",job="etcd-monitor"}', values: '400000x40'}
      - {series: 'etcd_monitor_cluster_up{cluster="below",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_threshold{cluster="below",name="leases",instance="a:8080",job="etcd-monitor"}', values: '100000x40'}
      - {series: 'etcd_monitor_member_leases_granted_total{cluster="below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '100000x40'}
      - {series: 'etcd_monitor_member_leases_revoked_total{cluster="below",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
      # The counters have restarted, but the leases were listed.
      - {series: 'etcd_monitor_cluster_up{cluster="listed",instance="a:8080",job="etcd-monitor"}', values: '1x40'}
      - {series: 'etcd_monitor_threshold{cluster="listed",name="leases",instance="a:8080",job="etcd-monitor"}', values: '100000x40'}
      - {series: 'etcd_monitor_cluster_leases{cluster="listed",instance="a:8080",job="etcd-monitor"}', values: '0x1 100001x3 stale _x6 100001x30'}
      - {series: 'etcd_monitor_member_leases_granted_total{cluster="listed",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
      - {series: 'etcd_monitor_member_leases_revoked_total{cluster="listed",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x40'}
    promql_expr_test:
      - {eval_time: 16m, expr: 'ALERTS{alertname="EtcdLeaseExplosion",alertstate="firing"}', exp_samples: []}
      - eval_time: 17m
        expr: ALERTS{alertname="EtcdLeaseExplosion",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdLeaseExplosion",alertstate="firing",cluster="prod",severity="warning",origin="exporter",kind="lease_explosion",type="resource"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdLeaseExplosion",alertstate="firing",cluster="listed",severity="warning",origin="exporter",kind="lease_explosion",type="resource"}'}
      - {eval_time: 40m, expr: 'count_over_time(ALERTS{alertname="EtcdLeaseExplosion",alertstate="firing",cluster="below"}[40m])', exp_samples: []}
