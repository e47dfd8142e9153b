//go:build unix

package main

import (
	"bufio"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestServeSurvivesClosedLogPipe: monitoring goes on if the program that reads the log has ended, as in
// "etcd-monitor 2>&1 | head".
func TestServeSurvivesClosedLogPipe(t *testing.T) {
	suite.Integration(t)
	suite.Starts(t, "etcd-monitor")

	read, write, err := os.Pipe()
	etcdtest.OK(t, err)
	cmd := exec.Command(os.Args[0], "--web.listen-address=127.0.0.1:0", "--endpoints=127.0.0.1:1")
	cmd.Env = append(os.Environ(), "RUN_AS_PROGRAM=1")
	cmd.Stdout, cmd.Stderr = write, write
	etcdtest.OK(t, cmd.Start())
	defer func() { _ = cmd.Process.Kill() }()
	etcdtest.OK(t, write.Close())
	log := &buffer{}
	for lines := bufio.NewScanner(read); !strings.Contains(log.String(), "msg=listening") && lines.Scan(); {
		_, _ = log.Write(append(lines.Bytes(), '\n'))
	}
	url := listening(t, log)
	etcdtest.OK(t, read.Close())
	for range 3 {
		reload(t, url) // logs a line
	}
	resp, err := http.Get(url + "/metrics")
	etcdtest.OK(t, err)
	_ = resp.Body.Close()
	etcdtest.OK(t, cmd.Process.Signal(syscall.SIGTERM))
	_ = cmd.Wait()
	if code := cmd.ProcessState.ExitCode(); resp.StatusCode != http.StatusOK || code < 0 {
		t.Errorf("status %d, then exit code %d", resp.StatusCode, code)
	}
}
