package census

import (
	"math"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// liveFormat is the version of the format of a live census.
const liveFormat = 1

// Live is what was written to a cluster while it was watched.
type Live struct {
	Format int `json:"live_census_format"`
	Window
	Traffic
	// Groups are the resources of Kubernetes and, for other keys, the prefixes with at least a
	// fiftieth of the changes or bytes. Each change is in one of them. The busiest come first.
	Groups []LiveGroup `json:"groups"`
	// Truncated means that there were too many directories to tell all apart. Their changes are
	// counted for a shorter prefix.
	Truncated bool `json:"truncated,omitempty"`
	// Writers are the probable ones of the objects of Kubernetes, those with most writes first.
	Writers []Writer `json:"probable_writers"`
	// Encrypted is the number of writes whose values Kubernetes has encrypted.
	Encrypted int64 `json:"encrypted_writes,omitempty"`
	// MostChanged and MostBytes are the hottest keys by the two measures.
	MostChanged []HotKey `json:"keys_by_changes"`
	MostBytes   []HotKey `json:"keys_by_bytes"`
	// KeysEstimated means that there were too many keys to remember all.
	KeysEstimated bool     `json:"keys_estimated,omitempty"`
	Quota         Forecast `json:"quota"`
}

// Window says where and when writes were counted.
type Window struct {
	Cluster   string    `json:"cluster,omitempty"`
	ClusterID string    `json:"cluster_id,omitempty"` // hexadecimal
	Member    string    `json:"member"`
	StartedAt time.Time `json:"started_at"`
	Seconds   float64   `json:"seconds"`
	// The revisions after From were counted, up to and including To.
	From int64 `json:"after_revision"`
	To   int64 `json:"last_revision"`
	// Incomplete is why the watch ended early. It is empty if it did not.
	Incomplete string `json:"incomplete,omitempty"`
}

// Traffic counts changes of keys. Bytes are those that etcd stores for them, as in [Size].
type Traffic struct {
	Writes             int64   `json:"writes"`
	Deletions          int64   `json:"deletions"`
	Bytes              int64   `json:"bytes"`
	WritesPerSecond    float64 `json:"writes_per_second"`
	DeletionsPerSecond float64 `json:"deletions_per_second"`
	BytesPerSecond     float64 `json:"bytes_per_second"`
}

func (t Traffic) changes() int64 { return t.Writes + t.Deletions }

func (t *Traffic) add(o Traffic) {
	t.Writes += o.Writes
	t.Deletions += o.Deletions
	t.Bytes += o.Bytes
}

// per returns the same counts with their rates.
func (t Traffic) per(seconds float64) Traffic {
	t.WritesPerSecond = float64(t.Writes) / seconds
	t.DeletionsPerSecond = float64(t.Deletions) / seconds
	t.BytesPerSecond = float64(t.Bytes) / seconds
	return t
}

// LiveGroup is a resource of Kubernetes or a prefix, with its changes.
type LiveGroup struct {
	Name string `json:"name"`
	// ControlPlane and Prefix are empty unless it is a resource.
	ControlPlane string `json:"control_plane,omitempty"`
	Prefix       string `json:"key_prefix,omitempty"`
	Traffic
	// Namespace is the one with most changes of a resource.
	Namespace string   `json:"busiest_namespace,omitempty"`
	Writers   []Writer `json:"probable_writers,omitempty"`
}

// Writer is a field manager of Kubernetes, or several that cannot be told apart: "a or b".
type Writer struct {
	Name string `json:"name"`
	Traffic
}

// HotKey is a single key with its changes.
type HotKey struct {
	Key string `json:"key"`
	Traffic
	// MissedChanges and MissedBytes are the most that the counts may lack. They are 0 if those are
	// exact.
	MissedChanges int64 `json:"max_missed_changes,omitempty"`
	MissedBytes   int64 `json:"max_missed_bytes,omitempty"`
	// Writer is that of the last write.
	Writer string `json:"probable_writer,omitempty"`
}

// Space is the database of a member before the watch, in bytes.
type Space struct {
	Member string
	InUse  cluster.Opt[int64] // without free pages
	Quota  float64            // 0 if it is unknown, +Inf if there is none
	Alarm  bool               // NOSPACE is raised in the cluster
}

// Forecast says when the first member reaches its quota, if nothing is compacted and free pages are
// used first.
type Forecast struct {
	// Growth is that of the pages in use, estimated from the sizes of the changes.
	Growth float64 `json:"growth_bytes_per_second"`
	// Reached means that the alarm NOSPACE was raised before the watch.
	Reached bool `json:"reached,omitempty"`
	// Member has the least room. It is empty if no member is known to have a limit.
	Member string `json:"member,omitempty"`
	Quota  int64  `json:"quota_bytes,omitempty"`
	InUse  int64  `json:"in_use_bytes,omitempty"`
	// Seconds is nil without a member, or without growth.
	Seconds *float64 `json:"reached_in_seconds,omitempty"`
	// Unknown are the members whose quota or size is unknown. They may be full earlier.
	Unknown []string `json:"unknown_members,omitempty"`
}

// forecast returns when databases are full that have grown by that many bytes in that time.
func forecast(members []Space, grown int64, seconds float64) Forecast {
	f := Forecast{Growth: float64(grown) / seconds}
	for _, m := range members {
		f.Reached = f.Reached || m.Alarm
		inUse, known := m.InUse.Get()
		switch {
		case math.IsInf(m.Quota, 1):
		case m.Quota <= 0 || !known:
			f.Unknown = append(f.Unknown, m.Member)
		case f.Member == "" || int64(m.Quota)-inUse-grown < f.Quota-f.InUse:
			f.Member, f.Quota, f.InUse = m.Member, int64(m.Quota), inUse+grown
		}
	}

	if f.Member != "" && grown > 0 && !f.Reached {
		f.Seconds = new(float64(max(f.Quota-f.InUse, 0)) / f.Growth)
	}
	return f
}
