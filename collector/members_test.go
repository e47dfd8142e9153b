package collector

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

func TestMemberThatWasNeverReachedIsDownIfOthersCanBeReached(t *testing.T) {
	reached, missed := fleet.Advertised{Member: "a", Reachable: true}, fleet.Advertised{Member: "a"}
	otherReached, otherMissed := fleet.Advertised{Member: "b", Reachable: true}, fleet.Advertised{Member: "b"}

	for name, c := range map[string]struct {
		up, want   cluster.Opt[bool]
		advertised []fleet.Advertised
	}{
		"down":                     {up: cluster.Known(false), want: cluster.Known(true)},
		"up at another address":    {up: cluster.Known(true), advertised: []fleet.Advertised{missed, otherReached}, want: cluster.Known(false)},
		"never reached":            {advertised: []fleet.Advertised{missed, otherReached}, want: cluster.Known(true)},
		"behind a NAT":             {advertised: []fleet.Advertised{missed, otherMissed}},
		"not tried":                {advertised: []fleet.Advertised{otherReached}},
		"one of two URLs responds": {advertised: []fleet.Advertised{missed, reached}},
	} {
		if got := isDown(&cluster.Member{Label: "a", Up: c.up}, c.advertised); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
