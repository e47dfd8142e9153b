package local

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// service is what a unit runs.
type service struct {
	command     []host.Word
	environment variables
	files       []string // all that say so
	flaws       []host.Flaw
	partial     bool
}

// serviceOf reads the variables of a unit, and puts them into its command (systemd.service(5), "Command lines").
func (m *machine) serviceOf(u *unit) (s service) {
	s.files = slices.Clone(u.files)
	for _, assignment := range u.service["Environment"] {
		s.environment = append(s.environment, slices.DeleteFunc(words(assignment), func(w host.Word) bool { return !isAssignment(w) })...)
	}

	for _, named := range u.service["EnvironmentFile"] {
		pattern, optional := strings.CutPrefix(named.Text, "-")
		files := glob(pattern)
		if _, err := os.Stat(pattern); errors.Is(err, fs.ErrPermission) {
			files = []string{pattern}
		}
		if s.partial = s.partial || strings.Contains(pattern, unresolved); len(files) == 0 && !optional && !s.partial {
			s.flaws = append(s.flaws, host.Flaw{
				Origin: named.Origin, Text: "its file of variables " + pattern + " is missing", Fatal: true,
				Mend: "Put " + pattern + " back, or correct EnvironmentFile= in " + named.Origin.String() + ".",
			})
		}

		for _, file := range files {
			text, ok := m.readDefinition(file)
			variables, flaws := parseEnvironment(file, text)
			s.environment, s.flaws, s.files, s.partial = append(s.environment, variables...), append(s.flaws, flaws...), append(s.files, file), s.partial || !ok
		}
	}

	for i, w := range words(u.last("ExecStart")) {
		name, whole := strings.CutPrefix(w.Text, "$")
		switch {
		case i == 0:
			w.Text = strings.TrimLeft(w.Text, "-+!:")
			s.command = append(s.command, w)
		case whole && variableName.MatchString(name):
			value, _ := s.environment.lookup(name)
			s.command = append(s.command, words(value)...)
		default:
			s.command = append(s.command, s.environment.expand(w, inUnit))
		}
	}
	return s
}

// runs reports whether the command of a unit has one of these programs, before its variables are read.
func (u *unit) runs(is func(name string) bool) bool {
	return slices.ContainsFunc(strings.FieldsFunc(u.last("ExecStart").Text, func(r rune) bool { return strings.ContainsRune(" \t\n\"'", r) }),
		func(word string) bool { return is(filepath.Base(word)) })
}

// findInUnit adds the member that a unit runs, if it runs one.
func (m *machine) findInUnit(u *unit) {
	if !u.runs(etcdProgram.MatchString) {
		return
	}
	s := m.serviceOf(u)
	if program, settings, ok := etcdIn(s.command, s.environment); ok {
		m.addUnit(u, s, program, settings)
	}
}

// memberUnit matches the names of units that run a member, and not a backup of one.
var memberUnit = regexp.MustCompile(`^etcd(\d?|-member|-server|-events)(@.*)?$`)

// findBehindScripts adds the members of units that start etcd through a script, which we do not read. Such a unit
// may also start a container, so without a process of its own it counts only if no etcd here can be its member.
func (m *machine) findBehindScripts(running []*process) {
	for _, u := range m.units {
		i := slices.IndexFunc(running, func(p *process) bool { return !p.taken && p.unit() == u.name && p.shares("mnt") })
		found := slices.ContainsFunc(m.found, func(c *candidate) bool { return c.Site.Unit == u.name })
		accountedFor := slices.ContainsFunc(running, func(p *process) bool { return !p.taken }) ||
			slices.ContainsFunc(m.found, func(c *candidate) bool { return !u.enabled || c.AtUsualPort() || c.Settings.Partial })
		if found || i < 0 && (accountedFor || !memberUnit.MatchString(u.name)) {
			continue
		}

		s := m.serviceOf(u)
		settings := host.NewSettings(nil, s.environment)
		settings.Partial = true
		if c := m.addUnit(u, s, "", settings); c != nil {
			c.Generated, c.Prepared = true, true
			if i >= 0 && c.likeness(running[i]) == inItsUnit {
				c.run(running[i], running[i].settings())
				c.User = cluster.Known(running[i].user)
			}
		}
	}
}

