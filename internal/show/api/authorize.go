package api

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// WebhookPath is the path to which Alertmanager sends alerts, relative to the route prefix.
const WebhookPath = "/api/v1/alerts/webhook"

// permission is the permission that a route requires before its handler runs. The default
// is permission to read everything.
type permission int

const (
	permReadAll    permission = iota // read every cluster, for data that cannot be filtered
	permRead                         // read at least one cluster; the handler sees only readable clusters
	permNone                         // no permission; for health probes and the login
	permChange                       // change at least one cluster; the handler checks the specific one
	permAudit                        // read the audit log
	permReload                       // reload the configuration; also allowed from this host without credentials
	permSendAlerts                   // send alerts; like permReload, and also allowed with the webhook token
	permProfile                      // use the profiler; like permReload, but only for admins if there are bindings
)

// rights are the permissions of the caller of a request.
type rights struct {
	caller      httpserver.Caller
	bindings    []config.Binding // the bindings that apply to the caller
	hasBindings bool             // whether any bindings are configured, even for other users
	canReadAll  bool             // the caller may read every cluster
}

type rightsKey struct{}

// rightsOf returns the permissions of the caller of r, or no permissions if the request context has none.
func rightsOf(r *http.Request) *rights {
	if may, ok := r.Context().Value(rightsKey{}).(*rights); ok {
		return may
	}
	return &rights{}
}

func newRights(access config.Access, c httpserver.Caller) *rights {
	may := &rights{caller: c, hasBindings: len(access.Bindings) > 0}
	may.canReadAll = access.Reading == config.Everybody || access.Reading == config.Authenticated && c.Known
	if !c.Known {
		return may
	}
	prefix := string(c.Method) + ":"
	for _, b := range access.Bindings {
		if slices.Contains(b.Users, prefix+c.Name) || slices.ContainsFunc(c.Groups, func(g string) bool { return slices.Contains(b.Groups, prefix+g) }) {
			may.bindings = append(may.bindings, b)
			may.canReadAll = may.canReadAll || b.All()
		}
	}
	return may
}

// hasRole reports whether the caller has the role on a cluster.
func (may *rights) hasRole(name string, labels map[string]string, role config.Role) bool {
	return slices.ContainsFunc(may.bindings, func(b config.Binding) bool { return b.Role.Includes(role) && b.Covers(name, labels) })
}

// hasRoleOnAny reports whether the caller has the role on at least one cluster.
func (may *rights) hasRoleOnAny(role config.Role) bool {
	return slices.ContainsFunc(may.bindings, func(b config.Binding) bool { return b.Role.Includes(role) })
}

// hasRoleOnAll reports whether the caller has the role on all clusters.
func (may *rights) hasRoleOnAll(role config.Role) bool {
	return slices.ContainsFunc(may.bindings, func(b config.Binding) bool { return b.Role.Includes(role) && b.All() })
}

// maxStreamDuration is the maximum duration of an authenticated caller's stream. Browsers then
// reconnect and authenticate again, without missing events.
const maxStreamDuration = 10 * time.Minute

// stillAuthorized returns a function that reports whether the caller of a stream still has its initial
// permissions. They are lost if a configuration change revokes them, or if an authenticated caller's stream
// exceeds maxStreamDuration.
func (a *api) stillAuthorized(initial *rights) func() bool {
	began := time.Now()
	var visible []string
	if !initial.canReadAll {
		visible = a.visibleClusters(initial)
	}

	return func() bool {
		now := newRights(a.Access(), initial.caller)
		// A restricted stream is bound to the clusters that were visible when it began, and a reload can change them.
		if !initial.canReadAll && !slices.Equal(a.visibleClusters(initial), visible) {
			return false
		}

		same := now.canReadAll || now.canReadAll == initial.canReadAll && reflect.DeepEqual(now.bindings, initial.bindings)
		return same && (!initial.caller.Known || time.Since(began) < maxStreamDuration)
	}
}

// require returns nil if granted is true, and otherwise a 401 or 403 error with the message what. The message
// must not reveal which clusters exist.
func (may *rights) require(granted bool, what string) error {
	if granted {
		return nil
	}
	if !may.caller.Known {
		return newProblem(http.StatusUnauthorized, "", "authentication required: %s", what)
	}
	return newProblem(http.StatusForbidden, "", "%s", what)
}

// authorize returns nil if the caller has the permission n.
func (a *api) authorize(r *http.Request, n permission) error {
	may := rightsOf(r)
	switch n {
	case permNone, permSendAlerts: // the alert receiver calls AuthorizeWebhook itself, so that it can count rejections
		return nil
	case permRead:
		return may.require(may.canReadAll || len(may.bindings) > 0, "read access must be granted in the configuration (api.auth)")
	case permChange:
		return a.requireOperatorOnAny(may)
	case permAudit:
		return may.require(may.hasRoleOnAny(config.Admin), "this request requires the admin role (api.auth.bindings)")
	case permProfile:
		if may.hasBindings {
			return may.require(may.hasRoleOnAll(config.Admin), "profiling requires the admin role on all clusters (api.auth.bindings)")
		}
		return httpserver.Authorize(r.Context())
	case permReload:
		return may.requireRoleOrTrusted(r.Context(), config.Admin)
	}
	return may.require(may.canReadAll, "this path shows all clusters, so it requires read access to all of them (api.auth)") // permReadAll
}

