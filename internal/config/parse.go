package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v4"
	"go.yaml.in/yaml/v4/plugin/loaderlimits"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// MaxFile is the maximum size in bytes of a configuration file, or of a file that it refers to.
const MaxFile = 1 << 20

// MaxClusters is the maximum number of clusters in a configuration file.
const MaxClusters = maxSections

// These limits bound the memory and time spent on parsing a file that is not really a configuration. Real
// configurations are 5 levels deep, and one with a thousand clusters needs less than half of maxNodes.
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
	if n := estimateNodes(data); n > maxNodes {
		return fail(0, 0, "the file has too many entries: found %d, but the maximum is %d", n, maxNodes)
	}

	// Two documents are enough to detect that there is more than one.
	docs, err := ParseYAMLDocuments(data, 2, yaml.WithPlugin(loaderlimits.New(loaderlimits.DepthValue(maxDepth))))
	switch {
	case err != nil:
		line, column, message := DescribeYAMLError(data, err)
		return fail(line, column, "invalid YAML: %s", message)
	case len(docs) > 1:
		return fail(docs[1].Line, docs[1].Column, "a second document begins here: a configuration file must have only one")
	case len(docs) == 0, len(docs[0].Content) == 0, isNull(docs[0].Content[0]) && docs[0].Content[0].Value == "":
		return fail(1, 1, "the file is empty")
	}

	top := docs[0].Content[0]
	if line, column, why := MisleadingChar(top); why != "" {
		return fail(line, column, "%s", why)
	}
	return top, nil
}

// DescribeYAMLError returns the position and a description of err, an error that ParseYAMLDocuments returned
// for data. The line is 0 if it is unknown. The description quotes no value.
func DescribeYAMLError(data []byte, err error) (line, column int, message string) {
	bad, ok := errors.AsType[*yaml.LoadError](err)
	if !ok {
		return 0, 0, RedactYAMLError(err.Error())
	}

	message = RedactYAMLError(bad.Message)
	if bad.Stage == yaml.ReaderStage { // It counts only bytes.
		before := data[:min(bad.Mark.Index, len(data))]
		return 1 + bytes.Count(before, []byte("\n")), len(before) - bytes.LastIndexByte(before, '\n'), message
	}

	// For an unterminated construct, the line where it begins is more helpful than the line where the parser
	// detected the error.
	if bad.ContextMark.Line > 0 && bad.ContextMark.Line < bad.Mark.Line {
		message += fmt.Sprintf(" (%s that begins at line %d)", strings.TrimPrefix(bad.ContextMsg, "while "), bad.ContextMark.Line)
	}
	return bad.Mark.Line, bad.Mark.Column, message
}

// MisleadingChar finds the first key or value under n that contains a misleading character, such as a curly quote
// or a no-break space (see textfile.FindLookalike). Quoted values are skipped, because their content is
// assumed to be intentional. The message is "" if nothing is found.
func MisleadingChar(n *yaml.Node) (line, column int, message string) {
	const quoted = yaml.DoubleQuotedStyle | yaml.SingleQuotedStyle | yaml.LiteralStyle | yaml.FoldedStyle
	if n.Kind == yaml.ScalarNode && n.Style&quoted == 0 {
		if why := textfile.FindLookalike(n.Value); why != "" {
			return n.Line, n.Column, why + `, or put the text in "quotes" if the character is intentional`
		}
	}
	for _, child := range n.Content {
		if line, column, message = MisleadingChar(child); message != "" {
			return line, column, message
		}
	}
	return 0, 0, ""
}

// CheckMisleadingChars is [MisleadingChar] for a text that another parser has accepted.
func CheckMisleadingChars(text []byte) error {
	var doc yaml.Node
	_ = yaml.Unmarshal(text, &doc) // Whether it is valid is for the caller's parser to say.
	if line, column, why := MisleadingChar(&doc); why != "" {
		return fmt.Errorf("line %d, column %d: %s", line, column, why)
	}
	return nil
}

// ParseYAMLDocuments parses up to limit documents from a YAML stream.
func ParseYAMLDocuments(data []byte, limit int, options ...yaml.Option) ([]*yaml.Node, error) {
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

// excerpt matches the places where the YAML parsers' errors quote the file.
var excerpt = lazyregexp.New("(?s)(anchor|character) '.*'| `.*`| \\(value: .*|(invalid map key): .*")

// RedactYAMLError removes excerpts of the file, which may be secrets, from a YAML parser's message.
func RedactYAMLError(message string) string { return excerpt.ReplaceAllString(message, "$1$2") }
