// Package staging holds a report against what a test has done to the cluster.
//
// Other tests ask whether the staged fault is named. This asks whether all the rest is true: each
// finding, wherever it stands, and each field that claims something. A finding that has no
// row here counts as false, unless the test says that it has staged it.
package staging

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// Condition is what was done to a member. The zero value is a voting member that works.
type Condition uint

// The conditions, which can be combined.
const (
	Stopped      Condition = 1 << iota
	Frozen                 // its process exists, and answers nobody
	Isolated               // from the other members
	ClosedToUs             // its client port, while its peers reach it
	SlowDisk               // or the disk of this machine, which may be slow
	NeverStarted           // it is only in the member list
	Learner

	absent = Stopped | Frozen | Isolated | NeverStarted
	silent = Stopped | Frozen | ClosedToUs | NeverStarted
)

// Truth is all that was done to a cluster.
type Truth struct {
	Members map[string]Condition // by label
	// Also has the findings for what conditions cannot express, such as an alarm.
	Also []check.ID
	// SlowLogin says that etcd takes seconds to check our password.
	SlowLogin bool
	// RealTime says that the members share the processors of a machine, so they may be slow without a fault.
	RealTime bool
}

// Report returns what the report claims against the truth, or against itself.
func (t Truth) Report(r diagnose.Report) (wrong []string) {
	wrong = Inconsistencies(r)
	for _, f := range r.Findings {
		if !t.allows(f) {
			wrong = append(wrong, fmt.Sprintf("%s was not staged: %s", f.ID, f.Text))
		}
		if !t.bearsOutClaim(f) {
			wrong = append(wrong, fmt.Sprintf("%s is false in: %s", f.Claim, f.Text))
		}
	}

	// A login that did not finish has the same reason, with a help of its own.
	for _, u := range r.Unreachable {
		if u.Help == cluster.ReasonAuth.Help() && !slices.Contains(t.Also, check.LoginRejected) {
			wrong = append(wrong, "the login is right, but is called rejected at "+u.Endpoint)
		}
	}

	if r.Health == cluster.Healthy && t.is("", silent) {
		wrong = append(wrong, "a member is silent, but the cluster is called healthy")
	}
	if spare := t.tolerance(absent); r.Tolerance != nil && (*r.Tolerance > 0) != (spare > 0) {
		wrong = append(wrong, fmt.Sprintf("the cluster tolerates %d failures, not %d", spare, *r.Tolerance))
	}
	return slices.Compact(slices.Sorted(slices.Values(wrong)))
}

// allows reports whether the finding can be true.
func (t Truth) allows(f check.Finding) bool {
	switch {
	case slices.Contains(t.Also, f.ID), f.ID.Check().Subject == check.Versions:
		return true
	case f.Severity == cluster.SeverityUnknown, f.ID == check.CauseUnknown:
		return true // It claims nothing.
	case f.ID.Has(check.Slowness) && !f.ID.Has(check.Cause) && t.RealTime:
		return true
	}

	switch f.ID {
	case check.MemberDown:
		return t.is(f.Member, silent) || t.waits(f.Member)
	case check.MemberUnstarted:
		return t.is(f.Member, NeverStarted)
	case check.Learner:
		return t.is(f.Member, Learner)
	case check.PartitionSuspected, check.MemberUnconfirmed:
		return t.is(f.Member, Isolated) || (t.tolerance(absent) < 0 && t.is("", Isolated|SlowDisk))
	case check.SlowNetwork:
		return t.is(f.Member, Isolated)
	case check.PeerPortClosed:
		return t.is(f.Member, Isolated|NeverStarted)
	case check.Unreachable:
		return t.count(func(label string) bool { return !t.is(label, silent) && !t.waits(label) }) == 0
	case check.QuorumLost: // Its text says "as seen from here".
		return t.tolerance(absent) < 0 || t.count(func(label string) bool { return !t.is(label, absent|silent|Learner) }) == 0
	case check.NoFaultTolerance, check.TooFewMembers:
		return t.is("", absent|silent) || t.voters() == 2
	case check.EvenVoters:
		return t.voters()%2 == 0
	case check.LoginUnanswered:
		return t.SlowLogin || t.RealTime || t.is("", absent|SlowDisk)
	case check.WALFsyncSlow, check.BackendCommitSlow, check.DiskWasSlow, check.SlowDisk:
		return t.is(f.Member, SlowDisk)
	case check.MemberStalled, check.MemberStallsRepeatedly, check.ReadsSlow:
		return t.is("", absent|SlowDisk)
	case check.ShortOfCPU:
		return t.RealTime
	}
	return false
}

// bearsOutClaim reports whether what a finding says beyond its ID can be true. A claim without a row is false.
func (t Truth) bearsOutClaim(f check.Finding) bool {
	switch f.Claim {
	case "":
		return true
	case check.NothingListens:
		return t.is(f.Member, Stopped|NeverStarted|ClosedToUs)
	case check.StillLeads:
		return !t.is(f.Member, Stopped)
	case check.CannotStart, check.MayNotStart:
		return t.is(f.Member, Stopped|NeverStarted)
	}
	return false
}

// is reports whether a member is in one of the conditions. For "", any member may be.
func (t Truth) is(member string, one Condition) bool {
	if member != "" {
		return t.Members[member]&one != 0
	}
	return t.count(func(label string) bool { return t.Members[label]&one != 0 }) > 0
}

// waits reports whether a real member may have been started without a quorum, and so answers nobody yet.
func (t Truth) waits(member string) bool {
	return t.RealTime && (t.is(member, Isolated) || t.tolerance(absent) < 0)
}

func (t Truth) voters() int {
	return t.count(func(label string) bool { return !t.is(label, Learner) })
}

// tolerance is how many more voting members can fail, if those in one of the conditions do not vote.
func (t Truth) tolerance(gone Condition) int {
	return t.count(func(label string) bool { return !t.is(label, gone|Learner) }) - cluster.QuorumSize(t.voters())
}

func (t Truth) count(is func(label string) bool) (n int) {
	for label := range t.Members {
		if is(label) {
			n++
		}
	}
	return n
}
