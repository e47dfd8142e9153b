groups:
  # Which silent endpoints still matter.
  - name: etcd-monitor-endpoints
    rules:
      # Endpoints that do not respond, and those of unseen clusters that a page names.
      - record: etcd_monitor:endpoint_unseen
        expr: >-
          group by (cluster, endpoint) (label_replace(
            etcd_monitor_member_unreachable
            or (ALERTS{alertname="EtcdCertificateExpiring",severity="critical"} and on (cluster) etcd_monitor:cluster_unseen)
          , "endpoint", "$1", "exported_endpoint", "(.+)"))
