package diskbench

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestMain also runs the child processes of the tests.
func TestMain(m *testing.M) {
	etcdtest.Main()
	switch args := os.Args[1:]; {
	case len(args) == 3 && args[0] == "measure":
		c := configFor(args[1])
		c.Duration, _ = time.ParseDuration(args[2])
		r, err := Run(context.Background(), c)
		if err != nil || r.WriteJSON(os.Stdout) != nil {
			panic(err)
		}
	case len(args) == 3 && args[0] == "hold":
		files, _ := newSegments(args[1], volume{fileSystem: args[2]})
		file, err := files.create()
		fmt.Println(err)
		_, _ = os.Stdin.Read(make([]byte, 1))
		_ = files.remove(file)
		files.close()
	default:
		os.Exit(m.Run())
	}
}

func TestSegmentIsRemovedAfterSIGKILL(t *testing.T) {
	suite.Integration(t)
	for _, fileSystem := range []string{volumeOf(t.TempDir()).fileSystem, "zfs"} {
		dir := t.TempDir()
		cmd := suite.Command(t, os.Args[0], "hold", dir, fileSystem)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		_, err := cmd.StdinPipe()
		etcdtest.OK(t, err)
		out, err := cmd.StdoutPipe()
		etcdtest.OK(t, err)
		etcdtest.OK(t, cmd.Start())

		line, _ := bufio.NewReader(out).ReadString('\n')
		removeAbandoned(dir + "/")
		if line != "<nil>\n" || isEmpty(dir) != slices.Contains(tmpfileFileSystems, fileSystem) {
			t.Errorf("%s: %q, and the directory is empty: %t", fileSystem, line, isEmpty(dir))
		}

		etcdtest.OK(t, syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL))
		_ = cmd.Wait()
		etcdtest.Eventually(t, time.Minute, "the segment is removed", func() bool { return isEmpty(dir) })
	}
}

func TestAbandonedSegmentIsRemoved(t *testing.T) {
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{segmentPrefix + "A": "", "other": ""})
	removeAbandoned(dir + "/")
	if left, _ := os.ReadDir(dir); len(left) != 1 || left[0].Name() != "other" {
		t.Errorf("%v is left", left)
	}
}

func TestRunRefusesDiskOfRunningMember(t *testing.T) {
	suite.Integration(t)
	member := etcdtest.New(t, etcdtest.Options{Members: 1}).Member(0)
	c := configFor(filepath.Dir(member.DataDir()))
	c.Force, c.Duration = false, time.Millisecond

	if _, err := Run(t.Context(), c); err == nil || !strings.Contains(err.Error(), "a running etcd member uses the disk") {
		t.Errorf("not refused: %v", err)
	}
	if found := findMembers(c.Dir); !strings.Contains(fmt.Sprint(found.onSameDisk), fmt.Sprintf("process %d ", member.PID())) {
		t.Errorf("process %d is not among %q", member.PID(), found)
	}

	// This is what a container sees: the locks, but no process.
	target, err := thisHost.mountOf(c.Dir)
	etcdtest.OK(t, err)
	container := host{proc: t.TempDir(), sys: "/sys"}
	etcdtest.OK(t, os.Symlink("/proc/locks", filepath.Join(container.proc, "locks")))
	etcdtest.Eventually(t, time.Minute, "the locks reveal the member", func() bool { return len(container.findMembers(target).onSameDisk) > 0 })
}

// writeFiles creates files with their directories, or links if the text begins with an arrow.
func writeFiles(t *testing.T, root string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(root, name)
		etcdtest.OK(t, os.MkdirAll(filepath.Dir(path), 0o700))
		if to, isLink := strings.CutPrefix(text, "-> "); isLink {
			etcdtest.OK(t, os.Symlink(to, path))
		} else {
			etcdtest.OK(t, os.WriteFile(path, []byte(text), 0o600))
		}
	}
}

