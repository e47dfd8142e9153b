package repotest

import (
	"path/filepath"
	"slices"
	"testing"

	"go.yaml.in/yaml/v4"
)

// crdSchema is the part of a schema that says which fields an object may have, and must have.
type crdSchema struct {
	Type       string
	Enum       []string
	Required   []string
	Properties map[string]crdSchema
	Items      *crdSchema
}

// The API server silently drops a field that the schema no longer has, and rejects an update of an object that lacks
// a required one.
func TestCRDsAcceptStoredObjects(t *testing.T) {
	for _, name := range []string{"etcd.clay.io_etcdclusters.yaml", "etcd.clay.io_etcdinspections.yaml"} {
		released := schemaOfV1alpha1(t, filepath.Join("internal/tests/repotest/testdata/crds-v1alpha1", name))
		schemaOfV1alpha1(t, filepath.Join("deploy/helm/etcd-monitor/files/crds", name)).accepts(t, name+": $", released)
	}
}

func schemaOfV1alpha1(t *testing.T, file string) crdSchema {
	t.Helper()
	var crd struct {
		Spec struct {
			Versions []struct {
				Name   string
				Served bool
				Schema map[string]crdSchema
			}
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, file)), &crd); err != nil {
		t.Fatalf("%s: %v", file, err)
	}

	for _, version := range crd.Spec.Versions {
		if version.Name == "v1alpha1" && version.Served {
			return version.Schema["openAPIV3Schema"]
		}
	}
	t.Fatalf("%s does not serve v1alpha1", file)
	return crdSchema{}
}

// accepts checks that whatever is valid under the released schema is valid under s, and keeps its fields.
func (s crdSchema) accepts(t *testing.T, path string, released crdSchema) {
	t.Helper()
	if s.Type != released.Type {
		t.Errorf("%s has the type %q, and had %q", path, s.Type, released.Type)
		return
	}
	for _, name := range s.Required {
		if !slices.Contains(released.Required, name) {
			t.Errorf("%s.%s has become required", path, name)
		}
	}
	for _, value := range released.Enum {
		if len(s.Enum) > 0 && !slices.Contains(s.Enum, value) {
			t.Errorf("%s no longer accepts %s", path, value)
		}
	}

	for name, field := range released.Properties {
		s.Properties[name].accepts(t, path+"."+name, field)
	}
	if released.Items != nil {
		s.Items.accepts(t, path+"[]", *released.Items)
	}
}
