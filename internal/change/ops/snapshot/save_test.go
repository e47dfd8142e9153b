package snapshot

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Environment variables that make the test binary take one backup after the
// other: the target, and the endpoints.
const (
	saveTo   = "SNAPSHOT_TEST_FILE"
	saveFrom = "SNAPSHOT_TEST_ENDPOINTS"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	if file := os.Getenv(saveTo); file != "" {
		c := config.Cluster{Name: "east", Endpoints: strings.Split(os.Getenv(saveFrom), ","), DialTimeout: time.Second}
		for {
			if _, err := Save(context.Background(), Options{Cluster: c}, file); err != nil {
				fmt.Println(err)
				os.Exit(1)
			}
		}
	}
	os.Exit(m.Run())
}

// The number of keys in the cluster, and the size of their values: two megabytes
// in total, which take many messages.
const written, valueSize = 200, 10_000

func value(i int) string { return fmt.Sprint(i, strings.Repeat("x", valueSize)) }

// TestSaveCheckAndRestoreOnRealCluster takes, damages and checks backups of one real cluster, and finally
// restores it.
func TestSaveCheckAndRestoreOnRealCluster(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{})
	client := c.Client(t)
	cluster := config.Cluster{Name: "east", DialTimeout: time.Second}
	for _, m := range c.Members() {
		cluster.Endpoints = append(cluster.Endpoints, m.ClientURL())
	}
	var notices []string
	o := Options{Cluster: cluster, Notice: func(text string) { notices = append(notices, text) }}
	dir := t.TempDir()
	if r, err := Save(t.Context(), o, filepath.Join(dir, "empty.db")); err != nil || r.Keys != 0 || r.Revision != 1 || r.ProvenAt.IsZero() {
		t.Errorf("a new cluster without keys: %+v, %v", r, err)
	}
	for i := range written {
		_, err := client.Put(t.Context(), fmt.Sprint("/key/", i), value(i))
		etcdtest.OK(t, err)
	}
	file := filepath.Join(dir, "good.db")
	r, err := Save(t.Context(), o, file)
	etcdtest.OK(t, err)
	if r.Keys != written || r.Revision != written+1 || r.ProvenAt.IsZero() || len(r.Members) != 3 || len(notices) > 0 {
		t.Errorf("%+v, %q", r, notices)
	}
	t.Run("damage", func(t *testing.T) { damage(t, file) })
	t.Run("packed", func(t *testing.T) { packed(t, file) })
	t.Run("wrong places", func(t *testing.T) {
		if _, err := Save(t.Context(), o, "/dev/null"); err == nil || !strings.Contains(err.Error(), "not a regular file") {
			t.Errorf("a device: %v", err)
		}
		wrong := o
		wrong.WorkDir = filepath.Join(dir, "missing")
		if _, err := Save(t.Context(), wrong, file); err == nil || !strings.Contains(err.Error(), "missing: not a directory") {
			t.Errorf("no directory for the test: %v", err)
		}
	})
	t.Run("full disk", func(t *testing.T) { fullDisk(t, o) })
	t.Run("killed", func(t *testing.T) { killed(t, cluster.Endpoints) })
	t.Run("leader changes", func(t *testing.T) {
		notices = nil
		leader, err := c.WaitLeader(t.Context())
		etcdtest.OK(t, err)
		next := c.Member((leader + 1) % 3).ID()
		w := &hook{do: func() {
			_, err := c.Client(t, c.Member(leader).Endpoint()).MoveLeader(t.Context(), next)
			etcdtest.OK(t, err)
		}}
		_, err = Stream(t.Context(), o, w)
		etcdtest.OK(t, err)
		if !strings.Contains(strings.Join(notices, "\n"), "the leader changed during the backup") {
			t.Errorf("notices: %q", notices)
		}
	})
	t.Run("members in trouble", func(t *testing.T) { trouble(t, c, o) })

	etcdtest.OK(t, c.Restore(t.Context(), file, 0, 1, 2))
	all, err := c.Client(t).Get(t.Context(), "/key/", clientv3.WithPrefix())
	etcdtest.OK(t, err)
	if len(all.Kvs) != written {
		t.Errorf("the restored cluster has %d keys", len(all.Kvs))
	}
	for _, kv := range all.Kvs {
		var i int
		if _, err := fmt.Sscanf(string(kv.Key), "/key/%d", &i); err != nil || string(kv.Value) != value(i) {
			t.Errorf("%s is %.20q", kv.Key, kv.Value)
		}
	}
}

