package filecheck

import (
	"context"
	"strings"
	"text/template"

	alertmanager "github.com/prometheus/alertmanager/template"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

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

	stubs := template.FuncMap{}
	for name := range promql.TemplateFunctions() {
		stubs[name] = last
		if same, ok := alertmanager.DefaultFuncs[name]; ok {
			stubs[name] = same
		}
	}
	stubs["query"] = func(string) []templateData { return []templateData{{}} }

	c.sandbox, err = newSandbox(ctx, stubs, nil)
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

	data := templateData{Labels: map[string]string{"cluster": "prod"}, Value: 1}
	if !c.runInSandbox(n, path, promql.TemplateVariables+n.Value, data) {
		return false
	}

	doubt, err := promql.CheckTemplate(n.Value)
	if doubt != "" {
		c.doubts.addProblem(n, path, "%s", doubt)
	}
	if err != nil {
		c.addProblem(n, path, "%s", err)
		return false
	}
	return true
}
