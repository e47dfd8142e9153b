package repotest

import (
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A pattern that is compiled at start-up costs the exporter memory, even if only another command uses it. One
// that is compiled later could hide a syntax error from every other test.
func TestPatternsAreValidAndCompiledOnFirstUse(t *testing.T) {
	t.Parallel()
	positions := token.NewFileSet()
	checked := 0
	for dir, files := range parseProduct(t, positions) {
		// Without an importer, the check reports errors, but it still evaluates the package's own constants.
		info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
		lenient := types.Config{Error: func(error) {}}
		lenient.Check(dir, positions, files, info)

		for _, file := range files {
			for _, call := range callsOf(file, "regexp.MustCompile", isOutsideFunction) {
				t.Errorf("%s: the pattern is compiled at start-up: use lazyregexp.New", positions.Position(call.Pos()))
			}

			for _, call := range callsOf(file, "lazyregexp.New", func(ast.Node) bool { return true }) {
				checked++
				expr := info.Types[call.Args[0]].Value
				if expr == nil {
					t.Errorf("%s: the pattern is not a constant of its package", positions.Position(call.Pos()))
				} else if _, err := regexp.Compile(constant.StringVal(expr)); err != nil {
					t.Errorf("%s: %v", positions.Position(call.Pos()), err)
				}
			}
		}
	}

	if checked == 0 {
		t.Error("found no patterns")
	}
}

// parseProduct returns the Go files of each package, without tests and tools.
func parseProduct(t *testing.T, positions *token.FileSet) map[string][]*ast.File {
	t.Helper()
	packages := map[string][]*ast.File{}
	walk(t, func(path string, _ fs.DirEntry) {
		path = filepath.ToSlash(path)
		isSupport := strings.HasSuffix(path, "_test.go") || isForTests(path)
		if filepath.Ext(path) != ".go" || isSupport {
			return
		}

		file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		packages[filepath.Dir(path)] = append(packages[filepath.Dir(path)], file)
	})
	return packages
}

// callsOf returns the calls of a function. It looks only inside the nodes that enter accepts.
func callsOf(file *ast.File, function string, enter func(ast.Node) bool) []*ast.CallExpr {
	var calls []*ast.CallExpr
	ast.Inspect(file, func(node ast.Node) bool {
		if call, ok := node.(*ast.CallExpr); ok && types.ExprString(call.Fun) == function {
			calls = append(calls, call)
		}
		return enter(node)
	})
	return calls
}

func isOutsideFunction(node ast.Node) bool {
	_, isBody := node.(*ast.BlockStmt)
	return !isBody
}
