package api

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// removal has a plan to remove a member, which ends with err as soon as it is started.
type removal struct {
	bothChanged
	err error
}

func (removal) List() []ops.Job {
	job := changing("lab")
	job.ID, job.Plan.Operation = "J1", "remove_member"
	job.Plan.Steps = []ops.Step{{Member: "etcd-b"}, {}, {Member: "etcd-b"}}
	return []ops.Job{job}
}

func (r removal) StartThen(c config.Cluster, _, _ string, onDone func(error)) (ops.Job, error) {
	onDone(r.err)
	return changing(c.Name), nil
}

func TestAuditLogNamesOperationAndResult(t *testing.T) {
	t.Parallel()
	const subject = "remove_member J1 (etcd-b)"
	for want, err := range map[string]error{
		`"done","status":0,"reason":"` + subject + `"`:                  nil,
		`"failed","status":0,"reason":"` + subject + `: no leader"`:     errors.New("no leader"),
		`"failed","status":0,"reason":"` + subject + `: it was stopped`: context.Canceled,
	} {
		var log strings.Builder
		h, _ := closed(t, func(o *Options) {
			o.Operations, o.Auditor = removal{err: err}, NewAuditor(slog.New(slog.NewJSONHandler(&log, nil)), nil)
		})
		askBy(h, "lab-admin", http.MethodPost, "/api/v1/operations", there, `{"cluster":"lab","operation":"compact"}`)
		askBy(h, "lab-admin", http.MethodPost, "/api/v1/operations/J1/start", there, "")
		askBy(h, "lab-admin", http.MethodDelete, "/api/v1/operations/J1", there, "")

		listed := answerAs(t, h, "lab-admin", "/api/v1/audit")
		for _, entry := range []string{
			`"status":201,"reason":"compact `, `"status":202,"reason":"` + subject, `"status":204,"reason":"` + subject,
			`"user":"lab-admin","auth":"token","action":"remove_member","cluster":"lab","from":"192.0.2.1","outcome":` + want,
		} {
			if !strings.Contains(listed, entry) || !strings.Contains(log.String(), entry) {
				t.Errorf("the audit log lacks %s:\n%s\n%s", entry, listed, &log)
			}
		}
	}
}
