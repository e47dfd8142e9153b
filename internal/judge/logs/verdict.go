package logs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// causeEvidence accumulates the episodes in which one cause was found.
type causeEvidence struct {
	suspect

	symptoms episode
	episodes int64
	weight   float64 // roughly the total delay to requests, in seconds

	writes, bytes float64 // writes and bytes per second in the episode with the highest write rate
}

// reportCauses analyses each episode and returns the causes, the most harmful first. The episodes without a cause
// are returned in rest, unless they did far more harm than any known cause and so lead the findings.
func (a *Analysis) reportCauses() (named []check.Finding, rest *causeEvidence) {
	bySuspect := map[suspect]*causeEvidence{}
	for ep := range a.periods.episodes {
		total := ep.total()
		for _, m := range ep.members() {
			if s := ep[m]; s.slowRequests.n > 0 {
				a.timeline.add(event{typ: slowRequests, member: m, from: s.firstSlow, to: s.lastSlow, took: s.slowRequests})
			}
		}

		for _, s := range findCauses(ep) {
			if bySuspect[s] == nil {
				bySuspect[s] = &causeEvidence{suspect: s, symptoms: episode{}}
			}
			bySuspect[s].add(ep, total)
		}
	}

	all := slices.SortedFunc(maps.Values(bySuspect), func(x, y *causeEvidence) int {
		return cmp.Or(cmp.Compare(y.weight, x.weight), cmp.Compare(x.reason, y.reason), cmp.Compare(x.label(), y.label()))
	})
	for _, e := range all {
		if e.reason != unexplained {
			named = append(named, a.findingForCause(e))
		}
	}

	rest = bySuspect[suspect{reason: unexplained}]
	if len(all) > 1 && all[0] == rest && rest.weight > 10*all[1].weight {
		return slices.Insert(named, 0, a.findingForCause(rest)), nil
	}
	return named, rest
}

func (e *causeEvidence) add(ep episode, total *symptoms) {
	for m, s := range ep {
		e.symptoms.add(m, s)
	}
	e.episodes++
	e.weight += total.slowRequests.sum + total.syncs.sum + total.heartbeats.sum + total.defrags.sum + float64(total.elections+total.lateReadIndexes+total.timeouts.n)

	if writes, bytes := total.writeRate(); writes > e.writes {
		e.writes, e.bytes = writes, bytes
	}
}

func (e *causeEvidence) label() string {
	if e.member == nil {
		return ""
	}
	return e.member.label
}

// findingForCause converts the evidence for a cause into a finding.
func (a *Analysis) findingForCause(e *causeEvidence) check.Finding {
	total := e.symptoms.total()
	var f check.Finding
	if e.member != nil {
		id, text := describeOnMember(e.reason, e.member.nounPhrase(), e.symptoms[e.member])
		f = causeFinding(id, text, total)
		f.Member = e.member.identity()
	} else {
		f = a.describeOnCluster(e, total)
	}

	// List only a few members, starting with the one on which the cause was found.
	const shownMembers = 7
	members := e.symptoms.members()
	if i := slices.Index(members, e.member); i > 0 {
		members = slices.Insert(slices.Delete(members, i, i+1), 0, e.member)
	}
	for _, m := range members {
		if figures := e.symptoms[m].figures(); figures != "" && len(f.Figures) < shownMembers {
			f.Figures = append(f.Figures, m.displayLabel()+": "+figures)
		}
	}
	if e.episodes > 1 {
		f.Figures = append(f.Figures, "These figures are totals for "+display.Count(e.episodes, "episode")+".")
	}
	return f
}

func causeFinding(id check.ID, text string, total *symptoms) check.Finding {
	f := newFinding(id, cluster.Warning, total.from, total.to)
	f.Text = text
	return f
}

