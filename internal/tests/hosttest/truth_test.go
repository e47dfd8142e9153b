package hosttest

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	reports "github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/staging"
)

// expectConsistent fails if the JSON of diagnose contradicts itself, or what explain finds in the journal.
func expectConsistent(t *testing.T, m *Machine, diagnosed string) {
	t.Helper()
	var all struct{ Clusters []reports.Report }
	etcdtest.OK(t, json.Unmarshal([]byte(diagnosed), &all))

	for _, r := range all.Clusters {
		var explained struct{ Findings []check.Finding }
		if len(all.Clusters) == 1 && len(r.Findings) > 0 && r.Findings[0].ID == check.MemberStopped {
			// It prints nothing if the member has no journal.
			out := m.Run("etcd-monitor explain --format=json " + Journal + " 2>/dev/null || true")
			etcdtest.OK(t, json.Unmarshal([]byte(cmp.Or(out, "{}")), &explained))
		}

		for _, wrong := range staging.Inconsistencies(r, explained.Findings...) {
			t.Error(wrong)
		}
	}
}

// holdAgainstTruth fails for each finding that the state of the member contradicts, or that is about something
// which was not spoiled, wherever it stands in the report.
func (m *member) holdAgainstTruth(s spoil, works bool, d diagnosis) {
	m.t.Helper()
	ended := m.ended()
	// The other claims are false: it has just been started so, and it has no peers.
	holds := map[string]bool{
		"": true, check.CannotStart: ended, check.MayNotStart: ended, check.MayUseWrongData: true,
		check.CannotServeClients: !works && !ended, check.MayFailClients: true, check.MayLosePeers: true,
	}

	for _, f := range d.Findings {
		if !holds[f.Claim] {
			m.t.Errorf("%s is false in %s: %s", f.Claim, f.ID, f.Text)
		}
		if (f.ID == check.MemberStopped || f.ID == check.Crashed) && !ended {
			m.t.Errorf("the member runs, but there is %s: %s", f.ID, f.Text)
		}

		if !s.bearsOut(f, works && !ended) {
			m.t.Errorf("%s was not staged: %s %q", f.ID, f.Text, f.Figures)
		}
	}
}

// bearsOut reports whether a finding follows from the state of the member, or is about what was spoiled.
func (s spoil) bearsOut(f check.Finding, works bool) bool {
	switch {
	case f.ID == check.DataOnWrongDisk, f.ID.Check().Subject == check.Versions:
		return true // The data is in memory, and the version is what it is.
	case f.Severity == cluster.SeverityUnknown && f.Source != check.Host, f.ID == check.CauseUnknown:
		return true // It claims nothing.
	case f.ID.Has(check.Slowness) && !f.ID.Has(check.Cause), f.ID == check.ShortOfCPU:
		return true // Other tests share the processors.
	case f.Source == check.Log && f.ID.Check().Subject == check.Causes && !f.Ended.IsZero():
		return true // They can also have made the member log a stall.
	case f.ID == check.MemberStopped, f.ID == check.Unreachable, f.ID == check.QuorumUnknown:
		return !works
	}

	said := f.Text + strings.Join(f.Figures, " ")
	return slices.Contains(s.also, f.ID) || slices.ContainsFunc(s.names, func(name string) bool { return strings.Contains(said, name) })
}
