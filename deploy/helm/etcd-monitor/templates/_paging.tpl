{{/* Returns a regular expression for the clusters in config.alerts.no_paging, or nothing if there are none. */}}
{{- define "etcd-monitor.noPaging.pattern" -}}
{{- $patterns := list }}
{{- range (.Values.config.alerts).no_paging }}
{{- if not (toString . | trim) }}{{ fail "\n\nconfig.alerts.no_paging: a cluster name must not be empty.\n" }}{{ end }}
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
