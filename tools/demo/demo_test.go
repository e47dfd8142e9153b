package main

import (
	"bytes"
	"io"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}

func TestShortenAlertDurations(t *testing.T) {
	got := shortenAlertDurations("  for: 1m\n  keep_firing_for: 1h\n  description: for: ever\n")
	if want := "  for: 10s\n  keep_firing_for: 5m\n  description: for: ever\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestRunRejectsInvalidFlags(t *testing.T) {
	for _, test := range []struct{ args, want string }{
		{"--prometheus-address=x", `--prometheus-address: "x" is not [host]:port`},
		{"--nothing", "not defined"},
	} {
		var out bytes.Buffer
		if code := run(t.Context(), strings.Fields(test.args), strings.NewReader(""), &out, &out); code != 2 || !strings.Contains(out.String(), test.want) {
			t.Errorf("%s: exit code %d, %s", test.args, code, &out)
		}
	}
}

// The whole system starts, executes commands and cleans up.
func TestDemoRunsMenuCommandsAndCleansUp(t *testing.T) {
	suite.Integration(t)
	tmp := t.TempDir()
	exporter := buildtest.Program(t, buildtest.Exporter)
	args := []string{"--root=../..", "--exporter=" + exporter}
	for _, name := range []string{"prometheus", "alertmanager", "pushgateway"} {
		args = append(args, "--"+name+"="+buildtest.Tool(t, name))
	}
	for _, name := range []string{"listen", "prometheus", "alertmanager", "pushgateway"} {
		args = append(args, "--"+name+"-address=127.0.0.1:0")
	}
	t.Setenv("TMPDIR", tmp)
	out := &screen{}
	stdin := strings.NewReader("members\nkill 1\nmembers\nkill 7\nkill x\nrestart 1\nisolate 2\nheal\nwhat\nbackup\ntour\n\nquit\n")
	if code := run(t.Context(), args, stdin, out, out); code != 0 {
		t.Errorf("exit code %d", code)
	}
	for _, want := range []string{"bottleneck:", "leader", "stopped", "kill needs a member number: 0, 1 or 2", `"x" is not a number`, `unknown command "what"`, "Tested by restoring it", "2 of 7", "stopping"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q", want)
		}
	}
	if t.Failed() {
		t.Log(out)
	}
	if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// screen is a buffer for concurrent use.
type screen struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

var _ io.Writer = &screen{}

func (s *screen) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buf.Write(p)
}

func (s *screen) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buf.String()
}
