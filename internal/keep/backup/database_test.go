package backup

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	bolt "go.etcd.io/bbolt"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// database returns a database as bbolt writes it, with the hash of a snapshot or without.
func database(t *testing.T, hash bool, buckets ...string) []byte {
	t.Helper()
	db, err := bolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	random := suite.Random(t)
	err = db.Update(func(tx *bolt.Tx) error {
		for _, name := range buckets {
			b, err := tx.CreateBucket([]byte(name))
			if err != nil {
				return err
			}
			for i := range 200 { // does not compress well, so that an early end can be anywhere
				if err := b.Put(fmt.Append(nil, i), fmt.Append(nil, random.Uint64(), random.Uint64(), random.Uint64(), strings.Repeat("x", 100))); err != nil {
					return err
				}
			}
		}
		return nil
	})
	var b bytes.Buffer
	if err == nil {
		err = db.View(func(tx *bolt.Tx) error { _, err := tx.WriteTo(&b); return err })
	}
	if err != nil {
		t.Fatal(err)
	}
	if hash {
		sum := sha256.Sum256(b.Bytes())
		b.Write(sum[:])
	}
	return b.Bytes()
}

func gzipped(text []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write(text)
	_ = w.Close()
	return b.Bytes()
}

func zstandard(text []byte) []byte {
	var b bytes.Buffer
	w, _ := zstd.NewWriter(&b)
	_, _ = w.Write(text)
	_ = w.Close()
	return b.Bytes()
}

// tarred and zipped take names and contents by turns.
func tarred(files ...any) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for i := 0; i < len(files); i += 2 {
		text := files[i+1].([]byte)
		_ = w.WriteHeader(&tar.Header{Name: files[i].(string), Mode: 0o600, Size: int64(len(text))})
		_, _ = w.Write(text)
	}
	_ = w.Close()
	return b.Bytes()
}

func zipped(files ...any) []byte {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for i := 0; i < len(files); i += 2 {
		f, _ := w.Create(files[i].(string))
		_, _ = f.Write(files[i+1].([]byte))
	}
	_ = w.Close()
	return b.Bytes()
}

func TestFindDatabaseInEachFileFormat(t *testing.T) {
	etcd := []string{"key", "lease", "members", "meta"}
	snapshot, copied, foreign := database(t, true, etcd...), database(t, false, etcd...), database(t, false, "v1")
	manifest := []byte("apiVersion: v1\n")
	for name, c := range map[string]struct {
		text    []byte
		found   []byte // nil: no backup
		packing string
		named   bool // sealed, and so small that it counts only if a pattern names it
	}{
		"snapshot.db":       {text: snapshot, found: snapshot},
		"copied.db":         {text: copied, found: copied},
		"copied-unused.db":  {text: slices.Concat(copied, make([]byte, 1<<20)), found: slices.Concat(copied, make([]byte, 1<<20))},
		"snapshot.db.gz":    {text: gzipped(snapshot), found: snapshot, packing: "gzip"},
		"snapshot.db.zst":   {text: zstandard(snapshot), found: snapshot, packing: "zstd"},
		"two-frames.zst":    {text: append(zstandard(snapshot[:5000]), zstandard(snapshot[5000:])...), found: snapshot, packing: "zstd"},
		"etcd-snapshot.zip": {text: zipped("/var/lib/rancher/k3s/server/db/snapshots/etcd-snapshot", snapshot), found: snapshot, packing: "zip /var/lib/rancher/k3s/server/db/snapshots/etcd-snapshot"},
		"all.tar.gz":        {text: gzipped(tarred("pki/ca.crt", manifest, "etcd.db", snapshot)), found: snapshot, packing: "gzip tar etcd.db"},
		"all.tar":           {text: tarred("member/snap/db", copied, "pki/ca.crt", manifest, "etcd.db", snapshot), found: snapshot, packing: "tar etcd.db"},
		"data.tar.zst":      {text: zstandard(tarred("member/snap/db", copied)), found: copied, packing: "zstd tar member/snap/db"},
		"packed-inside.tar": {text: tarred("a.txt", manifest, "etcd.db.gz", gzipped(snapshot)), found: snapshot, packing: "tar etcd.db.gz gzip"},

		"log":                 {text: []byte("saturday: certificate has expired\n")},
		"snapshot.db.sha256":  {text: []byte("6d96270004515a0486bb7f76196a72b40c55a47f  snapshot.db\n")},
		"manifests.tar.gz":    {text: gzipped(tarred("pki/ca.crt", manifest))},
		"manifests.zip":       {text: zipped("pki/ca.crt", manifest)},
		"log.gz":              {text: gzipped(manifest)},
		"containerd.db":       {text: foreign},
		"random":              {text: bytes.Repeat([]byte{0x85, 1, 2, 9, 7}, 1000)},
		"half.db":             {text: snapshot[:len(snapshot)/2]},
		"half.db.gz":          {text: gzipped(snapshot)[:len(gzipped(snapshot))/2]},
		"half.db.zst":         {text: zstandard(snapshot)[:len(zstandard(snapshot))/2]},
		"half.zip":            {text: zipped("a", snapshot)[:9000]},
		"snapshot.db.part":    {text: snapshot},
		"snapshot.db.tmp":     {text: snapshot},
		"signature.asc":       {text: []byte("-----BEGIN PGP SIGNATURE-----\n")},
		"etcd.db.age":         {text: []byte("age-encryption.org/v1\n-> X25519 abc\n"), named: true},
		"etcd.db.gpg":         {text: []byte("\x85\x01\x0c\x03\x12\x34"), named: true},
		"with-password.gpg":   {text: []byte("\x8c\x0d\x04\x09\x03\x02"), named: true},
		"new-packets.gpg":     {text: []byte("\xc1\xc0\x4c\x03\x12\x34"), named: true},
		"etcd.db.enc":         {text: []byte("Salted__12345678"), named: true},
		"etcd.db.xz":          {text: []byte("\xfd7zXZ\x00\x00\x04"), named: true},
		"encrypted-config.db": {text: []byte("-----BEGIN AGE ENCRYPTED FILE-----\n"), named: true},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, name), c.text, 0o600); err != nil {
			t.Fatal(err)
		}
		state, err := new(Finder).Scan(t.Context(), At(dir), Owner{})
		if got := state.Count == 1; err != nil || got != (c.found != nil) {
			t.Errorf("%s: counts in a directory: %v, %v", name, got, err)
		}
		state, err = new(Finder).Scan(t.Context(), At(filepath.Join(dir, name[:3]+"*")), Owner{})
		if got := state.Count == 1; err != nil || got != (c.found != nil || c.named) {
			t.Errorf("%s: counts if a pattern names it: %v, %v", name, got, err)
		}
		d, err := FindDatabase(bytes.NewReader(c.text), int64(len(c.text)))
		if _, sealed := errors.AsType[*SealedError](err); sealed != c.named {
			t.Errorf("%s: %v", name, err)
		}
		if c.found == nil {
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var packing []string
		for _, l := range d.Packing {
			packing = append(packing, strings.TrimSpace(l.Form+" "+l.Path))
		}
		text, err := io.ReadAll(d)
		if !bytes.Equal(text, c.found) || strings.Join(packing, " ") != c.packing || err != nil {
			t.Errorf("%s: %d bytes, packed with %q, %v; want %d bytes, packed with %q", name, len(text), packing, err, len(c.found), c.packing)
		}
		d.Close()
	}
}

