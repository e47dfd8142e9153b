groups:
  # Several clusters under one name, as in a job whose targets have no `cluster` label. There, only
  # a member's peers can speak for its cluster. Elsewhere, these series are empty.
  # Tested in internal/tests/ruletest/namesakes_test.go.
  - name: etcd-native-namesakes
    rules:
      - record: etcd_server:leaders
        expr: count by (cluster, job, via) (etcd_server:leader)

      # Names under which several leaders have worked at the same time. A restored cluster is no namesake
      # of what is left of the old one.
      - record: etcd_server:name_shared
        expr: group by (cluster, job, via) (min_over_time(etcd_server:leaders[5m]) > 1)

      # The peers of each member, by their IDs. A series without an ID stands for the member itself.
      - record: etcd_server:namesake_peer
        expr: >-
          group by (cluster, job, via, instance, server_id) (label_replace(label_replace(label_join(
            etcd_network_peer_round_trip_time_seconds_count or etcd_network_peer_round_trip_time_seconds or etcd_server_id
          , "was", "", "job"), "job", "", "cluster", ".+"), "server_id", "$1", "To", "(.*)"))
          and on (cluster, job, via) last_over_time(etcd_server:name_shared[1d])

      # Whether any peer of a member sees a leader, 1 or 0. It is absent if none of them is scraped.
      - record: etcd_server:peers_have_leader
        expr: >-
          max by (cluster, job, via, instance) (
            last_over_time(etcd_server:namesake_peer[1d]) * on (cluster, job, via, server_id) group_left ()
            max by (cluster, job, via, server_id) (label_replace(label_join(
              (etcd_server_id or last_over_time(etcd_server_id[1m])) * on (cluster, job, instance) group_left ()
              max by (cluster, job, instance) (etcd_server_has_leader or last_over_time(etcd_server_has_leader[1m]))
            , "was", "", "job"), "job", "", "cluster", ".+"))
          )

      # A member has no leader, and neither has any of its peers.
      - record: etcd_server:namesake_leaderless
        expr: >-
          group by (cluster, job, via) (
            (etcd_server:has_leader or last_over_time(etcd_server:has_leader[1m])) == 0
            and on (cluster, job, via, instance) last_over_time(etcd_server:namesake_peer{server_id!=""}[1d])
            unless on (cluster, job, via, instance) etcd_server:peers_have_leader == 1
          )

      # A member is still a target, but neither it nor any of its peers can be scraped. This lasts a day.
      - record: etcd_server:namesake_unreachable
        expr: >-
          group by (cluster, job, via) (
            label_replace(label_join(
              etcd_server:target and on (cluster, job, instance) max by (cluster, job, instance) (up) == 0
            , "was", "", "job"), "job", "", "cluster", ".+")
            unless on (cluster, job, via, instance) (etcd_server:has_leader or last_over_time(etcd_server:has_leader[1m]))
            and on (cluster, job, via, instance) last_over_time(etcd_server:namesake_peer[1d])
            unless on (cluster, job, via, instance) etcd_server:peers_have_leader
          )
