package fleet

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// View is everything known about one cluster at one time: the result of a round,
// and state that outlives a round (counters, windows), which has its own
// timestamps. It is immutable.
type View struct {
	// Verdict always has the name of the cluster. Its Start is zero until a round
	// has ended.
	Verdict    cluster.Verdict
	Health     check.Health
	Track      cluster.Track
	Mark       cluster.RevisionMark          // its findings are those that have not expired
	Growth     map[cluster.ID]cluster.Growth // by member; only members that have been observed for a minute
	Quotas     map[cluster.ID]cluster.Quota  // by member; only members whose quota is known
	Disks      map[cluster.ID]cluster.Disk   // by member; only members whose own metrics are read
	Usage      map[cluster.ID]Usage          // by member; only members whose own metrics are read
	FewSyncs   map[cluster.ID]cluster.Syncs  // by member; only those that are too few for Disks
	Stalls     map[cluster.ID]Stalls         // by member; nil while nothing looks for stalls
	Latency    []Latency
	Digests    []Digest          // nil if digests are off
	Kubernetes cluster.Opt[bool] // Kubernetes stores its objects here; unknown if digests are off
	Hash       *HashReport       // nil if the comparison is off or has not run
	Thresholds []config.Threshold
	Labels     map[string]string // that the configuration adds to the cluster
	LabelNames []string          // of the labels of all clusters
	Discovery  *Discovery        // nil if the endpoints are configured
	Backups    *Backups          // nil if none are configured, and before the first check
	// BackupsPending: backups are configured, but their first check has not ended.
	BackupsPending bool

	// Config is how we connect, on which the steps in alerts depend.
	Config config.Cluster

	// KeysLost is how many keys a recent sharp fall took; 0 if there was none.
	KeysLost cluster.Opt[int64]

	// Cause explains why the cluster is slow, or was in the last minutes; nil if it was not.
	Cause *cause.Verdict

	// BlindSpots are the things that could not be checked, each with its cause.
	BlindSpots []cluster.BlindSpot

	// NewConnections says which members accept new connections.
	NewConnections cluster.NewConnections

	// Endpoints are the addresses at which the members last answered, by member.
	Endpoints    map[cluster.ID]string
	Configured   []string           // our endpoints, as configured or discovered
	PeerPorts    []cluster.PeerPort // while a member is in trouble
	Certificates []cluster.Certificate
	Advertised   []Advertised
	Rejected     []store.Rejected
	Rounds       uint64            // rounds that were started
	RPCs         map[string]uint64 // calls sent to etcd, by method, such as "Maintenance/Status"
	// SnapshotAge is the age of the verdict when the View was made, counted from
	// the start of its round.
	SnapshotAge time.Duration

	// These are only evidence for the checks, and nil in a View that was built elsewhere.
	anyGrowth map[cluster.ID]cluster.Growth  // also from an observation that is too short for Growth
	lastReads map[cluster.ID]cluster.Latency // see check.Evidence
}

// Latency summarizes one member's recent probes of one kind.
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

// Digest is the stored part of one member's own metrics: the newest one, unless
// it is too old, and the error of the last attempt.
type Digest struct {
	Member   string // label; empty if the member is not known
	Endpoint string
	Failure  cluster.Reason // of the last attempt; empty if it succeeded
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
