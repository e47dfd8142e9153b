package check

import (
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Upgrade is one step on the upgrade path to the newest etcd version. All members must complete it before the
// next step, because no member may skip a minor version.
type Upgrade struct {
	To   cluster.Release // the target; a later release of the same minor version also works
	Text string          // caveats for this step, if any
	Link string
}

const upgradeGuideURL = "https://etcd.io/docs/latest/upgrades/"

// DowngradeGuide is the URL of etcd's downgrade documentation.
const DowngradeGuide = "https://etcd.io/docs/latest/downgrades/downgrading-etcd/"

// minorVersion describes one of etcd's minor versions.
type minorVersion struct {
	version cluster.Release
	last    cluster.Release // the oldest release that can be upgraded to the next minor version
	ended   string          // the date on which support ended, or "" if still supported
	// kubernetes is the range of Kubernetes versions that are released with it, and whose API servers use its client
	// library. It comes from SupportedEtcdVersion in kubeadm's constants.go.
	kubernetes string
	text, link string
}

// minorVersions lists etcd's minor versions, starting with the oldest that can be monitored, with the caveats from
// etcd's upgrade guide for each. The caveat about a panic before 3.7.4 comes from the fix in that release's
// etcdserver/apply/apply.go.
var minorVersions = []minorVersion{
	{cluster.Release{3, 4}, cluster.Release{3, 4, 0}, "2026-06-01", "1.17 to 1.21", "", upgradeGuideURL + "upgrade_3_4/"},
	{cluster.Release{3, 5}, cluster.Release{3, 5, 32}, "", "1.22 to 1.33", "If authentication is enabled, 3.4 and 3.5 members cannot run together: stop all of them first.", upgradeGuideURL + "upgrade_3_5/"},
	{cluster.Release{3, 6}, cluster.Release{3, 6, 11}, "", "1.34 to 1.36", "If you upgrade from a release before 3.5.26, removed members can reappear, and voting members can become learners. 3.6 does not start with v2 API data, even after the keys are deleted and --enable-v2 is removed. First check each stopped member with etcdutl check v2store from 3.5. For the steps, see https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/tasks.md#v2-api-data", upgradeGuideURL + "upgrade_3_6/"},
	{cluster.Release{3, 7}, cluster.Release{3, 7, 0}, "", "1.37", "Releases of 3.7 before 3.7.4 can panic on entries that 3.5 left in the log. Replace flags that begin with --experimental-.", upgradeGuideURL + "upgrade_3_7/"},
}

// minorVersionOf returns the entry for a release, or the zero value if the table has none.
func minorVersionOf(r cluster.Release) minorVersion {
	return lists.First(minorVersions, func(m minorVersion) bool { return m.version == r.Minor() })
}

// UpgradesFrom returns the upgrade path from r to the newest minor version. Each step targets the oldest
// release that has all fixes in Defects and allows the next step. The path is empty if r is already at or
// beyond the last target.
func UpgradesFrom(r cluster.Release) []Upgrade {
	var steps []Upgrade
	for _, m := range minorVersions {
		to := m.last
		for _, d := range Defects {
			for _, f := range d.Fixed {
				if f.Minor() == m.version && f.Compare(to) > 0 {
					to = f
				}
			}
		}
		switch {
		case r.Compare(to) >= 0:
		case r.Minor() == m.version:
			steps = append(steps, Upgrade{To: to, Link: "https://github.com/etcd-io/etcd/tree/main/CHANGELOG"})
		default:
			steps = append(steps, Upgrade{To: to, Text: m.text, Link: m.link})
		}
	}
	return steps
}

// MinForKubernetes is the oldest etcd release that kubeadm accepts in Kubernetes 1.34 and later
// (MinExternalEtcdVersion).
var MinForKubernetes = cluster.Release{3, 5, 24}
