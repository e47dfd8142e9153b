package check

import (
	"cmp"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
)

// machine is where a command must run, as a phrase for a step's text.
type machine string

const (
	anyMachine  machine = ""
	membersHost machine = "the member's host"
	workstation machine = "your workstation"
)

// machineFor returns where a command of a step must run.
func machineFor(command string) machine {
	program, _, _ := strings.Cut(command, " ")
	switch {
	case program == "kubectl", program == "talosctl":
		return workstation
	case step.IsCall(command):
		return membersHost
	case program == "etcd-monitor", display.IsInstruction(command):
		return anyMachine
	}
	return membersHost
}

// oneMachineEach divides the steps wherever their commands move to another machine. That happens if a check adds
// commands for the host to those of a platform that is managed from elsewhere.
func oneMachineEach(steps []display.Step) []display.Step {
	divided := []display.Step{}
	for _, whole := range steps {
		part, current := display.Do(whole.Text), anyMachine
		for _, command := range whole.Commands {
			needed := cmp.Or(machineFor(command), current)
			if current != anyMachine && needed != current {
				divided = append(divided, part)
				part = display.Do("Then, on " + string(needed) + ":")
			}
			part.Commands, current = append(part.Commands, command), needed
		}
		divided = append(divided, part)
	}
	return divided
}
