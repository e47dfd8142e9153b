package ops

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// withValue returns the metrics of a healthy member with one more value.
func withValue(name string) cluster.Digest {
	d := healthy(1).Digests[1]
	d.Values = append(slices.Clone(d.Values), cluster.DigestValue{Name: name, Value: 1})
	return d
}

// sender is a cluster in which one member has other metrics for a while. Like a real one, it observes with a delay.
type sender struct {
	*scripted

	member      cluster.ID
	metrics     cluster.Digest
	from, until time.Time
}

func (s *sender) digestAt(id cluster.ID, at time.Time) cluster.Digest {
	if id == s.member && !at.Before(s.from) && at.Before(s.until) {
		return s.metrics
	}
	return s.facts.Digests[id]
}

func (s *sender) observe(ctx context.Context) (Facts, error) {
	f, err := s.scripted.observe(ctx)
	f.Digests = map[cluster.ID]cluster.Digest{}
	for _, m := range f.Members {
		if d := s.digestAt(m.ID, time.Now().Add(-maxMetricsAge)); d.Values != nil {
			f.Digests[m.ID] = d
		}
	}
	return f, err
}

func (s *sender) freshDigests(context.Context, cluster.ID) map[cluster.ID]cluster.Digest {
	digests := map[cluster.ID]cluster.Digest{}
	for _, m := range s.facts.Members {
		if d := s.digestAt(m.ID, time.Now()); d.Values != nil {
			digests[m.ID] = d
		}
	}
	return digests
}

func TestNoDefragmentationStartsDuringSnapshot(t *testing.T) {
	const whole = "defragment 2, defragment 3, lead 2, defragment 1"
	backup, unreadable := withValue(cluster.DigestActiveSnapshots), cluster.Digest{}
	remedy := Remedy{
		Operation: Defragment{},
		Wanted:    func(context.Context, []Attempt) error { return nil },
		Helped:    func(context.Context) error { return nil },
	}

	for name, c := range map[string]struct {
		do      Operation
		member  cluster.ID
		metrics cluster.Digest
		lasts   time.Duration
		did     string
		failed  string        // part of the error
		waits   time.Duration // at least; without a value, it does not wait at all
	}{
		"no snapshot":                {do: Defragment{}, did: whole},
		"a short backup":             {do: Defragment{}, member: 3, metrics: backup, lasts: 15 * time.Second, did: whole, waits: 10 * time.Second},
		"a long backup":              {do: Defragment{}, member: 3, metrics: backup, lasts: time.Hour, did: "defragment 2", failed: "repeat this command"},
		"a snapshot for a follower":  {do: Defragment{}, member: 1, metrics: withValue(cluster.DigestSnapshotsToPeers), lasts: time.Hour, did: "defragment 2, defragment 3, lead 2", failed: "m1 is sending a snapshot"},
		"a backup of another member": {do: Defragment{Members: []string{"m2"}}, member: 3, metrics: backup, lasts: time.Hour, did: "defragment 2"},
		"no metrics":                 {do: Defragment{}, member: 3, metrics: unreadable, lasts: time.Hour, did: whole},
		"a remedy":                   {do: remedy, member: 3, metrics: backup, lasts: time.Hour, did: "defragment 2", failed: "m3 is sending a snapshot"},
		"a remedy without metrics":   {do: remedy, member: 3, metrics: unreadable, lasts: time.Hour, did: "defragment 2", failed: "unknown whether m3"},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				// The snapshot begins with the run, so the observations do not show it yet.
				start := time.Now()
				s := &sender{scripted: &scripted{facts: healthy(3)}, member: c.member, metrics: c.metrics, from: start, until: start.Add(c.lasts)}
				r := runner{client: s, timeouts: DefaultTimeouts}
				_, err := r.run(t.Context(), c.do, c.do.Plan(s.facts))

				if did := strings.Join(s.did, ", "); !strings.Contains(did, c.did) || strings.Count(did, "defragment") != strings.Count(c.did, "defragment") {
					t.Errorf("calls %q, want %q (%v)", did, c.did, err)
				}
				if (err == nil) != (c.failed == "") || err != nil && !strings.Contains(err.Error(), c.failed) || s.locked {
					t.Errorf("locked %t, error %v", s.locked, err)
				}
				if took := time.Since(start); err == nil && (took < c.waits || c.waits == 0 && took > 0) || took > time.Minute {
					t.Errorf("it took %v", took)
				}
			})
		})
	}
}

