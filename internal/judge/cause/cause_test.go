package cause

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const ms = 0.001

// syncs returns the increase of a histogram with etcd's buckets. Its arguments are pairs of a count
// and seconds.
func syncs(pairs ...float64) cluster.DigestIncrease {
	var i cluster.DigestIncrease
	for upper := 0.001; upper < 9; upper *= 2 {
		i.Buckets = append(i.Buckets, cluster.DigestBucket{Upper: upper})
	}
	for pair := range slices.Chunk(pairs, 2) {
		count, seconds := uint64(pair[0]), pair[1]
		i.Count, i.Sum = i.Count+count, i.Sum+pair[0]*seconds
		for n := range i.Buckets {
			if seconds <= i.Buckets[n].Upper {
				i.Buckets[n].Count += count
			}
		}
	}
	return i
}

// probes summarizes reads, which are given like those of syncs.
func probes(pairs ...float64) Probes {
	var all []time.Duration
	for pair := range slices.Chunk(pairs, 2) {
		all = append(all, slices.Repeat([]time.Duration{time.Duration(pair[1] * float64(time.Second))}, int(pair[0]))...)
	}
	return ProbesOf(all, 0)
}

// scene is a cluster of three members at rest, in a period of 20 seconds. The leader is a.
type scene struct {
	Evidence
	a, b, c    *Member
	la, lb, lc *Load
}

func judgeScene(change func(*scene)) (Verdict, bool) {
	s := scene{Limits: Limits{Read: 0.1, FsyncP99: 0.1}}
	loads := make([]Load, 3)
	for i, label := range []string{"a", "b", "c"} {
		loads[i] = Load{
			Period: 20, Keys: cluster.Known(5e4), Watchers: cluster.Known(1e3),
			Fsyncs: syncs(400, 2*ms), Commits: syncs(150, 4*ms), CPU: cluster.Known(0.05), Cores: cluster.Known(4.0),
			Proposals: cluster.Known(20.0), Puts: cluster.Known(20.0), WrittenBytes: cluster.Known(2e4), Ranges: cluster.Known(20.0),
			SentBytes: cluster.Known(1e5), WatchEvents: cluster.Known(20.0), SlowRequests: cluster.Known(0.0),
		}
		s.Members = append(s.Members, Member{
			Label: label, Leader: i == 0, Load: cluster.Known(Load{}), Serializable: probes(20, ms), Linearizable: probes(20, 2*ms),
		})
	}
	s.a, s.b, s.c, s.la, s.lb, s.lc = &s.Members[0], &s.Members[1], &s.Members[2], &loads[0], &loads[1], &loads[2]
	change(&s)

	for i, l := range loads {
		l.FsyncBusy, l.CommitBusy, l.FsyncP99 = cluster.Known(l.Fsyncs.Sum/20), cluster.Known(l.Commits.Sum/20), l.Fsyncs.Quantile(0.99)
		if s.Members[i].Load.OK {
			s.Members[i].Load = cluster.Known(l)
		}
	}
	return Judge(s.Evidence, time.Now())
}

// allSlow makes every linearizable read slow, as any trouble of the leader does.
func (s *scene) allSlow() {
	for i := range s.Members {
		s.Members[i].Linearizable = probes(20, 250*ms)
	}
}

// inRegions puts the members 62 ms apart. The followers then count every linearizable read as a slow request.
func (s *scene) inRegions(readLimit float64) {
	s.Limits.Read = readLimit
	s.a.Linearizable = probes(20, 63*ms)
	s.b.Linearizable, s.c.Linearizable = probes(15, 125*ms, 5, 240*ms), probes(20, 125*ms)
	s.lb.SlowRequests, s.lc.SlowRequests = cluster.Known(420.0), cluster.Known(420.0)
}

func slowedDisk(m *Member, l *Load) {
	l.Fsyncs, l.Commits = syncs(120, 150*ms), syncs(50, 300*ms)
	m.Serializable, m.Linearizable = probes(5, ms, 15, 200*ms), probes(20, 500*ms)
}

