{{- include "etcd-monitor.defaults" . -}}
{{- if include "etcd-monitor.exporter" . -}}
apiVersion: v1
kind: ConfigMap
{{- include "etcd-monitor.unused.comments" . }}
metadata:
  {{- include "etcd-monitor.metadata" . | nindent 2 }}
data:
  etcd-monitor.yml: |
    {{- include "etcd-monitor.config" . | nindent 4 }}
{{- end }}