// hook calls do when the first bytes arrive.
type hook struct{ do func() }

func (h *hook) Write(p []byte) (int, error) {
	if h.do != nil {
		h.do()
		h.do = nil
	}
	return len(p), nil
}

// damage: every kind of damage is detected, both by the hash alone and by Check,
// which then removes the proof from the record.
func damage(t *testing.T, good string) {
	whole, err := os.ReadFile(good)
	etcdtest.OK(t, err)
	at, _ := backup.Of(good)
	record, err := backup.ReadRecord(t.Context(), at, backup.File{Name: "good.db"})
	etcdtest.OK(t, err)
	flipped := func(at int) []byte {
		b := bytes.Clone(whole)
		b[at] ^= 1
		return b
	}
	for what, content := range map[string][]byte{
		"a bit in the middle": flipped(len(whole) / 2), "a bit at the beginning": flipped(0), "a bit in the hash": flipped(len(whole) - 1),
		"truncated": whole[:len(whole)/3], "truncated between pages": whole[:len(whole)/2/4096*4096], "truncated to a plausible size": whole[:len(whole)/2/4096*4096+32],
		"without its hash": whole[:len(whole)-32], "empty": nil, "only a hash": whole[len(whole)-32:],
	} {
		file := filepath.Join(t.TempDir(), "bad.db")
		etcdtest.OK(t, os.WriteFile(file, content, 0o600))
		at, name := backup.Of(file)
		etcdtest.OK(t, backup.WriteRecord(t.Context(), at, name, record))
		if c, err := Read(file); err == nil && !c.Copied {
			t.Errorf("%s: the hash matches", what)
		}
		if r, err := Check(t.Context(), file, filepath.Dir(file), 0); err == nil || !r.ProvenAt.IsZero() {
			t.Errorf("%s: %+v, %v", what, r, err)
		}
	}
	other := record
	other.SHA256 = strings.Repeat("0", 64)
	exchanged := filepath.Join(t.TempDir(), "exchanged.db")
	etcdtest.OK(t, os.WriteFile(exchanged, whole, 0o600))
	for range 2 { // the second time, too
		at, name := backup.Of(exchanged)
		etcdtest.OK(t, backup.WriteRecord(t.Context(), at, name, other))
		if other, err = Check(t.Context(), exchanged, filepath.Dir(exchanged), 0); err == nil || !strings.Contains(err.Error(), "does not match the checksum in its backup record") {
			t.Errorf("another backup: %+v, %v", other, err)
		}
	}
	// Two processes died before they replaced the file: the proof is that of the file.
	second := backup.Record{SHA256: strings.Repeat("1", 64), Replaces: &record}
	died := backup.Record{SHA256: strings.Repeat("0", 64), ProvenAt: record.ProvenAt.Add(time.Hour), Replaces: &second}
	etcdtest.OK(t, backup.WriteRecord(t.Context(), at, "good.db", died))
	if r, err := Check(t.Context(), good, t.TempDir(), 1<<60); !errors.Is(err, syscall.ENOSPC) || !r.ProvenAt.Equal(record.ProvenAt) || r.Replaces != nil {
		t.Errorf("a file that was not replaced: %+v, %v", r, err)
	}
	etcdtest.OK(t, backup.WriteRecord(t.Context(), at, "good.db", record))
	if r, err := Check(t.Context(), good, t.TempDir(), 1<<60); !errors.Is(err, syscall.ENOSPC) || r.ProvenAt.IsZero() {
		t.Errorf("a tested backup, and no space to test it again: %+v, %v", r, err)
	}
	if r, err := Check(t.Context(), good, t.TempDir(), 0); err != nil || r.SHA256 != record.SHA256 || r.Keys != written {
		t.Errorf("the undamaged backup: %+v, %v", r, err)
	}
}

