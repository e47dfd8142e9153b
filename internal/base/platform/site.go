package platform

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Site is a platform with the paths of one member. What is empty has the default of the platform, and
// the zero Site is an unknown platform.
type Site struct {
	Name                    Name
	Unit, Manifest, DataDir string
	// ConfigFile is etcd's --config-file, if a command can append a key to it. With one, etcd ignores all flags and variables.
	ConfigFile string
	// ServerConfig is the configuration file of k3s or RKE2, if that is known.
	ServerConfig string
	// WALDir is etcd's --wal-dir, if the member is known to have one.
	WALDir string
	// PlanID is that of the plan that is being printed, if any; see [Mark].
	PlanID string

	seenForm Form
}

// Hint belongs to steps that are printed for an unknown platform.
const Hint = "The platform that starts etcd is unknown. Pass --platform to get the commands for your platform: see " +
	"https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/platforms.md"

// Known reports whether the platform is known.
func (s Site) Known() bool { return s.Name.row() != &unknown }

// Title returns the name of the platform for a sentence; "" if it is unknown.
func (s Site) Title() string { return s.Name.row().Title }

// Caveat says how far the steps can be trusted; "" if our tests run them.
func (s Site) Caveat() string {
	switch p := s.Name.row(); {
	case !s.Known():
		return Hint
	case !p.WasRun:
		return "The steps for " + p.Title + " are based on its source and manual but have never been run in our tests. " +
			"Compare them with the manual for your version."
	}
	return ""
}

// Data returns the data directory.
func (s Site) Data() string { return cmp.Or(s.DataDir, s.Name.row().DataDir, UsualDataDir) }

// Configure says where flags belong; "" if that is unknown.
func (s Site) Configure() string {
	if s.ConfigFile != "" {
		return "Flags are keys in " + s.ConfigFile + "."
	}
	return strings.ReplaceAll(s.Name.row().Configure, "{config}", cmp.Or(s.ServerConfig, "/etc/rancher/"+string(s.Name)+"/config.yaml"))
}

// Status returns the commands that show whether the member runs.
func (s Site) Status() []string { return s.fill(s.Name.row().Status) }

// Log returns the commands that explain the log of the member.
func (s Site) Log() []string { return s.fill(s.Name.row().Log) }

// Stop returns the commands that stop the member, and keep it stopped. Static pods beside it are
// named without .yaml.
func (s Site) Stop(otherPods ...string) []string {
	return slices.Concat(s.forPods(otherPods, park), s.fill(s.Name.row().Stop))
}

// Start returns the commands that undo Stop. They do not wait for the member.
func (s Site) Start(otherPods ...string) []string {
	return slices.Concat(s.fill(s.Name.row().Start), s.forPods(otherPods, "[ ! -e {parked} ] || "+unpark))
}

// forPods returns a command for each of these static pods, if the member is one too.
func (s Site) forPods(pods []string, command string) (commands []string) {
	if s.Name.row().Manifest == "" {
		return nil
	}

	for _, pod := range pods {
		other := Site{Name: s.Name, Manifest: path.Dir(s.manifest()) + "/" + pod + ".yaml"}
		commands = append(commands, other.fill([]string{command})...)
	}
	return commands
}

func (s Site) manifest() string { return cmp.Or(s.Manifest, s.Name.row().Manifest) }

// StartAndWait is Start for a member that needs no other one to become ready.
func (s Site) StartAndWait() []string {
	commands := s.Start()
	for i := range commands {
		commands[i] = strings.Replace(commands[i], "systemctl start --no-block", "systemctl start", 1)
	}
	return commands
}

// Resume returns the commands that start a member which has ended by itself.
func (s Site) Resume() []string {
	if p := s.Name.row(); p.Resume != nil {
		return s.fill(p.Resume)
	}
	return s.Start()
}

// Reload returns the commands that make a changed definition count at the next start.
func (s Site) Reload() []string { return s.fill(s.Name.row().Reload) }

// Renew returns the commands that replace expired certificates of the member; none if the platform does not.
func (s Site) Renew() []string { return s.fill(s.Name.row().Renew) }

// Restart returns the commands that stop and start the member.
func (s Site) Restart() []string {
	if stop := s.Stop(); slices.Equal(stop, s.fill([]string{"systemctl stop {unit}"})) {
		return s.fill([]string{"systemctl restart {unit}"})
	}
	return slices.Concat(s.Stop(), s.Start())
}

// StartForced is [Site.ForceNewCluster] for the member of this host, and leaves nothing to do afterwards.
// Programs reach it through the exported benchmark.Config.
func (s Site) StartForced() (start, afterwards []string) {
	return s.ForceNewCluster("etcd-monitor ctl --local get any-key"), nil
}

