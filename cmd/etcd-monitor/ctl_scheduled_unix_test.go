//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const operationLock = "/etcd-monitor/operation"

func scheduledDefrag(c *etcdtest.Cluster) string {
	return "ctl --endpoints=" + c.Member(0).ClientURL() + " defrag --yes --scheduled"
}

func lockOf(t *testing.T, c *etcdtest.Cluster) string {
	t.Helper()
	found, err := c.Client(t).Get(t.Context(), operationLock)
	etcdtest.OK(t, err)
	if found.Count == 0 {
		return ""
	}
	return string(found.Kvs[0].Value)
}

func TestScheduledDefragFailsOnlyIfSomebodyMustLook(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{})
	etcdtest.OK(t, c.Fragment(t.Context(), 8))

	heldFor := func(age time.Duration) string {
		return fmt.Sprintf(`{"id":"1","operation":"defragment","by":"ann","host":"other","since":%q}`, time.Now().Add(-age).Format(time.RFC3339))
	}
	otherHours := time.Now().Add(6*time.Hour).Format("15:04") + "-" + time.Now().Add(7*time.Hour).Format("15:04")

	for name, run := range map[string]struct {
		flags, lock string
		code        int
		says        string
	}{
		"nothing to do":       {says: "it would free only"},
		"outside the hours":   {flags: "--min-gain=1MiB --hours=" + otherHours, says: "outside the allowed hours"},
		"that, as JSON":       {flags: "--min-gain=1MiB -w json --hours=" + otherHours, says: `"refusals": [`},
		"beside another run":  {flags: "--min-gain=1MiB", lock: heldFor(time.Minute), says: "left for the next run: another operation"},
		"after a crash":       {flags: "--min-gain=1MiB", lock: heldFor(time.Hour), code: 1, says: "if it has crashed, release the lock"},
		"a lock in no format": {flags: "--min-gain=1MiB", lock: "?", code: 1, says: "an unknown operation"},
	} {
		_, err := c.Client(t).Delete(t.Context(), operationLock)
		if run.lock != "" {
			_, err = c.Client(t).Put(t.Context(), operationLock, run.lock)
		}
		etcdtest.OK(t, err)

		code, stdout, stderr := commandLine(t.Context(), scheduledDefrag(c)+" "+run.flags)
		if code != run.code || !strings.Contains(stdout+stderr, run.says) || strings.Contains(stdout, ", freed ") {
			t.Errorf("%s: exit code %d, want %d and %q\n%s%s", name, code, run.code, run.says, stdout, stderr)
		}
		if strings.Contains(run.flags, "json") && !json.Valid([]byte(stdout)) {
			t.Errorf("%s: not JSON: %s", name, stdout)
		}
		if got := lockOf(t, c); got != run.lock {
			t.Errorf("%s: the lock is %q, want %q", name, got, run.lock)
		}
	}

	_, err := c.Client(t).Delete(t.Context(), operationLock)
	etcdtest.OK(t, err)
	etcdtest.OK(t, c.Member(2).Kill())
	if code, stdout, stderr := commandLine(t.Context(), scheduledDefrag(c)+" --min-gain=1MiB"); code != 1 {
		t.Errorf("with a member down, the exit code is %d\n%s%s", code, stdout, stderr)
	}
}

// The run is stopped in its pause, after a second one has stepped aside.
func TestScheduledDefragReleasesItsLockWhenTerminated(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{})
	etcdtest.OK(t, c.Fragment(t.Context(), 8))
	line := scheduledDefrag(c) + " --min-gain=1MiB --pause=1h"

	out := &buffer{}
	cmd := &exec.Cmd{Path: os.Args[0], Args: strings.Fields("etcd-monitor " + line), Env: append(os.Environ(), "RUN_AS_PROGRAM=1"), Stdout: out, Stderr: out}
	etcdtest.OK(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	await(t, "the first member", func() bool { return strings.Contains(out.String(), ", freed ") })

	if code, stdout, stderr := commandLine(t.Context(), line); code != 0 || stdout != "" {
		t.Errorf("the second run exits with %d\n%s%s", code, stdout, stderr)
	}

	etcdtest.OK(t, cmd.Process.Signal(syscall.SIGTERM))
	_ = cmd.Wait()
	if lock := lockOf(t, c); lock != "" || strings.Count(out.String(), ", freed ") != 1 || cmd.ProcessState.ExitCode() != 1 {
		t.Errorf("%v, and the lock is %q: %s", cmd.ProcessState, lock, out)
	}
}
