{{/* "yes" if config describes the clusters with their addresses. It then takes nothing from endpoints, clusterName and tls. */}}
{{- define "etcd-monitor.ownAddress" -}}
{{- $etcd := .Values.config.etcd | default dict }}
{{- $byFlag := and $etcd (contains `"--endpoints` (toJson .Values.extraArgs)) }}
{{- if or .Values.config.clusters $etcd.endpoints $etcd.dns_srv $etcd.file $byFlag }}yes{{ end }}
{{- end }}

{{/* The configuration file. */}}
{{- define "etcd-monitor.config" -}}
{{- $config := deepCopy .Values.config }}
{{- /* The exporter does not know the chart's receivers, so it would conclude that no_paging leaves no channel. */}}
{{- with $config.alerts }}{{ $_ := unset . "no_paging" }}{{ end }}
{{- /* The chart renders nothing for this key, so commands in the pods must not expect its routes. */}}
{{- with $config.alerts }}{{ $_ := unset . "custom_routes_file" }}{{ end }}
{{- if regexMatch "^[a-z]+://[^/]+/." (dig "api" "external_url" "" $config) }}
{{- fail "\n\nconfig.api.external_url must not have a path: probes and the ServiceMonitor would not find the pods. Configure your proxy to strip the path instead.\n" }}
{{- end }}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- if $place }}
{{- /* Each node has an exporter that monitors all members, so each one sends fewer requests. */}}
{{- $config = mergeOverwrite (dict "monitoring" (dict "metrics_interval" "30s" "probe" (dict "samples" 3))) $config }}
{{- end }}
{{- if and $place (include "etcd-monitor.ownAddress" .) }}
{{- fail (printf "\n\nThis release monitors the control plane's etcd (preset %s), and config.clusters or an address in config.etcd would replace it.\nTo set its labels or thresholds, use config.etcd without an address.\nTo monitor another cluster, install another release with its endpoints and clusterName, or set preset=external.\n" (include "etcd-monitor.preset" .)) }}
{{- end }}
{{- $config = merge (include "etcd-monitor.config.clusters" . | fromYaml) (omit $config "etcd" "clusters") }}
{{- /* The exporter knows nothing of a preset's disk alerts, so it would say that changes to them have no effect. */}}
{{- if and $place (not (first $config.clusters).data_volume) }}
{{- range $alert, $_ := ($config.prometheus).custom_rules }}
{{- if hasPrefix "EtcdDataVolume" $alert }}{{ $_ := unset $config.prometheus.custom_rules $alert }}{{ end }}
{{- end }}
{{- end }}
{{- if .Values.backup.enabled }}
{{- $config = merge $config (dict "backup" (dict "directory" (.Values.backup.address | default "/backup"))) }}
{{- end }}
{{- if .Values.defrag.enabled }}
{{- range $config.clusters | default (compact (list $config.etcd)) }}{{ $_ := set . "scheduled_defrag" true }}{{ end }}
{{- end }}
{{- if .Values.storage.file.enabled }}
{{- if .Values.storage.postgresql.host }}{{ fail "\n\nSet either storage.file or storage.postgresql, not both.\n" }}{{ end }}
{{- if and (not $place) (gt (int .Values.replicas) 1) }}{{ fail "\n\nstorage.file supports only a single pod: set replicas to 1, or use storage.postgresql.\n" }}{{ end }}
{{- $config = merge (dict "storage" (dict "path" "/var/lib/etcd-monitor/history.db")) $config }}
{{- else if .Values.storage.postgresql.host }}
{{- $server := dict "host" .Values.storage.postgresql.host }}
{{- if .Values.storage.postgresql.secretName }}{{ $_ := set $server "password_file" "/etc/etcd-monitor/storage/password" }}{{ end }}
{{- $config = merge (dict "storage" (dict "enabled" true "postgresql" $server)) $config }}
{{- end }}
{{- toYaml $config }}
{{- end }}

{{/* The section etcd or clusters of the configuration file. */}}
{{- define "etcd-monitor.config.clusters" -}}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- $given := .Values.config.etcd | default dict }}
{{- /* The two sections keep backups in different directories, so data_volume alone must not choose between them. */}}
{{- $single := and (not $place) (omit $given "data_volume") }}
{{- if and $single .Values.operator.enabled }}
{{- fail "\n\nconfig.etcd cannot be combined with the operator, which needs a list of clusters: use config.clusters instead.\n" }}
{{- end }}
{{- if and $single .Values.config.clusters }}{{ fail "\n\nSet either config.etcd or config.clusters, not both.\n" }}{{ end }}

{{- $files := dict }}
{{- if or $place .Values.tls.secretName }}
{{- $directory := "/etc/etcd-monitor/tls" }}
{{- $files = dict "ca_file" (print $directory "/ca.crt") "cert_file" (print $directory "/tls.crt") "key_file" (print $directory "/tls.key") }}
{{- end }}
{{- /* The exporter rejects a CA that it is told not to use. */}}
{{- if ($given.tls).insecure_skip_verify }}{{ $files = omit $files "ca_file" }}{{ end }}

{{- $clusters := list }}
{{- range $i, $preset := $place.clusters | default (list dict) }}
{{- $cluster := deepCopy $preset }}
{{- with $.Values.endpoints }}{{ $_ := set $cluster "endpoints" . }}{{ end }}
{{- if $files }}{{ $_ := set $cluster "tls" (merge (dict) $files (.tls | default dict)) }}{{ end }}
{{- /* A volume counts for the first cluster only, or it would raise each alert twice. */}}
{{- $cluster = mergeOverwrite $cluster (omit (deepCopy $given) "endpoints" "dns_srv" "file" (ternary "" "data_volume" (eq $i 0))) }}
{{- $_ := set $cluster "name" (list ($given.name | default $.Values.clusterName) .name | compact | join "-") }}
{{- if $cluster.endpoints }}{{ $clusters = append $clusters $cluster }}{{ end }}
{{- end }}

{{- if .Values.config.clusters }}{{ dict "clusters" .Values.config.clusters | toYaml }}
{{- else if and $single (or (include "etcd-monitor.ownAddress" .) (not $clusters)) }}{{ dict "etcd" $given | toYaml }}
{{- else if $single }}{{ dict "etcd" (first $clusters) | toYaml }}
{{- else if or $clusters .Values.operator.enabled }}{{ dict "clusters" $clusters | toYaml }}
{{- else }}{{ fail "\n\npreset=external needs endpoints, such as https://10.0.0.1:2379\n" }}
{{- end }}
{{- end }}
