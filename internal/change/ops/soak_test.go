package ops

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// number returns the value of an environment variable, or def.
func number(t testing.TB, variable string, def int) int {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return def
	}
	n, err := strconv.Atoi(text)
	etcdtest.OK(t, err)
	return n
}

// TestSoakDefragment defragments clusters of every release, a hundred times in
// total, under load, while members are killed, frozen and cut off.
// ETCD_MONITOR_DEFRAGS and ETCD_MONITOR_DEFRAG_MIB make it smaller,
// ETCD_MONITOR_RELEASES selects releases.
func TestSoakDefragment(t *testing.T) {
	suite.Soak(t, "takes an hour")
	releases := []string{"3.4", "3.5", "3.6", "3.7"}
	if only := os.Getenv("ETCD_MONITOR_RELEASES"); only != "" {
		releases = strings.Split(only, ",")
	}
	for _, release := range releases {
		t.Run(release, func(t *testing.T) {
			o := etcdtest.Options{Proxied: true, LogLevel: "info", QuotaBytes: 4 << 30}
			if release != "3.7" {
				o.Binary = etcdtest.Binary(t, release)
			}
			soak(t, etcdtest.New(t, o), (number(t, "ETCD_MONITOR_DEFRAGS", 100)+len(releases)-1)/len(releases))
		})
	}
}

// soak repeats defragmentations until that many members were defragmented, and
// checks that nothing went wrong.
func soak(t *testing.T, c *etcdtest.Cluster, wanted int) {
	fill(t, c, max(number(t, "ETCD_MONITOR_DEFRAG_MIB", 500)/8, 1))
	writes := write(t, c)
	disturbed := disturb(t, c)
	var mu sync.Mutex // guards done
	done := 0
	var all sync.WaitGroup
	for i, by := range []string{"alice", "bob"} { // two operators who are not aware of each other
		random := rand.New(rand.NewPCG(suite.Seed(t), uint64(i+1)))
		all.Go(func() {
			ours := open(t, c, by)
			ours.opts.Timeouts.Settle = time.Minute
			for {
				n := once(t, ours)
				mu.Lock()
				done += n
				end := done >= wanted || t.Failed()
				mu.Unlock()
				if end || !background.Sleep(t.Context(), time.Duration(random.IntN(1000))*time.Millisecond) {
					return
				}
			}
		})
	}
	all.Wait()
	troubles := disturbed()
	writes(t)
	if n := c.CheckSerialDefrags(t, troubles); n < wanted {
		t.Errorf("the members' logs show %d defragmentations, want %d", n, wanted)
	}
	ours := open(t, c, "carol")
	_, err := ours.Observe(t.Context())
	etcdtest.OK(t, err)
	etcdtest.OK(t, clean(t.Context(), ours))
	left, err := c.Client(t).Get(t.Context(), "/etcd-monitor", clientv3.WithPrefix(), clientv3.WithKeysOnly())
	etcdtest.OK(t, err)
	if left.Count > 0 {
		t.Errorf("left behind: %s", left.Kvs[0].Key)
	}
}

// once tries to defragment the cluster, and returns how many members were
// defragmented. While a member is in trouble, the operation must be refused.
func once(t *testing.T, c *Cluster) int {
	f, err := c.Observe(t.Context())
	if err != nil {
		return 0
	}
	o := Defragment{}
	p := o.Plan(f)
	if !p.Allowed() {
		return 0
	}
	r, err := c.Run(t.Context(), o, p, nil)
	if err != nil {
		t.Logf("%s: %v", c.opts.By, err)
	}
	if _, standing := errors.AsType[blockedError](err); standing { // an operator checks the cluster and releases the lock
		dead, err := c.Holders(t.Context())
		etcdtest.OK(t, err)
		etcdtest.OK(t, c.Unlock(t.Context(), dead))
	}
	n := 0
	for _, s := range r.Steps {
		if s.Action == Defrag && s.State == Done {
			n++
		}
	}
	return n
}

// write writes increasing numbers until the returned function is called. That
// function checks that no acknowledged write was lost.
func write(t *testing.T, c *etcdtest.Cluster) func(*testing.T) {
	client := c.Client(t)
	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	last := make([]int, 8)
	for w := range last {
		all.Go(func() {
			for n := 1; ctx.Err() == nil; n++ {
				one, stop := context.WithTimeout(ctx, 5*time.Second)
				if _, err := client.Put(one, fmt.Sprintf("/soak/%d", w), strconv.Itoa(n)); err == nil {
					last[w] = n
				}
				stop()
			}
		})
	}
	return func(t *testing.T) {
		cancel()
		all.Wait()
		for w, n := range last {
			resp, err := client.Get(t.Context(), fmt.Sprintf("/soak/%d", w))
			etcdtest.OK(t, err)
			if got, _ := strconv.Atoi(string(resp.Kvs[0].Value)); got < n {
				t.Errorf("a write was lost: %d was acknowledged, %d is there", n, got)
			}
		}
		t.Logf("acknowledged writes: %d", last)
	}
}

