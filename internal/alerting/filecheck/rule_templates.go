package filecheck

import (
	"context"
	"strings"
	"text/template"

	alertmanager "github.com/prometheus/alertmanager/template"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// templatePreamble defines the variables that Prometheus provides in alert templates, such as $labels.
const templatePreamble = `{{$labels := .Labels}}{{$externalLabels := .ExternalLabels}}` +
	`{{$externalURL := .ExternalURL}}{{$value := .Value}}`

// templateData is the data passed to a rule's template. The stub for Prometheus's query function uses the
// same type for its results.
type templateData struct {
	Labels, ExternalLabels map[string]string
	ExternalURL            string
	Value                  float64
}

// prepareTemplates sets up stubs for Prometheus's template functions. The stubs are enough to detect a
// template that never finishes, but do not produce realistic output.
func (c *ruleChecker) prepareTemplates(ctx context.Context) (err error) {
	last := func(args ...any) any {
		if len(args) == 0 {
			return ""
		}
		return args[len(args)-1]
	}

	c.stubFuncs = template.FuncMap{}
	for _, name := range promql.TemplateFunctions {
		c.stubFuncs[name] = last
		if same, ok := alertmanager.DefaultFuncs[name]; ok {
			c.stubFuncs[name] = same
		}
	}
	c.stubFuncs["query"] = func(string) []templateData { return []templateData{{}} }

	c.sandbox, err = newSandbox(ctx, c.stubFuncs, nil)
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

	if _, err := template.New("").Funcs(c.stubFuncs).Parse(templatePreamble + n.Value); err != nil {
		c.addProblem(n, path, "%s", strings.TrimPrefix(err.Error(), "template: "))
		return false
	}
	return c.runInSandbox(n, path, templatePreamble+n.Value, templateData{Labels: map[string]string{"cluster": "prod"}, Value: 1})
}
