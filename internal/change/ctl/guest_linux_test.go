package ctl

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup/objectstore"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/s3test"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// entry is a file or a directory, as another tool sees it.
type entry struct {
	name              string // below the tool's directory
	directory         bool
	modified, changed time.Time
}

// A backupTool is a tool among whose backups we are a guest.
type backupTool struct {
	name string
	// backup returns the name that it gives to a backup.
	backup func(taken time.Time) string
	// dates returns what it takes for backups, with the time that decides which it keeps.
	dates func(all []entry) map[string]time.Time
	// misled: the records of earlier versions mislead it, and moving them ends that.
	misled, inStore bool
}

// each makes a rule for single files into one for a directory.
func each(date func(entry) (time.Time, bool)) func([]entry) map[string]time.Time {
	return func(all []entry) map[string]time.Time {
		dates := map[string]time.Time{}
		for _, e := range all {
			if at, listed := date(e); listed {
				dates[e.name] = at
			}
		}
		return dates
	}
}

// k3sDate is the number after the last hyphen, or else the time of the file.
func k3sDate(e entry) time.Time {
	name := strings.TrimSuffix(e.name, ".zip")
	if seconds, err := strconv.ParseInt(name[strings.LastIndex(name, "-")+1:], 10, 64); err == nil {
		return time.Unix(seconds, 0)
	}
	return e.modified
}

var gardenerName = regexp.MustCompile(`^v2/(Full|Incr)-\d+-\d+-(\d+)([./][^-]*)?$`)

func gardenerDate(e entry) (time.Time, bool) {
	m := gardenerName.FindStringSubmatch(e.name)
	if m == nil || e.directory {
		return time.Time{}, false
	}
	seconds, _ := strconv.ParseInt(m[2], 10, 64)
	return time.Unix(seconds, 0), true
}

func unixName(format string) func(time.Time) string {
	return func(taken time.Time) string { return fmt.Sprintf(format, taken.Unix()) }
}

func datedName(layout string) func(time.Time) string {
	return func(taken time.Time) string { return taken.UTC().Format(layout) }
}

// hosts has the rules of other tools, from their sources. RKE2 runs the code of k3s.
var hosts = []backupTool{
	// pkg/etcd/snapshot.go: it lists every file at any depth, and prunes those with its prefix.
	{name: "k3s", misled: true, backup: unixName("etcd-snapshot-birch-%d"), dates: each(func(e entry) (time.Time, bool) { return k3sDate(e), !e.directory })},
	{name: "RKE2 with another name", misled: true, backup: unixName("nightly-cp-20240312-0930-%d"), dates: each(func(e entry) (time.Time, bool) { return k3sDate(e), !e.directory })},
	// pkg/etcd/s3/s3.go: the same, but without what is in a directory .metadata.
	{name: "k3s in a store", misled: true, inStore: true, backup: unixName("on-demand-birch-%d"), dates: each(func(e entry) (time.Time, bool) {
		return k3sDate(e), !e.directory && path.Base(path.Dir(e.name)) != ".metadata"
	})},
	// etcd-backup-restore, pkg/snapstore: four parts between hyphens, and anything after the time.
	{name: "Gardener", misled: true, backup: unixName("v2/Full-00000000-00000001-%d"), dates: each(gardenerDate)},
	{name: "Gardener in a store", misled: true, inStore: true, backup: unixName("v2/Full-00000000-00000001-%d.final"), dates: each(gardenerDate)},
	// cluster-etcd-operator, prune-backups: every directory, dated by the newest file below it.
	{name: "OpenShift", misled: true, backup: datedName("backup-20060102/snapshot_2006-01-02_150405.db"), dates: func(all []entry) map[string]time.Time {
		dates := map[string]time.Time{}
		for _, e := range all {
			top, _, below := strings.Cut(e.name, "/")
			if e.directory && !below {
				dates[top] = time.Time{}
			} else if !e.directory && below && e.modified.After(dates[top]) {
				dates[top] = e.modified
			}
		}
		return dates
	}},
	// roles/etcd/handlers/backup_cleanup.yml: the directories etcd-*, by their ctime.
	{name: "kubespray", backup: datedName("etcd-2006-01-02_15:04:05/snapshot.db"), dates: each(func(e entry) (time.Time, bool) {
		return e.changed, e.directory && strings.HasPrefix(e.name, "etcd-") && !strings.Contains(e.name, "/")
	})},
	// talos-backup neither lists nor prunes. People fetch the last object with the name of the cluster.
	{name: "Talos", inStore: true, backup: datedName("orchard-2006-01-02T15:04:05Z.snap"), dates: each(func(e entry) (time.Time, bool) {
		return e.modified, strings.HasPrefix(e.name, "orchard-")
	})},
	{name: "a script with ls -t", backup: datedName("etcd-20060102-150405.db"), dates: each(func(e entry) (time.Time, bool) {
		return e.modified, !strings.HasPrefix(e.name, ".")
	})},
	{name: "a script with find -type d -mtime", backup: datedName("2006-01-02/etcd-20060102-150405.db"), dates: each(func(e entry) (time.Time, bool) {
		return e.modified, e.directory
	})},
}

