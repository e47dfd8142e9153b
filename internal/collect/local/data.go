package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// scanTimeout is long enough to scan the largest database that etcd recommends (8 GiB) at 300 MB/s.
const scanTimeout = 30 * time.Second

// inspectData checks the data directory's permissions, disk and lock. If the member is not running, it also
// reads the member's identity from the data.
func (m *machine) inspectData(ctx context.Context, c *candidate) {
	name := cmp.Or(c.Settings.Value("data-dir"), c.InUse().Value("data-dir"))
	if name == "" {
		c.Data.Unchecked = "its path is only known when etcd starts"
		return
	}

	// Steps append a suffix to these paths to name a copy. After a trailing slash, it would be inside the original.
	name = filepath.Clean(name)
	wal := cmp.Or(c.Settings.Value("wal-dir"), c.InUse().Value("wal-dir"))
	walDir := c.resolvePath(filepath.Clean(cmp.Or(wal, name+"/member/wal")))
	logs := filesIn(walDir, ".wal")
	d := &c.Data
	d.Path, d.WALDir, d.HasLog = m.inspectPath(c, name, true, func(dir string) []requiredAccess { return dataDirPermissions(dir, walDir, logs) }), walDir, len(logs) > 0
	if d.OnHost == "" || d.Unchecked != "" || c.isSandboxed() {
		return
	}
	c.Site.DataDir = d.OnHost
	if !strings.HasPrefix(walDir, filepath.Join(d.OnHost, "member")+"/") && wal != "" {
		c.Site.WALDir = walDir
	}

	entries := slices.DeleteFunc(filesIn(d.OnHost, ""), func(file string) bool { return filepath.Base(file) == "lost+found" })
	d.HasMember, d.Empty = slices.Contains(entries, filepath.Join(d.OnHost, "member")), len(entries) == 0
	if member := filepath.Join(d.OnHost, "member"); d.HasMember && isRegularFile(member) {
		c.Flaws = append(c.Flaws, host.Flaw{
			Text: member + " is a file, with which a recovery keeps it from founding an empty cluster", Fatal: true,
			Mend: "Add the member to the new cluster, as the plan says, and give it the settings for that. Only then remove the file.",
		})
	}

	c.inspectDisks()
	d.PartialCopies = sizeOfPartialCopies(d.OnHost)
	d.NoSpareWAL = c.Process != nil && lacksSpareWAL(walDir)
	if d.LockedBy = lockedBy(filepath.Join(d.OnHost, "member/snap/db")); c.Process != nil && d.LockedBy == c.Process.PID {
		d.LockedBy = 0
	}

	if c.Process == nil {
		d.Elsewhere = findOtherDataDirs(ctx, &c.Member, func(dir string) bool { return m.mayAccessFor(c, dir+"/member", writeAccess|searchAccess) })
	}

	// Intact data would look damaged if the WAL cannot be located.
	if !d.HasLog && (walDir == "" || c.InUse().Get("wal-dir").Value.Unknown()) {
		d.Unchecked = "the path of its write-ahead log is only known when etcd starts"
	} else if c.Process == nil && d.LockedBy == 0 && !d.Missing && d.Mode.IsDir() {
		if err := readStoredData(ctx, d, datadir.Identity); err != nil {
			d.Unchecked, d.Denied = err.Error(), errors.Is(err, os.ErrPermission)
		}
	}
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// inspectDisks finds the file systems of the data and the WAL. A flag, a symlink or a mount can separate the two.
func (c *candidate) inspectDisks() {
	d := &c.Data
	d.Disk, d.ReadOnlyDisk, d.NotMounted = c.diskOf(d.OnHost)
	if d.WALDir == "" || c.Files["wal-dir"].Unchecked != "" {
		return
	}

	// diskOf would describe the closed directory above the WAL, and so miss a disk that is mounted inside it.
	if _, err := os.Stat(d.WALDir); errors.Is(err, os.ErrPermission) {
		return
	}

	disk, readOnly, notMounted := c.diskOf(d.WALDir)
	if disk.Or(host.Disk{}).MountPoint != d.Disk.Or(host.Disk{}).MountPoint {
		d.WALDisk, d.ReadOnlyWALDisk = disk, readOnly
	}
	if notMounted != d.NotMounted {
		d.WALNotMounted = notMounted
	}
}

// diskOf returns the file system that holds a path, and any mount point that should hold it but is not mounted.
func (c *candidate) diskOf(path string) (_ cluster.Opt[host.Disk], readOnly bool, notMounted string) {
	above, _ := filepath.EvalSymlinks(NearestExistingPath(path)) // The path is known to exist.
	disk, readOnly, err := spaceAt(above, c.userOrRoot().ID == 0)
	if err != nil {
		c.noteUnchecked("The free space on its disk", err)
		return cluster.Opt[host.Disk]{}, false, ""
	}

	disk.MountPoint, disk.Device, disk.Type = mountOf(above)
	return cluster.Known(disk), readOnly, findMissingMount(path, above, disk.MountPoint)
}

// FreeSpace measures again how many bytes a member may write to the disk of its data directory.
func FreeSpace(m *host.Member) cluster.Opt[int64] {
	if !m.Data.Disk.OK {
		return cluster.Opt[int64]{}
	}

	disk, _, err := spaceAt(m.Data.OnHost, m.User.Or(host.User{}).ID == 0)
	if err != nil {
		disk = m.Data.Disk.Or(disk) // The first measurement is better than none.
	}
	return cluster.Known(disk.Free)
}

// dataDirPermissions returns the permissions that etcd needs in its data directory. etcd writes only to the last WAL file.
func dataDirPermissions(dir, walDir string, logs []string) (all []requiredAccess) {
	for _, below := range []string{dir, dir + "/member", dir + "/member/snap", walDir} {
		if info, err := os.Stat(below); err == nil && info.IsDir() {
			all = append(all, requiredAccess{below, writeAccess | searchAccess})
		}
	}

	all = append(all, requiredAccess{dir + "/member/snap/db", writeAccess})
	for i, log := range logs {
		if all = append(all, requiredAccess{log, readAccess}); i == len(logs)-1 {
			all = append(all, requiredAccess{log, writeAccess})
		}
	}
	return all
}

func filesIn(dir, suffix string) (files []string) {
	entries, _ := os.ReadDir(dir) // Reading the database reports the error later.
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), suffix) {
			files = append(files, filepath.Join(dir, entry.Name()))
		}
	}
	return files
}

