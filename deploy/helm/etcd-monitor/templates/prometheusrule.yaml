{{- include "etcd-monitor.defaults" . -}}
{{- if and (include "etcd-monitor.operator" .) (include "etcd-monitor.exporter" .) }}
{{- $scoped := .Values.prometheusOperator.ownClustersOnly }}
{{- if $scoped }}{{ include "etcd-monitor.scope.check" . }}{{ end }}

{{- /*
A single PrometheusRule would be too large for kubectl apply. The split is fixed, because moving a group resets the
state of its alerts. internal/alerting/rulefile/prometheusrule.go has the same list, and a test compares the two.
*/}}
{{- $additional := list "availability" "backups" "benchmark" "causes" "duties" "growth" "growth-trends" "identity" "input" "keys" "members" "raft" "resources" "restarts" "returns" "thresholds" "writes" "yesterday" }}
{{- $bySuffix := dict "" list "-additional" list }}
{{- range include "etcd-monitor.groups" (dict "root" . "file" "files/etcd-monitor.rules.yml") | fromYamlArray }}
{{- $suffix := ternary "-additional" "" (has (trimPrefix "etcd-monitor-" .name) $additional) }}
{{- $_ := set $bySuffix $suffix (append (get $bySuffix $suffix) .) }}
{{- end }}
{{- if .Values.prometheusOperator.nativeRules }}
{{- $_ := set $bySuffix "-native" (include "etcd-monitor.groups" (dict "root" . "file" "files/etcd-native.rules.yml") | fromYamlArray) }}
{{- end }}
{{- /* Not "-data-volume": a site may have applied the output of "render" under that name, and Helm would refuse the upgrade. */}}
{{- if include "etcd-monitor.disks" . | fromJsonArray }}
{{- $_ := set $bySuffix "-disks" (include "etcd-monitor.groups" (dict "root" . "file" "files/data-volume.yml") | fromYamlArray) }}
{{- end }}

{{- $common := dict "root" . }}
{{- if $scoped }}
{{- $_ := set $common "annotations" (dict "etcd.clay.io/clusters" (include "etcd-monitor.clusters" .)) }}
{{- else }}
{{- $_ := set $common "comment" "These cover all clusters. Beside another release or alias, alerts fire twice: set prometheusOperator.ownClustersOnly." }}
{{- end }}
{{- range $suffix, $groups := $bySuffix }}
{{- include "etcd-monitor.ruleObjects" (merge (dict "suffix" $suffix "groups" $groups) $common) }}
{{- end }}
{{- end }}
