{{- include "etcd-monitor.defaults" . -}}
{{- if and (include "etcd-monitor.operator" .) (include "etcd-monitor.exporter" .) }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{- with include "etcd-monitor.unselected" (dict "root" . "kind" "Prometheus" "value" "prometheusOperator.labels") }}{{ . | nindent 0 }}{{ end }}
metadata:
  {{- include "etcd-monitor.selected" (dict "root" . "kind" "Prometheus" "selector" "ruleSelector") | nindent 2 }}
spec:
  groups:
    {{- include "etcd-monitor.groups" (dict "root" . "file" "files/etcd-monitor.rules.yml") | nindent 4 }}
    {{- if .Values.prometheusOperator.nativeRules }}
    {{- include "etcd-monitor.groups" (dict "root" . "file" "files/etcd-native.rules.yml") | nindent 4 }}
    {{- end }}
{{- end }}
