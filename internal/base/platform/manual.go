package platform

import "github.com/etcd-monitor/etcd-monitor/internal/base/display"

// ManualStep is a step that an operator carries out on a machine.
type ManualStep struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"` // the commands for systemd
	// Kubeadm holds the commands to use instead if etcd is a kubeadm static pod.
	Kubeadm []string `json:"kubeadm,omitempty"`
	Outline string   `json:"-"` // see [display.Step]

	Opening []string `json:"-"` // see [display.Step]

	commandsAt func(Site) []string // nil if the commands do not depend on the platform
}

// Manual returns a step whose commands depend on the platform. The commands are combined into one [Script].
func Manual(outline, text string, commandsAt func(Site) []string) ManualStep {
	script := func(site Site) []string { return Script(commandsAt(site)...) }
	return ManualStep{
		Outline: outline, Text: text, commandsAt: script,
		Commands: script(Site{Name: Systemd}), Kubeadm: script(Site{Name: Kubeadm}),
	}
}

// At returns the step with the commands for a site.
func (s ManualStep) At(site Site) display.Step {
	step := display.Step{Outline: s.Outline, Text: s.Text, Commands: s.Commands, Opening: s.Opening}
	if s.commandsAt != nil {
		step.Commands = s.commandsAt(site)
	}
	return step
}
