// Command keys lists the keys that Alertmanager knows in its configuration, a path
// each: what `etcd-monitor check alertmanager` takes for spelled right without
// linking Alertmanager's clients of all the services there are, which would add 4.3 MB to
// the binary and 3.6 MB to memory. Types of values are left to amtool check-config.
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
	keys := map[string]bool{}
	walk(keys, "", reflect.TypeFor[config.Config](), nil)
	for _, k := range slices.Sorted(maps.Keys(keys)) {
		fmt.Println(k)
	}
}

// walk notes the keys of a type at path. "[]" is an element of a list, "*" any key
// of a mapping, "**" anything; a type within itself, as routes are, is not followed again.
func walk(keys map[string]bool, path string, t reflect.Type, within []reflect.Type) {
	// Alertmanager reads this type through a private one, so its fields do not show its keys.
	if t == reflect.TypeFor[timeinterval.TimeRange]() {
		keys[path+".start_time"], keys[path+".end_time"] = true, true
		return
	}

	switch t.Kind() {
	case reflect.Pointer:
		walk(keys, path, t.Elem(), within)
	case reflect.Slice, reflect.Array:
		walk(keys, path+"[]", t.Elem(), within)
	case reflect.Map:
		keys[path+".*"] = true
		walk(keys, path+".*", t.Elem(), within)
	case reflect.Interface:
		keys[path+".**"] = true
	case reflect.Struct:
		if slices.Contains(within, t) {
			return
		}
		for i := range t.NumField() {
			f := t.Field(i)
			name, options, _ := strings.Cut(f.Tag.Get("yaml"), ",")
			switch {
			case name == "-", !f.IsExported(), name == "" && options == "":
			case strings.Contains(options, "inline"):
				walk(keys, path, f.Type, append(within, t))
			default:
				key := strings.TrimPrefix(path+"."+name, ".")
				keys[key] = true
				if slices.Contains(shared, name) { // the same wherever it stands
					key = name
				}
				walk(keys, key, f.Type, append(within, t))
			}
		}
	}
}
