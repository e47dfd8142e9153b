package drill

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/etcdtest"
)

var all = slices.Concat(memberDrills, corruptDrills, spaceDrills, backupDrills)

func TestMain(m *testing.M) {
	etcdtest.Main()
	code := m.Run()
	if err := Cleanup(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// TestDrills runs the quick drills on one release. With ETCD_MONITOR_DRILLS=all, which make drills
// sets, it runs all drills on all releases.
func TestDrills(t *testing.T) {
	everything := os.Getenv("ETCD_MONITOR_DRILLS") == "all"
	for _, release := range Releases {
		for _, d := range all {
			if !everything && (!d.Quick || release != "3.6") {
				continue
			}
			t.Run(release+"/"+d.Name, func(t *testing.T) {
				t.Parallel()
				d.Perform(t, release)
			})
		}
	}
}
