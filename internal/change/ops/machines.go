package ops

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// ManualStep is a step that an operator carries out on a machine.
type ManualStep struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"` // for systemd
	// Kubeadm replaces the commands if etcd is a static pod of kubeadm.
	Kubeadm []string `json:"kubeadm,omitempty"`

	commandsAt func(platform.Site) []string // nil if they are the same everywhere
}

// OnPlatform returns a step whose commands depend on what starts etcd.
func OnPlatform(text string, commandsAt func(platform.Site) []string) ManualStep {
	return ManualStep{
		Text: text, commandsAt: commandsAt,
		Commands: commandsAt(platform.Site{Name: platform.Systemd}), Kubeadm: commandsAt(platform.Site{Name: platform.Kubeadm}),
	}
}

// At returns the step with the commands for a site.
func (s ManualStep) At(site platform.Site) display.Step {
	if s.commandsAt == nil {
		return display.Step{Text: s.Text, Commands: s.Commands}
	}
	return display.Step{Text: s.Text, Commands: s.commandsAt(site)}
}

// Stop returns a step that stops etcd on a machine and moves its data away, whose text
// the caller completes. The directory itself stays, with its owner: it may be the mount
// point of a disk. If etcd is a static pod, the other pods are stopped with it.
func Stop(text, dataDir string, otherPods ...string) ManualStep {
	return OnPlatform(text, func(site platform.Site) []string { return append(site.Stop(otherPods...), platform.MoveAway(dataDir)) })
}

// Start returns a step that starts what [Stop] stopped, with restored data.
func Start(text string, otherPods ...string) ManualStep {
	return OnPlatform(text, func(site platform.Site) []string { return site.Start(otherPods...) })
}

// Restart returns a step that stops etcd, runs commands, and starts it as the only member.
func Restart(text string, commands []string) ManualStep {
	return OnPlatform(text, func(site platform.Site) []string { return slices.Concat(site.Stop(), commands, site.StartAndWait()) })
}

// ForceNewCluster is [Restart] with --force-new-cluster for one start. The flag is taken away at the end
// of the step that checks the result.
func ForceNewCluster(text string, commands []string, check ManualStep) []ManualStep {
	text += " If etcd reads its flags from a file (--config-file), it ignores variables, " +
		"and needs the line force-new-cluster: true in that file for this one start, unless the commands add it. " +
		"If the start fails, take the flag away all the same: at a later start, it would split the cluster."

	return []ManualStep{
		OnPlatform(text, func(site platform.Site) []string {
			start, _ := site.StartForced()
			return slices.Concat(site.Stop(), commands, start)
		}),
		OnPlatform(check.Text, func(site platform.Site) []string {
			_, afterwards := site.StartForced()
			return slices.Concat(check.Commands, afterwards)
		}),
	}
}
