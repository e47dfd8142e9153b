package config

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// kind is a type of value: how it is written, parsed and displayed.
type kind struct {
	name     string    // type name shown in the documentation
	expected string    // phrase that follows "expected" in error messages
	nodeKind yaml.Kind // kind of YAML node: scalar, sequence or mapping
	// tags are the accepted YAML tags. A YAML number is not accepted as a string, because
	// parsing it may drop leading zeros or signs.
	tags  []string
	parse func(text string) (any, error)
	// secret is true if values must never be displayed, even if they are invalid.
	secret bool
}

var (
	kindText     = &kind{name: "text", expected: "a string", nodeKind: yaml.ScalarNode, tags: []string{"!!str"}, parse: parseText}
	kindFile     = &kind{name: "file", expected: "a file name", nodeKind: yaml.ScalarNode, tags: []string{"!!str"}, parse: parseFile}
	kindLocation = &kind{name: "file", expected: "a file name or an address like s3://bucket/prefix", nodeKind: yaml.ScalarNode, tags: []string{"!!str"}, parse: parseLocation}
	kindSecret   = &kind{name: "secret", expected: "a string", nodeKind: yaml.ScalarNode, tags: []string{"!!str"}, parse: parseSecret, secret: true}
	kindBool     = &kind{name: "boolean", expected: "true or false", nodeKind: yaml.ScalarNode, tags: []string{"!!bool"}, parse: parseBool}
	kindInt      = &kind{name: "whole number", expected: "an integer", nodeKind: yaml.ScalarNode, tags: []string{"!!int"}, parse: parseInt}
	kindNumber   = &kind{name: "number", expected: "a number", nodeKind: yaml.ScalarNode, tags: []string{"!!int", "!!float"}, parse: parseNumber}
	kindDuration = &kind{
		name: "duration", expected: "a duration like 30s", nodeKind: yaml.ScalarNode, tags: []string{"!!str", "!!int", "!!float"},
		parse: func(s string) (any, error) { return ParseDuration(s) },
	}
	kindSize = &kind{
		name: "size", expected: "a size like 8GiB", nodeKind: yaml.ScalarNode, tags: []string{"!!str", "!!int"},
		parse: func(s string) (any, error) { n, err := parseSize(s); return size(n), err },
	}
	kindSeconds = &kind{name: "seconds", expected: "seconds or a duration like 26h", nodeKind: yaml.ScalarNode, tags: []string{"!!str", "!!int", "!!float"}, parse: parseSeconds}
	// kindWord accepts a boolean or a keyword such as "auto", and stores it as a lower-case string.
	kindWord        = &kind{name: "word", expected: "a word", nodeKind: yaml.ScalarNode, tags: []string{"!!str", "!!bool"}, parse: parseWord}
	kindList        = &kind{name: "list of texts", expected: "a list of strings", nodeKind: yaml.SequenceNode, tags: []string{"!!str"}, parse: parseList}
	kindMap         = &kind{name: "mapping of texts", expected: "a mapping of strings", nodeKind: yaml.MappingNode, tags: []string{"!!str"}}
	kindSecrets     = &kind{name: "mapping of secrets", expected: "a mapping of strings", nodeKind: yaml.MappingNode, tags: []string{"!!str"}, secret: true}
	kindTemplates   = &kind{name: "mapping of templates", expected: "a mapping of strings", nodeKind: yaml.MappingNode}
	kindCustomRules = &kind{name: "mapping of alerts", expected: "a mapping of alert names", nodeKind: yaml.MappingNode}
	kindSection     = &kind{name: "section", expected: "a mapping", nodeKind: yaml.MappingNode}
	kindSectionList = &kind{name: "list of sections", expected: "a list of mappings", nodeKind: yaml.SequenceNode}
)

type (
	size    int64   // bytes
	seconds float64 // written as a duration or as a plain number
)

func parseText(s string) (any, error)   { return s, nil }
func parseWord(s string) (any, error)   { return strings.ToLower(s), nil }
func parseSecret(s string) (any, error) { return Secret(s), nil }

// parseFile rejects URLs and names with control characters.
func parseFile(s string) (any, error) {
	if strings.ContainsFunc(s, unicode.IsControl) || strings.Contains(s, "://") {
		return nil, errors.New("is not a file name")
	}
	return s, nil
}

func parseBool(s string) (any, error) {
	v, err := strconv.ParseBool(s)
	if err != nil {
		return nil, errors.New("is not true or false")
	}
	return v, nil
}

func parseInt(s string) (any, error) {
	v, err := strconv.ParseInt(s, 10, 64)
	if err != nil {
		return nil, errors.New("is not an integer")
	}
	return v, nil
}

func parseNumber(s string) (any, error) {
	v, err := strconv.ParseFloat(s, 64)
	if err != nil {
		return nil, errors.New("is not a number")
	}
	return v, nil
}

// parseSeconds parses a number of seconds, or a duration.
func parseSeconds(s string) (any, error) {
	if v, err := strconv.ParseFloat(s, 64); err == nil {
		return seconds(v), nil
	}
	d, err := ParseDuration(s)
	return seconds(d.Seconds()), err
}

// parseList parses a comma-separated list, as used in flags and environment variables.
func parseList(s string) (any, error) {
	list := []string{}
	if Masked(s) != s {
		return append(list, s), nil // splitting a password at a comma would prevent it from being masked
	}
	for e := range strings.SplitSeq(s, ",") {
		if e = strings.TrimSpace(e); e != "" {
			list = append(list, e)
		}
	}
	return list, nil
}

// read parses and validates a scalar.
func (k *kind) read(text string, check check) (any, error) {
	v, err := k.parse(text)
	if err == nil {
		err = checkUnquoted(v)
	}
	if err == nil && check != nil {
		err = check(v)
	}
	switch {
	case err == nil:
		return v, nil
	case k.secret, k.nodeKind == yaml.SequenceNode: // for a list, the error already quotes the element
		return nil, err
	}
	return nil, fmt.Errorf("%s %w", Quote(text), err)
}

// formatValue formats a value as single-line YAML, with secrets masked.
func formatValue(v any) string {
	switch v := v.(type) {
	case string:
		return strconv.Quote(Masked(v))
	case Secret:
		if v == "" {
			return `""`
		}
		return mask
	case time.Duration:
		return FormatDuration(v)
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case size:
		return formatSize(int64(v))
	case seconds:
		return FormatDuration(time.Duration(float64(v) * float64(time.Second)))
	case []string:
		return "[" + strings.Join(lists.MapNonNil(v, func(e string) string { return formatValue(e) }), ", ") + "]"
	case []CustomRule:
		return "{" + strings.Join(lists.MapNonNil(v, CustomRule.String), ", ") + "}"
	case map[string]string:
		return formatMap(v)
	case map[string]Secret:
		return formatMap(v)
	}
	return fmt.Sprint(v) // bool, int64
}

func formatMap[V string | Secret](m map[string]V) string {
	parts := make([]string, 0, len(m))
	for k, v := range m {
		parts = append(parts, strconv.Quote(Masked(k))+": "+formatValue(v))
	}
	slices.Sort(parts)
	return "{" + strings.Join(parts, ", ") + "}"
}
