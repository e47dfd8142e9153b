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
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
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
	relative, err := filepath.Rel(local.ResolvePath(dir), local.ResolvePath(d.path))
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

// write writes the scripts. It prints their outline, the warnings and how to run them, as shell comments.
func (d *scriptDir) write(stdout io.Writer, plan printedPlan, warnings string) error {
	origin, err := scriptOrigin(plan.site)
	if err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	files := step.ScriptFiles(plan.site.PlanID, plan.steps, origin)

	if err := d.requireNoPlan(); err != nil { // Another plan may have arrived while this one was being made.
		return err
	}
	if err := d.create(files); err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	if err := d.copyBinary(); err != nil {
		warnings += shellComment(fmt.Sprintf("Warning: etcd-monitor was not copied to %s: %v. Each machine needs this version in PATH.", d.path, err))
	}

	var outline []string
	for i, n := range step.Number(plan.steps, 1) {
		prefix := "Step "
		if n.Part > 0 {
			prefix = "  "
		}
		if whole, _, _ := strings.Cut(n.Number, "."); n.Part == 1 {
			outline = append(outline, "Step "+whole+", "+n.Whole.Outline)
		}
		outline = append(outline, prefix+n.Number+", "+n.Outline+" ["+files[i].Name+"]")
	}

	_, err = io.WriteString(stdout, plan.heading(outline)+"\n"+warnings+plan.preparation()+"\n"+d.formatUsage(plan.site, files[0].Name))
	return err
}

// copyBinary puts this program next to the scripts, so that the directory is all that a machine needs.
func (d *scriptDir) copyBinary() error {
	path, err := os.Executable()
	if err != nil {
		return err
	}
	self, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = self.Close() }()

	own, err := self.Stat()
	if err != nil {
		return err
	}
	name := filepath.Join(d.path, "etcd-monitor")
	if there, err := os.Stat(name); err == nil && os.SameFile(own, there) {
		return nil
	}
	if space, isKnown := disk.Of(d.path); isKnown && space.Free-own.Size() < etcdReserve {
		return errors.New("its disk is nearly full")
	}
	return writeNew(name, self, 0o755)
}

// writeNew writes a file that must not exist yet. It leaves no incomplete one behind.
func writeNew(name string, content io.Reader, mode fs.FileMode) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}

	_, err = io.Copy(f, content)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return nil
}

// etcdReserve is the room, in bytes, that the copy of the binary leaves: the disk may be etcd's, and a restore needs it.
const etcdReserve = 256 << 20

// create writes all files or none, because half a plan would stop a cluster without starting it again. The files are
// readable by all, so that the operator can copy what sudo has written.
func (d *scriptDir) create(files []step.ScriptFile) error {
	if err := os.MkdirAll(d.path, 0o755); err != nil {
		return err
	}

	// The first step comes last, so that a killed process leaves no plan that can be started.
	for i, file := range slices.Backward(files) {
		if err := writeNew(filepath.Join(d.path, file.Name), strings.NewReader(file.Content), 0o644); err != nil {
			for _, written := range files[i+1:] {
				err = errors.Join(err, os.Remove(filepath.Join(d.path, written.Name)))
			}
			return err
		}
	}
	return nil
}

func (d *scriptDir) formatUsage(site platform.Site, first string) string {
	lines := []string{
		"The scripts are in " + d.path + ". Copy that directory to the machines, and read the comment at the top of each script.",
		"Run them in order. Start a step only when the one before has succeeded on all of its machines. Begin with:",
		"  " + "sudo sh " + display.ShellQuote(asOperand(filepath.ToSlash(filepath.Join(d.path, first)))),
		"With --dry-run, a script only checks. If it needs a value or a confirmation, it exits and prints the argument to add.",
	}
	if site.StopByHand() != "" && !platform.RecoversRemotely(site) {
		lines = append(lines, "The scripts cannot stop or start etcd. When one asks you to stop it: "+site.StopByHand())
	}
	return shellComment(strings.Join(lines, "\n"))
}

// formatFileToCopy returns a comment that names the file that the members need for a restore. It returns "" if the
// platform has its own procedure.
func formatFileToCopy(r snapshot.Restore) string {
	if platform.HasOwnProcedures(r.Site) {
		return ""
	}

	file := r.MembersFile()
	if absolute, err := filepath.Abs(file); err == nil { // scriptOrigin reports the error.
		file = absolute
	}
	return shellComment("Before its own step, each member needs a copy of " + file + " at that path.")
}

// scriptOrigin returns what the scripts need from this shell, because sudo does not pass it on. It includes no secret.
func scriptOrigin(site platform.Site) (step.Script, error) {
	dir, err := os.Getwd()
	if err != nil {
		return step.Script{}, err
	}
	origin := step.Script{Dir: dir}

	// A program that is missing here may be installed on the members, and each script checks for those that it needs.
	for program := range strings.FieldsSeq("systemctl crictl docker k3s rke2 rke2-killall.sh rke k0s talosctl etcd-manager-ctl") {
		if file, err := exec.LookPath(program); err == nil && !slices.Contains(origin.Path, filepath.Dir(file)) {
			origin.Path = append(origin.Path, filepath.Dir(file))
		}
	}

	for _, name := range []string{"HOME", "TALOSCONFIG", "AWS_PROFILE"} {
		if value := os.Getenv(name); value != "" && platform.RecoversRemotely(site) {
			origin.Env = append(origin.Env, name+"="+value)
		}
	}
	return origin, nil
}
