package deploytest

// This file finds out what the exporter refuses by giving it configurations, and writes that as JSON schemas. So the
// configuration's table stays the only place that has a key's limits.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// settings holds values by their paths in the configuration, in which a list of sections has the element [0].
type settings map[string]any

// document returns the settings as they are nested in a file.
func (s settings) document() object {
	top := object{}
	for path, value := range s {
		names, section := strings.Split(path, "."), top
		for _, name := range names[:len(names)-1] {
			name, isList := strings.CutSuffix(name, "[0]")
			if section[name] == nil {
				section[name] = object{}
				if isList {
					section[name] = []object{{}}
				}
			}

			if isList {
				section = section[name].([]object)[0]
			} else {
				section = section[name].(object)
			}
		}
		section[names[len(names)-1]] = value
	}
	return top
}

// loader asks the exporter about configurations.
type loader struct {
	t    *testing.T
	file string
}

func newLoader(t *testing.T) loader { return loader{t, filepath.Join(t.TempDir(), "monitor.yml")} }

// problems returns the reasons for which the exporter does not start with a configuration.
func (l loader) problems(document object) (all config.Problems) {
	l.t.Helper()
	writeJSON(l.t, l.file, document)
	if _, _, err := config.Load(l.file, config.Overrides{}); err != nil && !errors.As(err, &all) {
		l.t.Fatal(err)
	}
	return all
}

const policyName, policyTrigger = "remediation.policies[0].name", "remediation.policies[0].trigger"

// complaints returns what the exporter says about each of the values for a key, one per line.
func (l loader) complaints(path string, values ...any) (text string) {
	l.t.Helper()
	for _, value := range values {
		given := settings{path: value}
		if path == policyName {
			given[policyTrigger] = config.Triggers[0].Name // or the name would have to be a trigger's
		}
		for _, p := range l.problems(given.document()) {
			if p.Key == path {
				text += p.Message + "\n"
			}
		}
	}
	return text
}

// limitsOf returns further schemas for a key of one of the types in docs/configuration.md.
func (l loader) limitsOf(path, kind string) []object {
	switch kind {
	case "integer", "number":
		return numberLimits(l.complaints(path, -1, 2, int64(1e16)))
	case "size":
		return append(numberLimits(l.complaints(path, -1, 0, int64(1e16))), onlyLike(`^[0-9]{1,15}$|^[0-9]{1,6}[KMG]iB$|^[0-9]{1,3}TiB$`, "it is not a size such as 8GiB"))
	case "seconds":
		return append(numberLimits(l.complaints(path, -1)), onlyLike(`^[0-9]*\.?[0-9]+$|`+durationPattern, "it is neither seconds nor a duration such as 26h"))
	case "duration":
		return l.durationLimits(l.complaints(path, "-1s", "200y"))
	case "string", "file", "secret", "word":
		return textLimits(l.complaints(path, oddTexts...))
	case "list of strings":
		var lists []any
		for _, text := range oddTexts {
			lists = append(lists, []any{text})
		}
		said := l.complaints(path, append(lists, []any{"-1s"}, []any{"200y"})...)
		if limits := append(textLimits(said), l.durationLimits(said)...); limits != nil {
			return []object{{"items": object{"allOf": limits}}}
		}
	case "mapping of strings":
		return labelLimits(l, path)
	}
	return nil
}

func numberLimits(said string) (all []object) {
	limits := object{}
	if m := regexp.MustCompile(`is not between (\d+) and (\d+)`).FindStringSubmatch(said); m != nil {
		limits["minimum"], _ = strconv.Atoi(m[1])
		limits["maximum"], _ = strconv.Atoi(m[2])
	}
	if strings.Contains(said, "is negative") {
		limits["minimum"], limits["maximum"] = 0, int64(1)<<50
	}
	if strings.Contains(said, "is not a positive number") {
		limits["exclusiveMinimum"], limits["exclusiveMaximum"] = 0, int64(1e15)
		all = append(all, refusal(object{"type": "string", "pattern": "^[^1-9]*$"}, "it is not positive"))
	}

	if len(limits) == 0 {
		return nil
	}
	return append(all, limits)
}

