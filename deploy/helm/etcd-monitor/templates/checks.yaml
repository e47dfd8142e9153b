{{- include "etcd-monitor.defaults" . -}}
{{- include "etcd-monitor.apart" . -}}
{{- /* The exporter refuses the same labels, also in a release without rules. */}}
{{- $_ := include "etcd-monitor.site" . -}}
