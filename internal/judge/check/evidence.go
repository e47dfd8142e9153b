package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Evidence is what was observed of a running cluster. Everything but the verdict may be absent.
// The checks that need it are then skipped, and BlindSpots says why.
type Evidence struct {
	Now        time.Time
	Verdict    cluster.Verdict // its Start is zero before the first round
	BlindSpots []cluster.BlindSpot
	Thresholds []config.Threshold

	Configured []string              // our endpoints
	Endpoints  map[cluster.ID]string // at which the members last answered
	PeerPorts  []cluster.PeerPort

	NewConnections cluster.NewConnections

	Digests map[cluster.ID]cluster.Digest // the members' own metrics, if they are recent
	Quotas  map[cluster.ID]cluster.Quota
	Growth  map[cluster.ID]cluster.Growth

	Disks    map[cluster.ID]cluster.Disk
	FewSyncs map[cluster.ID]cluster.Syncs   // recent syncs that are too few for the percentiles in Disks
	Reads    map[cluster.ID]cluster.Latency // of linearizable reads
	Stalls   map[cluster.ID][]cluster.Stall // oldest first
	// LastReads has the times of the last linearizable reads that a member answered. Unlike Reads, it
	// has no timeouts, and counts a stall once. It is empty for a member whose reads are failing.
	LastReads map[cluster.ID]cluster.Latency

	Diverged cluster.Opt[bool] // result of the last comparison of the members' data
	Mark     cluster.RevisionMark

	// Clients has the requests to a member by version of etcd's library, once they were measured.
	Clients      map[cluster.ID][]cluster.Rate
	SlowWatchers map[cluster.ID]float64 // that have been behind for minutes
	Kubernetes   cluster.Opt[bool]
	Compaction   cluster.Opt[cluster.Compaction] // known only if Kubernetes compacts the cluster

	Certificates []cluster.Certificate
	Backups      cluster.Opt[Backups] // known if they are configured, after their first check

	requests map[cluster.ID][]cluster.RequestLatency // see SetRequestLatencies
}

// Limit returns a threshold in its base unit. It is 0 if there is none, and then it is not checked.
func Limit(thresholds []config.Threshold, name string) float64 {
	for _, t := range thresholds {
		if t.Name == name {
			return t.Value
		}
	}
	return 0
}

func (e *Evidence) limit(name string) float64 { return Limit(e.Thresholds, name) }

// exceeds reports whether a value is above a threshold that is checked.
func (e *Evidence) exceeds(value float64, threshold string) bool {
	limit := e.limit(threshold)
	return limit > 0 && value > limit
}

// search collects what the detectors find.
type search struct {
	*Evidence
	found []Finding
}

// find runs all detectors.
func find(e *Evidence) []Finding {
	s := search{Evidence: e}
	for _, subject := range subjects {
		for _, detect := range subject.detectors {
			detect(&s)
		}
	}
	return s.found
}

// add adds a finding. The result is for adding details, and is valid until the next call.
func (s *search) add(id ID, severity cluster.Severity, member, format string, args ...any) *Finding {
	s.found = append(s.found, Finding{ID: id, Severity: severity, Member: member, Text: fmt.Sprintf(format, args...)})
	return &s.found[len(s.found)-1]
}

// has reports whether an earlier detector has found one of these.
func (s *search) has(ids ...ID) bool { return has(s.found, ids...) }

func has(findings []Finding, ids ...ID) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return slices.Contains(ids, f.ID) && !f.over() })
}

// eachMember returns a detector that looks at one member at a time.
func eachMember(detect func(*search, *cluster.Member)) func(*search) {
	return func(s *search) {
		for i := range s.Verdict.Members {
			detect(s, &s.Verdict.Members[i])
		}
	}
}
