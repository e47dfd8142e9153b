groups:
  - name: etcd-native-resources
    interval: 1m
    rules:
      - alert: EtcdServerFileDescriptorsNearLimit
        # Fires when a member uses over 80% of its file descriptors.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            last_over_time(process_open_fds[3m]) / last_over_time(process_max_fds[3m]) > 0.8
            and on (cluster, job, instance) last_over_time(etcd_server_id[3m])
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: file_descriptors_near_limit, type: resource}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is running out of file descriptors.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} is using
            {{ $value | printf "%.3g" | humanizePercentage }} of its file descriptors. At 100%, it will reject connections.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was running out of file descriptors.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # GOMAXPROCS is only an upper bound for a container's limit, so the text gives cores and no share.
      # Silent for members that do not report it (builds before 3.6).
      - alert: EtcdServerCPUHigh
        # Fires when a member uses over 90% of the cores that GOMAXPROCS allows.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            rate(process_cpu_seconds_total[5m]) > 0.9 * last_over_time(go_sched_gomaxprocs_threads[3m])
            and on (cluster, job, instance) last_over_time(etcd_server_id[3m])
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 15m
        labels: {severity: warning, origin: native, kind: cpu_high, type: resource}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is short of CPU.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} is
            using {{ $value | printf "%.3g" | humanize }} cores, nearly all that it can. Heartbeats may be late, and
            the cluster may lose its leader.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was short of CPU.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Watchers that fall behind for a moment catch up. If some are always behind,
      # their clients do not read.
      - alert: EtcdServerSlowWatchers
        # Fires when a member has had slow watchers throughout ten minutes.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            min_over_time(etcd_debugging_mvcc_slow_watcher_total[10m]) > 0
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 5m
        labels: {severity: warning, origin: native, kind: slow_watchers, type: resource}
        annotations:
          summary: 'Watchers on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} cannot keep up.'
          description: >-
            At least {{ $value | printf "%.0f" }} watchers on {{ or $labels.member $labels.pod $labels.instance }} in
            {{ $labels.cluster }} are persistently behind. The member is holding their pending events in memory.
          resolved: 'Watchers on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} were not keeping up.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # After a rolling restart, the same watchers are on fewer members, so their total must
      # have grown too.
      - alert: EtcdServerWatcherExplosion
        # Fires when a member's watchers exceed `watchers` and have doubled in a day, and the cluster's have grown by 10%.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            last_over_time(etcd_debugging_mvcc_watcher_total[3m]) > 10000
            and last_over_time(etcd_debugging_mvcc_watcher_total[3m]) > 2 * last_over_time(etcd_debugging_mvcc_watcher_total[3m] offset 1d)
            unless on (cluster, job, via)
            sum by (cluster, job, via) (max by (cluster, job, via, instance) (last_over_time(etcd_debugging_mvcc_watcher_total[3m])))
            < 1.1 * sum by (cluster, job, via) (max by (cluster, job, via, instance) (last_over_time(etcd_debugging_mvcc_watcher_total[3m] offset 1d)))
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 15m
        labels: {severity: warning, origin: native, kind: watcher_explosion, type: resource}
        annotations:
          summary: 'The number of watchers on member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} has doubled within a day.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} has {{ $value | printf "%.0f" }}
            watchers, more than twice as many as a day ago.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} had many more watchers than a day before.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # etcd-monitor.rules.yml has the same records and the same alert, and explains them.
      - record: etcd_server:cluster_watchers
        expr: >-
          sum by (cluster, job, via) (max by (cluster, job, via, instance) (label_replace(label_join(
            last_over_time(etcd_debugging_mvcc_watcher_total[3m])
          , "was", "", "job"), "job", "", "cluster", ".+")))

      - record: etcd_server:cluster_watchers:avg1d
        expr: avg_over_time(etcd_server:cluster_watchers[1d])

      - record: etcd_server:cluster_watchers:delta1d
        expr: etcd_server:cluster_watchers:avg1d - last_over_time(etcd_server:cluster_watchers:avg1d[1h] offset 1d)

      - record: etcd_server:cluster_watchers:delta3d
        expr: etcd_server:cluster_watchers:avg1d - last_over_time(etcd_server:cluster_watchers:avg1d[1h] offset 3d)

      - record: etcd_server:watchers_growing
        expr: >-
          etcd_server:cluster_watchers:delta3d > 0.015 * etcd_server:cluster_watchers:avg1d
          and etcd_server:cluster_watchers:delta1d > etcd_server:cluster_watchers:delta3d / 6
          and last_over_time(etcd_server:cluster_watchers:delta1d[1h] offset 1d) > etcd_server:cluster_watchers:delta3d / 6
          and last_over_time(etcd_server:cluster_watchers:delta1d[1h] offset 2d) > etcd_server:cluster_watchers:delta3d / 6
          and etcd_server:cluster_watchers:avg1d > 1.05 * (
            last_over_time(etcd_server:cluster_watchers:avg1d[1h] offset 7d)
            or last_over_time(etcd_server:cluster_watchers:avg1d[1h] offset 3d)
          )

      - record: etcd_server:watchers_settled
        expr: >-
          etcd_server:cluster_watchers:avg1d < 1.003 * last_over_time(etcd_server:cluster_watchers:avg1d[1h] offset 2d)
          or etcd_server:cluster_watchers < min_over_time(etcd_server:cluster_watchers[1h] offset 2d)

      - alert: EtcdServerWatcherLeak
        # Fires when the cluster's watchers have grown for three days, and a member's exceed `watchers`.
        expr: >-
          max by (cluster, via) (label_replace(label_join(
            etcd_server:cluster_watchers unless etcd_server:watchers_settled
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          and on (cluster, via) (
            label_replace(label_join(
              last_over_time(etcd_debugging_mvcc_watcher_total[3m]) > 10000
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
            and on (cluster, via) label_replace(label_join(
              etcd_server:watchers_growing
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
            or on (cluster, via) last_over_time(ALERTS{alertname="EtcdServerWatcherLeak",alertstate="firing"}[15m])
          )
        for: 30m
        keep_firing_for: 1h
        labels: {severity: warning, origin: native, kind: watcher_explosion, type: resource}
        annotations:
          summary: 'The number of watchers in etcd cluster {{ $labels.cluster }} has been growing for days.'
          description: >-
            {{ $labels.cluster }} reached {{ $value | printf "%.0f" }} watchers after days of steady growth. Either a client is
            leaking watchers, or new clients keep arriving. Each watcher uses memory.
          resolved: 'The number of watchers in etcd cluster {{ $labels.cluster }} was growing steadily.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}