// addUnit returns the member that it has added; nil if the unit is not believed.
func (m *machine) addUnit(u *unit, s service, program string, settings host.Settings) *candidate {
	c := &candidate{program: program, dir: strings.TrimPrefix(u.last("WorkingDirectory").Text, "-")}
	c.Definition, c.Wanted, c.Settings, c.Flaws = u.files[0], u.enabled, settings, s.flaws
	c.Settings.Partial = c.Settings.Partial || s.partial
	c.Site = platform.Site{Name: m.platformOfUnit(u, s), Unit: u.name}
	c.Prepared = len(u.service["ExecStartPre"])+len(u.service["StateDirectory"]) > 0
	m.findUser(c, u)
	if !m.admits(c, s.files...) {
		return nil
	}

	c.Log.Unit = u.name
	for _, key := range []string{"StandardOutput", "StandardError"} { // The second is inherited from the first.
		how, file, _ := strings.Cut(u.last(key).Text, ":")
		if (how == "file" || how == "append" || how == "truncate") && m.withheldFrom(u.last(key), file) == "" {
			c.Log.Files = []string{file}
		}
	}
	if cert := s.environment.value("ETCDCTL_CERT"); cert != "" {
		c.clientPairs = []pair{{cert: cert, key: s.environment.value("ETCDCTL_KEY")}}
	}

	c.checkUnit(u)
	m.found = append(m.found, c)
	return c
}

// findUser sets the user of a unit, unless systemd makes one up or a directory service may have it.
func (m *machine) findUser(c *candidate, u *unit) {
	named := u.last("User")
	if named.Text == "" {
		named.Text = "0"
	}

	user, found := m.accounts.user(named.Text)
	switch dynamic := u.last("DynamicUser").Text; {
	case dynamic == "yes" || dynamic == "true" || strings.Contains(named.Text, unresolved):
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

	if group, ok := m.accounts.groups[u.last("Group").Text]; ok {
		user.Group = group
	}
	for _, assignment := range u.service["SupplementaryGroups"] {
		for _, name := range words(assignment) {
			if group, ok := m.accounts.groups[name.Text]; ok {
				user.Groups = append(slices.Clip(user.Groups), group)
			}
		}
	}
	c.User = cluster.Known(user)
}

// checkUnit adds what keeps systemd from starting the command as it was meant.
func (c *candidate) checkUnit(u *unit) {
	fatal := func(at host.Word, text, mend string) {
		c.Flaws = append(c.Flaws, host.Flaw{Origin: at.Origin, Text: text, Fatal: true, Mend: mend})
	}

	command := u.last("ExecStart")
	if len(u.service["ExecStart"]) > 1 && u.last("Type").Text != "oneshot" {
		fatal(command, "its unit has a second ExecStart=", "Put an empty line ExecStart= before "+command.Origin.String()+".")
	}
	for _, stray := range u.service[strayFlags][:min(len(u.service[strayFlags]), 1)] {
		c.Flaws = append(c.Flaws, host.Flaw{
			Origin: stray.Origin, Text: "systemd ignores " + stray.Text + " and the flags after it, because they continue no line",
			Mend: "End the line before " + stray.Origin.String() + " with a backslash, and nothing after it.",
		})
	}

	if info, err := os.Stat(c.program); filepath.IsAbs(c.program) && errors.Is(err, fs.ErrNotExist) {
		fatal(command, "its program "+c.program+" is missing", "Install etcd there, or correct the path in "+command.Origin.String()+".")
	} else if err == nil && filepath.IsAbs(c.program) && (info.Mode()&0o111 == 0 || info.IsDir()) {
		fatal(command, "its program "+c.program+" is not executable", "Make that file executable.")
	}

	if dir := u.last("WorkingDirectory"); filepath.IsAbs(dir.Text) && len(u.service["StateDirectory"]) == 0 {
		if _, err := os.Stat(dir.Text); errors.Is(err, fs.ErrNotExist) {
			fatal(dir, "its working directory "+dir.Text+" cannot be entered: "+textfile.Reason(err).Error(), "Create that directory, for the user of etcd.")
		}
	}
}
