//go:build unix

package check_test

import (
	"encoding/json"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func TestCompactionInJSONRunsWholeAfterSudo(t *testing.T) {
	// This ctl prints who runs it, and cannot save a backup.
	ctl := func(...string) string { return `sh -c 'echo "$WHO $*"; [ "$1" != snapshot ]' ctl` }

	health, e := newScene(t, all(running, answers(WithDBSize(0.99*GiB)))).judged()
	encoded, err := json.Marshal(check.Plan(check.Advise(health.Findings, check.Situation{Evidence: *e, Ctl: ctl})))
	if err != nil {
		t.Fatal(err)
	}
	var steps []display.Step
	if err := json.Unmarshal(encoded, &steps); err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(steps, func(s display.Step) bool { return strings.HasPrefix(s.Text, "Delete the old revisions") })
	if i < 0 {
		t.Fatalf("no step compacts: %s", encoded)
	}

	// Like sudo, env applies to one simple command.
	output, err := exec.Command("sh", "-c", "env WHO=root "+steps[i].Commands[0]).CombinedOutput()
	for _, want := range []string{"root snapshot save --no-proof --leave-room", "Continuing without a backup", "root compaction"} {
		if err != nil || !strings.Contains(string(output), want) {
			t.Errorf("%q is missing (%v) in:\n%s", want, err, output)
		}
	}
}
