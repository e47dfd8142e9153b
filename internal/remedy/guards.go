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
	if t, known := c.View.Verdict.FailureTolerance.Get(); !known || t < 1 {
		hold("the cluster cannot lose a member")
	}
	if since, changed := c.View.Track.LeaderSince.Get(); changed && c.Now.Sub(since) < calm {
		hold("the leader changed less than " + calm.String() + " ago")
	}
	hold(upgrading(c.View.Verdict.Members))
	hold(backingUp(f))
	if c.View.Hash != nil && cluster.IsTrue(c.View.Hash.Mismatch) { // Comparisons are optional.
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

// backingUp returns from which member a backup is being taken, or may be; "" if from none.
func backingUp(f *ops.Facts) string {
	for _, m := range f.Members {
		d, read := f.Digests[m.ID]
		active, counted := d.Value(cluster.DigestActiveSnapshots).Get()
		switch {
		case counted && active > 0:
			return "a backup is being taken from " + m.Label
		case counted, m.Status == nil: // A member that does not answer is a reason of its own.
		case !read || d.Truncated: // Complete metrics lack the counter only until the first backup.
			return "the metrics of " + m.Label + " cannot be read, so it is unknown whether a backup is being taken from it"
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
		if cluster.IsTrue(st.DowngradeEnabled) { // Members before 3.6 do not report it.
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

	i := slices.IndexFunc(c.View.Thresholds, func(t config.Threshold) bool { return t.Name == config.ThresholdSnapshotMaxAge })
	if i < 0 {
		return "it is unknown how old a backup may be, and this cannot be undone"
	}
	if oldest := time.Duration(c.View.Thresholds[i].Value * float64(time.Second)); c.Now.Sub(b.Proven) > oldest {
		return fmt.Sprintf("no backup of the last %s has passed a test restore, and this cannot be undone", oldest)
	}
	return ""
}