// packed: a backup is checked in whatever it is packed, and so is a copied database.
func packed(t *testing.T, good string) {
	whole, err := os.ReadFile(good)
	etcdtest.OK(t, err)
	compress := func(b []byte) []byte {
		var out bytes.Buffer
		w := gzip.NewWriter(&out)
		_, err := w.Write(b)
		etcdtest.OK(t, errors.Join(err, w.Close()))
		return out.Bytes()
	}
	damaged := bytes.Clone(whole)
	damaged[len(damaged)/2] ^= 1
	for name, c := range map[string]struct {
		text   []byte
		copied bool
		err    string
	}{
		"a.db.gz":        {text: compress(whole)},
		"copied.db":      {text: whole[:len(whole)-backup.HashSize], copied: true},
		"copied.db.gz":   {text: compress(whole[:len(whole)-backup.HashSize]), copied: true},
		"damaged.db.gz":  {text: compress(damaged), err: "the snapshot's hash does not match"},
		"half.db.gz":     {text: compress(whole)[:2000], err: "damaged or incomplete"},
		"half-copied.db": {text: whole[:len(whole)/2/4096*4096], err: "the file was truncated"},
		"log.gz":         {text: compress([]byte("no backup")), err: "the file contains no etcd database"},
		"a.db.age":       {text: []byte("age-encryption.org/v1\n"), err: "the file is encrypted with age: first run age -d"},
	} {
		file := filepath.Join(t.TempDir(), name)
		etcdtest.OK(t, os.WriteFile(file, c.text, 0o600))
		r, err := Check(t.Context(), file, filepath.Dir(file), 0)
		if c.err != "" {
			if err == nil || !strings.Contains(err.Error(), c.err) || !r.ProvenAt.IsZero() {
				t.Errorf("%s: %+v, %v; want %q", name, r, err, c.err)
			}
			continue
		}
		if err != nil || r.Keys != written || r.Copied != c.copied || r.Size != int64(len(c.text)) || r.ProvenAt.IsZero() {
			t.Errorf("%s: %+v, %v", name, r, err)
		}
		if left, _ := os.ReadDir(filepath.Dir(file)); len(left) != 1 {
			t.Errorf("%s: left over: %v", name, left)
		}
		if r, err := Check(t.Context(), file, filepath.Dir(file), 1<<60); !errors.Is(err, syscall.ENOSPC) || !r.ProvenAt.IsZero() {
			t.Errorf("%s, without space to test it: %+v, %v", name, r, err)
		}
	}
}

// fullDisk: the error gives the reason, no other member is tried, and no files
// are left.
func fullDisk(t *testing.T, o Options) {
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skipf("*** NOT TESTED: only Linux has a device that is always full: %v ***", err)
	}
	defer func() { _ = full.Close() }()
	_, err = Stream(t.Context(), o, full)
	if !errors.Is(err, syscall.ENOSPC) || strings.Count(err.Error(), "\n") > 0 {
		t.Errorf("standard output on a full disk: %v", err)
	}
	dir := t.TempDir()
	if exec.Command("mount", "-t", "tmpfs", "-o", "size=1m", "none", dir).Run() != nil {
		t.Skip("*** NOT TESTED: only root can mount a small disk ***")
	}
	defer func() { etcdtest.OK(t, exec.Command("umount", "-l", dir).Run()) }() // etcd leaves files open when it panics
	greedy := o
	greedy.MinFree = -1
	for size, o := range map[string]Options{"1m": greedy, "150m": o} { // etcd may need the rest
		etcdtest.OK(t, exec.Command("mount", "-o", "remount,size="+size, dir).Run())
		_, err = Save(t.Context(), o, filepath.Join(dir, "a.db"))
		if !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("a file on a full disk of %s: %v", size, err)
		}
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("left on the full disk: %v", left)
		}
	}
	etcdtest.OK(t, exec.Command("mount", "-o", "remount,size=200m", dir).Run())
	if r, err := Save(t.Context(), o, filepath.Join(dir, "a.db")); err != nil || !r.ProvenAt.IsZero() || r.Size == 0 {
		t.Errorf("a disk with enough space for the backup, but not for its test: %+v, %v", r, err)
	}
	etcdtest.OK(t, os.Remove(filepath.Join(dir, "a.db")))
	leaveRoom(t, o, dir)
	elsewhere := greedy
	elsewhere.WorkDir = dir
	for _, size := range []string{"1m", "4m", "8m", "40m"} { // the disk is full at different stages of the restore
		etcdtest.OK(t, exec.Command("mount", "-o", "remount,size="+size, dir).Run())
		r, err := Save(t.Context(), elsewhere, filepath.Join(t.TempDir(), "a.db"))
		if err != nil || !r.ProvenAt.IsZero() || r.Size == 0 {
			t.Errorf("with %s for the test restore: %+v, %v", size, r, err)
		}
	}
}

