package local

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// unitSearchPath lists the directories in which systemd looks for units, highest priority first (systemd.unit(5),
// "Unit File Load Path").
var unitSearchPath = []string{
	"/etc/systemd/system.control", "/run/systemd/system.control", "/run/systemd/transient", "/etc/systemd/system", "/run/systemd/system",
	"/run/systemd/generator", "/usr/local/lib/systemd/system", "/lib/systemd/system", "/usr/lib/systemd/system",
}

// mayRunEtcdPattern matches the name or the command of a unit that may run a member.
var mayRunEtcdPattern = lazyregexp.New(`(?m)(^|[/=\s"'])(etcd|k3s|rke2|k0s)([^a-z]|$)`)

// unit is a systemd service unit, merged with its drop-ins.
type unit struct {
	name          string   // without .service
	files         []string // the unit file, then its drop-ins
	enabled       bool
	hasUnreadFile bool // one of its files could not be read
	// service maps each key in [Service] to its assignments. An empty assignment resets the list.
	service          map[string][]host.Word
	runsScriptsCache cluster.Opt[bool] // cached result of runsScripts
}

func (u *unit) last(key string) host.Word {
	if values := u.service[key]; len(values) > 0 {
		return values[len(values)-1]
	}
	return host.Word{}
}

// words returns the words in all assignments of these keys.
func (u *unit) words(keys ...string) (all []host.Word) {
	for _, key := range keys {
		for _, assignment := range u.service[key] {
			all = append(all, splitWords(assignment)...)
		}
	}
	return all
}

// isTrue reports whether the boolean setting key is true.
func (u *unit) isTrue(key string) bool {
	return slices.Contains([]string{"1", "yes", "y", "true", "t", "on"}, strings.ToLower(u.last(key).Text))
}

// readUnits reads the service units that may be related to etcd.
func (m *machine) readUnits() (units []*unit) {
	files, enabled := map[string]string{}, map[string]bool{}
	for _, dir := range slices.Backward(unitSearchPath) {
		for _, file := range glob(dir + "/*.service") {
			files[filepath.Base(file)] = file
		}
		for _, link := range slices.Concat(glob(dir+"/*.wants/*.service"), glob(dir+"/*.requires/*.service")) {
			enabled[filepath.Base(link)] = true
		}
	}
	for name := range enabled {
		if prefix, _, instance := strings.Cut(name, "@"); instance && files[name] == "" {
			files[name] = files[prefix+"@.service"]
		}
	}

	for _, name := range slices.Sorted(maps.Keys(files)) {
		target, _ := os.Readlink(files[name]) // target is "" if the unit file is not a symlink.
		alias := filepath.Base(target) != name && files[filepath.Base(target)] != "" && !strings.Contains(name, "@")
		if target == os.DevNull && etcdProgram.MatchString(strings.TrimSuffix(name, ".service")) {
			m.note("The unit %s is masked, so systemd does not start it.", name)
		}
		if files[name] == "" || alias || target == os.DevNull || strings.HasSuffix(name, "@.service") {
			continue
		}

		if text, _ := readFile(files[name]); mayRunEtcdPattern.MatchString(name) || mayRunEtcdPattern.Match(text) {
			units = append(units, m.readUnit(name, files[name], enabled[name]))
		}
	}
	return units
}

func (m *machine) readUnit(name, file string, enabled bool) *unit {
	// Drop-ins for a prefix such as etcd-.service apply to every unit whose name starts with it.
	owners := []string{"service"}
	for i, c := range name {
		if c == '-' {
			owners = append(owners, name[:i+1]+".service")
		}
	}

	dropIns := map[string]string{}
	for _, dir := range slices.Backward(unitSearchPath) {
		for _, of := range append(slices.Clip(owners), filepath.Base(file), name) {
			for _, dropIn := range glob(dir + "/" + strings.ReplaceAll(of, `\`, `\\`) + ".d/*.conf") {
				dropIns[filepath.Base(dropIn)] = dropIn
			}
		}
	}

	u := &unit{name: strings.TrimSuffix(name, ".service"), files: []string{file}, enabled: enabled, service: map[string][]host.Word{}}
	for _, dropIn := range slices.Sorted(maps.Keys(dropIns)) {
		if target, _ := os.Readlink(dropIns[dropIn]); target != os.DevNull {
			u.files = append(u.files, dropIns[dropIn])
		}
	}
	for _, file := range u.files {
		text, ok := m.readDefinition(file)
		u.hasUnreadFile = u.hasUnreadFile || !ok
		u.parse(file, text)
	}
	return u
}

func glob(pattern string) []string {
	matches, _ := filepath.Glob(pattern) // A malformed pattern matches nothing.
	return matches
}

// parse reads a unit file as described in systemd.syntax(7). Continuation lines keep their line breaks, so
// that each word's line number can be determined.
func (u *unit) parse(file, text string) {
	section := ""
	lines := strings.Split(strings.ReplaceAll(strings.TrimPrefix(text, "\ufeff"), "\r\n", "\n"), "\n")
	for i := 0; i < len(lines); i++ {
		line, origin := strings.TrimLeft(lines[i], " \t"), host.Origin{File: file, Line: i + 1}
		if isComment(line) {
			continue
		}

		var joined strings.Builder
		for hasLineContinuation(line) {
			joined.WriteString(strings.TrimSuffix(line, `\`) + "\n")
			for i++; i < len(lines) && isComment(strings.TrimSpace(lines[i])); i++ {
				joined.WriteString("\n")
			}
			if line = ""; i < len(lines) {
				line = lines[i]
			}
		}
		line = joined.String() + line

		key, value, assigns := strings.Cut(line, "=")
		switch key = strings.TrimSpace(key); {
		case strings.HasPrefix(key, "["):
			section = key
		case section != "[Service]":
		case strings.HasPrefix(key, "--"): // The previous line lacks its backslash, or has a space after it.
			u.service[strayFlagsKey] = append(u.service[strayFlagsKey], host.Word{Text: strings.Fields(key)[0], Origin: origin})
		case assigns && strings.TrimSpace(value) == "":
			delete(u.service, key)
		case assigns:
			u.service[key] = append(u.service[key], u.expandSpecifiers(host.Word{Text: strings.TrimRight(strings.TrimLeft(value, " \t"), " \t\n"), Origin: origin}))
		}
	}
}

// hasLineContinuation reports whether a line ends with a backslash that is not escaped itself.
func hasLineContinuation(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

// strayFlagsKey is the key in unit.service for flag lines that were meant to continue a command but do not.
const strayFlagsKey = "--"

func isComment(line string) bool { return strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";") }

var specifierPattern = lazyregexp.New(`%[%a-zA-Z]`)

// expandSpecifiers expands specifiers such as %i; see systemd.unit(5). Unsupported specifiers become unresolved.
func (u *unit) expandSpecifiers(w host.Word) host.Word {
	if !strings.Contains(w.Text, "%") {
		return w
	}

	name, _ := os.Hostname() // On error, the host name specifiers are unresolved.
	short, _, _ := strings.Cut(name, ".")
	prefix, instance, _ := strings.Cut(u.name, "@")
	known := map[string]string{
		"%%": "%", "%H": name, "%l": short, "%n": u.name + ".service", "%N": u.name, "%p": prefix, "%i": instance,
		"%S": "/var/lib", "%E": "/etc", "%t": "/run", "%L": "/var/log",
	}

	w.Text = specifierPattern.ReplaceAllStringFunc(w.Text, func(s string) string { return cmp.Or(known[s], unresolved) })
	return w
}
