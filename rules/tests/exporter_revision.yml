# A revision that goes back, at the shortest and the longest scrape interval.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a restore, and a member with other data, scraped every 5s
    interval: 5s
    input_series:
      # The exporter reports it, and is away for a moment.
      - {series: 'etcd_monitor_cluster_revision_went_back{cluster="seen",instance="a:8080",job="etcd-monitor"}', values: '0x119 1x119 stale _x47 1x551 0x240'}
      # The exporter comes back with etcd, at another address and without its mark. The cluster is busy.
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="forgotten",instance="a:8080",job="etcd-monitor",cluster_id="c1"}', values: '5000+50x71 stale _x1008'}
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="forgotten",instance="b:8080",job="etcd-monitor",cluster_id="c1"}', values: '_x192 600+50x888'}
      # The mark came from a member that is ahead.
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="ahead",instance="a:8080",job="etcd-monitor",cluster_id="c1"}', values: '300x119 207x960'}
      - {series: 'etcd_monitor_member_data_differs{cluster="ahead",instance="a:8080",job="etcd-monitor",member="m1"}', values: '0x119 1x239 stale _x720'}
      - {series: 'etcd_monitor_member_data_differs{cluster="ahead",instance="a:8080",job="etcd-monitor",member="m2"}', values: '0x1080'}
    promql_expr_test:
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing"}
        exp_samples: []
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdMemberDataDiffers",alertstate="firing"}
        exp_samples: []
      - eval_time: 23m
        expr: ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",cluster="seen",severity="critical",origin="exporter",kind="revision_went_back",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",cluster="forgotten",severity="critical",origin="exporter",kind="revision_went_back",type="data_consistency"}'}
      - eval_time: 69m
        expr: ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",cluster="seen",severity="critical",origin="exporter",kind="revision_went_back",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",cluster="forgotten",severity="critical",origin="exporter",kind="revision_went_back",type="data_consistency"}'}
      - eval_time: 85m
        expr: ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing"}
        exp_samples: []
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdMemberDataDiffers",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMemberDataDiffers",alertstate="firing",cluster="ahead",member="m1",severity="critical",origin="exporter",kind="member_data_differs",type="data_consistency"}'}
      - eval_time: 40m
        expr: ALERTS{alertname="EtcdMemberDataDiffers",alertstate="firing"}
        exp_samples: []

  - name: no fault, scraped every 5s
    interval: 5s
    input_series:
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="bumped",instance="a:8080",job="etcd-monitor",cluster_id="c1"}', values: '5000x71 stale _x47 1000000020x240'}
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="replaced",instance="a:8080",job="etcd-monitor",cluster_id="c1"}', values: '5000x71 stale _x288'}
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="replaced",instance="a:8080",job="etcd-monitor",cluster_id="c2"}', values: '_x96 20x264'}
      # The exporter that is scraped almost two minutes later goes away.
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="two",instance="a:8080",job="etcd-monitor",cluster_id="c1"}', values: '1000+50x360'}
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="two",instance="b:8080",job="etcd-monitor",cluster_id="c1"}', values: '2100+50x119 stale _x240'}
      - {series: 'etcd_monitor_cluster_revision_went_back{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '0x360'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'count_over_time(ALERTS{alertname=~"EtcdRevisionWentBack|EtcdMemberDataDiffers",alertstate="firing"}[30m])', exp_samples: []}

  - name: a restore, and a member with other data, scraped every 2m
    interval: 2m
    input_series:
      # The exporter reports it, and is away for a moment.
      - {series: 'etcd_monitor_cluster_revision_went_back{cluster="seen",instance="a:8080",job="etcd-monitor"}', values: '0x4 1x4 stale _ 1x22 0x10'}
      # The exporter comes back with etcd, at another address and without its mark. The cluster is busy.
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="forgotten",instance="a:8080",job="etcd-monitor",cluster_id="c1"}', values: '5000+1200x2 stale _x42'}
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="forgotten",instance="b:8080",job="etcd-monitor",cluster_id="c1"}', values: '_x8 600+1200x37'}
      # The mark came from a member that is ahead.
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="ahead",instance="a:8080",job="etcd-monitor",cluster_id="c1"}', values: '300x4 207x40'}
      - {series: 'etcd_monitor_member_data_differs{cluster="ahead",instance="a:8080",job="etcd-monitor",member="m1"}', values: '0x4 1x9 stale _x30'}
      - {series: 'etcd_monitor_member_data_differs{cluster="ahead",instance="a:8080",job="etcd-monitor",member="m2"}', values: '0x45'}
    promql_expr_test:
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing"}
        exp_samples: []
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdMemberDataDiffers",alertstate="firing"}
        exp_samples: []
      - eval_time: 23m
        expr: ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",cluster="seen",severity="critical",origin="exporter",kind="revision_went_back",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",cluster="forgotten",severity="critical",origin="exporter",kind="revision_went_back",type="data_consistency"}'}
      - eval_time: 69m
        expr: ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",cluster="seen",severity="critical",origin="exporter",kind="revision_went_back",type="data_consistency"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing",cluster="forgotten",severity="critical",origin="exporter",kind="revision_went_back",type="data_consistency"}'}
      - eval_time: 85m
        expr: ALERTS{alertname="EtcdRevisionWentBack",alertstate="firing"}
        exp_samples: []
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdMemberDataDiffers",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdMemberDataDiffers",alertstate="firing",cluster="ahead",member="m1",severity="critical",origin="exporter",kind="member_data_differs",type="data_consistency"}'}
      - eval_time: 40m
        expr: ALERTS{alertname="EtcdMemberDataDiffers",alertstate="firing"}
        exp_samples: []

  - name: no fault, scraped every 2m
    interval: 2m
    input_series:
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="bumped",instance="a:8080",job="etcd-monitor",cluster_id="c1"}', values: '5000x2 stale _ 1000000020x10'}
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="replaced",instance="a:8080",job="etcd-monitor",cluster_id="c1"}', values: '5000x2 stale _x12'}
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="replaced",instance="a:8080",job="etcd-monitor",cluster_id="c2"}', values: '_x4 20x11'}
      # The exporter that is scraped almost two minutes later goes away.
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="two",instance="a:8080",job="etcd-monitor",cluster_id="c1"}', values: '1000+1200x15'}
      - {series: 'etcd_monitor_cluster_revision_mark{cluster="two",instance="b:8080",job="etcd-monitor",cluster_id="c1"}', values: '2100+1200x4 stale _x10'}
      - {series: 'etcd_monitor_cluster_revision_went_back{cluster="two",instance="a:8080",job="etcd-monitor"}', values: '0x15'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'count_over_time(ALERTS{alertname=~"EtcdRevisionWentBack|EtcdMemberDataDiffers",alertstate="firing"}[30m])', exp_samples: []}
