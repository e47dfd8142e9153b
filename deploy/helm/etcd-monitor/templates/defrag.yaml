{{- include "etcd-monitor.defaults" . -}}
{{- if and .Values.defrag.enabled (include "etcd-monitor.exporter" .) }}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- $hostFiles := and (not (empty $place)) (not .Values.tls.secretName) }}
{{- $security := include "etcd-monitor.security" (dict "root" . "user" (ternary $place.user 65532 $hostFiles | int)) | fromYaml }}

{{- /* With allowed hours, the job starts a minute after they begin, in the time zone of its pod. */}}
{{- $schedule := "47 3 * * *" }}
{{- $zone := "" }}
{{- with regexFindAll "[0-9]+" (((.Values.config.maintenance).defragment).hours | default "") 2 }}
{{- $minutes := add (mul (atoi (first .)) 60) (atoi (last .)) 1 }}
{{- $schedule = printf "%d %d * * *" (mod $minutes 60) (mod (div $minutes 60) 24) }}
{{- $zone = "Etc/UTC" }}
{{- range $.Values.extraEnv }}{{ if and (eq .name "TZ") .value }}{{ $zone = .value }}{{ end }}{{ end }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "etcd-monitor.job.metadata" (list . "defrag") | nindent 2 }}
spec:
  schedule: {{ .Values.defrag.schedule | default $schedule | quote }}
  {{- with $zone }}
  timeZone: {{ quote . }}
  {{- end }}
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      # A job that hangs would keep all later ones from starting.
      activeDeadlineSeconds: {{ .Values.defrag.activeDeadlineSeconds | default 7200 | int }}
      # A second attempt would find the lock of a killed first one, step aside, and hide the failure.
      backoffLimit: 0
      template:
        {{- include "etcd-monitor.job.pod" (dict "root" . "security" $security.pod "nodeSelector" .Values.nodeSelector) | nindent 8 }}
          # After SIGTERM, it finishes the member and releases its lock. SIGKILL would leave the lock.
          terminationGracePeriodSeconds: {{ .Values.defrag.terminationGracePeriodSeconds | default 900 | int }}
          containers:
            {{- $args := list "defrag" "--yes" "--scheduled" (ternary "" "--allow-outage" (empty .Values.defrag.allowOutage)) }}
            {{- range include "etcd-monitor.job.clusters" . | fromJsonArray }}
            - {{ include "etcd-monitor.job.container" (dict "root" $ "cluster" . "args" $args "resources" $.Values.defrag.resources "security" $security.container) | indent 14 | trim }}
              volumeMounts:
                {{- include "etcd-monitor.mounts" $ | nindent 16 }}
            {{- end }}
          volumes:
            {{- /* The volume of the backups may allow only one node at a time. */}}
            {{- range include "etcd-monitor.volumes" . | fromYamlArray }}{{ if not (and $.Values.backup.enabled (eq .name "backup")) }}
            - {{ toJson . }}
            {{- end }}{{ end }}
{{- end }}
