package ops

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
)

const (
	// maxPrefixes limits the number of prefixes that are examined in addition to the known kinds of keys.
	maxPrefixes = 1000
	// baseDepth is the number of path elements in a base prefix such as /registry/pods/.
	baseDepth = 2
	// manySiblings is the number of similar directories or keys from which they are listed together.
	manySiblings = 20

	digits = "0123456789"
)

// Prefix summarises the keys that share a prefix. Its size is estimated from a sample.
type Prefix struct {
	Prefix string `json:"prefix"`
	Keys   int64  `json:"keys"`
	Bytes  int64  `json:"bytes"` // the size of the current keys and values
	// Writes is the average number of times that a sampled key has been written since it was created. A high
	// value indicates a long history, which a compaction can remove.
	Writes float64 `json:"writes_per_key"`
	// Resource is the keys' Kubernetes resource, if any. Mixed is true if there are signs that the keys are
	// of several kinds.
	Resource string `json:"resource,omitempty"`
	Mixed    bool   `json:"mixed,omitempty"`
}

// prefixLister chooses the prefixes for a plan's JSON.
type prefixLister struct {
	survey *keySurvey
	bases  map[string]bool // the base prefixes of the sampled keys
	list   []Prefix
	// listed and unlistable hold the first keys of the spans that are in the list, and that cannot be.
	listed, unlistable map[string]bool
}

// narrowPrefixes returns the prefixes for a plan's JSON, and the amount that they leave out. Scripts delete
// all keys under these prefixes, so each must be narrow. A kind of keys
// with a long enough prefix is listed as it is. Any other prefix is at least as long as the base prefix of
// its first key, and contains no other.
func (s *keySurvey) narrowPrefixes(ctx context.Context, kinds []census.Estimate) ([]Prefix, *KeyAmount) {
	l := prefixLister{survey: s, bases: map[string]bool{}, listed: map[string]bool{}, unlistable: map[string]bool{}}
	for _, span := range s.spans {
		for _, key := range span.sample {
			l.bases[basePrefixOf(key.name)] = true
		}
	}

	for _, kind := range kinds {
		if hasBaseDepth(kind.Prefix) {
			l.add(ctx, Prefix{Prefix: kind.Prefix, Resource: kind.Resource, Mixed: kind.Mixed})
		}
	}

	// The largest spans come first, so that many small prefixes cannot use up the limit.
	for range maxPrefixes {
		span, _ := s.largestSpan(func(span *keySpan) bool { return !l.listed[span.first()] && !l.unlistable[span.first()] })
		if span == nil {
			break
		}
		l.addPrefixOf(ctx, span.first())
	}
	return l.ranked(), l.omitted()
}

func (l *prefixLister) add(ctx context.Context, p Prefix) {
	l.survey.measure(ctx, l.baseOf(p.Prefix))
	l.survey.measure(ctx, p.Prefix)

	l.list = append(l.list, p)
	for _, span := range l.survey.spansUnder(p.Prefix) {
		for _, key := range span.sample {
			l.listed[key.name] = true
		}
	}
}

// addPrefixOf lists a key under its base prefix or, if that is too wide or contains a listed prefix, under a longer one.
func (l *prefixLister) addPrefixOf(ctx context.Context, key string) {
	shared := 0
	for _, p := range l.list {
		if strings.HasPrefix(key, p.Prefix) { // The key was sampled after its prefix had been listed.
			l.listed[key] = true
			return
		}
		shared = max(shared, commonLength(key, p.Prefix))
	}

	own := basePrefixOf(key)
	for _, base := range []string{l.baseOf(key), own} {
		if len(base) > shared && l.isNarrow(ctx, base) {
			l.add(ctx, Prefix{Prefix: base})
			return
		}
	}

	for length := max(shared, len(own)); length < len(key); {
		p := l.prefixLongerThan(ctx, key, length)
		if l.isNarrow(ctx, p.Prefix) {
			l.add(ctx, p)
			return
		}
		length = len(p.Prefix)
	}

	// Every prefix of this key would delete a listed prefix too.
	l.survey.splitAt(ctx, key+"\x00")
	l.unlistable[key] = true
}

