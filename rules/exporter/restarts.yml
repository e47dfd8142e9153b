groups:
  # Restarts between two scrapes, which EtcdLatencySLOBurn ignores.
  - name: etcd-monitor-restarts
    rules:
      # Members that have just restarted, although no scrape saw them down.
      - record: etcd_monitor:member_restarted
        expr: |-
          group by (cluster, member) (
            resets(etcd_monitor_member_cpu_seconds_total[8m]) == 1
            # A slow crash loop.
            unless (resets(etcd_monitor_member_cpu_seconds_total[1h]) >= 3 and resets(etcd_monitor_member_cpu_seconds_total[25m]) > 1)
          )
          unless on (cluster, member) min_over_time(etcd_monitor_member_up[8m]) == 0
          # A fast crash loop or an outage.
          unless on (cluster) (resets(etcd_monitor_member_cpu_seconds_total[8m]) > 1 or min_over_time(etcd_monitor_cluster_has_quorum[8m]) == 0)

      # The part of the bad probes that is due to one restart between two scrapes. These probes still
      # use up the error budget, because the restart may be the first of a crash loop. For the same
      # reason, the alerts subtract them only when `for` is about to elapse.
      # Tested in internal/tests/ruletest/restarts_test.go.
      - record: etcd_monitor:probes_restart:rate5m
        expr: |-
          (
            sum by (cluster, member, op) (
              rate(etcd_monitor_probe_errors_total{reason=~"refused|unreachable|timeout|no_leader|other"}[5m])
              # The failures were brief and are over.
              and changes(etcd_monitor_probe_errors_total[5m]) <= 3
              and irate(etcd_monitor_probe_errors_total[5m]) == 0
            )
            and on (cluster, member) etcd_monitor:member_restarted
          )
          or on (cluster, member, op) 0 * etcd_monitor:probes:rate5m

      # The rate of a single restart lasts for a sixth of the 30 minutes. In a crash loop, there is no series.
      - record: etcd_monitor:probes_bad_without_restart:ratio30m
        expr: >-
          quantile by (cluster, op) (0.5,
            (avg_over_time(etcd_monitor:probes_bad:rate5m[30m]) - max_over_time(etcd_monitor:probes_restart:rate5m[30m]) / 6)
            / avg_over_time(etcd_monitor:probes:rate5m[30m])
          )
          unless on (cluster) resets(etcd_monitor_member_cpu_seconds_total[25m]) > 1
