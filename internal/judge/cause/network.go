package cause

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// slowRoundTripSeconds is the minimum delay, in seconds, for which the network is blamed. Members in different zones
// of a region are a few milliseconds apart.
const slowRoundTripSeconds = 0.030

// partitionedMember matches a member that is responding but has lost contact with the leader.
var partitionedMember = pattern{
	kind:     Network,
	requires: func(s suspect) bool { return s.Isolated },
	unless:   []condition{mayHaveLocalProblem, noLeaderAnywhere},
	buildFinding: func(s suspect) Finding {
		labels := s.cluster.isolatedMembers()
		figures := lists.Map(labels, func(label string) string { return label + ": reports that it has no leader" })

		f := s.finding(figures, "Member %s is cut off from its peers: it is responding but has no leader.", s.Label)
		if len(labels) > 1 {
			f.Member, f.Text = "", fmt.Sprintf("Members %s are cut off from their peers: they are responding but have no leader.", display.List(labels))
		}
		f.OfRound = true
		return f
	},
}

// distantQuorum matches a leader with high network latency to most of its peers.
var distantQuorum = pattern{
	kind:     Network,
	requires: func(s suspect) bool { return s.Leader && waitsForPeers(s) },
	unless:   []condition{hasLocalProblem, raftMayBeBusy, readLatencyVaries},
	buildFinding: func(s suspect) Finding {
		distant := slices.DeleteFunc(slices.Clone(s.cluster.Members), func(m Member) bool { return m.peerDelay() < slowRoundTripSeconds })
		return Finding{
			Text:    fmt.Sprintf("The network between the members is slow: the leader, %s, needs at least %s to reach a quorum.", s.Label, display.Seconds(s.peerDelay())),
			Figures: lists.Map(distant, readFigure),
		}
	},
}

// distantFollower matches a follower with high network latency to the leader.
var distantFollower = pattern{
	kind:     Network,
	requires: func(s suspect) bool { return !s.Leader && waitsForPeers(s) },
	unless:   []condition{hasLocalProblem, diskUnmeasured, raftMayBeBusy, readLatencyVaries, leaderWaitsToo},
	buildFinding: func(s suspect) Finding {
		return s.finding([]string{readFigure(s.Member)}, "The network between member %s and the leader is slow: a round trip takes at least %s.",
			s.Label, display.Seconds(s.peerDelay()))
	},
}

// distantFromMonitor matches high network latency between etcd-monitor and a member: all reads are slow by
// about the same amount. On a busy machine, the delays would vary widely.
var distantFromMonitor = pattern{
	kind: Network,
	requires: func(s suspect) bool {
		fastest := s.fastestRead()
		steady := s.Serializable.Count >= minProbes && s.Serializable.Median < 1.5*fastest
		return steady && fastest >= max(slowRoundTripSeconds, s.cluster.Limits.Read/2) && s.cluster.readsAreSlow()
	},
	unless: []condition{hasLocalProblem},
	buildFinding: func(s suspect) Finding {
		f := s.finding([]string{readFigure(s.Member)}, "The network between etcd-monitor and member %s is slow: every request takes at least %s.",
			s.Label, display.Seconds(s.fastestRead()))
		f.FromMonitor = true
		return f
	},
}

// hasLocalProblem reports whether a member has a local problem that causes the same delays as a slow network.
var hasLocalProblem = anyOf(suspect.stopped, underMaintenance, isDelayedByDisk, servesLargeReads, starvedProcess.matches, saturatedCPU.requires, queuesForCPU)

// mayHaveLocalProblem is like hasLocalProblem, but is also true if the measurements cannot rule out a disk or
// CPU problem.
var mayHaveLocalProblem = anyOf(hasLocalProblem, diskUnmeasured, suspect.isCPUStarved, suspect.paused)

func diskUnmeasured(s suspect) bool { return !s.load.FsyncBusy.OK }

// waitsForPeers reports whether reads are slow because of the round trip between the leader and a quorum,
// which only linearizable reads need. It compares the fastest read of each kind, because a queue delays only
// some reads while network latency delays all of them.
func waitsForPeers(s suspect) bool {
	return !s.cluster.OneVoter && s.peerDelay() >= slowRoundTripSeconds && s.cluster.readsAreSlow()
}

