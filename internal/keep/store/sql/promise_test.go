package sql

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

var selected = regexp.MustCompile(` AS (\w+)(?:,|\s+FROM)`)

// TestPromise: users query the tables that docs/history.md names, and read exports.
func TestPromise(t *testing.T) {
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	tables := promise.Offer{}
	for _, table := range []string{"etcd_points", "etcd_series"} {
		var name, kind string
		ok(t, forEachRow(t.Context(), h.db, `SELECT name, type FROM pragma_table_info($1)`, []any{table}, []any{&name, &kind}, func() error {
			tables.Add(table+"."+name, kind)
			return nil
		}))
	}
	for _, statement := range hourlyViewStatements {
		if strings.Contains(statement, "VIEW IF NOT EXISTS etcd_hourly") {
			for _, m := range selected.FindAllStringSubmatch(statement, -1) {
				tables.Add("etcd_hourly."+m[1], "")
			}
		}
	}
	promise.Check(t, "tables", tables)
	exported := promise.Offer{}
	exported.AddJSON("line", line{})
	for _, name := range metricColumns {
		exported.Add("line.values."+name, "number")
	}
	promise.Check(t, "export", exported)
}
