package promcheck

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/alertmanager/timeinterval"
	"go.yaml.in/yaml/v4"
)

// namedTimeInterval is a named time interval in the Alertmanager configuration. It is decoded only if a bundled
// alert depends on it, because its time zone may not be installed on this host.
type namedTimeInterval struct {
	Name      string
	Intervals yaml.Node `yaml:"time_intervals"`
}

// coverage describes when a set of routes sends notifications: never, at certain times, or always.
type coverage int

const (
	never coverage = iota
	sometimes
	always
)

// coverage determines when the routes send notifications during the next year. If the time intervals cannot be
// parsed, it returns the value `always` and the error.
func (r routing) coverage(ends []route, now time.Time) (coverage, error) {
	return r.openTimes(filter(ends, r.notifies), now)
}

func (r route) isAlwaysOpen() bool { return len(r.Muted)+len(r.Active) == 0 }

// openTimes is like coverage, for routes whose receivers are known to notify.
func (r routing) openTimes(ends []route, now time.Time) (coverage, error) {
	switch {
	case len(ends) == 0:
		return never, nil
	case slices.ContainsFunc(ends, route.isAlwaysOpen):
		return always, nil
	}

	intervals, err := r.intervalsOf(ends)
	if err != nil {
		return always, err
	}

	at := now.UTC()
	holds := func(name string) bool {
		return slices.ContainsFunc(intervals[name], func(i timeinterval.TimeInterval) bool { return i.ContainsTime(at) })
	}
	open := func(end route) bool {
		return !slices.ContainsFunc(end.Muted, holds) && (len(end.Active) == 0 || slices.ContainsFunc(end.Active, holds))
	}

	first := slices.ContainsFunc(ends, open)
	step := resolution(intervals)
	for until := at.Add(366 * day); at.Before(until); at = at.Add(step) {
		if slices.ContainsFunc(ends, open) != first {
			return sometimes, nil
		}
	}
	if first {
		return always, nil
	}
	return never, nil
}

// resolution returns a step that misses none of the intervals. Time zones differ by quarters of an hour.
func resolution(intervals map[string][]timeinterval.TimeInterval) time.Duration {
	isOdd := func(r timeinterval.TimeRange) bool { return r.StartMinute%15 != 0 || r.EndMinute%15 != 0 }
	for _, named := range intervals {
		if slices.ContainsFunc(named, func(i timeinterval.TimeInterval) bool { return slices.ContainsFunc(i.Times, isOdd) }) {
			return time.Minute
		}
	}
	return 15 * time.Minute
}

func (r routing) intervalsOf(ends []route) (map[string][]timeinterval.TimeInterval, error) {
	all := map[string][]timeinterval.TimeInterval{}
	for _, named := range slices.Concat(r.Times, r.MuteTimes) {
		if !slices.ContainsFunc(ends, func(end route) bool { return slices.Contains(end.intervalNames(), named.Name) }) {
			continue
		}

		var intervals []timeinterval.TimeInterval
		if err := named.Intervals.Decode(&intervals); err != nil {
			return nil, fmt.Errorf("parse time interval %q: %w", named.Name, err)
		}
		all[named.Name] = intervals
	}
	return all, nil
}
