package config

import (
	"reflect"
	"strings"
	"testing"
)

// Every tag names a key of the table, whose values fit into the field.
func TestStructTagsMatchKeyTable(t *testing.T) {
	holds := map[*kind][]any{
		kindText: {"", Role("")}, kindFile: {""}, kindWord: {""}, kindSecret: {Secret("")}, kindBool: {false},
		kindInt: {0, int64(0), 0.0}, kindNumber: {0.0}, kindSize: {int64(0)}, kindDuration: {day},
		kindList: {[]string{}}, kindMap: {map[string]string{}}, kindSecrets: {map[string]Secret{}},
	}
	var visit func(section reflect.Type, path string)
	visit = func(section reflect.Type, path string) {
		for field := range section.Fields() {
			name, option, _ := strings.Cut(field.Tag.Get("key"), ",")
			switch k := byPath[joinPath(path, name)]; {
			case name == "":
			case k == nil:
				t.Errorf("%s.%s: there is no key %s", section, field.Name, joinPath(path, name))
			case k.kind == kindSection:
				visit(field.Type, k.path)
			case (option == "file") != (k.kind == kindFile) && k.kind != kindText, option != "" && option != "file" && option != "absolute":
				t.Errorf("%s.%s: %s is a %s, but has the option %q", section, field.Name, k.path, k.kind.name, option)
			default:
				fits := false
				for _, v := range holds[k.kind] {
					fits = fits || reflect.TypeOf(v) == field.Type
				}
				if !fits {
					t.Errorf("%s.%s: a %s cannot hold a %s", section, field.Name, field.Type, k.kind.name)
				}
			}
		}
	}
	for path, section := range map[string]any{
		"etcd": Cluster{}, "etcd.operations": Operations{}, "alerts": Alerts{},
		"api": API{}, "api.cors": CORS{}, "api.auth": Identity{}, "api.auth.bindings[]": Binding{},
		"monitoring.probe": Probe{}, "monitoring.history": History{}, "logging": Logging{},
		"benchmark": Benchmark{}, "maintenance.defragment": Defragment{}, "backup.s3": ObjectStore{},
		"storage": Storage{}, "storage.postgresql": PostgreSQL{}, "storage.prometheus": Prometheus{},
		"remediation": Remediation{},
	} {
		visit(reflect.TypeOf(section), path)
	}
}
