package remedy

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestSoakRemedies is a random walk over problems that policies mend, while members are killed and
// a second exporter comes and goes. No acknowledged write may be lost, two members never stand
// still at a time, every problem is mended in the end, and no lock is left. ETCD_MONITOR_REMEDIES
// is the number of problems.
func TestSoakRemedies(t *testing.T) {
	suite.Soak(t, "takes an hour")
	number := func(variable string, def int64) int64 {
		if n, err := strconv.ParseInt(os.Getenv(variable), 10, 64); err == nil {
			return n
		}
		return def
	}
	random := suite.Random(t)
	c := etcdtest.New(t, etcdtest.Options{QuotaBytes: 48 << 20, LogLevel: "info"})
	client := c.Client(t)
	first := newExporter(t, c)
	first.hurry()
	lost := count(t, client)
	var killed []etcdtest.Outage
	for i := range number("ETCD_MONITOR_REMEDIES", 100) {
		problem, disturbed, second := random.IntN(3), random.IntN(2) == 0, random.IntN(3) == 0
		t.Logf("%d: problem %d, a member is killed: %t, a second exporter: %t", i, problem, disturbed, second)
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			if second {
				newExporter(t, c).hurry()
			}
			first.cause(t, c, client, problem)
			if disturbed {
				victim := c.Member(random.IntN(3))
				time.Sleep(time.Duration(random.IntN(8000)) * time.Millisecond)
				down := etcdtest.Outage{Member: victim.Name(), From: time.Now()}
				etcdtest.OK(t, victim.Kill())
				time.Sleep(time.Duration(random.IntN(5000)) * time.Millisecond)
				etcdtest.Eventually(t, 5*time.Minute, "the member starts", func() bool { return victim.Restart(t.Context()) == nil })
				down.To = time.Now()
				killed = append(killed, down)
			}
			first.mended(t, client)
		})
		if t.Failed() {
			return
		}
	}
	lost()
	if c.CheckSerialDefrags(t, killed) == 0 {
		t.Error("no member was defragmented")
	}
}

// hurry lets the policies act as often as there are problems. Failures do not stop them, because
// members are killed all the time.
func (e *exporter) hurry() {
	s := e.s
	s.Cooldown = time.Second
	s.Policies = append(s.Policies[:0:0], s.Policies...)
	for i := range s.Policies {
		s.Policies[i].MaxPerDay = 0
	}
	e.w.Follow(s)
}

// cause causes one of the problems.
func (e *exporter) cause(t *testing.T, c *etcdtest.Cluster, client *clientv3.Client, problem int) {
	switch problem {
	case 0:
		fullOfHistory(t, client)
	case 1:
		_ = c.Fragment(t.Context(), 20) // it may be defragmented meanwhile
	default:
		leader, err := c.WaitLeader(t.Context())
		etcdtest.OK(t, err)
		e.mu.Lock()
		e.slow = cluster.ID(c.Member(leader).ID())
		e.mu.Unlock()
	}
}

// mended waits until nothing is proposed, writes work, and no lock is left. As a person would, it
// resets policies that have given up.
func (e *exporter) mended(t *testing.T, client *clientv3.Client) {
	idlePolls := 0
	etcdtest.Eventually(t, 5*time.Minute, "the problem is mended", func() bool {
		if list, _ := e.events.List(store.EventFilter{Types: []store.EventType{store.RemedyFailed}}); len(list) > 0 {
			_, _ = client.Delete(t.Context(), "/etcd-monitor/remedies")
		}
		_, err := client.Put(t.Context(), "works", "yes")
		locks, failed := client.Get(t.Context(), "/etcd-monitor/operation")
		if idlePolls++; err != nil || failed != nil || locks.Count > 0 || e.troubled() {
			idlePolls = 0
		}
		return idlePolls > 20
	})
}

// troubled reports whether the conditions of any policy hold now.
func (e *exporter) troubled() bool {
	view, err := e.w.View(e.t.Context(), "lab")
	return err != nil || !view.Verdict.HasQuorum.V || slices.ContainsFunc(e.s.Policies, func(p config.Policy) bool {
		_, holds := evaluate(&view, p)
		there := cluster.IsTrue(holds)
		return there
	})
}

// count writes increasing numbers until the returned function is called, which checks that no
// acknowledged one was lost.
func count(t *testing.T, client *clientv3.Client) func() {
	var all sync.WaitGroup
	end := make(chan struct{})
	last := 0
	all.Go(func() {
		for n := 1; ; n++ {
			select {
			case <-end:
				return
			case <-time.After(20 * time.Millisecond):
			}
			if _, err := client.Put(t.Context(), "count", strconv.Itoa(n)); err == nil {
				last = n
			}
		}
	})
	return func() {
		t.Helper()
		close(end)
		all.Wait()
		kv, err := client.Get(t.Context(), "count")
		etcdtest.OK(t, err)
		if n, err := strconv.Atoi(string(kv.Kvs[0].Value)); err != nil || n < last || last == 0 {
			t.Errorf("write %d was acknowledged, but the cluster has %d, %v", last, n, err)
		}
	}
}
