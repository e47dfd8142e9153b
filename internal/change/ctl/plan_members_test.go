package ctl

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/change/recovery"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestPlannedMembersAreComparedWithHost(t *testing.T) {
	// In these lists, #1 stands for the peer URL at 192.0.2.1.
	expand := func(list string) string {
		return strings.NewReplacer("#", "http://192.0.2.", ",", ":2380,").Replace(list) + ":2380"
	}
	names := map[string][]netip.Addr{
		"own": {netip.MustParseAddr("192.0.2.1")}, "old": {netip.MustParseAddr("192.0.2.7")}, "hostname": {netip.MustParseAddr("127.0.1.1")},
	}

	const three = "a=#1,b=#2,c=#3"
	for name, c := range map[string]struct {
		planned, settings, running string
		warns, refuses             bool
	}{
		"the same machines":         {planned: three, settings: three},
		"new machines":              {planned: "a=#7,b=#8,c=#9", settings: three, refuses: true},
		"only this machine is new":  {planned: "a=#7,b=#2,c=#3", settings: three, refuses: true},
		"another scheme":            {planned: "a=https://192.0.2.1,b=#2,c=#3", settings: three, refuses: true},
		"a name for this address":   {planned: "a=http://own,b=#2,c=#3", settings: three},
		"a name for the loopback":   {planned: "a=http://hostname,b=#2,c=#3", settings: three},
		"a name for an old address": {planned: "a=http://old,b=#2,c=#3", settings: three, refuses: true},
		"an unresolved name":        {planned: "a=http://soon,b=#2,c=#3", settings: three},
		"a second interface":        {planned: "a=#11,b=#2,c=#3", settings: three},
		"a sole member has moved":   {planned: "a=#7", settings: "a=#1", warns: true},
		"others joined this member": {planned: "a=#7", settings: "a=#1", running: three, refuses: true},
		"this member joined later":  {planned: "b=#2,c=#3", settings: three, warns: true},
		"the settings may be old":   {planned: "a=#1,b=#8,c=#9", settings: three, warns: true},
		"the majority has moved":    {planned: "a=#1,b=#8,c=#9", settings: "a=#1", running: three, refuses: true},
		"after a wrong restore":     {planned: "a=#7,b=#8,c=#9", settings: three, running: "a=#7,b=#8,c=#9", refuses: true},
	} {
		m := &host.Member{Settings: host.NewSettings([]host.Word{
			{Text: "--name=a"},
			{Text: "--listen-peer-urls=http://0.0.0.0:2380"},
			{Text: "--initial-advertise-peer-urls=" + expand("#1")},
			{Text: "--initial-cluster=" + expand(c.settings)},
		}, nil)}
		if c.running != "" {
			stored := host.Stored{ID: 1}
			for i, entry := range strings.Split(expand(c.running), ",") {
				member, url, _ := strings.Cut(entry, "=")
				stored.Members = append(stored.Members, cluster.ListedMember{ID: cluster.ID(i + 1), Name: member, PeerURLs: []string{url}})
			}
			m.Process, m.Data.Stored = &host.Process{Settings: m.Settings}, cluster.Known(stored)
		}
		planned, err := parseInitialCluster(expand(c.planned))
		etcdtest.OK(t, err)

		fit := hostFit{member: m, addresses: []netip.Addr{netip.MustParseAddr("192.0.2.11")}, lookUp: func(name string) []netip.Addr { return names[name] }}
		if problem, fatal := fit.check(planned); fatal != c.refuses || (problem != "") != (c.warns || c.refuses) {
			t.Errorf("%s: %q, refused: %v", name, problem, fatal)
		}
		if likely := snapshot.InitialCluster(fit.likelyMembers("")); c.refuses && likely != expand(three) {
			t.Errorf("%s: the likely members are %s", name, likely)
		}
	}
}

