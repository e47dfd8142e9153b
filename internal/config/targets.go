package config

import (
	"slices"
	"strconv"

	"go.yaml.in/yaml/v4"
)

// ParseTargets parses a target file in the format of Prometheus file_sd (YAML or JSON): a
// list of groups, each with a list of targets. Targets are endpoints, see ParseEndpoints.
// The labels of groups are ignored. Programs write these files, so null means absent.
func ParseTargets(file string, data []byte, secure bool) ([]string, error) {
	top, problem := parseYAML(file, data)
	if problem != nil {
		return nil, Problems{*problem}
	}

	d := newDocument(file)
	if !hasKind(top, yaml.SequenceNode) && !isNull(top) {
		d.fail(d.origin(top), "", "expected a list of groups with targets, got %s", describe(top, true))
		return nil, sorted(d.problems)
	}

	var out []string
	seen := map[string]bool{}
	for i, group := range top.Content {
		if isNull(group) {
			continue
		}
		dropNulls(group)

		at := "[" + strconv.Itoa(i) + "]"
		if !hasKind(group, yaml.MappingNode) {
			d.fail(d.origin(group), at, "expected a mapping, got %s", describe(group, true))
			continue
		}
		d.section(group, targetGroup, at)
		for _, u := range d.urls(at+".targets", func(e string) (string, error) { return parseOne(e, secure) }) {
			if !seen[u] {
				seen[u] = true
				out = append(out, u)
			}
		}
	}

	if len(d.problems) == 0 && len(out) == 0 {
		d.fail(d.origin(top), "", "the file contains no targets")
	}
	if len(d.problems) > 0 {
		return nil, sorted(d.problems)
	}
	return out, nil
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

// dropNulls removes the elements and the keys whose value is null, from n down.
func dropNulls(n *yaml.Node) {
	width := 1
	if n.Kind == yaml.MappingNode {
		width = 2 // A key precedes each value.
	}

	var kept []*yaml.Node
	for entry := range slices.Chunk(n.Content, width) {
		if value := entry[width-1]; !isNull(value) {
			dropNulls(value)
			kept = append(kept, entry...)
		}
	}
	n.Content = kept
}

// targetGroup is the schema of a group of targets.
var targetGroup = buildTree([]*key{
	{path: "targets", kind: kindList},
	{path: "labels", kind: kindMap},
})

// ReadTargets reads and parses a target file of at most MaxFile bytes.
func ReadTargets(file string, secure bool) ([]string, error) {
	data, err := readFile(file)
	if err != nil {
		return nil, Problems{{Origin: Origin{Source: InFile, Name: file}, Message: err.Error()}}
	}
	return ParseTargets(file, data, secure)
}
