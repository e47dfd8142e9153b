package diagnose

import (
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// BlindSpot is something that could not be checked.
type BlindSpot struct {
	Subject cluster.Subject `json:"subject"`
	Member  string          `json:"member"`
	Where   string          `json:"where"`
	Reason  cluster.Reason  `json:"reason"`
	Message string          `json:"message"`
	Error   string          `json:"error"`
}

// BlindSpotsOf lists the checks that could not be performed. The result is never nil.
func BlindSpotsOf(v *fleet.View) []BlindSpot {
	return lists.MapNonNil(v.BlindSpots, func(b cluster.BlindSpot) BlindSpot {
		return BlindSpot{Subject: b.Subject, Member: b.Member, Where: b.Where, Reason: b.Reason, Message: b.Text(), Error: b.Err}
	})
}

// Unchecked is a group of blind spots with the same description, and the advice on how to remove them.
type Unchecked struct {
	Text    string
	Details []string // one entry per affected member or location
	Advice  string
}

// GroupBlindSpots groups consecutive blind spots that have the same text.
func GroupBlindSpots(spots []BlindSpot) []Unchecked {
	var all []Unchecked
	for _, s := range spots {
		b := cluster.BlindSpot{Subject: s.Subject, Member: s.Member, Where: s.Where, Reason: s.Reason, Err: s.Error}
		if len(all) == 0 || all[len(all)-1].Text != b.Text() {
			all = append(all, Unchecked{Text: b.Text(), Advice: b.Advice()})
		}
		if b.Member != "" || b.Where != "" {
			last := &all[len(all)-1]
			last.Details = append(last.Details, b.Detail())
		}
	}
	return all
}

func blindSpotSection(r Report) display.Section {
	s := display.Section{Title: "Not checked"}
	for _, u := range GroupBlindSpots(r.BlindSpots) {
		s.Items = append(s.Items, display.Item{Text: u.Text + " " + u.Advice, Details: u.Details})
	}
	return s
}
