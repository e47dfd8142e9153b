{{- include "etcd-monitor.defaults" . -}}
{{- if and (include "etcd-monitor.operator" .) (include "etcd-monitor.exporter" .) }}
{{- $scoped := .Values.prometheusOperator.ownClustersOnly }}
{{- if $scoped }}{{ include "etcd-monitor.scope.check" . }}{{ end }}

{{- /*
A single PrometheusRule would be too large for kubectl apply. The split is fixed, because moving a group resets the
state of its alerts. internal/alerting/rulefile/prometheusrule.go has the same list, and a test compares the two.
*/}}
{{- $additional := list "backups" "benchmark" "causes" "duties" "growth" "input" "keys" "latency-bounds" "members" "raft" "resources" "restarts" "returns" "thresholds" "writes" }}
{{- $bySuffix := dict "" list "-additional" list }}
{{- range include "etcd-monitor.groups" (dict "root" . "file" "files/etcd-monitor.rules.yml") | fromYamlArray }}
{{- $suffix := ternary "-additional" "" (has (trimPrefix "etcd-monitor-" .name) $additional) }}
{{- $_ := set $bySuffix $suffix (append (get $bySuffix $suffix) .) }}
{{- end }}
{{- if .Values.prometheusOperator.nativeRules }}
{{- $_ := set $bySuffix "-native" (include "etcd-monitor.groups" (dict "root" . "file" "files/etcd-native.rules.yml") | fromYamlArray) }}
{{- end }}

{{- $metadata := include "etcd-monitor.selected" (dict "root" . "kind" "Prometheus" "selector" "ruleSelector") | fromYaml }}
{{- $unselected := include "etcd-monitor.unselected" (dict "root" . "kind" "Prometheus" "value" "prometheusOperator.labels") }}
{{- range $suffix, $groups := $bySuffix }}
{{- $text := toYaml $groups }}
{{- /* The operator ignores an object whose rules exceed 512 KiB. */}}
{{- if and $scoped (gt (len $text) 500000) }}
{{- fail "\n\nThe rules are too large for the Prometheus Operator, because prometheusOperator.ownClustersOnly lists every cluster or namespace in them.\nSplit the clusters across several releases, or disable ownClustersOnly.\n" }}
{{- end }}
{{- include "etcd-monitor.customRules.fit" (list $ $text) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{- with $unselected }}{{ . | nindent 0 }}{{ end }}
metadata:
  {{- merge (dict "name" (print $metadata.name $suffix)) $metadata | toYaml | nindent 2 }}
  {{- if $scoped }}
  annotations:
    etcd.clay.io/clusters: {{ include "etcd-monitor.clusters" $ | quote }}
  {{- end }}
spec:
  {{- if not $scoped }}
  # These cover all clusters. Beside another release or alias, alerts fire twice: set prometheusOperator.ownClustersOnly.
  {{- end }}
  groups:
    {{- $text | nindent 4 }}
{{- end }}
{{- end }}
