package runner

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
)

func TestLastStepSaysWhatItKnowsOfAFormerMember(t *testing.T) {
	for name, c := range map[string]struct {
		answer  look.Standing // zero if there is none
		accepts bool
		want    string
	}{
		"stopped":                {want: "[] []"},
		"it has a leader":        {answer: look.Standing{ID: 4, HasLeader: true}, accepts: true, want: "[m4] []"},
		"it has none":            {answer: look.Standing{ID: 4}, accepts: true, want: "[] [the former member m4 still serves"},
		"a learner recalls one":  {answer: look.Standing{ID: 4, HasLeader: true, IsLearner: true}, want: "[] [the former member m4 still serves"},
		"it has joined again":    {answer: look.Standing{ID: joinedID, HasLeader: true}, accepts: true, want: "[] []"},
		"it rejects a handshake": {accepts: true, want: "[] [something accepts connections"},
	} {
		onMachine(t, platform.Systemd, func(m *machine) {
			if c.answer.ID != 0 {
				m.standings[4] = c.answer
			}
			s := m.site.Step(step.Verify)
			s.Expected.Former = []step.Witness{{ID: 4, Name: "m4", URLs: []string{clientURL(4)}}}
			r := m.newRun(s, &strings.Builder{})
			r.accepts = func(context.Context, string) bool { return c.accepts }

			var seen finding
			r.askFormerMembers(&ops.Facts{}, &seen)
			if got := fmt.Sprint(seen.oldMajority, seen.doubts); !strings.HasPrefix(got, c.want) {
				m.t.Errorf("%s: %s", name, got)
			}
		})
	}
}
