package backup

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
)

// A Note says why a file does not count as a backup, or why its content is unknown.
type Note struct {
	File   string // its name in the backend
	Reason Reason
	Text   string // the same for people, without the name

	cause Reason // why it could not be read, if a directory is left out for that
}

// Reason is the kind of a [Note]. Its values are part of metrics and of the API.
type Reason string

// Why a file is left out.
const (
	NoBackup     Reason = "no_backup"     // its content or its name shows that it is something else
	Incomplete   Reason = "incomplete"    // it is still being written, or was cut off
	NotSearched  Reason = "not_searched"  // it is hidden, or too deep in subdirectories
	Link         Reason = "link"          // it is another name of a file that was looked at
	Unreadable   Reason = "unreadable"    // it could not be read, and its name is not that of a backup
	OtherCluster Reason = "other_cluster" // its record has another cluster ID
	OtherName    Reason = "other_name"    // its record has the name of another cluster
	OtherHistory Reason = "other_history" // its revision does not fit those of the cluster
)

// Foreign reports whether the reason is that a backup belongs to another cluster.
func (r Reason) Foreign() bool { return r == OtherCluster || r == OtherName || r == OtherHistory }

// Why a file could not be read.
const (
	Denied   Reason = "denied"
	Archived Reason = "archived"
	Sealed   Reason = "sealed" // it is encrypted, or compressed in a way that we cannot unpack
	Failed   Reason = "failed"
	NoRecord Reason = "record" // its record could not be read, so it may have been tested or not
)

// unreadNote describes an error of reading a file.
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

// A Group has the notes with one reason.
type Group struct {
	First Note
	Count int
}

// Groups summarizes notes, ordered by reason.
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
