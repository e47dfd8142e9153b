package backup

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// noise is what encrypted content looks like.
func noise(size int) []byte {
	text := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(text)
	return text
}

func writeFiles(t *testing.T, dir string, files map[string][]byte) {
	t.Helper()
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func reasons(notes []Note) string {
	var all []string
	for _, n := range notes {
		all = append(all, n.File+":"+string(n.Reason))
		if n.Text == "" {
			all = append(all, "WITHOUT A TEXT")
		}
	}
	return strings.Join(all, " ")
}

// Each file is a backup, the record of one, or left out with its reason.
func TestScanGivesReasonForEachExcludedFile(t *testing.T) {
	dir, snapshot := t.TempDir(), database(t, true, "key", "lease")
	xz := slices.Concat([]byte("\xfd7zXZ\x00"), noise(2000))
	want := map[string]Reason{}
	files := map[string][]byte{}
	for name, c := range map[string]struct {
		text   []byte
		reason Reason
	}{
		"a.db":                {snapshot, ""},
		"b.xz":                {xz, ""},
		"c.db.enc":            {noise(2000), ""},
		"d.tar":               {tarred("etcd.db.xz", xz), ""},
		"backup.log.1.xz":     {xz, NoBackup},
		"pki.tar.xz":          {xz, NoBackup},
		"logs.tar":            {tarred("etcd.log.xz", xz), NoBackup},
		"of-nothing.db.enc":   {slices.Concat([]byte("Salted__"), noise(24)), NoBackup},
		"error.db.gpg":        {bytes.Repeat([]byte("gpg: no public key\n"), 50), NoBackup},
		"random":              {noise(2000), NoBackup},
		"gone.db.json":        {[]byte("{}"), NoBackup},
		"empty.db":            {nil, Incomplete},
		"half.db":             {snapshot[:len(snapshot)/2], Incomplete},
		"half.zip":            {zipped("a", snapshot)[:9000], Incomplete},
		"e.db.part":           {snapshot, Incomplete},
		".f.db":               {snapshot, NotSearched},
		"1/2/3/4/deep.db":     {snapshot, NotSearched},
		"data/member/snap/db": {snapshot, NotSearched},
	} {
		files[name] = c.text
		want[strings.TrimSuffix(strings.TrimSuffix(name, "/deep.db"), "/snap/db")] = c.reason
	}
	writeFiles(t, dir, files)
	record(t, filepath.Join(dir, "a.db"), Record{TakenAt: day, Size: int64(len(snapshot))})
	if err := os.Symlink("a.db", filepath.Join(dir, "latest.db")); err != nil {
		t.Fatal(err)
	}
	want["latest.db"] = Link

	state, err := new(Finder).Scan(t.Context(), At(dir), Owner{})
	got := map[string]Reason{}
	for _, f := range state.All {
		got[f.Name] = ""
	}
	for _, n := range state.LeftOut {
		got[n.File] = n.Reason
	}
	if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%v, %v\nwant %v", got, err, want)
	}
	if got := reasons(state.Unread); got != "b.xz:sealed c.db.enc:sealed d.tar:sealed" {
		t.Errorf("not read: %s", got)
	}
}

// failing is a backend where some files cannot be opened.
type failing struct {
	Directory

	errs map[string]error
}

func (f failing) Open(ctx context.Context, name string) (Content, error) {
	if err := f.errs[name]; err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return f.Directory.Open(ctx, name)
}

func TestScanNeverSilentlySkipsUnreadableBackup(t *testing.T) {
	snapshot := database(t, true, "key", "lease")
	for name, c := range map[string]struct {
		file   string
		errs   map[string]error
		unread string // "" if the look must fail
	}{
		"denied":                      {"a.db", map[string]error{"a.db": syscall.EACCES}, "a.db:denied"},
		"denied and packed":           {"etcd-snapshot-1.zip", map[string]error{"etcd-snapshot-1.zip": syscall.EACCES}, "etcd-snapshot-1.zip:denied"},
		"archived":                    {"a.snap.gz", map[string]error{"a.snap.gz": ErrArchived}, "a.snap.gz:archived"},
		"archived, with another name": {"nightly", map[string]error{"nightly": ErrArchived}, ""},
		"a broken disk":               {"a.db", map[string]error{"a.db": syscall.EIO}, ""},
		"a denied record":             {"a.db", map[string]error{"a.db.json": syscall.EACCES}, "a.db:record"},
	} {
		dir := t.TempDir()
		writeFiles(t, dir, map[string][]byte{c.file: slices.Concat(snapshot, []byte{0})})
		at, finder := failing{At(dir), c.errs}, &Finder{}
		for range 2 { // the second time from memory
			state, err := finder.Scan(t.Context(), at, Owner{})
			if (err != nil) != (c.unread == "") || reasons(state.Unread) != c.unread || err == nil && state.Count != 1 {
				t.Errorf("%s: %+v, %v", name, state, err)
			}
			if err == nil && state.ProofKnown() == strings.HasSuffix(c.unread, "record") {
				t.Errorf("%s: whether it was tested is known: %v", name, state.ProofKnown())
			}
		}

		clear(c.errs) // which changes neither size nor time
		if state, err := finder.Scan(t.Context(), at, Owner{}); err != nil || state.Count != 1 || len(state.Unread) > 0 {
			t.Errorf("%s, when it can be read again: %+v, %v", name, state, err)
		}
	}
}

