package census

import (
	"bytes"
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// These limit the memory of a live census, together with maxHotKeys.
const (
	maxLiveDirectories = 1 << 15
	maxLiveWriters     = 1 << 15 // distinct (directory, writer) pairs that are tracked
	maxNameLength      = 512     // longest key name that is stored, in bytes
)

// minWatchSeconds keeps rates finite if a watch ends at once.
const minWatchSeconds = 0.001

// defaultPageSize is the page size of etcd's database on most machines. The API does not expose the real value.
const defaultPageSize = 4096

// LiveCounter counts changes as they happen, in bounded memory. It keeps no values.
type LiveCounter struct {
	total           Traffic
	encryptedWrites int64
	pageEstimate    pageEstimator
	hotKeys         hotKeys

	directoryIndex           // also counts as truncated if there are too many writers
	traffic        []Traffic // parallel to directories
	writers        map[directoryWriter]Traffic
}

type directoryWriter struct {
	directory uint32
	name      string
}

// NewLiveCounter returns an empty LiveCounter.
func NewLiveCounter() *LiveCounter {
	return &LiveCounter{
		pageEstimate: pageEstimator{pageSize: defaultPageSize}, hotKeys: hotKeys{byName: map[string]*HotKey{}},
		byPath: map[string]uint32{}, limit: maxLiveDirectories, spare: maxLiveDirectories / 8, writers: map[directoryWriter]Traffic{},
	}
}

// Count records one write or deletion. size is the size in bytes of etcd's stored record, including key,
// value and revisions.
func (c *LiveCounter) Count(key, value []byte, size int, deleted bool) {
	change := Traffic{Writes: 1, Bytes: int64(revisionSize + size)}
	if deleted {
		change.Writes, change.Deletions = 0, 1
	}
	c.total.add(change)
	c.pageEstimate.add(change.Bytes)
	at := c.directory(key)
	c.traffic[at].add(change)

	writer := ""
	if o := kubernetes.Parse(value); kubernetes.WroteValue(key, o) {
		writer = kubernetes.Writer(value)
		c.recordObject(at, key, o)
	}
	c.countWriter(directoryWriter{at, writer}, change)
	c.hotKeys.count(truncateKey(key), change, writer)
}

// recordObject records an object's type and whether it is encrypted, from which the Kubernetes key layout is
// inferred.
func (c *LiveCounter) recordObject(at uint32, key []byte, o kubernetes.Object) {
	d := &c.directories[at]
	if o.Encrypted {
		c.encryptedWrites++
	}
	if len(d.path) != bytes.LastIndexByte(key, '/')+1 {
		return // the key is counted under an ancestor directory, which may hold other types
	}

	if o.Encrypted {
		d.Encrypted++
	}
	if len(o.Kind)+len(o.APIVersion) <= maxNameLength {
		d.recordType(o, key)
	}
}

func (c *LiveCounter) countWriter(w directoryWriter, change Traffic) {
	if w.name == "" {
		return
	}
	sum, known := c.writers[w]
	if !known && len(c.writers) >= maxLiveWriters {
		c.truncated = true
		return
	}
	sum.add(change)
	c.writers[w] = sum
}

// directory returns the index of a key's directory, and makes room for its traffic.
func (c *LiveCounter) directory(key []byte) uint32 {
	at := c.directoryIndex.directory(key[:min(len(key), maxNameLength)])
	if int(at) == len(c.traffic) {
		c.traffic = append(c.traffic, Traffic{})
	}
	return at
}

// truncateKey returns key as a string. A long key is truncated and given a checksum to keep it distinct.
func truncateKey(key []byte) string {
	if len(key) <= maxNameLength {
		return string(key)
	}
	return fmt.Sprintf("%s... (%d bytes, CRC %08x)", key[:maxNameLength], len(key), crc32.ChecksumIEEE(key))
}

// Result builds the live census for window w. members is used for the quota forecast.
func (c *LiveCounter) Result(w Window, members []Space) *Live {
	seconds := max(w.Seconds, minWatchSeconds)
	l := &Live{
		Format: liveFormat, Window: w, Traffic: c.total.withRates(seconds), Truncated: c.truncated, Encrypted: c.encryptedWrites,
		MostChanged: c.hotKeys.top(Traffic.changes, seconds), MostBytes: c.hotKeys.top(func(t Traffic) int64 { return t.Bytes }, seconds),
		KeysEstimated: c.hotKeys.maxEvicted.changes > 0,
		Quota:         forecast(members, c.pageEstimate.pages*c.pageEstimate.pageSize+c.pageEstimate.bytes, seconds),
	}

	all := writerTally{}
	for w, t := range c.writers {
		all.add(w.name, t)
	}
	l.Writers = all.list(seconds)

	resources, others := c.resources(seconds)
	l.Groups = append(resources, c.busyPrefixes(others)...)
	for i := range l.Groups {
		l.Groups[i].Traffic = l.Groups[i].withRates(seconds)
	}
	slices.SortFunc(l.Groups, func(a, b LiveGroup) int {
		return cmp.Or(cmp.Compare(c.weight(b.Traffic), c.weight(a.Traffic)), strings.Compare(a.Name, b.Name), strings.Compare(a.Prefix, b.Prefix))
	})
	return l
}

// weight returns t's fraction of all changes or of all bytes, whichever is greater. Many small writes can
// load a cluster as much as a few large ones.
func (c *LiveCounter) weight(t Traffic) float64 {
	return max(float64(t.changes())/float64(c.total.changes()), float64(t.Bytes)/float64(c.total.Bytes))
}

// resourceTally sums up the directories of a resource.
type resourceTally struct {
	Traffic
	keyLocation
	objectGroup string
	namespaces  map[string]int64 // number of changes in each namespace
	writers     writerTally
}

// resources groups the Kubernetes traffic by resource. It also returns the traffic of all other directories,
// keyed by path.
func (c *LiveCounter) resources(seconds float64) (groups []LiveGroup, others map[string]Traffic) {
	l := layoutOf(c.directories)
	byPrefix, byDirectory := map[string]*resourceTally{}, map[uint32]*resourceTally{}
	others = map[string]Traffic{}
	for i := range c.directories {
		d := &c.directories[i]
		p := l.locate(d.path)
		if p.prefix == "" {
			others[d.path] = c.traffic[i]
			continue
		}

		if byPrefix[p.prefix] == nil {
			byPrefix[p.prefix] = &resourceTally{keyLocation: p, namespaces: map[string]int64{}, writers: writerTally{}}
		}
		r := byPrefix[p.prefix]
		r.add(c.traffic[i])
		r.namespaces[p.namespace] += c.traffic[i].changes()
		r.objectGroup = cmp.Or(r.objectGroup, d.group)
		byDirectory[uint32(i)] = r
	}
	for w, t := range c.writers {
		if r := byDirectory[w.directory]; r != nil {
			r.writers.add(w.name, t)
		}
	}

	groups = []LiveGroup{}
	for _, r := range byPrefix {
		busiest := slices.MaxFunc(slices.Sorted(maps.Keys(r.namespaces)), func(a, b string) int { return cmp.Compare(r.namespaces[a], r.namespaces[b]) })
		groups = append(groups, LiveGroup{
			Name: r.resource(r.objectGroup).String(), ControlPlane: r.controlPlane, Prefix: r.prefix,
			Traffic: r.Traffic, Namespace: busiest, Writers: r.writers.list(seconds),
		})
	}
	return groups, others
}

// busyPrefixes groups directories as [Census.LargePrefixes] does: a directory with less than 2 % of the traffic is
// merged into its parent. It empties the map.
func (c *LiveCounter) busyPrefixes(directories map[string]Traffic) (groups []LiveGroup) {
	var byLength [maxNameLength + 1][]string
	for path := range directories {
		byLength[len(path)] = append(byLength[len(path)], path)
	}

	for length := maxNameLength; length >= 0; length-- {
		for _, path := range byLength[length] {
			t := directories[path]
			delete(directories, path)
			if path == "" || c.weight(t)*50 >= 1 {
				groups = append(groups, LiveGroup{Name: cmp.Or(path, restGroupName), Traffic: t})
				continue
			}

			above, _ := cutLastSegment(path)
			sum, known := directories[above]
			if !known {
				byLength[len(above)] = append(byLength[len(above)], above)
			}
			sum.add(t)
			directories[above] = sum
		}
		byLength[length] = nil
	}
	return groups
}

// writerTally maps each writer's name to its traffic.
type writerTally map[string]Traffic

func (w writerTally) add(name string, t Traffic) {
	t.add(w[name])
	w[name] = t
}

// list returns the writers, sorted by number of writes, highest first.
func (w writerTally) list(seconds float64) []Writer {
	list := make([]Writer, 0, len(w))
	for name, t := range w {
		list = append(list, Writer{Name: name, Traffic: t.withRates(seconds)})
	}
	slices.SortFunc(list, func(a, b Writer) int { return cmp.Or(cmp.Compare(b.Writes, a.Writes), strings.Compare(a.Name, b.Name)) })
	return list
}
