package platform

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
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
	// PlanID is the ID of the plan being printed, if any.
	PlanID string

	observedForm     Form
	isDataDirAssumed bool // see [WithAssumedDataDir]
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

// IsStaticPod reports whether a manifest starts the member.
func IsStaticPod(s Site) bool { return s.Name.platform().Manifest != "" }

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

// JournalUnit returns the systemd unit whose journal holds the member's log, or "" if the log is elsewhere.
func JournalUnit(s Site) string {
	if !strings.HasPrefix(s.Log()[0], "journalctl ") {
		return ""
	}
	return s.unit()
}

// Stop returns the commands that stop the member and keep it stopped.
func (s Site) Stop() []string {
	if IsStaticPod(s) { // Its manifest must be parked, and the pod awaited.
		return []string{s.Step(step.Stop).Call()}
	}
	return s.fillPlaceholders(s.Name.platform().Stop)
}

// Start returns the commands that undo Stop. They do not wait for the member.
func (s Site) Start() []string { return s.fillPlaceholders(s.Name.platform().Start) }

func (s Site) unit() string { return cmp.Or(s.Unit, s.Name.platform().Unit) }

func (s Site) manifest() string { return cmp.Or(s.Manifest, s.Name.platform().Manifest) }

// StartAndWait is like Start, but lets systemctl wait for the unit. Use it only for a member that can become
// ready without its peers.
func (s Site) StartAndWait() []string {
	return lists.Map(s.Start(), strings.NewReplacer("systemctl start --no-block", "systemctl start").Replace)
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

// ReloadHint follows advice that changes a setting but has no commands.
const ReloadHint = "After editing a systemd unit, run systemctl daemon-reload."

// AfterEdit returns start for a member whose settings the operator may have just changed. Without a reload, systemd
// would start the unit as it was before.
func AfterEdit(start func(Site) []string) func(Site) []string {
	return func(s Site) []string { return slices.Concat(s.Reload(), start(s)) }
}

// RetryLoop returns a shell loop that retries command for at least a minute, until it succeeds. On timeout it
// prints only the last error. The command's stdin is /dev/null, because any prompts would be hidden along
// with its output.
func RetryLoop(command string) string {
	return "(for _ in $(seq 60); do error=$(" + command + ` 2>&1 >/dev/null </dev/null) && exit; sleep 1; done; ` +
		`printf 'The wait has timed out. %s\n' "$error" >&2; false)`
}

// Do returns a step with the commands for this site.
func (s Site) Do(text string, commands func(Site) []string) display.Step {
	return display.Do(text, commands(s)...)
}

// fillPlaceholders fills in all placeholders in one pass, so that braces within a path are not expanded again. more has
// further pairs of a placeholder and its value.
func (s Site) fillPlaceholders(commands []string, more ...string) []string {
	rootFlag := ""
	if root := s.rancherRoot(); root+rancherEtcdSubdir != s.Name.platform().DataDir {
		rootFlag = " --data-dir=" + quoted(root)
	}

	manifest := s.manifest()
	names := strings.NewReplacer(append(more, "{unit}", quoted(s.unit()), "{root}", rootFlag,
		"{parked}", quoted(Parked+"/"+path.Base(manifest)), "{manifests}", quoted(path.Dir(manifest)))...)
	return lists.Map(commands, names.Replace)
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