func throttled(m *Member, l *Load) {
	l.Fsyncs, l.Commits = syncs(200, 2*ms, 60, 150*ms), syncs(60, 4*ms, 40, 150*ms)
	m.Serializable, m.Linearizable = probes(3, ms, 17, 110*ms), probes(20, 200*ms)
}

// logins keep the only core of a member busy.
func logins(m *Member, l *Load) {
	l.CPU, l.Cores, l.SlowRequests = cluster.Known(0.98), cluster.Known(1.0), cluster.Known(30.0)
	l.Calls = []cluster.Rate{{Name: "KV/Range", PerSecond: 20}, {Name: "Auth/Authenticate", PerSecond: 15}}
	m.Serializable, m.Linearizable = probes(2, 10*ms, 18, 60*ms), probes(20, 300*ms)
}

// busy gives the cluster many small writes, which it can take.
func busy(s *scene) {
	for _, l := range []*Load{s.la, s.lb, s.lc} {
		l.Proposals, l.Puts, l.WrittenBytes = cluster.Known(1500.0), cluster.Known(1500.0), cluster.Known(5e5)
	}
}

func flood(s *scene) {
	s.allSlow()
	for _, l := range []*Load{s.la, s.lb, s.lc} {
		l.Proposals, l.Puts, l.WrittenBytes = cluster.Known(3e3), cluster.Known(3e3), cluster.Known(5e7)
	}
}

