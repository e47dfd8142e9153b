# A data volume that fills up, and things that only look like it.
rule_files: [../data-volume.yml]
group_eval_order: [etcd-monitor-data-volume]
evaluation_interval: 1m

tests:
  - name: full in two hours
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '12e9-1e8x120'}
    promql_expr_test:
      - {eval_time: 42m, expr: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 43m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="warning",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}
      - {eval_time: 93m, expr: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 94m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="critical",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}
    alert_rule_test:
      - alertname: EtcdDataVolumeFillingUp
        eval_time: 50m
        exp_alerts:
          - exp_labels: {cluster: default, instance: db1, mountpoint: /data, severity: warning, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
            exp_annotations:
              summary: The volume /data on db1 in etcd cluster default will run out of space or inodes within hours.
              description: >-
                At the current rate, /data on db1 will be full in about 1h 15m. That host's member of default will then exit.
              resolved: The volume /data on db1 in etcd cluster default was filling up.
              command: df -h '/data' && df -i '/data'
              run_on: the host of db1 in default, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=default

  - name: full in five minutes
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '10e9x10 8e9-2e9x4 0x10'}
    promql_expr_test:
      - {eval_time: 13m, expr: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 14m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="critical",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}
    alert_rule_test:
      - alertname: EtcdDataVolumeFillingUp
        eval_time: 14m
        exp_alerts:
          - exp_labels: {cluster: default, instance: db1, mountpoint: /data, severity: critical, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
            exp_annotations:
              summary: The volume /data on db1 in etcd cluster default is running out of space or inodes.
              description: >-
                /data on db1 has 1.863GiB left, and at the current rate will be full in about 1m. That host's member of default exits when the volume is full. Do not defragment, and do not delete WAL files.
              resolved: The volume /data on db1 in etcd cluster default was running out of space or inodes.
              command: df -h '/data' && df -i '/data'
              run_on: the host of db1 in default, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=default

  - name: full in half an hour
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '30e9-1e9x30'}
    promql_expr_test:
      - {eval_time: 16m, expr: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 17m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="critical",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}
    alert_rule_test:
      - alertname: EtcdDataVolumeFillingUp
        eval_time: 17m
        exp_alerts:
          - exp_labels: {cluster: default, instance: db1, mountpoint: /data, severity: critical, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
            exp_annotations:
              summary: The volume /data on db1 in etcd cluster default is running out of space or inodes.
              description: >-
                /data on db1 has 12.11GiB left, and at the current rate will be full in about 13m. That host's member of default exits when the volume is full. Do not defragment, and do not delete WAL files.
              resolved: The volume /data on db1 in etcd cluster default was running out of space or inodes.
              command: df -h '/data' && df -i '/data'
              run_on: the host of db1 in default, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=default

  - name: a large file every five minutes
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '5.5e9x14 4.5e9x4 3.5e9x4 2.5e9x4 1.5e9x4 0.5e9x4'}
    promql_expr_test:
      - eval_time: 33m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="critical",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}
    alert_rule_test:
      - alertname: EtcdDataVolumeFillingUp
        eval_time: 33m
        exp_alerts:
          - exp_labels: {cluster: default, instance: db1, mountpoint: /data, severity: critical, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
            exp_annotations:
              summary: The volume /data on db1 in etcd cluster default is running out of space or inodes.
              description: >-
                /data on db1 has 1.397GiB left, and at the current rate will be full in about 9m. That host's member of default exits when the volume is full. Do not defragment, and do not delete WAL files.
              resolved: The volume /data on db1 in etcd cluster default was running out of space or inodes.
              command: df -h '/data' && df -i '/data'
              run_on: the host of db1 in default, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=default

  - name: small hourly steps keep the warning on between them
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '2e9x59 1.7e9x59 1.4e9x59 1.1e9x59 0.8e9x59 0.5e9x59'}
    promql_expr_test:
      - eval_time: 5h20m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="warning",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}
      - eval_time: 5h50m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="warning",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}

  - name: hourly backups that nobody deletes
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '14e9x59 12e9x59 10e9x59 8e9x59 6e9x59 4e9x59'}
    promql_expr_test:
      - {eval_time: 3h, expr: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 5h20m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="warning",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}
      - {eval_time: 5h20m, expr: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}', exp_samples: []}

  - name: no room for two WAL files, until space is freed
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '128e6x5 127e6x10 5e9x20'}
      - {series: 'node_filesystem_avail_bytes{instance="db2",job="node",mountpoint="/data"}', values: '128e6x40'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}', exp_samples: []}
      - eval_time: 7m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="critical",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}
      - eval_time: 21m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="critical",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}
      - {eval_time: 22m, expr: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdDataVolumeFillingUp
        eval_time: 7m
        exp_alerts:
          - exp_labels: {cluster: default, instance: db1, mountpoint: /data, severity: critical, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
            exp_annotations:
              summary: The volume /data on db1 in etcd cluster default is running out of space or inodes.
              description: >-
                /data on db1 has 121.1MiB left. That host's member of default exits when the volume is full. Do not defragment, and do not delete WAL files.
              resolved: The volume /data on db1 in etcd cluster default was running out of space or inodes.
              command: df -h '/data' && df -i '/data'
              run_on: the host of db1 in default, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=default

  - name: the page outlasts its series
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data"}', values: '0x10 stale _x48 5e9x20'}
      - {series: 'node_filesystem_avail_bytes{instance="db2",job="node",mountpoint="/data"}', values: '0x10 5e9x9 stale'}
    promql_expr_test:
      - eval_time: 59m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="critical",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}
      - {eval_time: 70m, expr: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}', exp_samples: []}
    alert_rule_test:
      - alertname: EtcdDataVolumeFillingUp
        eval_time: 59m
        exp_alerts:
          - exp_labels: {cluster: default, instance: db1, mountpoint: /data, severity: critical, origin: exporter, kind: data_volume_filling_up, type: disk_usage}
            exp_annotations:
              summary: The volume /data on db1 in etcd cluster default is running out of space or inodes.
              description: >-
                /data on db1 in default cannot be measured right now. The alert keeps firing until recovery is confirmed, for up to a day. Do not defragment, and do not delete WAL files.
              resolved: The volume /data on db1 in etcd cluster default was running out of space or inodes.
              command: df -h '/data' && df -i '/data'
              run_on: the host of db1 in default, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdDataVolumeFillingUp.md
              dashboard_url: /d/etcd-monitor-cluster?var-cluster=default

  - name: mounted over, read-only, and not selected
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data",device="/dev/vdb"}', values: '0x10'}
      - {series: 'node_filesystem_avail_bytes{instance="db1",job="node",mountpoint="/data",device="/dev/vdc"}', values: '0x10'}
      - {series: 'node_filesystem_readonly{instance="db1",job="node",mountpoint="/data",device="/dev/vdb"}', values: '0x10'}
      - {series: 'node_filesystem_avail_bytes{instance="image",job="node",mountpoint="/data"}', values: '0x10'}
      - {series: 'node_filesystem_readonly{instance="image",job="node",mountpoint="/data"}', values: '1x10'}
      - {series: 'node_filesystem_avail_bytes{instance="other",job="other",mountpoint="/data"}', values: '0x10'}
    promql_expr_test:
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="critical"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",cluster="default",instance="db1",mountpoint="/data",severity="critical",origin="exporter",kind="data_volume_filling_up",type="disk_usage"}'}

  - name: steps, a sawtooth and a large disk that is steadily full
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="steady",job="node",mountpoint="/data"}', values: '40e9x240'}
      - {series: 'node_filesystem_avail_bytes{instance="full-in-two-days",job="node",mountpoint="/data"}', values: '40e9-14e6x240'}
      - {series: 'node_filesystem_avail_bytes{instance="backup",job="node",mountpoint="/data"}', values: '12e9x60 2e9x180'}
      - {series: 'node_filesystem_avail_bytes{instance="backup-of-two-minutes",job="node",mountpoint="/data"}', values: '12e9x60 8e9 4e9x180'}
      - {series: 'node_filesystem_avail_bytes{instance="backup-of-five-minutes",job="node",mountpoint="/data"}', values: '12e9x60 108e8-12e8x4 6e9x180'}
      - {series: 'node_filesystem_avail_bytes{instance="backup-of-twenty-minutes",job="node",mountpoint="/data"}', values: '12e9x60 118e8-2e8x19 8e9x160'}
      - {series: 'node_filesystem_avail_bytes{instance="defragmentation",job="node",mountpoint="/data"}', values: '3e9x60 2e9 1e9 4e9x180'}
      - {series: 'node_filesystem_avail_bytes{instance="wal",job="node",mountpoint="/data"}', values: '1000e6x5 936e6x5 872e6x5 808e6x5 744e6x5 1000e6x5 936e6x5 872e6x5 808e6x5 744e6x5 1000e6x5 936e6x5 872e6x5 808e6x5 744e6x5 1000e6x5 936e6x5 872e6x5 808e6x5 744e6x5 1000e6x5 936e6x5 872e6x5 808e6x5 744e6x5 1000e6x5 936e6x5 872e6x5 808e6x5 744e6x5 1000e6x5 936e6x5 872e6x5 808e6x5 744e6x5 1000e6x5 936e6x5 872e6x5 808e6x5 744e6x5'}
    promql_expr_test:
      - {eval_time: 4h, expr: 'count_over_time(ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing"}[4h])', exp_samples: []}

  - name: a slow sawtooth is known once its first tooth is 90 minutes old, but a volume that fills again is not excused
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="wal",job="node",mountpoint="/data"}', values: '2e9-6e6x79 2e9-6e6x79 2e9-6e6x79 2e9-6e6x79'}
      - {series: 'node_filesystem_avail_bytes{instance="again",job="node",mountpoint="/data"}', values: '12e9x79 12e9-1e8x119 12e9-1e8x59 12e9x60'}
    promql_expr_test:
      - eval_time: 319m
        expr: group by (instance) (count_over_time(ALERTS{alertname="EtcdDataVolumeFillingUp",alertstate="firing",severity="warning"}[110m]))
        exp_samples: [{value: 1, labels: '{instance="again"}'}]
