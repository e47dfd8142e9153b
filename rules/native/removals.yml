groups:
  # Removals that only an exporter can detect. Without one, this group records nothing.
  - name: etcd-native-removals
    rules:
      # The targets of members that have left the member list. Those without a label `cluster` are
      # matched by the ID alone.
      - record: etcd_server:target_removed
        expr: >-
          last_over_time(etcd_server:target[1h])
          and on (cluster, server_id) (etcd_monitor:member_removed or max by (server_id) (etcd_monitor:member_removed))
          unless on (cluster, job, instance) etcd_server_id
