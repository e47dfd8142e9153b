package remedy

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	day = 24 * time.Hour
	// clockSkew is how far the clocks of two hosts may differ.
	clockSkew = time.Minute
)

// scheduleBlockers returns the blockers that do not depend on the cluster's health: the policy's hours, the lock, and
// the limits that follow from earlier remedies.
func scheduleBlockers(c *Case) []blocker {
	var list []blocker
	if hours := c.Policy.Hours; !hours.Contains(c.Now) {
		why := fmt.Sprintf("the current time, %s, is outside the policy's hours (%s)", c.Now.Format("15:04"), hours)
		list = append(list, blocker{why: why, until: hours.Next(c.Now)})
	}
	list = append(list, lockBlockers(c)...)

	// A policy that only plans needs no credentials and is not rate-limited.
	if !c.Policy.Acts() {
		return list
	}
	switch {
	case c.Record.noCredentials:
		return append(list, blocker{why: ops.ErrNoOperations.Error()})
	case c.Record.Err != nil:
		return append(list, blocker{why: "the remedy history and the lock cannot be read: " + c.Record.Err.Error()})
	case !c.Record.Read:
		return append(list, blocker{why: "the remedy history and the lock have not been read yet"})
	case c.Now.Before(c.retry.until):
		list = append(list, c.retry)
	}
	return slices.Concat(list, cooldown(c), dailyLimit(c), failureLimit(c))
}

func lockBlockers(c *Case) []blocker {
	if c.Record.Busy {
		return []blocker{{why: "this etcd-monitor instance is already running an operation"}}
	}

	var list []blocker
	for _, holder := range c.Record.Holders {
		why := "another operation holds the lock: " + holder.String()
		if holder.IsStale(c.Now) {
			why += "; if it has crashed, release the lock with `" + c.unlockCommand(c.View.Verdict.Cluster) + "`"
		}
		list = append(list, blocker{why: why})
	}
	return list
}

// cooldown returns a blocker during the cooldown period, which starts when the last remedy of any policy ends.
func cooldown(c *Case) []blocker {
	if len(c.Record.Attempts) == 0 {
		return nil
	}
	last := slices.MaxFunc(c.Record.Attempts, func(a, b ops.Attempt) int { return lastActivity(a).Compare(lastActivity(b)) })
	at := lastActivity(last)
	until := at.Add(c.Cooldown)

	switch {
	case at.Sub(c.Now) > clockSkew:
		why := fmt.Sprintf("the last remedy is dated %s, which is in the future: a clock was set back; clear the remedy history with `%s`",
			timestamp(at), c.resetCommand())
		return []blocker{{why: why, until: until}}
	case c.Now.Before(until):
		why := fmt.Sprintf("the pause after the last remedy (%s) lasts until %s (cooldown: %s)",
			last.Policy, timestamp(until), config.FormatDuration(c.Cooldown))
		return []blocker{{why: why, until: until}}
	}
	return nil
}

// lastActivity returns the end time of an attempt, or its start time if no later end was recorded.
func lastActivity(a ops.Attempt) time.Time {
	if a.Ended.After(a.Begun) {
		return a.Ended
	}
	return a.Begun
}

func dailyLimit(c *Case) []blocker {
	var today []time.Time
	for _, a := range c.Record.Attempts {
		if a.Policy == c.Policy.Name && c.Now.Sub(a.Begun) < day {
			today = append(today, a.Begun)
		}
	}
	if c.Policy.MaxPerDay == 0 || len(today) < c.Policy.MaxPerDay {
		return nil
	}

	slices.SortFunc(today, time.Time.Compare)
	until := today[len(today)-c.Policy.MaxPerDay].Add(day)
	why := fmt.Sprintf("the policy has acted %d times within 24 hours (max_per_day: %d), and may act again at %s",
		len(today), c.Policy.MaxPerDay, timestamp(until))
	return []blocker{{why: why, until: until}}
}

func failureLimit(c *Case) []blocker {
	if !c.Record.reachedFailureLimit(c.Policy.Name) {
		return nil
	}
	return []blocker{{why: fmt.Sprintf("the policy has failed %d times in a row: repair the cluster, then re-enable the policy with `%s`",
		ops.MaxFailures, c.resetCommand())}}
}

func (c *Case) resetCommand() string {
	return "etcd-monitor remedies reset " + c.flags(c.View.Verdict.Cluster)
}

func timestamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
