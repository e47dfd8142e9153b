package snapshot

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// pageDamages change a page, which has a header of 16 bytes and then elements of 16 bytes.
var pageDamages = map[string]func(page []byte){
	"zeroed":            func(p []byte) { clear(p) },
	"only a header":     func(p []byte) { clear(p[16:]) },
	"the other kind":    func(p []byte) { p[8] ^= 3 },
	"no elements":       func(p []byte) { clear(p[10:12]) },
	"too many elements": func(p []byte) { p[11] = 0xff },
	"overlaps the next": func(p []byte) { p[12]++ },
	"endless":           func(p []byte) { p[15] = 0xff },
	"first field":       func(p []byte) { p[16] ^= 1 },
	"distant key":       func(p []byte) { p[23] = 0x7f },
	"repeated element":  func(p []byte) { copy(p[40:48], p[24:32]) },
	"refers to itself": func(p []byte) {
		binary.NativeEndian.PutUint16(p[8:], 1)
		copy(p[24:32], p[:8])
	},
}

// A reader must not crash or hang. A test restore may succeed, because the page may be free, but only with all keys.
func TestReadersSurviveAnyDamagedPage(t *testing.T) {
	suite.Integration(t)
	c, dir := etcdtest.New(t, etcdtest.Options{Members: 1}), t.TempDir()
	etcdtest.OK(t, c.Put(t.Context(), 20, 700))
	file := filepath.Join(dir, "a.db")
	o := Options{Cluster: config.Cluster{Endpoints: []string{c.Member(0).ClientURL()}, DialTimeout: time.Second}}
	want, err := Save(t.Context(), o, file)
	etcdtest.OK(t, err)
	intact, err := os.ReadFile(file)
	etcdtest.OK(t, err)
	intact = intact[:len(intact)-backup.HashSize]

	size := os.Getpagesize()
	for at := 0; at < len(intact); at += size {
		for name, damage := range pageDamages {
			content := bytes.Clone(intact)
			damage(content[at : at+size])
			etcdtest.OK(t, os.WriteFile(file, content, 0o600))

			ReadStatus(t.Context(), file)
			census.Count(file)
			datadir.ReadDatabase(file, dir)
			got := backup.Record{Copied: true}
			if err := testRestore(t.Context(), &got, file, dir, -1); err == nil && got.Keys != want.Keys {
				t.Errorf("page %d, %s: restored %d of %d keys", at/size, name, got.Keys, want.Keys)
			}
		}
	}
}
