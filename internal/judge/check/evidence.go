package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Evidence holds the observations of a running cluster. Every field except Verdict may be absent, in which
// case the checks that need the field are skipped and BlindSpots gives the reason.
type Evidence struct {
	Now        time.Time
	Verdict    cluster.Verdict // Verdict.Start is zero before the first round of requests
	BlindSpots []cluster.BlindSpot
	Thresholds []config.Threshold

	Configured []string              // the configured endpoints
	Endpoints  map[cluster.ID]string // the endpoint at which each member last responded
	PeerPorts  []cluster.PeerPort

	NewConnections cluster.NewConnections

	Digests map[cluster.ID]cluster.Digest // the members' own metrics, if they are recent
	Quotas  map[cluster.ID]cluster.Quota
	Growth  map[cluster.ID]cluster.Growth
	// Defragmenting lists the members whose recent metrics show a defragmentation, whether or not they respond.
	Defragmenting []cluster.ID

	Disks    map[cluster.ID]cluster.Disk
	FewSyncs map[cluster.ID]cluster.Syncs   // recent syncs that are too few for the percentiles in Disks
	Reads    map[cluster.ID]cluster.Latency // latency of linearizable reads
	Stalls   map[cluster.ID][]cluster.Stall // oldest first
	Restarts map[cluster.ID]Restarts
	// LastReads holds the latency of the most recent linearizable reads that each member answered. Unlike
	// Reads, it excludes timeouts and counts a stall only once. It is empty for a member whose reads are
	// failing.
	LastReads map[cluster.ID]cluster.Latency

	Diverged cluster.Opt[bool] // result of the last comparison of the members' data
	Mark     cluster.RevisionMark

	// Clients holds each member's request rates by etcd client library version, once they have been measured.
	Clients      map[cluster.ID][]cluster.Rate
	SlowWatchers map[cluster.ID]float64 // number of watchers that have been lagging for minutes
	Leases       cluster.Opt[float64]   // unknown unless they could be listed
	Kubernetes   cluster.Opt[bool]
	Compaction   cluster.Opt[cluster.Compaction] // known only if Kubernetes compacts the cluster

	Certificates []cluster.Certificate
	Backups      cluster.Opt[Backups] // unknown until backups are configured and have been checked

	requests   map[cluster.ID][]cluster.RequestLatency // see SetRequestLatencies
	connection config.Connection                       // see SetConnection
}

// Limit returns the named threshold in its base unit. It returns 0 if the threshold is not set, which disables it.
func Limit(thresholds []config.Threshold, name string) float64 {
	return lists.First(thresholds, func(t config.Threshold) bool { return t.Name == name }).Value
}

func (e *Evidence) limit(name string) float64 { return Limit(e.Thresholds, name) }

// exceeds reports whether the named threshold is enabled and value is above it.
func (e *Evidence) exceeds(value float64, threshold string) bool {
	limit := e.limit(threshold)
	return limit > 0 && value > limit
}

// detectorRun accumulates the findings of one run of the detectors.
type detectorRun struct {
	*Evidence
	found []Finding
}

// runDetectors runs all detectors.
func runDetectors(e *Evidence) []Finding {
	s := detectorRun{Evidence: e}
	for _, subject := range subjects {
		for _, detect := range subject.detectors {
			detect(&s)
		}
	}
	return s.found
}

// add appends a finding and returns a pointer for setting further fields. The pointer is valid until the next call.
func (s *detectorRun) add(id ID, severity cluster.Severity, member, format string, args ...any) *Finding {
	s.found = append(s.found, Finding{ID: id, Severity: severity, Member: member, Text: fmt.Sprintf(format, args...)})
	return &s.found[len(s.found)-1]
}

// has reports whether an earlier detector added an ongoing finding with any of the given IDs.
func (s *detectorRun) has(ids ...ID) bool { return has(s.found, ids...) }

func has(findings []Finding, ids ...ID) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return slices.Contains(ids, f.ID) && !f.hasEnded() })
}

// eachMember returns a detector that looks at one member at a time.
func eachMember(detect func(*detectorRun, *cluster.Member)) func(*detectorRun) {
	return func(s *detectorRun) {
		for i := range s.Verdict.Members {
			detect(s, &s.Verdict.Members[i])
		}
	}
}
