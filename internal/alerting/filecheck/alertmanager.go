package filecheck

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/alertmanager/matcher/parse"
	"github.com/prometheus/alertmanager/pkg/labels"
	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Alertmanager checks an Alertmanager configuration. It finds common errors that Alertmanager rejects at
// startup, and those that would not surface until the first alert: missing secret files, undefined or failing
// templates, and global settings that harm our receivers. It reads the files that the configuration refers to, so
// run it on Alertmanager's host. The returned error is a config.Problems, and the warnings are about Slack and
// email. It reads the file only once, because that may be a pipe.
func Alertmanager(file string) (warnings config.Problems, _ error) {
	c := newAMChecker(file)
	top := c.parseMapping()
	if top == nil && len(c.problems) == 0 {
		c.addProblem(nil, "", "must be a mapping")
	}
	if top == nil {
		return nil, c.err()
	}

	doubts := newAMChecker(file)
	doubts.checkChannels(top)
	c.check(top)
	return doubts.problems, c.err()
}

type amChecker struct {
	checker
	// suspects receives the problems with which Alertmanager starts, and which may not be problems on its host.
	suspects *checker

	dir           string
	freeForm      map[*yaml.Node]bool      // values under keys that the user has named, such as labels
	types         map[*yaml.Node]valueType // what Alertmanager expects in place of each node
	timeIntervals []*yaml.Node
}

func newAMChecker(file string) *amChecker {
	c := &amChecker{file: file, dir: filepath.Dir(file), freeForm: map[*yaml.Node]bool{}, types: map[*yaml.Node]valueType{}}
	c.suspects = &c.checker
	return c
}

// parseMapping returns the file's first document, or nil if that is not a mapping. An empty file is no problem yet.
func (c *amChecker) parseMapping() *yaml.Node {
	docs := c.parseDocuments()
	if len(docs) > 1 {
		c.addProblem(docs[1], "", "Alertmanager reads only the first YAML document and ignores everything from here on")
	}

	if len(docs) == 0 || !c.checkMapping(docs[0], "") {
		return nil
	}
	return docs[0]
}

func (c *amChecker) check(top *yaml.Node) {
	for _, key := range []string{"time_intervals", "mute_time_intervals"} {
		c.timeIntervals = append(c.timeIntervals, yamlnode.Items(yamlnode.Get(top, key))...)
	}

	c.checkKeys(top, "", "")
	c.checkReceivers(top)
	yamlnode.Walk(top, yaml.ScalarNode, "", "", c.checkSetting)
	yamlnode.Walk(top, yaml.ScalarNode, "", "", c.checkSecretFile)
	yamlnode.Walk(top, yaml.MappingNode, "", "", c.checkHTTPConfig)
	c.checkGlobalConflicts(top)
	c.checkTemplates(top)
}

// checkSetting applies the checks that depend on the name of a key.
func (c *amChecker) checkSetting(n *yaml.Node, path, key string) {
	if c.freeForm[n] {
		return
	}

	switch key {
	case "group_wait", "group_interval", "repeat_interval", "resolve_timeout":
		c.checkDuration(n, path, key)
	case "matchers", "source_matchers", "target_matchers":
		c.checkMatchers(n, path)
	case "smarthost", "smtp_smarthost":
		c.checkSmarthost(n, path)
	case "mute_time_intervals", "active_time_intervals":
		if !slices.ContainsFunc(c.timeIntervals, func(interval *yaml.Node) bool { return yamlnode.Text(interval, "name") == n.Value }) {
			c.addProblem(n, path, "there is no time interval %q", n.Value)
		}
	default:
		c.checkSecretName(n, path, key)
	}
}

// checkReceivers checks that routes refer to existing receivers.
func (c *amChecker) checkReceivers(top *yaml.Node) {
	names := c.checkNames(top, "receivers", "receiver")

	root := yamlnode.Get(top, "route")
	if root == nil {
		c.addProblem(top, "route", "is missing")
		return
	}
	if yamlnode.Text(root, "receiver") == "" {
		c.addProblem(root, "route.receiver", "is missing: a default receiver is required for alerts that match no other route")
	}

	c.checkRootRoute(root)
	yamlnode.Walk(root, yaml.MappingNode, "route", "routes", func(route *yaml.Node, path, key string) {
		r := yamlnode.Get(route, "receiver")
		inherits := r == nil || r.Kind == yaml.ScalarNode && r.Value == ""
		if key == "routes" && !inherits && names[r.Value] == 0 {
			c.addProblem(r, path+".receiver", "there is no receiver %q", r.Value)
		}
	})
}

// checkNames checks that the entries of the list under key have distinct names. It returns their lines by name.
func (c *amChecker) checkNames(top *yaml.Node, key, noun string) map[string]int {
	names := map[string]int{}
	for i, entry := range yamlnode.Items(yamlnode.Get(top, key)) {
		name := yamlnode.Text(entry, "name")
		switch line, twice := names[name]; {
		case name == "":
			c.addProblem(entry, yamlnode.IndexPath(key, i), "has no name")
		case twice:
			c.addProblem(entry, yamlnode.IndexPath(key, i), "duplicate %s %q (first at line %d)", noun, name, line)
		}
		names[name] = entry.Line
	}
	return names
}

// checkRootRoute reports the keys that only nested routes may have.
func (c *amChecker) checkRootRoute(root *yaml.Node) {
	for _, key := range []string{"matchers", "match", "match_re", "mute_time_intervals", "active_time_intervals"} {
		if n := yamlnode.Get(root, key); n != nil && len(n.Content) > 0 {
			c.addProblem(n, "route."+key, "not allowed: the top-level route must match all alerts")
		}
	}
	if strings.EqualFold(yamlnode.Text(root, "continue"), "true") {
		c.addProblem(yamlnode.Get(root, "continue"), "route.continue", "not allowed: no route follows the top-level route")
	}
}

func (c *amChecker) checkDuration(n *yaml.Node, path, key string) {
	d, err := model.ParseDuration(n.Value)
	switch {
	case err != nil:
		c.addProblem(n, path, "%q is not a duration like 5m", n.Value)
	case d == 0 && key != "group_wait":
		c.addProblem(n, path, "must not be 0")
	case key == "repeat_interval" && time.Duration(d) > config.AlertmanagerRetention:
		c.suspects.addProblem(n, path, "is longer than Alertmanager's --data.retention (120h), so notifications would repeat sooner than configured")
	}
}

// checkMatchers checks the syntax of matchers. Alertmanager has several matcher parsing modes, so it uses the
// parser whose syntax is valid in all of them.
func (c *amChecker) checkMatchers(n *yaml.Node, path string) {
	_, err := parse.Matchers(n.Value)
	if err == nil {
		return
	}

	if classic, classicErr := labels.ParseMatchers(n.Value); classicErr == nil {
		c.suspects.addProblem(n, path, "only Alertmanager's classic parser accepts this: for the same meaning, write %s", labels.Matchers(classic))
		return
	}
	c.addProblem(n, path, "%s", err)
}
