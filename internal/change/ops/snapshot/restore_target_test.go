package snapshot

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestFormerMembersAreThoseThatThePlanDoesNotRestore(t *testing.T) {
	listed := []cluster.ListedMember{
		{ID: 2, Name: "b", PeerURLs: []string{"http://192.0.2.2:2380"}},
		{ID: 1, Name: "a", PeerURLs: []string{"http://192.0.2.1:2380"}},
		{ID: 3, PeerURLs: []string{"unix://c:2380"}},
	}
	lookUp := func(name string) []netip.Addr {
		if address, err := netip.ParseAddr(strings.Replace(name, "a.example", "192.0.2.1", 1)); err == nil {
			return []netip.Addr{address}
		}
		return nil
	}

	const bystander = "a bystander"
	for planned, want := range map[string]string{
		"http://192.0.2.1:2380 http://192.0.2.2:2380 unix://c:2380": "[]",
		"http://192.0.2.1:2380 http://192.0.2.9:2380":               "[3 b]",
		"https://192.0.2.1:2380":                                    "[3 b]",
		"http://a.example:2380":                                     "[3 b]",
		"unix://c:2380":                                             "[a b]",
		"http://192.0.2.1:12380":                                    bystander,
		"http://192.0.2.9:2380":                                     bystander,
		"http://unknown.example:2380":                               bystander,
	} {
		members := lists.Map(strings.Fields(planned), func(url string) step.Member { return step.Member{Name: "a", PeerURLs: []string{url}} })
		target := CompareMembers(listed, members, lookUp)

		got := fmt.Sprint(lists.Map(target.Former, LabelOf))
		if target.IsBystander() && len(target.Former) == 0 {
			got = bystander
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", planned, got, want)
		}
	}
}
