# Room for a defragmentation.
rule_files: [../data-volume.yml]
group_eval_order: [etcd-monitor-data-volume]
evaluation_interval: 1m

tests:
  - name: the cluster's largest database does not fit
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="default",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1e9x40'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="default",member="m2",instance="a:8080",job="etcd-monitor"}', values: '2e9x40'}
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="other",member="m1",instance="a:8080",job="etcd-monitor"}', values: '9e9x40'}
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '2127e6x40'}
      - {series: 'node_filesystem_avail_bytes{instance="db2",job="node",mountpoint="/data"}', values: '2128e6x40'}
      - {series: 'node_filesystem_avail_bytes{instance="defragmenting",job="node",mountpoint="/data"}', values: '3e9 1e9x9 3e9x30'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="EtcdDataVolumeNoRoomToDefragment",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdDataVolumeNoRoomToDefragment",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeNoRoomToDefragment",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="warning",origin="exporter",kind="data_volume_no_room_to_defragment",type="disk_usage"}'}
    alert_rule_test:
      - alertname: EtcdDataVolumeNoRoomToDefragment
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: default, instance: db1, mountpoint: /data, severity: warning, origin: exporter, kind: data_volume_no_room_to_defragment, type: disk_usage}
            exp_annotations:
              summary: The volume /data on db1 in etcd cluster default has no room for a defragmentation.
              description: >-
                /data on db1 has 1.981GiB left, which is too little for a copy of the database of default.
                A defragmentation could fill the volume and stop the member.
              resolved: The volume /data on db1 in etcd cluster default had no room for a defragmentation.
              command: df -h '/data'
              run_on: the host of db1 in default, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeNoRoomToDefragment.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=default

  - name: the size comes from etcd's own metrics
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="default",instance="db1:2379",job="etcd"}', values: '2e9x40'}
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '1e9x40'}
    promql_expr_test:
      - eval_time: 15m
        expr: ALERTS{alertname="EtcdDataVolumeNoRoomToDefragment",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeNoRoomToDefragment",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="warning",origin="exporter",kind="data_volume_no_room_to_defragment",type="disk_usage"}'}

  - name: the alert lasts through compactions, until there is room for the peak or the file has shrunk
    interval: 1m
    input_series:
      - {series: 'etcd_monitor_member_db_in_use_bytes{cluster="default",member="m1",instance="a:8080",job="etcd-monitor"}', values: '1e9+2e7x59 1e9+2e7x59 1e9x30'}
      - {series: 'etcd_monitor_member_db_size_bytes{cluster="default",member="m1",instance="a:8080",job="etcd-monitor"}', values: '22e8x129 1e9x20'}
      - {series: 'node_filesystem_avail_bytes{instance="tight",job="node",mountpoint="/data"}', values: '16e8x150'}
      - {series: 'node_filesystem_avail_bytes{instance="enlarged",job="node",mountpoint="/data"}', values: '16e8x64 24e8x90'}
    promql_expr_test:
      - &firing
        eval_time: 64m
        expr: group by (instance) (ALERTS{alertname="EtcdDataVolumeNoRoomToDefragment",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{instance="tight"}'}, {value: 1, labels: '{instance="enlarged"}'}]
      - {<<: *firing, eval_time: 65m, exp_samples: [{value: 1, labels: '{instance="tight"}'}]}
      - {<<: *firing, eval_time: 129m, exp_samples: [{value: 1, labels: '{instance="tight"}'}]}
      - {<<: *firing, eval_time: 130m, exp_samples: []}

  - name: the same holds for etcd's own metrics
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="default",instance="db1:2379",job="etcd"}', values: '2e9x19 1e9x20'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="default",instance="db1:2379",job="etcd"}', values: '2e9x29 1e9x10'}
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '16e8x40'}
    promql_expr_test:
      - {eval_time: 29m, expr: 'count(ALERTS{alertname="EtcdDataVolumeNoRoomToDefragment",alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'ALERTS{alertname="EtcdDataVolumeNoRoomToDefragment",alertstate="firing"}', exp_samples: []}
