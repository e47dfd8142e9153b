package ctl

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/steptest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// survivorOfThree returns the command that recovers a stopped cluster from the directory of its member m0.
func survivorOfThree(t *testing.T) string {
	t.Helper()
	c := etcdtest.New(t, etcdtest.Options{Members: 3})
	for _, m := range slices.Backward(c.Members()[1:]) {
		etcdtest.OK(t, m.Kill())
	}
	etcdtest.OK(t, c.Member(0).Stop(t.Context()))
	return "repair quorum --endpoints=" + c.Member(0).ClientURL() + " --data-dir=" + c.Member(0).DataDir()
}

func TestPlansForThreeMembers(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	restore := "snapshot restore " + filepath.Join(savedBackup(t), "a.db") + " " + threeMembers
	repair := survivorOfThree(t)

	t.Run("fit one screen", func(t *testing.T) {
		for _, command := range []string{restore, repair} {
			for _, flag := range []string{"--platform=systemd ", "--platform=kubeadm "} {
				_, plan, errs := runLine(t.Context(), flag+command)
				words := slices.DeleteFunc(slices.Collect(strings.Lines(plan)), step.IsCall)
				if len(words) > 24 || len(steptest.In(t, plan)) < 6 {
					t.Errorf("%s%s has %d lines:\n%s%s", flag, command, len(words), strings.Join(words, ""), errs)
				}
			}
		}
	})

	// Operators have these names in their own runbooks.
	t.Run("keep the names of their scripts", func(t *testing.T) {
		for command, want := range map[string]string{
			restore: "1-m1.sh 2-m2.sh 3-m3.sh 4-all-members.sh 5-former-members-and-learners.sh 6-all-members.sh 7-one-member.sh",
			repair: "1-you.sh 2-you.sh 3-all-except-m0.sh 4-m0.sh 5-this-machine.sh 6-this-machine.sh 7-this-machine.sh " +
				"8-this-machine.sh",
		} {
			dir := t.TempDir()
			_, said := planOf(t, "--platform=systemd "+command+" --out="+dir)
			if got := namesIn(t, dir); got != want+" etcd-monitor" {
				t.Errorf("%s writes %s\n%s", command, got, said)
			}
		}
	})

	t.Run("have no systemctl for an unknown platform", func(t *testing.T) {
		plan, said := planOf(t, repair+" -w json")
		var result struct{ Steps []struct{ Commands []string } }
		etcdtest.OK(t, json.Unmarshal([]byte(plan), &result))

		for _, listed := range result.Steps {
			for _, s := range steptest.In(t, strings.Join(listed.Commands, "\n")) {
				if s.Site.Platform != "" || s.Site.Unit != "" {
					t.Errorf("this step would use systemd: %s", s.Call())
				}
			}
		}
		if len(result.Steps) == 0 || strings.Contains(plan, "systemctl") || !strings.Contains(said, platform.UnknownHint) {
			t.Error(said)
		}
	})

	t.Run("hold no password", func(t *testing.T) {
		for _, command := range []string{restore + " --endpoints=127.0.0.1:1", repair} {
			for _, login := range []string{" --user=ann:hunter2 ", " --user=ann --password=hunter2 "} {
				for _, output := range []string{"", "-w json", "--out=" + t.TempDir()} {
					plan, said := planOf(t, "--platform=systemd "+command+login+output)
					if strings.Contains(plan+said, "hunter2") || output != "-w json" && !strings.Contains(plan, "--user=ann") {
						t.Errorf("%s%s%s:\n%s%s", command, login, output, plan, said)
					}
				}
			}
		}
	})
}

func namesIn(t *testing.T, dir string) string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	etcdtest.OK(t, err)

	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return strings.Join(names, " ")
}

func TestOutCopiesTheBinaryOrOnlyWarns(t *testing.T) {
	plan := printedPlan{steps: []step.Entry{{Outline: "m1: stops etcd", Step: &step.Step{Do: step.Stop}}}}
	self, err := os.Executable()
	etcdtest.OK(t, err)
	want, err := os.ReadFile(self)
	etcdtest.OK(t, err)

	for _, isTaken := range []bool{false, true} {
		d := scriptDir{path: t.TempDir()}
		binary := filepath.Join(d.path, "etcd-monitor")
		if isTaken {
			want = []byte("the operator's file")
			write(t, binary, string(want))
		}

		var said strings.Builder
		etcdtest.OK(t, d.write(&said, plan, ""))
		if warns := strings.Contains(said.String(), "was not copied"); warns != isTaken || namesIn(t, d.path) != "1-m1.sh etcd-monitor" {
			t.Errorf("%s are written:\n%s", namesIn(t, d.path), &said)
		}

		got, err := os.ReadFile(binary)
		etcdtest.OK(t, err)
		info, err := os.Stat(binary)
		etcdtest.OK(t, err)
		if !slices.Equal(got, want) || (info.Mode()&0o100 == 0) != isTaken {
			t.Errorf("the file has %d bytes and the mode %v, want %d bytes", len(got), info.Mode(), len(want))
		}
	}
}

func TestJSONCommandsRestoreOnlyThePlannedFile(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	etcdutl := buildtest.Program(t, "go.etcd.io/etcd/etcdutl/v3")
	bin, dir, other := t.TempDir(), savedBackup(t), savedBackup(t)
	etcdtest.OK(t, os.Symlink(etcdutl, bin+"/etcdutl"))
	file, data := dir+`/it's "a" $copy.db`, dir+"/data"
	etcdtest.OK(t, os.Rename(dir+"/a.db", file))

	code, out, errs := runLine(t.Context(), "snapshot restore -w json "+threeMembers, file, "--data-dir="+data)
	var commands map[string]string
	if err := json.Unmarshal([]byte(out), &commands); err != nil || code != cli.ExitOK || len(commands) != 3 {
		t.Fatalf("exit code %d: %v\n%s%s", code, err, out, errs)
	}

	run := func(command string) ([]byte, error) {
		cmd := suite.Command(t, "sh", "-c", "env "+command) // Scripts put sudo or env before it.
		cmd.Env = append(cmd.Environ(), "PATH="+bin+":"+os.Getenv("PATH"))
		return cmd.CombinedOutput()
	}

	owners := map[cluster.ID]bool{}
	for _, command := range commands {
		if said, err := run(command); err != nil || !strings.HasPrefix(command, "etcdutl snapshot restore ") {
			t.Fatalf("%s: %v\n%s", command, err, said)
		}
		owner, err := datadir.Owner(data + "/member")
		etcdtest.OK(t, err)
		owners[owner] = true
		etcdtest.OK(t, os.RemoveAll(data))
	}
	if len(owners) != 3 {
		t.Errorf("the restored members are %v", owners)
	}

	etcdtest.OK(t, os.Rename(other+"/a.db", file))
	said, err := run(commands["m1"])
	if _, missing := os.Stat(data); err == nil || missing == nil || !strings.Contains(string(said), "is not the backup that was planned") {
		t.Errorf("with another file: %v, %v\n%s", err, missing, said)
	}
}
