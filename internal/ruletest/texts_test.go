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
