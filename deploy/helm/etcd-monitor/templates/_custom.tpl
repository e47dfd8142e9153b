{{/*
Applies config.prometheus.custom_rules to .groups in place, as internal/alerting/rulefile/custom.go does. The schema
refuses unsafe changes, except those that depend on other values. .reserved lists the labels that such values use.
*/}}
{{- define "etcd-monitor.customRules" -}}
{{- $custom := (.root.Values.config.prometheus).custom_rules | default dict }}
{{- range $key, $change := $custom }}
{{- $name := splitList "/" $key | first }}
{{- if and (ne $name $key) (kindIs "map" $change) (kindIs "map" (get $custom $name)) }}
{{- fail (printf "\n\nconfig.prometheus.custom_rules: %s and %s are the same alert: merge the two entries.\n" $name $key) }}
{{- end }}
{{- range $label, $_ := ($change | default dict).labels }}
{{- if has $label $.reserved }}
{{- fail (printf "\n\nconfig.prometheus.custom_rules.%s.labels.%s: the rules and routes identify a cluster or release by this label: choose another name.\n" $key $label) }}
{{- end }}
{{- end }}
{{- end }}

{{- range $group := .groups }}
{{- $kept := list }}
{{- range $rule := .rules }}
{{- $bundled := dig "labels" "severity" "none" . }}
{{- $change := dict }}
{{- if ne $bundled "none" }}{{ $change = get $custom (print .alert "/" $bundled) | default (get $custom .alert) | default dict }}{{ end }}
{{- with $change.for }}{{ $_ := set $rule "for" . }}{{ end }}

{{- if ne ($change.severity | default $bundled) $bundled }}
{{- $_ := set .labels "severity" $change.severity }}
{{- $_ := set .labels "default_severity" $bundled }}
{{- $_ := set . "expr" (replace `,severity="critical"` `,default_severity="critical"` .expr) }}
{{- end }}

{{- range $name, $text := $change.labels }}{{ $_ := set $rule.labels $name $text }}{{ end }}
{{- range $name, $text := $change.annotations }}{{ $_ := set $rule.annotations $name $text }}{{ end }}
{{- if dig "enabled" true $change }}{{ $kept = append $kept . }}{{ end }}
{{- end }}
{{- $_ := set $group "rules" $kept }}
{{- end }}
{{- end }}

{{/* Returns "true" if an entry for NAME/critical turns that page into a warning. */}}
{{- define "etcd-monitor.customRules.demotes" -}}
{{- $found := false }}
{{- range $key, $change := (.Values.config.prometheus).custom_rules }}
{{- if and (hasSuffix "/critical" $key) (eq (dig "severity" "" ($change | default dict)) "warning") }}{{ $found = true }}{{ end }}
{{- end }}
{{- $found }}
{{- end }}
