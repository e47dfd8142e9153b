package page

import (
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// findingsPart holds the recommended steps and the minor findings on a cluster's page.
type findingsPart struct {
	Steps    []display.Step // combined next steps for all faults
	Remarks  []findingRow   // findings that are not faults, except those about versions
	Versions []findingRow   // findings about the members' etcd versions
}

// findingRow is a finding in a list.
type findingRow struct {
	check.Finding
	Sentence string     // the text as worded for a list of findings
	Merged   []check.ID // IDs of equivalent findings that were merged into this row
	Lasts    string     // how long the finding has applied; "" if unknown
	Help     string     // the name of the runbook that this server shows; "" if there is none
}

func findingsPartOf(advised []check.Finding, events []store.Event, now time.Time) findingsPart {
	faults, _ := check.SplitFaultsAndRemarks(advised)
	part := findingsPart{Steps: check.Plan(faults)}

	_, remarks := check.SplitFaultsAndRemarks(check.Condense(advised))
	for _, row := range findingRows(remarks, events, now) {
		if diagnose.IsVersionFinding(row.Finding) {
			part.Versions = append(part.Versions, row)
		} else {
			part.Remarks = append(part.Remarks, row)
		}
	}
	return part
}

func findingRows(condensed []check.Finding, events []store.Event, now time.Time) (rows []findingRow) {
	for _, f := range condensed {
		row := findingRow{Finding: f, Sentence: f.Sentence(now), Merged: check.IDsOf(f)[1:]}
		if !f.AwaitedQuorum() {
			row.Help = runbookOf(check.RunbookName(f.ID.Check().Runbook))
		}
		if !f.Remark && f.Ended.IsZero() {
			row.Lasts = describeDuration(f, events, now)
		}
		rows = append(rows, row)
	}
	return rows
}

// instructionIn returns the words of a step's command if it is a written instruction, and otherwise "".
func instructionIn(command string) string {
	if !display.IsInstruction(command) {
		return ""
	}
	return strings.TrimLeft(command, "# ")
}

// runbookOf returns the name of an alert's runbook, "" if there is none.
func runbookOf(alert string) string {
	if slices.Contains(docs.Runbooks(), alert) {
		return alert
	}
	return ""
}
