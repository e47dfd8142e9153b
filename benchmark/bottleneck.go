package benchmark

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// A resource counts as a bottleneck above these thresholds.
const (
	diskBusyThreshold = 0.60 // fraction of time spent in WAL fsyncs
	cpuBusyThreshold  = 0.85 // fraction of the cores available to a process
	hostBusyThreshold = 0.90 // fraction of this host's cores
	// slowFsync is in seconds. etcd recommends keeping the p99 fsync latency below this value.
	slowFsync = 0.010
	// slowRoundTrip is in seconds. Round trips within one region are faster than this.
	slowRoundTrip = 0.005
	// minLatencyFraction is the fraction of the request latency that a delay must explain to count as a
	// bottleneck.
	minLatencyFraction = 0.25
	// maxFailedFraction is the fraction of failed operations above which no resource is blamed.
	maxFailedFraction = 0.01
)

// These are the minimum sample sizes for identifying a bottleneck. minRoundTrips is low because a
// member measures the round-trip time to each peer only twice every 30 seconds.
const (
	minOperations = 10
	minRunSeconds = 0.5
	minRoundTrips = 4
)

// bottleneckRule detects one kind of bottleneck in a report. Each rule is evaluated once per
// member; rules about the local host ignore the member argument.
type bottleneckRule struct {
	resource string
	// detect describes the evidence for the bottleneck, or returns "" if there is none. It also returns
	// a fraction by which bottlenecks are ranked: either the resource's utilisation, or the part of the
	// latency that the resource accounts for.
	detect     func(Report, MemberReport) (evidence string, fraction float64)
	exclusions []func(Report, MemberReport) bool // the rule is skipped if any of these returns true
}

var bottleneckRules = []bottleneckRule{
	{resource: "disk", detect: diskIsBusy, exclusions: []func(Report, MemberReport) bool{noWriteWaitedForDisk, latencyFarExceedsFsync}},
	{resource: "disk", detect: diskIsSlow, exclusions: []func(Report, MemberReport) bool{noWriteWaitedForDisk, cpuSaturated}},
	{resource: "disk", detect: fsyncsStalled, exclusions: []func(Report, MemberReport) bool{cpuSaturated}},
	{resource: "disk", detect: commitsStalled, exclusions: []func(Report, MemberReport) bool{cpuSaturated}},
	{resource: "network", detect: peerRoundTripIsSlow, exclusions: []func(Report, MemberReport) bool{fasterThanRoundTrip, cpuSaturated}},
	{resource: "cpu", detect: memberIsBusy},
	{resource: "cpu", detect: sharedHostIsBusy, exclusions: []func(Report, MemberReport) bool{clientUsesMostCPU}},
	{resource: "client", detect: clientIsBusy},
	{resource: "client", detect: sharedHostIsBusy, exclusions: []func(Report, MemberReport) bool{membersUseMostCPU}},
}

// bottleneckCandidate is the result of a rule that matched.
type bottleneckCandidate struct {
	resource, evidence string
	fraction           float64
}

// bottleneck derives the bottleneck from the other parts of a report. It names long syncs even if they
// are not the bottleneck, because no percentile in the report shows them.
func bottleneck(r Report) Bottleneck {
	b := accountForErrors(r, busiestResource(r))
	for _, m := range r.Server.Members {
		for _, syncs := range []string{m.describeLongFsyncs(), m.describeLongCommits()} {
			named := slices.ContainsFunc(b.Evidence, func(evidence string) bool {
				return strings.TrimPrefix(evidence, "also disk: ") == syncs
			})
			if syncs != "" && !named {
				b.Evidence = append(b.Evidence, syncs)
			}
		}
	}
	return b
}

// accountForErrors puts failed operations first in the evidence. If there are many, it withdraws the verdict:
// the latencies cover only the successes, and rejections alone can keep a client or a member busy.
func accountForErrors(r Report, b Bottleneck) Bottleneck {
	o := r.Operations
	if o.Failed == 0 {
		return b
	}

	failedFraction := float64(o.Failed) / float64(o.Total())
	if failedFraction > maxFailedFraction && b.What != "unknown" {
		b.What, b.Evidence[0] = "unknown", "also "+b.What+": "+b.Evidence[0]
	}

	failures := fmt.Sprintf("%d of %d operations failed", o.Failed, o.Total())
	if len(r.Errors) > 0 {
		failures += fmt.Sprintf(", most often with %s (%s)", r.Errors[0].Code, r.Errors[0].Text)
	}
	b.Evidence = slices.Insert(b.Evidence, 0, failures)
	return b
}

