package promql

import (
	"errors"
	"fmt"
	"strings"
	"text/template"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// templateVariables declares the variables that Prometheus predefines for the labels and annotations of an alert,
// in its rules/alerting.go. Thanos and Mimir use the same code.
const templateVariables = "{{ $labels := .Labels }}{{ $externalLabels := .ExternalLabels }}" +
	"{{ $externalURL := .ExternalURL }}{{ $value := .Value }}"

// vmalertVariables declares those that vmalert adds, in its notifier/alert.go.
const vmalertVariables = "{{ $type := .Type }}{{ $expr := .Expr }}{{ $interval := .Interval }}{{ $alertID := .AlertID }}" +
	"{{ $groupID := .GroupID }}{{ $activeAt := .ActiveAt }}{{ $for := .For }}{{ $isPartial := .IsPartial }}"

// alert is the data of such a template. It follows AlertTemplateData in Prometheus's template/template.go.
type alert struct {
	Labels, ExternalLabels map[string]string
	ExternalURL            string
	Value                  any
}

// vmalertAlert adds the fields of vmalert's AlertTplData.
type vmalertAlert struct {
	alert

	Type, Expr       string
	Interval, For    time.Duration
	AlertID, GroupID uint64
	ActiveAt         time.Time
	IsPartial        bool
}

// CheckTemplate expands text as a label or annotation of a sample alert. It returns an error if neither Prometheus
// nor vmalert can expand it for any alert, or if it does not end. Any other failure is returned as a doubt, because
// it may be due to the sample. Branches that the sample does not take are only parsed.
func CheckTemplate(text string) (doubt string, err error) {
	data := sampleAlert(text)
	inPrometheus := expand(templateVariables+text, nil, data)
	if inPrometheus == nil {
		return "", nil
	}

	inVMAlert := expand(templateVariables+vmalertVariables+text, vmalertFunctions(), vmalertAlert{alert: data})
	if inVMAlert == nil {
		return "only vmalert can expand it, not Prometheus, Thanos or Mimir: " + explain(inPrometheus), nil
	}

	reason := explain(inVMAlert)
	if _, parsed := errors.AsType[template.ExecError](inVMAlert); !parsed {
		return "", errors.New(reason)
	}

	reason, unknownField := strings.CutSuffix(reason, fmt.Sprintf(" in type %T", vmalertAlert{}))
	if unknownField {
		reason += ": Prometheus expands this template, not Alertmanager, so use $labels, $value, $externalLabels or $externalURL"
	}
	if expression, _, _ := strings.Cut(reason, ": "); unknownField && isAlwaysReached(text, expression) {
		return "", errors.New(reason)
	}
	return "it fails for a sample alert: " + reason, nil
}

var labelReference = lazyregexp.New(`[lL]abels(?:\.| ")(\w+)`)

// sampleAlert returns an alert that has every label which the template names.
func sampleAlert(text string) alert {
	labels := map[string]string{}
	for _, match := range labelReference.FindAllStringSubmatch(text, -1) {
		labels[match[1]] = unknown
	}
	return alert{Labels: labels, ExternalLabels: labels, ExternalURL: unknown, Value: 1.0}
}

// expand runs a template and discards its output.
func expand(text string, moreFunctions template.FuncMap, data any) error {
	// A template can be stopped only when it writes, so every action is preceded by some text.
	text = strings.ReplaceAll(text, "{{", ".{{")

	parsed, err := template.New("").Option("missingkey=zero").Funcs(standIns()).Funcs(moreFunctions).Parse(text)
	if err != nil {
		return err
	}
	return parsed.Execute(new(stepCounter), data)
}

// explain removes the column from an error, because it counts the text that we have added.
func explain(err error) string {
	if _, message, found := strings.Cut(err.Error(), `" at <`); found {
		return strings.Replace(message, ">: ", ": ", 1)
	}
	return strings.Replace(err.Error(), "template: :", "line ", 1)
}

// skipsWhatFollows matches the start of a block, and the functions that need not evaluate all their arguments.
var skipsWhatFollows = lazyregexp.New(`(?s)\{\{-?\s*(if|with|range|define|block)\b.*\}\}|\{\{[^}]*\b(and|or)\b`)

// isAlwaysReached reports whether no condition precedes an expression of the template.
func isAlwaysReached(text, expression string) bool {
	at := strings.LastIndex(text, expression)
	return at >= 0 && !skipsWhatFollows.MatchString(text[:at])
}

const maxTemplateSteps = 10_000

var errEndless = fmt.Errorf("it does not end within %d steps", maxTemplateSteps)

// stepCounter discards a template's output, and stops one that does not end.
type stepCounter int

// Write implements io.Writer.
func (c *stepCounter) Write(p []byte) (int, error) {
	*c++
	if *c > maxTemplateSteps {
		return 0, errEndless
	}
	return len(p), nil
}
