package ruletest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

// TestDocumentedAlertsMatchRules compares docs/alerts.md with the rules.
func TestDocumentedAlertsMatchRules(t *testing.T) {
	var b strings.Builder
	b.WriteString(preface)
	for _, s := range sections {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n| Alert | Severity | After | Condition |\n|---|---|---|---|\n", s.file, s.about)
		sentences := conditionsOf(t, s.file)
		for i, r := range lists.Filter(rulesOf(t, s.file), func(r rule) bool { return r.Alert != "" }) {
			condition, problems := withDefaults(sentences[i], s.set, limitsOf(t, s.set, r, 1))
			for _, problem := range problems {
				t.Errorf("%s: %s (%s): %s", s.file, r.Alert, r.Labels["severity"], problem)
			}
			fmt.Fprintf(&b, "| [%s](runbooks/%s.md) | %s | %s | %s |\n",
				r.Alert, docs.RunbookName(r.Alert), r.Labels["severity"], lasting(r), strings.ReplaceAll(condition, "|", `\|`))
		}
	}
	golden.Check(t, "../docs/alerts.md", b.String())
}

const preface = `# Alerts

This page lists every alert, with a link to its runbook. It is generated from the rules by ` + "`make generate`" + `. [Alerting](alerting.md) explains how to load the rules and deliver the alerts.

In the tables, *After* is how long a condition must last before the alert fires. *Kept* is how long the alert stays active afterwards. A word in code with a value in parentheses is a [threshold](#thresholds) and its default. An alert with several rules has several rows.

* Prometheus 2.42 or later is required (for ` + "`keep_firing_for`" + `). You can load all three rule files together: their alerts have different names, and [the bundled Alertmanager configuration](alerting.md) mutes native warnings that duplicate the exporter's. Critical alerts from each file page you independently.
* ` + "`dashboard_url`" + ` is only a path until you set the Grafana address: ` + "`etcd-monitor render rules --dashboard-base-url=https://grafana.example.com`" + `.

## Labels

| Label | Meaning |
|---|---|
| ` + "`severity`" + ` | ` + "`critical`" + `, ` + "`warning`" + ` or ` + "`info`" + `. It is ` + "`none`" + ` for alerts that only mute warnings, and for EtcdMonitorWatchdog. |
| ` + "`origin`" + ` | The rule file: ` + "`exporter`" + `, ` + "`native`" + ` or ` + "`apiserver`" + `. |
| ` + "`kind`" + ` | What happened, such as ` + "`quorum_lost`" + `. The exporter's alert and the native alert for the same fault have the same kind, which lets Alertmanager recognise duplicates. |
| ` + "`type`" + ` | The broad category of the fault. |
| ` + "`cluster`" + ` | The name of the etcd cluster, if the alert is about one. |
| ` + "`member`" + ` | The member, if the alert is about one. |

Labels never contain measured values.

## Annotations

| Annotation | Content |
|---|---|
| ` + "`summary`" + ` | The cluster and the fault, in one line. |
| ` + "`description`" + ` | The measured values and the consequences. |
| ` + "`command`" + ` | The first command to run. In the exporter's rules, the command specifies the cluster and the configuration file. This is the package's configuration file, unless you passed a different one to ` + "`render all`" + ` or, as an absolute path, to ` + "`render rules`" + `. The command refuses to run if the file or the cluster is missing, so keep the endpoints in that file and give each cluster a unique name. EtcdRevisionWentBack asks the exporter instead, at its external URL or listen address. With the Helm chart, the command runs in a pod. The native rules do not refer to a configuration file, so their commands use the etcd member on the local host, and [follow its platform](platforms.md#the-commands-of-the-native-alerts). |
| ` + "`run_on`" + ` | Where to run that command. |
| ` + "`resolved`" + ` | The fault in the past tense, for the notification that is sent when the alert resolves. |

## Thresholds

Set thresholds in the etcd-monitor configuration, not in the rule files. A reload applies them, and Prometheus reads them from the ` + "`etcd_monitor_threshold`" + ` metric:

` + "```yaml" + `
monitoring:
  thresholds: {max_latency_ms: 200}     # for all clusters
clusters:
  - name: prod
    endpoints: [https://10.0.0.1:2379]
    thresholds: {max_latency_ms: 50}    # for this one
` + "```" + `

[Configuration](configuration.md#monitoring) lists all thresholds and their flags. The limits for the native rules are written into the rule file. To change them, set ` + "`prometheus.native_limits`" + ` and render the rules again.

A limit for etcd's own latencies, such as those of its disk, is exact at the bucket boundaries that the reference lists. If a limit lies between two of them, or a stricter one comes first, ` + "`check config`" + ` and the log name the limit that applies. [Members in distant regions](performance.md#members-in-distant-regions) need higher limits.
`

var sections = []struct{ file, set, about string }{
	{exporterRules, rulefile.Exporter, "These are the exporter's rules. They require only the exporter's metrics. Alerts based on the members' own metrics (disks, requests, watchers, memory) require the [digest](metrics.md#digest), the selection of those metrics that the exporter copies. The digest is enabled by default."},
	{nativeRules, rulefile.Native, "These are the *native* rules. They require only the metrics that etcd itself serves (3.4 to 3.7), which Prometheus scrapes from the members or through the exporter's `/proxy`. They [replace etcd's mixin](migrating.md).\n\nGive the targets a `cluster` label, so that `up` has it too. An external label is not enough. Without the target label, the job name is used as the cluster name, and recorded series have a `job` label in place of `cluster`. Alerts for two clusters with the same job name are then merged. A member is identified by `instance`, and by `pod` or `member` if the targets have those labels. The `via` label is `proxy` for members that are scraped through the exporter.\n\nEtcdServerAlarmActive and EtcdServerCPUHigh require etcd 3.6. Before 3.7, EtcdServerGRPCRequestsSlow requires etcd to run with `--metrics=extensive`."},
	{apiServerRules, rulefile.APIServer, "These rules require only the Kubernetes API server's metrics and the database quota, which you set. See [Managed control planes](kubernetes.md#managed-control-planes). The other limits are fixed. EtcdAPIServerResourceLarge requires Kubernetes 1.34."},
	{volumeRules, rulefile.DataVolume, "These rules require node_exporter's metrics. `render` adds them to the exporter's rules if a cluster has [a data volume](alerting.md#alert-on-disk-space). Their origin is `exporter`, and the labels `instance` and `mountpoint` identify the volume."},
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
