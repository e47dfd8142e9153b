groups:
  # Which silent endpoints still matter.
  - name: etcd-monitor-endpoints
    rules:
      # Members that the list of a working cluster has lost in the last day. The value is a time,
      # and server_id is etcd's own label for the ID.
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

      # Endpoints that do not respond, and those of unseen clusters that a page names. If a member
      # was removed and all others respond, an endpoint without a member is taken to be left over.
      - record: etcd_monitor:endpoint_unseen
        expr: >-
          group by (cluster, endpoint) (label_replace(
            etcd_monitor_member_unreachable{member!=""}
            or (etcd_monitor_member_unreachable unless on (cluster) (etcd_monitor:member_removed unless on (cluster) etcd_monitor:member_unseen))
            or (ALERTS{alertname="EtcdCertificateExpiring",severity="critical"} and on (cluster) etcd_monitor:cluster_unseen)
          , "endpoint", "$1", "exported_endpoint", "(.+)"))
