package ctl

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// backupLab is a cluster with a directory for its backups.
type backupLab struct {
	undeleteLab
	dir string
}

func TestBackupsSurviveMishaps(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	shared := newUndeleteLab(t, etcdtest.Options{Members: 1})
	shared.fill("/shop/", 100, 700, 10)

	for name, test := range map[string]func(*backupLab){
		"foreign files":        (*backupLab).foreignFiles,
		"stepped clock":        (*backupLab).steppedClock,
		"moved location":       (*backupLab).movedLocation,
		"leftovers":            (*backupLab).leftovers,
		"wrong work directory": (*backupLab).wrongWorkDirectory,
		"damaged backup":       (*backupLab).damagedBackup,
		"stale record":         (*backupLab).staleRecord,
		"unpacked copy":        (*backupLab).unpackedCopy,
	} {
		t.Run(name, func(t *testing.T) {
			l := &backupLab{undeleteLab: *shared, dir: t.TempDir()}
			l.t = t
			test(l)
		})
	}
}

// save saves a backup in the directory, and returns its path.
func (l *backupLab) save(flags ...string) string {
	l.t.Helper()
	out := l.expect(cli.ExitOK, append([]string{"snapshot", "save", l.dir, "--no-proof", "-w", "json"}, flags...))
	var saved struct{ File string }
	etcdtest.OK(l.t, json.NewDecoder(strings.NewReader(out)).Decode(&saved))
	return saved.File
}

func (l *backupLab) wantBackups(count, tested int) backup.State {
	l.t.Helper()
	state, err := new(backup.Finder).Scan(l.t.Context(), backup.At(l.dir), backup.Owner{})
	if err != nil || state.Count != count || state.CountProven != tested {
		l.t.Fatalf("want %d backups, of which %d are tested: %+v, %v", count, tested, state, err)
	}
	return state
}

func (l *backupLab) editRecord(file string, edit func(*backup.Record)) {
	l.t.Helper()
	r, err := backup.Describe(l.t.Context(), file)
	etcdtest.OK(l.t, err)
	edit(&r)
	etcdtest.OK(l.t, backup.WriteRecord(l.t.Context(), backup.At(l.dir), filepath.Base(file), r))
}

func (l *backupLab) foreignFiles() {
	for _, text := range []string{
		`{"ticket": 7}`, `{"format": "v3"}`, `{"format": 9}`, `{"revision": 3}`, `[1]`, `null`, ``, `host: a`,
		`{"sha256": "ab", "taken_at": "2026-05-01T03:00:00Z", "size_bytes": 5}`,
	} {
		file := l.save()
		etcdtest.OK(l.t, os.WriteFile(file+".json", []byte(text), 0o600))

		l.ok("snapshot", "restore", file)
		l.ok("census", file)
		l.ok("snapshot", "check", file)
		l.expect(cli.ExitOK, []string{"snapshot", "save", "--no-proof", file}, file+".json was left alone")
		l.ok("snapshot", "remove", file)
		l.wantBackups(0, 0)

		if got, err := os.ReadFile(file + ".json"); err != nil || string(got) != text {
			l.t.Errorf("%q has become %q, %v", text, got, err)
		}
	}
}

func (l *backupLab) steppedClock() {
	for _, busy := range []bool{false, true} {
		l.editRecord(l.save("--keep=1"), func(r *backup.Record) { r.TakenAt = r.TakenAt.AddDate(1, 0, 0) })
		if busy {
			l.put("/clock", "stepped")
		}

		file := l.save("--keep=1")
		if left, _ := filepath.Glob(filepath.Join(l.dir, "*.db")); len(left) != 1 || left[0] != file {
			l.t.Fatalf("want only %s: %v", file, left)
		}
	}

	// The clock is behind for one backup, and is then corrected.
	before := l.save("--keep=1")
	l.editRecord(before, func(r *backup.Record) { r.TakenAt, r.Job.Keep = r.TakenAt.Add(time.Hour), 2 })
	if last := l.wantBackups(1, 0).Last; last.After(time.Now()) {
		l.t.Errorf("a backup at %s would hide that backups have stopped", last)
	}
	l.put("/clock", "behind")
	behind := l.save("--keep=2")
	for _, file := range []string{before, behind} {
		l.editRecord(file, func(r *backup.Record) { r.TakenAt = r.TakenAt.Add(-2 * time.Hour) })
	}
	l.wantBackups(2, 0)
	l.expect(cli.ExitOK, []string{"snapshot", "save", l.dir, "--no-proof", "--keep=2"}, "removed "+before)
}

