package main

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sys/unix"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

const (
	shopKeys        = 2000
	databaseBytes   = shopKeys * 1024 // roughly the size of a database with these keys
	diskBytes       = 512 << 20       // enough for two test restores at once
	benchmarkPrefix = "/benchmark-test/"
)

// realProgram returns the path of etcd-monitor. It also makes the test handle any signal that it was ignoring, as
// it does under nohup, because the program would otherwise ignore that signal too.
func realProgram(t *testing.T) string {
	for _, s := range []os.Signal{syscall.SIGINT, syscall.SIGHUP} {
		if signal.Ignored(s) {
			signal.Notify(make(chan os.Signal, 1), s)
		}
	}
	return buildtest.Program(t, buildtest.Exporter)
}

func shopKey(i int) string { return fmt.Sprintf("/shop/item%04d", i) }

// newShopCluster starts a cluster with an application's keys, which no command may lose.
func newShopCluster(t *testing.T, o etcdtest.Options) *etcdtest.Cluster {
	cluster := etcdtest.New(t, o)
	client := cluster.Client(t)

	const perTxn = 100
	for first := 0; first < shopKeys; first += perTxn {
		var puts []clientv3.Op
		for i := range perTxn {
			puts = append(puts, clientv3.OpPut(shopKey(first+i), strings.Repeat("v", 800)))
		}
		_, err := client.Txn(t.Context()).Then(puts...).Commit()
		etcdtest.OK(t, err)
	}
	return cluster
}

// cell is the setting of one command under one mishap: a cluster, and a small disk that holds the working
// directory and the temporary directory.
type cell struct {
	mishapRow

	t       *testing.T
	program string
	dir     string
	cluster *etcdtest.Cluster
	client  *clientv3.Client
	peerURL string // for a member that is never started

	revision  int64             // the revision of the test's latest write
	protected map[string]string // the contents of the files that must not change, by name
	rendered  map[string]string // the contents of the files that an undisturbed render writes, by name
	held      *heldCommand
	killed    bool
}

func newCell(t *testing.T, program string, cluster *etcdtest.Cluster, row mishapRow) *cell {
	c := &cell{mishapRow: row, t: t, program: program, dir: t.TempDir(), cluster: cluster, client: cluster.Client(t)}
	c.peerURL = "http://" + freeport.For(t)
	if writesFiles(row) {
		c.mountDisk(diskBytes, 0)
		t.Cleanup(func() { c.ok(unix.Unmount(c.dir, unix.MNT_DETACH)) })
	}

	// Other people's files lie everywhere, with names that a careless cleanup would take for its own.
	for _, dir := range []string{".", "tmp", "backups", "site"} {
		c.ok(os.MkdirAll(c.path(dir), 0o755))
		for _, name := range []string{".download.123.part", ".notes.tmp", ".benchmark-notes", ".default-manual.db.bak"} {
			c.write(filepath.Join(dir, name), "somebody else's")
		}
	}

	c.cleanUpAfterKill() // The row's previous cell may have failed.
	c.ok(cluster.DisarmNoSpace(t.Context()))
	c.put("/mode", "blue")
	if row.prepare != nil {
		row.prepare(c)
	}
	c.protectFiles()
	return c
}

func (c *cell) mountDisk(size int64, flags uintptr) {
	c.ok(unix.Mount("none", c.dir, "tmpfs", flags, fmt.Sprintf("size=%d", size)))
}

func (c *cell) ok(err error) {
	c.t.Helper()
	etcdtest.OK(c.t, err)
}

func (c *cell) line() string { return c.name + " " + strings.ReplaceAll(c.args, "$PEER", c.peerURL) }

func (c *cell) path(name string) string { return filepath.Join(c.dir, name) }

func (c *cell) write(name, content string) { write(c.t, c.path(name), content) }

// read returns the content of a file, or "" if it is missing.
func (c *cell) read(name string) string {
	content, err := os.ReadFile(c.path(name))
	if !os.IsNotExist(err) {
		c.ok(err)
	}
	return string(content)
}

// walk calls visit for everything on the cell's disk.
func (c *cell) walk(visit func(name string, isDir bool)) {
	c.ok(fs.WalkDir(os.DirFS(c.dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil {
			visit(name, entry.IsDir())
		}
		return err
	}))
}

// files returns the contents of all files by name. A temporary directory counts as a file, even if it is empty.
func (c *cell) files() map[string]string {
	files := map[string]string{}
	c.walk(func(name string, isDir bool) {
		switch {
		case !isDir:
			files[name] = c.read(name)
		case strings.HasSuffix(name, ".part"):
			files[name] = "a directory"
		}
	})
	return files
}

func (c *cell) mayWrite(name string) bool {
	return c.writes != "" && regexp.MustCompile(c.writes).MatchString(name)
}

// protectFiles records the files that the command has no business changing.
func (c *cell) protectFiles() {
	c.protected = c.files()
	maps.DeleteFunc(c.protected, func(name, _ string) bool { return c.mayWrite(name) })
}

func (c *cell) put(key, value string) {
	response, err := c.client.Put(c.t.Context(), key, value)
	c.ok(err)
	c.revision = response.Header.Revision
}

// holds reports whether a key exists with the given value.
func (c *cell) holds(key, value string) bool {
	response, err := c.client.Get(c.t.Context(), key)
	c.ok(err)
	return response.Count == 1 && string(response.Kvs[0].Value) == value
}

