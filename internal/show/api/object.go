package api

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"math"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// object is a JSON object that keeps the order of its fields. openapi.yaml has their types, and the tests compare
// every response with it.
type object []field

// field is a value with its name. If the value is unknown, it is null and has a reason.
type field struct {
	name       string
	value      any
	whyUnknown string
}

// MarshalJSONTo implements json.MarshalerTo.
func (o object) MarshalJSONTo(e *jsontext.Encoder) error {
	if err := e.WriteToken(jsontext.BeginObject); err != nil {
		return err
	}
	for _, f := range o {
		if err := e.WriteToken(jsontext.String(f.name)); err != nil {
			return err
		}
		if err := json.MarshalEncode(e, f.value); err != nil {
			return err
		}
	}
	return e.WriteToken(jsontext.EndObject)
}

// known returns a field that needs no explanation, even if it is null.
func known(name string, value any) field { return field{name: name, value: value} }

// nullable returns a field whose value may be unknown.
func nullable[T any](name string, o cluster.Opt[T], whyUnknown string) field {
	if value, ok := o.Get(); ok {
		return known(name, value)
	}
	return field{name: name, whyUnknown: whyUnknown}
}

// nullableFinite is like nullable, for numbers that may be infinite, which JSON cannot express.
func nullableFinite(name string, o cluster.Opt[float64], whyUnknown string) field {
	if v, ok := o.Get(); ok && (math.IsInf(v, 0) || math.IsNaN(v)) {
		return field{name: name, whyUnknown: "there is no limit"}
	}
	return nullable(name, o, whyUnknown)
}

// unknownField explains why a field of a response is null.
type unknownField struct {
	Field  string `json:"field"`
	Reason string `json:"reason"`
}

// unknownFields lists the fields whose value is unknown. Their names get the prefix.
func (o object) unknownFields(prefix string) []unknownField {
	list := []unknownField{}
	for _, f := range o {
		if f.value == nil {
			list = append(list, unknownField{prefix + f.name, f.whyUnknown})
		}
	}
	return list
}

// withReasons returns an object of the fields, and of "unavailable", which explains the unknown ones.
func withReasons(fields ...field) object {
	return append(fields, known("unavailable", object(fields).unknownFields("")))
}

// counted returns the response for a list.
func counted[T any](name string, list []T, more ...field) object {
	return append(object{known(name, orEmpty(list)), known("count", len(list))}, more...)
}
