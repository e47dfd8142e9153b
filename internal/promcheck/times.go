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

// coverage determines when the routes send notifications by testing every minute of the next year. If the
// time intervals cannot be parsed, it returns the value `always` and the error.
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

	at := now.UTC()
	holds := func(name string) bool {
		return slices.ContainsFunc(intervals[name], func(i timeinterval.TimeInterval) bool { return i.ContainsTime(at) })
	}
	open := func(end route) bool {
		return !slices.ContainsFunc(end.Muted, holds) && (len(end.Active) == 0 || slices.ContainsFunc(end.Active, holds))
	}

	first := slices.ContainsFunc(ends, open)
	for until := at.Add(366 * day); at.Before(until); at = at.Add(time.Minute) {
		if slices.ContainsFunc(ends, open) != first {
			return sometimes, nil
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
