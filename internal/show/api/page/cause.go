package page

import (
	"fmt"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// causeRow is a probable cause of a slow cluster.
type causeRow struct {
	diagnose.Cause
	Ago string // when it was last seen; "" within the last minute
}

func causeRows(causes []diagnose.Cause, now time.Time) []causeRow {
	var rows []causeRow
	for _, c := range causes {
		row := causeRow{Cause: c}
		if age := now.Sub(c.Time); age >= time.Minute {
			row.Ago = fmt.Sprintf("last seen %d min ago", int(age.Minutes()))
		}
		rows = append(rows, row)
	}
	return rows
}
