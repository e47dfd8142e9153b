package host

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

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

// Word is an argument of a command, or a variable with its value.
type Word struct {
	Text   string
	Origin Origin
	// Unresolved is true if part of the text is only known when etcd starts.
	Unresolved bool
}

// Value returns a part of the word as a value.
func (w Word) Value(part string) Value {
	if w.Unresolved {
		return Value{}
	}
	return Known(part)
}

// Form is the way in which a setting is given.
type Form int

// The forms of settings.
const (
	Flag Form = iota
	Variable
	Key     // of the configuration file
	Operand // an argument that is not a flag, which etcd rejects
)

// Setting is one thing that etcd is told.
type Setting struct {
	Name    string // of the flag, without dashes
	Written string // as in --name, ETCD_NAME or name
	Value   Value
	Form    Form
	Origin  Origin

	NoValue bool  // a flag is the last argument
	Shape   Shape // of a key
}

// String says what is set and where, without the value.
func (s Setting) String() string { return s.Written + " (" + s.Origin.String() + ")" }

// Hidden stands for a value that is not shown.
const Hidden = "a secret value"

// Quoted returns the value for a message, unless it may be a secret.
func (s Setting) Quoted() string {
	if strings.Contains(s.Name, "password") || strings.HasSuffix(s.Name, "token") || s.Name == "discovery" || s.Name == "discovery-user" || s.Form == Operand {
		return Hidden
	}
	return config.Quote(s.Value.String())
}

// Settings is everything that one start of etcd is told.
type Settings struct {
	All []Setting // in the order in which a later one replaces an earlier one
	// Partial says that there may be more, so that nothing follows from what is missing.
	Partial bool
	// Presumed says that something which we cannot read may replace any of them, as a script may. They then show
	// the likely way to the member, and no finding rests on them.
	Presumed bool
	// Proxies are the variables that send its requests to peers through a proxy, or keep them from it.
	Proxies []Word
}

// NewSettings returns the settings in the arguments and the environment of etcd. If they name a
// configuration file, the caller adds its keys.
//
// It follows parse in etcd's server/etcdmain/config.go.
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
				name = strings.ToUpper(name) // No flag has that name, and etcd ignores it.
			}
			name = strings.ReplaceAll(name, "_", "-")
			given = append(given, Setting{Name: name, Written: variable, Value: v.Value(value), Form: Variable, Origin: v.Origin})
		}
	}

	for len(args) > 0 {
		flag, length := flagAt(args)
		if args[0].Unresolved && KindOf(flag.Name) == "" { // It may stand for any flags, --config-file among them.
			s.Partial, s.Presumed = true, true
		} else if args[0].Text != "--" {
			given = append(given, flag)
		}
		args = args[length:]
	}

	s.All = bounded(given)
	if file, named := s.ConfigFile(); named && file.Value.Unknown() {
		s.Partial, s.Presumed = true, true
	}
	return s
}

// maxSettings is more than twice the number of etcd's flags.
const maxSettings = 400

// bounded keeps only what etcd may use of far too many settings, so that a wrong file cannot keep the checks busy.
func bounded(all []Setting) []Setting {
	if len(all) <= maxSettings {
		return all
	}

	all = slices.DeleteFunc(all, func(s Setting) bool { return KindOf(s.Name) == "" || s.Shape == Misplaced })
	return lastOfEach(all, func(s Setting) Setting { return Setting{Name: s.Name, Form: s.Form} })
}

// lastOfEach returns the items that no later one with the same key replaces.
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

// flagAt returns the first flag of a command line as Go's package flag reads it, and how many arguments it takes.
func flagAt(args []Word) (s Setting, length int) {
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
	file, ok := s.last("config-file", func(given Setting) bool { return given.Form != Key && !given.Value.Absent() })
	return file, ok
}

// Lookup returns the setting that etcd uses.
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

// Used returns the settings that etcd uses, one for each name.
func (s Settings) Used() (used []Setting) {
	for _, given := range s.All {
		if last, ok := s.Lookup(given.Name); ok && last == given {
			used = append(used, given)
		}
	}
	return used
}

// defaults are those of NewConfig in etcd's server/embed/config.go that we need.
var defaults = map[string]string{
	"name": "default", "heartbeat-interval": "100", "election-timeout": "1000",
	"listen-client-urls": "http://localhost:2379", "advertise-client-urls": "http://localhost:2379",
	"listen-peer-urls": "http://localhost:2380", "initial-advertise-peer-urls": "http://localhost:2380",
}

// Default is the origin of a setting that is not given.
const Default = "etcd's default"

// Get is Lookup with etcd's default. That is unknown if the settings are partial.
func (s Settings) Get(name string) Setting {
	if given, ok := s.Lookup(name); ok && (!given.Value.Absent() || (given.Form == Flag && name != "data-dir")) {
		return given
	}

	form, _ := s.usualForm() // Without any settings, a flag is as good as a variable.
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

// Value returns a path, a name or an address to follow; "" if there is none to follow. That does not mean that etcd
// has none, which only [Value.Absent] says.
func (s Settings) Value(name string) string { return s.Get(name).Value.text }

// Unknown returns the settings that etcd uses, and whose values only its start would show.
func (s Settings) Unknown() []Setting {
	return slices.DeleteFunc(s.Used(), func(used Setting) bool { return !used.Value.Unknown() || used.NoValue || KindOf(used.Name) == "" })
}

// On reports whether a switch is on.
func (s Settings) On(name string) bool { return s.Get(name).On() }

var plainText = regexp.MustCompile(`^[\w.,:=/@+*\[\]-]{0,1000}$`)

// Plain reports whether the settings are only names, paths, numbers and addresses, in which nobody can hide a
// sentence or a command for the reader of a report.
func (s Settings) Plain() bool {
	return !slices.ContainsFunc(s.All, func(given Setting) bool { return !plainText.MatchString(given.Written + given.Value.text) })
}
