package fleet

import (
	"context"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// viewsOfAllCallers returns what a scrape, the API and the page get for the cluster "c".
func viewsOfAllCallers(t *testing.T, f *Fleet) map[string]View {
	ctx, cancel := context.WithTimeout(t.Context(), roundTimeout)
	defer cancel()

	views := map[string]View{"Latest": f.Latest()[0], "Recent": f.Recent(ctx, time.Second)[0], "Views": f.Views(ctx)[0]}
	if view, running := f.PartialView("c"); running {
		views["PartialView"] = view
	}
	return views
}

func TestStaleResultsAreNotServedWhilePollingHangs(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := New(Options{})
		defer f.Stop()
		etcdtest.OK(t, f.Apply(settings(t, map[string]*fake.Cluster{"c": fake.New(t, 3)})))

		// After the first minute, rounds hang until the tenth.
		began, m := time.Now(), f.monitors[0]
		observer, err := observe.New(observe.Options{Cluster: m.cfg, OnRound: func(r observe.Round) {
			if time.Since(began) > time.Minute {
				time.Sleep(10*time.Minute - time.Since(began))
			}
			m.record(r)
		}})
		etcdtest.OK(t, err)
		m.observer.Close()
		m.observer, f.schedule.Probe.Samples = observer, 1
		f.Start()

		time.Sleep(2 * time.Minute)
		for caller, view := range viewsOfAllCallers(t, f) {
			v := view.Verdict
			if v.HasQuorum.OK || v.QuorumUnknown != "stuck" || len(v.Members) > 0 || view.Health.State != cluster.HealthUnknown {
				t.Errorf("%s: quorum %v (%s) with %d members: %s", caller, v.HasQuorum, v.QuorumUnknown, len(v.Members), view.Health.Summary())
			}
		}

		time.Sleep(8 * time.Minute)
		for caller, view := range viewsOfAllCallers(t, f) {
			if caller != "PartialView" && !cluster.IsTrue(view.Verdict.HasQuorum) {
				t.Errorf("%s has not recovered: %s", caller, view.Health.Summary())
			}
		}
	})
}

// The age of a stuck round's results is measured from its start, not from its end.
func TestQuorumCacheIgnoresHungRound(t *testing.T) {
	var q quorumCache
	now := time.Now()
	q.record(cluster.Verdict{Start: now.Add(-time.Minute), Took: time.Minute, HasQuorum: cluster.Known(true)})

	if v := q.fillIn(cluster.Verdict{Start: now, QuorumUnknown: cluster.UnknownDeadlineTooShort}); v.HasQuorum.OK {
		t.Error("the quorum of a minute ago is served")
	}
}

// hungDisk is a history whose reads ignore their deadline.
type hungDisk struct {
	store.Archive
	store.Keeper
}

func (hungDisk) Keep(...store.Record) {}

func (hungDisk) Records(context.Context, store.RecordFilter) ([]store.Record, error) {
	time.Sleep(time.Minute)
	return nil, nil
}

func TestHungHistoryStoreDoesNotBlockRounds(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := New(Options{Archive: hungDisk{}, Records: hungDisk{}})
		defer f.Stop()
		etcdtest.OK(t, f.Apply(settings(t, map[string]*fake.Cluster{"c": fake.New(t, 1)})))

		began := time.Now()
		for range 5 {
			if view := f.Views(t.Context())[0]; !cluster.IsTrue(view.Verdict.HasQuorum) {
				t.Error(view.Health.Summary())
			}
		}
		if took := time.Since(began); took >= 2*maxLoadWait {
			t.Errorf("five scrapes took %v", took)
		}
	})
}
