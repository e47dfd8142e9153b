# What alertmanager.formatSlack adds to each Slack channel. An AlertmanagerConfig cannot load template
# files, so every field is complete in itself. Slack treats < > & as markup, so they are escaped.
sendResolved: true
mrkdwnIn: [text]

color: >-
  {{ if eq .Status "resolved" }}good
  {{- else if eq .CommonLabels.severity "warning" }}warning
  {{- else if eq .CommonLabels.severity "info" }}#439FE0
  {{- else }}danger{{ end }}

# The summary names the cluster. The labels that a site keeps follow in parentheses.
title: &title |-
  {{ $first := index (or .Alerts.Firing .Alerts) 0 -}}
  {{ $state := or .CommonLabels.severity .Status -}}
  {{ $line := or $first.Annotations.summary $first.Labels.alertname -}}
  {{ if eq .Status "resolved" }}{{ $state = .Status }}{{ $line = or $first.Annotations.resolved $line }}{{ end -}}
  {{ with (.GroupLabels.Remove (stringSlice "alertname" "«cluster:»" "instance")).Values }}{{ $line = print $line " (" (join ", " .) ")" }}{{ end -}}
  {{ printf "[%.16s] %.500s" (toUpper $state) $line | reReplaceAll `[\s\pC]+` " " | reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" | reReplaceAll ">" "&gt;" }}
fallback: *title

# The first alert is described in full, and the others share one paragraph. A command or a link is
# shown whole or not at all, because a shortened one would do something else.
text: |-
  {{ define "etcd.chart.escape" }}{{ . | reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" | reReplaceAll ">" "&gt;" }}{{ end -}}
  {{ define "etcd.chart.words" }}{{ template "etcd.chart.escape" . | reReplaceAll `[\s\pC]+` " " | reReplaceAll "^(.{1000}).+$" "${1}…" }}{{ end -}}
  {{ define "etcd.chart.link" -}}
  {{ if match `^https?://[^\s<>|]{1,990}$` (index . 1) }} · <{{ template "etcd.chart.escape" index . 1 }}|{{ index . 0 }}>{{ end -}}
  {{ end -}}

  {{ $first := index (or .Alerts.Firing .Alerts) 0 -}}
  {{ $others := "" -}}
  {{ range $i, $alert := .Alerts.Firing }}{{ if $i }}{{ $others = print $others " " .Annotations.summary }}{{ end }}{{ end -}}
  {{ $ended := "" -}}
  {{ range $i, $alert := .Alerts.Resolved -}}
  {{ if or $i (eq $.Status "firing") }}{{ $ended = print $ended " " (or .Annotations.resolved .Annotations.summary) }}{{ end -}}
  {{ end -}}

  {{ if eq .Status "firing" }}{{ with $first.Annotations -}}
  {{ with .description }}{{ template "etcd.chart.words" . }}
  {{ end -}}
  {{ if match "^[^\\pC`]{1,1000}$" .command -}}
  Run{{ with .run_on }} on {{ template "etcd.chart.words" . }}{{ end }}: `{{ template "etcd.chart.escape" .command }}`
  {{ end }}{{ end }}{{ end -}}
  {{ with $others }}Also firing:{{ template "etcd.chart.words" . }}
  {{ end -}}
  {{ with $ended }}Resolved:{{ template "etcd.chart.words" . }}
  {{ end -}}

  {{ template "etcd.chart.words" $first.Labels.alertname -}}
  {{ template "etcd.chart.link" stringSlice "Runbook" $first.Annotations.runbook_url -}}
  {{ template "etcd.chart.link" stringSlice "Status page" $first.Annotations.status_url -}}
  {{ template "etcd.chart.link" stringSlice "Dashboard" $first.Annotations.dashboard_url -}}
