package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Versions groups the checks on the etcd and Kubernetes versions in use.
const Versions Subject = "Versions"

// IDs of the version checks.
const (
	ReleaseLosesData    ID = "release_loses_data"
	VersionSkew         ID = "version_skew"
	DowngradeOpen       ID = "downgrade_open"
	VersionUnsupported  ID = "version_unsupported"
	KnownDefect         ID = "known_defect"
	KubernetesSkew      ID = "kubernetes_skew"
	TooOldForKubernetes ID = "too_old_for_kubernetes"
)

var versions = subject{name: Versions, detectors: []func(*detectorRun){findVersions}, checks: []Check{
	{
		ID: ReleaseLosesData, Meaning: "A member is running a release that etcd's maintainers advise against.",
		Needs: []Source{ClientAPI}, Traits: StableText,
		Steps: fixedStep("Upgrade the members one at a time. Then check that all of them have the same data:", "etcdctl endpoint hashkv --cluster -w table"),
		Alert: CatchAll,
	},
	{
		ID: VersionSkew, Meaning: "Members are running different versions.", Needs: []Source{ClientAPI, Log}, Alert: "EtcdVersionSkew",
		Steps:        fixedStep("Bring all members to the same version, one minor version at a time."),
		AlertDiffers: "The alert waits a day to allow time to finish.",
	},
	{
		ID: DowngradeOpen, Meaning: "A downgrade is enabled.", Needs: []Source{ClientAPI}, Alert: "EtcdDowngradeOpen",
		Steps:        ctlStep("Finish the downgrade, or cancel it:", "downgrade cancel"),
		AlertDiffers: "The alert waits a day to allow time to finish.",
	},
	{
		ID: VersionUnsupported, Meaning: "A minor version no longer receives fixes.", Needs: []Source{ClientAPI, Log}, Steps: upgradeSteps,
	},
	{
		ID: KnownDefect, Meaning: "A release has a known bug that can lose or leak data, or stall clients.", Needs: []Source{ClientAPI, Log},
		Limits: "The list of bugs is current as of " + ReleasesAsOf + ".", Steps: upgradeSteps,
		Traits: Advisory | StableText,
		NoAlert: "Nearly every release but the newest has a known bug, so an alert would hardly ever resolve. " +
			"A critical bug is also reported as release_loses_data.",
	},
	{
		ID: KubernetesSkew, Meaning: "Clients are using etcd libraries from different Kubernetes versions.", Needs: []Source{MemberMetrics},
		Steps: fixedStep("Compare the API servers' versions. If they differ, bring them to the same version."),
	},
	{
		ID: TooOldForKubernetes, Meaning: "The Kubernetes version that uses the cluster requires a newer etcd release.",
		Needs: []Source{MemberMetrics}, Steps: upgradeSteps, Traits: StableText, Alert: CatchAll,
	},
}}

var upgradeSteps = fixedStep("Upgrade the members one at a time, first to the newest release of their minor version.")

// releaseGroup is a set of members that run the same release.
type releaseGroup struct {
	release cluster.Release
	members []string
}

// runningReleases groups the members that returned their status by release, oldest release first.
func (e *Evidence) runningReleases() (all []releaseGroup) {
	for _, m := range e.Verdict.Members {
		if m.Status != nil {
			all = withMember(all, m.Label, m.Status.Version)
		}
	}
	return all
}

// withMember adds a member to the group for its version, unless that cannot be parsed. It keeps the oldest release first.
func withMember(all []releaseGroup, label, version string) []releaseGroup {
	release, ok := cluster.ParseRelease(version)
	if !ok {
		return all
	}

	at, found := slices.BinarySearchFunc(all, release, func(g releaseGroup, r cluster.Release) int { return g.release.Compare(r) })
	if !found {
		all = slices.Insert(all, at, releaseGroup{release: release})
	}
	all[at].members = append(all[at].members, label)
	return all
}

