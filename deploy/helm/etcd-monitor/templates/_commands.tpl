{{/* Rewrites the alerts in .groups so that commands meant for the exporter's host run in a pod of this release. */}}
{{- define "etcd-monitor.commandsInPods" -}}
{{- $place := include "etcd-monitor.place" .root | fromYaml }}
{{- $workload := print (ternary "deployment/" "daemonset/" (empty $place)) (include "etcd-monitor.name" .root) }}
{{- range .groups }}{{ range .rules }}
{{- if hasPrefix "the exporter's host" (dig "annotations" "run_on" "" .) }}
{{- include "etcd-monitor.commandInPod" (dict "root" $.root "workload" $workload "annotations" .annotations) }}
{{- end }}
{{- end }}{{ end }}
{{- end }}

{{/* Rewrites one alert's command. It drops --config.file, which the pods get from an environment variable. */}}
{{- define "etcd-monitor.commandInPod" -}}
{{- $command := .annotations.command | replace " --config.file=/etc/etcd-monitor/etcd-monitor.yml" "" }}
{{- $kubectl := print "kubectl -n " .root.Release.Namespace }}
{{- $place := "a machine whose kubectl reaches the exporter" }}
{{- /* Select pods by label. Given the workload's name, kubectl would choose one pod and prefer a healthy one. */}}
{{- $pods := printf "app.kubernetes.io/name=%s,app.kubernetes.io/instance=%s" (include "etcd-monitor.application" .root) .root.Release.Name }}
{{- $logs := print $kubectl " logs --prefix -l " $pods }}

{{- if hasPrefix "journalctl " $command }}
{{- $command = replace "journalctl -u etcd-monitor" (print $logs " --tail=-1") $command | replace "=-1 | tail -" "=" }}
{{- else if contains "/api/v1/events" $command }}
{{- /* The image has no curl. The log has the same events, under the first word of their type. */}}
{{- $command = print $logs " --tail=-1 | grep " (regexFind "type=[a-z]+" $command | trimPrefix "type=") }}
{{- else if hasPrefix "df " $command }}
{{- /* The image contains only our own programs, so it has no df. */}}
{{- $command = print $kubectl " get persistentvolumeclaims" }}
{{- else if hasPrefix "etcd-monitor check config " $command }}
{{- $command = print $logs " --tail=-1 | grep -i config" }}
{{- else }}
{{- /* A repair prompts for confirmation, so it needs a terminal. A snapshot is saved locally, because a file in the pod would be lost with the pod. Its name has a timestamp, so that a second run does not truncate the first file. */}}
{{- $exec := ternary " exec -it " " exec " (contains "repair nospace" $command) }}
{{- $command = print $kubectl $exec .workload " -- " (regexReplaceAll `save etcd-backups/(.*)` $command "save -${1} > now-$$(date +%s).db") }}
{{- if hasPrefix "daemonset/" .workload }}
{{- $place = print $place " (if the API server is down: in the container etcd-monitor of a control-plane node, with crictl exec)" }}
{{- end }}
{{- end }}

{{- $_ := set .annotations "command" $command }}
{{- $_ = set .annotations "run_on" $place }}
{{- end }}

{{/* Returns the quoted names of the clusters by platform, as JSON. Each preset for a control plane is named after its platform. */}}
{{- define "etcd-monitor.platforms" -}}
{{- $names := dict }}
{{- if include "etcd-monitor.place" . | fromYaml }}
{{- $_ := set $names (include "etcd-monitor.preset" .) "" }}
{{- else }}
{{- range .Values.config.clusters | default (list (.Values.config.etcd | default dict)) }}
{{- $platform := .platform | default "" }}
{{- $_ := set $names $platform (printf "%s %q" (get $names $platform) (toString .name)) }}
{{- end }}
{{- end }}
{{- toJson $names }}
{{- end }}

{{/* Adapts the commands of the native or the disk alerts in .groups to the members' platforms, as internal/alerting/rulefile/platforms.go does. */}}
{{- define "etcd-monitor.commandsOnPlatforms" -}}
{{- $substitutes := .root.Files.Get "files/commands.yaml" | fromYaml }}
{{- $platforms := include "etcd-monitor.platforms" .root | fromJson }}
{{- $label := (include "etcd-monitor.site" .root | fromYaml).cluster }}
{{- range .groups }}{{ range .rules }}{{ with $annotations := .annotations }}
{{- $bundled := .command | default "" }}
{{- $host := .run_on | default "" | trimSuffix ", as root" }}
{{- range $platform, $names := $platforms }}{{ with dig $platform $bundled nil $substitutes }}
{{- range $key, $text := dict "command" .command "run_on" (printf .run_on $host) }}
{{- $other := get $annotations $key }}
{{- if and (gt (len $platforms) 1) (ne $text $other) }}
{{- $text = printf "{{ if eq $labels.%s%s }}%s{{ else }}%s{{ end }}" $label $names $text $other }}
{{- end }}
{{- $_ := set $annotations $key $text }}
{{- end }}
{{- end }}{{ end }}
{{- end }}{{ end }}{{ end }}
{{- end }}
