{{- include "etcd-monitor.defaults" . -}}
{{- include "etcd-monitor.apart" . -}}
