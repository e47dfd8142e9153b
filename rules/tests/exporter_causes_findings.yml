# Findings that have no alert of their own.
rule_files: [../etcd-monitor.rules.yml]
group_eval_order: [etcd-monitor-thresholds, etcd-monitor-identity, etcd-monitor-yesterday, etcd-monitor-quorum, etcd-monitor-availability, etcd-monitor-partition, etcd-monitor-members, etcd-monitor-alarms, etcd-monitor-revision, etcd-monitor-keys, etcd-monitor-database, etcd-monitor-growth-trends, etcd-monitor-growth, etcd-monitor-certificates, etcd-monitor-backups, etcd-monitor-restarts, etcd-monitor-probes, etcd-monitor-probes-trends, etcd-monitor-disk, etcd-monitor-raft, etcd-monitor-requests, etcd-monitor-requests-trends, etcd-monitor-writes, etcd-monitor-resources, etcd-monitor-benchmark, etcd-monitor-itself, etcd-monitor-endpoints, etcd-monitor-duties, etcd-monitor-input, etcd-monitor-causes, etcd-monitor-returns]
evaluation_interval: 1m

tests:
  - name: a finding lasts
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_finding{cluster="c",code="release_loses_data",member="m1",severity="warning",instance="a:8080",job="etcd-monitor"}', values: '1x14 stale'}
      - {series: 'etcd_monitor_cluster_finding{cluster="c",code="known_defect",severity="warning",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_finding{cluster="c",code="member_unconfirmed",member="m2",severity="unknown",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_finding{cluster="brief",code="hash_denied",severity="warning",instance="a:8080",job="etcd-monitor"}', values: '1x4 stale'}
    promql_expr_test:
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdFindingPersists",alertstate="firing"}
        exp_samples: []
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdFindingPersists",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdFindingPersists",alertstate="firing",cluster="c",code="release_loses_data",kind="finding_persists",member="m1",origin="exporter",severity="warning",type="cluster_health"}'}
      - eval_time: 19m
        expr: ALERTS{alertname="EtcdFindingPersists",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdFindingPersists",alertstate="firing",cluster="c",code="release_loses_data",kind="finding_persists",member="m1",origin="exporter",severity="warning",type="cluster_health"}'}
      - eval_time: 21m
        expr: ALERTS{alertname="EtcdFindingPersists",alertstate="firing"}
        exp_samples: []

  - name: a finding beside other alerts
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_cluster_finding{cluster="outage",code="certificate_wrong_name",severity="warning",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_finding{cluster="outage",code="backups_endangered",severity="warning",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="outage",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_cluster_finding{cluster="earlier",code="certificate_wrong_name",severity="warning",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="earlier",instance="a:8080",job="etcd-monitor"}', values: '1x12 0x7'}
      - {series: 'etcd_monitor_cluster_finding{cluster="killed",code="certificate_wrong_name",severity="warning",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_up{cluster="killed",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_down{cluster="killed",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_unreachable{cluster="killed",member="m1",reason="refused",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_finding{cluster="rejected",code="certificate_wrong_name",severity="warning",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_up{cluster="rejected",member="m1",instance="a:8080",job="etcd-monitor"}', values: '0x20'}
      - {series: 'etcd_monitor_member_down{cluster="rejected",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
      - {series: 'etcd_monitor_member_unreachable{cluster="rejected",member="m1",reason="tls_name_mismatch",instance="a:8080",job="etcd-monitor"}', values: '1x20'}
    promql_expr_test:
      - eval_time: 18m
        expr: group by (cluster, code) (ALERTS{alertname="EtcdFindingPersists",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{cluster="outage",code="backups_endangered"}'}
          - {value: 1, labels: '{cluster="earlier",code="certificate_wrong_name"}'}
          - {value: 1, labels: '{cluster="killed",code="certificate_wrong_name"}'}
