package census

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

// counter accumulates a census while the entries of a database are read.
type counter struct {
	keyIndex

	leases         map[int64]lease
	revision       int64
	newestCreation int64         // when the latest object was created, in seconds since 1970
	pageEstimate   pageEstimator // estimates the pages needed for all revisions
	otherPages     int64         // pages used by buckets other than "key"

	hasKubernetes bool // Kubernetes wrote at least one revision
}

type lease struct {
	ttl  int64 // in seconds
	used bool
}

// countRevision counts one entry of the "key" bucket. Entries can arrive in any order.
func (c *counter) countRevision(_ uint32, revision, entry []byte) error {
	w, err := parseWrite(revision, entry)
	if err != nil {
		return err
	}
	c.revision = max(c.revision, w.Revision)
	c.pageEstimate.add(w.size)
	if !w.hasKey() {
		return nil
	}

	k := c.getOrAdd(w.Key)
	k.revisions++
	d := &c.directories[k.directoryIndex]
	d.OldRevisions++ // Count every revision as old; each key's latest one is subtracted at the end.
	d.OldBytes += w.size

	o := kubernetes.Parse(w.Value)
	if kubernetes.WroteValue(w.Key, o) {
		c.hasKubernetes = true
		d.recordType(o, w.Key)
	}

	if w.before(k.revision, k.subRevision) {
		return nil
	}
	k.revision, k.subRevision, k.lease, k.size = w.Revision, w.SubRevision, w.Lease, uint32(w.size)
	if w.Deleted {
		k.size = 0
	}
	k.overheadBytes = uint8(min(w.size-int64(len(w.Key)+len(w.Value)), math.MaxUint8))
	k.version = uint32(min(w.version, math.MaxUint32))
	k.managedBytes, k.encrypted, k.lastOccurred = uint32(o.ManagedFieldsSize), o.Encrypted, uint32(o.Last)
	c.newestCreation = max(c.newestCreation, o.Created)
	return nil
}

// countLease records an entry of the "lease" bucket, which is a protobuf message with the lease's ID and TTL.
func (c *counter) countLease(_ uint32, _, entry []byte) error {
	c.leases[int64(wire.Find(entry, 1).Integer)] = lease{ttl: int64(wire.Find(entry, 2).Integer)}
	return nil
}

// census builds the Census from the accumulated counts.
func (c *counter) census(d *database) *Census {
	compacted := pageEstimator{pageSize: d.pageSize}
	for i := range c.keys {
		k := &c.keys[i]
		if k.size == 0 {
			continue
		}
		compacted.add(int64(k.size))
		s := Size{Keys: 1, Bytes: int64(k.size), OldRevisions: -1, OldBytes: -int64(k.size), Managed: int64(k.managedBytes)}
		if k.encrypted {
			s.Encrypted = 1
		}
		c.directories[k.directoryIndex].add(s)
		if l, ok := c.leases[k.lease]; ok && !l.used {
			l.used = true
			c.leases[k.lease] = l
		}
	}

	r := &Census{Format: censusFormat, Revision: c.revision, Truncated: c.truncated}
	for i := range c.directories {
		r.add(c.directories[i].Size)
	}
	r.Database = Database{
		Total: d.pageCount * d.pageSize, Free: (d.pageCount - d.usedPages) * d.pageSize,
		Defragmented: c.pageEstimate.size(c.otherPages), Compacted: compacted.size(c.otherPages),
	}
	r.Database.Other = r.Database.Total - r.Database.Free - r.Stored()

	r.Leases.Count = len(c.leases)
	for _, l := range c.leases {
		if !l.used {
			r.Leases.Unused++
		}
	}

	r.Kubernetes = c.kubernetes()
	r.Largest = c.topKeysBy(func(k *key) (first, second uint32) { return k.size, 0 })
	r.Rewritten = c.topKeysBy(func(k *key) (first, second uint32) { return k.revisions - 1, k.version })
	if !r.Truncated {
		r.Unprefixed = c.directories[c.byPath[""]].Stored()
	}
	r.LargestValue = c.largestValue()
	r.Prefixes = c.prefixes(r.minListedSize())
	r.directories = c.directories
	return r
}

// largestValue returns the size of the largest current value, in bytes.
func (c *counter) largestValue() (size int64) {
	for i := range c.keys {
		k := &c.keys[i]
		name := int64(len(c.directories[k.directoryIndex].path)) + int64(len(k.name))
		size = max(size, int64(k.size)-name-int64(k.overheadBytes))
	}
	return size
}

// maxTopKeys is the length of each list of top keys.
const maxTopKeys = 20

// topKeysBy returns the highest-ranked keys in descending order. rank returns a key's score and a
// tie-breaker. Keys with a score of 0 are omitted.
func (c *counter) topKeysBy(rank func(*key) (first, second uint32)) []Key {
	compare := func(a, b *key) int {
		a1, a2 := rank(a)
		b1, b2 := rank(b)
		return cmp.Or(cmp.Compare(b1, a1), cmp.Compare(b2, a2),
			strings.Compare(c.directories[a.directoryIndex].path, c.directories[b.directoryIndex].path), strings.Compare(a.name, b.name))
	}

	var found []*key
	for i := range c.keys {
		k := &c.keys[i]
		if first, _ := rank(k); first == 0 || len(found) == maxTopKeys && compare(k, found[maxTopKeys-1]) > 0 {
			continue
		}
		at, _ := slices.BinarySearchFunc(found, k, compare)
		found = slices.Insert(found, at, k)
		found = found[:min(len(found), maxTopKeys)]
	}

	return lists.MapNonNil(found, func(k *key) Key {
		name := c.directories[k.directoryIndex].path + k.name
		return Key{Key: name, Bytes: int64(k.size), Revisions: int64(k.revisions), Writes: int64(k.version)}
	})
}

// pageEstimator estimates how many pages the entries need after a defragmentation. etcd fills pages to 90 %, but
// puts at least two entries in each, using overflow pages if necessary.
type pageEstimator struct {
	pageSize              int64
	pages, entries, bytes int64
}

func (p *pageEstimator) add(size int64) {
	size += elementSize
	if p.entries >= 2 && pageHeaderSize+p.bytes+size > p.pageSize*9/10 {
		p.flush()
	}
	p.entries++
	p.bytes += size
}

func (p *pageEstimator) flush() {
	p.pages += (pageHeaderSize + p.bytes + p.pageSize - 1) / p.pageSize
	p.entries, p.bytes = 0, 0
}

// size returns the estimated file size in bytes. others is the number of pages used by the other buckets.
func (p *pageEstimator) size(others int64) int64 {
	p.flush()
	branches := p.pages * (elementSize + revisionSize) * 10 / 9 / p.pageSize
	return (p.pages + branches + others + 4) * p.pageSize // 4 = two meta pages, the root and the freelist
}
