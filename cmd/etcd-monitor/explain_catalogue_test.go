package main

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/show/explain"
)

func TestExplainAndDiagnoseAgreeOnLogFindings(t *testing.T) {
	file, err := os.ReadFile("testdata/log_examples.txt")
	if err != nil {
		t.Fatal(err)
	}
	examples := map[check.ID]string{}
	for _, section := range strings.Split(string(file), "\n== ")[1:] {
		id, log, _ := strings.Cut(section, "\n")
		examples[check.ID(id)] = log
	}

	for _, c := range check.All() {
		if !slices.Contains(c.Needs, check.Log) {
			continue
		}
		t.Run(string(c.ID), func(t *testing.T) {
			if examples[c.ID] == "" {
				t.Fatal("testdata/log_examples.txt has no log for this entry")
			}
			if alone := check.Advise([]check.Finding{{ID: c.ID, Source: check.Log}}, check.Situation{}); len(alone[0].Steps) == 0 {
				t.Error("the reference would have no first step")
			}
			if leadsTo(c.ID, c.ID, len(check.All())) {
				t.Error("it explains itself")
			}
			checkOutputsAgree(t, c.ID, examples[c.ID])
		})
	}
}

func leadsTo(from, to check.ID, links int) bool {
	return links == 0 || slices.ContainsFunc(from.Check().Explains, func(id check.ID) bool { return id == to || leadsTo(id, to, links-1) })
}

func checkOutputsAgree(t *testing.T, id check.ID, log string) {
	now := time.Date(2026, 3, 4, 11, 13, 0, 0, time.UTC)
	analysis := logs.New(now)
	if err := analysis.Read("a.log", strings.NewReader(log)); err != nil {
		t.Fatal(err)
	}
	report, err := analysis.Report()
	if err != nil {
		t.Fatal(err)
	}

	diagnosed := diagnose.New(diagnose.Input{Now: now, Logs: report.Evidence})
	i := slices.IndexFunc(diagnosed.Findings, func(f check.Finding) bool { return f.ID == id })
	if i < 0 || len(diagnosed.Findings[i].Steps) == 0 {
		t.Fatalf("diagnose has %+v", diagnosed.Findings)
	}
	step := diagnosed.Findings[i].Steps[0]
	needsRepair := id.Has(check.LosesData) || slices.Contains([]check.ID{check.DataInconsistent, check.AlarmActive, check.ForcedStartRefused}, id)
	if needsRepair { // Only diagnose prints a repair that gives up data.
		step = report.Findings[0].Steps[0]
		if !check.StepsUseProgram(report.Steps, "diagnose") || check.StepsUseProgram(report.Steps, "ctl") {
			t.Errorf("explain must lead to diagnose, and to no repair: %s", report.Steps)
		}
	}

	var text, asJSON strings.Builder
	if err := explain.Write(&text, "text", report); err != nil {
		t.Fatal(err)
	}
	for _, want := range append([]string{"[" + string(id) + "]", step.Text}, step.Commands...) {
		if !strings.Contains(text.String(), want) {
			t.Errorf("explain lacks %q:\n%s", want, &text)
		}
	}

	var read logs.Report
	if err := explain.Write(&asJSON, "json", report); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(asJSON.String()), &read); err != nil {
		t.Fatal(err)
	}
	same := func(f check.Finding) bool { return f.ID == id && f.Steps[0].String() == step.String() }
	if !slices.ContainsFunc(read.Findings, func(f logs.Finding) bool { return same(f.Finding) && f.Next.String() == step.String() }) &&
		!slices.ContainsFunc(read.Warnings, func(w logs.Warning) bool { return w.ID == id && strings.HasSuffix(w.Meaning, step.String()) }) &&
		!slices.ContainsFunc(read.Versions, same) {
		t.Errorf("the JSON of explain lacks the step %q:\n%s", step, &asJSON)
	}
}
