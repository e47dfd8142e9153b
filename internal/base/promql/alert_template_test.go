package promql

import (
	"strings"
	"testing"
)

func TestTemplatesThatPrometheusExpandsAreAccepted(t *testing.T) {
	for _, text := range []string{
		``,
		`{{ $labels.anything }} {{ .Labels.a }} {{ $externalLabels.b | toUpper }} {{ $externalURL }} {{ .Value }} }} {{ "{{" }}`,
		`{{ $value | humanize }} {{ humanizeDuration $labels.seconds }} {{ printf "%.1f" $value }} {{ humanize1024 "12" }}`,
		`{{ with query "up" }}{{ . | first | value | humanize }}{{ else }}{{ $labels.a }}{{ end }}`,
		`{{ range $i, $s := printf "up{a=%q}" $labels.a | query | sortByLabel "a" }}{{ if $i }}, {{ end }}{{ $s.Labels.a }}{{ .Value }}{{ end }}`,
		`{{ range $name, $text := $labels }}{{ if eq $name "a" }}{{ continue }}{{ end }}{{ title $text }}{{ else }}{{ .Value }}{{ end }}`,
		`{{ $all := query "up" }}{{ if gt (len $all) 2 }}{{ (index $all 2).Labels.a }}{{ range slice $all 1 }}{{ label "a" . }}{{ end }}{{ end }}`,
		`{{ slice $labels.id 0 8 }} {{ index $labels "a-b" | stripPort }} {{ or $labels.a "none" | toLower }}`,
		`{{ if gt $value 1.0 }}a{{ else if and $labels.a (match "^a" $labels.a) }}b{{ else }}c{{ end }}`,
		`{{ $last := "" }}{{ range query "up" }}{{ $last = . }}{{ end }}{{ with $last }}{{ .Labels.a }}{{ end }}`,
		`{{ define "x" }}{{ .arg0.cluster }}{{ .arg1 | humanize }}{{ end }}{{ template "x" (args $labels $value) }}`,
		`{{ (toTime $value).Format "15:04" }} {{ toDuration 5 }} {{ parseDuration $labels.a }} {{ parseDuration "-5m" }} {{ now }}`,
		`{{ $x := args 1 }}{{ range 99 }}{{ $x = args $x $x }}{{ end }}`,
	} {
		if err := CheckTemplate(text); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestTemplateMistakesAreFoundInEveryBranch(t *testing.T) {
	for text, want := range map[string]string{
		`{{ .CommonLabels.cluster }}`:                 ".CommonLabels.cluster: can't evaluate field CommonLabels: Prometheus expands",
		`{{ $.Annotations.summary }}`:                 "field Annotations",
		`{{ .Labels.a.b }}`:                           "field b in type string",
		`{{ range .Labels.SortedPairs }}{{ end }}`:    "can't iterate",
		`{{ template "slack.default.title" . }}`:      `"slack.default.title" not defined`,
		`{{ join ", " $labels }}`:                     `function "join" not defined`,
		`{{ tmpl "a" . }}`:                            `function "tmpl" not defined`,
		`{{ humanize }}`:                              "wrong number of args",
		`{{ printf "%d" $value }}`:                    "does not suit",
		`{{ printf "%s and %s" $labels.a }}`:          "does not suit",
		`{{ humanize "many" }}`:                       "invalid syntax",
		`{{ query "up" | humanize }}`:                 "can't convert",
		`{{ query "up" | value }}`:                    "wrong type",
		`{{ query "up{" }}`:                           "error calling query",
		`{{ toUpper $value }}`:                        "wrong type",
		`{{ gt $value 5 }}`:                           "incompatible types",
		`{{ reReplaceAll "(" "" $labels.a }}`:         "missing closing )",
		`{{ parseDuration "5 minutes" }}`:             "error calling parseDuration",
		`{{ index $labels 0 }}`:                       "cannot index",
		`{{ slice $value 1 }}`:                        "cannot slice",
		`{{ or $labels.a .Status }}`:                  "field Status",
		`{{ with $labels.a }}{{ .Labels }}{{ end }}`:  "field Labels in type string",
		`{{ range query "up" }}{{ .Name }}{{ end }}`:  "field Name",
		`{{ range 99999999999 }}{{ end }}`:            "does not end",
		`{{ slice $labels.a 0 8 }}{{ .GroupLabels }}`: "field GroupLabels",
	} {
		for _, around := range []string{
			`X`,
			`{{ if eq $labels.cluster "prod" }}X{{ end }}`,
			`{{ if $value }}{{ else if $labels.a }}{{ else }}X{{ end }}`,
			`{{ with query "up" }}{{ else }}X{{ end }}`,
			`{{ range $labels }}{{ break }}{{ else }}X{{ end }}`,
		} {
			whole := strings.Replace(around, "X", text, 1)
			if err := CheckTemplate(whole); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %q", whole, err, want)
			}
		}
	}
}