func findVersions(s *detectorRun) {
	running := s.runningReleases()
	for _, g := range running {
		if !slices.ContainsFunc(Defects, func(d Defect) bool { return d.Urgent && d.FixedIn(g.release).OK }) {
			continue
		}
		for _, m := range g.members {
			s.add(ReleaseLosesData, cluster.Warning, m,
				"Member %s is running etcd %s, which can lose data: upgrade it now, to %s or later.", m, g.release, UpgradesFrom(g.release)[0].To)
		}
	}

	if members := s.downgradingMembers(); len(members) > 0 {
		f := s.add(DowngradeOpen, cluster.Warning, "", "A downgrade is enabled. Until it is finished or cancelled (etcdctl downgrade "+
			"cancel), the cluster behaves like the older version, and new members can join only with that version.")
		f.Members, f.Link = members, DowngradeGuide
	}
	s.found = slices.Concat(s.found, skewFindings(running), unsupportedFindings(running), defectFindings(running))
	findKubernetesSkew(s, running)
}

// downgradingMembers returns the members that report an enabled downgrade.
func (e *Evidence) downgradingMembers() []string {
	return e.labels(func(m *cluster.Member) bool { return m.Status != nil && cluster.IsTrue(m.Status.DowngradeEnabled) })
}

// skewFindings returns a VersionSkew finding if the members run more than one release.
func skewFindings(all []releaseGroup) []Finding {
	if len(all) < 2 {
		return nil
	}

	oldest, newest := all[0].release, all[len(all)-1].release
	f := Finding{
		ID: VersionSkew, Severity: cluster.Info, Link: upgradeGuideURL + "upgrading-etcd/",
		Text: fmt.Sprintf("Members are running different versions, from %s to %s.", oldest, newest),
	}
	if newest[0] != oldest[0] || newest[1] > oldest[1]+1 {
		f.Severity = cluster.Critical
		f.Text = fmt.Sprintf("Members are running versions that cannot work together, from %s to %s: an upgrade skipped a minor version.",
			oldest, newest)
	}

	for _, g := range all {
		f.Members = append(f.Members, g.members...)
	}
	return []Finding{f}
}

// unsupportedFindings returns a finding for each minor version in use that no longer receives fixes.
func unsupportedFindings(all []releaseGroup) (found []Finding) {
	for i, g := range all {
		switch ended := minorVersionOf(g.release).ended; {
		case ended == "":
		case i > 0 && all[i-1].release.Minor() == g.release.Minor():
			found[len(found)-1].Members = append(found[len(found)-1].Members, g.members...)
		default:
			found = append(found, Finding{
				ID: VersionUnsupported, Severity: cluster.Info, Members: slices.Clone(g.members), Link: "https://etcd.io/docs/latest/op-guide/versioning/",
				Text: fmt.Sprintf("etcd %d.%d has not been supported since %s.", g.release[0], g.release[1], ended),
			})
		}
	}
	return found
}

// defectFindings returns a finding for each combination of a known bug in the given releases and the release that fixes it.
func defectFindings(all []releaseGroup) (found []Finding) {
	for _, d := range Defects {
		var last cluster.Release
		for _, g := range all {
			fixed, affected := d.FixedIn(g.release).Get()
			if !affected {
				continue
			}

			if fixed != last {
				last, found = fixed, append(found, d.finding(fixed))
			}
			found[len(found)-1].Members = append(found[len(found)-1].Members, g.members...)
		}
	}
	return found
}

func (d Defect) finding(fixed cluster.Release) Finding {
	f := Finding{
		ID: KnownDefect, Severity: cluster.Warning, Text: d.Text + " Fixed in " + fixed.String() + ".", Link: d.Link,
		mayCause: d.MayCause,
	}
	if d.Urgent {
		f.Severity, f.Text = cluster.Critical, f.Text+" Upgrade now."
	}
	return f
}

// knownDefectFigures returns a figure for each known bug in the running releases that could cause the finding.
// Running an affected release does not prove that the bug occurred, so the bug is not reported as the cause.
func knownDefectFigures(f Finding, all []Finding) (figures []string) {
	symptom := f.ID
	if f.ID == AlarmActive && f.Detail == cluster.Corrupt {
		symptom = DataInconsistent
	}

	for _, d := range all {
		if slices.Contains(d.mayCause, symptom) {
			figures = append(figures, fmt.Sprintf("A known bug in the release running on %s can cause this: %s %s",
				display.List(d.Members), d.Text, d.Link))
		}
	}
	return figures
}

