{{/* Helm removes null values. This restores the empty values that the templates need. */}}
{{- define "etcd-monitor.defaults" -}}
{{- $_ := fromYaml `
access: {tls: false}
alertmanager: {labels: {}}
apiServer: {}
backup: {volume: {}}
config: {}
dashboards: {labels: {}}
global: {}
operator: {namespaces: [], port: 9380}
prometheusOperator: {endpoint: {}, labels: {}}
storage: {file: {}, postgresql: {}}
tls: {}
` | merge .Values }}
{{- end }}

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

{{/* The preset. "auto" is detected once, and the result replaces it in the values. */}}
{{- define "etcd-monitor.preset" -}}
{{- if eq .Values.preset "auto" }}
{{- $_ := set .Values "preset" (include "etcd-monitor.detect" . | trim) }}
{{- end }}
{{- .Values.preset }}
{{- end }}

{{- define "etcd-monitor.detect" -}}
{{- $found := "" }}
{{- if .Values.endpoints }}
{{- $found = "external" }}
{{- end }}
{{- $nodes := list }}
{{- if not $found }}
{{- $nodes = (lookup "v1" "Node" "" "").items | default list }}
{{- end }}
{{- range $nodes }}
{{- if contains "+k3s" .status.nodeInfo.kubeletVersion }}{{ $found = "k3s" }}
{{- else if contains "+rke2" .status.nodeInfo.kubeletVersion }}{{ $found = "rke2" }}
{{- else if hasPrefix "Talos" .status.nodeInfo.osImage }}{{ $found = "talos" }}
{{- else if hasKey (.metadata.labels | default dict) "kops.k8s.io/instancegroup" }}{{ $found = "kops" }}
{{- end }}
{{- end }}
{{- if and $nodes (not $found) }}
{{- with lookup "v1" "ConfigMap" "kube-system" "kubeadm-config" }}
{{- if contains "external:" .data.ClusterConfiguration }}
{{- fail "\n\nThis cluster has an external etcd: set endpoints and tls.secretName.\n" }}
{{- end }}
{{- $found = "kubeadm" }}
{{- end }}
{{- end }}
{{- if not $found }}
{{- fail (printf "\n\nCannot find etcd. %s\nSet preset to kubeadm, k3s, rke2, talos or kops, or set endpoints for an external etcd.\nFor a managed cluster (EKS, GKE, AKS), set preset=managed and apiServer.quota: its etcd is then monitored through the API server.\nFor OpenShift, k0s, kubespray and others, see https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/platforms.md\n" (ternary "The platform cannot be detected from the nodes." "Helm cannot list the cluster's nodes." (gt (len $nodes) 0))) }}
{{- $found = "kubeadm" }}{{/* only for helm lint, which ignores fail */}}
{{- end }}
{{- $found }}
{{- end }}

{{/* The preset's entry in files/presets.yaml, as YAML; {} for external. */}}
{{- define "etcd-monitor.place" -}}
{{- $places := .Files.Get "files/presets.yaml" | fromYaml }}
{{- get $places (include "etcd-monitor.preset" .) | default dict | toYaml }}
{{- end }}

{{/* "yes" if config describes the clusters with their addresses. It then takes nothing from endpoints, clusterName and tls. */}}
{{- define "etcd-monitor.ownAddress" -}}
{{- $etcd := .Values.config.etcd | default dict }}
{{- $byFlag := and $etcd (contains `"--endpoints` (toJson .Values.extraArgs)) }}
{{- if or .Values.config.clusters $etcd.endpoints $etcd.dns_srv $etcd.file $byFlag }}yes{{ end }}
{{- end }}

