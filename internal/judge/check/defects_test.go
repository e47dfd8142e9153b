package check

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestDefectHasFixOnlyForAffectedReleases(t *testing.T) {
	for _, c := range []struct {
		text             string
		affected, spared []cluster.Release
	}{
		{"lose events", []cluster.Release{{3, 4, 30}, {3, 5, 12}}, []cluster.Release{{3, 4, 31}, {3, 5, 13}, {3, 6, 0}}},
		{"PrevKv", []cluster.Release{{3, 4, 43}, {3, 5, 29}, {3, 6, 10}}, []cluster.Release{{3, 4, 44}, {3, 5, 30}, {3, 6, 11}, {3, 7, 0}}},
		{"was paused", []cluster.Release{{3, 4, 20}, {3, 5, 0}}, []cluster.Release{{3, 4, 19}, {3, 4, 42}}},
		{"just received", []cluster.Release{{3, 5, 34}, {3, 6, 14}, {3, 7, 1}}, []cluster.Release{{3, 5, 35}, {3, 6, 15}, {3, 7, 2}}},
		{"alarm is raised", []cluster.Release{{3, 5, 35}}, []cluster.Release{{3, 5, 36}, {3, 6, 14}, {3, 7, 0}}},
		{"old database file", []cluster.Release{{3, 5, 36}, {3, 6, 17}, {3, 7, 4}}, []cluster.Release{{3, 5, 37}, {3, 6, 18}, {3, 7, 5}}},
		{"empty range end", []cluster.Release{{3, 5, 36}, {3, 6, 17}, {3, 7, 4}}, []cluster.Release{{3, 5, 37}, {3, 6, 18}, {3, 7, 5}}},
	} {
		i := slices.IndexFunc(Defects, func(d Defect) bool { return strings.Contains(d.Text, c.text) })
		if i < 0 {
			t.Fatalf("no defect says %q", c.text)
		}

		for _, r := range slices.Concat(c.affected, c.spared) {
			if got, want := Defects[i].FixedIn(r).OK, slices.Contains(c.affected, r); got != want {
				t.Errorf("%q in %s: %t, want %t", c.text, r, got, want)
			}
		}
	}
}

// Releases that can damage data while a member is being defragmented are known.
func TestDefragmentationRisk(t *testing.T) {
	for version, risky := range map[string]bool{
		"3.3.27": true, "3.4.3": true, "3.4.37": true, "3.4.38": false, "3.5.5": true, "3.5.22": true, "3.5.23": false,
		"3.6.4": true, "3.6.5": false, "3.7.0": false, "3.8.0-alpha.0": false, "": true, "unknown": true,
		"3.5.36": false, "3.6.17": false, "3.7.4": false, // Their bug needs a machine crash right afterwards.
	} {
		if why := DefragmentationRisk(version); (why != "") != risky {
			t.Errorf("%q: %q", version, why)
		}
	}
}
