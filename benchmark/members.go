package benchmark

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// remote reports whether the endpoint is on another host, judging by its name.
func (r *recorder) remote() bool { return !etcd.Loopback(r.endpoint) }

// newMemberReports compares the members' metrics from before and after the
// measurement.
func newMemberReports(before, after map[cluster.ID]cluster.Digest, v cluster.Verdict) []MemberReport {
	reports := []MemberReport{}
	for _, m := range v.Members {
		r := MemberReport{Member: m.Label, Leader: m.ID == v.Leader.Leader}
		r.DBSizeBytes = m.DBSize().Ptr()
		if m.Status != nil {
			r.Version = m.Status.Version
		}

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
		m.FsyncBusy, m.FsyncMean = new(fsync.Sum/wall), new(fsync.Sum/float64(fsync.Count))
	}
	m.CommitP99 = pointer(after.HistogramIncrease(before, cluster.DigestBackendCommit).Quantile(0.99))

	trips := after.HistogramIncrease(before, cluster.DigestPeerRoundTrip)
	m.PeerP99 = pointer(trips.Quantile(0.99))
	if trips.Count >= fewRoundTrips {
		m.PeerP25 = pointer(trips.Quantile(0.25))
	}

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
