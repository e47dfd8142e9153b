package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// part is a piece of PromQL with a name.
type part struct {
	parameters []string
	body       string
}

// parts are by name.
type parts map[string]*part

var (
	definition = regexp.MustCompile(`^(\w+)\(([A-Z, ]*)\):$`)
	use        = regexp.MustCompile(`@([a-z]\w*)\(`)
	parameter  = regexp.MustCompile(`\$[A-Z]+`)
)

// parseParts reads definitions, each with a body that is indented by two spaces. Errors begin with the line.
func parseParts(text string) (parts, error) {
	all := parts{}
	var current *part
	for i, line := range strings.Split(text, "\n") {
		match := definition.FindStringSubmatch(line)
		switch {
		case line == "", strings.HasPrefix(line, "#"):
		case match != nil && all[match[1]] == nil:
			current = &part{parameters: strings.Fields(strings.ReplaceAll(match[2], ",", " "))}
			all[match[1]] = current
		case strings.HasPrefix(line, "  ") && current != nil:
			current.body = strings.TrimPrefix(current.body+"\n"+line[2:], "\n")
		default:
			return nil, fmt.Errorf("%d: this is neither the definition of a new part nor indented below one", i+1)
		}
	}
	return all, nil
}

// expand replaces each use of a part by its body. Errors begin with the line.
func (all parts) expand(text string) (string, error) { return all.expandWithin(text, nil) }

// expandWithin expands a text that stands in the bodies of these parts.
func (all parts) expandWithin(text string, outer []string) (string, error) {
	var out strings.Builder
	for done := 0; ; {
		at := use.FindStringSubmatchIndex(text[done:])
		if at == nil {
			return out.String() + text[done:], nil
		}

		begin, name := done+at[0], text[done+at[2]:done+at[3]]
		line := text[strings.LastIndexByte(text[:begin], '\n')+1:]
		indent := line[:len(line)-len(strings.TrimLeft(line, " "))]

		expanded, length, err := all.expandUse(name, text[done+at[1]:], indent, outer)
		if err != nil {
			return "", fmt.Errorf("%d: @%s: %w", 1+strings.Count(text[:begin], "\n"), name, err)
		}
		out.WriteString(text[done:begin] + expanded)
		done += at[1] + length
	}
}

// expandUse returns the body of a part for the arguments with which rest begins, and their length.
func (all parts) expandUse(name, rest, indent string, outer []string) (body string, length int, err error) {
	p := all[name]
	arguments, length := splitArguments(rest)
	switch {
	case p == nil:
		return "", 0, errors.New("there is no such part")
	case slices.Contains(outer, name):
		return "", 0, errors.New("it uses itself")
	case length == 0:
		return "", 0, errors.New("its parenthesis is not closed")
	case len(arguments) != len(p.parameters):
		return "", 0, fmt.Errorf("it takes %d arguments, not %d", len(p.parameters), len(arguments))
	}

	values := map[string]string{}
	for i, argument := range arguments {
		values["$"+p.parameters[i]], err = all.expandWithin(strings.TrimPrefix(argument, " "), outer)
		if err != nil {
			return "", 0, err
		}
	}

	body, err = all.expandWithin(p.body, append(slices.Clip(outer), name))
	body = parameter.ReplaceAllStringFunc(strings.ReplaceAll(body, "\n", "\n"+indent), func(name string) string {
		value, known := values[name]
		if !known {
			err = fmt.Errorf("it has no parameter %s", name)
		}
		return value
	})
	return body, length, err
}

// splitArguments returns the arguments up to the closing parenthesis, and their length with it; 0 if there is none.
func splitArguments(text string) (arguments []string, length int) {
	depth, begin, quoted := 0, 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '(', c == '{':
			depth++
		case depth > 0 && (c == ')' || c == '}'):
			depth--
		case depth == 0 && c == ',':
			arguments, begin = append(arguments, text[begin:i]), i+1
		case c == ')' && i == 0:
			return nil, 1
		case c == ')':
			return append(arguments, text[begin:i]), i + 1
		}
	}
	return nil, 0
}
