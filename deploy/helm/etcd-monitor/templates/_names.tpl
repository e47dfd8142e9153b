{{/* Names and labels. They must not change for existing installations: see internal/tests/deploytest/names_test.go. */}}

{{/* The value of the app.kubernetes.io/name label. */}}
{{- define "etcd-monitor.application" -}}
{{- include "etcd-monitor.words" (.Values.nameOverride | default "etcd-monitor") }}
{{- end }}

{{/* Converts a string to a valid name: ordersEtcd becomes orders-etcd. */}}
{{- define "etcd-monitor.words" -}}
{{- $words := regexReplaceAll "([a-z0-9])([A-Z])" . "${1}-${2}" | lower }}
{{- include "etcd-monitor.fit" (list 63 (regexReplaceAll "[^a-z0-9]+" $words "-" | trimAll "-")) }}
{{- end }}

{{/* Truncates a name to a maximum length. A hash suffix distinguishes it from names with the same prefix. */}}
{{- define "etcd-monitor.fit" -}}
{{- $length := index . 0 }}
{{- $name := index . 1 }}
{{- if le (len $name) $length }}{{ $name }}
{{- else }}{{ trunc (int (sub $length 9)) $name | trimAll "-." }}-{{ sha256sum $name | trunc 8 }}
{{- end }}
{{- end }}

{{/* The name when no override is set. It contains the whole release name, which is at most 53 characters long. */}}
{{- define "etcd-monitor.name.plain" -}}
{{- if contains "etcd-monitor" .Release.Name }}{{ .Release.Name }}
{{- else }}{{ printf "%s-etcd-monitor" .Release.Name | trunc 63 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{/* The name of most objects, and the name prefix of the rest. */}}
{{- define "etcd-monitor.name" -}}
{{- $application := include "etcd-monitor.application" . }}
{{- if .Values.fullnameOverride }}{{ include "etcd-monitor.fit" (list 63 .Values.fullnameOverride) }}
{{- else if eq $application "etcd-monitor" }}{{ include "etcd-monitor.name.plain" . }}
{{- else if contains $application .Release.Name }}{{ .Release.Name }}
{{- else }}{{ include "etcd-monitor.fit" (list 63 (print .Release.Name "-" $application)) }}
{{- end }}
{{- end }}

{{/* A Service name must begin with a letter and contain no dots. */}}
{{- define "etcd-monitor.name.service" -}}
{{- $name := include "etcd-monitor.name" . }}
{{- if regexMatch "^[a-z][^.]*$" $name }}{{ $name }}
{{- else }}
{{- $valid := regexReplaceAll "^([0-9])" (replace "." "-" $name) "etcd-${1}" }}
{{- include "etcd-monitor.fit" (list 63 (print $valid "-" (sha256sum $name | trunc 8))) }}
{{- end }}
{{- end }}

{{/* The name prefix of the dashboard ConfigMaps. Under the name etcd, the "cluster" dashboard must not take the name etcd-cluster. */}}
{{- define "etcd-monitor.name.dashboards" -}}
{{- include "etcd-monitor.name" . }}{{ if ne (include "etcd-monitor.application" .) "etcd-monitor" }}-dashboard{{ end }}
{{- end }}

{{- define "etcd-monitor.selector" -}}
app.kubernetes.io/name: {{ include "etcd-monitor.application" . | toYaml }}
app.kubernetes.io/instance: {{ toYaml .Release.Name }}
{{- end }}

{{/* The labels of an object. commonLabels cannot replace those that selectors use. */}}
{{- define "etcd-monitor.labels" -}}
{{- merge (include "etcd-monitor.selector" . | fromYaml) .Values.commonLabels | toYaml }}
{{- end }}

{{- define "etcd-monitor.metadata" -}}
name: {{ include "etcd-monitor.name" . | toYaml }}
namespace: {{ toYaml .Release.Namespace }}
labels:
  {{- include "etcd-monitor.labels" . | nindent 2 }}
{{- end }}
