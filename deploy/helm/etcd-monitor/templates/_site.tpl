{{/*
Site-specific labels. The rules, templates and dashboards in files/ contain a placeholder (slot) wherever sites
differ, inserted with the PromQL parser. These helpers fill the slots as internal/base/promql/site.go does, and a test
compares the two.
*/}}

{{/* Returns config.prometheus with defaults applied, as YAML. The schema has already validated its label names. */}}
{{- define "etcd-monitor.site" -}}
{{- $section := .Values.config.prometheus | default dict }}
{{- $site := dict "cluster" ($section.cluster_label | default "cluster") "keep" ($section.keep_labels | default list) "ofClusters" list }}
{{- if has $site.cluster $site.keep }}
{{- fail (printf "\n\nconfig.prometheus.keep_labels: the %s label already identifies the etcd cluster. To keep your own label with this name, set cluster_label to a different name.\n" $site.cluster) }}
{{- end }}

{{- range $label := $site.keep }}
{{- range $.Values.config.clusters | default (list ($.Values.config.etcd | default dict)) }}
{{- if get (.labels | default dict) $label }}{{ $_ := set $site "ofClusters" (append $site.ofClusters $label | uniq) }}{{ end }}
{{- end }}
{{- end }}
{{- /* The clusters that the operator will add are not known yet and may have any label. */}}
{{- if .Values.operator.enabled }}{{ $_ := set $site "ofClusters" $site.keep }}{{ end }}

{{- $selector := $section.etcd_selector | default "" | trim | trimPrefix "{" | trimSuffix "}" | trim | trimSuffix "," }}
{{- if not (regexMatch `^( *\w+ *(=|!=|=~|!~) *("(\\.|[^"\\\n])*"|'(\\.|[^'\\\n])*') *(,|$))*$` $selector) }}
{{- fail "\n\nconfig.prometheus.etcd_selector is not a list of matchers like job=\"etcd\".\n" }}
{{- end }}
{{- merge $site (dict "selector" $selector "limits" ($section.native_limits | default dict)) | toYaml }}
{{- end }}

{{/* Returns .file with its slots filled. Set .json if the slots are inside JSON strings. */}}
{{- define "etcd-monitor.fill" -}}
{{- $site := include "etcd-monitor.site" .root | fromYaml }}
{{- $selector := $site.selector | default "" }}
{{- if .json }}{{ $selector = toJson $selector | trimPrefix `"` | trimSuffix `"` }}{{ end }}

{{- $form := .root.Files.Get .file }}
{{- range $slot := regexFindAll `«\w+:[^»]*»` $form -1 | uniq }}
{{- $kind := regexFind `\w+` $slot }}
{{- $text := trimPrefix (print "«" $kind ":") $slot | trimSuffix "»" }}
{{- $value := "" }}
{{- if eq $kind "cluster" }}{{ $value = $site.cluster }}
{{- else if eq $kind "guess" }}{{ $value = $selector | default $text }}
{{- else if eq $kind "selector" }}{{ with $selector }}{{ $value = replace "SELECTOR" . $text }}{{ end }}
{{- else if eq $kind "limit" }}{{ $value = include "etcd-monitor.limit" (append (splitList "=" $text) ($site.limits | default dict)) }}
{{- else }}{{ range $site.keep }}{{ $value = print $value (replace "LABEL" . $text) }}{{ end }}
{{- end }}
{{- $form = replace $slot $value $form }}
{{- end }}
{{- $form }}
{{- end }}

{{/* Returns a limit of the native rules as a number. Takes its name, its default and the configured limits. */}}
{{- define "etcd-monitor.limit" -}}
{{- $name := index . 0 }}
{{- $given := dig $name (index . 1) (index . 2) | toString }}
{{- $number := trimSuffix "ms" $given | trimSuffix "s" }}
{{- if le (float64 $number) 0.0 }}
{{- fail (printf "\n\nconfig.prometheus.native_limits.%s: %s is not a positive number or a duration in s or ms.\n" $name $given) }}
{{- end }}
{{- if hasSuffix "ms" $given }}{{ divf $number 1000 }}{{ else }}{{ $number }}{{ end }}
{{- end }}

{{/* Returns labels for groupBy or equal, replacing "cluster" with the site's labels. Takes the root and the list. */}}
{{- define "etcd-monitor.identity" -}}
{{- $site := include "etcd-monitor.site" (index . 0) | fromYaml }}
{{- $labels := list }}
{{- range index . 1 }}
{{- $labels = concat $labels (ternary (prepend $site.keep $site.cluster) (list .) (eq . "cluster")) }}
{{- end }}
{{- toJson $labels }}
{{- end }}

{{/* Returns which alerts of severity none to install: "true" for all, "watchdog" for only the watchdog, or "false". */}}
{{- define "etcd-monitor.helperAlerts" -}}
{{- $alerts := .Values.config.alerts | default dict }}
{{- $receivers := include "etcd-monitor.receivers" . | fromYaml }}
{{- $file := .Values.alertmanager.config | default "" }}