// foreignDirectory is a directory with three backups of another tool.
type foreignDirectory struct {
	backupTool
	t       *testing.T
	dir     string   // on disk, also for a store
	address string   // the same for etcd-monitor
	backups []string // their names, oldest first
	taken   []time.Time
	// revision is that of all three, which are equal. They count because the cluster is still at it.
	revision int64
}

func newForeignDirectory(t *testing.T, h backupTool, dir, address string, snapshot []byte) foreignDirectory {
	t.Helper()
	s := foreignDirectory{backupTool: h, t: t, dir: dir, address: address}
	for days := 3; days > 0; days-- {
		taken := time.Now().Add(time.Duration(-days) * 24 * time.Hour).Truncate(time.Second)
		file := filepath.Join(dir, h.backup(taken))
		etcdtest.OK(t, os.MkdirAll(filepath.Dir(file), 0o755))
		etcdtest.OK(t, os.WriteFile(file, snapshot, 0o600))
		etcdtest.OK(t, os.Chtimes(file, taken, taken))
		s.backups, s.taken = append(s.backups, h.backup(taken)), append(s.taken, taken)
	}
	return s
}

// hostView returns what the tool takes for its backups, and their times.
func (s foreignDirectory) hostView() string {
	s.t.Helper()
	var all []entry
	etcdtest.OK(s.t, filepath.Walk(s.dir, func(file string, info fs.FileInfo, err error) error {
		if name, below := strings.CutPrefix(file, s.dir+"/"); err == nil && below {
			all = append(all, entry{name, info.IsDir(), info.ModTime(), time.Unix(info.Sys().(*syscall.Stat_t).Ctim.Unix())})
		}
		return err
	}))
	return fmt.Sprint(s.dates(all))
}

func (s foreignDirectory) find(pattern string) backup.State {
	s.t.Helper()
	backend, err := objectstore.Find(s.address+pattern, config.ObjectStore{})
	etcdtest.OK(s.t, err)
	state, err := new(backup.Finder).Scan(s.t.Context(), backend, backup.Owner{Revision: s.revision, Seen: time.Now()})
	etcdtest.OK(s.t, err)
	return state
}

func (s foreignDirectory) ctl(args ...string) (errs string) {
	s.t.Helper()
	code, _, errs := runArgs(s.t, args...)
	if code != cli.ExitOK {
		s.t.Fatalf("%v: %s", args, errs)
	}
	return errs
}

// TestGuestChecksAreInvisibleToOtherBackupTools checks that another tool's view of its backups is unchanged after ctl has read or checked them.
func TestGuestChecksAreInvisibleToOtherBackupTools(t *testing.T) {
	suite.Integration(t)
	ours := filepath.Join(savedBackup(t), "a.db")
	snapshot, err := os.ReadFile(ours)
	etcdtest.OK(t, err)
	record, err := os.ReadFile(ours + ".json")
	etcdtest.OK(t, err)
	saved, err := backup.Describe(t.Context(), ours)
	etcdtest.OK(t, err)
	server := s3test.Start(t, "etcd")

	directories := 0
	create := func(t *testing.T, h backupTool) foreignDirectory {
		directories++
		dir := filepath.Join(t.TempDir(), "snapshots")
		address := dir
		if h.inStore {
			dir, address = filepath.Join(server.Dir, "etcd", strconv.Itoa(directories)), fmt.Sprint("s3://etcd/", directories)
		}

		s := newForeignDirectory(t, h, dir, address, snapshot)
		s.revision = saved.Revision
		return s
	}
	for _, h := range hosts {
		t.Run(h.name, func(t *testing.T) { testCheckAsGuest(t, create(t, h)) })
		if h.misled {
			t.Run(h.name+" after an earlier version", func(t *testing.T) { testEarlierRecords(t, create(t, h), record) })
		}
	}
}

func testCheckAsGuest(t *testing.T, s foreignDirectory) {
	before, oldest := s.hostView(), s.address+"/"+s.backups[0]
	for _, args := range [][]string{{"snapshot", "check", oldest}, {"snapshot", "status", oldest}, {"census", oldest}} {
		s.ctl(args...)
		if after := s.hostView(); after != before {
			t.Errorf("after %v, it sees %s\nbefore: %s", args, after, before)
		}
	}

	for _, pattern := range []string{"", "/" + s.backups[0][:2] + "*"} {
		got := s.find(pattern)
		if got.Count != 3 || got.CountProven != 1 || !got.Proven.Equal(s.taken[0]) || !got.Last.Equal(s.taken[2]) || len(got.Hazards) > 0 {
			t.Errorf("at %q: want three backups, of which the oldest is tested: %+v", pattern, got)
		}
	}
	if s.inStore || strings.Contains(s.backups[0], "/") {
		return
	}

	// The tool prunes the backup, and the next check removes its record.
	backend, name := backup.Of(oldest)
	orphan := backup.RecordPath(t.Context(), backend, name)
	etcdtest.OK(t, os.Remove(oldest))
	_, there := os.Stat(orphan)
	s.ctl("snapshot", "check", s.address+"/"+s.backups[1])
	if _, err := os.Stat(orphan); there != nil || err == nil {
		t.Errorf("%s: %v before the next check, and %v after it", orphan, there, err)
	}
}