// A survivor forms its cluster at any address, so that recovery must need no further flag.
func TestMovedMemberStopsOnlyARestore(t *testing.T) {
	const moved = "a=http://192.0.2.1:2380,b=http://192.0.2.2:2380"
	own := &host.Member{Settings: host.NewSettings([]host.Word{
		{Text: "--name=a"},
		{Text: "--listen-peer-urls=http://192.0.2.1:2380"},
		{Text: "--initial-advertise-peer-urls=http://192.0.2.1:2380"},
		{Text: "--initial-cluster=" + moved},
	}, nil)}
	voters, err := parseInitialCluster("a=http://192.0.2.7:2380,b=http://192.0.2.8:2380")
	etcdtest.OK(t, err)

	for _, r := range []recovery.Recovery{{Founder: "a"}, {Restore: &recovery.Restore{}}} {
		r.Voters, r.VotersFrom = voters, &recovery.Source{}
		restores := r.Restore != nil
		q := repairQuorum{target: &target{local: true, ownMember: own}}
		q.checkMembers(t.Context(), recovery.Request{}, &r)

		said := strings.Join(append(q.notes, r.Refusals...), "\n")
		if refused := len(r.Refusals) > 0; refused != restores || !strings.Contains(said, moved) {
			t.Errorf("restore: %v, refused: %v\n%s", restores, refused, said)
		}
	}
}

func TestInitialClusterYieldsEachMemberOnce(t *testing.T) {
	for list, want := range map[string]string{
		"a=http://a:1,b=http://b:1,a=http://a:2": "a=http://a:1,a=http://a:2,b=http://b:1",
		"a=http://a:1,b=http://b:1,a=http://a:1": "a=http://a:1,b=http://b:1",
		"a=http://a:1,b=http://a:1":              "",
		"a=http://a":                             "",
	} {
		members, err := parseInitialCluster(list)
		if got := snapshot.InitialCluster(members); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: %s, %v", list, got, err)
		}
	}
}

func TestRecoveryRefusesLocalPeerURLIfClusterSpansMachines(t *testing.T) {
	const local, remote = "http://localhost:2380", "http://192.0.2.2:2380"
	for _, c := range []struct {
		planned, added, client string
		offered                string // the peer URL in the command that the refusal prints
	}{
		{planned: local, added: remote, client: "http://192.0.2.1:2379", offered: "http://192.0.2.1:2380"},
		{planned: "http://127.0.0.1:2380", added: remote, client: "http://localhost:2379", offered: "URL"},
		{planned: local, added: "http://localhost:2381"},
		{planned: "http://192.0.2.1:2380", added: remote},
	} {
		listed := []cluster.ListedMember{{PeerURLs: []string{c.planned}, ClientURLs: []string{c.client}}, {PeerURLs: []string{c.added}}}
		check := func(members string, isGiven bool) (refusal string, warns bool) {
			voters, err := parseInitialCluster(members)
			etcdtest.OK(t, err)
			request := recovery.Request{Command: "again"}
			if isGiven {
				request.Members = voters
			}

			r := recovery.Recovery{Voters: voters, Listed: listed, Founder: "a", Steps: make([]step.Entry, 1)}
			q := repairQuorum{target: &target{}}
			q.checkMembers(t.Context(), request, &r)
			if len(r.Steps)+len(r.Refusals) != 1 {
				t.Errorf("%+v: steps %v, refusals %q", c, r.Steps, r.Refusals)
			}
			return strings.Join(r.Refusals, "\n"), strings.Contains(strings.Join(q.notes, "\n"), "Warning:")
		}

		refusal, warns := check("a="+c.planned, false)
		if _, offered, _ := strings.Cut(refusal, "again --initial-cluster=a="); offered != c.offered || (refusal == "") != (c.offered == "") || warns {
			t.Errorf("%+v: refusal %q, warns: %t", c, refusal, warns)
		}
		if refusal, warns := check("a="+c.planned, true); refusal != "" || warns != (c.offered != "") {
			t.Errorf("%+v, repeated in --initial-cluster: refusal %q, warns: %t", c, refusal, warns)
		}

		if strings.Contains(c.offered, "://") {
			if refusal, warns := check("a="+c.offered, true); refusal != "" || warns {
				t.Errorf("%+v, with the offered command: refusal %q, warns: %t", c, refusal, warns)
			}
		}
	}
}
