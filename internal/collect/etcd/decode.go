package etcd

import (
	"strconv"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	maxIndex   = 1 << 62 // no raft index or term gets this high
	maxVersion = 32      // bytes of a version to keep
	maxName    = 256     // bytes of a member's name to keep
	maxURLs    = 8       // URLs of one member to keep
	maxURL     = 512     // bytes; longer URLs are dropped
	maxAlarms  = 64      // alarms in one response to read
)

// statusOf converts a response to facts. An impossible number is treated as
// unknown, and its field is listed as rejected. A response that does not identify
// its member is useless: problem then says why.
func statusOf(r *pb.StatusResponse, took time.Duration) (st cluster.Status, problem string) {
	h := r.GetHeader()
	if problem = headerProblem(h, r.GetRaftTerm()); problem != "" {
		return st, problem
	}

	st = cluster.Status{
		ClusterID: cluster.ID(h.GetClusterId()), MemberID: cluster.ID(h.GetMemberId()),
		Version: version(r.GetVersion()), StorageVersion: version(r.GetStorageVersion()),
		Leader: cluster.ID(r.GetLeader()), Term: r.GetRaftTerm(),
		Alarms: alarmsOf(r.GetErrors()), IsLearner: r.GetIsLearner(), Took: took,
	}

	reject := func(field string) { st.Rejected = append(st.Rejected, field) }
	st.RaftIndex = upTo(maxIndex, r.GetRaftIndex(), "raftIndex", reject)
	st.Applied = upTo(maxIndex, r.GetRaftAppliedIndex(), "raftAppliedIndex", reject)
	st.DBSize = upTo(cluster.MaxBytes, r.GetDbSize(), "dbSize", reject)
	st.DBInUse = upTo(cluster.MaxBytes, r.GetDbSizeInUse(), "dbSizeInUse", reject)

	// etcd stores the two sizes one after the other at each commit, so the size
	// in use may be ahead of the total by one commit, but not by much.
	size, sized := st.DBSize.Get()
	if used, known := st.DBInUse.Get(); known && sized && used > 2*size {
		st.DBInUse = cluster.Opt[int64]{}
		reject("dbSizeInUse")
	}

	if rev := h.GetRevision(); rev > 0 {
		st.Revision = cluster.Known(rev)
	} else {
		reject("revision")
	}
	st.Quota = quotaOf(st.Version, r.GetDbSizeQuota(), reject)
	if d := r.GetDowngradeInfo(); d != nil {
		st.DowngradeEnabled, st.DowngradeTarget = cluster.Known(d.GetEnabled()), version(d.GetTargetVersion())
	}

	return st, ""
}

// headerProblem returns why a response is unusable, or "" if it is fine.
func headerProblem(h *pb.ResponseHeader, term uint64) string {
	switch {
	case h.GetClusterId() == 0, h.GetMemberId() == 0:
		return cluster.NoIdentity
	case term > maxIndex:
		return "the response has an invalid raft term"
	}
	return ""
}

func version(s string) string { return cluster.SafeLabel(display.Truncate(s, maxVersion, "")) }

// upTo returns v if it is between 0 and most. Otherwise it rejects the field.
func upTo[T int64 | uint64](most, v T, field string, reject func(string)) cluster.Opt[T] {
	if v < 0 || v > most {
		reject(field)
		return cluster.Opt[T]{}
	}
	return cluster.Known(v)
}

// quotaOf reads the quota, which Status includes since 3.6 and reports correctly
// since 3.6.6.
func quotaOf(version string, quota int64, reject func(string)) cluster.Opt[float64] {
	if !cluster.VersionAtLeast(version, 3, 6, 6) {
		return cluster.Opt[float64]{}
	}
	size := cluster.QuotaOfFlag(float64(quota))
	if !size.OK {
		reject("dbSizeQuota")
	}
	return size
}

// alarmText matches an alarm in Status.errors. It is the debug string of a protobuf: its
// spacing varies between versions on purpose, a member ID of 0 is left out, and a type
// that the member has no name for is a number.
var alarmText = lazyregexp.New(`(?:memberID:\s*(\d+)\s+)?\balarm:\s*([A-Z0-9_]{1,32})`)

// alarmsOf returns the alarms among the errors in Status.
func alarmsOf(errors []string) []cluster.Alarm {
	var alarms []cluster.Alarm
	for _, e := range errors[:min(len(errors), maxAlarms)] {
		m := alarmText.FindStringSubmatch(e[:min(len(e), 256)])
		if m == nil {
			continue
		}

		alarm := cluster.Alarm{Member: cluster.NoMember, Type: strings.Clone(m[2])}
		if id, err := strconv.ParseUint(m[1], 10, 64); err == nil {
			alarm.Member = cluster.ID(id)
		}
		alarms = append(alarms, alarm)
	}
	return alarms
}

// membersOf reads a member list. Members beyond the limit are only counted. If an
// ID is repeated, which etcd never does, only the first member is kept.
func membersOf(r *pb.MemberListResponse, limit int) cluster.MemberList {
	h := r.GetHeader()
	l := cluster.MemberList{Cluster: cluster.ID(h.GetClusterId()), From: cluster.ID(h.GetMemberId())}

	seen := map[cluster.ID]bool{}
	for _, m := range r.GetMembers() {
		id := cluster.ID(m.GetID())
		if seen[id] {
			continue
		}
		seen[id] = true

		if len(l.Members) < limit || id == l.From {
			l.Members = append(l.Members, listedMember(m))
			continue
		}

		if m.GetIsLearner() {
			l.DroppedLearners++
		} else {
			l.DroppedVoters++
		}
		if !(cluster.ListedMember{Name: m.GetName(), ClientURLs: m.GetClientURLs()}).Started() {
			l.DroppedUnstarted++
		}
	}

	return l
}

func listedMember(m *pb.Member) cluster.ListedMember {
	lm := cluster.ListedMember{ID: cluster.ID(m.GetID()), Name: display.Truncate(m.GetName(), maxName, ""), IsLearner: m.GetIsLearner()}
	lm.ClientURLs, lm.PeerURLs = urlsOf(m.GetClientURLs()), urlsOf(m.GetPeerURLs())
	return lm
}

func urlsOf(advertised []string) []string {
	var urls []string
	for _, u := range advertised[:min(len(advertised), maxURLs)] {
		if len(u) <= maxURL {
			urls = append(urls, strings.Clone(u))
		}
	}
	return urls
}
