package config

import (
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"time"

	"go.yaml.in/yaml/v4"
)

// setting is a value and its origin.
type setting struct {
	value       any
	origin      Origin
	itemOrigins []Origin // origins of the elements, for a list in the file
}

// itemOrigin returns the origin of element i of a list.
func (s setting) itemOrigin(i int) Origin {
	if i < len(s.itemOrigins) {
		return s.itemOrigins[i]
	}
	return s.origin
}

// document is a configuration while it is being loaded and validated.
type document struct {
	file        string
	keysByPath  map[string]*key    // same as the global byPath; using that in preconditions would cause an initialisation cycle
	settings    map[string]setting // values of the leaf keys, by path
	sections    map[string]Origin  // origins of sections and of lists of sections, by path
	listLengths map[string]int     // lengths of lists of sections, by path
	problems    []Problem
	warnings    []Warning
	ignored     []Warning // subset of warnings: settings that have no effect
	unusable    Problems  // subset of ignored: values that can never work

	// clusters and collectors are stored here so that the preconditions of keys can check them.
	clusters   []Cluster
	collectors map[string]bool

	customRoutes     CustomRoutes    // set by WithCustomRoutes
	permissionWarned map[string]bool // files whose permissions have already caused a warning

	// These functions access the file system and the clock. Tests replace them.
	open     func(name string) ([]byte, error)
	statMode func(name string) (mode fs.FileMode, ok bool) // returns a file's permissions; ok is false if unknown
	now      func() time.Time
}

func newDocument(file string) *document {
	return &document{
		file: file, keysByPath: byPath, settings: map[string]setting{}, sections: map[string]Origin{}, listLengths: map[string]int{},
		permissionWarned: map[string]bool{}, open: readFile, statMode: fileMode, now: time.Now,
	}
}

func (d *document) origin(n *yaml.Node) Origin {
	return Origin{Source: InFile, Name: d.file, Line: n.Line, Column: n.Column}
}

// fail records an error. It drops the error if the list is already far longer than maxProblems.
func (d *document) fail(o Origin, path, format string, args ...any) {
	if len(d.problems) > 10*maxProblems {
		return
	}
	d.problems = append(d.problems, Problem{Origin: o, Key: path, Message: fmt.Sprintf(format, args...)})
}

func (d *document) warn(o Origin, path, format string, args ...any) {
	d.warnings = append(d.warnings, Warning{Origin: o, Key: path, Message: fmt.Sprintf(format, args...)})
}

// walk validates the YAML node n against the schema s and stores its values. pos is the position of the
// node's key, which errors use if the value is empty.
func (d *document) walk(n *yaml.Node, s *node, path string, pos Origin) {
	if d.refuseAlias(n, path) {
		return
	}

	null := isNull(n) && n.Value == ""
	if !null {
		pos = d.origin(n)
	}
	switch {
	case s.isLeaf():
		d.readLeaf(n, s.key, path, pos)
	case s.isSectionList():
		d.readSectionList(n, s, path, pos)
	case null: // a section whose keys are all commented out
		d.sections[path] = pos
	default:
		d.readSection(n, s, path, pos)
	}
}

const noAliasesMessage = "anchors and aliases are not supported: repeat the value, or quote it if it begins with & or *"

// refuseAlias reports whether n is an alias or has an anchor, and records a problem if so. They can make a small
// file expensive to process, and errors hard to locate.
func (d *document) refuseAlias(n *yaml.Node, path string) bool {
	refused := n.Kind == yaml.AliasNode || n.Anchor != ""
	if refused {
		d.fail(d.origin(n), path, "%s", noAliasesMessage)
	}
	return refused
}

// hasKind reports whether n is of that kind and has no custom tag.
func hasKind(n *yaml.Node, kind yaml.Kind) bool {
	return n.Kind == kind && (kind != yaml.MappingNode || n.Tag == "!!map") && (kind != yaml.SequenceNode || n.Tag == "!!seq")
}

