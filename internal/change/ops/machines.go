package ops

import (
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

// OnPlatform returns a step whose commands depend on what starts etcd. They become one [platform.Script].
func OnPlatform(text string, commandsAt func(platform.Site) []string) ManualStep {
	script := func(site platform.Site) []string { return platform.Script(commandsAt(site)...) }
	return ManualStep{
		Text: text, commandsAt: script,
		Commands: script(platform.Site{Name: platform.Systemd}), Kubeadm: script(platform.Site{Name: platform.Kubeadm}),
	}
}

// At returns the step with the commands for a site.
func (s ManualStep) At(site platform.Site) display.Step {
	if s.commandsAt == nil {
		return display.Step{Text: s.Text, Commands: s.Commands}
	}
	return display.Step{Text: s.Text, Commands: s.commandsAt(site)}
}
