package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

// TestMain makes this binary a fake exporter if its first argument is serve.
func TestMain(m *testing.M) {
	etcdtest.Main()
	if len(os.Args) > 1 && os.Args[1] == "serve" {
		os.Exit(fakeExporter(os.Args[2:]))
	}
	os.Exit(m.Run())
}

// fakeExporter prints its flags and serves a readiness check that fails the first
// time. With the flag --end, it exits immediately.
func fakeExporter(args []string) int {
	fmt.Println("exporter:", strings.Join(args, " "))
	if slices.Contains(args, "--end") {
		return 7
	}
	asked := false
	http.HandleFunc("/-/ready", func(w http.ResponseWriter, _ *http.Request) {
		if !asked {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		asked = true
	})
	fmt.Println(http.ListenAndServe(strings.TrimPrefix(args[1], "--web.listen-address="), nil))
	return 1
}

func TestParseValidatesFlags(t *testing.T) {
	for _, test := range []struct {
		args, want string // want: the options, or part of the error
	}{
		{"", "{bin/etcd-monitor [2379 22379 32379] :8080  []}"},
		{"--exporter x --client-ports 1,0, --listen-address [::1]:9", `"" is not a port number`},
		{"--exporter x --client-ports 1,0 --listen-address [::1]:9", "{x [1 0] [::1]:9  []}"},
		{"-- --log.level=debug", "{bin/etcd-monitor [2379 22379 32379] :8080  [--log.level=debug]}"},
		{"bin/etcd-monitor", `unexpected argument "bin/etcd-monitor"`},
		{"--client-ports 65536", `--client-ports: "65536" is not a port number`},
		{"--listen-address 8080", `--listen-address: "8080" is not [host]:port`},
		{"--listen-address :http", `--listen-address: "http" is not a port number`},
		{"--nonsense", "not defined"},
	} {
		o, err := parse(strings.Fields(test.args), io.Discard)
		got := fmt.Sprint(o)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%q: %s, want %s", test.args, got, test.want)
		}
	}
	var help bytes.Buffer
	if _, err := parse([]string{"-h"}, &help); !errors.Is(err, flag.ErrHelp) || !strings.Contains(help.String(), "-listen-address") {
		t.Errorf("help: %v, %s", err, &help)
	}
}

func TestGuideListsURLsMembersAndKillCommands(t *testing.T) {
	var out bytes.Buffer
	printGuide(&out, "http://localhost:8080", []member{
		{"m0", "http://127.0.0.1:2379", 100, false}, {"m1", "http://127.0.0.1:22379", 101, true}, {"m2", "http://127.0.0.1:32379", 102, false},
	})
	for _, want := range []string{
		"http://localhost:8080/\n", "curl -s http://localhost:8080/metrics | grep ^etcd_monitor_cluster\n",
		"m1      http://127.0.0.1:22379  101  yes", "kill -STOP 102", "kill -CONT 102", "kill -STOP 101 ", "kill -STOP 101 100 ", "kill -CONT 101 100 102", "Ctrl-C",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in:\n%s", want, &out)
		}
	}
}

// screen is a buffer for concurrent use.
type screen struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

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

func TestRunAvoidsBusyPortsAndCleansUp(t *testing.T) {
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	etcdtest.OK(t, err)
	defer busy.Close()
	_, port, err := net.SplitHostPort(busy.Addr().String())
	etcdtest.OK(t, err)

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	out, code := &screen{}, make(chan int)
	config := filepath.Join(tmp, "demo.yml")
	args := []string{
		"--exporter", os.Args[0], "--client-ports", port + ",0,0", "--listen-address", "127.0.0.1:" + port, "--write-config", config, "--", "--more",
	}
	go func() { code <- run(ctx, args, out, out) }()
	etcdtest.Eventually(t, time.Minute, "the guide is shown", func() bool { return strings.Contains(out.String(), "Ctrl-C") })
	urls := regexp.MustCompile(`http://(127\.0\.0\.1:\d+)`).FindAllStringSubmatch(out.String(), -1)
	written, err := os.ReadFile(config)
	etcdtest.OK(t, err)
	interrupt()
	if got := <-code; got != 0 {
		t.Errorf("exit code is %d", got)
	}

	m := regexp.MustCompile(`exporter: --endpoints=(\S+) --web.listen-address=\S+ --more\n`).FindStringSubmatch(out.String())
	if m == nil || !strings.Contains(out.String(), "m0      http://"+m[1]) {
		t.Errorf("the exporter was not started with the first member only: %q", m)
	}
	want := []byte("etcd:\n  endpoints:\n")
	for _, row := range regexp.MustCompile(`m\d +(http://\S+)`).FindAllStringSubmatch(out.String(), -1) {
		want = fmt.Appendf(want, "    - %s\n", row[1])
	}
	if !bytes.Equal(written, want) {
		t.Errorf("the configuration is\n%swant\n%s", written, want)
	}
	for _, note := range []string{"client port " + port + " is not", "cannot listen on 127.0.0.1:" + port} {
		if !strings.Contains(out.String(), note) {
			t.Errorf("the output lacks %q", note)
		}
	}
	if t.Failed() {
		t.Log(out)
	}
	for _, url := range urls {
		if err := local.Free(url[1]); err != nil {
			t.Errorf("%s is still in use: %v", url[1], err)
		}
	}
	if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

func TestRunReportsStartupErrorsAndCleansUp(t *testing.T) {
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	for _, test := range []struct {
		name string
		args []string
		code int
		want string
	}{
		{"exporter ends", []string{"--exporter", os.Args[0], "--", "--end"}, 1, "the exporter exited unexpectedly (exit status 7)"},
		{"no exporter", []string{"--exporter", "no/such/file"}, 1, "build it with make build"},
		{"no program", []string{"--exporter", tmp}, 1, "start the exporter"},
		{"usage", []string{"--client-ports", "x"}, 2, "is not a port number"},
	} {
		var out screen
		args := append([]string{"--client-ports", "0", "--listen-address", "127.0.0.1:0"}, test.args...)
		if code := run(t.Context(), args, &out, &out); code != test.code || !strings.Contains(out.String(), test.want) {
			t.Errorf("%s: exit code %d, output:\n%s", test.name, code, &out)
		}
	}
	if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// Without the configuration, a command would use port 2379, which may belong to the host's own etcd.
func TestREADMEUsesOnlyTheDemoCluster(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	etcdtest.OK(t, err)
	readme, err := os.ReadFile("../../README.md")
	etcdtest.OK(t, err)

	config := regexp.MustCompile(`--write-config (\S+)`).FindSubmatch(makefile)
	commands := regexp.MustCompile(`(?m)^(bin/)?etcd-monitor (benchmark|diagnose|ctl|serve|-).*`).FindAll(readme, -1)
	if config == nil || len(commands) == 0 {
		t.Fatalf("make run writes %q, and the README has %d commands", config, len(commands))
	}

	for _, command := range commands {
		if want := "--config.file=" + string(config[1]); !strings.Contains(string(command), want) {
			t.Errorf("%s: want %s", command, want)
		}
	}
}
