package check

import (
	"fmt"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Requests groups the checks on the latency of real client requests, as measured by etcd.
const Requests Subject = "Client requests"

// IDs of the client request checks.
const (
	WritesSlow      ID = "writes_slow"
	ClientReadsSlow ID = "client_reads_slow"
)

const (
	// maxSlowWriteFraction is the fraction of slow writes above which the finding is a warning, as in the bundled rules.
	maxSlowWriteFraction = 0.1
	// maxSlowRequestAge is how long the finding counts as ongoing after the last slow request.
	maxSlowRequestAge = time.Minute
)

var requests = subject{name: Requests, detectors: []func(*detectorRun){eachMember(findSlowWrites), eachMember(findSlowClientReads)}, checks: []Check{
	{
		ID: WritesSlow, Meaning: "Clients' writes or transactions are taking more than a second.", Needs: []Source{MemberMetrics},
		Traits: Slowness | AboutLoad, Alert: "EtcdWritesSlow",
		Limits: fmt.Sprintf("A warning if more than %.0f %% of them are slow, and otherwise a remark. "+
			"It requires etcd 3.7 or `--metrics=extensive`.", 100*maxSlowWriteFraction),
		AlertDiffers: "The alert waits for ten minutes, because elections and maintenance also delay writes.",
		Steps: func(s *Situation, _ Finding) []display.Step {
			waitsFor := "the disks of a majority and for the network between the members"
			if s.hasOneVoter() {
				waitsFor = "the disk"
			}
			return singleStep("A write waits for "+waitsFor+", and large values take longest. Find out what is being written:", s.ctl("census --live=30s"))
		},
	},
	{
		ID: ClientReadsSlow, Meaning: "Some reads are taking more than a second, which is normal for large lists.", Needs: []Source{MemberMetrics},
		Traits: AboutLoad, Limits: "It requires etcd 3.6 or `--metrics=extensive`.", Runbook: "EtcdSlowApplies", Steps: findLargeReader,
	},
}}

// SetRequestLatencies adds a member's recent client requests to the evidence.
func (e *Evidence) SetRequestLatencies(member cluster.ID, latencies []cluster.RequestLatency) {
	if e.requests == nil {
		e.requests = map[cluster.ID][]cluster.RequestLatency{}
	}
	e.requests[member] = latencies
}

// findSlowWrites reports a member's writes or its transactions, whichever are worse. It counts slow requests,
// because a few of them among many fast ones do not move a percentile.
func findSlowWrites(s *detectorRun, m *cluster.Member) {
	var worst cluster.RequestLatency
	for _, l := range s.requests[m.ID] {
		if l.Op != cluster.RequestRead && isWorse(l, worst) {
			worst = l
		}
	}

	switch share := slowFraction(worst); {
	case share > maxSlowWriteFraction:
		s.addSlowRequests(WritesSlow, cluster.Warning, m, worst)
	case share > 0:
		s.addSlowRequests(WritesSlow, cluster.Info, m, worst)
	}
}

// findSlowClientReads reports slow client reads, unless our own small probe reads were slow too. In that case
// the slow reads may be ours, and read size is not the cause.
func findSlowClientReads(s *detectorRun, m *cluster.Member) {
	probesWereSlow := s.Reads[m.ID].Max > cluster.SlowRequestSeconds || !cluster.IsTrue(m.Confirmed)
	for _, l := range s.requests[m.ID] {
		if l.Op == cluster.RequestRead && l.Slow() > 0 && !probesWereSlow {
			s.addSlowRequests(ClientReadsSlow, cluster.Info, m, l)
		}
	}
}

// isWorse ranks requests that are still slow above those that were, and otherwise by their share of slow ones.
func isWorse(l, other cluster.RequestLatency) bool {
	if isStillSlow(l) != isStillSlow(other) {
		return isStillSlow(l)
	}
	return slowFraction(l) > slowFraction(other)
}

func isStillSlow(l cluster.RequestLatency) bool {
	return l.Slow() > 0 && l.SinceSlow <= maxSlowRequestAge
}

func slowFraction(l cluster.RequestLatency) float64 {
	return float64(l.Slow()) / float64(max(l.Durations.Count, 1))
}

func (s *detectorRun) addSlowRequests(id ID, severity cluster.Severity, m *cluster.Member, l cluster.RequestLatency) {
	f := s.add(id, severity, m.Label, "Member %s took more than a second for %d of %s in the last %s. The slowest took %s.",
		m.Label, l.Slow(), display.Count(int(l.Durations.Count), l.Op), display.Duration(l.Period), describeLongest(l.Durations))
	f.awaitedQuorum = l.AwaitedQuorum
	if !isStillSlow(l) {
		f.Ended = s.Now.Add(-l.SinceSlow)
	}
}

// describeLongest gives a range if the histogram does not support a single figure.
func describeLongest(durations cluster.DigestIncrease) string {
	const maxSpread = 1.25
	least, most := cluster.LongestRange(durations)
	least = max(least, cluster.SlowRequestSeconds) // The request counts as slow, though its bucket may begin lower.

	if most > maxSpread*least {
		return "between " + display.Seconds(least) + " and " + display.Seconds(most)
	}
	return "about " + display.Seconds((least+most)/2)
}
