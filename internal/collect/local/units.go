package local

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// runsProgram reports whether the given predicate accepts any program name in the unit's ExecStart= line, before
// variable expansion.
func (u *unit) runsProgram(is func(name string) bool) bool {
	return slices.ContainsFunc(strings.FieldsFunc(u.last("ExecStart").Text, func(r rune) bool { return strings.ContainsRune(" \t\n\"'", r) }),
		func(word string) bool { return is(filepath.Base(word)) })
}

// findInUnit adds the member that a unit runs, if it runs one.
func (m *machine) findInUnit(u *unit) {
	if !u.runsProgram(etcdProgram.MatchString) {
		return
	}
	s := m.serviceOf(u)
	if l, ok := findEtcdInvocation(s.command, s.env); ok {
		m.addUnit(u, s, l)
	}
}

// memberUnitPattern matches the names of units that run a member, as opposed to units such as backup jobs.
var memberUnitPattern = lazyregexp.New(`^etcd(\d?|-member|-server|-events)(@.*)?$`)

// findScriptWrappedUnits adds the members of units that start etcd through a wrapper script. The script is not
// read and may start a container, so a unit without its own etcd process is added only if no other etcd on
// this host could be its member.
func (m *machine) findScriptWrappedUnits(running []*process) {
	for _, u := range m.units {
		i := slices.IndexFunc(running, func(p *process) bool { return !p.matched && p.unit() == u.name && p.sharesNamespace("mnt") })
		found := slices.ContainsFunc(m.candidates, func(c *candidate) bool { return c.Site.Unit == u.name })
		accountedFor := slices.ContainsFunc(running, func(p *process) bool { return !p.matched }) ||
			slices.ContainsFunc(m.candidates, func(c *candidate) bool { return !u.enabled || c.AtUsualPort() || c.Settings.Partial })
		if found || i < 0 && (accountedFor || !memberUnitPattern.MatchString(u.name)) {
			continue
		}

		s := m.serviceOf(u)
		if i < 0 && runsProxy(u, s) {
			continue
		}
		if c := m.addUnit(u, s, etcdInvocation{settings: s.env.settings(nil)}); c != nil && i >= 0 && c.matchLevel(running[i]) == matchUnit {
			c.attachProcess(running[i], running[i].settings())
			c.User = cluster.Known(running[i].user)
		}
	}
}

// runsProxy reports whether a unit's command, or a process that it has started, is one of etcd's proxies.
func runsProxy(u *unit, s service) bool {
	var words []string
	for _, w := range s.command {
		words = append(words, strings.Fields(w.Text)...)
	}
	for _, p := range allProcesses() {
		if p.unit() == u.name {
			words = append(words, strings.Split(p.readProcFile("cmdline"), "\x00")...)
		}
	}

	i := slices.IndexFunc(words, func(word string) bool { return word == "gateway" || word == "grpc-proxy" })
	return i >= 0 && slices.Contains(words[i:], "start")
}

// addUnit adds and returns the member that a unit defines. It returns nil if the unit is not trusted.
func (m *machine) addUnit(u *unit, s service, l etcdInvocation) *candidate {
	c := &candidate{program: l.program, workingDir: strings.TrimPrefix(u.last("WorkingDirectory").Text, "-")}
	c.Definition, c.Wanted, c.Settings, c.Flaws = u.files[0], u.enabled, l.settings, s.flaws
	c.Site = platform.Site{Name: m.platformOfUnit(u, s), Unit: u.name}
	m.findUser(c, u)
	if !m.trustsDefinition(c, s.files...) {
		return nil
	}

	if strings.ContainsAny(s.execPrefixes, "+!") { // With these prefixes, the program must drop privileges itself.
		c.User = cluster.Known(host.User{Name: "root"})
	}
	c.readExecEnvironment(u)
	c.markScriptUncertainty(u, l)

	c.Log.Unit = u.name
	for _, key := range []string{"StandardOutput", "StandardError"} { // StandardError defaults to StandardOutput.
		how, file, _ := strings.Cut(u.last(key).Text, ":")
		if (how == "file" || how == "append" || how == "truncate") && m.unitDenialReason(u.last(key), file) == "" {
			c.Log.Files = []string{file}
		}
	}
	if cert := s.environment.value("ETCDCTL_CERT"); cert != "" {
		c.clientPairs = []keyPair{{cert: cert, key: s.environment.value("ETCDCTL_KEY")}}
	}

	c.checkUnit(u)
	m.candidates = append(m.candidates, c)
	return c
}

