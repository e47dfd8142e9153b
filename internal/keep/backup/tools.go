package backup

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// A backupTool is another program that lists, dates and prunes backups by its own rules. Files that we write
// near its backups must not match those rules, which TestGuestChecksAreInvisibleToOtherBackupTools spells out
// in full.
type backupTool struct {
	name string
	// backup matches the path of one of its backups.
	backup *lazyregexp.Regexp
	// ownsDirectory is true if even a hidden file in a backup's directory on disk misleads the tool.
	ownsDirectory bool
	// hazardText describes what the tool does with a record named NAME.json. It is empty if moving the record
	// would not help.
	hazardText string
}

var (
	// Gardener accepts any suffix after the time in a name, but ignores names with a different prefix
	// (etcd-backup-restore, ParseSnapshot).
	gardener = &backupTool{
		name:       "Gardener",
		backup:     lazyregexp.New(`/(Full|Incr)-\d+-\d+-\d+(\.[^/]*)?$`),
		hazardText: "takes them for snapshots, and may try to restore one",
	}
	// k3s lists every file under its directory as a snapshot. Among the files with its configurable name
	// prefix, it keeps only the newest ones (pkg/etcd/snapshot.go). RKE2 uses the same code.
	k3s = &backupTool{
		name:          "k3s or RKE2",
		backup:        lazyregexp.New(`/([^/]+-[^/]+-1\d{9}|etcd-snapshot-1\d{9})(\.zip)?$`),
		ownsDirectory: true,
		hazardText:    "takes them for snapshots, and removes real snapshots in their place",
	}
	// OpenShift prunes directories, and dates each by the newest file in it (cluster-etcd-operator,
	// prune-backups).
	openShift = &backupTool{
		name:       "OpenShift",
		backup:     lazyregexp.New(`/snapshot_\d{4}-\d\d-\d\d_\d{6}[^/]*\.db$`),
		hazardText: "dates a backup by the newest file in its directory, and may remove newer backups first",
	}
	// kubespray prunes directories by their ctime, which changes irreversibly whenever an entry is added or
	// removed (roles/etcd/handlers/backup_cleanup.yml).
	kubespray = &backupTool{
		name:          "kubespray",
		backup:        lazyregexp.New(`/etcd-\d{4}-\d\d-\d\d_\d\d:\d\d:\d\d/[^/]+$`),
		ownsDirectory: true,
	}

	// Gardener comes first, because its names also match the k3s pattern.
	tools = []*backupTool{gardener, k3s, openShift, kubespray}
)

// k3sPrefixes are the default prefixes of the snapshot names that k3s prunes.
var k3sPrefixes = []string{"etcd-snapshot", "on-demand"}

// toolByName returns the tool whose naming scheme matches the backup, or nil.
func toolByName(backend Backend, name string) *backupTool {
	full := backend.Path(name)
	if isOnDisk(backend) {
		full = filepath.ToSlash(filepath.Join(realPath(filepath.Dir(full)), filepath.Base(full)))
	}
	if strings.HasSuffix(path.Dir(full), partSuffix) { // a copy in our own TempDir
		return nil
	}

	return lists.First(tools, func(t *backupTool) bool { return t.backup.MatchString(full) })
}

// toolOf returns the tool that a record next to the file would mislead, or nil. That is the tool that created
// the file, or k3s if the directory contains k3s snapshots.
func toolOf(ctx context.Context, backend Backend, name string) *backupTool {
	if t := toolByName(backend, name); t != nil {
		return t
	}

	// The access keys may not permit listing, so first check by name alone whether k3s would prune the object.
	hasK3sPrefix := slices.ContainsFunc(k3sPrefixes, func(prefix string) bool { return strings.HasPrefix(path.Base(name), prefix) })
	switch {
	case isOnDisk(backend):
	case hasK3sPrefix:
		return k3s
	case !IsGeneratedName(name): // the user chose this name, so the store is not listed
		return nil
	}

	files, _ := siblingFiles(ctx, backend, name) // If it cannot be listed, assume that it does not belong to k3s.
	if slices.ContainsFunc(files, func(f File) bool { return madeByK3s(backend, f.Name) }) {
		return k3s
	}
	return nil
}

// generatedName matches the names that ctl gives to the backups that it saves in a directory.
var generatedName = lazyregexp.New(`-\d{8}T\d{6}\.\d{3}Z\.db$`)

// IsGeneratedName reports whether ctl has chosen the name of a backup.
func IsGeneratedName(name string) bool { return generatedName.MatchString(name) }

func madeByK3s(backend Backend, name string) bool {
	return k3s.backup.MatchString("/"+name) && toolByName(backend, name) == k3s
}

// ToolOf returns the name of the program that treats a file on disk as one of its backups, such as "k3s or
// RKE2", or "" if no known program does.
func ToolOf(ctx context.Context, file string) string {
	at, name := Of(file)
	if t := toolOf(ctx, at, name); t != nil {
		return t.name
	}
	return ""
}

// WorkDirectory returns the default directory for unpacking and restoring a backup on disk. It is the
// backup's own directory, whose disk is known to be large enough. If another tool would mistake the temporary
// files there for backups, it is the system's temporary directory.
func WorkDirectory(ctx context.Context, file string) string {
	if ToolOf(ctx, file) != "" {
		return os.TempDir()
	}
	return filepath.Dir(file)
}

// realPath returns the absolute path with symbolic links resolved, so that every path to a directory leads to
// the same records.
func realPath(directory string) string {
	if absolute, err := filepath.Abs(directory); err == nil {
		directory = absolute
	}
	if resolved, err := filepath.EvalSymlinks(directory); err == nil {
		directory = resolved
	}
	return directory
}
