{{/*
Helpers that get the chart's objects selected by a Prometheus or Alertmanager, here called a server. They follow the
Prometheus Operator's API reference: an empty selector matches everything, a null object selector matches nothing,
and a null namespace selector matches only the server's own namespace.
*/}}

{{/*
Returns JSON with the "metadata" for objects of a kind, and a "note" unless every server is known to select them.
Takes the root and the kind.
*/}}
{{- define "etcd-monitor.selection" -}}
{{- $root := index . 0 }}
{{- $kind := index . 1 }}
{{- $own := $root.Values.prometheusOperator.labels }}
{{- $by := get (dict
  "ServiceMonitor" (dict "server" "Prometheus" "field" "serviceMonitor" "value" "prometheusOperator.labels" "labels" dict)
  "PrometheusRule" (dict "server" "Prometheus" "field" "rule" "value" "prometheusOperator.labels" "labels" dict)
  "AlertmanagerConfig" (dict "server" "Alertmanager" "field" "alertmanagerConfig" "value" "alertmanager.labels" "labels" $root.Values.alertmanager.labels)) $kind }}
{{- $given := merge (dict) $by.labels $own }}

{{- /* Helm cannot test for a permission, so a user who may not list the servers sets the labels instead. */}}
{{- $servers := list }}
{{- if not $own }}{{ $servers = include "etcd-monitor.selection.servers" (list $root $by) | fromJsonArray }}{{ end }}

{{- $metadata := include "etcd-monitor.metadata" $root | fromYaml }}
{{- $labels := include "etcd-monitor.selection.labels" (list $servers $metadata.labels $given) | fromJson }}
{{- $_ := set $metadata "labels" $labels }}

{{- $reasons := list }}
{{- $doubts := list }}
{{- range $servers }}
{{- if not .watches }}
{{- $reasons = append $reasons (printf "%s does not select the namespace %s: change its %sNamespaceSelector." .name $root.Release.Namespace $by.field) }}
{{- else if not (include "etcd-monitor.selection.matches" (list .selector $labels)) }}
{{- $reasons = append $reasons (printf "%s has the %sSelector %s: change it, or set %s." .name $by.field (toJson .selector) $by.value) }}
{{- else if .needsLabels }}
{{- $doubts = append $doubts (printf "%s does not select the %s unless the labels of the namespace %s match %s, which Helm has not checked." .name $kind $root.Release.Namespace (toJson .needsLabels)) }}
{{- end }}
{{- end }}

{{- $note := "" }}
{{- if $own }}
{{- $note = printf "Helm has not checked that your %s selects the %s, because prometheusOperator.labels is set. Its %sSelector must match %s, and its %sNamespaceSelector must include %s." $by.server $kind $by.field $by.value $by.field $root.Release.Namespace }}
{{- else if not (or $servers $given) }}
{{- $note = printf "No %s was found, and helm template cannot look for one. If yours selects by label, it ignores the %s: set %s." $by.server $kind $by.value }}
{{- else if and $reasons (eq (len $reasons) (len $servers)) }}
{{- $note = printf "WARNING: no %s selects the %s. %s" $by.server $kind (join " " $reasons) }}
{{- else if $reasons }}
{{- $note = printf "Not every %s selects the %s, which may be intended. %s" $by.server $kind (join " " $reasons) }}
{{- end }}
{{- dict "metadata" $metadata "note" (prepend $doubts $note | compact | join " ") | toJson }}
{{- end }}

{{/* Returns an object's metadata field, after the note on the lookup. Takes the root, the kind and further metadata. */}}
{{- define "etcd-monitor.selection.metadata" -}}
{{- $selection := include "etcd-monitor.selection" . | fromJson }}
{{- if and $selection.note (not (first .).Values.prometheusOperator.labels) -}}
# {{ $selection.note }}
{{ end -}}
metadata:
  {{- merge (dict) (index . 2) $selection.metadata | toYaml | nindent 2 }}
{{- end }}

{{/* The notes on all kinds of objects that the release has, for NOTES.txt. */}}
{{- define "etcd-monitor.selection.notes" -}}
{{- $operator := include "etcd-monitor.operator" . }}
{{- $exporter := include "etcd-monitor.exporter" . }}
{{- range $kind, $exists := dict
  "ServiceMonitor" (and $operator $exporter)
  "PrometheusRule" (and $operator (or $exporter .Values.apiServer.quota))
  "AlertmanagerConfig" .Values.alertmanager.receivers }}
{{- if $exists }}
{{- with (include "etcd-monitor.selection" (list $ $kind) | fromJson).note }}

{{ wrap 110 . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Returns the servers as JSON: the "name" and object "selector" of each, and whether it "watches" the release's
namespace. If that depends on the namespace's labels, "needsLabels" has the selector: reading them would take a
permission that an installer need not have. The servers that do not watch come last. The others keep their order,
so that an upgrade does not move the objects between them. Takes the root and a row of the table in etcd-monitor.selection.
*/}}
{{- define "etcd-monitor.selection.servers" -}}
{{- $nameLabel := "kubernetes.io/metadata.name" }}
{{- $known := dict $nameLabel (first .).Release.Namespace }}
{{- $by := last . }}
{{- $watching := list }}
{{- $others := list }}
{{- range (include "etcd-monitor.lookup" $by.server | fromJson).items }}
{{- $spec := .spec | default dict }}
{{- $namespaces := index $spec (print $by.field "NamespaceSelector") }}
{{- if not (kindIs "map" $namespaces) }}{{ $namespaces = dict "matchLabels" (dict $nameLabel .metadata.namespace) }}{{ end }}
{{- $server := dict "name" (print .metadata.namespace "/" .metadata.name) "selector" (index $spec (print $by.field "Selector")) }}

