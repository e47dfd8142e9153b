package remedy

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// This file has the sentences of docs/remedies.md and of the runbooks, as functions of the
// complete history of a simulated world. It calls nothing of the code that decides. If the two
// disagree, change the code, or change the manual and then this file.

type measurement int

const (
	unmeasured measurement = iota
	against
	holding
)

// measure returns what a look at the cluster shows about the conditions of a policy.
func (c *simCluster) measure(p *simPolicy) measurement {
	if c.unreachable {
		return unmeasured
	}

	switch p.Trigger {
	case "nospace":
		return measured(c.nospace)
	case "slow_leader":
		if c.unread == c.leader {
			return unmeasured
		}
		return measured(c.slowLeader)
	}

	// "As long as the alarm NOSPACE is active, fragmentation and database leave the cluster to nospace."
	if c.nospace {
		return against
	}
	all := holding
	for _, comparison := range p.When.All {
		switch c.compare(comparison) {
		case against:
			return against
		case unmeasured:
			all = unmeasured
		case holding:
		}
	}
	return all
}

func measured(holds bool) measurement {
	if holds {
		return holding
	}
	return against
}

// compare: "Each figure is that of the member with the highest value."
func (c *simCluster) compare(comparison config.Comparison) measurement {
	if c.noQuota {
		return unmeasured
	}

	var highest int64
	for id := 1; id <= c.members; id++ {
		if id == c.down {
			continue
		}
		size, inUse := c.sizes(id)
		switch comparison.Figure {
		case "database":
			highest = max(highest, size)
		case "in_use":
			highest = max(highest, inUse)
		case "reclaimable":
			highest = max(highest, size-inUse)
		}
	}

	above := float64(highest)/simQuota > comparison.Limit
	if !above && c.down != 0 {
		return unmeasured
	}
	return measured(above != comparison.Below)
}

// proposed: "The conditions must hold throughout the duration. It begins anew after one
// measurement against them, if they cannot be measured for more than a minute (or two intervals,
// if that is longer), and when etcd-monitor restarts".
func (w *simWorld) proposed(e *simExporter, p *simPolicy) bool {
	looks := e.looks[p.index]
	if looks[len(looks)-1].saw != holding {
		return false
	}

	since := w.elapsed
	for _, look := range slices.Backward(looks) {
		if look.saw == against || look.conditions != p.conditions || since-look.at > max(time.Minute, 2*w.interval) {
			return false
		}
		if look.saw == holding {
			since = look.at
		}
		if w.elapsed-since >= p.When.For {
			return true
		}
	}
	return false
}

// A simBlocker holds a remedy back. If time alone ends it, it has an end.
type simBlocker struct {
	kind string
	end  time.Time
}

// ample: "nospace only disarms the alarm if no database is larger than half of its quota."
func (c *simCluster) ample() bool {
	size, _ := c.sizes(c.largest)
	return !c.noQuota && size <= simQuota/2
}

// guardsOf is the section "Safety checks".
func (w *simWorld) guardsOf(e *simExporter, p *simPolicy) []simBlocker {
	c := &w.cluster
	defragments := p.Trigger == "nospace" || p.Trigger == "fragmentation"
	compacts := p.Trigger == "database" || p.Trigger == "nospace" && !c.ample()

	var found []simBlocker
	add := func(kind string, applies bool) {
		if applies {
			found = append(found, simBlocker{kind: kind})
		}
	}
	add("member down", c.down != 0)
	add("too few members", c.members < 3)
	add("metrics unread", c.unread != 0)
	for _, kind := range []string{"versions", "downgrade", "backup running", "defragmentation running", "different data", "revisions differ", "corrupt"} {
		add(kind, c.trouble == kind)
	}
	add("watchers behind", c.trouble == "watchers behind" && compacts)
	add("backup old", c.trouble == "backup old" && (defragments || compacts))
	add("unsafe release", c.trouble == "unsafe release" && defragments)

	// "For nospace and database: the revision went back less than an hour ago."
	if c.trouble == "revision went back" && (p.Trigger == "nospace" || p.Trigger == "database") {
		found = append(found, simBlocker{c.trouble, w.wall(e).Add(time.Hour)})
	}

	// "An etcd-monitor that has just started waits five minutes, unless the cluster still has its first leader."
	if wait := e.leaderSeen + 5*time.Minute - w.elapsed; wait > 0 && c.term > simFirstTerm {
		kind := "just started"
		if e.sawElection {
			kind = "election"
		}
		found = append(found, simBlocker{kind, w.wall(e).Add(wait)})
	}
	return found
}

