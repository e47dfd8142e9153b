package logs

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// etcd often exits before it logs its member ID. The code in this file prevents such a log from being counted
// as an additional member.

// mergeUnidentified attributes each log without a member ID to a member with the same name or the same series
// of rotated files.
func (ms *memberTracker) mergeUnidentified() {
	for _, m := range slices.Backward(ms.distinct()) {
		if m.id != "" {
			continue
		}

		candidates := slices.DeleteFunc(ms.distinct(), func(other *member) bool { return other == m || !m.isSameMemberAs(other) })
		if len(candidates) == 0 {
			continue
		}

		// A member that was replaced has had several IDs, so choose the candidate whose log ends closest in time.
		nearest := slices.MinFunc(candidates, func(a, b *member) int {
			return cmp.Compare(a.lastAt.Sub(m.lastAt).Abs(), b.lastAt.Sub(m.lastAt).Abs())
		})
		nearest.merge(m)
	}
}

// differ reports whether two values are both known, and are not the same.
func differ(a, b string) bool { return a != "" && b != "" && a != b }

// isSameMemberAs reports whether there is evidence that two logs come from the same member, and none to the contrary.
func (m *member) isSameMemberAs(other *member) bool {
	switch {
	case differ(m.name, other.name), differ(m.source, other.source), differ(m.clusterID, other.clusterID):
		return false
	case m.name == other.name && m.name != "" && m.name != "default":
		return true
	}
	return m.file != other.file && logSeriesPath(m.file) == logSeriesPath(other.file)
}

var (
	rotationSuffix   = lazyregexp.New(`\.log([.-][\d-]+)?(\.(gz|zst|bz2))?$`)
	podRestartSuffix = lazyregexp.New(`(_[^/]+/[^/]+)/\d+\.log$`)
)

// logSeriesPath returns the part of a path that stays the same when a log is rotated or the kubelet restarts a container.
func logSeriesPath(file string) string {
	file = rotationSuffix.ReplaceAllString(filepath.ToSlash(file), ".log")
	return podRestartSuffix.ReplaceAllString(file, "$1")
}

// merge merges other into m, so that its lines are reported under m.
func (m *member) merge(other *member) {
	other.mergedInto = m
	m.lines += other.lines
	m.voters = max(m.voters, other.voters)

	earlier, later := m, other
	if m.lastAt.After(other.lastAt) {
		earlier, later = other, m
	}
	m.name = cmp.Or(later.name, earlier.name)
	m.source = cmp.Or(later.source, earlier.source)
	m.clusterID = cmp.Or(later.clusterID, earlier.clusterID)
	m.paths = cmp.Or(later.paths, earlier.paths)
	m.processState = earlier.followedBy(later.processState)
}

// notesOnIdentity returns a note about logs that are identified only by file name and so may come from the
// same member.
func (ms *memberTracker) notesOnIdentity() (notes textList) {
	distinct := ms.distinct()
	var labels []string
	for _, m := range distinct {
		if cmp.Or(m.id, m.name, m.source) == "" {
			labels = append(labels, m.label)
		}
	}

	notes.addIf(len(labels) > 0 && len(distinct) > 1,
		"No member ID or name was found in "+display.List(labels)+", so several of the logs may be from the same member.")
	return notes
}
