package benchmark

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Limits beyond which something counts as a bottleneck.
const (
	busyDisk      = 0.60  // of the time, in WAL fsyncs
	busyCPU       = 0.85  // of the cores available to a process
	busyHost      = 0.90  // of the cores of this host
	slowFsync     = 0.010 // seconds; etcd recommends a 99th percentile below that
	slowRoundTrip = 0.005 // seconds; members in one region are closer
	// goodPart is the fraction of the latency that a delay must account for.
	goodPart = 0.25
)

// Less than this is not judged. A member takes two samples of each peer every 30 seconds.
const (
	fewOperations = 10
	fewSeconds    = 0.5
	fewRoundTrips = 4
)

// limit is one way in which a report shows a bottleneck on a member. Those of this host ignore the member.
type limit struct {
	what string
	// seen returns the evidence of its own, and the fraction of the resource or of the latency that it takes.
	// Without evidence, the text is "".
	seen   func(Report, MemberReport) (evidence string, fraction float64)
	unless []func(Report, MemberReport) bool // each of these rules it out
}

var limits = []limit{
	{what: "disk", seen: diskIsBusy, unless: []func(Report, MemberReport) bool{noWriteWaitedForDisk, requestsWaitForMore}},
	{what: "disk", seen: diskIsSlow, unless: []func(Report, MemberReport) bool{noWriteWaitedForDisk, outOfCores}},
	{what: "network", seen: peersAreFar, unless: []func(Report, MemberReport) bool{needsNoPeer, outOfCores}},
	{what: "cpu", seen: memberIsBusy},
	{what: "cpu", seen: hostIsShared, unless: []func(Report, MemberReport) bool{clientUsesMost}},
	{what: "client", seen: clientIsBusy},
	{what: "client", seen: hostIsShared, unless: []func(Report, MemberReport) bool{membersUseMost}},
}

// reached is a limit that a run has reached.
type reached struct {
	what, evidence string
	fraction       float64
}

// bottleneck derives the bottleneck from the other parts of a report.
func bottleneck(r Report) Bottleneck {
	if r.Operations.Succeeded < fewOperations || r.Duration < fewSeconds {
		few := fmt.Sprintf("%s in %s are too few measurements", display.Count(r.Operations.Succeeded, "successful operation"), display.PreciseSeconds(r.Duration))
		return Bottleneck{What: "unknown", Evidence: []string{few}}
	}

	all := reachedLimits(r)
	if len(all) == 0 {
		return noLimitReached(r)
	}

	b := Bottleneck{What: all[0].what}
	var others []string
	for _, l := range all {
		if l.what == b.What {
			b.Evidence = append(b.Evidence, l.evidence)
		} else {
			others = append(others, "also "+l.what+": "+l.evidence)
		}
	}
	b.Evidence = append(b.Evidence, others...)
	return b
}

// reachedLimits returns each piece of evidence that nothing rules out, the busiest resource first.
func reachedLimits(r Report) []reached {
	members := r.Server.Members
	if len(members) == 0 {
		members = []MemberReport{{}}
	}

	var all []reached
	for _, l := range limits {
		for _, m := range members {
			evidence, fraction := l.seen(r, m)
			ruledOut := slices.ContainsFunc(l.unless, func(objects func(Report, MemberReport) bool) bool { return objects(r, m) })
			if evidence != "" && !ruledOut {
				all = append(all, reached{what: l.what, evidence: evidence, fraction: fraction})
			}
		}
	}

	slices.SortFunc(all, func(a, b reached) int {
		return cmp.Or(cmp.Compare(b.fraction, a.fraction), cmp.Compare(a.evidence, b.evidence))
	})
	return slices.Compact(all)
}

// noLimitReached says that there is no bottleneck only if the run has shown it, by keeping its schedule.
func noLimitReached(r Report) Bottleneck {
	b := Bottleneck{What: "unknown", Evidence: []string{"nothing that was measured is at its limit, so more clients or connections may increase the throughput"}}
	unmeasured := slices.DeleteFunc(slices.Clone(r.Server.Members), func(m MemberReport) bool { return m.CPUCores != nil })
	if len(unmeasured) == len(r.Server.Members) {
		b.Evidence = []string{"no member's metrics could be read both before and after the run"}
	} else {
		for _, m := range unmeasured {
			b.Evidence = append(b.Evidence, "the metrics of "+m.Member+" could not be read")
		}
		if r.keptUp() && r.Operations.ErrorRate() == 0 {
			b.What, b.Evidence[0] = "none", "etcd kept up with the offered rate, and nothing that was measured is at its limit"
		}
	}

	// Jobs of a low priority fill a host too, so this is no evidence by itself.
	if busy := r.Server.Client.HostBusy; busy != nil && *busy > busyHost {
		b.Evidence = append(b.Evidence, "this host's CPU was "+percent(busy)+" busy, so other programs may have delayed the run")
	}
	return b
}