// busiestResource applies bottleneckRules to a report.
func busiestResource(r Report) Bottleneck {
	if r.Operations.Succeeded < minOperations || r.Duration < minRunSeconds {
		evidence := fmt.Sprintf("too few measurements: only %s in %s", display.Count(r.Operations.Succeeded, "successful operation"), display.PreciseSeconds(r.Duration))
		return Bottleneck{What: "unknown", Evidence: []string{evidence}}
	}

	candidates := bottleneckCandidates(r)
	if len(candidates) == 0 {
		return explainNoBottleneck(r)
	}

	b := Bottleneck{What: candidates[0].resource}
	var otherEvidence []string
	for _, candidate := range candidates {
		if candidate.resource == b.What {
			b.Evidence = append(b.Evidence, candidate.evidence)
		} else {
			otherEvidence = append(otherEvidence, "also "+candidate.resource+": "+candidate.evidence)
		}
	}
	b.Evidence = append(b.Evidence, otherEvidence...)
	return b
}

// bottleneckCandidates returns the results of all matching rules, with the busiest resource first.
func bottleneckCandidates(r Report) []bottleneckCandidate {
	members := r.Server.Members
	if len(members) == 0 {
		members = []MemberReport{{}}
	}

	var candidates []bottleneckCandidate
	for _, rule := range bottleneckRules {
		for _, m := range members {
			evidence, fraction := rule.detect(r, m)
			ruledOut := slices.ContainsFunc(rule.exclusions, func(excludes func(Report, MemberReport) bool) bool { return excludes(r, m) })
			if evidence != "" && !ruledOut {
				candidates = append(candidates, bottleneckCandidate{resource: rule.resource, evidence: evidence, fraction: fraction})
			}
		}
	}

	slices.SortFunc(candidates, func(a, b bottleneckCandidate) int {
		return cmp.Or(cmp.Compare(b.fraction, a.fraction), cmp.Compare(a.evidence, b.evidence))
	})
	return slices.Compact(candidates)
}

// explainNoBottleneck returns the result for a run in which no rule matched. The bottleneck is "none"
// only if every member was checked, and etcd kept up with the offered rate and any p99 target.
func explainNoBottleneck(r Report) Bottleneck {
	var unchecked []string
	for _, m := range r.Server.Members {
		switch {
		case m.CPUCores == nil:
			unchecked = append(unchecked, "the metrics of "+m.Member+" could not be read")
		case m.LongFsyncs == nil || m.LongCommits == nil:
			unchecked = append(unchecked, "the metrics of "+m.Member+" lack the durations of its disk syncs")
		}
	}
	keptUp := r.keptUp() && r.Operations.ErrorRate() == 0

	b := Bottleneck{What: "unknown"}
	switch {
	case !r.knowsMembersCPU():
		b.Evidence = []string{"no member's metrics could be read both before and after the run"}
	case r.Operations.Failed > 0:
		b.Evidence = append([]string{"the resource behind that is unknown"}, unchecked...)
	case len(unchecked) > 0:
		b.Evidence = append([]string{"nothing that was measured is at its limit"}, unchecked...)
	case !keptUp:
		b.Evidence = []string{"nothing that was measured is at its limit, so more clients or connections may increase the throughput", unknownCPULimits(r)}
	case r.missedP99():
		b.Evidence = []string{"etcd kept up with the offered rate, but no limit was found that explains the missed p99 target", unknownCPULimits(r)}
	default:
		b.What, b.Evidence = "none", []string{"etcd kept up with the offered rate, and nothing that was measured is at its limit"}
	}

	// A busy host does not prove a bottleneck, because low-priority jobs may be using the spare CPU.
	if busy := r.Server.Client.HostBusy; busy != nil && *busy > hostBusyThreshold {
		b.Evidence = append(b.Evidence, "this host's CPU was "+percent(busy)+" busy, so other programs may have delayed the run")
	}
	return b
}

// unknownCPULimits gives the figures to compare with containers' CPU limits. GOMAXPROCS does not show those: Go
// rounds a limit up, to at least 2, and before 1.25 ignores it.
func unknownCPULimits(r Report) string {
	busiest := slices.MaxFunc(r.Server.Members, func(a, b MemberReport) int { return cmp.Compare(*a.CPUCores, *b.CPUCores) })
	return fmt.Sprintf("CPU limits are unknown: %s used %.2f cores, and this process %.2f", busiest.Member, *busiest.CPUCores, r.clientCores())
}

func diskIsBusy(_ Report, m MemberReport) (string, float64) {
	if valueOrZero(m.FsyncBusy) <= diskBusyThreshold {
		return "", 0
	}
	return fmt.Sprintf("%s spends %s of the time on WAL fsyncs", m.Member, percent(m.FsyncBusy)), *m.FsyncBusy
}

func diskIsSlow(r Report, m MemberReport) (string, float64) {
	fsync, write := valueOrZero(m.FsyncMean), r.maxWriteLatency(func(d Distribution) *float64 { return d.Mean })
	if fsync < slowFsync || fsync < minLatencyFraction*write {
		return "", 0
	}
	return fmt.Sprintf("a WAL fsync on %s takes %s on average", m.Member, display.PreciseSeconds(fsync)), fsync / max(write, fsync)
}