// isNarrow reports whether the prefix of a sampled key is at least as long as the base prefix of the first key
// under it.
func (l *prefixLister) isNarrow(ctx context.Context, prefix string) bool {
	l.survey.splitAt(ctx, prefix)
	first := l.survey.spansUnder(prefix)[0].first()
	return len(prefix) >= len(basePrefixOf(first))
}

// prefixLongerThan returns a prefix of key that has more than length bytes. It prefers one that ends with a
// directory or a stem. If that is just one of very many, it returns the shortest, so that the list has room
// for them all.
func (l *prefixLister) prefixLongerThan(ctx context.Context, key string, length int) Prefix {
	end := length + 1
	for end < len(key) && !utf8.RuneStart(key[end]) { // JSON cannot hold a part of a character.
		end++
	}
	shortest := key[:end]

	rest := key[length:]
	natural := key[:length] + cmp.Or(subdirectoryOf(rest), stemOf(rest), key[length:end])

	own, withSiblings := l.survey.measure(ctx, natural), l.survey.measure(ctx, shortest)
	if own.shareOf(withSiblings)*manySiblings < 1 {
		return Prefix{Prefix: shortest, Mixed: true}
	}
	return Prefix{Prefix: natural}
}

// baseOf returns the widest base prefix that holds a key. It can be that of another key: the key /logs
// gives its prefix to /logs/1/a.
func (l *prefixLister) baseOf(key string) string {
	own := basePrefixOf(key)
	for length := range len(own) {
		if l.bases[own[:length]] {
			return own[:length]
		}
	}
	return own
}

// ranked returns the list with its figures, in the order of [keyRank].
func (l *prefixLister) ranked() []Prefix {
	ranks := map[string]keyRank{}
	for i := range l.list {
		p := &l.list[i]
		own, base := l.survey.totalsUnder(p.Prefix), l.baseOf(p.Prefix)
		p.Keys, p.Bytes, p.Writes = own.keys, own.bytes, own.writesPerKey()
		ranks[p.Prefix] = keyRank{base: base, prefix: p.Prefix, baseBytes: l.survey.totalsUnder(base).bytes, bytes: own.bytes}
	}

	slices.SortFunc(l.list, func(a, b Prefix) int { return ranks[a.Prefix].compare(ranks[b.Prefix]) })
	return l.list
}

// omitted sums up the keys that have none of the listed prefixes.
func (l *prefixLister) omitted() *KeyAmount {
	rest := l.survey.totalsUnder("")
	for _, p := range l.list {
		contains := func(other Prefix) bool { return other.Prefix != p.Prefix && strings.HasPrefix(p.Prefix, other.Prefix) }
		if !slices.ContainsFunc(l.list, contains) {
			rest = rest.minus(l.survey.totalsUnder(p.Prefix))
		}
	}
	return &KeyAmount{Keys: rest.keys, Bytes: rest.bytes}
}

// basePrefixOf returns a key up to the end of its second path element. If the path is shorter, its last element
// is cut before the first digit, so that /jobs/run-0001 belongs to /jobs/run-.
func basePrefixOf(key string) string {
	depth, lastElement := 0, 0
	for i := 1; i < len(key); i++ {
		if key[i] != '/' {
			continue
		}
		depth++
		if depth == baseDepth {
			return key[:i+1]
		}
		lastElement = i + 1
	}

	digit := strings.IndexAny(key[lastElement:], digits)
	if digit < 0 {
		return key
	}
	return key[:lastElement+max(digit, 1)]
}

// hasBaseDepth reports whether a prefix has enough path elements for all its keys to have one base prefix.
func hasBaseDepth(prefix string) bool {
	return strings.Count(strings.TrimPrefix(prefix, "/"), "/") >= baseDepth
}

// containsAny reports whether one of the names begins with prefix.
func containsAny(prefix string, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, prefix) })
}

// hasAnyPrefix reports whether name begins with one of the prefixes.
func hasAnyPrefix(name string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// commonLength returns the number of bytes with which both strings begin.
func commonLength(a, b string) int {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
