package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestRunFailsIfPatternMatchesNoTest(t *testing.T) {
	suite.Rules(t)

	for name, c := range map[string]struct{ flags, verdict string }{
		"a match":                    {flags: "-tier=integration -run=Real"},
		"no pattern, and no test":    {flags: "-tier=kubernetes"},
		"a match in only this tier":  {flags: "-tier=integration -other-tier=alone -run=Real"},
		"a match in the other tier":  {flags: "-tier=alone -other-tier=integration -run=Real"},
		"a misspelt name":            {flags: "-tier=integration -run=Rael", verdict: `no test matches "Rael" in ./testdata/planted, tier integration`},
		"a match in neither tier":    {flags: "-tier=integration -other-tier=alone -run=Plain", verdict: "tier integration or alone"},
		"a match in another part":    {flags: "-tier=integration -part=gate -run=Real", verdict: "tier integration, part gate"},
		"another tier, another part": {flags: "-tier=alone -other-tier=integration -part=gate -run=Real", verdict: "part gate"},
		"a subtest":                  {flags: "-tier=integration -run=Real/part", verdict: "only whole tests can be selected"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			l.write("parts", "rest integration * TestReal\ngate integration,alone * *\n")
			l.expect(c.verdict, append(strings.Fields(c.flags), "-parts", filepath.Join(l.dir, "parts"), planted, "--", "-vet=off")...)
		})
	}
}
