package backup

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A tool is another program that lists, dates and prunes backups by rules of its own. What we
// write near its backups must escape those rules; TestGuestChecksAreInvisibleToOtherBackupTools has them in full.
type tool struct {
	name string
	// backup matches the path of one of its backups.
	backup *regexp.Regexp
	// ownsDirectory is true if, on disk, even a hidden file in the directory of a backup misleads it.
	ownsDirectory bool
	// danger says what the tool does with a record NAME.json. It is empty if moving the record
	// would do no good.
	danger string
}

var (
	// Gardener ignores whatever follows the time in a name, but also a name with another
	// beginning (etcd-backup-restore, ParseSnapshot).
	gardener = &tool{
		name:   "Gardener",
		backup: regexp.MustCompile(`/(Full|Incr)-\d+-\d+-\d+(\.[^/]*)?$`),
		danger: "takes them for snapshots, and may try to restore one",
	}
	// k3s lists every file below its directory as a snapshot, and keeps the newest of those whose
	// names have its prefix, which users can choose (pkg/etcd/snapshot.go). RKE2 uses that code.
	k3s = &tool{
		name:          "k3s or RKE2",
		backup:        regexp.MustCompile(`/([^/]+-[^/]+-1\d{9}|etcd-snapshot-1\d{9})(\.zip)?$`),
		ownsDirectory: true,
		danger:        "takes them for snapshots, and removes real snapshots in their place",
	}
	// OpenShift prunes directories, and dates each by the newest file in it (cluster-etcd-operator,
	// prune-backups).
	openShift = &tool{
		name:   "OpenShift",
		backup: regexp.MustCompile(`/snapshot_\d{4}-\d\d-\d\d_\d{6}[^/]*\.db$`),
		danger: "dates a backup by the newest file in its directory, and may remove newer backups first",
	}
	// kubespray prunes directories by their ctime, which every new or removed entry changes for
	// good (roles/etcd/handlers/backup_cleanup.yml).
	kubespray = &tool{
		name:          "kubespray",
		backup:        regexp.MustCompile(`/etcd-\d{4}-\d\d-\d\d_\d\d:\d\d:\d\d/[^/]+$`),
		ownsDirectory: true,
	}

	// The names of Gardener would also match k3s.
	tools = []*tool{gardener, k3s, openShift, kubespray}
)

// k3sPrefixes begin the names that k3s prunes unless it was given others.
var k3sPrefixes = []string{"etcd-snapshot", "on-demand"}

// toolByName returns the tool that gives its backups such names, or nil.
func toolByName(backend Backend, name string) *tool {
	full := backend.Path(name)
	if _, local := backend.(onDisk); local {
		full = filepath.ToSlash(filepath.Join(realPath(filepath.Dir(full)), filepath.Base(full)))
	}
	if strings.HasSuffix(path.Dir(full), partSuffix) { // a copy in our own TempDir
		return nil
	}

	for _, t := range tools {
		if t.backup.MatchString(full) {
			return t
		}
	}
	return nil
}

// toolOf returns the tool that would be misled by a record beside a file, or nil. That is the
// one that made the file, or k3s if the file is among its snapshots.
func toolOf(ctx context.Context, backend Backend, name string) *tool {
	if t := toolByName(backend, name); t != nil {
		return t
	}

	if _, local := backend.(onDisk); local {
		entries, _ := os.ReadDir(filepath.Dir(backend.Path(name))) // a directory that only allows writing is not that of k3s
		if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return madeByK3s(backend, path.Join(path.Dir(name), e.Name())) }) {
			return k3s
		}
		return nil
	}

	// Access keys may be allowed to write only, so the name alone must protect what k3s keeps.
	if slices.ContainsFunc(k3sPrefixes, func(prefix string) bool { return strings.HasPrefix(path.Base(name), prefix) }) {
		return k3s
	}
	if !generatedName.MatchString(name) { // an exact name needs no listing
		return nil
	}
	files, _ := backend.List(ctx) // if the store has failed, saving the backup reports it
	if slices.ContainsFunc(files, func(f File) bool { return path.Dir(f.Name) == path.Dir(name) && madeByK3s(backend, f.Name) }) {
		return k3s
	}
	return nil
}

// generatedName matches the names that ctl gives to the backups that it saves in a directory.
var generatedName = regexp.MustCompile(`-\d{8}T\d{6}\.\d{3}Z\.db$`)

func madeByK3s(backend Backend, name string) bool {
	return k3s.backup.MatchString("/"+name) && toolByName(backend, name) == k3s
}

// ToolOf returns the name of the program that takes a file on disk for one of its backups, such
// as "k3s or RKE2", or "" if we know none.
func ToolOf(ctx context.Context, file string) string {
	at, name := Of(file)
	if t := toolOf(ctx, at, name); t != nil {
		return t.name
	}
	return ""
}

// WorkDirectory returns where to unpack and restore a backup on disk unless the user names a
// directory. That is its own, whose disk is known to be large enough, but not if another tool
// would take the temporary files for backups.
func WorkDirectory(ctx context.Context, file string) string {
	if ToolOf(ctx, file) != "" {
		return os.TempDir()
	}
	return filepath.Dir(file)
}

// realPath returns an absolute path without links, so that all ways to a directory lead to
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
