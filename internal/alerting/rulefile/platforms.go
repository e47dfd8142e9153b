package rulefile

// This file adapts the first commands of the native and the volume alerts to the platform that runs the members. The
// bundled commands are those for a systemd unit named etcd.

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	bundledJournal = "journalctl -u etcd "
	// asRoot ends the run_on annotation of the commands that run on a member's host.
	asRoot = ", as root"
)

// These templates name an alert's member on a command line. They drop every character that a shell could
// interpret. An alert about a whole cluster has no member, so talosctl then uses the nodes of its configuration.
// The exporter's service discovery names an instance CLUSTER/MEMBER.
const (
	talosctl = `talosctl{{ with $labels.instance }} -n {{ reReplaceAll "^.*/|:[0-9]+$|[^\\w.:-]" "" . }}{{ end }}`
	podName  = `{{ or $labels.pod $labels.member "POD" | reReplaceAll "[^\\w.-]" "" }}`
)

// Substitute replaces a bundled command on one platform.
type Substitute struct {
	Command string `yaml:"command"`
	// RunOn is a format. Its argument is the host that the bundled alert names.
	RunOn string `yaml:"run_on"`
}

// SubstituteOn returns what replaces a command for a member's host. ok is false if the command works as it is.
func SubstituteOn(name platform.Name, command string) (_ Substitute, ok bool) {
	site := platform.Site{Name: name}
	log, unit := site.Log()[0], platform.JournalUnit(site)
	s := Substitute{Command: log, RunOn: "%s" + asRoot}

	switch {
	case name == platform.Talos:
		s.Command = strings.ReplaceAll(withoutShell(command, log), "talosctl -n NODE", talosctl)
		s.RunOn = "a machine whose talosctl reaches %s{{ if not $labels.instance }} (select it with -n){{ end }}"
	case !site.Known(), !strings.HasPrefix(command, bundledJournal):
		return Substitute{}, false
	case unit != "":
		// The alert knows best which part of the journal to read.
		s.Command = strings.Replace(command, bundledJournal, "journalctl -u "+unit+" ", 1)
	case name == platform.Pod:
		s.Command = strings.Replace(log, "POD", podName, 1)
		s.RunOn = "a machine whose kubectl reaches %s, in the namespace of etcd's pods" +
			"{{ if not (or $labels.pod $labels.member) }} (POD is one of them){{ end }}; after a crash, add --previous"
	case name == platform.Compose:
		// No label names the service, and explain skips the lines of other programs.
		s.Command = strings.Replace(log, " SERVICE", "", 1)
		s.RunOn += ", in the directory of the Compose file"
	}
	return s, s.Command != command
}

// withoutShell returns the talosctl command that comes closest to one for a member's host, because Talos runs no
// programs of ours. See "etcd Maintenance" in the Talos manual.
func withoutShell(command, log string) string {
	const etcd = "talosctl -n NODE etcd "
	switch {
	case strings.HasPrefix(command, bundledJournal):
		return log
	case strings.HasPrefix(command, "df "):
		return "talosctl -n NODE mounts"
	case strings.Contains(command, " member list"):
		return etcd + "members"
	case strings.Contains(command, " snapshot save"):
		return etcd + "snapshot etcd-$(date +%s).db"
	}
	return etcd + "status; " + log
}

// WithPlatforms returns o with the platforms that are configured for the clusters.
func (o Options) WithPlatforms(clusters []config.Cluster) Options {
	o.platforms = clustersByPlatform{}
	for _, c := range clusters {
		o.platforms[c.Site.Name] = append(o.platforms[c.Site.Name], strconv.Quote(c.Name))
	}
	return o
}

// clustersByPlatform holds the names of the clusters on each platform, quoted for a template. Its key is "" for
// the clusters without a platform.
type clustersByPlatform map[platform.Name][]string

// needOwnCommands reports whether the bundled commands are wrong for any of the platforms.
func (p clustersByPlatform) needOwnCommands() bool {
	for name := range p {
		if _, differs := SubstituteOn(name, bundledJournal); differs {
			return true
		}
	}
	return false
}

// adapt changes the command in an alert's annotations. The chart's _commands.tpl does the same with a table that
// is generated from [SubstituteOn], and a test compares the two.
func (p clustersByPlatform) adapt(annotations *yaml.Node, clusterLabel string) {
	host, onMember := strings.CutSuffix(yamlnode.Text(annotations, "run_on"), asRoot)
	if !onMember {
		return
	}

	bundled := yamlnode.Text(annotations, "command")
	for _, name := range slices.Sorted(maps.Keys(p)) {
		s, differs := SubstituteOn(name, bundled)
		if !differs {
			continue
		}

		for key, text := range map[string]string{"command": s.Command, "run_on": fmt.Sprintf(s.RunOn, host)} {
			// A single platform applies to every alert, because a native alert may call its cluster by another name.
			if other := yamlnode.Text(annotations, key); len(p) > 1 && text != other {
				text = fmt.Sprintf("{{ if eq $labels.%s %s }}%s{{ else }}%s{{ end }}", clusterLabel, strings.Join(p[name], " "), text, other)
			}
			yamlnode.Set(annotations, key, text)
		}
	}
}
