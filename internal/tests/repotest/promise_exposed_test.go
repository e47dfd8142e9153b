package repotest

import (
	"fmt"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// TestPromiseExposedTypesKeepTheirFields: a program cannot name an internal type, but it can use the fields and methods of one
// that an exported name leads to. They are promised by that path, such as collector.View.Verdict.Members[].Name, so
// the type itself may move or be renamed.
func TestPromiseExposedTypesKeepTheirFields(t *testing.T) {
	roots := exportedNames(t, importable(t))

	promise.CheckFunc(t, "exposed", exposedBy(roots), func(p promise.Promise) string {
		typ := follow(roots, p.Name)
		if typ == nil {
			return "is gone"
		}
		if now := shapeOf(typ); now != p.Meaning {
			return fmt.Sprintf("is now %q, and was %q", now, p.Meaning)
		}
		return ""
	})
}

// reached is a type, with the path that leads to it.
type reached struct {
	path string
	typ  types.Type
}

// exportedNames leaves out the packages below tools, which serve only our own tests.
func exportedNames(t *testing.T, packages *goPackages) (all []reached) {
	t.Helper()
	for _, path := range packages.paths {
		p, err := packages.Import(path)
		if err != nil {
			t.Fatal(err)
		}

		path = strings.TrimPrefix(path, module+"/")
		for _, name := range p.Scope().Names() {
			if object := p.Scope().Lookup(name); object.Exported() && !strings.HasPrefix(path, "tools/") {
				all = append(all, reached{path: path + "." + name, typ: object.Type()})
			}
		}
	}
	return all
}

// exposedBy returns the fields and methods of each hidden type, at the shortest path to it.
func exposedBy(roots []reached) promise.Offer {
	offer := promise.Offer{}
	seen := map[string]bool{}

	for queue := slices.Clone(roots); len(queue) > 0; queue = queue[1:] {
		at := queue[0]
		named, isNamed := pointee(at.typ).(*types.Named)
		if isNamed {
			if !ofThisModule(named) || seen[named.String()] {
				continue
			}
			seen[named.String()] = true
		}

		for _, part := range partsOf(at.typ) {
			if strings.HasPrefix(part.path, ".") && (!isNamed || hidden(named)) {
				offer.Add(at.path+part.path, shapeOf(part.typ))
			}
			queue = append(queue, reached{path: at.path + part.path, typ: part.typ})
		}
	}
	return offer
}

func ofThisModule(t *types.Named) bool {
	return t.Obj().Pkg() != nil && strings.HasPrefix(t.Obj().Pkg().Path(), module+"/")
}

// hidden reports whether other modules cannot name a type of ours.
func hidden(t *types.Named) bool {
	return ofThisModule(t) && (!t.Obj().Exported() || strings.Contains(t.Obj().Pkg().Path(), "/internal/"))
}

func pointee(t types.Type) types.Type {
	if pointer, ok := types.Unalias(t).(*types.Pointer); ok {
		return pointee(pointer.Elem())
	}
	return types.Unalias(t)
}

// partsOf returns what is one step from a type: .Name is a field or a method, [] an element, [key] a key, (in0) the
// first parameter, and (0) the first result.
func partsOf(t types.Type) (all []reached) {
	t = pointee(t)
	for _, name := range memberNames(t) {
		if member, _, _ := types.LookupFieldOrMethod(t, true, nil, name); member != nil && member.Exported() {
			all = append(all, reached{path: "." + name, typ: member.Type()})
		}
	}

	switch t := t.Underlying().(type) {
	case *types.Map:
		all = append(all, reached{path: "[key]", typ: t.Key()}, reached{path: "[]", typ: t.Elem()})
	case interface{ Elem() types.Type }:
		all = append(all, reached{path: "[]", typ: t.Elem()})
	case *types.Signature:
		for i := range t.Results().Len() {
			all = append(all, reached{path: fmt.Sprintf("(%d)", i), typ: t.Results().At(i).Type()})
		}
		for i := range t.Params().Len() {
			all = append(all, reached{path: fmt.Sprintf("(in%d)", i), typ: t.Params().At(i).Type()})
		}
	}
	return all
}

// memberNames includes the fields and methods of embedded types.
func memberNames(t types.Type) (names []string) {
	if fields, ok := t.Underlying().(*types.Struct); ok {
		for f := range fields.Fields() {
			names = append(names, f.Name())
			if f.Embedded() {
				names = append(names, memberNames(pointee(f.Type()))...)
			}
		}
	}

	if !types.IsInterface(t) {
		t = types.NewPointer(t)
	}
	for m := range types.NewMethodSet(t).Methods() {
		names = append(names, m.Obj().Name())
	}

	slices.Sort(names)
	return slices.Compact(names)
}

var pathStep = regexp.MustCompile(`^[\w/]+\.\w+|\.\w+|\[\w*\]|\(\w+\)`)

// follow returns the type at the end of a path, nil if there is none.
func follow(from []reached, path string) (typ types.Type) {
	for _, step := range pathStep.FindAllString(path, -1) {
		i := slices.IndexFunc(from, func(r reached) bool { return r.path == step })
		if i < 0 {
			return nil
		}
		typ = from[i].typ
		from = partsOf(typ)
	}
	return typ
}

// shapeOf writes a type without what no program depends on: the names of parameters and of hidden types.
func shapeOf(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		name := strings.TrimPrefix(t.String(), module+"/")
		name, _, _ = strings.Cut(name, "[")
		if hidden(t) {
			name = "~" + shapeOf(t.Underlying())
		}
		for argument := range t.TypeArgs().Types() {
			name += "[" + shapeOf(argument) + "]"
		}
		return name
	case *types.Struct:
		return "struct"
	case *types.Interface:
		return "interface"
	case *types.Pointer:
		return "*" + shapeOf(t.Elem())
	case *types.Slice:
		return "[]" + shapeOf(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), shapeOf(t.Elem()))
	case *types.Chan:
		return "chan " + shapeOf(t.Elem())
	case *types.Map:
		return "map[" + shapeOf(t.Key()) + "]" + shapeOf(t.Elem())
	case *types.Signature:
		parameters := shapeOf(t.Params())
		if t.Variadic() {
			parameters += "..."
		}
		return "func(" + parameters + ") (" + shapeOf(t.Results()) + ")"
	case *types.Tuple:
		var shapes []string
		for v := range t.Variables() {
			shapes = append(shapes, shapeOf(v.Type()))
		}
		return strings.Join(shapes, ", ")
	default:
		return t.String()
	}
}
