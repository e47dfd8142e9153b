groups:
  # Which unreachable endpoints still matter.
  - name: etcd-monitor-endpoints
    rules:
      # Members that have left the member list of a working cluster in the last day. The value is a
      # timestamp, and server_id is etcd's own label for the member ID.
      - record: etcd_monitor:member_removed
        expr: >-
          max by (cluster, member_id, server_id) (
            (
              time() * label_replace(last_over_time(etcd_monitor_member_info[1h]), "server_id", "$1", "member_id", "(.*)")
              and on (cluster) (etcd_monitor_member_info and on (cluster) etcd_monitor_cluster_has_quorum == 1)
            )
            or etcd_monitor:member_removed > time() - 86400
          )
          unless on (cluster, member_id) etcd_monitor_member_info

      # Endpoints that cannot be measured. If a member was removed and all others respond, an
      # unreachable endpoint without a member is assumed to be left over from that member.
      - record: etcd_monitor:endpoint_unseen
        expr: |-
          group by (cluster, endpoint) (label_replace(label_join(
            etcd_monitor_member_unreachable{member!=""}
            # An endpoint without a member counts unless it is left over.
            or (etcd_monitor_member_unreachable unless on (cluster) (etcd_monitor:member_removed unless on (cluster) etcd_monitor:member_unseen))
            # It has a page, and its cluster cannot be measured.
            or (ALERTS{alertname="EtcdCertificateExpiring",severity="critical"} and on (cluster) etcd_monitor:cluster_unseen)
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)"))
