package config

import (
	"path/filepath"
	"strings"
)

// Backups say where a cluster's backups are and what is expected of them. The zero value means that
// none are configured.
type Backups struct {
	// Place is a directory, a pattern that matches files, or an address in an object store.
	Place string
	Store ObjectStore // how to reach that
	// Watched says whether serve monitors the backups.
	Watched bool
	// Proven says whether to warn if no backup has been verified by a test restore recently.
	Proven bool
}

var backupKeys = []key{
	{path: "backup", kind: kindSection, doc: "Backup monitoring for all clusters."},
	{
		path: "backup.directory", kind: kindLocation, needs: lackingBackups,
		doc: "Directory containing the backups, or an address like `s3://bucket/prefix`. " +
			"With several clusters, each has a subdirectory named after it. A cluster can override this with `backups`.",
	},
	{path: "backup.max_age", kind: kindSeconds, derived: "the threshold", check: positive, doc: "Maximum age of the latest backup. Use instead of `monitoring.thresholds.snapshot_max_age_seconds`."},
	{
		path: "backup.verify", kind: kindBool, def: "true", needs: every(someBackups, on("features.backup_monitoring")),
		doc: "Warn if no recent backup has passed a test restore.",
	},
}

// backups reads the location of the backups of the cluster at path.
func (d *document) backups(path string) Backups {
	location, all := d.filename(path+".backups"), d.filename("backup.directory")
	switch {
	case location != "":
	case all == "":
		return Backups{Store: d.objectStore()} // for addresses that are given to ctl
	case d.hasClusterList() && IsObjectAddress(all):
		location = strings.TrimSuffix(all, "/") + "/" + get[string](d, path+".name")
	case d.hasClusterList():
		location = filepath.Join(all, get[string](d, path+".name"))
	default:
		location = all
	}
	return Backups{Place: location, Store: d.objectStore(), Watched: get[bool](d, "features.backup_monitoring"), Proven: get[bool](d, "backup.verify")}
}

// applyBackupMaxAge copies backup.max_age to the threshold that it is an alternative to.
func (d *document) applyBackupMaxAge() {
	const own, threshold = "backup.max_age", "monitoring.thresholds.snapshot_max_age_seconds"
	d.resolveAlternatives(threshold, own)
	if s, ok := d.settings[own]; ok {
		d.settings[threshold] = s
	}
}
