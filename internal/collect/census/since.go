package census

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Growth is the change since an earlier census. Its groups are sorted by growth, so the groups that shrank
// come last. Unchanged groups are omitted.
type Growth struct {
	Since    time.Time `json:"since"` // when the earlier census was taken
	Writes   int64     `json:"writes"`
	Database int64     `json:"database_bytes"` // growth of the file
	Size               // growth of everything stored
	// Resources and Namespaces are totals across all control planes. They are empty unless every control
	// plane could be compared.
	Resources     []Group              `json:"resources,omitempty"`
	Namespaces    []Group              `json:"namespaces,omitempty"`
	ControlPlanes []ControlPlaneGrowth `json:"control_planes,omitempty"`
	// Prefixes lists the prefixes whose size is known in both censuses. Bounded lists the remaining prefixes,
	// for which only bounds are known.
	Prefixes []Group  `json:"prefixes,omitempty"`
	Bounded  []Bounds `json:"bounded_prefixes,omitempty"`
	// Caveats explains what could not be compared, and why.
	Caveats []string `json:"caveats,omitempty"`

	// comparedPlanes lists the prefixes of the control planes that were compared, including unchanged ones.
	comparedPlanes []string
	// multiplePlanes is true if the two censuses have more than one control plane between them.
	multiplePlanes bool
}

// ControlPlaneGrowth is the growth of one control plane.
type ControlPlaneGrowth struct {
	Name string `json:"name"`
	Size
	Resources  []Group `json:"resources,omitempty"`
	Namespaces []Group `json:"namespaces,omitempty"`
}

// Bounds is the range of possible growth for a prefix that only one census lists. It includes old revisions.
type Bounds struct {
	Name    string `json:"name"`
	AtLeast int64  `json:"min_bytes"`
	AtMost  int64  `json:"max_bytes"`
}

// Parse reads a census from its JSON.
func Parse(text []byte) (*Census, error) {
	var c Census
	decoder := json.NewDecoder(bytes.NewReader(text))
	if err := decoder.Decode(&c); err != nil {
		return nil, fmt.Errorf("not a census in JSON format (expected the output of ctl census -w json): %w", err)
	}

	switch {
	case c.Format <= 0:
		return nil, errors.New("not a census: expected the output of ctl census -w json")
	case c.Format > censusFormat:
		return nil, fmt.Errorf("the census was written in format %d by a newer version of etcd-monitor, "+
			"but this version only reads formats up to %d: use the newer version", c.Format, censusFormat)
	case decoder.More():
		return nil, errors.New("unexpected text after the census: the file must contain one census only")
	case c.Prefixes == nil:
		return nil, errors.New("incomplete census: the prefixes field is missing")
	case c.Format > 1 && c.Kubernetes != nil && c.Kubernetes.ControlPlanes == nil:
		return nil, errors.New("incomplete census: the kubernetes.control_planes field is missing")
	}
	return &c, nil
}

// Compare sets c.Growth to the change since an earlier census of the same cluster.
func (c *Census) Compare(earlier *Census) error {
	if err := c.checkComparable(earlier); err != nil {
		return err
	}

	g := &Growth{Since: earlier.TakenAt, Writes: c.Revision - earlier.Revision, Database: c.Database.Total - earlier.Database.Total, Size: c.Size}
	g.subtract(earlier.Size)
	if c.ClusterID == "" || earlier.ClusterID == "" {
		g.addCaveat("It is unknown whether both censuses are from the same cluster, because one of them has no cluster ID.")
	}
	if earlier.TakenAt.After(c.TakenAt) {
		g.addCaveat("The earlier census has the later date, although it ends at a lower revision.")
	}

	g.compareKubernetes(earlier, c)
	g.comparePrefixes(earlier, c)
	c.Growth = g
	return nil
}

// checkComparable returns an error unless earlier could be an older census of the same cluster.
func (c *Census) checkComparable(earlier *Census) error {
	// A backup without a cluster ID has no metadata record, so its date may only be when the file was copied.
	recorded := c.ClusterID != "" && earlier.ClusterID != ""

	switch {
	case c.Cluster != "" && earlier.Cluster != "" && c.Cluster != earlier.Cluster:
		return fmt.Errorf("the saved census is from cluster %s, not %s", quoteIfNeeded(earlier.Cluster), quoteIfNeeded(c.Cluster))
	case recorded && c.ClusterID != earlier.ClusterID:
		return fmt.Errorf("the saved census has cluster ID %s, not %s: it is from another cluster, or from before a restore",
			quoteIfNeeded(earlier.ClusterID), quoteIfNeeded(c.ClusterID))
	case earlier.Revision > c.Revision:
		return fmt.Errorf("the saved census must be the older one, but it is at revision %d and the current census is at revision %d",
			earlier.Revision, c.Revision)
	case earlier.TakenAt.After(c.TakenAt) && (recorded || earlier.Revision == c.Revision):
		return fmt.Errorf("the saved census must be the older one, but its data is from %s and the current data is from %s",
			earlier.TakenAt.Format(time.RFC3339), c.TakenAt.Format(time.RFC3339))
	}
	return nil
}

func (g *Growth) addCaveat(format string, args ...any) {
	g.Caveats = append(g.Caveats, fmt.Sprintf(format, args...))
}

