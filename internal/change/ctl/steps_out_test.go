package ctl

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/steptest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestUnsuitableOutIsRejectedBeforePlanning(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "3-m1.sh", "an earlier plan")

	for flags, want := range map[string]string{
		"--out=":             "not a directory",
		"--out=~/plan":       "full path",
		"--out=plan -w json": "cannot be combined",
		"--out=.":            "already contains a plan",
	} {
		for _, command := range []string{"snapshot restore missing.db ", "repair quorum --snapshot=missing.db "} {
			if code, out, errs := runLine(t.Context(), command+flags); code == cli.ExitOK || out != "" || !strings.Contains(errs, want) {
				t.Errorf("%s%s: exit code %d\n%s%s", command, flags, code, out, errs)
			}
		}
	}
}

func TestOutIsRejectedWhereAStepWouldMoveIt(t *testing.T) {
	t.Chdir(t.TempDir())
	etcdtest.OK(t, os.MkdirAll("disk/member", 0o700))
	if err := os.Symlink("disk", "link"); err != nil {
		t.Skipf("this system cannot create symbolic links: %v", err)
	}

	for _, c := range []struct {
		platform  platform.Name
		data, out string
		moved     bool
	}{
		{data: "disk", out: "disk/plan"},
		{data: "disk", out: "disk/member/plan", moved: true},
		{data: "link", out: "link/member/new/plan", moved: true},
		{data: "disk", out: "disk/member.restoring", moved: true},
		{platform: platform.K3s, data: "k3s/server/db/etcd", out: "k3s/server/plan"},
		{platform: platform.K3s, data: "k3s/server/db/etcd", out: "k3s/server/db/snapshots/plan", moved: true},
		{platform: platform.K0s, data: "k0s/etcd", out: "k0s/plan", moved: true},
	} {
		dir := scriptDir{path: c.out, given: true}
		if err := dir.check("simple", platform.Site{Name: c.platform, DataDir: c.data}); (err != nil) != c.moved {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestFailedWriteLeavesNoPartOfAPlan(t *testing.T) {
	d := scriptDir{path: t.TempDir()}
	write(t, filepath.Join(d.path, "2"), "kept")

	err := d.create([]step.ScriptFile{{Name: "1"}, {Name: "2"}, {Name: "3"}})
	left, _ := os.ReadDir(d.path)
	kept, _ := os.ReadFile(filepath.Join(d.path, "2"))
	if err == nil || len(left) != 1 || string(kept) != "kept" {
		t.Errorf("%v are left, with %q: %v", left, kept, err)
	}
}

const threeMembers = "--initial-cluster=m1=http://127.0.0.1:1,m2=http://127.0.0.1:2,m3=http://127.0.0.1:3"

func TestOutWritesThePrintedStepsOnEveryPlatform(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	file := filepath.Join(savedBackup(t), "a.db")

	varying := regexp.MustCompile(`\d{8}T[\d.]+Z| --out=[^ "]+|"(bump|revision)":\d+|"cluster_id":"\w+"`)
	callsIn := func(text string) (calls string) {
		for _, s := range steptest.In(t, text) {
			if s.Script = nil; s.Do != step.Note { // A pasted plan has only the words of a note.
				calls += s.Call() + "\n"
			}
		}
		return varying.ReplaceAllString(calls, "")
	}

	for _, name := range platform.Names() {
		dir := filepath.Join(t.TempDir(), "plan")
		line := "--platform=" + name + " snapshot restore --kubernetes=yes " + threeMembers
		_, printed, _ := runLine(t.Context(), line, file)
		if !strings.Contains(printed, "use --out=DIR.\n") {
			t.Errorf("%s: the plan does not mention --out", name)
		}

		code, overview, errs := runLine(t.Context(), line, file, "--out="+dir)
		if code != cli.ExitOK || strings.Count(overview+errs, "\n") > 30 {
			t.Fatalf("%s: exit code %d\n%s%s", name, code, overview, errs)
		}
		if strings.Contains(errs, "printed commands") || !strings.Contains(overview, "Nothing was restored") {
			t.Errorf("%s: the overview is wrong about what to do next:\n%s%s", name, overview, errs)
		}
		if strings.Contains(overview, "and the API server") != strings.Contains(printed, `"pods":["kube-apiserver"]`) {
			t.Errorf("%s: the outline is wrong about the API server:\n%s", name, overview)
		}

		var scripts strings.Builder
		for _, listed := range regexp.MustCompile(`\[(\S+\.sh)\]`).FindAllStringSubmatch(overview, -1) {
			script, err := os.ReadFile(filepath.Join(dir, listed[1]))
			etcdtest.OK(t, err)
			scripts.Write(script)
		}
		if got, want := callsIn(scripts.String()), callsIn(printed); got != want || got == "" {
			t.Errorf("%s: the scripts have\n%s\nand the plan has\n%s", name, got, want)
		}
	}
}
