package datadir

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"go.etcd.io/bbolt"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestPageReaderAgreesWithBbolt reads a database with branches and with values of many pages.
func TestPageReaderAgreesWithBbolt(t *testing.T) {
	suite.Integration(t)
	onEveryRelease(t, func(t *testing.T, c *etcdtest.Cluster) {
		etcdtest.OK(t, c.Put(t.Context(), 500, 300))
		do(t, c.Client(t), clientv3.OpPut("large", strings.Repeat("x", 1<<20)))
		want := saved(t, c)

		got, _, err := readUnlocked(t.Context(), want.Database.File, Everything)
		if got.File = want.Database.File; err != nil || !reflect.DeepEqual(&got, want.Database) {
			t.Errorf("%+v, %v\nwant %+v", got, err, want.Database)
		}

		// The member runs, so bbolt would wait for its lock.
		dir := c.Member(0).DataDir()
		for _, depth := range []Depth{Identity, Everything} {
			stored, err := Inspect(t.Context(), dir, filepath.Join(dir, "member/wal"), depth)
			if err != nil || stored.ID != want.Log.Member || len(stored.Members) != 1 || stored.LogDamage+stored.DatabaseDamage+stored.Gap != "" {
				t.Errorf("%+v, %v", stored, err)
			}
		}
	})
}

// sparseFile is a file that has only zeros after its beginning.
type sparseFile struct {
	beginning   []byte
	largestRead int
}

func (f *sparseFile) ReadAt(p []byte, offset int64) (int, error) {
	f.largestRead = max(f.largestRead, len(p))
	clear(p)
	copy(p, f.beginning[min(offset, int64(len(f.beginning))):])
	return len(p), nil
}

// bbolt does not split a leaf of up to four pairs, so a leaf can be several times as large as the largest request.
func TestLeafOfAnySizeIsReadOnePairAtATime(t *testing.T) {
	const pageSize, overflow, valueSize = 4096, 1 << 18, 3 << 20
	const leafSize = (1 + overflow) * pageSize

	for name, c := range map[string]struct {
		lastStart, lastSize uint32
		pageInUse           uint64
		damaged             bool
	}{
		"intact":                    {lastStart: leafSize - 2*valueSize, lastSize: valueSize},
		"a value beyond the leaf":   {lastStart: leafSize - valueSize, lastSize: valueSize, damaged: true},
		"a value of gigabytes":      {lastStart: valueSize, lastSize: 3 << 30, damaged: true},
		"a leaf over a page in use": {lastStart: valueSize, lastSize: leafSize / 2, pageInUse: overflow, damaged: true},
	} {
		file := &sparseFile{beginning: make([]byte, 3*pageSize)}
		leaf := file.beginning[2*pageSize:]
		// The keys consist of zeros, so the longer one sorts last.
		_, err := binary.Encode(leaf, nativeEndian, struct {
			ID          uint64
			Kind, Count uint16
			Overflow    uint32
			Elements    [2][4]uint32
		}{ID: 2, Kind: leafPage, Count: 2, Overflow: overflow, Elements: [2][4]uint32{{0, 32, 1, valueSize}, {0, c.lastStart, 2, c.lastSize}}})
		etcdtest.OK(t, err)

		p := &pageReader{file: file, pageSize: pageSize, end: 3 + overflow, claimed: map[uint64]uint64{}}
		if c.pageInUse != 0 {
			etcdtest.OK(t, p.claim(c.pageInUse))
		}
		read := 0
		err = p.walk(t.Context(), 2, 0, &tree{visit: func(_, value []byte) error {
			read += len(value)
			return nil
		}})

		if (err != nil) != c.damaged || !c.damaged && read != 2*valueSize {
			t.Errorf("%s: read %d bytes of values: %v", name, read, err)
		}
		if file.largestRead > 2*valueSize {
			t.Errorf("%s: %d bytes were read at once", name, file.largestRead)
		}
	}
}

func FuzzPages(f *testing.F) {
	file := filepath.Join(f.TempDir(), "db")
	db, err := bbolt.Open(file, 0o600, &bbolt.Options{PageSize: 1024, NoSync: true})
	etcdtest.OK(f, err)
	etcdtest.OK(f, db.Update(func(tx *bbolt.Tx) error {
		bucket, err := tx.CreateBucket([]byte("other"))
		for i := 0; i < 40 && err == nil; i++ {
			err = bucket.Put(fmt.Append(nil, i), make([]byte, 50))
		}
		return err
	}))
	etcdtest.OK(f, db.Close())
	intact, err := os.ReadFile(file)
	etcdtest.OK(f, err)
	f.Add(uint16(0), []byte{})
	f.Add(uint16(4096), []byte("overwritten"))

	// The checksum of the first pages would keep a fuzzer from making any database by itself.
	f.Fuzz(func(t *testing.T, at uint16, damage []byte) {
		content := bytes.Clone(intact)
		copy(content[int(at)%len(content):], damage)
		if _, _, err := readPages(t.Context(), bytes.NewReader(content), int64(len(content)), Everything); err != nil && len(damage) == 0 {
			t.Error(err)
		}
	})
}
