package backup

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
)

// A Note explains why a file does not count as a backup, or why its content is unknown.
type Note struct {
	File   string // name of the file in the backend
	Reason Reason
	Text   string // human-readable reason, without the file name

	cause Reason // why a path that was skipped as Unreadable could not be read
}

// Reason is the kind of a [Note]. Its values are part of metrics and of the API.
type Reason string

// Reasons why a file does not count as a backup.
const (
	NoBackup     Reason = "no_backup"     // its content or its name shows that it is something else
	Incomplete   Reason = "incomplete"    // it is still being written or is truncated
	Damaged      Reason = "damaged"       // a test has shown that it cannot be restored
	Doubtful     Reason = "doubtful"      // its record says that the member's data may have been wrong
	NotSearched  Reason = "not_searched"  // it is hidden, or too deep in subdirectories
	Link         Reason = "link"          // it is a link to a file that was already listed
	Unreadable   Reason = "unreadable"    // it could not be read, and its name is not that of a backup
	OtherCluster Reason = "other_cluster" // its record has another cluster ID
	OtherName    Reason = "other_name"    // its record has the name of another cluster
	OtherHistory Reason = "other_history" // its revision does not fit the cluster's history
)

// Foreign reports whether the reason is that a backup belongs to another cluster.
func (r Reason) Foreign() bool { return r == OtherCluster || r == OtherName || r == OtherHistory }

// Misleading reports whether a file that is left out for this reason looks like a good backup, unlike a log.
func (r Reason) Misleading() bool { return r == Doubtful || r.Foreign() }

// Reasons why a file could not be read.
const (
	Denied   Reason = "denied"
	Archived Reason = "archived"
	Sealed   Reason = "sealed" // it is encrypted, or compressed in a way that we cannot unpack
	Failed   Reason = "failed"
	NoRecord Reason = "record" // its record is unreadable, so its test status is unknown
)

// unreadNote returns a note for an error that occurred while reading a file.
func unreadNote(name string, err error) Note {
	n := Note{File: name, Reason: Failed, Text: err.Error()}
	switch {
	case errors.Is(err, ErrArchived):
		n.Reason = Archived
	case errors.Is(err, fs.ErrPermission):
		n.Reason = Denied
	}
	return n
}

// A Group summarises the notes that have the same reason.
type Group struct {
	First Note
	Count int
}

// Groups groups notes by reason. The result is sorted by reason.
func Groups(notes []Note) []Group {
	var all []Group
	for _, n := range notes {
		i := slices.IndexFunc(all, func(g Group) bool { return g.First.Reason == n.Reason })
		if i < 0 {
			i, all = len(all), append(all, Group{First: n})
		}
		all[i].Count++
	}
	slices.SortFunc(all, func(a, b Group) int { return strings.Compare(string(a.First.Reason), string(b.First.Reason)) })
	return all
}
