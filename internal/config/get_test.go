package config

import "testing"

func TestGetPanicsOnWrongPathOrType(t *testing.T) {
	d := &document{keysByPath: byPath, settings: map[string]setting{"default_cluster": {value: "east"}}}
	if set, unset := get[string](d, "default_cluster"), get[string](d, "clusters[12].name"); set != "east" || unset != "" {
		t.Errorf("got %q and %q, want east and nothing", set, unset)
	}

	for name, read := range map[string]func(){
		"path": func() { get[string](d, "default_clutser") },
		"type": func() { get[bool](d, "default_cluster") },
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("it returned a value")
				}
			}()
			read()
		})
	}
}
