package drill

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// Releases are the releases of etcd on which drills run.
var Releases = []string{"3.5", "3.6", "3.7"}

// Drill is one fault with one way to end it.
type Drill struct {
	Name string
	// Follows has the sections of runbooks, such as "EtcdMemberDown#diagnosis", of which the
	// drill runs every command. It may run no others.
	Follows []string
	// Options describes the cluster. The drill sets the binary and the names.
	Options etcdtest.Options
	// Stages has the findings that are true, beside those on processes and links, and those of the alert that Diagnose expects.
	Stages []check.ID
	// Only limits the drill to these releases, if the fault cannot be caused on the others.
	Only []string
	// Quick drills are part of make test-integration.
	Quick bool
	Run   func(*Site)

	// edit changes the runbooks, to prove that a mistake in them fails the drill.
	edit func(page string) string
}

// Perform runs the drill on a new cluster of that release.
func (d Drill) Perform(t testing.TB, release string) {
	t.Helper()
	if len(d.Only) > 0 && !slices.Contains(d.Only, release) {
		t.Skipf("this fault can only be caused on %v", d.Only)
	}

	s := newSite(t, d, release)
	d.Run(s)

	for _, name := range d.Follows {
		for _, command := range s.Commands(name) {
			if !s.ran[command] {
				t.Errorf("the drill follows %s, but has not run: %s", name, command)
			}
		}
	}
}
