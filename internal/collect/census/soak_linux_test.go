package census

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strconv"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestSoakCount multiplies a backup to a million keys and then, with further revisions, to
// 8 GiB. It compares the census with a full read, and takes less than a minute of CPU and
// 500 MB of memory. ETCD_MONITOR_CENSUS_BACKUP is the backup, by default one of a small
// cluster; ETCD_MONITOR_CENSUS_KEYS and ETCD_MONITOR_CENSUS_MIB make the result smaller.
func TestSoakCount(t *testing.T) {
	suite.Soak(t, "writes 8 GiB")
	number := func(variable string, def int) int {
		n, err := strconv.Atoi(cmp.Or(os.Getenv(variable), strconv.Itoa(def)))
		etcdtest.OK(t, err)
		return n
	}
	source := os.Getenv("ETCD_MONITOR_CENSUS_BACKUP")
	if source == "" {
		c := etcdtest.New(t, etcdtest.Options{Members: 1}).Client(t)
		fill(t, c)
		source = save(t, c)
	}
	file := filepath.Join(t.TempDir(), "db")
	multiply(t, source, file, number("ETCD_MONITOR_CENSUS_KEYS", 1_000_000), int64(number("ETCD_MONITOR_CENSUS_MIB", 8<<10))<<20)
	debug.FreeOSMemory()
	_ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0o600) // forget the peak of memory so far
	start, before := time.Now(), cpu(t)
	got, err := Count(file)
	etcdtest.OK(t, err)
	used, peak := cpu(t)-before, peakMemory(t)
	t.Logf("%d keys, %d old revisions, %s: %s, %s of CPU, at most %d MB of memory", got.Keys, got.OldRevisions, display.Size(got.Database.Total),
		time.Since(start).Round(time.Second/10), used.Round(time.Second/10), peak>>20)
	if used > time.Minute || peak > 500_000_000 {
		t.Error("it takes too much")
	}
	groups := append(got.Prefixes, Group{Size: got.Size}) // the prefix of all is empty
	for i, want := range readAll(t, file, groups) {
		if counted(groups[i].Size) != want {
			t.Errorf("%q: counted %+v, a full read finds %+v", groups[i].Name, groups[i].Size, want)
		}
	}
}

func cpu(t *testing.T) time.Duration {
	t.Helper()
	var u syscall.Rusage
	etcdtest.OK(t, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// peakMemory returns the largest resident size, in bytes.
func peakMemory(t *testing.T) int64 {
	t.Helper()
	text, err := os.ReadFile("/proc/self/status")
	etcdtest.OK(t, err)
	n, err := strconv.ParseInt(string(regexp.MustCompile(`VmHWM:\s+(\d+) kB`).FindSubmatch(text)[1]), 10, 64)
	etcdtest.OK(t, err)
	return n << 10
}

// multiply writes copies of all current keys until there are enough, and then further
// revisions of them until the file has size bytes.
func multiply(t *testing.T, source, file string, keys int, size int64) {
	t.Helper()
	latest := map[string]*mvccpb.KeyValue{}
	from := open(t, source)
	each(t, from, func(_, _ []byte, kv *mvccpb.KeyValue) {
		kv = proto.CloneOf(kv)
		if latest[string(kv.Key)] = kv; kv.ModRevision == 0 {
			delete(latest, string(kv.Key))
		}
	})
	etcdtest.OK(t, from.Close())
	to, err := bbolt.Open(file, 0o600, &bbolt.Options{NoSync: true, NoFreelistSync: true, FreelistType: bbolt.FreelistMapType, InitialMmapSize: 10 << 30})
	etcdtest.OK(t, err)
	revision, written := int64(0), int64(0) // the size of the file
	for copies := 0; revision < int64(keys) || written < size; copies++ {
		etcdtest.OK(t, to.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists([]byte("key"))
			if err != nil {
				return err
			}
			if _, err := tx.CreateBucketIfNotExists([]byte("lease")); err != nil {
				return err
			}
			b.FillPercent, written = 0.9, tx.Size()
			for name, kv := range latest {
				if copies > 0 {
					kv.Key = fmt.Appendf(nil, "%s-%d", name, copies%((keys+len(latest)-1)/len(latest)))
				}
				revision++
				kv.ModRevision = revision
				entry, err := proto.Marshal(kv)
				if err != nil {
					return err
				}
				if err := b.Put(append(binary.BigEndian.AppendUint64(nil, uint64(revision)), "_\x00\x00\x00\x00\x00\x00\x00\x00"...), entry); err != nil {
					return err
				}
			}
			return nil
		}))
	}
	etcdtest.OK(t, to.Close())
}

func open(t *testing.T, file string) *bbolt.DB {
	t.Helper()
	db, err := bbolt.Open(file, 0, &bbolt.Options{ReadOnly: true})
	etcdtest.OK(t, err)
	return db
}

// each reads all revisions in their order.
func each(t *testing.T, db *bbolt.DB, visit func(revision, entry []byte, kv *mvccpb.KeyValue)) {
	t.Helper()
	var kv mvccpb.KeyValue
	etcdtest.OK(t, db.View(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte("key")).ForEach(func(revision, entry []byte) error {
			err := proto.Unmarshal(entry, &kv)
			visit(revision, entry, &kv)
			return err
		})
	}))
}

// readAll returns the size of everything below the prefixes of these groups.
func readAll(t *testing.T, file string, groups []Group) []Size {
	t.Helper()
	db := open(t, file)
	defer db.Close()
	latest := map[string]int64{}
	sizes := make([]Size, len(groups))
	each(t, db, func(revision, entry []byte, kv *mvccpb.KeyValue) {
		n := int64(len(revision) + len(entry))
		change := Size{Keys: 1, Bytes: n}
		if old, ok := latest[string(kv.Key)]; ok {
			change = Size{Bytes: n - old, OldRevisions: 1, OldBytes: old}
		}
		latest[string(kv.Key)] = n
		for i, g := range groups {
			if bytes.HasPrefix(kv.Key, []byte(g.Name)) {
				sizes[i].add(change)
			}
		}
	})
	return sizes
}
