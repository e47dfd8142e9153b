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

// makeLeader moves the leadership to a member with a plain client.
func makeLeader(t *testing.T, c *etcdtest.Cluster, member int) {
	t.Helper()
	etcdtest.Eventually(t, time.Minute, "the leadership has moved", func() bool {
		leader, err := c.WaitLeader(t.Context())
		etcdtest.OK(t, err)
		if leader == member {
			return true
		}

		client := c.Client(t, c.Member(leader).Endpoint())
		if _, err := client.MoveLeader(t.Context(), c.Member(member).ID()); err != nil {
			t.Log(err)
		}
		return false
	})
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
	makeLeader(t, c, 1)

	// A new cluster still publishes its version.
	etcdtest.Eventually(t, time.Minute, "a call leaves the raft log as it was", func() bool {
		before := c.CommittedProposals(t)
		expectStop(t, own, "m0 --wait=2m", cli.ExitOK, "is no lock")
		expectStop(t, own, "m0 --hand-over", cli.ExitOK, "The leader is another member, m1")
		expectStop(t, own, "m1 --wait=1h", cli.ExitFailed, "--hand-over")
		return c.CommittedProposals(t) == before
	})
	expectStop(t, all, fmt.Sprintf("%x", c.Member(1).ID()), cli.ExitFailed, "m1 is the leader")
	expectStop(t, all, "", cli.ExitUsage, "--local")
	expectStop(t, all, "m9 --wait=1h", cli.ExitFailed, `no member "m9"`)

	client := c.Client(t, own...)
	_, err := client.Put(t.Context(), "/etcd-monitor/operation", `{"id":"1","operation":"defragment"}`)
	etcdtest.OK(t, err)
	expectStop(t, all, "m0", ExitNotNow, "holds the cluster lock: defragment")
	expectStop(t, all, "m1 --hand-over", ExitNotNow, "m1 is the leader")
	_, err = client.Delete(t.Context(), "/etcd-monitor/operation")
	etcdtest.OK(t, err)

	etcdtest.OK(t, c.Member(2).Kill())
	expectStop(t, own, "m2 --wait=2m", cli.ExitOK, "Yes")
	expectStop(t, own, "m0 --wait=1s", ExitNotNow, "m2: connection refused")
	expectStop(t, own, "m1 --wait=1h", cli.ExitFailed, "--hand-over")
	expectStop(t, own, "m1 --hand-over --wait=1s", ExitNotNow, "m1 is the leader")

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

	expectStop(t, []string{gateway}, "m0 --hand-over --wait=2m", cli.ExitOK, "Yes")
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
	makeLeader(t, c, 2)
	defer c.StartWriters(t, 4, 1000)()
	urls, args := lists.Map(c.Members(), (*etcdtest.Member).ClientURL), "m0 --wait=1h --cacert="+c.CA().File

	expectStop(t, urls, args+" --user=ann:hunter2", cli.ExitOK, "Yes")
	expectStop(t, urls, args+" --user=ann:wrong", cli.ExitFailed, "login was rejected")
	expectStop(t, urls[:1], args+" --user=ann:hunter2", cli.ExitFailed, "add its client URL") // A password turns discovery off.

	etcdtest.OK(t, c.Member(1).Kill())
	etcdtest.OK(t, c.Member(1).Launch())
	expectStop(t, urls, args+" --user=ann:hunter2", cli.ExitOK, "Yes")

	makeLeader(t, c, 0)
	expectStop(t, urls, args+" --hand-over --user=ann:hunter2", cli.ExitFailed, "root role")
	expectStop(t, urls, args+" --hand-over --user=root:secret", cli.ExitOK, "Yes")
}

// brokenLinks are the ways in which the link between two members can fail.
var brokenLinks = map[string]func(c *etcdtest.Cluster, a, b int) error{
	"closed": func(c *etcdtest.Cluster, a, b int) error {
		return c.Partition([][]int{{a}, {b}}, etcdtest.Cut)
	},
	"silent": func(c *etcdtest.Cluster, a, b int) error {
		return c.Partition([][]int{{a}, {b}}, etcdtest.Blackhole)
	},
	"silent outwards": func(c *etcdtest.Cluster, a, b int) error { return c.CutOneWay(a, b, etcdtest.Blackhole) },
	"silent inwards":  func(c *etcdtest.Cluster, a, b int) error { return c.CutOneWay(b, a, etcdtest.Blackhole) },
}

// ledByFirst returns a cluster with breakable links, whose leader is m0.
func ledByFirst(t *testing.T, o etcdtest.Options) *etcdtest.Cluster {
	t.Helper()
	o.Proxied, o.ElectionTimeout = true, 2*time.Second
	c := etcdtest.New(t, o)
	makeLeader(t, c, 0)
	return c
}

// expectWrite fails unless a write through that member succeeds.
func expectWrite(t *testing.T, c *etcdtest.Cluster, member int) {
	t.Helper()
	client := c.Client(t, c.Member(member).Endpoint())
	etcdtest.Eventually(t, 30*time.Second, "a write succeeds", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		_, err := client.Put(ctx, "witness", "")
		return err == nil
	})
}

