{{/* Helm removes null values. This restores the empty values that the templates need. */}}
{{- define "etcd-monitor.defaults" -}}
{{- $_ := fromYaml `
access: {tls: false}
affinity: {}
alertmanager: {labels: {}}
apiServer: {}
backup: {volume: {}}
commonLabels: {}
config: {}
dashboards: {labels: {}}
defrag: {resources: {}}
global: {}
operator: {namespaces: [], port: 9380}
podSecurityContext: {}
prometheusOperator: {additionalRuleLabels: {}, endpoint: {}, labels: {}}
securityContext: {}
storage: {file: {}, postgresql: {}}
tls: {}
` | merge .Values }}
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
