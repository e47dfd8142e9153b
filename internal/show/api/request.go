package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// maxObservationAge is the maximum age of the observation in a response.
const maxObservationAge = time.Second

// maxBodyBytes is the maximum size of the body of a request, in bytes.
const maxBodyBytes = 64 << 10

// apiRequest is a request to the API. Its methods parse the parameters and record the first error. A handler
// must call validateParams before it changes anything.
type apiRequest struct {
	*http.Request
	api        *api
	params     url.Values
	readParams map[string]bool
	err        *problem
	observedAt time.Time // start of the oldest observation in the response; zero for none
}

func (a *api) newRequest(r *http.Request) *apiRequest {
	return &apiRequest{Request: r, api: a, params: r.URL.Query(), readParams: map[string]bool{}}
}

func (q *apiRequest) rejectParam(name, format string, args ...any) {
	if q.err == nil {
		q.err = invalidParameter(name, "parameter "+name+" "+format, args...)
	}
}

// validateParams returns the first error in the parameters. An unknown parameter is an error, because ignoring it
// would give a response that the caller does not expect.
func (q *apiRequest) validateParams() error {
	if q.err != nil {
		return q.err
	}
	for _, name := range slices.Sorted(maps.Keys(q.params)) {
		if !q.readParams[name] {
			return invalidParameter(truncate(name), "this path does not support one of the parameters")
		}
	}
	return nil
}

// truncate shortens remote input for use in messages.
func truncate(s string) string { return strings.ToValidUTF8(display.Truncate(s, 64, ""), "\uFFFD") }

// stringParam returns a parameter that may be given once; "" if it is missing.
func (q *apiRequest) stringParam(name string) string {
	q.readParams[name] = true
	if n := len(q.params[name]); n > 1 {
		q.rejectParam(name, "is given %d times", n)
	}
	return q.params.Get(name)
}

// listParam returns the values of a parameter that may be repeated, or be a comma-separated
// list. If allowed is not empty, other values are errors.
func (q *apiRequest) listParam(name string, allowed ...string) []string {
	list := q.listParamKeeping(name, nil)
	if slices.ContainsFunc(list, func(w string) bool { return !matchesFilter(allowed, w) }) {
		q.rejectParam(name, "must be one of %s", strings.Join(allowed, ", "))
	}
	return list
}

// listParamKeeping is like listParam, but does not split a value that is one of whole, although it has a comma.
func (q *apiRequest) listParamKeeping(name string, whole []string) (list []string) {
	q.readParams[name] = true
	for _, value := range q.params[name] {
		if slices.Contains(whole, value) {
			list = append(list, value)
		} else {
			list = append(list, strings.FieldsFunc(value, func(r rune) bool { return r == ',' })...)
		}
	}

	if len(list) > 100 {
		q.rejectParam(name, "has more than 100 values")
		return nil
	}
	return list
}

// matchesFilter reports whether a filter contains a value. An empty filter selects all.
func matchesFilter(filter []string, v string) bool {
	return len(filter) == 0 || slices.Contains(filter, v)
}

// enumParam returns a parameter with one of the allowed values; the first is the default.
func (q *apiRequest) enumParam(name string, allowed ...string) string {
	v := cmp.Or(q.stringParam(name), allowed[0])
	if !slices.Contains(allowed, v) {
		q.rejectParam(name, "must be one of %s", strings.Join(allowed, ", "))
	}
	return v
}

// intParam returns a positive integer parameter, capped at limit, or def if the parameter is missing.
func (q *apiRequest) intParam(name string, def, limit int) int {
	v := q.stringParam(name)
	if v == "" {
		return def
	}
	n, err := strconv.ParseUint(v, 10, 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) || n == 0 {
		q.rejectParam(name, "must be a positive integer")
	}
	return int(min(n, uint64(limit)))
}

func (q *apiRequest) boolParam(name string) bool { return q.enumParam(name, "false", "true") == "true" }

// durationParam returns a duration such as 90s, 1h30m or 30d.
func (q *apiRequest) durationParam(name string, def time.Duration) time.Duration {
	v := q.stringParam(name)
	if v == "" {
		return def
	}
	d, err := config.ParseDuration(v)
	if err != nil || d <= 0 || d > 10*366*24*time.Hour {
		q.rejectParam(name, "must be a duration such as 90s or 1h30m")
	}
	return d
}

// timeParam returns a time in RFC 3339 or Unix seconds; zero if it is missing.
func (q *apiRequest) timeParam(name string) time.Time {
	v := q.stringParam(name)
	if v == "" {
		return time.Time{}
	}
	if t, err := time.Parse(time.RFC3339, v); err == nil {
		return t
	}
	seconds, err := strconv.ParseFloat(v, 64)
	if err != nil || !(seconds >= 0 && seconds < 1e11) { // also false for NaN
		q.rejectParam(name, "must be a time such as 2026-01-31T12:00:00Z or 1769860800")
		return time.Time{}
	}
	return time.UnixMilli(int64(seconds * 1000))
}

