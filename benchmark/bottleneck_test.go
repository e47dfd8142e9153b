package benchmark

import (
	"strings"
	"testing"
)

func TestBottleneckIsIdentifiedFromMetrics(t *testing.T) {
	v := func(x float64) *float64 { return &x }
	take := func(r *Report, seconds float64) {
		r.Latency = Distribution{Mean: v(seconds), P50: v(seconds), Max: v(2 * seconds)}
		r.Kinds = []KindReport{{Name: "write", Latency: r.Latency}}
	}
	slowDisk := func(m *MemberReport, r *Report) {
		m.FsyncMean, m.FsyncBusy = v(0.025), v(0.94)
		take(r, 0.027)
	}
	paced := func(r *Report) { r.Schedule = &Schedule{Offered: 100, Achieved: 100} }
	stalled := func(r *Report) {
		paced(r)
		r.Latency.P99, r.Latency.Max = v(0.7), v(0.8)
	}
	refuse := func(r *Report, n int64) {
		r.Operations.Failed, r.Errors = n, []ErrorReport{{Code: "ResourceExhausted", Count: n, Text: "too many requests"}}
	}
	twoStalls := &LongSyncs{Count: 2, LongestAbove: 0.512}

	for _, c := range []struct {
		name, want, says string
		change           func(m *MemberReport, r *Report)
	}{
		{name: "a closed loop is limited by something", want: "unknown", change: func(*MemberReport, *Report) {}},
		{name: "the schedule is kept", want: "none", change: func(_ *MemberReport, r *Report) { r.Schedule = &Schedule{Offered: 100, Achieved: 100} }},
		{name: "the schedule is kept by failures", want: "unknown", change: func(_ *MemberReport, r *Report) {
			r.Schedule, r.Operations.Failed = &Schedule{Offered: 100, Achieved: 100}, 500
		}},
		{name: "most requests are refused", want: "unknown", says: "too many requests", change: func(_ *MemberReport, r *Report) { refuse(r, 49_000) }},
		{name: "one request is refused", want: "unknown", says: "too many requests", change: func(_ *MemberReport, r *Report) { refuse(r, 1) }},
		{name: "all requests are refused", want: "unknown", says: "too many requests", change: func(_ *MemberReport, r *Report) {
			refuse(r, 1000)
			r.Operations.Succeeded = 0
		}},
		{name: "refusals keep the client busy", want: "unknown", says: "also client", change: func(_ *MemberReport, r *Report) {
			refuse(r, 49_000)
			r.Server.Client.CPUSeconds = v(39)
		}},
		{name: "refusals and an unknown member", want: "unknown", says: "m1 could not be read", change: func(_ *MemberReport, r *Report) {
			refuse(r, 1)
			r.Server.Members = []MemberReport{{Member: "m1"}}
		}},
		{name: "a slow disk and one refusal", want: "disk", says: "too many requests", change: func(m *MemberReport, r *Report) { slowDisk(m, r); refuse(r, 1) }},
		{name: "no metrics", want: "unknown", says: "metrics", change: func(m *MemberReport, _ *Report) { *m = MemberReport{Member: "m0"} }},
		{name: "few operations", want: "unknown", says: "too few", change: func(m *MemberReport, r *Report) { slowDisk(m, r); r.Operations.Succeeded = 9 }},
		{name: "a short run", want: "unknown", says: "too few", change: func(_ *MemberReport, r *Report) { r.Duration = 0.1 }},

		{name: "a slow disk", want: "disk", change: slowDisk},
		{name: "a slow disk on a busy host", want: "disk", change: func(m *MemberReport, r *Report) { slowDisk(m, r); r.Server.Client.HostBusy = v(1) }},
		{name: "a slow disk at a low rate", want: "disk", change: func(m *MemberReport, r *Report) { slowDisk(m, r); m.FsyncBusy = v(0.1) }},
		{name: "reads need no disk", want: "unknown", change: func(m *MemberReport, r *Report) { slowDisk(m, r); r.Kinds[0].Read = true }},
		{name: "no write waits for that disk", want: "unknown", change: func(m *MemberReport, r *Report) { slowDisk(m, r); take(r, 0.002) }},
		{name: "a fast disk that is always syncing", want: "unknown", change: func(m *MemberReport, r *Report) { m.FsyncBusy = v(0.7); take(r, 0.1) }},
		{name: "rare slow fsyncs", want: "unknown", change: func(m *MemberReport, _ *Report) { m.FsyncP99 = v(0.016) }},
		{name: "fsyncs are a small part", want: "unknown", change: func(m *MemberReport, r *Report) { m.FsyncMean = v(0.012); take(r, 0.3) }},

		{name: "long fsyncs make the p99", want: "disk", says: "m0 had 2 long WAL fsyncs, the longest over 512 ms", change: func(m *MemberReport, r *Report) {
			stalled(r)
			m.LongFsyncs = twoStalls
		}},
		{name: "long commits make the p99", want: "disk", says: "2 long backend commits", change: func(m *MemberReport, r *Report) {
			stalled(r)
			m.LongCommits = twoStalls
		}},
		{name: "long fsyncs delay nothing", want: "none", says: "2 long WAL fsyncs", change: func(m *MemberReport, r *Report) {
			paced(r)
			m.LongFsyncs = twoStalls
		}},
		{name: "long fsyncs are too rare for the p99", want: "none", says: "2 long WAL fsyncs", change: func(m *MemberReport, r *Report) {
			stalled(r)
			m.LongFsyncs, r.Duration = twoStalls, 600
		}},
		{name: "long fsyncs are too short for the p99", want: "none", says: "9 long WAL fsyncs", change: func(m *MemberReport, r *Report) {
			stalled(r)
			m.LongFsyncs = &LongSyncs{Count: 9, LongestAbove: 0.032}
		}},
		{name: "long fsyncs in a closed loop", want: "unknown", says: "2 long WAL fsyncs", change: func(m *MemberReport, _ *Report) { m.LongFsyncs = twoStalls }},
		{name: "a long fsync beside a busy client", want: "client", says: "a long WAL fsync of over 128 ms", change: func(m *MemberReport, r *Report) {
			m.LongFsyncs, r.Server.Client.CPUSeconds = &LongSyncs{Count: 1, LongestAbove: 0.128}, v(39)
		}},
		{name: "the syncs are unknown", want: "unknown", says: "lack the durations", change: func(m *MemberReport, r *Report) { paced(r); m.LongFsyncs = nil }},
		{name: "a member is unknown", want: "unknown", says: "m1 could not be read", change: func(_ *MemberReport, r *Report) {
			paced(r)
			r.Server.Members = []MemberReport{{Member: "m1"}}
		}},
		{name: "nothing explains a missed p99", want: "unknown", says: "missed p99", change: func(_ *MemberReport, r *Report) {
			stalled(r)
			r.SLOs = SLO{P99Seconds: 0.1}.evaluate(*r, SLO{})
		}},
		{name: "nothing explains a p99 beyond the default target", want: "unknown", says: "missed p99", change: func(_ *MemberReport, r *Report) {
			stalled(r)
			r.SLOs = SLO{}.evaluate(*r, HighThroughputSLO())
		}},

		{name: "distant peers", want: "network", change: func(m *MemberReport, r *Report) { m.PeerP25 = v(0.0512); take(r, 0.05) }},
		{name: "slow setup of connections", want: "unknown", change: func(m *MemberReport, _ *Report) { m.PeerP99 = v(0.2048) }},
		{name: "reads that need no peer", want: "unknown", change: func(m *MemberReport, _ *Report) { m.PeerP25 = v(0.0512) }},

		{name: "a busy member", want: "cpu", change: func(m *MemberReport, _ *Report) { m.CPUCores = v(3.9) }},
		{name: "a member that may be at a limit of one core", want: "unknown", says: "CPU limits are unknown: m0 used 0.99 cores", change: func(m *MemberReport, _ *Report) {
			m.CPUCores, m.CPULimit = v(0.99), v(2)
		}},
		{name: "a busy client", want: "client", change: func(_ *MemberReport, r *Report) { r.Server.Client.CPUSeconds = v(39) }},
		{name: "the client fills a shared host", want: "client", change: func(m *MemberReport, r *Report) {
			r.Server.Client.SameHost, r.Server.Client.CPUSeconds, m.CPUCores = true, v(20), v(1.9)
		}},
		{name: "the members fill a shared host", want: "cpu", change: func(m *MemberReport, r *Report) {
			r.Server.Client.SameHost, r.Server.Client.CPUSeconds, m.CPUCores = true, v(5), v(3.2)
		}},
		{name: "others fill the host", want: "unknown", says: "97 % busy", change: func(_ *MemberReport, r *Report) { r.Server.Client.HostBusy = v(0.97) }},

		{name: "the disk is busier than the client", want: "disk", says: "also client", change: func(m *MemberReport, r *Report) {
			slowDisk(m, r)
			r.Server.Client.CPUSeconds = v(35)
		}},
		{name: "the client is busier than the disk", want: "client", says: "also disk: m0 spends", change: func(m *MemberReport, r *Report) {
			slowDisk(m, r)
			r.Server.Client.CPUSeconds = v(39)
		}},
	} {
		m := MemberReport{Member: "m0", Leader: true, CPUCores: v(0.5), CPULimit: v(4), FsyncMean: v(0.001), FsyncBusy: v(0.2), PeerP25: v(0.0008)}
		m.LongFsyncs, m.LongCommits = &LongSyncs{}, &LongSyncs{}
		r := Report{Duration: 10, Operations: Operations{Succeeded: 1000}, Server: ServerReport{Client: ClientReport{CPUSeconds: v(5), Cores: 4}}}
		take(&r, 0.005)
		c.change(&m, &r)
		r.Server.Members = append(r.Server.Members, m)

		got := bottleneck(r)
		if evidence := strings.Join(got.Evidence, "; "); got.What != c.want || evidence == "" || c.says != "" && strings.Count(evidence, c.says) != 1 {
			t.Errorf("%s: %+v, want %s and %q", c.name, got, c.want, c.says)
		}
		if evidence := strings.Join(got.Evidence, "; "); r.Operations.Failed > 0 && strings.Contains(evidence, "nothing that was measured") {
			t.Errorf("%s: requests failed, but: %s", c.name, evidence)
		}
	}
}

func TestSLOIsUnknownWithTooFewOperations(t *testing.T) {
	r := Report{Operations: Operations{Succeeded: 50}, Latency: Distribution{Count: 50}}
	r.SLOs = SLO{P99Seconds: 0.1}.evaluate(r, SLO{})

	var text strings.Builder
	if err := r.WriteText(&text); err != nil || !strings.Contains(text.String(), "UNKNOWN: 50 operations are too few") {
		t.Errorf("%v: %s", err, &text)
	}
	if !r.Missed() {
		t.Error("a target that was not measured counts as met")
	}
}

func TestRecorderDetectsRemoteEndpoints(t *testing.T) {
	for endpoint, want := range map[string]bool{
		"http://127.0.0.2:2379": false, "https://localhost:2379": false, "http://[::1]:2379": false,
		"http://127.etcd.example.com:2379": true, "http://10.0.0.1:2379": true,
	} {
		if got := (&recorder{endpoint: endpoint}).isRemote(); got != want {
			t.Errorf("%s: remote is %v", endpoint, got)
		}
	}
}
