{{/* What the CronJobs have in common. */}}

{{/* The name of a CronJob is limited to 52 characters. Takes the root and a suffix of six letters. It is truncated without a hash if the release name stays intact. */}}
{{- define "etcd-monitor.job.name" -}}
{{- $root := first . }}
{{- $name := include "etcd-monitor.name" $root }}
{{- $whole := and (eq $name (include "etcd-monitor.name.plain" $root)) (le (len $root.Release.Name) 45) }}
{{- if or $whole (le (len $name) 45) }}{{ trunc 45 $name | trimSuffix "-" }}
{{- else }}{{ include "etcd-monitor.fit" (list 45 $name) }}
{{- end }}-{{ last . }}
{{- end }}

{{/* The metadata of a CronJob. Takes the root and the suffix. */}}
{{- define "etcd-monitor.job.metadata" -}}
{{- $root := first . -}}
name: {{ include "etcd-monitor.job.name" . }}
namespace: {{ toYaml $root.Release.Namespace }}
labels:
  {{- $application := include "etcd-monitor.fit" (list 63 (print (include "etcd-monitor.application" $root) "-" (last .))) }}
  {{- set (include "etcd-monitor.labels" $root | fromYaml) "app.kubernetes.io/name" $application | toYaml | nindent 2 }}
{{- end }}

{{/* The template of a job's pod, up to its containers. Takes .root, the pod's .security context and its .nodeSelector. */}}
{{- define "etcd-monitor.job.pod" -}}
{{- $values := .root.Values }}
{{- $labels := include "etcd-monitor.forJobs" (list (merge (dict) ($values.podLabels | default dict) $values.commonLabels) $values.podAnnotations) | fromJson }}
{{- $annotations := include "etcd-monitor.forJobs" (list $values.podAnnotations $values.podAnnotations) | fromJson }}
{{- if or $labels $annotations -}}
metadata:
  labels: {{ toJson $labels }}
  annotations: {{ toJson $annotations }}
{{ end -}}
spec:
  {{- with $values.priorityClassName }}
  priorityClassName: {{ toYaml . }}
  {{- end }}
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with include "etcd-monitor.pullSecrets" .root }}
  imagePullSecrets:
    {{- . | nindent 4 }}
  {{- end }}
  {{- if include "etcd-monitor.place" .root | fromYaml }}
  hostNetwork: true
  tolerations:
    - operator: Exists
  {{- else if $values.tolerations }}
  tolerations:
    {{- toYaml $values.tolerations | nindent 4 }}
  {{- end }}
  {{- /* A rule that keeps the exporters apart could keep the job off every node. */}}
  {{- with pick (include "etcd-monitor.affinity" .root | fromYaml) "nodeAffinity" }}
  affinity:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    {{- toYaml .security | nindent 4 }}
{{- end }}

{{/* Returns the names of the clusters as JSON. A job has one container for each. */}}
{{- define "etcd-monitor.job.clusters" -}}
{{- $config := include "etcd-monitor.config" . | fromYaml }}
{{- $names := list }}
{{- range $config.clusters | default (list $config.etcd) }}{{ $names = append $names (.name | default "default") }}{{ end }}
{{- toJson $names }}
{{- end }}

{{/* The fields of a container that runs a command of ctl. Takes .root, the .cluster, the .args after it, the .resources and its .security context. */}}
{{- define "etcd-monitor.job.container" -}}
{{- $name := regexReplaceAll "[^a-z0-9]+" (lower .cluster) "-" | trunc 54 | trimAll "-" }}
{{- if ne $name .cluster }}
{{- /* The hash prevents collisions, because different cluster names may be sanitised to the same string. */}}
{{- $name = print $name "-" (sha256sum .cluster | trunc 8) | trimPrefix "-" }}
{{- end -}}
name: {{ toYaml $name }}
image: {{ include "etcd-monitor.image" .root }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
args: [ctl, --config.file=/etc/etcd-monitor/config/etcd-monitor.yml, {{ printf "--cluster=%s" .cluster | toJson }}, {{ compact .args | join ", " }}]
workingDir: / # only the user of the image may enter its own
{{- with .root.Values.extraEnv }}
env:
  {{- toYaml . | nindent 2 }}
{{- end }}
resources:
  {{- toYaml .resources | nindent 2 }}
securityContext:
  {{- toYaml .security | nindent 2 }}
{{- end }}
