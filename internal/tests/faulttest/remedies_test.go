package faulttest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// proposes is the alert about a remedy against which nothing speaks.
const proposes = "EtcdRemedyProposed/info"

// decided is how long a fault must last before every policy has decided: the shortest time
// that a policy can have, and two rounds.
const decided = time.Minute + 2*interval + 5*time.Second

// remedies writes a configuration in which every remediation policy plans, as soon as it can.
func remedies(t testing.TB) string {
	t.Helper()
	text := "remediation:\n  enabled: true\n  policies:\n"
	for _, name := range []string{"nospace", "fragmentation", "slow_leader", "learner", "database"} {
		text += "    - {name: " + name + ", when: for 1m}\n"
	}
	path := filepath.Join(t.TempDir(), "monitor.yml")
	etcdtest.OK(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// noWrongRemedy checks that the exporters propose what helps against the fault, and nothing
// else.
func (r *rig) noWrongRemedy(s *scenario) {
	r.Helper()
	var proposed map[string]string
	etcdtest.Eventually(r, 2*time.Minute, "a proposal of "+strings.Join(s.remedies, ", "), func() bool {
		proposed = r.proposed()
		return !slices.ContainsFunc(s.remedies, func(name string) bool { return proposed[name] == "" })
	})
	for policy, what := range proposed {
		r.Logf("%s proposes %s", policy, what)
		if !slices.Contains(s.remedies, policy) {
			r.Errorf("%s is no remedy for this", policy)
		}
	}
}

// proposed returns what each policy of any exporter proposes.
func (r *rig) proposed() map[string]string {
	list := map[string]string{}
	for _, e := range r.exporters {
		var answer struct {
			Remedies []struct {
				Policy, Command string
				Held            []string `json:"held_back_by"`
			}
		}
		if err := getJSON(r.ctx, "http://"+e.address+"/api/v1/remedies?cluster=c1", &answer); err != nil {
			continue // it was killed
		}
		for _, p := range answer.Remedies {
			list[p.Policy] = p.Command + "; against it: " + strings.Join(p.Held, "; ")
		}
	}
	return list
}