func testEarlierRecords(t *testing.T, s foreignDirectory, record []byte) {
	// The tool has already removed the oldest backup, but not its record.
	etcdtest.OK(t, os.Rename(filepath.Join(s.dir, s.backups[0]), filepath.Join(t.TempDir(), "pruned")))
	if s.name == "OpenShift" { // it removes whole directories
		etcdtest.OK(t, os.Remove(filepath.Dir(filepath.Join(s.dir, s.backups[0]))))
	}
	before, records := s.hostView(), 0
	for _, name := range s.backups {
		if os.WriteFile(filepath.Join(s.dir, name+".json"), record, 0o644) == nil {
			records++
		}
	}
	if s.hostView() == before {
		t.Fatal("the records do not mislead this model of the tool")
	}

	for _, pattern := range []string{"", "/" + s.backups[0][:2] + "*"} {
		if got := s.find(pattern); got.CountProven != 2 || len(got.Hazards) != 1 || len(got.Hazards[0].Records) != records {
			t.Errorf("at %q: want two tested backups, and %d dangerous records: %+v", pattern, records, got)
		}
	}
	one, other := s.address+"/"+s.backups[1], s.address+"/"+s.backups[2]
	if errs := s.ctl("snapshot", "check", "--no-record", one); !strings.Contains(errs, "endanger") || s.hostView() == before {
		t.Errorf("--no-record must warn, and move nothing: %s", errs)
	}

	// A shell passes the records too. Only OpenShift has a directory for each backup.
	args := []string{"snapshot", "check", one, one + ".json"}
	if s.name == "OpenShift" {
		args = append(args, other)
	}
	if errs := s.ctl(args...); !strings.Contains(errs, "moved") || s.hostView() != before {
		t.Errorf("%s\nit sees %s\nwant %s", errs, s.hostView(), before)
	}
	if got := s.find(""); got.Count != 2 || got.CountProven != 2 || len(got.Hazards) > 0 {
		t.Errorf("after they were moved: %+v", got)
	}
}

// The runbooks advise saving a backup next to the other tool's backups.
func TestSaveAsGuestHidesRecordsFromK3s(t *testing.T) {
	suite.Integration(t)
	c, server := etcdtest.New(t, etcdtest.Options{Members: 1}), s3test.Start(t, "etcd")
	local := filepath.Join(t.TempDir(), "snapshots")
	for _, s := range []foreignDirectory{
		newForeignDirectory(t, hosts[0], local, local, []byte("x")),
		newForeignDirectory(t, hosts[2], filepath.Join(server.Dir, "etcd", "k3s"), "s3://etcd/k3s", []byte("x")),
	} {
		var errs string
		for _, args := range [][]string{{s.address + "/", "--keep=1"}, {s.address + "/", "--keep=1"}, {s.address + "/etcd-snapshot-manual.db"}} {
			errs = s.ctl(slices.Concat([]string{"--endpoints=" + c.Member(0).ClientURL(), "snapshot", "save"}, args)...)
		}
		if got := s.find(""); strings.Contains(s.hostView(), ".json") || got.CountProven != 2 || len(got.Hazards) > 0 {
			t.Errorf("%s sees %s, and we see %+v", s.name, s.hostView(), got)
		}
		if !s.inStore && !strings.Contains(errs, "k3s") {
			t.Errorf("no warning that k3s lists the backup: %s", errs)
		}
	}
}

// A file that etcd-monitor did not write is never moved, whatever its name.
func TestGuestCheckLeavesUnrelatedFilesAlone(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	snapshot, err := os.ReadFile(filepath.Join(savedBackup(t), "a.db"))
	etcdtest.OK(t, err)
	dir := filepath.Join(t.TempDir(), "snapshots")
	s := newForeignDirectory(t, hosts[0], dir, dir, snapshot)
	notes, _ := json.Marshal(map[string]string{"ticket": "before the upgrade"})
	files := []string{filepath.Join(dir, s.backups[0]+".json"), filepath.Join(dir, ".settings.json")}
	for _, file := range files {
		etcdtest.OK(t, os.WriteFile(file, notes, 0o600))
	}

	errs := s.ctl("snapshot", "check", filepath.Join(dir, s.backups[0]))
	_, first := os.Stat(files[0])
	_, second := os.Stat(files[1])
	if err := cmp.Or(first, second); err != nil || errs != "" {
		t.Errorf("%v, %s", err, errs)
	}
}
