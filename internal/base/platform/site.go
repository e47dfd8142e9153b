package platform

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Site is a platform together with one member's paths. Empty fields use the platform's defaults. The zero
// value is an unknown platform.
type Site struct {
	Name                    Name
	Unit, Manifest, DataDir string
	// ConfigFile is the path of etcd's --config-file. It is set only if a shell command can append a setting
	// to the file. When etcd has a configuration file, it ignores all flags and environment variables.
	ConfigFile string
	// ServerConfig is the configuration file of k3s or RKE2, if that is known.
	ServerConfig string
	// WALDir is etcd's --wal-dir, if the member is known to have one.
	WALDir string
	// PlanID is the ID of the plan being printed, if any; see [Mark].
	PlanID string

	observedForm Form
	dataDirFlag  string // see [WithAssumedDataDir]
}

// UnknownHint is printed with the steps when the platform is unknown.
const UnknownHint = "The platform that starts etcd is unknown. Pass --platform to get the commands for your platform: see " +
	"https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/platforms.md"

// Known reports whether the platform is known.
func (s Site) Known() bool { return s.Name.platform() != &unknownPlatform }

// Title returns the platform's display name, or "" if the platform is unknown.
func (s Site) Title() string { return s.Name.platform().Title }

// Caveat returns a warning that the platform is unknown or its steps are untested, or "" if our tests run the steps.
func (s Site) Caveat() string {
	switch p := s.Name.platform(); {
	case !s.Known():
		return UnknownHint
	case !p.Tested:
		return "The steps for " + p.Title + " are based on its source and manual but have never been run in our tests. " +
			"Compare them with the manual for your version."
	}
	return ""
}

// Data returns the data directory.
func (s Site) Data() string { return cmp.Or(s.DataDir, s.Name.platform().DataDir, DefaultDataDir) }

// InVolume reports whether the data is in a container's volume, at an unknown path on the host.
func InVolume(s Site) bool { return s.DataDir == "" && (s.Name == Pod || s.Name == Compose) }

// Manages reports whether the platform adds members, writes their settings and issues their certificates.
func Manages(s Site) bool { return s.Name.platform().Replace.text != "" }

// Configure returns a sentence that tells the user where to set etcd's flags, or "" if that is unknown.
func (s Site) Configure() string {
	if s.ConfigFile != "" {
		return "Flags are keys in " + s.ConfigFile + "."
	}
	return strings.ReplaceAll(s.Name.platform().Configure, "{config}", cmp.Or(s.ServerConfig, "/etc/rancher/"+string(s.Name)+"/config.yaml"))
}

// Status returns the commands that show whether the member is running.
func (s Site) Status() []string { return s.fillPlaceholders(s.Name.platform().Status) }

// Log returns the commands that run etcd-monitor explain on the member's log.
func (s Site) Log() []string { return s.fillPlaceholders(s.Name.platform().Log) }

// Stop returns the commands that stop the member and keep it stopped. otherPods lists other static pods to
// stop with it, by manifest name without .yaml.
func (s Site) Stop(otherPods ...string) []string {
	commands := slices.Concat(s.forPods(otherPods, parkManifest), s.fillPlaceholders(s.Name.platform().Stop))
	if IsStaticPod(s) {
		commands = append(commands, s.awaitPodExit())
	}
	return commands
}

// Start returns the commands that undo Stop. They do not wait for the member.
func (s Site) Start(otherPods ...string) []string {
	own, others := s.fillPlaceholders(s.Name.platform().Start), s.forPods(otherPods, unparkIfParked)
	if len(others) > 0 { // An earlier attempt may have ended between two manifests.
		own = s.fillPlaceholders([]string{"[ -e {parked} ] || test -e {manifest}", unparkIfParked})
	}
	return append(own, others...)
}

const unparkIfParked = "[ ! -e {parked} ] || " + unparkManifest

// forPods expands command once for each of the given static pods. It returns nil unless the member is itself
// a static pod.
func (s Site) forPods(pods []string, command string) (commands []string) {
	if s.Name.platform().Manifest == "" {
		return nil
	}

	for _, pod := range pods {
		other := Site{Name: s.Name, Manifest: path.Dir(s.manifest()) + "/" + pod + ".yaml"}
		commands = append(commands, other.fillPlaceholders([]string{command})...)
	}
	return commands
}

func (s Site) unit() string { return cmp.Or(s.Unit, s.Name.platform().Unit) }

func (s Site) manifest() string { return cmp.Or(s.Manifest, s.Name.platform().Manifest) }

// StartAndWait is like Start, but lets systemctl wait for the unit. Use it only for a member that can become
// ready without its peers.
func (s Site) StartAndWait() []string {
	commands := s.Start()
	for i := range commands {
		commands[i] = strings.Replace(commands[i], "systemctl start --no-block", "systemctl start", 1)
	}
	return commands
}

// Resume returns the commands that restart a member that exited on its own.
func (s Site) Resume() []string {
	if p := s.Name.platform(); p.Resume != nil {
		return s.fillPlaceholders(p.Resume)
	}
	return s.Start()
}

// Reload returns the commands that make a changed service definition take effect at the next start.
func (s Site) Reload() []string { return s.fillPlaceholders(s.Name.platform().Reload) }

// Renew returns the commands that replace the member's expired certificates, or nil if the platform has no
// such commands.
func (s Site) Renew() []string { return s.fillPlaceholders(s.Name.platform().Renew) }