// leaveRoom saves to a small disk, which is mounted on dir.
func leaveRoom(t *testing.T, o Options, dir string) {
	o.SkipTestRestore = true
	wal, file := filepath.Join(dir, "wal"), filepath.Join(dir, "b.db")
	defer os.Remove(wal)

	for _, c := range []struct {
		size           string
		used           int
		leave, refused bool
	}{
		{size: "256m", leave: true},
		{size: "386m", used: walFileSize},
		{size: "387m", used: walFileSize, leave: true, refused: true},
		{size: "400m", used: walFileSize, leave: true},
	} {
		etcdtest.OK(t, exec.Command("mount", "-o", "remount,size="+c.size, dir).Run())
		etcdtest.OK(t, os.WriteFile(wal, make([]byte, c.used), 0o600))
		o.LeaveRoom = c.leave

		_, err := Save(t.Context(), o, file)
		saved := os.Remove(file) == nil
		if saved == c.refused || strings.Contains(fmt.Sprint(err), "another disk") != c.refused {
			t.Errorf("%+v: saved: %t, %v", c, saved, err)
		}
	}
}

// killed repeatedly kills a process that takes backups. The file is always a
// complete backup, and the next run removes leftovers.
func killed(t *testing.T, endpoints []string) {
	dir := t.TempDir()
	file := filepath.Join(dir, "east.db")
	for i := range 12 {
		cmd := suite.Command(t, os.Args[0])
		cmd.Env = append(os.Environ(), saveTo+"="+file, saveFrom+"="+strings.Join(endpoints, ","))
		out := &bytes.Buffer{}
		cmd.Stdout = out
		etcdtest.OK(t, cmd.Start())
		if i == 0 {
			etcdtest.Eventually(t, time.Minute, "a first backup", func() bool { _, err := os.Stat(file); return err == nil })
		}
		time.Sleep(time.Duration(i) * 37 * time.Millisecond) // kill it at different moments
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if out.Len() > 0 {
			t.Fatalf("the process ended by itself: %s", out)
		}
		if c, err := Read(file); err != nil || c.Copied {
			t.Errorf("after kill %d: %v", i, err)
		}
	}
	_, err := Save(t.Context(), Options{Cluster: config.Cluster{Name: "east", Endpoints: endpoints, DialTimeout: time.Second}}, file)
	etcdtest.OK(t, err)
	left, err := os.ReadDir(dir)
	etcdtest.OK(t, err)
	if len(left) != 2 {
		t.Errorf("left over: %v", left)
	}
}

// trouble: a member that hangs is skipped, and one without a quorum is better
// than none.
func trouble(t *testing.T, c *etcdtest.Cluster, o Options) {
	etcdtest.OK(t, c.Member(0).Freeze())
	r, err := Save(t.Context(), o, filepath.Join(t.TempDir(), "a.db"))
	if err != nil || r.Endpoint == c.Member(0).ClientURL() {
		t.Errorf("with a member that hangs: %+v, %v", r, err)
	}
	only := o
	only.Cluster.Endpoints = o.Cluster.Endpoints[:1]
	if _, err := Stream(t.Context(), only, io.Discard); err == nil || !strings.HasPrefix(err.Error(), "no answer at ") {
		t.Errorf("a member that hangs, alone: %v", err)
	}
	etcdtest.OK(t, c.Member(1).Kill())
	r, err = Save(t.Context(), o, filepath.Join(t.TempDir(), "a.db"))
	if err != nil || r.Keys != written || !strings.Contains(r.Doubt, "no contact with a quorum") {
		t.Errorf("without a quorum: %+v, %v", r, err)
	}
	etcdtest.OK(t, c.Member(0).Thaw())
	etcdtest.OK(t, c.Member(1).Restart(t.Context()))
}
