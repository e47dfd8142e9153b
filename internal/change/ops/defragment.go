package ops

import (
	"fmt"
	"math"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
)

// defragBytesPerSecond is the assumed defragmentation speed, in bytes of live data per second, for a member without
// earlier runs. Even small machines with slow disks reach this speed.
const defragBytesPerSecond = 50 << 20

// leaderTransferSeconds is the expected downtime, in seconds, at or above which a leader transfers leadership
// before it is defragmented. A transfer has a cost: for a few milliseconds, etcd drops the writes that other
// members forward to the leader, and their clients time out after seven seconds. Without a transfer, writes
// through the other members continue while the leader is blocked, but leases are not renewed. Three seconds
// is safe for leases with a TTL of at least five seconds, which clients renew after a third of the TTL.
const leaderTransferSeconds = 3

// livenessRiskSeconds is the expected downtime, in seconds, at or above which a liveness probe may get a member
// killed. kubeadm's probe reads a key, which blocks during a defragmentation.
const livenessRiskSeconds = 60

// Defragment releases the unused space in the members' database files, one member
// after the other, the leader last.
type Defragment struct {
	config.Defragment
	// Members lists the names of the members to defragment; empty means all members.
	Members []string
	// Outage allows the operation even if it blocks all clients. An outage is unavoidable with one or two
	// voting members, or if members have failed while the NOSPACE alarm is active.
	Outage bool
	// IgnoreDiskSpace allows the operation even if a member's copy of its data does not seem to fit on its disk.
	IgnoreDiskSpace bool
	// Scheduled is true if a timer has started the operation. See scheduled.go.
	Scheduled bool
}

// Name implements Operation.
func (Defragment) Name() string { return "defragment" }

// Plan implements Operation.
func (d Defragment) Plan(f Facts) Plan {
	p := newPlan(d, &f)
	p.pause = d.Pause
	if err := f.checkHours(d.Hours); err != nil {
		p.refuse(err)
		p.advise("Wait for the allowed hours, or override them with --hours=''.")
	}

	if f.Defragmentation() != "" {
		return p // Refusals about the member that is blocked would only distract.
	}

	needsOutage := d.addSteps(&p, &f)
	if needsOutage {
		p.advise("Choose a quiet time, and accept the outage with --allow-outage (over HTTP: allow_outage).")
	}
	if len(p.Steps) == 0 && len(p.Refusals) == 0 {
		f.refuseUnmeasured(&p)
	}

	for _, db := range f.spaceSurvey().Databases {
		skipped := func(l LeftOut) bool { return l.Member == db.Label }
		sizes, known := databaseSizesOf(db.Member)
		if db.Learner && slices.ContainsFunc(p.LeftOut, skipped) && (db.Full() || known && sizes.gain() >= d.MinGain) {
			p.advise(space.ShrinkLearner(db, f.Connection.SiteOf()).String())
		}
	}
	return p
}

// refuseUnmeasured refuses an empty plan if a voter was skipped because its state, size or quota is unknown.
// The plan would otherwise wrongly report that there is nothing to do.
func (f *Facts) refuseUnmeasured(p *Plan) {
	for _, l := range p.LeftOut {
		m := &f.Members[slices.IndexFunc(f.Members, func(m cluster.Member) bool { return m.Label == l.Member })]
		_, sized := databaseSizesOf(m)
		if !m.Learner && m.Started && (unhealthyReason(m) != "" || !sized || l.Why == unknownQuota) {
			p.refuse(fmt.Errorf("it is unknown whether %s needs to be defragmented, because %s", m.Label, l.Why))
		}
	}
}

