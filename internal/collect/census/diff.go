package census

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// diffFormat is the version of the diff JSON format. Increase it when a field changes its meaning.
const diffFormat = 1

// Diff is the difference between the current keys of two backups. Its sizes count only keys and values, not
// etcd's metadata, which changes with every write.
type Diff struct {
	Format int        `json:"diff_format"`
	Old    DiffBackup `json:"old"`
	New    DiffBackup `json:"new"`
	// Clusters is "same", "different" or "unknown".
	Clusters string `json:"clusters"`
	// ValuesOnly means that the backups have different histories, so their revisions and leases
	// were not compared, and no key counts as recreated or rewritten.
	ValuesOnly bool `json:"values_only"`
	// Prefix is set if only the keys with this prefix were compared.
	Prefix   string   `json:"prefix,omitempty"`
	Warnings []string `json:"warnings"`

	Changes
	Unchanged int64 `json:"unchanged_keys"`
	// Encrypted is the number of changed or recreated keys whose values Kubernetes has encrypted.
	Encrypted int64 `json:"encrypted_keys"`

	// ControlPlanes covers the Kubernetes keys and Prefixes covers all others, so each key is counted once.
	// Both omit unchanged groups and are sorted by the number of differing keys, highest first.
	ControlPlanes []ControlPlaneDiff `json:"control_planes"`
	Prefixes      []GroupDiff        `json:"prefixes"`
	// Keys lists the keys that differ, sorted by name. It is nil unless the list was requested.
	Keys []KeyDiff `json:"keys,omitzero"`
}

// DiffBackup describes one of the two backups. Cluster, ClusterID and TakenAt come from the backup's metadata
// record, if it has one.
type DiffBackup struct {
	File      string    `json:"file"`
	Cluster   string    `json:"cluster,omitempty"`
	ClusterID string    `json:"cluster_id,omitempty"` // hexadecimal
	TakenAt   time.Time `json:"taken_at,omitzero"`
	Revision  int64     `json:"revision"`
	Keys      int64     `json:"keys"`
	Bytes     int64     `json:"bytes"`
}

// Changes counts the keys that differ, each under one kind of change.
type Changes struct {
	Added   Amount `json:"added"`
	Deleted Amount `json:"deleted"`
	// Changed keys have a different value.
	Changed Amount `json:"changed"`
	// Recreated keys were deleted and created again, with any value.
	Recreated Amount `json:"recreated"`
	// Rewritten keys were written, but have the same value in both backups.
	Rewritten Amount `json:"rewritten"`
}

// Amount holds a count of keys and their total size in the old and the new backup.
type Amount struct {
	Keys     int64 `json:"keys"`
	OldBytes int64 `json:"old_bytes"`
	NewBytes int64 `json:"new_bytes"`
}

// KeyDiff is a key that differs. Its size and revision are 0 in a backup that does not have it.
type KeyDiff struct {
	// Key is quoted and escaped if it is not valid UTF-8. In that case, Base64 holds the raw bytes.
	Key    string `json:"key"`
	Base64 string `json:"key_base64,omitempty"`
	// Change is the kind of change, named after the matching JSON field of [Changes].
	Change      string `json:"change"`
	OldBytes    uint32 `json:"old_bytes"`
	NewBytes    uint32 `json:"new_bytes"`
	OldRevision int64  `json:"old_revision"`
	NewRevision int64  `json:"new_revision"`
	SameValue   bool   `json:"same_value"`
	OtherLease  bool   `json:"other_lease,omitempty"`
}

// The kinds of change.
const (
	keyAdded     = "added"
	keyDeleted   = "deleted"
	keyChanged   = "changed"
	keyRecreated = "recreated"
	keyRewritten = "rewritten"
)

// changeKinds lists the kinds of change in the order of the text output.
var changeKinds = []string{keyAdded, keyDeleted, keyChanged, keyRecreated, keyRewritten}

// The values of [Diff.Clusters].
const (
	clustersSame      = "same"
	clustersDifferent = "different"
	clustersUnknown   = "unknown"
)