// Restart returns the commands that stop and start the member.
func (s Site) Restart() []string {
	if stop := s.Stop(); slices.Equal(stop, s.fillPlaceholders([]string{"systemctl stop {unit}"})) {
		return s.fillPlaceholders([]string{"systemctl restart {unit}"})
	}
	return slices.Concat(s.Stop(), s.Start())
}

// ForceNewCluster returns the commands that start the stopped member once with --force-new-cluster. They
// remove the flag again even if the start fails. readyCheck is a command that succeeds once the member is
// serving requests.
func (s Site) ForceNewCluster(readyCheck string) []string {
	start, _ := ForcedStart(s, readyCheck)
	return start
}

// ForcedStart is like [Site.ForceNewCluster], but also returns the commands that remove the flag if those were killed.
func ForcedStart(s Site, readyCheck string) (start, undo []string) {
	switch p := s.Name.platform(); {
	case p.Manifest != "" && s.ConfigFile == "":
		// Removing the flag makes the kubelet restart the pod, so etcd must have started first. The kubelet
		// does not report that, so poll readyCheck.
		force := addForceFlag() + s.fillPlaceholders([]string{" {parked} > {manifest}"})[0]
		return []string{
			s.fillPlaceholders([]string{removeForceFlag})[0],
			withCleanup(s.Start()[0], force, RetryLoop(readyCheck)),
		}, s.fillPlaceholders([]string{"[ ! -e {manifest} ] || " + unparkIfParked})
	case (p.Unit != "" || p.Manifest != "") && s.ConfigFile != "":
		// First remove any force-new-cluster line, which may be set to false or left by an earlier attempt.
		// Poll readyCheck too, because systemd considers a Type=simple unit started before etcd has read the
		// file.
		file := quoted(s.ConfigFile)
		remove := "sed -i --follow-symlinks /^force-new-cluster:/d " + file
		force := `sed -i --follow-symlinks "\$a force-new-cluster: true" ` + file
		return []string{remove, withCleanup(remove, force, s.StartAndWait()[0], RetryLoop(readyCheck))}, []string{remove}
	case p.Unit != "":
		return s.forceUnit()
	}
	return []string{"# Start etcd with --force-new-cluster, for one start only: set " + Settings(s, "force-new-cluster=true") + ", and remove it afterwards."}, nil
}

// withCleanup returns a subshell that runs commands and then undo, even if the commands fail or are interrupted.
func withCleanup(undo string, commands ...string) string {
	lines := []string{"trap " + quoted(undo+" || exit 1") + " EXIT", "trap 'exit 1' HUP INT TERM"}
	for _, command := range commands {
		lines = append(lines, command+" || exit")
	}
	return "(\n" + strings.Join(display.Indented(lines...), "\n") + "\n)"
}

// RetryLoop returns a shell loop that retries command for at least a minute, until it succeeds. On timeout it
// prints only the last error. The command's stdin is /dev/null, because any prompts would be hidden along
// with its output.
func RetryLoop(command string) string {
	return "(for _ in $(seq 60); do error=$(" + command + ` 2>&1 >/dev/null </dev/null) && exit; sleep 1; done; ` +
		`printf 'The wait has timed out. %s\n' "$error" >&2; false)`
}

// Restore returns the platform's own procedure for restoring a backup. ok is false if the generic etcd
// commands apply.
func (s Site) Restore(file string) (_ display.Step, ok bool) {
	return NativeRestore(s, Backup{File: file}, nil)
}

// Recover is like Restore, but for rebuilding the cluster from one member's data after the quorum is lost.
func (s Site) Recover() (_ display.Step, ok bool) { return NativeRecovery(s, 0, Roles{}, nil) }

// Replace returns the platform's own steps for replacing a member while the others have a quorum, or nil if the generic
// etcd commands apply.
func (s Site) Replace() []display.Step { return s.expandToSteps(s.Name.platform().Replace) }

// Do returns a step with the commands for this site.
func (s Site) Do(text string, commands func(Site) []string) display.Step {
	return display.Do(text, commands(s)...)
}

func (s Site) fillPlaceholders(commands []string) []string {
	manifest := s.manifest()
	return s.replacePlaceholders(commands,
		"{manifest}", quoted(manifest), "{parked}", quoted(Parked+"/"+path.Base(manifest)), "{manifests}", quoted(path.Dir(manifest)))
}

// replacePlaceholders fills in all placeholders in one pass, so that braces within a path are not expanded again.
func (s Site) replacePlaceholders(commands []string, more ...string) (filled []string) {
	rootFlag := ""
	if root := s.rancherRoot(); root+rancherEtcdSubdir != s.Name.platform().DataDir {
		rootFlag = " --data-dir=" + quoted(root)
	}

	names := strings.NewReplacer(append(more, "{unit}", quoted(s.unit()), "{root}", rootFlag)...)
	for _, command := range commands {
		filled = append(filled, names.Replace(command))
	}
	return filled
}

// rancherRoot returns the k3s or RKE2 data directory, which contains etcd's data directory. If etcd's path
// does not have the expected suffix, it returns the platform's default, so that an unrelated parent directory
// is never moved.
func (s Site) rancherRoot() string {
	if root, ok := strings.CutSuffix(s.Data(), rancherEtcdSubdir); ok {
		return root
	}
	return strings.TrimSuffix(s.Name.platform().DataDir, rancherEtcdSubdir)
}

func quoted(word string) string { return display.ShellQuote(word) }
