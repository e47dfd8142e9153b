package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Remediation says which problems to repair, and how.
type Remediation struct {
	Enabled  bool          `key:"enabled"`
	DryRun   bool          `key:"dry_run"`  // no policy may do more than plan
	Cooldown time.Duration `key:"cooldown"` // between two remedies on a cluster
	// Policies are those of the configuration, followed by the bundled ones. The first
	// one for a problem that selects a cluster applies to it.
	Policies []Policy
}

// Policy says what to do about a problem.
type Policy struct {
	Name     string
	Trigger  string // the problem, one of Triggers
	Action   string // one of those of the trigger
	When     When
	Mode     string // one of Modes
	Hours    Hours
	PerDay   int               // how often it may act on a cluster within 24 hours
	Clusters []string          // names; empty means any
	Labels   map[string]string // of the clusters; empty means any
}

// The modes of a policy.
const (
	Off     = "off"
	Plan    = "plan"    // say what would be done
	Approve = "approve" // do it if a user approves
	Act     = "act"     // do it
)

// Triggers are the problems that policies can be about, in documentation order.
var Triggers = []Trigger{
	{"nospace", []string{"repair_nospace"}, "for 1m", true, "The alarm NOSPACE is active: the cluster rejects writes."},
	{"fragmentation", []string{"defragment"}, "reclaimable > 0.3 for 30m", true, "A defragmentation would free much of the quota."},
	{"slow_leader", []string{"move_leader"}, "wal_fsync > 100ms for 10m", true, "The disk of the leader is slow, and that of a healthy follower is at least four times faster."},
	{"learner", []string{"promote_member"}, "for 10m", true, "A learner has caught up. Some are learners on purpose, and a promotion cannot be undone, so the only modes are `off` and `plan`."},
	{"database", []string{"compact", "defragment"}, "in_use > 0.8 for 10m", false, "Keys and their history use much of the quota."},
}

// Trigger is a problem with the defaults of its policies.
type Trigger struct {
	Name    string
	Actions []string // that help, the default first
	When    string
	Bundled bool // it has a policy without any configuration
	Doc     string
}

// Figures are the values that conditions can compare.
var Figures = []string{
	"database",    // size of the largest database, as a fraction of its quota
	"in_use",      // part of the quota that keys and their history use
	"reclaimable", // part of the quota that a defragmentation would free
	"wal_fsync",   // 99th percentile WAL fsync duration of the leader
}

// When is a condition: all comparisons must hold, for that long.
type When struct {
	All []Comparison
	For time.Duration
}

// Comparison compares a figure with a limit, which is a fraction or a number of seconds.
type Comparison struct {
	Figure string
	Below  bool // instead of above
	Limit  float64
}

// String formats the comparison as in the configuration.
func (c Comparison) String() string {
	sign := " > "
	if c.Below {
		sign = " < "
	}
	return c.Figure + sign + strconv.FormatFloat(c.Limit, 'g', -1, 64)
}

var errNoCondition = errors.New("is not a condition such as reclaimable > 0.3 and database > 0.5 for 30m")

// ParseWhen parses a condition. Parts that are missing are zero.
func ParseWhen(s string) (When, error) {
	var w When
	compared, duration, lasts := strings.Cut(" "+s, " for ")
	if lasts {
		d, err := ParseDuration(strings.TrimSpace(duration))
		if err == nil {
			err = lasting(time.Minute, 7*day)(d)
		}
		if err != nil {
			return When{}, fmt.Errorf("has a duration that %w", err)
		}
		w.For = d
	}
	if compared = strings.TrimSpace(compared); compared == "" {
		return w, nil
	}
	for part := range strings.SplitSeq(compared, " and ") {
		c, err := parseComparison(strings.Fields(part))
		if err != nil {
			return When{}, err
		}
		w.All = append(w.All, c)
	}
	return w, nil
}

