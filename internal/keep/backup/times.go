package backup

import (
	"path"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

var (
	// timeInName matches a Unix time in seconds or milliseconds, as k3s and Gardener write it, or a date with
	// an optional time of day and time zone. Various separators are accepted.
	timeInName = lazyregexp.New(`(?P<unix>1\d{9})(?:\d{3})?` + notADigit + `|` +
		`(?P<year>20\d\d)[-_.]?(?P<month>[01]\d)[-_.]?(?P<day>[0-3]\d)` +
		`(?:[-_T. ]?(?P<hour>[0-2]\d)[-:_.]?(?P<minute>[0-5]\d)(?:[-:_.]?(?P<second>[0-5]\d)(?:\.\d+)?)?(?P<zone>Z|[-+][01]\d:[0-5]\d|\+[01]\d[0-5]\d)?)?` + notADigit)

	// kubesprayDirectory matches the directories of kubespray, which puts the backup time in the directory
	// name. A time in any other directory name could just as well be part of the cluster name.
	kubesprayDirectory = lazyregexp.New(`^etcd-\d{4}-\d\d-\d\d_\d\d:\d\d:\d\d$`)
)

const notADigit = `(?:\D|$)`

// maxZoneOffset is the largest difference between a file's modification time and the time in its name that time
// zones and slow copying can explain.
const maxZoneOffset = 15 * time.Hour

// earliestBackupTime is earlier than any backup. A number in a name that gives an earlier time is not a timestamp.
var earliestBackupTime = time.Date(2016, 1, 1, 0, 0, 0, 0, time.UTC)

// TakenAt estimates when a backup without a record was taken. It uses the modification time unless the name
// contains a different time, because copying resets modification times and some network file systems do not
// keep them. The result is never later than seen, the time when the file was first seen.
func TakenAt(f File, seen time.Time) time.Time {
	named, exact := timeOfName(f.Name)
	switch {
	case named.IsZero():
	case exact && !named.After(seen):
		return named
	case !exact && f.Time.Sub(named).Abs() > maxZoneOffset && named.Before(seen.Add(maxZoneOffset)):
		return earlier(named, seen)
	}
	return earlier(f.Time, seen)
}

// timeOfName returns the time that the path of a backup states, or zero. exact is true if the time zone is known.
func timeOfName(name string) (named time.Time, exact bool) {
	named, exact = lastTimeInName(path.Base(name))
	if directory := path.Base(path.Dir(name)); named.IsZero() && kubesprayDirectory.MatchString(directory) {
		named, exact = lastTimeInName(directory)
	}

	if named.Before(earliestBackupTime) {
		return time.Time{}, false
	}
	return named, exact
}

// isDatedByFile reports whether only the modification time dates a backup, so that a copy would look new.
func isDatedByFile(name string) bool {
	named, _ := timeOfName(name)
	return named.IsZero()
}

func earlier(a, b time.Time) time.Time {
	if a.After(b) {
		return b.UTC()
	}
	return a
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// lastTimeInName returns the last timestamp in a name. Tools append the backup time to the node or cluster name,
// which may contain a timestamp too. exact is true if the time zone is known. The result is zero if the name
// contains no timestamp, or only a date, which is too coarse to replace the modification time.
func lastTimeInName(name string) (t time.Time, exact bool) {
	var last []string
	for i := 0; i < len(name); i++ {
		if !isDigit(name[i]) || i > 0 && isDigit(name[i-1]) {
			continue
		}
		if at := timeInName.FindStringIndex(name[i:]); at != nil && at[0] == 0 {
			last = timeInName.FindStringSubmatch(name[i:])
		}
	}
	if last == nil {
		return time.Time{}, false
	}
	part := func(group string) string { return last[timeInName.SubexpIndex(group)] }

	if seconds, err := strconv.ParseInt(part("unix"), 10, 64); err == nil {
		return time.Unix(seconds, 0).UTC(), true
	}

	text, layout := part("year")+part("month")+part("day")+part("hour")+part("minute"), "200601021504"
	if part("second") != "" {
		text, layout = text+part("second"), layout+"05"
	}
	switch zone := part("zone"); len(zone) {
	case len("Z"), len("+01:00"):
		text, layout, exact = text+zone, layout+"Z07:00", true
	case len("+0100"):
		text, layout, exact = text+zone, layout+"Z0700", true
	}
	t, err := time.Parse(layout, text)
	return t.UTC(), exact && err == nil
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// withCorrectedTime returns r with TakenAt corrected if r describes another tool's backup. For such backups
// TakenAt is only an estimate, and earlier versions of etcd-monitor took it from the first date in the file
// name, which may be part of the node name.
func (r Record) withCorrectedTime(f File, seen time.Time) Record {
	if r.SavedByUs() {
		return r
	}

	named, exact := lastTimeInName(path.Base(f.Name))
	if exact && named.After(earliestBackupTime) && !named.After(seen) {
		r.TakenAt = named
	}
	return r
}
