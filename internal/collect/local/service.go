package local

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// service is the resolved command line and environment of a unit.
type service struct {
	command      []host.Word
	execPrefixes string // the special prefixes of ExecStart=, such as "-" or "+"
	environment  variables
	env          *environment
	files        []string // the unit, drop-in and environment files that were read
	flaws        []host.Flaw
}

// setBySystemd are the variables that systemd may set by itself (systemd.exec(5), "Environment Variables in
// Spawned Processes").
var setBySystemd = strings.Fields(`PATH LANG USER LOGNAME HOME SHELL TERM TMPDIR INVOCATION_ID XDG_RUNTIME_DIR NOTIFY_SOCKET
	RUNTIME_DIRECTORY STATE_DIRECTORY CACHE_DIRECTORY LOGS_DIRECTORY CONFIGURATION_DIRECTORY CREDENTIALS_DIRECTORY`)

// serviceOf resolves a unit's environment and substitutes it into the command line (systemd.service(5),
// "Command lines").
func (m *machine) serviceOf(u *unit) service {
	s := service{files: slices.Clone(u.files), env: newEnvironment()}
	env := s.env
	env.presumed = u.hasUnreadFile
	env.incomplete = m.systemdEnv.incomplete || u.runsScripts() || u.last("PAMName").Text != ""

	for _, w := range m.systemdEnv.all() {
		w.Unresolved = w.Unresolved || u.runsScripts() // The scripts may call systemctl set-environment.
		env.set(w)
	}
	env.setUnknown(host.Origin{}, setBySystemd...)
	for _, name := range u.words("PassEnvironment") {
		env.setUnknown(name.Origin, name.Text)
	}

	for _, w := range u.words("Environment") {
		if isAssignment(w) {
			env.set(w)
		}
	}
	m.readEnvironmentFiles(u, &s)

	for _, w := range u.words("UnsetEnvironment") {
		if name, _, ifEqual := strings.Cut(w.Text, "="); ifEqual {
			env.setUnknown(w.Origin, name)
		} else {
			delete(env.index, name)
		}
	}

	s.readCommand(splitWords(u.last("ExecStart")))
	s.environment = env.all()
	return s
}

func (m *machine) readEnvironmentFiles(u *unit, s *service) {
	const maxFiles = 16
	named, read, size := u.service["EnvironmentFile"], 0, 0
	if len(named) > maxFiles {
		named, s.env.presumed = nil, true
	}

	for _, line := range named {
		pattern, optional := strings.CutPrefix(line.Text, "-")
		files := glob(pattern)
		if _, err := os.Stat(pattern); errors.Is(err, fs.ErrPermission) {
			files = []string{pattern}
		}

		switch missing := len(files) == 0; {
		case strings.Contains(pattern, unresolved), missing && isVolatilePath(pattern), missing && optional && u.runsScripts(), u.mayWrite(pattern):
			s.env.presumed = true
		case missing && !optional:
			s.flaws = append(s.flaws, host.Flaw{
				Origin: line.Origin, Text: "its environment file " + pattern + " is missing", Fatal: true,
				Mend: "Restore " + pattern + ", or correct EnvironmentFile= in " + line.Origin.String() + ".",
			})
			s.env.presumed = true
		}

		for _, file := range files {
			if read++; read > maxFiles || size > maxFileSize {
				s.env.presumed = true
				return
			}

			text, ok := m.readDefinition(file)
			if !ok { // A file that was not read could set any variable.
				s.env.presumed = true
			}
			size += len(text)

			variables, flaws := parseEnvironment(file, text)
			s.env.set(variables...)
			s.flaws = append(s.flaws, flaws...)
			s.files = append(s.files, file)
		}
	}
}

func (s *service) readCommand(written []host.Word) {
	if len(written) == 0 {
		return
	}
	program, args := written[0], written[1:]
	program.Text = strings.TrimLeft(program.Text, "@-:+!|")
	s.command, s.execPrefixes = []host.Word{program}, strings.TrimSuffix(written[0].Text, program.Text)

	if strings.Contains(s.execPrefixes, "@") { // With "@", systemd passes the first argument as argv[0].
		args = args[min(len(args), 1):]
	}
	s.env.presumed = s.env.presumed || strings.Contains(s.execPrefixes, "|") // With "|", the user's shell runs the command.

	for _, w := range args {
		switch name, whole := strings.CutPrefix(w.Text, "$"); {
		case strings.Contains(s.execPrefixes, ":"):
			s.command = append(s.command, w)
		case whole && !strings.HasPrefix(name, "{") && !strings.HasPrefix(name, "$"):
			value := s.env.resolveVariable(name, variableName.MatchString(name))
			if value.Origin.File == "" { // An unknown variable has no definition to point to.
				value.Origin = w.Origin
			}
			s.command = append(s.command, splitWords(value)...)
		default:
			s.command = append(s.command, s.env.expand(w, unitVariableRef))
		}
	}
}