// limitsOf is the list in "Enable a policy", except for the hours.
func (w *simWorld) limitsOf(e *simExporter, p *simPolicy) []simBlocker {
	var found []simBlocker
	if len(e.record.Holders) > 0 || w.busy(e) {
		found = append(found, simBlocker{kind: "lock"})
	}

	// "A policy that only plans shows its hours and the lock, and none of the other limits."
	if p.Mode == "plan" || w.dryRun {
		return found
	}
	if w.unreadable {
		return append(found, simBlocker{kind: "record unread"})
	}

	now := w.wall(e)
	if wait := e.retry[p.index] - w.elapsed; wait > 0 {
		found = append(found, simBlocker{"could not begin", now.Add(wait)})
	}

	var today []time.Time
	for _, r := range w.history {
		if r.policy == p.index && now.Sub(r.Begun) < 24*time.Hour {
			today = append(today, r.Begun)
		}
	}
	if len(today) >= p.MaxPerDay {
		kind := "daily limit"
		if p.MaxPerDay > 10 {
			kind = "daily limit above 10"
		}
		found = append(found, simBlocker{kind, today[len(today)-p.MaxPerDay].Add(24 * time.Hour)})
	}
	if w.givenUp(p.index) {
		found = append(found, simBlocker{kind: "given up"})
	}

	if len(w.history) > 0 {
		last := w.history[len(w.history)-1].lastActivity()
		if end := last.Add(w.cooldown); last.After(now) {
			found = append(found, simBlocker{"clock set back", end})
		} else if end.After(now) {
			found = append(found, simBlocker{"pause", end})
		}
	}
	return found
}

// givenUp: "After three failures in a row, a policy stops".
func (w *simWorld) givenUp(policy int) bool {
	failures := 0
	for _, r := range w.history {
		switch {
		case r.policy != policy || r == w.locker:
		case r.Helped:
			failures = 0
		default:
			failures++
		}
	}
	return failures >= 3
}

// inHours reports whether the policy may begin a remedy at that time of the day.
func (p *simPolicy) inHours(t time.Time) bool {
	hour, minute, _ := t.Clock()
	return p.from == p.to || (hour*60+minute-p.from+1440)%1440 < (p.to-p.from+1440)%1440
}

// until: "If time alone ends all of that, it also says until when."
func (p *simPolicy) until(blockers []simBlocker) time.Time {
	var last time.Time
	for _, o := range blockers {
		if o.end.IsZero() {
			return time.Time{}
		}
		if o.end.After(last) {
			last = o.end
		}
	}

	for len(blockers) > 0 && !p.inHours(last) {
		// Truncate works in UTC, from which some time zones are not a whole number of steps away.
		_, seconds := last.Zone()
		offset := time.Duration(seconds) * time.Second
		last = last.Add(offset).Truncate(hoursStep).Add(hoursStep - offset)
	}
	return last
}

// leftBehind: "If another process has held it for 15 minutes, or its time is as far in the future,
// EtcdLockLeftBehind fires".
func (w *simWorld) leftBehind(e *simExporter) bool {
	return w.lock != nil && !w.busy(e) && w.wall(e).Sub(w.lock.Since).Abs() >= 15*time.Minute
}

// failureAlert is the runbook EtcdRemedyFailed: "The alert fires for at least five minutes from
// when an etcd-monitor learns of the failure, and then until the problem is gone or a later remedy
// has helped. If the problem returns, the alert does only if the policy has stopped".
func (w *simWorld) failureAlert(e *simExporter, r *simRemedy) bool {
	news, looks := e.learned[r], e.looks[r.policy]
	if w.givenUp(r.policy) && looks[len(looks)-1].saw == holding {
		return true
	}
	saw := func(since time.Duration, m measurement) bool {
		return slices.ContainsFunc(looks, func(look simObservation) bool { return look.at >= since && look.saw == m })
	}

	// "After a restart, a failure that is older than five minutes is reported only if the problem
	// is still there."
	if news.old {
		return saw(news.at, holding) && !saw(e.started[r.policy], against)
	}
	return !saw(news.at+5*time.Minute, against)
}
