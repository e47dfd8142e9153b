package check_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

const introduction = `# Checks

This page lists the checks for etcd clusters, their hosts, logs and monitoring. ` +
	"`check prometheus` has separate codes, which are listed in [Prometheus](prometheus.md#codes-of-check-prometheus)." + `

Each check has an ID that never changes. The same ID appears in ` + "`diagnose`, `explain`, `top`" + `, the status page, the API, ` +
	"the operator, the messages of refused operations and the `code` label of `etcd_monitor_cluster_finding`. " +
	`[Diagnosis](diagnose.md#findings) explains how to read findings, and how they decide the health.

This page is generated from ` + "`internal/judge/check`" + `. The first steps shown are for an example cluster with members m1 to m3; ` +
	`etcd-monitor adapts them to the situation it finds. [Alerts](alerts.md) lists the thresholds of the alerting rules.
`

var sourceNames = map[check.Source]string{
	check.ClientAPI: "requests to the members", check.MemberMetrics: "the members' own metrics", check.PeerPorts: "connections to the peer ports",
	check.Handshakes: "certificates", check.BackupFiles: "the backup location", check.Log: "a log", check.Host: "the member's host",
	check.Rules: "the alerting rules",
}

func TestDocumentOfChecksIsUpToDate(t *testing.T) {
	var page strings.Builder
	page.WriteString(introduction)
	all := check.All()
	for len(all) > 0 {
		n := 1
		for n < len(all) && all[n].Subject == all[0].Subject {
			n++
		}
		writeSubject(&page, all[:n])
		all = all[n:]
	}

	golden.Check(t, root+"/docs/checks.md", page.String())
}

// headings lists the subjects whose heading differs from their name.
var headings = map[check.Subject]string{
	check.ThisHost:     "Host",
	check.Leftovers:    "Recovery leftovers",
	check.Start:        "Startup failures and crashes",
	check.Settings:     "Invalid settings",
	check.LostData:     "Unusable data",
	check.Disturbances: "Runtime log errors",
	check.ClientErrors: "Client errors",
	check.Notices:      "etcd warnings",
	check.Speed:        "Performance",
}

func writeSubject(page *strings.Builder, checks []check.Check) {
	subject := checks[0].Subject
	heading := string(subject)
	if renamed, ok := headings[subject]; ok {
		heading = renamed
	}
	fmt.Fprintf(page, "\n## %s\n", heading)

	var byRules []string
	for _, c := range checks {
		if slices.Equal(c.Needs, []check.Source{check.Rules}) {
			byRules = append(byRules, fmt.Sprintf("| `%s` | %s | %s |\n", c.ID, c.Meaning, link(c.Alert)))
		} else {
			writeEntry(page, c)
		}
	}

	if len(byRules) > 0 {
		fmt.Fprintf(page, "\n### %s: alert-only checks\n\n| ID | Meaning | Alert |\n|---|---|---|\n%s", heading, strings.Join(byRules, ""))
	}
}

func writeEntry(page *strings.Builder, c check.Check) {
	fmt.Fprintf(page, "\n### %s\n\n%s", c.ID, c.Meaning)
	if c.ID.Has(check.Advisory | check.Cause) {
		page.WriteString(" This finding does not affect the health status.")
	}
	page.WriteString("\n\n")

	line := func(name string, parts ...string) {
		if text := strings.TrimSpace(strings.Join(parts, " ")); text != "" {
			fmt.Fprintf(page, "* %s: %s\n", name, text)
		}
	}
	line("Evidence", strings.Join(each(c.Needs, func(s check.Source) string { return sourceNames[s] }), ", or "))
	line("Thresholds", display.List(each(c.Thresholds, func(name string) string { return "`" + name + "`" })))
	line("Limits", c.Limits)
	line("Explains", strings.Join(each(c.Explains, func(id check.ID) string { return fmt.Sprintf("[%s](#%[1]s)", id) }), ", "))
	if c.Alert != "" {
		line("Alert", link(c.Alert)+".", c.AlertDiffers)
	}
	line("No alert", c.NoAlert)
	if c.Runbook != c.Alert && c.Runbook != "" {
		line("Runbook", link(c.Runbook))
	}
	if steps := stepsOfExample(c); len(steps) > 0 {
		line("First step", steps[0].String())
	}
}

func stepsOfExample(c check.Check) []display.Step {
	for _, e := range checktest.Examples {
		for _, f := range e.Cluster.Findings() {
			if e.ID == c.ID && f.ID == c.ID {
				return f.Steps
			}
		}
	}
	return check.Advise([]check.Finding{{ID: c.ID, Source: c.Needs[0]}}, check.Situation{})[0].Steps
}

func link(runbook string) string {
	name, _, _ := strings.Cut(runbook, "#")
	return fmt.Sprintf("[%s](%s)", name, strings.TrimPrefix(check.RunbookURL(runbook), docs.URL))
}

func each[T any](all []T, text func(T) string) (texts []string) {
	for _, one := range all {
		texts = append(texts, text(one))
	}
	return texts
}
