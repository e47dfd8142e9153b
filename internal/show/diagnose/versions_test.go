package diagnose

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func running(versions ...string) checktest.Cluster {
	var members []checktest.Member
	for _, version := range versions {
		members = append(members, checktest.WithVersion(version))
	}
	return checktest.Of(members...)
}

func versionsOf(c checktest.Cluster) ([]VersionFinding, []Upgrade) {
	r := reportOf(c)
	return r.Versions, r.Upgrades
}

func TestVersionFindingsAndUpgradePaths(t *testing.T) {
	for _, c := range []struct {
		versions string
		says     []string // one for each finding
		upgrades string
	}{
		{"3.7.5 3.7.5", nil, ""},
		{"3.7.0", []string{"warning watch all", "warning just received", "warning old database file", "warning empty range end"}, "3.7.5"},
		{"3.6.18", nil, "3.7.5"},
		{"3.5.37", nil, "3.6.18 3.7.5"},
		{"3.6.8", []string{"warning stale data", "warning CVE-2026-33413", "warning CVE-2026-33343", "warning PrevKv", "warning revocation list", "warning watch all", "warning just received", "warning old database file", "warning empty range end"}, "3.6.18 3.7.5"},
		{"3.5.32", []string{"warning watch all", "warning just received", "warning alarm is raised", "warning old database file", "warning empty range end"}, "3.5.37 3.6.18 3.7.5"},
		{"3.5.2", []string{
			"critical lose transactions", "warning 250 streams", "warning single-member", "warning different revisions", "warning recovers from a snapshot",
			"warning starve", "warning back in time", "warning CVE-2021-28235", "warning keys attached to a lease", "warning still being renewed", "warning lose events",
			"warning revision can decrease", "warning hide that deletion", "warning partially", "warning miss a deletion", "warning future revision", "warning corrupted",
			"warning stale data", "warning CVE-2026-33413", "warning CVE-2026-33343", "warning PrevKv", "warning revocation list", "warning watch all",
			"warning just received", "warning alarm is raised", "warning old database file", "warning empty range end",
		}, "3.5.37 3.6.18 3.7.5"},
		{"3.4.44", []string{"info supported since"}, "3.5.37 3.6.18 3.7.5"},
		{"3.4.41 3.4.44", []string{"warning stale data", "warning CVE-2026-33413", "warning CVE-2026-33343", "warning PrevKv", "info from 3.4.41 to 3.4.44", "info supported since"}, "3.4.44 3.5.37 3.6.18 3.7.5"},
		{"3.5.37 3.6.18", []string{"info from 3.5.37 to 3.6.18"}, "3.6.18 3.7.5"},
		{"3.6.18 3.4.44", []string{"critical skipped a minor version", "info supported since"}, "3.5.37 3.6.18 3.7.5"},
		{"3.8.0-alpha.0", nil, ""},
		{"rubbish 3.5 3.5.x -1.2.3", nil, ""},
	} {
		found, steps := versionsOf(running(strings.Fields(c.versions)...))
		if len(found) != len(c.says) {
			t.Errorf("%s: %+v", c.versions, found)
			continue
		}
		for i, f := range found {
			severity, says, _ := strings.Cut(c.says[i], " ")
			if string(f.Severity) != severity || !strings.Contains(f.Text, says) || f.Link == "" || len(f.Members) == 0 {
				t.Errorf("%s: %+v, want %q", c.versions, f, c.says[i])
			}
		}
		var upgrades []string
		for _, s := range steps {
			upgrades = append(upgrades, s.To)
		}
		if strings.Join(upgrades, " ") != c.upgrades {
			t.Errorf("%s: upgrades to %v, want %s", c.versions, upgrades, c.upgrades)
		}
	}
}

// A downgrade that is still enabled is reported with its members.
func TestEnabledDowngradeIsReported(t *testing.T) {
	v := running("3.6.18", "3.6.18")
	v.Verdict.Members[1].Status.DowngradeEnabled = cluster.Known(true)
	if found, steps := versionsOf(v); len(steps) > 0 || len(found) != 1 || found[0].Severity != cluster.Warning || !slices.Equal(found[0].Members, []string{"m2"}) {
		t.Errorf("%+v", found)
	}
}

// What the versions of API servers mean for etcd, and for its next upgrades.
func TestAPIServerVersionsAffectUpgradeAdvice(t *testing.T) {
	for _, c := range []struct {
		name    string
		etcd    string
		clients []cluster.Rate
		other   bool   // the cluster is not used by Kubernetes
		says    string // in the only finding about Kubernetes
		next    string // about Kubernetes, in the next upgrade
	}{
		{"one version", "3.5.37", []cluster.Rate{{Name: "3.5", PerSecond: 80}}, false, "", "comes with Kubernetes 1.34 to 1.36; the API servers here are running 1.22 to 1.33."},
		{"newer than etcd", "3.5.37", []cluster.Rate{{Name: "3.6", PerSecond: 80}}, false, "", ""},
		{"two versions", "3.5.37", []cluster.Rate{{Name: "3.6", PerSecond: 80}, {Name: "3.5", PerSecond: 8}}, false, "Kubernetes 1.22 to 1.33 and 1.34 to 1.36", "here are running 1.22 to 1.33"},
		{"a backup with another version", "3.5.37", []cluster.Rate{{Name: "3.6", PerSecond: 80}, {Name: "3.5", PerSecond: 0.1}, {Name: "unknown", PerSecond: 9}}, false, "", ""},
		{"etcd is too old", "3.5.23", []cluster.Rate{{Name: "3.6", PerSecond: 80}}, false, "requires etcd 3.5.24", ""},
		{"not Kubernetes", "3.5.23", []cluster.Rate{{Name: "3.6", PerSecond: 80}, {Name: "3.5", PerSecond: 8}}, true, "", ""},
	} {
		v := running(c.etcd).Requests(1, c.clients...)
		v.Kubernetes = cluster.Known(!c.other)
		found, steps := versionsOf(v)
		found = slices.DeleteFunc(found, func(f VersionFinding) bool { return !strings.Contains(f.Text, "Kubernetes") })
		switch {
		case c.says == "" && len(found) > 0, c.says != "" && (len(found) != 1 || !strings.Contains(found[0].Text, c.says)):
			t.Errorf("%s: %+v, want %q", c.name, found, c.says)
		case !strings.Contains(steps[0].Text, c.next), c.next == "" && strings.Contains(steps[0].Text, "Kubernetes"):
			t.Errorf("%s: %+v, want %q", c.name, steps[0], c.next)
		}
	}
}
