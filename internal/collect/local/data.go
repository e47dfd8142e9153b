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

// scanLimit is long enough to scan the largest database that etcd recommends (8 GiB) at 300 MB/s.
const scanLimit = 30 * time.Second

// inspectData checks the data directory's permissions, disk and lock. If the member is not running, it also
// reads the member's identity from the data.
func (m *machine) inspectData(ctx context.Context, c *candidate) {
	name := cmp.Or(c.Settings.Value("data-dir"), c.InUse().Value("data-dir"))
	if name == "" {
		c.Data.Unchecked = "its path is only known when etcd starts"
		return
	}

	wal := cmp.Or(c.Settings.Value("wal-dir"), c.InUse().Value("wal-dir"))
	walDir := c.at(cmp.Or(wal, filepath.Join(name, "member/wal")))
	logs := filesIn(walDir, ".wal")
	d := &c.Data
	d.Path, d.WALDir, d.HasLog = m.pathOf(c, name, true, func(dir string) []need { return neededIn(dir, walDir, logs) }), walDir, len(logs) > 0
	if d.OnHost == "" || d.Unchecked != "" || c.confined() {
		return
	}
	c.Site.DataDir = d.OnHost
	if !strings.HasPrefix(filepath.Clean(walDir), filepath.Join(d.OnHost, "member")+"/") && wal != "" {
		c.Site.WALDir = walDir
	}

	entries := slices.DeleteFunc(filesIn(d.OnHost, ""), func(file string) bool { return filepath.Base(file) == "lost+found" })
	d.HasMember, d.Empty = slices.Contains(entries, filepath.Join(d.OnHost, "member")), len(entries) == 0

	above, _ := filepath.EvalSymlinks(existingAbove(d.OnHost)) // It exists.
	if disk, readOnly, err := spaceAt(above, c.userOrRoot().ID == 0); err == nil {
		disk.MountPoint, disk.Device, disk.Type = mountOf(above)
		d.Disk, d.ReadOnlyDisk, d.NotMounted = cluster.Known(disk), readOnly, notMounted(d.OnHost, above, disk.MountPoint)
	} else {
		c.unchecked("The free space on its disk", err)
	}
	if d.LockedBy = lockedBy(filepath.Join(d.OnHost, "member/snap/db")); c.Process != nil && d.LockedBy == c.Process.PID {
		d.LockedBy = 0
	}

	if c.Process == nil {
		d.Elsewhere = dataElsewhere(ctx, &c.Member, func(dir string) bool { return m.mayLend(c, dir+"/member", toChange|toEnter) })
	}

	// Intact data would look damaged if the WAL cannot be located.
	if !d.HasLog && (walDir == "" || c.InUse().Get("wal-dir").Value.Unknown()) {
		d.Unchecked = "the path of its write-ahead log is only known when etcd starts"
	} else if c.Process == nil && d.LockedBy == 0 && !d.Missing && d.Mode.IsDir() {
		if err := inspect(ctx, d, datadir.Identity); err != nil {
			d.Unchecked, d.Denied = err.Error(), errors.Is(err, os.ErrPermission)
		}
	}
}

// neededIn returns the permissions that etcd needs in its data directory. etcd writes only to the last WAL file.
func neededIn(dir, walDir string, logs []string) (all []need) {
	for _, below := range []string{dir, dir + "/member", dir + "/member/snap", walDir} {
		if info, err := os.Stat(below); err == nil && info.IsDir() {
			all = append(all, need{below, toChange | toEnter})
		}
	}

	all = append(all, need{dir + "/member/snap/db", toChange})
	for i, log := range logs {
		if all = append(all, need{log, toRead}); i == len(logs)-1 {
			all = append(all, need{log, toChange})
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

// inspect reads the data directory into d.Stored. It fails if the files change during the read, because a
// member that starts at that moment makes intact files look damaged.
func inspect(ctx context.Context, d *host.Data, depth datadir.Depth) error {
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
		d.Stored = cluster.Known(withoutEarlyList(stored))
	}
	return err
}

// withoutEarlyList drops a stored member list that predates the member itself. A joining member replays the
// cluster's history, so it would otherwise appear to belong to a smaller cluster.
func withoutEarlyList(stored host.Stored) host.Stored {
	if stored.ID != 0 && !stored.Removed && cluster.FindMember(stored.Members, stored.ID).ID == 0 {
		stored.Members = nil
	}
	return stored
}

// Scan checks all the data of a stopped member for damage. This takes seconds for gigabytes of data, so use
// it only if nothing else explains why the member is down. On error, m is unchanged.
func Scan(ctx context.Context, m *host.Member) error {
	if !m.Data.Stored.OK {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, scanLimit)
	defer cancel()
	copied := m.Data
	scanned, err := within(ctx, scanLimit, func() (*host.Data, error) { return &copied, inspect(ctx, &copied, datadir.Everything) })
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
	read, err := within(ctx, lookLimit, func() (*host.Data, error) { return &copied, inspect(ctx, &copied, datadir.Identity) })
	if err != nil {
		return // The list stays unknown. The report already explains why.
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
	for _, fields := range table("/proc/locks", strings.Fields) {
		if len(fields) > 5 && fields[1] == "FLOCK" && fields[5] == name {
			return max(number(fields[4]), 0)
		}
	}
	return 0
}

// mountOf returns the mount that contains path, which must be free of symlinks. If several mounts share a
// mount point, the last one wins.
func mountOf(path string) (point, device, kind string) {
	for _, fields := range table("/proc/self/mounts", strings.Fields) {
		if len(fields) > 2 && below(path, unescaped(fields[1])) && len(fields[1]) >= len(point) {
			point, device, kind = unescaped(fields[1]), fields[0], fields[2]
		}
	}
	return point, device, kind
}

// notMounted returns a mount point from /etc/fstab that should contain path but is not mounted, or "" if
// there is none. inUse is the mount point that currently contains path.
func notMounted(path, resolved, inUse string) string {
	for _, fields := range table("/etc/fstab", strings.Fields) {
		if len(fields) < 4 || !filepath.IsAbs(fields[1]) || slices.Contains(strings.Split(fields[3], ","), "noauto") {
			continue
		}

		point := filepath.Clean(unescaped(fields[1]))
		target, err := filepath.EvalSymlinks(point)
		if err != nil {
			target = point
		}
		if (below(path, point) || below(resolved, target)) && target != inUse && below(target, inUse) {
			return point
		}
	}
	return ""
}

func below(path, dir string) bool {
	return strings.HasPrefix(path+"/", strings.TrimSuffix(dir, "/")+"/")
}

func unescaped(field string) string { return strings.ReplaceAll(field, `\040`, " ") }
