{{/* What the pods of the exporter and of the backup job have in common. */}}

{{/* The access keys of the object store, as AWS_ variables. */}}
{{- define "etcd-monitor.keys" -}}
{{- if and .Values.backup.enabled .Values.backup.secretName -}}
envFrom:
  - secretRef: {name: {{ toYaml .Values.backup.secretName }}}
{{- end }}
{{- end }}

{{/* The image reference. A parent chart's registry overrides the default registry, but not a repository that the user set. */}}
{{- define "etcd-monitor.image" -}}
{{- $repository := .Values.image.repository }}
{{- if and .Values.global.imageRegistry (eq $repository "ghcr.io/etcd-monitor/etcd-monitor") }}
{{- $repository = print (trimSuffix "/" .Values.global.imageRegistry) (regexFind "/.*" $repository) }}
{{- end }}
{{- $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* The image pull secrets of this chart and of a parent chart. Entries may be plain names. */}}
{{- define "etcd-monitor.pullSecrets" -}}
{{- $secrets := list }}
{{- range concat (.Values.imagePullSecrets | default list) (.Values.global.imagePullSecrets | default list) }}
{{- $secrets = append $secrets (ternary (dict "name" .) . (kindIs "string" .)) }}
{{- end }}
{{- with $secrets }}{{ uniq . | toYaml }}{{ end }}
{{- end }}

{{/* A pod's user and groups. Takes the root context and the user ID. On OpenShift, the platform assigns them unless the ID is 0. */}}
{{- define "etcd-monitor.user" -}}
{{- $user := index . 1 }}
{{- if and (include "etcd-monitor.openshift" (index . 0)) $user -}}
runAsNonRoot: true
{{- else -}}
runAsUser: {{ $user }}
runAsGroup: {{ $user }}
runAsNonRoot: {{ ne $user 0 }}
{{- if $user }}
fsGroup: {{ $user }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Returns those of the given pod labels or annotations that suit a job, as JSON. With the others, the Service or Prometheus
would take the job for an exporter, Kubernetes would reject a profile for a missing container, or a sidecar would keep
the job from ending. A sidecar stays if an annotation makes it an init container, because the job may need its secrets
or its mesh. Takes a list of the labels or annotations, and the annotations.
*/}}
{{- define "etcd-monitor.forJobs" -}}
{{- $kept := dict }}
{{- $annotations := last . | default dict }}
{{- $initSwitches := dict
  "vault.hashicorp.com/agent-inject" "vault.hashicorp.com/agent-pre-populate-only"
  "sidecar.istio.io/inject" "sidecar.istio.io/nativeSidecar"
  "istio.io/rev" "sidecar.istio.io/nativeSidecar"
  "linkerd.io/inject" "config.alpha.linkerd.io/proxy-enable-native-sidecar" }}
{{- range $key, $value := first . }}
{{- $aboutExporter := regexMatch `^(app\.kubernetes\.io/name$|prometheus\.io/|container\.apparmor\.)` $key }}
{{- $addsSidecar := and (regexMatch `(inject|injection|^istio\.io/rev)$` $key) (not (has $value (list "false" "disabled"))) }}
{{- $asInitContainer := get $annotations (get $initSwitches $key) | toString | eq "true" }}
{{- if or $asInitContainer (not (or $aboutExporter $addsSidecar)) }}{{ $_ := set $kept $key $value }}{{ end }}
{{- end }}
{{- toJson $kept }}
{{- end }}

{{/* Volume mounts and volumes of containers that connect to etcd. */}}
{{- define "etcd-monitor.mounts" -}}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- $hostFiles := and $place (not .Values.tls.secretName) -}}
- {name: config, mountPath: /etc/etcd-monitor/config, readOnly: true}
{{- if $hostFiles }}
{{- range $name, $file := $place.files }}
- {name: {{ $name | replace "." "-" }}, mountPath: /etc/etcd-monitor/tls/{{ $name }}, readOnly: true}
{{- end }}
{{- else if .Values.tls.secretName }}
- {name: tls, mountPath: /etc/etcd-monitor/tls, readOnly: true}
{{- end }}
{{- if .Values.storage.postgresql.secretName }}
- {name: storage, mountPath: /etc/etcd-monitor/storage, readOnly: true}
{{- end }}
{{- if .Values.access.secretName }}
- {name: access, mountPath: /etc/etcd-monitor/access, readOnly: true}
{{- end }}
{{- if $place.hosts }}
- {name: hosts, mountPath: /etc/hosts, readOnly: true}
{{- end }}
{{- end }}

{{- define "etcd-monitor.volumes" -}}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- $hostFiles := and $place (not .Values.tls.secretName) -}}
- name: config
  configMap: {name: {{ include "etcd-monitor.name" . | toYaml }}}
{{- if $hostFiles }}
{{- range $name, $file := $place.files }}
- name: {{ $name | replace "." "-" }}
  hostPath: {path: {{ $.Values.tls.hostDirectory | default $place.directory | trimSuffix "/" }}/{{ $file }}, type: {{ ternary "\"\"" "File" (eq $place.unchecked true) }}}
{{- end }}
{{- else if .Values.tls.secretName }}
- name: tls
  secret: {secretName: {{ toYaml .Values.tls.secretName }}, defaultMode: 0440}
{{- end }}
{{- if .Values.storage.postgresql.secretName }}
- name: storage
  secret: {secretName: {{ toYaml .Values.storage.postgresql.secretName }}, defaultMode: 0440}
{{- end }}
{{- if .Values.access.secretName }}
- name: access
  secret: {secretName: {{ toYaml .Values.access.secretName }}, defaultMode: 0440}
{{- end }}
{{- if $place.hosts }}
- name: hosts
  hostPath: {path: /etc/hosts, type: File}
{{- end }}
{{- if .Values.backup.enabled }}
{{- /* With an object store, this volume is where backups are tested. */}}
{{- $volume := ternary (dict "emptyDir" (dict)) (dict "hostPath" (dict "path" "/var/lib/etcd-backup" "type" "DirectoryOrCreate")) (not (empty .Values.backup.address)) }}
- {{ merge (dict "name" "backup") (.Values.backup.volume | default $volume) | toJson }}
{{- end }}
{{- end }}

{{/* The common fields and first arguments of the containers that run the operator binary. */}}
{{- define "etcd-monitor.sidecar" -}}
image: {{ include "etcd-monitor.image" . }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
command: [/bin/etcd-monitor-operator]
workingDir: / # only the user of the image may enter its own
resources:
  {{- toYaml .Values.operator.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "etcd-monitor.sidecar.files" -}}
- --config.file=/etc/etcd-monitor/config/etcd-monitor.yml
- --volume=/etc/etcd-monitor/clusters
{{- end }}
