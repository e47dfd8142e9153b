package ruletest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// alertsForPeople returns the alerting rules of all files, without those that only mute others.
func alertsForPeople(t *testing.T) []rule {
	t.Helper()
	all := slices.Concat(rulesOf(t, exporterRules), rulesOf(t, nativeRules), rulesOf(t, apiServerRules))
	return slices.DeleteFunc(all, func(r rule) bool { return r.Alert == "" || r.Labels["severity"] == "none" })
}

// A site can change `for`, so no text may say how long a fault has lasted. The window of a measurement, as in
// "within five minutes", comes from the expression and stays true.
func TestAnnotationsDoNotRestateTheDelay(t *testing.T) {
	delay := regexp.MustCompile(`(?i)\b(for|after|lasted) (more than |at least |over |about |the (last|past) )?(\w+ (second|minute|hour|day)s?|\d+[smhd])\b`)
	for _, r := range alertsForPeople(t) {
		for name, text := range r.Annotations {
			if stated := delay.FindString(text); r.For != "" && stated != "" {
				t.Errorf("the %s of %s says %q, which prometheus.custom_rules can make untrue", name, r.Alert, stated)
			}
		}
	}
}

// Prometheus expands an annotation while the alert fires, so a figure would be out of date at its end.
func TestResolvedAnnotationsUsePastTense(t *testing.T) {
	past := regexp.MustCompile(`\b(was|were|had|did|held|fell|went|\w+ed)\b`)
	stale := regexp.MustCompile(`\$value|\.Value|\bis\b`)
	for _, r := range alertsForPeople(t) {
		text := r.Annotations["resolved"]
		if !past.MatchString(text) || stale.MatchString(text) || !strings.HasSuffix(text, ".") {
			t.Errorf("%s: %q is not a sentence in the past tense without figures", r.Alert, text)
		}
		if !ofNoCluster.MatchString(r.Alert) && !strings.Contains(text, "etcd cluster {{ $labels.cluster }}") {
			t.Errorf("%s: %q does not name the cluster", r.Alert, text)
		}
	}
}