// noWriteWaitedForDisk reports whether the member's disk can be ruled out as a cause of write
// latency. This is the case if the run had no writes, or if even slow writes were faster than the
// member's average fsync, as happens when a slow follower is not needed for the quorum.
func noWriteWaitedForDisk(r Report, m MemberReport) bool {
	slowWrite := r.maxWriteLatency(func(d Distribution) *float64 { return cmp.Or(d.P999, d.Max) })
	return slowWrite == 0 || slowWrite < valueOrZero(m.FsyncMean)
}

// latencyFarExceedsFsync reports whether the request latency is far too high to be explained by fsyncs. If
// so, the disk is not the bottleneck, however busy it is. Under a steady write load even a fast disk is
// always busy, because each fsync starts as soon as the previous one ends.
func latencyFarExceedsFsync(r Report, m MemberReport) bool {
	return valueOrZero(cmp.Or(r.Service, &r.Latency).P50) > 20*valueOrZero(m.FsyncMean)
}

// peerRoundTripIsSlow detects a slow network between the leader and its peers. PeerP25 is the upper
// bound of a histogram bucket, so it is halved to get the bucket's lower bound.
func peerRoundTripIsSlow(r Report, m MemberReport) (string, float64) {
	roundTrip, latency := valueOrZero(m.PeerP25)/2, valueOrZero(r.Latency.Mean)
	if !m.Leader || roundTrip < slowRoundTrip || roundTrip < minLatencyFraction*latency {
		return "", 0
	}
	return fmt.Sprintf("most round trips from %s to its peers take more than %s", m.Member, display.PreciseSeconds(roundTrip)), roundTrip / max(latency, roundTrip)
}

// fasterThanRoundTrip reports whether most operations were faster than a round trip.
func fasterThanRoundTrip(r Report, m MemberReport) bool {
	return valueOrZero(r.Latency.P50) < valueOrZero(m.PeerP25)/2
}

// cpuSaturated reports whether a member is using nearly all of its cores. Such a member reports
// slow fsyncs and round trips even if the disk and the network are fine.
func cpuSaturated(_ Report, m MemberReport) bool {
	return m.CPULimit != nil && valueOrZero(m.CPUCores) > cpuBusyThreshold**m.CPULimit
}

func memberIsBusy(r Report, m MemberReport) (string, float64) {
	if !cpuSaturated(r, m) {
		return "", 0
	}
	return fmt.Sprintf("%s is using %.1f of its %.0f cores", m.Member, *m.CPUCores, *m.CPULimit), *m.CPUCores / *m.CPULimit
}

func clientIsBusy(r Report, _ MemberReport) (string, float64) {
	clientCores, cores := r.clientCores(), r.Server.Client.Cores
	if clientCores <= cpuBusyThreshold*float64(cores) {
		return "", 0
	}
	return fmt.Sprintf("this process is using %.1f of its %d cores", clientCores, cores), clientCores / float64(cores)
}

// sharedHostIsBusy checks whether this process and the members run on the same host and together saturate its
// CPU. This process may be restricted to some of the host's cores, so the rule does not match if the host as
// a whole has CPU to spare.
func sharedHostIsBusy(r Report, _ MemberReport) (string, float64) {
	c, clientCores, members := r.Server.Client, r.clientCores(), r.memberCores()
	hasIdleCPU := c.HostBusy != nil && *c.HostBusy <= cpuBusyThreshold
	if !c.SameHost || hasIdleCPU || clientCores+members <= cpuBusyThreshold*float64(c.Cores) {
		return "", 0
	}
	return fmt.Sprintf("this process (using %.1f) and the members (using %.1f) share %d cores",
		clientCores, members, c.Cores), (clientCores + members) / float64(c.Cores)
}

func clientUsesMostCPU(r Report, _ MemberReport) bool { return r.clientCores() > r.memberCores() }

func membersUseMostCPU(r Report, m MemberReport) bool { return !clientUsesMostCPU(r, m) }

func (r Report) clientCores() float64 { return valueOrZero(r.Server.Client.CPUSeconds) / r.Duration }

func (r Report) memberCores() float64 {
	return lists.Sum(r.Server.Members, func(m MemberReport) float64 { return valueOrZero(m.CPUCores) })
}

// maxWriteLatency returns the highest value of a latency statistic across all kinds of write, or 0
// if the run had no writes.
func (r Report) maxWriteLatency(statistic func(Distribution) *float64) (highest float64) {
	for _, k := range r.Kinds {
		if !k.Read && !k.Aside {
			highest = max(highest, valueOrZero(statistic(k.Latency)))
		}
	}
	return highest
}

// valueOrZero returns *value, or 0 if value is nil, so that a missing measurement never exceeds a
// threshold.
func valueOrZero(value *float64) float64 {
	if value == nil {
		return 0
	}
	return *value
}
