package diskbench

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// host holds the mount points of procfs and sysfs.
type host struct{ proc, sys string }

var thisHost = host{proc: "/proc", sys: "/sys"}

// maxLayers limits recursion through overlays and loop devices. Their backing paths may belong to another
// mount namespace and form a cycle.
const maxLayers = 8

// mount is a line of /proc/PID/mountinfo.
type mount struct {
	id         string
	device     string // major:minor, in decimal
	fileSystem string
	source     string
	options    []string // per-superblock options
}

func createUnnamed(dir string) (*os.File, error) {
	return os.OpenFile(dir, os.O_WRONLY|unix.O_TMPFILE, 0o600)
}

func volumeOf(dir string) volume {
	m, err := thisHost.mountOf(dir)
	if err != nil {
		return volume{} // the caller warns that the file system is unknown
	}
	return thisHost.volume(m)
}

func (h host) volume(m mount) volume {
	// An overlay that is mounted as volatile ignores syncs.
	if m.fileSystem == "overlay" && (slices.Contains(m.options, "volatile") || slices.Contains(m.options, "fsync=volatile")) {
		return volume{fileSystem: "volatile overlay", inMemory: true}
	}

	inMemory := func(name string) bool {
		return strings.HasPrefix(name, "memory ") || strings.HasPrefix(name, "ram") || strings.HasPrefix(name, "zram")
	}
	return volume{fileSystem: m.fileSystem, inMemory: slices.ContainsFunc(h.disks(m, maxLayers), inMemory)}
}

// mounts returns the mounts that a process sees.
func (h host) mounts(pid string) ([]mount, error) {
	text, err := os.ReadFile(filepath.Join(h.proc, pid, "mountinfo"))
	if err != nil {
		return nil, err
	}

	var all []mount
	for line := range strings.Lines(string(text)) {
		before, after, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " - ")
		head, tail := strings.Fields(before), strings.Split(after, " ")
		if len(head) >= 3 && len(tail) >= 3 {
			all = append(all, mount{id: head[0], device: head[2], fileSystem: tail[0], source: tail[1], options: strings.Split(tail[2], ",")})
		}
	}
	return all, nil
}

// mountOf returns the mount that contains path. It does not use the device number from stat, which differs
// from the mount's device number on Btrfs and overlays.
func (h host) mountOf(path string) (mount, error) {
	file, err := os.OpenFile(path, unix.O_PATH, 0)
	if err != nil {
		return mount{}, err
	}
	defer func() { _ = file.Close() }()

	info, infoErr := os.ReadFile(filepath.Join(h.proc, "self", "fdinfo", strconv.Itoa(int(file.Fd()))))
	all, mountsErr := h.mounts("self")
	if err := errors.Join(infoErr, mountsErr); err != nil {
		return mount{}, fmt.Errorf("cannot read mount information from %s", h.proc)
	}
	for _, m := range all {
		if strings.Contains(string(info), "\nmnt_id:\t"+m.id+"\n") {
			return m, nil
		}
	}
	return mount{}, fmt.Errorf("the directory's mount point is not listed in %s", h.proc)
}

// disks returns identifiers for the underlying storage of a mount, such as whole disks, a ZFS pool or memory.
// It returns nil if the storage is unknown.
func (h host) disks(m mount, layers int) []string {
	switch m.fileSystem {
	case "tmpfs", "ramfs", "devtmpfs", "rootfs":
		return []string{"memory " + m.device}
	case "zfs":
		pool, _, _ := strings.Cut(m.source, "/")
		return []string{"pool " + pool}
	case "overlay":
		for _, option := range m.options {
			if upper, ok := strings.CutPrefix(option, "upperdir="); ok {
				return h.disksOfFile(upper, layers)
			}
		}
	}

	// Btrfs uses an anonymous device number, but its mount source is a real device.
	device := m.device
	if strings.HasPrefix(device, "0:") && strings.HasPrefix(m.source, "/dev/") {
		var source unix.Stat_t
		if err := unix.Stat(m.source, &source); err != nil {
			return nil
		}
		number := uint64(source.Rdev) //nolint:unconvert // the type differs between architectures
		device = fmt.Sprintf("%d:%d", unix.Major(number), unix.Minor(number))
	}
	return h.disksOfDevice(filepath.Join(h.sys, "dev", "block", device), layers)
}

func (h host) disksOfFile(path string, layers int) []string {
	m, err := h.mountOf(path)
	if err != nil || layers == 0 {
		return nil
	}
	return h.disks(m, layers-1)
}

// disksOfDevice follows a block device in sysfs through partitions, LVM, RAID, encryption and loop
// devices to whole disks.
func (h host) disksOfDevice(link string, layers int) []string {
	dir, err := filepath.EvalSymlinks(link)
	if err != nil {
		return nil
	}
	if _, err := os.Stat(filepath.Join(dir, "partition")); err == nil {
		dir = filepath.Dir(dir)
	}
	if backing, err := os.ReadFile(filepath.Join(dir, "loop", "backing_file")); err == nil {
		return h.disksOfFile(strings.TrimSuffix(string(backing), "\n"), layers)
	}

	lower, _ := os.ReadDir(filepath.Join(dir, "slaves")) // empty for a physical disk
	if len(lower) == 0 {
		return []string{filepath.Base(dir)}
	}
	var all []string
	for _, device := range lower {
		all = append(all, h.disksOfDevice(filepath.Join(dir, "slaves", device.Name()), layers)...)
	}
	return all
}
