package benchmark

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
)

// Limits beyond which something counts as a bottleneck. Package cause has those for the members' CPU
// and network.
const (
	slowFsync = 0.010 // seconds; etcd recommends a 99th percentile below that
	busyCPU   = 0.85  // of the cores available to this process
	busyHost  = 0.90  // of the cores of this host
)

// bottleneck derives the bottleneck from the other parts of a report. The members are judged as
// diagnose judges them.
func bottleneck(r Report) Bottleneck {
	limited := r.Schedule == nil || r.Schedule.Achieved < 0.98*r.Schedule.Offered || r.Operations.NeverSent > 0

	haveMetrics := false
	var memberCPU float64
	evidence := cause.Evidence{Limits: cause.Limits{FsyncP99: slowFsync}}
	for _, m := range r.Server.Members {
		if m.CPUCores != nil {
			haveMetrics, memberCPU = true, memberCPU+*m.CPUCores
		}
		evidence.Members = append(evidence.Members, m.evidence())
	}

	figures := map[cause.Kind][]string{}
	for _, f := range cause.Find(evidence) {
		figures[f.Kind] = append(figures[f.Kind], f.Figures...)
	}
	disk, cpu, network := figures[cause.Disk], figures[cause.CPU], figures[cause.Network]
	client := clientEvidence(r, memberCPU)

	switch {
	case !haveMetrics && len(client) == 0:
		return Bottleneck{What: "unknown", Evidence: []string{"no member's metrics could be read both before and after the run"}}
	case len(client) > 0 && len(cpu) == 0:
		return Bottleneck{What: "client", Evidence: client}
	case len(cpu) > 0:
		return Bottleneck{What: "cpu", Evidence: append(cpu, client...)}
	case len(disk) > 0:
		return Bottleneck{What: "disk", Evidence: disk}
	case len(network) > 0:
		return Bottleneck{What: "network", Evidence: network}
	case !limited:
		return Bottleneck{What: "none", Evidence: []string{"etcd kept up with the offered rate, and nothing is near its limit"}}
	}
	return Bottleneck{What: "none", Evidence: []string{"disk, network and CPU have capacity left: more clients or connections may increase the throughput"}}
}

// evidence returns what the report knows of a member's resources. It leaves out the load of clients,
// which is the benchmark's own.
func (m MemberReport) evidence() cause.Member {
	opt := func(v *float64) (o cluster.Opt[float64]) {
		if v != nil {
			o = cluster.Known(*v)
		}
		return o
	}
	return cause.Member{Label: m.Member, Leader: m.Leader, Load: cluster.Known(cause.Load{
		FsyncP99: opt(m.FsyncP99), FsyncBusy: opt(m.FsyncBusy), PeerP99: opt(m.PeerP99), CPU: opt(m.CPUCores), Cores: opt(m.CPULimit),
	})}
}

// clientEvidence returns evidence that the client is the limit: its CPU is
// busy. It may share the host with members.
func clientEvidence(r Report, memberCPU float64) []string {
	c := r.Server.Client
	if c.CPUSeconds == nil || r.Duration <= 0 {
		return nil
	}
	own := *c.CPUSeconds / r.Duration
	switch {
	case own > busyCPU*float64(c.Cores):
		return []string{fmt.Sprintf("this process keeps %.1f of its %d cores busy", own, c.Cores)}
	case c.SameHost && own+memberCPU > busyCPU*float64(c.Cores):
		return []string{fmt.Sprintf("this process (%.1f) and the members (%.1f) share %d cores", own, memberCPU, c.Cores)}
	case c.HostBusy != nil && *c.HostBusy > busyHost:
		return []string{fmt.Sprintf("this host's CPU is %.0f %% busy; this process uses %.1f of %d cores", 100**c.HostBusy, own, c.Cores)}
	}
	return nil
}

// remote reports whether the endpoint is on another host, judging by its name.
func (r *recorder) remote() bool { return !etcd.Loopback(r.endpoint) }

// newMemberReports compares the members' metrics from before and after the
// measurement.
func newMemberReports(before, after map[cluster.ID]cluster.Digest, v cluster.Verdict) []MemberReport {
	reports := []MemberReport{}
	for _, m := range v.Members {
		r := MemberReport{Member: m.Label, Leader: m.ID == v.Leader.Leader}
		r.DBSizeBytes = m.DBSize().Ptr()
		a, okBefore := before[m.ID]
		b, okAfter := after[m.ID]
		if okBefore && okAfter {
			r.compare(a, b)
		}
		reports = append(reports, r)
	}
	slices.SortFunc(reports, func(a, b MemberReport) int { return cmp.Compare(a.Member, b.Member) })
	return reports
}

func (m *MemberReport) compare(before, after cluster.Digest) {
	wall := after.At.Sub(before.At).Seconds()
	fsync := after.HistogramIncrease(before, cluster.DigestWALFsync)
	m.FsyncP99 = pointer(fsync.Quantile(0.99))
	if fsync.Count > 0 && wall > 0 {
		m.FsyncBusy = new(fsync.Sum / wall)
	}
	m.CommitP99 = pointer(after.HistogramIncrease(before, cluster.DigestBackendCommit).Quantile(0.99))
	m.PeerP99 = pointer(after.HistogramIncrease(before, cluster.DigestPeerRoundTrip).Quantile(0.99))
	m.Committed = pointer(after.Increase(before, cluster.DigestProposalsCommitted))
	m.FailedProposal = pointer(after.Increase(before, cluster.DigestProposalsFailed))
	m.SlowApplies = pointer(after.Increase(before, cluster.DigestSlowApplies))
	m.CPULimit = pointer(after.Value(cluster.DigestGOMAXPROCS))
	if cpu, known := after.Increase(before, cluster.DigestCPU).Get(); known && wall > 0 {
		m.CPUCores = new(cpu / wall)
	}
}

// pointer returns nil for an unknown value, which becomes null in JSON.
func pointer(v cluster.Opt[float64]) *float64 {
	return v.Ptr()
}
