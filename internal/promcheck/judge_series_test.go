package promcheck

import (
	"reflect"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

func TestClustersThatLackDifferentInputsGetTheirOwnResults(t *testing.T) {
	set, err := readSet(rules.Exporter, promql.Site{}, nil)
	if err != nil {
		t.Fatal(err)
	}

	// An input that appears only during a fault is listed, but as false.
	all, onlyDuringFault := map[string]bool{}, map[string]bool{}
	for _, input := range set.inputs {
		all[input], onlyDuringFault[input] = true, false
	}

	remembered := set.inoperativeWith(nil)
	for i, absent := range []map[string]bool{{}, all, onlyDuringFault, all} {
		if got, want := remembered(absent), set.inoperativeAlerts(absent, nil); !reflect.DeepEqual(got, want) {
			t.Errorf("cluster %d has %d inoperative alerts, want %d", i, len(got), len(want))
		}
	}
}
