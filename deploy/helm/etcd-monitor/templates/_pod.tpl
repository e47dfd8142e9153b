{{/* What the pods of the exporter and of the jobs have in common. */}}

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
{{- $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{/* The image pull secrets of this chart and of a parent chart. Entries may be plain names. */}}
{{- define "etcd-monitor.pullSecrets" -}}
{{- $secrets := list }}
{{- range concat (.Values.imagePullSecrets | default list) (.Values.global.imagePullSecrets | default list) }}
{{- $secrets = append $secrets (ternary (dict "name" .) . (kindIs "string" .)) }}
{{- end }}
{{- with $secrets }}{{ uniq . | toYaml }}{{ end }}
{{- end }}

{{/*
Returns the security contexts of a "pod" and of its "container" as YAML: the chart's for the ID .user, with the user's
values on top. On OpenShift, the platform assigns the user and groups unless the ID is 0. Set .keepUser if the pod works
with no other ID, and .capabilities to add some.
*/}}
{{- define "etcd-monitor.security" -}}
{{- $values := .root.Values }}
{{- $given := deepCopy (dict "pod" $values.podSecurityContext "container" $values.securityContext) }}
{{- if .keepUser }}
{{- range $level, $context := $given }}{{ $_ := set $given $level (omit $context "runAsUser" "runAsGroup" "runAsNonRoot") }}{{ end }}
{{- end }}

{{- $chosen := mergeOverwrite (dict "runAsUser" .user) $given.pod (pick $given.container "runAsUser" "runAsNonRoot") }}
{{- $isRoot := eq (toString $chosen.runAsUser) "0" }}
{{- if and $isRoot $chosen.runAsNonRoot }}
{{- fail "\n\nrunAsNonRoot would keep the pods from starting, because their user is 0. A preset needs that user for etcd's key, unless you set tls.secretName.\n" }}
{{- end }}

{{- $pod := dict "runAsNonRoot" (not $isRoot) "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not (and (include "etcd-monitor.openshift" .root) .user) }}
{{- $pod = merge (dict "runAsUser" .user "runAsGroup" .user) $pod }}
{{- with .user }}{{ $_ := set $pod "fsGroup" . }}{{ end }}
{{- end }}
{{- with $values.seLinuxOptions }}{{ $_ := set $pod "seLinuxOptions" (deepCopy .) }}{{ end }}

{{- $container := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- if $given.container.privileged }}{{ $_ := unset $container "allowPrivilegeEscalation" }}{{ end }}
{{- $all := mergeOverwrite (dict "pod" $pod "container" $container) $given }}
{{- with .capabilities }}
{{- $added := concat . (($all.container.capabilities).add | default list) | uniq }}
{{- $_ := mergeOverwrite $all.container (dict "capabilities" (dict "add" $added)) }}
{{- end }}
{{- toYaml $all }}
{{- end }}

{{/* Returns the user's affinity as YAML, limited to the nodes of the preset. */}}
{{- define "etcd-monitor.affinity" -}}
{{- $affinity := deepCopy .Values.affinity }}
{{- with (include "etcd-monitor.place" . | fromYaml).node }}
{{- $runsEtcd := dict "key" . "operator" "Exists" }}
{{- /* A node must satisfy only one of the terms, so each gets the condition. */}}
{{- $terms := (($affinity.nodeAffinity).requiredDuringSchedulingIgnoredDuringExecution).nodeSelectorTerms | default (list dict) }}
{{- range $terms }}{{ $_ := set . "matchExpressions" (append (.matchExpressions | default list) $runsEtcd) }}{{ end }}
{{- $required := dict "requiredDuringSchedulingIgnoredDuringExecution" (dict "nodeSelectorTerms" $terms) }}
{{- $affinity = mergeOverwrite $affinity (dict "nodeAffinity" $required) }}
{{- end }}
{{- toYaml $affinity }}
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
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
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
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The common fields of the containers that run the operator binary. */}}
{{- define "etcd-monitor.sidecar" -}}
image: {{ include "etcd-monitor.image" . }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
command: [/bin/etcd-monitor-operator]
workingDir: / # only the user of the image may enter its own
resources:
  {{- toYaml .Values.operator.resources | nindent 2 }}
{{- end }}

{{- define "etcd-monitor.sidecar.files" -}}
- --config.file=/etc/etcd-monitor/config/etcd-monitor.yml
- --volume=/etc/etcd-monitor/clusters
{{- end }}
