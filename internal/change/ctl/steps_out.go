package ctl

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// scriptDir is the value of --out: the directory that receives a plan's steps as scripts.
type scriptDir struct {
	path  string
	given bool
}

func (d *scriptDir) addFlag(cmd *kingpin.CmdClause) {
	cmd.Flag("out", "Write each step as a script to this directory, and print only an outline. The directory must not contain an earlier plan.").
		PlaceHolder("DIR").IsSetByUser(&d.given).StringVar(&d.path)
}

// check rejects an unsuitable --out before the plan is made, which can take long. output is the --write-out format.
func (d *scriptDir) check(output string, site platform.Site) error {
	switch {
	case !d.given:
		return nil
	case d.path == "", strings.HasPrefix(d.path, "~"):
		return cli.UsageError(fmt.Errorf("--out: %q is not a directory: specify the full path", d.path))
	case output == "json":
		return cli.UsageError(errors.New("--out cannot be combined with --write-out=json"))
	case d.isWithin(platform.MovedDirectory(site)), d.isWithin(site.Data() + snapshot.StageDir):
		return cli.UsageError(fmt.Errorf("--out: %s is inside etcd's data, which the steps move: choose another directory", d.path))
	}
	return d.requireNoPlan()
}

func (d *scriptDir) isWithin(dir string) bool {
	relative, err := filepath.Rel(resolvePath(dir), resolvePath(d.path))
	return err == nil && filepath.IsLocal(relative)
}

// requireNoPlan fails if the directory has a script of any plan. Even if no name collided, the operator could mix the two.
func (d *scriptDir) requireNoPlan() error {
	entries, err := os.ReadDir(d.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("--out: %w", err)
	}

	script := regexp.MustCompile(`^[\d.]+-.+\.sh$`)
	for _, entry := range entries {
		if script.MatchString(entry.Name()) {
			return fmt.Errorf("--out: %s already contains a plan (%s): choose another directory", d.path, entry.Name())
		}
	}
	return nil
}

// writeSteps writes the scripts. It prints their outline, the warnings and how to run them, as shell comments.
func (d *scriptDir) writeSteps(stdout io.Writer, lost, warnings string, site platform.Site, steps []display.Step, notes ...string) error {
	origin, err := scriptOrigin(site)
	if err != nil {
		return fmt.Errorf("--out: %w", err)
	}

	digits := len(strconv.Itoa(len(steps))) // Equal widths make ls list the files in order.
	number := func(i int) string { return fmt.Sprintf("%0*d", digits, i+1) }
	for i, step := range steps {
		origin.Scripts = append(origin.Scripts, platform.ScriptNames(number(i), step)...)
	}

	var all []platform.ScriptFile
	var listed []display.Step
	for i, step := range steps {
		files := origin.ScriptFiles(number(i), step)
		all = append(all, files...)
		listed = append(listed, withFileNames(step, files))
	}

	if err := d.requireNoPlan(); err != nil { // Another plan may have arrived while this one was being made.
		return err
	}
	if err := d.create(all); err != nil {
		return fmt.Errorf("--out: %w", err)
	}

	_, err = io.WriteString(stdout, formatOutline(lost, listed, notes)+"\n"+warnings+formatPreparation(site)+"\n"+d.formatUsage(site, all[0].Name))
	return err
}

// withFileNames returns a copy of step whose outlines end with the names of its files.
func withFileNames(step display.Step, files []platform.ScriptFile) display.Step {
	if len(step.Parts) == 0 {
		step.Outline += " [" + files[0].Name + "]"
	}

	step.Parts = slices.Clone(step.Parts)
	for i := range step.Parts {
		step.Parts[i].Outline += " [" + files[i].Name + "]"
	}
	return step
}

// create writes all files or none, because half a plan would stop a cluster without starting it again. The files are
// readable by all, so that the operator can copy what sudo has written.
func (d *scriptDir) create(files []platform.ScriptFile) (err error) {
	if err := os.MkdirAll(d.path, 0o755); err != nil {
		return err
	}

	var created []string
	defer func() {
		if err == nil {
			return
		}
		for _, name := range created {
			err = errors.Join(err, os.Remove(name))
		}
	}()

	// The first step comes last, so that a killed process leaves no plan that can be started.
	for _, file := range slices.Backward(files) {
		f, err := os.OpenFile(filepath.Join(d.path, file.Name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
		if err != nil {
			return err
		}
		created = append(created, f.Name())

		_, err = f.WriteString(file.Content)
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
	}
	return nil
}

func (d *scriptDir) formatUsage(site platform.Site, first string) string {
	lines := []string{
		"The scripts are in " + d.path + ". Copy that directory to the machines, and read the comment at the top of each script.",
		"Run them in order. Start a step only when the one before has succeeded on all of its machines. Begin with:",
		"  " + platform.Call("sudo sh", asOperand(filepath.ToSlash(filepath.Join(d.path, first)))),
		"If a script needs a value or a confirmation, it exits and prints the argument to add.",
	}
	if site.StopsInWords() && !platform.RecoversRemotely(site) {
		lines = append(lines, "The scripts cannot stop or start etcd. When one asks you to stop it: "+strings.TrimPrefix(site.Stop()[0], "# "))
	}
	return shellComment(strings.Join(lines, "\n"))
}

// formatFileToCopy returns a comment that names the file that the members need for a restore. It returns "" if the
// platform has its own procedure.
func formatFileToCopy(site platform.Site, r snapshot.Restore) string {
	if _, own := site.Restore(r.File); own {
		return ""
	}

	file := r.MembersFile()
	if absolute, err := filepath.Abs(file); err == nil { // scriptOrigin reports the error.
		file = absolute
	}
	return shellComment("Before its own step, each member needs etcdutl and a copy of " + file + " at that path.")
}

// scriptOrigin returns what the scripts need from this shell, because sudo does not pass it on. It includes no secret.
func scriptOrigin(site platform.Site) (platform.Origin, error) {
	dir, err := os.Getwd()
	if err != nil {
		return platform.Origin{}, err
	}
	origin := platform.Origin{Site: site, Dir: dir}

	// A program that is missing here may be installed on the members, and each script checks for those that it needs.
	if self, err := os.Executable(); err == nil {
		origin.Path = append(origin.Path, filepath.Dir(self))
	}
	for _, program := range append(platform.Programs(), "crictl", "curl", "etcdctl") {
		if file, err := exec.LookPath(program); err == nil && !slices.Contains(origin.Path, filepath.Dir(file)) {
			origin.Path = append(origin.Path, filepath.Dir(file))
		}
	}

	for _, name := range []string{"HOME", "TALOSCONFIG", "AWS_PROFILE"} {
		if value := os.Getenv(name); value != "" {
			origin.Env = append(origin.Env, name+"="+value)
		}
	}
	return origin, nil
}