// addSteps adds the steps for the selected members, or refuses the plan. It reports whether accepting an outage
// would have avoided the refusal.
func (d Defragment) addSteps(p *Plan, f *Facts) (needsOutage bool) {
	members, err := f.selectMembers(d.Members)
	if err != nil {
		p.refuse(err)
		return false
	}

	for _, m := range members {
		if why := d.skipReason(f, m); why != "" {
			p.LeftOut = append(p.LeftOut, LeftOut{m.Label, why})
			continue
		}
		if err := f.checkCanSpare(m.ID, d.Outage); err != nil {
			p.refuse(err)
			p.Advice = append(p.Advice, f.failedVoterAdvice()...)
			return f.checkCanSpare(m.ID, true) == nil
		}
		d.addMemberSteps(p, f, m)
		d.planRoomForCopy(p, f, m)
	}

	defragments := slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Action == Defrag })
	if caution := check.DefragmentationCaution(f.Members); caution != "" && defragments {
		p.advise(caution)
	}

	long := func(s Step) bool { return s.Standstill != nil && *s.Standstill >= livenessRiskSeconds }
	if (f.Kubernetes || f.KubernetesUnknown) && slices.ContainsFunc(p.Steps, long) {
		p.advise("If etcd runs as a static pod, the kubelet restarts it after 8 failed liveness probes, which takes about 80 seconds: " +
			"increase failureThreshold in etcd's manifest first.")
	}
	return false
}

// failedVoterAdvice returns advice for each removable voter that is down or has never started.
func (f *Facts) failedVoterAdvice() (advice []string) {
	if f.checkChangeable() != nil {
		return nil // Do not suggest a removal while the cluster's state rules out changes.
	}
	for i := range f.Members {
		m := &f.Members[i]
		failed := !m.Started || cluster.IsFalse(m.Up) && !m.Unreached
		if !m.Learner && failed && f.checkRemovable(m.ID) == nil {
			advice = append(advice, fmt.Sprintf("Start %s, and repeat this command. If it is lost for good, remove it first: %s.",
				m.Label, f.quotedCommand("member remove", display.ShellQuote(memberArg(m)))))
		}
	}
	return advice
}

// checkHours returns an error outside the allowed hours. The hours are ignored while the NOSPACE alarm is
// active, because the cluster is already rejecting writes.
func (f *Facts) checkHours(hours config.Hours) error {
	if hours.Contains(f.Now) || f.NoSpace() {
		return nil
	}
	return fmt.Errorf("the current time, %s, is %w %s", f.Now.Format("15:04"), errOutsideHours, hours)
}

// addMemberSteps adds the steps for one member.
func (d Defragment) addMemberSteps(p *Plan, f *Facts, m *cluster.Member) {
	db, _ := databaseSizesOf(m) // Members with unknown sizes have already been skipped.
	gain := db.gain()
	standstill, basis := f.estimateDowntime(m.ID, db)

	if why := f.reasonToHandOver(m.ID, standstill); why != "" {
		s := p.addStep(MoveLeader, m, fmt.Sprintf("%s transfers leadership to %s, %s", m.Label, f.bestTransferee(m.ID).Label, why))
		s.hours, s.minGain = d.Hours, d.MinGain
	}

	s := p.addStep(Defrag, m, fmt.Sprintf("%s frees at least %s of %s, and does not respond for about %s (%s)",
		m.Label, display.Bytes(float64(gain)), display.Bytes(float64(db.size)), display.Seconds(standstill), basis))
	s.Gain, s.Standstill, s.riskAccepted = &gain, &standstill, d.Outage
	s.hours, s.minGain, s.ignoreDiskSpace = d.Hours, d.MinGain, d.IgnoreDiskSpace

	if cluster.IsTrue(f.SendingSnapshot(m.ID)) {
		p.advise(m.Label + " is sending a snapshot. Its defragmentation waits briefly for that to end, and otherwise does not start.")
	}
}

// reasonToHandOver returns why a member must give up the leadership before it stands still for an expected number of
// seconds, or "" if it need not or cannot. A snapshot that we cannot see would prolong that without limit.
func (f *Facts) reasonToHandOver(id cluster.ID, standstill float64) string {
	switch {
	case id != f.Leader.Leader || f.bestTransferee(id) == nil:
		return ""
	case standstill >= leaderTransferSeconds:
		return "so that leases can be renewed"
	case !f.SendingSnapshot(id).OK:
		return "because its metrics do not rule out a backup, which would block it"
	}
	return ""
}

const unknownQuota = "its quota is unknown"

