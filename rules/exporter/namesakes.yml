groups:
  # Different clusters under one name, such as "default". The pages combine all exporters of a name, and
  # believe the one with the best news. These series repeat that for each `subject`, so that a healthy
  # cluster cannot hide its namesake's outage. At a site without namesakes, they are empty.
  # An exporter forgets the ID before a restore when it restarts, so a 0 counts for a day.
  # Tested in internal/tests/ruletest/namesakes_test.go.
  - name: etcd-monitor-namesakes
    rules:
      # The exporters' own identities. An exporter that is no longer a target has none.
      - record: etcd_monitor:identity
        expr: >-
          group by (cluster, subject) ((
            etcd_monitor_cluster_identity
            or ignoring (subject) (last_over_time(etcd_monitor_cluster_identity[5m]) and on (job, instance) up)
          ) == 1)

      - record: etcd_monitor:namesake
        expr: etcd_monitor:identity and on (cluster) count by (cluster) (etcd_monitor:identity) > 1

      # As in EtcdQuorumLost. Adding 2 makes a current sample win over the best recent one.
      - record: etcd_monitor:namesake_has_quorum
        expr: |-
          max by (cluster, subject) (
            (
              2 + (
                (
                  min_over_time(etcd_monitor_cluster_has_quorum[2m])
                  and resets(etcd_monitor_cluster_has_quorum[20m]) >= 4 and avg_over_time(etcd_monitor_cluster_has_quorum[20m]) < 0.9
                )
                or etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m])
              )
              or max_over_time(etcd_monitor_cluster_has_quorum[5m])
            )
            + ignoring (subject) group_right () 0 * (last_over_time(etcd_monitor_cluster_identity[5m]) or last_over_time(etcd_monitor_cluster_identity[1d]) == 0)
          ) % 2
          and on (cluster, subject) etcd_monitor:namesake

      # As in EtcdClusterUnreachable.
      - record: etcd_monitor:namesake_up
        expr: |-
          max by (cluster, subject) (
            (
              2 + (
                (
                  min_over_time(etcd_monitor_cluster_up[3m])
                  and resets(etcd_monitor_cluster_up[20m]) >= 4 and avg_over_time(etcd_monitor_cluster_up[20m]) < 0.9
                )
                or etcd_monitor_cluster_up or last_over_time(etcd_monitor_cluster_up[1m])
              )
              or max_over_time(etcd_monitor_cluster_up[5m])
            )
            + ignoring (subject) group_right () 0 * (last_over_time(etcd_monitor_cluster_identity[5m]) or last_over_time(etcd_monitor_cluster_identity[1d]) == 0)
          ) % 2
          and on (cluster, subject) etcd_monitor:namesake

      # As in EtcdNewConnectionsFailing.
      - record: etcd_monitor:namesake_accepts_connections
        expr: >-
          max by (cluster, subject) (
            last_over_time(etcd_monitor_cluster_accepts_connections[150s])
            + ignoring (subject) group_right () 0 * last_over_time(etcd_monitor_cluster_identity[5m])
          )
          and on (cluster, subject) etcd_monitor:namesake

      # Namesakes whose quorum cannot be checked, although an exporter has confirmed it before. The value
      # is 1 if they respond, and only a login or the like fails.
      - record: etcd_monitor:namesake_quorum_unknown
        expr: >-
          max by (cluster, subject) (
            (
              max without (reason) (
                last_over_time(etcd_monitor_cluster_quorum_unknown{reason!~"no_answer|tls"}[2m])
                or 0 * last_over_time(etcd_monitor_cluster_quorum_unknown[2m])
              )
              and max_over_time(etcd_monitor_cluster_has_quorum[1d]) == 1
            )
            + ignoring (subject) group_right () 0 * last_over_time(etcd_monitor_cluster_identity[5m])
          )
          and on (cluster, subject) etcd_monitor:namesake
          unless on (cluster, subject) (
            last_over_time(etcd_monitor_cluster_identity[5m])
            and ignoring (subject) (etcd_monitor_cluster_has_quorum or last_over_time(etcd_monitor_cluster_has_quorum[1m]))
          )

      # Exporters that are down or gone, and whose cluster no other exporter is known to watch. The others
      # may have been restarted since a restore, so their identities of the last day count. For one
      # without any, the name has to do.
      - record: etcd_monitor:exporter_without_peer
        expr: >-
          group by (cluster, job, instance) (last_over_time(etcd_monitor_cluster_identity[1d]) == 1)
          unless on (cluster, job, instance) (
            last_over_time(etcd_monitor_cluster_identity[1d]) == 1
            and on (cluster, subject) (last_over_time(etcd_monitor_cluster_identity[1d]) and on (cluster, job, instance) etcd_monitor_cluster_up)
          )
          unless on (cluster) (etcd_monitor_cluster_up unless ignoring (subject) etcd_monitor_cluster_identity)

      # Names of which one cluster cannot be measured. What the others report does not end a page.
      - record: etcd_monitor:namesake_unseen
        expr: >-
          group by (cluster) (
            etcd_monitor:namesake_up == 0 or etcd_monitor:namesake_quorum_unknown
            or (
              etcd_monitor:exporter_missed and on (cluster) etcd_monitor_cluster_up
              unless on (cluster, job, instance) (etcd_monitor_cluster_up or last_over_time(etcd_monitor_cluster_up[1m]))
            )
          )
