package api

import (
	"encoding/json"
	"fmt"
	"html"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose/top"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

// TestAllOutputsShowTheSameFinding feeds the example for each check in the catalogue to every output: the
// page, the metrics, the API, diagnose, top and operation plans. The operator and the log analysis have their
// own tests.
func TestAllOutputsShowTheSameFinding(t *testing.T) {
	t.Parallel()
	for _, e := range checktest.Examples {
		t.Run(string(e.ID), func(t *testing.T) {
			all, view := e.Cluster.Findings(), e.Cluster.CheckedView()
			want := all[slices.IndexFunc(all, func(f check.Finding) bool { return f.ID == e.ID })]
			id, step := string(e.ID), want.Steps[0].Text

			h := serve(t, &stub{views: []fleet.View{view}})
			_, page, _ := get(h, "/clusters/main")
			_, metrics, _ := get(h, "/metrics")
			expectAll(t, "the page", html.UnescapeString(page), id, step)
			expectAll(t, "the metrics", metrics, fmt.Sprintf(`etcd_monitor_cluster_finding{cluster="main",code=%q,member=%q`, id, want.Member))
			if _, status, _ := get(h, "/api/v1/cluster/status"); e.ID != check.NotObserved { // The API asks to try again.
				expectFinding(t, "the API", status, want)
			}

			report := diagnose.New(diagnose.Input{View: view, Now: checktest.Now})
			expectFinding(t, "diagnose", asJSON(t, report), want)
			expectInReports(t, report, want)

			facts := ops.Facts{Verdict: view.Verdict, Now: checktest.Now, Quotas: view.Quotas, Endpoints: view.Endpoints}
			facts.Connection.Endpoints = view.Configured
			plan := ops.CompactHistory{}.Plan(facts)
			if slices.ContainsFunc(plan.Findings, func(f check.Finding) bool { return f.ID == e.ID }) {
				expectFinding(t, "a plan", asJSON(t, plan), want)
				expectAll(t, "a refusal", plan.Refusals[0], id, strings.TrimSuffix(step, "."))
			} else if slices.Contains(stopOperations, e.ID) {
				t.Errorf("the plan is refused with %q", plan.Refusals)
			}
		})
	}
}

var stopOperations = []check.ID{check.Unreachable, check.QuorumLost, check.QuorumUnknown, check.SplitBrain, check.ClusterIDMismatch}

func expectInReports(t *testing.T, report diagnose.Report, want check.Finding) {
	t.Helper()
	var text strings.Builder
	if err := diagnose.Write(&text, "text", false, report); err != nil {
		t.Fatal(err)
	}
	expectAll(t, "diagnose", text.String(), "["+string(want.ID)+"]", want.Steps[0].Text)

	// top has room for one step.
	screen := fmt.Sprint(top.Model{}.With([]diagnose.Report{report}, checktest.Now).Screen(1000, 50))
	expectAll(t, "top", screen, string(want.ID))
	if !want.Remark && report.Findings[0].ID == want.ID {
		expectAll(t, "top", screen, want.Steps[0].Text)
	}
}

func expectAll(t *testing.T, face, shown string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(shown, want) {
			t.Errorf("%s lacks %q:\n%.3000s", face, want, shown)
		}
	}
}

func expectFinding(t *testing.T, face, body string, want check.Finding) {
	t.Helper()
	var shown struct{ Findings []check.Finding }
	if err := json.Unmarshal([]byte(body), &shown); err != nil {
		t.Fatal(err)
	}

	step := want.Steps[0]
	step.Commands = display.OneLineEach(step.Commands) // This is their form in JSON.

	if !slices.ContainsFunc(shown.Findings, func(f check.Finding) bool {
		return f.ID == want.ID && f.Severity == want.Severity && f.Text == want.Text && f.Steps[0].String() == step.String()
	}) {
		t.Errorf("%s lacks %+v:\n%s", face, want, body)
	}
}

func asJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestThePageShowsBothLeadersOfASplitBrain(t *testing.T) {
	t.Parallel()
	i := slices.IndexFunc(checktest.Examples, func(e checktest.Example) bool { return e.ID == check.SplitBrain })

	_, page, _ := get(serve(t, &stub{views: []fleet.View{checktest.Examples[i].Cluster.CheckedView()}}), "/clusters/main")
	expectAll(t, "the page", page, "<b>m1 and m2</b>", "m2 leads the half with m2 and m3")
	if leaders := strings.Count(page, "<td>leader</td>"); leaders != 2 {
		t.Errorf("the table of members has %d leaders, want 2", leaders)
	}
}