func parseComparison(words []string) (Comparison, error) {
	if len(words) != 3 || words[1] != ">" && words[1] != "<" {
		return Comparison{}, errNoCondition
	}
	if err := oneOf(Figures...)(words[0]); err != nil {
		return Comparison{}, fmt.Errorf("compares %s, which %w", Quote(words[0]), err)
	}
	limit, err := parseSeconds(words[2])
	if err == nil {
		err = positive(limit)
	}
	if err != nil {
		return Comparison{}, fmt.Errorf("has a limit that %w", err)
	}
	if words[0] != "wal_fsync" && number(limit) >= 1 {
		return Comparison{}, fmt.Errorf("has a limit for %s that is not below 1", words[0])
	}
	return Comparison{Figure: words[0], Below: words[1] == "<", Limit: number(limit)}, nil
}

// remediationKeys are the keys of remediation.
var remediationKeys = []key{
	{path: "remediation", kind: kindSection, doc: "Remedies for common problems."},
	{path: "remediation.enabled", kind: kindBool, def: "false", doc: "Apply the policies. If false, all of them are off."},
	{path: "remediation.dry_run", kind: kindBool, def: "true", needs: decided("enabled", on("enabled")), doc: "Only report what would be done, whatever the modes of the policies are."},
	{path: "remediation.cooldown", kind: kindDuration, def: "30m", check: lasting(time.Minute, 7*day), doc: "Minimum time between two remedies on the same cluster."},
	{path: "remediation.policies", kind: kindBlocks, doc: "Policies in addition to the bundled ones. If several are about the same problem of a cluster, the first one applies; the bundled ones come last."},
	{path: "remediation.policies[].name", kind: kindText, check: notEmpty, needs: applying, doc: "Name of the policy, as in metrics and events."},
	{path: "remediation.policies[].trigger", kind: kindText, check: notEmpty, derived: "the name", doc: "The problem: " + wordsOf(Triggers, func(t Trigger) string { return t.Name }) + "."},
	{path: "remediation.policies[].action", kind: kindText, check: notEmpty, derived: "depends on the trigger", doc: "What to do: " + wordsOf(Triggers, func(t Trigger) string { return strings.Join(t.Actions, "` or `") }) + ", in the order of the triggers."},
	{path: "remediation.policies[].when", kind: kindText, derived: "depends on the trigger", doc: "Condition, such as `reclaimable > 0.3 and database > 0.5 for 30m`. Without comparisons or without a duration, those of the trigger apply."},
	{path: "remediation.policies[].mode", kind: kindWord, def: Plan, check: oneOf(Off, Plan, Approve, Act), needs: acting(every(decided("remediation.enabled", on("remediation.enabled")), decided("remediation.dry_run", off("remediation.dry_run")))), doc: "`off` does nothing, `plan` reports what would be done, `approve` does it when a user approves, `act` does it. The last two require `dry_run: false` and a login for `operations` on the cluster."},
	{path: "remediation.policies[].max_per_day", kind: kindInt, def: "2", check: within(1, 24), doc: "How often the policy may act on a cluster within 24 hours."},
	{path: "remediation.policies[].hours", kind: kindText, check: hoursOfDay, doc: "Hours of the day when the policy may act, such as `22:00-05:30`, in the time zone of the process. If empty, always."},
	{path: "remediation.policies[].clusters", kind: kindList, check: each(notEmpty), doc: "Names of the clusters that the policy is for. If empty, all of them."},
	{path: "remediation.policies[].labels", kind: kindMap, check: labelPairs, doc: "Labels of the clusters that the policy is for."},
}

// wordsOf lists words for the documentation.
func wordsOf[T any](list []T, word func(T) string) string {
	return "`" + strings.Join(mapped(list, word), "`, `") + "`"
}

// Remediation returns which problems to repair, and how.
func (f *File) Remediation() Remediation {
	d := f.c.doc
	r := decode[Remediation](d, "remediation")
	for _, path := range d.elements("remediation.policies") {
		if p, _, err := d.policy(path); err == nil { // otherwise remediation is off
			r.Policies = append(r.Policies, p)
		}
	}
	r.Policies = append(r.Policies, Bundled()...)
	return r
}

// Bundled returns the policies that need no configuration.
func Bundled() []Policy {
	var list []Policy
	for _, t := range Triggers {
		if t.Bundled {
			list = append(list, t.policy())
		}
	}
	return list
}

