package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestDiagnoseUsesLogToExplainWhyMemberIsDown(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{LogLevel: "info"})
	m := c.Member(2)
	etcdtest.OK(t, m.Stop(t.Context()))

	database := filepath.Join(m.DataDir(), "member", "snap", "db")
	intact, err := os.ReadFile(database)
	etcdtest.OK(t, err)
	etcdtest.OK(t, os.WriteFile(database, bytes.Repeat([]byte("x"), len(intact)), 0o600))
	_ = m.Launch() // It may report that the member has ended, which is the plan.
	await(t, "the end of the member", func() bool { return !m.Running() })

	args := "--format=json --endpoints=" + strings.Join(c.Endpoints(), ",") + " --log=" + m.LogFile()
	findings := func(code int) []check.Finding {
		var reports struct{ Clusters []diagnose.Report }
		etcdtest.OK(t, json.Unmarshal([]byte(diagnosis(t, code, args)), &reports))
		return reports.Clusters[0].Findings
	}

	found := findings(exitDegraded)
	down := slices.IndexFunc(found, func(f check.Finding) bool { return f.ID == check.MemberDown })
	if found[0].ID != check.CorruptDatabase || found[0].Member != m.Name() || down < 1 || found[down].ExplainedBy != check.CorruptDatabase {
		t.Fatalf("got %+v", found)
	}
	if step := found[0].Steps[1].String(); !strings.Contains(step, "member replace "+m.Name()) || strings.Contains(step, "repair quorum") {
		t.Errorf("with a quorum, the step is: %s", step)
	}

	etcdtest.OK(t, os.WriteFile(database, intact, 0o600))
	etcdtest.OK(t, m.Restart(t.Context()))
	for _, f := range findings(cli.ExitOK) {
		if f.ID == check.CorruptDatabase && (f.Ended.IsZero() || !f.Remark) {
			t.Errorf("the member serves again, but: %+v", f)
		}
	}
}

func TestDiagnoseFailsFastOnInvalidLogFiles(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		dir := t.TempDir()
		other, two := filepath.Join(dir, "other.log"), filepath.Join(dir, "two.yaml")
		etcdtest.OK(t, os.WriteFile(other, []byte("hello\n"), 0o600))
		at := fake.New(t, 1).Server(0).URL
		etcdtest.OK(t, os.WriteFile(two, []byte("clusters:\n- {name: a, endpoints: ['"+at+"']}\n- {name: b, endpoints: ['"+at+"']}\n"), 0o600))

		for _, c := range []struct {
			args, want string
			code       int
		}{
			{args: "--endpoints=" + at + " --log=absent.log", want: "absent.log: no such file", code: 1},
			{args: "--endpoints=" + at + " --log=" + other, want: "contains no etcd log lines", code: 1},
			{args: "--endpoints=" + at + " --log=" + other + " --log=" + other, want: "specified twice", code: 2},
			{args: "--config.file=" + two + " --log=" + other, want: "--log requires a single cluster", code: 2},
			{args: "--config.file=" + two + " --cluster=b --log=" + other, want: "contains no etcd log lines", code: 1},
		} {
			var out, errs bytes.Buffer
			began := time.Now()
			code := runContext(onNetwork(t), strings.Fields("diagnose --duration=1m "+c.args), &out, &errs)
			if code != c.code || !strings.Contains(errs.String(), c.want) || time.Since(began) != 0 {
				t.Errorf("%s: exit %d: %s", c.args, code, &errs)
			}
		}
	})
}