func TestFindMembersDetectsSharedDisk(t *testing.T) {
	const wal, other = "OFDLCK ADVISORY  WRITE -1 08:01:5 0 EOF\n", "OFDLCK ADVISORY  WRITE -1 08:10:"
	root := t.TempDir()
	writeFiles(t, root, map[string]string{
		"sys/sda/sda1/partition": "1", "sys/sda/sda2/partition": "2", "sys/sdb/size": "1", "sys/zram0/size": "1", "sys/dm-0/slaves/sda2": "-> ../../sda/sda2",
		"sys/dev/block/8:1": "-> ../../sda/sda1", "sys/dev/block/8:2": "-> ../../sda/sda2", "sys/dev/block/8:16": "-> ../../sdb",
		"sys/dev/block/253:0": "-> ../../dm-0", "sys/dev/block/252:0": "-> ../../zram0",
		"proc/locks":  "1: " + wal + "2: " + other + "6 0 EOF\n3: " + other + "7 0 EOF\n",
		"proc/7/fd/3": "-> /var/lib/rancher/k3s/server/db/etcd/member/wal/0000000000000000-0000000000000000.wal", "proc/7/fdinfo/3": "lock:\t1: " + wal,
		"proc/8/fd/3": "-> /mnt/no-member", "proc/8/fdinfo/3": "lock:\t1: " + other + "6 0 EOF\n",
	})
	h := host{proc: root + "/proc", sys: root + "/sys"}

	for name, c := range map[string]struct {
		target             mount
		members, unchecked int
		inMemory           bool
	}{
		"same file system":  {target: mount{device: "8:1"}, members: 1},
		"another partition": {target: mount{device: "8:2"}, members: 1},
		"LVM":               {target: mount{device: "253:0"}, members: 1},
		"another disk":      {target: mount{device: "8:16"}},
		"tmpfs":             {target: mount{device: "0:30", fileSystem: "tmpfs"}, inMemory: true},
		"zram":              {target: mount{device: "252:0"}, inMemory: true},
		"a container's own": {target: mount{device: "0:31", fileSystem: "overlay", options: []string{"upperdir=" + root + "/absent"}}, unchecked: 1},
		"NFS":               {target: mount{device: "0:32", fileSystem: "nfs4"}, unchecked: 2},
	} {
		found := h.findMembers(c.target)
		if len(found.onSameDisk) != c.members || len(found.unchecked) != c.unchecked || h.volume(c.target).inMemory != c.inMemory {
			t.Errorf("%s: %q, %+v", name, found, h.volume(c.target))
		}
		if name == "another disk" {
			warnings, err := Config{Dir: "/var/lib/etcd"}.checkSafeToRun(h.volume(c.target), found)
			if err != nil || !strings.Contains(fmt.Sprint(warnings), "/var/lib/rancher/k3s/server/db/etcd") {
				t.Errorf("the warnings do not name the directory that the member uses: %q, %v", warnings, err)
			}
		}
	}
}

// slowed runs a command whose calls of fdatasync are delayed, and decodes the JSON that it prints.
func slowed(t *testing.T, delay string, result any, command ...string) {
	t.Helper()
	if err := suite.Command(t, "strace", "-o", os.DevNull, "true").Run(); err != nil {
		t.Skipf("strace does not work here: %v", err)
	}
	args := []string{"-f", "--seccomp-bpf", "-o", os.DevNull, "-e", "trace=fdatasync", "-e", "inject=fdatasync:" + delay}
	out, err := suite.Command(t, "strace", append(args, command...)...).Output()
	etcdtest.OK(t, err)
	etcdtest.OK(t, json.Unmarshal(out, result))
}

// TestRunMeasuresInjectedSyncDelay replaces the syncs with a delay, so that the load on the disk does not matter.
func TestRunMeasuresInjectedSyncDelay(t *testing.T) {
	suite.Integration(t)
	var r Report
	slowed(t, "retval=0:delay_exit=50000", &r, os.Args[0], "measure", t.TempDir(), "1s")
	if r.Sync.Min == nil || *r.Sync.Min < 0.05 || *r.Sync.Min > 0.075 || r.Sync.P99 != nil || strings.HasPrefix(r.Verdict, Pass) {
		t.Errorf("the fastest sync took %s instead of 50 ms: %+v", formatSeconds(r.Sync.Min), r)
	}
}

// TestSoakAgreesWithFio runs both at the same time, so that other load affects them alike.
func TestSoakAgreesWithFio(t *testing.T) {
	suite.Soak(t, "takes a minute")
	if _, err := exec.LookPath("fio"); err != nil {
		t.Skip(err)
	}

	for _, delay := range []string{"delay_exit=20000", "delay_exit=50000", "delay_exit=100000"} {
		var ours Report
		var fio struct {
			Jobs []struct {
				Sync struct {
					Latency struct{ Percentile map[string]float64 } `json:"lat_ns"`
				}
			}
		}
		done := make(chan bool)
		go func() {
			done <- t.Run("ours", func(t *testing.T) { slowed(t, delay, &ours, os.Args[0], "measure", t.TempDir(), "20s") })
		}()
		t.Run("fio", func(t *testing.T) {
			slowed(t, delay, &fio, "fio", "--name=wal", "--rw=write", "--ioengine=sync", "--fdatasync=1", "--size=64m", "--bs=2300",
				"--runtime=20", "--output-format=json", "--directory="+t.TempDir())
		})
		if !<-done || len(fio.Jobs) != 1 || ours.Sync.P99 == nil {
			t.Fatalf("%s: no results: %+v, %+v", delay, ours, fio)
		}

		for percentile, got := range map[string]float64{"50.000000": *ours.Sync.P50, "99.000000": *ours.Sync.P99} {
			want := fio.Jobs[0].Sync.Latency.Percentile[percentile] / 1e9
			t.Logf("%s: p%.2s is %s, and %s with fio", delay, percentile, formatSeconds(&got), formatSeconds(&want))
			if math.Abs(got-want) > want/5 {
				t.Error("they differ by more than a fifth")
			}
		}
	}
}
