{{- include "etcd-monitor.defaults" . -}}
{{- if .Values.backup.enabled }}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- $onNodes := not (empty $place) }}
{{- if not (or $onNodes .Values.backup.volume .Values.backup.address) }}
{{- fail "\n\nWith an external etcd, backups cannot be stored on the node: set backup.volume to a volume that all pods can mount, or backup.address to an object store.\n" }}
{{- end }}
{{- $hostFiles := and $onNodes (not .Values.tls.secretName) }}
{{- $hostVolume := or (and (empty .Values.backup.volume) (empty .Values.backup.address)) (hasKey .Values.backup.volume "hostPath") }}
{{- $user := ternary 0 65532 (or $hostFiles $hostVolume) | int }}
{{- $options := dict "root" . "user" $user "keepUser" (eq $user 0) }}
{{- /* The key does not belong to the user of the job. */}}
{{- if and $hostFiles $place.user }}{{ $_ := set $options "capabilities" (list "DAC_READ_SEARCH") }}{{ end }}
{{- $security := include "etcd-monitor.security" $options | fromYaml }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "etcd-monitor.job.metadata" (list . "backup") | nindent 2 }}
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      # A job that hangs would keep all later ones from starting.
      activeDeadlineSeconds: {{ .Values.backup.activeDeadlineSeconds | default 7200 | int }}
      backoffLimit: 2
      # Exit code 3: the backup was saved, but there was not enough space to test it.
      # Another one would not be tested either.
      podFailurePolicy:
        rules:
          - action: FailJob
            onExitCodes: {operator: In, values: [3]}
      template:
        {{- include "etcd-monitor.job.pod" (dict "root" . "security" $security.pod "nodeSelector" .Values.backup.nodeSelector) | nindent 8 }}
          containers:
            {{- $args := list "snapshot" "save" (print "--keep=" .Values.backup.keep) }}
            {{- if .Values.backup.census }}{{ $args = append $args "--census" }}{{ end }}
            {{- if .Values.backup.address }}{{ $args = append $args "--work-dir=/backup" }}{{ end }}
            {{- range include "etcd-monitor.job.clusters" . | fromJsonArray }}
            - {{ include "etcd-monitor.job.container" (dict "root" $ "cluster" . "args" $args "resources" $.Values.backup.resources "security" $security.container) | indent 14 | trim }}
              {{- with include "etcd-monitor.keys" $ }}{{ . | nindent 14 }}{{ end }}
              volumeMounts:
                {{- include "etcd-monitor.mounts" $ | nindent 16 }}
                - {name: backup, mountPath: /backup}
            {{- end }}
          volumes:
            {{- include "etcd-monitor.volumes" . | nindent 12 }}
{{- end }}
