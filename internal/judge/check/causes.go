package check

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
)

// Causes groups the reasons why a cluster is slow, stalls or loses its leader. Package cause finds them in
// metrics and probes, and package logs finds them in the members' logs.
const Causes Subject = "Causes of slowness"

// IDs of the causes of slowness.
const (
	SlowDisk        ID = "slow_disk"
	ShortOfCPU      ID = "short_of_cpu"
	SlowNetwork     ID = "slow_network"
	LargeReads      ID = "large_reads"
	WriteFlood      ID = "write_flood"
	Maintenance     ID = "maintenance"
	MemberRestarted ID = "member_restarted"
	CauseUnknown    ID = "cause_unknown"
)

// FromMonitor is the Detail of a SlowNetwork finding about the link from etcd-monitor to a member, rather
// than between members.
const FromMonitor = "from_monitor"

var (
	// overloadEffects lists the findings that an overloaded member can cause.
	overloadEffects = []ID{WALFsyncSlow, BackendCommitSlow, ReadsSlow, WritesSlow, MemberStalled, MemberStallsRepeatedly, MemberUnconfirmed, CauseUnknown}
	// stallEffects lists the findings that a completely stalled member can cause.
	stallEffects = slices.Concat(overloadEffects, []ID{MemberDown, PartitionSuspected})

	inMetricsOrLog = []Source{MemberMetrics, Log}
)

var causes = subject{name: Causes, checks: []Check{
	{
		ID: SlowDisk, Meaning: "A member's disk is slow or stalled.", Needs: inMetricsOrLog, Traits: Cause,
		Runbook: "EtcdWALFsyncSlow", Explains: slices.Concat(stallEffects, []ID{QuorumLost}), Steps: inspectLoad,
		NoAlert: coveredByOtherAlerts,
	},
	{
		ID: ShortOfCPU, Meaning: "A member is not getting enough CPU time.", Needs: inMetricsOrLog, Traits: Cause,
		Runbook: "EtcdCPUHigh", Explains: stallEffects,
		Steps: func(_ *Situation, f Finding) []display.Step {
			return singleStep(onHostPhrase(f.Member)+", check whether other programs (us, sy), other virtual machines (st) or swapping (si) are slowing "+
				"etcd down. If not, raise its CPU limit or find the clients that are keeping it busy, "+
				"for example with frequent password logins:", cpuStatsCommand)
		},
		NoAlert: coveredByOtherAlerts,
	},
	{
		ID: SlowNetwork, Meaning: "The network between members, or to one of them, is slow or broken.", Needs: inMetricsOrLog, Traits: Cause,
		Runbook: "EtcdPeerRoundTripSlow", Explains: []ID{ReadsSlow, WritesSlow, MemberUnconfirmed, PartitionSuspected, CauseUnknown}, Steps: pingPeers,
		NoAlert: coveredByOtherAlerts,
	},
	{
		ID: LargeReads, Meaning: "Large reads by clients are keeping a member busy.", Needs: inMetricsOrLog, Traits: Cause,
		Runbook: "EtcdSlowApplies", Explains: overloadEffects, Steps: findLargeReader,
		NoAlert: coveredByOtherAlerts,
	},
	{
		ID: WriteFlood, Meaning: "Client writes are too frequent or too large for the cluster.", Needs: inMetricsOrLog, Traits: Cause | AboutLoad,
		Runbook: "EtcdProposalsPending", Explains: overloadEffects,
		Steps:   ctlStep("While the load lasts, find out which keys are being written and by which program:", "census --live=30s"),
		NoAlert: coveredByOtherAlerts,
	},
	{
		ID: Maintenance, Meaning: "A defragmentation, compaction, hash or backup is delaying a member.", Needs: inMetricsOrLog, Traits: Cause,
		Runbook: "EtcdDefragRunning", Explains: slices.Concat(stallEffects, []ID{DefragRunning}),
		Steps: ctlStep("Find the job that requests this maintenance and move it to a quiet hour. "+
			"Compact more often, so that each run is short. Defragment less often, and one member at a time, as in this plan:",
			"defrag --dry-run"),
		NoAlert: coveredByOtherAlerts,
	},
	{
		ID: MemberRestarted, Meaning: "A restart of the leader interrupted the cluster.", Needs: []Source{MemberMetrics},
		Traits: Cause, Runbook: "EtcdMemberRestarting",
		Limits: "From a member's third restart within an hour, `member_restarting` is reported instead, as a warning.",
		Steps: func(s *Situation, f Finding) []display.Step {
			return s.readLog("A planned restart needs no action. If nobody restarted " + f.Member + " on purpose, read the log on its host:")
		},
	},
	{
		ID: CauseUnknown, Meaning: "The cluster is slow or has begun a new raft term, and no finding explains why.", Needs: inMetricsOrLog,
		Traits: Cause, Runbook: "EtcdLatencySLOBurn", Steps: suggestOtherEvidence,
		Limits:  "After an outage, it is not reported for the elections and waiting reads that the outage accounts for.",
		NoAlert: "Persistent slowness and repeated elections have their own alerts, and this finding adds nothing to them.",
	},
}}

var causeIDs = map[cause.Kind]ID{
	cause.Disk: SlowDisk, cause.CPU: ShortOfCPU, cause.Network: SlowNetwork, cause.LargeReads: LargeReads,
	cause.Writes: WriteFlood, cause.Maintenance: Maintenance, cause.Restart: MemberRestarted, cause.Unknown: CauseUnknown,
}

