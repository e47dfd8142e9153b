package filecheck

import (
	"slices"
	"strings"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Rules checks rules for problems that promtool does not find: unknown etcd-monitor metrics, and
// missing labels or annotations that the bundled Alertmanager configuration and runbooks rely on.
// It leaves PromQL validation to promtool.
//
// The file is either a rule file or a set of Kubernetes manifests, of which only the PrometheusRule
// objects are checked. metric reports whether a given etcd_monitor_* metric, or a series of the
// bundled rules, exists. The returned error is a config.Problems. A file without problems may have warnings.
func Rules(file string, metric func(name string) bool) (warnings []error, _ error) {
	c := &ruleChecker{file: file, doubts: checker{file: file}, metricExists: metric, recorded: map[string]bool{}}
	c.check(c.parseDocuments())
	if err := c.err(); err != nil {
		return nil, err
	}
	return lists.Map(c.doubts.problems, func(doubt config.Problem) error { return doubt }), nil
}

func (c *ruleChecker) check(docs []*yaml.Node) {
	for i, doc := range docs {
		if i > 0 && yamlnode.Text(doc, "kind") == "" {
			c.addProblem(doc, "", "Prometheus reads only the first document of a rule file")
		}
		c.collectRuleSets(doc, "")
	}
	if len(c.sets) == 0 && len(c.problems) == 0 {
		c.addProblem(nil, "", "has no rules: expected groups, or an object of kind PrometheusRule")
	}

	for _, s := range c.sets {
		c.eachRule(s, func(r *yaml.Node, _ string) { c.noteRecord(yamlnode.Text(r, "record")) })
	}
	for _, s := range c.sets {
		c.checkGroups(s)
		c.eachRule(s, c.checkRule)
	}
}

// ruleSet is the list of rule groups in one rule file or PrometheusRule object.
type ruleSet struct {
	groups *yaml.Node
	path   string
}

// collectRuleSets adds the rule groups in a document or Kubernetes object to c.sets. It descends into List objects,
// which kubectl prints.
func (c *ruleChecker) collectRuleSets(n *yaml.Node, path string) {
	kind, body := yamlnode.Text(n, "kind"), n
	switch {
	case strings.HasSuffix(kind, "List"):
		for i, item := range yamlnode.Present(yamlnode.Get(n, "items")) {
			c.collectRuleSets(item, yamlnode.IndexPath(yamlnode.KeyPath(path, "items"), i))
		}
		return
	case kind != "" && kind != "PrometheusRule", !c.checkMapping(n, path):
		return
	case kind == "":
		c.checkKeys(n, path, "groups", "namespace") // mimirtool adds the namespace key
	default:
		path, body = yamlnode.KeyPath(path, "spec"), yamlnode.Get(n, "spec")
	}
	path = yamlnode.KeyPath(path, "groups")
	if body != nil && body.Kind == yaml.MappingNode && yamlnode.Index(body, "groups") >= 0 { // An empty list may be null.
		c.sets = append(c.sets, ruleSet{yamlnode.Get(body, "groups"), path})
	} else {
		c.addProblem(n, path, "is missing")
	}
}

// groupKeys lists the rule group keys that Prometheus, Thanos, Mimir or vmalert accept.
var groupKeys = strings.Fields(`name interval limit query_offset labels rules partial_response_strategy
	source_tenants evaluation_delay align_evaluation_time_on_interval
	type tenant concurrency params headers notifier_headers eval_offset eval_delay eval_alignment debug`)

// checkGroups checks the keys and names of the groups.
func (c *ruleChecker) checkGroups(s ruleSet) {
	names := map[string]bool{}
	c.checkKind(s.groups, s.path, yaml.SequenceNode, "a list of groups")
	for i, g := range yamlnode.Present(s.groups) {
		at := yamlnode.IndexPath(s.path, i)
		c.checkKeys(g, at, groupKeys...)
		c.checkKind(yamlnode.Get(g, "rules"), at+".rules", yaml.SequenceNode, "a list of rules")
		switch name := yamlnode.Text(g, "name"); {
		case name == "":
			c.addProblem(g, at+".name", "is missing")
		case names[name]:
			c.addProblem(yamlnode.Get(g, "name"), at+".name", "duplicate group %q", name)
		default:
			names[name] = true
		}
	}
}

// checkKind records a problem if n is not of the expected YAML kind, because its content would otherwise go
// unchecked. A missing or null value is accepted.
func (c *ruleChecker) checkKind(n *yaml.Node, path string, kind yaml.Kind, what string) {
	if n != nil && n.Kind != kind {
		c.addProblem(n, path, "must be %s", what)
	}
}

type ruleChecker struct {
	checker
	doubts       checker // receives the warnings
	metricExists func(string) bool
	sets         []ruleSet
	recorded     map[string]bool // names recorded by rules in this file
	isBundled    bool            // the file is a copy of bundled rules, perhaps edited
}

// checkKeys records a problem for each key of n that is not in keys.
func (c *ruleChecker) checkKeys(n *yaml.Node, path string, keys ...string) {
	yamlnode.Each(n, path, func(k, _ *yaml.Node, path string) {
		if !slices.Contains(keys, k.Value) {
			c.addProblem(k, path, "unknown key")
		}
	})
}

func (c *ruleChecker) eachRule(s ruleSet, do func(r *yaml.Node, path string)) {
	for i, g := range yamlnode.Present(s.groups) {
		for j, r := range yamlnode.Present(yamlnode.Get(g, "rules")) {
			do(r, yamlnode.IndexPath(yamlnode.IndexPath(s.path, i)+".rules", j))
		}
	}
}

func (c *ruleChecker) checkRule(r *yaml.Node, path string) {
	c.checkKeys(r, path, "alert", "record", "expr", "for", "keep_firing_for", "labels", "annotations", "debug", "update_entries_limit")
	for _, key := range []string{"labels", "annotations"} {
		c.checkKind(yamlnode.Get(r, key), yamlnode.KeyPath(path, key), yaml.MappingNode, "a mapping")
	}
	for _, key := range []string{"for", "keep_firing_for"} {
		if v := yamlnode.Get(r, key); v != nil {
			if _, err := model.ParseDuration(v.Value); err != nil {
				c.addProblem(v, yamlnode.KeyPath(path, key), "%q is not a duration like 5m", v.Value)
			}
		}
	}

	expr := yamlnode.Get(r, "expr")
	if expr == nil || strings.TrimSpace(expr.Value) == "" {
		c.addProblem(r, path+".expr", "is missing")
		return
	}

	c.checkNames(r, expr, path+".expr")

	if (yamlnode.Get(r, "alert") == nil) == (yamlnode.Get(r, "record") == nil) {
		c.addProblem(r, path, "must have either alert or record")
		return
	}
	if yamlnode.Get(r, "alert") != nil {
		c.checkAlert(r, path)
	}
}

// severities lists the severities that the bundled Alertmanager routes handle.
var severities = []string{"critical", "warning", "info", "none"}

func (c *ruleChecker) checkAlert(r *yaml.Node, path string) {
	labels, notes := yamlnode.Get(r, "labels"), yamlnode.Get(r, "annotations")
	switch s := yamlnode.Get(labels, "severity"); {
	case s == nil:
		c.addProblem(r, path+".labels.severity", "is missing, so the bundled Alertmanager configuration sends this alert only to the default route")
	case !slices.Contains(severities, s.Value):
		c.addProblem(s, path+".labels.severity",
			"%q is not one of %s, so the bundled Alertmanager configuration sends this alert only to the default route",
			s.Value, strings.Join(severities, ", "))
	}

	needed := []string{"summary"}
	if yamlnode.Get(labels, "origin") != nil { // a bundled alert, possibly modified
		needed = append(needed, "description", "runbook_url")
	}
	for _, key := range needed {
		if yamlnode.Text(notes, key) == "" {
			c.addProblem(r, yamlnode.KeyPath(path+".annotations", key), "is missing: notifications need this annotation")
		}
	}
	if u := yamlnode.Get(notes, "runbook_url"); u != nil && !mayBeURL(u.Value) {
		c.addProblem(u, path+".annotations.runbook_url", "%q is not a URL", u.Value)
	}

	yamlnode.Each(labels, path+".labels", func(_, v *yaml.Node, path string) {
		valid := c.checkTemplate(v, path)
		if (valid && strings.Contains(v.Value, "$value")) || strings.Contains(v.Value, ".Value") {
			c.addProblem(v, path, "putting the sample value in a label creates a new alert whenever the value changes: use an annotation")
		}
	})
	yamlnode.Each(notes, path+".annotations", func(_, v *yaml.Node, path string) { c.checkTemplate(v, path) })
}

// checkTemplate reports whether the template of a label or annotation is valid, and records a problem if not.
func (c *ruleChecker) checkTemplate(n *yaml.Node, path string) bool {
	if !strings.Contains(n.Value, "{{") {
		return true
	}

	doubt, err := promql.CheckTemplate(n.Value)
	if doubt != "" {
		c.doubts.addProblem(n, path, "%s", doubt)
	}
	if err != nil {
		c.addProblem(n, path, "%s", err)
	}
	return err == nil
}

// mayBeURL reports whether an annotation begins like a URL, or with a template that could produce one.
func mayBeURL(text string) bool {
	return strings.HasPrefix(text, "https://") || strings.HasPrefix(text, "http://") || strings.HasPrefix(text, "{{")
}
