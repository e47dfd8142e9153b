package main

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestMain lets tests start this binary as the program, or as an etcd member.
func TestMain(m *testing.M) {
	etcdtest.Main()
	trimVariables()
	ctl.RunAsEtcdctl()
	runCurl()
	runEtcdutl()
	forwardGRPCLog()
	if os.Getenv("RUN_AS_PROGRAM") != "" {
		os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// process is the program, running.
type process struct {
	t    *testing.T
	cmd  *exec.Cmd
	log  *buffer // what it prints
	url  string
	done chan error
}

// program starts the program and waits until it listens.
func program(t *testing.T, args ...string) *process {
	t.Helper()
	return programWith(t, nil, args...)
}

// programWith is program with further variables.
func programWith(t *testing.T, variables []string, args ...string) *process {
	t.Helper()
	suite.Starts(t, "etcd-monitor")

	p := &process{t: t, log: &buffer{}, done: make(chan error, 1)}
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	p.cmd = exec.Command(exe, args...)
	p.cmd.Env = append([]string{"RUN_AS_PROGRAM=1", "PATH=" + os.Getenv("PATH"), "GOCOVERDIR=" + t.TempDir()}, variables...)
	p.cmd.Stdout, p.cmd.Stderr = p.log, p.log
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { p.done <- p.cmd.Wait() }()
	t.Cleanup(func() { _ = p.cmd.Process.Kill() })
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the program printed\n%s", p.log)
		}
	})
	p.url = listening(t, p.log)
	return p
}

var listeningAt = regexp.MustCompile(`msg=listening address=(\S+)|"address":"([^"]+)"[^\n]*"msg":"listening"`)

// listening waits for the listen address in the log, and returns the URL.
func listening(t *testing.T, log *buffer) string {
	t.Helper()
	url := ""
	await(t, "the log to say where it listens", func() bool {
		if m := listeningAt.FindStringSubmatch(log.String()); m != nil {
			url = "http://" + m[1] + m[2]
		}
		return url != ""
	})
	return url
}

// end stops the program and checks its exit code.
func (p *process) end() {
	p.t.Helper()
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		p.t.Fatal(err)
	}
	if err := <-p.done; err != nil {
		p.t.Errorf("ended with %v:\n%s", err, p.log)
	}
}

// reload requests a reload over HTTP.
func reload(t *testing.T, url string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url+"/-/reload", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(body)
}