const durationPattern = `^0$|^([0-9]+[dwy])+$|^([0-9]+[dwy])*([0-9]*\.?[0-9]+(ns|us|µs|ms|s|m|h))+$`

var durationUnits = []string{"ns", "us", "µs", "ms", "s", "m", "h", "d", "w", "y"}

// lesserParts matches what may follow a number of minutes or hours without adding a whole one.
var lesserParts = map[string]string{"m": `([0-5]?[0-9]s)?`, "h": `([0-5]?[0-9]m)?([0-5]?[0-9]s)?`}

// durationLimits refuses a duration by its first part, because a schema cannot add. It takes a fraction for the
// whole number that is nearer to the allowed range.
func (l loader) durationLimits(said string) (all []object) {
	parse := func(text string) time.Duration {
		d, err := config.ParseDuration(text)
		etcdtest.OK(l.t, err)
		return d
	}
	const fraction, rest = `(\.[0-9]*)?`, `($|[0-9.])`

	if m := regexp.MustCompile(`is less than (\S+)`).FindStringSubmatch(said); m != nil {
		all = append(all, onlyLike(durationPattern, "it is not a duration such as 30s"))

		tooShort := []string{"[^1-9]*"}
		for _, unit := range durationUnits {
			if n := parse(m[1]) / parse("1"+unit); n > 0 {
				tooShort = append(tooShort, numbersBelow(int(n))+fraction+unit+lesserParts[unit])
			}
		}
		if parse(m[1]) > 0 {
			all = append(all, refusal(object{"pattern": "^(" + strings.Join(tooShort, "|") + ")$"}, "it "+m[0]))
		}
	}

	if m := regexp.MustCompile(`is more than (\S+)`).FindStringSubmatch(said); m != nil {
		allowed := []string{"0$", "[^0-9.]", "$"} // The pattern above refuses the last two.
		for _, unit := range durationUnits {
			n, remainder := int(parse(m[1])/parse("1"+unit)), parse(m[1])%parse("1"+unit)
			if remainder > 0 {
				allowed = append(allowed, numbersBelow(n+1)+fraction+unit+rest)
			} else {
				allowed = append(allowed, numbersBelow(n)+fraction+unit+rest, fmt.Sprintf(`%d(\.0*)?%s(0[0a-z]*)?$`, n, unit))
			}
		}
		all = append(all, onlyLike("^0*("+strings.Join(allowed, "|")+")", "it "+m[0]))
	}
	return all
}

// onlyLike returns a schema that refuses the strings that do not match a pattern.
func onlyLike(pattern, reason string) object {
	return refusal(object{"type": "string", "not": object{"pattern": pattern}}, reason)
}

// oddTexts make the exporter say what form a string must have.
var oddTexts = []any{"", "? ?", "a\tb", "ftp://a:1", "s3://A", "http://a.example.com", "a:99999", "http://a:1/metrics", "http://a?b", "/registry"}

// selectorPattern matches PromQL's matchers, with or without braces, or nothing.
const (
	escapePattern   = `\\[abfnrtv\\"'0-7xuU]`
	stringPattern   = `"(` + escapePattern + `|[^"\\\n])*"|'(` + escapePattern + `|[^'\\\n])*'|` + "`[^`]*`"
	matcherPattern  = `\s*(\w+|"[^"]+")\s*(=|!=|=~|!~)\s*(` + stringPattern + `)\s*`
	selectorPattern = `^\s*(\{?` + matcherPattern + `(,` + matcherPattern + `)*,?\s*\}?)?\s*$`
)

