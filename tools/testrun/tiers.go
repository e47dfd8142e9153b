package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// testPackage is a package as go list prints it.
type testPackage struct {
	ImportPath, Dir           string
	TestGoFiles, XTestGoFiles []string

	tiers       map[string][]string // the names of the tests in each tier
	updateTests []string            // the names of the tests that write files with -update
	basicTests  []string            // the names of the tests that plain go test runs
}

// classifyTests parses the test files to find the tests that declare a tier or write generated files, because
// go test can select tests only by name. If it misses the tier of a test, [checkSkips] reports that test.
func (p *testPackage) classifyTests() error {
	var tests []string
	calls := map[string][]string{}
	for _, name := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}

		for _, declaration := range file.Decls {
			f, ok := declaration.(*ast.FuncDecl)
			if !ok || f.Recv != nil {
				continue
			}
			calls[f.Name.Name] = append(calls[f.Name.Name], calledFunctions(f)...)
			if isTest(f.Name.Name) {
				tests = append(tests, f.Name.Name)
			}
		}
	}

	// Put every test in raceTier. A run without -tier starts them all, and so can check the tier that each
	// one declares.
	p.tiers = map[string][]string{raceTier: tests}
	for _, name := range tests {
		reached := reachable(name, calls)
		if reached["golden.check"] || reached["golden.updating"] {
			p.updateTests = append(p.updateTests, name)
		}

		basic := !reached["suite.soak"] && !reached["suite.soakfor"]
		for _, tier := range suite.Tiers {
			if reached["suite."+tier] {
				p.tiers[tier] = append(p.tiers[tier], name)
				basic = false
			}
		}
		if basic {
			p.basicTests = append(p.basicTests, name)
		}
	}
	return nil
}

func isTest(name string) bool {
	return (strings.HasPrefix(name, "Test") && name != "TestMain") || strings.HasPrefix(name, "Fuzz")
}

// calledFunctions returns the names of the functions that f calls in its own package and in the packages suite and
// golden. Names from those two are qualified and in lower case, such as "suite.rules".
func calledFunctions(f *ast.FuncDecl) (names []string) {
	for node := range ast.Preorder(f) {
		call, ok := node.(*ast.CallExpr)
		if !ok {
			continue
		}

		switch called := call.Fun.(type) {
		case *ast.Ident:
			names = append(names, called.Name)
		case *ast.SelectorExpr:
			if pkg, ok := called.X.(*ast.Ident); ok && (pkg.Name == "suite" || pkg.Name == "golden") {
				names = append(names, pkg.Name+"."+strings.ToLower(called.Sel.Name))
			}
		}
	}
	return names
}

func reachable(from string, calls map[string][]string) map[string]bool {
	reached := map[string]bool{}
	for next := []string{from}; len(next) > 0; next = next[1:] {
		if name := next[0]; !reached[name] {
			reached[name] = true
			next = append(next, calls[name]...)
		}
	}
	return reached
}
