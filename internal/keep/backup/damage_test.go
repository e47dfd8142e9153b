package backup

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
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

// The last page of a copied database can hold data that has not changed for months.
func TestDamageOfCopiedDatabaseDoesNotPassToSuccessor(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "nightly.db")
	oldPage := bytes.Repeat([]byte("x"), 4096)
	second := append(database(t, false, "key", "lease"), oldPage...)
	first := bytes.Clone(second)
	first[5000]++

	writeFiles(t, dir, map[string][]byte{"nightly.db": first})
	r := Record{Copied: true}
	etcdtest.OK(t, MarkDamaged(t.Context(), &r, file, errors.New("broken page")))
	etcdtest.OK(t, WriteRecord(t.Context(), At(dir), "nightly.db", r))

	for usable, db := range [][]byte{first, second} {
		writeFiles(t, dir, map[string][]byte{"nightly.db": db})
		if s, err := new(Finder).Scan(t.Context(), At(dir), Owner{}); err != nil || s.Count != usable {
			t.Errorf("%d backups count, want %d: %v %v", s.Count, usable, s.LeftOut, err)
		}
	}
}

// unlockedReads counts the reads from the start of an archive that are made without the finder's lock.
type unlockedReads struct {
	Backend
	finder *Finder
	count  int
}

func (u *unlockedReads) Open(ctx context.Context, name string) (Content, error) {
	c, err := u.Backend.Open(ctx, name)
	if err != nil || filepath.Ext(name) != ".tar" {
		return c, err
	}
	return watchedContent{Content: c, reads: u}, nil
}

type watchedContent struct {
	Content
	reads *unlockedReads
}

func (c watchedContent) ReadAt(p []byte, offset int64) (int, error) {
	if mu := &c.reads.finder.unpackMu; offset == 0 && mu.TryLock() {
		c.reads.count++
		mu.Unlock()
	}
	return c.Content.ReadAt(p, offset)
}

// Finding an archive's head unpacks it, and sixteen decoders at once could exceed the exporter's memory limit.
func TestHeadsAreReadOneAtATime(t *testing.T) {
	dir := t.TempDir()
	writeFiles(t, dir, map[string][]byte{"nightly.tar": tarred("snapshot.db", database(t, true, "key", "meta"))})
	var r Record
	etcdtest.OK(t, MarkDamaged(t.Context(), &r, filepath.Join(dir, "nightly.tar"), errors.New("wrong hash")))
	etcdtest.OK(t, WriteRecord(t.Context(), At(dir), "nightly.tar", r))

	reads := &unlockedReads{Backend: At(dir), finder: new(Finder)}
	_, err := reads.finder.Scan(t.Context(), reads, Owner{})
	etcdtest.OK(t, err)

	if reads.finder.cache["nightly.tar"].ends.head == "" {
		t.Fatal("the head was not read")
	}
	if reads.count > 0 {
		t.Errorf("%d reads were made without the lock", reads.count)
	}
}
