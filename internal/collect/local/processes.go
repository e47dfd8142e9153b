package local

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// etcdProgram matches common names of the etcd binary, such as etcd and etcd-v3.5.9.
var etcdProgram = lazyregexp.New(`^etcd(-?v?[\d.]+)?$`)

// process is an etcd process, or a k3s server that embeds etcd.
type process struct {
	pid     int
	name    string // from /proc/PID/comm
	args    []string
	user    host.User
	matched bool // already matched to a member
}

func (p *process) path(name string) string { return "/proc/" + strconv.Itoa(p.pid) + "/" + name }

// readProcFile returns the contents of a file in the process's /proc directory, or "" if the process has exited or
// the file is unreadable.
func (p *process) readProcFile(name string) string {
	text, _ := readFile(p.path(name))
	return string(text)
}

func allProcesses() (all []*process) {
	entries, _ := os.ReadDir("/proc") // Without /proc, members are found only by their definitions.
	for _, entry := range entries {
		if pid := parseNumber(entry.Name()); pid > 0 {
			all = append(all, &process{pid: pid})
		}
	}
	return all
}

func readProcesses(a accounts) (found []*process) {
	for _, p := range allProcesses() {
		p.name = strings.TrimSpace(p.readProcFile("comm"))
		if !etcdProgram.MatchString(p.name) && p.name != "k3s-server" && p.name != "k3s" {
			continue
		}

		p.args = strings.Split(strings.TrimRight(p.readProcFile("cmdline"), "\x00"), "\x00")
		proxy := len(p.args) > 1 && (p.args[1] == "grpc-proxy" || p.args[1] == "gateway")
		if p.args[0] != "" && !proxy && p.readStatus(a) {
			found = append(found, p)
		}
	}
	return found
}

// readStatus reads the real user and group IDs. Unlike the effective IDs, the real ones
// are not changed by a setuid binary.
func (p *process) readStatus(a accounts) (ok bool) {
	for _, fields := range readTable(p.path("status"), strings.Fields) {
		switch values := fields[1:]; {
		case len(values) == 0:
		case fields[0] == "Uid:":
			p.user.ID, p.user.Name, ok = parseNumber(values[0]), a.name(parseNumber(values[0])), true
		case fields[0] == "Gid:":
			p.user.Group = parseNumber(values[0])
		case fields[0] == "Groups:":
			p.user.Groups = append(p.user.Groups, lists.Map(values, parseNumber)...)
		}
	}
	return ok
}

// isNotSetuid reports whether the executable is neither setuid nor setgid. This excludes programs such as sudo,
// which run as root with a name and arguments chosen by their caller.
func (p *process) isNotSetuid() bool {
	info, err := os.Stat(p.path("exe"))
	if err != nil {
		return os.Geteuid() != 0 // If the file cannot be checked, fail only as root; otherwise we have no privileges to abuse.
	}
	return info.Mode()&(fs.ModeSetuid|fs.ModeSetgid) == 0
}

// sharesNamespace reports whether the process is in the same namespace of the given type as we are. It assumes so if
// the namespace cannot be read.
func (p *process) sharesNamespace(namespace string) bool {
	ours, _ := os.Readlink("/proc/self/ns/" + namespace)
	its, err := os.Readlink(p.path("ns/" + namespace))
	return err != nil || its == ours
}

// systemCgroupPattern matches the cgroup of a system service. It is anchored at the root, because users can create
// cgroups of any name under their own.
var systemCgroupPattern = lazyregexp.New(`(?m)^\d+:[^:\n]*:/system\.slice/(?:system-[^/\n]+\.slice/)?([^/\n]+)\.service$`)

// unit returns the name of the systemd service in which the process runs, or "" if there is none.
func (p *process) unit() string {
	if match := systemCgroupPattern.FindStringSubmatch(p.readProcFile("cgroup")); match != nil {
		return match[1]
	}
	return ""
}

// startTime returns the process's start time, or the zero time if it is unknown. Field 22 of stat gives it in
// 10 ms ticks since boot; see proc(5).
func (p *process) startTime() time.Time {
	stat := p.readProcFile("stat")
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	uptime := readTable("/proc/uptime", strings.Fields)
	if len(fields) < 20 || len(uptime) == 0 {
		return time.Time{}
	}

	up, _ := time.ParseDuration(uptime[0][0] + "s") // The kernel always writes a valid number.
	return time.Now().Add(time.Duration(parseNumber(fields[19]))*10*time.Millisecond - up)
}

func (p *process) settings() host.Settings {
	words := func(what string, texts []string) []host.Word {
		origin := host.Origin{File: what + " of process " + strconv.Itoa(p.pid)}
		return lists.Map(texts, func(text string) host.Word { return host.Word{Text: text, Origin: origin} })
	}

	environment, err := readFile(p.path("environ"))
	s := host.NewSettings(words("the arguments", p.args[1:]), words("the environment", strings.Split(string(environment), "\x00")))
	s.Partial = err != nil
	return s
}

// attachProcess assigns process p to the member.
func (c *candidate) attachProcess(p *process, settings host.Settings) {
	p.matched, c.process, c.Process = true, p, &host.Process{PID: p.pid, Started: p.startTime(), Settings: settings}
}

// fillFromProcess uses the running process to fill in what the member's files leave unknown. It first copies
// c.Process, which would otherwise be shared with the candidate that c was copied from.
func (c *candidate) fillFromProcess() {
	copied := *c.Process
	c.Process = &copied

	if c.Generated || c.Settings.Presumed { // The next start's settings are not reliably known, so assume that they stay the same.
		c.Settings = c.Process.Settings
	}
	if dir, err := os.Readlink(c.process.path("cwd")); err == nil && c.workingDir == unresolved && c.volumes == nil {
		c.workingDir = dir
	}
}

