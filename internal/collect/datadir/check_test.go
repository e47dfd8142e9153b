package datadir

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// etcd stores a freelist on systems other than Linux, and so do bbolt's own tools.
func TestCheckPagesFindsDamagedFreelist(t *testing.T) {
	file := filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(file, 0o600, &bbolt.Options{NoSync: true})
	etcdtest.OK(t, err)
	etcdtest.OK(t, db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucket([]byte("key"))
		return err
	}))
	etcdtest.OK(t, db.Close())
	etcdtest.OK(t, CheckPages(t.Context(), file))

	intact, err := os.ReadFile(file)
	etcdtest.OK(t, err)
	p, err := openPages(bytes.NewReader(intact), int64(len(intact)))
	etcdtest.OK(t, err)

	for name, damage := range map[string]func(page []byte){
		"zeroed":        func(page []byte) { clear(page) },
		"endless":       func(page []byte) { page[10], page[11], page[20] = 0xff, 0xff, 0xff },
		"a page in use": func(page []byte) { nativeEndian.PutUint64(page[pageHeaderSize:], p.root) },
	} {
		content := bytes.Clone(intact)
		damage(content[p.freelist*p.pageSize:][:p.pageSize])
		etcdtest.OK(t, os.WriteFile(file, content, 0o600))
		if err := CheckPages(t.Context(), file); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
