package space

import (
	"fmt"
	"math"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// SaveBackup is the ctl command to run before a deletion or a compaction. It saves into a directory, where
// each backup gets a new name, so repeating it never overwrites the only copy of the deleted data. It
// verifies the hash but skips the test restore, for which a nearly full disk or a pod may have no room.
// The working directory may be on etcd's disk, so it leaves room for the defragmentation that follows.
const SaveBackup = "snapshot save --no-proof --leave-room etcd-backups/"

// QuotaFlag returns the flag, with a leading space, that passes a user-configured quota on to ctl repair
// nospace. It returns "" if no member's quota came from the configuration.
func QuotaFlag(quotas map[cluster.ID]cluster.Quota) string {
	for _, q := range quotas {
		if q.Source == cluster.QuotaFromConfig {
			return fmt.Sprintf(" --db-quota-bytes=%.0f", q.Bytes)
		}
	}
	return ""
}

// Usage describes the database's size and quota in a sentence with no final full stop.
func (d Database) Usage() string {
	role := ""
	if d.Learner {
		role = "the learner "
	}
	text := "The database of " + role + d.Label + " uses " + display.Bytes(d.Size)
	if d.Quota > 0 && !math.IsInf(d.Quota, 1) {
		text += " of a quota of " + display.Bytes(d.Quota)
	}
	return text
}

// ShrinkLearner returns the step that defragments a learner offline, because a running learner rejects the
// request.
func ShrinkLearner(d Database, site platform.Site) display.Step {
	text := d.Usage() + ", and etcd cannot defragment a running learner. The cluster works without the learner. "
	if site.Name == platform.Talos || site.Name == platform.KOps { // Neither can stop etcd alone.
		return display.Do(text + "Replace it: " + docs.URL + "platforms.md#" + string(site.Name) + "-replace-a-member")
	}

	where := "This stops it, and runs etcdutl defrag. Run it on the learner's host"
	if platform.InVolume(site) {
		site.DataDir = step.UnknownDataDir
		where += ", with its data directory in place of " + step.UnknownDataDir
	} else {
		site = platform.WithAssumedDataDir(site)
	}

	shrink := site.Step(step.Defragment)
	shrink.Bytes = d.Status.DBInUse.Or(int64(d.Size))
	shrink.Machines = step.Machines{Where: "the host of " + d.Label, Own: []step.Member{{Name: d.Label, IDs: []step.ID{step.ID(d.ID)}}}}

	listing := step.Entry{Text: text + where + ".", Step: &shrink, Before: site.StopByHand(), After: site.StartByHand()}.Listing()
	listing.Text = strings.TrimSuffix(listing.Text, ".") + ":"
	return listing
}

// RaiseQuota returns the step that raises a member's quota to the largest in the cluster. The text uses the
// flag name, for [host.Style.Rewrite] to convert.
func (s Survey) RaiseQuota(d Database, site platform.Site, style host.Style) display.Step {
	other := s.WithLargestQuota()
	flag, has := fmt.Sprintf("%.0f", other.Quota), display.Bytes(other.Quota)
	if math.IsInf(other.Quota, 1) {
		flag, has = "-1", "no limit"
	}
	text := fmt.Sprintf("%s, while %s has %s. The smallest quota limits the whole cluster. "+
		"On the host of %s, set etcd's --quota-backend-bytes=%s, which requires a restart. %s",
		d.Usage(), other.Label, has, d.Label, flag, style.Where())
	return site.Do(strings.TrimSpace(text)+" Restart the member while the others are healthy:", platform.AfterEdit(platform.Site.Restart))
}

// DownMemberWarning returns a warning that a member which is down while the alarm is disarmed may raise it again when
// it comes back.
func DownMemberWarning(m *cluster.Member) string {
	return m.Label + " is down, so its database will not shrink. If that database is full, " +
		"the member will raise the alarm again when it comes back."
}