// movedLocation: with a list of clusters, the backups are in a subdirectory, and with the etcd key they are not.
// Either may be another job's, so a job removes backups only from the directory in which it saves.
func (l *backupLab) movedLocation() {
	file := filepath.Join(l.t.TempDir(), "etcd-monitor.yml")
	save := func(clusters string, args ...string) string {
		l.t.Helper()
		etcdtest.OK(l.t, os.WriteFile(file, []byte(clusters+"\nbackup: {directory: "+l.dir+"}"), 0o600))
		code, _, stderr := runArgs(l.t, append([]string{"--config.file=" + file, "snapshot", "save", "--no-proof"}, args...)...)
		if code != cli.ExitOK {
			l.t.Fatalf("exit %d: %s", code, stderr)
		}
		return stderr
	}

	shop := "{name: shop, endpoints: ['" + strings.TrimPrefix(l.endpoints, "--endpoints=") + "']}"
	single, list := "etcd: "+shop, "clusters: ["+shop+"]"
	save(list, "--keep=2")
	save(list, "--keep=2")
	save(single, l.dir+"/archive/")
	save(single, "--keep=1")

	for _, args := range [][]string{{"--keep=1"}, {"--keep=1", l.dir}} {
		said := save(single, args...)
		l.wantBackups(4, 0)
		if want := "2 backups in " + filepath.Join(l.dir, "shop"); !strings.Contains(said, want) {
			l.t.Errorf("%q: the output lacks %q:\n%s", args, want, said)
		}
	}

	// The backups elsewhere do not take the place of those that the job keeps.
	save(single, "--keep=2")
	l.wantBackups(5, 0)

	save(list, "--keep=2")
	l.wantBackups(5, 0)
}

func (l *backupLab) leftovers() {
	killed, err := backup.NewPart(filepath.Join(l.dir, "monday.db"))
	etcdtest.OK(l.t, err)
	etcdtest.OK(l.t, killed.Close())
	running, err := backup.NewPart(filepath.Join(l.dir, "tuesday.db"))
	etcdtest.OK(l.t, err)
	defer running.Discard()

	stays := map[string]bool{
		filepath.Base(killed.Name()):            false,
		filepath.Base(running.Name()):           true,
		".east-20260501T030000.000Z.db.17.part": false,
		".a.db.upload.part":                     true,
		".b.db.etcd-monitor-0badcafe-17.part":   true, // Another host may still be writing it.
	}
	for name := range stays {
		etcdtest.OK(l.t, os.WriteFile(filepath.Join(l.dir, name), nil, 0o600))
	}

	// The leftovers may be the reason for the lack of space.
	l.expect(cli.ExitFailed, []string{"snapshot", "save", filepath.Join(l.dir, "a.db"), "--min-free=900000GiB"}, "must stay free")
	for name, want := range stays {
		if _, err := os.Stat(filepath.Join(l.dir, name)); (err == nil) != want {
			l.t.Errorf("%s: should stay: %t, %v", name, want, err)
		}
	}
}

func (l *backupLab) wrongWorkDirectory() {
	file := l.save()
	l.ok("snapshot", "check", file)
	for _, work := range []string{filepath.Join(l.dir, "missing"), file} {
		l.expect(cli.ExitFailed, []string{"snapshot", "check", file, "--work-dir=" + work}, work)
		l.wantBackups(1, 1)
	}
}

