package recovery

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/shelltest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// stepsOn returns the steps of each kind of recovery.
func stepsOn(t *testing.T, site platform.Site) []display.Step {
	on := func(r *Request) { r.Site = site }
	replays := func(r *Request) {
		r.Files[0].replay = &host.Replay{LastLog: "0.wal", SHA256: "ab", DropsDatabase: true, Backup: "b.db", Record: []byte{1}}
	}
	steps := slices.Concat(
		Plan(given(on, runs(1, 50))).SiteSteps,
		Plan(given(on, directory(1, 50, crashed))).SiteSteps,
		Plan(given(on, directory(1, 50), directory(2, 50), replays)).SiteSteps,
	)

	wanted := Plan(given(on, saved(50))).Restore
	restore := snapshot.Restore{
		File: "b.db", Unpack: "gzip -dc b.gz > b.db", CopyTo: "/srv", DataDir: "/var/lib/it's etcd",
		Members: wanted.Members, Guard: wanted.Guard, Token: "t", PlanID: "1", Bump: true,
	}
	if own := restore.OwnSteps(site, "/b.db"); own != nil {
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

func TestBlocksPassShellcheck(t *testing.T) {
	suite.Rules(t)

	steps := stepsOn(t, platform.Site{Name: platform.Systemd, ConfigFile: "/etc/etcd.yml", WALDir: "/wal", PlanID: "1"})
	for _, name := range append(platform.Names(), "") {
		steps = append(steps, stepsOn(t, platform.Site{Name: platform.Name(name), PlanID: "1"})...)
	}

	shelltest.Check(t, steps)
}
