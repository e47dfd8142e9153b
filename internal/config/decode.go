package config

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// get returns the value at path, or the zero value if the key is not set. It panics if the key does not exist
// or its type is not T. Both are programming errors that no input can cause.
func get[T any](d *document, path string) T {
	value := d.settings[path].value
	if value == nil && d.keysByPath[listIndex.ReplaceAllLiteralString(path, "[]")] == nil {
		panic("config: there is no key " + path)
	}

	v, ok := value.(T)
	if value != nil && !ok {
		panic(fmt.Sprintf("config: %s is a %T, not a %T", path, value, v))
	}
	return v
}

// listIndex matches a list index in a path, such as the [0] in clusters[0].name.
var listIndex = lazyregexp.New(`\[\d+\]`)

// decode returns the section at path as a struct. Each field's "key" tag names a key or a subsection, and may
// end with ",file" (see filename) or ",absolute" (see absolutePath). Fields that have no tag, or whose key is
// not set, keep their zero value.
func decode[T any](d *document, path string) T {
	var section T
	d.decodeStruct(reflect.ValueOf(&section).Elem(), path)
	return section
}

func (d *document) decodeStruct(section reflect.Value, path string) {
	for field, to := range section.Fields() {
		name, option, _ := strings.Cut(field.Tag.Get("key"), ",")
		switch key := joinPath(path, name); {
		case name == "":
		case to.Kind() == reflect.Struct:
			d.decodeStruct(to, key)
		case option == "file":
			to.SetString(d.filename(key))
		case option == "absolute":
			to.SetString(d.absolutePath(key))
		case d.settings[key].value != nil:
			to.Set(reflect.ValueOf(cloneValue(d.settings[key].value)).Convert(to.Type()))
		}
	}
}

// cloneValue returns a copy of v if it is a list or a label map, so that callers cannot modify the immutable File.
func cloneValue(v any) any {
	switch v := v.(type) {
	case []string:
		return slices.Clone(v)
	case map[string]string:
		return maps.Clone(v)
	}
	return v
}
