package benchmark

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// isRemote reports whether the endpoint is on another host, judging by its name.
func (r *recorder) isRemote() bool { return !etcd.Loopback(r.endpoint) }

// newMemberReports builds a report for each member from the metrics scraped before and after the measurement.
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
			r.fillFromDigests(a, b)
		}
		reports = append(reports, r)
	}
	slices.SortFunc(reports, func(a, b MemberReport) int { return cmp.Compare(a.Member, b.Member) })
	return reports
}

func (m *MemberReport) fillFromDigests(before, after cluster.Digest) {
	elapsed := after.At.Sub(before.At).Seconds()
	fsync := after.HistogramIncrease(before, cluster.DigestWALFsync)
	m.FsyncP99 = nilIfUnknown(fsync.Quantile(0.99))
	if fsync.Count > 0 && elapsed > 0 {
		m.FsyncBusy, m.FsyncMean = new(fsync.Sum/elapsed), new(fsync.Sum/float64(fsync.Count))
	}

	commits := after.HistogramIncrease(before, cluster.DigestBackendCommit)
	m.CommitP99 = nilIfUnknown(commits.Quantile(0.99))
	m.LongFsyncs, m.LongCommits = longSyncsOf(fsync, longFsync), longSyncsOf(commits, longCommit)

	roundTrips := after.HistogramIncrease(before, cluster.DigestPeerRoundTrip)
	m.PeerP99 = nilIfUnknown(roundTrips.Quantile(0.99))
	if roundTrips.Count >= minRoundTrips {
		m.PeerP25 = nilIfUnknown(roundTrips.Quantile(0.25))
	}

	m.Committed = nilIfUnknown(after.Increase(before, cluster.DigestProposalsCommitted))
	m.FailedProposal = nilIfUnknown(after.Increase(before, cluster.DigestProposalsFailed))
	m.SlowApplies = nilIfUnknown(after.Increase(before, cluster.DigestSlowApplies))
	m.CPULimit = nilIfUnknown(after.Value(cluster.DigestGOMAXPROCS))
	if cpu, known := after.Increase(before, cluster.DigestCPU).Get(); known && elapsed > 0 {
		m.CPUCores = new(cpu / elapsed)
	}
}

// nilIfUnknown returns nil for an unknown value, which becomes null in JSON.
func nilIfUnknown(v cluster.Opt[float64]) *float64 {
	return v.Ptr()
}
