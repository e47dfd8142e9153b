package fleet

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestPeerLinksApplyOnlyToUnreachableMembers(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		exporter    bool
		unreachable int    // peers that drop our connections but keep voting
		active      string // the gauge of both peers, or "" for no series
		want        cluster.HealthState
	}{
		"disconnected and unreachable": {unreachable: 1, active: "0", want: cluster.Degraded},
		"the same in the exporter":     {exporter: true, unreachable: 1, active: "0", want: cluster.HealthUnknown},
		"disconnected but responding":  {active: "0", want: cluster.Healthy},
		"missing series":               {unreachable: 1, want: cluster.HealthUnknown},
		"port forward":                 {unreachable: 2, active: "1", want: cluster.HealthUnknown},
		"no failed read":               {unreachable: 2, active: "0", want: cluster.Degraded},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				c := fake.New(t, 3)
				metrics := "etcd_server_is_leader 1\n"
				if test.active != "" {
					const series = "etcd_network_active_peers{Remote=\"%x\"} %s\n"
					metrics += fmt.Sprintf(series+series, c.Server(1).ID, test.active, c.Server(2).ID, test.active)
				}
				c.SetMetricsText(metrics)
				for i := range test.unreachable {
					etcdtest.OK(t, c.Server(2-i).SetConnMode(fake.Hang))
				}

				s := settings(t, map[string]*fake.Cluster{"red": c})
				s.Clusters[0].Endpoints, s.Clusters[0].DiscoverMembers, s.Schedule.Digest = c.Endpoints()[:1], true, true
				f := New(Options{UsePeerLinks: !test.exporter})
				defer f.Stop()
				etcdtest.OK(t, f.Apply(s))
				f.Start()
				time.Sleep(5 * time.Second)

				if h := f.Views(t.Context())[0].Health; h.State != test.want {
					t.Errorf("the cluster is %s, want %s: %s", h.State, test.want, h.Summary())
				}
			})
		})
	}
}

// Disks that are slow enough leave a cluster without a leader, although all its members run and hear each other.
func TestFirewalledPeersAreNotDownWhileTheyAreHeard(t *testing.T) {
	t.Parallel()
	for heard, want := range map[bool]cluster.Opt[bool]{true: {}, false: cluster.Known(false)} {
		t.Run(fmt.Sprint("heard: ", heard), func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				c := fake.New(t, 3)
				for i := 1; i < 3; i++ {
					c.Server(i).Freeze()
				}

				received := 0
				receive := func() {
					const active, bytes = "etcd_network_active_peers{Remote=\"%x\"} 1\n", "etcd_network_peer_received_bytes_total{From=\"0\"} %d\n"
					received += 100
					c.SetMetricsText(fmt.Sprintf(active+active+bytes, c.Server(1).ID, c.Server(2).ID, received))
				}
				receive()

				s := settings(t, map[string]*fake.Cluster{"red": c})
				s.Clusters[0].Endpoints, s.Clusters[0].DiscoverMembers, s.Schedule.Digest = c.Endpoints()[:1], true, true
				s.Schedule.MetricsInterval = 2 * time.Second
				f := New(Options{UsePeerLinks: true, Vantages: map[string]cluster.Vantage{"red": cluster.OnDefaultMemberHost}})
				defer f.Stop()
				etcdtest.OK(t, f.Apply(s))
				f.Start()

				if heard {
					var sending sync.WaitGroup
					t.Cleanup(sending.Wait)
					background.Repeat(t.Context(), &sending, 0, func() time.Duration {
						receive()
						return 1700 * time.Millisecond
					})
				}
				time.Sleep(5 * time.Second)

				v := f.Views(t.Context())[0]
				if got := v.Verdict.Member(cluster.ID(c.Server(2).ID)).Up; got != want {
					t.Errorf("up is %v, want %v: %s", got, want, v.Health.Summary())
				}
			})
		})
	}
}

func TestPeersSayWhetherMemberIsRunning(t *testing.T) {
	t.Parallel()
	const member, other, absent = "3", "2", -1
	type reader struct {
		leads, active         float64 // active is about the member
		fromMember, fromOther float64 // bytes between the two readings
	}
	running, dead, unknown := cluster.Known(true), cluster.Known(false), cluster.Opt[bool]{}

	for name, test := range map[string]struct {
		readers    []reader
		leaderless bool
		want       cluster.Opt[bool]
	}{
		"no metrics":                       {want: unknown},
		"the leader hears it":              {readers: []reader{{leads: 1, active: 1, fromMember: 1, fromOther: 1}}, want: running},
		"its peer port is closed inbound":  {readers: []reader{{leads: 1, fromMember: 1, fromOther: 1}, {fromOther: 1}}, want: running},
		"the leader misses it":             {readers: []reader{{leads: 1, active: 1, fromOther: 1}, {active: 1, fromOther: 1}}, want: dead},
		"the leader has never heard it":    {readers: []reader{{leads: 1, fromMember: absent, fromOther: 1}}, want: dead},
		"the leader's disk hangs":          {readers: []reader{{leads: 1, active: 1}}, want: running},
		"a follower is connected to it":    {readers: []reader{{active: 1, fromOther: 1}}, want: running},
		"a follower has lost it":           {readers: []reader{{fromOther: 1}}, want: dead},
		"only one follower has lost it":    {readers: []reader{{fromOther: 1}, {active: 1, fromOther: 1}}, want: running},
		"it asks for votes":                {readers: []reader{{active: 1, fromMember: 1}}, leaderless: true, want: running},
		"only other members ask for votes": {readers: []reader{{active: 1, fromOther: 1}}, leaderless: true, want: dead},
	} {
		now := time.Now()
		links := &peerLinks{readings: map[cluster.ID][]linkReading{}, expires: now.Add(time.Hour)}
		for i, r := range test.readers {
			for step := range 2 {
				d := cluster.Digest{At: now.Add(time.Duration(step) * time.Minute), Values: []cluster.DigestValue{
					{Name: cluster.DigestIsLeader, Value: r.leads},
					{Name: cluster.DigestPeerReceivedBytes, Value: float64(step)}, // Heartbeats of connections always arrive.
					{Name: cluster.DigestPeerActive, Labels: []string{member}, Value: r.active},
					{Name: cluster.DigestBytesFromPeer, Labels: []string{other}, Value: float64(step) * r.fromOther},
				}}
				if r.fromMember != absent {
					d.Values = append(d.Values, cluster.DigestValue{Name: cluster.DigestBytesFromPeer, Labels: []string{member}, Value: float64(step) * r.fromMember})
				}
				links.readings[cluster.ID(i)] = append(links.readings[cluster.ID(i)], linkReading{digest: d, received: d.At})
			}
		}

		if got := links.heard(3, time.Time{}, test.leaderless); got != test.want {
			t.Errorf("%s: %v, want %v", name, got, test.want)
		}

		_, disconnected := links.peers()
		sends := slices.ContainsFunc(test.readers, func(r reader) bool { return r.fromMember > 0 })
		if lost := append(disconnected, links.unheardByLeader()...); sends && slices.Contains(lost, 3) {
			t.Errorf("%s: it counts as lost, although its messages arrive", name)
		}
	}
}