// readLatencyVaries reports whether read latencies vary enough to indicate a queue. Network latency costs a read
// at most two round trips: the previous read's and its own.
func readLatencyVaries(s suspect) bool { return s.Linearizable.Median > 3*s.Linearizable.Min }

// leaderWaitsToo reports whether the leader is slow to reach a quorum. That delays linearizable reads on
// every member, because they all go through the leader.
func leaderWaitsToo(s suspect) bool {
	return slices.ContainsFunc(s.others(), func(m Member) bool { return m.Leader && m.peerDelay() >= slowRoundTripSeconds })
}

// raftMayBeBusy reports whether anything other than the network could be delaying the leader's round trip to
// a quorum. It is true if the members' metrics are missing, because slow disks then look like a slow network.
func raftMayBeBusy(s suspect) bool {
	idle, leader := 0, false
	for _, m := range s.cluster.Members {
		if !m.Learner && m.load().FsyncBusy.Or(1) < saturatedDiskFraction && !hasLocalProblem(s.cluster.suspect(m)) {
			idle++
			leader = leader || m.Leader
		}
	}
	return !leader || idle < cluster.QuorumSize(s.cluster.voterCount()) || hasHeavyRaftTraffic(s) || writesAreQueuing(s)
}

// writesAreQueuing reports whether raft messages may be queuing behind writes, even if the writes are too few to
// count as a flood. Network latency alone delays a write by at most three round trips.
func writesAreQueuing(s suspect) bool {
	return s.cluster.writeSource().load().WrittenBytes.Or(0) >= highWriteByteRate/5 || s.cluster.queueWaitExceeds(4)
}

// noLeaderAnywhere reports whether the cluster has no leader. In that case the network cannot be blamed,
// because stalled disks prevent an election just as a partition does: votes must be synced to disk. Metrics
// cannot rule out a stalled disk, because a sync is counted only when it finishes.
func noLeaderAnywhere(s suspect) bool { return !s.cluster.hasLeader() }

// isolatedMembers returns the labels of the members that have no leader although their disk and process are healthy.
func (e Evidence) isolatedMembers() []string {
	return e.labels(func(m Member) bool { return m.Isolated && !mayHaveLocalProblem(e.suspect(m)) })
}

func (e Evidence) hasLeader() bool {
	return slices.ContainsFunc(e.Members, func(m Member) bool { return m.Leader })
}

func (m Member) fastestRead() float64 {
	if m.Linearizable.Count == 0 {
		return m.Serializable.Min
	}
	return min(m.Serializable.Min, m.Linearizable.Min)
}

// readsAreSlow reports whether the reads of any member exceed the limit in a way that network latency can
// explain. That latency is constant: it delays every read, and doubles for one that waits for the read before it.
func (e Evidence) readsAreSlow() bool {
	return slices.ContainsFunc(e.Members, func(m Member) bool {
		p := m.Linearizable
		steady := p.P90 <= 2*p.Min
		return p.Count > 0 && (p.Median > e.Limits.Read || steady && p.P90 > e.Limits.Read)
	})
}

// readsSlowedByDistance returns how many of a member's slow requests may be reads that only waited for a distant
// quorum, which etcd counts too. It returns 0 unless the read limit was raised to allow for that distance.
func (e Evidence) readsSlowedByDistance(m Member) float64 {
	distant := m.Linearizable.Min-m.Serializable.Min > slowRequestSeconds/2
	if !distant || e.Limits.Read <= slowRequestSeconds {
		return 0
	}

	l := m.load()
	ownReads := float64(m.Linearizable.Count + m.Serializable.Count)
	return ownReads + l.Ranges.Or(0)*l.Period
}

// peerDelay returns how much longer the fastest linearizable read took than the fastest serializable one, or
// 0 if there were too few reads.
func (m Member) peerDelay() float64 {
	if m.Serializable.Count < minProbes || m.Linearizable.Count < minProbes-2 {
		return 0
	}
	return m.Linearizable.Min - m.Serializable.Min
}

func (e Evidence) voterCount() int {
	return lists.Count(e.Members, func(m Member) bool { return !m.Learner })
}

func readFigure(m Member) string {
	figure := m.formatFigure("the fastest serializable read took %s", display.Seconds(m.Serializable.Min))
	if m.Linearizable.Count > 0 {
		figure += ", the fastest linearizable one " + display.Seconds(m.Linearizable.Min)
	}
	return figure
}
