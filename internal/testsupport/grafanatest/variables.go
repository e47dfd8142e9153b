package grafanatest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Values are the selected values of a dashboard's variables, by name. A
// variable that is missing has the value All.
type Values map[string][]string

// All selects all values of a variable.
const All = "$__all"

// View is a dashboard with selected values and a time range.
type View struct {
	*Dashboard
	Prometheus Prometheus
	From, To   time.Time
	Step       time.Duration

	chosen          Values
	variableOptions map[string][]string // the values that each variable offers
	cachedResults   map[Target][]result // query results cached by Load
}

// Open opens a dashboard: it finds the possible values of the variables, in
// order, because a variable may depend on earlier ones.
func (d *Dashboard) Open(ctx context.Context, p Prometheus, chosen Values, from, to time.Time, step time.Duration) (*View, error) {
	v := &View{d, p, from, to, step, Values{}, map[string][]string{}, map[Target][]result{}}
	for _, variable := range d.Templating.List {
		v.chosen[variable.Name] = []string{All}
		if c, ok := chosen[variable.Name]; ok {
			v.chosen[variable.Name] = c
		}
		if variable.Type != "query" {
			continue
		}
		values, err := v.queryVariableOptions(ctx, variable)
		if err != nil {
			return nil, fmt.Errorf("variable %s: %w", variable.Name, err)
		}
		v.variableOptions[variable.Name] = values
	}
	return v, nil
}

// OfflineView returns a one-hour view whose variables offer the values in listed. The view has no Prometheus, so
// it can interpolate queries but not run them.
func (d *Dashboard) OfflineView(listed, chosen Values) *View {
	v := &View{Dashboard: d, To: time.Time{}.Add(time.Hour), Step: time.Minute, chosen: Values{}, variableOptions: listed}
	for _, variable := range d.Templating.List {
		v.chosen[variable.Name] = []string{All}
	}
	maps.Copy(v.chosen, chosen)
	return v
}

// These patterns match the two supported kinds of variable query. label_values() lists the values of a label.
// query_result() runs any query, and the variable's regular expression extracts the values from its result.
var (
	labelValues = regexp.MustCompile(`^label_values\((.+), (\w+)\)$`)
	queryResult = regexp.MustCompile(`^query_result\((.+)\)$`)
)

func (v *View) queryVariableOptions(ctx context.Context, variable Variable) ([]string, error) {
	var query struct{ Query string }
	if err := json.Unmarshal(variable.Query, &query); err != nil {
		return nil, err
	}
	text, err := v.Interpolate(query.Query)
	if err != nil {
		return nil, err
	}
	if m := labelValues.FindStringSubmatch(text); m != nil {
		return v.Prometheus.LabelValues(ctx, m[2], m[1], v.From, v.To)
	}
	m := queryResult.FindStringSubmatch(text)
	if m == nil {
		return nil, fmt.Errorf("unsupported variable query %q", query.Query)
	}
	part, err := regexp.Compile(strings.Trim(variable.Regex, "/"))
	if err != nil {
		return nil, err
	}
	series, err := v.Prometheus.Instant(ctx, m[1], v.To)
	if err != nil {
		return nil, err
	}
	var values []string
	for _, s := range series {
		if found := part.FindStringSubmatch(s.String()); found != nil {
			values = append(values, found[1])
		}
	}
	slices.Sort(values)
	return slices.Compact(values), nil
}

// VariableOptions returns the possible values of a variable.
func (v *View) VariableOptions(name string) []string { return v.variableOptions[name] }

// variableReference matches a variable in a query: $name or ${name}.
var variableReference = regexp.MustCompile(`\$(?:\{(\w+)\}|(\w+))`)

// Interpolate substitutes variables in a query as Grafana does for Prometheus. A single value is inserted
// directly, and several values become a regular expression alternation. All expands to the variable's
// AllValue if it has one, and otherwise to an alternation of all its values.
func (v *View) Interpolate(expr string) (string, error) {
	var wrong error
	out := variableReference.ReplaceAllStringFunc(expr, func(name string) string {
		name = strings.Trim(name, "${}")
		switch name {
		case "__rate_interval":
			return fmt.Sprintf("%ds", int(v.rateInterval().Seconds()))
		case "__interval":
			return fmt.Sprintf("%ds", int(v.Step.Seconds()))
		case "__range":
			return fmt.Sprintf("%ds", int(v.To.Sub(v.From).Seconds()))
		case "1": // a capture group in label_replace, not a variable
			return "$1"
		}
		i := slices.IndexFunc(v.Templating.List, func(of Variable) bool { return of.Name == name })
		if i < 0 {
			wrong = fmt.Errorf("%s: there is no variable %q", expr, name)
			return ""
		}
		return v.selectionRegexp(v.Templating.List[i])
	})
	return out, wrong
}

// selectionRegexp returns a regular expression for the selected values, escaped for
// use inside a quoted string.
func (v *View) selectionRegexp(variable Variable) string {
	values := v.chosen[variable.Name]
	if slices.Equal(values, []string{All}) {
		if variable.AllValue != "" {
			return variable.AllValue
		}
		values = v.variableOptions[variable.Name]
	}
	quoted := make([]string, len(values))
	for i, value := range values {
		quoted[i] = strings.ReplaceAll(regexp.QuoteMeta(value), `\`, `\\`)
	}
	if len(quoted) == 1 {
		return quoted[0]
	}
	return "(" + strings.Join(quoted, "|") + ")"
}

// rateInterval returns $__rate_interval, which is the step plus one scrape interval, but at least four scrape
// intervals.
func (v *View) rateInterval() time.Duration {
	return max(v.Step+v.Prometheus.ScrapeInterval, 4*v.Prometheus.ScrapeInterval)
}

// Query runs one of a panel's queries, as an instant query or a range query.
func (v *View) Query(ctx context.Context, t Target) ([]Series, error) {
	expr, err := v.Interpolate(t.Expr)
	if err != nil {
		return nil, err
	}
	if t.Instant {
		return v.Prometheus.Instant(ctx, expr, v.To)
	}
	return v.Prometheus.Range(ctx, expr, v.From, v.To, v.Step)
}

var legendPlaceholder = regexp.MustCompile(`\{\{\s*(\w+)\s*\}\}`)

// LegendName replaces {{label}} in a legend format with the labels of a series.
func LegendName(format string, s Series) string {
	return legendPlaceholder.ReplaceAllStringFunc(format, func(label string) string {
		return s.Labels[legendPlaceholder.FindStringSubmatch(label)[1]]
	})
}
