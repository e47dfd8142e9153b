package census

import (
	"math"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// liveFormat is the version of the live census JSON format.
const liveFormat = 1

// Live is a live census: a breakdown of the writes that were observed through a watch on a cluster.
type Live struct {
	Format int `json:"live_census_format"`
	Window
	Traffic
	// Groups lists the Kubernetes resources and, for other keys, the prefixes with at least 2 % of the
	// changes or bytes, busiest first. Each change is counted in exactly one group.
	Groups []LiveGroup `json:"groups"`
	// Truncated is true if there were too many directories or writers to track separately. Changes in the
	// extra directories are counted under a shorter prefix.
	Truncated bool `json:"truncated,omitempty"`
	// Writers lists the likely writers of Kubernetes objects, most active first.
	Writers []Writer `json:"probable_writers"`
	// Encrypted is the number of writes whose values Kubernetes has encrypted.
	Encrypted int64 `json:"encrypted_writes,omitempty"`
	// MostChanged and MostBytes are the hottest keys, by number of changes and by bytes written.
	MostChanged []HotKey `json:"keys_by_changes"`
	MostBytes   []HotKey `json:"keys_by_bytes"`
	// KeysEstimated is true if there were too many keys to track, so the per-key figures are estimates.
	KeysEstimated bool     `json:"keys_estimated,omitempty"`
	Quota         Forecast `json:"quota"`
}

// Window identifies the member, the period and the revision range that a live census covers.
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

// Traffic counts writes and deletions. Bytes includes etcd's metadata, as in [Size].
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

// withRates returns a copy of t with the per-second rates filled in.
func (t Traffic) withRates(seconds float64) Traffic {
	t.WritesPerSecond = float64(t.Writes) / seconds
	t.DeletionsPerSecond = float64(t.Deletions) / seconds
	t.BytesPerSecond = float64(t.Bytes) / seconds
	return t
}

// LiveGroup is the traffic of one Kubernetes resource or key prefix.
type LiveGroup struct {
	Name string `json:"name"`
	// ControlPlane and Prefix are set only for Kubernetes resources.
	ControlPlane string `json:"control_plane,omitempty"`
	Prefix       string `json:"key_prefix,omitempty"`
	Traffic
	// Namespace is the namespace in which the resource changed most often.
	Namespace string   `json:"busiest_namespace,omitempty"`
	Writers   []Writer `json:"probable_writers,omitempty"`
}

// Writer is the traffic of a Kubernetes field manager. If several managers cannot be distinguished, Name has
// the form "a or b".
type Writer struct {
	Name string `json:"name"`
	Traffic
}

// HotKey is a single key with its changes.
type HotKey struct {
	Key string `json:"key"`
	Traffic
	// MissedChanges and MissedBytes are the most by which the key's changes and bytes may be undercounted.
	// They are 0 if the counts are exact.
	MissedChanges int64 `json:"max_missed_changes,omitempty"`
	MissedBytes   int64 `json:"max_missed_bytes,omitempty"`
	// Writer is the likely author of the last write.
	Writer string `json:"probable_writer,omitempty"`
}

// Space is a member's database size and quota at the start of the watch, in bytes.
type Space struct {
	Member string
	InUse  cluster.Opt[int64] // database size excluding free pages
	Quota  float64            // 0 if it is unknown, +Inf if there is none
	Alarm  bool               // NOSPACE is raised in the cluster
}

// Forecast estimates when the first member will reach its quota, assuming that nothing is compacted and free
// pages are reused first.
type Forecast struct {
	// Growth is how fast the space in use grows, in bytes per second. It is estimated from the sizes of the changes.
	Growth float64 `json:"growth_bytes_per_second"`
	// Reached is true if the NOSPACE alarm was already active when the watch started.
	Reached bool `json:"reached,omitempty"`
	// Member is the member closest to its quota. It is empty if no member is known to have a quota.
	Member string `json:"member,omitempty"`
	Quota  int64  `json:"quota_bytes,omitempty"`
	InUse  int64  `json:"in_use_bytes,omitempty"`
	// Seconds is the time until the quota is reached. It is nil if Member is empty, nothing grew or Reached is true.
	Seconds *float64 `json:"reached_in_seconds,omitempty"`
	// Unknown lists the members whose quota or size is unknown. They may fill up sooner.
	Unknown []string `json:"unknown_members,omitempty"`
}

// forecast estimates when the first quota will be reached, given that each database grew by grown bytes in
// the given number of seconds.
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
