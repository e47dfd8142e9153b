package page

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// topology is the diagram of a cluster. It shows the members, which of them can reach the leader, and the
// round-trip times between them. Coordinates are in SVG units.
type topology struct {
	Width, Height int
	Links         []link
	Nodes         []node
	Text          string // text alternative for screen readers
}

// node is a member in the topology diagram. Its position does not depend on its state.
type node struct {
	X, Y        int
	Name, Short string
	Note        string // its role or problem, unless it is an ordinary follower
	NameY       int    // y coordinate of the name; the note is under it
	State       cluster.HealthState
	Leader      bool
	Down        bool // it does not respond, or has never started
}

// link is the connection from a member to the leader.
type link struct {
	X1, Y1, X2, Y2 int
	Cut            bool
	RoundTrip      string // "" if unknown
	X, Y           int    // position of the round-trip time label
}

const (
	topologyWidth, topologyHeight = 380, 230
	maxNameLength                 = 18
)

func topologyOf(view *fleet.View) topology {
	v := &view.Verdict
	members := slices.Clone(v.Members)
	slices.SortFunc(members, func(a, b cluster.Member) int { return strings.Compare(a.Label, b.Label) })

	t := topology{Width: topologyWidth, Height: topologyHeight}
	for i := range members {
		m := &members[i]
		x, y := nodePosition(i, len(members))
		n := node{
			X: x, Y: y, Name: m.Label, Short: shortenName(m.Label), State: view.Health.Members[m.Label],
			Leader: v.IsConfirmedLeader(m), Down: cluster.IsFalse(m.Up) || !m.Started,
		}
		n.Note = nodeCaption(m, n.Leader)
		n.NameY = nameY(y, n.Note != "")
		t.Nodes = append(t.Nodes, n)
	}

	for i := range members {
		name := v.LeaderOf(members[i].Label)
		leader := slices.IndexFunc(members, func(m cluster.Member) bool { return m.Label == name })
		if leader < 0 {
			for j := range i { // without a leader, show which members cannot reach each other
				if cluster.IsTrue(members[i].Partition) && cluster.IsTrue(members[j].Partition) {
					t.Links = append(t.Links, linkOf(t.Nodes[i], t.Nodes[j], true, ""))
				}
			}
			continue
		}
		m, to := &members[i], &members[leader]
		if i == leader || !cluster.IsTrue(m.Up) || !m.Confirmed.OK && !m.Learner {
			continue
		}
		trip := cmp.Or(roundTrip(view, to, m), roundTrip(view, m, to))
		t.Links = append(t.Links, linkOf(t.Nodes[i], t.Nodes[leader], lacksLeader(m), trip))
	}

	t.Text = describeNodes(t.Nodes)
	return t
}

// nodePosition returns the position of the i-th of n members on an ellipse, starting at the top.
func nodePosition(i, n int) (x, y int) {
	const top = -math.Pi / 2
	angle := top + 2*math.Pi*float64(i)/float64(n)
	rx, ry := 0.36*topologyWidth, 0.28*topologyHeight
	switch n {
	case 1:
		rx, ry = 0, 0
	case 2:
		angle -= math.Pi / 2 // place two members side by side
	}
	return topologyWidth/2 + int(math.Round(rx*math.Cos(angle))), topologyHeight/2 + int(math.Round(ry*math.Sin(angle)))
}

// nameY returns the y coordinate of a member's name. Names go above the members in the upper half and below
// the others, so that they do not cover links.
func nameY(y int, noted bool) int {
	switch {
	case y >= topologyHeight/2:
		return y + 32
	case noted:
		return y - 36
	}
	return y - 21
}

func linkOf(from, to node, cut bool, trip string) link {
	l := link{X1: from.X, Y1: from.Y, X2: to.X, Y2: to.Y, Cut: cut, X: (from.X + to.X) / 2, Y: (from.Y + to.Y) / 2}
	if !cut {
		l.RoundTrip = trip
	}
	return l
}

func nodeCaption(m *cluster.Member, leader bool) string {
	switch {
	case !m.Started:
		return "never started"
	case cluster.IsFalse(m.Up):
		return "no answer"
	case cluster.IsTrue(m.Partition):
		return "cut off"
	case leader:
		return "leader"
	case m.Learner:
		return "learner"
	case cluster.IsFalse(m.HasLeader):
		return "sees no leader"
	case !m.Up.OK:
		return "unknown"
	}
	return ""
}

func shortenName(name string) string {
	if r := []rune(name); len(r) > maxNameLength {
		return string(r[:maxNameLength-1]) + "…"
	}
	return name
}

// lacksLeader reports whether a responding member cannot reach the leader. A learner rejects the read that
// would prove it, so its own report counts.
func lacksLeader(m *cluster.Member) bool {
	if m.Learner {
		return cluster.IsFalse(m.HasLeader)
	}
	return cluster.IsFalse(m.Confirmed)
}

// roundTrip returns the mean of the recent round trips from one member to another, or "" if there were none.
func roundTrip(view *fleet.View, from, to *cluster.Member) string {
	return cluster.Map(view.Usage[from.ID].RoundTrip(to.ID), display.Seconds).Or("")
}

func describeNodes(nodes []node) string {
	var notes []string
	by := map[string][]string{}
	for _, n := range nodes {
		if _, ok := by[n.Note]; !ok {
			notes = append(notes, n.Note)
		}
		by[n.Note] = append(by[n.Note], n.Name)
	}
	text := lists.Map(notes, func(note string) string { return display.List(by[note]) + ": " + cmp.Or(note, "follower") + "." })
	return strings.Join(text, " ")
}
