package api

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

func TestClusterSumIsNullIfMemberStateIsUnknown(t *testing.T) {
	view := fleet.View{Usage: map[cluster.ID]fleet.Usage{1: {Requests: cluster.Known(10.0)}}}
	for up, summed := range map[cluster.Opt[bool]]bool{cluster.Known(false): true, {}: false} {
		view.Verdict.Members = []cluster.Member{{ID: 1, Started: true, Up: cluster.Known(true)}, {ID: 2, Started: true, Up: up}}
		answer, err := new(api).serveCurrentMetrics(nil, &view)
		if err != nil {
			t.Fatal(err)
		}

		fields, _ := answer.(object)
		if rate := lists.First(fields, func(f field) bool { return f.name == "request_rate" }).value; (rate != nil) != summed {
			t.Errorf("the second member is up %v: there is a sum: %t, want %t", up, rate != nil, summed)
		}
	}
}
