package sql

import (
	"context"
	"database/sql"
	"fmt"
)

// timescaleDB is the engine for TimescaleDB. It uses hypertables instead of partitions and compresses data
// after a day. It keeps our own rollup tables, because continuous aggregates cannot merge percentiles. SQL
// cannot decode those rollups, so there is also a continuous aggregate with hourly values for each member.
type timescaleDB struct{ *postgres }

func (*timescaleDB) name() string { return "timescaledb" }

func (t *timescaleDB) schema() [][]string {
	versions := postgresSchema("")
	versions[0] = append(versions[0], hypertable("etcd_points", 86400)...)
	return versions
}

func (t *timescaleDB) sums(l *rollupLevel) []string {
	statements := append([]string{sumsTable(l, "")}, hypertable(l.table, l.partitionLength)...)
	if l.step == hour {
		statements = append(statements, hourlyViewStatements...)
	}
	return statements
}

// isOverLimit reports whether err means that a transaction exceeded a server limit. TimescaleDB lets a
// transaction decompress at most 100,000 rows (timescaledb.max_tuples_decompressed_per_dml_transaction), and
// replacing one row decompresses up to 1000 rows of the same series.
func isOverLimit(err error) bool { return sqlState(err) == "53400" }

// splitIfOverLimit calls write with all items. If that exceeds the server's limit for a transaction, it retries with
// each half, recursively.
func splitIfOverLimit[T any](items []T, write func([]T) error) error {
	err := write(items)
	if half := len(items) / 2; half > 0 && isOverLimit(err) {
		err = splitIfOverLimit(items[:half], write)
		if err == nil {
			err = splitIfOverLimit(items[half:], write)
		}
	}
	return err
}

func hypertable(table string, chunk int64) []string {
	return []string{
		fmt.Sprintf(`SELECT create_hypertable('%s', 'at', chunk_time_interval => %d, if_not_exists => true)`, table, chunk),
		fmt.Sprintf(`ALTER TABLE %s SET (timescaledb.compress, timescaledb.compress_segmentby = 'series', timescaledb.compress_orderby = 'at')`, table),
	}
}

const hour = 3600

// hourlyViewStatements contains the statements that create the continuous aggregate for SQL users and Grafana. TimescaleDB
// refreshes the aggregate automatically. The refresh window is shorter than the retention of points, because
// a refresh would delete the hours whose points have expired.
var hourlyViewStatements = []string{
	`CREATE OR REPLACE FUNCTION etcd_now() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT extract(epoch FROM now())::bigint'`,
	`SELECT set_integer_now_func('etcd_points', 'etcd_now', replace_if_exists => true)`,
	`CREATE MATERIALIZED VIEW IF NOT EXISTS etcd_hourly WITH (timescaledb.continuous, timescaledb.materialized_only = false) AS
		SELECT time_bucket(3600::bigint, at) AS at, series, count(*) AS points, min(up) AS up_min, avg(up)::float8 AS up_avg,
			max(size) AS size_max, last(size, at) AS size_last, max(in_use) AS in_use_max, max(lag) AS lag_max,
			avg(rtt)::float8 AS rtt_avg, max(rtt) AS rtt_max, avg(fsync)::float8 AS fsync_avg, max(fsync) AS fsync_max
		FROM etcd_points GROUP BY 1, 2 WITH NO DATA`,
	fmt.Sprintf(`SELECT add_continuous_aggregate_policy('etcd_hourly', start_offset => %d::bigint, end_offset => %d::bigint,
		schedule_interval => interval '1 hour', if_not_exists => true)`, seconds(pointRetention)-hour, hour),
}

func (*timescaleDB) prepare(context.Context, *sql.DB, *rollupLevel, int64) error { return nil }

// expire drops whole chunks, and compresses those that no longer change.
func (*timescaleDB) expire(ctx context.Context, db *sql.DB, l *rollupLevel, before int64) error {
	tables := []string{l.table}
	if l.step == hour {
		tables = append(tables, "etcd_hourly")
	}
	for _, table := range tables {
		if done, err := execUnlessBusy(ctx, db, `SELECT drop_chunks($1::regclass, older_than => $2::bigint)`, table, before); err != nil || !done {
			return err
		}
	}
	old := before + l.retention - max(86400, 2*l.step)
	_, err := execUnlessBusy(ctx, db, `SELECT compress_chunk(c, if_not_compressed => true) FROM show_chunks($1::regclass, older_than => $2::bigint) c`, l.table, old)
	return err
}
