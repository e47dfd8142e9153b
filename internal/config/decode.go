package config

import (
	"maps"
	"reflect"
	"slices"
	"strings"
)

// get returns the value at path, or the zero value if there is none.
func get[T any](d *document, path string) T {
	v, _ := d.settings[path].value.(T)
	return v
}

// decode returns the section at path as a struct. The tag of a field names its key, or its
// subsection, and may end with ",file" (see filename) or ",absolute" (see absolute). Fields
// without a tag, and those whose key has no value, are zero.
func decode[T any](d *document, path string) T {
	var section T
	d.fill(reflect.ValueOf(&section).Elem(), path)
	return section
}

func (d *document) fill(section reflect.Value, path string) {
	for field, to := range section.Fields() {
		name, option, _ := strings.Cut(field.Tag.Get("key"), ",")
		switch key := join(path, name); {
		case name == "":
		case to.Kind() == reflect.Struct:
			d.fill(to, key)
		case option == "file":
			to.SetString(d.filename(key))
		case option == "absolute":
			to.SetString(d.absolute(key))
		case d.settings[key].value != nil:
			to.Set(reflect.ValueOf(cloned(d.settings[key].value)).Convert(to.Type()))
		}
	}
}

// cloned copies lists and labels, because a File is immutable.
func cloned(v any) any {
	switch v := v.(type) {
	case []string:
		return slices.Clone(v)
	case map[string]string:
		return maps.Clone(v)
	}
	return v
}