func (c *cell) count(prefix string) int64 {
	response, err := c.client.Get(c.t.Context(), prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	c.ok(err)
	return response.Count
}

func (c *cell) deletePrefix(prefix string) {
	_, err := c.client.Delete(c.t.Context(), prefix, clientv3.WithPrefix())
	c.ok(err)
}

// command prepares a command line, in which "" stands for an empty argument. The process is killed if it hangs.
func (c *cell) command(line string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	c.t.Cleanup(cancel)

	cmd := exec.CommandContext(ctx, c.program)
	for word := range strings.FieldsSeq(line) {
		cmd.Args = append(cmd.Args, strings.TrimSuffix(word, `""`))
	}
	cmd.Dir = c.dir
	cmd.Env = []string{"TMPDIR=" + c.path("tmp"), "ETCD_MONITOR_ENDPOINTS=" + strings.Join(c.cluster.Endpoints(), ",")}
	return cmd
}

func (c *cell) run(line string) result {
	var out, errs strings.Builder
	cmd := c.command(line)
	cmd.Stdout, cmd.Stderr = &out, &errs

	if err := cmd.Run(); cmd.ProcessState == nil {
		c.t.Errorf("%s: %v", line, err)
	}
	return result{out: out.String(), errs: errs.String(), code: cmd.ProcessState.ExitCode()}
}

func (c *cell) mustRun(line string) {
	c.t.Helper()
	if got := c.run(line); got.code != cli.ExitOK {
		c.t.Fatalf("%s: %+v", line, got)
	}
}

// heldCommand is a command that is being kept in the middle of its work. Nobody reads its standard output,
// which has room for a single write. An operation can therefore print its plan, but blocks with the lock
// held when it reports its first step.
type heldCommand struct {
	c              *cell
	cmd            *exec.Cmd
	stdout, stderr *os.File
	fileEvents     int // an inotify descriptor for the cell's disk
}

// startAndHold starts the row's command, and returns when it is half way.
func (c *cell) startAndHold() *heldCommand { return c.hold(c.command(c.line())) }

func (c *cell) hold(cmd *exec.Cmd) *heldCommand {
	var ends [2]int
	c.ok(unix.Pipe2(ends[:], unix.O_DIRECT|unix.O_CLOEXEC)) // With O_DIRECT, each write takes a whole page.
	stdout, out := os.NewFile(uintptr(ends[0]), "stdout"), os.NewFile(uintptr(ends[1]), "stdout")
	_, err := unix.FcntlInt(out.Fd(), unix.F_SETPIPE_SZ, os.Getpagesize())
	c.ok(err)
	stderr, errs, err := os.Pipe()
	c.ok(err)

	c.held = &heldCommand{c: c, cmd: cmd, stdout: stdout, stderr: stderr, fileEvents: c.watchFiles()}
	cmd.Stdout, cmd.Stderr = out, errs
	c.ok(cmd.Start())
	out.Close()
	errs.Close()

	await(c.t, "the command to get half way", func() bool { return c.halfway(c) })
	return c.held
}

func (c *cell) watchFiles() int {
	events, err := unix.InotifyInit1(unix.IN_CLOEXEC)
	c.ok(err)
	c.t.Cleanup(func() { unix.Close(events) })

	c.walk(func(name string, isDir bool) {
		if isDir {
			_, err := unix.InotifyAddWatch(events, c.path(name), unix.IN_CREATE|unix.IN_MODIFY)
			c.ok(err)
		}
	})
	return events
}

// writing reports whether the command has begun to write a file, and freezes it if so. The exact point
// varies, but the checks must hold for every point.
func writing(c *cell) bool {
	if !becomesReadable(c.held.fileEvents, time.Second) { // Waiting here reacts sooner than polling.
		return false
	}
	c.held.signal(syscall.SIGSTOP)
	return true
}

// downloading is like writing, for a command that creates a temporary directory before it connects. Freezing
// it that early would make its requests time out.
func downloading(c *cell) bool {
	files, err := filepath.Glob(c.path("tmp/*/*"))
	c.ok(err)
	files = slices.DeleteFunc(files, func(file string) bool { return filepath.Base(file) == ".lock" })
	return (len(files) > 0 || printing(c)) && writing(c)
}

func printing(c *cell) bool { return becomesReadable(int(c.held.stdout.Fd()), 0) }

// becomesReadable waits for input on a descriptor.
func becomesReadable(fd int, limit time.Duration) bool {
	n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(limit.Milliseconds()))
	return err == nil && n > 0
}

func (h *heldCommand) signal(s syscall.Signal) *heldCommand {
	h.c.ok(h.cmd.Process.Signal(s))
	return h
}

func (h *heldCommand) closePipes() *heldCommand {
	h.stdout.Close()
	h.stderr.Close()
	return h
}

// finish lets the command continue, and waits for its end.
func (h *heldCommand) finish() result {
	h.signal(syscall.SIGCONT)
	defer h.closePipes()

	var out, errs strings.Builder
	io.Copy(&out, h.stdout) // These fail if the pipes were closed.
	io.Copy(&errs, h.stderr)
	h.cmd.Wait()

	status := h.cmd.ProcessState.Sys().(syscall.WaitStatus)
	if status.Signal() == syscall.SIGKILL && !h.c.killed {
		h.c.t.Error("the command hangs")
	}
	return result{out: out.String(), errs: errs.String(), code: status.ExitStatus()}
}
