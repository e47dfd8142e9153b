package check

import (
	"slices"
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
	for _, step := range steps {
		for {
			i, next := changeOfMachine(step.Commands)
			if next == anyMachine {
				break
			}

			divided = append(divided, display.Do(step.Text, slices.Clip(step.Commands[:i])...))
			step = display.Do("Then, on "+string(next)+":", step.Commands[i:]...)
		}
		divided = append(divided, step)
	}
	return divided
}

// changeOfMachine returns the index and the machine of the first command that cannot run where the earlier ones do.
// The machine is anyMachine if there is no such command.
func changeOfMachine(commands []string) (int, machine) {
	current := anyMachine
	for i, command := range commands {
		switch needed := machineFor(command); {
		case current == anyMachine:
			current = needed
		case needed != anyMachine && needed != current:
			return i, needed
		}
	}
	return 0, anyMachine
}
