{{/* Managed control planes, whose etcd is monitored through the API server. */}}

{{/* Returns "yes" if the release runs an exporter, which it does for every preset except "managed". */}}
{{- define "etcd-monitor.exporter" -}}
{{- if ne (include "etcd-monitor.preset" .) "managed" }}yes{{ end }}
{{- end }}

{{/* Returns apiServer.quota in bytes. The schema has already validated its format. */}}
{{- define "etcd-monitor.quota" -}}
{{- $quota := .Values.apiServer.quota }}
{{- $bytes := int64 $quota }}
{{- if kindIs "string" $quota }}
{{- $units := dict "" 1 "KiB" 1024 "MiB" 1048576 "GiB" 1073741824 }}
{{- $bytes = mul (regexFind "^[0-9]+" $quota | atoi) (get $units (regexFind "[A-Za-z]*$" $quota)) }}
{{- end }}
{{- if lt $bytes 1048576 }}{{ fail "\n\napiServer.quota is less than 1MiB: add a unit, as in 8GiB.\n" }}{{ end }}
{{- $bytes }}
{{- end }}

{{/* Rejects values that ask for monitoring that the "managed" preset would not provide. */}}
{{- define "etcd-monitor.managed.check" -}}
{{- $v := .Values }}
{{- if not $v.apiServer.quota }}
{{- fail "\n\npreset=managed needs apiServer.quota, because the API server does not report etcd's quota.\nSet it to your provider's limit, such as 8GiB. If you do not know the limit, use etcd's default of 2GiB.\n" }}
{{- end }}
{{- if and (eq (toString $v.prometheusOperator.enabled) "auto") (not (include "etcd-monitor.operator" .)) }}
{{- fail "\n\nThe Prometheus Operator was not found, so there would be no alerts. With helm template, set prometheusOperator.enabled=true.\nIf you run Prometheus without the operator, set it to false and load the output of: etcd-monitor render rules apiserver --quota=SIZE\n" }}
{{- end }}

{{- /* The routes read these keys of config.alerts, or the chart warns about them. */}}
{{- $otherAlerts := omit ($v.config.alerts | default dict) "custom_routes_file" "dedup_window" "no_paging" "repeat_interval" }}
{{- $otherEtcd := omit ($v.config.etcd | default dict) "data_volume" "labels" "name" }}
{{- $otherConfig := or (omit $v.config "alerts" "etcd" "prometheus") $otherAlerts $otherEtcd }}
{{- $asked := dict "endpoints" $v.endpoints "config" $otherConfig "extraArgs" $v.extraArgs "tls.secretName" $v.tls.secretName "clusterName" (ne ($v.clusterName | default "default") "default") }}
{{- $asked = merge $asked (dict "backup.enabled" $v.backup.enabled "defrag.enabled" $v.defrag.enabled "operator.enabled" $v.operator.enabled "storage.file.enabled" $v.storage.file.enabled "storage.postgresql.host" $v.storage.postgresql.host) }}
{{- $asked = merge $asked (dict "config.etcd.name" ($v.config.etcd).name "prometheusOperator.nativeRules" $v.prometheusOperator.nativeRules "alertmanager.receivers.watchdog" ($v.alertmanager.receivers | default dict).watchdog) }}
{{- range $name, $value := $asked }}
{{- if $value }}{{ fail (printf "\n\n%s needs the exporter, which preset=managed does not install.\n" $name) }}{{ end }}
{{- end }}
{{- end }}

{{- define "etcd-monitor.managed.notes" -}}
etcd is monitored through the metrics of the API server, with a quota of {{ include "etcd-monitor.quota" . }} bytes. There is no exporter.
{{ if include "etcd-monitor.operator" . }}
Your Prometheus must scrape the API server. Check that it works: after a minute, this query returns the fraction of the quota that is used.

  etcd_apiserver:db_size_bytes / ignoring (storage) group_left etcd_apiserver:quota_bytes
{{- else }}
There are no alerts yet, and the dashboard is empty, until your Prometheus loads the output of:

  etcd-monitor render rules apiserver --quota={{ include "etcd-monitor.quota" . }}
{{- end }}

What cannot be known this way: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/kubernetes.md#managed-control-planes
{{- end }}