// skipReason returns why a member is not defragmented, or "" if it is.
func (d Defragment) skipReason(f *Facts, m *cluster.Member) string {
	if why := unhealthyReason(m); why != "" {
		return why
	}
	if m.Learner {
		return "learners cannot be defragmented"
	}

	db, sized := databaseSizesOf(m)
	if !sized {
		return "it does not report its database size"
	}

	// During the alarm, every byte counts. But a job would block each member again at every run, for nothing.
	gain := db.gain()
	if f.NoSpace() && !d.Scheduled {
		return ""
	}
	if gain < d.MinGain {
		return fmt.Sprintf("it would free only %s, less than %s", display.Bytes(float64(gain)), display.Bytes(float64(d.MinGain)))
	}

	quota, known := f.Quotas[m.ID]
	if fraction := float64(db.size) / quota.Bytes; d.MinQuotaShare > 0 && known && fraction < d.MinQuotaShare {
		return fmt.Sprintf("its database uses %.0f%% of the quota, below the minimum of %.0f%%", fraction*100, d.MinQuotaShare*100)
	}
	if d.MinQuotaShare > 0 && !known {
		return unknownQuota
	}
	return ""
}

// databaseSizes holds the allocated and in-use sizes of a member's database, in bytes.
type databaseSizes struct{ size, used int64 }

// databaseSizesOf returns a member's database sizes and reports whether both are known.
func databaseSizesOf(m *cluster.Member) (databaseSizes, bool) {
	if m.Status == nil {
		return databaseSizes{}, false
	}
	size, sizeKnown := m.Status.DBSize.Get()
	used, usedKnown := m.Status.DBInUse.Get()
	return databaseSizes{size, used}, sizeKnown && usedKnown
}

// gain returns the minimum number of bytes that a defragmentation would free.
func (d databaseSizes) gain() int64 { return max(d.size-d.used, 0) }

// estimateDowntime estimates for how many seconds a member will be unresponsive while it is being defragmented. It
// also returns a phrase that gives the basis of the estimate.
func (f *Facts) estimateDowntime(id cluster.ID, db databaseSizes) (seconds float64, basis string) {
	bySize := math.Max(float64(db.used)/defragBytesPerSecond, 0.1)
	earlier := f.Digests[id].HistogramIncrease(cluster.Digest{}, cluster.DigestDefrag)
	// Ignore the earlier runs if their mean is far below the size-based estimate, because the member must
	// have had less data then.
	if mean := earlier.Sum / float64(earlier.Count); earlier.Count > 0 && mean > bySize/10 {
		return mean, "the mean of " + display.Count(int(earlier.Count), "earlier run")
	}
	return bySize, "estimated from its size"
}

// selectMembers returns the named members, or all members if names is empty. The leader comes last.
func (f *Facts) selectMembers(names []string) ([]*cluster.Member, error) {
	var named []*cluster.Member
	for _, name := range names {
		m, err := f.findMember(name)
		if err != nil {
			return nil, err
		}
		named = append(named, m)
	}

	selected := f.membersWhere(func(m *cluster.Member) bool { return len(names) == 0 || slices.Contains(named, m) })
	return f.withLeaderLast(selected), nil
}

func (f *Facts) withLeaderLast(members []*cluster.Member) []*cluster.Member {
	leads := func(m *cluster.Member) bool { return m.ID == f.Leader.Leader }
	leader := lists.Filter(members, leads)
	return append(slices.DeleteFunc(members, leads), leader...)
}

// bestTransferee returns the best successor to the leader, which is the healthy voter with the smallest lag,
// or nil if there is none. Voters with an unknown lag rank last.
func (f *Facts) bestTransferee(leader cluster.ID) *cluster.Member {
	return leastBehind(f.healthyVoters(leader))
}

// leastBehind returns the member with the least lag, or nil if there are no members.
func leastBehind(members []*cluster.Member) *cluster.Member {
	var best *cluster.Member
	for _, m := range members {
		if best == nil || m.Lag.Or(math.MaxUint64) < best.Lag.Or(math.MaxUint64) {
			best = m
		}
	}
	return best
}
