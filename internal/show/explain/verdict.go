package explain

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
)

// evidence adds up the episodes in which a cause was found.
type evidence struct {
	suspect

	signs    episode
	episodes int64
	weight   float64 // about the seconds that requests have lost

	writes, bytes float64 // a second, in the worst episode
}

// reportCauses judges each episode and returns the causes, the most harmful first. Episodes that are
// not explained get a finding too: before the causes, if they did far more harm.
func (a *Analysis) reportCauses() (named, unknown []Finding) {
	bySuspect := map[suspect]*evidence{}
	for ep := range a.periods.episodes {
		total := ep.total()
		for _, m := range ep.members() {
			if s := ep[m]; s.slow.n > 0 {
				a.timeline.add(event{eventKey: eventKey{typ: slowRequests, member: m}, from: s.firstSlow, to: s.lastSlow, took: s.slow})
			}
		}

		for _, s := range judge(ep) {
			if bySuspect[s] == nil {
				bySuspect[s] = &evidence{suspect: s, signs: episode{}}
			}
			bySuspect[s].add(ep, total)
		}
	}

	all := slices.SortedFunc(maps.Values(bySuspect), func(x, y *evidence) int {
		return cmp.Or(cmp.Compare(y.weight, x.weight), cmp.Compare(x.reason, y.reason), cmp.Compare(x.label(), y.label()))
	})
	for _, e := range all {
		if e.reason != unexplained {
			named = append(named, a.describe(e))
		}
	}

	rest := bySuspect[suspect{reason: unexplained}]
	switch {
	case rest == nil:
		return named, nil
	case len(all) > 1 && rest.weight > 10*all[1].weight && all[0] == rest:
		return slices.Insert(named, 0, a.describe(rest)), nil
	}
	return named, []Finding{a.describe(rest)}
}

func (e *evidence) add(ep episode, total *signs) {
	for m, s := range ep {
		e.signs.add(m, s)
	}
	e.episodes++
	e.weight += total.slow.sum + total.syncs.sum + total.heartbeats.sum + total.defrags.sum + float64(total.elections+total.readIndex+total.timeouts.n)

	if writes, bytes := total.writeRate(); writes > e.writes {
		e.writes, e.bytes = writes, bytes
	}
}

func (e *evidence) label() string {
	if e.member == nil {
		return ""
	}
	return e.member.label
}

var (
	lookAtDisk   = Step{"On its host, see whether other programs keep the disk busy, or whether it is slow by itself:", []string{"iostat -x 1 5"}}
	lookAtWrites = Step{"While it lasts, find out which keys are written, and by which program:", []string{"etcd-monitor ctl census --live=30s"}}
	lookAtPeer   = Step{"From the host of another member, measure delay and loss:", []string{"ping -c 10 HOST"}}
)

// describe turns the evidence for a cause into words.
func (a *Analysis) describe(e *evidence) Finding {
	total := e.signs.total()
	f := Finding{Member: e.label(), From: total.from, To: total.to, Figures: []string{}}
	var kind cause.Kind
	var runbook string
	if e.member != nil {
		kind, f.Text, f.Next, runbook = describeOnMember(e.reason, called(e.member.label), e.signs[e.member])
	} else {
		kind, f.Text, f.Next, runbook = a.describeOnCluster(e, total)
	}
	f.Kind, f.Runbook = string(kind), runbookURL(runbook)

	// The member with the cause comes first.
	const shownMembers = 7
	members := e.signs.members()
	if i := slices.Index(members, e.member); i > 0 {
		members = slices.Insert(slices.Delete(members, i, i+1), 0, e.member)
	}
	for _, m := range members {
		if figures := e.signs[m].figures(); figures != "" && len(f.Figures) < shownMembers {
			f.Figures = append(f.Figures, m.label+": "+figures)
		}
	}
	if e.episodes > 1 {
		f.Figures = append(f.Figures, "These figures add up "+count(e.episodes, "episode")+".")
	}
	return f
}

func describeOnMember(r reason, label string, s *signs) (kind cause.Kind, text string, next Step, runbook string) {
	switch r {
	case byDefragmentation:
		return cause.Maintenance, fmt.Sprintf("A defragmentation blocked %s: %s.", label, s.defrags.upTo("run")),
			Step{"Find the job that defragments. Run it more rarely and in a quiet hour; this prints a plan that takes one member at a time:", []string{"etcd-monitor ctl defrag --dry-run"}}, "EtcdDefragRunning"

	case byCompaction:
		return cause.Maintenance, fmt.Sprintf("A long compaction probably held up %s: %s.", label, s.compactions.upTo("run")),
			Step{"Compact more often, so that each run has less to delete, and check the disk:", lookAtDisk.Commands}, "EtcdSlowApplies"

	case bySlowSyncs:
		return cause.Disk, fmt.Sprintf("The disk of %s stalled: %s.", label, s.syncs.upTo("fdatasync call")), lookAtDisk, "EtcdWALFsyncSlow"

	case bySlowCommits:
		return cause.Disk, fmt.Sprintf("The disk of %s is probably slow: %s waited for commits of its database, up to %s.",
			label, count(s.applies.n+s.locked.n, "small request"), duration(max(s.applies.longest, s.locked.longest))), lookAtDisk, "EtcdBackendCommitSlow"

	case byLargeReads:
		return cause.LargeReads, fmt.Sprintf("Large reads of %s kept %s busy: %s.", printable(s.largeReads.group), label, s.largeReads.describe("read")),
			Step{"Find the client (see the callers below), and make it read in pages, read less often, or watch.", []string{}}, "EtcdSlowApplies"

	case byLargeWrites:
		return cause.Writes, fmt.Sprintf("Large writes or deletions in %s kept %s busy: %s.", printable(s.bigWrites.group), label, s.bigWrites.describe("request")),
			lookAtWrites, "EtcdSlowApplies"

	default:
		return cause.CPU, fmt.Sprintf("The process of %s probably got too little CPU time: %s lost up to %s in steps that need nothing else.",
				label, count(s.starved.n, "small request"), duration(s.starved.longest)),
			Step{"On its host, see whether other programs (us, sy), other virtual machines (st) or swapping (si) are in the way. If not, raise the CPU limit of its container:", []string{"vmstat 1 5"}}, "EtcdCPUHigh"
	}
}