// textForms has a pattern for what the exporter expects if it says a phrase. A pattern may admit more.
var textForms = []struct{ phrase, pattern, reason string }{
	{"is empty", `(?s).`, "it is empty"},
	{"must not be empty", `[^/]`, "an empty prefix overlaps with all keys"},
	{"is not a valid name", `^[^\x00-\x1f\x7f]{1,128}$`, "it is not a name of 1 to 128 printable characters"},
	{`"s3://A" is not a file name`, `^` + filePattern + `$`, "it is not a file name"},
	{"is not an address like s3://", `^(s3://[a-z0-9][a-z0-9.-]{1,61}[a-z0-9](/.*)?|` + filePattern + `)$`, "it is neither a directory nor like s3://bucket/prefix"},
	{"is not a URL like https://monitor", `^(` + urlPattern + `([/?#].*)?)?$`, "it is not a URL like https://example.com, without a password"},
	{"is not a URL like https://minio", `^(?i:https?)://` + hostPattern + `(:[0-9]*)?/*$`, "it is not a URL like https://minio.example:9000"},
	{"monitor.example.com/etcd", `^[^?#]*$`, "it has a query or a fragment"},
	{`/metrics": only a host and a port`, `^\s*unix|[0-9]/?\s*$`, "it has a path"},
	{"must use https", `^((?i:https)://|(?i:http)://` + loopbackPattern + `|$)`, "it must use https"},
	{"is not a domain", `^` + domainPattern + `$`, "it is not a domain like etcd.example.com"},
	{"is not a host or an IP address", `^(` + domainPattern + `|[[:xdigit:]]*:[[:xdigit:]]*:[[:xdigit:]:.]*(%.+)?)$`, "it is not a host or an IP address"},
	{"is not an address like ops@", `^([^\s@,;]+@[^\s,;]+)?$`, "it is not an address like ops@example.com"},
	{"is not a path like", `^(/[\w.~-]+)+$`, "it is not a path like /metrics"},
	{"is not a time range", `^(` + timePattern + `-` + timePattern + `)?$`, "it is not a time range such as 22:00-05:30"},
	{"does not start with an authentication", `^(` + strings.Join(config.AuthMethods, "|") + `):.`, "it does not start with an authentication method and a colon"},
	{"matchers like", selectorPattern + `|^\s*\{\s*\}\s*$`, `it is not a list of matchers like job="etcd"`},
	{"is not a selector like", selectorPattern, `it is not a list of matchers like job="node", with \\. for a dot`},
	{"client port is usually", endpointPattern, "it is not an endpoint like https://10.0.0.1:2379"},
}

const (
	filePattern     = `([^\x00-\x1f:]|:+/?([^\x00-\x1f/:]|$))*`
	domainPattern   = `([\w-]{1,63}(\.[\w-]{1,63})*\.?)?`
	hostPattern     = `(\[[^\s\]]+\]|[^\s:/@,?#\[]+)`
	loopbackPattern = `(localhost|127\.[0-9.]+|\[::1\])([:/]|$)`
	timePattern     = `\s*([01]?[0-9]|2[0-3]):[0-5][0-9]\s*`
)

var (
	urlPattern      = `(?i:https?)://` + hostPattern + `(:` + numbersBelow(65536) + `)?`
	endpointPattern = `^\s*(unixs?:.+|((?i:https?)://)?` + hostPattern + `?:` + numbersBelow(65536) + `(/metrics)?/?)\s*$`
)

func textLimits(said string) (all []object) {
	if m := regexp.MustCompile(`is not one of (\w[\w, -]*\w)`).FindStringSubmatch(said); m != nil {
		var choices []any
		for word := range strings.SplitSeq(m[1], ", ") {
			choices = append(choices, word)
			if value, err := strconv.ParseBool(word); err == nil {
				choices = append(choices, value)
			}
		}
		return []object{{"enum": choices}}
	}

	for _, form := range textForms {
		if strings.Contains(said, form.phrase) {
			all = append(all, onlyLike(form.pattern, form.reason))
		}
	}
	if m := regexp.MustCompile(`overlaps with /registry, [^:]+`).FindString(said); m != "" {
		all = append(all, refusal(object{"pattern": "^/*registry(/|$)"}, "it "+m))
	}
	return all
}

