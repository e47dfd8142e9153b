{{/*
Returns the PrometheusRules for .groups. The first is named NAME plus .suffix. Groups that do not fit continue in
further objects, so that rules can grow without breaking an upgrade. Each object gets the optional .annotations
and .comment.
*/}}
{{- define "etcd-monitor.ruleObjects" -}}
{{- $metadata := dict }}
{{- with .annotations }}{{ $_ := set $metadata "annotations" . }}{{ end }}

{{- range $i, $groups := include "etcd-monitor.ruleObjects.parts" . | fromJsonArray }}
{{- $name := print (include "etcd-monitor.name" $.root) $.suffix }}
{{- if $i }}{{ $name = print $name "-part-" (add1 $i) }}{{ end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "etcd-monitor.selection.metadata" (list $.root "PrometheusRule" (set $metadata "name" $name)) }}
spec:
  {{- with $.comment }}
  # {{ . }}
  {{- end }}
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
{{- end }}

{{/*
Divides .groups into lists that each fit into one object, and returns them as JSON. It fills each list before it
begins the next, because moving a group resets the state of its alerts.
*/}}
{{- define "etcd-monitor.ruleObjects.parts" -}}
{{- /*
The operator ignores an object whose rules exceed 512 KiB as YAML (ValidateRule in its pkg/operator/rules.go).
kubectl apply copies an object as JSON into an annotation, and Kubernetes allows 256 KiB of annotations. Both
limits leave room for what is added later, such as metadata.
*/}}
{{- $operatorLimit := 512000 }}
{{- $kubectlLimit := 260000 }}

{{- /* With longer names, no version of this chart has suited kubectl apply, so its limit would only move groups. */}}
{{- $names := "" }}
{{- if .root.Values.prometheusOperator.ownClustersOnly }}{{ $names = include "etcd-monitor.clusters" .root | fromJsonArray | join "|" }}{{ end }}
{{- $forKubectl := le (len $names) 320 }}

{{- $parts := list }}
{{- $part := list }}
{{- $used := 0 }}
{{- range .groups }}
{{- $size := list . | toYaml | len }}
{{- if gt $size $operatorLimit }}
{{- fail (printf "\n\nThe rule group %s is too large for the Prometheus Operator.\nWith prometheusOperator.ownClustersOnly, it lists every cluster or namespace: split them across several releases.\nOtherwise, shorten the texts in config.prometheus.custom_rules.\n" .name) }}
{{- end }}
{{- if $forKubectl }}{{ $size = toJson . | len }}{{ end }}

{{- if and $part (gt (add $used $size) (ternary $kubectlLimit $operatorLimit $forKubectl)) }}
{{- $parts = append $parts $part }}
{{- $part = list }}
{{- $used = 0 }}
{{- end }}
{{- $part = append $part . }}
{{- $used = add $used $size }}
{{- end }}
{{- append $parts $part | toJson }}
{{- end }}
