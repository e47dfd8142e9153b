package operator

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

// A condition lists every finding and the first step for the first fault, as the other user interfaces do.
func TestHealthyConditionListsFindings(t *testing.T) {
	for _, e := range checktest.Examples {
		findings := e.Cluster.Findings()
		body, err := json.Marshal(map[string]any{"findings": findings})
		if err != nil {
			t.Fatal(err)
		}
		var report clusterReport
		if err := json.Unmarshal(body, &report); err != nil {
			t.Fatal(err)
		}

		wanted := []string{string(e.ID)}
		if faults, _ := check.SplitFaultsAndRemarks(findings); len(faults) > 0 {
			step := check.Plan(faults)[0]
			step.Commands = display.OneLineEach(step.Commands) // This is their form in JSON.
			wanted = append(wanted, step.String())
		}
		for _, want := range wanted {
			if got := report.message(); !strings.Contains(got, want) {
				t.Errorf("%s: no %q in %q", e.ID, want, got)
			}
		}
	}
}
