package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Remediation configures which problems are repaired automatically, and how.
type Remediation struct {
	Enabled  bool          `key:"enabled"`
	DryRun   bool          `key:"dry_run"`  // limit all policies to plan mode
	Cooldown time.Duration `key:"cooldown"` // minimum time between remedies on a cluster
	// Policies lists the configured policies, followed by the bundled ones. For each trigger, the first
	// policy that selects a cluster applies to that cluster.
	Policies []Policy
}

// Policy defines the action to take when a trigger fires.
type Policy struct {
	Name      string
	Trigger   string // name of an entry in Triggers
	Action    string // one of the trigger's Actions
	When      When
	Mode      string // Off, Plan, Approve or Act
	Hours     Hours
	MaxPerDay int               // maximum number of remedies per cluster in 24 hours
	Clusters  []string          // names of the selected clusters; empty selects all
	Labels    map[string]string // labels that a cluster must have; empty selects all
}

// These are the values of Policy.Mode.
const (
	Off     = "off"
	Plan    = "plan"    // only report what would be done
	Approve = "approve" // run the remedy after a user approves it
	Act     = "act"     // run the remedy without approval
)

// Triggers lists the problems that a policy can respond to, in documentation order.
var Triggers = []Trigger{
	// The alarm NOSPACE is active: the cluster rejects writes.
	{Name: "nospace", Actions: []string{"repair_nospace"}, When: "for 1m", Bundled: true},
	// A defragmentation would free much of the quota.
	{Name: "fragmentation", Actions: []string{"defragment"}, When: "reclaimable > 30% for 30m", Bundled: true},
	// The disk of the leader is slow, and that of a healthy follower is at least four times faster.
	{Name: "slow_leader", Actions: []string{"move_leader"}, When: "wal_fsync > 100ms for 10m", Bundled: true},
	// A learner has caught up. Some are learners on purpose, and a promotion cannot be undone, so the only modes are off and plan.
	{Name: "learner", Actions: []string{"promote_member"}, When: "for 10m", Bundled: true},
	// Keys and their history use much of the quota.
	{Name: "database", Actions: []string{"compact", "defragment"}, When: "in_use > 80% for 10m", Bundled: false},
}

// Trigger describes a problem that a policy can respond to, and the defaults for such a policy.
type Trigger struct {
	Name    string
	Actions []string // allowed actions; the first is the default
	When    string
	Bundled bool // true if there is a built-in policy for the trigger
}

// Remediation returns the remediation settings, including the bundled policies.
func (f *File) Remediation() Remediation { return f.c.doc.remediation() }

func (d *document) remediation() Remediation {
	r := decode[Remediation](d, "remediation")
	for _, path := range d.elementPaths("remediation.policies") {
		if p, _, err := d.policy(path); err == nil { // Load reports the error.
			r.Policies = append(r.Policies, p)
		}
	}
	r.Policies = append(r.Policies, BundledPolicies()...)
	return r
}

// BundledPolicies returns the built-in policies, which exist without being configured.
func BundledPolicies() []Policy {
	var list []Policy
	for _, t := range Triggers {
		if t.Bundled {
			list = append(list, t.policy())
		}
	}
	return list
}

// policy returns the default policy for the trigger.
func (t Trigger) policy() Policy {
	when, err := ParseWhen(t.When)
	if err != nil {
		panic(t.Name + ": " + err.Error()) // cannot happen: a test parses every default condition
	}
	return Policy{Name: t.Name, Trigger: t.Name, Action: t.Actions[0], When: when, Mode: Plan, MaxPerDay: 2}
}

// policy decodes the policy at path. If it returns an error, key is the key that has the invalid value.
func (d *document) policy(path string) (p Policy, key string, err error) {
	text := func(name string) string { return get[string](d, path+"."+name) }
	trigger, key := text("trigger"), "trigger"
	if trigger == "" {
		trigger, key = text("name"), "name"
	}
	names := lists.MapNonNil(Triggers, func(t Trigger) string { return t.Name })
	if err := oneOf(names...)(trigger); err != nil {
		return Policy{}, key, fmt.Errorf("%s %w", Quote(trigger), err)
	}

	of := Triggers[slices.Index(names, trigger)]
	p = of.policy()
	p.Name, p.Mode = text("name"), text("mode")

	if action := text("action"); action != "" {
		if err := oneOf(of.Actions...)(action); err != nil {
			return p, "action", fmt.Errorf("%s %w for the trigger %s", Quote(action), err, trigger)
		}
		p.Action = action
	}

	own, err := ParseWhen(text("when"))
	if err != nil {
		return p, "when", fmt.Errorf("%s %w", Quote(text("when")), err)
	}
	if len(own.All) > 0 {
		p.When.All = own.All
	}
	p.When.For = cmp.Or(own.For, p.When.For)

	p.MaxPerDay = int(get[int64](d, path+".max_per_day"))
	p.Hours, _ = ParseHours(text("hours")) // cannot fail: the key has been validated
	p.Clusters, p.Labels = slices.Clone(get[[]string](d, path+".clusters")), maps.Clone(get[map[string]string](d, path+".labels"))
	return p, "", nil
}

// Irreversible reports whether the action cannot be undone, and so needs a tested backup.
func (p *Policy) Irreversible() bool {
	return slices.Contains([]string{"repair_nospace", "defragment", "compact"}, p.Action)
}

// Acts reports whether the policy may change a cluster, with or without approval.
func (p *Policy) Acts() bool { return p.Mode == Approve || p.Mode == Act }

func (p *Policy) selects(cluster string, labels map[string]string) bool {
	return (len(p.Clusters) == 0 || slices.Contains(p.Clusters, cluster)) && matchesLabels(labels, p.Labels)
}

// For returns the policies that apply to a cluster. For each trigger, that is the first policy that selects
// the cluster, unless its mode is Off. In a dry run, all returned policies are in Plan mode.
func (r Remediation) For(cluster string, labels map[string]string) []Policy {
	if !r.Enabled {
		return nil
	}
	var list []Policy
	found := map[string]bool{}
	for _, p := range r.Policies {
		if found[p.Trigger] || !p.selects(cluster, labels) {
			continue
		}
		found[p.Trigger] = true
		if p.Acts() && r.DryRun {
			p.Mode = Plan
		}
		if p.Mode != Off {
			list = append(list, p)
		}
	}
	return list
}

// SkipReason returns why the policy at index i does not apply to a cluster, or "" if it does.
func (r Remediation) SkipReason(i int, cluster string, labels map[string]string) string {
	p := r.Policies[i]
	if !p.selects(cluster, labels) {
		return "it does not select this cluster"
	}
	for _, earlier := range r.Policies[:i] {
		if earlier.Trigger == p.Trigger && earlier.selects(cluster, labels) {
			return "the earlier policy " + Quote(earlier.Name) + " has the same trigger, and only the first one applies"
		}
	}
	if p.Mode == Off {
		return "its mode is off"
	}
	return ""
}

// UserPolicies returns the user-defined policies, without the bundled ones.
func (r Remediation) UserPolicies() []Policy {
	return r.Policies[:max(len(r.Policies)-len(BundledPolicies()), 0)]
}

// matchesLabels reports whether labels contains every name and value in wanted. A label with an empty value is
// different from a missing label.
func matchesLabels(labels, wanted map[string]string) bool {
	for name, value := range wanted {
		if got, has := labels[name]; !has || got != value {
			return false
		}
	}
	return true
}
