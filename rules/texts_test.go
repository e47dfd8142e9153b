package rules_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

// alertsForPeople returns the alerting rules of all files, without those that only mute others.
func alertsForPeople(t *testing.T) []rule {
	t.Helper()
	all := slices.Concat(rulesOf(t, exporterRules), rulesOf(t, nativeRules), rulesOf(t, apiServerRules))
	return slices.DeleteFunc(all, func(r rule) bool { return r.Alert == "" || r.Labels["severity"] == "none" })
}

// Prometheus expands an annotation while the alert fires, so a figure would be out of date at its end.
func TestResolutionsAreInThePast(t *testing.T) {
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

// People paste the command into a shell, so a label may choose it, but not be part of it.
// TestCommandsOfAlerts in cmd/etcd-monitor parses the commands.
func TestCommandsAreThoseOfTheRunbooks(t *testing.T) {
	const overview = "etcd-monitor diagnose" // The introduction to the runbooks begins with it.
	code := regexp.MustCompile("(?s)```.*?```|`[^`]+`")
	for _, r := range alertsForPeople(t) {
		runbook := read(t, "../docs/runbooks/"+docs.RunbookName(r.Alert)+".md")
		commands := strings.Join(code.FindAllString(runbook, -1), "\n")

		for command := range strings.SplitSeq(either.ReplaceAllString(r.Annotations["command"], "$1\n$2"), "\n") {
			known := strings.Contains(commands, command) || command == overview && r.Labels["origin"] != "apiserver"
			if !known || command == "" || strings.Contains(command, "{{") {
				t.Errorf("%s: %q is not a command of its runbook", r.Alert, command)
			}
		}
	}
}
