package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestTriggerDefaultsAreValidPolicies: the defaults of all triggers are valid conditions.
func TestTriggerDefaultsAreValidPolicies(t *testing.T) {
	for _, problem := range Triggers {
		p := problem.policy()
		if p.When.For < time.Minute || p.Action == "" {
			t.Errorf("%s: %+v", problem.Name, p)
		}
	}
}

// An invalid policy is an error with its position, even while remediation is disabled.
func TestInvalidPolicyIsRefused(t *testing.T) {
	const off, on = "remediation: {enabled: false, ", "remediation: {enabled: true,  "
	for _, c := range []struct{ text, want string }{
		{"cooldown: 30m}", ""},
		{"dry_run: false}", ""},
		{"dry_run: true, policies: [{name: nospace, mode: act}]}", ""},
		{"dry_run: false, policies: [{name: nospace, mode: act}]}", `1:80: remediation.policies[0].mode: the cluster "default" has no operations credentials, which this mode requires`},
		{"dry_run: true, policies: [{name: learner, mode: approve}]}", "1:79: remediation.policies[0].mode: must be off or plan"},
		{"policies: [{name: compact, trigger: database, action: compact, when: ''}]}", ""},
		{"policies: [{name: fragmentation, mode: off}]}", ""},
		{"policies: [{trigger: database}]}", "1:42: remediation.policies[0].name: the policy has no name"},
		{"policies: [{name: x}]}", `1:49: remediation.policies[0].name: "x" is not one of nospace, `},
		{"policies: [{name: x, trigger: fragment}]}", `1:61: remediation.policies[0].trigger: "fragment" is not one of`},
		{"policies: [{name: x, trigger: nospace, action: compact}]}", `1:78: remediation.policies[0].action: "compact" is not one of repair_nospace for the trigger nospace`},
		{"policies: [{name: database, when: later}]}", `1:65: remediation.policies[0].when: "later" is not a condition such as`},
		{"policies: [{name: database, when: in_use > 300ms}]}", `1:65: remediation.policies[0].when: "in_use > 300ms" `},
		{"policies: [{name: learner}, {name: learner}]}", "1:66: remediation.policies[1].name: the name is already used by another policy (at line 1)"},
		{"policies: [{name: learner, clusters: [east]}]}", `1:69: remediation.policies[0].clusters: there is no cluster "east"`},
	} {
		// A policy can be replayed without credentials.
		isRefused := c.want != "" && !strings.Contains(c.want, "no operations credentials")
		_, warnings, err := loadText(off + c.text)
		if got := fmt.Sprint(warnings, err); (err != nil) != isRefused || !strings.Contains(got, c.want) || c.want == "" && len(warnings) > 0 {
			t.Errorf("off: %s: %s, want %s", c.text, got, c.want)
		}
		_, _, err = loadText(on + c.text)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("on: %s: %v, want %s", c.text, err, c.want)
		}
	}
}

// TestFirstMatchingPolicyAppliesPerTrigger: the first policy for a problem that selects the cluster applies.
func TestFirstMatchingPolicyAppliesPerTrigger(t *testing.T) {
	f, _, err := loadText(`
clusters: [{name: east, endpoints: [a:1], labels: {env: prod}}, {name: west, endpoints: [b:1]}]
remediation:
  enabled: true
  policies:
    - {name: nightly, trigger: fragmentation, when: reclaimable > 0.2, labels: {env: prod}, hours: 22:00-05:30}
    - {name: learner, mode: off, clusters: [west]}
    - {name: database}
`)
	if err != nil {
		t.Fatal(err)
	}
	r := f.Remediation()
	for _, c := range f.Clusters() {
		var names []string
		for _, p := range r.For(c.Name, c.Labels) {
			names = append(names, p.Name)
			if p.Name == "nightly" && (p.When.For != 30*time.Minute || p.When.All[0].Limit != 0.2 || p.Hours.String() != "22:00-05:30") {
				t.Errorf("%+v", p)
			}
		}
		want := map[string][]string{
			"east": {"nightly", "database", "nospace", "slow_leader", "learner"},
			"west": {"database", "nospace", "fragmentation", "slow_leader"},
		}[c.Name]
		if !slices.Equal(names, want) {
			t.Errorf("%s: %v, want %v", c.Name, names, want)
		}
	}
	r.Policies[0].Mode, r.DryRun = Act, true
	if p := r.For("east", map[string]string{"env": "prod"})[0]; p.Acts() {
		t.Errorf("acts in a dry run: %+v", p)
	}
	r.Enabled = false
	if list := r.For("east", nil); len(list) > 0 {
		t.Errorf("although remediation is off: %+v", list)
	}
}

// TestEmptyLabelValueDiffersFromMissingLabel: a label with an empty value selects only the clusters that have it.
func TestEmptyLabelValueDiffersFromMissingLabel(t *testing.T) {
	canary := map[string]string{"canary": ""}
	policy, binding := Policy{Labels: canary}, Binding{Labels: canary}
	for _, c := range []struct {
		labels map[string]string
		want   bool
	}{{canary, true}, {nil, false}, {map[string]string{"env": ""}, false}, {map[string]string{"canary": "yes"}, false}} {
		if policy.selects("a", c.labels) != c.want || binding.Covers("a", c.labels) != c.want {
			t.Errorf("%v: want %t", c.labels, c.want)
		}
	}
}

// The manual says that all triggers but one have a bundled policy of the same name, which only proposes, twice a day.
func TestBundledPoliciesMatchManual(t *testing.T) {
	f, warnings, err := loadText(`remediation:
  enabled: true
  policies:
    - {name: nospace, action: repair_nospace, when: for 1m, mode: plan, max_per_day: 2}
    - {name: fragmentation, action: defragment, when: reclaimable > 30% for 30m, mode: plan, max_per_day: 2}
    - {name: slow_leader, action: move_leader, when: wal_fsync > 100ms for 10m, mode: plan, max_per_day: 2}
    - {name: learner, action: promote_member, when: for 10m, mode: plan, max_per_day: 2}
`)
	if err != nil || len(warnings) > 0 {
		t.Fatal(err, warnings)
	}
	if got, want := fmt.Sprintf("%+v", BundledPolicies()), fmt.Sprintf("%+v", f.Remediation().UserPolicies()); got != want {
		t.Errorf("the bundled policies are\n%s\nbut docs/remedies.md describes\n%s", got, want)
	}
}