{{- /* By default, they are installed only together with the routes that discard them. */}}
{{- $discarded := or (ne (include "etcd-monitor.pageReceiver" .) "") (contains `severity = "none"` $file) }}
{{- $wanted := dig "helper_alerts" $discarded (.Values.config.prometheus | default dict) | toString }}

{{- /* "render alertmanager" always writes a watchdog route, but its receiver may be "nobody". */}}
{{- $inFile := and (contains "EtcdMonitorWatchdog" $file) (not (regexMatch `EtcdMonitorWatchdog.*\s+receiver: (etcd-)?nobody\s` $file)) }}
{{- $received := or $receivers.watchdog $inFile $alerts.watchdog_url_file (dig "webhook" "enabled" false $alerts) }}
{{- if and (eq $wanted "false") $received }}watchdog{{ else }}{{ $wanted }}{{ end }}
{{- end }}

{{/* Returns the rule groups in .file, for a PrometheusRule. The API server's rules also need .quota. */}}
{{- define "etcd-monitor.groups" -}}
{{- $values := .root.Values }}
{{- $text := include "etcd-monitor.fill" . }}
{{- with .quota }}{{ $text = replace "vector(0)" (printf "vector(%s)" .) $text }}{{ end }}
{{- with $values.prometheusOperator.runbooks }}
{{- $text = replace "https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/" (print (trimSuffix "/" .) "/") $text }}
{{- end }}
{{- with $values.prometheusOperator.grafana }}
{{- $text = replace "dashboard_url: /d/" (print "dashboard_url: " (trimSuffix "/" .) "/d/") $text }}
{{- end }}

{{- /* An AlertmanagerConfig applies only to alerts whose namespace label matches its own namespace. */}}
{{- $labels := dict }}
{{- $site := include "etcd-monitor.site" .root | fromYaml }}
{{- if $values.alertmanager.receivers }}
{{- $labels = dict "namespace" .root.Release.Namespace }}
{{- $fromOurPods := and (eq .file "files/etcd-monitor.rules.yml") (not (has "namespace" $site.ofClusters)) }}
{{- if or (eq $site.cluster "namespace") (and (has "namespace" $site.keep) (not $fromOurPods)) }}
{{- fail "\n\nalertmanager.receivers labels every alert with this release's namespace, which would overwrite the namespace label used in config.prometheus.\nCopy your label to a different name, or use alertmanager.config.\n" }}
{{- end }}
{{- end }}

{{- $rules := fromYaml $text }}
{{- if $values.prometheusOperator.ownClustersOnly }}
{{- $_ := set $labels "etcd_monitor_release" (include "etcd-monitor.release" .root) }}
{{- /* kube-prometheus-stack groups and inhibits by namespace, so it treats all alerts without that label as related. */}}
{{- if not (has "namespace" (append $site.keep $site.cluster)) }}{{ $_ := set $labels "namespace" .root.Release.Namespace }}{{ end }}
{{- if ne .file "files/etcd-apiserver.rules.yml" }}
{{- include "etcd-monitor.scope" (dict "root" .root "groups" $rules.groups "native" (eq .file "files/etcd-native.rules.yml")) }}
{{- end }}
{{- end }}

{{- $page := dig "api" "external_url" "" $values.config | trimSuffix "/" }}
{{- include "etcd-monitor.commandsInPods" (dict "root" .root "groups" $rules.groups) }}
{{- if eq .file "files/etcd-native.rules.yml" }}{{ include "etcd-monitor.commandsOnPlatforms" (dict "root" .root "groups" $rules.groups) }}{{ end }}
{{- range $rules.groups }}{{ range .rules }}{{ if .alert }}
{{- $_ := merge .labels $labels }}
{{- if $page }}{{ $_ := set .annotations "status_url" (print $page .annotations.status_url) }}
{{- else }}{{ $_ := unset .annotations "status_url" }}{{ end }}
{{- end }}{{ end }}{{ end }}

{{- /* This follows all replacements, so that they cannot alter the site's own texts. */}}
{{- include "etcd-monitor.customRules" (dict "root" .root "groups" $rules.groups "reserved" (concat (list $site.cluster) $site.keep (keys $labels))) }}

{{- $helpers := include "etcd-monitor.helperAlerts" .root }}
{{- $groups := list }}
{{- range $group := $rules.groups }}
{{- $kept := list }}
{{- range .rules }}
{{- $isHelper := and .alert (eq (dig "labels" "severity" "" .) "none") }}
{{- $isWatchdog := eq (.alert | default "") "EtcdMonitorWatchdog" }}
{{- if or (not $isHelper) (eq $helpers "true") (and $isWatchdog (eq $helpers "watchdog")) }}{{ $kept = append $kept . }}{{ end }}
{{- end }}
{{- if $kept }}{{ $groups = append $groups (set $group "rules" $kept) }}{{ end }}
{{- end }}
{{- toYaml $groups }}
{{- end }}