func TestJudgeIdentifiesCauseOfSlowness(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*scene)
		want   string // the findings, as kind:member
		says   string
		figure string
	}{
		{name: "at rest", change: func(*scene) {}},
		{name: "a high load that is served quickly", change: func(s *scene) { s.la.Proposals, s.la.SentBytes = cluster.Known(5e3), cluster.Known(1e8) }},
		{name: "a member that is down is not slow", change: func(s *scene) { *s.c = Member{Label: "c", Down: true, Serializable: Probes{TimedOut: 9}} }},

		{name: "distant regions within the limit", change: func(s *scene) { s.inRegions(500 * ms) }},
		{name: "distant regions beyond the limit", want: "network:", change: func(s *scene) { s.inRegions(100 * ms) }},
		{name: "distant regions with some reads beyond the limit", want: "network:", change: func(s *scene) { s.inRegions(200 * ms) }},
		{name: "distant regions with more slow requests than reads", want: "unknown:", change: func(s *scene) {
			s.inRegions(500 * ms)
			s.lb.SlowRequests = cluster.Known(600.0)
		}},

		{name: "slow disk of a follower", want: "disk:b", says: "150 ms on average", change: func(s *scene) { slowedDisk(s.b, s.lb) }},
		{name: "slow disk of the leader is not the network", want: "disk:a", change: func(s *scene) { s.allSlow(); slowedDisk(s.a, s.la) }},
		{name: "slow disks of both followers", want: "disk:b disk:c", change: func(s *scene) { s.allSlow(); slowedDisk(s.b, s.lb); slowedDisk(s.c, s.lc) }},
		{name: "one long fsync", want: "disk:a", says: "stalled", change: func(s *scene) { s.la.Fsyncs, s.Election = syncs(300, 2*ms, 1, 5), true }},
		{name: "a disk that hangs", want: "disk:b", says: "hung", change: func(s *scene) {
			s.lb.Fsyncs, s.lb.Commits, s.b.Serializable, s.b.Linearizable = syncs(), syncs(), Probes{TimedOut: 8}, Probes{TimedOut: 4}
		}},
		{name: "a compaction is long on a slow disk", want: "disk:b", change: func(s *scene) { slowedDisk(s.b, s.lb); s.lb.Compaction = 4 }},
		{name: "a short hash excuses no stall", want: "disk:b", change: func(s *scene) {
			s.lb.Hashing, s.lb.Commits, s.b.Serializable = 0.3, syncs(100, 4*ms, 1, 4), probes(19, ms, 1, 1.9)
		}},

		{name: "a throttled process measures slow syncs", want: "cpu:b", change: func(s *scene) { throttled(s.b, s.lb) }},
		{name: "a throttled leader is not the network", want: "cpu:a", change: func(s *scene) { s.allSlow(); throttled(s.a, s.la) }},
		{name: "all cores are busy", want: "cpu:b", change: func(s *scene) { s.lb.CPU, s.b.Linearizable = cluster.Known(3.9), probes(10, 2*ms, 10, 150*ms) }},

		{name: "distant members", want: "network:", change: (*scene).allSlow},
		{name: "one distant follower", want: "network:c", change: func(s *scene) { s.c.Linearizable = probes(20, 250*ms) }},
		{name: "a member far from us", want: "network:c", says: "etcd-monitor", change: func(s *scene) {
			s.c.Serializable, s.c.Linearizable = probes(20, 220*ms), probes(20, 222*ms)
		}},
		{name: "one fast read of either kind clears the way to a member", want: "unknown:", change: func(s *scene) {
			s.c.Serializable, s.c.Linearizable = probes(20, 220*ms), probes(1, 20*ms, 19, 222*ms)
		}},
		{name: "a few syncs are slow, too few for a percentile", want: "disk:b", says: "slow at times: 7 of 81 syncs", change: func(s *scene) {
			s.b.Linearizable = probes(16, 2*ms, 4, 380*ms)
			s.lb.Fsyncs, s.lb.Commits, s.b.Serializable = syncs(39, ms, 2, 400*ms), syncs(35, 2*ms, 5, 400*ms), probes(18, ms, 2, 300*ms)
		}},
		{name: "too few syncs, all slow", want: "unknown:", says: "the few syncs on b were slow", change: func(s *scene) {
			s.b.Linearizable = probes(16, 2*ms, 4, 200*ms)
			s.lb.Fsyncs, s.lb.Commits = syncs(2, 209*ms), syncs(1, 200*ms)
		}},
		{name: "two slow syncs prove nothing", want: "unknown:", change: func(s *scene) {
			s.b.Linearizable = probes(16, 2*ms, 4, 380*ms)
			s.lb.Fsyncs, s.lb.Commits = syncs(39, ms, 1, 400*ms), syncs(35, 2*ms, 1, 400*ms)
		}},
		{name: "a member is cut off", want: "network:c", says: "cut off", change: func(s *scene) { s.c.Isolated = true }},
		{name: "no leader, and no metrics of that member", want: "unknown:", says: "metrics of c", change: func(s *scene) {
			s.c.Isolated, s.c.Load = true, cluster.Opt[Load]{}
		}},
		{name: "no leader, and a process that hardly runs", want: "unknown:", says: "paused", change: func(s *scene) {
			s.c.Isolated, s.c.Serializable = true, probes(2, ms, 2, 1.5)
		}},
		{name: "syncs that hang on a majority are in no histogram", want: "unknown:", says: "stalled disks", change: func(s *scene) {
			s.a.Leader, s.a.Isolated, s.b.Isolated, s.c.Isolated = false, true, true, true
			s.lb.Fsyncs, s.lb.Commits, s.lc.Fsyncs, s.lc.Commits = syncs(), syncs(), syncs(), syncs()
		}},
		{name: "a slow follower without metrics", want: "unknown:", says: "metrics of c", change: func(s *scene) {
			s.c.Linearizable, s.c.Load = probes(20, 300*ms), cluster.Opt[Load]{}
		}},

		{name: "large responses", want: "large_reads:b", change: func(s *scene) { throttled(s.b, s.lb); s.lb.SentBytes = cluster.Known(2e8) }},
		{name: "reads that only count", want: "large_reads:b", change: func(s *scene) {
			s.lb.CPU, s.lb.RangeBusy, s.lb.SlowRequests = cluster.Known(1.5), cluster.Known(1.4), cluster.Known(40.0)
		}},
		{name: "CPU time without a reader", want: "cpu:b", change: func(s *scene) {
			throttled(s.b, s.lb)
			s.lb.CPU, s.lb.Ranges, s.lb.SlowRequests = cluster.Known(0.3), cluster.Known(0.0), cluster.Known(9.0)
		}},
		{name: "reads that only count, before etcd 3.6", want: "large_reads:b", change: func(s *scene) {
			s.lb.CPU, s.lb.SlowRequests, s.lb.Calls = cluster.Known(1.5), cluster.Known(40.0), []cluster.Rate{{Name: "KV/Range", PerSecond: 20}}
		}},
		{name: "logins beside a few reads", want: "cpu:b", figure: "Auth/Authenticate 15", change: func(s *scene) { logins(s.b, s.lb) }},
		{name: "logins delay small reads", want: "cpu:b", change: func(s *scene) { logins(s.b, s.lb); s.lb.RangeBusy = cluster.Known(2.0) }},
		{name: "logins delay syncs", want: "cpu:b", change: func(s *scene) { logins(s.b, s.lb); s.lb.Fsyncs = syncs(200, 80*ms) }},
		{name: "logins delay syncs on a shared host", want: "unknown:", figure: "Auth/Authenticate", change: func(s *scene) {
			logins(s.b, s.lb)
			s.lb.Fsyncs, s.lb.CPU, s.lb.Cores = syncs(200, 20*ms), cluster.Known(0.5), cluster.Known(8.0)
		}},
		{name: "logins on the leader are not the network", want: "cpu:a", change: func(s *scene) { s.allSlow(); logins(s.a, s.la) }},
		{name: "a small database has no long reads", want: "unknown:", change: func(s *scene) {
			s.lb.CPU, s.lb.RangeBusy, s.lb.SlowRequests, s.lb.Keys = cluster.Known(1.5), cluster.Known(1.4), cluster.Known(40.0), cluster.Known(10.0)
		}},
		{name: "watchers that catch up are no readers", want: "unknown:", figure: "200 events", change: func(s *scene) {
			s.lb.SentBytes, s.lb.WatchEvents, s.lb.Watchers, s.lb.SlowRequests = cluster.Known(2e7), cluster.Known(200.0), cluster.Known(2.0), cluster.Known(9.0)
		}},
		{name: "the events of watches are no reads", want: "unknown:", change: func(s *scene) {
			s.lb.SentBytes, s.lb.WatchEvents, s.lb.SlowRequests = cluster.Known(2e7), cluster.Known(2e4), cluster.Known(9.0)
		}},
		{name: "a backup is no read", want: "maintenance:b", change: func(s *scene) {
			s.lb.SentBytes, s.lb.SendingSnapshot, s.lb.SlowRequests = cluster.Known(2e8), true, cluster.Known(9.0)
		}},

		{name: "a flood", want: "writes:", change: flood},
		{name: "a flood slows all disks", want: "writes:", change: func(s *scene) {
			flood(s)
			s.la.Fsyncs, s.lb.Fsyncs, s.lc.Fsyncs = syncs(300, 40*ms), syncs(300, 50*ms), syncs(300, 30*ms)
		}},
		{name: "a flood on a small machine", want: "writes:", change: func(s *scene) {
			s.a.Linearizable = probes(2, 50*ms, 18, 900*ms)
			s.la.Proposals, s.la.Puts, s.la.WrittenBytes, s.lb.Pending = cluster.Known(250.0), cluster.Known(250.0), cluster.Known(4e6), cluster.Known(400.0)
		}},
		{name: "writes queue up behind a slow network", want: "network:", change: func(s *scene) {
			s.allSlow()
			s.la.Proposals, s.lb.Pending = cluster.Known(400.0), cluster.Known(200.0)
		}},
		{name: "too many bytes for the network to be blamed", want: "unknown:", change: func(s *scene) { s.allSlow(); s.la.WrittenBytes = cluster.Known(4e6) }},
		{name: "too long a queue for the network to be blamed", want: "unknown:", change: func(s *scene) {
			s.allSlow()
			s.la.Proposals, s.lb.Pending = cluster.Known(250.0), cluster.Known(400.0)
		}},
		{name: "leases are no writes", want: "unknown:", figure: "Lease/LeaseGrant 3000", change: func(s *scene) {
			s.allSlow()
			s.la.Proposals, s.la.Calls = cluster.Known(3e3), []cluster.Rate{{Name: "Lease/LeaseGrant", PerSecond: 3e3}}
		}},
		{name: "usual writes and the slow disk of a follower", want: "disk:b", change: func(s *scene) { busy(s); slowedDisk(s.b, s.lb) }},
		{name: "usual writes and the slow disk of the leader", want: "disk:a", change: func(s *scene) { busy(s); s.allSlow(); slowedDisk(s.a, s.la) }},
		{name: "a flood and a slow disk", want: "disk:b writes:", change: func(s *scene) { flood(s); slowedDisk(s.b, s.lb) }},

		{name: "a defragmentation has a long commit", want: "maintenance:b", change: func(s *scene) {
			s.lb.Defragmentation, s.lb.Commits, s.b.Serializable = 3, syncs(100, 4*ms, 1, 1), probes(19, ms, 1, 1.9)
		}},
		{name: "a defragmentation is running", want: "maintenance:b", change: func(s *scene) { s.lb.Defragmenting, s.b.Down = true, true }},
		{name: "a large compaction", want: "maintenance:a", change: func(s *scene) { s.allSlow(); s.la.Compaction, s.la.CPU = 9, cluster.Known(0.8) }},

		{name: "nothing waited for a hash", want: "disk:b", change: func(s *scene) { slowedDisk(s.b, s.lb); s.lc.Hashing = 0.3 }},
		{name: "a short hash explains no steady delay", want: "network:", change: func(s *scene) { s.allSlow(); s.la.Hashing = 0.3 }},
		{name: "a slow disk and a busy process elsewhere", want: "disk:b cpu:c", change: func(s *scene) { slowedDisk(s.b, s.lb); s.lc.CPU = cluster.Known(3.9) }},
		{name: "lost packets on our way", want: "unknown:", change: func(s *scene) {
			s.b.Serializable, s.b.Linearizable = probes(12, ms, 8, 200*ms), probes(12, 2*ms, 8, 200*ms)
		}},
		{name: "a queue is no distance", want: "unknown:", change: func(s *scene) { s.c.Linearizable = probes(2, 50*ms, 18, 900*ms) }},
		{name: "no fsync is above the limit", change: func(s *scene) { s.lb.Fsyncs = syncs(380, 2*ms, 20, 70*ms) }},
		{name: "a percentile is only as high as its bucket begins", want: "disk:b", says: "128 ms or longer", change: func(s *scene) {
			s.lb.Fsyncs = syncs(380, 2*ms, 20, 130*ms)
		}},

		{name: "a slow disk and distant members", want: "disk:b network:", change: func(s *scene) { s.allSlow(); slowedDisk(s.b, s.lb) }},

		{name: "a process that was paused in an fsync", want: "unknown:", says: "paused", change: func(s *scene) {
			s.lb.Fsyncs, s.b.Serializable.TimedOut = syncs(300, 2*ms, 1, 5), 2
		}},
		{name: "the delay may be ours", want: "unknown:", change: func(s *scene) {
			for i := range s.Members {
				s.Members[i].Serializable, s.Members[i].Linearizable = probes(5, ms, 15, 150*ms), probes(5, 2*ms, 15, 150*ms)
			}
		}},
		{name: "without metrics a slow disk looks like the network", want: "unknown:", says: "metrics of a, b and c", change: func(s *scene) {
			s.allSlow()
			s.a.Load, s.b.Load, s.c.Load = cluster.Opt[Load]{}, cluster.Opt[Load]{}, cluster.Opt[Load]{}
		}},
		{name: "the old leader has stopped", want: "unknown:", says: "c stopped responding", change: func(s *scene) { s.Election, s.c.Down = true, true }},
		{name: "a short hash excuses no long fsync", want: "disk:a", change: func(s *scene) { s.la.Hashing, s.la.Fsyncs = 0.3, syncs(300, 2*ms, 1, 5) }},
		{name: "unknown disks of peers acquit no disk", want: "disk:a writes:", change: func(s *scene) {
			flood(s)
			slowedDisk(s.a, s.la)
			s.b.Load, s.c.Load = cluster.Opt[Load]{}, cluster.Opt[Load]{}
		}},
		{name: "the usual distance causes no election", want: "unknown:", change: func(s *scene) { s.Election, s.a.Linearizable = true, probes(20, 40*ms) }},
		{name: "the usual load causes no restart", want: "unknown:", says: "c restarted", change: func(s *scene) {
			flood(s)
			s.Election, s.c.Restarted = true, true
		}},
		{name: "too few probes", want: "unknown:", says: "too few latency probes of c", change: func(s *scene) { s.Election, s.c.Serializable = true, probes(2, ms) }},
		{name: "the leadership was moved", want: "unknown:", says: "on purpose", change: func(s *scene) { s.Election = true }},
	} {
		t.Run(c.name, func(t *testing.T) {
			v, slow := judgeScene(c.change)
			var got []string
			for _, f := range v.Findings {
				got = append(got, string(f.Kind)+":"+f.Member)
				if f.Kind != Unknown && len(f.Figures) == 0 {
					t.Errorf("%q has no figures", f.Text)
				}
			}

			if slow != (c.want != "") || strings.Join(got, " ") != c.want {
				t.Fatalf("got %+v, want %q", v, c.want)
			}
			if slow && (v.Symptom == "" || !strings.Contains(v.Findings[0].Text, c.says)) {
				t.Errorf("got %+v, want a symptom and %q", v, c.says)
			}
			if slow && !strings.Contains(strings.Join(v.Findings[0].Figures, "\n"), c.figure) {
				t.Errorf("got %+v, want the figure %q", v, c.figure)
			}

			// No cause wins by its place in the list.
			slices.Reverse(patterns)
			reversed, _ := judgeScene(c.change)
			slices.Reverse(patterns)
			missing := func(f Finding) bool { return !slices.ContainsFunc(reversed.Findings, f.sameCause) }
			if len(reversed.Findings) != len(v.Findings) || slices.ContainsFunc(v.Findings, missing) {
				t.Errorf("in another order, the signs give %+v", reversed)
			}
		})
	}
}

