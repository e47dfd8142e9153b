package diagnose

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/run/fleet"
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

// BlindSpotsOf returns what could not be checked. It is empty, not nil, if there is nothing.
func BlindSpotsOf(v *fleet.View) []BlindSpot {
	all := []BlindSpot{}
	for _, b := range v.BlindSpots {
		all = append(all, BlindSpot{Subject: b.Subject, Member: b.Member, Where: b.Where, Reason: b.Reason, Message: b.Text(), Error: b.Err})
	}
	return all
}

// Remark describes the blind spots of one kind to the operator of etcd-monitor.
type Remark struct {
	Text    string
	Details []string // one for each member or place
	Advice  string
}

// Remarks combines neighbouring blind spots that have the same text.
func Remarks(spots []BlindSpot) []Remark {
	var all []Remark
	for _, s := range spots {
		b := cluster.BlindSpot{Subject: s.Subject, Member: s.Member, Where: s.Where, Reason: s.Reason, Err: s.Error}
		if len(all) == 0 || all[len(all)-1].Text != b.Text() {
			all = append(all, Remark{Text: b.Text(), Advice: b.Advice()})
		}
		if b.Member != "" || b.Where != "" {
			last := &all[len(all)-1]
			last.Details = append(last.Details, b.Detail())
		}
	}
	return all
}

func blindSection(r Report) section {
	s := section{title: "Not checked"}
	for _, remark := range Remarks(r.BlindSpots) {
		s.items = append(s.items, item{text: remark.Text + " " + remark.Advice, details: remark.Details})
	}
	return s
}

// uncompared keeps a cluster from being called healthy if the user asked for a comparison of the
// data, and that failed. A script would otherwise take the exit code 0 for equal data.
func (r *Report) uncompared() {
	if r.Data == nil || r.Data.Failure == "" || r.Health.Compare(cluster.HealthUnknown) <= 0 {
		return
	}
	r.Health, r.Summary = cluster.HealthUnknown, "It is not known whether all members have the same data: the comparison is incomplete."
	r.Reasons = slices.Insert(r.Reasons, 0, Reason{Code: "data_not_compared", Severity: cluster.SeverityUnknown, Text: r.Summary})
}
