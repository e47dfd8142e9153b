package faulttest

import (
	"io"
	"net"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// topologies: typical network layouts and repairs. Most of them are not faults.
func topologies() []*scenario {
	done := func(*rig) {}
	return []*scenario{
		{
			name: "behind a load balancer", fault: "five members are behind a load balancer, and their advertised addresses do not work from outside",
			before: func(r *rig, o *etcdtest.Options) {
				o.Members = 5
				for range o.Members {
					o.MemberFlags = append(o.MemberFlags, []string{"--advertise-client-urls=" + fake.StartTCPServer(r, swallow)})
				}
			},
			exporters: func(r *rig) [][]string {
				gateway, err := r.Gateway(r.ctx)
				etcdtest.OK(r, err)
				return [][]string{{"--endpoints=" + gateway}}
			},
			inject: done, noQuiet: true,
			// No member is reported as down. None can be reached directly, so none is a
			// scrape target either.
		},
		{
			name: "two address families", fault: "members have IPv4 and IPv6 addresses, and one member's IPv4 address does not work from outside",
			before:    func(r *rig, o *etcdtest.Options) { *o = etcdtest.DualStack(r, fake.StartTCPServer(r, swallow)) },
			exporters: func(r *rig) [][]string { return [][]string{{"--endpoints=" + r.Endpoints()[0]}} },
			inject:    done, heal: done,
		},
		{
			name: "three of seven killed", fault: "three of seven members are killed", cluster: etcdtest.Options{Members: 7},
			inject: func(r *rig) {
				for i := range 3 {
					etcdtest.OK(r, r.Member(i).Kill())
				}
			},
			heal: restartDead, must: memberGone, may: elected,
		},
		{
			name: "restored", fault: "the cluster is restored from a snapshot with its old addresses, while one old member is still running", cluster: three(),
			inject: func(r *rig) {
				snapshot, err := r.Snapshot(r.ctx)
				etcdtest.OK(r, err)
				etcdtest.OK(r, r.Restore(r.ctx, snapshot, 0, 1))
				r.wait(2 * interval) // so that both are observed
				etcdtest.OK(r, r.Rejoin(r.ctx, 2))
			},
			must: []string{membershipChanged}, may: elected, heal: done,
		},
		{
			name: "replaced in place", fault: "a member is replaced with a new one that has the same name and address", cluster: three(),
			planned: true,
			inject:  func(r *rig) { etcdtest.OK(r, r.ReplaceMember(r.ctx, r.follower())) },
			must:    []string{membershipChanged}, may: elected, heal: done,
		},
		{
			name: "five restarted", fault: "five members under load are restarted one at a time", cluster: etcdtest.Options{Members: 5},
			planned: true,
			inject: func(r *rig) {
				stop := r.underLoad(256)
				defer stop()
				for _, m := range r.Members() {
					etcdtest.OK(r, m.Stop(r.ctx))
					etcdtest.OK(r, m.Restart(r.ctx))
					r.leader()
					r.wait(2 * interval)
				}
			},
			heal: done,
		},
		{
			name: "distant members", fault: "250 ms of latency between members, in each direction, with an election timeout of 5 s",
			repair:  func(r *rig) { r.Heal() },
			cluster: etcdtest.Options{Proxied: true, HeartbeatInterval: 500 * time.Millisecond, ElectionTimeout: 5 * time.Second},
			inject:  func(r *rig) { etcdtest.OK(r, r.Delay(250*time.Millisecond)) },
			unsent:  2 * time.Minute, // `for` of EtcdLatencySLOBurn
			// Requests are slow, but nothing else is wrong.
			must: []string{"EtcdProbeLatencyHigh/warning"},
			may: with(outage, "EtcdPeerRoundTripSlow/warning", "EtcdServerPeerRoundTripSlow/warning",
				"EtcdServerSlowReadIndex/warning", "EtcdServerHeartbeatSendFailures/warning"),
		},
	}
}

// swallow accepts a connection and never responds.
func swallow(c net.Conn) { _, _ = io.Copy(io.Discard, c) }
