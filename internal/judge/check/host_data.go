package check

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

func (in *inspection) checkData() {
	d, setting := &in.Data, in.Settings.Get("data-dir")
	disk, known := d.Disk.Get()
	walDisk, separateWAL := d.WALDisk.Get()
	dir := display.ShellQuote(d.OnHost)
	unlessPrepared := preventsStart
	if in.Prepared {
		unlessPrepared = mayPreventStart
	}

	in.checkMounted(d.NotMounted, d.OnHost, unlessPrepared)
	in.checkMounted(d.WALNotMounted, d.WALDir, unlessPrepared)

	switch {
	case d.OnHost == "" && d.Refused != nil:
		in.addDeniedUntrustedPath(unlessPrepared, "use", setting, d.Path)
		return
	case d.Name == "", d.OnHost == "" && d.Unchecked != "":
		return
	case d.OnHost == "":
		var mend []display.Step
		if in.isRunning() {
			mend = singleStep("Take a backup first: any change to the manifest replaces the container and discards its data. " +
				"Then mount a volume at that path.")
		}
		in.addFlaw(PathNotMounted, mayPreventStart, mend,
			"%s, its %v, is outside the pod's volumes, so each container starts without data", d.Name, setting).losesData = true
	case !d.Missing && d.Unchecked == "" && !d.Mode.IsDir():
		in.addFlaw(DataDirUnusable, preventsStart, in.editSettingSteps(setting, "Specify the directory that contains member/"),
			"%s, its %v, is not a directory", d.OnHost, setting)
	case d.ReadOnly:
		in.addFlaw(DataDirUnusable, preventsStart, singleStep("Remove readOnly from that mount in "+in.Definition+"."), "its pod mounts %s, its %v, read-only", d.OnHost, setting)
	case known && d.ReadOnlyDisk:
		in.addReadOnlyDisk(disk, d.OnHost)
	case separateWAL && d.ReadOnlyWALDisk:
		in.addReadOnlyDisk(walDisk, d.WALDir)
	case d.Refused != nil && d.Refused.Above && !d.Missing:
		in.addFlaw(FileAccessDenied, unlessPrepared, grantAccess(d.Path, ""),
			"it is not permitted to access %s, its %v: %s", d.OnHost, setting, describeRefusal(d.Refused))
	case d.Refused != nil && d.Missing:
		create := "install -d -m 700 -o " + display.ShellQuote(d.Refused.User.Name) + " " + dir
		in.addFlaw(FileAccessDenied, unlessPrepared, singleStep("If the member had data before, correct the path or mount its disk. "+
			"Otherwise, create the directory:", create),
			"%s, its %v, is missing, and the member is not permitted to create it: %s", d.OnHost, setting, describeRefusal(d.Refused))
	case d.Refused != nil:
		in.addFlaw(FileAccessDenied, unlessPrepared, in.grantDataAccess(setting),
			"it is not permitted to use its data in %s, its %v: %s", d.OnHost, setting, describeRefusal(d.Refused))
	case d.LockedBy != 0 && (in.Process != nil || !in.isRunning()): // etcd waits for the lock indefinitely.
		mend := singleStep("Identify that process. If it is a defragmentation, let it finish. "+
			"If it is another etcd, stop it only if it is not the one serving the clients:",
			"ps -o pid,user,unit,args -p "+strconv.Itoa(d.LockedBy))
		in.addFlaw(DataDirLocked, breaksClients, mend, "process %d has locked the database in %s", d.LockedBy, d.OnHost)
	}

	if known {
		in.checkSpace(disk, d.OnHost, !separateWAL)
		in.checkFileSystem(disk, d.OnHost)
	}
	if separateWAL {
		in.checkSpace(walDisk, d.WALDir, true)
		in.checkFileSystem(walDisk, d.WALDir)
	}

	in.checkInstalledVersion()
	if stored, known := d.Stored.Get(); known && !in.isRunning() {
		in.checkStored(stored)
	}
}

// grantDataAccess returns the steps that give etcd's user ownership of the data directory. The commands change only
// etcd's own files, because a mistyped path could point to any directory.
func (in *inspection) grantDataAccess(setting host.Setting) []display.Step {
	d := &in.Data
	if !d.HasMember && !d.Empty {
		return in.editSettingSteps(setting, "That directory contains files, but none of them are etcd's. Specify the right directory")
	}

	owner, dir := display.ShellQuote(d.Refused.User.Name)+":"+strconv.Itoa(d.Refused.User.Group), display.ShellQuote(d.OnHost)
	commands := []string{"chown " + owner + " " + dir, "chmod u+rwx " + dir}
	if d.HasMember {
		below := display.ShellQuote(d.OnHost + "/member")
		if d.HasLog && !strings.HasPrefix(d.WALDir, d.OnHost+"/member/") {
			below += " " + display.ShellQuote(d.WALDir)
		}
		commands = append(commands, "chown -R -H "+owner+" "+below, "chmod -R u+rwX "+below)
	}
	return singleStep("Make etcd's user the owner of the data. Restoring or starting etcd as root leaves the data with the wrong owner:", commands...)
}