// policy returns the policy that applies to the problem without any configuration.
func (t Trigger) policy() Policy {
	when, err := ParseWhen(t.When)
	if err != nil {
		panic(t.Name + ": " + err.Error()) // cannot happen: a test reads all of them
	}
	return Policy{Name: t.Name, Trigger: t.Name, Action: t.Actions[0], When: when, Mode: Plan, PerDay: 2}
}

// policy reads the policy at path. With an error, key is the one whose value is wrong.
func (d *document) policy(path string) (p Policy, key string, err error) {
	text := func(name string) string { return get[string](d, path+"."+name) }
	trigger, key := text("trigger"), "trigger"
	if trigger == "" {
		trigger, key = text("name"), "name"
	}
	names := mapped(Triggers, func(t Trigger) string { return t.Name })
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
	p.PerDay = int(get[int64](d, path+".max_per_day"))
	p.Hours, _ = ParseHours(text("hours")) // cannot fail: the key has been validated
	p.Clusters, p.Labels = slices.Clone(get[[]string](d, path+".clusters")), maps.Clone(get[map[string]string](d, path+".labels"))
	return p, "", nil
}

// remediation checks the policies. Earlier versions accepted any words in them, as long as
// remediation was off: that is only a warning.
func (d *document) remediation(clusters []Cluster) {
	enabled := get[bool](d, "remediation.enabled")
	report := d.warn
	if enabled {
		report = d.fail
	}
	seen := map[string]Origin{}
	for _, path := range d.elements("remediation.policies") {
		name := d.settings[path+".name"]
		if name.value == nil && !d.failed(path) {
			report(d.sections[path], path+".name", "the policy has no name")
			continue
		}
		if first, twice := seen[get[string](d, path+".name")]; twice {
			report(name.origin, path+".name", "the name is already used by another policy (%s)", first.at())
		}
		seen[get[string](d, path+".name")] = name.origin
		p, key, err := d.policy(path)
		if err != nil && !d.failed(path) {
			report(d.settings[path+"."+key].origin, path+"."+key, "%s", err)
		}
		d.selected(path, clusters, report)
		selected := slices.ContainsFunc(clusters, func(c Cluster) bool { return p.selects(c.Name, c.Labels) })
		if enabled && len(p.Labels) > 0 && len(clusters) > 0 && !selected {
			d.ignore(d.settings[path+".labels"].origin, path+".labels", "has no effect: it selects no cluster")
		}
		if !p.Acts() || d.failed(path) {
			continue
		}
		at := d.settings[path+".mode"].origin
		if p.Trigger == "learner" {
			report(at, path+".mode", "must be off or plan, because some members are learners on purpose")
		}
		for _, c := range clusters {
			if p.selects(c.Name, c.Labels) && !c.Operations.Enabled && !get[bool](d, "remediation.dry_run") {
				report(at, path+".mode", "the cluster %s has no login for changes (operations)", Quote(c.Name))
			}
		}
	}
}

// selected checks that the clusters of a policy exist.
func (d *document) selected(path string, clusters []Cluster, report func(Origin, string, string, ...any)) {
	s := d.settings[path+".clusters"]
	for i, name := range get[[]string](d, path+".clusters") {
		if !slices.ContainsFunc(clusters, func(c Cluster) bool { return c.Name == name }) {
			report(s.item(i), path+".clusters", "there is no cluster %s", Quote(name))
		}
	}
}

// Acts reports whether the policy may change a cluster, if only after an approval.
func (p *Policy) Acts() bool { return p.Mode == Approve || p.Mode == Act }

func (p *Policy) selects(cluster string, labels map[string]string) bool {
	return (len(p.Clusters) == 0 || slices.Contains(p.Clusters, cluster)) && includes(labels, p.Labels)
}

// For returns the policies that apply to a cluster: for each problem, the first one that
// selects it, unless that is off. In a dry run, all of them only plan.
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

func includes(labels, wanted map[string]string) bool {
	for name, value := range wanted {
		if labels[name] != value {
			return false
		}
	}
	return true
}
