package backup

import (
	"path"
	"regexp"
	"strconv"
	"time"
)

var (
	// timeInName matches seconds or milliseconds since 1970, as k3s and Gardener write them, or
	// a date that may be followed by a time of day and a zone, in any separators.
	timeInName = regexp.MustCompile(`(?P<unix>1\d{9})(?:\d{3})?` + notADigit + `|` +
		`(?P<year>20\d\d)[-_.]?(?P<month>[01]\d)[-_.]?(?P<day>[0-3]\d)` +
		`(?:[-_T. ]?(?P<hour>[0-2]\d)[-:_.]?(?P<minute>[0-5]\d)(?:[-:_.]?(?P<second>[0-5]\d)(?:\.\d+)?)?(?P<zone>Z|[-+][01]\d:[0-5]\d|\+[01]\d[0-5]\d)?)?` + notADigit)

	// kubespray has the time in the name of the directory. In other directories, a time may as
	// well be part of the name of the cluster.
	kubesprayDirectory = regexp.MustCompile(`^etcd-\d{4}-\d\d-\d\d_\d\d:\d\d:\d\d$`)
)

const notADigit = `(?:\D|$)`

// maxZone is how far the time of a file and the one in its name can differ because of time
// zones and slow copies.
const maxZone = 15 * time.Hour

// firstEtcd is before all backups. A smaller number in a name is not a time.
var firstEtcd = time.Date(2016, 1, 1, 0, 0, 0, 0, time.UTC)

// TakenAt returns when a backup without a record was taken. That is the time of its file,
// unless the name has another one: copies get new times, and some network file systems
// have none. seen is when the file was first seen; it cannot be newer.
func TakenAt(f File, seen time.Time) time.Time {
	named, exact := lastTime(path.Base(f.Name))
	if directory := path.Base(path.Dir(f.Name)); named.IsZero() && kubesprayDirectory.MatchString(directory) {
		named, exact = lastTime(directory)
	}

	switch {
	case named.Before(firstEtcd):
	case exact && !named.After(seen):
		return named
	case !exact && f.Time.Sub(named).Abs() > maxZone && named.Before(seen.Add(maxZone)):
		return earlier(named, seen)
	}
	return earlier(f.Time, seen)
}

func earlier(a, b time.Time) time.Time {
	if a.After(b) {
		return b.UTC()
	}
	return a
}

// lastTime returns the last time in a name, because tools append it to the name of the node or
// cluster, which may hold another one. It is exact if its zone is known. The result is zero if
// there is none, or only a date, which is too coarse to replace the time of the file.
func lastTime(name string) (t time.Time, exact bool) {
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

// dated corrects the time in the record of another tool's backup. That time was not measured:
// earlier versions took it from the first date in the name, which may be that of the node.
func (r Record) dated(f File, seen time.Time) Record {
	if r.SavedByUs() {
		return r
	}

	named, exact := lastTime(path.Base(f.Name))
	if exact && named.After(firstEtcd) && !named.After(seen) {
		r.TakenAt = named
	}
	return r
}
