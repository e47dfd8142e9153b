{{/* Warnings for NOTES.txt about the other rules in the cluster. */}}
{{- define "etcd-monitor.warnings" -}}
{{- /* This check is opt-in: Helm cannot test for permission to list PrometheusRules, and a forbidden lookup fails the installation. */}}
{{- if .Values.prometheusOperator.checkOtherRules }}
{{- range (lookup "monitoring.coreos.com/v1" "PrometheusRule" "" "").items | default list }}
{{- if not (include "etcd-monitor.ours" (list $ .)) }}{{ include "etcd-monitor.warnings.about" (list $ .) }}{{ end }}
{{- end }}
{{- else if include "etcd-monitor.exporter" . }}

The chart has not looked for other rules. Set prometheusOperator.checkOtherRules=true, or check these yourself:
{{- if not .Values.prometheusOperator.ownClustersOnly }}
* Beside another release, alerts fire twice unless both set prometheusOperator.ownClustersOnly=true.
{{- end }}
* kube-prometheus-stack takes the exporter for an etcd unless it has defaultRules.rules.etcd=false.
{{- end }}
{{- end }}

{{/* Returns the warnings about a PrometheusRule outside this release. Takes the root and the PrometheusRule. */}}
{{- define "etcd-monitor.warnings.about" -}}
{{- $root := index . 0 }}
{{- $other := index . 1 }}
{{- $values := $root.Values.prometheusOperator }}
{{- $exporter := include "etcd-monitor.exporter" $root }}
{{- $name := printf "The PrometheusRule %s/%s" $other.metadata.namespace $other.metadata.name }}

{{- $has := dict }}
{{- range dig "spec" "groups" list $other }}{{ range .rules }}{{ if .alert }}
{{- $_ := set $has .alert true }}
{{- if hasPrefix "Etcd" .alert }}{{ $_ := set $has (dig "labels" "origin" "" .) true }}{{ end }}
{{- end }}{{ end }}{{ end }}

{{- /* A release has several PrometheusRules. Only the one that contains EtcdQuorumLost is reported. */}}
{{- if and $exporter $has.exporter $has.EtcdQuorumLost }}
{{- $theirs := dig "metadata" "annotations" "etcd.clay.io/clusters" "[]" $other | fromJsonArray }}
{{- if not (and $theirs $values.ownClustersOnly) }}

WARNING: {{ $name }} has the same alerts as this release.
If one Prometheus loads both, alerts fire twice and reach the receivers of both.
Set prometheusOperator.ownClustersOnly=true in {{ if $theirs }}this release{{ else if $values.ownClustersOnly }}the other release{{ else }}this and the other release{{ end }}.
{{- else }}
{{- range $ours := include "etcd-monitor.clusters" $root | fromJsonArray }}{{ range $theirs }}
{{- if or (eq . $ours) (regexMatch (printf "^%s$" .) $ours) (regexMatch (printf "^%s$" $ours) .) }}

WARNING: {{ $name }} also covers the cluster {{ $ours }}.
Its alerts fire twice, and two clusters with one name cannot be told apart in them.
Give each release its own clusterName and operator.namespaces.
{{- end }}
{{- end }}{{ end }}
{{- end }}
{{- end }}

{{- if and $values.nativeRules $has.native }}

WARNING: {{ $name }} has the native rules too.
Their alerts fire twice, unless both set prometheusOperator.ownClustersOnly and etcd's targets have a label for the cluster.
{{- end }}
{{- if and $root.Values.apiServer.quota $has.apiserver }}

WARNING: {{ $name }} has the rules for the API server too.
Their alerts fire twice. Set apiServer.quota in only one release.
{{- end }}
{{- if and $exporter $has.etcdInsufficientMembers }}

WARNING: {{ $name }} has the alerts of etcd's mixin.
They page for the same outages, and take every job with "etcd" in its name for an etcd, also the exporter's.
In kube-prometheus-stack, set defaultRules.rules.etcd=false.
{{- end }}
{{- if and ($root.Values.alertmanager.receivers | default dict).info $has.InfoInhibitor }}

WARNING: {{ $name }} has InfoInhibitor, which mutes the alerts for your receiver info.
In kube-prometheus-stack, set defaultRules.disabled.InfoInhibitor=true.
{{- end }}
{{- end }}
