package top

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

func reports() []diagnose.Report {
	member := func(name string, h cluster.HealthState) diagnose.Member {
		return diagnose.Member{Name: name, Health: h, Role: "follower"}
	}
	return []diagnose.Report{
		{Cluster: "well", Health: cluster.Healthy, Summary: "There is a quorum.", Members: []diagnose.Member{member("w1", cluster.Healthy)}},
		{
			Cluster: "ill", Health: cluster.Unhealthy, Summary: "The quorum is lost.",
			Reasons: []diagnose.Reason{{Severity: cluster.Critical, Text: "The quorum is lost."}},
			Findings: []check.Finding{
				{ID: check.QuorumLost, Severity: cluster.Critical, Text: "The quorum is lost."},
				{ID: check.MemberDown, Severity: cluster.Warning, Member: "i2", Text: "Member i2 does not answer."},
			},
			Members: []diagnose.Member{member("i1", cluster.Healthy), member("i2", cluster.Unhealthy)},
		},
	}
}

func shown(m Model, width, height int) string {
	var b strings.Builder
	for _, l := range m.Screen(width, height) {
		if l.Selected {
			b.WriteString("> ")
		}
		b.WriteString(l.Text + "\n")
	}
	return b.String()
}

// Keys lead from the list of clusters to the member that is down and back. The
// worst entry is always first, so Enter alone is enough.
func TestKeysNavigateClustersAndMembers(t *testing.T) {
	m := Model{}.With(reports(), time.Time{})
	for i, step := range []struct {
		key  Key
		says string
	}{
		{Other, "> ill"},
		{Down, "> well"},
		{Down, "> well"},
		{Up, "> ill"},
		{Open, "> i2"},
		{Open, "Member i2 of ill is unhealthy."},
		{Back, "> i2"},
		{Back, "> ill"},
		{Back, "1 of 2 clusters are healthy."},
	} {
		var goOn bool
		if m, goOn = m.Press(step.key); !goOn {
			t.Fatalf("step %d quits", i)
		}
		if text := shown(m, 80, 24); !strings.Contains(text, step.says) {
			t.Errorf("step %d: no %q in\n%s", i, step.says, text)
		}
	}
	if _, goOn := m.Press(Quit); goOn {
		t.Error("q does not quit")
	}
}

// The open cluster or member may disappear.
func TestModelHandlesRemovalOfOpenClusterOrMember(t *testing.T) {
	m := Model{}.With(reports(), time.Time{})
	m, _ = m.Press(Open)
	m, _ = m.Press(Open)
	r := reports()
	r[1].Members = r[1].Members[:1]
	if m = m.With(r, time.Time{}); m.Member != "" || m.Cluster != "ill" || m.Selected != "i1" {
		t.Errorf("the member is gone, but the model is %+v", m)
	}
	if m = m.With(r[:1], time.Time{}); m.Cluster != "well" {
		t.Errorf("the cluster is gone, but %q is shown", m.Cluster)
	}
}

// For any size, the output fits the screen, and the selected row is visible.
func TestScreenFitsAnyTerminalSize(t *testing.T) {
	many := reports()
	for i := range 100 {
		many[1].Members = append(many[1].Members, diagnose.Member{Name: fmt.Sprintf("m%03d", i), Health: cluster.Healthy})
		many[1].Findings = append(many[1].Findings, check.Finding{Text: strings.Repeat("reasons ", 20)})
	}
	m := Model{}.With(many, time.Time{})
	m, _ = m.Press(Open)
	for range 60 {
		m, _ = m.Press(Down)
	}
	for _, size := range [][2]int{{80, 24}, {200, 60}, {40, 10}, {1, 1}, {0, 0}} {
		lines, marked := m.Screen(size[0], size[1]), false
		for _, l := range lines {
			marked = marked || l.Selected
			if utf8.RuneCountInString(l.Text) > size[0] {
				t.Errorf("%v: %q is too wide", size, l.Text)
			}
		}
		if len(lines) != size[1] || !marked && size[1] >= 10 {
			t.Errorf("%v: %d lines, mark shown: %v", size, len(lines), marked)
		}
	}
}

func TestSelectedRowIsAlwaysVisible(t *testing.T) {
	const rows = 8
	for room := 2; room <= rows; room++ {
		for selected := 1; selected < rows; selected++ {
			list := make([]Line, rows)
			list[selected].Selected = true

			visible := visibleRows(list, room)
			if len(visible) != room || !slices.ContainsFunc(visible, func(l Line) bool { return l.Selected }) {
				t.Errorf("row %d in %d lines: %+v", selected, room, visible)
			}
		}
	}
}
