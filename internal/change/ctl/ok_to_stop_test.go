package ctl

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// expectStop runs ok-to-stop, and checks its exit code and that its output has the text.
func expectStop(t *testing.T, endpoints []string, args string, want int, text string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()

	code, out, errs := runLine(ctx, "ok-to-stop --endpoints="+strings.Join(endpoints, ",")+" "+args)
	if code != want || !strings.Contains(out+errs, text) {
		t.Fatalf("%s: exit code %d, want %d and %q:\n%s%s", args, code, want, text, out, errs)
	}
}

// onWrite calls a function for each write.
type onWrite func()

func (f onWrite) Write(p []byte) (int, error) {
	f()
	return len(p), nil
}

func TestOKToStopOnlyReadsAndWaits(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{})
	all, own := c.Endpoints(), c.Endpoints()[:1]
	leader, err := c.WaitLeader(t.Context())
	etcdtest.OK(t, err)

	// A new cluster still publishes its version.
	etcdtest.Eventually(t, time.Minute, "a call leaves the raft log as it was", func() bool {
		before := c.CommittedProposals(t)
		expectStop(t, own, "m0 --wait=2m", cli.ExitOK, "is no lock")
		return c.CommittedProposals(t) == before
	})
	expectStop(t, all, fmt.Sprintf("%x --wait=2m", c.Member(leader).ID()), cli.ExitOK, c.Member(leader).Name()+" is the leader")
	expectStop(t, all, "", cli.ExitUsage, "--local")
	expectStop(t, all, "m9 --wait=1h", cli.ExitFailed, `no member "m9"`)

	client := c.Client(t, own...)
	_, err = client.Put(t.Context(), "/etcd-monitor/operation", `{"id":"1","operation":"defragment"}`)
	etcdtest.OK(t, err)
	expectStop(t, all, "m0", ExitNotNow, "holds the cluster lock: defragment")
	_, err = client.Delete(t.Context(), "/etcd-monitor/operation")
	etcdtest.OK(t, err)

	etcdtest.OK(t, c.Member(2).Kill())
	expectStop(t, own, "m2 --wait=2m", cli.ExitOK, "Yes")
	expectStop(t, own, "m0 --wait=1s", ExitNotNow, "m2: connection refused")

	// The command announces its wait on standard error.
	waiting := []string{"ok-to-stop", "m0", "--wait=2m", "--endpoints=" + own[0]}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	if code := Run(ctx, waiting, io.Discard, onWrite(interrupt)); code != cli.ExitInterrupted {
		t.Errorf("interrupted: exit code %d", code)
	}
	if code := Run(t.Context(), waiting, io.Discard, onWrite(func() { etcdtest.OK(t, c.Member(2).Launch()) })); code != cli.ExitOK {
		t.Errorf("the peer returned during the wait: exit code %d", code)
	}
}

func TestOKToStopDoesNotWaitForWrongEndpoints(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c, other := etcdtest.New(t, etcdtest.Options{}), etcdtest.New(t, etcdtest.Options{Members: 1, Learners: 1})
	gateway, err := c.Gateway(t.Context())
	etcdtest.OK(t, err)
	proxy, err := c.GRPCProxy(t.Context())
	etcdtest.OK(t, err)

	expectStop(t, []string{gateway}, "m0 --wait=2m", cli.ExitOK, "Yes")
	expectStop(t, []string{proxy}, "m0 --wait=1h", cli.ExitFailed, "endpoint of a voting member")
	expectStop(t, slices.Concat(c.Endpoints(), other.Endpoints()), "m0 --wait=1h", cli.ExitFailed, "one cluster only")
	expectStop(t, other.Endpoints(), "m0 --wait=1h", cli.ExitFailed, "cannot spare one")
	expectStop(t, []string{other.Member(1).Endpoint()}, "m1 --wait=1h", cli.ExitFailed, "endpoint of a voting member")
}

func TestOKToStopWorksForUserWithoutRoles(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{
		TLS:  etcdtest.TLS{Client: true, Peer: true},
		Auth: etcdtest.Auth{RootPassword: "secret", Users: []etcdtest.User{{Name: "ann", Password: "hunter2"}}},
	})
	defer c.StartWriters(t, 4, 1000)()
	urls, args := lists.Map(c.Members(), (*etcdtest.Member).ClientURL), "m0 --wait=1h --cacert="+c.CA().File

	expectStop(t, urls, args+" --user=ann:hunter2", cli.ExitOK, "Yes")
	expectStop(t, urls, args+" --user=ann:wrong", cli.ExitFailed, "login was rejected")
	expectStop(t, urls[:1], args+" --user=ann:hunter2", cli.ExitFailed, "add its client URL") // A password turns discovery off.

	etcdtest.OK(t, c.Member(1).Kill())
	etcdtest.OK(t, c.Member(1).Launch())
	expectStop(t, urls, args+" --user=ann:hunter2", cli.ExitOK, "Yes")
}

func TestOKToStopKeepsLeaderThatIsTheOnlyLink(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{Proxied: true, ElectionTimeout: 3 * time.Second})
	leader, err := c.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	a, b := (leader+1)%3, (leader+2)%3

	etcdtest.OK(t, c.Partition([][]int{{a}, {b}}, etcdtest.Cut))
	etcdtest.Eventually(t, time.Minute, "the followers miss each other", func() bool {
		code, _, errs := runLine(t.Context(), "ok-to-stop --endpoints="+c.Endpoints()[0], c.Member(leader).Name())
		return code == ExitNotNow && strings.Contains(errs, "not connected to each other")
	})
	expectStop(t, c.Endpoints(), c.Member(a).Name()+" --wait=2m", cli.ExitOK, "Yes")

	c.Heal()
	expectStop(t, c.Endpoints(), c.Member(leader).Name()+" --wait=2m", cli.ExitOK, "Yes")
}

