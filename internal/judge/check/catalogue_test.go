package check_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

const root = "../../.."

func TestCatalogueEntriesAreComplete(t *testing.T) {
	seen := map[check.ID]bool{}
	for _, c := range check.All() {
		switch {
		case seen[c.ID], !regexp.MustCompile(`^[a-z][a-z0-9_]+$`).MatchString(string(c.ID)):
			t.Errorf("%q is used twice, or is not in snake case", c.ID)
		case !strings.HasSuffix(c.Meaning, "."), len(c.Needs) == 0:
			t.Errorf("%s does not say what it means, or what it needs", c.ID)
		case c.Steps == nil && check.RunbookName(c.Runbook) == "":
			t.Errorf("%s has neither steps nor a runbook", c.ID)
		case c.AlertDiffers != "" && c.Alert == "":
			t.Errorf("%s differs from an alert that it does not have", c.ID)
		}
		seen[c.ID] = true

		for _, effect := range c.Explains {
			if effect.Check().Meaning == "" {
				t.Errorf("%s explains %s, which is not in the catalogue", c.ID, effect)
			}
		}
		if c.Runbook != "" {
			expectSection(t, c.Runbook)
		}
	}
}

func expectSection(t *testing.T, runbook string) {
	t.Helper()
	_, page, _ := strings.Cut(check.RunbookURL(runbook), "/main/")
	file, anchor, _ := strings.Cut(page, "#")
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		t.Error(err)
	}

	heading := "# " + strings.ReplaceAll(anchor, "-", " ")
	if anchor != "" && !strings.Contains(strings.ReplaceAll(strings.ToLower(string(text)), "-", " "), heading) {
		t.Errorf("%s has no section %s", file, anchor)
	}
}

func TestCauseEffectGraphHasNoCycles(t *testing.T) {
	var follow func(way []check.ID)
	follow = func(way []check.ID) {
		for _, effect := range way[len(way)-1].Check().Explains {
			if slices.Contains(way, effect) {
				t.Fatalf("a circle: %s, then %s", way, effect)
			}
			follow(append(way, effect))
		}
	}

	for _, c := range check.All() {
		follow([]check.ID{c.ID})
	}
}

// observable reports whether the exporter can find the entry. Only diagnose asks for a comparison.
func observable(c check.Check) bool {
	return c.ID != check.DataNotCompared && slices.ContainsFunc(c.Needs, func(s check.Source) bool {
		return s != check.Log && s != check.Rules && s != check.Host
	})
}

func TestEveryCheckHasAnExample(t *testing.T) {
	for _, c := range check.All() {
		if observable(c) != slices.ContainsFunc(checktest.Examples, func(e checktest.Example) bool { return e.ID == c.ID }) {
			t.Errorf("%s needs an example in checktest.Examples, if and only if the exporter can find it", c.ID)
		}

		cases := hostCasesOf(c.ID)
		finds := slices.ContainsFunc(cases, func(h hostCase) bool { return h.finds != "" })
		misses := slices.ContainsFunc(cases, func(h hostCase) bool { return h.finds == "" })
		if slices.Contains(c.Needs, check.Host) && (!finds || !misses) {
			t.Errorf("%s needs a case that finds it and a near miss, in the tables of host_*_test.go", c.ID)
		}
	}
}

func TestExamplesProduceTheirFindings(t *testing.T) {
	for _, e := range checktest.Examples {
		all := e.Cluster.Findings()
		i := slices.IndexFunc(all, func(f check.Finding) bool { return f.ID == e.ID && strings.Contains(f.Text, e.Text) })
		switch {
		case i < 0:
			t.Errorf("no %s with %q in\n%s", e.ID, e.Text, outline(all))
		case len(all[i].Steps) == 0:
			t.Errorf("%s has no step for %q", e.ID, e.Text)
		case !slices.Contains(e.ID.Check().Needs, all[i].Source):
			t.Errorf("%s has the source %q", e.ID, all[i].Source)
		}
	}
}

func TestHealthyClusterHasNoFindings(t *testing.T) {
	for _, c := range []checktest.Cluster{checktest.ThreeHealthy(), checktest.Of(checktest.Healthy), checktest.ThreeHealthy().WithPeerPorts("", "", "")} {
		if h := c.CheckedView().Health; len(h.Findings) > 0 || h.Summary() != "There is a quorum, and every member is responding." {
			t.Errorf("%s\n%s", h.Summary(), outline(h.Findings))
		}
	}
}

// An ID that is compared as a literal escapes the compiler, and the traits that were made for it.
func TestCheckIDsAreNotComparedAsStringLiterals(t *testing.T) {
	files := token.NewFileSet()
	err := filepath.WalkDir(filepath.Join(root, "internal"), func(path string, _ fs.DirEntry, err error) error {
		isForTests := strings.HasSuffix(path, "_test.go") || strings.Contains(filepath.ToSlash(path), "internal/tests") // also testsupport
		if err != nil || !strings.HasSuffix(path, ".go") || isForTests {
			return err
		}

		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			for _, compared := range comparedIn(node) {
				text, _ := strconv.Unquote(compared.Value) // A number is no ID.
				if strings.Contains(text, "_") && check.ID(text).Check().Meaning != "" {
					t.Errorf("%s: use the constant for %s, or a trait", files.Position(compared.Pos()), compared.Value)
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// comparedIn returns the literals that a node compares, switches on, or looks up.
func comparedIn(node ast.Node) (literals []*ast.BasicLit) {
	var operands []ast.Expr
	switch n := node.(type) {
	case *ast.BinaryExpr:
		operands = []ast.Expr{n.X, n.Y}
	case *ast.CaseClause:
		operands = n.List
	case *ast.KeyValueExpr:
		operands = []ast.Expr{n.Key}
	}

	for _, operand := range operands {
		if literal, ok := operand.(*ast.BasicLit); ok {
			literals = append(literals, literal)
		}
	}
	return literals
}
