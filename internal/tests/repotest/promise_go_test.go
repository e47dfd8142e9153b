package repotest

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestPromiseGoAPIStaysCompatible: Go programs that use packages of released versions still compile.
// For each exported identifier whose type has changed, it compiles a small program that
// uses it, so an alias keeps a promise too. TestPromiseExposedTypesKeepTheirFields looks into internal types.
func TestPromiseGoAPIStaysCompatible(t *testing.T) {
	packages := importable(t)
	offer := promise.Offer{}
	for _, path := range packages.paths {
		p, err := packages.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		addPackage(offer, p)
	}
	promise.CheckFunc(t, "go", offer, func(p promise.Promise) string {
		now := offer[p.Name]
		if now == p.Meaning {
			return ""
		}
		_, is, _ := strings.Cut(now, " = ")
		if _, was, constant := strings.Cut(p.Meaning, " = "); constant && is != "" && is != was {
			return fmt.Sprintf("is now %s, and was %s", is, was)
		}
		if err := packages.compiles(userOf(p.Name, p.Meaning)); err != nil {
			return fmt.Sprintf("cannot be used as %s any more: %v", p.Meaning, err)
		}
		return ""
	})
}

// goPackages imports compiled packages.
type goPackages struct {
	types.Importer
	paths []string // of this module, and not internal
	files *token.FileSet
}

func importable(t *testing.T) *goPackages {
	t.Helper()
	suite.Rules(t) // The types of the CRDs need Kubernetes' libraries, which make test does not compile.

	p := &goPackages{files: token.NewFileSet()}
	for line := range strings.Lines(string(goList(t, "-f", "{{.Name}} {{.ImportPath}}", "./..."))) {
		name, path, _ := strings.Cut(strings.TrimSpace(line), " ")
		if name != "main" && !strings.Contains(path, "/internal/") {
			p.paths = append(p.paths, path)
		}
	}
	compiled := goList(t, append([]string{"-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}"}, p.paths...)...)
	exports := map[string]string{}
	for line := range strings.SplitSeq(string(compiled), "\n") {
		path, file, _ := strings.Cut(line, " ")
		exports[path] = file
	}
	p.Importer = importer.ForCompiler(p.files, "gc", func(path string) (io.ReadCloser, error) {
		if exports[path] == "" {
			return nil, fmt.Errorf("there is no package %s", strings.TrimPrefix(path, module+"/"))
		}
		return os.Open(exports[path])
	})
	return p
}

// compiles returns the first error in a program.
func (p *goPackages) compiles(program string) error {
	file, err := parser.ParseFile(p.files, "program.go", program, parser.SkipObjectResolution)
	if err != nil {
		return fmt.Errorf("%w in\n%s", err, program)
	}
	config := types.Config{Importer: p}
	_, err = config.Check("program", p.files, []*ast.File{file}, nil)
	if e, ok := err.(types.Error); ok { //nolint:errorlint // Check returns it as it is
		return fmt.Errorf("%s", e.Msg)
	}
	return err
}

// addPackage adds the exported identifiers of a package, with their types.
func addPackage(o promise.Offer, p *types.Package) {
	relative := func(other *types.Package) string { return strings.TrimPrefix(other.Path(), module+"/") }
	write := func(t types.Type) string { return types.TypeString(t, relative) }
	for _, name := range p.Scope().Names() {
		object := p.Scope().Lookup(name)
		name = relative(p) + "." + name
		switch object := object.(type) {
		case *types.Const:
			if object.Exported() {
				o.Add(name, "const "+write(types.Default(object.Type()))+" = "+object.Val().ExactString())
			}
		case *types.TypeName:
			if object.Exported() {
				addType(o, name, object.Type(), write)
			}
		default:
			if object.Exported() {
				o.Add(name, write(object.Type()))
			}
		}
	}
}

