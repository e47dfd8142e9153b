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
  name: {{ include "etcd-monitor.name.backup" . }}
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- $application := include "etcd-monitor.fit" (list 63 (print (include "etcd-monitor.application" .) "-backup")) }}
    {{- set (include "etcd-monitor.labels" . | fromYaml) "app.kubernetes.io/name" $application | toYaml | nindent 4 }}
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
        {{- $labels := include "etcd-monitor.forJobs" (list (merge (dict) (.Values.podLabels | default dict) .Values.commonLabels) .Values.podAnnotations) | fromJson }}
        {{- $annotations := include "etcd-monitor.forJobs" (list .Values.podAnnotations .Values.podAnnotations) | fromJson }}
        {{- if or $labels $annotations }}
        metadata:
          labels: {{ toJson $labels }}
          annotations: {{ toJson $annotations }}
        {{- end }}
        spec:
          {{- with .Values.priorityClassName }}
          priorityClassName: {{ toYaml . }}
          {{- end }}
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          {{- with include "etcd-monitor.pullSecrets" . }}
          imagePullSecrets:
            {{- . | nindent 12 }}
          {{- end }}
          {{- if $onNodes }}
          hostNetwork: true
          tolerations:
            - operator: Exists
          {{- else }}
          {{- with .Values.tolerations }}
          tolerations:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- end }}
          {{- /* A rule that keeps the exporters apart could keep the job off every node. */}}
          {{- with pick (include "etcd-monitor.affinity" . | fromYaml) "nodeAffinity" }}
          affinity:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.backup.nodeSelector }}
          nodeSelector:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            {{- toYaml $security.pod | nindent 12 }}
          containers:
            {{- $config := include "etcd-monitor.config" . | fromYaml }}
            {{- range $config.clusters | default (list $config.etcd) }}
            {{- $cluster := .name | default "default" }}
            {{- $name := regexReplaceAll "[^a-z0-9]+" (lower $cluster) "-" | trunc 54 | trimAll "-" }}
            {{- if ne $name $cluster }}
            {{- /* The hash prevents collisions, because different cluster names may be sanitised to the same string. */}}
            {{- $name = print $name "-" (sha256sum $cluster | trunc 8) | trimPrefix "-" }}
            {{- end }}
            - name: {{ toYaml $name }}
              image: {{ include "etcd-monitor.image" $ }}
              imagePullPolicy: {{ $.Values.image.pullPolicy }}
              args: [ctl, --config.file=/etc/etcd-monitor/config/etcd-monitor.yml, {{ printf "--cluster=%s" $cluster | toJson }}, snapshot, save, --keep={{ $.Values.backup.keep }}{{ if $.Values.backup.census }}, --census{{ end }}{{ if $.Values.backup.address }}, --work-dir=/backup{{ end }}]
              workingDir: / # only the user of the image may enter its own
              {{- with include "etcd-monitor.keys" $ }}{{ . | nindent 14 }}{{ end }}
              {{- with $.Values.extraEnv }}
              env:
                {{- toYaml . | nindent 16 }}
              {{- end }}
              resources:
                {{- toYaml $.Values.backup.resources | nindent 16 }}
              securityContext:
                {{- toYaml $security.container | nindent 16 }}
              volumeMounts:
                {{- include "etcd-monitor.mounts" $ | nindent 16 }}
                - {name: backup, mountPath: /backup}
            {{- end }}
          volumes:
            {{- include "etcd-monitor.volumes" . | nindent 12 }}
{{- end }}
