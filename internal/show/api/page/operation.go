package page

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

type operationRow struct {
	ops.Job

	Clock, Gain      string
	Planned, Running bool
	States           []string // state of each step; "" if it has not started
}

// maxShownOperations is the maximum number of operations that the page lists.
const maxShownOperations = 5

func operationRows(list []ops.Job, now time.Time) (rows []operationRow) {
	for place, job := range list[:min(len(list), maxShownOperations)] {
		row := operationRow{Job: job, Clock: formatTime(job.Created, now), Running: job.State == ops.Running, States: make([]string, len(job.Plan.Steps))}
		if job.State == ops.Planned {
			row.Planned = place == 0 && job.Plan.Allowed() // An older plan's button would be taken for the new one's.
			if now.Sub(job.Created) > ops.MaxPlanAge {
				row.State, row.Planned = "expired", false
			}
		}
		if r := job.Result; r != nil {
			for i := range min(len(r.Steps), len(row.States)) {
				row.States[i] = r.Steps[i].State
			}
			if r.Gained > 0 {
				row.Gain = display.Bytes(float64(r.Gained))
			}
		}
		rows = append(rows, row)
	}
	return rows
}
