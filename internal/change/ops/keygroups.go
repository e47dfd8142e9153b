package ops

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
)

const (
	// minGroupShare is the share of all data from which a directory is a group of its own, as in a census.
	minGroupShare = 0.02
	// minLeadingShare is the share of a directory that one subdirectory must hold for the directory to be
	// shown in parts. Below it, the data is spread so widely that no part would show its extent.
	minLeadingShare = 0.2
)

// UsageGroup is a group of keys for people to read. No key is in two groups.
type UsageGroup struct {
	// Name is a prefix. If * follows it, the group holds only those of its keys that are in no other group.
	Name string `json:"name"`
	KeyAmount
	Writes   float64 `json:"writes_per_key"`
	Resource string  `json:"resource,omitempty"` // the Kubernetes resource, if the keys are its objects
	Mixed    bool    `json:"mixed,omitempty"`    // the keys may be of several kinds
	// Rest is true if the name ends with the * for the remaining keys.
	Rest bool `json:"-"`
	// Largest is the largest subdirectory of a group that is spread over many. It is nil if all are small.
	Largest *UsageGroup `json:"-"`

	rank keyRank
}

// keyGrouper divides the keys of a survey into groups.
type keyGrouper struct {
	survey    *keySurvey
	kinds     map[string]census.Estimate // by prefix
	resources []string                   // the prefixes of the Kubernetes resources
	groups    []UsageGroup
}

// keyGroups divides all keys into groups, beginning with what holds the most data. Each Kubernetes resource
// among kinds is one group.
func (s *keySurvey) keyGroups(ctx context.Context, kinds []census.Estimate) []UsageGroup {
	g := keyGrouper{survey: s, kinds: map[string]census.Estimate{}}
	for _, kind := range kinds {
		g.kinds[kind.Prefix] = kind
		if kind.Resource != "" {
			g.resources = append(g.resources, kind.Prefix)
		}
	}
	g.addDirectory(ctx, "")

	for i := range g.groups {
		group := &g.groups[i]
		group.rank = keyRank{base: group.Name, prefix: group.Name, baseBytes: group.Bytes, bytes: group.Bytes}
		if hasBaseDepth(group.Name) && group.Resource == "" {
			group.rank.base = basePrefixOf(group.Name)
			group.rank.baseBytes = s.measure(ctx, group.rank.base).bytes
		}
	}
	slices.SortFunc(g.groups, func(a, b UsageGroup) int { return a.rank.compare(b.rank) })
	return g.groups
}

// addDirectory adds a directory as one group, or else its large parts and a group for the rest.
func (g *keyGrouper) addDirectory(ctx context.Context, directory string) {
	if g.kinds[directory].Resource != "" {
		g.groups = append(g.groups, g.groupOf(directory))
		return
	}

	parts := g.largeParts(ctx, directory, subdirectoryOf)
	whole := g.groupOf(directory)
	if len(parts) > 0 {
		whole.Largest = new(g.groupOf(parts[0]))
	}

	// Somebody may delete a group, so none may hold all keys or several Kubernetes resources.
	tooWide := directory == "" || directory == "/" || containsAny(directory, g.resources)
	hasLeadingPart := whole.Largest != nil && float64(whole.Largest.Bytes) >= minLeadingShare*float64(whole.Bytes)
	if !tooWide && !hasLeadingPart {
		g.groups = append(g.groups, whole)
		return
	}

	for _, part := range parts {
		g.addDirectory(ctx, part)
	}
	g.addRest(ctx, directory, parts)
}

// addRest adds the keys of a directory that are in none of the given parts. Many keys with the same stem are
// a group of their own.
func (g *keyGrouper) addRest(ctx context.Context, directory string, parts []string) {
	for _, stem := range g.largeParts(ctx, directory, stemOf) {
		if !containsAny(stem, parts) && !hasAnyPrefix(stem, parts) {
			parts = append(parts, stem)
			g.groups = append(g.groups, g.groupOf(stem))
		}
	}

	rest := g.survey.totalsUnder(directory)
	for _, part := range parts {
		rest = rest.minus(g.survey.totalsUnder(part))
	}
	if rest.keys > 0 {
		group := newUsageGroup(directory+"*", rest)
		group.Mixed, group.Rest = true, true
		g.groups = append(g.groups, group)
	}
}

// largeParts measures and returns the parts of a directory that are large or hold Kubernetes resources, the
// largest first. partOf returns a key's part from the rest of its name, or "" if it is in none.
func (g *keyGrouper) largeParts(ctx context.Context, directory string, partOf func(name string) string) []string {
	// Attributing each span to its first key is exact enough to choose the parts, and needs no request.
	sums := map[string]keyTotals{}
	for _, span := range g.survey.spansUnder(directory) {
		part := directory + partOf(span.first()[len(directory):])
		sums[part] = sums[part].plus(span.totals)
	}
	all := g.survey.totalsUnder("")
	maps.DeleteFunc(sums, func(_ string, sum keyTotals) bool { return sum.shareOf(all) < minGroupShare })

	for _, resource := range g.resources {
		if name, inside := strings.CutPrefix(resource, directory); inside {
			sums[directory+partOf(name)] = keyTotals{}
		}
	}
	delete(sums, directory)

	parts := slices.Sorted(maps.Keys(sums))
	for _, part := range parts {
		sums[part] = g.survey.measure(ctx, part)
	}
	slices.SortStableFunc(parts, func(a, b string) int { return cmp.Compare(sums[b].bytes, sums[a].bytes) })
	return parts
}

// groupOf returns the group of all keys under a prefix that has been measured.
func (g *keyGrouper) groupOf(prefix string) UsageGroup {
	group := newUsageGroup(prefix, g.survey.totalsUnder(prefix))
	kind, examined := g.kinds[prefix]
	group.Resource = kind.Resource
	group.Mixed = group.Keys > 1 && (kind.Mixed || !examined)
	return group
}

func newUsageGroup(name string, t keyTotals) UsageGroup {
	return UsageGroup{Name: name, Keys: t.keys, Bytes: t.bytes, Writes: t.writesPerKey()}
}

// subdirectoryOf returns a name up to and including its first slash, or "" if it has none.
func subdirectoryOf(name string) string { return name[:strings.IndexByte(name, '/')+1] }

// stemOf returns a name up to its first digit, such as run- for run-17/log. It returns "" if a slash comes first.
func stemOf(name string) string {
	if digit := strings.IndexAny(name, digits); digit >= 0 {
		name = name[:digit]
	}
	if strings.Contains(name, "/") {
		return ""
	}
	return name
}