func (c *Changes) byKind(kind string) *Amount {
	switch kind {
	case keyAdded:
		return &c.Added
	case keyDeleted:
		return &c.Deleted
	case keyChanged:
		return &c.Changed
	case keyRecreated:
		return &c.Recreated
	}
	return &c.Rewritten
}

func (c *Changes) add(o Changes) {
	for _, kind := range changeKinds {
		c.byKind(kind).add(*o.byKind(kind))
	}
}

func (c *Changes) total() (sum Amount) {
	for _, kind := range changeKinds {
		sum.add(*c.byKind(kind))
	}
	return sum
}

func (a *Amount) add(o Amount) {
	a.Keys += o.Keys
	a.OldBytes += o.OldBytes
	a.NewBytes += o.NewBytes
}

// Diff compares the keys under prefix in the two backups that were read. If listKeys is true, the result
// lists every key that differs. The Differ cannot be used afterwards.
func (d *Differ) Diff(prefix string, listKeys bool) *Diff {
	r := &Diff{Format: diffFormat, Old: d.backups[0], New: d.backups[1], Warnings: []string{}}
	r.Prefix, _ = jsonName(prefix)
	r.compareClusters(d.historiesDiverged())

	var differing []namedStates
	if listKeys {
		differing = make([]namedStates, 0, len(d.states)) // preallocated, because growing it creates several times as much garbage
	}

	var buffer []byte
	byDirectory := map[uint32]*Changes{}
	for name, k := range d.states {
		if !strings.HasPrefix(name, prefix) || !k[0].exists() && !k[1].exists() {
			continue
		}
		r.Old.count(&k[0])
		r.New.count(&k[1])
		kind := k.change(r.ValuesOnly)
		if kind == "" {
			r.Unchanged++
			continue
		}

		buffer = append(buffer[:0], name...)
		at := d.directory(buffer)
		if byDirectory[at] == nil {
			byDirectory[at] = &Changes{}
		}
		amount := Amount{Keys: 1, OldBytes: int64(k[0].size), NewBytes: int64(k[1].size)}
		byDirectory[at].byKind(kind).add(amount)
		r.byKind(kind).add(amount)
		if (kind == keyChanged || kind == keyRecreated) && (k[0].encrypted || k[1].encrypted) {
			r.Encrypted++
		}
		if listKeys {
			differing = append(differing, namedStates{name, k})
		}
	}

	r.groupChanges(d.directories, byDirectory)
	if prefix != "" && r.Old.Keys+r.New.Keys == 0 {
		r.warn("neither backup has a key with the prefix %s", quoteIfNeeded(prefix))
	}
	if listKeys {
		r.Keys = keyDiffs(differing, r.ValuesOnly)
		// Free the key states before the caller prints the list. The GC lets garbage grow in proportion to
		// the live heap, so keeping them would raise peak memory use.
		d.states = nil
		runtime.GC()
	}
	return r
}

func (b *DiffBackup) count(s *keyState) {
	if s.exists() {
		b.Keys++
		b.Bytes += int64(s.size)
	}
}

// change returns the kind of change of a key that is in at least one backup, or "" if there is none.
func (k *keyStates) change(valuesOnly bool) string {
	before, after := &k[0], &k[1]
	switch {
	case !before.exists():
		return keyAdded
	case !after.exists():
		return keyDeleted
	case !valuesOnly && before.createRevision != after.createRevision:
		return keyRecreated
	case !k.sameValue():
		return keyChanged
	case !valuesOnly && before.revision != after.revision:
		return keyRewritten
	}
	return ""
}

func (k *keyStates) sameValue() bool {
	return k[0].size == k[1].size && k[0].valueHash == k[1].valueHash
}

type namedStates struct {
	name   string
	states *keyStates
}

// keyDiffs converts the differing keys to KeyDiffs, sorted bytewise as in etcd.
func keyDiffs(differing []namedStates, valuesOnly bool) []KeyDiff {
	slices.SortFunc(differing, func(a, b namedStates) int { return strings.Compare(a.name, b.name) })
	list := make([]KeyDiff, len(differing))
	for i, named := range differing {
		k, to := named.states, &list[i]
		*to = KeyDiff{Change: k.change(valuesOnly), OldBytes: k[0].size, NewBytes: k[1].size, SameValue: k.sameValue()}
		to.Key, to.Base64 = jsonName(named.name)

		if k[0].exists() {
			to.OldRevision = k[0].revision
		}
		if k[1].exists() {
			to.NewRevision = k[1].revision
		}
		to.OtherLease = !valuesOnly && k[0].exists() && k[1].exists() && k[0].lease != k[1].lease
	}
	return list
}

