// Package sql stores history in a database: an SQLite file, PostgreSQL, or
// TimescaleDB. All of them get the same statements; [engine] has the differences.
//
// New data wait in a bounded queue, from which one goroutine writes. So a slow,
// full or unavailable database holds up nothing else. The keys of rows are
// derived from their content. A write whose outcome is unknown can therefore be
// repeated, and several processes can monitor the same clusters.
//
// The tables:
//
//	etcd_series         a number for each cluster, and for each of its members
//	etcd_points         their values at each point in time, kept for two days
//	etcd_sums_60 ...    the same, summed up per minute, hour and day; see store.Sum
//	etcd_unsummed       the steps still to be summed up, or again after late points
//	etcd_records        events, alerts, changes, benchmarks, backups and revision marks, as JSON
//	etcd_schema         the version of this schema
package sql