func TestLoadCallsExcludeOurOwnRequests(t *testing.T) {
	digest := func(at time.Time, n float64) cluster.Digest {
		d := cluster.Digest{At: at, Values: []cluster.DigestValue{{Name: cluster.DigestRanges, Value: 3 * n}}}
		for _, labels := range [][]string{
			{"etcdserverpb.Auth", "Authenticate", "OK"},
			{"etcdserverpb.Auth", "Authenticate", "InvalidArgument"},
			{"etcdserverpb.KV", "Range", "OK"},
			{"etcdserverpb.Maintenance", "Status", "OK"},
			{"v3lockpb.Lock", "Lock", "OK"},
		} {
			d.Values = append(d.Values, cluster.DigestValue{Name: cluster.DigestGRPCRequests, Labels: labels, Value: n})
		}
		return KeepLoadMetrics(d)
	}
	at := time.Now()

	got := LoadBetween(digest(at, 100), digest(at.Add(10*time.Second), 120), 60).Calls
	if want := []cluster.Rate{{Name: "Auth/Authenticate", PerSecond: 4}, {Name: "Lock/Lock", PerSecond: 2}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// KeepLoadMetrics must keep every metric that LoadBetween reads.
func TestTrimmedDigestKeepsMetricsNeededForLoad(t *testing.T) {
	at := time.Now()
	digest := func(at time.Time, value float64) cluster.Digest {
		d := cluster.Digest{At: at, Values: []cluster.DigestValue{{Name: cluster.DigestOpenFDs, Value: 1}}}
		for _, name := range loadMetrics {
			d.Values = append(d.Values, cluster.DigestValue{Name: name, Value: value})
		}
		return KeepLoadMetrics(d)
	}
	before, after := digest(at, 100), digest(at.Add(10*time.Second), 600)

	l := LoadBetween(before, after, 200)
	for name, rate := range map[string]cluster.Opt[float64]{
		"CPU": l.CPU, "proposals": l.Proposals, "written": l.WrittenBytes, "puts": l.Puts, "busy": l.RangeBusy, "sent": l.SentBytes, "events": l.WatchEvents,
	} {
		if rate != cluster.Known(50.0) {
			t.Errorf("%s: %v a second, want 50", name, rate)
		}
	}
	if l.Ranges != cluster.Known(30.0) || l.Hashing != 500 || l.Compaction != 0.5 || !l.Defragmenting || l.FsyncBusy.OK {
		t.Errorf("%+v", l)
	}
	if before.Value(cluster.DigestOpenFDs).OK || Restarted(before, after) || !Restarted(after, before) {
		t.Error("too much is kept, or a restart is mistaken")
	}
}
