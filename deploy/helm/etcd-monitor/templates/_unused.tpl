{{/*
Warnings about values that do not take effect, one per line. They are no errors, because releases with such values
may work. NOTES.txt shows them, and so does a comment in the ConfigMap, because helm template prints no notes.
*/}}
{{- define "etcd-monitor.unused" -}}
{{- print (include "etcd-monitor.unused.connection" .) (include "etcd-monitor.unused.alerts" .) (include "etcd-monitor.unused.overridden" .) | trim }}
{{- end }}

{{- define "etcd-monitor.unused.connection" -}}
{{- $v := .Values }}
{{- $config := include "etcd-monitor.config" . | fromYaml }}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- $section := ternary "config.etcd" "config.clusters" (empty $v.config.clusters) }}
{{- $names := list }}
{{- range $config.clusters | default (compact (list $config.etcd)) }}{{ $names = append $names .name }}{{ end }}

{{- if include "etcd-monitor.ownAddress" . }}
{{- if $v.endpoints }}
WARNING: endpoints has no effect, because {{ $section }} or extraArgs says where etcd is.
{{- end }}
{{- else if and $v.config.etcd (not $v.endpoints) }}
WARNING: config.etcd has no address, so the pods look for etcd on localhost: set endpoints.
{{- end }}
{{- if and $names (ne ($v.clusterName | default "default") "default") (not (has $v.clusterName $names)) }}
WARNING: clusterName has no effect: set the name in {{ $section }}.
{{- end }}
{{- if and $v.tls.secretName (not (contains "/etc/etcd-monitor/tls/" (toJson (list $config $v.extraArgs)))) }}
WARNING: tls.secretName has no effect: it is mounted at /etc/etcd-monitor/tls, but {{ $section }} names no file there.
{{- end }}
{{- if and $v.tls.hostDirectory (or $v.tls.secretName (not $place)) }}
WARNING: tls.hostDirectory has no effect with tls.secretName or an external etcd.
{{- end }}
{{- if and $v.endpoints (gt (len ($place.clusters | default list)) 1) }}
WARNING: endpoints applies to all clusters of this preset, so one etcd is monitored under several names.
{{- end }}
{{- if and $place ($v.networkPolicy | default dict).from }}
WARNING: networkPolicy.from has no effect on the pods of a preset, which use the node's network.
{{- end }}
{{- if $place }}
{{- /* These pods do without the cluster's DNS, because it may fail along with etcd. */}}
{{- range regexFindAll `[\w.-]+\.svc(\.cluster\.local)?[:/"]` (omit $config "alerts" "api" "prometheus" | toJson) -1 }}
WARNING: {{ trimAll `:/"` . }} names a Service, but the pods of a preset use the node's DNS: give an address that the node can resolve.
{{- end }}
{{- end }}

{{- $connectionFlags := list "cluster.name" "endpoints" "cacert" "cert" "key" "tls-server-name" "insecure-skip-tls-verify" "username" "password-file" }}
{{- range $v.extraArgs }}
{{- $flag := regexFind "^--[^=]+" . }}
{{- if has (trimPrefix "--" $flag) $connectionFlags }}
WARNING: {{ $flag }} in extraArgs reaches neither the backup job nor the commands in alerts: use config instead.
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd-monitor.unused.alerts" -}}
{{- $alertmanager := .Values.alertmanager }}
{{- $alerts := .Values.config.alerts | default dict }}
{{- $advice := `set alertmanager.receivers, or pass the output of "etcd-monitor render alertmanager" as alertmanager.config` }}

{{- range list "email" "slack" "pagerduty" "webhook" }}
{{- if (get $alerts . | default dict).enabled }}
WARNING: config.alerts.{{ . }} has no effect on the chart's routes: {{ $advice }}.
{{- end }}
{{- end }}
{{- range $key, $_ := pick $alerts "routes" "watchdog_url_file" }}
WARNING: config.alerts.{{ $key }} has no effect on the chart's routes: {{ $advice }}.
{{- end }}

{{- if $alertmanager.receivers }}
{{- range $alerts.no_paging }}
{{- $known := include "etcd-monitor.clusters" $ | fromJsonArray | join "|" }}
{{- if not (regexMatch (printf "^(%s)$" $known) (toString .)) }}
WARNING: config.alerts.no_paging lists {{ quote . }}, which is not a cluster of this release: it applies only if alerts have exactly this cluster name.
{{- end }}
{{- end }}
{{- else }}
{{- range $key, $_ := pick $alerts "dedup_window" "no_paging" "repeat_interval" }}
WARNING: config.alerts.{{ $key }} has no effect without alertmanager.receivers.
{{- end }}
{{- range list "formatSlack" "labels" }}
{{- if get $alertmanager . }}
WARNING: alertmanager.{{ . }} has no effect without alertmanager.receivers.
{{- end }}
{{- end }}
{{- end }}
{{- if and $alertmanager.namespace (not $alertmanager.config) }}
WARNING: alertmanager.namespace has no effect without alertmanager.config.
{{- end }}
{{- end }}

{{- define "etcd-monitor.unused.overridden" -}}
{{- $v := .Values }}
{{- range $key, $_ := pick ($v.config.api | default dict) "host" "port" }}
WARNING: config.api.{{ $key }} has no effect: the pods listen on all addresses, at the chart's value port.
{{- end }}
{{- range $key, $change := ($v.config.prometheus).custom_rules }}
{{- if and (not (dig "enabled" true ($change | default dict))) (omit ($change | default dict) "enabled") }}
WARNING: the other keys of config.prometheus.custom_rules.{{ $key }} have no effect: enabled is false.
{{- end }}
{{- end }}
{{- if and $v.backup.address ($v.config.backup).directory }}
WARNING: backup.address is overridden by config.backup.directory.
{{- end }}
{{- if and $v.storage.postgresql.host (($v.config.storage).postgresql).host }}
WARNING: config.storage.postgresql.host is overridden by storage.postgresql.host.
{{- end }}
{{- $passwordIsUsed := or $v.storage.postgresql.host (contains "/etc/etcd-monitor/storage/" (toJson $v.config)) }}
{{- if and $v.storage.postgresql.secretName (not $passwordIsUsed) }}
WARNING: storage.postgresql.secretName has no effect without storage.postgresql.host.
{{- end }}
{{- end }}
