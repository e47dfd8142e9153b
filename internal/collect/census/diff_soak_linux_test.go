package census

import (
	"crypto/rand"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestSoakDiff compares two databases of a million keys in less than 1 GB, and logs the time
// beside that of a census. The worst case has no key in common, and lists all.
func TestSoakDiff(t *testing.T) {
	suite.Soak(t, "writes 2 GiB")
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // the default, whatever GOGC is

	c := etcdtest.New(t, etcdtest.Options{Members: 1}).Client(t)
	million := func(namespace string) DiffBackup {
		_, err := c.Delete(t.Context(), "/", clientv3.WithPrefix())
		etcdtest.OK(t, err)
		for range 10 {
			var puts []clientv3.Op
			for range 100 {
				name := "checkout-" + rand.Text()
				puts = append(puts, clientv3.OpPut("/registry/pods/"+namespace+"/"+name, stored("v1", "Pod", namespace, name, now, 650)))
			}
			_, err := c.Txn(t.Context()).Then(puts...).Commit()
			etcdtest.OK(t, err)
		}

		file := filepath.Join(t.TempDir(), "db")
		multiply(t, save(t, c), file, 1_000_000, 0)
		return DiffBackup{File: file}
	}
	measure := func(name string, run func()) {
		debug.FreeOSMemory()
		_ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0o600) // forget the peak of memory so far
		before := cpu(t)
		run()
		used, peak := cpu(t)-before, peakMemory(t)
		t.Logf("%s: %s of CPU, at most %d MB of memory", name, used.Round(time.Second/100), peak/1e6)
		if peak > 1e9 {
			t.Errorf("%s takes too much memory", name)
		}
	}
	first, second := million("production"), million("staging")

	measure("census", func() {
		got, err := Count(first.File)
		etcdtest.OK(t, err)
		t.Logf("%d keys, %s", got.Keys, display.Size(got.Database.Total))
	})
	measure("the same keys", func() {
		if got := differOf(t, first, first).Diff("", false); got.Unchanged != 1_000_000 {
			t.Errorf("%+v", got)
		}
	})
	measure("no key in common, all listed in JSON", func() {
		got := differOf(t, first, second).Diff("", true)
		etcdtest.OK(t, got.WriteJSON(io.Discard))
		if got.Added.Keys != 1_000_000 || got.Deleted.Keys != 1_000_000 || len(got.Keys) != 2_000_000 {
			t.Errorf("%+v, %d keys", got.Changes, len(got.Keys))
		}
	})
}
