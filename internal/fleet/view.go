package fleet

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// View is an immutable snapshot of everything known about one cluster. It combines the result of a
// round with longer-lived state, such as counters and latency windows.
type View struct {
	// Verdict is the result of the round. Verdict.Cluster is always set, but Verdict.Start is zero
	// until the first round has finished.
	Verdict cluster.Verdict
	Health  check.Health
	Track   cluster.Track
	// Availability sums up the time from the first round to the last.
	Availability cluster.Totals
	Mark         cluster.RevisionMark // the revision high-water mark, without expired findings
	// Growth holds the database growth rate of each member that has been observed for at least a
	// minute.
	Growth map[cluster.ID]cluster.Growth
	// Quotas omits members whose quota is unknown.
	Quotas map[cluster.ID]cluster.Quota
	// Disks holds the disk latency of each member whose metrics are available.
	Disks map[cluster.ID]cluster.Disk
	// Usage holds the load of each member whose metrics are available.
	Usage map[cluster.ID]Usage
	// FewSyncs holds a member's recent disk syncs if there were too few of them to compute the percentiles in
	// Disks.
	FewSyncs map[cluster.ID]cluster.Syncs
	// Stalls is nil if stall detection is not running.
	Stalls  map[cluster.ID]Stalls
	Latency []Latency
	// Digests holds the members' metrics. It is nil if they are not being fetched.
	Digests []Digest
	// Defragmenting lists the members whose metrics show a defragmentation. One may be missing from the verdict.
	Defragmenting []cluster.ID
	// Kubernetes is true if Kubernetes uses the cluster. It is unknown if member metrics are
	// disabled.
	Kubernetes cluster.Opt[bool]
	// Hash is nil if hash comparison is disabled or has not run yet.
	Hash       *HashReport
	Thresholds []config.Threshold
	Labels     map[string]string // the cluster's configured labels
	LabelNames []string          // the configured label names across all clusters
	// Discovery is nil if the cluster has static endpoints.
	Discovery *Discovery
	// Backups is nil until the first backup check, and stays nil if no backups are configured.
	Backups *Backups
	// BackupsPending is true if backups are configured but their first check has not finished.
	BackupsPending bool

	// Config holds the connection settings. They are used to build the commands that alerts suggest.
	Config config.Cluster

	// KeysLost is the number of keys lost in a recent sharp drop, or 0 if there was no drop.
	KeysLost cluster.Opt[int64]

	// Leases is the number of leases. It is unknown unless they could be listed, and a member's metrics are recent.
	Leases cluster.Opt[float64]

	// Restarts omits the members that have not restarted in the last hour.
	Restarts map[cluster.ID]check.Restarts

	// Cause explains current or recent slowness. It is nil if the cluster has not been slow.
	Cause *cause.Verdict

	// BlindSpots are the things that could not be checked, each with its cause.
	BlindSpots []cluster.BlindSpot

	// NewConnections says which members accept new connections.
	NewConnections cluster.NewConnections

	// Endpoints are the addresses at which the members last responded, by member.
	Endpoints    map[cluster.ID]string
	Configured   []string           // our endpoints, as configured or discovered
	PeerPorts    []cluster.PeerPort // normally checked only while a member is unhealthy
	Certificates []cluster.Certificate
	Advertised   []Advertised
	Rejected     []store.Rejected
	Rounds       uint64            // rounds that were started
	RPCs         map[string]uint64 // calls sent to etcd, by method, such as "Maintenance/Status"
	// SnapshotAge is the age of the verdict when the View was made, counted from
	// the start of its round.
	SnapshotAge time.Duration

	// These fields are used only by the health checks. They are nil in a View built outside this
	// package.
	anyGrowth map[cluster.ID]cluster.Growth  // like Growth, but includes members observed for less than a minute
	lastReads map[cluster.ID]cluster.Latency // see check.Evidence
}

// Latency summarises one member's recent probes of one kind.
type Latency struct {
	Member string // the member's label
	Op     string // read_linearizable, read_serializable, write
	cluster.Latency
}

// HashReport is the last comparison of the members' data.
type HashReport struct {
	At       time.Time
	Mismatch cluster.Opt[bool]
	Hashes   []cluster.Hash
}

// Digest holds a member's latest metrics and the outcome of the last fetch. The metrics are empty
// if they are too old.
type Digest struct {
	// Member is the member's label, or "" if the member is unknown.
	Member   string
	Endpoint string
	Failure  cluster.Reason // why the last fetch failed; empty if it succeeded
	cluster.Digest
}

// Discovery is the result of the last lookup of a cluster's endpoints.
type Discovery struct {
	Source string // "file" or "dns_srv"
	// OK is true if the lookup succeeded. After a failure, the previous endpoints stay in use.
	OK        bool
	Endpoints int // number of endpoints in use
}

// Advertised is a client URL that a member advertises, and whether the member
// answers there.
type Advertised struct {
	Member    string // the member's label
	URL       string
	Reachable bool
}
