package recovery

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
)

// stepsOn returns the steps of each kind of recovery.
func stepsOn(t *testing.T, site platform.Site) []step.Entry {
	site.DataDir = "/var/lib/it's etcd"
	on := func(r *Request) { r.Site, r.RaiseTo = site, 1 }
	replays := func(r *Request) {
		r.Files[0].replay = &step.Replay{LastLog: "0.wal", SHA256: "ab", DropsDatabase: true, Backup: "b.db", BackupSHA256: "cd", Record: []byte{1}}
	}
	steps := slices.Concat(
		Plan(given(on, runs(1, 50))).Steps,
		Plan(given(on, directory(1, 50, crashed))).Steps,
		Plan(given(on, directory(1, 50), directory(2, 50), replays)).Steps,
	)

	wanted := Plan(given(on, saved(50))).Restore
	restore, err := snapshot.Restore{
		Site: site, File: "b.db", SHA256: "cd", Packed: "b.gz", CopyTo: "copies",
		Members: wanted.Members, Quorum: wanted.Quorum, Token: "t", Bump: 1, Kubernetes: true,
	}.Steps()
	if err != nil {
		t.Fatal(err)
	}
	return append(steps, restore...)
}

func TestEveryStepHasDistinctOutline(t *testing.T) {
	for _, name := range append(platform.Names(), "") {
		site := platform.Site{Name: platform.Name(name)}
		steps := stepsOn(t, site)
		for _, entry := range steps {
			text := strings.TrimSuffix(entry.Text, strings.TrimPrefix(site.Resume()[0], "# ")) // It stands for a command.
			if _, change, _ := strings.Cut(entry.Outline, ": "); strings.Contains(text, change) {
				t.Errorf("%s: %q does not outline %q in other words", name, entry.Outline, entry.Text)
			}
		}

		// stepsOn returns four plans.
		if reads := strings.Count(describe(steps), "Count the keys"); reads != 4 {
			t.Errorf("%s: %d plans read the data back", name, reads)
		}
	}
}
