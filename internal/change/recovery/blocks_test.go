package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/shelltest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// stepsOn returns the steps of each kind of recovery.
func stepsOn(t *testing.T, site platform.Site) []display.Step {
	dataDir := cmp.Or(site.DataDir, "/var/lib/it's etcd")
	on := func(r *Request) { r.Site, r.DataDir, r.RaiseTo = site, dataDir, 1 }
	replays := func(r *Request) {
		r.Files[0].replay = &step.Replay{LastLog: "0.wal", SHA256: "ab", DropsDatabase: true, Backup: "b.db", BackupSHA256: "cd", Record: []byte{1}}
	}
	steps := slices.Concat(
		Plan(given(on, runs(1, 50))).SiteSteps,
		Plan(given(on, directory(1, 50, crashed))).SiteSteps,
		Plan(given(on, directory(1, 50), directory(2, 50), replays)).SiteSteps,
	)

	wanted := Plan(given(on, saved(50))).Restore
	restore := snapshot.Restore{
		File: "b.db", SHA256: "cd", UnpackCommand: "gzip -dc b.gz", CopyTo: "copies", DataDir: dataDir,
		Members: wanted.Members, Guard: wanted.Guard, Token: "t", PlanID: "1", Bump: 1, Kubernetes: true,
	}
	if own := restore.PlatformSteps(site, "/b.db"); own != nil {
		return append(steps, own...)
	}

	manual, err := restore.Steps()
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range manual {
		steps = append(steps, step.At(site))
	}
	return steps
}

func TestRecoveryStepsPassShellcheck(t *testing.T) {
	suite.Rules(t)

	steps := stepsOn(t, platform.Site{Name: platform.Systemd, ConfigFile: "/etc/etcd.yml", WALDir: "/wal", PlanID: "1"})
	for _, name := range append(platform.Names(), "") {
		steps = append(steps, stepsOn(t, platform.Site{Name: platform.Name(name), PlanID: "1"})...)
	}

	shelltest.Check(t, steps)
}

func TestEveryStepHasDistinctOutline(t *testing.T) {
	for _, name := range append(platform.Names(), "") {
		steps := stepsOn(t, platform.Site{Name: platform.Name(name)})
		for _, step := range steps {
			if _, change, _ := strings.Cut(step.Outline, ": "); strings.Contains(step.Text, change) {
				t.Errorf("%s: %q does not outline %q in other words", name, step.Outline, step.Text)
			}
		}

		// stepsOn returns four plans.
		if reads := strings.Count(fmt.Sprint(steps), "Count the keys"); reads != 4 {
			t.Errorf("%s: %d plans read the data back", name, reads)
		}
	}
}
