package check

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
)

// Causes is about why a cluster is slow, stalls or loses its leader. Package cause finds them in
// metrics and probes, and package logs in what members log.
const Causes Subject = "Causes of slowness"

// The entries on causes.
const (
	SlowDisk     ID = "slow_disk"
	ShortOfCPU   ID = "short_of_cpu"
	SlowNetwork  ID = "slow_network"
	LargeReads   ID = "large_reads"
	WriteFlood   ID = "write_flood"
	Maintenance  ID = "maintenance"
	CauseUnknown ID = "cause_unknown"
)

// FromMonitor is the Detail of a network that is slow between us and the member, not between members.
const FromMonitor = "from_monitor"

var (
	// whenBusy is what follows if a member has too much to do.
	whenBusy = []ID{WALFsyncSlow, BackendCommitSlow, ReadsSlow, MemberStalled, MemberStallsRepeatedly, MemberUnconfirmed, CauseUnknown}
	// whenHeldUp is what follows if it cannot work at all.
	whenHeldUp = slices.Concat(whenBusy, []ID{MemberDown, PartitionSuspected})

	inMetricsOrLog = []Source{MemberMetrics, Log}
)

var causes = subject{name: Causes, checks: []Check{
	{
		ID: SlowDisk, Meaning: "The disk of a member is slow, or stands still.", Needs: inMetricsOrLog, Traits: Cause,
		Runbook: "EtcdWALFsyncSlow", Explains: slices.Concat(whenHeldUp, []ID{QuorumLost}), Steps: lookAtDisk,
		NoAlert: namedByEffects,
	},
	{
		ID: ShortOfCPU, Meaning: "The process of a member gets too little CPU time.", Needs: inMetricsOrLog, Traits: Cause,
		Runbook: "EtcdCPUHigh", Explains: whenHeldUp,
		Steps: func(_ *Situation, f Finding) []display.Step {
			return do(onHost(f.Member)+", see whether other programs (us, sy), other virtual machines (st) or swapping (si) are in the way. "+
				"If not, raise its CPU limit, or find the clients that keep it busy, as many logins with a password do:", showCPU)
		},
		NoAlert: namedByEffects,
	},
	{
		ID: SlowNetwork, Meaning: "The network between members, or to one of them, is slow or broken.", Needs: inMetricsOrLog, Traits: Cause,
		Runbook: "EtcdPeerRoundTripSlow", Explains: []ID{ReadsSlow, MemberUnconfirmed, PartitionSuspected, CauseUnknown}, Steps: pingPeers,
		NoAlert: namedByEffects,
	},
	{
		ID: LargeReads, Meaning: "Clients read many keys at once, and keep a member busy.", Needs: inMetricsOrLog, Traits: Cause,
		Runbook: "EtcdSlowApplies", Explains: whenBusy, Steps: findTheReader,
		NoAlert: namedByEffects,
	},
	{
		ID: WriteFlood, Meaning: "Clients write more, or larger values, than the cluster can take.", Needs: inMetricsOrLog, Traits: Cause,
		Runbook: "EtcdProposalsPending", Explains: whenBusy,
		Steps: func(s *Situation, _ Finding) []display.Step {
			return do("While it lasts, find out which keys are written, and by which program:", s.ctl("census --live=30s"))
		},
		NoAlert: namedByEffects,
	},
	{
		ID: Maintenance, Meaning: "A defragmentation, compaction, hash or backup holds a member up.", Needs: inMetricsOrLog, Traits: Cause,
		Runbook: "EtcdDefragRunning", Explains: whenHeldUp,
		Steps: func(s *Situation, _ Finding) []display.Step {
			return do("Find the job that asks for it, and move it to a quiet hour. Compact more often, so that each run is short. "+
				"Defragment more rarely, and one member at a time, as in this plan:", s.ctl("defrag --dry-run"))
		},
		NoAlert: namedByEffects,
	},
	{
		ID: CauseUnknown, Meaning: "The cluster is slow or has elected a leader, and nothing that was found bears on it.", Needs: inMetricsOrLog,
		Traits: Cause, Runbook: "EtcdLatencySLOBurn", Steps: getOtherEvidence,
		NoAlert: "Slowness that lasts and elections that repeat have alerts of their own, to which it adds nothing.",
	},
}}

