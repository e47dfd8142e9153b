package ruletest

import (
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/alertmanager/matcher/parse"
	"github.com/prometheus/alertmanager/pkg/labels"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

var silenceCommand = regexp.MustCompile(`amtool .*silence add ((?:.*\\\n)*.*)`)

// Whoever copies a silence is still paged, and does not get the warning under another name.
func TestPrintedSilencesSparePagesAndCoverReturns(t *testing.T) {
	t.Parallel()
	alerts, found := firingInRuleTests(t), 0
	for file, text := range textsForUsers(t) {
		for _, command := range silenceCommand.FindAllStringSubmatch(text, -1) {
			found++
			if wrong := faultOfSilence(t, matchersOf(t, command[1]), alerts); wrong != "" {
				t.Errorf("%s: %s: %s", file, command[0], wrong)
			}
		}
	}
	if found == 0 {
		t.Error("the manual has no silence")
	}
}

// faultOfSilence returns "" if the silence is right.
func faultOfSilence(t *testing.T, silence labels.Matchers, alerts []labelSet) string {
	if matchAll(silence, labelSet{"alertname": "NodeDown", "cluster": "prod", "severity": "warning"}) {
		return "it matches other people's alerts"
	}

	useful := false
	for _, alert := range alerts {
		page := maps.Clone(alert)
		page["severity"] = "critical" // prometheus.custom_rules can make a page of any warning
		switch {
		case matchAll(silence, page):
			return "it matches a page of " + alert["alertname"]
		case !matchAll(silence, alert):
		case alert["severity"] == "none":
			return "it matches " + alert["alertname"] + ", and could stop the dead man's switch"
		case canReturn(alert) && !matchAll(silence, returnOf(t, alert)):
			return "it misses the return of " + alert["alertname"]
		default:
			useful = true
		}
	}
	if !useful {
		return "it matches no alert"
	}
	return ""
}

func TestSilenceLinkCoversReturnOfWarning(t *testing.T) {
	t.Parallel()
	tried := map[string]bool{}
	for _, alert := range firingInRuleTests(t) {
		shape := alert["alertname"] + strings.Join(alert.Names(), ",")
		if !canReturn(alert) || tried[shape] {
			continue
		}
		tried[shape] = true

		link, returned := silenceLink(t, []labelSet{alert}, nil), returnOf(t, alert)
		if !silences(t, link, alert) || !silences(t, link, returned) {
			t.Errorf("%s does not cover both %q and its return", link, alert)
		}
		if returned["name"] = "EtcdOther"; silences(t, link, returned) {
			t.Errorf("%s covers the return of another warning", link)
		}
	}
}

// bareAdvice is the advice to silence an alert, unless it is a link.
var bareAdvice = regexp.MustCompile(`(?i)[^[]silence (it|the|these|Etcd\w+)\b.{0,40}`)

// A silence that the reader makes up from the alert's name would miss its return.
func TestAdviceToSilenceLinksToTheCommand(t *testing.T) {
	t.Parallel()
	for file, text := range textsForUsers(t) {
		if advice := bareAdvice.FindString(text); advice != "" && filepath.Ext(file) == ".md" {
			t.Errorf("%s: %q needs a link to alerting.md#silence-an-alert", file, advice)
		}
	}
}

// textsForUsers returns the manual and the sources of all messages, by file name.
func textsForUsers(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{"README.md": read(t, "../README.md")}
	for _, dir := range []string{"cmd", "deploy", "docs", "internal", "rules"} {
		etcdtest.OK(t, filepath.WalkDir("../"+dir, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case slices.Contains([]string{"tests", "testdata", "testsupport"}, entry.Name()):
				return fs.SkipDir
			case entry.Type().IsRegular() && !strings.HasSuffix(path, "_test.go"):
				texts[path] = read(t, path)
			}
			return nil
		}))
	}
	return texts
}

// matchersOf parses the arguments of amtool silence add.
func matchersOf(t *testing.T, arguments string) (all labels.Matchers) {
	t.Helper()
	for word := range strings.FieldsSeq(arguments) {
		if strings.HasPrefix(word, "-") || !strings.ContainsAny(word, "=~") {
			continue
		}
		m, err := parse.Matcher(strings.Trim(word, "'"))
		etcdtest.OK(t, err)
		if m.Name == "cluster" {
			m.Value = "prod"
		}
		all = append(all, m)
	}
	return all
}

func matchAll(matchers labels.Matchers, alert labelSet) bool {
	return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(alert[m.Name]) })
}

var expectedAlert = regexp.MustCompile(`labels: 'ALERTS(\{.*origin=.*\})'`)

// firingInRuleTests returns the alerts with the labels that promtool has confirmed. Each belongs to the cluster
// prod, as an external label can cause even for those that have no cluster.
func firingInRuleTests(t *testing.T) (all []labelSet) {
	t.Helper()
	files, err := filepath.Glob("tests/*.yml")
	etcdtest.OK(t, err)
	for _, file := range files {
		for _, series := range expectedAlert.FindAllStringSubmatch(read(t, file), -1) {
			pairs, err := parse.Matchers(series[1])
			etcdtest.OK(t, err)
			alert := labelSet{}
			for _, pair := range pairs {
				alert[pair.Name] = pair.Value
			}
			alert["cluster"] = "prod"
			all = append(all, alert.Remove([]string{"alertstate"}))
		}
	}
	if len(all) == 0 {
		t.Fatal("the tests of the rules expect no alert")
	}
	return all
}

func canReturn(alert labelSet) bool {
	return alert["severity"] == "warning" && alert["kind"] != "warning_returned"
}

var (
	filesByOrigin = map[string]string{"exporter": exporterRules, "native": nativeRules, "apiserver": apiServerRules}
	keptLabels    = regexp.MustCompile(`^group by \((.*?)\)`)
)

// returnOf returns the alert that reports the return of a warning.
func returnOf(t *testing.T, warning labelSet) labelSet {
	t.Helper()
	all := rulesOf(t, filesByOrigin[warning["origin"]])
	r := all[slices.IndexFunc(all, func(r rule) bool { return r.Labels["kind"] == "warning_returned" })]

	returned := labelSet{}
	for name := range strings.SplitSeq(keptLabels.FindStringSubmatch(r.Expr)[1], ", ") {
		returned[name] = warning[name]
	}
	maps.Copy(returned, r.Labels)
	returned["alertname"], returned["name"] = r.Alert, warning["alertname"]
	return returned
}
