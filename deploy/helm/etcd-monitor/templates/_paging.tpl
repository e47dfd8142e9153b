{{/* Returns those of alertmanager.receivers that have a channel, as YAML. */}}
{{- define "etcd-monitor.receivers" -}}
{{- $receivers := dict }}
{{- range $name, $channels := .Values.alertmanager.receivers }}
{{- if values ($channels | default dict) | compact }}{{ $_ := set $receivers $name $channels }}{{ end }}
{{- end }}
{{- toYaml $receivers }}
{{- end }}

{{/* Returns the name of the receiver for pages: the most urgent one that has a channel. The watchdog's does not count. */}}
{{- define "etcd-monitor.pageReceiver" -}}
{{- $receivers := include "etcd-monitor.receivers" . | fromYaml }}
{{- if $receivers.critical }}critical{{ else if $receivers.warning }}warning{{ else if $receivers.info }}info{{ end }}
{{- end }}

{{/* Returns a regular expression for the clusters in config.alerts.no_paging, or nothing if there are none. */}}
{{- define "etcd-monitor.noPaging.pattern" -}}
{{- $patterns := list }}
{{- range (.Values.config.alerts).no_paging }}
{{- $patterns = append $patterns (toString . | regexQuoteMeta) }}
{{- end }}
{{- join "|" $patterns }}
{{- end }}

{{/*
Returns the receivers for those clusters as YAML: one named SEVERITY-no-paging for each severity that can page.
It chooses their channels as internal/config/alerts_no_paging.go does.
*/}}
{{- define "etcd-monitor.noPaging.receivers" -}}
{{- $receivers := dict }}
{{- if include "etcd-monitor.noPaging.pattern" . }}
{{- $quiet := dict "warning" (dict) "info" (dict) }}
{{- range $severity, $channels := pick .Values.alertmanager.receivers "warning" "info" }}
{{- range $kind, $configs := $channels }}
{{- if and $configs (ne $kind "pagerdutyConfigs") }}{{ $_ := set (get $quiet $severity) $kind $configs }}{{ end }}
{{- end }}
{{- end }}
{{- if not $quiet.warning }}
{{- fail "\n\nconfig.alerts.no_paging leaves no channel for the critical alerts of these clusters: give alertmanager.receivers.warning a channel other than PagerDuty.\n" }}
{{- end }}

{{- $_ := set $receivers "critical-no-paging" $quiet.warning }}
{{- range $severity, $channels := $quiet }}
{{- if (get $.Values.alertmanager.receivers $severity | default dict).pagerdutyConfigs }}
{{- $_ := set $receivers (print $severity "-no-paging") ($channels | default $quiet.warning) }}
{{- end }}
{{- end }}
{{- end }}
{{- toYaml $receivers }}
{{- end }}

{{/* Returns warnings, one per line, if a cluster in config.alerts.no_paging may page all the same. */}}
{{- define "etcd-monitor.noPaging.warnings" -}}
{{- if and (.Values.config.alerts).no_paging .Values.alertmanager.receivers }}
{{- include "etcd-monitor.noPaging.warnings.names" . }}

{{- $changesRoute := false }}
{{- $receivers := include "etcd-monitor.noPaging.receivers" . | fromYaml }}
{{- range $name, $channels := $receivers }}
{{- $usual := get $.Values.alertmanager.receivers (trimSuffix "-no-paging" $name | replace "critical" (include "etcd-monitor.pageReceiver" $)) }}
{{- if ne (toJson $channels) (toJson $usual) }}{{ $changesRoute = true }}{{ end }}
{{- end }}
{{- $pagers := pick (get $receivers "critical-no-paging" | default dict) "opsgenieConfigs" "victoropsConfigs" }}
{{- if not $changesRoute }}
WARNING: config.alerts.no_paging has no effect: it sends critical alerts to the channels for warnings, which are the same.
{{- else if $pagers }}
WARNING: config.alerts.no_paging leaves out only PagerDuty: the alerts still reach {{ keys $pagers | sortAlpha | join " and " }} of alertmanager.receivers.warning.
{{- end }}
{{- end }}
{{- end }}

{{/* Compares the listed names with those that the alerts of this release can have as their cluster. */}}
{{- define "etcd-monitor.noPaging.warnings.names" -}}
{{- $listed := toStrings .Values.config.alerts.no_paging }}
{{- $site := include "etcd-monitor.site" . | fromYaml }}
{{- $known := list }}
{{- if include "etcd-monitor.exporter" . }}{{ $known = include "etcd-monitor.clusters" . | fromJsonArray }}{{ end }}

{{- /*
The chart cannot see the targets of these rules, and they may belong to a cluster that must page. So it only names
their likely job: the one in etcd_selector, or else that of kube-prometheus-stack.
*/}}
{{- $jobs := dict }}
{{- if .Values.prometheusOperator.nativeRules }}
{{- $selected := regexFind `\bjob *= *["'][^"']+` ($site.selector | default "") | replace "'" `"` | splitList `"` | last }}
{{- $_ := set $jobs "etcd's own targets" ($selected | default "kube-etcd") }}
{{- end }}
{{- if .Values.apiServer.quota }}{{ $_ := set $jobs "the API server's targets" "apiserver" }}{{ end }}
{{- range $targets, $job := $jobs }}
{{- $known = append $known (regexQuoteMeta $job) }}
{{- if not (has $job $listed) }}
WARNING: config.alerts.no_paging misses the alerts about {{ $targets }} unless their {{ $site.cluster }} label has a listed name. Without that label, the job's name is used: if they must not page, add it to the list (probably {{ quote $job }}).
{{- end }}
{{- end }}

{{- range $listed }}
{{- if not (regexMatch (printf "^(%s)$" (join "|" $known)) .) }}
WARNING: config.alerts.no_paging lists {{ quote . }}, which is not a cluster of this release: it applies only if alerts have exactly this cluster name.
{{- end }}
{{- end }}

{{- $main := (.Values.config.etcd).name | default .Values.clusterName | default "default" }}
{{- range (include "etcd-monitor.place" . | fromYaml).clusters }}
{{- $name := list $main .name | compact | join "-" }}
{{- if and (has $main $listed) (not (has $name $listed)) }}
WARNING: config.alerts.no_paging misses {{ quote $name }}, the other etcd of this control plane: add it to the list.
{{- end }}
{{- end }}
{{- end }}
