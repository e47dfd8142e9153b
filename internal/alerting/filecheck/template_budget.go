package filecheck

import (
	"fmt"
	"maps"
	"reflect"
	texttemplate "text/template"

	"github.com/prometheus/alertmanager/template"
)

// maxBuiltBytes limits what the functions of a template may return in one run, all together. A template can double
// a text in a variable without ever writing it. The bundled ones need less than a tenth of this.
const maxBuiltBytes = 4 << 20

// budget counts the bytes that the functions of a template have returned.
type budget struct{ spent int }

// functions returns Alertmanager's functions, and those of Go that build texts. They stop the template once the
// budget is spent.
func (b *budget) functions() texttemplate.FuncMap {
	all := texttemplate.FuncMap{
		"print": fmt.Sprint, "printf": fmt.Sprintf, "println": fmt.Sprintln,
		"html": texttemplate.HTMLEscaper, "js": texttemplate.JSEscaper, "urlquery": texttemplate.URLQueryEscaper,
	}
	maps.Copy(all, template.DefaultFuncs)

	// A replacement can square the length in one call, so its worst case is checked beforehand.
	replace := all["reReplaceAll"].(func(pattern, replacement, text string) string)
	all["reReplaceAll"] = func(pattern, replacement, text string) string {
		stopAbove(maxOutputBytes, len(replacement)*len(text))
		return replace(pattern, replacement, text)
	}

	for name, function := range all {
		all[name] = b.charged(reflect.ValueOf(function))
	}
	return all
}

func (b *budget) charged(function reflect.Value) any {
	call := function.Call
	if function.Type().IsVariadic() {
		call = function.CallSlice
	}

	return reflect.MakeFunc(function.Type(), func(arguments []reflect.Value) []reflect.Value {
		results := call(arguments)
		b.spend(results[0].Interface())
		return results
	}).Interface()
}

// spend charges a list with all that it contains, because a list of two copies of itself doubles when it is printed.
func (b *budget) spend(value any) {
	b.spent++
	switch value := value.(type) {
	case string:
		b.spent += len(value)
	case []any:
		for _, element := range value {
			b.spend(element)
		}
	case map[string]any:
		for _, element := range value {
			b.spend(element)
		}
	}
	stopAbove(maxBuiltBytes, b.spent)
}

// stopAbove panics, which the template package turns into the error of the run. Most functions cannot return one.
func stopAbove(limit, bytes int) {
	if bytes > limit {
		panic(fmt.Errorf("%w of %d MiB for the texts that it builds", errRunaway, limit>>20))
	}
}
