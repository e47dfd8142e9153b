package cause

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// slowRoundTrip is the least delay, in seconds, for which the network is blamed. Members in
// different zones of a region are a few milliseconds apart.
const slowRoundTrip = 0.030

// cutOff is a member that answers, but has lost the leader.
var cutOff = sign{
	kind:    Network,
	seen:    func(s suspect) bool { return s.Isolated },
	unless:  []condition{mayBeImpaired, noLeaderAnywhere},
	ofRound: true,
	describe: func(s suspect) Finding {
		labels := s.cluster.isolated()
		var f Finding
		for _, label := range labels {
			f.Figures = append(f.Figures, label+": reports that it has no leader")
		}

		if len(labels) == 1 {
			return s.finding(f.Figures, "Member %s is cut off from its peers: it is responding but has no leader.", s.Label)
		}
		f.Text = fmt.Sprintf("Members %s are cut off from their peers: they are responding but have no leader.", display.List(labels))
		return f
	},
}

// distantQuorum is a leader that is far from most of its peers.
var distantQuorum = sign{
	kind:   Network,
	seen:   func(s suspect) bool { return s.Leader && waitsForPeers(s) },
	unless: []condition{impaired, raftMayBeBusy, waitsUnevenly},
	describe: func(s suspect) Finding {
		distant := slices.DeleteFunc(slices.Clone(s.cluster.Members), func(m Member) bool { return m.peerDelay() < slowRoundTrip })
		return Finding{
			Text:    fmt.Sprintf("The network between the members is slow: the leader, %s, needs at least %s to reach a quorum.", s.Label, display.Seconds(s.peerDelay())),
			Figures: readFigures(distant...),
		}
	},
}

// distantFollower is a member that is far from the leader.
var distantFollower = sign{
	kind:   Network,
	seen:   func(s suspect) bool { return !s.Leader && waitsForPeers(s) },
	unless: []condition{impaired, diskUnmeasured, raftMayBeBusy, waitsUnevenly, leaderWaitsToo},
	describe: func(s suspect) Finding {
		return s.finding(readFigures(s.Member), "The network between member %s and the leader is slow: a round trip takes at least %s.",
			s.Label, display.Seconds(s.peerDelay()))
	},
}

// distantFromMonitor is a member all of whose reads are slow, and about equally so. A busy machine
// delays them by very different times.
var distantFromMonitor = sign{
	kind: Network,
	seen: func(s suspect) bool {
		fastest := s.fastestRead()
		steady := s.Serializable.Count >= fewProbes && s.Serializable.Median < 1.5*fastest
		return steady && fastest >= max(slowRoundTrip, s.cluster.Limits.Read/2) && s.cluster.readsAreSlow()
	},
	unless: []condition{impaired},
	describe: func(s suspect) Finding {
		f := s.finding(readFigures(s.Member), "The network between etcd-monitor and member %s is slow: every request takes at least %s.",
			s.Label, display.Seconds(s.fastestRead()))
		f.FromMonitor = true
		return f
	},
}

// impaired reports whether a member has a trouble of its own that delays it as a network would.
var impaired = anyOf(suspect.stopped, maintained, diskHoldsUp, servesLargeReads, starvedProcess.holds, saturatedCPU.seen, queuesForCPU)

// mayBeImpaired also holds if the measurements cannot clear the member's disk and process.
var mayBeImpaired = anyOf(impaired, diskUnmeasured, suspect.starved, suspect.paused)

func diskUnmeasured(s suspect) bool { return !s.load.FsyncBusy.OK }

// waitsForPeers compares the fastest reads of both kinds. A linearizable read is a serializable one plus a
// round trip between the leader and a quorum. A queue delays some reads, and distance delays all of them.
func waitsForPeers(s suspect) bool { return s.peerDelay() >= slowRoundTrip && s.cluster.readsAreSlow() }

// waitsUnevenly reports whether reads stand in a queue. Distance costs at most two round trips: that
// of the read before, and its own.
func waitsUnevenly(s suspect) bool { return s.Linearizable.Median > 3*s.Linearizable.Min }

// leaderWaitsToo matters because every linearizable read passes the leader.
func leaderWaitsToo(s suspect) bool {
	return slices.ContainsFunc(s.others(), func(m Member) bool { return m.Leader && m.peerDelay() >= slowRoundTrip })
}

// raftMayBeBusy reports whether anything but the network can delay the leader's round trip to a quorum.
// Excluding that takes the members' own metrics: without them, slow disks look the same.
func raftMayBeBusy(s suspect) bool {
	idle, leader := 0, false
	for _, m := range s.cluster.Members {
		if !m.Learner && m.load().FsyncBusy.Or(1) < busyDisk && !impaired(s.cluster.suspect(m)) {
			idle++
			leader = leader || m.Leader
		}
	}
	return !leader || idle < cluster.QuorumSize(s.cluster.voters()) || manyProposals(s) || writesQueue(s)
}

// writesQueue reports whether messages between members may wait behind writes, also if those are too few for
// a flood. Distance delays a write by at most three round trips.
func writesQueue(s suspect) bool {
	return s.cluster.writeSource().load().WrittenBytes.Or(0) >= manyWrittenBytes/5 || s.cluster.queueOutlasts(4)
}

// noLeaderAnywhere matters because a vote has to be synced, so stalled disks prevent an election just
// as a partition does. No metric clears them: a sync is only counted once it has ended.
func noLeaderAnywhere(s suspect) bool { return !s.cluster.hasLeader() }

// isolated returns the members that have lost the leader although their disk and their process work.
func (e Evidence) isolated() (labels []string) {
	for _, m := range e.Members {
		if m.Isolated && !mayBeImpaired(e.suspect(m)) {
			labels = append(labels, m.Label)
		}
	}
	return labels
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

// readsAreSlow reports whether most reads through some member exceed the limit. Distance never
// changes, so it explains nothing else.
func (e Evidence) readsAreSlow() bool {
	return slices.ContainsFunc(e.Members, func(m Member) bool { return m.Linearizable.Count > 0 && m.Linearizable.Median > e.Limits.Read })
}

// peerDelay is how much longer the fastest linearizable read took than the fastest serializable one.
// It is 0 if there were too few.
func (m Member) peerDelay() float64 {
	if m.Serializable.Count < fewProbes || m.Linearizable.Count < fewProbes-2 {
		return 0
	}
	return m.Linearizable.Min - m.Serializable.Min
}

func (e Evidence) voters() (n int) {
	for _, m := range e.Members {
		if !m.Learner {
			n++
		}
	}
	return n
}

func readFigures(members ...Member) []string {
	var figures []string
	for _, m := range members {
		figure := m.figure("the fastest serializable read took %s", display.Seconds(m.Serializable.Min))
		if m.Linearizable.Count > 0 {
			figure += ", the fastest linearizable one " + display.Seconds(m.Linearizable.Min)
		}
		figures = append(figures, figure)
	}
	return figures
}
