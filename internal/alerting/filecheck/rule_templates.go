package filecheck

import (
	"context"
	"strings"
	"text/template"

	alertmanager "github.com/prometheus/alertmanager/template"
	"go.yaml.in/yaml/v4"
)

// functions are the names of the template functions that Prometheus adds to those of Go.
var functions = strings.Fields(`args title toUpper toLower match reReplaceAll graphLink tableLink safeHtml externalURL
	pathPrefix stripPort stripDomain humanize humanize1024 humanizeDuration humanizePercentage humanizeTimestamp
	parseDuration toTime toDuration query first label value strvalue sortByLabel tmpl now`)

// shorthands defines the same variables as Prometheus.
const shorthands = `{{$labels := .Labels}}{{$externalLabels := .ExternalLabels}}` +
	`{{$externalURL := .ExternalURL}}{{$value := .Value}}`

// series is the input of a rule's template, and the result of its queries.
type series struct {
	Labels, ExternalLabels map[string]string
	ExternalURL            string
	Value                  float64
}

// prepareTemplates sets up stand-ins for the functions of Prometheus. They are good enough to find
// a template that does not end, but not to judge its result.
func (c *ruleChecker) prepareTemplates(ctx context.Context) (err error) {
	last := func(args ...any) any {
		if len(args) == 0 {
			return ""
		}
		return args[len(args)-1]
	}

	c.standIns = template.FuncMap{}
	for _, name := range functions {
		c.standIns[name] = last
		if same, ok := alertmanager.DefaultFuncs[name]; ok {
			c.standIns[name] = same
		}
	}
	c.standIns["query"] = func(string) []series { return []series{{}} }

	c.trial, err = newTrial(ctx, c.standIns, nil)
	return err
}

// checkTemplate reports whether the template of a label or annotation is valid, and records a
// problem if not.
func (c *ruleChecker) checkTemplate(n *yaml.Node, path string) bool {
	if n == nil || n.Kind != yaml.ScalarNode {
		return false
	}
	if !strings.Contains(n.Value, "{{") {
		return true
	}

	if _, err := template.New("").Funcs(c.standIns).Parse(shorthands + n.Value); err != nil {
		c.fail(n, path, "%s", strings.TrimPrefix(err.Error(), "template: "))
		return false
	}
	return c.try(n, path, shorthands+n.Value, series{Labels: map[string]string{"cluster": "prod"}, Value: 1})
}
