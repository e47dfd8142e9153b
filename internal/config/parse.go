package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"
	"go.yaml.in/yaml/v4/plugin/loaderlimits"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// MaxFile is the maximum size of a file, in bytes.
const MaxFile = 1 << 20

// MaxClusters is the maximum number of clusters in it.
const MaxClusters = maxSections

// Limits for parsing, so that a file that is not a configuration cannot use much memory or
// time. Real configurations have 5 levels, and one with a thousand clusters needs less than
// half of maxNodes.
const (
	maxNodes = 50_000
	maxDepth = 32
	// maxSections limits the length of lists of sections, such as clusters.
	maxSections = 1000
)

// parseYAML returns the top-level node of a file with a single document. Its errors never
// quote values, because they may be secrets.
func parseYAML(file string, data []byte) (*yaml.Node, *Problem) {
	fail := func(line, column int, format string, args ...any) (*yaml.Node, *Problem) {
		return nil, &Problem{
			Origin:  Origin{Source: InFile, Name: file, Line: line, Column: column},
			Message: fmt.Sprintf(format, args...),
		}
	}

	if len(data) > MaxFile {
		return fail(0, 0, "the file is larger than 1 MiB")
	}
	if line, column := textfile.InvalidUTF8(data); line > 0 {
		return fail(line, column, "invalid UTF-8: save the file as UTF-8")
	}
	if n := estimateNodes(data); n > maxNodes {
		return fail(0, 0, "the file has too many entries: found %d, but the maximum is %d", n, maxNodes)
	}

	// Two documents are enough to detect that there is more than one.
	docs, err := Documents(data, 2, yaml.WithPlugin(loaderlimits.New(loaderlimits.DepthValue(maxDepth))))
	switch {
	case err != nil:
		line, column, message := InvalidYAML(data, err)
		return fail(line, column, "invalid YAML: %s", redact(message))
	case len(docs) > 1:
		return fail(docs[1].Line, docs[1].Column, "a second document begins here: a configuration file must have only one")
	case len(docs) == 0, len(docs[0].Content) == 0, docs[0].Content[0].Tag == "!!null" && docs[0].Content[0].Value == "":
		return fail(1, 1, "the file is empty")
	}

	top := docs[0].Content[0]
	if top.Kind == yaml.AliasNode {
		return fail(top.Line, top.Column, "%s", noAliases)
	}
	if line, column, why := Misprint(top); why != "" {
		return fail(line, column, "%s", why)
	}
	return top, nil
}

// InvalidYAML returns where and why Documents has failed for data. The line is 0 if it is unknown.
func InvalidYAML(data []byte, err error) (line, column int, message string) {
	bad, ok := errors.AsType[*yaml.LoadError](err)
	if !ok {
		return 0, 0, err.Error()
	}
	if line, column, why := textfile.Unprintable(data); why != "" && bad.Mark.Line == 0 {
		return line, column, why
	}

	// For an unterminated part, its beginning is more helpful than the place where the parser
	// noticed.
	message = bad.Message
	if bad.ContextMark.Line > 0 && bad.ContextMark.Line < bad.Mark.Line {
		message += fmt.Sprintf(" (%s that begins at line %d)", strings.TrimPrefix(bad.ContextMsg, "while "), bad.ContextMark.Line)
	}
	if why := cmp.Or(textfile.ExplainParseError(data, bad.Mark.Line), textfile.ExplainParseError(data, bad.ContextMark.Line)); why != "" {
		message += ": " + why
	}
	return bad.Mark.Line, bad.Mark.Column, message
}

// SyntaxError returns an error with line and column if a text is not YAML. It is for texts that
// another parser has rejected, perhaps without naming the place.
func SyntaxError(text []byte) error {
	line, column, why := textfile.Unprintable(text)
	if _, err := Documents(text, 1); err != nil && why == "" {
		line, column, why = InvalidYAML(text, err)
	}
	if line == 0 {
		return nil
	}
	return fmt.Errorf("line %d, column %d: invalid YAML: %s", line, column, why)
}

// Misprint finds the first key or value below n that probably means something else than its
// author believes, see textfile.Misprint. Values in quotes are as their author wants them.
// The message is "" if there is none.
func Misprint(n *yaml.Node) (line, column int, message string) {
	const quoted = yaml.DoubleQuotedStyle | yaml.SingleQuotedStyle | yaml.LiteralStyle | yaml.FoldedStyle
	if n.Kind == yaml.ScalarNode && n.Style&quoted == 0 {
		if offset, why := textfile.FindLookalike(n.Value); why != "" {
			return n.Line, n.Column + offset, why + `, or put the text in "quotes" if the character is intentional`
		}
	}
	for _, child := range n.Content {
		if line, column, message = Misprint(child); message != "" {
			return line, column, message
		}
	}
	return 0, 0, ""
}

// FindMisprint returns an error about the first Misprint in a YAML text, or about the character
// that makes it invalid, if there is one.
func FindMisprint(text []byte) error {
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil {
		if bad, ok := errors.AsType[*yaml.LoadError](err); ok {
			if why := textfile.ExplainParseError(text, bad.Mark.Line); why != "" {
				return errors.New(why)
			}
		}
		return nil // the caller's parser describes the error
	}
	if line, column, why := Misprint(&doc); why != "" {
		return fmt.Errorf("line %d, column %d: %s", line, column, why)
	}
	return nil
}

// Documents parses the documents of a YAML text, but no more than limit.
func Documents(data []byte, limit int, options ...yaml.Option) ([]*yaml.Node, error) {
	loader, err := yaml.NewLoader(bytes.NewReader(data), options...)
	if err != nil {
		return nil, err
	}
	var docs []*yaml.Node
	for len(docs) < limit {
		var doc yaml.Node
		err := loader.Load(&doc)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		docs = append(docs, &doc)
	}
	return docs, nil
}

// estimateNodes estimates the number of values without parsing.
func estimateNodes(data []byte) int {
	n := 0
	for i, c := range data {
		switch c {
		case ',', '[', '{', '*':
			n++
		case ':', '-', '?':
			if i+1 == len(data) || strings.IndexByte(" \t\r\n", data[i+1]) >= 0 {
				n++
			}
		}
	}
	return n
}

// Anchors and aliases make small files expensive, and errors hard to locate.
const noAliases = "anchors and aliases are not supported: repeat the value, or quote it if it begins with & or *"

var anchorName = regexp.MustCompile(`^unknown anchor .* referenced`)

// redact removes quotations of the file from a parser's message.
func redact(message string) string {
	if anchorName.MatchString(message) {
		return noAliases
	}
	message, _, _ = strings.Cut(message, "\n")
	if i := strings.Index(message, " (value: "); i >= 0 {
		message = message[:i]
	}
	return message
}