// isVolatilePath reports whether a path is in a directory that is cleared at boot. A file that is missing there may
// be created before each start.
func isVolatilePath(path string) bool {
	return isUnder(path, "/run") || isUnder(path, "/var/run") || isUnder(path, "/dev/shm")
}

// simplePrograms change nothing but the paths in their arguments.
var simplePrograms = []string{"mkdir", "chown", "chgrp", "chmod", "rm", "sleep", "true", "test", "echo"}

// runsScripts reports whether a command that runs before etcd could have arbitrary side effects.
func (u *unit) runsScripts() bool {
	runs, known := u.runsScriptsCache.Get()
	if !known {
		runs = slices.ContainsFunc(u.preStartCommands(), func(command host.Word) bool {
			program, _, _ := strings.Cut(strings.TrimLeft(command.Text, "@-:+!"), " ")
			return !slices.Contains(simplePrograms, filepath.Base(program)) || strings.ContainsAny(command.Text, "$"+unresolved)
		})
		u.runsScriptsCache = cluster.Known(runs)
	}
	return runs
}

// preStartCommands returns the unit's ExecCondition and ExecStartPre commands.
func (u *unit) preStartCommands() []host.Word {
	return slices.Concat(u.service["ExecCondition"], u.service["ExecStartPre"])
}

// mayWrite reports whether a command that runs before etcd is likely to regenerate file.
func (u *unit) mayWrite(file string) bool {
	names := func(command host.Word) bool { return strings.Contains(command.Text, filepath.Base(file)) }
	return u.runsScripts() && (isVolatilePath(file) || slices.ContainsFunc(u.preStartCommands(), names))
}

// managedDirs lists the unit settings that make systemd create a directory owned by the unit's user, each
// with its parent directory.
var managedDirs = [][2]string{
	{"RuntimeDirectory", "/run"}, {"StateDirectory", "/var/lib"}, {"CacheDirectory", "/var/cache"}, {"LogsDirectory", "/var/log"},
}

// readExecEnvironment records the unit settings that make etcd's view of the files and the network differ from
// what we see before it starts.
func (c *candidate) readExecEnvironment(u *unit) {
	has := func(keys ...string) bool {
		return slices.ContainsFunc(keys, func(key string) bool { return len(u.service[key]) > 0 })
	}
	c.OwnNetwork = u.isTrue("PrivateNetwork") || has("NetworkNamespacePath")

	var mounts []volume
	for _, managed := range managedDirs {
		for _, w := range u.words(managed[0]) {
			for name := range strings.SplitSeq(w.Text, ":") { // In "a:b", b is a symlink to a.
				dir := filepath.Join(managed[1], name)
				c.preparedDirs, mounts = append(c.preparedDirs, dir), append(mounts, volume{mountPath: dir, onHost: dir})
			}
		}
	}
	for _, w := range u.words("ExecCondition", "ExecStartPre") {
		if filepath.IsAbs(w.Text) {
			c.preparedDirs = append(c.preparedDirs, w.Text)
		}
	}

	unknownPath := slices.ContainsFunc(c.preparedDirs, func(dir string) bool { return strings.Contains(dir, unresolved) })
	if u.runsScripts() || unknownPath {
		c.Prepared, c.preparedDirs = true, []string{"/"}
	}
	c.viewMayDiffer = c.viewMayDiffer || has("RootDirectory", "RootImage", "MountImages", "ExtensionImages", "ExtensionDirectories") ||
		strings.Contains(u.last("AmbientCapabilities").Text, "CAP_DAC")

	if has("BindPaths", "BindReadOnlyPaths", "RootDirectory", "RootImage") {
		c.readMounts(u, mounts)
	}
}

func (c *candidate) readMounts(u *unit, managed []volume) {
	root := volume{mountPath: "/", onHost: filepath.Join("/", u.last("RootDirectory").Text)}
	for _, w := range u.words("BindPaths", "BindReadOnlyPaths") {
		parts := strings.Split(strings.TrimPrefix(w.Text, "-"), ":")
		c.volumes = append(c.volumes, volume{onHost: parts[0], mountPath: filepath.Clean(parts[min(len(parts)-1, 1)])})
		if w.Unresolved {
			root.onHost = unresolved
		}
	}

	c.volumes = append(slices.Concat(c.volumes, managed), root)
	if len(u.service["RootImage"]) > 0 || strings.Contains(root.onHost, unresolved) {
		c.volumes = []volume{{mountPath: "/"}}
	}
	sortDeepestFirst(c.volumes)
}

// mayBeAvailable reports whether a path that looks missing or inaccessible to us may still be available to etcd.
// created is true if etcd creates the path itself. Once etcd is running, the files that it only reads must
// already exist.
func (c *candidate) mayBeAvailable(path string, created bool) bool {
	if c.viewMayDiffer || (c.Site.Unit != "" && !created && isVolatilePath(path)) {
		return true
	}
	return (c.process == nil || created) && slices.ContainsFunc(c.preparedDirs, func(dir string) bool { return isUnder(path, dir) })
}
