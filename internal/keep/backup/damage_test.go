package backup

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Tar archives and copied databases end with zeros, and often have the same size every night.
func TestDamageFollowsContentNotTime(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "nightly.tar")
	second := database(t, true, "key", "meta")
	first := bytes.Clone(second)
	first[5000]++
	padding := bytes.Repeat([]byte("x"), 1<<18)
	pack := func(db []byte) map[string][]byte {
		return map[string][]byte{"nightly.tar": tarred("unchanged", padding, "snapshot.db", db)}
	}

	writeFiles(t, dir, pack(first))
	var r Record
	if err := MarkDamaged(t.Context(), &r, file, errors.New("wrong hash")); err != nil {
		t.Fatal(err)
	}
	if err := WriteRecord(t.Context(), At(dir), "nightly.tar", r); err != nil {
		t.Fatal(err)
	}

	for usable, db := range [][]byte{first, second} {
		writeFiles(t, dir, pack(db))
		if err := os.Chtimes(file, time.Time{}, time.Now().Add(time.Minute)); err != nil {
			t.Fatal(err)
		}

		if s, err := new(Finder).Scan(t.Context(), At(dir), Owner{}); err != nil || s.Count != usable {
			t.Errorf("%d backups count, want %d: %v", s.Count, usable, err)
		}
		if r, err := DescribeCurrent(t.Context(), file); err != nil || (r.Damage == "") != (usable == 1) {
			t.Errorf("%d usable, but the damage is %q: %v", usable, r.Damage, err)
		}
	}
}
