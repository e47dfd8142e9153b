package page

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestUnknownLeaseCountsAreLeftOut(t *testing.T) {
	d := cluster.Digest{Values: []cluster.DigestValue{{Name: cluster.DigestLeasesGranted, Value: 5}, {Name: cluster.DigestLeasesRevoked, Value: 2}}}
	if facts := clientGroup(d, nil).Facts; len(facts) != 1 || facts[0].Note != "since it started, 2 revoked" {
		t.Errorf("got %+v, want no number of expired leases", facts)
	}
}