func (l *backupLab) damagedBackup() {
	file := l.save()
	content, err := os.ReadFile(file)
	etcdtest.OK(l.t, err)

	for _, hasRecord := range []bool{true, false} {
		if !hasRecord {
			etcdtest.OK(l.t, os.Remove(file+".json"))
		}
		for _, at := range []int{len(content) / 2, len(content) - 1} {
			content[at]++
			etcdtest.OK(l.t, os.WriteFile(file, content, 0o600))
			l.expect(cli.ExitFailed, []string{"snapshot", "check", file})
			l.wantBackups(0, 0)

			content[at]--
			etcdtest.OK(l.t, os.WriteFile(file, content, 0o600))
			l.ok("snapshot", "check", file)
			l.wantBackups(1, 1)
		}
	}
}

func (l *backupLab) staleRecord() {
	file := l.save()
	l.editRecord(file, func(r *backup.Record) { r.ClusterID = "000000000000000a" })
	l.put("/lost", "value")
	etcdtest.OK(l.t, os.Rename(l.save(), file))

	l.deletePrefix("/lost")
	l.expect(cli.ExitOK, []string{"undelete", "/lost", "--yes", "--from=" + file}, "1 verified")
}

func (l *backupLab) unpackedCopy() {
	packed := packBackup(l.t, l.save())
	var commands map[string]string
	out := l.expect(cli.ExitOK, []string{"snapshot", "restore", packed, "-w", "json"})
	etcdtest.OK(l.t, json.NewDecoder(strings.NewReader(out)).Decode(&commands))

	// The second run finds a copy that everybody can read.
	const prelude = `umask 022; etcdutl() { test -s "$3" && ls -l "$3" && chmod 644 "$3"; }; `
	for _, command := range commands {
		out, err := suite.Command(l.t, "sh", "-c", prelude+command+"; "+command).CombinedOutput()
		if err != nil || strings.Count(string(out), "-rw-------") != 2 {
			l.t.Errorf("%s: %s, %v", command, out, err)
		}
	}
}

// zeroPages overwrites the pages that contain text in the database of a running member.
func zeroPages(t *testing.T, m *etcdtest.Member, text string) {
	t.Helper()
	file := filepath.Join(m.DataDir(), "member", "snap", "db")
	content, err := os.ReadFile(file)
	etcdtest.OK(t, err)
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	etcdtest.OK(t, err)
	defer f.Close()

	size := os.Getpagesize()
	for at := 0; at < len(content); at += size {
		if strings.Contains(string(content[at:at+size]), text) {
			_, err := f.WriteAt(make([]byte, size), int64(at))
			etcdtest.OK(t, err)
		}
	}
}

func TestDamagedPageGivesErrorAndBackupTriesNextMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l := &backupLab{undeleteLab: *newUndeleteLab(t, etcdtest.Options{Members: 2}), dir: t.TempDir()}
	l.put("/victim", "value")
	l.fill("/shop/", 100, 700, 10)
	leader, err := l.cluster.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	follower := l.cluster.Member(1 - leader)
	good, bad := l.save(), filepath.Join(l.dir, "bad.db") // The snapshot makes the follower commit.
	zeroPages(t, follower, "/victim")

	l.expect(cli.ExitOK, []string{"snapshot", "save", good, "--no-proof"}, follower.ClientURL(), "damaged")
	l.expect(cli.ExitOK, []string{"snapshot", "save", good}, follower.ClientURL(), "damaged")

	zeroPages(t, l.cluster.Member(leader), "/victim") // Now no member has a sound copy.
	l.expect(ExitUntested, []string{"snapshot", "save", bad, "--no-proof"}, "damaged")
	l.wantBackups(1, 1)
	for _, args := range [][]string{
		{"snapshot", "save", l.dir},
		{"snapshot", "save", good, "--no-proof"},
		{"snapshot", "check", bad},
		{"snapshot", "status", bad},
		{"snapshot", "restore", bad},
		{"snapshot", "restore", packBackup(t, bad)},
		{"snapshot", "diff", good, bad},
		{"census", bad},
		{"undelete", "/victim", "--dry-run", "--from=" + bad},
	} {
		l.expect(cli.ExitFailed, args, "damaged")
	}
	l.wantBackups(1, 1)
}
