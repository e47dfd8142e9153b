package api

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Auditor records who changed what, and which changes were rejected.
type Auditor struct {
	log     *slog.Logger // nil to log nothing
	changes *store.Audit
	// anonymousLimiter rate-limits log lines about unauthenticated callers, because any client can cause an
	// unlimited number of them.
	anonymousLimiter *rate.Limiter
}

// NewAuditor returns an Auditor that keeps changes in memory, persists them to k and writes them to log. Both
// log and k may be nil.
func NewAuditor(log *slog.Logger, k store.Keeper) *Auditor {
	return &Auditor{log: log, changes: store.NewAudit(time.Now(), k), anonymousLimiter: rate.NewLimiter(1, 20)}
}

// Kept returns the in-memory audit log.
func (a *Auditor) Kept() *store.Audit { return a.changes }

// isReadOnly reports whether a method changes nothing.
func isReadOnly(method string) bool {
	return method == http.MethodGet || method == http.MethodHead || method == http.MethodOptions
}

// Refused records a request that the server rejected before it reached a route.
func (a *Auditor) Refused(r *http.Request, e *httpserver.Error) {
	if isReadOnly(r.Method) {
		return
	}
	c := newAuditRecord(r, r.Method+" "+truncate(r.URL.Path))
	c.Outcome, c.Status, c.Reason = outcomeOf(e.Status), e.Status, e.Message
	a.record(r.Context(), c)
}

// Ended records the result of a change that ran in the background.
func (a *Auditor) Ended(c store.Change) { a.record(context.Background(), &c) }

func (a *Auditor) record(ctx context.Context, c *store.Change) {
	a.changes.Add(*c)
	if a.log == nil || c.User == "" && !a.anonymousLimiter.Allow() {
		return
	}
	level := slog.LevelInfo
	if c.Outcome == store.Refused {
		level = slog.LevelWarn
	}
	a.log.Log(ctx, level, "change", "user", c.User, "auth", c.Way, "action", c.Action, "cluster", c.Cluster, "from", c.From,
		"outcome", string(c.Outcome), "status", c.Status, "reason", c.Reason, "request_id", c.Request)
}

type auditRecordKey struct{}

// newAuditRecord returns a new audit record for a request.
func newAuditRecord(r *http.Request, action string) *store.Change {
	caller := httpserver.CallerOf(r.Context())
	c := &store.Change{Time: time.Now().UTC(), Action: action, From: httpserver.HostOf(r.RemoteAddr)}
	if caller.Known {
		c.User, c.Way = caller.Name, string(caller.Method)
	}
	return c
}

// auditRecordOf returns the audit record of a request. If the request is not audited, it returns a throwaway
// record, so that callers need no nil check.
func auditRecordOf(r *http.Request) *store.Change {
	if c, ok := r.Context().Value(auditRecordKey{}).(*store.Change); ok {
		return c
	}
	return &store.Change{}
}

// audited wraps next to record the outcome of requests that change something. Notifications from Alertmanager
// do not change a cluster, so they are recorded only if they are rejected.
func (a *api) audited(pattern string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := newAuditRecord(r, pattern)
		answer := &httpserver.Recorder{ResponseWriter: w}
		defer func() { // deferred, so that aborted requests are recorded too
			c.Status, c.Outcome, c.Request = answer.Status, outcomeOf(answer.Status), w.Header().Get(requestIDHeader)
			if c.Outcome != store.Refused && pattern == "POST "+WebhookPath {
				return
			}
			a.Auditor.record(r.Context(), c)
		}()
		next.ServeHTTP(answer, r.WithContext(context.WithValue(r.Context(), auditRecordKey{}, c)))
	})
}

// resultAuditor returns a function that records how the job that r starts has ended. The entry for the request
// itself says only that the job was accepted.
func (a *api) resultAuditor(w http.ResponseWriter, r *http.Request, job *ops.Job) func(error) {
	c := newAuditRecord(r, job.Plan.Operation)
	c.Cluster, c.Reason, c.Request = job.Cluster, describeJob(job), w.Header().Get(requestIDHeader)

	return func(err error) {
		c.Time, c.Outcome = time.Now().UTC(), store.Done
		if err != nil {
			c.Outcome = store.Failed
			c.Reason += ": " + ops.FailureMessage(err)
		}
		a.Auditor.Ended(*c)
	}
}

// describeJob returns the operation, the ID and the members of a job. The audit log outlives the job, so the
// ID alone would not do.
func describeJob(job *ops.Job) string {
	text := job.Plan.Operation + " " + job.ID
	if members := job.Plan.Members(); len(members) > 0 {
		text += " (" + strings.Join(members, ", ") + ")"
	}
	return text
}

// outcomeOf maps an HTTP status to an audit outcome. A status of 0 means that no response was sent.
func outcomeOf(status int) store.Outcome {
	switch {
	case status == http.StatusUnauthorized, status == http.StatusForbidden, status == http.StatusMisdirectedRequest:
		return store.Refused
	case status >= 200 && status < 400:
		return store.Done
	}
	return store.Failed
}

// changeJSON is a change in the audit log.
type changeJSON struct {
	Time      time.Time     `json:"time"`
	User      string        `json:"user"`
	Auth      string        `json:"auth"`
	Action    string        `json:"action"`
	Cluster   string        `json:"cluster"`
	From      string        `json:"from"`
	Outcome   store.Outcome `json:"outcome"`
	Status    int           `json:"status"`
	Reason    string        `json:"reason"`
	RequestID string        `json:"request_id"`
}

// auditLog lists the most recent changes, newest first. An admin of only some clusters sees only the changes
// to those clusters.
func (a *api) auditLog(q *apiRequest) (any, error) {
	limit := q.intParam("limit", 100, 1000)
	may, list := rightsOf(q.Request), []changeJSON{}
	administered := map[string]bool{}
	for _, c := range a.Fleet.Configs() {
		administered[c.Name] = may.hasRole(c.Name, c.Labels, config.Admin)
	}

	// Memory and the archive overlap, so remove duplicates. The latest changes are only in memory, and older
	// ones only in the archive.
	seen := map[changeJSON]bool{}
	collect := func(c store.Change) {
		line := changeJSON{
			Time: toUTCMillis(c.Time), User: c.User, Auth: c.Way, Action: c.Action, Cluster: c.Cluster, From: c.From,
			Outcome: c.Outcome, Status: c.Status, Reason: c.Reason, RequestID: c.Request,
		}
		if !seen[line] && (may.hasRoleOnAll(config.Admin) || administered[c.Cluster]) {
			seen[line] = true
			list = append(list, line)
		}
	}
	for _, c := range a.Auditor.changes.List() {
		collect(c)
	}

	inMemory := len(list)
	err := scanArchive(q, store.RecordFilter{Kind: store.ChangeKind, Before: time.Now()}, false, inMemory, func(c store.Change) (done bool) {
		collect(c)
		return len(list)-inMemory == limit
	})
	if err != nil {
		return nil, err
	}

	slices.SortStableFunc(list, func(a, b changeJSON) int { return b.Time.Compare(a.Time) })
	list = list[:min(len(list), limit)]
	return counted("changes", list), nil
}