// ForceNewCluster returns the commands that start the stopped member once with --force-new-cluster. They take the flag
// away even if the start fails. The command answers succeeds once the member serves requests.
func (s Site) ForceNewCluster(answers string) []string {
	const variable = "ETCD_FORCE_NEW_CLUSTER"
	switch p := s.Name.row(); {
	case p.Manifest != "":
		// The kubelet reports no start, and restarts the pod when the flag is gone.
		force := s.fill([]string{`sed 's/^\( *- \)etcd$/&\n\1--force-new-cluster/' {parked} > {manifest}`})[0]
		return []string{
			s.fill([]string{`sed -i --follow-symlinks '/^ *- --force-new-cluster/d' {parked}`})[0],
			finally(s.Start()[0], force, Await(answers)),
		}
	case p.Unit != "" && s.ConfigFile != "":
		// The file may have the key already, with the value false, or from an earlier attempt. A unit of
		// Type=simple counts as started before etcd has read the file.
		file := quoted(s.ConfigFile)
		remove := "sed -i --follow-symlinks /^force-new-cluster:/d " + file
		force := `sed -i --follow-symlinks "\$a force-new-cluster: true" ` + file
		return []string{remove, finally(remove, force, s.StartAndWait()[0], Await(answers))}
	case p.Unit != "":
		return []string{finally("systemctl unset-environment "+variable, "systemctl set-environment "+variable+"=true", s.StartAndWait()[0])}
	}
	return []string{"# Start etcd with --force-new-cluster, for one start only: set " + Settings(s, "force-new-cluster=true") + ", and remove it afterwards."}
}

// finally returns a command that runs undo after the others, also if they fail or are interrupted.
func finally(undo string, commands ...string) string {
	lines := []string{"trap " + quoted(undo+" || exit 1") + " EXIT", "trap 'exit 1' HUP INT TERM"}
	for _, command := range commands {
		lines = append(lines, command+" || exit")
	}
	return "(\n" + strings.Join(display.Indented(lines...), "\n") + "\n)"
}

// Await returns a command that repeats another until it succeeds, for at least a minute. It prints only the last
// error, if it gives up. The command gets no input, because its questions would be hidden too.
func Await(command string) string {
	return "(for _ in $(seq 60); do error=$(" + command + ` 2>&1 >/dev/null </dev/null) && exit; sleep 1; done; ` +
		`printf 'The wait has timed out. %s\n' "$error" >&2; false)`
}

// Restore returns how the platform restores a backup; ok is false if etcd's own commands do that.
func (s Site) Restore(file string) (_ display.Step, ok bool) {
	return OwnRestore(s, Backup{File: file}, nil)
}

// Recover is like Restore, for going on from the data of one member after the quorum is lost.
func (s Site) Recover() (_ display.Step, ok bool) { return OwnRecovery(s, 0, nil) }

// Replace is like Restore, for replacing a member while the others have a quorum.
func (s Site) Replace() (_ display.Step, ok bool) { return s.own(s.Name.row().Replace, ownInput{}) }

// Do returns a step with the commands for this site. If its platform is unknown, the released
// fields of JSON keep those for systemd.
func (s Site) Do(text string, commands func(Site) []string) display.Step {
	step := display.Do(text, commands(s)...)
	if !s.Known() {
		step.Released = commands(Site{Name: Systemd, DataDir: s.DataDir})
	}
	return step
}

func (s Site) fill(commands []string) []string {
	manifest := s.manifest()
	return s.replace(commands,
		"{manifest}", quoted(manifest), "{parked}", quoted(Parked+"/"+path.Base(manifest)), "{manifests}", quoted(path.Dir(manifest)))
}

// replace fills in all names in one pass, so that a path with braces stays what it is.
func (s Site) replace(commands []string, more ...string) (filled []string) {
	rootFlag := ""
	if root := s.rancherRoot(); root+inRancher != s.Name.row().DataDir {
		rootFlag = " --data-dir=" + quoted(root)
	}

	names := strings.NewReplacer(append(more, "{unit}", quoted(cmp.Or(s.Unit, s.Name.row().Unit)), "{root}", rootFlag)...)
	for _, command := range commands {
		filled = append(filled, names.Replace(command))
	}
	return filled
}

// rancherRoot returns the data directory of k3s or RKE2, which has that of etcd within it. Any other path must not
// lead to moving what is above it.
func (s Site) rancherRoot() string {
	if root, ok := strings.CutSuffix(s.Data(), inRancher); ok {
		return root
	}
	return strings.TrimSuffix(s.Name.row().DataDir, inRancher)
}

func quoted(word string) string { return display.ShellQuote(word) }