func (a *Analysis) describeOnCluster(e *evidence, total *signs) (kind cause.Kind, text string, next Step, runbook string) {
	switch e.reason {
	case byFlood:
		return cause.Writes, fmt.Sprintf("A flood of writes, mostly to %s, overloaded the cluster: %s a second, about %s a second.",
			printable(total.writes.group), count(int64(e.writes), "write"), size(int64(e.bytes))), lookAtWrites, "EtcdProposalsPending"

	case byRoundTrips:
		return cause.Network, "The network between the members is probably slow: they only waited, steadily, and writes took twice as long through followers as through the leader.",
			lookAtPeer, "EtcdPeerRoundTripSlow"

	case byTimeouts:
		return cause.Network, fmt.Sprintf("The network to the member %s failed, or its host was down: %s.", a.members.peer(total.timeouts.peer), printable(total.timeouts.text)),
			lookAtPeer, "EtcdNetworkPartition"

	case byRefusals:
		return kindOfPeerDown, fmt.Sprintf("The member %s was not running, or does not listen on its peer URL: %s.", a.members.peer(total.refusals.peer), printable(total.refusals.text)),
			Step{"On the host of that member, read its log:", []string{"journalctl -u etcd | etcd-monitor explain"}}, "EtcdMemberDown"

	default:
		text, next = a.describeUnknown(e, total)
		return cause.Unknown, text, next, "EtcdLatencySLOBurn"
	}
}

// describeUnknown says what is left as the cause, and what would decide it.
func (a *Analysis) describeUnknown(e *evidence, total *signs) (text string, next Step) {
	var troubled []string
	for _, m := range e.signs.members() {
		if e.signs[m].trouble() > 0 {
			troubled = append(troubled, m.label)
		}
	}
	all := len(a.members.distinct())

	text = "The log does not show why "
	switch {
	case total.slow.n > 0:
		text += fmt.Sprintf("%s took up to %s.", count(total.slow.n, "request"), duration(total.slow.longest))
	case total.heartbeats.n > 0:
		text += "the leader sent heartbeats late."
	case total.elections > 0:
		text += "there were elections."
	default:
		text += "members waited for each other."
	}

	switch {
	case all > 2 && len(troubled) == 1:
		text += fmt.Sprintf(" Only %s was affected: suspect its CPU, its disk, or its link to the leader.", called(troubled[0]))
	case total.heartbeats.longest >= 2*time.Second:
		text += " No slow sync is logged although heartbeats were seconds late: suspect that the leader was paused or got no CPU time."
	case total.heartbeats.n > 0:
		text += " Late heartbeats point to the disk or the CPU of the leader, not to the network."
	case total.slow.n > 0 && 10*total.waits.n >= 9*total.slow.n:
		text += " They were victims that waited for raft: suspect the CPU or the disk of their member or of the leader, or the network."
	default:
		text += " A disk, a lack of CPU time or the network can cause that."
	}

	next = Step{"etcd logs no sync of less than 1 s, no CPU time and no round trips. Its metrics have them, so run this while it is slow:", []string{diagnose}}
	if all == 1 {
		next.Text = "Add the logs of the other members, if there are any. " + next.Text
	}
	return text, next
}

func (l load) describe(noun string) string {
	text := l.upTo(noun)
	if l.largest >= sizeableBytes {
		text += ", up to " + size(l.largest)
	}
	if l.keys > 1 {
		text += ", up to " + count(l.keys, "key")
	}
	return text
}

// figures returns what a member has logged, in one line.
func (s *signs) figures() string {
	var parts []string
	add := func(n int64, text string) {
		if n > 0 {
			parts = append(parts, text)
		}
	}

	add(s.syncs.n, s.syncs.upTo("slow sync"))
	add(s.defrags.n, s.defrags.upTo("defragmentation"))
	add(s.compactions.longest.Milliseconds()/100, s.compactions.upTo("compaction"))
	add(s.slow.n, s.slow.upTo("slow request"))
	add(s.largeReads.n+s.bigWrites.n, humanize.Comma(s.largeReads.n+s.bigWrites.n)+" large")
	add(s.waits.n, humanize.Comma(s.waits.n)+" waited for raft")
	add(s.applies.n+s.locked.n, humanize.Comma(s.applies.n+s.locked.n)+" held up in the database")
	add(s.writes.n-1, "slow writes took "+seconds(s.writes.mean())+" on average")
	add(s.heartbeats.n, count(s.heartbeats.n, "late heartbeat"))
	add(s.readIndex, count(s.readIndex, "late ReadIndex response"))
	if !s.justRestarted() {
		add(s.elections, count(s.elections, "line")+" about elections")
	}
	add(s.timeouts.n+s.refusals.n, count(s.timeouts.n+s.refusals.n, "failed connection")+" to peers")
	add(s.dropped, count(s.dropped, "dropped message"))
	return strings.Join(parts, "; ")
}
