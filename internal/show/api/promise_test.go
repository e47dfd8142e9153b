package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// TestPromise: routes of released versions keep their parameters and the fields of
// their JSON. Other tests compare the responses with openapi.yaml.
func TestPromise(t *testing.T) {
	t.Parallel()
	o := options(t, &stub{})
	o.Dashboards, o.Login = true, new(httpserver.Login)
	routes := promise.Offer{}
	for _, r := range newAPI(o).routes() {
		routes.Add(r.pattern, "")
	}
	for path, item := range document().Paths.Map() {
		for method, operation := range item.Operations() {
			addOperation(routes, method+" "+path, operation)
		}
	}
	for name, schema := range document().Components.Schemas {
		addSchema(routes, "JSON "+name, schema.Value)
	}
	promise.Check(t, "routes", routes)
}

func addOperation(o promise.Offer, route string, operation *openapi3.Operation) {
	for _, p := range operation.Parameters {
		if p.Value.In == "query" {
			name := route + " ?" + p.Value.Name
			o.Add(name, shapeOf(p.Value.Schema)+optional(p.Value.Required))
			addWords(o, name, p.Value.Schema.Value)
		}
	}
	if operation.RequestBody != nil {
		for kind, media := range operation.RequestBody.Value.Content {
			o.Add(route+" accepts "+kind, shapeOf(media.Schema))
		}
	}
	for status, response := range operation.Responses.Map() {
		for kind, media := range response.Value.Content {
			o.Add(route+" returns "+status+" "+kind, shapeOf(media.Schema))
		}
	}
}

// addSchema adds the fields of an object, and of those inside it.
func addSchema(o promise.Offer, name string, s *openapi3.Schema) {
	addWords(o, name, s)
	if s.Items != nil && s.Items.Ref == "" {
		addSchema(o, name+"[]", s.Items.Value)
	}
	for field, ref := range s.Properties {
		o.Add(name+"."+field, shapeOf(ref)+optional(slices.Contains(s.Required, field)))
		if ref.Ref == "" {
			addSchema(o, name+"."+field, ref.Value)
		}
	}
}

func addWords(o promise.Offer, name string, s *openapi3.Schema) {
	for _, word := range s.Enum {
		if word != nil {
			o.Add(fmt.Sprintf("%s=%v", name, word), "")
		}
	}
}

func optional(required bool) string {
	if required {
		return ""
	}
	return ", optional"
}

// shapeOf returns the type of a value, or the name of its schema.
func shapeOf(ref *openapi3.SchemaRef) string {
	if ref == nil {
		return ""
	}
	if ref.Ref != "" {
		return ref.Ref[strings.LastIndex(ref.Ref, "/")+1:]
	}
	s := ref.Value
	shape := strings.Join(s.Type.Slice(), " or ")
	switch {
	case s.Type.Is("array"):
		shape = "list of " + shapeOf(s.Items)
	case s.AdditionalProperties.Schema != nil:
		shape = "mapping to " + shapeOf(s.AdditionalProperties.Schema)
	case s.Format != "":
		shape = s.Format
	}
	for _, one := range slices.Concat(s.AllOf, s.OneOf, s.AnyOf) {
		shape += shapeOf(one)
	}
	if s.Nullable {
		shape += ", nullable"
	}
	return shape
}
