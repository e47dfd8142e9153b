package fleet

import (
	"fmt"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestKeyDropIsDetectedOnRealEtcd(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	testKeyDropOnEtcd(t, "")
}

// TestSoakKeyDropIsDetectedOnOldReleases does the same with older releases.
func TestSoakKeyDropIsDetectedOnOldReleases(t *testing.T) {
	suite.Soak(t, "takes a minute")
	for _, release := range []string{"3.4", "3.5", "3.6"} {
		t.Run(release, func(t *testing.T) { testKeyDropOnEtcd(t, etcdtest.Binary(t, release)) })
	}
}

// testKeyDropOnEtcd puts a cluster through events that resemble a mass deletion, and then through a
// real one.
func testKeyDropOnEtcd(t *testing.T, binary string) {
	t.Helper()
	ctx, c := t.Context(), etcdtest.New(t, etcdtest.Options{Members: 3, Binary: binary, LogLevel: "error"})
	createKeys(t, c, "/kept/", 300)
	createKeys(t, c, "/few/", 50)
	createKeys(t, c, "/app/", 200)
	backup, err := c.Snapshot(ctx)
	etcdtest.OK(t, err)
	createKeys(t, c, "/later/", 500)

	urls, err := config.ParseEndpoints(c.Endpoints(), false)
	etcdtest.OK(t, err)
	events := store.NewEvents(0, time.Now(), nil)
	f := New(Options{Events: events})
	t.Cleanup(f.Stop)
	etcdtest.OK(t, f.Apply(Settings{
		Clusters: []config.Cluster{{Name: "c", Endpoints: urls, DialTimeout: 5 * time.Second}},
		Schedule: Schedule{HealthInterval: time.Second, MetricsInterval: 300 * time.Millisecond, Digest: true},
	}))
	f.Start()

	falls := func() []store.Event {
		found, _ := events.List(store.EventFilter{Types: []store.EventType{store.KeysFell}})
		return found
	}
	quietAt := func(when string, keys float64) {
		t.Helper()
		awaitKeyCount(t, f, when, keys)
		if found := falls(); len(found) > 0 {
			t.Fatalf("%s: %+v", when, found)
		}
	}
	quietAt("at first", 1050)

	createKeys(t, c, "/burst/", 3000)
	quietAt("during a burst", 4050)
	etcdtest.OK(t, c.Member(1).Kill())
	etcdtest.OK(t, c.Member(1).Restart(ctx))
	quietAt("after a restart", 4050)
	deleteKeys(t, c, "/burst/")
	quietAt("after a burst", 1050)

	etcdtest.OK(t, c.Rewind(ctx, backup, 1_000_000))
	restored, err := c.Member(0).Metric(ctx, "etcd_debugging_mvcc_keys_total", nil)
	etcdtest.OK(t, err)
	if restored != 550 && restored != 551 { // etcd counts the entry that raises the revision
		t.Fatalf("%v keys were restored", restored)
	}
	quietAt("after a restore", restored)
	before := deleteKeys(t, c, "/few/")
	quietAt("after a small deletion", restored-50)

	after := deleteKeys(t, c, "/app/")
	etcdtest.Eventually(t, time.Minute, "the event", func() bool { return len(falls()) > 0 })
	found := falls()[0]
	if found.Data["keys_before"] != int64(restored) || found.Data["revision_before"] != before-1 || found.Severity != store.Warning {
		t.Errorf("got %+v, want a warning about %v keys at revision %d", found, restored, before-1)
	}

	// The metrics may have been read in the middle of the deletion.
	left, revision := found.Data["keys_after"].(int64), found.Data["revision_after"].(int64)
	if lost := int64(restored) - left; lost < 100 || lost > 250 || revision < before || revision > after {
		t.Errorf("got %+v, want up to 250 keys fewer at revision %d", found, after)
	}
	etcdtest.Eventually(t, time.Minute, "the view has the fall", func() bool { return f.Latest()[0].KeysLost == cluster.Known[int64](250) })
}

// awaitKeyCount waits until all members have that many keys, in several readings, so that these
// have been compared.
func awaitKeyCount(t *testing.T, f *Fleet, when string, keys float64) {
	t.Helper()
	readings := map[time.Time]bool{}
	etcdtest.Eventually(t, time.Minute, "the number of keys "+when, func() bool {
		v := f.Latest()[0]
		if len(v.Digests) != 3 || v.Verdict.VotersConfirmed != cluster.Known(3) || v.KeysLost == (cluster.Opt[int64]{}) {
			return false
		}
		for _, d := range v.Digests {
			if d.Value(cluster.DigestKeys) != cluster.Known(keys) {
				return false
			}
		}

		readings[v.Digests[0].At] = true
		return len(readings) >= 3
	})
}

// createKeys creates n keys, which must be a multiple of 50.
func createKeys(t *testing.T, c *etcdtest.Cluster, prefix string, n int) {
	t.Helper()
	client := c.Client(t, c.Endpoints()...)
	for from := 0; from < n; from += 50 {
		puts := make([]clientv3.Op, 50)
		for i := range puts {
			puts[i] = clientv3.OpPut(fmt.Sprint(prefix, from+i), "value")
		}
		_, err := client.Txn(t.Context()).Then(puts...).Commit()
		etcdtest.OK(t, err)
	}
}

// deleteKeys deletes a prefix and returns the revision of the deletion.
func deleteKeys(t *testing.T, c *etcdtest.Cluster, prefix string) int64 {
	t.Helper()
	answer, err := c.Client(t, c.Endpoints()...).Delete(t.Context(), prefix, clientv3.WithPrefix())
	etcdtest.OK(t, err)
	return answer.Header.Revision
}