// A small file that becomes a very large one must not fill the disk.
func TestDatabaseReaderStopsDecompressionBomb(t *testing.T) {
	text := gzipped(slices.Concat(database(t, false, "key", "lease"), make([]byte, maxUnusedBytes+1<<20)))
	d, err := FindDatabase(bytes.NewReader(text), int64(len(text)))
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if n, err := io.Copy(io.Discard, d); err == nil || n > d.Size+maxUnusedBytes {
		t.Errorf("%d bytes, %v", n, err)
	}
}

func TestAmbiguousOrUnreadableArchivesAreRejected(t *testing.T) {
	snapshot, copied := database(t, true, "key", "lease"), database(t, false, "key", "lease")
	encrypted := zipped("a.db", snapshot)
	encrypted[bytes.LastIndex(encrypted, []byte("PK\x01\x02"))+8] |= 1

	for want, text := range map[string][]byte{
		`"a.db" and "b.db"`:    zipped("a.db", snapshot, "b.db", snapshot),
		`"a.db" and "b.db.gz"`: gzipped(tarred("a.db", snapshot, "b.db.gz", gzipped(snapshot))),
		`"1/db" and "2/db"`:    tarred("1/db", copied, "2/db", copied),
		"password":             encrypted,
		"gzip -dk":             gzipped(zipped("a.db", snapshot)),
		`unzip on the file`:    tarred("a.zip", zipped("a.db", snapshot)),
		"<nil>":                tarred("a.db", snapshot, "member/snap/db", copied),
	} {
		d, err := FindDatabase(bytes.NewReader(text), int64(len(text)))
		if err == nil {
			err = d.CheckUnique()
			d.Close()
		}
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// The limits are those of the whole file, however it is nested and whatever its database claims.
func TestUnpackLimitsCoverNestedArchives(t *testing.T) {
	suite.Rules(t) // It unpacks gigabytes.
	zeros := zstandard(make([]byte, 1<<20))
	padded := func(head []byte, mib int) []byte { return append(zstandard(head), bytes.Repeat(zeros, mib)...) }

	var header bytes.Buffer
	if err := tar.NewWriter(&header).WriteHeader(&tar.Header{Name: "zeros", Size: 600 << 20}); err != nil {
		t.Fatal(err)
	}
	archive := padded(header.Bytes(), 601)
	endless := database(t, false, "key", "lease")[:4096]
	binary.NativeEndian.PutUint64(endless[56:], 1<<39) // This is the number of its pages.

	for want, file := range map[string][]byte{
		"first 512 MiB":          zipped("a", archive),
		"exceeds the size limit": zipped("a", archive, "b", archive, "c", archive, "d", archive, "e", archive),
		"limit (2 GiB":           zstandard(padded(endless, 3000)),
	} {
		d, err := FindDatabase(bytes.NewReader(file), int64(len(file)))
		if err == nil {
			_, err = io.Copy(io.Discard, d)
			d.Close()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
