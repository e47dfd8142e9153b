# Generated from the Helm chart by `make manifests`. See docs/kubernetes.md.
---
# Source: etcd-monitor/templates/servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  labels:
    app.kubernetes.io/instance: etcd-monitor
    app.kubernetes.io/name: etcd-monitor
  name: etcd-monitor
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-monitor
      app.kubernetes.io/instance: etcd-monitor
  endpoints:
    - port: http
      interval: 15s
      scrapeTimeout: 10s
      # Keep the labels endpoint and member of the series.
      honorLabels: true
      # Where the operator is told to ignore honorLabels, this restores them.
      metricRelabelings:
        - {action: labelmap, regex: exported_(cluster|member|endpoint|service)}
        - {action: labeldrop, regex: exported_(cluster|member|endpoint|service)}
        # Only the series up needs the label that is added below.
        - {action: labeldrop, regex: etcd_node}
      relabelings:
        # The instance of a DaemonSet pod is its node. The pod's name would start
        # new series with every update.
        - {action: labeldrop, regex: pod|endpoint}
        - action: replace # the default; without it, Argo CD reports a difference
          sourceLabels: [__meta_kubernetes_pod_controller_kind, __meta_kubernetes_pod_node_name]
          regex: DaemonSet;(.+)
          targetLabel: instance
        # The node's address, by which the disk alerts find its node_exporter.
        - {action: replace, sourceLabels: [__address__], regex: "(.+):[0-9]+", targetLabel: etcd_node}