// addType adds a type, its exported fields and its methods.
func addType(o promise.Offer, name string, t types.Type, write func(types.Type) string) {
	fields, ok := t.Underlying().(*types.Struct)
	if !ok {
		o.Add(name, "type "+write(t.Underlying()))
	} else {
		o.Add(name, "type struct")
		for f := range fields.Fields() {
			if f.Exported() {
				o.Add(name+"."+f.Name(), write(f.Type()))
			}
		}
	}
	methods := types.NewMethodSet(types.NewPointer(t))
	if types.IsInterface(t) {
		methods = types.NewMethodSet(t)
	}
	for m := range methods.Methods() {
		if m.Obj().Exported() {
			o.Add(name+"."+m.Obj().Name(), write(m.Type()))
		}
	}
}

// program is a small program that uses an identifier.
type program struct {
	imports []string // paths
	names   []string // of the imports
	opaque  []string // types that other modules cannot name
}

// userOf returns a program that uses an identifier with the type that was promised.
func userOf(name, meaning string) string {
	var p program
	parts := strings.Split(name[strings.LastIndex(name, "/")+1:], ".") // package, identifier, member
	value := p.spell(name[:len(name)-len(strings.Join(parts[1:], "."))] + parts[1])
	if len(parts) == 3 {
		value = "(*new(" + value + "))." + parts[2]
	}
	if underlying, ok := strings.CutPrefix(meaning, "type "); ok {
		typ := p.spell(underlying)
		if underlying == "struct" || len(p.opaque) > 0 {
			return p.text("var _ " + value)
		}
		return p.text("func _(v " + typ + ") { _ = " + value + "(v) }")
	}
	typ, _, _ := strings.Cut(strings.TrimPrefix(meaning, "const "), " = ")
	typ = p.spell(typ)
	var parameters []string
	for i := range p.opaque {
		t := fmt.Sprintf("T%d", i)
		constraint := " any"
		if strings.Contains(typ, "map["+t+"]") {
			constraint = " comparable"
		}
		parameters = append(parameters, t+constraint)
	}
	list := ""
	if len(parameters) > 0 {
		list = "[" + strings.Join(parameters, ", ") + "]"
	}
	return p.text("func take" + list + "(" + typ + ") {}\nfunc _() { take(" + value + ") }")
}

// qualified matches the name of a type with its package and type arguments.
var qualified = regexp.MustCompile(`[A-Za-z0-9][\w./~-]*\.[A-Za-z_]\w*(?:\[[^\[\]]*\])?`)

// spell returns a type as the program writes it, with type parameters for the types
// that other modules cannot name.
func (p *program) spell(t string) string {
	return qualified.ReplaceAllStringFunc(t, func(found string) string {
		generic, arguments, _ := strings.Cut(found, "[")
		i := strings.LastIndex(generic, ".")
		path, id := generic[:i], generic[i+1:]
		if strings.Contains("/"+path, "/internal/") || !token.IsExported(id) {
			return fmt.Sprintf("T%d", indexIn(&p.opaque, found))
		}
		if _, err := os.Stat(path); err == nil {
			path = module + "/" + path
		}
		if arguments != "" {
			id += "[" + p.spell(arguments)
		}
		return p.name(path) + "." + id
	})
}

// name returns the name of an import.
func (p *program) name(path string) string {
	i := indexIn(&p.imports, path)
	if i == len(p.names) {
		name := path[strings.LastIndex(path, "/")+1:]
		if !token.IsIdentifier(name) || slices.Contains(p.names, name) {
			name = fmt.Sprintf("p%d", i)
		}
		p.names = append(p.names, name)
	}
	return p.names[i]
}

// indexIn returns the index of an element in a list, to which it adds new ones.
func indexIn(list *[]string, element string) int {
	i := slices.Index(*list, element)
	if i < 0 {
		i = len(*list)
		*list = append(*list, element)
	}
	return i
}

// text returns the program without the imports that it does not need.
func (p *program) text(body string) string {
	text := "package program\n"
	for i, path := range p.imports {
		if strings.Contains(body, p.names[i]+".") {
			text += fmt.Sprintf("import %s %q\n", p.names[i], path)
		}
	}
	return text + body + "\n"
}
