package cluster

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

func TestOptAccessorsHideUnknownValue(t *testing.T) {
	unknown := Opt[int]{V: 7}
	if unknown.Or(1) != 1 || unknown.Ptr() != nil || Map(unknown, strconv.Itoa) != (Opt[string]{}) {
		t.Error("an unknown value was read")
	}
	if known := Known(7); known.Or(1) != 7 || *known.Ptr() != 7 || Map(known, strconv.Itoa) != Known("7") {
		t.Error("a known value was lost")
	}
	if IsTrue(Opt[bool]{V: true}) || IsFalse(Opt[bool]{}) || !IsTrue(Known(true)) || !IsFalse(Known(false)) {
		t.Error("IsTrue and IsFalse must hold only for what is known")
	}
}

// Opt.V is 0 or false if the value is unknown, so all code must use the accessors in opt.go. This
// check needs no type information, because no other field is named V.
func TestNoCodeReadsOptValueDirectly(t *testing.T) {
	const root = "../.."
	files, checked := token.NewFileSet(), 0
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && path != root && (entry.Name() == "testdata" || entry.Name() == "vendor" || entry.Name()[0] == '.'):
			return filepath.SkipDir
		case !strings.HasSuffix(path, ".go"), strings.HasSuffix(path, "_test.go"), path == filepath.Join(root, "internal/cluster/opt.go"):
			return nil
		}

		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		checked++
		for _, at := range usesOfV(file) {
			t.Errorf("%s uses the field V: say what unknown means here, with Get, Or, Ptr, Map, IsTrue or IsFalse", files.Position(at))
		}
		return nil
	})
	if err != nil || checked < 100 {
		t.Fatalf("checked %d files: %v", checked, err)
	}

	planted, err := parser.ParseFile(files, "planted.go", "package p\nvar _, _ = f().Up.V, Opt[int]{V: 1}", 0)
	if err != nil || len(usesOfV(planted)) != 1 {
		t.Errorf("the check misses a read, or objects to a literal: %v", err)
	}
}

func usesOfV(file *ast.File) (found []token.Pos) {
	for node := range ast.Preorder(file) {
		if s, ok := node.(*ast.SelectorExpr); ok && s.Sel.Name == "V" {
			found = append(found, s.Sel.Pos())
		}
	}
	return found
}
