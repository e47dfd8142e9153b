{{/*
prometheusOperator.ownClustersOnly: every selector of the rules gets matchers for this release.

Series are chosen by the name of their cluster, and not by a new label. So pushed series count too, and
recorded series keep their labels: a second copy with other labels would break the joins of any rules that
cover all clusters.

Prometheus parses a rule at each evaluation, and compiles any pattern that is not a plain list of names.
internal/base/promql/scope.go knows the added matchers by their form.
*/}}

{{/* The value of the label etcd_monitor_release. Each alias has its own. */}}
{{- define "etcd-monitor.release" -}}
{{ .Release.Namespace }}/{{ include "etcd-monitor.name" . }}
{{- end }}

{{/* A pattern for that label. It admits alerts without it: test alerts, and pages from before the value was set. */}}
{{- define "etcd-monitor.release.pattern" -}}
|{{ include "etcd-monitor.release" . | replace "." "[.]" }}
{{- end }}

{{/* Patterns for the names of this release's clusters, as a JSON list. */}}
{{- define "etcd-monitor.clusters" -}}
{{- $config := include "etcd-monitor.config" . | fromYaml }}
{{- $patterns := list }}
{{- range $config.clusters | default (compact (list $config.etcd)) }}
{{- $patterns = append $patterns (.name | default "default" | toString | regexQuoteMeta) }}
{{- end }}
{{- if .Values.operator.enabled }}
{{- range .Values.operator.namespaces | default (list .Release.Namespace) }}
{{- $patterns = append $patterns (print (replace "*" ".+" .) "/.+") }}
{{- end }}
{{- end }}
{{- toJson $patterns }}
{{- end }}

{{/* Refuses values with which the rules would not find the series of this release. */}}
{{- define "etcd-monitor.scope.check" -}}
{{- range .Values.extraArgs }}
{{- if regexMatch `^--?(cluster\.name|prometheus\.cluster-label)(=|$)` . }}
{{- fail (printf "\n\nprometheusOperator.ownClustersOnly cannot be combined with %s in extraArgs: use clusterName or config instead.\n" .) }}
{{- end }}
{{- end }}

{{- $cluster := (include "etcd-monitor.site" . | fromYaml).cluster }}
{{- range $key, $labels := dict "relabelings" (list "namespace" "service") "metricRelabelings" (list "namespace" "service" $cluster) }}
{{- range $step := get $.Values.prometheusOperator.endpoint $key | default list }}
{{- $action := $step.action | default "replace" | lower }}
{{- range $labels }}
{{- $named := regexMatch (printf "^(?:%v)$" ($step.regex | default ".*")) . }}
{{- $written := and (eq ($step.targetLabel | default "") .) (not (hasSuffix "equal" $action)) }}
{{- if or $written (eq $action (ternary "labeldrop" "labelkeep" $named)) }}
{{- fail (printf "\n\nprometheusOperator.ownClustersOnly needs the %s label, but prometheusOperator.endpoint.%s changes it: remove that relabelling rule.\n" . $key) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Limits the .groups of the exporter's rules, or of the .native ones, in place. */}}
{{- define "etcd-monitor.scope" -}}
{{- $root := .root }}
{{- $site := include "etcd-monitor.site" $root | fromYaml }}
{{- $release := include "etcd-monitor.release" $root }}

{{- /* A series without a cluster counts for every release: two alerts are better than none. */}}
{{- $names := include "etcd-monitor.clusters" $root | fromJsonArray | join "|" }}
{{- $byCluster := printf "%s=~%q" $site.cluster (print "|" $names) }}
{{- /* With "=", absent() would copy the labels to the alert. */}}
{{- $byTarget := printf "namespace=~%q,service=~%q" $root.Release.Namespace (include "etcd-monitor.name.service" $root) }}
{{- $byRelease := printf "etcd_monitor_release=%q" $release }}
{{- $ofAlerts := printf "etcd_monitor_release=~%q" (include "etcd-monitor.release.pattern" $root) }}
{{- /* Native alerts may have a job as their cluster. */}}
{{- if not .native }}{{ $ofAlerts = print $byCluster "," $ofAlerts }}{{ end }}

{{- /* These series are about an exporter, and have no cluster. */}}
{{- $scraped := `^(up|etcd_monitor_(build_info|config_\w+|storage_\w+))$` }}
{{- $recorded := list "etcd_monitor:exporter_audience" "etcd_monitor:exporter_seen" }}

{{- /* A token is a comment, a string, a list of labels, the start of a call, a word with its matchers, or what lies between. */}}
{{- $string := `"(\\.|[^"\\])*"|'(\\.|[^'\\])*'` }}
{{- $token := printf `#.*|%s|(by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)|\w+\(|[\w:]+(\{(%s|[^}])*\})?|[^\w:"'#]+` $string $string }}

{{- range .groups }}{{ range .rules }}
{{- $expr := "" }}
{{- /* Comment lines and indentation are dropped, because the added matchers bring the rules close to the size limit of kubectl apply. */}}
{{- range regexFindAll $token (regexReplaceAll `(?m)^ *#.*\n|^ +` .expr "") -1 }}
{{- $parts := splitn "{" 2 . }}
{{- $name := $parts._0 }}
{{- $isMetric := or (has $name (list "up" "ALERTS")) (and (contains "_" $name) (regexMatch `^[\w:]+$` $name) (not (hasPrefix "group_" $name))) }}
{{- if $isMetric }}
{{- $matchers := $byCluster }}
{{- if hasPrefix "ALERTS" $name }}{{ $matchers = $ofAlerts }}
{{- else if has $name $recorded }}{{ $matchers = $byRelease }}
{{- else if and (not $.native) (regexMatch $scraped $name) }}{{ $matchers = $byTarget }}
{{- end }}
{{- $expr = print $expr $name "{" $matchers (ternary (print "," $parts._1) "}" (contains "{" .)) }}
{{- else }}{{ $expr = print $expr . }}
{{- end }}
{{- end }}
{{- $_ := set . "expr" $expr }}
{{- if has .record $recorded }}{{ $_ := set . "labels" (merge (dict "etcd_monitor_release" $release) (.labels | default dict)) }}{{ end }}
{{- end }}{{ end }}
{{- end }}
