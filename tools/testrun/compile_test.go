package main

import (
	"reflect"
	"testing"
)

func TestBinariesAreBatchedUnlessNamesCollide(t *testing.T) {
	binaries := &testBinaries{dir: "out"}
	paths := map[string]bool{}
	for _, importPath := range []string{"a/h2", "b/h2", "a/app", "c/h2", "b/app"} {
		paths[binaries.add(importPath)] = true
	}

	if want := [][]string{{"a/h2", "a/app"}, {"b/h2", "b/app"}, {"c/h2"}}; !reflect.DeepEqual(binaries.batches, want) {
		t.Errorf("the batches are %q, want %q", binaries.batches, want)
	}
	if len(paths) != 5 {
		t.Errorf("five packages share the binaries %v", paths)
	}
}