// TestLeaderHandsOverUnlessSnapshotIsRuledOut covers a database that is too small to need a transfer otherwise.
func TestLeaderHandsOverUnlessSnapshotIsRuledOut(t *testing.T) {
	unread := func(f *Facts) { delete(f.Digests, 1) }
	for name, c := range map[string]struct {
		planned, found Facts
		did            string
	}{
		"metrics":                {planned: healthy(3, small), found: healthy(3, small), did: "defragment 1"},
		"no metrics":             {planned: healthy(3, small, unread), found: healthy(3, small, unread), did: "lead 2, defragment 1"},
		"no metrics any more":    {planned: healthy(3, small), found: healthy(3, small, unread), did: "lead 2, defragment 1"},
		"one of two voters":      {planned: healthy(2, small, unread), found: healthy(2, small, unread), did: "lead 2, defragment 1"},
		"nobody to hand over to": {planned: healthy(1, small, unread), found: healthy(1, small, unread), did: "defragment 1"},
	} {
		o, s := Defragment{Members: []string{"m1"}, Outage: true}, &scripted{facts: c.found}
		r := runner{client: s}
		_, err := r.run(t.Context(), o, o.Plan(c.planned))
		if did := strings.Join(s.did, ", "); did != c.did || err != nil {
			t.Errorf("%s: calls %q, want %q (%v)", name, did, c.did, err)
		}
	}
}

// TestBackupDuringLeadershipTransferDelaysDefragmentation covers the transfer that the plan did not foresee.
func TestBackupDuringLeadershipTransferDelaysDefragmentation(t *testing.T) {
	s := &scripted{facts: healthy(3)}
	s.before = func(what string) error {
		switch what {
		case "defragment 2":
			s.facts.Leader.Leader = 3
		case "lead 1":
			s.facts.Digests[3] = withValue(cluster.DigestActiveSnapshots)
		}
		return nil
	}

	r := runner{client: s}
	_, err := r.run(t.Context(), Defragment{}, Defragment{}.Plan(s.facts))
	if did := strings.Join(s.did, ", "); did != "defragment 2, lead 1" || err == nil {
		t.Errorf("calls %q: %v", did, err)
	}
}

func TestDefragmentationWaitsForRealBackup(t *testing.T) {
	suite.Integration(t)
	onEveryRelease(t, etcdtest.Options{Members: 1}, func(t *testing.T, c *etcdtest.Cluster) {
		// The database must be larger than the buffers between etcd and the reader.
		etcdtest.OK(t, c.Put(t.Context(), 80, 512<<10))
		ours, client := open(t, c, "alice"), c.Client(t)
		ours.opts.Timeouts.Check = 2 * time.Second
		o := Defragment{Outage: true}
		p := planned(t, ours, o)

		backup, err := client.Snapshot(t.Context())
		etcdtest.OK(t, err)
		defer backup.Close()
		_, err = backup.Read(make([]byte, 1))
		etcdtest.OK(t, err)

		// Without the check, the member would stand still until the backup is abandoned.
		abandon := time.AfterFunc(time.Minute, func() { backup.Close() })
		result, err := ours.Run(t.Context(), o, p, nil)
		abandon.Stop()
		if err == nil || !strings.Contains(err.Error(), "is sending a snapshot") || len(result.Steps) > 0 {
			t.Fatalf("%+v, %v", result, err)
		}
		if advice := strings.Join(planned(t, ours, o).Advice, " "); !strings.Contains(advice, "is sending a snapshot") {
			t.Errorf("the plan advises %q", advice)
		}

		_, err = io.Copy(io.Discard, backup)
		etcdtest.OK(t, err)
		ours.opts.Timeouts.Check = time.Minute
		done(t, ours, o, p)
	})
}

func TestDefragmentationThatBecomesNeedlessDuringTransferIsNotCalledDone(t *testing.T) {
	s := &scripted{facts: healthy(3)}
	s.before = func(what string) error {
		switch what {
		case "defragment 2":
			s.facts.Leader.Leader = 3
		case "lead 1":
			status := s.facts.Member(3).Status
			status.DBSize = status.DBInUse
		}
		return nil
	}

	defragment := Defragment{
		Members: []string{"m2", "m3"},
		MinGain: 1,
	}
	r := runner{client: s}
	result, err := r.run(t.Context(), defragment, defragment.Plan(s.facts))
	etcdtest.OK(t, err)
	if did, last := strings.Join(s.did, ", "), result.Steps[len(result.Steps)-1]; did != "defragment 2, lead 1" || last.State != Needless {
		t.Errorf("calls %q, and the last step is %v", did, last.State)
	}
}
