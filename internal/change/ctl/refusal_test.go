package ctl

import (
	"cmp"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// expectRefusedOnce checks that a command fails, and that its reason appears exactly once, on standard error.
// reason is a regular expression.
func expectRefusedOnce(t *testing.T, endpoint, line, reason string) {
	t.Helper()
	pattern := regexp.MustCompile(reason)
	code, stdout, stderr := runLine(t.Context(), "--endpoints="+endpoint+" "+line)

	// On a busy machine, a running member may answer too late, which is another refusal.
	for giveUp := time.Now().Add(time.Minute); time.Now().Before(giveUp); {
		if pattern.MatchString(stdout+stderr) || !strings.Contains(stdout+stderr, "[unreachable]") {
			break
		}
		code, stdout, stderr = runLine(t.Context(), "--endpoints="+endpoint+" "+line)
	}

	count := len(pattern.FindAllString(stdout+stderr, -1))
	misplaced := !pattern.MatchString(stderr) && !strings.HasPrefix(line, "batch") // A batch reports errors in its results.
	want := cli.ExitFailed
	if strings.HasPrefix(line, "ok-to-stop") && reason == "connection refused" {
		want = 3 // Waiting may help.
	}
	if code != want || count != 1 || misplaced {
		t.Errorf("%s: exit code %d, and %q appears %d times\nstdout: %s\nstderr: %s", line, code, reason, count, stdout, stderr)
	}
}

func TestRefusalIsPrintedOnce(t *testing.T) {
	suite.Integration(t)
	t.Parallel()

	healthy := etcdtest.New(t, etcdtest.Options{Members: 1}).Endpoints()[0]
	broken := etcdtest.New(t, etcdtest.Options{Members: 2})
	noQuorum, noEtcd := broken.Member(0).Endpoint(), broken.Member(1).Endpoint()
	etcdtest.OK(t, broken.Member(1).KillWithProxy())
	etcdtest.Eventually(t, time.Minute, "the survivor has no leader", func() bool {
		status, err := broken.Member(0).Status(t.Context())
		return err == nil && status.Leader == 0
	})

	dir := t.TempDir()
	write(t, filepath.Join(dir, "commands"), "defrag\n")
	inDir := strings.NewReplacer("commands", filepath.Join(dir, "commands"), "b.db", filepath.Join(dir, "b.db"))

	// The commands spend their time waiting for etcd, so they all run at once.
	var running sync.WaitGroup
	defer running.Wait()
	expect := func(endpoint, line, reason string) {
		running.Go(func() { expectRefusedOnce(t, endpoint, line, reason) })
		if strings.Contains(line, "--dry-run") {
			running.Go(func() { expectRefusedOnce(t, endpoint, strings.Replace(line, "--dry-run", "--yes", 1), reason) })
		}
	}

	reasonWithoutQuorum := map[string]string{"cas": "has no leader", "ok-to-stop": "cannot spare one"}
	needsNoQuorum := map[string]bool{"repair quorum": true, "snapshot save": true, "census": true}
	for _, c := range commands() {
		line := c.name + " " + inDir.Replace(commandSamples[c.name].args)
		if c.name == "step" { // Its refusals depend on the machine, so package runner tests them.
			continue
		}
		if c.offline || c.name == "snapshot restore" {
			expect(noEtcd, line, "no such file")
			continue
		}

		expect(noEtcd, line, "connection refused")
		if !needsNoQuorum[c.name] {
			expect(noQuorum, line, cmp.Or(reasonWithoutQuorum[c.name], `\[quorum_(lost|unknown)\]`))
		}
	}

	for line, reason := range map[string]string{
		"defrag --min-gain=0 --min-quota-share=0 --dry-run": "all clients",
		"compaction 999999 --dry-run":                       "only at revision",
		"downgrade enable old --dry-run":                    "is not a version",
		"member remove m0 --dry-run":                        "only voting member",
		"member promote m0 --dry-run -w protobuf":           "cannot be promoted",
		"undelete key --dry-run":                            "no deletion",
		"repair quorum":                                     "has a quorum",
		"member add new --peer-urls=http://127.0.0.1:2":     "--yes",
	} {
		expect(healthy, line, reason)
	}
}
