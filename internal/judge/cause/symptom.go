package cause

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Judge explains the period that ended at the given time. It returns false if the cluster was not slow, did
// not stall and kept its leader, because a high load alone needs no explanation.
func Judge(e Evidence, at time.Time) (Verdict, bool) {
	symptom := e.symptom()
	if symptom == "" {
		return Verdict{}, false
	}
	return Explain(e, symptom, at), true
}

// Explain is like Judge, but explains a symptom that the caller has already detected.
func Explain(e Evidence, symptom string, at time.Time) Verdict {
	found := Find(e)

	// If nothing was slow or a member stopped, do not blame the election on client load: a busy cluster stays
	// busy during a planned restart or a leadership transfer.
	if e.Election && (e.describeSlowness() == "" || slices.ContainsFunc(e.Members, Member.stopped)) {
		found = slices.DeleteFunc(found, func(f Finding) bool { return f.Kind == Writes || f.Kind == LargeReads })
	}

	if len(found) == 0 {
		found = leaderRestart(e)
	}
	if len(found) == 0 {
		found = []Finding{unknownCause(e)}
	}
	return Verdict{At: at, Symptom: symptom, Findings: found}
}

// ExplainStall explains a stall that happened too long ago for any other evidence to be available.
func ExplainStall(member string, s cluster.Stall, symptom string) Verdict {
	f := Finding{
		Kind: Unknown, Member: member, Figures: []string{member + ": " + cluster.StallEffects(s) + "."},
		Text: fmt.Sprintf("The cause is unknown: %s last stalled minutes ago, and only its log shows what happened then.", member),
	}
	if s.Cause == cluster.StallDisk {
		f.Kind, f.Text = Disk, fmt.Sprintf("The disk of member %s stalled for about %s.", member, display.Seconds(s.Length.Seconds()))
		f.Stall = true
	}
	return Verdict{At: s.Ended, Symptom: symptom, Findings: []Finding{f}}
}

// slowRequestCountThreshold is the number of requests over 100 ms at which a period counts as slow. Every Kubernetes
// cluster has an occasional slow request.
const slowRequestCountThreshold = 5

// symptom describes the most serious problem visible to clients, or returns "" if there is none.
func (e Evidence) symptom() string {
	for _, m := range e.Members {
		if m.Isolated {
			return fmt.Sprintf("Member %s has no leader.", m.Label)
		}
	}

	switch {
	case !e.Election:
		return e.describeSlowness()
	case e.OneVoter:
		return "The only voting member has begun a new raft term."
	}
	return "The cluster has elected a new leader."
}

// describeSlowness describes the slowest member, or returns "" if no member is slow.
func (e Evidence) describeSlowness() string {
	for _, m := range worstFirst(e.Members, func(m Member) float64 { return m.Linearizable.P90 }) {
		p, l := m.Linearizable, m.load()
		switch {
		case m.Down && !m.Load.OK, m.Restarted: // A member that is down or has restarted does not count as slow.
		case p.TimedOut+m.Serializable.TimedOut > 0:
			return fmt.Sprintf("Reads through member %s timed out.", m.Label)
		case e.Limits.Read > 0 && p.Count >= minProbes && p.P90 > e.Limits.Read:
			return fmt.Sprintf("1 in 10 linearizable reads through member %s took %s or longer.", m.Label, display.Seconds(p.P90))
		case max(p.Max, m.Serializable.Max) >= max(1, 10*e.Limits.Read):
			return fmt.Sprintf("A read through member %s took %s.", m.Label, display.Seconds(max(p.Max, m.Serializable.Max)))
		case l.Fsyncs.Longest() >= 1 || l.Commits.Longest() >= 2:
			return fmt.Sprintf("A disk sync on member %s took about %s.", m.Label, display.Seconds(l.longestSync()))
		case l.SlowRequests.Or(0)-e.readsSlowedByDistance(m) >= slowRequestCountThreshold:
			return fmt.Sprintf("Member %s took more than 100 ms for each of %.0f requests.", m.Label, l.SlowRequests.Or(0))
		case l.fsyncP99Above(e.Limits.FsyncP99), e.Limits.FsyncP99 > 0 && mostlySlow(l.Fsyncs) && mean(l.Fsyncs) > e.Limits.FsyncP99:
			return fmt.Sprintf("Disk syncs on member %s are slow.", m.Label)
		case l.Defragmenting:
			return fmt.Sprintf("Member %s is not serving requests.", m.Label)
		}
	}
	return ""
}

// unknownCause returns a finding that explains why the cause is unknown and what would reveal it. Its figures
// list each member's load and sync times.
func unknownCause(e Evidence) Finding {
	f := Finding{Kind: Unknown}
	crashing := e.labels(Member.keepsRestarting)
	stopped := e.labels(func(m Member) bool { return m.Down })
	restarted := e.labels(func(m Member) bool { return m.Restarted })
	unstarted := e.labels(func(m Member) bool { return m.Unstarted })
	unmeasured := e.labels(func(m Member) bool { return !m.Load.OK })
	unprobed := e.labels(func(m Member) bool { return !m.Learner && m.Serializable.Count+m.Serializable.TimedOut < minProbes })
	paused := e.labels(Member.paused)
	leaderless := e.labels(func(m Member) bool { return m.Isolated })
	fewSlowSyncs := e.labels(func(m Member) bool {
		return m.load().Fsyncs.Count < minProbes && mean(m.load().Fsyncs) > 4*slowSyncSeconds
	})

	var why string
	switch {
	case len(unstarted) > 0:
		why = display.List(unstarted) + " never started, and only the log shows why"
	case len(crashing) > 0:
		why = display.List(crashing) + " restarted repeatedly in the last hour, as in a crash loop, and only the log shows why"
	case len(stopped) > 0:
		why = display.List(stopped) + " stopped responding, and only the log shows why"
	case len(restarted) > 0:
		why = display.List(restarted) + " restarted at about that time, and only the log shows whether that is related"
	case len(leaderless) > 0 && !e.hasLeader():
		why = "a broken network, stalled disks and a lack of CPU time can each prevent an election; the log would show which"
	case len(unmeasured) > 0:
		why = "the metrics of " + display.List(unmeasured) + " were not read; they would show disk latency, load and maintenance"
	case len(paused) > 0:
		why = display.List(paused) + " did not respond for a while, as if the process or the network had been paused; the log would show which"
	case len(unprobed) > 0:
		why = "there are too few latency probes of " + display.List(unprobed) + " to detect a lack of CPU time or a slow network"
	case len(fewSlowSyncs) > 0:
		why = "the few syncs on " + display.List(fewSlowSyncs) + " were slow, but that is too little evidence to blame the disk; " +
			"observing for longer would settle it"
	case e.Election && e.OneVoter:
		why = "no measurement accounts for it; the log would show whether it restarted"
	case e.Election:
		why = "no measurement accounts for it; the log would show whether leadership was transferred on purpose"
	default:
		why = "the measurements fit none of the known causes; the log would show which requests are slow and what they are waiting for"
	}
	f.Text = "The cause is unknown: " + why + "."

	for _, m := range e.Members {
		f.Figures = slices.Concat(f.Figures, workFigures(m), syncFigures(m))
	}
	return f
}

// labels returns the labels of the members that meet a condition.
func (e Evidence) labels(is func(Member) bool) (all []string) {
	for _, m := range e.Members {
		if is(m) {
			all = append(all, m.Label)
		}
	}
	return all
}
