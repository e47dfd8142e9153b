{{- /* The rules that need only the API server's metrics. The "managed" preset runs no exporter. */ -}}
{{- include "etcd-monitor.defaults" . -}}
{{- if not (include "etcd-monitor.exporter" .) }}
{{- include "etcd-monitor.managed.check" . }}
{{- end }}
{{- if and .Values.apiServer.quota (include "etcd-monitor.operator" .) }}
{{- with include "etcd-monitor.rival" (list . "apiServer.quota") }}
{{- fail (printf "\n\n%s and %s both set apiServer.quota, but there is only one API server: set it once.\n" . $.Chart.Name) }}
{{- end }}
{{- $metadata := include "etcd-monitor.selected" (dict "root" . "kind" "Prometheus" "selector" "ruleSelector") | fromYaml }}
{{- $_ := set $metadata "name" (print $metadata.name "-apiserver") }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{- with include "etcd-monitor.unselected" (dict "root" . "kind" "Prometheus" "value" "prometheusOperator.labels") }}{{ . | nindent 0 }}{{ end }}
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  groups:
    {{- $text := include "etcd-monitor.groups" (dict "root" . "file" "files/etcd-apiserver.rules.yml" "quota" (include "etcd-monitor.quota" .)) }}
    {{- include "etcd-monitor.customRules.fit" (list . $text) }}
    {{- $text | nindent 4 }}
{{- end }}