// cluster returns the name of the requested cluster: from the path, from the parameter,
// or the default.
func (q *apiRequest) cluster() string {
	if name := q.PathValue("cluster"); name != "" {
		return name
	}
	return cmp.Or(q.stringParam("cluster"), q.api.DefaultCluster())
}

// clusters returns the clusters named in the path or in the "cluster" parameter; an empty result means all
// clusters. An unknown name is an error, because an empty response would suggest that all is well.
func (q *apiRequest) clusters() []string {
	configured := q.api.Fleet.Names()
	names := q.listParamKeeping("cluster", configured)
	if name := q.PathValue("cluster"); name != "" {
		names = []string{name}
	}
	if q.err == nil && slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(configured, name) }) {
		q.err = q.unknownClusterError()
	}
	return names
}

// view returns a recent View of the requested cluster.
func (q *apiRequest) view() (fleet.View, error) {
	return q.checkView(q.api.Fleet.RecentView(q.Context(), q.cluster(), maxObservationAge))
}

// withView adapts a handler that needs the View of the requested cluster. f must not read query parameters:
// if the cluster does not exist, f is not called, and its unread parameters would be reported as unsupported.
func withView(f func(*apiRequest, *fleet.View) (any, error)) func(*apiRequest) (any, error) {
	return func(q *apiRequest) (any, error) {
		view, err := q.view()
		if err != nil {
			return nil, err
		}
		return f(q, &view)
	}
}

// freshView returns the requested cluster, from an observation that begins after the call.
func (q *apiRequest) freshView() (fleet.View, error) {
	view, err := q.checkView(q.api.Fleet.View(q.Context(), q.cluster()))
	q.observedAt = time.Time{} // prevents caching, because the next caller also needs a fresh observation
	return view, err
}

// checkView returns an API error if the observation failed, is stuck or has not happened yet. Otherwise it
// records the observation time for caching and returns v.
func (q *apiRequest) checkView(v fleet.View, err error) (fleet.View, error) {
	if err != nil {
		return v, q.mapError(err)
	}
	if v.Verdict.QuorumUnknown == cluster.UnknownStuck {
		return v, newProblem(http.StatusServiceUnavailable, "not_ready", "etcd-monitor is stuck and has no recent observation of the cluster").withRetryAfter(time.Second)
	}
	if v.Verdict.Start.IsZero() {
		return v, newProblem(http.StatusServiceUnavailable, "not_ready", "the cluster has not been observed yet").withRetryAfter(time.Second)
	}
	q.noteObservation(v)
	return v, nil
}

// noteObservation records that the response is based on v, so that it is not cached for longer than v is fresh.
func (q *apiRequest) noteObservation(v fleet.View) {
	if q.observedAt.IsZero() || v.Verdict.Start.Before(q.observedAt) {
		q.observedAt = v.Verdict.Start
	}
}

// mapError converts an error from the fleet package to an API error.
func (q *apiRequest) mapError(err error) error {
	if errors.Is(err, fleet.ErrUnknownCluster) {
		return q.unknownClusterError()
	}
	return err
}

// unknownClusterError returns the 404 error for an unknown cluster. It does not echo the requested name, which is
// untrusted input.
func (q *apiRequest) unknownClusterError() *problem {
	return newProblem(http.StatusNotFound, "unknown_cluster", "there is no cluster with this name").withDetail("clusters", q.api.Fleet.Names())
}

// parseBody decodes the JSON request body into body. name points to the body's cluster field; if that is
// empty, it is filled from the path, the query or the default cluster.
func (q *apiRequest) parseBody(w http.ResponseWriter, body any, name *string) error {
	if err := readJSON(w, q.Request, body); err != nil {
		return err
	}
	if *name == "" {
		*name = q.cluster()
	}
	return q.validateParams()
}

// readJSON parses a body strictly: a single object without unknown or duplicate keys.
func readJSON(w http.ResponseWriter, r *http.Request, into any) error {
	if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != "application/json" || r.Header.Get("Content-Encoding") != "" {
		return newProblem(http.StatusUnsupportedMediaType, "", "the body must be uncompressed application/json")
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBodyBytes))
	if err != nil {
		if _, large := errors.AsType[*http.MaxBytesError](err); large {
			return newProblem(http.StatusRequestEntityTooLarge, "", "the body is larger than 64 KiB")
		}
		return newProblem(http.StatusBadRequest, "", "the body is incomplete")
	}
	if err := strictJSON(body, into); err != nil {
		return newProblem(http.StatusBadRequest, "invalid_body", "%s", err)
	}
	return nil
}

// strictJSON decodes one object without unknown or duplicate keys. encoding/json would
// use the last duplicate, but a proxy may have checked the first.
func strictJSON(body []byte, into any) error {
	if !bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) {
		return errors.New("the body must be one JSON object")
	}
	err := jsonv2.Unmarshal(body, into, json.DefaultOptionsV1(), jsonv2.RejectUnknownMembers(true), jsontext.AllowDuplicateNames(false))
	if err != nil {
		return fmt.Errorf("invalid request body: %w", err)
	}
	return nil
}
