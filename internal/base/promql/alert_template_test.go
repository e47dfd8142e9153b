package promql

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

var soundTemplates = []string{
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
	`{{ (toTime $value).Format "15:04" }} {{ toDuration 5 }} {{ parseDuration $labels.seconds_text }} {{ parseDuration "-5m" }} {{ now }}`,
	`{{ if false }}{{ .Status }}{{ end }}`,
}

// doubtfulButSound has templates that fail only for the sample, and the warning about each.
var doubtfulButSound = map[string]string{
	`{{ if $labels.absent }}{{ .Status }}{{ end }}`:                                              "field Status",
	`{{ and $labels.absent .Status }}`:                                                           "field Status",
	`{{ define "x" }}{{ .Status }}{{ end }}{{ if $labels.absent }}{{ template "x" . }}{{ end }}`: "field Status",
	`{{ index $labels.id 3 }}`:                                                                   "out of range",
	`{{ printf "%d" $value }}`:                                                                   "does not suit",
	`{{ $x := args 1 }}{{ range 99 }}{{ $x = args $x $x }}{{ end }}`:                             "too complex",
}

// doubtfulTemplates has templates that Prometheus cannot expand, and the warning about each.
var doubtfulTemplates = map[string]string{
	`{{ .Expr }} {{ .ActiveAt.Unix }} {{ .For.Seconds }} {{ .AlertID }} {{ .GroupID }} {{ .Type }} {{ .Interval }} {{ .IsPartial }}`: "only vmalert",
	`{{ $expr }} {{ $activeAt }} {{ $for }} {{ $alertID }} {{ $groupID }} {{ $type }} {{ $interval }} {{ $isPartial }}`:              "only vmalert",
	`{{ $expr | crlfEscape | quotesEscape | jsonEscape | htmlEscape | pathEscape | queryEscape }}`:                                   "only vmalert",
	`{{ ($activeAt.Add (parseDurationTime "1h")).UnixMilli }} {{ now | formatTime "15:04" }}`:                                        "only vmalert",

	`{{ template "of.vmalert" . }}`:              `"of.vmalert" not defined`,
	`{{ .Labels.a.b }}`:                          "field b in type string",
	`{{ humanize }}`:                             "wrong number of args",
	`{{ humanize "many" }}`:                      "invalid syntax",
	`{{ query "up" | value }}`:                   "wrong type",
	`{{ query "up{" }}`:                          "error calling query",
	`{{ gt $value 5 }}`:                          "incompatible types",
	`{{ reReplaceAll "(" "" $labels.a }}`:        "missing closing )",
	`{{ range query "up" }}{{ .Name }}{{ end }}`: "field Name",
}

// brokenTemplates has templates that no evaluator can expand, and the error for each.
var brokenTemplates = map[string]string{
	`{{ if }}`: "line 1: missing value for if",
	`{{ if false }}{{ join ", " $labels }}{{ end }}`: `function "join" not defined`,
	`{{ $status }}`:                                "undefined variable",
	`{{ .CommonLabels.cluster }}`:                  ".CommonLabels.cluster: can't evaluate field CommonLabels: Prometheus expands",
	`{{ $value }} and {{ $.Annotations.summary }}`: "field Annotations",
	`{{ range .Alerts }}{{ end }}`:                 "field Alerts",
	`{{ if eq .Status "firing" }}a{{ end }}`:       "field Status",
	`{{ .Expr }}{{ .GroupLabels }}`:                "field GroupLabels",
}

func TestOnlyTemplatesThatNoEvaluatorExpandsAreRefused(t *testing.T) {
	for _, text := range soundTemplates {
		if doubt, err := CheckTemplate(text); doubt != "" || err != nil {
			t.Errorf("%s: doubt %q, error %v", text, doubt, err)
		}
	}
	for _, all := range []map[string]string{doubtfulButSound, doubtfulTemplates} {
		for text, want := range all {
			if doubt, err := CheckTemplate(text); !strings.Contains(doubt, want) || err != nil {
				t.Errorf("%s: doubt %q, error %v, want the doubt %q", text, doubt, err, want)
			}
		}
	}
	for text, want := range brokenTemplates {
		if _, err := CheckTemplate(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestPrometheusAgreesAboutTemplates(t *testing.T) {
	suite.Rules(t)
	promtool := buildtest.Tool(t, "promtool")
	agree := func(text string, want bool) {
		if got, output := expandsInPromtool(t, promtool, text); got != want {
			t.Errorf("%s: Prometheus expands it: %v, want %v:\n%s", text, got, want, output)
		}
	}

	for _, text := range soundTemplates {
		agree(text, true)
	}
	for text := range doubtfulButSound {
		agree(text, true)
	}
	for text := range doubtfulTemplates {
		agree(text, false)
	}
	for text := range brokenTemplates {
		agree(text, false)
	}
}

// expandsInPromtool reports whether Prometheus expands text as an annotation. The test expects no alert, so that
// promtool prints the one that it got.
func expandsInPromtool(t *testing.T, promtool, text string) (bool, string) {
	t.Helper()
	type object = map[string]any
	rule := object{"alert": "A", "expr": "up", "annotations": object{"text": text}}
	test := object{
		"input_series":    []object{{"series": `up{a="a",id="0123456789",seconds="5",seconds_text="5s"}`, "values": "1"}},
		"alert_rule_test": []object{{"alertname": "A", "eval_time": "0m"}},
	}

	dir := t.TempDir()
	for name, content := range map[string]object{
		"rules.yml": {"groups": []object{{"name": "a", "rules": []object{rule}}}},
		"test.yml":  {"rule_files": []string{"rules.yml"}, "tests": []object{test}},
	} {
		data, err := yaml.Marshal(content)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", filepath.Join(dir, "test.yml")).CombinedOutput()
	output := string(out)
	if !strings.Contains(output, "FAILED") {
		t.Fatalf("promtool did not run the test: %v\n%s", err, output)
	}
	return strings.Contains(output, "Annotations:{") && !strings.Contains(output, "error expanding template"), output
}
