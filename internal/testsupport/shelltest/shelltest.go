// Package shelltest lints the shell blocks in the steps that etcd-monitor prints.
package shelltest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Check fails the test unless the steps contain at least one shell block, and every block passes shellcheck
// and has no blank lines.
func Check(t *testing.T, steps []display.Step) {
	t.Helper()
	if _, err := exec.LookPath("shellcheck"); err != nil {
		t.Skip("*** NOT TESTED: shellcheck is not installed ***")
	}

	blocks := map[string]bool{}
	for _, step := range steps {
		for _, command := range slices.Concat(step.Commands, display.Body("1", step)) {
			if display.IsBlock(command) {
				blocks[display.SkipIfLastFailed(command)] = true
			}
		}
	}

	dir := t.TempDir()
	args := []string{"--shell=sh"}
	for block := range blocks {
		lines := strings.Split(block, "\n")
		if slices.Contains(lines, "") {
			t.Errorf("a block has a blank line:\n%s", block)
		}

		// Strip the first and last lines, because shellcheck does not check inside a here-document.
		file := filepath.Join(dir, fmt.Sprint(len(args)))
		if err := os.WriteFile(file, []byte(strings.Join(lines[1:len(lines)-1], "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, file)
	}

	if out, err := suite.Command(t, "shellcheck", args...).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
