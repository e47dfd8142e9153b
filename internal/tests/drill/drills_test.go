package drill

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

var all = slices.Concat(memberDrills, quorumDrills, networkDrills, serviceDrills, corruptDrills, spaceDrills,
	backupDrills, deletionDrills, taskDrills, carelessDrills, obstacleDrills, scriptDrills, resultDrills, targetDrills)

func TestMain(m *testing.M) {
	etcdtest.Main()
	code := m.Run()
	if err := Cleanup(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// everything reports whether make drills runs the tests.
func everything() bool { return os.Getenv("ETCD_MONITOR_DRILLS") == "all" }

// TestDrills runs the quick drills on one release, or all drills on all releases.
func TestDrills(t *testing.T) {
	suite.Integration(t)
	for _, release := range Releases {
		for _, d := range all {
			if !everything() && (!d.Quick || release != "3.6") {
				continue
			}
			t.Run(release+"/"+d.Name, func(t *testing.T) {
				t.Parallel()
				d.Perform(t, release)
			})
		}
	}
}
