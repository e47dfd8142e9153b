{{- /* The rules that need only the API server's metrics. The "managed" preset runs no exporter. */ -}}
{{- include "etcd-monitor.defaults" . -}}
{{- if not (include "etcd-monitor.exporter" .) }}
{{- include "etcd-monitor.managed.check" . }}
{{- end }}
{{- if and .Values.apiServer.quota (include "etcd-monitor.operator" .) }}
{{- with include "etcd-monitor.rival" (list . "apiServer.quota") }}
{{- fail (printf "\n\n%s and %s both set apiServer.quota, but there is only one API server: set it once.\n" . $.Chart.Name) }}
{{- end }}
{{- $groups := include "etcd-monitor.groups" (dict "root" . "file" "files/etcd-apiserver.rules.yml" "quota" (include "etcd-monitor.quota" .)) | fromYamlArray }}
{{- include "etcd-monitor.ruleObjects" (dict "root" . "suffix" "-apiserver" "groups" $groups) }}
{{- end }}
{{- /* Other presets have these comments in the exporter's ConfigMap. */}}
{{- if not (include "etcd-monitor.exporter" .) }}{{ include "etcd-monitor.unused.comments" . }}{{ end }}
