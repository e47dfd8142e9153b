package platform

import (
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// ManualStep is a step that an operator carries out on a machine.
type ManualStep struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"` // the commands for systemd
	// Kubeadm holds the commands to use instead if etcd is a kubeadm static pod.
	Kubeadm []string `json:"kubeadm,omitempty"`
	Outline string   `json:"-"` // see [display.Step]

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
	step := display.Step{Outline: s.Outline, Text: s.Text, Commands: s.Commands}
	if s.commandsAt != nil {
		step.Commands = s.commandsAt(site)
	}
	return step
}

// oneMember is the machine of a step that only reads, and can do so on any member's host.
const oneMember = "one member"

// verifyWaitSeconds is how long the final check waits for etcd. It allows 20 seconds for the kubelet to notice
// a manifest, plus time for an election.
const verifyWaitSeconds = 30

// PlannedMember is a member that must be working at the end of a plan.
type PlannedMember struct{ Name, PeerURL string }

// VerifyDataStep returns the last step of a plan, which counts the keys and compares the members. The step always
// exits successfully. ctl is the ctl command prefix for the cluster, or "" if the cluster's address is
// unknown. Without planned members, the step expects the voters in the cluster's member list.
func VerifyDataStep(ctl string, planned ...PlannedMember) ManualStep {
	outline := "this machine: reads the data back; changes nothing"
	text := "Count the keys, and compare the members. Keep the old data until you know that all keys are there."
	if ctl == "" {
		outline = oneMember + ": reads the data back; changes nothing"
		text += " Run this on a member's host, or set ETCDCTL_ENDPOINTS."
	}

	var entries []string
	for _, m := range planned {
		entries = append(entries, m.Name+"="+m.PeerURL)
	}
	list := quoted(strings.Join(entries, ","))

	return Manual(outline, text, func(site Site) []string {
		seconds := verifyWaitSeconds
		if display.IsInstruction(site.Start()[0]) { // No command has started etcd, so there is nothing to wait for.
			seconds = 0
		}
		with := func(client string) []string {
			return []string{fmt.Sprintf("read_back %d %s %s", seconds, list, client)}
		}

		if ctl != "" {
			return with(ctl)
		}
		return display.IfElse(`[ -n "${ETCDCTL_ENDPOINTS-}" ]`, with("etcd-monitor ctl"), with("etcd-monitor ctl --local"))
	})
}
