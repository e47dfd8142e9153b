package check_test

import (
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

var dataCases = hostCases{
	check.DataDiskMissing: {
		{name: "the disk of the log", given: func(s *scene) { s.Data.WALNotMounted = "/wal" }, finds: critical, says: "mount /wal"},
		{name: "not mounted", given: notMounted, finds: critical, says: "mount /var/lib"},
		{name: "a script may mount it", given: all(notMounted, prepared), finds: critical, says: "may start with the wrong data"},
		{name: "there is data without it", given: notMounted, finds: critical, says: "would hide the data"},
		{name: "there is none", given: all(neverStarted, notMounted), finds: critical, says: "[While the member is stopped"},
		{name: "mounted, and empty", given: neverStarted},
	},
	check.DataDirUnusable: {
		{name: "a file", given: func(s *scene) { s.Data.Mode = 0o600 }, finds: critical, says: "is not a directory"},
		{name: "etcd will create it", given: noData},
		{name: "we cannot see it", given: func(s *scene) { s.Data.Mode, s.Data.Unchecked = 0, "permission denied" }},
		{name: "a read-only volume", given: func(s *scene) { s.Data.ReadOnly = true }, finds: critical, says: "readOnly"},
		{
			name: "data without its log", given: all(file("wal-dir", missing), func(s *scene) { s.Data.HasLog = false }),
			finds: critical, says: "contains no write-ahead log",
		},
		{name: "neither data nor log", given: all(file("wal-dir", missing), neverStarted)},
	},
	check.DiskError: {
		{name: "the disk of the log", given: all(walDiskWith(GiB), func(s *scene) { s.Data.ReadOnlyWALDisk = true }), finds: critical, says: "rw /wal"},
		{
			name: "a read-only disk", given: func(s *scene) { s.Data.ReadOnlyDisk = true }, finds: critical,
			says: "remount,rw /var",
		},
		{name: "only its volume is", given: func(s *scene) { s.Data.ReadOnly = true }, also: "critical data_dir_unusable"},
	},
	check.FileAccessDenied: {
		{
			name: "the data", given: dataOfRoot("/var/lib/etcd/member"), finds: critical,
			says: "chown -R -H etcd:990 /var/lib/etcd/member",
		},
		{
			name: "the data, with a log elsewhere", given: all(dataOfRoot("/wal"), func(s *scene) { s.Data.WALDir = "/wal" }),
			finds: critical, says: "/var/lib/etcd/member /wal",
		},
		{name: "the way to the data", given: dataOfRoot("/var/lib/"), finds: critical, says: "is not permitted to access"},
		{
			name: "the place for new data", given: all(noData, dataOfRoot("/var/lib")), finds: critical,
			says: "install -d -m 700 -o etcd /var/lib/etcd",
		},
		{
			name:  "a directory with other files",
			given: all(dataOfRoot("/var/lib/etcd"), func(s *scene) { s.Data.HasMember = false }), finds: critical,
			says: "Specify the right directory",
		},
	},
	check.DataDirLocked: {
		{name: "before its start", given: locked, finds: critical, says: "process 7"},
		{
			name: "it waits for the lock", given: all(running, locked, silent(timeout)), finds: critical,
			says: "cannot serve its clients",
		},
		{name: "perhaps by a defragmentation", given: locked, finds: critical, says: "a defragmentation, let it finish"},
		{name: "by its own process, which is hidden", given: all(answersUnseen, locked)},
	},
	check.DiskFull: {
		{name: "no space", given: free(0), finds: critical, says: "may be kept from starting"},
		{name: "no inodes", given: func(s *scene) { s.Data.Disk.V.NoInodes = true }, finds: critical, says: "no inodes"},
		{name: "too little for the first log", given: all(neverStarted, free(63_999_999)), finds: critical, says: "cannot start"},
		{name: "too little for the next log", given: free(63_999_999), finds: critical, says: "64 MB"},
		{name: "after a failed defragmentation", given: all(free(0), partialCopy), finds: critical, says: "-name 'db.tmp.*'"},
		{name: "the next log goes to another disk", given: all(free(63_999_999), walDiskWith(GiB))},
		{name: "just enough", given: free(64_000_000)},
		{name: "an unknown disk", given: func(s *scene) { s.Data.Disk = cluster.Opt[host.Disk]{} }},
	},
	check.OutOfDiskSpace: {
		{name: "too little for the next log", given: all(running, free(63_999_999)), finds: warning, says: "64 MB"},
		{name: "no inodes", given: all(running, func(s *scene) { s.Data.Disk.V.NoInodes = true }), finds: warning, says: "no inodes"},
		{name: "the disk of the log", given: all(running, walDiskWith(0), partialCopy), finds: warning, says: "df -h /wal"},
		{name: "the disk of the database", given: all(running, free(0), walDiskWith(GiB)), finds: warning, says: "df -h /var"},
		{name: "after a failed defragmentation", given: all(running, free(0), partialCopy), finds: warning, says: "has left (70.0 MiB)"},
		{
			name: "room was made too late", given: all(running, func(s *scene) { s.Data.NoSpareWAL = true }), finds: warning,
			says: "systemctl restart etcd",
		},
		{
			name: "a restart would cost the quorum", finds: warning, says: "Do not restart it before",
			given: all(running, answers(Healthy, Healthy, Killed), func(s *scene) { s.Data.NoSpareWAL = true }),
		},
		{
			name: "the others have stopped", given: all(running, free(0), answers(Leaderless, Killed, Killed)), finds: critical,
			says: "their disks may be full too",
		},
		{name: "the next log goes to another disk", given: all(running, free(63_999_999), walDiskWith(GiB))},
		{name: "just enough", given: all(running, free(64_000_000), partialCopy)},
	},
	check.DataOnWrongDisk: {
		{name: "in memory", given: fileSystem("tmpfs"), finds: info, says: "a reboot will erase"},
		{name: "on the network", given: all(running, fileSystem("nfs4")), finds: info, says: "network file system"},
		{name: "on a local disk", given: fileSystem("xfs")},
	},
	check.MemberRemoved: {
		{name: "by its data", given: stored(func(d *host.Stored) { d.Removed = true }), finds: critical, says: "was removed"},
		{name: "by the member list", given: removed, finds: critical, says: "member add m1"},
		{
			name:  "the list is of another cluster",
			given: all(answers(StrayEndpoint, Healthy, Healthy), stored(func(d *host.Stored) { d.ClusterID = 0xc2 })),
		},
		{name: "the list may be from before it was added", given: answers(StrayEndpoint, Leaderless, Killed)},
		{name: "only down", given: othersGoOn},
	},
	check.CorruptDatabase: {
		{name: "damaged", given: damagedDatabase, finds: critical, says: "/var/lib/etcd/member/snap/db is damaged"},
		{name: "the others have a quorum", given: all(damagedDatabase, othersGoOn), finds: critical, says: "member replace"},
		{name: "read while a hidden process writes", given: all(damagedDatabase, answersUnseen)},
		{name: "the replay would panic", given: all(damagedDatabase, legacyReplay, release("3.7.3")), finds: critical, says: "not with etcd 3.7.3"},
		{name: "the replay works", given: all(damagedDatabase, legacyReplay, release("3.7.4")), finds: critical, says: `"do":"repair"`},
	},
	check.CorruptWAL: {
		{name: "damaged", given: damagedLog, finds: critical, says: "a checksum is wrong"},
		{name: "read while a hidden process writes", given: all(damagedLog, answersUnseen)},
	},
	check.MissingSnapshot: {
		{name: "a gap", given: gap, finds: critical, says: "entries are missing"},
		{name: "read while a hidden process writes", given: all(gap, answersUnseen)},
	},
	check.EtcdOlderThanData: {
		{name: "installed since the start", given: all(runsWithStorage("3.6.0"), release("3.5.21")), finds: warning, says: "will fail at its next start"},
		{name: "installed for a proper downgrade", given: all(runsWithStorage("3.5.0"), release("3.5.21"))},
		{
			name: "an earlier minor release", given: release("3.5.21"), finds: critical,
			says: "version 3.6, but etcd.service starts etcd 3.5.21",
		},
		{name: "3.4 after 3.5", given: all(release("3.4.45"), dataOf35), finds: critical},
		{name: "3.4 is told to accept that", given: all(release("3.4.45"), dataOf35, flags("--next-cluster-version-compatible"))},
		{name: "but no more than that", given: all(release("3.4.45"), flags("--next-cluster-version-compatible")), finds: critical},
		{name: "the first of the same", given: release("3.6.0")},
		{name: "a later one", given: release("3.10.0")},
		{name: "an unknown one", given: release("")},
	},
}

var (
	dataOf35        = stored(func(d *host.Stored) { d.Version = "3.5.0" })
	damagedDatabase = stored(func(d *host.Stored) { d.DatabaseDamage = "it is cut off" })
	damagedLog      = stored(func(d *host.Stored) { d.LogDamage = "a checksum is wrong" })
	gap             = stored(func(d *host.Stored) { d.Gap = "entries are missing" })
)

func stored(change func(*host.Stored)) hostChange { return func(s *scene) { change(&s.Data.Stored.V) } }

func legacyReplay(s *scene) {
	s.Site.DataDir = "/var/lib/etcd"
	s.Data.Stored.V.Replay = &step.Replay{LegacyEntries: true}
}

func free(bytes int64) hostChange { return func(s *scene) { s.Data.Disk.V.Free = bytes } }

func walDiskWith(free int64) hostChange {
	return func(s *scene) {
		s.Data.WALDisk = cluster.Known(host.Disk{MountPoint: "/wal", Type: "ext4", Free: free})
	}
}

func runsWithStorage(version string) hostChange {
	return all(running, answers(WithStatus(func(s *cluster.Status) { s.StorageVersion = version }), Healthy, Healthy))
}

func partialCopy(s *scene) { s.Data.PartialCopies = 70 << 20 }

func fileSystem(kind string) hostChange { return func(s *scene) { s.Data.Disk.V.Type = kind } }

func dataOfRoot(path string) hostChange { return func(s *scene) { s.Data.Refused = refusal(path) } }

func notMounted(s *scene) { s.Data.NotMounted = "/var/lib" }
func locked(s *scene)     { s.Data.LockedBy = 7 }

func noData(s *scene) {
	neverStarted(s)
	s.Data.Missing, s.Data.Mode = true, 0
}
