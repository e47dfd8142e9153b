package local

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// etcdProgram matches common names of the etcd binary, such as etcd and etcd-v3.5.9.
var etcdProgram = regexp.MustCompile(`^etcd(-?v?[\d.]+)?$`)

// process is an etcd process, or a k3s server that embeds etcd.
type process struct {
	pid, parent int
	name        string // from /proc/PID/comm
	args        []string
	user        host.User
	taken       bool // already matched to a member
}

func (p *process) path(name string) string { return "/proc/" + strconv.Itoa(p.pid) + "/" + name }

// text returns the contents of a file in the process's /proc directory, or "" if the process has exited or
// the file is unreadable.
func (p *process) text(name string) string {
	text, _ := readFile(p.path(name))
	return string(text)
}

func allProcesses() (all []*process) {
	entries, _ := os.ReadDir("/proc") // Without /proc, members are found only by their definitions.
	for _, entry := range entries {
		if pid := number(entry.Name()); pid > 0 {
			all = append(all, &process{pid: pid})
		}
	}
	return all
}

func readProcesses(a accounts) (found []*process) {
	for _, p := range allProcesses() {
		p.name = strings.TrimSpace(p.text("comm"))
		if !etcdProgram.MatchString(p.name) && p.name != "k3s-server" && p.name != "k3s" {
			continue
		}

		p.args = strings.Split(strings.TrimRight(p.text("cmdline"), "\x00"), "\x00")
		proxy := len(p.args) > 1 && (p.args[1] == "grpc-proxy" || p.args[1] == "gateway")
		if p.args[0] != "" && !proxy && p.readStatus(a) {
			found = append(found, p)
		}
	}
	return found
}

// readStatus reads the parent PID and the real user and group IDs. Unlike the effective IDs, the real ones
// are not changed by a setuid binary.
func (p *process) readStatus(a accounts) (ok bool) {
	for _, fields := range table(p.path("status"), strings.Fields) {
		switch values := fields[1:]; {
		case len(values) == 0:
		case fields[0] == "PPid:":
			p.parent = number(values[0])
		case fields[0] == "Uid:":
			p.user.ID, p.user.Name, ok = number(values[0]), a.name(number(values[0])), true
		case fields[0] == "Gid:":
			p.user.Group = number(values[0])
		case fields[0] == "Groups:":
			for _, group := range values {
				p.user.Groups = append(p.user.Groups, number(group))
			}
		}
	}
	return ok
}

// genuine reports whether the executable is neither setuid nor setgid. This excludes programs such as sudo,
// which run as root with a name and arguments chosen by their caller.
func (p *process) genuine() bool {
	info, err := os.Stat(p.path("exe"))
	if err != nil {
		return os.Geteuid() != 0 // Unprivileged callers cannot check, but have no privileges to abuse.
	}
	return info.Mode()&(fs.ModeSetuid|fs.ModeSetgid) == 0
}

// shares reports whether the process is in the same namespace of the given type as we are. It assumes so if
// the namespace cannot be read.
func (p *process) shares(namespace string) bool {
	ours, _ := os.Readlink("/proc/self/ns/" + namespace)
	its, err := os.Readlink(p.path("ns/" + namespace))
	return err != nil || its == ours
}

// systemUnit matches the cgroup of a system service. It is anchored at the root, because users can create
// cgroups of any name under their own.
var systemUnit = regexp.MustCompile(`(?m)^\d+:[^:\n]*:/system\.slice/(?:system-[^/\n]+\.slice/)?([^/\n]+)\.service$`)

// unit returns the name of the systemd service in which the process runs, or "" if there is none.
func (p *process) unit() string {
	if match := systemUnit.FindStringSubmatch(p.text("cgroup")); match != nil {
		return match[1]
	}
	return ""
}

// started returns the process's start time, or the zero time if it is unknown. Field 22 of stat gives it in
// 10 ms ticks since boot; see proc(5).
func (p *process) started() time.Time {
	stat := p.text("stat")
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	uptime := table("/proc/uptime", strings.Fields)
	if len(fields) < 20 || len(uptime) == 0 {
		return time.Time{}
	}

	up, _ := time.ParseDuration(uptime[0][0] + "s") // The kernel writes a number.
	return time.Now().Add(time.Duration(number(fields[19]))*10*time.Millisecond - up)
}

func (p *process) settings() host.Settings {
	words := func(what string, texts []string) (all []host.Word) {
		for _, text := range texts {
			all = append(all, host.Word{Text: text, Origin: host.Origin{File: what + " of process " + strconv.Itoa(p.pid)}})
		}
		return all
	}

	environment, err := readFile(p.path("environ"))
	s := host.NewSettings(words("the arguments", p.args[1:]), words("the environment", strings.Split(string(environment), "\x00")))
	s.Partial = err != nil
	return s
}

// run assigns process p to the member.
func (c *candidate) run(p *process, settings host.Settings) {
	p.taken, c.process, c.Process = true, p, &host.Process{PID: p.pid, Started: p.started(), Settings: settings}
}

// followProcess uses the running process to fill in what the member's files leave unknown. It first copies
// c.Process, which would otherwise be shared with the candidate that c was copied from.
func (c *candidate) followProcess() {
	copied := *c.Process
	c.Process = &copied

	if c.Generated || c.Settings.Presumed { // Differences at the next start cannot be detected.
		c.Settings = c.Process.Settings
	}
	if dir, err := os.Readlink(c.process.path("cwd")); err == nil && c.dir == unresolved && c.volumes == nil {
		c.dir = dir
	}
}

