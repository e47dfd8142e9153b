apiVersion: monitoring.coreos.com/v1
kind: Prometheus
metadata: {name: stack}
spec:
  scrapeInterval: 30s
  evaluationInterval: 30s
  ruleSelector: {matchLabels: {release: {{ .Release.Name }}}}
  ruleNamespaceSelector: {}
  serviceMonitorSelector: {matchLabels: {release: {{ .Release.Name }}}}
  serviceMonitorNamespaceSelector: {}
  alerting:
    alertmanagers: [{namespace: {{ .Release.Namespace }}, name: alertmanager-operated, port: web}]
---
apiVersion: monitoring.coreos.com/v1
kind: Alertmanager
metadata: {name: stack}
spec:
  alertmanagerConfigSelector: {}
  alertmanagerConfigNamespaceSelector: {}
---
apiVersion: v1
kind: Secret
metadata: {name: alertmanager-stack}
stringData:
  alertmanager.yaml: |
    route: {receiver: "null", group_by: [namespace]}
    receivers: [{name: "null"}]
    inhibit_rules:
      - {source_matchers: [severity=critical], target_matchers: ['severity=~"warning|info"'], equal: [namespace, alertname]}
      - {source_matchers: [severity=warning], target_matchers: [severity=info], equal: [namespace, alertname]}
      - {source_matchers: [alertname=InfoInhibitor], target_matchers: [severity=info], equal: [namespace]}
---
apiVersion: v1
kind: Service
metadata: {name: kube-etcd, namespace: kube-system, labels: {app: kube-etcd}}
spec:
  clusterIP: None
  ports: [{name: http-metrics, port: 2381}]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: kube-etcd, labels: {release: {{ .Release.Name }}}}
spec:
  selector: {matchLabels: {app: kube-etcd}}
  namespaceSelector: {matchNames: [kube-system]}
  endpoints: [{port: http-metrics}]
