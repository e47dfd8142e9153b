{{/*
Warnings about values that do not take effect, one per line. They are no errors, because releases with such values
may work. NOTES.txt shows them, and so do comments among the objects, because helm template prints no notes.
*/}}
{{- define "etcd-monitor.unused" -}}
{{- $text := "" }}
{{- if include "etcd-monitor.exporter" . }}{{ $text = include "etcd-monitor.unused.connection" . }}{{ end }}
{{- range list "unused.alerts" "noPaging.warnings" "unused.rules" "unused.overridden" }}
{{- $text = print $text (include (print "etcd-monitor." .) $) }}
{{- end }}
{{- trim $text }}
{{- end }}

{{- define "etcd-monitor.unused.comments" -}}
{{- range include "etcd-monitor.unused" . | splitList "\n" | compact }}
# {{ . }}
{{- end }}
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
{{- else if and $config.etcd (not $v.endpoints) }}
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
{{- if and $place $v.topologySpreadConstraints }}
WARNING: topologySpreadConstraints has no effect with a preset, which has a pod on each of etcd's nodes.
{{- end }}
{{- $user := merge (dict) $v.securityContext $v.podSecurityContext | dig "runAsUser" $place.user }}
{{- if and $place (not $v.tls.secretName) (ne (int $user) (int $place.user)) }}
WARNING: runAsUser is {{ int $user }}, but etcd's key on the nodes belongs to the user {{ $place.user }}: unless you have made it readable, set tls.secretName.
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
WARNING: {{ $flag }} in extraArgs reaches neither the jobs nor the commands in alerts: use config instead.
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
{{- range $key, $_ := pick $alerts "custom_routes_file" "routes" "watchdog_url_file" }}
WARNING: config.alerts.{{ $key }} has no effect on the chart's routes: {{ $advice }}.
{{- end }}

{{- if not $alertmanager.receivers }}
{{- range $key, $_ := pick $alerts "dedup_window" "no_paging" "repeat_interval" }}
WARNING: config.alerts.{{ $key }} has no effect without alertmanager.receivers.
{{- end }}
{{- if $alertmanager.labels }}
WARNING: alertmanager.labels has no effect without alertmanager.receivers.
{{- end }}
{{- end }}
{{- if and $alertmanager.namespace (not $alertmanager.config) }}
WARNING: alertmanager.namespace has no effect without alertmanager.config.
{{- end }}
{{- end }}

{{- define "etcd-monitor.unused.rules" -}}
{{- $config := .Values.config }}
{{- if and ($config.etcd).data_volume (or $config.clusters (not (include "etcd-monitor.exporter" .))) }}
WARNING: config.etcd.data_volume has no effect with config.clusters or preset=managed.
{{- end }}

{{- $rules := .Values.prometheusOperator }}
{{- $ofControlPlane := and (include "etcd-monitor.place" . | fromYaml) (include "etcd-monitor.keptLabels" (list . $config.etcd) | fromYaml) }}
{{- if and $ofControlPlane $rules.nativeRules (not $rules.ownClustersOnly) }}
WARNING: config.etcd.labels do not reach the native alerts, which cover every etcd: set prometheusOperator.ownClustersOnly, or label etcd's targets.
{{- end }}

{{- $onAlerts := concat (($config.prometheus).keep_labels | default list) (keys $rules.additionalRuleLabels) }}
{{- $unkept := list }}
{{- range $config.clusters | default (compact (list $config.etcd)) }}{{ range $name, $_ := .labels }}
{{- if not (has $name $onAlerts) }}{{ $unkept = append $unkept $name }}{{ end }}
{{- end }}{{ end }}
{{- range uniq $unkept }}
NOTE: The clusters' label {{ . }} reaches no alert. To route by it, add it to config.prometheus.keep_labels, or use prometheusOperator.additionalRuleLabels.
{{- end }}

{{- $defrag := .Values.defrag }}
{{- $isDaily := regexMatch `^$|( +\*){3} *$|^@(hourly|daily|midnight)$` ($defrag.schedule | default "") }}
{{- if and $defrag.enabled (not $isDaily) (not (hasKey (($config.prometheus).custom_rules | default dict) "EtcdDefragOverdue")) }}
NOTE: EtcdDefragOverdue expects a run every day. For your defrag.schedule, set a longer config.prometheus.custom_rules.EtcdDefragOverdue.for.
{{- end }}

{{- $ofAlertmanager := `\{\{([^}]*[\s(|$])?\.(Alerts|Annotations|Common(Labels|Annotations)|GroupLabels|Receiver|Status|StartsAt|EndsAt|GeneratorURL)\b` }}
{{- range $key, $change := ($config.prometheus).custom_rules }}
{{- $change = $change | default dict }}
{{- if and (not (dig "enabled" true $change)) (omit $change "enabled") }}
WARNING: the other keys of config.prometheus.custom_rules.{{ $key }} have no effect: enabled is false.
{{- end }}
{{- range $section, $templates := pick $change "labels" "annotations" }}{{ range $name, $text := $templates }}
{{- if regexMatch $ofAlertmanager (toString $text) }}
WARNING: config.prometheus.custom_rules.{{ $key }}.{{ $section }}.{{ $name }} uses a field of Alertmanager's, which Prometheus cannot expand: use $labels or $value.
{{- end }}
{{- end }}{{ end }}
{{- end }}
{{- end }}

{{- define "etcd-monitor.unused.overridden" -}}
{{- $v := .Values }}
{{- range $key, $_ := pick ($v.config.api | default dict) "host" "port" }}
WARNING: config.api.{{ $key }} has no effect: the pods listen on all addresses, at the chart's value port.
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
