package runner

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// The names of confirmations. Their values tie them to one plan, so that a variable in a shell that stays open cannot
// confirm the next one.
const (
	quorumIsLost   = "QUORUM_IS_LOST"
	machineIsRight = "MACHINE_IS_RIGHT"
	dataDirIsRight = "DATA_DIR_IS_RIGHT"
	v2KeysMayGo    = "V2_KEYS_MAY_GO"
)

// TakesValue reports whether a step may have an argument NAME=VALUE with the given name.
func TakesValue(name string) bool {
	return slices.Contains([]string{quorumIsLost, machineIsRight, dataDirIsRight, v2KeysMayGo}, name) || slices.Contains(placeholders, name)
}

// requireConfirmation fails with the doubt, unless the operator has given name the value. claim is what that asserts.
func (r *run) requireConfirmation(name, value, doubt, claim string) error {
	if r.Values[name] == value || os.Getenv(name) == value {
		return nil
	}

	command := "export"
	if r.ScriptFile != "" {
		command = r.again(name)
	}
	return fmt.Errorf("%s If you are sure that %s, confirm it and repeat the step: %s %s=%s", doubt, claim, command, name, value)
}

// codeFor returns the value that confirms something about this machine. It fits no other machine, because operators
// carry a command from one terminal to the next.
func (r *run) codeFor(subject string) string {
	name, _ := os.Hostname()                                                                  // The addresses tell machines apart too.
	addresses := lists.Map(lists.Filter(r.host.Addresses, netip.Addr.Is4), netip.Addr.String) // Those of IPv6 can be temporary.
	slices.Sort(addresses)

	sum := sha256.Sum256(fmt.Append(nil, r.Plan, subject, name, addresses))
	return fmt.Sprintf("%x", sum[:4])
}

// again returns the command that has run the script, without its value for the given name.
func (r *run) again(without string) string {
	words := []string{"sudo sh", display.ShellQuote(r.ScriptFile)}
	if r.DryRun {
		words = append(words, "--dry-run")
	}
	if r.Yes {
		words = append(words, "--yes")
	}

	for _, name := range slices.Sorted(maps.Keys(r.Values)) {
		if name != without {
			words = append(words, display.ShellQuote(name+"="+r.Values[name]))
		}
	}
	return strings.Join(words, " ")
}

// requireYes fails with the doubt if the step is in a script that was run without --yes. Unlike a pasted step, a script
// cannot see whether the step before it has failed.
func (r *run) requireYes(doubt string) error {
	if r.ScriptFile == "" || r.Yes {
		return nil
	}
	return fmt.Errorf("%s %s --yes", doubt, r.again(""))
}

func (r *run) askForValues() error {
	slices.Sort(r.missing)
	arguments := strings.Join(slices.Compact(r.missing), "=... ") + "=..."

	if r.ScriptFile == "" {
		return fmt.Errorf("add the missing values to the end of the command: %s", arguments)
	}
	return fmt.Errorf("fill in the missing values: %s %s", r.again(""), arguments)
}
