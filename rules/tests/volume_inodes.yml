# A data volume that has free space, but runs out of inodes.
rule_files: [../data-volume.yml]
group_eval_order: [etcd-monitor-data-volume]
evaluation_interval: 1m

tests:
  - name: used up at once, and freed
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '40e9x200'}
      - {series: 'node_filesystem_files{instance="db1",job="node",mountpoint="/data"}', values: '1e6x200'}
      - {series: 'node_filesystem_files_free{instance="db1",job="node",mountpoint="/data"}', values: '9e5x9 0x19 9e5x20'}
    promql_expr_test:
      - eval_time: 10m
        expr: count by (instance) (ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"})
        exp_samples: []
      - eval_time: 11m
        expr: count by (instance) (ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{instance="db1"}'}]
      - eval_time: 36m
        expr: count by (instance) (ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"})
        exp_samples: []
    alert_rule_test:
      - alertname: EtcdDataVolumeFillingUp
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: default, instance: db1, mountpoint: /data, severity: critical, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
            exp_annotations:
              summary: The volume /data on db1 in etcd cluster default is running out of space or inodes.
              description: >-
                /data on db1 has less than 1% of its inodes left, or will use them up within 15 minutes. That host's member of default exits when it cannot create a file. Do not defragment, and do not delete WAL files.
              resolved: The volume /data on db1 in etcd cluster default was running out of space or inodes.
              command: df -h '/data' && df -i '/data'
              run_on: the host of db1 in default, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=default

  - name: used up in two hours
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '40e9x200'}
      - {series: 'node_filesystem_files{instance="db1",job="node",mountpoint="/data"}', values: '1e6x200'}
      - {series: 'node_filesystem_files_free{instance="db1",job="node",mountpoint="/data"}', values: '6e5-5e3x120'}
    promql_expr_test:
      - eval_time: 35m
        expr: count by (instance) (ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="warning"})
        exp_samples: []
      - eval_time: 45m
        expr: count by (instance) (ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="warning"})
        exp_samples: [{value: 1, labels: '{instance="db1"}'}]
      - eval_time: 100m
        expr: count by (instance) (ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"})
        exp_samples: []
      - eval_time: 110m
        expr: count by (instance) (ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{instance="db1"}'}]
    alert_rule_test:
      - alertname: EtcdDataVolumeFillingUp
        eval_time: 50m
        exp_alerts:
          - exp_labels: {cluster: default, instance: db1, mountpoint: /data, severity: warning, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
            exp_annotations:
              summary: The volume /data on db1 in etcd cluster default will run out of space or inodes within hours.
              description: >-
                At the current rate, /data on db1 will be out of inodes in about 1h 24m. That host's member of default will then exit.
              resolved: The volume /data on db1 in etcd cluster default was filling up.
              command: df -h '/data' && df -i '/data'
              run_on: the host of db1 in default, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=default

  - name: the page stays open if only the inodes cannot be measured
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '40e9x200'}
      - {series: 'node_filesystem_files{instance="db1",job="node",mountpoint="/data"}', values: '1e6x200'}
      - {series: 'node_filesystem_files_free{instance="db1",job="node",mountpoint="/data"}', values: '5e3x10 stale'}
      - {series: 'node_filesystem_avail_bytes{instance="now-btrfs",job="node",mountpoint="/data"}', values: '40e9x200'}
      - {series: 'node_filesystem_files{instance="now-btrfs",job="node",mountpoint="/data"}', values: '1e6x10 0x60'}
      - {series: 'node_filesystem_files_free{instance="now-btrfs",job="node",mountpoint="/data"}', values: '5e3x10 0x60'}
    promql_expr_test:
      - eval_time: 60m
        expr: count by (instance) (ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{instance="db1"}'}]

  - name: no inodes reported, read-only, steady, one step, and a count that follows the free bytes
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="btrfs",job="node",mountpoint="/data"}', values: '40e9x200'}
      - {series: 'node_filesystem_files{instance="btrfs",job="node",mountpoint="/data"}', values: '0x120'}
      - {series: 'node_filesystem_files_free{instance="btrfs",job="node",mountpoint="/data"}', values: '0x120'}
      - {series: 'node_filesystem_avail_bytes{instance="no-total",job="node",mountpoint="/data"}', values: '40e9x200'}
      - {series: 'node_filesystem_files{instance="no-total",job="node",mountpoint="/data"}', values: '0x120'}
      - {series: 'node_filesystem_files_free{instance="no-total",job="node",mountpoint="/data"}', values: '1000x120'}
      - {series: 'node_filesystem_avail_bytes{instance="image",job="node",mountpoint="/data"}', values: '40e9x200'}
      - {series: 'node_filesystem_files{instance="image",job="node",mountpoint="/data"}', values: '1e6x200'}
      - {series: 'node_filesystem_files_free{instance="image",job="node",mountpoint="/data"}', values: '0x120'}
      - {series: 'node_filesystem_readonly{instance="image",job="node",mountpoint="/data"}', values: '1x120'}
      - {series: 'node_filesystem_avail_bytes{instance="steady",job="node",mountpoint="/data"}', values: '40e9x200'}
      - {series: 'node_filesystem_files{instance="steady",job="node",mountpoint="/data"}', values: '1e6x200'}
      - {series: 'node_filesystem_files_free{instance="steady",job="node",mountpoint="/data"}', values: '2e4x120'}
      - {series: 'node_filesystem_avail_bytes{instance="unpacked",job="node",mountpoint="/data"}', values: '40e9x200'}
      - {series: 'node_filesystem_files{instance="unpacked",job="node",mountpoint="/data"}', values: '1e6x200'}
      - {series: 'node_filesystem_files_free{instance="unpacked",job="node",mountpoint="/data"}', values: '9e5x40 5e5 1e5x80'}
      - {series: 'node_filesystem_avail_bytes{instance="zfs",job="node",mountpoint="/data"}', values: '40e9x200'}
      - {series: 'node_filesystem_files{instance="zfs",job="node",mountpoint="/data"}', values: '4000100-2e4x120'}
      - {series: 'node_filesystem_files_free{instance="zfs",job="node",mountpoint="/data"}', values: '4e6-2e4x120'}
    promql_expr_test:
      - {eval_time: 2h, expr: 'count_over_time(ALERTS{alertname="EtcdDataVolumeFillingUp"}[2h])', exp_samples: []}
