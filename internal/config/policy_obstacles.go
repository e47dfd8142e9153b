package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const (
	// defaultQuota is etcd's quota if none is set, in bytes.
	defaultQuota = 2 << 30
	// fewestMembers is the size of the smallest cluster that can lose a member, as every remedy requires.
	fewestMembers = 3
)

// The effects of an obstacle on a policy.
const (
	neverActs     = "can never act"
	neverProposes = "can never propose anything"
	mayNotAct     = "may never act"
	mayNotPropose = "may never propose anything"
	proposesLate  = "proposes later than its condition says"
)

// Obstacle is a setting that keeps a policy from doing what it says on a cluster.
type Obstacle struct {
	Why string

	effect string
	key    string // of the policy, at which it is reported
}

// Certain reports whether the policy does nothing at all, whatever happens in the cluster.
func (o Obstacle) Certain() bool { return o.effect == neverActs || o.effect == neverProposes }

// Obstacles returns what the configuration puts in the way of a policy on a cluster.
func (f *File) Obstacles(p Policy, c Cluster) []Obstacle {
	return f.c.doc.obstacles(f.Remediation(), p, c)
}

func (d *document) obstacles(r Remediation, p Policy, c Cluster) []Obstacle {
	list := slices.Concat(namesake(r, p, c), d.unmeasured(p, c), d.tooLittle(p, c))

	hours := d.defragment().Hours
	if p.Action == "defragment" && !p.Hours.overlaps(hours) {
		list = append(list, Obstacle{fmt.Sprintf("its hours, %s, are outside maintenance.defragment.hours, %s", p.Hours, hours), neverActs, "hours"})
	}

	if r.Enabled && p.Acts() {
		list = slices.Concat(list, d.alwaysHeld(p, c), d.unapproved(p, c))
	}
	return list
}

// namesake finds a bundled policy with the same name. Durations and limits are kept by name.
func namesake(r Remediation, p Policy, c Cluster) []Obstacle {
	r.Enabled = true
	same := func(other Policy) bool { return other.Name == p.Name && other.Trigger != p.Trigger }
	if p.Name == p.Trigger || !slices.ContainsFunc(r.For(c.Name, c.Labels), same) {
		return nil
	}
	return []Obstacle{{"a bundled policy for another trigger has the same name, and the two would be confused; choose another name", neverProposes, "name"}}
}

// withoutMetrics returns why the members' own metrics are not read, or "" if they are.
func (d *document) withoutMetrics(c Cluster) string {
	if digest, known := d.collectors["digest"]; known && !digest {
		return "--collector.digest is off"
	}
	if c.NoMemberMetrics {
		return "member_metrics is false"
	}
	return ""
}

// unmeasured finds figures that are never known.
func (d *document) unmeasured(p Policy, c Cluster) []Obstacle {
	why := d.withoutMetrics(c)
	needsFsync := p.Trigger == "slow_leader" || slices.ContainsFunc(p.When.All, func(c Comparison) bool { return !c.OfQuota() })

	switch {
	case why == "":
		return nil
	case needsFsync:
		return []Obstacle{{why + ", so wal_fsync is not measured", neverProposes, "when"}}
	case c.QuotaBytes == 0 && slices.ContainsFunc(p.When.All, Comparison.OfQuota):
		return []Obstacle{{why + ", and etcd before 3.6.6 reports its quota only in its metrics; set db_quota_bytes", mayNotPropose, "when"}}
	}
	return nil
}

