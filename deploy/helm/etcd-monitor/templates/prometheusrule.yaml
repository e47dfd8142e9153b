{{- include "etcd-monitor.defaults" . -}}
{{- if and (include "etcd-monitor.operator" .) (include "etcd-monitor.exporter" .) }}
{{- $groups := include "etcd-monitor.groups" (dict "root" . "file" "files/etcd-monitor.rules.yml") }}
{{- if .Values.prometheusOperator.nativeRules }}
{{- $groups = print $groups "\n" (include "etcd-monitor.groups" (dict "root" . "file" "files/etcd-native.rules.yml")) }}
{{- end }}

{{- $scoped := .Values.prometheusOperator.ownClustersOnly }}
{{- if $scoped }}
{{- include "etcd-monitor.scope.check" . }}
{{- /* The operator ignores an object whose rules exceed 512 KiB. */}}
{{- if gt (len $groups) 500000 }}
{{- fail "\n\nWith prometheusOperator.ownClustersOnly, the names of so many clusters or namespaces make the rules too large for the Prometheus Operator.\nDivide them among several releases, or turn that value off.\n" }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{- with include "etcd-monitor.unselected" (dict "root" . "kind" "Prometheus" "value" "prometheusOperator.labels") }}{{ . | nindent 0 }}{{ end }}
metadata:
  {{- include "etcd-monitor.selected" (dict "root" . "kind" "Prometheus" "selector" "ruleSelector") | nindent 2 }}
  {{- if $scoped }}
  annotations:
    etcd.clay.io/clusters: {{ include "etcd-monitor.clusters" . | quote }}
  {{- end }}
spec:
  {{- if not $scoped }}
  # These cover all clusters. Beside another release or alias, alerts fire twice: set prometheusOperator.ownClustersOnly.
  {{- end }}
  groups:
    {{- $groups | nindent 4 }}
{{- end }}
