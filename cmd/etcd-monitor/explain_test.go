package main

import (
	"os"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestExplainOutputAndExitCodes(t *testing.T) {
	suite.Integration(t)
	const (
		log   = "../../internal/judge/logs/testdata/starts/3.7-stall.log.gz"
		stall = `Mar 04 11:12:13 node-a etcd[812]: {"level":"warn","msg":"slow fdatasync","took":"2s"}`
	)
	for _, c := range []struct {
		args, stdin, want string
		code              int
	}{
		{args: log, want: "The disk of member a stalled"},
		{args: log, want: rulefile.RunbookBaseURL + "EtcdWALFsyncSlow.md"},
		{stdin: stall, want: "The disk of member node-a stalled"},
		{args: "--format=json - " + log, stdin: stall, want: `"name": "standard input"`},
		{args: "--format=markdown " + log, want: "## Timeline"},
		{want: "standard input is empty", code: 1},
		{stdin: "hello\n", want: "contains no etcd log lines", code: 1},
		{args: log + " absent.log", want: "absent.log: no such file", code: 1},
		{args: ".", want: "is a directory", code: 1},
		{args: log + " " + log, want: "specified twice", code: 2},
	} {
		cmd := suite.Command(t, os.Args[0], strings.Fields("explain "+c.args)...)
		cmd.Env, cmd.Stdin = append(os.Environ(), "RUN_AS_PROGRAM=1"), strings.NewReader(c.stdin)
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != c.code || !strings.Contains(string(out), c.want) {
			t.Errorf("explain %s: %v, want code %d and %q:\n%s", c.args, err, c.code, c.want, out)
		}
	}
}
