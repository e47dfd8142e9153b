package faulttest

import (
	"fmt"
	"runtime"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// disks: slow disk syncs. Only Linux can slow them down.
func disks() []*scenario {
	if runtime.GOOS != "linux" {
		return nil
	}
	durable := etcdtest.Options{Members: 3, Fsync: true}
	slow := []string{"EtcdWALFsyncSlow/warning", "EtcdServerWALFsyncSlow/warning", "EtcdBackendCommitSlow/warning", "EtcdServerBackendCommitSlow/warning"}
	return []*scenario{
		{
			name: "slow disk of a follower", fault: "each disk sync of a follower takes 200 ms", cluster: durable,
			inject: func(r *rig) { r.slowDisk(r.follower(), 200*time.Millisecond) }, heal: fastDisks,
			// When the leader confirms a linearizable read, it waits behind
			// writes.
			must: slow, may: with(outage, "EtcdServerSlowReadIndex/warning"),
		},
		{
			name: "slow disk of the leader", fault: "each disk sync of the leader takes 700 ms", cluster: durable,
			inject: func(r *rig) { r.slowDisk(r.leader(), 700*time.Millisecond) }, heal: fastDisks,
			must: []string{"EtcdWALFsyncSlow/critical", "EtcdServerWALFsyncSlow/critical"},
			// A leader that waits for its disk sends its heartbeats too late, and delays every write.
			may: with(slow, outage, "EtcdServerHeartbeatSendFailures/warning", "EtcdServerSlowReadIndex/warning",
				"EtcdWritesSlow/warning", "EtcdServerWritesSlow/warning"),
			remedies: []string{"slow_leader"},
		},
	}
}

// slowDisk slows down a member's disk while it gets a few writes per second.
func (r *rig) slowDisk(i int, delay time.Duration) {
	r.Helper()
	cl := r.Client(r.T)
	go func() {
		tick := time.NewTicker(200 * time.Millisecond)
		defer tick.Stop()
		for n := 0; r.ctx.Err() == nil; n++ {
			_, _ = cl.Put(r.ctx, fmt.Sprint("etcdtest/trickle/", n%100), "value") // some may fail: the disk is slow
			<-tick.C
		}
	}()
	etcdtest.OK(r, r.Member(i).SlowDisk(delay))
}

func fastDisks(r *rig) {
	for _, m := range r.Members() {
		etcdtest.OK(r, m.SlowDisk(0))
	}
}
