package platform

import (
	"cmp"
	"path"
	"strings"
)

// Form is how a member receives its settings: as flags, environment variables or keys in a configuration
// file. etcd exits if a setting is given as both a flag and a variable, and ignores both if it has a
// configuration file.
type Form int

// The ways to pass settings to etcd.
const (
	UnknownForm Form = iota
	Flags
	Variables
	Keys
)

// WithForm returns a copy of s that records how the member was observed to receive its settings.
func WithForm(s Site, form Form) Site {
	s.observedForm = form
	return s
}

// FormOf returns how the member receives its settings: as observed if that is known, otherwise as its
// platform dictates.
func FormOf(s Site) Form {
	if s.ConfigFile != "" {
		return Keys
	}
	return cmp.Or(s.observedForm, s.Name.platform().form)
}

// VariableFor returns the environment variable that corresponds to an etcd flag.
func VariableFor(flag string) string {
	return "ETCD_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// Settings formats settings, each given as "name" or "name=value", as flags, variables or file keys to match
// the member's configuration. If the member's form is unknown, the result mentions all three.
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

// RejoinInstructions returns instructions for starting a member that a plan has stopped, after ctl has added it back
// to the cluster.
func RejoinInstructions(s Site) string {
	if s.Name.platform().Manifest == "" {
		return "start the member on its old machine or a new one, with the settings that the command prints. " +
			"If its data directory has a file named member, remove that first."
	}

	text := "put the settings that it prints into " + Parked + "/" + path.Base(s.manifest()) + " on the member's machine, " +
		"and move that file back to " + path.Dir(s.manifest()) + "."
	if s.Name == Kubeadm {
		text += " For a node that is new or was reset, skip this step and run kubeadm join --control-plane there, which adds the member itself."
	}
	return text
}
