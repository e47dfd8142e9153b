package fleet

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// stallRig is a fleet that monitors real members.
type stallRig struct {
	*testing.T
	c      *etcdtest.Cluster
	f      *Fleet
	events *store.Events
	leader *etcdtest.Member
}

func newStallRig(t *testing.T, members int, digest bool) *stallRig {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux can slow down a disk")
	}
	r := &stallRig{T: t, c: etcdtest.New(t, etcdtest.Options{Members: members, Fsync: true}), events: store.NewEvents(0, time.Now(), nil)}
	leader, err := r.c.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	r.leader = r.c.Member(leader)

	own := config.Cluster{Name: "c", DialTimeout: 5 * time.Second}
	for _, m := range r.c.Members() {
		own.Endpoints = append(own.Endpoints, m.ClientURL())
	}
	r.f = New(Options{Events: r.events})
	t.Cleanup(r.f.Stop)
	etcdtest.OK(t, r.f.Apply(Settings{Clusters: []config.Cluster{own}, Schedule: Schedule{
		HealthInterval: time.Minute, MetricsInterval: 2 * time.Second, Probe: Probe{Enabled: true, Samples: 10}, Digest: digest,
	}}))
	r.f.Start()

	etcdtest.Eventually(t, time.Minute, "probes and metrics of all members", func() bool {
		v := r.f.Latest()[0]
		return len(v.Stalls) == members && len(v.Latency) == 2*members && (!digest || len(v.Disks) == members)
	})
	return r
}

// hold stalls the member's disk for the given time, starting with a write.
func (r *stallRig) hold(m *etcdtest.Member, length time.Duration) {
	r.Helper()
	client := r.c.Client(r.T, m.Endpoint())
	etcdtest.OK(r, m.SlowDisk(length))
	ctx, cancel := context.WithTimeout(r.Context(), time.Second)
	defer cancel()
	_, _ = client.Put(ctx, "key", "value") // it waits for the disk
	etcdtest.OK(r, m.SlowDisk(0))
}

// of returns the events of a type.
func (r *stallRig) of(kind store.EventType) []store.Event {
	all, _ := r.events.List(store.EventFilter{})
	return slices.DeleteFunc(all, func(e store.Event) bool { return e.Type != kind })
}

// stall waits for a stall of the member that took at least about that long, and returns its event. A busy
// machine may cause others.
func (r *stallRig) stall(m *etcdtest.Member, length time.Duration, cause cluster.StallCause) store.Event {
	r.Helper()
	var found []store.Event
	etcdtest.Eventually(r, time.Minute, "the event of the stall", func() bool {
		found = slices.DeleteFunc(r.of(store.MemberStalled), func(e store.Event) bool {
			return e.Member != m.Name() || e.Data["seconds"].(float64) < length.Seconds()-1.5
		})
		return len(found) > 0
	})
	r.Log(r.of(store.MemberStalled))
	if len(found) != 1 || found[0].Data["cause"] != string(cause) {
		r.Errorf("want one stall with the cause %s: %v", cause, found)
	}

	v := r.f.Latest()[0]
	named := func(h check.Finding) bool {
		return strings.HasPrefix(string(h.ID), "member_stall") && h.Member == m.Name()
	}
	if !slices.ContainsFunc(v.Health.Findings, named) || v.Stalls[cluster.ID(m.ID())].Total[cause] == 0 {
		r.Errorf("after the stall: %+v, %+v", v.Health, v.Stalls)
	}
	return found[0]
}

// TestDiskStallIsDetectedOnRealEtcd checks that a stalled disk is detected on real etcd. TestStallLengthDeterminesEventAndHealth checks the
// thresholds.
func TestDiskStallIsDetectedOnRealEtcd(t *testing.T) {
	suite.Integration(t)
	const six = 6 * time.Second
	run := func(name string, members int, test func(*stallRig)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newStallRig(t, members, true))
		})
	}

	run("one member, beyond the last bucket", 1, func(r *stallRig) {
		_, err := r.c.Client(r.T).Grant(r.Context(), 5)
		etcdtest.OK(r, err)
		r.hold(r.leader, 10*time.Second)
		if e := r.stall(r.leader, 10*time.Second, cluster.StallDisk); e.Data["leases_expired"] != int64(1) || e.Data["election"] != false {
			r.Errorf("a lease expired, and there was no election: %v", e)
		}
	})
	run("the leader", 3, func(r *stallRig) {
		r.hold(r.leader, six)
		if e := r.stall(r.leader, six, cluster.StallDisk); e.Data["election"] != true || e.Data["leases_expired"] != int64(0) {
			r.Errorf("there was an election, and there are no leases: %v", e)
		}
	})
}

