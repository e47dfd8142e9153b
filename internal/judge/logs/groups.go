package logs

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

const (
	maxGroups       = 2048
	maxCallers      = 16 // the maximum number of client addresses tracked per group
	maxAddressBytes = 64 // the maximum length of a client address

	othersLabel = "(others)"
	binaryKeys  = "(binary keys)"
	noKey       = "(no key)"
)

// requestGroup counts the slow requests of one kind for one prefix or resource.
type requestGroup struct {
	name      string
	op        operation
	expensive bool

	took        tally
	bytes, keys int64 // the largest size and key count of any one request
	callers     map[string]int64
}

// requestGroups holds the request groups that took the most time. The remaining requests are totalled under "(others)".
type requestGroups struct {
	byName map[string]*requestGroup // keyed by whether it is expensive, its operation and its key prefix
	buffer []byte
}

func (gs *requestGroups) add(r *request) *requestGroup {
	if len(gs.byName) >= maxGroups {
		gs.mergeMinorGroups()
	}

	g := gs.get(r.isExpensive(), r.op, prefixOf(r.key))
	g.took.add(r.took)
	g.bytes, g.keys = max(g.bytes, r.bytes), max(g.keys, r.keys)
	if len(r.caller) > 0 {
		g.addCaller(hostOf(r.caller), 1)
	}
	return g
}

func (gs *requestGroups) get(worked bool, op operation, prefix []byte) *requestGroup {
	outcome := byte('-')
	if worked {
		outcome = '+'
	}
	gs.buffer = append(append(append(gs.buffer[:0], outcome), op...), prefix...)

	g := gs.byName[string(gs.buffer)]
	if g == nil {
		g = &requestGroup{name: resourceName(string(prefix)), op: op, expensive: worked}
		if isBinary(prefix) {
			g.name = binaryKeys
		}
		gs.byName[string(gs.buffer)] = g
	}
	return g
}

// isBinary reports whether a prefix is binary data. Only short prefixes are checked for invalid UTF-8,
// because a long one may have been truncated in the middle of a character.
func isBinary(prefix []byte) bool {
	return bytes.ContainsFunc(prefix[:min(len(prefix), 64)], func(c rune) bool { return c < '\t' }) ||
		len(prefix) < 64 && bytes.ContainsRune(prefix, utf8.RuneError)
}

func (g *requestGroup) addCaller(host string, requests int64) {
	if g.callers == nil {
		g.callers = map[string]int64{}
	}
	if len(g.callers) >= maxCallers && g.callers[host] == 0 {
		host = othersLabel
	}
	g.callers[host] += requests
}

// mergeMinorGroups merges the less significant half of the groups into "(others)". That makes room for new groups, so an
// expensive one is found however late in the log it first appears.
func (gs *requestGroups) mergeMinorGroups() {
	keys := slices.SortedFunc(maps.Keys(gs.byName), func(a, b string) int {
		return cmp.Or(compareByCost(gs.byName[a], gs.byName[b]), cmp.Compare(a, b))
	})
	for _, key := range keys[maxGroups/2:] {
		g := gs.byName[key]
		if g.name != othersLabel {
			delete(gs.byName, key)
			gs.get(g.expensive, g.op, []byte(othersLabel)).merge(g)
		}
	}
}

func (g *requestGroup) merge(other *requestGroup) {
	g.took.merge(other.took)
	g.bytes, g.keys = max(g.bytes, other.bytes), max(g.keys, other.keys)
	for host, requests := range other.callers {
		g.addCaller(host, requests)
	}
}

// compareByCost sorts expensive groups before those that only waited, and then by descending total time.
func compareByCost(a, b *requestGroup) int {
	switch {
	case a.expensive && !b.expensive:
		return -1
	case b.expensive && !a.expensive:
		return 1
	}
	return cmp.Compare(b.took.sum, a.took.sum)
}

// prefixOf returns the first two directories of a key, or the directory of its Kubernetes resource.
func prefixOf(key []byte) []byte {
	if len(key) == 0 {
		return []byte(noKey)
	}

	end := 0
	for depth := 0; depth < 2 || depth == 2 && hasSubdirectories(key[:end]); depth++ {
		from := max(end, 1)
		slash := bytes.IndexByte(key[from:], '/')
		if slash < 0 {
			if depth == 0 || isKubernetes(key) { // A Kubernetes list request may omit the trailing slash.
				return key
			}
			break
		}
		end = from + slash + 1
	}
	return key[:end]
}

// kubernetesPrefixes are the usual values of the API server's --etcd-prefix. Logs do not contain stored
// values, so the prefix is the only way to recognise a Kubernetes key.
var kubernetesPrefixes = []string{"/registry/", "/kubernetes.io/", "/openshift.io/"}

func isKubernetes(key []byte) bool {
	return slices.ContainsFunc(kubernetesPrefixes, func(p string) bool { return bytes.HasPrefix(key, []byte(p)) })
}

// hasSubdirectories reports whether a Kubernetes key prefix contains several resource types.
func hasSubdirectories(prefix []byte) bool {
	if !isKubernetes(prefix) {
		return false
	}
	_, directory, _ := bytes.Cut(prefix[1:], []byte("/"))
	return bytes.IndexByte(directory, '.') >= 0 || string(directory) == "services/" || string(directory) == "oauth/"
}

// resourceName returns kubectl's name for the resource stored under a prefix, or the prefix itself if it is not recognised.
func resourceName(prefix string) string {
	if !isKubernetes([]byte(prefix)) {
		return prefix
	}
	_, directory, _ := strings.Cut(strings.TrimSuffix(prefix[1:], "/"), "/")

	if resource, ok := kubernetes.BuiltIn(directory, ""); ok {
		return resource.String()
	}
	if group, name, ok := strings.Cut(directory, "/"); ok && name != "" && strings.Contains(group, ".") {
		return kubernetes.Resource{Name: name, Group: group}.String()
	}
	return prefix
}

// tally holds the count, sum and maximum of a set of durations.
type tally struct {
	n       int64
	sum     float64 // in seconds, because a time.Duration could overflow
	longest time.Duration
}

func (t *tally) add(d time.Duration) { t.merge(tally{n: 1, sum: d.Seconds(), longest: d}) }

func (t tally) mean() float64 { return t.sum / float64(max(1, t.n)) }

func (t *tally) merge(other tally) {
	t.n, t.sum, t.longest = t.n+other.n, t.sum+other.sum, max(t.longest, other.longest)
}
