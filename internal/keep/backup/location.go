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
	// outsideDirectory is the name of a directory that holds the records for its sibling directories.
	outsideDirectory = ".etcd-monitor"
)

// A location is a place where the record of a backup may be stored. There are three:
//
//   - beside: NAME.json, for backups that etcd-monitor saves. Scripts read this file.
//   - hidden: .NAME.json, or .metadata/.NAME.json in an object store, for other tools' backups, or if NAME.json is taken.
//   - outside: ../.etcd-monitor/DIRECTORY/NAME.json, if another tool owns the whole directory.
type location struct {
	backend Backend
	name    string
}

func (l location) String() string { return l.backend.Path(l.name) }

// isOnDisk reports whether a backend is a [Directory], or embeds one.
func isOnDisk(backend Backend) bool {
	_, is := backend.(interface{ onDisk() })
	return is
}

func (Directory) onDisk() {}

func besideLocation(backend Backend, name string) location {
	return location{backend, name + RecordSuffix}
}

func hiddenLocation(backend Backend, name string) location {
	directory, base := path.Split(name)
	if !isOnDisk(backend) {
		directory += HiddenDirectory + "/"
	}
	return location{backend, directory + "." + base + RecordSuffix}
}

func outsideLocation(backend Backend, name string) location {
	parent, directory := filepath.Split(realPath(filepath.Dir(backend.Path(name))))
	return location{Directory{root: filepath.Join(parent, outsideDirectory, directory)}, path.Base(name) + RecordSuffix}
}

// locations returns the possible locations of a backup's record, in order of precedence. The location beside
// the backup comes last, because earlier versions always wrote there, so a record in any other location is
// newer.
func locations(backend Backend, name string) []location {
	if isOnDisk(backend) {
		return []location{outsideLocation(backend, name), hiddenLocation(backend, name), besideLocation(backend, name)}
	}
	return []location{hiddenLocation(backend, name), besideLocation(backend, name)}
}

// safeLocation returns a location where a record does not mislead the tool t. t is nil if the tool is unknown.
func safeLocation(backend Backend, name string, t *backupTool) location {
	if isOnDisk(backend) && t != nil && t.ownsDirectory {
		return outsideLocation(backend, name)
	}
	return hiddenLocation(backend, name)
}

// ownLocation returns where to write the record of a backup that we save.
func ownLocation(ctx context.Context, backend Backend, name string) location {
	if t := toolOf(ctx, backend, name); t != nil {
		return safeLocation(backend, name, t)
	}
	if besideLocation(backend, name).checkVacant(ctx) != nil {
		return hiddenLocation(backend, name)
	}
	return besideLocation(backend, name)
}

// DescribedBackup returns the name of the backup that a record file describes. isRecord is false if name is not the
// name of a record.
func DescribedBackup(name string) (backup string, isRecord bool) {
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
