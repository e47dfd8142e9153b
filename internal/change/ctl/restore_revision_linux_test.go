package ctl

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// useOldEtcdutl puts an etcdutl whose help lacks the flags of 3.5.10 first in PATH.
func useOldEtcdutl(t *testing.T) {
	bin := t.TempDir()
	etcdtest.OK(t, os.WriteFile(filepath.Join(bin, "etcdutl"), []byte("#!/bin/sh\necho '--skip-hash-check'\n"), 0o700))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
}

var alternative = regexp.MustCompile(`miss new writes.* To print that plan: etcd-monitor ctl (.*--kubernetes=no)`)

// These match a plain command and the data of a step, which JSON output quotes once more.
var (
	restoresBackup = regexp.MustCompile(`etcdutl snapshot restore |"do\\?":\\?"prepare`)
	raisesRevision = regexp.MustCompile(`--bump-revision|--mark-compacted|"(bump|raise_to)\\?":`)
)

func TestEveryRestoreRaisesTheRevisionOrOffersAnotherPlan(t *testing.T) {
	suite.Integration(t)
	t.Chdir(savedBackup(t))
	useOldEtcdutl(t)

	for _, command := range []string{"snapshot restore a.db", "repair quorum --snapshot=a.db"} {
		for _, output := range []string{"", "-w json", "--out=" + t.TempDir()} {
			line := "--platform=systemd " + command + " --endpoints=127.0.0.1:1 --user=ann:hunter2 " + output
			plan, said := planOf(t, line)
			offered := alternative.FindStringSubmatch(said)
			if !raisesRevision.MatchString(plan) || offered == nil || strings.Contains(plan+said, "hunter2") {
				t.Fatalf("%s:\n%s", line, said)
			}

			plan, said = planOf(t, offered[1]+" --password=hunter2")
			if !restoresBackup.MatchString(plan) || raisesRevision.MatchString(plan+said) || strings.Contains(said, "too old") {
				t.Errorf("%s:\n%s", offered[1], said)
			}
		}
	}
}

// planOf returns the commands of a plan, including its scripts, and everything that ctl has printed.
func planOf(t *testing.T, line string) (plan, said string) {
	t.Helper()
	code, plan, errs := runLine(t.Context(), line)
	if code != cli.ExitOK {
		t.Fatalf("%s: exit code %d: %s", line, code, errs)
	}
	said = errs + plan

	if dir := regexp.MustCompile(`--out=(\S+)`).FindStringSubmatch(line); dir != nil {
		scripts, err := filepath.Glob(dir[1] + "/*.sh")
		etcdtest.OK(t, err)
		for _, script := range scripts {
			content, err := os.ReadFile(script)
			etcdtest.OK(t, err)
			plan += string(content)
		}
	}
	return plan, said
}

func TestOldEtcdutlFailsTheFirstStepButNoOwnProcedure(t *testing.T) {
	suite.Integration(t)
	t.Chdir(savedBackup(t))
	useOldEtcdutl(t)

	for _, name := range platform.Names() {
		dir, data := t.TempDir(), filepath.Join(t.TempDir(), "data")
		plan, _ := planOf(t, "--platform="+name+" snapshot restore a.db --data-dir="+data+" --out="+dir)
		if platform.HasOwnProcedures(platform.Site{Name: platform.Name(name)}) {
			if strings.Contains(plan, "too old") {
				t.Errorf("%s does not run etcdutl:\n%s", name, plan)
			}
			continue
		}

		said, err := suite.Command(t, "sh", filepath.Join(dir, "1-m0.sh")).CombinedOutput()
		if _, missing := os.Stat(data); err == nil || !alternative.Match(said) || missing == nil {
			t.Errorf("%s: %v: %s", name, err, said)
		}
	}
}
