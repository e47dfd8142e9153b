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

{{- $selector := include "etcd-monitor.matchers" ($section.etcd_selector | default "") }}
{{- merge $site (dict "selector" $selector "limits" ($section.native_limits | default dict)) | toYaml }}
{{- end }}

{{/* Returns the matchers of a selector that the schema has validated, without braces. */}}
{{- define "etcd-monitor.matchers" -}}
{{- trim . | trimPrefix "{" | trimSuffix "}" | trim | trimSuffix "," }}
{{- end }}

{{/* Returns those of a cluster's labels that are kept, as YAML. Takes the root and the cluster's configuration. */}}
{{- define "etcd-monitor.keptLabels" -}}
{{- $kept := dict }}
{{- range $name, $value := (index . 1 | default dict).labels }}
{{- if and $value (has $name (include "etcd-monitor.site" (index $ 0) | fromYaml).keep) }}{{ $_ := set $kept $name $value }}{{ end }}
{{- end }}
{{- toYaml $kept }}
{{- end }}

{{/* Returns .file with its slots filled. It does not keep the labels in .without. Set .json if the slots are inside JSON strings. */}}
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
{{- else }}
{{- range $site.keep }}{{ if not (has . $.without) }}{{ $value = print $value (replace "LABEL" . $text) }}{{ end }}{{ end }}
{{- end }}
{{- $form = replace $slot $value $form }}
{{- end }}
{{- $form }}
{{- end }}

{{/*
Returns a limit of the native rules as a number. Takes its name, its default and the configured limits. As in
internal/config/thresholds.go, the default of a warning or critical limit yields to the other one.
*/}}
{{- define "etcd-monitor.limit" -}}
{{- $name := index . 0 }}
{{- $limit := index . 1 }}
{{- $given := dict }}
{{- range $key, $value := index . 2 }}
{{- $number := toString $value | trimSuffix "ms" | trimSuffix "s" }}
{{- if le (float64 $number) 0.0 }}
{{- fail (printf "\n\nconfig.prometheus.native_limits.%s: %v is not a positive number or a duration in s or ms.\n" $key $value) }}
{{- end }}
{{- $_ := set $given $key (ternary (divf $number 1000) $number (hasSuffix "ms" (toString $value))) }}
{{- end }}

{{- $pair := regexReplaceAll "_(warning|critical)$" $name "" }}
{{- with get $given (print $pair "_warning") }}{{ $limit = maxf $limit . }}{{ end }}
{{- with get $given (print $pair "_critical") }}{{ $limit = minf $limit . }}{{ end }}
{{- get $given $name | default $limit }}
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
{{- $isNative := eq .file "files/etcd-native.rules.yml" }}
{{- $isAPIServer := eq .file "files/etcd-apiserver.rules.yml" }}
{{- $isDisks := eq .file "files/data-volume.yml" }}

{{- /*
The targets of the API server and of etcd lack the control plane's labels, so their alerts get them as constants. A
constant cannot also be a kept label, because the rules join alerts with series. Unscoped native rules have other clusters.
*/}}
{{- $labels := dict }}
{{- if and (ne (include "etcd-monitor.preset" .root) "external") (or $isAPIServer (and $isNative $values.prometheusOperator.ownClustersOnly)) }}
{{- range $name, $value := include "etcd-monitor.keptLabels" (list .root $values.config.etcd) | fromYaml }}
{{- $_ := set $labels $name (replace "{{" `{{ "{{" }}` $value) }}
{{- end }}
{{- end }}

{{- $text := include "etcd-monitor.fill" (dict "root" .root "file" .file "without" (keys $labels)) }}
{{- with .quota }}{{ $text = replace "vector(0)" (printf "vector(%s)" .) $text }}{{ end }}
{{- with $values.prometheusOperator.runbooks }}
{{- $text = replace "https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/" (print (trimSuffix "/" .) "/") $text }}
{{- end }}
{{- with $values.prometheusOperator.grafana }}
{{- $text = replace "dashboard_url: /d/" (print "dashboard_url: " (trimSuffix "/" .) "/d/") $text }}
{{- end }}

{{- /* An AlertmanagerConfig applies only to alerts whose namespace label matches its own namespace. */}}
{{- $site := include "etcd-monitor.site" .root | fromYaml }}
{{- if $values.alertmanager.receivers }}
{{- $_ := set $labels "namespace" .root.Release.Namespace }}
{{- $fromOurPods := not (or $isNative $isAPIServer (has "namespace" $site.ofClusters)) }}
{{- if or (eq $site.cluster "namespace") (and (has "namespace" $site.keep) (not $fromOurPods)) }}
{{- fail "\n\nalertmanager.receivers labels every alert with this release's namespace, which would overwrite the namespace label used in config.prometheus.\nCopy your label to a different name, or use alertmanager.config.\n" }}
{{- end }}
{{- end }}

{{- $rules := fromYaml $text }}
{{- if $values.prometheusOperator.ownClustersOnly }}
{{- $_ := set $labels "etcd_monitor_release" (include "etcd-monitor.release" .root) }}
{{- /* kube-prometheus-stack groups and inhibits by namespace, so it treats all alerts without that label as related. */}}
{{- if not (has "namespace" (append $site.keep $site.cluster)) }}{{ $_ := set $labels "namespace" .root.Release.Namespace }}{{ end }}
{{- if not $isAPIServer }}{{ include "etcd-monitor.scope" (dict "root" .root "groups" $rules.groups "native" $isNative) }}{{ end }}
{{- end }}
{{- if $isDisks }}{{ include "etcd-monitor.disks.apply" (dict "root" .root "rules" (first $rules.groups).rules) }}{{ end }}

{{- $page := dig "api" "external_url" "" $values.config | trimSuffix "/" }}
{{- include "etcd-monitor.commandsInPods" (dict "root" .root "groups" $rules.groups) }}
{{- if or $isNative $isDisks }}{{ include "etcd-monitor.commandsOnPlatforms" (dict "root" .root "groups" $rules.groups) }}{{ end }}

{{- $reserved := concat (list $site.cluster) $site.keep (keys $labels) }}
{{- $additional := $values.prometheusOperator.additionalRuleLabels }}
{{- range $name, $_ := $additional }}{{ if has $name $reserved }}
{{- fail (printf "\n\nprometheusOperator.additionalRuleLabels.%s: the rules and routes identify a cluster or release by this label: choose another name.\n" $name) }}
{{- end }}{{ end }}

{{- range $rules.groups }}{{ range .rules }}{{ if .alert }}
{{- $_ := merge .labels $labels $additional }}
{{- if $page }}{{ $_ := set .annotations "status_url" (print $page .annotations.status_url) }}
{{- else }}{{ $_ := unset .annotations "status_url" }}{{ end }}
{{- end }}{{ end }}{{ end }}

{{- /* This follows all replacements, so that they cannot alter the site's own texts. */}}
{{- include "etcd-monitor.customRules" (dict "root" .root "groups" $rules.groups "reserved" $reserved) }}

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