// minAPIServerRate is the minimum number of requests per second at which the clients of one library version are assumed
// to be API servers, rather than an occasional backup or etcdctl.
const minAPIServerRate = 0.5

// APIServers is a group of Kubernetes API servers that use the same version of etcd's client library.
type APIServers struct {
	Client     string   `json:"client_version"` // the client library version, such as 3.5
	Kubernetes string   `json:"kubernetes"`     // the Kubernetes versions with that library, such as 1.22 to 1.33
	Members    []string `json:"members"`        // the etcd members that the API servers use

	etcd cluster.Release
}

// APIServers returns the API servers that use the cluster, as inferred from their client library versions,
// oldest first. The result is empty, not nil, if Kubernetes does not use the cluster.
func (e *Evidence) APIServers() []APIServers {
	all := []APIServers{}
	if !cluster.IsTrue(e.Kubernetes) {
		return all
	}

	for i := range e.Verdict.Members {
		m := &e.Verdict.Members[i]
		for _, r := range e.Clients[m.ID] {
			library, _ := cluster.ParseRelease(r.Name + ".0") // An unparsable version is not in the table.
			minor := minorVersionOf(library)
			if minor.kubernetes == "" || r.PerSecond < minAPIServerRate {
				continue
			}

			at := slices.IndexFunc(all, func(s APIServers) bool { return s.Client == r.Name })
			if at < 0 {
				at = len(all)
				all = append(all, APIServers{Client: r.Name, Kubernetes: minor.kubernetes, etcd: minor.version})
			}
			all[at].Members = append(all[at].Members, m.Label)
		}
	}

	slices.SortFunc(all, func(a, b APIServers) int { return a.etcd.Compare(b.etcd) })
	return all
}

// findKubernetesSkew reports version skew among the API servers, and etcd releases that are too old for them.
func findKubernetesSkew(s *detectorRun, running []releaseGroup) {
	servers := s.APIServers()
	if len(servers) > 1 {
		var versions, members []string
		for _, k := range servers {
			versions, members = append(versions, k.Kubernetes), append(members, k.Members...)
		}
		slices.Sort(members)

		f := s.add(KubernetesSkew, cluster.Info, "", "Clients are using the etcd libraries of Kubernetes %s: "+
			"an API server upgrade is not finished, or another program, such as Cilium or Calico, uses this cluster too.",
			strings.Join(versions, " and "))
		f.Members, f.Link = slices.Compact(members), "https://kubernetes.io/releases/version-skew-policy/"
	}

	// Use the oldest library version, because a newer one may belong to a program other than an API server.
	if len(servers) == 0 || servers[0].etcd.Compare(cluster.Release{3, 6}) < 0 {
		return
	}

	var old []string
	for _, g := range running {
		if g.release.Compare(MinForKubernetes) < 0 {
			old = append(old, g.members...)
		}
	}
	if len(old) > 0 {
		f := s.add(TooOldForKubernetes, cluster.Warning, "",
			"kubeadm in Kubernetes 1.34 and later requires etcd %s or later.", MinForKubernetes)
		f.Members, f.Link = old, "https://github.com/kubernetes/kubernetes/blob/master/cmd/kubeadm/app/constants/constants.go"
	}
}

// Upgrades returns the upgrade path from the oldest running release to the newest version. It returns nil
// during a downgrade.
func (e *Evidence) Upgrades() []Upgrade {
	all, servers := e.runningReleases(), e.APIServers()
	if len(all) == 0 || len(e.downgradingMembers()) > 0 {
		return nil
	}

	steps := UpgradesFrom(all[0].release)
	for i, u := range steps {
		if minor := minorVersionOf(u.To); len(servers) > 0 && minor.version.Compare(servers[0].etcd) > 0 {
			steps[i].Text = strings.TrimSpace(fmt.Sprintf("%s This version comes with Kubernetes %s; the API servers here are running %s.",
				u.Text, minor.kubernetes, servers[0].Kubernetes))
		}
	}
	return steps
}
