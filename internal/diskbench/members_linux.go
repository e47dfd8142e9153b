package diskbench

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// memberFile matches the files that a running member keeps locked: its database, and its WAL segments, which
// may be on a separate disk. Searching by process name would miss an etcd embedded in another program, such
// as k3s.
var memberFile = lazyregexp.New(`/([0-9a-f]{16}-[0-9a-f]{16}\.wal|member/snap/db)$`)

// lockLine matches a whole-file write lock in /proc/locks or /proc/PID/fdinfo.
var lockLine = lazyregexp.New(`(?m)\d+: (OFDLCK|FLOCK) +ADVISORY +WRITE +\S+ ([0-9a-f]+):([0-9a-f]+):(\d+) 0 EOF$`)

// minWALLocks is the minimum number of open file description (OFD) locks that a member holds: one on its
// current WAL segment and one on the next.
const minWALLocks = 2

// lock is a file lock as listed in /proc.
type lock struct {
	ofd    bool   // true for an OFD lock, false for flock
	device string // major:minor, in decimal
	inode  string
}

func parseLocks(text []byte) []lock {
	var all []lock
	for _, match := range lockLine.FindAllStringSubmatch(string(text), -1) {
		major, _ := strconv.ParseUint(match[2], 16, 32) // the pattern has checked the digits
		minor, _ := strconv.ParseUint(match[3], 16, 32)
		all = append(all, lock{ofd: match[1] == "OFDLCK", device: fmt.Sprintf("%d:%d", major, minor), inode: match[4]})
	}
	return all
}

// lockedFile is a file that a process has locked.
type lockedFile struct {
	lock

	pid, path string
}

func findMembers(dir string) nearbyMembers {
	target, err := thisHost.mountOf(dir)
	if err != nil {
		return nearbyMembers{unchecked: []string{err.Error()}}
	}
	return thisHost.findMembers(target)
}

// findMembers finds the etcd members that use the same disks as the target mount. A process's open files
// identify a member with certainty. For processes of other users or outside this container, it falls back on
// the OFD locks in /proc/locks, which few programs other than etcd take.
func (h host) findMembers(target mount) nearbyMembers {
	s := memberSearch{host: h, target: target, targetDisks: h.disks(target, maxLayers)}
	listed, err := os.ReadFile(filepath.Join(h.proc, "locks"))
	if err != nil {
		s.unchecked = append(s.unchecked, err.Error())
	}

	identified, reported := map[lock]bool{}, map[string]bool{}
	for _, file := range h.lockedFiles() {
		identified[file.lock] = true
		if memberFile.MatchString(file.path) && !reported[file.pid] {
			reported[file.pid] = s.classifyMember(file.pid, file.device, fmt.Sprintf("process %s has locked %q", file.pid, file.path))
		}
	}

	hidden := map[string]int{}
	for _, l := range parseLocks(listed) {
		if l.ofd && !identified[l] {
			hidden[l.device]++
		}
	}
	for _, device := range slices.Sorted(maps.Keys(hidden)) {
		if hidden[device] >= minWALLocks {
			s.classifyMember("self", device, fmt.Sprintf("another user or container holds %d file locks on device %s that look like etcd's WAL locks",
				hidden[device], device))
		}
	}

	if slices.Contains(sharedFileSystems, target.fileSystem) || strings.HasPrefix(target.fileSystem, "fuse.") {
		s.unchecked = append(s.unchecked, "members on other hosts may use this "+target.fileSystem+" file system")
	}
	return s.nearbyMembers
}

// sharedFileSystems lists the file system types that several hosts can mount at once.
var sharedFileSystems = []string{"nfs", "nfs4", "cifs", "smb3", "ceph", "9p", "virtiofs", "gfs2", "ocfs2", "lustre"}

// memberSearch holds the state of a search for members that share a disk with the target mount.
type memberSearch struct {
	nearbyMembers

	host        host
	target      mount
	targetDisks []string
}

// classifyMember records a member that has a file on the given device, and reports whether that device shares a disk
// with the target.
func (s *memberSearch) classifyMember(pid, device, description string) bool {
	used := mount{device: device}
	mounts, _ := s.host.mounts(pid) // on error, the device number still identifies a block device
	if i := slices.IndexFunc(mounts, func(m mount) bool { return m.device == device }); i >= 0 {
		used = mounts[i]
	}
	disks := s.host.disks(used, maxLayers)

	shared := device == s.target.device || slices.ContainsFunc(disks, func(d string) bool { return slices.Contains(s.targetDisks, d) })
	switch {
	case shared:
		s.onSameDisk = append(s.onSameDisk, description)
	case len(disks) == 0 || len(s.targetDisks) == 0:
		s.unchecked = append(s.unchecked, description+", but it is unknown whether the two file systems share a disk")
	default:
		s.onOtherDisks = append(s.onOtherDisks, description)
	}
	return shared
}

// lockedFiles returns the locked files of all processes that this user may inspect. It ignores errors, which
// mean that a process has exited or belongs to another user. /proc/locks covers the latter case.
func (h host) lockedFiles() []lockedFile {
	var all []lockedFile
	processes, _ := os.ReadDir(h.proc)
	for _, process := range processes {
		pid := process.Name()
		if _, err := strconv.Atoi(pid); err != nil {
			continue
		}

		descriptors, _ := os.ReadDir(filepath.Join(h.proc, pid, "fd"))
		for _, fd := range descriptors {
			path, _ := os.Readlink(filepath.Join(h.proc, pid, "fd", fd.Name()))
			if !strings.HasPrefix(path, "/") {
				continue
			}
			info, _ := os.ReadFile(filepath.Join(h.proc, pid, "fdinfo", fd.Name()))
			for _, l := range parseLocks(info) {
				all = append(all, lockedFile{lock: l, pid: pid, path: strings.TrimSuffix(path, " (deleted)")})
			}
		}
	}
	return all
}
