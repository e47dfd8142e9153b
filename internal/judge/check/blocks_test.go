package check_test

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/shelltest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestStepScriptsPassShellcheck covers the steps that replace a member, replay its WAL and shrink a learner.
func TestStepScriptsPassShellcheck(t *testing.T) {
	suite.Rules(t)
	replays := stored(func(d *host.Stored) {
		d.Replay = &step.Replay{LastLog: "0.wal", SHA256: "ab", DropsDatabase: true, Snapshots: []string{"1.snap"}, Record: []byte{1}}
	})
	learner := space.Database{Member: &cluster.Member{Status: &cluster.Status{}}, Size: 1}

	var steps []display.Step
	for _, name := range append(platform.Names(), "") {
		site := platform.Site{Name: platform.Name(name), DataDir: "/var/lib/it's etcd", WALDir: "/wal"}
		steps = append(steps, site.Replace()...)
		steps = append(steps, space.ShrinkLearner(learner, site))

		for _, change := range []hostChange{othersGoOn, replays} {
			s := newScene(t, all(damagedDatabase, change))
			s.Site = site
			own := s.findings()[0].Steps
			if site.Name == platform.Systemd && !slices.ContainsFunc(own[0].Commands, display.IsBlock) {
				t.Errorf("this step has no block: %s", own[0])
			}
			steps = append(steps, own...)
		}
	}
	shelltest.Check(t, steps)
}
