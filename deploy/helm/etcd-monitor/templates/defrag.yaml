{{- include "etcd-monitor.defaults" . -}}
{{- if and .Values.defrag.enabled (include "etcd-monitor.exporter" .) }}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- $hostFiles := and (not (empty $place)) (not .Values.tls.secretName) }}
{{- $security := include "etcd-monitor.security" (dict "root" . "user" (ternary $place.user 65532 $hostFiles | int)) | fromYaml }}
{{- /* The hours are in the pod's time zone and the schedule is in the controller's, so no single time would be sure to be within them. */}}
{{- $usualSchedule := ternary "47 3 * * *" "17,47 * * * *" (empty ((.Values.config.maintenance).defragment).hours) }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "etcd-monitor.job.metadata" (list . "defrag") | nindent 2 }}
spec:
  schedule: {{ .Values.defrag.schedule | default $usualSchedule | quote }}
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
