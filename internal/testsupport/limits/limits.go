// Package limits lists the size limits of the systems that receive the output
// of etcd-monitor, and the worst case that must fit within them.
package limits

import (
	"testing"
	"unicode/utf8"
)

// Unit is what a limit counts.
type Unit string

// The units of limits.
const (
	Bytes      Unit = "bytes"
	Characters Unit = "characters"
)

// Limit is the largest size that another system accepts.
type Limit struct {
	Max    int
	Unit   Unit
	Source string
}

// The known limits. Those for Kubernetes objects leave headroom for users' own additions.
var (
	Label = Limit{190, Bytes, "below 200, which is Datadog's tag length and a common label_value_length_limit in Prometheus"}

	Annotations   = Limit{262144, Bytes, "Kubernetes' TotalAnnotationSizeLimitB; kubectl apply stores the object's JSON in an annotation"}
	AppliedObject = Limit{Annotations.Max * 6 / 7, Bytes, "6/7 of " + Annotations.Source}
	Release       = Limit{1 << 20 * 6 / 7, Bytes, "6/7 of Kubernetes' MaxSecretSize; Helm stores a release with gzip and base64"}
	RuleFile      = Limit{524288, Bytes, "the Prometheus Operator's limit for a rule file, in pkg/operator/rules.go"}
	OperatorRules = Limit{RuleFile.Max * 4 / 5, Bytes, "4/5 of " + RuleFile.Source}

	Query = Limit{16384, Bytes, "the default of -search.maxQueryLen in VictoriaMetrics"}

	Slack               = Limit{8000, Characters, "the text of a Slack attachment, according to github.com/integrations/slack/issues/812"}
	PagerDuty           = Limit{512000, Bytes, "an event, in Alertmanager's notify/pagerduty"}
	OpsgenieMessage     = Limit{130, Characters, "the title of an alert, in Alertmanager's notify/opsgenie"}
	OpsgenieDescription = Limit{15000, Characters, "the description of an Opsgenie alert, according to the documentation of Orkes"}
	Teams               = Limit{28000, Bytes, "a message, in Microsoft's guide to incoming webhooks"}
	Telegram            = Limit{4096, Characters, "a message, in Alertmanager's notify/telegram"}
)

// Size measures text in the unit of the limit.
func (l Limit) Size(text string) int {
	if l.Unit == Characters {
		return utf8.RuneCountInString(text)
	}

	return len(text)
}

// Check fails the test if text exceeds the limit. The failure refers to the text by name.
func (l Limit) Check(tb testing.TB, name, text string) {
	tb.Helper()

	if size := l.Size(text); size > l.Max {
		tb.Errorf("%s has %d %s, want at most %d (%s)", name, size, l.Unit, l.Max, l.Source)
	}
}
