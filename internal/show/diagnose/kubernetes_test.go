package diagnose

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/run/fleet"
)

// What the versions of API servers mean for etcd, and for its next upgrades.
func TestKubernetesVersions(t *testing.T) {
	for _, c := range []struct {
		name    string
		etcd    string
		clients []fleet.Rate
		other   bool   // the cluster is not used by Kubernetes
		says    string // in the only finding about Kubernetes
		next    string // about Kubernetes, in the next upgrade
	}{
		{"one version", "3.5.36", []fleet.Rate{{Name: "3.5", PerSecond: 80}}, false, "", "comes with Kubernetes 1.34 to 1.36; the API servers here are of 1.22 to 1.33."},
		{"newer than etcd", "3.5.36", []fleet.Rate{{Name: "3.6", PerSecond: 80}}, false, "", ""},
		{"two versions", "3.5.36", []fleet.Rate{{Name: "3.6", PerSecond: 80}, {Name: "3.5", PerSecond: 8}}, false, "Kubernetes 1.22 to 1.33 and 1.34 to 1.36", "here are of 1.22 to 1.33"},
		{"a backup with another version", "3.5.36", []fleet.Rate{{Name: "3.6", PerSecond: 80}, {Name: "3.5", PerSecond: 0.1}, {Name: "unknown", PerSecond: 9}}, false, "", ""},
		{"etcd is too old", "3.5.23", []fleet.Rate{{Name: "3.6", PerSecond: 80}}, false, "requires etcd 3.5.24", ""},
		{"not Kubernetes", "3.5.23", []fleet.Rate{{Name: "3.6", PerSecond: 80}, {Name: "3.5", PerSecond: 8}}, true, "", ""},
	} {
		v := fleet.View{Verdict: running(c.etcd), Kubernetes: cluster.Known(!c.other), Usage: map[cluster.ID]fleet.Usage{1: {Versions: c.clients}}}
		found, steps := Versions(&v)
		found = slices.DeleteFunc(found, func(f Finding) bool { return !strings.Contains(f.Text, "Kubernetes") })
		switch {
		case c.says == "" && len(found) > 0, c.says != "" && (len(found) != 1 || !strings.Contains(found[0].Text, c.says)):
			t.Errorf("%s: %+v, want %q", c.name, found, c.says)
		case !strings.Contains(steps[0].Text, c.next), c.next == "" && strings.Contains(steps[0].Text, "Kubernetes"):
			t.Errorf("%s: %+v, want %q", c.name, steps[0], c.next)
		}
	}
}
