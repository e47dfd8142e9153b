//go:build unix

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// interruptible replaces this program. It exits with 0 on Ctrl-C.
const interruptible = `package main

import (
	"os"
	"os/signal"
)

func main() {
	c := make(chan os.Signal, 1)
	signal.Notify(c, os.Interrupt)
	println("ready")
	<-c
}
`

// TestMakeRunReportsNoErrorOnCtrlC: make reports no error on Ctrl-C, which all processes of
// a terminal receive.
func TestMakeRunReportsNoErrorOnCtrlC(t *testing.T) {
	suite.Integration(t)
	if _, err := exec.LookPath("make"); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for _, file := range []string{"Makefile", "VERSION", "deploy/packaging.mk"} {
		text, err := os.ReadFile(filepath.Join("../..", file))
		etcdtest.OK(t, err)
		write(t, filepath.Join(dir, file), string(text))
	}
	write(t, filepath.Join(dir, "go.mod"), "module stand-in\n")
	write(t, filepath.Join(dir, "tools/run/main.go"), interruptible)
	write(t, filepath.Join(dir, "cmd/etcd-monitor/main.go"), "package main\n\nfunc main() {}\n")

	out := &screen{}
	cmd := suite.Command(t, "make", "run", "BUILD=go build")
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, out, out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	etcdtest.OK(t, cmd.Start())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	etcdtest.Eventually(t, 2*time.Minute, "the program runs", func() bool { return strings.Contains(out.String(), "ready") })
	etcdtest.OK(t, syscall.Kill(-cmd.Process.Pid, syscall.SIGINT))
	select {
	case <-ended:
	case <-time.After(time.Minute):
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		t.Error("make is still running")
	}

	// The bracket follows the name of the target. Without it, the name of the temporary directory would match.
	if strings.Contains(out.String(), "] Error") {
		t.Errorf("make reports an error:\n%s", out)
	}
}

func write(t *testing.T, file, text string) {
	t.Helper()
	etcdtest.OK(t, os.MkdirAll(filepath.Dir(file), 0o755))
	etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o644))
}