func describeOnMember(r causeReason, member string, s *symptoms) (id check.ID, text string) {
	switch r {
	case byDefragmentation:
		return check.Maintenance, fmt.Sprintf("A defragmentation blocked %s: %s.", member, s.defrags.describeWithMax("run"))
	case byCompaction:
		return check.Maintenance, fmt.Sprintf("A long compaction probably held up %s: %s.", member, s.compactions.describeWithMax("run"))
	case bySlowSyncs:
		return check.SlowDisk, fmt.Sprintf("The disk of %s stalled: %s.", member, s.syncs.describeWithMax("fdatasync call"))
	case bySlowCommits:
		return check.SlowDisk, fmt.Sprintf("The disk of %s is probably slow: %s waited for database commits, up to %s.",
			member, display.Count(s.slowApplies.n+s.storeWaits.n, "small request"), display.Seconds(max(s.slowApplies.longest, s.storeWaits.longest).Seconds()))
	case byLargeReads:
		return check.LargeReads, fmt.Sprintf("Large reads of %s kept %s busy: %s.", printable(s.largeReads.dominantGroup), member, s.largeReads.describe("read"))
	case byLargeWrites:
		return check.WriteFlood, fmt.Sprintf("Large writes or deletions in %s kept %s busy: %s.",
			printable(s.bigWrites.dominantGroup), member, s.bigWrites.describe("request"))
	default:
		return check.ShortOfCPU, fmt.Sprintf("The process of %s probably got too little CPU time: %s lost up to %s in steps that need only the CPU.",
			member, display.Count(s.cpuWaits.n, "small request"), display.Seconds(s.cpuWaits.longest.Seconds()))
	}
}

func (a *Analysis) describeOnCluster(e *causeEvidence, total *symptoms) check.Finding {
	switch e.reason {
	case byFlood:
		return causeFinding(check.WriteFlood, fmt.Sprintf("A flood of writes, mostly to %s, overloaded the cluster: "+
			"%s per second, about %s per second.",
			printable(total.writes.dominantGroup), display.Count(int64(e.writes), "write"), display.Bytes(e.bytes)), total)

	case byRoundTrips:
		return causeFinding(check.SlowNetwork, "The network between the members is probably slow: "+
			"the only symptom was constant waiting, and writes took twice as long through followers as through the leader.", total)

	case byTimeouts:
		detail := check.NotConnected
		text := "Connections to %s failed. Its host was down or overloaded, its address has changed, " +
			"or a firewall or the network is blocking traffic: %s."
		if containsAny([]byte(total.timeouts.text), "lookup ", "no such host") {
			detail, text = check.NameUnresolved, "The name of %s did not resolve. Its pod or host was gone, or DNS failed: %s."
		}

		f := causeFinding(check.SlowNetwork, fmt.Sprintf(text, peerNounPhrase(a.members.peerLabel(total.timeouts.peer)), printable(total.timeouts.text)), total)
		f.LastLogged, f.Detail = total.timeouts.last, detail
		f.Peers = a.failingPeers(byTimeouts)
		if len(f.Peers) > 1 {
			f.Text += fmt.Sprintf(" In all, %d peers are affected.", len(f.Peers))
		}
		return f

	case byRefusals:
		f := newFinding(check.PeerDown, cluster.Warning, total.from, total.refusals.last)
		f.Member = a.members.peerLabel(total.refusals.peer)
		f.Peers = a.failingPeers(byRefusals)
		f.Text = capitalised(peerNounPhrase(f.Member)) + " was not running, is not listening on its peer URL, or is behind a firewall: " +
			printable(total.refusals.text) + "."
		return f

	default:
		return causeFinding(check.CauseUnknown, a.describeUnknown(e, total), total)
	}
}

func peerNounPhrase(label string) string {
	if label == "" {
		return "a peer"
	}
	return "member " + label
}

