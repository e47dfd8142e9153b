package promcheck

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/alertmanager/timeinterval"
	"go.yaml.in/yaml/v4"
)

// namedTimes is decoded only if one of our alerts depends on it, as this host may lack its time zone.
type namedTimes struct {
	Name      string
	Intervals yaml.Node `yaml:"time_intervals"`
}

// coverage says when at least one of some routes notifies a channel.
type coverage int

const (
	never coverage = iota
	atTimes
	always
)

// coverage tries each minute of the next week, and then each hour of a year. It is always if that is unknown.
func (r routing) coverage(ends []route, now time.Time) (coverage, error) {
	ends = filter(ends, r.notifies)
	switch {
	case len(ends) == 0:
		return never, nil
	case slices.ContainsFunc(ends, func(end route) bool { return len(end.Muted)+len(end.Active) == 0 }):
		return always, nil
	}

	intervals, err := r.intervalsOf(ends)
	if err != nil {
		return always, err
	}

	at, step := now.UTC(), time.Minute
	holds := func(name string) bool {
		return slices.ContainsFunc(intervals[name], func(i timeinterval.TimeInterval) bool { return i.ContainsTime(at) })
	}
	open := func(end route) bool {
		return !slices.ContainsFunc(end.Muted, holds) && (len(end.Active) == 0 || slices.ContainsFunc(end.Active, holds))
	}

	first := slices.ContainsFunc(ends, open)
	for ; at.Sub(now) < 366*day; at = at.Add(step) {
		if slices.ContainsFunc(ends, open) != first {
			return atTimes, nil
		}
		if at.Sub(now) > 7*day {
			step = time.Hour
		}
	}
	if first {
		return always, nil
	}
	return never, nil
}

func (r routing) intervalsOf(ends []route) (map[string][]timeinterval.TimeInterval, error) {
	all := map[string][]timeinterval.TimeInterval{}
	for _, named := range slices.Concat(r.Times, r.MuteTimes) {
		if !slices.ContainsFunc(ends, func(end route) bool { return slices.Contains(end.times(), named.Name) }) {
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
