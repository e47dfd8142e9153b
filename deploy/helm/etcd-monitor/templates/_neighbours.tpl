{{/* Helpers for coexisting with other objects in the cluster and with other aliases of this chart in the release. */}}

{{/* "yes" if Helm has marked an object as part of this release. Takes the root and the object. */}}
{{- define "etcd-monitor.ours" -}}
{{- $release := (index . 0).Release }}
{{- $marks := dig "metadata" "annotations" dict (index . 1) }}
{{- if and (eq (get $marks "meta.helm.sh/release-name") $release.Name) (eq (get $marks "meta.helm.sh/release-namespace") $release.Namespace) }}yes{{ end }}
{{- end }}

{{/*
Claims a key that must be unique in a release. If another alias claimed it first, returns that alias. Takes the root
and the key. Claims are stored in .Release, the only map that all charts in a release share.
*/}}
{{- define "etcd-monitor.rival" -}}
{{- $root := index . 0 }}
{{- $key := print "etcd-monitor: " (index . 1) }}
{{- if not (hasKey $root.Release $key) }}{{ $_ := set $root.Release $key $root.Template.BasePath }}{{ end }}
{{- $first := get $root.Release $key }}
{{- if ne $first $root.Template.BasePath }}{{ dir $first | base }}{{ end }}
{{- end }}

{{/*
Returns the values that give this alias a unique label and name. Takes the root and whether the name is taken.
nameOverride does not change the name if fullnameOverride is set, or if the release name contains the override.
*/}}
{{- define "etcd-monitor.overrides" -}}
{{- $root := index . 0 }}
{{- $path := dir $root.Template.BasePath | splitList "/charts/" | rest | join "." }}
{{- $own := include "etcd-monitor.words" $root.Chart.Name }}
{{- if eq $own (include "etcd-monitor.application" $root) }}{{ $own = print $own "-2" }}{{ end }}
{{- printf "%s.nameOverride=%s" $path $own }}
{{- if ternary (index . 1) (contains $own $root.Release.Name) (not (empty $root.Values.fullnameOverride)) }}
{{- printf ",%s.fullnameOverride=%s-%s" $path $root.Release.Name $own }}
{{- end }}
{{- end }}

{{/* Rejects values that would make this chart overwrite another alias's objects. The chart cannot detect which alias is new. */}}
{{- define "etcd-monitor.apart" -}}
{{- if eq (toString .Values.enabled) "false" }}
{{- fail (printf "\n\nenabled=false has no effect by itself: add \"condition: %s.enabled\" to the dependency in your Chart.yaml.\n" .Chart.Name) }}
{{- end }}

{{- $name := print "the name " (include "etcd-monitor.name" .) }}
{{- range $what := list $name (print "the label app.kubernetes.io/name=" (include "etcd-monitor.application" .)) }}
{{- $key := print "etcd-monitor: advice on " $what }}
{{- $advice := printf "If %s is new, set %s" $.Chart.Name (include "etcd-monitor.overrides" (list $ (eq $what $name))) }}
{{- with include "etcd-monitor.rival" (list $ $what) }}
{{- fail (printf "\n\nThe aliases %s and %s both have %s.\n  %s\n  %s\nDo not rename the one that is already installed: that would replace its objects and its volume claim.\n" $.Chart.Name . $what $advice (get $.Release $key)) }}
{{- end }}
{{- $_ := set $.Release $key $advice }}
{{- end }}
{{- end }}

{{/* Rejects a cluster name or a port on the node that another alias already uses. */}}
{{- define "etcd-monitor.apart.exporter" -}}
{{- $config := include "etcd-monitor.config" . | fromYaml }}
{{- range $config.clusters | default (compact (list $config.etcd)) }}
{{- $cluster := .name | default "default" }}
{{- with include "etcd-monitor.rival" (list $ (print "cluster " $cluster)) }}
{{- fail (printf "\n\n%s and %s both call their cluster %q, so their alerts could not be told apart: give each alias its own clusterName.\n" . $.Chart.Name $cluster) }}
{{- end }}
{{- end }}

{{- if include "etcd-monitor.place" . | fromYaml }}
{{- with include "etcd-monitor.rival" (list . (print "port " .Values.port)) }}
{{- fail (printf "\n\n%s and %s both use host port %v: give each alias its own port.\n" . $.Chart.Name $.Values.port) }}
{{- end }}
{{- end }}
{{- end }}

{{/* Returns "yes" if OpenShift assigns the user and groups. An existing Deployment keeps its runAsUser, because that user owns its files. */}}
{{- define "etcd-monitor.openshift" -}}
{{- $wish := toString .Values.openshift }}
{{- if include "etcd-monitor.place" . | fromYaml }}
{{- if eq $wish "true" }}{{ fail "\n\nopenshift=true works only with an external etcd, because the control-plane presets need the host network and a fixed user ID.\n" }}{{ end }}
{{- else if eq $wish "true" }}yes
{{- else if and (ne $wish "false") (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
{{- $running := lookup "apps/v1" "Deployment" .Release.Namespace (include "etcd-monitor.name" .) }}
{{- if not (dig "spec" "template" "spec" "securityContext" "runAsUser" 0 $running) }}yes{{ end }}
{{- end }}
{{- end }}
