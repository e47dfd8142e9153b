package promise

import (
	"cmp"
	"encoding"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// AddJSON adds the fields of a value as encoding/json writes them, with their types.
func (o Offer) AddJSON(name string, value any) { o.addJSON(name, reflect.TypeOf(value), nil) }

func (o Offer) addJSON(name string, t reflect.Type, within []reflect.Type) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	o.Add(name, jsonType(t))
	if slices.Contains(within, t) {
		return // a recursive type
	}
	within = append(within, t)
	switch jsonType(t) {
	case "list":
		o.addJSON(name+"[]", t.Elem(), within)
	case "object":
		if t.Kind() == reflect.Map {
			o.addJSON(name+".*", t.Elem(), within)
			return
		}
		for _, f := range reflect.VisibleFields(t) {
			field, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			if !f.IsExported() || field == "-" || f.Anonymous && field == "" || inTaggedEmbeddedStruct(t, f) {
				continue
			}
			o.addJSON(name+"."+cmp.Or(field, f.Name), f.Type, within)
		}
	}
}

// inTaggedEmbeddedStruct reports whether a promoted field belongs to an embedded struct with a json tag, which is
// encoded as a nested object.
func inTaggedEmbeddedStruct(t reflect.Type, f reflect.StructField) bool {
	for i := 1; i < len(f.Index); i++ {
		if t.FieldByIndex(f.Index[:i]).Tag.Get("json") != "" {
			return true
		}
	}
	return false
}

// jsonType returns the JSON type that values of type t are encoded as.
func jsonType(t reflect.Type) string {
	pointer := reflect.PointerTo(t)
	switch {
	case t == reflect.TypeFor[time.Time]():
		return "time"
	case t == reflect.TypeFor[display.Step](): // Its MarshalJSON keeps the fields.
		return "object"
	case t == reflect.TypeFor[json.RawMessage](), t.Kind() == reflect.Interface, pointer.Implements(reflect.TypeFor[json.Marshaler]()):
		return "any"
	case pointer.Implements(reflect.TypeFor[encoding.TextMarshaler]()), t.Kind() == reflect.String, t == reflect.TypeFor[[]byte]():
		return "string"
	}
	switch t.Kind() {
	case reflect.Bool:
		return "boolean"
	case reflect.Slice, reflect.Array:
		return "list"
	case reflect.Map, reflect.Struct:
		return "object"
	default:
		return "number"
	}
}

// AddJSONDocument adds the fields of a JSON document with their types, using the same names as AddJSON.
// It is meant for output whose Go type is not available. Fields already in the offer are left
// unchanged, including their nested fields. Null values have no type and are omitted.
func (o Offer) AddJSONDocument(name string, text []byte) error {
	var value any
	if err := json.Unmarshal(text, &value); err != nil {
		return err
	}

	if _, isMap := o[name+".*"]; isMap {
		return nil // map keys are data, not field names
	}
	if object, ok := value.(map[string]any); ok {
		maps.DeleteFunc(object, func(field string, _ any) bool { return o[name+"."+field] != "" })
	}
	o.addDecodedJSON(name, value)
	return nil
}

func (o Offer) addDecodedJSON(name string, value any) {
	if value == nil {
		return
	}
	o.Add(name, jsonType(reflect.TypeOf(value)))

	switch value := value.(type) {
	case []any:
		for _, element := range value {
			o.addDecodedJSON(name+"[]", element)
		}
	case map[string]any:
		for field, element := range value {
			o.addDecodedJSON(name+"."+field, element)
		}
	}
}
