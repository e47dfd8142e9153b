package recovery

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// stepsOn returns the steps of each kind of recovery.
func stepsOn(t *testing.T, site platform.Site) []display.Step {
	on := func(r *Request) { r.Site = site }
	replays := func(r *Request) {
		r.Files[0].replay = &host.Replay{LastLog: "0.wal", SHA256: "ab", DropsDatabase: true, Backup: "b.db", Record: []byte{1}}
	}
	steps := slices.Concat(
		Plan(given(on, runs(1, 50))).SiteSteps,
		Plan(given(on, directory(1, 50, crashed))).SiteSteps,
		Plan(given(on, directory(1, 50), directory(2, 50), replays)).SiteSteps,
	)

	wanted := Plan(given(on, saved(50))).Restore
	restore := snapshot.Restore{
		File: "b.db", Unpack: "gzip -dc b.gz > b.db", CopyTo: "/srv", DataDir: "/var/lib/it's etcd",
		Members: wanted.Members, Guard: wanted.Guard, Token: "t", PlanID: "1", Bump: true,
	}
	if own := restore.OwnSteps(site, "/b.db"); own != nil {
		return append(steps, own...)
	}

	manual, err := restore.Steps()
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range manual {
		steps = append(steps, step.At(site))
	}
	return steps
}

func TestBlocksPassShellcheck(t *testing.T) {
	suite.Rules(t)
	if _, err := exec.LookPath("shellcheck"); err != nil {
		t.Skip("*** NOT TESTED: shellcheck is not installed ***")
	}

	steps := stepsOn(t, platform.Site{Name: platform.Systemd, ConfigFile: "/etc/etcd.yml", WALDir: "/wal", PlanID: "1"})
	for _, name := range append(platform.Names(), "") {
		steps = append(steps, stepsOn(t, platform.Site{Name: platform.Name(name), PlanID: "1"})...)
	}

	blocks := map[string]bool{}
	for _, step := range steps {
		for _, command := range step.Commands {
			if display.IsBlock(command) {
				blocks[display.Following(command)] = true
			}
		}
	}

	dir := t.TempDir()
	args := []string{"--shell=sh"}
	for block := range blocks {
		lines := strings.Split(block, "\n")
		if slices.Contains(lines, "") {
			t.Errorf("a block has a blank line:\n%s", block)
		}

		// shellcheck does not look into a here-document.
		file := filepath.Join(dir, fmt.Sprint(len(args)))
		if err := os.WriteFile(file, []byte(strings.Join(lines[1:len(lines)-1], "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, file)
	}

	if out, err := suite.Command(t, "shellcheck", args...).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