{{/* The configuration file. */}}
{{- define "etcd-monitor.config" -}}
{{- $config := deepCopy .Values.config }}
{{- /* The exporter does not know the chart's receivers, so it would conclude that no_paging leaves no channel. */}}
{{- with $config.alerts }}{{ $_ := unset . "no_paging" }}{{ end }}
{{- /* The chart renders nothing for these keys, so commands in the pods must not expect their routes or rules. */}}
{{- with $config.alerts }}{{ $_ := unset . "custom_routes_file" }}{{ end }}
{{- range append ($config.clusters | default list) $config.etcd | compact }}{{ $_ := unset . "data_volume" }}{{ end }}
{{- if regexMatch "^[a-z]+://[^/]+/." (dig "api" "external_url" "" $config) }}
{{- fail "\n\nconfig.api.external_url must not have a path: probes and the ServiceMonitor would not find the pods. Configure your proxy to strip the path instead.\n" }}
{{- end }}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- if $place }}
{{- /* Each node has an exporter that monitors all members, so each one sends fewer requests. */}}
{{- $config = mergeOverwrite (dict "monitoring" (dict "metrics_interval" "30s" "probe" (dict "samples" 3))) $config }}
{{- end }}
{{- if and $place (or $config.etcd $config.clusters) }}
{{- fail (printf "\n\nThis release monitors the control plane's etcd (preset %s), and config.etcd or config.clusters would replace it.\nTo monitor another cluster, install another release with its endpoints and clusterName, or set preset=external.\n" (include "etcd-monitor.preset" .)) }}
{{- end }}
{{- if and $config.etcd .Values.operator.enabled }}
{{- fail "\n\nconfig.etcd cannot be combined with the operator, which needs a list of clusters: use config.clusters instead.\n" }}
{{- end }}
{{- $files := dict }}
{{- if or $place .Values.tls.secretName }}
{{- $directory := "/etc/etcd-monitor/tls" }}
{{- $files = dict "ca_file" (print $directory "/ca.crt") "cert_file" (print $directory "/tls.crt") "key_file" (print $directory "/tls.key") }}
{{- end }}
{{- if $config.etcd }}
{{- if and .Values.endpoints (not (include "etcd-monitor.ownAddress" .)) }}
{{- $cluster := dict "name" (.Values.clusterName | default "default") "endpoints" .Values.endpoints }}
{{- /* The exporter rejects a CA that it is told not to use. */}}
{{- if ($config.etcd.tls).insecure_skip_verify }}{{ $files = omit $files "ca_file" }}{{ end }}
{{- if $files }}{{ $_ := set $cluster "tls" $files }}{{ end }}
{{- $_ := set $config "etcd" (mergeOverwrite $cluster (omit $config.etcd "endpoints")) }}
{{- end }}
{{- else if not $config.clusters }}
{{- $config = omit $config "etcd" }}
{{- $clusters := list }}
{{- range $place.clusters | default (list dict) }}
{{- $cluster := merge (dict "name" (list $.Values.clusterName .name | compact | join "-")) . }}
{{- with $.Values.endpoints }}{{ $_ := set $cluster "endpoints" . }}{{ end }}
{{- if $files }}{{ $_ := set $cluster "tls" (merge (dict) $files (.tls | default dict)) }}{{ end }}
{{- if $cluster.endpoints }}
{{- $clusters = append $clusters $cluster }}
{{- else if not $.Values.operator.enabled }}
{{- fail "\n\npreset=external needs endpoints, such as https://10.0.0.1:2379\n" }}
{{- end }}
{{- end }}
{{- $_ := set $config "clusters" $clusters }}
{{- end }}
{{- if .Values.backup.enabled }}
{{- $config = merge $config (dict "backup" (dict "directory" (.Values.backup.address | default "/backup"))) }}
{{- end }}
{{- if .Values.storage.file.enabled }}
{{- if .Values.storage.postgresql.host }}{{ fail "\n\nSet either storage.file or storage.postgresql, not both.\n" }}{{ end }}
{{- if and (not $place) (gt (int .Values.replicas) 1) }}{{ fail "\n\nstorage.file supports only a single pod: set replicas to 1, or use storage.postgresql.\n" }}{{ end }}
{{- $config = merge (dict "storage" (dict "path" "/var/lib/etcd-monitor/history.db")) $config }}
{{- else if .Values.storage.postgresql.host }}
{{- $server := dict "host" .Values.storage.postgresql.host }}
{{- if .Values.storage.postgresql.secretName }}{{ $_ := set $server "password_file" "/etc/etcd-monitor/storage/password" }}{{ end }}
{{- $config = merge (dict "storage" (dict "enabled" true "postgresql" $server)) $config }}
{{- end }}
{{- toYaml $config }}
{{- end }}

{{/* The path at which the pods serve their metrics. A flag overrides the configuration. */}}
{{- define "etcd-monitor.metricsPath" -}}
{{- $argument := join " " .Values.extraArgs | regexFind "--web[.]telemetry-path=[^ ]+" }}
{{- trimPrefix "--web.telemetry-path=" $argument | default (.Values.config.api).telemetry_path | default "/metrics" }}
{{- end }}

{{/* "yes" if only logged-in users may read, which includes Prometheus. */}}
{{- define "etcd-monitor.login" -}}
{{- if ne (dig "api" "auth" "reading" "everybody" .Values.config) "everybody" }}yes{{ end }}
{{- end }}

{{/* "yes" if the chart creates objects for the Prometheus Operator. */}}
{{- define "etcd-monitor.operator" -}}
{{- $enabled := toString .Values.prometheusOperator.enabled }}
{{- if or (eq $enabled "true") (and (eq $enabled "auto") (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1")) }}yes{{ end }}
{{- end }}

{{/* Returns a duration in config.alerts in Alertmanager's format, or "" if it is not set. Takes the root and the key. */}}
{{- define "etcd-monitor.interval" -}}
{{- $given := get ((index . 0).Values.config.alerts | default dict) (index . 1) | default "" }}
{{- if regexMatch "^([0-9]+w)?([0-9]+d)?([0-9]+h)?([0-9]+m)?([0-9]+s)?$" $given }}{{ $given }}
{{- else }}
{{- /* The exporter accepts durations such as 1.5m, and Alertmanager does not. Helm parses them only in dates. */}}
{{- $days := regexFind "^([0-9]+w)?([0-9]+d)?" $given }}
{{- $days }}{{ with toDate "2006Z07" "1970Z" | dateModify (trimPrefix $days $given) | unixEpoch | atoi }}{{ . }}s{{ end }}
{{- end }}
{{- end }}

{{/* Converts a matcher to the Prometheus Operator's format. */}}
{{- define "etcd-monitor.matcher" -}}
{{- $form := `^(\w+)\s*(=~|!=|!~|=)\s*"(.*)"$` }}
{{- dict "name" (regexReplaceAll $form . "${1}") "matchType" (regexReplaceAll $form . "${2}") "value" (regexReplaceAll $form . "${3}") | toJson }}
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
