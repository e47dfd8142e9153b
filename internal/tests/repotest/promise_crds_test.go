package repotest

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// crdSchema is the part of a schema that says which fields an object may have, and must have.
type crdSchema struct {
	Type       string
	Enum       []string
	Required   []string
	Properties map[string]crdSchema
	Items      *crdSchema
}

// TestPromiseCRDsKeepTheirFields: stored objects keep their fields. The API server silently drops a field that
// the schema no longer has, and rejects an update of an object that lacks a required one.
func TestPromiseCRDsKeepTheirFields(t *testing.T) {
	files, err := filepath.Glob("deploy/helm/etcd-monitor/files/crds/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d definitions, %v", len(files), err)
	}

	offer := promise.Offer{}
	for _, file := range files {
		var crd struct {
			Metadata struct{ Name string }
			Spec     struct {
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
			if version.Served {
				version.Schema["openAPIV3Schema"].addTo(offer, crd.Metadata.Name+"/"+version.Name+" $")
			}
		}
	}
	promise.Check(t, "crds", offer)
}

func (s crdSchema) addTo(offer promise.Offer, path string) {
	meaning := s.Type
	if len(s.Required) > 0 {
		meaning += fmt.Sprint(" that requires ", slices.Sorted(slices.Values(s.Required)))
	}
	offer.Add(path, meaning)

	for _, value := range s.Enum {
		offer.Add(path+" = "+value, "")
	}
	for name, field := range s.Properties {
		field.addTo(offer, path+"."+name)
	}
	if s.Items != nil {
		s.Items.addTo(offer, path+"[]")
	}
}
