package backup

import (
	"context"
	"path"
	"path/filepath"
	"strings"
)

const (
	// HiddenDirectory holds the hidden records in an object store. k3s keeps its own metadata
	// there, and lists every other object as a snapshot.
	HiddenDirectory = ".metadata"
	// outsideDirectory is a neighbour of the directories whose records it holds.
	outsideDirectory = ".etcd-monitor"
)

// A location is where the record of a backup may be. There are three:
//
//   - beside: NAME.json, for the backups that we save. Scripts read it.
//   - hidden: .NAME.json, or .metadata/.NAME.json in an object store, for the backups of others.
//   - outside: ../.etcd-monitor/DIRECTORY/NAME.json, if a tool owns the whole directory.
type location struct {
	backend Backend
	name    string
}

func (l location) String() string { return l.backend.Path(l.name) }

// onDisk is implemented by [Directory].
type onDisk interface{ isOnDisk() }

func (Directory) isOnDisk() {}

func beside(backend Backend, name string) location { return location{backend, name + RecordSuffix} }

func hidden(backend Backend, name string) location {
	directory, base := path.Split(name)
	if _, local := backend.(onDisk); !local {
		directory += HiddenDirectory + "/"
	}
	return location{backend, directory + "." + base + RecordSuffix}
}

func outside(backend Backend, name string) location {
	parent, directory := filepath.Split(realPath(filepath.Dir(backend.Path(name))))
	return location{Directory{root: filepath.Join(parent, outsideDirectory, directory)}, path.Base(name) + RecordSuffix}
}

// locations returns where to look for the record of a backup. Earlier versions always wrote it
// beside the backup, so that one is the oldest if there are several.
func locations(backend Backend, name string) []location {
	if _, local := backend.(onDisk); local {
		return []location{outside(backend, name), hidden(backend, name), beside(backend, name)}
	}
	return []location{hidden(backend, name), beside(backend, name)}
}

// safeLocation returns where a record does not mislead the tool, which is nil if it is unknown.
func safeLocation(backend Backend, name string, t *tool) location {
	if _, local := backend.(onDisk); local && t != nil && t.ownsDirectory {
		return outside(backend, name)
	}
	return hidden(backend, name)
}

// ownLocation returns where to write the record of a backup that we save.
func ownLocation(ctx context.Context, backend Backend, name string) location {
	if t := toolOf(ctx, backend, name); t != nil {
		return safeLocation(backend, name, t)
	}
	return beside(backend, name)
}

// Described returns the name of the backup that a file describes, if its name is that of a
// record.
func Described(name string) (backup string, isRecord bool) {
	backup, isRecord = strings.CutSuffix(name, RecordSuffix)
	if !isRecord {
		return name, false
	}

	directory, base := path.Split(backup)
	base, isHidden := strings.CutPrefix(base, ".")
	if isHidden && path.Base(directory) == HiddenDirectory {
		directory = strings.TrimSuffix(directory, HiddenDirectory+"/")
	}
	return directory + base, true
}