// readSection reads the keys of a mapping.
func (d *document) readSection(n *yaml.Node, s *node, path string, pos Origin) {
	if !hasKind(n, yaml.MappingNode) {
		d.fail(pos, path, "expected %s, got %s", kindSection.expected, describeNode(n, true))
		return
	}
	d.sections[path] = pos

	seen := map[string]Origin{}
	for pair := range slices.Chunk(n.Content, 2) {
		k, v := pair[0], pair[1]
		at := d.origin(k)
		if k.Kind != yaml.ScalarNode || k.Anchor != "" {
			d.fail(at, path, "a key must be a plain string")
			continue
		}
		full := joinPath(path, k.Value)
		if first, twice := seen[k.Value]; twice {
			d.fail(at, printablePath(full), "duplicate key (first used %s)", first.location())
			continue
		}
		seen[k.Value] = at

		switch child := s.children[k.Value]; {
		case child != nil:
			d.walk(v, child, full, at)
		case full == nativeLimitsKey+".leases_per_hour": // Only rendered rules used it, so it must not stop the exporter.
			d.warnNoEffect(at, full, "has no effect: use leases, which limits the total")
		default:
			d.fail(at, printablePath(full), "unknown key%s", didYouMean(d.suggestKey(k.Value, s)))
		}
	}
}

// readSectionList reads a list of sections.
func (d *document) readSectionList(n *yaml.Node, s *node, path string, pos Origin) {
	if !hasKind(n, yaml.SequenceNode) {
		d.fail(pos, path, "expected %s, got %s", kindSectionList.expected, describeNode(n, true))
		return
	}
	list := n.Content
	if len(list) > maxSections {
		d.fail(pos, path, "too many elements: found %d, but the maximum is %d", len(list), maxSections)
		list = list[:maxSections]
	}
	d.sections[path], d.listLengths[path] = pos, len(list)
	for i, e := range list {
		at := path + "[" + strconv.Itoa(i) + "]"
		if !d.refuseAlias(e, at) {
			d.readSection(e, s, at, d.origin(e))
		}
	}
}

// readLeaf parses and validates the value of key k, and stores it in d.settings.
func (d *document) readLeaf(n *yaml.Node, k *key, path string, pos Origin) {
	if k.kind == kindText && n.Kind == yaml.MappingNode && n.Style == yaml.FlowStyle {
		d.fail(pos, path, "expected a string, got a mapping: put a value that begins with { in single quotes")
		return
	}
	if !hasKind(n, k.kind.nodeKind) || n.Kind == yaml.ScalarNode && !slices.Contains(k.kind.tags, n.Tag) {
		d.fail(pos, path, "expected %s, got %s", k.kind.expected, describeNode(n, k.kind.secret))
		return
	}
	got := setting{origin: pos}
	var err error
	switch {
	case k.kind == kindList:
		got.value, got.itemOrigins = d.readList(n, path)
		d.checkElements(k, path, got)
	case k.kind == kindCustomRules:
		got.value = d.readCustomRules(n)
	case k.kind == kindTemplates:
		got.value = d.readTemplates(n, path)
	case k.kind.nodeKind == yaml.MappingNode:
		got.value = d.readStringMap(n, path, k.kind.secret)
		d.checkElements(k, path, got)
	default:
		got.value, err = k.kind.read(n.Value, k.check)
		if err != nil {
			d.fail(pos, path, "%s", err)
			return
		}
	}
	d.settings[path] = got
}

// checkElements validates a list or a mapping. List elements are checked individually, so that an error
// points to the invalid element.
func (d *document) checkElements(k *key, path string, s setting) {
	valid := check(checkUnquoted)
	if k.check != nil {
		valid = allChecks(checkUnquoted, k.check)
	}
	list, ok := s.value.([]string)
	if !ok {
		if err := valid(s.value); err != nil {
			d.fail(s.origin, path, "%s", err)
		}
		return
	}
	for i, e := range list {
		if err := valid([]string{e}); err != nil {
			d.fail(s.itemOrigins[i], path, "%s", err)
		}
	}
}
