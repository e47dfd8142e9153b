package ctl

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// TestHelpExamplesAreValid: the example of a command belongs to it, is valid, and appears in its help.
func TestHelpExamplesAreValid(t *testing.T) {
	for _, c := range commands() {
		if c.example == "" {
			continue
		}
		if !strings.HasPrefix(c.example, "etcd-monitor ctl "+c.name) {
			t.Errorf("the example of %q is %q", c.name, c.example)
		}
		if own, _, err := Parse(strings.Fields(c.example)[2:]); !own || err != nil {
			t.Errorf("%s: %v", c.example, err)
		}
		if code, help, _ := runLine(t.Context(), c.name+" --help"); code != cli.ExitOK || !strings.Contains(help, "Example:\n  "+c.example) {
			t.Errorf("%s --help: exit code %d, or it does not show its example:\n%s", c.name, code, help)
		}
	}
}