func diskIsBusy(_ Report, m MemberReport) (string, float64) {
	if valueOf(m.FsyncBusy) <= busyDisk {
		return "", 0
	}
	return fmt.Sprintf("%s spends %s of the time on WAL fsyncs", m.Member, percent(m.FsyncBusy)), *m.FsyncBusy
}

func diskIsSlow(r Report, m MemberReport) (string, float64) {
	fsync, write := valueOf(m.FsyncMean), r.ofWrites(func(d Distribution) *float64 { return d.Mean })
	if fsync < slowFsync || fsync < goodPart*write {
		return "", 0
	}
	return fmt.Sprintf("a WAL fsync of %s takes %s on average", m.Member, display.PreciseSeconds(fsync)), fsync / max(write, fsync)
}

// noWriteWaitedForDisk holds for a run that only reads, and for a follower that neither the quorum nor a client needs.
func noWriteWaitedForDisk(r Report, m MemberReport) bool {
	slowWrite := r.ofWrites(func(d Distribution) *float64 { return cmp.Or(d.P999, d.Max) })
	return slowWrite == 0 || slowWrite < valueOf(m.FsyncMean)
}

// requestsWaitForMore reports whether requests take far longer than the few fsyncs that each needs. Steady
// writes keep even a fast disk busy, because the next fsync begins when one has ended.
func requestsWaitForMore(r Report, m MemberReport) bool {
	return valueOf(cmp.Or(r.Service, &r.Latency).P50) > 20*valueOf(m.FsyncMean)
}

// peersAreFar uses the lower bound of a bucket, which is half of the upper one.
func peersAreFar(r Report, m MemberReport) (string, float64) {
	trip, latency := valueOf(m.PeerP25)/2, valueOf(r.Latency.Mean)
	if !m.Leader || trip < slowRoundTrip || trip < goodPart*latency {
		return "", 0
	}
	return fmt.Sprintf("most round trips from %s to its peers take more than %s", m.Member, display.PreciseSeconds(trip)), trip / max(latency, trip)
}

// needsNoPeer reports whether most operations were faster than a round trip.
func needsNoPeer(r Report, m MemberReport) bool { return valueOf(r.Latency.P50) < valueOf(m.PeerP25)/2 }

// outOfCores matters because such a member also measures slow syncs and round trips.
func outOfCores(_ Report, m MemberReport) bool {
	return m.CPULimit != nil && valueOf(m.CPUCores) > busyCPU**m.CPULimit
}

func memberIsBusy(r Report, m MemberReport) (string, float64) {
	if !outOfCores(r, m) {
		return "", 0
	}
	return fmt.Sprintf("%s keeps %.1f of its %.0f cores busy", m.Member, *m.CPUCores, *m.CPULimit), *m.CPUCores / *m.CPULimit
}

func clientIsBusy(r Report, _ MemberReport) (string, float64) {
	own, cores := r.clientCores(), r.Server.Client.Cores
	if own <= busyCPU*float64(cores) {
		return "", 0
	}
	return fmt.Sprintf("this process keeps %.1f of its %d cores busy", own, cores), own / float64(cores)
}

// hostIsShared is seen if this process and the members fill the host together. This process may be
// limited to fewer cores than the host has, so the host must be busy too.
func hostIsShared(r Report, _ MemberReport) (string, float64) {
	c, own, members := r.Server.Client, r.clientCores(), r.memberCores()
	spare := c.HostBusy != nil && *c.HostBusy <= busyCPU
	if !c.SameHost || spare || own+members <= busyCPU*float64(c.Cores) {
		return "", 0
	}
	return fmt.Sprintf("this process (%.1f) and the members (%.1f) share %d cores", own, members, c.Cores), (own + members) / float64(c.Cores)
}

func clientUsesMost(r Report, _ MemberReport) bool { return r.clientCores() > r.memberCores() }

func membersUseMost(r Report, m MemberReport) bool { return !clientUsesMost(r, m) }

func (r Report) clientCores() float64 { return valueOf(r.Server.Client.CPUSeconds) / r.Duration }

func (r Report) memberCores() (cores float64) {
	for _, m := range r.Server.Members {
		cores += valueOf(m.CPUCores)
	}
	return cores
}

// ofWrites returns the highest value of a figure among the kinds of writes; 0 if the run had none.
func (r Report) ofWrites(figure func(Distribution) *float64) (highest float64) {
	for _, k := range r.Kinds {
		if !k.Read && !k.Aside {
			highest = max(highest, valueOf(figure(k.Latency)))
		}
	}
	return highest
}

// valueOf is 0 for a figure that was not measured, which is evidence of nothing.
func valueOf(figure *float64) float64 {
	if figure == nil {
		return 0
	}
	return *figure
}
