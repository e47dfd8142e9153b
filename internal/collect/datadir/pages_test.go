package datadir

import (
	"bytes"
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