// disturb breaks one member after the other until the returned function is
// called, which returns when each one was broken.
func disturb(t *testing.T, c *etcdtest.Cluster) func() []etcdtest.Outage {
	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	var list []etcdtest.Outage
	random := suite.Random(t)
	all.Go(func() {
		for background.Sleep(ctx, time.Duration(5+random.IntN(15))*time.Second) {
			i := random.IntN(3)
			m := c.Member(i)
			s := etcdtest.Outage{Member: m.Name(), From: time.Now()}
			lasting := time.Duration(1+random.IntN(8)) * time.Second
			var err error
			switch random.IntN(3) {
			case 0:
				err = m.Kill()
				time.Sleep(lasting)
				err = errors.Join(err, restart(t, c, m))
			case 1:
				err = m.Freeze()
				time.Sleep(lasting)
				err = errors.Join(err, m.Thaw())
			case 2:
				err = c.Isolate(i, etcdtest.Blackhole)
				time.Sleep(lasting)
				c.Heal()
			}
			if err != nil {
				t.Errorf("disturb %s: %v", m.Name(), err)
			}
			s.To = time.Now()
			list = append(list, s)
		}
	})
	return func() []etcdtest.Outage {
		cancel()
		all.Wait()
		return list
	}
}

// restart restarts a member that was killed. On a busy machine, one with much data
// takes longer than Restart waits.
func restart(t *testing.T, c *etcdtest.Cluster, m *etcdtest.Member) error {
	err := m.Restart(t.Context())
	if !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	client := c.Client(t, m.ClientURL())
	for end := time.Now().Add(5 * time.Minute); err != nil && time.Now().Before(end); {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		_, err = client.Get(ctx, "/soak")
		cancel()
	}
	return err
}

// TestSoakDefragOutageComparedWithEtcdctl compares for how long no client can write during our defragmentation and
// during etcdctl defrag --cluster. The latter takes the members in the order of the list. By
// default it waits 5 s for each and then continues with the next one, even if the previous one is
// still blocked. Then all writes fail, whatever member they use. With smaller databases than here,
// or faster disks, there is hardly a difference. Clients of a single member wait until it is
// defragmented, either way.
func TestSoakDefragOutageComparedWithEtcdctl(t *testing.T) {
	suite.Soak(t, "takes measurements")
	c := etcdtest.New(t, etcdtest.Options{QuotaBytes: 4 << 30})
	ours := open(t, c, "alice")
	_, err := ours.Observe(t.Context())
	etcdtest.OK(t, err)
	var outage [2]time.Duration
	overlap := false // etcdctl did not wait for a member
	ways := []struct {
		name string
		run  func()
	}{
		{"ctl defrag", func() {
			o := Defragment{}
			f, err := ours.Observe(t.Context())
			etcdtest.OK(t, err)
			_, err = ours.Run(t.Context(), o, o.Plan(f), nil)
			etcdtest.OK(t, err)
		}},
		{"etcdctl defrag --cluster", func() {
			client := c.Client(t)
			for _, url := range c.Endpoints() {
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				if _, err := client.Defragment(ctx, url); err != nil {
					overlap = true
				}
				cancel()
			}
		}},
	}
	for round := range 2 * number(t, "ETCD_MONITOR_ROUNDS", 2) {
		way := (round + round/2) % 2 // each one goes first equally often
		forget(t, c)                 // otherwise the second one would have twice as much to do
		fill(t, c, max(number(t, "ETCD_MONITOR_DEFRAG_MIB", 2000)/8, 1))
		writes, renewals, none := waited(t, c, ways[way].run)
		outage[way] = max(outage[way], none)
		t.Logf("%s: by member, writes waited %v, lease renewals %v; no write succeeded for %v", ways[way].name, writes, renewals, none)
	}
	if outage[0] > leaderTransferSeconds*time.Second { // leases expire
		t.Errorf("no write succeeded for %s", outage[0])
	}
	if overlap && outage[0] >= outage[1] {
		t.Errorf("no write succeeded for %s, and for %s with etcdctl", outage[0], outage[1])
	}
}

// forget compacts the whole history of the cluster.
func forget(t *testing.T, c *etcdtest.Cluster) {
	client := c.Client(t)
	now, err := client.Put(t.Context(), "/wait", "x")
	etcdtest.OK(t, err)
	_, err = client.Compact(t.Context(), now.Header.Revision, clientv3.WithCompactPhysical())
	etcdtest.OK(t, err)
}

// waited returns the total time that writes and lease renewals had to wait at
// each member while act ran, and the longest time without any successful write.
// Waits below 100 ms do not count.
func waited(t *testing.T, c *etcdtest.Cluster, act func()) (writes, renewals []time.Duration, outage time.Duration) {
	var mu sync.Mutex // guards last and outage
	last := time.Now()
	written := func() {
		mu.Lock()
		defer mu.Unlock()
		outage, last = max(outage, time.Since(last)), time.Now()
	}
	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	retry := func(sum *time.Duration, call func() error) {
		for ctx.Err() == nil {
			began := time.Now()
			for err := errors.New("not tried"); err != nil && t.Context().Err() == nil; { // clients retry, and keep waiting
				err = call()
			}
			if took := time.Since(began); took > 100*time.Millisecond {
				*sum += took
			}
			background.Sleep(ctx, 5*time.Millisecond)
		}
	}
	writes, renewals = make([]time.Duration, len(c.Members())), make([]time.Duration, len(c.Members()))
	for i, m := range c.Members() {
		client := c.Client(t, m.ClientURL())
		lease, err := client.Grant(t.Context(), 600)
		etcdtest.OK(t, err)
		all.Go(func() {
			retry(&writes[i], func() error {
				_, err := client.Put(t.Context(), fmt.Sprintf("/wait/%d", i), "x")
				if err == nil {
					written()
				}
				return err
			})
		})
		all.Go(func() {
			retry(&renewals[i], func() error { _, err := client.KeepAliveOnce(t.Context(), lease.ID); return err })
		})
	}
	act()
	cancel()
	all.Wait()
	return writes, renewals, outage
}
