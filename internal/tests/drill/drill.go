package drill

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// Releases lists the etcd releases that drills run against.
var Releases = []string{"3.5", "3.6", "3.7"}

// Drill is a test that injects one fault and follows one procedure to resolve it.
type Drill struct {
	Name string
	// Follows lists the runbook sections that the drill covers, such as "EtcdMemberDown#diagnosis". The drill
	// must run every command in them and may not use other sections.
	Follows []string
	// Options describes the cluster. The etcd binary and the member names are filled in when the drill runs.
	Options etcdtest.Options
	// AllowedFindings lists further findings that diagnose may report because of the injected fault. Findings
	// about the state of processes and network links are always allowed if true, as are those for the alert
	// passed to Diagnose.
	AllowedFindings []check.ID
	// OnlyReleases limits the drill to these etcd releases, for faults that cannot be injected on the others.
	OnlyReleases []string
	// Quick includes the drill in make test-integration.
	Quick bool
	Run   func(*Site)

	// editRunbook modifies a runbook before use, so that a test can check that a mistake fails the drill.
	editRunbook func(page string) string
}

// Perform runs the drill on a new cluster with the given etcd release.
func (d Drill) Perform(t testing.TB, release string) {
	t.Helper()
	if len(d.OnlyReleases) > 0 && !slices.Contains(d.OnlyReleases, release) {
		t.Skipf("this fault can only be caused on %v", d.OnlyReleases)
	}

	s := newSite(t, d, release)
	d.Run(s)

	for _, name := range d.Follows {
		for _, command := range s.Commands(name) {
			if !s.commandsRun[command] {
				t.Errorf("the drill follows %s, but has not run: %s", name, command)
			}
		}
	}
}
