{{/*
Gives our message to the Slack, PagerDuty, mail and Telegram channels that have no body of their own, as
internal/alerting/routing/messages.go does. Takes the root and the receivers, which it modifies.
Returns a warning if the message does not fit into all of them.
*/}}
{{- define "etcd-monitor.messages.add" -}}
{{- $root := index . 0 }}
{{- $receivers := index . 1 }}
{{- $messages := include "etcd-monitor.fill" (dict "root" $root "file" "files/messages.yaml") | fromYaml }}
{{- $bodyKeys := dict "slackConfigs" (list "text" "messageText") "pagerdutyConfigs" (list "description") "emailConfigs" (list "text" "html") "telegramConfigs" (list "message") }}
{{- $kinds := list "pagerdutyConfigs" "slackConfigs" "emailConfigs" "telegramConfigs" }}
{{- if not $root.Values.alertmanager.formatSlack }}{{ $kinds = without $kinds "slackConfigs" }}{{ end }}

{{- /*
Each channel holds a copy of the templates, and kubectl apply copies the object into an annotation of at most 256 KiB.
This leaves 60 KB for the routes and inhibition rules, apart from the up to four routes that list no_paging.
*/}}
{{- $room := sub 200000 (mul 4 (include "etcd-monitor.noPaging.pattern" $root | toJson | len)) }}
{{- $plain := list }}

{{- /* The most urgent come first. The watchdog is left out: a dead man's switch would take a resolution for a sign of life. */}}
{{- range $name := list "critical" "critical-no-paging" "warning" "warning-no-paging" "info" "info-no-paging" }}
{{- range $kind := $kinds }}
{{- range $channel := dig $name $kind list $receivers }}
{{- /* The operator omits an empty message, and our own is written for HTML, which is Alertmanager's default. */}}
{{- if and (eq $kind "telegramConfigs") (not $channel.message) }}{{ $_ := unset (unset $channel "message") "parseMode" }}{{ end }}
{{- $hasBody := false }}
{{- range get $bodyKeys $kind }}{{ if not (kindIs "invalid" (index $channel .)) }}{{ $hasBody = true }}{{ end }}{{ end }}
{{- range $channel.details }}{{ if eq (toString .key) "firing" }}{{ $hasBody = true }}{{ end }}{{ end }}

{{- if not $hasBody }}
{{- $message := get $messages $kind }}
{{- if gt (list $receivers $message | toJson | len) $room }}
{{- $message = pick $message "sendResolved" }}
{{- $plain = append $plain (print $name "." $kind) }}
{{- /* Alertmanager's default for Telegram can be too long, and is then replaced by an error. */}}
{{- if eq $kind "telegramConfigs" }}
{{- $message = dict "message" `{{ with index (or .Alerts.Firing .Alerts) 0 }}[{{ .Status }}] {{ .Labels.alertname }}: {{ printf "%.500s" .Annotations.summary }}{{ end }}` }}
{{- end }}
{{- end }}
{{- include "etcd-monitor.messages.complete" (list $channel $message) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- with uniq $plain -}}
WARNING: The AlertmanagerConfig has no room for more copies of our message. Channels in {{ join ", " . }} get Alertmanager's default, or on Telegram one line.
{{- end }}
{{- end }}

{{/* Adds the fields that a channel lacks. Takes the channel, which it modifies, and a message. */}}
{{- define "etcd-monitor.messages.complete" -}}
{{- $channel := index . 0 }}
{{- range $key, $value := index . 1 }}
{{- /* merge would overwrite false and empty values. */}}
{{- if kindIs "invalid" (index $channel $key) }}
{{- $_ := set $channel $key $value }}
{{- else if has $key (list "headers" "details") }}
{{- /* The operator rejects the whole object if a header is repeated, in whatever case. */}}
{{- $names := list }}
{{- range get $channel $key }}{{ $names = append $names (toString .key | lower) }}{{ end }}
{{- range $value }}{{ if not (has (lower .key) $names) }}{{ $_ := set $channel $key (append (get $channel $key) .) }}{{ end }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Returns that warning for NOTES.txt. */}}
{{- define "etcd-monitor.messages.warning" -}}
{{- if .Values.alertmanager.receivers }}
{{- $receivers := merge (include "etcd-monitor.receivers" . | fromYaml) (include "etcd-monitor.noPaging.receivers" . | fromYaml) }}
{{- include "etcd-monitor.messages.add" (list . $receivers) }}
{{- end }}
{{- end }}
