package api

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// judge validates every response of next against openapi.yaml. serve wraps every handler
// in it, so that no test can forget it.
type judge struct {
	t    *testing.T
	next http.Handler
}

var document = sync.OnceValue(func() *openapi3.T {
	doc, err := openapi3.NewLoader().LoadFromData(openAPI)
	if err != nil {
		panic(err)
	}
	return doc
})

// documented returns the path in openapi.yaml for a request.
var documented = sync.OnceValue(func() *http.ServeMux {
	mux := http.NewServeMux()
	for path := range document().Paths.Map() {
		mux.Handle(path, http.NotFoundHandler())
	}
	return mux
})

// tee records a response while it is sent.
type tee struct {
	http.ResponseWriter
	status int
	body   bytes.Buffer
}

func (t *tee) Unwrap() http.ResponseWriter { return t.ResponseWriter }

func (t *tee) WriteHeader(status int) {
	if t.status == 0 {
		t.status = status
	}
	t.ResponseWriter.WriteHeader(status)
}

func (t *tee) Write(b []byte) (int, error) {
	if t.status == 0 {
		t.status = http.StatusOK
	}
	t.body.Write(b)
	return t.ResponseWriter.Write(b)
}

func (j judge) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	answer := &tee{ResponseWriter: w}
	j.next.ServeHTTP(answer, r)
	path := r.URL.Path
	if i := strings.Index(path, "/api/"); i > 0 {
		path = path[i:] // there is a prefix
	}
	asked := *r.URL
	asked.Path = path
	_, pattern := documented().Handler(&http.Request{Method: http.MethodGet, URL: &asked})
	if err := conforms(document().Paths.Value(pattern), r.Method, answer); err != nil {
		j.t.Errorf("%s %s returned %d: %v\n%.2000s", r.Method, r.URL, answer.status, err, answer.body.String())
	}
}

// conforms returns an error if a response does not match openapi.yaml.
func conforms(path *openapi3.PathItem, method string, answer *tee) error {
	var operation *openapi3.Operation
	if path != nil {
		operation = path.GetOperation(strings.Replace(method, http.MethodHead, http.MethodGet, 1))
	}
	ref := document().Components.Responses["Error"] // for paths that are not in openapi.yaml
	switch {
	case operation != nil:
		if ref = operation.Responses.Status(answer.status); ref == nil {
			ref = operation.Responses.Default()
		}
	case answer.status < 400:
		return nil // a page, or OPTIONS
	}
	kind, _, err := mime.ParseMediaType(answer.Header().Get("Content-Type"))
	switch {
	case ref == nil:
		return fmt.Errorf("no such status is documented")
	case answer.body.Len() == 0 || operation == nil && !strings.HasPrefix(kind, "application/json"):
		return nil
	case err != nil:
		return err
	}
	media := ref.Value.Content[kind]
	if media == nil {
		return fmt.Errorf("%s is not documented", kind)
	}
	if kind != "application/json" || media.Schema.Ref == "" {
		return nil
	}
	body := io.Reader(bytes.NewReader(answer.body.Bytes()))
	if answer.Header().Get("Content-Encoding") == "gzip" {
		if body, err = gzip.NewReader(body); err != nil {
			return err
		}
	}
	var value any
	if err := json.NewDecoder(body).Decode(&value); err != nil {
		return err
	}
	if err := explained(value, ""); err != nil && answer.status < 400 {
		return err
	}
	return media.Schema.Value.VisitJSON(value, openapi3.MultiErrors())
}

// meaning has the fields in which null has a meaning, such as never or no end.
var meaning = []string{
	"last_leader_change", "last_change", "ends_at", "first_seen", "last_check", "ended", "progress", "report", "total_operations", "seconds_left", "result",
	"proven_at", "not_confirmed_since", "held_until",
}

// explained returns an error if a field is null without a reason.
func explained(value any, path string) error {
	switch v := value.(type) {
	case []any:
		for _, e := range v {
			if err := explained(e, path); err != nil {
				return err
			}
		}
	case map[string]any:
		reasons := fmt.Sprint(v["unavailable"])
		for name, field := range v {
			if field == nil && !slices.Contains(meaning, name) && !strings.Contains(reasons, "field:"+name+" ") && path != ".network_latency" {
				return fmt.Errorf("%s.%s is null without a reason", path, name)
			}
			if name == "report" {
				continue // in the format of the benchmark report
			}
			if err := explained(field, path+"."+name); err != nil {
				return err
			}
		}
	}
	return nil
}

// TestDocumentedRoutesMatchServedRoutes tests that openapi.yaml is valid, and has exactly the served routes.
func TestDocumentedRoutesMatchServedRoutes(t *testing.T) {
	t.Parallel()
	doc := document()
	if err := doc.Validate(t.Context()); err != nil {
		t.Error(err)
	}
	var served, listed []string
	for _, r := range newAPI(options(t, &stub{})).routes() {
		if !r.isPage {
			served = append(served, r.pattern)
		}
	}
	ids := map[string]bool{}
	for path, item := range doc.Paths.Map() {
		for method, o := range item.Operations() {
			listed = append(listed, method+" "+path)
			if ids[o.OperationID] || o.OperationID == "" || o.Summary == "" || len(o.Tags) != 1 || o.Responses.Len() == 0 {
				t.Errorf("%s %s lacks something, or its ID is taken: %+v", method, path, o)
			}
			ids[o.OperationID] = true
		}
	}
	slices.Sort(served)
	slices.Sort(listed)
	for _, route := range served {
		if !slices.Contains(listed, route) {
			t.Errorf("%s is not documented", route)
		}
	}
	for _, route := range listed {
		if !slices.Contains(served, route) {
			t.Errorf("%s is documented, but not served", route)
		}
	}
	for _, schema := range []string{"Figures", "MemberFigures"} {
		for _, f := range memberDataOf(&fleet.View{}, &cluster.Member{}).metrics() {
			if doc.Components.Schemas[schema].Value.Properties[f.name] == nil {
				t.Errorf("%s lacks %s", schema, f.name)
			}
		}
	}
}
