package promql

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"text/template"
	"text/template/parse"
)

// TemplateVariables declares the variables that Prometheus predefines for the labels and annotations of an alert,
// in its rules/alerting.go.
const TemplateVariables = "{{ $labels := .Labels }}{{ $externalLabels := .ExternalLabels }}" +
	"{{ $externalURL := .ExternalURL }}{{ $value := .Value }}"

// alert is the data of such a template. It follows AlertTemplateData in Prometheus's template/template.go.
type alert struct {
	Labels, ExternalLabels map[string]string
	ExternalURL            string
	Value                  any
}

// CheckTemplate returns an error if Prometheus cannot expand text as a label or annotation of an alert whose value
// is a number. It runs every branch, because the one that fails may be taken only during an outage. It does not
// find errors that depend on the alert or on the results of queries.
func CheckTemplate(text string) error {
	parsed, err := template.New("").Funcs(standIns()).Parse(TemplateVariables + text)
	if err != nil {
		return errors.New(strings.Replace(err.Error(), "template: :", "line ", 1))
	}

	trial := template.New("").Option("missingkey=zero").Funcs(standIns()).Funcs(template.FuncMap{"_filled": filled, "_empty": empty})
	for _, t := range parsed.Templates() {
		var source strings.Builder
		writeEveryBranch(&source, t.Root)
		if _, err := trial.New(t.Name()).Parse(source.String()); err != nil {
			return err
		}
	}

	data := alert{Labels: unknownLabels(), ExternalLabels: unknownLabels(), ExternalURL: unknown, Value: 1.0}
	err = trial.ExecuteTemplate(new(stepCounter), "", data)
	if err == nil || errors.Is(err, errCannotTell) {
		return nil
	}
	return explainExpansion(err)
}

// explainExpansion removes the position from an error, because it refers to the rewritten template.
func explainExpansion(err error) error {
	_, message, found := strings.Cut(err.Error(), `" at <`)
	if !found {
		return err
	}

	message, ofAlert := strings.CutSuffix(message, fmt.Sprintf(" in type %T", alert{}))
	if ofAlert {
		message += ": Prometheus expands this template, not Alertmanager, so use $labels, $value, $externalLabels or $externalURL"
	}
	return errors.New(strings.Replace(message, ">: ", ": ", 1))
}

// writeEveryBranch writes a template that evaluates all that list contains, whatever its conditions are.
func writeEveryBranch(b *strings.Builder, list *parse.ListNode) {
	b.WriteString(".") // Every list writes something, so that even an empty loop is counted.
	for _, node := range list.Nodes {
		switch n := node.(type) {
		case *parse.ActionNode, *parse.TemplateNode:
			b.WriteString(n.String())
		case *parse.IfNode:
			writeBothBranches(b, "if "+n.Pipe.String(), " | _filled", n.BranchNode)
		case *parse.WithNode:
			writeBothBranches(b, "with "+n.Pipe.String(), " | _filled", n.BranchNode)
		case *parse.RangeNode: // The stand-ins never return an empty collection.
			writeBothBranches(b, "range "+n.Pipe.String(), "", n.BranchNode)
		}
	}
}

// writeBothBranches repeats the action that opens a branch: once with fill appended, and once with an empty value.
func writeBothBranches(b *strings.Builder, opening, fill string, n parse.BranchNode) {
	b.WriteString("{{" + opening + fill + "}}")
	writeEveryBranch(b, n.List)
	b.WriteString("{{end}}")

	if n.ElseList != nil {
		b.WriteString("{{" + opening + " | _empty}}{{else}}")
		writeEveryBranch(b, n.ElseList)
		b.WriteString("{{end}}")
	}
}

// filled returns a value of the same type that counts as true.
func filled(v any) any {
	switch v.(type) {
	case bool:
		return true
	case int:
		return 1
	case float64:
		return 1.0
	case string:
		return unknown
	}
	return v
}

// empty returns a value of the same type that counts as false.
func empty(v any) any {
	if v == nil {
		return nil
	}
	return reflect.Zero(reflect.TypeOf(v)).Interface()
}

const maxTemplateSteps = 10_000

// stepCounter discards a template's output, and stops one that does not end.
type stepCounter int

// Write implements io.Writer.
func (c *stepCounter) Write(p []byte) (int, error) {
	*c++
	if *c > maxTemplateSteps {
		return 0, fmt.Errorf("it does not end within %d steps if every branch is taken", maxTemplateSteps)
	}
	return len(p), nil
}
