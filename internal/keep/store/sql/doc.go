// Package sql stores history in a database: an SQLite file, PostgreSQL or TimescaleDB. All three
// share the same statements, apart from the differences in [engine].
//
// New data wait in a bounded queue that a single goroutine writes to the database, so a slow, full
// or unavailable database blocks nothing else. The keys of rows are derived from their content. A
// write whose outcome is unknown can therefore be retried, and several processes can monitor the
// same clusters.
//
// A table of rollups stays in use after storage.rollups has changed, and an import adds the tables that
// it needs. Their rows are read, exported and expired like the others, and are rolled up into the first
// configured level whose step is a multiple of theirs.
//
// The tables are:
//
//	etcd_series         a series ID for each cluster and for each of its members
//	etcd_points         their values at each point in time, kept for two days
//	etcd_sums_60 ...    rollups of those values per minute, hour and day; see store.Sum
//	etcd_unsummed       the steps that must be rolled up, for the first time or after late points
//	etcd_records        events, alerts, changes, benchmarks, backups, periods, marks and memories, as JSON
//	etcd_schema         the version of this schema
package sql
