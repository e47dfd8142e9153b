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
{{- /* The chart renders nothing for these keys, so commands in the pods must not expect their routes or rules. */}}
{{- with $config.alerts }}{{ $_ := unset . "custom_routes_file" }}{{ end }}
{{- range append ($config.clusters | default list) $config.etcd | compact }}{{ $_ := unset . "data_volume" }}{{ end }}
{{- if regexMatch "^[a-z]+://[^/]+/." (dig "api" "external_url" "" $config) }}
{{- fail "\n\nconfig.api.external_url must not have a path: probes and the ServiceMonitor would not find the pods. Configure your proxy to strip the path instead.\n" }}
{{- end }}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- if $place }}
{{- /* Each node has an exporter that monitors all members, so each one sends fewer requests. */}}
{{- $config = mergeOverwrite (dict "monitoring" (dict "metrics_interval" "30s" "probe" (dict "samples" 3))) $config }}
{{- end }}
{{- if and $place (or $config.etcd $config.clusters) }}
{{- fail (printf "\n\nThis release monitors the control plane's etcd (preset %s), and config.etcd or config.clusters would replace it.\nTo monitor another cluster, install another release with its endpoints and clusterName, or set preset=external.\n" (include "etcd-monitor.preset" .)) }}
{{- end }}
{{- if and $config.etcd .Values.operator.enabled }}
{{- fail "\n\nconfig.etcd cannot be combined with the operator, which needs a list of clusters: use config.clusters instead.\n" }}
{{- end }}
{{- $files := dict }}
{{- if or $place .Values.tls.secretName }}
{{- $directory := "/etc/etcd-monitor/tls" }}
{{- $files = dict "ca_file" (print $directory "/ca.crt") "cert_file" (print $directory "/tls.crt") "key_file" (print $directory "/tls.key") }}
{{- end }}
{{- if $config.etcd }}
{{- if and .Values.endpoints (not (include "etcd-monitor.ownAddress" .)) }}
{{- $cluster := dict "name" (.Values.clusterName | default "default") "endpoints" .Values.endpoints }}
{{- /* The exporter rejects a CA that it is told not to use. */}}
{{- if ($config.etcd.tls).insecure_skip_verify }}{{ $files = omit $files "ca_file" }}{{ end }}
{{- if $files }}{{ $_ := set $cluster "tls" $files }}{{ end }}
{{- $_ := set $config "etcd" (mergeOverwrite $cluster (omit $config.etcd "endpoints")) }}
{{- end }}
{{- else if not $config.clusters }}
{{- $config = omit $config "etcd" }}
{{- $clusters := list }}
{{- range $place.clusters | default (list dict) }}
{{- $cluster := merge (dict "name" (list $.Values.clusterName .name | compact | join "-")) . }}
{{- with $.Values.endpoints }}{{ $_ := set $cluster "endpoints" . }}{{ end }}
{{- if $files }}{{ $_ := set $cluster "tls" (merge (dict) $files (.tls | default dict)) }}{{ end }}
{{- if $cluster.endpoints }}
{{- $clusters = append $clusters $cluster }}
{{- else if not $.Values.operator.enabled }}
{{- fail "\n\npreset=external needs endpoints, such as https://10.0.0.1:2379\n" }}
{{- end }}
{{- end }}
{{- $_ := set $config "clusters" $clusters }}
{{- end }}
{{- if .Values.backup.enabled }}
{{- $config = merge $config (dict "backup" (dict "directory" (.Values.backup.address | default "/backup"))) }}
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
