package config

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// Defragment holds the conditions under which a member is defragmented. Flags and API requests can override them.
type Defragment struct {
	MinGain       int64   `key:"min_gain"`        // minimum number of bytes that defragmentation must free
	MinQuotaShare float64 `key:"min_quota_share"` // minimum size of the file, as a fraction of the quota from 0 to 1
	Hours         Hours
	Pause         time.Duration `key:"pause"` // delay between one member and the next
}

// Defragment returns the defaults for defragmentation.
func (f *File) Defragment() Defragment { return f.c.doc.defragment() }

func (d *document) defragment() Defragment {
	c := decode[Defragment](d, "maintenance.defragment")
	c.Hours, _ = ParseHours(get[string](d, "maintenance.defragment.hours")) // cannot fail: the key has been validated
	return c
}

// maintenanceKeys configure the defaults for maintenance operations.
var maintenanceKeys = []key{
	{path: "maintenance", kind: kindSection, doc: "Defaults for operations on clusters. Flags and API requests can override them."},
	{
		path: "maintenance.defragment", kind: kindSection,
		doc: "When to defragment a member. While the NOSPACE alarm is active, only `pause` applies, and for a scheduled run the sizes too.",
	},
	{path: "maintenance.defragment.min_gain", kind: kindSize, def: "64MiB", doc: "Minimum space that the defragmentation must free."},
	{path: "maintenance.defragment.min_quota_share", kind: kindNumber, def: "0", check: checkRatio, doc: "Minimum size of the database file, as a fraction of the space quota from 0 to 1."},
	{
		path: "maintenance.defragment.hours", kind: kindText, check: checkHours,
		doc: "Hours of the day when defragmentation is allowed, such as `22:00-05:30`, in the process's time zone. " +
			"If empty, defragmentation is always allowed.",
	},
	{path: "maintenance.defragment.pause", kind: kindDuration, def: "10s", check: durationWithin(0, time.Hour), doc: "Pause between members."},
}

// Hours is a time range within the day. The zero value is the whole day.
type Hours struct{ from, to time.Duration } // offsets from midnight; to < from if the range spans midnight

// ParseHours parses a range such as "22:00-05:30"; empty means the whole day.
func ParseHours(s string) (Hours, error) {
	h, err := parseHours(s)
	if err != nil {
		return h, fmt.Errorf("%s %w", Quote(s), err)
	}
	return h, nil
}

func parseHours(s string) (Hours, error) {
	if s == "" {
		return Hours{}, nil
	}
	from, to, _ := strings.Cut(s, "-")
	begin, errFrom := time.Parse("15:04", strings.TrimSpace(from))
	end, errTo := time.Parse("15:04", strings.TrimSpace(to))
	if errFrom != nil || errTo != nil {
		return Hours{}, errors.New("is not a time range such as 22:00-05:30")
	}
	h := Hours{sinceMidnight(begin), sinceMidnight(end)}
	if h.from == h.to {
		return Hours{}, errors.New("begins and ends at the same time: leave it empty for the whole day")
	}
	return h, nil
}

func checkHours(v any) error {
	_, err := parseHours(v.(string))
	return err
}

func sinceMidnight(t time.Time) time.Duration {
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute
}

// Contains reports whether t's time of day is within the range.
func (h Hours) Contains(t time.Time) bool {
	at := sinceMidnight(t)
	switch {
	case h == Hours{}:
		return true
	case h.from < h.to:
		return h.from <= at && at < h.to
	}
	return at >= h.from || at < h.to
}

// Next returns the first time after t at which the range starts, in t's time zone.
func (h Hours) Next(t time.Time) time.Time {
	year, month, day := t.Date()
	begin := time.Date(year, month, day, 0, int(h.from.Minutes()), 0, 0, t.Location())
	if begin.After(t) {
		return begin
	}
	return time.Date(year, month, day+1, 0, int(h.from.Minutes()), 0, 0, t.Location())
}

// overlaps reports whether the two ranges have any time of day in common.
func (h Hours) overlaps(other Hours) bool {
	var midnight time.Time
	return h.Contains(midnight.Add(other.from)) || other.Contains(midnight.Add(h.from))
}

// String formats the range in the syntax that ParseHours accepts.
func (h Hours) String() string {
	if h == (Hours{}) {
		return ""
	}
	clock := func(d time.Duration) string {
		return fmt.Sprintf("%02d:%02d", int(d.Hours()), int(d.Minutes())%60)
	}
	return clock(h.from) + "-" + clock(h.to)
}