// noteUnknown adds a note about the settings that cannot be checked because their values are only known when
// etcd starts.
func (c *candidate) noteUnknown() {
	var names []string
	for _, s := range c.Settings.Unknown() {
		names = append(names, "--"+s.Name)
	}

	if c.Settings.Presumed {
		c.unchecked("Its settings", errors.New("they are only known when etcd starts"))
	} else if len(names) > 0 {
		c.unchecked(display.List(names), errors.New("the values are only known when etcd starts"))
	}
}

// findProcesses matches processes to the members that are already defined, and adds a member for each
// remaining process.
func (m *machine) findProcesses() {
	var members []*process
	for _, p := range m.processes {
		if etcdProgram.MatchString(p.name) && p.genuine() {
			members = append(members, p)
		}
	}

	for least := inItsUnit; least >= onlyTheUser; least-- {
		for _, c := range m.found {
			for _, p := range members {
				if c.process == nil && !p.taken && c.likeness(p) >= least {
					c.run(p, p.settings())
				}
			}
		}
	}

	m.findBehindScripts(members)

	// Sort root's processes first, so that other users cannot crowd them out.
	slices.SortStableFunc(members, func(a, b *process) int { return cmp.Compare(min(a.user.ID, 1), min(b.user.ID, 1)) })
	strangers := 0
	for _, p := range slices.DeleteFunc(members, func(p *process) bool { return p.taken }) {
		if _, err := os.Readlink(p.path("ns/mnt")); errors.Is(err, fs.ErrPermission) { // Its paths may be those of a container.
			m.unread(p.path("root"), err)
			continue
		}

		c := bareProcess(p)
		if c.confined() {
			if strangers++; strangers > maxStrangers {
				m.note("Only %d of the processes that run in containers or as other users were inspected.", maxStrangers)
				continue
			}
		}
		m.found = append(m.found, c)
	}
}

// How well a process matches a member's definition, from worst to best.
const (
	notItsProcess = iota
	onlyTheUser
	sameName
	sameData
	inItsUnit
)

func (c *candidate) likeness(p *process) int {
	user, known := c.User.Get()
	switch {
	case c.Site.Unit != "" && p.unit() == c.Site.Unit && (!known || user.ID == p.user.ID || user.ID == 0):
		return inItsUnit
	case !known || user.ID != p.user.ID || p.shares("net") == c.OwnNetwork:
		return notItsProcess
	}

	its := p.settings()
	same := func(name string) bool {
		ours, set := c.Settings.Lookup(name)
		return set && ours.Value.Is(its.Value(name))
	}
	file, hasFile := c.Settings.ConfigFile()
	itsFile, _ := its.ConfigFile()
	elsewhere := c.servesElsewhere(its)
	switch {
	case elsewhere && !same("name") && !p.shares("mnt"): // Containers often use the same path for different data.
		return notItsProcess
	case hasFile && file.Value.Present() && file.Value == itsFile.Value, same("data-dir"):
		return sameData
	case same("name"):
		return sameName
	case elsewhere:
	case c.Settings.Partial, len(c.Settings.Unknown()) > 0, its.Partial && len(its.All) == 0, len(its.All)+len(c.Settings.All) == 0:
		return onlyTheUser
	}
	return notItsProcess
}

// servesElsewhere reports whether a process's settings are known to share no client port with the member's
// definition.
func (c *candidate) servesElsewhere(its host.Settings) bool {
	given, set := its.Lookup("listen-client-urls")
	ours := c.Settings.URLs("listen-client-urls")
	if len(c.Settings.All) == 0 && c.Definition == usualManifests+"/etcd.yaml" { // The manifest cannot be parsed.
		ours = host.Settings{}.URLs("listen-client-urls")
	}

	return set && len(ours) > 0 && !slices.ContainsFunc(its.URLs(given.Name), func(u host.URL) bool {
		return slices.ContainsFunc(ours, func(own host.URL) bool { return own.Port == u.Port })
	})
}

// bareProcess creates a member for a process that matches no definition.
func bareProcess(p *process) *candidate {
	c := &candidate{program: p.path("exe")}
	c.run(p, p.settings())
	c.Settings, c.User = c.Process.Settings, cluster.Known(p.user)
	c.Foreign, c.OwnNetwork = p.user.ID != 0 && p.user.ID != os.Geteuid(), !p.shares("net")
	c.InContainer = !p.shares("mnt")

	// Any other platform would have been found by its definition.
	if !c.Foreign && c.InContainer && platform.Infer(c.Settings.Value("cert-file")) == platform.RKE1 {
		c.Site.Name = platform.RKE1
	}
	if !c.confined() {
		c.dir, _ = os.Readlink(p.path("cwd")) // On error, relative paths are resolved against "/".
	}
	return c
}

// k3sServer returns the k3s server process, which embeds etcd, or nil if there is none.
func (m *machine) k3sServer() *process {
	for _, p := range m.processes {
		serves := slices.Contains(strings.Fields(strings.Join(p.args, " ")), "server") // k3s writes its command as one argument.
		if strings.HasPrefix(p.name, "k3s") && serves && p.user.ID == 0 && p.shares("net") && p.genuine() {
			return p
		}
	}
	return nil
}
