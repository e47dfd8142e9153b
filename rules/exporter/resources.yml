groups:
  # Resources that a member uses, and clients that use up too many.
  - name: etcd-monitor-resources
    interval: 1m
    rules:
      - record: etcd_monitor:watchers
        expr: max by (cluster, member) (last_over_time(etcd_monitor_member_watchers[3m]))

      - alert: EtcdFileDescriptorsNearLimit
        # Fires when a member uses over 80 % of its file descriptors.
        expr: >-
          max by (cluster, member) (
            last_over_time(etcd_monitor_member_open_fds[3m]) / last_over_time(etcd_monitor_member_max_fds[3m])
          ) > 0.8
        for: 10m
        labels: {severity: warning, origin: exporter, kind: file_descriptors_near_limit, type: resource}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is running out of file descriptors.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} is using {{ $value | printf "%.3g" | humanizePercentage }} of its
            file descriptors. At 100%, it will reject connections and be unable to open its write-ahead log.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was running out of file descriptors.'
          command: etcd-monitor render runbook EtcdFileDescriptorsNearLimit
          run_on: the exporter's host
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Silent unless --threshold.memory-bytes is set.
      - alert: EtcdMemoryHigh
        # Fires when a member's resident memory exceeds `memory_bytes`.
        expr: >-
          max by (cluster, member) (last_over_time(etcd_monitor_member_resident_memory_bytes[3m]))
          > on (cluster) group_left () etcd_monitor:threshold{name="memory_bytes"}
        for: 10m
        labels: {severity: warning, origin: exporter, kind: memory_high, type: resource}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is using too much memory.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} is using {{ $value | humanize1024 }}B of memory, above the
            configured limit. This includes the database, which is memory-mapped.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was using too much memory.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # GOMAXPROCS is only an upper bound for a container's limit, so the text gives cores and no share.
      # Silent for builds of etcd that do not report it.
      - alert: EtcdCPUHigh
        # Fires when a member uses over 90 % of its CPUs.
        expr: >-
          max by (cluster, member) (
            rate(etcd_monitor_member_cpu_seconds_total[5m]) > 0.9 * last_over_time(etcd_monitor_member_gomaxprocs[3m])
          )
        for: 15m
        labels: {severity: warning, origin: exporter, kind: cpu_high, type: resource}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is short of CPU.'
          description: >-
            ${cause_of_member}
            {{ $labels.member }} in {{ $labels.cluster }} is using {{ $value | printf "%.3g" | humanize }} cores, nearly all
            that it can. Heartbeats may be late, and the cluster may lose its leader.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was short of CPU.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      - alert: EtcdSlowWatchers
        # Fires when a member has had slow watchers for ten minutes.
        expr: max by (cluster, member) (min_over_time(etcd_monitor_member_slow_watchers[10m])) > 0
        for: 5m
        labels: {severity: warning, origin: exporter, kind: slow_watchers, type: resource}
        annotations:
          summary: 'Watchers on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} cannot keep up.'
          description: >-
            ${cause_of_member}
            At least {{ $value | printf "%.0f" }} watchers on {{ $labels.member }} in {{ $labels.cluster }} are persistently
            behind. Their clients are acting on stale data, and the member is holding the pending events in memory.
          resolved: 'Watchers on member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} were not keeping up.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # There must be many watchers, and twice as many as a day ago: a cluster that is
      # simply large does not have a leak.
      # After a rolling restart, the same watchers are on fewer members, so their total must
      # have grown too.
      - alert: EtcdWatcherExplosion
        # Fires when a member has more than `watchers`, and twice as many as a day ago.
        expr: >-
          etcd_monitor:watchers > on (cluster) group_left () etcd_monitor:threshold{name="watchers"}
          and on (cluster, member)
          etcd_monitor:watchers > on (cluster, member) 2 * last_over_time(etcd_monitor:watchers[10m] offset 1d)
          unless on (cluster)
          sum by (cluster) (etcd_monitor:watchers) < 1.1 * sum by (cluster) (last_over_time(etcd_monitor:watchers[10m] offset 1d))
        for: 15m
        labels: {severity: warning, origin: exporter, kind: watcher_explosion, type: resource}
        annotations:
          summary: 'The number of watchers on {{ $labels.member }} in etcd cluster {{ $labels.cluster }} has doubled within a day.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} has {{ $value | printf "%.0f" }} watchers, more than twice as many
            as a day ago. Either a client is leaking watchers, or there are many new clients.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} had many more watchers than a day before.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # A slow leak is looked for in the total, because watchers move between members.
      - record: etcd_monitor:cluster_watchers
        expr: sum by (cluster) (etcd_monitor:watchers)

      # The mean of a whole day has no daily rhythm, and little noise.
      - record: etcd_monitor:cluster_watchers:avg1d
        expr: avg_over_time(etcd_monitor:cluster_watchers[1d])

      - record: etcd_monitor:cluster_watchers:delta1d
        expr: etcd_monitor:cluster_watchers:avg1d - last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 1d)

      - record: etcd_monitor:cluster_watchers:delta3d
        expr: etcd_monitor:cluster_watchers:avg1d - last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 3d)

      # A rollout raises the mean on two days at most, so each of the last three days must have added
      # a sixth of their total growth. The comparison with last week rules out a weekly rhythm.
      - record: etcd_monitor:watchers_growing
        expr: >-
          etcd_monitor:cluster_watchers:delta3d > 0.015 * etcd_monitor:cluster_watchers:avg1d
          and etcd_monitor:cluster_watchers:delta1d > etcd_monitor:cluster_watchers:delta3d / 6
          and last_over_time(etcd_monitor:cluster_watchers:delta1d[1h] offset 1d) > etcd_monitor:cluster_watchers:delta3d / 6
          and last_over_time(etcd_monitor:cluster_watchers:delta1d[1h] offset 2d) > etcd_monitor:cluster_watchers:delta3d / 6
          and etcd_monitor:cluster_watchers:avg1d > 1.05 * (
            last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 7d)
            or last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 3d)
          )

      # The mean shows that the growth has stopped, but the current number shows a repair much sooner.
      - record: etcd_monitor:watchers_settled
        expr: >-
          etcd_monitor:cluster_watchers:avg1d < 1.003 * last_over_time(etcd_monitor:cluster_watchers:avg1d[1h] offset 2d)
          or etcd_monitor:cluster_watchers < min_over_time(etcd_monitor:cluster_watchers[1h] offset 2d)

      # A slow leak stays near the limits for days, so the alert holds itself until the number
      # has settled. keep_firing_for bridges the restart of a member.
      - alert: EtcdWatcherLeak
        # Fires when a member has more than `watchers`, and their total has grown for three days.
        expr: >-
          max by (cluster) (etcd_monitor:cluster_watchers)
          and on (cluster) (
            etcd_monitor:watchers > on (cluster) group_left () etcd_monitor:threshold{name="watchers"}
            and on (cluster) etcd_monitor:watchers_growing
            or on (cluster) last_over_time(ALERTS{alertname="EtcdWatcherLeak",alertstate="firing"}[15m])
          )
          unless on (cluster) etcd_monitor:watchers_settled
        for: 30m
        keep_firing_for: 1h
        labels: {severity: warning, origin: exporter, kind: watcher_explosion, type: resource}
        annotations:
          summary: 'The number of watchers in etcd cluster {{ $labels.cluster }} has been growing for days.'
          description: >-
            {{ $labels.cluster }} reached {{ $value | printf "%.0f" }} watchers after days of steady growth. Either a client is
            leaking watchers, or new clients keep arriving. Each watcher uses memory.
          resolved: 'The number of watchers in etcd cluster {{ $labels.cluster }} was growing steadily.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # If etcd refuses to list the leases, those granted minus those revoked since a member
      # started are a lower bound.
      - alert: EtcdLeaseExplosion
        # Fires when there are more than `leases`.
        expr: >-
          (
            max by (cluster) (last_over_time(etcd_monitor_cluster_leases[10m]))
            or max by (cluster) (
              last_over_time(etcd_monitor_member_leases_granted_total[3m])
              - last_over_time(etcd_monitor_member_leases_revoked_total[3m])
            )
          )
          > on (cluster) etcd_monitor:threshold{name="leases"}
        for: 15m
        labels: {severity: warning, origin: exporter, kind: lease_explosion, type: resource}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} has too many leases.'
          description: >-
            {{ $labels.cluster }} has at least {{ $value | printf "%.0f" }} leases. The leader has to renew and checkpoint
            every one of them, and a new leader has to take them all over.
          resolved: 'Leases were piling up in etcd cluster {{ $labels.cluster }}.'
          command: etcd-monitor ctl ${cluster_flags} lease list | head -1
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
