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
	m.FsyncP99 = fsync.Quantile(0.99).Ptr()
	if fsync.Count > 0 && elapsed > 0 {
		m.FsyncBusy, m.FsyncMean = new(fsync.Sum/elapsed), new(fsync.Sum/float64(fsync.Count))
	}

	commits := after.HistogramIncrease(before, cluster.DigestBackendCommit)
	m.CommitP99 = commits.Quantile(0.99).Ptr()
	m.LongFsyncs, m.LongCommits = longSyncsOf(fsync, longFsync), longSyncsOf(commits, longCommit)

	roundTrips := after.HistogramIncrease(before, cluster.DigestPeerRoundTrip)
	m.PeerP99 = roundTrips.Quantile(0.99).Ptr()
	if roundTrips.Count >= minRoundTrips {
		m.PeerP25 = roundTrips.Quantile(0.25).Ptr()
	}

	m.Committed = after.Increase(before, cluster.DigestProposalsCommitted).Ptr()
	m.FailedProposal = after.Increase(before, cluster.DigestProposalsFailed).Ptr()
	m.SlowApplies = after.Increase(before, cluster.DigestSlowApplies).Ptr()
	m.CPULimit = after.Value(cluster.DigestGOMAXPROCS).Ptr()
	if cpu, known := after.Increase(before, cluster.DigestCPU).Get(); known && elapsed > 0 {
		m.CPUCores = new(cpu / elapsed)
	}
}
