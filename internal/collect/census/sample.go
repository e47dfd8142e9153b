package census

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// minEntriesToExtrapolate is the number of entries that must be read from a range before the rest of it is extrapolated.
const minEntriesToExtrapolate = 50

// Sample estimates a census of the current keys from a subset of them, which must be added in key order. It
// stores no values.
type Sample struct {
	counter *LiveCounter        // tracks the directories and groups them
	sums    map[uint32]Estimate // estimated totals, keyed by directory index
	stems   map[uint32]string   // each directory's first key name, up to its first digit
	mixed   map[uint32]bool     // directories that may hold several kinds of key; see Estimate.Mixed
	lastKey string
	// runs holds the key ranges that contain the last key added, one per path segment. For "jobs/run-17",
	// they are the prefixes "j" and "jobs/r". Skipping such a range, and not a whole directory, leaves
	// differently named keys to be read.
	runs []keyRun
}

// keyRun holds the totals for a range of keys, up to the last key that was added.
type keyRun struct {
	Estimate
	entries int // number of keys and immediate subdirectories seen in the range
}

// Estimate holds the estimated totals for all keys under a prefix.
type Estimate struct {
	Prefix string // "*" for the keys that no other estimate covers
	Keys   int64
	Bytes  int64 // size of the current keys and values
	Writes int64 // writes since the keys were created
	// Resource is the name of the Kubernetes resource, or "" for other keys.
	Resource string
	// Mixed means that the keys may be of several kinds, because they are in several directories or
	// their names differ before the first digit.
	Mixed bool
}

func (e *Estimate) add(o Estimate) {
	e.Keys += o.Keys
	e.Bytes += o.Bytes
	e.Writes += o.Writes
}

// NewSample returns an empty Sample.
func NewSample() *Sample {
	return &Sample{counter: NewLiveCounter(), sums: map[uint32]Estimate{}, stems: map[uint32]string{}, mixed: map[uint32]bool{}}
}

// Add adds the next key. version is the number of times that the key has been written.
func (s *Sample) Add(name, value []byte, version int64) {
	key := string(name)
	one := Estimate{Keys: 1, Bytes: int64(len(key) + len(value)), Writes: version}
	at := s.count(key, one)
	if o := kubernetes.Parse(value); kubernetes.WroteValue(name, o) {
		s.counter.recordObject(at, name, o)
	}
	s.noteStem(at, key)

	s.runs = slices.DeleteFunc(s.runs, func(r keyRun) bool { return !strings.HasPrefix(key, r.Prefix) })
	for depth, start := 0, 0; start < min(len(key), maxNameLength); depth++ {
		if depth == len(s.runs) {
			s.runs = append(s.runs, keyRun{Prefix: key[:start+1]})
		}
		entry, _, isDirectory := strings.Cut(key[start:], "/")
		start += len(entry) + 1

		s.runs[depth].add(one)
		if !isDirectory || !strings.HasPrefix(s.lastKey, key[:start]) {
			s.runs[depth].entries++
		}
	}
	s.lastKey = key
}

// noteStem marks a directory as mixed if key has a different stem from the directory's first key. A stem is a
// name up to its first digit, such as "run-" for "run-17".
func (s *Sample) noteStem(directory uint32, key string) {
	stem := key[len(s.counter.directories[directory].path):min(len(key), maxNameLength)]
	if digit := strings.IndexAny(stem, "0123456789"); digit >= 0 {
		stem = stem[:digit]
	}

	if first, known := s.stems[directory]; !known {
		s.stems[directory] = strings.Clone(stem)
	} else if stem != first {
		s.mixed[directory] = true
	}
}

// count adds e to the totals of the key's directory, and returns the directory's index.
func (s *Sample) count(key string, e Estimate) uint32 {
	at := s.counter.directory([]byte(key))
	traffic := Traffic{Writes: e.Writes, Bytes: e.Bytes}
	s.counter.total.add(traffic)
	s.counter.traffic[at].add(traffic)

	e.add(s.sums[at])
	s.sums[at] = e
	return at
}

