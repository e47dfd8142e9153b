package remedy

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// minLeaderAge is how long the leader must have been stable before a remedy may run.
const minLeaderAge = 5 * time.Minute

// firstTerm is the raft term of the first leader that a cluster elects.
const firstTerm = 2

// blocker is one reason why a remedy must not be carried out now.
type blocker struct {
	why   string
	until time.Time // zero if the blocker does not expire on its own
}

// safetyBlockers returns the reasons why it is unsafe to change the cluster in its current state. No policy can relax
// these checks. They include the refusals of package ops, which, for example, rejects every change without a
// confirmed member list.
func safetyBlockers(c *Case, f *ops.Facts, a action, plan ops.Plan) []blocker {
	var list []blocker
	block := func(why string) {
		if why != "" {
			list = append(list, blocker{why: why})
		}
	}

	for _, refusal := range plan.Refusals {
		block(refusal)
	}
	if troubles := f.MemberProblems(); len(troubles) > 0 { // This includes members that are still being added.
		block("not every member is healthy: " + troubles[0])
	}
	if t, known := c.View.Verdict.FailureTolerance.Get(); !known || t < 1 {
		block("the cluster might not survive the loss of a member")
	}
	list = append(list, recentElection(c)...)
	block(upgradeInProgress(c.View.Verdict.Members))
	block(snapshotInProgress(f))
	if membersHaveDiverged(c, f) {
		block("the members have different data")
	}

	if a.compacts {
		list = append(list, revisionRollback(f)...)
	}
	if a.defragments {
		block(defragmentationRisk(c.View.Verdict.Members))
	}
	if a.irreversible {
		block(missingBackup(c))
	}
	return list
}

// membersHaveDiverged reports whether the hashes or the revisions of the members show different data.
func membersHaveDiverged(c *Case, f *ops.Facts) bool {
	ofMember := func(finding cluster.RevisionFinding) bool { return finding.Member != 0 }
	return c.View.Hash != nil && cluster.IsTrue(c.View.Hash.Mismatch) || slices.ContainsFunc(f.Findings, ofMember)
}

// revisionRollback returns a blocker if the cluster's revision went backwards, because compacting would
// discard the key history that shows what was lost.
func revisionRollback(f *ops.Facts) []blocker {
	for _, finding := range f.Findings {
		if finding.Member == 0 {
			return []blocker{{why: "the cluster's revision went backwards, and a compaction cannot be undone", until: finding.Until()}}
		}
	}
	return nil
}

// recentElection returns a blocker if the leader changed recently or may have done so. etcd does not report
// when the leader was elected, so after startup etcd-monitor must first watch the leader for minLeaderAge.
func recentElection(c *Case) []blocker {
	track := c.View.Track
	if since, changed := track.LeaderSince.Get(); changed && c.Now.Sub(since) < minLeaderAge {
		return []blocker{{why: "the leader changed less than " + display.Duration(minLeaderAge) + " ago", until: since.Add(minLeaderAge)}}
	}

	neverChanged := c.View.Verdict.Leader.Term <= firstTerm
	if seen, ok := track.FirstLeader.Get(); ok && !neverChanged && c.Now.Sub(seen) < minLeaderAge {
		why := "the cluster has been monitored for less than " + display.Duration(minLeaderAge) +
			", and its leader may have changed just before monitoring began"
		return []blocker{{why: why, until: seen.Add(minLeaderAge)}}
	}
	return nil
}

// uncheckedGuards lists the guards that could not be checked. They do not block a remedy, because most clusters
// would then never be remediated.
func uncheckedGuards(c *Case) []string {
	var list []string
	switch hash := c.View.Hash; {
	case hash == nil:
		list = append(list, "whether the members have the same data, because they were not compared (--collector.hash)")
	case !hash.Mismatch.OK:
		list = append(list, "whether the members have the same data, because the last comparison was incomplete")
	}

	silent := func(m cluster.Member) bool { return m.Status != nil && !m.Status.DowngradeEnabled.OK }
	if slices.ContainsFunc(c.View.Verdict.Members, silent) {
		list = append(list, "whether a downgrade is enabled, because etcd before 3.6 does not report it")
	}
	return list
}

// snapshotInProgress returns a blocking reason if a member is sending a snapshot or that cannot be ruled out, and ""
// otherwise.
func snapshotInProgress(f *ops.Facts) string {
	for _, m := range f.Members {
		switch sending, known := f.SendingSnapshot(m.ID).Get(); {
		case sending:
			return "a backup is being taken from " + m.Label + ", or it is sending a snapshot to another member"
		case !known && m.Status != nil: // Another guard covers members that are not responding.
			return "the metrics of " + m.Label + " cannot be read, so it is unknown whether a backup is being taken from it"
		}
	}
	return ""
}

// defragmentationRisk returns why a member's etcd version makes defragmentation unsafe, or "" if no version does.
func defragmentationRisk(members []cluster.Member) string {
	for _, m := range members {
		if m.Status == nil {
			continue
		}
		if risk := check.DefragmentationRisk(m.Status.Version); risk != "" {
			return fmt.Sprintf("%s runs etcd %s: %s", m.Label, cmp.Or(cluster.SafeLabel(m.Status.Version), "of an unknown version"), risk)
		}
	}
	return ""
}

// upgradeInProgress returns a blocking reason if the members run different versions or a downgrade is enabled, and ""
// otherwise.
func upgradeInProgress(members []cluster.Member) string {
	version := ""
	for i := range members {
		st := members[i].Status
		if st == nil {
			continue
		}
		if version != "" && st.Version != version {
			return "the members run different versions"
		}
		if cluster.IsTrue(st.DowngradeEnabled) { // Members before 3.6 do not report it.
			return "a downgrade is under way"
		}
		version = st.Version
	}
	return ""
}

// missingBackup returns a blocking reason unless a recent backup is known to have passed a test restore, in
// which case it returns "".
func missingBackup(c *Case) string {
	b := c.View.Backups
	switch {
	case b == nil:
		return "no backups are configured, and this action cannot be undone"
	case !b.OK:
		return "the backups cannot be read, and this action cannot be undone"
	}

	i := slices.IndexFunc(c.View.Thresholds, func(t config.Threshold) bool { return t.Name == config.ThresholdSnapshotMaxAge })
	if i < 0 {
		return "the maximum backup age is unknown, and this action cannot be undone"
	}
	oldest := time.Duration(c.View.Thresholds[i].Value * float64(time.Second))
	if c.Now.Sub(b.Proven) > oldest {
		return fmt.Sprintf("no backup from the last %s has passed a test restore, and this action cannot be undone", config.FormatDuration(oldest))
	}
	return ""
}