func labelLimits(l loader, path string) []object {
	if l.complaints(path, object{"a-b": "c"}) == "" {
		return nil
	}

	name := object{"pattern": "^([a-zA-Z]|_[a-zA-Z0-9]|_$)[a-zA-Z0-9_]*$"}
	reserved := slices.DeleteFunc(slices.Clone(config.TakenLabels), func(label string) bool {
		return !strings.Contains(l.complaints(path, object{label: "a"}), "is reserved")
	})
	name["not"] = object{"enum": reserved}
	return []object{{"propertyNames": name}}
}

// examples are valid values by type, for finding out which keys of a section need or exclude each other.
var examples = map[string][]any{
	"boolean": {true}, "file": {"/dev/null"}, "secret": {"https://a.example.com"}, "duration": {"1h"}, "seconds": {"1h"},
	"string": {"a", "a@example.com", "https://a.example.com"}, "list of strings": {[]string{"a"}, []string{"a@example.com"}},
	"mapping of strings": {object{"a": "b"}},
}

// relationsIn returns schemas for a section, whose keys have the given types. Flags may supply a missing key, so the
// relations for which that is possible are returned apart.
func (l loader) relationsIn(section string, kinds map[string]string) (always, withoutFlags []object) {
	valid := settings{}
	for name, kind := range kinds {
		i := slices.IndexFunc(examples[kind], func(v any) bool { return !strings.Contains(l.complaints(section+"."+name, v), " is not ") })
		if i >= 0 {
			valid[name] = examples[kind][i]
		}
	}
	names := slices.Sorted(maps.Keys(valid))

	// said returns the complaints about these keys together that match a pattern.
	said := func(pattern string, names ...string) (found []string) {
		given := settings{}
		for _, name := range names {
			given[section+"."+name] = valid[name]
		}
		for _, p := range l.problems(given.document()) {
			if regexp.MustCompile(pattern).MatchString(p.Message) && strings.HasPrefix(p.Key, section+".") {
				found = append(found, p.Key+" "+p.Message)
			}
		}
		return found
	}

	const lacks = `^needs [a-z_.]+$|^is required if`
	for i, name := range names {
		for _, other := range names[:i] {
			if said("^use either", name, other) != nil {
				always = append(always, refusal(object{"required": []string{other, name}}, "it has both "+other+" and "+name))
			}
		}

		for _, complaint := range said(lacks, name) {
			cures := slices.DeleteFunc(slices.Clone(names), func(other string) bool { return slices.Contains(said(lacks, name, other), complaint) })
			hasFlag := slices.ContainsFunc(config.Flags(), func(f config.Flag) bool { return slices.Contains(cures, strings.TrimPrefix(f.Key, section+".")) })
			switch {
			case hasFlag:
				withoutFlags = append(withoutFlags, needsOneOf(name, cures...))
			case len(cures) > 0:
				always = append(always, needsOneOf(name, cures...))
			}
		}
	}
	return always, withoutFlags
}

// isSet returns a schema for the sections in which a key is neither missing, empty nor false.
func isSet(name string) object {
	return object{"required": []string{name}, "properties": object{name: object{"not": object{"enum": []any{false, "", []any{}}}}}}
}

// needsOneOf returns a schema for a section that must have one of the others if it has a key, or always if that is "".
func needsOneOf(name string, others ...string) object {
	var choices []object
	for _, other := range others {
		choices = append(choices, isSet(other))
	}

	when := object{}
	if name != "" {
		when = isSet(name)
	}
	when["not"] = object{"anyOf": choices}
	return refusal(when, cmp.Or(name, "it")+" needs "+strings.Join(others, " or "))
}