// IDForCause returns the check ID for a kind of cause.
func IDForCause(kind cause.Kind) ID { return causeIDs[kind] }

// CauseForID is the inverse of IDForCause. It returns false if the check is not a kind of cause.
func CauseForID(id ID) (cause.Kind, bool) {
	for kind, candidate := range causeIDs {
		if candidate == id {
			return kind, true
		}
	}
	return "", false
}

// AnswersUnknown reports whether a finding from another observation gives the cause that a CauseUnknown
// finding lacks. It must be ongoing, and must have begun before the unexplained symptom ended.
func AnswersUnknown(fact, unknown Finding) bool {
	if unknown.ID != CauseUnknown || fact.hasEnded() {
		return false
	}

	namesCause := fact.ID.Has(Cause|Slowness) && slices.Contains(fact.ID.Check().Explains, CauseUnknown)
	overlaps := !unknown.hasEnded() || (!fact.Since.IsZero() && fact.Since.Before(unknown.Ended))
	return namesCause && overlaps && fact.canAffect(unknown.Member)
}

// QuoteCause turns a CauseUnknown finding into a quotation of the exporter's finding. It keeps the symptom,
// figures and steps, which come from our own observation.
func QuoteCause(unknown, fact Finding) Finding {
	quoted := unknown
	quoted.advisedAs = unknown.ID
	quoted.ID, quoted.Member, quoted.Source = fact.ID, fact.Member, Exporter
	quoted.Text = strings.TrimSpace(unknown.symptom + " The exporter reports: " + fact.Text)
	return quoted
}

// maxCauseAge is how long a detected cause counts as ongoing. Causes are detected again each time the members'
// metrics are read.
const maxCauseAge = time.Minute

// CauseFindings returns a finding for each cause in the verdict.
func CauseFindings(v *cause.Verdict, now time.Time) []Finding {
	found := make([]Finding, len(v.Findings))
	for i, c := range v.Findings {
		f := Finding{
			ID: IDForCause(c.Kind), Severity: cluster.Warning, Member: c.Member, Text: c.Text, Figures: c.Figures,
			diskStall: c.Stall,
		}

		switch {
		case c.Kind == cause.Unknown:
			f.Text = v.Symptom + " " + c.Text
			f.symptom = v.Symptom
		case c.Kind == cause.Restart:
			f.Text = v.Symptom + " " + c.Text
			f.Severity = cluster.Info
			f.needsCaution = true // Metrics cannot tell a planned restart from a crash.
		case c.Kind == cause.Network && c.OfRound: // The finding's text already states the symptom, so no figure is added.
			f.fromLeaderLoss = true
		case i == 0:
			f.Figures = slices.Concat([]string{v.Symptom}, c.Figures)
		}

		if c.FromMonitor {
			f.Detail = FromMonitor
			f.alertTexts = []string{"The network from etcd-monitor's host is slow."}
		}
		if now.Sub(v.At) >= maxCauseAge || (c.OfRound && now.After(v.At)) {
			f.Ended = v.At
		}
		found[i] = f
	}
	return found
}

// pingPeers suggests measuring the network path to the finding's member, or to the leader if all members are
// affected.
func pingPeers(s *Situation, f Finding) []display.Step {
	if f.Detail == NotConnected || f.Detail == NameUnresolved {
		return testPeerConnection(f)
	}
	if f.ExplainedBy != "" { // Skip the ping if the cause is known: it would succeed even with a closed peer port.
		return nil
	}

	v := &s.Verdict
	target := v.Leader.Leader
	if m := s.member(f.Member); m != nil {
		target = m.ID
	}

	step := display.Do("From another member's host, measure latency and packet loss to " + cmp.Or(f.Member, "the leader") + ":")
	urls := cluster.FindMember(v.List, target).PeerURLs
	if f.Detail == FromMonitor {
		step.Text = "From etcd-monitor's host, measure latency and packet loss to " + f.Member + ":"
		urls = cluster.FindMember(v.List, target).ClientURLs
	}

	for _, address := range urls {
		// The host name is untrusted input, so "--" stops ping from parsing it as an option.
		if u, err := url.Parse(address); err == nil && u.Port() != "" {
			step.Commands = append(step.Commands, "ping -c 10 -- "+display.ShellQuote(cluster.SafeEndpoint(u.Hostname())))
		}
	}

	switch {
	case len(step.Commands) > 0:
	case f.Detail == FromMonitor:
		step.Commands = []string{"ping -c 10 HOST"}
	default:
		return singleStep("From each member's host, measure latency and packet loss to the other members:", "ping -c 10 HOST")
	}
	return []display.Step{step}
}

func findLargeReader(s *Situation, f Finding) []display.Step {
	text := "Find the client and make it paginate, read less often or use a watch."
	if f.Source == Log {
		return singleStep(text + " The explain command lists the callers of expensive requests.")
	}
	return s.readLog(text + " " + onHostPhrase(f.Member) + ", this lists the keys and their callers:")
}

// suggestOtherEvidence suggests reading the log if the finding came from metrics, and collecting metrics if it
// came from a log.
func suggestOtherEvidence(s *Situation, f Finding) []display.Step {
	if f.Source != Log {
		return s.readLog(onHostPhrase(f.Member) + ", read the log:")
	}

	text := "etcd does not log CPU time, round trips or syncs shorter than 1 s. Its metrics include them, so run this while the cluster is slow:"
	if len(s.Logs.Members) == 1 {
		text = "Add the other members' logs, if there are any. " + text
	}
	return singleStep(text, diagnoseCommand)
}