{{- $onName := list }}
{{- range include "etcd-monitor.selection.requirements" $namespaces | fromJsonArray }}
{{- if eq .key $nameLabel }}{{ $onName = append $onName . }}{{ else }}{{ $_ := set $server "needsLabels" $namespaces }}{{ end }}
{{- end }}
{{- $_ := set $server "watches" (include "etcd-monitor.selection.matches" (list (dict "matchExpressions" $onName) $known)) }}
{{- if $server.watches }}{{ $watching = append $watching $server }}{{ else }}{{ $others = append $others $server }}{{ end }}
{{- end }}
{{- concat $watching $others | default list | toJson }}
{{- end }}

{{/* Returns labels that suit as many servers as possible, as JSON. Takes the servers, the chart's labels and the user's labels. */}}
{{- define "etcd-monitor.selection.labels" -}}
{{- $servers := index . 0 }}
{{- $given := index . 2 }}

{{- /* matchLabels leave no choice, so they come first. */}}
{{- $labels := deepCopy $given }}
{{- range $servers }}{{ if .watches }}{{ $labels = merge $labels ((.selector).matchLabels | default dict) }}{{ end }}{{ end }}
{{- $labels = merge $labels (index . 1) }}
{{- $fixed := deepCopy $labels }}

{{- range $server := $servers }}
{{- $trial := include "etcd-monitor.selection.satisfy" (list (.selector | default dict) $labels) | fromJson }}
{{- $trial = mergeOverwrite $trial $fixed }}
{{- $isBetter := include "etcd-monitor.selection.matches" (list .selector $trial) }}
{{- range $servers }}
{{- $takesPrecedence := or .watches (not $server.watches) }}
{{- $before := include "etcd-monitor.selection.matches" (list .selector $labels) }}
{{- $after := include "etcd-monitor.selection.matches" (list .selector $trial) }}
{{- if and $takesPrecedence $before (not $after) }}{{ $isBetter = "" }}{{ end }}
{{- end }}
{{- if $isBetter }}{{ $labels = $trial }}{{ end }}
{{- end }}
{{- toJson $labels }}
{{- end }}

{{/* Returns the labels as JSON, with the values that a selector asks for. Takes the selector and the labels. */}}
{{- define "etcd-monitor.selection.satisfy" -}}
{{- $labels := deepCopy (last .) }}
{{- $requirements := include "etcd-monitor.selection.requirements" (first .) | fromJsonArray }}
{{- range $wanted := $requirements }}
{{- $onKey := list }}
{{- range $requirements }}{{ if eq .key $wanted.key }}{{ $onKey = append $onKey . }}{{ end }}{{ end }}
{{- range get (dict "In" (get . "values") "Exists" (list "true")) .operator | default list }}
{{- if not (include "etcd-monitor.selection.matches" (list (dict "matchExpressions" $onKey) $labels)) }}{{ $_ := set $labels $wanted.key . }}{{ end }}
{{- end }}
{{- end }}
{{- toJson $labels }}
{{- end }}

{{/* "yes" if a selector matches. Takes the selector, which may be null, and the labels. */}}
{{- define "etcd-monitor.selection.matches" -}}
{{- $selector := index . 0 }}
{{- $labels := index . 1 }}
{{- $matches := kindIs "map" $selector }}
{{- range include "etcd-monitor.selection.requirements" ($selector | default dict) | fromJsonArray }}
{{- $exists := hasKey $labels .key }}
{{- $in := and $exists (has (get $labels .key) (get . "values" | default list)) }}
{{- $matches = and $matches (get (dict "In" $in "NotIn" (not $in) "Exists" $exists "DoesNotExist" (not $exists)) .operator) }}
{{- end }}
{{- if $matches }}yes{{ end }}
{{- end }}

{{/* Returns a selector's matchLabels and matchExpressions as one JSON list of expressions. */}}
{{- define "etcd-monitor.selection.requirements" -}}
{{- $all := .matchExpressions | default list }}
{{- range $key, $value := .matchLabels }}{{ $all = append $all (dict "key" $key "operator" "In" "values" (list $value)) }}{{ end }}
{{- toJson $all }}
{{- end }}

{{/*
Returns the servers of a kind in all namespaces as JSON. A template cannot
catch a forbidden lookup, but Helm's error quotes the name of the template, so that name carries the advice.
*/}}
{{- define "etcd-monitor.lookup" -}}
{{- template "If this lookup is forbidden, set prometheusOperator.labels to the labels that your Prometheus selects, such as release=STACK. The chart then skips the lookup." . }}
{{- end }}

{{- define "If this lookup is forbidden, set prometheusOperator.labels to the labels that your Prometheus selects, such as release=STACK. The chart then skips the lookup." -}}
{{- lookup "monitoring.coreos.com/v1" . "" "" | toJson }}
{{- end }}
