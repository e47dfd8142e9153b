package remedy

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/ops"
)

// calm is how long the leadership must not have changed.
const calm = 5 * time.Minute

// held returns why nothing must be done by itself now. No policy can loosen these guards. What
// package ops refuses is not done either: among others, that is every change while another
// operation is running, or without a confirmed member list.
func held(c *Case, f *ops.Facts, a action, plan ops.Plan) []string {
	list := slices.Clone(plan.Refusals)
	hold := func(why string) {
		if why != "" {
			list = append(list, why)
		}
	}
	if troubles := f.Troubles(); len(troubles) > 0 { // also while members are being added
		hold("not every member is healthy: " + troubles[0])
	}
	if t := c.View.Verdict.FailureTolerance; !t.OK || t.V < 1 {
		hold("the cluster cannot lose a member")
	}
	if since := c.View.Track.LeaderSince; since.OK && c.Now.Sub(since.V) < calm {
		hold("the leader changed less than " + calm.String() + " ago")
	}
	hold(upgrading(c.View.Verdict.Members))
	hold(backingUp(f))
	if c.View.Hash != nil && c.View.Hash.Mismatch.V {
		hold("the members have different data")
	}
	if a.defragments {
		hold(risky(c.View.Verdict.Members))
	}
	if a.final {
		hold(unproven(c))
	}
	if !c.Policy.Hours.Contains(c.Now) {
		hold(fmt.Sprintf("it is %s, outside the hours of the policy, %s", c.Now.Format("15:04"), c.Policy.Hours))
	}
	return list
}

// backingUp returns from which member a backup is being taken, or "".
func backingUp(f *ops.Facts) string {
	for _, m := range f.Members {
		if f.Digests[m.ID].Value(cluster.DigestActiveSnapshots).V > 0 {
			return "a backup is being taken from " + m.Label
		}
	}
	return ""
}

// risky returns why the version of a member makes a defragmentation unsafe, or "".
func risky(members []cluster.Member) string {
	for _, m := range members {
		if m.Status == nil {
			continue
		}
		if risk := diagnose.DefragmentationRisk(m.Status.Version); risk != "" {
			return fmt.Sprintf("%s runs etcd %s: %s", m.Label, cmp.Or(cluster.SafeLabel(m.Status.Version), "of an unknown version"), risk)
		}
	}
	return ""
}

// upgrading returns whether members run different versions, or may be downgraded.
func upgrading(members []cluster.Member) string {
	version := ""
	for i := range members {
		st := members[i].Status
		if st == nil {
			continue
		}
		if version != "" && st.Version != version {
			return "the members run different versions"
		}
		if st.DowngradeEnabled.V {
			return "a downgrade is under way"
		}
		version = st.Version
	}
	return ""
}

// unproven returns why there is no recent backup that passed a test restore, or "".
func unproven(c *Case) string {
	b := c.View.Backups
	switch {
	case b == nil:
		return "no backups are configured, and this cannot be undone"
	case !b.OK:
		return "the backups cannot be read, and this cannot be undone"
	}
	for _, limit := range c.View.Thresholds {
		if oldest := time.Duration(limit.Value * float64(time.Second)); limit.Name == config.ThresholdSnapshotMaxAge && c.Now.Sub(b.Proven) > oldest {
			return fmt.Sprintf("no backup of the last %s has passed a test restore, and this cannot be undone", oldest)
		}
	}
	return ""
}