// noteUnknownSettings adds a note about the settings that cannot be checked because their values are only known when
// etcd starts.
func (c *candidate) noteUnknownSettings() {
	names := lists.Map(c.Settings.Unknown(), func(s host.Setting) string { return "--" + s.Name })

	if c.Settings.Presumed {
		c.noteUnchecked("Its settings", errors.New("they are only known when etcd starts"))
	} else if len(names) > 0 {
		c.noteUnchecked(display.List(names), errors.New("the values are only known when etcd starts"))
	}
}

// findProcesses matches processes to the members that are already defined, and adds a member for each
// remaining process.
func (m *machine) findProcesses() {
	members := lists.Filter(m.processes, func(p *process) bool { return etcdProgram.MatchString(p.name) && p.isNotSetuid() })

	for least := matchUnit; least >= matchUserOnly; least-- {
		for _, c := range m.candidates {
			for _, p := range members {
				if c.process == nil && !p.matched && c.matchLevel(p) >= least {
					c.attachProcess(p, p.settings())
				}
			}
		}
	}

	m.findScriptWrappedUnits(members)

	// Sort root's processes first, so that other users cannot crowd them out.
	slices.SortStableFunc(members, func(a, b *process) int { return cmp.Compare(min(a.user.ID, 1), min(b.user.ID, 1)) })
	strangers := 0
	for _, p := range slices.DeleteFunc(members, func(p *process) bool { return p.matched }) {
		if _, err := os.Readlink(p.path("ns/mnt")); errors.Is(err, fs.ErrPermission) { // The process may be in a container, where its paths mean different files.
			m.recordReadError(p.path("root"), err)
			continue
		}

		c := candidateFromProcess(p)
		if c.isSandboxed() {
			if strangers++; strangers > maxSandboxedProcesses {
				m.note("Only %d of the processes that run in containers or as other users were inspected.", maxSandboxedProcesses)
				continue
			}
		}
		m.candidates = append(m.candidates, c)
	}
}

// How well a process matches a member's definition, from worst to best.
const (
	matchNone = iota
	matchUserOnly
	matchName
	matchData
	matchUnit
)

func (c *candidate) matchLevel(p *process) int {
	user, known := c.User.Get()
	switch {
	case c.Site.Unit != "" && p.unit() == c.Site.Unit && (!known || user.ID == p.user.ID || user.ID == 0):
		return matchUnit
	case !known || user.ID != p.user.ID || p.sharesNamespace("net") == c.OwnNetwork:
		return matchNone
	}

	its := p.settings()
	same := func(name string) bool {
		ours, set := c.Settings.Lookup(name)
		return set && ours.Value.Is(its.Value(name))
	}
	file, hasFile := c.Settings.ConfigFile()
	itsFile, _ := its.ConfigFile()
	elsewhere := c.usesOtherClientPorts(its)
	switch {
	case elsewhere && !same("name") && !p.sharesNamespace("mnt"): // Containers often use the same path for different data.
		return matchNone
	case hasFile && file.Value.Present() && file.Value == itsFile.Value, same("data-dir"):
		return matchData
	case same("name"):
		return matchName
	case elsewhere:
	case c.Settings.Partial, len(c.Settings.Unknown()) > 0, its.Partial && len(its.All) == 0, len(its.All)+len(c.Settings.All) == 0:
		return matchUserOnly
	}
	return matchNone
}

// usesOtherClientPorts reports whether a process's settings are known to share no client port with the member's
// definition.
func (c *candidate) usesOtherClientPorts(its host.Settings) bool {
	given, set := its.Lookup("listen-client-urls")
	ours := c.Settings.URLs("listen-client-urls")
	if len(c.Settings.All) == 0 && c.Definition == defaultManifestDir+"/etcd.yaml" { // The manifest cannot be parsed.
		ours = host.Settings{}.URLs("listen-client-urls")
	}

	return set && len(ours) > 0 && !slices.ContainsFunc(its.URLs(given.Name), func(u host.URL) bool {
		return slices.ContainsFunc(ours, func(own host.URL) bool { return own.Port == u.Port })
	})
}

// candidateFromProcess creates a member for a process that matches no definition.
func candidateFromProcess(p *process) *candidate {
	c := &candidate{program: p.path("exe")}
	c.attachProcess(p, p.settings())
	c.Settings, c.User = c.Process.Settings, cluster.Known(p.user)
	c.Foreign, c.OwnNetwork = p.user.ID != 0 && p.user.ID != os.Geteuid(), !p.sharesNamespace("net")
	c.InContainer = !p.sharesNamespace("mnt")

	// Only RKE1 must be inferred from the process. Members of the other platforms are found by their unit or
	// manifest.
	if !c.Foreign && c.InContainer && platform.Infer(c.Settings.Value("cert-file")) == platform.RKE1 {
		c.Site.Name = platform.RKE1
	}
	if !c.isSandboxed() {
		c.workingDir, _ = os.Readlink(p.path("cwd")) // On error, relative paths are resolved against "/".
	}
	return c
}

// k3sServer returns the k3s server process, which embeds etcd, or nil if there is none.
func (m *machine) k3sServer() *process {
	return lists.First(m.processes, func(p *process) bool {
		serves := slices.Contains(strings.Fields(strings.Join(p.args, " ")), "server") // k3s writes its command as one argument.
		return strings.HasPrefix(p.name, "k3s") && serves && p.user.ID == 0 && p.sharesNamespace("net") && p.isNotSetuid()
	})
}
