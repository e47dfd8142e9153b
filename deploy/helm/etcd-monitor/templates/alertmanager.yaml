{{- include "etcd-monitor.defaults" . -}}
{{- $shipped := .Files.Get "files/alertmanager.yml" | fromYaml }}
{{- if and .Values.alertmanager.receivers .Values.alertmanager.config }}
{{- fail "\n\nSet either alertmanager.receivers or alertmanager.config, not both.\n" }}
{{- end }}
{{- $window := include "etcd-monitor.interval" (list . "dedup_window") }}
{{- $repeat := include "etcd-monitor.interval" (list . "repeat_interval") }}
{{- with .Values.alertmanager.receivers }}
{{- $receivers := merge (include "etcd-monitor.receivers" $ | fromYaml) (include "etcd-monitor.noPaging.receivers" $ | fromYaml) }}
{{- if not $receivers }}{{ fail "\n\nalertmanager.receivers has no channel, so pages would reach nobody: add one, or remove the value.\n" }}{{ end }}
{{- $forPages := include "etcd-monitor.pageReceiver" $ }}
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
{{ include "etcd-monitor.selection.metadata" (list $ "AlertmanagerConfig" dict) }}
spec:
  route:
    receiver: nobody
    # Other alerts of this namespace are not ours to deliver.
    matchers:
      {{- /* An alert that matches here misses Alertmanager's default receiver, so without a receiver for pages, only the watchdog may. */}}
      - {name: alertname, value: {{ ternary "EtcdMonitorWatchdog" "Etcd.+" (empty $forPages) }}, matchType: "=~"}
      - {name: origin, value: exporter|native|apiserver, matchType: "=~"}
      {{- if $.Values.prometheusOperator.ownClustersOnly }}
      - {name: etcd_monitor_release, value: {{ include "etcd-monitor.release.pattern" $ | quote }}, matchType: "=~"}
      {{- end }}
    groupBy: {{ include "etcd-monitor.identity" (list $ $shipped.route.group_by) }}
    groupWait: 30s
    groupInterval: {{ $window | default "5m" }}
    repeatInterval: {{ $repeat | default "4h" }}
    routes:
      {{- if $receivers.watchdog }}
      - matchers: [{name: alertname, value: EtcdMonitorWatchdog, matchType: "="}]
        receiver: watchdog
        groupWait: 1s
        groupInterval: 1m
        # Alertmanager repeats at the first groupInterval after this, so every five minutes.
        repeatInterval: 270s
      {{- end }}
      {{- range $severity, $usual := dict "critical" "1h" "warning" "12h" "info" "24h" }}
      {{- /* A page that has become a warning gets its own route, so that it cannot delay the warning of the same name. */}}
      {{- $twoRoutes := and (eq $severity "warning") (eq (include "etcd-monitor.customRules.demotes" $) "true") }}
      {{- range $demoted := ternary (list true false) (list false) $twoRoutes }}
      {{- $usualReceiver := ternary $forPages $severity (eq $severity "critical") }}
      {{- range $receiver := list (print $severity "-no-paging") $usualReceiver }}
      {{- if get $receivers $receiver }}
      {{- if and (eq $receiver $usualReceiver) (not $demoted) }}
      - matchers: [{name: severity, value: {{ $severity }}, matchType: "="}]
      {{- else }}
      - matchers:
          - {name: severity, value: {{ $severity }}, matchType: "="}
          {{- if $demoted }}
          - {name: default_severity, value: critical, matchType: "="}
          {{- end }}
          {{- if ne $receiver $usualReceiver }}
          - name: {{ (include "etcd-monitor.site" $ | fromYaml).cluster | quote }}
            value: {{ include "etcd-monitor.noPaging.pattern" $ | quote }}
            matchType: "=~"
          {{- end }}
      {{- end }}
        receiver: {{ $receiver }}
        {{- if eq $severity "critical" }}
        groupWait: 10s
        groupInterval: {{ $window | default "1m" }}
        {{- end }}
        repeatInterval: {{ $repeat | default $usual }}
        {{- $waits := and $.Values.prometheusOperator.nativeRules (ne $severity "critical") }}
        {{- if or $waits (ne $severity "info") }}
        routes:
          {{- if ne $severity "info" }}
          # Each exporter gets a message of its own, so that a silence covers only that one.
          - matchers: [{name: origin, value: exporter, matchType: "="}, {name: type, value: monitoring, matchType: "="}]
            receiver: {{ $receiver }}
            groupBy: {{ include "etcd-monitor.identity" (list $ (append $shipped.route.group_by "instance")) }}
          {{- end }}
          {{- if $waits }}
          # Wait for the exporter's alert on the same fault, which mutes these.
          - {matchers: [{name: origin, value: native, matchType: "="}], receiver: {{ $receiver }}, groupWait: 90s}
          {{- end }}
        {{- end }}
      {{- end }}
      {{- end }}
      {{- end }}
      {{- end }}
  # The rules of files/alertmanager.yml, in the operator's format.
  inhibitRules:
    {{- $apart := list }}
    {{- if $.Values.prometheusOperator.ownClustersOnly }}{{ $apart = list "etcd_monitor_release" }}{{ end }}
    {{- range $shipped.inhibit_rules }}
    - sourceMatch:
        {{- range .source_matchers }}
        - {{ include "etcd-monitor.matcher" . }}
        {{- end }}
      targetMatch:
        {{- range .target_matchers }}
        - {{ include "etcd-monitor.matcher" . }}
        {{- end }}
      {{- with .equal }}
      equal: {{ include "etcd-monitor.identity" (list $ (concat . $apart)) }}
      {{- end }}
    {{- end }}
  receivers:
    - name: nobody
    {{- with include "etcd-monitor.messages.add" (list $ $receivers) }}
    # {{ . }}
    {{- end }}
    {{- range $name, $channels := $receivers }}
    - name: {{ $name }}
      {{- with $channels }}{{ toYaml . | nindent 6 }}{{ end }}
    {{- end }}
{{- end }}
{{- with .Values.alertmanager.config }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "etcd-monitor.name" $ }}-alertmanager
  namespace: {{ $.Values.alertmanager.namespace | default $.Release.Namespace | toYaml }}
  labels:
    {{- include "etcd-monitor.labels" $ | nindent 4 }}
stringData:
  # The operator mounts the whole Secret here, but the configuration somewhere else.
  alertmanager.yaml: |
    {{- . | replace "templates/*.tmpl" "/etc/alertmanager/config/*.tmpl" | nindent 4 }}
  {{- range $path, $_ := $.Files.Glob "files/templates/*.tmpl" }}
  {{ base $path }}: |
    {{- include "etcd-monitor.fill" (dict "root" $ "file" $path) | nindent 4 }}
  {{- end }}
{{- end }}
