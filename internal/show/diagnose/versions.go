package diagnose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/run/fleet"
)

// info is the severity of a Finding that needs no action now.
const info cluster.Severity = "info"

// Finding is something to know about the versions that run.
type Finding struct {
	Severity cluster.Severity `json:"severity"` // critical, warning or info
	Members  []string         `json:"members"`
	Text     string           `json:"text"`
	Link     string           `json:"link"`
}

// Upgrade is a step to a newer version of etcd. None can be skipped.
type Upgrade struct {
	To   string `json:"to"` // or a later release of the same minor version
	Text string `json:"text"`
	Link string `json:"link"`
}

// group is the members that run the same release.
type group struct {
	release cluster.Release
	members []string
}

// releases returns the releases that the members run, the oldest first.
func releases(v *cluster.Verdict) []group {
	var all []group
	for i := range v.Members {
		st := v.Members[i].Status
		if st == nil {
			continue
		}
		r, ok := cluster.ParseRelease(st.Version)
		if !ok {
			continue
		}
		at := slices.IndexFunc(all, func(o group) bool { return o.release == r })
		if at < 0 {
			at = len(all)
			all = append(all, group{release: r})
		}
		all[at].members = append(all[at].members, v.Members[i].Label)
	}
	slices.SortFunc(all, func(a, b group) int { return a.release.Compare(b.release) })
	return all
}

// Versions returns what is known about the versions that the members and their clients run, the
// worst first, and the way to newer ones.
func Versions(view *fleet.View) ([]Finding, []Upgrade) {
	v := &view.Verdict
	all, servers := releases(v), APIServersOf(view)
	found := append([]Finding{}, slices.Concat(mixed(v, all), unsupported(all), defects(all), skew(servers, all))...)
	slices.SortStableFunc(found, func(a, b Finding) int {
		order := []cluster.Severity{cluster.Critical, cluster.Warning, info}
		return slices.Index(order, a.Severity) - slices.Index(order, b.Severity)
	})
	steps := []Upgrade{}
	if len(all) > 0 && len(downgrading(v)) == 0 {
		for _, u := range cluster.UpgradesFrom(all[0].release) {
			steps = append(steps, Upgrade{To: u.To.String(), Text: strings.TrimSpace(u.Text + " " + matchingKubernetes(servers, u.To)), Link: u.Link})
		}
	}
	return found, steps
}

// mixed returns what an unfinished upgrade or downgrade means.
func mixed(v *cluster.Verdict, all []group) []Finding {
	var found []Finding
	if len(all) > 1 {
		oldest, newest := all[0].release, all[len(all)-1].release
		f := Finding{Severity: info, Text: fmt.Sprintf("Members run different versions, from %s to %s. Finish the upgrade.", oldest, newest), Link: "https://etcd.io/docs/latest/upgrades/upgrading-etcd/"}
		if newest[0] != oldest[0] || newest[1] > oldest[1]+1 {
			f.Severity = cluster.Critical
			f.Text = fmt.Sprintf("Members run versions that cannot work together, from %s to %s: an upgrade skipped a minor version.", oldest, newest)
		}
		for _, r := range all {
			f.Members = append(f.Members, r.members...)
		}
		found = append(found, f)
	}
	if members := downgrading(v); len(members) > 0 {
		found = append(found, Finding{
			Severity: cluster.Warning, Members: members, Link: cluster.DowngradeGuide,
			Text: "A downgrade is enabled. Until it is finished or cancelled (etcdctl downgrade cancel), the cluster works like the older version, and new members can join only with that one.",
		})
	}
	return found
}

// downgrading returns the members that report an enabled downgrade.
func downgrading(v *cluster.Verdict) (members []string) {
	for i := range v.Members {
		if st := v.Members[i].Status; st != nil && cluster.IsTrue(st.DowngradeEnabled) {
			members = append(members, v.Members[i].Label)
		}
	}
	return members
}

// unsupported returns the minor versions that get no fixes.
func unsupported(all []group) []Finding {
	var found []Finding
	for i, g := range all {
		ended := cluster.SupportEnded(g.release)
		switch {
		case ended == "":
		case i > 0 && all[i-1].release.Minor() == g.release.Minor():
			found[len(found)-1].Members = append(found[len(found)-1].Members, g.members...)
		default:
			found = append(found, Finding{
				Severity: info, Members: slices.Clone(g.members), Link: "https://etcd.io/docs/latest/op-guide/versioning/",
				Text: fmt.Sprintf("etcd %d.%d has not been supported since %s.", g.release[0], g.release[1], ended),
			})
		}
	}
	return found
}

// defects returns the known bugs of the releases.
func defects(all []group) []Finding {
	var found []Finding
	for _, d := range cluster.Defects {
		at := map[cluster.Release]int{} // findings by the release with the fix
		for _, r := range all {
			fixed, affected := d.FixedIn(r.release).Get()
			if !affected {
				continue
			}
			i, ok := at[fixed]
			if !ok {
				i = len(found)
				at[fixed] = i
				f := Finding{Severity: cluster.Warning, Text: fmt.Sprintf("%s Fixed in %s.", d.Text, fixed), Link: d.Link}
				if d.Urgent {
					f.Severity, f.Text = cluster.Critical, f.Text+" Upgrade now."
				}
				found = append(found, f)
			}
			found[i].Members = append(found[i].Members, r.members...)
		}
	}
	return found
}
