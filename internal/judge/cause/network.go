package cause

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// slowRoundTrip is the least delay, in seconds, for which the network is blamed. Members in
	// different zones of a region are a few milliseconds apart.
	slowRoundTrip = 0.030
	// slowPeerP99 limits the throughput of a benchmark.
	slowPeerP99 = 0.010
)

// network finds members that are cut off or far from the others, or from us.
//
// A linearizable read is a serializable one plus a round trip between the leader and a quorum. A
// queue delays some reads, and distance delays all of them, so the fastest of each kind are compared.
func network(e Evidence, earlier findings) []Finding {
	if isolated := isolatedMembers(e, earlier); len(isolated) > 0 {
		return isolated
	}

	var distant []Member
	if e.raftIsIdle(earlier) {
		distant = slices.DeleteFunc(slices.Clone(e.Members), func(m Member) bool {
			return m.peerDelay() < slowRoundTrip || !e.readsAreSlow() || !m.sound(earlier)
		})
	}

	// Every such read passes the leader. If its own are slow, the followers' prove nothing.
	var found []Finding
	if i := slices.IndexFunc(distant, func(m Member) bool { return m.Leader }); i >= 0 {
		leader := distant[i]
		found = append(found, Finding{
			Kind:    Network,
			Text:    fmt.Sprintf("The network between the members is slow: the leader, %s, needs at least %s to reach a quorum.", leader.Label, display.Seconds(leader.peerDelay())),
			Figures: readFigures(distant...),
		})
		distant = nil
	}
	for _, m := range distant {
		found = append(found, Finding{
			Kind: Network, Member: m.Label,
			Text:    fmt.Sprintf("The network between member %s and the leader is slow: a round trip takes at least %s.", m.Label, display.Seconds(m.peerDelay())),
			Figures: readFigures(m),
		})
	}

	for _, m := range e.Members {
		if len(found) == 0 && m.farFromMonitor(e.Limits.Read) && e.readsAreSlow() && m.sound(earlier) {
			found = append(found, Finding{
				Kind: Network, Member: m.Label, FromMonitor: true,
				Text:    fmt.Sprintf("The network between etcd-monitor and member %s is slow: every request takes at least %s.", m.Label, display.Seconds(m.fastestRead())),
				Figures: readFigures(m),
			})
		}
	}
	return found
}

// farFromMonitor reports whether all reads are slow, and about equally so. A busy machine delays
// them by very different times.
func (m Member) farFromMonitor(limit float64) bool {
	fastest := m.fastestRead()
	return m.Serializable.Count >= fewProbes && fastest >= max(slowRoundTrip, limit/2) && m.Serializable.Median < 1.5*fastest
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

// isolatedMembers finds members that have lost the leader although their disk and their process work.
func isolatedMembers(e Evidence, earlier findings) []Finding {
	var labels, figures []string
	for _, m := range e.Members {
		if m.Isolated && m.sound(earlier) {
			labels = append(labels, m.Label)
			figures = append(figures, m.figure("answers, but has no leader"))
		}
	}

	// Without a leader anywhere, the others may be unable to vote for another reason.
	leads := slices.ContainsFunc(e.Members, func(m Member) bool { return m.Leader })
	if len(labels) == 0 || !leads && len(labels) < cluster.QuorumSize(e.voters()) {
		return nil
	}

	f := Finding{Kind: Network, Text: fmt.Sprintf("Members %s are cut off from their peers: they answer, but have no leader.", display.List(labels)), Figures: figures}
	if !leads {
		f.Text = fmt.Sprintf("Members %s answer, but elect no leader: they are cut off from each other, unless all their disks stand still.", display.List(labels))
	}
	if len(labels) == 1 {
		f.Member, f.Text = labels[0], fmt.Sprintf("Member %s is cut off from its peers: it answers, but has no leader.", labels[0])
	}
	return []Finding{f}
}

// raftIsIdle reports whether nothing but the network can delay the leader's round trip to a quorum.
// That takes the members' own metrics: without them, slow disks look the same.
func (e Evidence) raftIsIdle(earlier findings) bool {
	sound, leader := 0, false
	for _, m := range e.Members {
		l, measured := m.Load.Get()
		if measured && !m.Learner && m.sound(earlier) && l.FsyncBusy.Or(1) < busyDisk {
			sound++
			leader = leader || m.Leader
		}
	}
	return leader && sound >= cluster.QuorumSize(e.voters()) && !earlier.has(Writes)
}

// sound reports whether a member runs, and no cause was found on it.
func (m Member) sound(earlier findings) bool {
	return !m.stopped() && !earlier.on(m.Label, Maintenance, Disk, LargeReads, CPU)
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

// slowPeers finds members that measure long round trips to their peers themselves. etcd takes such a
// sample every 30 seconds, so only long periods have enough.
func slowPeers(e Evidence) []Finding {
	var found []Finding
	for _, m := range e.Members {
		if p99, known := m.load().PeerP99.Get(); known && p99 > slowPeerP99 {
			found = append(found, Finding{
				Kind: Network, Member: m.Label,
				Text:    fmt.Sprintf("The network of member %s is slow at times: 1 in 100 round trips to its peers takes %s or longer.", m.Label, display.Seconds(p99)),
				Figures: []string{m.figure("p99 round trip to its peers is %s", display.Seconds(p99))},
			})
		}
	}
	return found
}
