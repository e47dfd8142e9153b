# Descriptors, CPU and watchers. '1x3' is 1 1 1 1.
rule_files: [../etcd-native.rules.yml]
group_eval_order: [etcd-native-members, etcd-native-reachability, etcd-native-namesakes, etcd-native-removals, etcd-native-elections, etcd-native-latency, etcd-native-requests, etcd-native-requests-trends, etcd-native-writes, etcd-native-raft, etcd-native-database, etcd-native-leases, etcd-native-growth, etcd-native-resources, etcd-native-revision, etcd-native-input, etcd-native-causes, etcd-native-returns]
evaluation_interval: 30s

tests:
  - name: more than 80 % of the file descriptors warn after ten minutes, only for etcd
    interval: 30s
    input_series:
      - {series: 'process_open_fds{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '801x80'}
      - {series: 'process_open_fds{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '850x80'}
      - {series: 'process_max_fds{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '1000x80'}
      - {series: 'process_max_fds{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '1000x80'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_id="aa"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_id="aa"}', values: '1x80'}
      - {series: 'process_open_fds{instance="10.0.0.1:2379",job="east"}', values: '801x80'}
      - {series: 'process_max_fds{instance="10.0.0.1:2379",job="east"}', values: '1000x80'}
      - {series: 'etcd_server_id{instance="10.0.0.1:2379",job="east",server_id="aa"}', values: '1x80'}
      - {series: 'process_open_fds{instance="10.0.0.7:2379",job="east"}', values: '800x80'}
      - {series: 'process_max_fds{instance="10.0.0.7:2379",job="east"}', values: '1000x80'}
      - {series: 'etcd_server_id{instance="10.0.0.7:2379",job="east",server_id="aa"}', values: '1x80'}
      - {series: 'process_open_fds{cluster="d",instance="1",job="etcd"}', values: '999x80'}
      - {series: 'process_open_fds{cluster="c",instance="2",job="etcd"}', values: '999x80'}
      - {series: 'process_open_fds{cluster="c",instance="1",job="node"}', values: '999x80'}
      - {series: 'process_max_fds{cluster="d",instance="1",job="etcd"}', values: '1000x80'}
      - {series: 'process_max_fds{cluster="c",instance="2",job="etcd"}', values: '1000x80'}
      - {series: 'process_max_fds{cluster="c",instance="1",job="node"}', values: '1000x80'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x80'}
    promql_expr_test:
      - {eval_time: 9m30s, expr: 'ALERTS{alertname="EtcdServerFileDescriptorsNearLimit",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdServerFileDescriptorsNearLimit",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerFileDescriptorsNearLimit",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="file_descriptors_near_limit",type="resource"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerFileDescriptorsNearLimit",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="file_descriptors_near_limit",type="resource"}'}
    alert_rule_test:
      - alertname: EtcdServerFileDescriptorsNearLimit
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: file_descriptors_near_limit, type: resource}
            exp_annotations:
              summary: Member 10.0.0.1:2379 of etcd cluster east is running out of file descriptors.
              description: 10.0.0.1:2379 in east is using 80.1% of its file descriptors. At 100%, it will reject connections.
              resolved: Member 10.0.0.1:2379 of etcd cluster east was running out of file descriptors.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdFileDescriptorsNearLimit.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: file_descriptors_near_limit, type: resource}
            exp_annotations:
              summary: Member m1 of etcd cluster prod is running out of file descriptors.
              description: m1 in prod is using 85% of its file descriptors. At 100%, it will reject connections.
              resolved: Member m1 of etcd cluster prod was running out of file descriptors.
              command: etcd-monitor diagnose
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdFileDescriptorsNearLimit.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: more than 90 % of the CPUs warn after 15 minutes, only for etcd, and only if it reports how many it has
    interval: 30s
    input_series:
      - {series: 'process_cpu_seconds_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0+55.2x80'}
      - {series: 'process_cpu_seconds_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0+55.2x40 2265+57x40'}
      - {series: 'go_sched_gomaxprocs_threads{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '2x80'}
      - {series: 'go_sched_gomaxprocs_threads{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '2x80'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy",server_id="aa"}', values: '1x80'}
      - {series: 'etcd_server_id{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy",server_id="aa"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{instance="10.0.0.1:2379",job="east"}', values: '0+55.2x80'}
      - {series: 'go_sched_gomaxprocs_threads{instance="10.0.0.1:2379",job="east"}', values: '2x80'}
      - {series: 'etcd_server_id{instance="10.0.0.1:2379",job="east",server_id="aa"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{instance="10.0.0.7:2379",job="east"}', values: '0+54x80'}
      - {series: 'go_sched_gomaxprocs_threads{instance="10.0.0.7:2379",job="east"}', values: '2x80'}
      - {series: 'etcd_server_id{instance="10.0.0.7:2379",job="east",server_id="aa"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{cluster="d",instance="1",job="etcd"}', values: '0+100x80'}
      - {series: 'process_cpu_seconds_total{cluster="c",instance="2",job="etcd"}', values: '0+100x80'}
      - {series: 'process_cpu_seconds_total{cluster="c",instance="1",job="node"}', values: '0+100x80'}
      - {series: 'go_sched_gomaxprocs_threads{cluster="d",instance="1",job="etcd"}', values: '2x80'}
      - {series: 'go_sched_gomaxprocs_threads{cluster="c",instance="2",job="etcd"}', values: '2x80'}
      - {series: 'go_sched_gomaxprocs_threads{cluster="c",instance="1",job="node"}', values: '2x80'}
      - {series: 'etcd_server_id{cluster="c",instance="1",job="etcd",server_id="1"}', values: '1x80'}
      - {series: 'process_cpu_seconds_total{instance="10.0.0.8:2379",job="east"}', values: '0+100x80'}
      - {series: 'etcd_server_id{instance="10.0.0.8:2379",job="east",server_id="aa"}', values: '1x80'}
    promql_expr_test:
      - {eval_time: 19m30s, expr: 'ALERTS{alertname="EtcdServerCPUHigh",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 20m
        expr: ALERTS{alertname="EtcdServerCPUHigh",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerCPUHigh",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="cpu_high",type="resource"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerCPUHigh",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="cpu_high",type="resource"}'}
    alert_rule_test:
      - alertname: EtcdServerCPUHigh
        eval_time: 35m
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: cpu_high, type: resource}
            exp_annotations:
              summary: 'Member 10.0.0.1:2379 of etcd cluster east is short of CPU.'
              description: >-
                10.0.0.1:2379 in east is using 1.84 cores, nearly all that it can. Heartbeats may be late, and the cluster may lose
                its leader.
              resolved: Member 10.0.0.1:2379 of etcd cluster east was short of CPU.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCPUHigh.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: cpu_high, type: resource}
            exp_annotations:
              summary: Member m1 of etcd cluster prod is short of CPU.
              description: >-
                m1 in prod is using 1.9 cores, nearly all that it can. Heartbeats may be late, and the cluster may lose its leader.
              resolved: Member m1 of etcd cluster prod was short of CPU.
              command: etcd-monitor diagnose
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdCPUHigh.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod

  - name: watchers that are behind for 15 minutes warn, those that catch up do not
    interval: 30s
    input_series:
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="a",via="proxy"}', values: '0x3 1x100'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{cluster="prod",endpoint="metrics",instance="prod/m1",job="etcd",member="m1",pod="etcd-1",replica="b",via="proxy"}', values: '0x3 2x100'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{instance="10.0.0.1:2379",job="east"}', values: '0x3 1x100'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{instance="10.0.0.7:2379",job="east"}', values: '0x3 9x6 0 9x6 0 9x6 0 9x10 0x60'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{instance="10.0.0.8:2379",job="east"}', values: '0x9 5x28 0x40'}
    promql_expr_test:
      - {eval_time: 16m, expr: 'ALERTS{alertname="EtcdServerSlowWatchers",alertstate="firing",severity="warning"}', exp_samples: []}
      - eval_time: 16m30s
        expr: ALERTS{alertname="EtcdServerSlowWatchers",alertstate="firing",severity="warning"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerSlowWatchers",alertstate="firing",cluster="prod",instance="prod/m1",member="m1",pod="etcd-1",via="proxy",severity="warning",origin="native",kind="slow_watchers",type="resource"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdServerSlowWatchers",alertstate="firing",cluster="east",instance="10.0.0.1:2379",severity="warning",origin="native",kind="slow_watchers",type="resource"}'}
    alert_rule_test:
      - alertname: EtcdServerSlowWatchers
        eval_time: 16m30s
        exp_alerts:
          - exp_labels: {cluster: "east", instance: "10.0.0.1:2379", severity: warning, origin: native, kind: slow_watchers, type: resource}
            exp_annotations:
              summary: Watchers on member 10.0.0.1:2379 of etcd cluster east cannot keep up.
              description: >-
                At least 1 watchers on 10.0.0.1:2379 in east are persistently behind. The member is holding their
                pending events in memory.
              resolved: Watchers on member 10.0.0.1:2379 of etcd cluster east were not keeping up.
              command: etcd-monitor diagnose
              run_on: the host of 10.0.0.1:2379 in east, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSlowWatchers.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=east
          - exp_labels: {cluster: "prod", instance: "prod/m1", member: "m1", pod: "etcd-1", via: "proxy", severity: warning, origin: native, kind: slow_watchers, type: resource}
            exp_annotations:
              summary: Watchers on member m1 of etcd cluster prod cannot keep up.
              description: >-
                At least 2 watchers on m1 in prod are persistently behind. The member is holding their pending events
                in memory.
              resolved: Watchers on member m1 of etcd cluster prod were not keeping up.
              command: etcd-monitor diagnose
              run_on: the host of prod/m1 in prod, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdSlowWatchers.md
              dashboard_url: /d/etcd-monitor-native?var-cluster=prod
