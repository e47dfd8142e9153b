// Package etcdtest runs real etcd members as separate processes, for tests and
// for make run.
//
// A member is either this binary, executed again to run etcd's server, or an etcd
// binary of another version. Unlike a server embedded in the test, a process can be
// killed, frozen and restarted. Proxies in front of the members can cut, block or
// delay the traffic of peers and clients.
//
// Every binary that starts members must call Main first:
//
//	func TestMain(m *testing.M) {
//		etcdtest.Main()
//		os.Exit(m.Run())
//	}
//
//	func TestSomething(t *testing.T) {
//		c := etcdtest.New(t, etcdtest.Options{Proxied: true})
//		etcdtest.OK(t, c.Isolate(1, etcdtest.Cut))
//
// Members always end with the process that started them, however that ends.
package etcdtest

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"runtime/debug"
	"testing"
	"time"

	"go.etcd.io/etcd/server/v3/etcdmain"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// argsEnv names the environment variable that holds a member's command line as JSON. Real arguments cannot be
// used, because the test binary would try to parse them as its own flags.
const argsEnv = "ETCDTEST_ARGS"

// memberEnv names the environment variable that holds the path of an alternative binary for running members.
// That binary must call Main. make sets the variable, because etcd uses several times as much CPU when built
// with the race detector.
const memberEnv = "ETCDTEST_MEMBER"

// raceEnv names the environment variable that configures the race detector. By default, a race-enabled
// program sleeps for a second before it exits.
const raceEnv = "GORACE"

// startTimeout is how long to wait for a cluster or member to start. One cluster
// takes two seconds; many at once on a small machine take several times as
// long.
const startTimeout = time.Minute

// Main runs the process as an etcd member if Start or New launched it for that purpose, and in
// that case never returns.
//
// Otherwise it configures the process for tests. At most two tests run in parallel, because
// clusters slow each other down. The garbage collector trades memory for speed, and race-enabled
// subprocesses exit without a delay. An explicit -parallel, GOGC or GORACE takes precedence. DNS
// queries fail unless a test supplies its own resolver.
func Main() {
	raw, ok := os.LookupEnv(argsEnv)
	if !ok {
		if f := flag.Lookup("test.parallel"); f != nil {
			_ = f.Value.Set("2")
			net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
				return nil, errors.New("tests have no name server")
			}}
		}
		unsetClusterEnv()
		if os.Getenv("GOGC") == "" {
			debug.SetGCPercent(400)
		}
		_ = os.Setenv(raceEnv, "atexit_sleep_ms=0 "+os.Getenv(raceEnv)) // later options take precedence
		return
	}
	if err := os.Unsetenv(argsEnv); err != nil {
		fatal(err)
	}
	var args []string
	if err := json.Unmarshal([]byte(raw), &args); err != nil {
		fatal(fmt.Errorf("read %s: %w", argsEnv, err))
	}
	go serveParentPipe(os.Stdin)
	os.Args = args // etcd's gateway and grpc-proxy subcommands read os.Args
	etcdmain.Main(args)
	os.Exit(0)
}

func fatal(err error) {
	fmt.Fprintln(os.Stderr, "etcdtest:", err)
	os.Exit(2)
}

// New starts a cluster for a test, and fails the test if that does not work.
// The cluster is closed when the test ends. If the test failed, the end of each
// member's log is shown.
func New(t testing.TB, o Options) *Cluster {
	t.Helper()
	suite.Starts(t, "etcd")

	ctx, cancel := context.WithTimeout(t.Context(), startTimeout)
	defer cancel()
	c, err := Start(ctx, o)
	OK(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(c.logs())
		}
		if err := c.Close(); err != nil {
			t.Errorf("close cluster: %v", err)
		}
	})
	return c
}

// OK fails the test if err is not nil.
func OK(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Eventually polls until cond holds, and fails the test if that takes longer than limit. what describes the
// condition in the failure message. The polling interval grows gradually and reaches one second after a
// minute.
func Eventually(t testing.TB, limit time.Duration, what string, cond func() bool) {
	t.Helper()
	for began := time.Now(); !cond(); {
		took := time.Since(began)
		if took >= limit {
			t.Fatalf("not within %v: %s", limit, what)
		}
		time.Sleep(min(max(pollInterval, took/60), time.Second, limit-took))
	}
}