// jsonName returns name unchanged if it is valid UTF-8. Otherwise it returns the quoted name and its base64 encoding.
func jsonName(name string) (text, encoded string) {
	if utf8.ValidString(name) {
		return name, ""
	}
	return strconv.Quote(name), base64.StdEncoding.EncodeToString([]byte(name))
}

// historiesDiverged reports whether the keys prove that neither backup continues the history of the other. In a shared
// history, every creation or write in the newer backup at a revision that the older backup has reached must
// also be in the older one. The check uses only current keys, so compactions do not affect it.
func (d *Differ) historiesDiverged() bool {
	for _, k := range d.states {
		for i := range k {
			own, other, reached := &k[i], &k[1-i], d.backups[1-i].Revision
			if d.backups[i].Revision < reached || !own.exists() || own.createRevision > reached {
				continue
			}

			if !other.exists() || own.createRevision != other.createRevision {
				return true
			}
			if own.revision <= reached && (own.revision != other.revision || !k.sameValue()) {
				return true
			}
		}
	}
	return false
}

// compareClusters sets r.Clusters and r.ValuesOnly, and warns if the backups may be from different clusters or
// in the wrong order.
func (r *Diff) compareClusters(diverged bool) {
	before, after := r.Old, r.New
	recorded := before.ClusterID != "" && after.ClusterID != ""
	const valuesOnly = "only values are compared, not revisions"

	r.Clusters = clustersUnknown
	switch {
	case recorded && before.ClusterID != after.ClusterID:
		r.Clusters = clustersDifferent
		r.warn("the backups are from different clusters, or the cluster was restored between them: OLD is from %s and NEW is from %s; %s",
			before.describeCluster(), after.describeCluster(), valuesOnly)
	case diverged:
		r.warn("the backups have different histories: either they are from different clusters, or the cluster was restored or lost data between them; %s",
			valuesOnly)
	case !recorded:
		r.warn("it is unknown whether the backups are from the same cluster, because only ctl snapshot save records the cluster ID")
	case before.Cluster != after.Cluster:
		r.warn("it is unknown whether the backups are from the same cluster: the cluster IDs match, but OLD is from %s and NEW is from %s",
			before.describeCluster(), after.describeCluster())
	default:
		r.Clusters = clustersSame
	}
	r.ValuesOnly = diverged || r.Clusters == clustersDifferent

	// A backup without a cluster ID has no metadata record, so its date may only be when the file was copied.
	// Revisions are therefore the better way to order the backups, but they are comparable only within one
	// history.
	const swapped = "if the arguments are swapped, the keys shown as added were actually deleted"
	higher := before.Revision > after.Revision
	switch {
	case higher && !r.ValuesOnly:
		r.warn("OLD is newer than NEW: it ends at revision %d, NEW at %d; %s", before.Revision, after.Revision, swapped)
	case recorded && before.TakenAt.After(after.TakenAt):
		r.warn("OLD is newer than NEW by its date: it is from %s, NEW from %s; %s", before.TakenAt.Format(time.RFC3339), after.TakenAt.Format(time.RFC3339), swapped)
	case higher && !recorded:
		r.warn("OLD may be newer than NEW: it ends at revision %d, NEW at %d; %s", before.Revision, after.Revision, swapped)
	}
}

// describeCluster returns the name and ID of the backup's cluster, for display.
func (b DiffBackup) describeCluster() string {
	if b.ClusterID == "" {
		return cmp.Or(quoteIfNeeded(b.Cluster), clustersUnknown)
	}
	return strings.TrimSpace(fmt.Sprintf("%s (ID %s)", quoteIfNeeded(b.Cluster), quoteIfNeeded(b.ClusterID)))
}

func (r *Diff) warn(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}
