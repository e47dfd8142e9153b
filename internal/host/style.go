package host

import (
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// Style describes whether a host configures etcd with flags, environment variables or a configuration file.
// Advice must use the same form, because etcd exits if a setting is both a flag and a variable, and ignores
// both if it has a configuration file. The zero Style is unknown.
type Style struct {
	known       bool
	defaultForm Form     // the form to use for a new setting
	settings    Settings // the member's settings; empty if they were not read
	site        platform.Site
}

// platformForms maps a platform's configuration style to the form of a single setting.
var platformForms = map[platform.Form]Form{platform.Flags: Flag, platform.Variables: Variable, platform.Keys: Key}

// StyleOf returns a member's style. It falls back to the platform's style if m is nil or its settings do not
// reveal one.
func StyleOf(m *Member, site platform.Site) Style {
	// Generated settings are overwritten at each start, so they are not the ones to edit.
	if m.SettingsKnown() && !m.Generated {
		if usual, known := m.Settings.usualForm(); known {
			return Style{known: true, defaultForm: usual, settings: m.Settings, site: m.Site}
		}
	}

	usual, known := platformForms[platform.FormOf(site)]
	return Style{known: known, defaultForm: usual, site: site}
}

// SettingsKnown reports whether advice may rely on the member's settings and quote them. The member may be nil.
func (m *Member) SettingsKnown() bool {
	return m != nil && !m.Foreign && m.Quotable() && !m.Settings.Presumed
}

// usualForm returns the form that most of the settings use.
func (s Settings) usualForm() (_ Form, known bool) {
	if _, fromFile := s.ConfigFile(); fromFile {
		return Key, true
	}

	counts := map[Form]int{}
	for _, given := range s.All {
		if KindOf(given.Name) != "" {
			counts[given.Form]++
		}
	}
	if counts[Variable] > counts[Flag] {
		return Variable, true
	}
	return Flag, counts[Flag] > 0
}

// CommonForm returns the form that all the settings share, for plans that run on several hosts. It returns
// platform.UnknownForm if the forms are mixed.
func CommonForm(s Settings) platform.Form {
	if _, fromFile := s.ConfigFile(); fromFile {
		return platform.Keys
	}

	uses := func(wanted Form) bool {
		return slices.ContainsFunc(s.All, func(given Setting) bool { return given.Form == wanted })
	}
	switch flags, variables := uses(Flag), uses(Variable); {
	case s.Partial, flags == variables:
		return platform.UnknownForm
	case flags:
		return platform.Flags
	default:
		return platform.Variables
	}
}

// Known reports whether the style could be determined from the host or its platform.
func (s Style) Known() bool { return s.known }

// FormOf returns the form to use for a setting. A host may mix flags and variables, so an existing setting
// keeps its form.
func (s Style) FormOf(flag string) Form {
	given, found := s.settings.last(flag, func(Setting) bool { return true })
	if found && s.defaultForm != Key {
		return given.Form
	}
	return s.defaultForm
}

// Where returns a sentence that says where to edit the settings, or "" if their form already makes that clear.
func (s Style) Where() string {
	if !s.known {
		return "If etcd is started with --config-file, it ignores flags and variables: use keys in that file."
	}
	if file, fromFile := s.settings.ConfigFile(); fromFile {
		return "This host has its settings in " + file.Value.String() + "."
	}

	for _, given := range slices.Backward(s.settings.All) {
		if s.site.Name == platform.Systemd && given.Form == s.defaultForm && given.Origin.Line > 0 {
			where := "This host has its settings in " + given.Origin.File + "."
			if strings.Contains(given.Origin.File, ".service") {
				where += " " + platform.ReloadHint
			}
			return where
		}
	}
	return s.site.Configure()
}

// Mention formats a setting for use in a sentence, with its value unless that is "". If the style is unknown,
// it gives both the flag and the variable.
func (s Style) Mention(flag, value string) string {
	switch form := s.FormOf(flag); {
	case !s.known:
		return Flag.Write(flag, value) + " (or " + Variable.Write(flag, value) + ")"
	case form == Key && value != "":
		return "`" + form.Write(flag, value) + "`"
	default:
		return form.Write(flag, value)
	}
}

// flagInText matches either a command in backticks, or a flag together with its preceding character and its value.
var flagInText = lazyregexp.New("`[^`]*`" + `|(^|[ (])--([a-z][a-z0-9-]*)(?:=([\w-]+))?`)

// alwaysFlags lists the flags that Rewrite never converts to variables or keys, because advice does not
// mention them as settings to change. --snapshot is also a flag of etcd-monitor ctl.
var alwaysFlags = []string{"config-file", ForceNewCluster, "snapshot", "config", "force", "version"}

// Rewrite converts the etcd flags in a piece of advice to this style, except for commands in backticks.
// Values must be single words; use [Style.Mention] for other values.
func (s Style) Rewrite(advice string) string {
	mentioned := map[string]bool{}
	return flagInText.ReplaceAllStringFunc(advice, func(match string) string {
		parts := flagInText.FindStringSubmatch(match)
		before, flag, value := parts[1], parts[2], parts[3]

		repeated := mentioned[flag]
		mentioned[flag] = true

		switch {
		case KindOf(flag) == "", slices.Contains(alwaysFlags, flag), !s.known && repeated:
			return match
		case !s.known && before == "(":
			return match + " or " + Variable.Write(flag, value)
		}
		return before + s.Mention(flag, value)
	})
}

// Write formats a setting in this form, or only its name if the value is "".
func (f Form) Write(flag, value string) string {
	if f == Key {
		return writeKey(flag, value)
	}

	name := "--" + flag
	if f == Variable {
		name = platform.VariableFor(flag)
	}
	if value == "" {
		return name
	}
	return name + "=" + display.ShellQuote(value)
}

// renamedTLSKeys maps flags to their keys in the TLS sections, where the names differ.
var renamedTLSKeys = map[string]string{
	"peer-cert-allowed-cn":         "allowed-cn",
	"peer-cert-allowed-hostname":   "allowed-hostname",
	"client-cert-allowed-hostname": "allowed-hostname",
}

// writeKey formats a setting as a configuration file key. For a TLS key it adds the section, because etcd
// ignores such a key at the top level.
func writeKey(flag, value string) string {
	key, forPeers := strings.CutPrefix(flag, "peer-")
	section := " under client-transport-security"
	if forPeers {
		section = " under peer-transport-security"
	}

	if renamed, ok := renamedTLSKeys[flag]; ok {
		key = renamed
	} else if !slices.Contains(tlsKeys, key) {
		key, section = flag, ""
	}

	switch kind := KindOf(flag); {
	case value == "":
		return key + section
	case kind == Other, kind == URLs:
		value = yamlString(value)
	}
	return key + ": " + value + section
}

// yamlString quotes text if YAML would otherwise parse it as something else, such as a number.
func yamlString(text string) string {
	encoded, err := yaml.Marshal(text)
	if err == nil && string(encoded) == text+"\n" {
		return text
	}
	return strconv.Quote(text)
}
