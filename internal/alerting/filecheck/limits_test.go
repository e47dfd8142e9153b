package filecheck_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/filecheck"
)

func checkRules(file string) error {
	_, err := filecheck.Rules(file, func(string) bool { return true })
	return err
}

// expect checks a text as a file. The error must name the file and contain want; "" means no error.
func expect(t *testing.T, check func(file string) error, text, want string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "input.yml")
	writeFile(t, file, text)

	err := check(file)
	if want == "" && err == nil {
		return
	}
	if got := fmt.Sprint(err); want == "" || !strings.HasPrefix(got, file) || !strings.Contains(got, want) {
		t.Errorf("%.300s\ngot %.600s\nwant %q", text, got, want)
	}
}

func inReceiver(key, template string) string {
	return fmt.Sprintf("route: {receiver: a}\nreceivers: [{name: a, email_configs: [{%s: %q}]}]\n", key, template)
}

func inAnnotation(template string) string {
	const rule = "{alert: A, expr: up, labels: {severity: info}, annotations: {summary: %q}}"
	return fmt.Sprintf("groups: [{name: g, rules: ["+rule+"]}]", template)
}

func TestRunawayTemplatesAreRejected(t *testing.T) {
	const endless = "does not end within 10000 steps"

	for name, c := range map[string]struct{ text, inReceiver, inRule string }{
		"writes": {
			text:       `{{ range 99999999999 }}` + strings.Repeat("x", 9999) + `{{ end }}`,
			inReceiver: "limit of 32 MiB", inRule: endless,
		},
		"recurses": {
			text:       `{{ block "a" . }}{{ template "a" }}{{ end }}`,
			inReceiver: "exceeded maximum template depth", inRule: endless,
		},
		"ends": {text: `{{ range $i := 1000 }}{{ if eq $i 5 }}{{ continue }}{{ end }}{{ printf "%*d" 9 $i }}{{ end }}`},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "mine.tmpl")
			writeFile(t, file, `{{ define "mine" }}`+c.text+`{{ end }}`)
			inFile := "templates: ['" + file + "']\n" + inReceiver("html", `{{ template "mine" . }}`)

			expect(t, checkAlertmanager, inReceiver("text", c.text), c.inReceiver)
			expect(t, checkAlertmanager, inFile, c.inReceiver)
			expect(t, checkRules, inAnnotation(c.text), c.inRule)
		})
	}
}

func TestTemplatesThatGrowAValueAreRejected(t *testing.T) {
	for _, step := range []string{
		`print $v $v`, `printf "%s%s" $v $v`, `println $v $v`, `html $v $v`, `js $v $v`, `urlquery $v $v`,
		`join "" (stringSlice $v $v)`, `reReplaceAll ".+" "$0$0" $v`, `reReplaceAll "" $v $v`, `toJson $v`, `base64encode $v`,
		`list $v $v`, `append (list $v) $v`, `dict "a" $v "b" $v`,
	} {
		for _, key := range []string{"text", "html"} {
			expect(t, checkAlertmanager, inReceiver(key, `{{ $v := "ab" }}{{ range 99 }}{{ $v = `+step+` }}{{ end }}{{ $v }}`), "for the texts that it builds")
		}
	}
}

func TestTemplatesMayUseRouteLabels(t *testing.T) {
	for _, key := range []string{"text", "html"} {
		expect(t, checkAlertmanager, inReceiver(key, `{{ routeLabels "team" }}`), "")
	}
}

func TestOversizedOrIrregularTemplateFilesAreRejected(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "a.tmpl"), strings.Repeat("x", 1<<20))

	thrice := strings.Repeat("- '"+filepath.Join(dir, "*")+"'\n", 3)
	expect(t, checkAlertmanager, "templates:\n"+thrice+inReceiver("text", "x"), "limit of 2 MiB")
	expect(t, checkAlertmanager, "templates: ['"+dir+"']\n"+inReceiver("text", "x"), "not a regular file")
}

func TestExcessiveAliasExpansionIsRejected(t *testing.T) {
	// Each level has the one before it nine times, in place of ALIASES.
	levels := func(first, next string) string {
		lines := []string{"kind: List", "items:", "- &a0 " + first}
		for i := range 20 {
			aliases := strings.Repeat(fmt.Sprintf("*a%d, ", i), 9)
			lines = append(lines, fmt.Sprintf("- &a%d %s", i+1, strings.Replace(next, "ALIASES", aliases, 1)))
		}
		return strings.Join(lines, "\n")
	}

	for name, c := range map[string]struct{ text, want string }{
		"lists":      {text: levels("{kind: Secret}", "{kind: List, items: [ALIASES]}"), want: "limit of 500000 values"},
		"merge keys": {text: levels("{kind: Secret}", "{<<: [ALIASES]}"), want: "limit of 500000 values"},
		"text":       {text: levels(strings.Repeat("x", 9999), "[ALIASES]"), want: "limit of 16 MiB"},
		"a cycle":    {text: "&a {kind: List, items: [*a]}", want: "limit of 100 levels"},
	} {
		t.Run(name, func(t *testing.T) {
			expect(t, checkRules, c.text, c.want)
			expect(t, checkAlertmanager, c.text, c.want)
		})
	}
}

func TestMergeKeysAreFollowed(t *testing.T) {
	const group = `groups:
- name: g
  rules:
  - &base {alert: A, expr: up, labels: &labels {severity: info}, annotations: {summary: s}}
  - `
	expect(t, checkRules, group+"{<<: *base, alert: B, labels: {<<: [*labels, {severity: page}]}}", "")
	expect(t, checkRules, group+"{<<: *base, labels: {<<: *labels, severity: page}}", `"page" is not one of`)
	expect(t, checkRules, group+"{<<: [*base, 5]}", "<<: unknown key")

	const route = "receivers: [{name: a}]\nroute: {receiver: a, routes: [&r {group_wait: 1m}, {<<: *r, receiver: %s}]}"
	expect(t, checkAlertmanager, fmt.Sprintf(route, "a"), "")
	expect(t, checkAlertmanager, fmt.Sprintf(route, "b"), `there is no receiver "b"`)
}

func TestNullValuesAreTreatedAsUnset(t *testing.T) {
	for _, null := range []string{"null", "~"} {
		with := strings.NewReplacer("NULL", null).Replace
		expect(t, checkRules, with("groups: NULL"), "")
		expect(t, checkRules, with("{kind: List, items: [NULL, {kind: PrometheusRule, spec: {groups: [NULL]}}]}"), "")
		expect(t, checkRules, with(`groups: [{name: g, interval: NULL, rules: [NULL,
  {record: a, alert: NULL, expr: up, for: NULL, keep_firing_for: NULL, labels: NULL, annotations: NULL},
  {record: NULL, alert: A, expr: up,
   labels: {severity: info, origin: NULL}, annotations: {summary: s, runbook_url: NULL}}]}]`), "")
		expect(t, checkRules, with("groups: [{name: g, rules: [{record: a, expr: NULL}]}]"), "expr: is missing")

		expect(t, checkAlertmanager, with(`global: {resolve_timeout: NULL, slack_api_url_file: NULL}
templates: [NULL]
route: {receiver: 'null', group_wait: NULL, matchers: NULL, routes: [{receiver: NULL, repeat_interval: NULL}]}
receivers: [{name: 'null', slack_configs: NULL}]`), "")
		expect(t, checkAlertmanager, with("route: {receiver: NULL}\nreceivers: [{name: NULL}]"), "has no name")
	}
}