// leadership returns the member that m0 follows, and its term.
func leadership(t *testing.T, c *etcdtest.Cluster) (leader, term uint64) {
	t.Helper()
	status, err := c.Member(0).Status(t.Context())
	etcdtest.OK(t, err)
	return status.Leader, status.RaftTerm
}

func TestOKToStopKeepsLeaderThatIsTheOnlyLink(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for name, breakLink := range brokenLinks {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := ledByFirst(t, etcdtest.Options{})
			_, before := leadership(t, c)

			etcdtest.OK(t, breakLink(c, 1, 2))
			expectStop(t, c.Endpoints(), "m0 --wait=1h", cli.ExitFailed, "--hand-over")
			expectStop(t, c.Endpoints(), "m1 --wait=2m", cli.ExitOK, "Yes")
			expectStop(t, c.Endpoints(), "m0 --hand-over --wait=1h", ExitNotNow, "m0 leads again")
			if leader, term := leadership(t, c); leader != c.Member(0).ID() || term != before+2 {
				t.Errorf("%x leads after %d elections, want m0 after two", leader, term-before)
			}
			expectWrite(t, c, 1)
			expectWrite(t, c, 2)

			c.Heal()
			expectStop(t, c.Endpoints(), "m0 --hand-over --wait=2m", cli.ExitOK, "The leader is another member")
			etcdtest.OK(t, c.Member(0).Kill())
			expectWrite(t, c, 1)
		})
	}
}

// Without pre-vote, which is etcd 3.4's default, a member that was cut off deposes the leader when it returns.
func TestOKToStopHandsBackWithoutPreVote(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := ledByFirst(t, etcdtest.Options{ExtraFlags: []string{"--pre-vote=false"}})

	etcdtest.OK(t, brokenLinks["silent"](c, 1, 2))
	expectStop(t, c.Endpoints(), "m0 --hand-over --wait=1h", ExitNotNow, "m0 leads again")
	expectWrite(t, c, 1)
	expectWrite(t, c, 2)
	if leader, _ := leadership(t, c); leader != c.Member(0).ID() {
		t.Errorf("%x leads, want m0", leader)
	}
}

func TestOKToStopSeesLinkToLeaderThatHasJustBroken(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for name, breakLink := range brokenLinks {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := ledByFirst(t, etcdtest.Options{})

			etcdtest.OK(t, breakLink(c, 0, 2))
			expectStop(t, c.Endpoints(), "m1", ExitNotNow, "m2: it is not serving")
			expectStop(t, c.Endpoints(), "m2 --wait=2m", cli.ExitOK, "Yes")
			etcdtest.OK(t, c.Member(2).Kill())
			expectWrite(t, c, 1)
		})
	}
}

func TestOKToStopHandsOverToVoterThatStays(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := ledByFirst(t, etcdtest.Options{Members: 5, Learners: 1})

	expectStop(t, c.Endpoints(), "m1 m0 m5 --wait=1h", cli.ExitFailed, "--hand-over")
	expectStop(t, c.Endpoints(), "m1 m0 m5 --hand-over --wait=2m -w json", cli.ExitOK, `"leads": false`)
	for _, i := range []int{0, 1, 5} {
		etcdtest.OK(t, c.Member(i).Kill())
	}
	expectWrite(t, c, 2)
}

func TestOKToStopHandsBackWhenInterrupted(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := ledByFirst(t, etcdtest.Options{})
	etcdtest.OK(t, brokenLinks["silent"](c, 1, 2))

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	ended := make(chan string, 1)
	go func() {
		code, _, errs := runLine(ctx, "ok-to-stop m0 --hand-over --wait=2m --endpoints="+c.Endpoints()[0])
		ended <- fmt.Sprintf("exit code %d: %s", code, errs)
	}()
	etcdtest.Eventually(t, time.Minute, "another member leads", func() bool {
		leader, _ := leadership(t, c)
		return leader != c.Member(0).ID()
	})
	interrupt()

	said := <-ended
	wasInterrupted := strings.HasPrefix(said, fmt.Sprint("exit code ", cli.ExitInterrupted))
	if leader, _ := leadership(t, c); !wasInterrupted || leader != c.Member(0).ID() {
		t.Errorf("%x leads, want m0; %s", leader, said)
	}
}

func TestOKToStopSaysNoAfterFailedHandover(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := ledByFirst(t, etcdtest.Options{})

	// The command announces the handover just before it asks for it.
	var said strings.Builder
	killTransferee := onWrite(func() {
		for _, m := range c.Members()[1:] {
			if m.Running() && strings.HasSuffix(said.String(), "to transfer leadership to "+m.Name()+"\n") {
				etcdtest.OK(t, m.Kill())
			}
		}
	})
	args := []string{"ok-to-stop", "m0", "--hand-over", "--wait=1h", "--endpoints=" + c.Endpoints()[0]}
	code := Run(t.Context(), args, io.Discard, io.MultiWriter(&said, killTransferee))
	if code != ExitNotNow || !strings.Contains(said.String(), "failed") {
		t.Errorf("exit code %d: %s", code, &said)
	}
	expectWrite(t, c, 0)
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
	line := "ok-to-stop --hand-over --wait=" + wait + " --endpoints=" + strings.Join(w.Endpoints(), ",")
	code, out, errs := runLine(t.Context(), line, names...)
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