// describeUnknown describes slowness that no pattern explains, and suggests which causes remain possible.
func (a *Analysis) describeUnknown(e *causeEvidence, total *symptoms) string {
	troubled := lists.Filter(e.symptoms.members(), func(m *member) bool { return e.symptoms[m].symptomCount() > 0 })
	all := len(a.members.distinct())

	text := "The log does not show why "
	switch {
	case total.slowRequests.n > 0:
		text += fmt.Sprintf("%s took up to %s.", display.Count(total.slowRequests.n, "request"), display.Seconds(total.slowRequests.longest.Seconds()))
	case total.heartbeats.n > 0:
		text += "the leader sent heartbeats late."
	case total.elections > 0:
		text += "there were elections."
	default:
		text += "members waited for each other."
	}

	switch {
	case total.truncated > 0:
		text += " Lines are cut off before the sizes or durations that would show the cause. Save the log again with complete lines."
	case all > 2 && len(troubled) == 1:
		text += fmt.Sprintf(" Only %s was affected: suspect its CPU, its disk, or its link to the leader.", troubled[0].nounPhrase())
	case total.heartbeats.longest >= 2*time.Second:
		text += " No slow sync was logged, although heartbeats were seconds late: suspect that the leader was paused or got no CPU time."
	case total.heartbeats.n > 0:
		text += " Late heartbeats point to the leader's disk or CPU, not to the network."
	case total.slowRequests.n > 0 && 10*total.raftWaits.n >= 9*total.slowRequests.n:
		text += " These requests were only waiting for raft: suspect the CPU or the disk of their member or of the leader, or the network."
	case total.slowRequests.n == 0 && total.elections > 0:
		text += " If no election was won, too few members were running or could reach each other. " +
			"Otherwise, suspect a disk, a lack of CPU time or the network."
	default:
		text += " A disk, a lack of CPU time or the network can cause that."
	}
	return text
}

func (l requestLoad) describe(noun string) string {
	text := l.describeWithMax(noun)
	if l.maxBytes >= mediumReadBytes {
		text += ", up to " + display.Bytes(float64(l.maxBytes))
	}
	if l.maxKeys > 1 {
		text += ", up to " + display.Count(l.maxKeys, "key")
	}
	return text
}

// figures summarises a member's symptoms in one line.
func (s *symptoms) figures() string {
	var parts textList
	parts.addIf(s.syncs.n > 0, s.syncs.describeWithMax("slow sync"))
	parts.addIf(s.defrags.n > 0, s.defrags.describeWithMax("defragmentation"))
	parts.addIf(s.compactions.longest >= 100*time.Millisecond, s.compactions.describeWithMax("compaction"))
	parts.addIf(s.slowRequests.n > 0, s.slowRequests.describeWithMax("slow request"))
	parts.addIf(s.largeReads.n+s.bigWrites.n > 0, humanize.Comma(s.largeReads.n+s.bigWrites.n)+" large")
	parts.addIf(s.truncated > 0, display.Count(s.truncated, "line")+" cut off")
	parts.addIf(s.raftWaits.n > 0, humanize.Comma(s.raftWaits.n)+" waited for raft")
	parts.addIf(s.slowApplies.n+s.storeWaits.n > 0, humanize.Comma(s.slowApplies.n+s.storeWaits.n)+" held up in the database")
	parts.addIf(s.writes.n > 1, "slow writes took "+display.Seconds(s.writes.mean())+" on average")
	parts.addIf(s.heartbeats.n > 0, display.Count(s.heartbeats.n, "late heartbeat"))
	parts.addIf(s.lateReadIndexes > 0, display.Count(s.lateReadIndexes, "late ReadIndex response"))
	parts.addIf(s.elections > 0 && !s.justRestarted(), display.Count(s.elections, "line")+" about elections")
	parts.addIf(s.timeouts.n+s.refusals.n > 0, display.Count(s.timeouts.n+s.refusals.n, "failed connection")+" to peers")
	parts.addIf(s.droppedMessages > 0, display.Count(s.droppedMessages, "dropped message"))
	return strings.Join(parts, "; ")
}
