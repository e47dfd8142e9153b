package platform

import (
	"cmp"
	"path"
	"strings"
)

// Form is the way in which a member gets its settings. etcd exits if a setting is both
// a flag and a variable, and ignores both if it has a configuration file.
type Form int

// The forms of settings.
const (
	UnknownForm Form = iota
	Flags
	Variables
	Keys
)

// WithForm returns the site of a member whose settings were seen to have that form.
func WithForm(s Site, form Form) Site {
	s.seenForm = form
	return s
}

// FormOf returns the form that a member was seen to use, or else the one that its platform prescribes.
func FormOf(s Site) Form {
	if s.ConfigFile != "" {
		return Keys
	}
	return cmp.Or(s.seenForm, s.Name.row().form)
}

// VariableFor returns the environment variable that stands for one of etcd's flags.
func VariableFor(flag string) string {
	return "ETCD_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// Settings writes settings, each given as "name" or "name=value", in the form that a member uses.
// It gives all forms if that is unknown.
func Settings(s Site, settings ...string) string {
	var flags, variables, keys []string
	for _, setting := range settings {
		name, _, _ := strings.Cut(setting, "=")
		flags = append(flags, "--"+setting)
		variables = append(variables, VariableFor(name)+strings.TrimPrefix(setting, name))
		keys = append(keys, strings.Replace(setting, "=", ": ", 1))
	}

	switch FormOf(s) {
	case Flags:
		return strings.Join(flags, ", ")
	case Variables:
		return strings.Join(variables, ", ")
	case Keys:
		return strings.Join(keys, ", ") + " in " + cmp.Or(strings.ReplaceAll(s.ConfigFile, "\n", `\n`), "the configuration file")
	default:
		return strings.Join(flags, ", ") + " (or instead " + strings.Join(variables, ", ") + " if etcd uses variables, or keys if it has a --config-file)"
	}
}

// HowToRejoin says how to start a member that a plan has stopped, once ctl has added it again.
func HowToRejoin(s Site) string {
	if s.Name.row().Manifest == "" {
		return "start the member on its old machine or a new one, with the settings that the command prints."
	}

	text := "put the settings that it prints into " + Parked + "/" + path.Base(s.manifest()) + " on the member's machine, " +
		"and move that file back to " + path.Dir(s.manifest()) + "."
	if s.Name == Kubeadm {
		text += " For a node that is new or was reset, skip this step and run kubeadm join --control-plane there, which adds the member itself."
	}
	return text
}
