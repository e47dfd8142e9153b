{{- include "etcd-monitor.defaults" . -}}
{{- if .Values.dashboards.enabled }}
{{- range $path, $_ := .Files.Glob "files/dashboards/*.json" }}
{{- $file := base $path }}
{{- if ternary $.Values.apiServer.quota (include "etcd-monitor.exporter" $) (eq $file "apiserver.json") }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "etcd-monitor.name.dashboards" $ }}-{{ trimSuffix ".json" $file }}
  namespace: {{ $.Values.dashboards.namespace | default $.Release.Namespace | toYaml }}
  labels:
    {{- mergeOverwrite (include "etcd-monitor.labels" $ | fromYaml) $.Values.dashboards.labels | toYaml | nindent 4 }}
  {{- with $.Values.dashboards.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  # The name must be unique: the sidecar writes all files to one directory.
  etcd-monitor-{{ $file }}: |
    {{- /* The files have a line for each panel and query. Indented ones would be too large for kubectl apply. */}}
    {{- include "etcd-monitor.fill" (dict "root" $ "file" $path "json" true) | trim | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