// readStoredData reads the data directory into d.Stored. It fails if the files change during the read, because a
// member that starts at that moment makes intact files look damaged.
func readStoredData(ctx context.Context, d *host.Data, depth datadir.Depth) error {
	lastWritten := func() (times []int64) {
		for _, file := range append(filesIn(d.WALDir, ".wal"), filepath.Join(d.OnHost, "member/snap/db")) {
			if info, err := os.Stat(file); err == nil {
				times = append(times, info.ModTime().UnixNano())
			}
		}
		return times
	}

	before := lastWritten()
	stored, err := datadir.Inspect(ctx, d.OnHost, d.WALDir, depth)
	if err == nil && !slices.Equal(before, lastWritten()) {
		err = errors.New("etcd modified the data directory while it was being read")
	}
	if err == nil {
		d.Stored = cluster.Known(dropPreJoinMemberList(stored))
	}
	return err
}

// dropPreJoinMemberList drops a stored member list that predates the member itself. A joining member replays the
// cluster's history, so it would otherwise appear to belong to a smaller cluster.
func dropPreJoinMemberList(stored host.Stored) host.Stored {
	if stored.ID != 0 && !stored.Removed && cluster.FindMember(stored.Members, stored.ID).ID == 0 {
		stored.Members = nil
	}
	return stored
}

// ScanData checks all the data of a stopped member for damage. This takes seconds for gigabytes of data, so use
// it only if nothing else explains why the member is down. On error, m is unchanged.
func ScanData(ctx context.Context, m *host.Member) error {
	if !m.Data.Stored.OK {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, scanTimeout)
	defer cancel()
	copied := m.Data
	scanned, err := runWithTimeout(ctx, scanTimeout, func() (*host.Data, error) { return &copied, readStoredData(ctx, &copied, datadir.Everything) })
	if err != nil {
		return fmt.Errorf("%s could not be scanned for damage: %w", m.Data.OnHost, err)
	}
	m.Data = *scanned
	return nil
}

// ReadMemberList reads the member list from the data directory of a member that is running but not
// responding. Without a quorum, such a member writes almost nothing. If it does write during the read, or
// anything else fails, the list stays unknown.
func ReadMemberList(ctx context.Context, m *host.Member) {
	sameData := m.Process != nil && m.Settings.Value("data-dir") == m.Process.Settings.Value("data-dir")
	if !sameData || !m.Data.HasLog || !m.Data.Disk.OK { // Disk is set only if we are allowed to read the data.
		return
	}

	copied := m.Data
	read, err := runWithTimeout(ctx, stageTimeout, func() (*host.Data, error) { return &copied, readStoredData(ctx, &copied, datadir.Identity) })
	if err != nil {
		return // Not reported, because the member is already reported as unresponsive.
	}
	if s, known := read.Stored.Get(); known {
		m.Data.Stored = cluster.Known(host.Stored{ID: s.ID, ClusterID: s.ClusterID, Members: s.Members})
	}
}

// lockedBy returns the PID of the process that has locked a file, or 0 if there is none. It reads
// /proc/locks, because testing the lock would acquire it.
func lockedBy(file string) int {
	info, err := os.Stat(file)
	if err != nil {
		return 0
	}

	_, _, name := ownerOf(info)
	for _, fields := range readTable("/proc/locks", strings.Fields) {
		if len(fields) > 5 && fields[1] == "FLOCK" && fields[5] == name {
			return max(parseNumber(fields[4]), 0)
		}
	}
	return 0
}

// mountOf returns the mount that contains path, which must be free of symlinks. If several mounts share a
// mount point, the last one wins.
func mountOf(path string) (point, device, kind string) {
	for _, fields := range readTable("/proc/self/mounts", strings.Fields) {
		if len(fields) > 2 && isUnder(path, unescapeMountPath(fields[1])) && len(fields[1]) >= len(point) {
			point, device, kind = unescapeMountPath(fields[1]), fields[0], fields[2]
		}
	}
	return point, device, kind
}

// findMissingMount returns a mount point from /etc/fstab that should contain path but is not mounted, or "" if
// there is none. inUse is the mount point that currently contains path.
func findMissingMount(path, resolved, inUse string) string {
	for _, fields := range readTable("/etc/fstab", strings.Fields) {
		if len(fields) < 4 || !filepath.IsAbs(fields[1]) || slices.Contains(strings.Split(fields[3], ","), "noauto") {
			continue
		}

		point := filepath.Clean(unescapeMountPath(fields[1]))
		target, err := filepath.EvalSymlinks(point)
		if err != nil {
			target = point
		}
		if (isUnder(path, point) || isUnder(resolved, target)) && target != inUse && isUnder(target, inUse) {
			return point
		}
	}
	return ""
}

func isUnder(path, dir string) bool {
	return strings.HasPrefix(path+"/", strings.TrimSuffix(dir, "/")+"/")
}

func unescapeMountPath(field string) string { return strings.ReplaceAll(field, `\040`, " ") }
