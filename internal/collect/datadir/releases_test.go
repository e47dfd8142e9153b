package datadir

import (
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// A member that learns of an upgrade from the leader's snapshot has only the old version in its log.
func TestLaterOfLogAndDatabaseDecidesVersion(t *testing.T) {
	field := func(number protowire.Number, value []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), value)
	}
	setVersion := field(4, field(requestSetVersion, field(versionField, []byte("3.6.0"))))

	for index, want := range map[byte]string{3: "3.7.0", 9: "3.6.0"} {
		entry := append([]byte{recordEntry, 8, 0, 16, 2, 24, index}, setVersion...)
		dir := dataDirWith(t, 5, map[string][]byte{oldest: logOf(entry, snapshotAtFive, committedNine)})

		db, err := bbolt.Open(filepath.Join(dir, "member/snap/db"), 0o600, nil)
		etcdtest.OK(t, err)
		etcdtest.OK(t, db.Update(func(tx *bbolt.Tx) error {
			bucket, err := tx.CreateBucket([]byte("cluster"))
			etcdtest.OK(t, err)
			return bucket.Put([]byte("clusterVersion"), []byte("3.7.0"))
		}))
		etcdtest.OK(t, db.Close())

		d, err := ReadWithLog(dir, "", t.TempDir())
		etcdtest.OK(t, err)
		if got := d.wal.releases.version; got != want {
			t.Errorf("with the entry at %d: got %s, want %s", index, got, want)
		}
	}
}