// checkMounted records a flaw unless point, the missing mount that should hold dir, is "".
func (in *inspection) checkMounted(point, dir string, does effect) {
	if point == "" {
		return
	}

	step := "While the member is stopped, mount the disk:"
	if in.Data.HasLog {
		step = "Mounting that disk would hide the data that is there now. " +
			"If the member has always run without the disk, correct /etc/fstab. Otherwise, mount it while the member is stopped:"
	}
	in.addFlaw(DataDiskMissing, does, singleStep(step, "mount "+display.ShellQuote(point)),
		"/etc/fstab lists a disk for %s, which is not mounted, so %s is not on that disk", point, dir)
}

func (in *inspection) addReadOnlyDisk(disk host.Disk, dir string) {
	in.addFlaw(DiskError, preventsStart, singleStep("Find out why the kernel made the disk read-only. If the disk is healthy, make it writable:",
		"dmesg -T", "mount -o remount,rw "+display.ShellQuote(disk.MountPoint)), "%s is on %s, which is mounted read-only", dir, disk.MountPoint)
}

func (in *inspection) checkFileSystem(disk host.Disk, dir string) {
	switch disk.Type {
	case "tmpfs", "ramfs":
		in.addFlaw(DataOnWrongDisk, noOutage, nil,
			"%s is in memory (%s on %s), so a reboot will erase the data", dir, disk.Type, disk.MountPoint)
	case "nfs", "nfs4", "cifs", "smb3", "fuse.glusterfs", "ceph":
		in.addFlaw(DataOnWrongDisk, noOutage, nil,
			"%s is on a network file system (%s on %s), so every write waits for the network", dir, disk.Type, disk.MountPoint)
	}
}

// checkInstalledVersion detects a binary that is too old for the data of the running member.
func (in *inspection) checkInstalledVersion() {
	if in.Process == nil || in.identity.Live == nil || in.identity.Live.Status == nil || !in.changesMinorVersion() {
		return
	}

	binary, knownBinary := cluster.ParseRelease(in.Minor() + ".0")
	data, knownData := cluster.ParseRelease(in.identity.Live.Status.StorageVersion)
	if knownBinary && knownData && binary.Compare(data.Minor()) < 0 {
		in.addFlaw(EtcdOlderThanData, preventsStart, nil, "its data has the format of etcd %d.%d, but %s now starts etcd %s",
			data[0], data[1], in.Definition, in.Version)
	}
}

func (in *inspection) checkStored(stored host.Stored) {
	dir := in.Data.OnHost
	binary, knownBinary := cluster.ParseRelease(in.Minor() + ".0")
	data, knownData := cluster.ParseRelease(stored.Version)
	onlyDatabaseLost := stored.Replay != nil && stored.Replay.DropsDatabase && len(stored.Replay.Snapshots) == 0

	switch {
	case in.identity.Standing == host.Removed, in.identity.Standing == host.AddedAgain:
		in.addFlaw(MemberRemoved, preventsStart, nil, "the data in %s belongs to member %v, which was removed from the cluster", dir, stored.ID)
	case stored.DatabaseDamage != "":
		in.addFlaw(CorruptDatabase, preventsStart, nil, "%s/member/snap/db is damaged: %s", dir, stored.DatabaseDamage)
	case stored.LogDamage != "":
		in.addFlaw(CorruptWAL, preventsStart, nil, "in %s, %s", dir, stored.LogDamage)
	case knownBinary && knownData && binary.Compare(data.Minor()) < 0 && !in.mayDowngrade(data):
		in.addFlaw(EtcdOlderThanData, preventsStart, nil, "%s contains data from cluster version %d.%d, but %s starts etcd %s",
			dir, data[0], data[1], cmp.Or(in.Definition, "it"), in.Version)
	case onlyDatabaseLost && binary.Compare(cluster.Release{3, 7}) < 0:
		// Without a .snap file, these versions rebuild the database automatically.
	case stored.Gap != "":
		in.addFlaw(MissingSnapshot, preventsStart, nil, "in %s, %s", dir, stored.Gap)
	}
}

// mayDowngrade reports whether etcd 3.4 may be configured to accept data of the given version.
func (in *inspection) mayDowngrade(data cluster.Release) bool {
	_, told := in.Settings.Lookup(nextVersionFlag)
	return (told || in.Settings.Partial) && data.Minor() == cluster.Release{3, 5}
}
