// Package census counts what a database of etcd holds, in a backup or a copied file: keys,
// their size and old revisions, by prefix, and by the resources and namespaces of Kubernetes.
//
// It reads the file once, in its order, and keeps the names of all keys in memory, but no
// values. Of the values of Kubernetes, it reads only the type and the metadata.
package census

import "time"

// format is the version of the format of a census. Increase it when an earlier version of
// etcd-monitor would misunderstand one.
//
// Format 1 has no control planes, and calls some resources by the names of others.
const format = 2

// Census is what a database holds.
type Census struct {
	Format    int       `json:"census_format"`
	Cluster   string    `json:"cluster,omitempty"`
	ClusterID string    `json:"cluster_id,omitempty"` // hexadecimal; empty for backups of other tools
	TakenAt   time.Time `json:"taken_at"`             // when the database was copied
	// Revision is the latest one.
	Revision int64 `json:"revision"`
	// Database says what the space in the file is used for.
	Database Database `json:"database"`
	Size
	Leases Leases `json:"leases"`
	// Kubernetes is nil if it has not written to the database.
	Kubernetes *Kubernetes `json:"kubernetes,omitempty"`
	// Prefixes are those with at least a hundredth of all bytes, by name. One below another
	// is part of it.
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
	// Truncated means that there were too many directories to tell all apart. The totals and the
	// listed prefixes are exact, but resources and namespaces may lack keys.
	Truncated bool `json:"truncated,omitempty"`
	// Growth is nil without an earlier census.
	Growth *Growth `json:"growth,omitempty"`

	// directories are all of them, by name. They are nil in a census that was read from JSON.
	directories []directory
}

// Database is the size of the file and its parts, in bytes.
type Database struct {
	Total int64 `json:"size_bytes"`
	Free  int64 `json:"free_bytes"` // pages that are not in use
	// Other is for leases, users and the structure of the file, with unused parts of pages.
	Other int64 `json:"other_bytes"`
	// What would be left after a defragmentation, and if all old revisions were compacted
	// before.
	Defragmented int64 `json:"defragmented_bytes"`
	Compacted    int64 `json:"compacted_and_defragmented_bytes"`
}

// Size counts keys and their revisions. Bytes are those that etcd stores for a revision: key,
// value and some numbers.
type Size struct {
	Keys  int64 `json:"keys"`
	Bytes int64 `json:"bytes"` // of their latest revisions
	// OldRevisions and OldBytes go with the next compaction: earlier values, and deletions.
	OldRevisions int64 `json:"old_revisions"`
	OldBytes     int64 `json:"old_revision_bytes"`
	// Managed is the part of Bytes that Kubernetes uses to remember who has set which field.
	Managed int64 `json:"managed_fields_bytes,omitempty"`
	// Encrypted keys have values that Kubernetes has encrypted.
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

// Group is a part of the keys.
type Group struct {
	Name string `json:"name"`
	// Prefix is that of the keys of a resource in a control plane.
	Prefix string `json:"key_prefix,omitempty"`
	Size
	// Namespace is the one with most of a resource, with the size of all revisions there.
	Namespace      string `json:"largest_namespace,omitempty"`
	NamespaceBytes int64  `json:"largest_namespace_bytes,omitempty"`
}

// Key is a single key.
type Key struct {
	Key       string `json:"key"`
	Bytes     int64  `json:"bytes"`     // of the latest revision, 0 if the key is deleted
	Revisions int64  `json:"revisions"` // in the database
	Writes    int64  `json:"writes"`    // since the key was created
}

// Leases are those of etcd, not the objects of Kubernetes with that name.
type Leases struct {
	Count int `json:"count"`
	// Unused leases have no key. Something renews them all the same, or they are new.
	Unused int `json:"unused"`
}

// Count counts the database in a file, which must not be packed.
func Count(file string) (*Census, error) {
	r, err := NewReader(file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = r.Close() }()

	d := r.database
	c := &counter{keys: newKeys(), leases: map[int64]lease{}, packer: packer{pageSize: d.pageSize}}
	for name, b := range r.buckets {
		visit := func(uint32, []byte, []byte) error { return nil }
		switch name {
		case "key":
			visit = c.write
		case "lease":
			visit = c.lease
		}
		before := d.used
		if err := d.each(b, visit); err != nil {
			return nil, err
		}
		if name != "key" {
			c.others += d.used - before
		}
	}

	result := c.census(d) // This comes first, because each page that is read counts as used.
	least, err := r.leastRevision()
	if err != nil {
		return nil, err
	}
	result.Revision = max(result.Revision, least)
	return result, nil
}
