package promql

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"text/template"
	"time"

	"github.com/prometheus/common/helpers/templates"
	"github.com/prometheus/prometheus/promql/parser"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// unknown stands for any text that is not written in the template itself. So does "", the value of most labels.
const unknown = "1"

func isKnown(text string) bool { return text != "" && text != unknown }

// sample is an element of a query's result.
type sample struct {
	Labels map[string]string
	Value  any
}

// standIns returns stand-ins for the functions that Prometheus adds to Go's built-in ones, in its
// template/template.go. They take the same arguments, but their results are made up.
// The package itself is not imported, because it would bring the query engine with it.
func standIns() template.FuncMap {
	text := func(string) string { return unknown }
	formatted := func(...any) string { return unknown }
	number := templates.HumanizeDuration // All these functions accept the same values.

	return template.FuncMap{
		"query":       query,
		"first":       func([]*sample) *sample { return &sample{Value: 1.0} },
		"sortByLabel": func(_ string, result []*sample) []*sample { return result },
		"label":       func(string, *sample) string { return unknown },
		"value":       func(*sample) any { return 1.0 },
		"strvalue":    func(*sample) string { return unknown },

		"humanize": number, "humanize1024": number, "humanizeDuration": number, "humanizePercentage": number, "humanizeTimestamp": number,

		"toTime":        func(any) *time.Time { return new(time.Time) },
		"toDuration":    func(any) *time.Duration { return new(time.Second) },
		"parseDuration": func(string) float64 { return 1 },
		"now":           func() float64 { return 1 },

		"title": text, "toUpper": text, "toLower": text, "stripPort": text, "stripDomain": text,
		"graphLink": text, "tableLink": text, "urlQueryEscape": text, "safeHtml": text,

		"match":        regexp.MatchString,
		"reReplaceAll": func(pattern, _, _ string) string { return regexp.MustCompile(pattern).FindString(unknown) },
		"args":         args,
		"externalURL":  func() string { return unknown },
		"pathPrefix":   func() string { return unknown },

		// These are Go's own, and could fail for made-up data or build a large text.
		"print": formatted, "println": formatted, "html": formatted, "js": formatted, "urlquery": formatted,
		"printf": printf,
		"slice":  func(v any, _ ...int) any { return v },
	}
}

// vmalertFunctions returns stand-ins for the functions that only vmalert has, in its templates/template.go.
func vmalertFunctions() template.FuncMap {
	text := func(string) string { return unknown }
	return template.FuncMap{
		"crlfEscape": text, "quotesEscape": text, "jsonEscape": text, "htmlEscape": text, "pathEscape": text, "queryEscape": text,

		"parseDurationTime": func(string) time.Duration { return time.Second },
		"formatTime":        func(string, any) string { return unknown },
	}
}

// largeWidth matches the formats whose result could be too large to build.
var largeWidth = lazyregexp.New(`\d{3}|\*`)

// printf refuses a format that does not suit its arguments, for which Go would write a complaint into the text.
func printf(format string, values ...any) (string, error) {
	const complaint = "%!"

	canTry := isKnown(format) && !largeWidth.MatchString(format) && !strings.Contains(format, complaint)
	if canTry && strings.Contains(fmt.Sprintf(format, values...), complaint) {
		return "", errors.New("the format does not suit its arguments: labels are texts, and values are floating-point numbers")
	}
	return unknown, nil
}

func query(text string) (result []*sample, err error) {
	if isKnown(text) {
		_, err = parser.NewParser(parser.Options{EnableExperimentalFunctions: true}).ParseExpr(text)
	}
	return []*sample{{Value: 1.0}}, err
}

func args(values ...any) (map[string]any, error) {
	all := map[string]any{}
	for i, v := range values {
		if _, nested := v.(map[string]any); nested { // Each level could double the time that it takes to print it.
			return nil, errors.New("nested arguments are too complex to check")
		}
		all[fmt.Sprint("arg", i)] = v
	}
	return all, nil
}