var causeIDs = map[cause.Kind]ID{
	cause.Disk: SlowDisk, cause.CPU: ShortOfCPU, cause.Network: SlowNetwork, cause.LargeReads: LargeReads,
	cause.Writes: WriteFlood, cause.Maintenance: Maintenance, cause.Unknown: CauseUnknown,
}

// OfCause returns the entry for a kind of cause.
func OfCause(kind cause.Kind) ID { return causeIDs[kind] }

// causeLasts is the age up to which a cause counts as present. It is looked for with each reading
// of the members' metrics.
const causeLasts = time.Minute

// CauseFindings returns a finding for each cause in the verdict.
func CauseFindings(v *cause.Verdict, now time.Time) []Finding {
	found := make([]Finding, len(v.Findings))
	for i, c := range v.Findings {
		f := Finding{ID: OfCause(c.Kind), Severity: cluster.Warning, Member: c.Member, Text: c.Text, Figures: c.Figures}
		switch {
		case c.Kind == cause.Unknown:
			f.Text = v.Symptom + " " + c.Text
		case i == 0:
			f.Figures = slices.Concat([]string{v.Symptom}, c.Figures)
		}

		if c.FromMonitor {
			f.Detail = FromMonitor
			f.briefs = []string{"The network from the host of etcd-monitor is slow."}
		}
		if now.Sub(v.At) >= causeLasts || (c.OfRound && now.After(v.At)) {
			f.Ended = v.At
		}
		found[i] = f
	}
	return found
}

// pingPeers suggests to measure the way to the member, or to the leader if all are concerned.
func pingPeers(s *Situation, f Finding) []display.Step {
	if f.Detail == NotConnected || f.Detail == NameUnresolved {
		return reachThePeer(f)
	}

	v := &s.Verdict
	target := v.Leader.Leader
	if m := s.member(f.Member); m != nil {
		target = m.ID
	}

	step := display.Do("From the host of another member, measure delay and loss on the way to " + cmp.Or(f.Member, "the leader") + ":")
	urls := cluster.Listed(v.List, target).PeerURLs
	if f.Detail == FromMonitor {
		step.Text = "From the host of etcd-monitor, measure delay and loss on the way to " + f.Member + ":"
		urls = cluster.Listed(v.List, target).ClientURLs
	}

	for _, address := range urls {
		// The name comes from the cluster, so it must not be taken for an option.
		if u, err := url.Parse(address); err == nil && u.Port() != "" {
			step.Commands = append(step.Commands, "ping -c 10 -- "+display.ShellQuote(cluster.SafeEndpoint(u.Hostname())))
		}
	}
	if len(step.Commands) == 0 {
		return do("From the host of each member, measure delay and loss on the way to the others:", "ping -c 10 HOST")
	}
	return []display.Step{step}
}

func findTheReader(s *Situation, f Finding) []display.Step {
	text := "Find the client, and make it read in pages, read less often, or watch."
	if f.Source == Log {
		return do(text + " explain lists the callers of expensive requests.")
	}
	return s.readLog(text + " " + onHost(f.Member) + ", this lists the keys and their callers:")
}

// getOtherEvidence leads from metrics to the log, and from the log to metrics.
func getOtherEvidence(s *Situation, f Finding) []display.Step {
	if f.Source != Log {
		return s.readLog(onHost(f.Member) + ", read the log:")
	}

	text := "etcd logs no sync of less than 1 s, no CPU time and no round trips. Its metrics have them, so run this while it is slow:"
	if len(s.Logs.Members) == 1 {
		text = "Add the logs of the other members, if there are any. " + text
	}
	return do(text, askMembers)
}
