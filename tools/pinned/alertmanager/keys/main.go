// Command keys lists the keys of Alertmanager's configuration, one path a line, with the type of its value.
// etcd-monitor checks files against this list. Linking Alertmanager's own parser would bring in the clients
// of all its services, and add 4.3 MB to the binary and 3.6 MB to memory.
package main

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/prometheus/alertmanager/config"
	"github.com/prometheus/alertmanager/timeinterval"
)

// shared are sections that stand in many places.
var shared = []string{"http_config", "tls_config"}

func main() {
	keys := map[string]string{}
	walk(keys, "", reflect.TypeFor[config.Config](), nil)
	for _, k := range slices.Sorted(maps.Keys(keys)) {
		fmt.Println(k, keys[k])
	}
}

// walk notes the keys of a type at path. "[]" is an element of a list, "*" any key
// of a mapping, "**" anything; a type within itself, as routes are, is not followed again.
func walk(keys map[string]string, path string, t reflect.Type, within []reflect.Type) {
	// Alertmanager reads this type through a private one, so its fields do not show its keys.
	if t == reflect.TypeFor[timeinterval.TimeRange]() {
		keys[path+".start_time"], keys[path+".end_time"] = "text", "text"
		return
	}

	switch t.Kind() {
	case reflect.Pointer:
		walk(keys, path, t.Elem(), within)
	case reflect.Slice, reflect.Array:
		keys[path+"[]"] = describe(t.Elem())
		walk(keys, path+"[]", t.Elem(), within)
	case reflect.Map:
		keys[path+".*"] = describe(t.Elem())
		walk(keys, path+".*", t.Elem(), within)
	case reflect.Interface:
		keys[path+".**"] = "any"
	case reflect.Struct:
		if !slices.Contains(within, t) {
			walkFields(keys, path, t, append(within, t))
		}
	}
}

func walkFields(keys map[string]string, path string, t reflect.Type, within []reflect.Type) {
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		switch {
		case name == "-", !f.IsExported(), name == "" && options == "":
		case strings.Contains(options, "inline"):
			walk(keys, path, f.Type, within)
		default:
			key := strings.TrimPrefix(path+"."+name, ".")
			keys[key] = describe(f.Type)
			if slices.Contains(shared, name) { // the same wherever it stands
				key = name
			}
			walk(keys, key, f.Type, within)
		}
	}
}

// describe names the YAML value from which Alertmanager reads a type. It adds "secret" for the types that
// Alertmanager hides on its status page.
func describe(t reflect.Type) string {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if strings.HasPrefix(t.Name(), "Secret") {
		return valueType(t) + " secret"
	}
	return valueType(t)
}

func valueType(t reflect.Type) string {
	isBuiltIn := t.PkgPath() == ""

	switch kind := t.Kind(); {
	case kind == reflect.Interface, t.Name() == "JiraFieldConfig": // The latter is a text or a mapping.
		return "any"
	case strings.HasSuffix(t.Name(), "URL") && strings.Contains(t.PkgPath(), "alertmanager"):
		return "url"
	case kind == reflect.Slice:
		return "list"
	case kind == reflect.Map, hasKeys(t):
		return "mapping"
	case kind == reflect.Bool:
		return "boolean"
	case isBuiltIn && reflect.Zero(t).CanInt(), isBuiltIn && reflect.Zero(t).CanUint():
		return "integer"
	}
	return "text"
}

func hasKeys(t reflect.Type) bool {
	if t.Kind() != reflect.Struct {
		return false
	}
	isKey := func(f reflect.StructField) bool { return f.Tag.Get("yaml") != "" }
	return t == reflect.TypeFor[timeinterval.TimeRange]() || slices.ContainsFunc(slices.Collect(t.Fields()), isKey)
}
