package ctl

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// TestMain lets tests start this binary as etcdctl, as an etcd member, as the ctl that runs a step, or as an undelete that they kill.
func TestMain(m *testing.M) {
	etcdtest.Main()
	RunAsEtcdctl()
	runAsUndelete()
	if filepath.Base(os.Args[0]) == "etcd-monitor" { // a link, or the copy that --out has made
		os.Exit(Run(context.Background(), os.Args[2:], os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// runLine runs a command line of ctl, and returns its exit code and output.
func runLine(ctx context.Context, line string, more ...string) (code int, stdout, stderr string) {
	var out, errs bytes.Buffer
	code = Run(ctx, append(strings.Fields(line), more...), &out, &errs)
	return code, out.String(), errs.String()
}

// runArgs is runLine for arguments that may contain spaces.
func runArgs(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	return runLine(t.Context(), "", args...)
}

func write(t *testing.T, file, text string) {
	t.Helper()
	etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o600))
}