// SkippableRange reports whether enough keys have been read to extrapolate the rest of a range that contains the last
// key. read holds the range's totals so far. The range ends just before end or, if end is "", after the last
// key under read.Prefix.
func (s *Sample) SkippableRange() (read Estimate, end string, ok bool) {
	path := s.lastKey[:strings.LastIndexByte(s.lastKey, '/')+1]
	if resource := layoutOf(s.counter.directories).locate(path).prefix; resource != "" {
		read = s.sumUnder(resource)
		return read, "", read.Keys >= minEntriesToExtrapolate
	}

	for _, r := range s.runs {
		if r.entries >= minEntriesToExtrapolate {
			return r.Estimate, s.endOfStem(r), true
		}
	}
	return Estimate{}, "", false
}

// endOfStem returns the end of the range of numbered keys in r, such as "run-:" for "run-17" (":" sorts just
// after "9"). It returns "" unless all keys seen in their directory share that stem. Skipping must stop at
// this point, or keys of another kind that sort later would go unnoticed.
func (s *Sample) endOfStem(r keyRun) string {
	const afterDigits = string('9' + 1)

	at := s.counter.directory([]byte(s.lastKey))
	path, stem := s.counter.directories[at].path, s.stems[at]
	if s.mixed[at] || stem == "" || r.Prefix != path+stem[:1] {
		return ""
	}
	return path + stem + afterDigits
}

// Skip accounts for the unread keys of a range that [Sample.SkippableRange] has returned. keys is their
// number, and they are assumed to have the same average size and write count as the keys in read.
func (s *Sample) Skip(read Estimate, keys int64) {
	scaled := func(n int64) int64 { return int64(float64(n) / float64(read.Keys) * float64(keys)) }
	at := s.count(read.Prefix, Estimate{Keys: keys, Bytes: scaled(read.Bytes), Writes: scaled(read.Writes)})
	s.runs = slices.DeleteFunc(s.runs, func(r keyRun) bool { return strings.HasPrefix(r.Prefix, read.Prefix) })

	if partlyRead := s.counter.directory([]byte(s.lastKey)); partlyRead != at {
		s.mixed[partlyRead] = true
	}
}

// sumUnder returns the totals for a directory and its subdirectories.
func (s *Sample) sumUnder(prefix string) Estimate {
	sum := Estimate{Prefix: prefix}
	for i := range s.counter.directories {
		if path := s.counter.directories[i].path; strings.HasPrefix(path, prefix) {
			sum.add(s.sums[uint32(i)])
			sum.Mixed = sum.Mixed || s.mixed[uint32(i)] || path != prefix
		}
	}
	return sum
}

// Result returns estimates for the Kubernetes resources and the largest other prefixes, largest first. A user
// may decide to delete a listed prefix, so a prefix is omitted if it contains Kubernetes resources or if most
// of its size belongs to a longer prefix.
func (s *Sample) Result() []Estimate {
	var list []Estimate
	var ofKubernetes []string
	resources, others := s.counter.resources(1)
	for _, g := range resources {
		e := s.sumUnder(g.Prefix)
		e.Resource, e.Mixed = g.Name, false
		list, ofKubernetes = append(list, e), append(ofKubernetes, g.Prefix)
	}

	for _, g := range s.counter.busyPrefixes(others) {
		e := s.sumUnder(g.Name)
		isRoot := g.Name == restGroupName || g.Name == "/"
		if !isRoot && !overlapsAnyPrefix(g.Name, ofKubernetes) && 2*g.Bytes > e.Bytes {
			list = append(list, e)
		}
	}

	if left := s.sumOutside(list); left.Keys > 0 {
		list = append(list, left)
	}
	slices.SortFunc(list, func(a, b Estimate) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), strings.Compare(a.Prefix, b.Prefix))
	})
	return list
}

// sumOutside sums up the keys that have none of these prefixes.
func (s *Sample) sumOutside(list []Estimate) Estimate {
	left := Estimate{Prefix: restGroupName, Mixed: true}
	for i := range s.counter.directories {
		contains := func(e Estimate) bool { return strings.HasPrefix(s.counter.directories[i].path, e.Prefix) }
		if !slices.ContainsFunc(list, contains) {
			left.add(s.sums[uint32(i)])
		}
	}
	return left
}
