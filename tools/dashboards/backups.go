package main

// backupsTable returns a table of each cluster's backup state, using the same criteria as the three backup alerts.
func backupsTable() *panel {
	of := func(metric string) string { return clusterScope.gauge(perCluster, metric) }
	number, tested := of("etcd_monitor_snapshots"), of("etcd_monitor_snapshots_proven")
	newest, newestTested := of("etcd_monitor_snapshot_last_success_timestamp_seconds"), of("etcd_monitor_snapshot_last_proven_timestamp_seconds")
	maxAge := thresholdQuery("snapshot_max_age_seconds")

	state := column{
		title: "Backup",
		query: firstPerCluster(
			"("+of("etcd_monitor_snapshots_readable")+" == 0) + 3",
			"("+number+" == 0) + 2",
			compareToLimit("time() - "+newest, ">", maxAge),
			"-"+knownClusters()),
		mappings: mapValues(-1, "unknown", grey, 0, "recent", "green", 1, "TOO OLD", "orange", 2, "NONE", "orange", 3, "UNREADABLE", "orange"),
	}
	test := column{
		title: "Restore test",
		query: firstPerCluster(
			"("+tested+" == 0) + 3 and "+number+" > 0",
			"0 * ("+newestTested+" >= "+newest+")",
			"1 + "+compareToLimit("time() - "+newestTested, ">", "7 * "+maxAge)+" and "+newest),
		mappings: mapValues(0, "latest backup", "green", 1, "earlier backup", "blue", 2, "TOO LONG AGO", "orange", 3, "NONE", "orange"),
	}

	return table("Backups", "The newest backup of each cluster, and which one has passed a test restore. Unknown unless the backup location is configured.",
		[]column{{title: "Cluster", label: "cluster"}},
		state,
		column{title: "Age", query: "time() - " + newest, unit: "dtdurations"},
		column{title: "Size", query: of("etcd_monitor_snapshot_last_size_bytes"), unit: "bytes"},
		test,
		column{title: "Tested backup age", query: "time() - " + newestTested, unit: "dtdurations"},
		column{title: "Count", query: number, decimals: new(0)},
	).sortBy("Cluster").linkRunbooks("EtcdSnapshotTooOld", "EtcdSnapshotNeverTaken", "EtcdSnapshotUnproven")
}
