package config

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
)

// Backups configures the location and monitoring of a cluster's backups. The zero value means that no backups
// are configured.
type Backups struct {
	// Place is the location of the backups: a directory, a glob pattern, or an address in an object store.
	Place string
	// Foreign is true if the cluster's name has led to a Place that is not its own. Nothing may be saved or deleted there.
	Foreign bool
	Store   ObjectStore // connection settings, used if Place is in an object store
	// Watched is true if the serve command monitors the backups.
	Watched bool
	// Proven is true if a warning should be raised when no backup has recently passed a test restore.
	Proven bool
}

var backupKeys = []key{
	{path: "backup", kind: kindSection, doc: "Backup monitoring for all clusters."},
	{
		path: "backup.directory", kind: kindLocation, precondition: requireInheritedBackups,
		doc: "Directory containing the backups, or an address like `s3://bucket/prefix`. " +
			"With several clusters, each has a subdirectory named after it. A cluster can override this with `backups`.",
	},
	{path: "backup.max_age", kind: kindSeconds, derivedDefault: "the threshold", check: checkPositive, doc: "Maximum age of the latest backup. Use instead of `monitoring.thresholds.snapshot_max_age_seconds`."},
	{
		path: "backup.verify", kind: kindBool, def: "true", precondition: requireAll(requireBackupLocation, requireTrue("features.backup_monitoring")),
		doc: "Warn if no recent backup has passed a test restore.",
	},
}

// backups returns the backup settings of the cluster at path.
func (d *document) backups(path string) Backups {
	b := Backups{
		Place: cmp.Or(d.filename(path+".backups"), d.filename("backup.directory")), Store: d.objectStore(),
		Watched: get[bool](d, "features.backup_monitoring"), Proven: get[bool](d, "backup.verify"),
	}
	if b.Place == "" {
		return Backups{Store: b.Store} // the ctl command needs Store for s3:// addresses in its arguments
	}
	if d.hasValue(path+".backups") || !d.hasClusterList() {
		return b
	}

	name := get[string](d, path+".name")
	subdirectory := subdirectoryFor(name)
	if why := d.whyNoSubdirectory(name); why != "" {
		b.Foreign, subdirectory = true, name // Existing backups are there, so they are still monitored.
		d.warnUnusable(d.settings[path+".name"].origin, path+".name",
			"the name %s cannot be a subdirectory of backup.directory, because %s: set backups for this cluster, or rename it", Quote(name), why)
	}

	if IsObjectAddress(b.Place) {
		b.Place = strings.TrimSuffix(b.Place, "/") + "/" + subdirectory
	} else {
		b.Place = filepath.Join(b.Place, subdirectory)
	}
	return b
}

// whyNoSubdirectory returns "" if a cluster's name gives it a subdirectory of its own in backup.directory. A slash
// in the name separates directories.
func (d *document) whyNoSubdirectory(name string) string {
	subdirectory := subdirectoryFor(name)
	switch {
	case subdirectory == "" || slices.Contains(strings.Split(filepath.ToSlash(name), "/"), ".."):
		return "it leads to another directory"
	case strings.ContainsAny(name, "*?["):
		return "it would be read as a pattern"
	case name == subdirectory:
		return ""
	}

	for _, other := range d.clusterPaths() {
		otherName := get[string](d, other+".name")
		if otherName != name && subdirectoryFor(otherName) == subdirectory && !d.hasValue(other+".backups") {
			return "that of " + Quote(otherName) + " is the same"
		}
	}
	return ""
}

// subdirectoryFor returns a cluster's name as a clean, relative path with slashes.
func subdirectoryFor(name string) string {
	return strings.TrimPrefix(filepath.ToSlash(filepath.Clean("/"+strings.TrimLeft(name, "/"))), "/")
}

// applyBackupMaxAge copies backup.max_age to the snapshot_max_age_seconds threshold. The two keys are
// alternative ways to set the same limit.
func (d *document) applyBackupMaxAge() {
	const own, threshold = "backup.max_age", "monitoring.thresholds.snapshot_max_age_seconds"
	d.resolveAlternatives(threshold, own)
	if s, ok := d.settings[own]; ok {
		d.settings[threshold] = s
	}
}
