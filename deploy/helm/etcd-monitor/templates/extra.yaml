{{- /* An object is not a template, because rules and receivers have templates of their own. */}}
{{- range .Values.extraManifests }}
---
{{ if kindIs "string" . }}{{ tpl . $ }}{{ else }}{{ toYaml . }}{{ end }}
{{- end }}
