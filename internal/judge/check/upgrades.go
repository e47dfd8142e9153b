package check

import (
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

// minorVersions lists etcd's minor versions, starting with the oldest that can be monitored, with the caveats from
// etcd's upgrade guide for each. The caveat about a panic before 3.7.4 comes from the fix in that release's
// etcdserver/apply/apply.go.
var minorVersions = []struct {
	version    cluster.Release
	last       cluster.Release // the oldest release that can be upgraded to the next minor version
	ended      string          // the date on which support ended, or "" if still supported
	text, link string
}{
	{cluster.Release{3, 4}, cluster.Release{3, 4, 0}, "2026-06-01", "", upgradeGuideURL + "upgrade_3_4/"},
	{cluster.Release{3, 5}, cluster.Release{3, 5, 32}, "", "If authentication is enabled, 3.4 and 3.5 members cannot run together: stop all of them first.", upgradeGuideURL + "upgrade_3_5/"},
	{cluster.Release{3, 6}, cluster.Release{3, 6, 11}, "", "If you upgrade from a release before 3.5.26, removed members can reappear, and voting members can become learners. 3.6 does not start with v2 API data, even after the keys are deleted and --enable-v2 is removed. First check each stopped member with etcdutl check v2store from 3.5. For the steps, see https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/tasks.md#v2-api-data", upgradeGuideURL + "upgrade_3_6/"},
	{cluster.Release{3, 7}, cluster.Release{3, 7, 0}, "", "Releases of 3.7 before 3.7.4 can panic on entries that 3.5 left in the log. Replace flags that begin with --experimental-.", upgradeGuideURL + "upgrade_3_7/"},
}

// SupportEnded returns the date on which the release's minor version stopped receiving fixes, or "" if it has not.
func SupportEnded(r cluster.Release) string {
	for _, m := range minorVersions {
		if r.Minor() == m.version {
			return m.ended
		}
	}
	return ""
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

// Kubernetes is a range of Kubernetes versions that are released with the same minor version of
// etcd. Their API servers use the client library of that version, too.
type Kubernetes struct {
	Etcd     cluster.Release
	Versions string // "1.34 to 1.36"
}

// MinForKubernetes is the oldest etcd release that kubeadm accepts in Kubernetes 1.34 and later
// (MinExternalEtcdVersion).
var MinForKubernetes = cluster.Release{3, 5, 24}

// kubernetes maps etcd minor versions to Kubernetes versions. It comes from SupportedEtcdVersion in kubeadm's
// constants.go in each Kubernetes release.
var kubernetes = []Kubernetes{
	{cluster.Release{3, 4}, "1.17 to 1.21"},
	{cluster.Release{3, 5}, "1.22 to 1.33"},
	{cluster.Release{3, 6}, "1.34 to 1.36"},
	{cluster.Release{3, 7}, "1.37"},
}

// KubernetesForClient returns the versions of Kubernetes whose API servers use this version of the
// client library, such as "3.6". It is unknown for versions that are not in the table.
func KubernetesForClient(client string) cluster.Opt[Kubernetes] {
	r, _ := cluster.ParseRelease(client + ".0")
	return KubernetesForRelease(r)
}

// KubernetesForRelease returns the versions of Kubernetes that are released with the minor version of
// this release.
func KubernetesForRelease(r cluster.Release) cluster.Opt[Kubernetes] {
	for _, k := range kubernetes {
		if k.Etcd == r.Minor() {
			return cluster.Known(k)
		}
	}
	return cluster.Opt[Kubernetes]{}
}