// comparePrefixes compares every prefix that either census lists. A prefix that is missing from one census
// was not necessarily empty: it may just have been too small to be listed.
func (g *Growth) comparePrefixes(earlier, now *Census) {
	var names []string
	for _, c := range []*Census{earlier, now} {
		for _, p := range slices.Concat(c.Prefixes, c.Kubernetes.totals()) {
			names = append(names, p.Name)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	readable := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !survivesJSON(name) })
	if len(readable) < len(names) {
		g.addCaveat("Prefixes that are not valid UTF-8 are not compared, because JSON does not preserve their names.")
	}

	for _, name := range readable {
		was, wasUnknown := earlier.sizeUnder(name)
		change, isUnknown := now.sizeUnder(name)
		change.subtract(was)
		switch {
		case name == "": // the empty prefix is the total
		case wasUnknown == 0 && isUnknown == 0:
			if change != (Size{}) {
				g.Prefixes = append(g.Prefixes, Group{Name: name, Size: change})
			}
		case !slices.Contains(g.comparedPlanes, name): // a compared control plane already has an exact figure
			g.Bounded = append(g.Bounded, Bounds{name, change.Stored() - wasUnknown, change.Stored() + isUnknown})
		}
	}
	sortBySize(g.Prefixes)
	slices.SortStableFunc(g.Bounded, func(a, b Bounds) int { return cmp.Compare(b.AtLeast, a.AtLeast) })
}

// compareKubernetes compares the control planes whose keys are grouped the same way in both censuses.
func (g *Growth) compareKubernetes(earlier, now *Census) {
	was, is := cmp.Or(earlier.Kubernetes, &Kubernetes{}), cmp.Or(now.Kubernetes, &Kubernetes{})
	switch {
	case len(was.Prefixes)+len(is.Prefixes) == 0:
		return
	case earlier.Format < censusFormat:
		g.addCaveat("Resources and namespaces are not compared, because the earlier census has format %d, "+
			"which groups them differently. Run a new census of the earlier backup.", earlier.Format)
		return
	case earlier.Truncated || now.Truncated:
		g.addCaveat("Resources and namespaces are not compared, because one of the databases has too many directories to count them exactly.")
		return
	}

	pairs := map[string][2]ControlPlane{}
	for i, k := range []*Kubernetes{was, is} {
		for _, p := range k.ControlPlanes {
			pair := pairs[p.Name]
			pair[i] = p
			pairs[p.Name] = pair
		}
	}
	g.multiplePlanes = len(pairs) > 1

	doubtful := slices.Concat(regroupedPrefixes(earlier, now), regroupedPrefixes(now, earlier))
	var skipped []string
	var resources, namespaces []Group
	for name, pair := range pairs {
		prefixes := slices.Concat(pair[0].Prefixes, pair[1].Prefixes)
		if slices.ContainsFunc(prefixes, func(p string) bool { return overlapsAnyPrefix(p, doubtful) }) {
			skipped = append(skipped, quoteIfNeeded(name))
			continue
		}
		g.comparedPlanes = append(g.comparedPlanes, prefixes...)
		if p := growthOf(name, pair[0], pair[1]); p.Size != (Size{}) || len(p.Resources)+len(p.Namespaces) > 0 {
			g.ControlPlanes = append(g.ControlPlanes, p)
			resources, namespaces = append(resources, p.Resources...), append(namespaces, p.Namespaces...)
		}
	}
	slices.SortFunc(g.ControlPlanes, func(a, b ControlPlaneGrowth) int {
		return cmp.Or(cmp.Compare(b.Stored(), a.Stored()), strings.Compare(a.Name, b.Name))
	})

	if len(skipped) > 0 {
		slices.Sort(skipped)
		g.addCaveat("Resources and namespaces of %s are not compared, because the two censuses found different API server prefixes there.",
			strings.Join(skipped, ", "))
		return
	}
	g.Resources, g.Namespaces = groupSizeChanges(nil, resources), groupSizeChanges(nil, namespaces)
}

// regroupedPrefixes returns the API server prefixes of census one that cannot be compared, because census
// other may have assigned their keys to different groups.
func regroupedPrefixes(one, other *Census) (prefixes []string) {
	if one.Kubernetes == nil {
		return nil
	}

	owners := map[string]string{}
	for _, p := range cmp.Or(other.Kubernetes, &Kubernetes{}).ControlPlanes {
		for _, prefix := range p.Prefixes {
			owners[prefix] = p.Name
		}
	}
	for _, p := range one.Kubernetes.ControlPlanes {
		for _, prefix := range p.Prefixes {
			if !survivesJSON(prefix) || owners[prefix] != p.Name && !other.isEmptyUnder(prefix) {
				prefixes = append(prefixes, prefix)
			}
		}
	}
	return prefixes
}

func (c *Census) isEmptyUnder(prefix string) bool {
	s, unknown := c.sizeUnder(prefix)
	return s == Size{} && unknown == 0
}

// growthOf returns the growth of a control plane. It matches resources by key prefix, because their names can
// depend on whether a value could be parsed. It omits names with invalid UTF-8, which no API server accepts
// and JSON does not preserve.
func growthOf(name string, was, is ControlPlane) ControlPlaneGrowth {
	names := map[string]string{}
	for _, r := range is.Resources {
		names[r.Prefix] = r.Name
	}
	renamed := slices.Clone(was.Resources)
	for i, r := range renamed {
		renamed[i].Name = cmp.Or(names[r.Prefix], r.Name)
	}

	p := ControlPlaneGrowth{Name: name, Size: is.Size, Resources: groupSizeChanges(renamed, is.Resources), Namespaces: groupSizeChanges(was.Namespaces, is.Namespaces)}
	p.subtract(was.Size)
	return p
}

// groupSizeChanges returns the change in size of each group that changed, matching groups by name. Both lists must
// be complete.
func groupSizeChanges(was, is []Group) []Group {
	grown := map[string]*Group{}
	for _, g := range is {
		addToGroup(grown, g.Name, g.Size)
	}
	for _, g := range was {
		addToGroup(grown, g.Name, Size{}).subtract(g.Size)
	}
	return slices.DeleteFunc(sortedBySize(grown), func(g Group) bool { return g.Size == Size{} || !survivesJSON(g.Name) })
}
