package census

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Growth is the difference to an earlier census.
type Growth struct {
	Since    time.Time `json:"since"` // when the earlier one was taken
	Writes   int64     `json:"writes"`
	Database int64     `json:"database_bytes"` // growth of the file
	Size               // growth of everything stored
	// The groups are sorted by growth, and those that shrank come last. Those that did not
	// change are left out. A prefix that had less than a hundredth of all bytes counts as new.
	Resources  []Group `json:"resources,omitempty"`
	Namespaces []Group `json:"namespaces,omitempty"`
	Prefixes   []Group `json:"prefixes,omitempty"`
}

// Parse reads a census from its JSON.
func Parse(text []byte) (*Census, error) {
	var c Census
	if err := json.NewDecoder(bytes.NewReader(text)).Decode(&c); err != nil {
		return nil, fmt.Errorf("it is not a census in JSON, as ctl census -w json prints it: %w", err)
	}
	switch {
	case c.Format == 0:
		return nil, errors.New("it is not a census, as ctl census -w json prints it")
	case c.Format > format:
		return nil, fmt.Errorf("it has format %d of a newer version of etcd-monitor, and this one reads formats up to %d: use the newer version", c.Format, format)
	}
	return &c, nil
}

// Compare notes in c what grew since an earlier census.
func (c *Census) Compare(earlier *Census) error {
	if c.Cluster != "" && earlier.Cluster != "" && c.Cluster != earlier.Cluster {
		return fmt.Errorf("it is a census of cluster %s, not of %s", earlier.Cluster, c.Cluster)
	}
	if earlier.Revision > c.Revision {
		return fmt.Errorf("it is not an earlier census: it ends at revision %d, and this one at %d", earlier.Revision, c.Revision)
	}
	g := &Growth{
		Since: earlier.TakenAt, Writes: c.Revision - earlier.Revision, Database: c.Database.Total - earlier.Database.Total, Size: c.Size,
		Prefixes: growth(earlier.Prefixes, c.Prefixes),
	}
	g.subtract(earlier.Size)
	was, is := cmp.Or(earlier.Kubernetes, &Kubernetes{}), cmp.Or(c.Kubernetes, &Kubernetes{})
	g.Resources, g.Namespaces = growth(was.Resources, is.Resources), growth(was.Namespaces, is.Namespaces)
	c.Growth = g
	return nil
}

func growth(was, is []Group) []Group {
	grown := map[string]*Group{}
	for _, g := range is {
		grouped(grown, g.Name, g.Size)
	}
	for _, g := range was {
		grouped(grown, g.Name, Size{}).subtract(g.Size)
	}
	list := largest(grown)
	return slices.DeleteFunc(list, func(g Group) bool { return g.Size == Size{} })
}
