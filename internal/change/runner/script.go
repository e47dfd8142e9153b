package runner

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
)

// This file has what a step does in addition if it is in a script.

// enterShell restores what sudo has taken from the operator's shell. script is nil for a step that was pasted.
func enterShell(script *step.Script, file string) error {
	path := append(filepath.SplitList(os.Getenv("PATH")), "/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin")
	if script == nil {
		script = &step.Script{}
	} else {
		for _, dir := range slices.Concat([]string{filepath.Dir(file)}, script.Path, []string{"/opt/bin", "/opt/rke2/bin", "/snap/bin"}) {
			if isTrusted(dir) {
				path = append(path, dir)
			}
		}
		_ = os.Chdir(script.Dir) // Another machine may lack the directory.
	}

	err := os.Setenv("PATH", strings.Join(path, string(filepath.ListSeparator)))
	for _, variable := range script.Env {
		name, value, _ := strings.Cut(variable, "=")
		err = errors.Join(err, os.Setenv(name, value))
	}
	return err
}

// isTrusted reports whether only root and the operator can put programs into a directory.
func isTrusted(dir string) bool {
	info, err := os.Stat(dir)
	if err != nil || info.Mode()&0o002 != 0 {
		return false
	}

	user, _ := ownerOf(info)
	return user == 0 || user == os.Getuid() || strconv.Itoa(user) == os.Getenv("SUDO_UID")
}

// nextScript returns the name of the script after this one, or "".
func (r *run) nextScript() string {
	if r.Script == nil || r.Script.Index+1 >= len(r.Script.Names) {
		return ""
	}
	return r.Script.Names[r.Script.Index+1]
}

// scriptsFor returns the names of the scripts for the given machines in brackets, or "" if there are none.
func (r *run) scriptsFor(machine string) string {
	if r.Script == nil {
		return ""
	}

	names := lists.Filter(r.Script.Names, func(name string) bool {
		_, rest, _ := strings.Cut(name, "-")
		return rest == step.FileNameFor(machine)
	})
	if len(names) == 0 {
		return ""
	}
	return " [" + strings.Join(names, " ") + "]"
}

// The tools of a platform leave no traces by which a step could tell that it comes twice, or too early. So the parts of
// a procedure record their progress next to their scripts.

func (r *run) isPart() bool { return r.Script != nil && r.Script.Part != "" }

// partNumber returns the number of this part, or of an earlier one.
func (r *run) partNumber(back int) string {
	number, _, _ := strings.Cut(r.Script.Names[r.Script.Index-back], "-")
	return number
}

func (r *run) progressFile(back int, event string) string {
	machine, _ := os.Hostname() // It matters only if machines share the directory.
	return filepath.Join(filepath.Dir(r.ScriptFile), strings.Join([]string{"", r.Plan, r.partNumber(back), event, machine}, "."))
}

func (r *run) requireOrder() error {
	if !r.isPart() {
		return nil
	}

	if r.Do == step.Run && exists(r.progressFile(0, "done")) {
		doubt := "This step has already succeeded on this machine, but cannot verify its result. The next one is " + r.nextScript() + "."
		if err := r.requireYes(doubt + " To run this step anyway:"); err != nil {
			return err
		}
	}

	// An attempt at the part before shows that this is its machine, unless this part can tell for itself.
	mustFollow := r.Script.Part == step.OnSameMachine
	if r.Script.Part == step.OnAnyOfMachines && len(r.Machines.Others) == 0 {
		mustFollow = exists(r.progressFile(1, "started"))
	}
	if mustFollow && !exists(r.progressFile(1, "done")) {
		if err := r.requireYes("Step " + r.partNumber(1) + " has not succeeded on this machine. To run this step anyway:"); err != nil {
			return err
		}
	}
	return r.recordProgress("started")
}

func (r *run) recordProgress(event string) error {
	if r.DryRun || !r.isPart() {
		return nil
	}

	if err := os.WriteFile(r.progressFile(0, event), nil, 0o644); err != nil {
		return fmt.Errorf("this script records its progress next to itself, so use sudo, or copy its whole directory to a writable place: %w", err)
	}
	return nil
}

func (r *run) finishScript() error {
	if err := r.recordProgress("done"); err != nil {
		return err
	}

	if next := r.nextScript(); next != "" && !r.DryRun {
		r.say("Next, on the machines that it names: %s", next)
	}
	return nil
}
