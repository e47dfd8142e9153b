package ops

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func quorumLost(f *Facts) { f.HasQuorum = cluster.Known(false) }

// A new cluster is forced only if that is known to be safe. A database names only the minor version.
func TestForceOrRestore(t *testing.T) {
	for name, c := range map[string]struct {
		log    Log
		forced bool
	}{
		"stopped 3.4":        {log: Log{Version: "3.4.0", Commit: 9, Applied: 9}, forced: true},
		"database behind":    {log: Log{Version: "3.4.0", Commit: 9, Applied: 7}, forced: true},
		"crashed 3.4":        {log: Log{Version: "3.4.0", Commit: 9, Applied: 10}},
		"crashed 3.6":        {log: Log{Version: "3.6.0", Commit: 9, Applied: 10}},
		"crashed 3.7":        {log: Log{Version: "3.7.0", Commit: 9, Applied: 10}, forced: true},
		"unknown version":    {log: Log{Commit: 9, Applied: 10}},
		"database is locked": {log: Log{Commit: 9, Locked: true}},
	} {
		c.log.Member, c.log.Cluster = 1, 9
		f, logs := healthy(3, down(1), down(2), down(3), quorumLost), map[string]Log{"/copy": c.log}

		steps := fmt.Sprint(Recover(f, logs, "", onMachines("ctl")).Steps)
		if strings.Contains(steps, "ETCD_FORCE_NEW_CLUSTER") != c.forced || strings.Contains(steps, "etcdutl snapshot restore") == c.forced {
			t.Errorf("%s: %s", name, steps)
		}
	}
}

// What a member has applied was committed, even if a crash has kept its log from recording that.
func TestSurvivorsAreRankedByTheirData(t *testing.T) {
	logs := map[string]Log{
		"/m1": {Member: 1, Cluster: 9, Commit: 60_000, Applied: 60_048},
		"/m2": {Member: 2, Cluster: 9, Commit: 60_040, Applied: 60_040},
	}

	r := Recover(healthy(3, down(1), down(2), down(3), quorumLost), logs, "", onMachines("ctl"))
	if len(r.Survivors) != 2 || r.Survivors[0].Member != "m1" || !strings.Contains(r.Lost, "lose 8 more") {
		t.Errorf("%+v", r)
	}
}
