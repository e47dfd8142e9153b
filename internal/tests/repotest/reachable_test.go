package repotest

import (
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"
	"testing"
)

// TestNoNewInternalTypeIsReachable keeps the public API from growing by accident: the next release would have to
// promise every exported field and method of a newly reachable type. Nothing regenerates the list, so neither
// make record-release nor make generate can extend it.
func TestNoNewInternalTypeIsReachable(t *testing.T) {
	const list = "internal/tests/repotest/testdata/reachable.txt"
	unlisted := internalTypes(exportedNames(t, importable(t)))

	for line := range strings.Lines(read(t, list)) {
		name := strings.TrimSpace(line)
		if name == "" || strings.HasPrefix(name, "#") {
			continue
		}
		if unlisted[name] == "" {
			t.Errorf("%s is no longer reachable: rename or remove it in %s", name, list)
		}
		delete(unlisted, name)
	}

	for _, name := range slices.Sorted(maps.Keys(unlisted)) {
		t.Errorf("%s has become reachable through %s: see docs/releasing.md#internal-types-in-public-packages", name, unlisted[name])
	}
}

// internalTypes maps each internal type that is reachable from the roots to the shortest path to it.
func internalTypes(roots []reached) map[string]string {
	paths := map[string]string{}
	seen := map[string]bool{}

	for queue := slices.Clone(roots); len(queue) > 0; queue = queue[1:] {
		at := queue[0]
		typ := pointee(at.typ)
		if seen[typ.String()] {
			continue
		}
		seen[typ.String()] = true

		if named, ok := typ.(*types.Named); ok {
			// A generic type from another module, such as iter.Seq, can carry one of our types.
			for i := range named.TypeArgs().Len() {
				queue = append(queue, reached{path: fmt.Sprintf("%s[type%d]", at.path, i), typ: named.TypeArgs().At(i)})
			}
			if !ofThisModule(named) {
				continue
			}

			pkg, _ := short(named.Obj().Pkg().Path())
			name := pkg + "." + named.Obj().Name()
			if slices.Contains(strings.Split(pkg, "/"), "internal") && paths[name] == "" {
				paths[name] = at.path
			}
		}

		for _, part := range partsOf(typ) {
			queue = append(queue, reached{path: at.path + part.path, typ: part.typ})
		}
	}
	return paths
}
