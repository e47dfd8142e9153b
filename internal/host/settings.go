package host

import (
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Origin is where a setting is defined.
type Origin struct {
	File string // a path, or a description such as "the arguments of process 42"
	Line int    // 0 if it is unknown
}

func (o Origin) String() string {
	if o.Line == 0 {
		return o.File
	}
	return o.File + ":" + strconv.Itoa(o.Line)
}

// Word is a command-line argument or a NAME=value environment entry.
type Word struct {
	Text   string
	Origin Origin
	// Unresolved is true if part of the text is only known when etcd starts.
	Unresolved bool
}

// Value converts a substring of the word to a Value, which is unknown if the word is unresolved.
func (w Word) Value(part string) Value {
	if w.Unresolved {
		return Value{}
	}
	return Known(part)
}

// Form is how a setting is passed to etcd.
type Form int

// The forms of settings.
const (
	Flag Form = iota
	Variable
	Key     // a key in the configuration file
	Operand // an argument that is not a flag, which etcd rejects
)

// Setting is one flag, environment variable or configuration file key passed to etcd.
type Setting struct {
	Name    string // the flag name, without leading dashes
	Written string // the original spelling, such as --name, ETCD_NAME or name
	Value   Value
	Form    Form
	Origin  Origin

	NoValue bool  // the flag needs a value, but none follows it
	Shape   Shape // the YAML type, if the setting is a key
}

// String returns the setting's name and origin, without its value.
func (s Setting) String() string { return s.Written + " (" + s.Origin.String() + ")" }

// SecretPlaceholder is the placeholder for a value that may be a secret.
const SecretPlaceholder = "a secret value"

// Quoted returns the quoted value for use in a message, or SecretPlaceholder if it may be a secret.
func (s Setting) Quoted() string {
	if strings.Contains(s.Name, "password") || strings.HasSuffix(s.Name, "token") || s.Name == "discovery" || s.Name == "discovery-user" || s.Form == Operand {
		return SecretPlaceholder
	}
	return config.Quote(s.Value.String())
}

// Settings is the complete configuration for one start of etcd.
type Settings struct {
	All []Setting // later settings override earlier ones
	// Partial is true if there may be further settings, so the absence of a setting proves nothing.
	Partial bool
	// Presumed is true if something that we cannot read, such as a script, may override any of the settings.
	// They are then used only to guess how to connect to the member, never for findings.
	Presumed bool
	// Proxies holds the HTTP_PROXY, HTTPS_PROXY and NO_PROXY variables, which affect etcd's requests to its peers.
	Proxies []Word
}

// NewSettings parses etcd's arguments and environment. If they name a configuration file, the caller
// must add its keys.
//
// It mirrors parse in etcd's server/etcdmain/config.go.
func NewSettings(args, environment []Word) Settings {
	var s Settings
	var given []Setting
	for _, v := range lastOfEach(environment, func(v Word) string { name, _, _ := strings.Cut(v.Text, "="); return name }) {
		variable, value, _ := strings.Cut(v.Text, "=")
		if slices.Contains([]string{"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"}, strings.ToUpper(variable)) {
			s.Proxies = append(s.Proxies, v)
		}
		if name, ok := strings.CutPrefix(variable, "ETCD_"); ok {
			if name == strings.ToUpper(name) {
				name = strings.ToLower(name)
			} else {
				name = strings.ToUpper(name) // etcd ignores a mixed-case variable, so give it a name that matches no flag.
			}
			name = strings.ReplaceAll(name, "_", "-")
			given = append(given, Setting{Name: name, Written: variable, Value: v.Value(value), Form: Variable, Origin: v.Origin})
		}
	}

	for len(args) > 0 {
		flag, length := parseFirstFlag(args)
		if args[0].Unresolved && KindOf(flag.Name) == "" { // It may expand to any flags, including --config-file.
			s.Partial, s.Presumed = true, true
		} else if args[0].Text != "--" {
			given = append(given, flag)
		}
		args = args[length:]
	}

	s.All = limitSettings(given)
	if file, named := s.ConfigFile(); named && file.Value.Unknown() {
		s.Partial, s.Presumed = true, true
	}
	return s
}

// maxSettings is the number of settings above which unused ones are dropped. It is more than twice the number
// of etcd's flags.
const maxSettings = 400

// limitSettings drops the settings that etcd would not use if there are more than maxSettings, so that a bogus file
// cannot slow down the checks.
func limitSettings(all []Setting) []Setting {
	if len(all) <= maxSettings {
		return all
	}

	all = slices.DeleteFunc(all, func(s Setting) bool { return KindOf(s.Name) == "" || s.Shape == Misplaced })
	return lastOfEach(all, func(s Setting) Setting { return Setting{Name: s.Name, Form: s.Form} })
}

// lastOfEach returns the last item for each key, preserving their order.
func lastOfEach[T any, K comparable](all []T, key func(T) K) (last []T) {
	seen := map[K]bool{}
	for _, item := range slices.Backward(all) {
		if k := key(item); !seen[k] {
			seen[k], last = true, append(last, item)
		}
	}
	slices.Reverse(last)
	return last
}

// parseFirstFlag parses the first flag in args as Go's flag package does, and returns the number of arguments that it
// consumes.
func parseFirstFlag(args []Word) (s Setting, length int) {
	first := args[0]
	s = Setting{Origin: first.Origin}
	if len(first.Text) < 2 || first.Text[0] != '-' {
		s.Form, s.Value = Operand, first.Value(first.Text)
		return s, 1
	}

	written, value, hasValue := strings.Cut(first.Text, "=")
	s.Written, s.Name, s.Value = written, strings.TrimPrefix(written[1:], "-"), first.Value(value)
	switch kind := KindOf(s.Name); {
	case hasValue, first.Unresolved:
	case kind == Switch:
		s.Value = Known("true")
	case len(args) == 1 || kind == "" && strings.HasPrefix(args[1].Text, "-"):
		s.NoValue = true
	default:
		s.Value = args[1].Value(args[1].Text)
		return s, 2
	}
	return s, 1
}

// ConfigFile returns the setting that names a configuration file. With one, etcd ignores all other flags and variables.
func (s Settings) ConfigFile() (Setting, bool) {
	return s.last("config-file", func(given Setting) bool { return given.Form != Key && !given.Value.Absent() })
}

// Lookup returns the effective setting with the given name, if one is set.
func (s Settings) Lookup(name string) (Setting, bool) {
	if _, fromFile := s.ConfigFile(); fromFile {
		return s.last(name, func(given Setting) bool { return given.Form == Key && given.Shape != Misplaced && given.Shape != Null })
	}
	return s.last(name, func(given Setting) bool {
		return given.Form == Flag || (given.Form == Variable && !given.Value.Absent())
	})
}

func (s Settings) last(name string, counts func(Setting) bool) (Setting, bool) {
	for _, given := range slices.Backward(s.All) {
		if given.Name == name && counts(given) {
			return given, true
		}
	}
	return Setting{}, false
}

// Used returns the effective settings, one for each name.
func (s Settings) Used() []Setting {
	return lists.Filter(s.All, func(given Setting) bool {
		last, ok := s.Lookup(given.Name)
		return ok && last == given
	})
}

// defaults holds the default values that we need, from NewConfig in etcd's server/embed/config.go.
var defaults = map[string]string{
	"name": "default", "heartbeat-interval": "100", "election-timeout": "1000",
	"listen-client-urls": "http://localhost:2379", "advertise-client-urls": "http://localhost:2379",
	"listen-peer-urls": "http://localhost:2380", "initial-advertise-peer-urls": "http://localhost:2380",
}

// Default is the origin reported for a setting that is not set explicitly.
const Default = "etcd's default"

// Get is like Lookup, but falls back to etcd's default. The fallback value is unknown if the settings are partial.
func (s Settings) Get(name string) Setting {
	if given, ok := s.Lookup(name); ok && (!given.Value.Absent() || (given.Form == Flag && name != "data-dir")) {
		return given
	}

	form, _ := s.usualForm() // The form only affects how the default's name is spelt, so an unknown form is harmless.
	fallback := Setting{Name: name, Written: form.Write(name, ""), Origin: Origin{File: Default}}
	switch {
	case s.Partial:
	case name != "data-dir":
		fallback.Value = Known(defaults[name])
	case !s.Get("name").Value.Unknown():
		fallback.Value = Known(s.Value("name") + ".etcd")
	}
	return fallback
}

// Value returns the text of a setting such as a path, name or address, or "" if it is absent or unknown. Use
// [Value.Absent] to test whether a setting is really unset.
func (s Settings) Value(name string) string { return s.Get(name).Value.text }

// Unknown returns the effective settings whose values cannot be determined until etcd starts.
func (s Settings) Unknown() []Setting {
	return slices.DeleteFunc(s.Used(), func(used Setting) bool { return !used.Value.Unknown() || used.NoValue || KindOf(used.Name) == "" })
}

// On reports whether a boolean setting is known to be true.
func (s Settings) On(name string) bool { return s.Get(name).On() }

var plainText = lazyregexp.New(`^[\w.,:=/@+*\[\]-]{0,1000}$`)

// Plain reports whether the settings contain only names, paths, numbers and addresses, and so cannot be used
// to inject a sentence or a command into a report.
func (s Settings) Plain() bool {
	return !slices.ContainsFunc(s.All, func(given Setting) bool { return !plainText.MatchString(given.Written + given.Value.text) })
}