func TestScanReportsMissingMount(t *testing.T) {
	dir := realPath(t.TempDir())
	point := filepath.Join(dir, "etcd backups")
	line := "nas:/etcd " + strings.ReplaceAll(point, " ", `\040`) + " nfs defaults 0 0\n"
	writeFiles(t, dir, map[string][]byte{
		"fstab":     []byte("# a comment\n/dev/a / ext4 defaults 0 1\n/dev/b none swap sw 0 0\n" + line),
		"unmounted": []byte("/dev/a / ext4 rw 0 0\n"),
		"mounted":   []byte("/dev/a / ext4 rw 0 0\n" + line),
		"nested":    []byte(strings.Replace(line, " nfs", "/east nfs", 1)),
	})
	if err := os.Mkdir(point, 0o700); err != nil {
		t.Fatal(err)
	}
	wanted, present := fstabPath, procMountsPath
	t.Cleanup(func() { fstabPath, procMountsPath = wanted, present })
	fstabPath = filepath.Join(dir, "fstab")

	for _, c := range []struct{ mounts, place, want string }{
		{"unmounted", point, "nothing is mounted on " + point},
		{"unmounted", point + "/east/*.db", "nothing is mounted on " + point},
		{"mounted", point + "/east", "no backup has been saved there yet"},
		{"mounted", point, "<nil>"},
		{"nested", point + "/east/new", "no backup has been saved there yet"},
		{"nested", point + "/west", "nothing is mounted on " + point},
	} {
		procMountsPath = filepath.Join(dir, c.mounts)
		if _, err := new(Finder).Scan(t.Context(), At(c.place), Owner{}); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s, %s: %v, want %s", c.place, c.mounts, err, c.want)
		}
	}

	writeFiles(t, point, map[string][]byte{"a.db": database(t, true, "key", "lease")})
	for mounts, missing := range map[string]bool{"unmounted": true, "mounted": false} {
		procMountsPath = filepath.Join(dir, mounts)
		state, err := new(Finder).Scan(t.Context(), At(point), Owner{})
		if err != nil || state.Count != 1 || (state.MountErr != nil) != missing {
			t.Errorf("%s, with a backup: %+v, %v", mounts, state, err)
		}
	}
}

func TestBackupsCountAsPeopleKeepThem(t *testing.T) {
	root := usualDirectories(t)
	kinds, err := os.ReadDir(root)
	if err != nil {
		t.Fatal(err)
	}

	for _, kind := range kinds {
		state, err := new(Finder).Scan(t.Context(), At(filepath.Join(root, kind.Name())), usualOwner)
		tested := slices.Contains([]string{"k3s", "renamed", "tested", "unnamed"}, kind.Name())
		if err != nil || state.Count != 1 || (state.CountProven == 1) != tested {
			t.Errorf("%s: %+v, %v", kind.Name(), state, err)
		}
	}
}

// usualDirectories has backups as people keep them, one kind in each directory. They all belong
// to the cluster usualOwner.
func usualDirectories(t *testing.T) (root string) {
	t.Helper()
	root = t.TempDir()
	snapshot := database(t, true, "key", "lease")
	sealed := func(magic string) []byte { return slices.Concat([]byte(magic), noise(9000)) }
	recorded := func(cluster, more string) []byte {
		return fmt.Appendf(nil, `{"cluster": %q, "cluster_id": %q, "taken_at": "2026-05-01T03:00:00Z", "size_bytes": %d, "sha256": "00", "revision": 7%s}`,
			cluster, usualOwner.ID, len(snapshot), more)
	}
	const tested = `, "proven_at": "2026-05-01T03:01:00Z"`
	const k3s = "k3s/etcd-snapshot-birch-1777604400"

	writeFiles(t, root, map[string][]byte{
		"plain/a.db":             snapshot,
		"no-extension/snapshot":  snapshot,
		"copied/db":              database(t, false, "key", "lease"),
		"gzip/a.db.gz":           gzipped(snapshot),
		"zstd/a.db.zst":          zstandard(snapshot),
		"zip/a.zip":              zipped("a", snapshot),
		"tar/a.tar.gz":           gzipped(tarred("a.db", snapshot)),
		"by-day/2026-05-01/a.db": snapshot,
		"gpg/a.db.gpg":           sealed("\x85\x01\x0c\x03"),
		"gpg-armor/a.db.asc":     sealed("-----BEGIN PGP MESSAGE-----"),
		"age/a.snap.age":         sealed("age-encryption.org/v1"),
		"openssl/a.db.enc":       sealed("Salted__"),
		"openssl-base64/a.b64":   sealed("U2FsdGVkX1"),
		"no-salt/a.enc":          sealed(""),
		"xz/a.db.xz":             sealed("\xfd7zXZ\x00"),
		"lz4/a.db.lz4":           sealed("\x04\x22\x4d\x18"),
		"gpg-in-tar/a.tar":       tarred("a.db.gpg", sealed("\x85\x01\x0c\x03")),
		"tested/a.db":            snapshot, "tested/a.db.json": recorded("coastal", tested),
		"untested/a.db": snapshot, "untested/a.db.json": recorded("coastal", ""),
		"renamed/a.db": snapshot, "renamed/a.db.json": recorded("alpine", tested),
		"unnamed/a.db": snapshot, "unnamed/a.db.json": recorded("default", tested),
		k3s: snapshot, k3s + ".json": recorded("", tested),
	})
	return root
}

var usualOwner = Owner{Name: "coastal", ID: "000000000000000a", Revision: 9, Seen: day.Add(time.Hour)}
