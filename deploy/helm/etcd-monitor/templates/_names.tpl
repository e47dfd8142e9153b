{{/* Names and labels. Those of existing installations must not change: see internal/deploytest/names_test.go. */}}

{{/* The label app.kubernetes.io/name. */}}
{{- define "etcd-monitor.application" -}}
{{- include "etcd-monitor.words" (.Values.nameOverride | default "etcd-monitor") }}
{{- end }}

{{/* Makes a text fit for a name: ordersEtcd becomes orders-etcd. */}}
{{- define "etcd-monitor.words" -}}
{{- $words := regexReplaceAll "([a-z0-9])([A-Z])" . "${1}-${2}" | lower }}
{{- include "etcd-monitor.fit" (list 63 (regexReplaceAll "[^a-z0-9]+" $words "-" | trimAll "-")) }}
{{- end }}

{{/* Shortens a name to a length. A hash keeps it apart from others that begin alike. */}}
{{- define "etcd-monitor.fit" -}}
{{- $length := index . 0 }}
{{- $name := index . 1 }}
{{- if le (len $name) $length }}{{ $name }}
{{- else }}{{ trunc (int (sub $length 9)) $name | trimAll "-." }}-{{ sha256sum $name | trunc 8 }}
{{- end }}
{{- end }}

{{/* The name without an override. It has the whole name of the release, at most 53 characters. */}}
{{- define "etcd-monitor.name.plain" -}}
{{- if contains "etcd-monitor" .Release.Name }}{{ .Release.Name }}
{{- else }}{{ printf "%s-etcd-monitor" .Release.Name | trunc 63 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{/* The name of most objects, and the beginning of the others. */}}
{{- define "etcd-monitor.name" -}}
{{- $application := include "etcd-monitor.application" . }}
{{- if .Values.fullnameOverride }}{{ include "etcd-monitor.fit" (list 63 .Values.fullnameOverride) }}
{{- else if eq $application "etcd-monitor" }}{{ include "etcd-monitor.name.plain" . }}
{{- else if contains $application .Release.Name }}{{ .Release.Name }}
{{- else }}{{ include "etcd-monitor.fit" (list 63 (print .Release.Name "-" $application)) }}
{{- end }}
{{- end }}

{{/* The name of a Service begins with a letter and has no dots. Newer Kubernetes allows a digit. */}}
{{- define "etcd-monitor.name.service" -}}
{{- $name := include "etcd-monitor.name" . }}
{{- if or (regexMatch "^[a-z][^.]*$" $name) (include "etcd-monitor.owns" (list . "v1" "Service" $name)) }}{{ $name }}
{{- else }}
{{- $valid := regexReplaceAll "^([0-9])" (replace "." "-" $name) "etcd-${1}" }}
{{- include "etcd-monitor.fit" (list 63 (print $valid "-" (sha256sum $name | trunc 8))) }}
{{- end }}
{{- end }}

{{/* The name of a CronJob has at most 52 characters. It is simply cut if the name of the release stays whole. */}}
{{- define "etcd-monitor.name.backup" -}}
{{- $name := include "etcd-monitor.name" . }}
{{- $cut := print (trunc 45 $name | trimSuffix "-") "-backup" }}
{{- $whole := and (eq $name (include "etcd-monitor.name.plain" .)) (le (len .Release.Name) 45) }}
{{- if or $whole (le (len $name) 45) (include "etcd-monitor.owns" (list . "batch/v1" "CronJob" $cut)) }}{{ $cut }}
{{- else }}{{ include "etcd-monitor.fit" (list 45 $name) }}-backup
{{- end }}
{{- end }}

{{/* How the ConfigMaps of dashboards begin. The dashboard "cluster" of the name etcd must not take the name etcd-cluster. */}}
{{- define "etcd-monitor.name.dashboards" -}}
{{- include "etcd-monitor.name" . }}{{ if ne (include "etcd-monitor.application" .) "etcd-monitor" }}-dashboard{{ end }}
{{- end }}

{{- define "etcd-monitor.selector" -}}
app.kubernetes.io/name: {{ include "etcd-monitor.application" . | toYaml }}
app.kubernetes.io/instance: {{ toYaml .Release.Name }}
{{- end }}

{{- define "etcd-monitor.metadata" -}}
name: {{ include "etcd-monitor.name" . | toYaml }}
namespace: {{ toYaml .Release.Namespace }}
labels:
  {{- include "etcd-monitor.selector" . | nindent 2 }}
{{- end }}