// requireRoleOrTrusted returns nil if the caller has the role on all clusters or passes httpserver.Authorize.
// If role bindings are configured, an authenticated user always needs the role, even on this host.
func (may *rights) requireRoleOrTrusted(ctx context.Context, role config.Role) error {
	if may.hasRoleOnAll(role) {
		return nil
	}
	if err := httpserver.Authorize(ctx); err != nil {
		return err
	}
	if may.hasBindings && may.caller.Method != httpserver.Anonymous && !may.caller.HasPathToken {
		return newProblem(http.StatusForbidden, "", "this request requires the %s role on all clusters (api.auth.bindings)", role)
	}
	return nil
}

// requireOperatorOnAny returns nil if the caller may change at least one cluster. Requests from this host get no special
// permission.
func (a *api) requireOperatorOnAny(may *rights) error {
	if !a.Settings.Admin {
		return newProblem(http.StatusForbidden, "writes_disabled", "changes and benchmarks are disabled; start etcd-monitor with --web.enable-admin-api to enable them")
	}
	return may.require(may.hasRoleOnAny(config.Operator), "changing a cluster requires the operator role (api.auth.bindings)")
}

// authorizeChange checks that the caller of r may change the named cluster, and adds the cluster to the audit record.
func (a *api) authorizeChange(r *http.Request, name string) error {
	if slices.Contains(a.Fleet.Names(), name) {
		auditRecordOf(r).Cluster = name
	}
	return a.requireOperatorOn(rightsOf(r), name)
}

// requireOperatorOn returns nil if the caller may change the named cluster. It assumes that the caller has
// read access to the cluster.
func (a *api) requireOperatorOn(may *rights, name string) error {
	if err := a.requireOperatorOnAny(may); err != nil {
		return err
	}
	c, ok := a.configOf(name)
	if !ok {
		return nil // the handler reports that the cluster does not exist
	}
	if err := may.require(may.hasRole(name, c.Labels, config.Operator), "changing this cluster requires the operator role (api.auth.bindings)"); err != nil {
		return err
	}
	if _, ok := c.ForOperations(); !ok {
		return newProblem(http.StatusForbidden, "no_operations", "operations are not enabled for this cluster; "+
			"see the operations section of its configuration")
	}
	return nil
}

// withAuthorization serves a route only to callers with its permission.
func (a *api) withAuthorization(rt *route) http.Handler {
	return a.sendingErrors(func(w http.ResponseWriter, r *http.Request) error {
		err := a.authorize(r, rt.permission)
		if err == nil {
			// Reject a malformed query. URL.Query would silently drop the malformed parameter, such as the
			// cluster name, and the handler would use the default.
			if _, malformed := url.ParseQuery(r.URL.RawQuery); malformed != nil && rt.permission != permNone {
				return newProblem(http.StatusBadRequest, "invalid_parameter", "the query string is malformed: percent-encode any '%%' or ';' in parameter values")
			}
			return rt.handler(w, r)
		}

		if rt.isPage && a.Login != nil && strings.Contains(r.Header.Get("Accept"), "text/html") {
			switch caller := rightsOf(r).caller; {
			case caller.Method == httpserver.ByOIDC:
				return a.Login.ShowForbidden(w, caller.Name)
			case !caller.Known:
				// Use RequestURI to keep the query, which selects the page's time range, and the escaping of
				// names in the path.
				http.Redirect(w, r, a.Prefix+httpserver.LoginPath+"?to="+url.QueryEscape(a.Prefix+r.URL.RequestURI()), http.StatusFound)
				return nil
			}
		}

		if refused, ok := errors.AsType[*httpserver.Error](err); ok {
			auditRecordOf(r).Reason = refused.Message
		}
		return err
	})
}

// AuthorizeWebhook decides whether a request may send alerts. It returns a code of 0 if so, and otherwise an HTTP
// status code and the reason. The caller needs the operator role or the webhook token; if there are no
// bindings, any authenticated caller is accepted. If neither a token nor authentication is configured, the
// request must come from this host.
func AuthorizeWebhook(r *http.Request) (code int, why string) {
	err := rightsOf(r).requireRoleOrTrusted(r.Context(), config.Operator)
	if err == nil {
		return 0, ""
	}
	refused, ok := errors.AsType[*httpserver.Error](err)
	if ok && (refused.Status != http.StatusForbidden || httpserver.Authorize(r.Context()) == nil) {
		auditRecordOf(r).Reason = refused.Message
		return refused.Status, refused.Message
	}
	return http.StatusForbidden, "without a token (alertmanager.webhook_token_file) or authentication (--web.config.file), " +
		"this request must come from this host, be addressed to localhost and not pass through a proxy"
}
