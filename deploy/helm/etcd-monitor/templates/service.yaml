{{- include "etcd-monitor.defaults" . -}}
{{- if include "etcd-monitor.exporter" . -}}
{{- if and (eq (toString .Values.prometheusOperator.enabled) "auto") (not (include "etcd-monitor.operator" .)) -}}
# No ServiceMonitor and no alerts: the Prometheus Operator was not found. With helm template, set prometheusOperator.enabled.
{{ end -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "etcd-monitor.name.service" . | toYaml }}
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- set (include "etcd-monitor.labels" . | fromYaml) "app.kubernetes.io/part-of" "etcd-monitor" | toYaml | nindent 4 }}
spec:
  selector:
    {{- include "etcd-monitor.selector" . | nindent 4 }}
  ports:
    - {name: http, port: 8080, targetPort: http}
{{- end }}
