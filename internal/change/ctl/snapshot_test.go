package ctl

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// savedBackup saves a backup of a new cluster as a.db in a new directory, which it returns.
func savedBackup(t *testing.T, flags ...string) string {
	t.Helper()
	c, dir := etcdtest.New(t, etcdtest.Options{Members: 1}), t.TempDir()
	args := []string{"--endpoints=" + c.Member(0).ClientURL(), "snapshot", "save", filepath.Join(dir, "a.db")}
	if code, _, errs := runArgs(t, append(args, flags...)...); code != cli.ExitOK {
		t.Fatal(errs)
	}
	etcdtest.OK(t, c.Member(0).Kill()) // A step would take it for the member of this machine.
	return dir
}

// Scripts often compress a backup after it is saved. The test restore remains valid only if the content is unchanged.
func TestCompressedBackupStaysVerifiedIfIntact(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	tested, other := savedBackup(t), savedBackup(t, "--no-proof")
	type step struct {
		script string
		proven int
	}
	for _, steps := range [][]step{
		{{"gzip a.db", 1}, {"true", 1}, {"rm a.db.json", 0}},
		{{"gzip <a.db >a.gz && rm a.db", 1}},
		{{"tar czf a.db.tar.gz a.db && rm a.db", 1}},
		{{"tar czf a.tgz a.db.json a.db && rm a.db", 1}},
		{{"gzip a.db", 1}, {`gzip <"$1/a.db" >a.db.gz`, 0}, {`cp "$1/a.db.json" .`, 0}},
		{{"printf damage | dd of=a.db bs=1 seek=9000 conv=notrunc && gzip a.db", 0}}, // with the same size and end
		{{"gzip a.db", 1}, {"printf damage | dd of=a.db.gz bs=1 seek=400 conv=notrunc", 0}},
		{{"gzip <a.db | head -c 400 >a.db.gz && rm a.db", 0}},
	} {
		dir := t.TempDir()
		etcdtest.OK(t, os.CopyFS(dir, os.DirFS(tested)))
		finders := map[string]*backup.Finder{dir: {}, filepath.Join(dir, "*gz"): {}}
		for _, s := range steps {
			sh := suite.Command(t, "sh", "-c", s.script, "sh", other)
			sh.Dir = dir
			if out, err := sh.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v: %s", s.script, err, out)
			}
			for place, f := range finders {
				got, err := f.Scan(t.Context(), backup.At(place), backup.Owner{})
				if err != nil || got.CountProven != s.proven {
					t.Errorf("%s, at %s: want %d tested: %+v, %v", s.script, place, s.proven, got, err)
				}
				for _, b := range got.All {
					if info, err := os.Stat(filepath.Join(dir, b.Name)); err != nil || info.Size() != b.Record.Size || b.Record.SHA256 != "" {
						t.Errorf("%s: size or hash are those of another file: %+v, %v", s.script, b, err)
					}
				}
			}
		}
	}
}

// Command lines for etcdctl and etcdutl either fail, or warn that nothing was restored.
func TestRestoreOnlyPrintsCommands(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	dir := savedBackup(t)
	file, data := filepath.Join(dir, "a.db"), filepath.Join(dir, "data")
	for line, want := range map[string]int{
		"snapshot restore FILE":                                   cli.ExitOK,
		"snapshot restore FILE --data-dir=DIR":                    exitNotDone,
		"--data-dir=DIR snapshot restore FILE":                    exitNotDone,
		"snapshot restore FILE --data-dir DIR -w json":            cli.ExitOK,
		"snapshot restore FILE --data-dir=DIR --platform=systemd": cli.ExitOK,
		"snapshot restore FILE --data-dir=DIR --out=DIR.plan":     cli.ExitOK,
		"--data-dir DIR snapshot restore FILE":                    cli.ExitFailed, // etcdctl rejects it
		"snapshot restore FILE --data-dir=DIR --name=m1":          cli.ExitUsage,
		"snapshot restore FILE --skip-hash-check":                 cli.ExitUsage,
	} {
		args := strings.Fields(line)
		for i := range args {
			args[i] = strings.NewReplacer("FILE", file, "DIR", data).Replace(args[i])
		}
		code, out, errs := runArgs(t, args...)
		warned := strings.HasPrefix(errs, "# etcd-monitor: warning: NOTHING WAS RESTORED")
		printsCommands := (want == cli.ExitOK || want == exitNotDone) && !strings.Contains(line, "--out")
		if _, err := os.Stat(data); err == nil || code != want || warned != printsCommands {
			t.Errorf("%s: exit code %d\n%s%s", line, code, out, errs)
		}
	}
}

func TestRestoreStepsCountKeysOfConfiguredCluster(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	dir := savedBackup(t)
	file := filepath.Join(dir, "monitor.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte("etcd: {name: east, endpoints: ['127.0.0.1:1']}"), 0o600))

	_, out, errs := runArgs(t, "--config.file="+file, "snapshot", "restore", filepath.Join(dir, "a.db"))
	if !strings.Contains(out, "--cluster=east") || strings.Contains(out, "--local") {
		t.Errorf("the plan may count the keys of another cluster: %s%s", out, errs)
	}

	code, _, errs := runArgs(t, "--endpoints=ftp://a:1", "snapshot", "restore", filepath.Join(dir, "a.db"))
	if code != cli.ExitOK || !strings.Contains(errs, "the plan ignores") || !strings.Contains(errs, "ftp") {
		t.Errorf("a mistake in the endpoints gives exit code %d and no reason: %s", code, errs)
	}
}

// If another tool replaces a backup, the record beside it has the members of the old one.
func TestRestoreIgnoresStaleRecord(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	file, other := filepath.Join(savedBackup(t), "a.db"), filepath.Join(savedBackup(t), "a.db")
	r, err := backup.Describe(t.Context(), other)
	etcdtest.OK(t, err)
	etcdtest.OK(t, os.Rename(other, file))
	if _, out, errs := runArgs(t, "snapshot", "restore", file); !strings.Contains(out, r.Members[0].PeerURLs[0]) {
		t.Errorf("want the members %v: %s%s", r.Members, out, errs)
	}
}
