// Package census analyses the contents of an etcd database in a backup or a copied file. It counts keys,
// bytes and old revisions by prefix, and by Kubernetes resource and namespace.
//
// It reads the file once, sequentially, and keeps all key names in memory, but no values. From Kubernetes
// objects, it parses only the type and the metadata.
package census

import "time"

// censusFormat is the version of the census JSON format. Increase it if older versions of etcd-monitor would
// misinterpret a new census.
//
// Format 1 has no control planes and misnames some resources.
const censusFormat = 2

// Census is a breakdown of the contents of a database.
type Census struct {
	Format    int       `json:"census_format"`
	Cluster   string    `json:"cluster,omitempty"`
	ClusterID string    `json:"cluster_id,omitempty"` // hexadecimal; empty for backups made by other tools
	TakenAt   time.Time `json:"taken_at"`             // when the database was copied
	// Revision is the database's latest revision.
	Revision int64 `json:"revision"`
	// Database breaks down how the space in the file is used.
	Database Database `json:"database"`
	Size
	Leases Leases `json:"leases"`
	// Kubernetes is nil if the database contains no Kubernetes data.
	Kubernetes *Kubernetes `json:"kubernetes,omitempty"`
	// Prefixes lists the prefixes that hold at least 1 % of all bytes, sorted by name. A prefix's size
	// includes that of the prefixes under it.
	Prefixes []Group `json:"prefixes"`
	// Unprefixed is the size of the keys without a slash, such as compact_rev_key, with their old
	// revisions, in bytes. It is 0 if the census is truncated.
	Unprefixed int64 `json:"unprefixed_bytes,omitempty"`
	// Largest are the keys with the largest values, and Rewritten those with the most
	// revisions.
	Largest   []Key `json:"largest"`
	Rewritten []Key `json:"rewritten"`
	// LargestValue is the size of the largest current value, without its key, in bytes.
	LargestValue int64 `json:"largest_value_bytes"`
	// Truncated is true if there were too many directories to track separately. The totals and the listed
	// prefixes are still exact, but resources and namespaces may be undercounted.
	Truncated bool `json:"truncated,omitempty"`
	// Growth is nil unless the census has been compared with an earlier one.
	Growth *Growth `json:"growth,omitempty"`

	// directories lists every directory, sorted by path. It is nil in a census that was parsed from JSON.
	directories []directory
	// wasCompacted is true if a compaction has removed revisions. It is false in a census that was parsed from JSON.
	wasCompacted bool
}

// Database is the size of the file and its parts, in bytes.
type Database struct {
	Total int64 `json:"size_bytes"`
	Free  int64 `json:"free_bytes"` // pages that are not in use
	// Other is the space for leases, users, the file's own structure and the unused parts of pages.
	Other int64 `json:"other_bytes"`
	// Defragmented is the estimated file size after a defragmentation. Compacted is the estimate if all old
	// revisions are compacted first.
	Defragmented int64 `json:"defragmented_bytes"`
	Compacted    int64 `json:"compacted_and_defragmented_bytes"`
}

// Size counts keys and their revisions. Byte counts include everything that etcd stores for a revision: the
// key, the value and metadata.
type Size struct {
	Keys  int64 `json:"keys"`
	Bytes int64 `json:"bytes"` // size of the keys' latest revisions
	// OldRevisions and OldBytes count the overwritten values and tombstones that the next compaction can remove.
	OldRevisions int64 `json:"old_revisions"`
	OldBytes     int64 `json:"old_revision_bytes"`
	// Managed is how many of Bytes are taken up by the metadata.managedFields of Kubernetes objects.
	Managed int64 `json:"managed_fields_bytes,omitempty"`
	// Encrypted is the number of keys whose values Kubernetes has encrypted.
	Encrypted int64 `json:"encrypted_keys,omitempty"`
}

// Stored returns the size of all revisions, in bytes.
func (s Size) Stored() int64 { return s.Bytes + s.OldBytes }

func (s *Size) add(o Size) {
	s.Keys += o.Keys
	s.Bytes += o.Bytes
	s.OldRevisions += o.OldRevisions
	s.OldBytes += o.OldBytes
	s.Managed += o.Managed
	s.Encrypted += o.Encrypted
}

// Group is a named set of keys, such as a prefix, a resource or a namespace.
type Group struct {
	Name string `json:"name"`
	// Prefix is the key prefix, if the group is a resource in one control plane.
	Prefix string `json:"key_prefix,omitempty"`
	Size
	// Namespace is the namespace in which a resource uses the most space, and NamespaceBytes is the size of
	// all its revisions there.
	Namespace      string `json:"largest_namespace,omitempty"`
	NamespaceBytes int64  `json:"largest_namespace_bytes,omitempty"`
}

// Key holds the size and write counts of a single key.
type Key struct {
	Key       string `json:"key"`
	Bytes     int64  `json:"bytes"`     // size of the latest revision; 0 if the key is deleted
	Revisions int64  `json:"revisions"` // revisions still stored in the database
	Writes    int64  `json:"writes"`    // writes since the key was created
}

// Leases counts etcd leases, not Kubernetes Lease objects.
type Leases struct {
	Count int `json:"count"`
	// Unused is the number of leases with no keys attached. They are either new or still being renewed by a client.
	Unused int `json:"unused"`
}

// Count takes a census of the database in file, which must be a plain, unpacked database.
func Count(file string) (*Census, error) {
	r, err := NewReader(file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = r.Close() }()

	d := r.database
	c := &counter{keyIndex: newKeyIndex(), leases: map[int64]lease{}, pageEstimate: pageEstimator{pageSize: d.pageSize}}
	for name, b := range r.buckets {
		visit := func(uint32, []byte, []byte) error { return nil }
		switch name {
		case "key":
			visit = c.countRevision
		case "lease":
			visit = c.countLease
		}
		before := d.usedPages
		if err := d.forEachElement(b, visit); err != nil {
			return nil, err
		}
		if name != "key" {
			c.otherPages += d.usedPages - before
		}
	}

	result := c.census(d) // Must precede minRevision, whose page reads would inflate the count of used pages.
	least, err := r.minRevision()
	if err != nil {
		return nil, err
	}
	result.Revision, result.wasCompacted = max(result.Revision, least), least > 1
	return result, nil
}
