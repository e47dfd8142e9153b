package main

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// runProgram runs the released program with these variables, and returns its exit code and both outputs together.
func runProgram(t *testing.T, program, line string, variables ...string) (code int, output string) {
	t.Helper()
	cmd := suite.Command(t, program, strings.Fields(line)...)
	cmd.Env = append(os.Environ(), variables...)

	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Errorf("%s: %v", line, err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

func TestConnectionAndLoginErrorsStartWithReason(t *testing.T) {
	suite.Integration(t)
	program := buildtest.Program(t, buildtest.Exporter)

	silent := fake.New(t, 1).Server(0)
	etcdtest.OK(t, silent.SetConnMode(fake.Hang))
	secure := etcdtest.New(t, etcdtest.Options{Members: 1, TLS: etcdtest.TLS{Client: true, ClientAuth: true}, LogLevel: "error"})
	guarded := etcdtest.New(t, etcdtest.Options{Members: 1, Auth: etcdtest.Auth{RootPassword: "root"}, LogLevel: "error"})
	https, login := "--endpoints="+secure.Endpoints()[0], "--endpoints="+guarded.Endpoints()[0]

	lines := []string{
		"benchmark read --dial-timeout=2s", "benchmark read --dial-timeout=2s --find-rate --slo-p99-ms=100",
		"ctl get k --command-timeout=2s", "ctl endpoint health --command-timeout=2s",
		"ctl defrag", "ctl repair quorum", "ctl cas k old new", "ctl census", "ctl snapshot save " + filepath.Join(t.TempDir(), "b.db"),
	}

	// unlock keeps trying for a long time, so it runs beside all other commands.
	var unlocking sync.WaitGroup
	defer unlocking.Wait()

	for name, test := range map[string]struct{ flags, user, begins, says string }{
		"refused":        {flags: "--endpoints=http://127.0.0.1:1", begins: "connection refused"},
		"timeout":        {flags: "--endpoints=" + silent.URL, begins: "no answer"},
		"unknown CA":     {flags: https, begins: "certificate signed by an unknown authority"},
		"no certificate": {flags: https + " --cacert=" + secure.CA().File, begins: "etcd-monitor's client certificate was rejected"},
		"no TLS":         {flags: strings.Replace(https, "https:", "http:", 1), begins: "TLS handshake failed"},
		"no login":       {flags: login, begins: "etcd-monitor's login was rejected", says: "requires a login"},
		"wrong password": {flags: login, user: "root:wrong", begins: "etcd-monitor's login was rejected", says: "invalid user ID or password"},
	} {
		var variables []string
		if test.user != "" {
			variables = []string{"ETCDCTL_USER=" + test.user}
		}

		expect := func(line string) {
			code, output := runProgram(t, program, line+" "+test.flags, variables...)
			first, _, _ := strings.Cut(strings.TrimPrefix(output, "# "), "\n")
			hasReason := strings.HasPrefix(first, "etcd-monitor: "+test.begins) && strings.Contains(first, test.says)
			asksForLogin := test.user != "" && strings.Contains(first, "requires a login")
			if code == cli.ExitOK || !hasReason || asksForLogin {
				t.Errorf("%s: %s: exit code %d, and %s", name, line, code, output)
			}
		}
		unlocking.Go(func() { expect("ctl unlock") })

		// The commands spend their time waiting for etcd, so they all run at once.
		var running sync.WaitGroup
		for _, line := range lines {
			running.Go(func() { expect(line) })
		}
		running.Wait()
	}
}

func TestHTTPSProxyAffectsEtcdctlButNotBenchmark(t *testing.T) {
	suite.Integration(t)
	program := buildtest.Program(t, buildtest.Exporter)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})

	// Go uses no proxy for a loopback address. The unspecified address is not exempt, and leads to the same socket.
	endpoints := " --endpoints=" + strings.Replace(c.Endpoints()[0], "127.0.0.1", "0.0.0.0", 1)
	proxy := []string{"HTTPS_PROXY=http://127.0.0.1:1", "NO_PROXY=", "no_proxy="}

	for _, kind := range []string{"write", "watch"} {
		if code, output := runProgram(t, program, "benchmark --ops=10 "+kind+endpoints, proxy...); code != cli.ExitOK {
			t.Errorf("%s: exit code %d, and %s", kind, code, output)
		}
	}

	code, output := runProgram(t, program, "ctl get k --command-timeout=1s"+endpoints, proxy...)
	first, _, _ := strings.Cut(output, "\n")
	if code != cli.ExitFailed || !strings.Contains(first, "HTTPS_PROXY") {
		t.Errorf("ctl get: exit code %d, and %s", code, output)
	}
}