// TestStoppingWheneverAllowedKeepsQuorum stops random members under load whenever the command allows it, and brings
// one back, without waiting for it, whenever it does not. A member that is cut off instead still responds.
func TestStoppingWheneverAllowedKeepsQuorum(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, voters := range []int{3, 5} {
		t.Run(fmt.Sprint(voters), func(t *testing.T) {
			t.Parallel()
			const steps = 20
			random := suite.Random(t)
			w := newStopWalk(t, voters)

			for range steps {
				present := slices.DeleteFunc(w.Members(), func(m *etcdtest.Member) bool { return slices.Contains(w.absent, m) })
				random.Shuffle(len(present), func(i, j int) { present[i], present[j] = present[j], present[i] })
				chosen, way := present[:1+random.IntN(voters/2)], random.IntN(3)

				if !w.stopIfAllowed(chosen, way, "0s") && len(w.absent) > 0 {
					w.bringBack(w.absent[random.IntN(len(w.absent))])
				}
			}

			// A rolling restart must get every yes.
			for len(w.absent) > 0 {
				w.bringBack(w.absent[0])
			}
			for _, m := range w.Members() {
				if !w.stopIfAllowed([]*etcdtest.Member{m}, byKill, "2m") {
					t.Fatalf("%s was never allowed to stop", m.Name())
				}
				w.bringBack(m)
			}
		})
	}
}

// The ways to take a member out of the cluster.
const (
	byKill = iota
	bySignal
	byIsolation
)

// stopWalk is a cluster under load, whose last member is a learner.
type stopWalk struct {
	*etcdtest.Cluster

	t      *testing.T
	voters int
	slow   *etcdtest.Member
	absent []*etcdtest.Member
}

func newStopWalk(t *testing.T, voters int) *stopWalk {
	t.Helper()
	c := etcdtest.New(t, etcdtest.Options{Members: voters, Learners: 1, Proxied: true, Fsync: true})
	leader, err := c.WaitLeader(t.Context())
	etcdtest.OK(t, err)

	w := &stopWalk{Cluster: c, t: t, voters: voters, slow: c.Member((leader + 1) % voters)}
	w.slowDown()
	stop := c.StartWriters(t, 2, 1000)
	t.Cleanup(func() { stop() })
	return w
}

func (w *stopWalk) slowDown() { etcdtest.OK(w.t, w.slow.SlowDisk(100*time.Millisecond)) }

// stopIfAllowed reports whether the members were allowed to stop. If so, it checks that a majority without them has
// a write from before the question, and accepts another after the stop.
func (w *stopWalk) stopIfAllowed(members []*etcdtest.Member, way int, wait string) bool {
	t, names := w.t, lists.Map(members, (*etcdtest.Member).Name)
	revision := w.write()
	code, out, errs := runLine(t.Context(), "ok-to-stop --wait="+wait+" --endpoints="+strings.Join(w.Endpoints(), ","), names...)
	t.Logf("%s: %s%s", names, out, errs)
	if code != cli.ExitOK && code != ExitNotNow {
		t.Fatalf("exit code %d, although waiting can help", code)
	}
	if code != cli.ExitOK {
		return false
	}

	w.absent = append(w.absent, members...)
	upToDate := lists.Count(w.presentVoters(), func(m *etcdtest.Member) bool {
		status, err := m.Status(t.Context())
		return err == nil && status.Header.Revision >= revision
	})
	if upToDate <= w.voters/2 {
		t.Fatalf("only %d other voters have revision %d", upToDate, revision)
	}

	for _, m := range members {
		switch way {
		case byKill:
			etcdtest.OK(t, m.Kill())
		case bySignal:
			etcdtest.OK(t, m.Stop(t.Context()))
		case byIsolation:
			etcdtest.OK(t, w.Isolate(m.Index(), etcdtest.Cut))
		}
	}
	w.write()
	return true
}

// bringBack does not wait for the member to catch up. Those that are cut off return together.
func (w *stopWalk) bringBack(m *etcdtest.Member) {
	if m.Running() {
		w.Heal()
		w.absent = slices.DeleteFunc(w.absent, (*etcdtest.Member).Running)
		return
	}

	w.absent = slices.DeleteFunc(w.absent, func(other *etcdtest.Member) bool { return other == m })
	etcdtest.OK(w.t, m.Launch())
	if m == w.slow {
		w.slowDown()
	}
}

func (w *stopWalk) presentVoters() []*etcdtest.Member {
	return slices.DeleteFunc(w.Members()[:w.voters], func(m *etcdtest.Member) bool { return slices.Contains(w.absent, m) })
}

// write returns the revision of a new write. It allows for an election.
func (w *stopWalk) write() int64 {
	client := w.Client(w.t, lists.Map(w.presentVoters(), (*etcdtest.Member).Endpoint)...)
	var response *clientv3.PutResponse
	etcdtest.Eventually(w.t, time.Minute, "the quorum accepts a write", func() bool {
		ctx, cancel := context.WithTimeout(w.t.Context(), 2*time.Second)
		defer cancel()

		var err error
		response, err = client.Put(ctx, "witness", "")
		return err == nil
	})
	return response.Header.Revision
}
