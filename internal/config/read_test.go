package config

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// TestEverySettingIsUsedByTheProgram finds a key that is parsed and then used by nobody: the program must call
// each method of File, and read each field of what they return. It goes by names, so it misses a
// field that is called like one of another type.
func TestEverySettingIsUsedByTheProgram(t *testing.T) {
	read := map[string]bool{}
	err := filepath.WalkDir("../..", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err == nil {
			addReads(file, read)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	for method := range reflect.TypeFor[*File]().Methods() {
		if method.Name == "GoString" || method.Name == "MarshalText" { // the standard library calls them
			continue
		}
		if !read[method.Name] {
			t.Errorf("nothing calls File.%s", method.Name)
		}
		fieldsAreRead(t, method.Type.Out(0), read)
	}
}

// addReads adds the names after a dot, except where they are assigned to.
func addReads(file *ast.File, read map[string]bool) {
	assigned := map[ast.Node]bool{}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for _, left := range n.Lhs {
				assigned[left] = true
			}
		case *ast.SelectorExpr:
			read[n.Sel.Name] = read[n.Sel.Name] || !assigned[n]
		}
		return true
	})
}

func fieldsAreRead(t *testing.T, of reflect.Type, read map[string]bool) {
	t.Helper()
	for of.Kind() == reflect.Slice || of.Kind() == reflect.Pointer {
		of = of.Elem()
	}
	if of.Kind() != reflect.Struct || of.PkgPath() != reflect.TypeFor[File]().PkgPath() {
		return
	}
	for field := range of.Fields() {
		if !read[field.Name] {
			t.Errorf("nothing reads %s.%s", of.Name(), field.Name)
		}
		fieldsAreRead(t, field.Type, read)
	}
}