// A defragmentation that another program requests blocks the member for seconds.
func TestDefragmentationIsNotReportedAsStall(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, digest := range []bool{true, false} {
		t.Run(fmt.Sprint("metrics ", digest), func(t *testing.T) {
			t.Parallel()
			r := newStallRig(t, 1, digest)
			etcdtest.OK(t, r.c.Fragment(t.Context(), 2))
			_, err := r.f.View(t.Context(), "c")
			etcdtest.OK(t, err)
			before := len(r.of(store.MemberStalled))

			etcdtest.OK(t, r.leader.SlowDisk(800*time.Millisecond))
			began := time.Now()
			_, err = r.c.Client(t).Defragment(t.Context(), r.leader.Endpoint())
			etcdtest.OK(t, err)
			took := time.Since(began)
			etcdtest.OK(t, r.leader.SlowDisk(0))

			rounds := r.f.Latest()[0].Rounds
			etcdtest.Eventually(t, time.Minute, "three more rounds", func() bool { return r.f.Latest()[0].Rounds >= rounds+3 })
			if stalls := r.of(store.MemberStalled)[before:]; took < cluster.MinStallWait || len(stalls) > 0 {
				t.Errorf("the defragmentation took %v: %v", took, stalls)
			}
		})
	}
}

// neverDown asks for views as the page and scrapes do, and checks that the member is not called down. It
// reports whether its Status took longer than the usual timeout.
func (r *stallRig) neverDown(member *etcdtest.Member) (late bool) {
	r.Helper()
	var recent []View
	var wg sync.WaitGroup
	wg.Go(func() { recent = r.f.Recent(r.Context(), 0) })
	views := r.f.Views(r.Context())
	wg.Wait()

	for _, v := range append(views, recent...) {
		m := v.Verdict.Member(cluster.ID(member.ID()))
		if cluster.IsFalse(m.Up) {
			r.Errorf("%s is called down: %+v", m.Label, m.Failure)
		}
		late = late || m.Status != nil && v.Verdict.Took > etcd.LocalTimeout && m.Status.Took > etcd.LocalTimeout*3/4
	}
	return late
}

// TestSoakSlowMemberIsNotDown is TestSlowMemberIsNotDown with the leader of three real members, under load.
func TestSoakSlowMemberIsNotDown(t *testing.T) {
	suite.Soak(t, "takes long")
	r := newStallRig(t, 3, true)
	defer r.c.StartWriters(t, 8, 1024)()
	etcdtest.OK(t, r.leader.SlowDisk(1300*time.Millisecond))

	// Only a round in which Status was late could have called the member down.
	const enough = 5
	rounds, late := 0, 0
	for began := time.Now(); time.Since(began) < time.Minute || late < enough; rounds++ {
		if time.Since(began) > 5*time.Minute {
			t.Fatalf("Status was late in only %d of %d rounds, want %d", late, rounds, enough)
		}
		if r.neverDown(r.leader) {
			late++
		}
	}
	t.Logf("Status was late in %d of %d rounds", late, rounds)

	for _, stall := range r.of(store.MemberStalled) {
		if text := fmt.Sprint(stall); strings.Contains(text, r.leader.Name()+" stalled") && strings.Contains(text, "syncs were fast") {
			t.Errorf("each of its syncs took more than a second, but: %s", text)
		}
	}
	etcdtest.OK(t, r.leader.SlowDisk(0))
}

func TestSoakQuietClusterNeverStalls(t *testing.T) {
	suite.Soak(t, "takes long")
	r := newStallRig(t, 3, true)
	client := r.c.Client(t)
	for end := time.Now().Add(30 * time.Minute); time.Now().Before(end) && background.Sleep(t.Context(), time.Second); {
		_, err := client.Put(t.Context(), "key", "value")
		etcdtest.OK(t, err)
		if h := r.f.Latest()[0].Health; h.State != cluster.Healthy {
			t.Fatalf("%+v", h)
		}
	}
	if stalls := r.of(store.MemberStalled); len(stalls) > 0 {
		t.Errorf("%v", stalls)
	}
}

func TestOnlyConsecutiveTimeoutsCountAsStall(t *testing.T) {
	const read = observe.OpReadSerializable
	members, options := map[cluster.ID]string{1: "m1"}, &Options{}
	for name, c := range map[string]struct {
		failures []cluster.Reason
		want     int
	}{
		"timeouts":  {[]cluster.Reason{cluster.ReasonTimeout, cluster.ReasonTimeout}, 1},
		"a restart": {[]cluster.Reason{cluster.ReasonTimeout, cluster.ReasonRefused, cluster.ReasonTimeout}, 0},
		"answers":   {nil, 0},
	} {
		w := &newStallTracker().waits
		w.recordSuccess(1, read, time.Now().Add(-time.Minute), time.Millisecond)
		for _, reason := range c.failures {
			w.recordFailure(1, read, reason, options)
		}
		w.recordSuccess(1, read, time.Now(), time.Second)
		if got := w.take(members)[1]; len(got) != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestExporterPauseIsNotReportedAsStall(t *testing.T) {
	now := time.Now()
	wait := cluster.Wait{From: now.Add(-6 * time.Second), To: now}
	var paused, running background.Pauses
	paused.RecordRunning(wait.From)
	for at := wait.From; at.Before(now); at = at.Add(background.PauseCheckInterval) {
		running.RecordRunning(at)
	}
	if ours, theirs := causedByProcessPause(wait, &paused), !causedByProcessPause(wait, &running); !ours || !theirs {
		t.Errorf("the wait is ours after a pause: %t; it is the member's without one: %t", ours, theirs)
	}
}
