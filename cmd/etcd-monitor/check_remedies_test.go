package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// TestCheckConfigPrintsRemediationPolicies checks that check config prints which policy may change which cluster, when, and
// within what limits.
func TestCheckConfigPrintsRemediationPolicies(t *testing.T) {
	const clusters = `
clusters:
  - {name: east, endpoints: [a:1], operations: {enabled: true}, backups: east, labels: {env: prod}}
  - {name: west, endpoints: [b:1], operations: {enabled: true}, labels: {env: prod}}
  - {name: lab, endpoints: [c:1]}
api: {enable_admin: true, auth: {bindings: [{role: operator, users: ["password:ann"]}]}}
`
	const policies = `policies: [{name: nospace, mode: act, labels: {env: prod}},
  {name: nightly, trigger: fragmentation, mode: approve, hours: 22:00-05:30, max_per_day: 1, clusters: [east]}]}`

	file := filepath.Join(t.TempDir(), "monitor.yml")
	for remediation, want := range map[string]string{
		"{enabled: true, dry_run: false, " + policies: `Remedies, at least 30m apart on each cluster:
CLUSTER|POLICY|ACTS|ACTION|WHEN|LIMITS
east|nospace|automatically|repair_nospace|nospace for 1m|at most 2 in 24h
east|nightly|on approval|defragment|reclaimable > 0.3 for 30m|at most 1 in 24h, within 22:00-05:30
west|nospace|never (see warning)|repair_nospace|nospace for 1m|at most 2 in 24h
lab|-|never|-|-|nothing is changed
`,
		"{enabled: true, " + policies:     "Remedies will not change any cluster: remediation.dry_run is true, so policies only make proposals.\n",
		"{enabled: true, dry_run: false}": "Remedies will not change any cluster: no policy has its mode set to act or approve.\n",
	} {
		write(t, file, clusters+"remediation: "+remediation+"\n")
		code, out, errs := runCommand(t, "check", "config", file)
		if got := regexp.MustCompile(`  +`).ReplaceAllString(out, "|"); code != cli.ExitOK || !strings.HasSuffix(got, want) {
			t.Errorf("exit %d\n%s%s\nwant\n%s", code, got, errs, want)
		}
	}
}
