package rules_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

// TestDocument compares docs/alerts.md with the rules. After a change, run `go
// test ./rules -update` to rewrite it.
func TestDocument(t *testing.T) {
	var b strings.Builder
	b.WriteString(preface)
	for _, s := range sections {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n| alert | severity | after | summary |\n|---|---|---|---|\n", s.file, s.about)
		for _, r := range rulesOf(t, s.file) {
			if r.Alert != "" {
				fmt.Fprintf(&b, "| [%s](runbooks/%s.md) | %s | %s | %s |\n", r.Alert, docs.RunbookName(r.Alert), r.Labels["severity"], lasting(r), summaryOf(r))
			}
		}
	}
	if strings.Contains(b.String(), "{{") {
		t.Error("the document contains a template action that summaryOf does not support")
	}
	golden(t, "../docs/alerts.md", b.String())
}

const preface = `# Alerts

Generated from the rules by ` + "`make docs`" + `. *After* is how long a condition must last before the alert fires. *Kept* is how long the alert stays active afterwards. An alert with several rules has several rows.

* Prometheus 2.42 or later is required (for ` + "`keep_firing_for`" + `). You can load all files: the alert names differ, and [our Alertmanager configuration](alerting.md) mutes duplicates.
* Every alert has the labels ` + "`severity`" + ` (info, warning, critical; none for alerts that only mute others, and for the watchdog), ` + "`origin`" + ` (exporter, native or apiserver), ` + "`kind`" + ` (what happened, the same word in the first two files) and ` + "`type`" + ` (the broad category), as well as ` + "`cluster`" + `, and ` + "`member`" + ` if it is about one member. Labels never contain measured values.
* ` + "`dashboard_url`" + ` is only a path until you set the address of Grafana: ` + "`etcd-monitor render rules --dashboard-base-url=https://grafana.example.com`" + `.

## Thresholds

Set thresholds in etcd-monitor, not in the rule files. A reload applies them, and Prometheus reads them from the metric ` + "`etcd_monitor_threshold`" + `:

` + "```yaml" + `
monitoring:
  thresholds: {max_latency_ms: 200}     # for all clusters
clusters:
  - name: prod
    endpoints: [https://10.0.0.1:2379]
    thresholds: {max_latency_ms: 50}    # for this one
` + "```" + `

[Configuration](configuration.md#monitoring) lists all of them with their flags. The limits in ` + "`etcd-native.rules.yml`" + ` are fixed.
`

var sections = []struct{ file, about string }{
	{exporterRules, "Requires only etcd-monitor. Alerts based on the members' own metrics (disks, requests, watchers, memory) require the digest, which is on by default."},
	{nativeRules, "Requires only etcd's own metrics (3.4 to 3.7), scraped from the members or through `/proxy` of etcd-monitor. Replaces etcd's mixin. Give the targets a label `cluster`, so that `up` has it too. Without one, the job name serves as the cluster, and the alerts of two clusters with the same job name are merged. An external label is not enough. A member is identified by `instance`, and by `pod` or `member` if the targets have those labels. `via` is `proxy` for members that are scraped through etcd-monitor. EtcdServerAlarmActive and EtcdServerCPUHigh require etcd 3.6. Before 3.7, EtcdServerGRPCRequestsSlow requires `--metrics=extensive`."},
	{apiServerRules, "Requires only the metrics of Kubernetes' API server, and the quota, which you set. See [Managed control planes](managed.md). The other limits are fixed. EtcdAPIServerResourceLarge requires Kubernetes 1.34."},
}

// lasting returns how long the condition must last, and how long the alert
// stays active.
func lasting(r rule) string {
	text := "immediately"
	if r.For != "" {
		text = r.For
	}
	if r.KeepFiringFor != "" {
		text += ", kept " + r.KeepFiringFor
	}
	return text
}

var (
	either = regexp.MustCompile(`\{\{ if [^{}]* \}\}(.*?)\{\{ else \}\}(.*?)\{\{ end \}\}`)
	maybe  = regexp.MustCompile(`\{\{ with \$labels\.(\w+) \}\} \{\{ \. \}\}\{\{ end \}\}`)
	first  = regexp.MustCompile(`\{\{ or \$labels\.(\w+)(?: \$labels\.\w+)+ \}\}`)
	label  = regexp.MustCompile(`\{\{ \$labels\.(\w+)(?: \| \w+)? \}\}`)
	value  = regexp.MustCompile(`\{\{ \$value(?: \| \w+)? \}\}`)
)

// summaryOf returns the summary, with names in place of the template actions.
func summaryOf(r rule) string {
	text := either.ReplaceAllString(r.Annotations["summary"], "$1 or $2")
	text = maybe.ReplaceAllString(text, " *$1*")
	text = first.ReplaceAllString(text, "*$1*")
	text = label.ReplaceAllString(text, "*$1*")
	return strings.ReplaceAll(value.ReplaceAllString(text, "*N*"), "|", `\|`)
}