// markScriptUncertainty marks settings and paths as uncertain if a script runs between systemd and etcd.
func (c *candidate) markScriptUncertainty(u *unit, l etcdInvocation) {
	wrapped := l.program == "" || isScript(c.programPath())
	if wrapped { // The wrapper may start a container, which sees different files.
		c.Generated, c.viewMayDiffer = true, true
	}
	if wrapped || l.scripted {
		c.Prepared, c.preparedDirs = true, []string{"/"}
	}
	if wrapped || l.scripted || c.workingDir == "~" || strings.Contains(c.workingDir, unresolved) {
		c.workingDir = unresolved
	}

	if file, named := c.Settings.ConfigFile(); wrapped || (named && (l.scripted || u.mayWrite(file.Value.String()))) {
		c.Settings.Partial, c.Settings.Presumed = true, true
	}
	if c.Settings.Presumed { // A script may use the lines that systemd ignores, so keep only fatal flaws.
		c.Flaws = slices.DeleteFunc(c.Flaws, func(f host.Flaw) bool { return !f.Fatal })
	}
}

// findUser sets c.User from the unit. The user stays unknown with DynamicUser=, or if it may come from a
// directory service.
func (m *machine) findUser(c *candidate, u *unit) {
	named := u.last("User")
	named.Text = cmp.Or(named.Text, "0")

	user, found := m.accounts.user(named.Text)
	switch {
	case u.isTrue("DynamicUser") || strings.Contains(named.Text, unresolved):
		return
	case !found && m.accounts.complete:
		c.Flaws = append(c.Flaws, host.Flaw{
			Origin: named.Origin, Text: "this host has no user " + named.Text, Fatal: true,
			Mend: "Create that user, or correct User= in " + named.Origin.String() + ".",
		})
		return
	case !found:
		return
	}

	user.Groups = slices.Clone(user.Groups)
	for _, name := range u.words("SupplementaryGroups", "Group") {
		group, ok := m.accounts.groups[name.Text]
		if !ok {
			group = parseNumber(name.Text)
		}

		switch {
		case group < 0: // The group was not found, so etcd may have access that we cannot see.
			c.viewMayDiffer = true
		case name.Origin == u.last("Group").Origin:
			user.Group = group
		default:
			user.Groups = append(user.Groups, group)
		}
	}
	c.User = cluster.Known(user)
}

// checkUnit adds a flaw for each mistake that prevents systemd from starting the command as intended.
func (c *candidate) checkUnit(u *unit) {
	fatal := func(at host.Word, text, mend string) {
		c.Flaws = append(c.Flaws, host.Flaw{Origin: at.Origin, Text: text, Fatal: true, Mend: mend})
	}

	command := u.last("ExecStart")
	if len(u.service["ExecStart"]) > 1 && u.last("Type").Text != "oneshot" {
		fatal(command, "its unit has a second ExecStart=", "Add an empty ExecStart= line before "+command.Origin.String()+".")
	}
	for _, stray := range u.service[strayFlagsKey][:min(len(u.service[strayFlagsKey]), 1)] {
		c.Flaws = append(c.Flaws, host.Flaw{
			Origin: stray.Origin, Text: "systemd ignores " + stray.Text + " and the flags after it because the previous line is not continued",
			Mend: "End the line before " + stray.Origin.String() + " with a backslash, and nothing after it.",
		})
	}

	certain := func(path string) bool { return filepath.IsAbs(path) && !c.mayBeAvailable(c.resolvePath(path), true) }
	if info, err := os.Stat(c.resolvePath(c.program)); certain(c.program) && errors.Is(err, fs.ErrNotExist) {
		fatal(command, "its program "+c.program+" is missing", "Install etcd there, or correct the path in "+command.Origin.String()+".")
	} else if err == nil && certain(c.program) && (info.Mode()&0o111 == 0 || info.IsDir()) {
		fatal(command, "its program "+c.program+" is not executable", "Make that file executable.")
	}

	if dir := u.last("WorkingDirectory"); certain(dir.Text) {
		if _, err := os.Stat(c.resolvePath(dir.Text)); errors.Is(err, fs.ErrNotExist) {
			fatal(dir, "its working directory "+dir.Text+" cannot be entered: "+textfile.Reason(err).Error(), "Create that directory for the user that runs etcd.")
		}
	}
}