// tooLittle finds conditions that leave too little of the quota, or under which a defragmentation
// leaves every member out.
func (d *document) tooLittle(p Policy, c Cluster) []Obstacle {
	used, _ := p.When.bounds(figureInUse)
	leastGain, mostGain := p.When.bounds(figureReclaimable)
	_, largest := p.When.bounds(figureDatabase)
	largest = min(largest, 1)
	if used+leastGain >= largest {
		why := fmt.Sprintf("in_use and reclaimable add up to the size of the database, which would have to exceed %.4g%% of the quota", largest*100)
		return []Obstacle{{why, mayNotPropose, "when"}}
	}
	if p.Action != "defragment" {
		return nil
	}

	limits := d.defragment()
	if largest <= limits.MinQuotaShare && largest < 1 {
		why := fmt.Sprintf("its condition needs a database below maintenance.defragment.min_quota_share, %g", limits.MinQuotaShare)
		return []Obstacle{{why, neverProposes, "when"}}
	}

	// The members may have a larger quota than the default, so only a configured one is certain.
	quota := float64(cmp.Or(c.QuotaBytes, defaultQuota))
	of, never := "the quota of "+formatSize(c.QuotaBytes), neverProposes
	if c.QuotaBytes == 0 {
		of, never = "etcd's default quota of "+formatSize(defaultQuota)+" (set db_quota_bytes if it is another)", mayNotPropose
	}
	less := "less than maintenance.defragment.min_gain, " + formatSize(limits.MinGain)

	switch mostGain = min(mostGain, largest-used); {
	case mostGain*quota < float64(limits.MinGain):
		return []Obstacle{{fmt.Sprintf("a defragmentation would free at most %.4g%% of %s, which is %s", mostGain*100, of, less), never, "when"}}
	case leastGain > 0 && leastGain*quota < float64(limits.MinGain):
		return []Obstacle{{fmt.Sprintf("%.4g%% of %s is %s", leastGain*100, of, less), proposesLate, "when"}}
	}
	return nil
}

// alwaysHeld finds the settings with which a guard of package remedy holds every remedy back.
func (d *document) alwaysHeld(p Policy, c Cluster) []Obstacle {
	var list []Obstacle
	add := func(effect, why string) { list = append(list, Obstacle{why, effect, "mode"}) }

	// Outside a dry run, that is an error.
	if !c.Operations.Enabled {
		add(neverActs, "there is no login for changes (operations)")
	}

	needsBackup := p.Action + " cannot be undone and needs a backup that passed a test restore, but "
	switch {
	case !p.Irreversible():
	case c.Backups.Place == "":
		add(neverActs, needsBackup+"no backups are configured (backups or backup.directory)")
	case !c.Backups.Watched:
		add(neverActs, needsBackup+"features.backup_monitoring is false")
	case !c.Backups.Proven:
		add(mayNotAct, needsBackup+"backup.verify is false, so nothing warns if there is none")
	}

	const unnoticed = ", so it is unknown whether a backup is being taken"
	if why := d.withoutMetrics(c); why != "" {
		add(neverActs, why+unnoticed)
	} else if n := len(c.MetricsURLs); n > 0 && n < fewestMembers {
		add(neverActs, "metrics_urls has fewer than three members"+unnoticed)
	}

	if n := len(c.Endpoints); n > 0 && n < fewestMembers && !c.DiscoverMembers {
		add(neverActs, "a remedy needs at least three healthy members, but there are fewer endpoints, and discover_members is false")
	}
	return list
}

// unapproved finds the settings with which nobody can approve a proposal.
func (d *document) unapproved(p Policy, c Cluster) []Obstacle {
	if p.Mode != Approve {
		return nil
	}

	var list []Obstacle
	if !get[bool](d, "api.enable_admin") {
		list = append(list, Obstacle{"nobody can approve, because api.enable_admin is false", neverActs, "mode"})
	}
	approves := func(b Binding) bool {
		return b.Role.Includes(Operator) && b.Covers(c.Name, c.Labels) && slices.ContainsFunc(slices.Concat(b.Users, b.Groups), d.canLogIn)
	}
	if !slices.ContainsFunc(d.bindings(), approves) {
		list = append(list, Obstacle{"nobody may approve, because api.auth.bindings gives the role operator there to no user who can log in", neverActs, "mode"})
	}
	return list
}

// canLogIn reports whether the authentication method of a user or group is on. Those of the web
// configuration are assumed to be.
func (d *document) canLogIn(subject string) bool {
	way, _, _ := strings.Cut(subject, ":")
	return wayKeys[way] == "" || d.filled(wayKeys[way])
}
