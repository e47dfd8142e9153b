// Package cgroup reads how long Linux has throttled this process because of a CPU limit.
//
// The kernel's Documentation/scheduler/sched-bwc.rst describes cpu.stat in version 1 of control groups, and
// throttling by a parent. Linux commit 677ea015f231 adds cpu.stat.local, and 171569f8ee67 documents both
// files for version 2: cpu.stat counts only the throttling by a group's own limit, while cpu.stat.local
// counts all throttling of the group, including that by its ancestors.
package cgroup

import (
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Throttling reads the counters of this process's control group. It is not safe for concurrent use.
type Throttling struct {
	root             fs.FS
	lastReadings     map[string]time.Duration // the last reading of each file; empty until a file is found
	callsUntilSearch int                      // calls left until the cpu.stat files are searched for again
}

// callsPerSearch is the number of SinceLastCall calls between two searches for the cpu.stat files. The search
// is repeated because the process can move to another cgroup, and because the CPU controller may be enabled
// only when a limit is set.
const callsPerSearch = 30

// NewThrottling returns a reader for the file system at root, which is normally os.DirFS("/").
func NewThrottling(root fs.FS) *Throttling { return &Throttling{root: root} }

// SinceLastCall returns how long the process was throttled since the previous call. The kernel adds up the
// time of all CPUs, so this is an upper bound for the delay of any one request. It is unknown on the first
// call, if the files are unreadable, and on systems other than Linux.
func (t *Throttling) SinceLastCall() (throttled time.Duration, known bool) {
	known = len(t.lastReadings) > 0
	for file, before := range t.lastReadings {
		total, readable := t.read(file)
		if !readable || total < before {
			throttled, known, t.callsUntilSearch = 0, false, 0
			break
		}
		throttled += total - before
		t.lastReadings[file] = total
	}

	if t.callsUntilSearch == 0 {
		t.lastReadings, t.callsUntilSearch = t.findCounters(), callsPerSearch
	}
	t.callsUntilSearch--
	return throttled, known
}

// findCounters returns the counter files that together cover all CPU limits on the process, with their
// current values.
func (t *Throttling) findCounters() map[string]time.Duration {
	counters := map[string]time.Duration{}
	for _, dir := range groupDirectories(t.readFile("proc/self/cgroup"), t.readFile("proc/self/mountinfo")) {
		// cpu.stat.local includes throttling by ancestor cgroups, which a container cannot see. Older kernels
		// lack this file.
		local := path.Join(dir, "cpu.stat.local")
		if total, readable := t.read(local); readable {
			counters[local] = total
			break
		}

		own := path.Join(dir, "cpu.stat")
		if total, readable := t.read(own); readable {
			counters[own] = total
		}
	}
	return counters
}

func (t *Throttling) read(file string) (time.Duration, bool) { return parseThrottled(t.readFile(file)) }

// readFile returns the content of a file, or "" if it is unreadable.
func (t *Throttling) readFile(file string) string {
	content, err := fs.ReadFile(t.root, strings.TrimPrefix(file, "/"))
	if err != nil {
		return ""
	}
	return string(content)
}

// counterUnits maps the name of the throttling counter in cgroup v1 and v2 to its unit.
var counterUnits = map[string]time.Duration{"throttled_time": time.Nanosecond, "throttled_usec": time.Microsecond}

// parseThrottled returns the throttled time from the contents of cpu.stat or cpu.stat.local. It returns false
// if the counter is missing, as it is in a group without the CPU controller.
func parseThrottled(stat string) (time.Duration, bool) {
	for line := range strings.Lines(stat) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		unit, isCounter := counterUnits[key]
		if !isCounter {
			continue
		}

		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil || n < 0 || n > math.MaxInt64/int64(unit) {
			return 0, false
		}
		return time.Duration(n) * unit, true
	}
	return 0, false
}

// unescapeMountPath undoes the escaping of paths in mountinfo. The names of systemd's units often contain backslashes.
var unescapeMountPath = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace

// groupDirectories returns the directory of the process's group, followed by those of its visible ancestors.
// The arguments are the contents of /proc/self/cgroup and /proc/self/mountinfo.
func groupDirectories(groups, mounts string) (dirs []string) {
	group, fsType := cpuGroup(groups)
	insideNamespace := path.IsAbs(group) && path.Clean(group) == group // Otherwise, the path begins with "/..".
	if !insideNamespace {
		return nil
	}

	for line := range strings.Lines(mounts) {
		top, mountPoint, isCPU := cpuMount(line, fsType)

		// A container without a cgroup namespace sees the full path of its group, but has only that group mounted.
		below, containsGroup := strings.CutPrefix(group+"/", strings.TrimSuffix(top, "/")+"/")
		if !isCPU || !containsGroup {
			continue
		}

		// Use the last matching mount, because it may hide an earlier one.
		dirs = nil
		for dir := path.Clean("/" + below); dir != "/"; dir = path.Dir(dir) {
			dirs = append(dirs, path.Join(mountPoint, dir))
		}
		dirs = append(dirs, mountPoint)
	}
	return dirs
}

// cpuGroup returns the group that controls the process's CPU time, and the type of its file system. On a
// host with both versions, the controller belongs to version 2 only if version 1 does not list it.
func cpuGroup(groups string) (group, fsType string) {
	for line := range strings.Lines(groups) {
		hierarchy, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ":")
		controllers, name, _ := strings.Cut(rest, ":")
		switch {
		case listsCPU(controllers):
			return name, "cgroup"
		case hierarchy == "0":
			group = name
		}
	}
	return group, "cgroup2"
}

// cpuMount parses a line of mountinfo. It returns the group that is mounted, the mount point, and
// whether the mount belongs to the CPU controller's hierarchy. For example:
//
//	37 36 0:33 /docker/1f /sys/fs/cgroup/cpu rw master:9 - cgroup cgroup rw,cpu
func cpuMount(line, fsType string) (top, mountPoint string, isCPU bool) {
	before, after, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " - ")
	mount, system := strings.Split(before, " "), strings.Split(after, " ")
	if len(mount) < 5 || len(system) < 3 || system[0] != fsType {
		return "", "", false
	}
	return unescapeMountPath(mount[3]), unescapeMountPath(mount[4]), fsType == "cgroup2" || listsCPU(system[2])
}

func listsCPU(list string) bool { return slices.Contains(strings.Split(list, ","), "cpu") }
