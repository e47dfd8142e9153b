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
	// Verdict always has the name of the cluster. Its Start is zero until a round
	// has ended.
	Verdict    cluster.Verdict
	Health     check.Health
	Track      cluster.Track
	Mark       cluster.RevisionMark          // the revision high-water mark, without expired findings
	Growth     map[cluster.ID]cluster.Growth // by member; only members that have been observed for a minute
	Quotas     map[cluster.ID]cluster.Quota  // by member; only members whose quota is known
	Disks      map[cluster.ID]cluster.Disk   // by member; only members whose own metrics are read
	Usage      map[cluster.ID]Usage          // by member; only members whose own metrics are read
	FewSyncs   map[cluster.ID]cluster.Syncs  // by member; only members with too few syncs for the percentiles in Disks
	Stalls     map[cluster.ID]Stalls         // by member; nil if stall detection is not running
	Latency    []Latency
	Digests    []Digest          // nil if digests are off
	Kubernetes cluster.Opt[bool] // Kubernetes stores its objects here; unknown if digests are off
	Hash       *HashReport       // nil if the comparison is off or has not run
	Thresholds []config.Threshold
	Labels     map[string]string // the cluster's configured labels
	LabelNames []string          // the configured label names across all clusters
	Discovery  *Discovery        // nil if the endpoints are configured
	Backups    *Backups          // nil if none are configured, and before the first check
	// BackupsPending is true if backups are configured but their first check has not finished.
	BackupsPending bool

	// Config holds the connection settings. They are used to build the commands that alerts suggest.
	Config config.Cluster

	// KeysLost is the number of keys lost in a recent sharp drop, or 0 if there was no drop.
	KeysLost cluster.Opt[int64]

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
	Member string // label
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
	Member   string // label; empty if the member is not known
	Endpoint string
	Failure  cluster.Reason // why the last fetch failed; empty if it succeeded
	cluster.Digest
}

// Discovery is the result of the last lookup of a cluster's endpoints.
type Discovery struct {
	Source    string // file, dns_srv
	OK        bool   // the lookup succeeded; otherwise the previous endpoints stay in use
	Endpoints int    // number of endpoints in use
}

// Advertised is a client URL that a member advertises, and whether the member
// answers there.
type Advertised struct {
	Member    string // label
	URL       string
	Reachable bool
}
