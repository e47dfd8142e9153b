// Package staging checks a report against the faults that a test has injected into the cluster.
//
// Other tests check that the injected fault is reported. This package checks that everything else
// in the report is true, including every finding and every field that makes a claim. A finding
// that has no rule here counts as false, unless the test declares that it injected that fault.
package staging

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// Condition is a bit set of the faults and role of a member. The zero value is a healthy voting member.
type Condition uint

// The conditions, which can be combined.
const (
	Stopped          Condition = 1 << iota
	Frozen                     // the process exists but does not respond
	Isolated                   // cut off from its peers
	ClientPortClosed           // unreachable for clients, but reachable for its peers
	SlowDisk                   // its disk is slowed down, or is a real disk that may be slow
	NeverStarted               // in the member list, but never started
	Learner

	notVoting     = Stopped | Frozen | Isolated | NeverStarted
	notResponding = Stopped | Frozen | ClientPortClosed | NeverStarted
)

// Truth is the actual state of a cluster, including every injected fault.
type Truth struct {
	Members map[string]Condition // keyed by member label
	// AllowedFindings lists the findings that are true because of faults that Condition cannot express, such
	// as an alarm.
	AllowedFindings []check.ID
	// SlowLogin is true if etcd takes seconds to verify the password.
	SlowLogin bool
	// RealTime is true if the members are real processes that share a machine's CPUs, and so may be slow
	// without any fault.
	RealTime bool
}

// Report lists the claims in r that contradict the actual state or each other.
func (t Truth) Report(r diagnose.Report) (wrong []string) {
	wrong = Inconsistencies(r)
	for _, f := range r.Findings {
		if !t.allows(f) {
			wrong = append(wrong, fmt.Sprintf("%s was not staged: %s", f.ID, f.Text))
		}
		if !t.supportsClaim(f) {
			wrong = append(wrong, fmt.Sprintf("%s is false in: %s", f.Claim, f.Text))
		}
	}

	// Detect a login that is wrongly reported as rejected. Compare the help text, because the Reason is the
	// same for a login that timed out.
	for _, u := range r.Unreachable {
		if u.Help == cluster.ReasonAuth.Help() && !slices.Contains(t.AllowedFindings, check.LoginRejected) {
			wrong = append(wrong, "the login is right, but is called rejected at "+u.Endpoint)
		}
	}

	if r.Health == cluster.Healthy && t.hasCondition("", notResponding) {
		wrong = append(wrong, "a member is silent, but the cluster is called healthy")
	}
	if spare := t.tolerance(notVoting); r.Tolerance != nil && (*r.Tolerance > 0) != (spare > 0) {
		wrong = append(wrong, fmt.Sprintf("the cluster tolerates %d failures, not %d", spare, *r.Tolerance))
	}
	return slices.Compact(slices.Sorted(slices.Values(wrong)))
}

// allows reports whether the finding can be true.
func (t Truth) allows(f check.Finding) bool {
	switch {
	case slices.Contains(t.AllowedFindings, f.ID), f.ID.Check().Subject == check.Versions:
		return true
	case f.Severity == cluster.SeverityUnknown, f.ID == check.CauseUnknown:
		return true // A finding of "unknown" asserts nothing, so it cannot be false.
	case f.ID.Has(check.Slowness) && !f.ID.Has(check.Cause) && t.RealTime:
		return true
	}

	switch f.ID {
	case check.MemberDown:
		return t.hasCondition(f.Member, notResponding) || t.mayAwaitQuorum(f.Member)
	case check.MemberUnstarted:
		return t.hasCondition(f.Member, NeverStarted)
	case check.Learner:
		return t.hasCondition(f.Member, Learner)
	case check.PartitionSuspected, check.MemberUnconfirmed:
		return t.hasCondition(f.Member, Isolated) || (t.tolerance(notVoting) < 0 && t.hasCondition("", Isolated|SlowDisk))
	case check.SlowNetwork:
		return t.hasCondition(f.Member, Isolated)
	case check.PeerPortClosed:
		return t.hasCondition(f.Member, Isolated|NeverStarted)
	case check.Unreachable:
		return t.count(func(label string) bool { return !t.hasCondition(label, notResponding) && !t.mayAwaitQuorum(label) }) == 0
	case check.QuorumLost: // Its text says "as seen from here".
		return t.tolerance(notVoting) < 0 || t.count(func(label string) bool { return !t.hasCondition(label, notVoting|notResponding|Learner) }) == 0
	case check.NoFaultTolerance, check.TooFewMembers:
		return t.hasCondition("", notVoting|notResponding) || t.voterCount() == 2
	case check.EvenVoters:
		return t.voterCount()%2 == 0
	case check.LoginUnanswered:
		return t.SlowLogin || t.RealTime || t.hasCondition("", notVoting|SlowDisk)
	case check.WALFsyncSlow, check.BackendCommitSlow, check.DiskWasSlow, check.SlowDisk:
		return t.hasCondition(f.Member, SlowDisk)
	case check.MemberStalled, check.MemberStallsRepeatedly, check.ReadsSlow, check.WritesSlow:
		return t.hasCondition("", notVoting|SlowDisk)
	case check.ShortOfCPU:
		return t.RealTime
	}
	return false
}

// supportsClaim reports whether the finding's Claim can be true. A claim that has no case below counts as false.
func (t Truth) supportsClaim(f check.Finding) bool {
	switch f.Claim {
	case "":
		return true
	case check.NothingListens:
		return t.hasCondition(f.Member, Stopped|NeverStarted|ClientPortClosed)
	case check.StillLeads:
		return !t.hasCondition(f.Member, Stopped)
	case check.CannotStart, check.MayNotStart:
		return t.hasCondition(f.Member, Stopped|NeverStarted)
	}
	return false
}

// hasCondition reports whether the member is in any of the given conditions. If member is "", it reports whether any member is.
func (t Truth) hasCondition(member string, one Condition) bool {
	if member != "" {
		return t.Members[member]&one != 0
	}
	return t.count(func(label string) bool { return t.Members[label]&one != 0 }) > 0
}

// mayAwaitQuorum reports whether a real member may be unresponsive because it was started without a quorum.
func (t Truth) mayAwaitQuorum(member string) bool {
	return t.RealTime && (t.hasCondition(member, Isolated) || t.tolerance(notVoting) < 0)
}

func (t Truth) voterCount() int {
	return t.count(func(label string) bool { return !t.hasCondition(label, Learner) })
}

// tolerance returns how many more voting members can fail, treating members in any of the given conditions as
// already failed.
func (t Truth) tolerance(gone Condition) int {
	return t.count(func(label string) bool { return !t.hasCondition(label, gone|Learner) }) - cluster.QuorumSize(t.voterCount())
}

func (t Truth) count(is func(label string) bool) (n int) {
	for label := range t.Members {
		if is(label) {
			n++
		}
	}
	return n
}
