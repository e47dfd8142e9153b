package filecheck

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/alertmanager/matcher/parse"
	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Alertmanager reports the problems of an Alertmanager configuration. It finds
// what Alertmanager itself rejects at startup, and also what would otherwise show
// only with the first alert: missing secret files, and templates that are undefined
// or fail. It needs Alertmanager's files, so run it where Alertmanager runs. The
// error is a config.Problems.
func Alertmanager(file string) error {
	c := &amChecker{checker: checker{file: file}, dir: filepath.Dir(file)}
	docs := c.documents()
	switch {
	case len(docs) == 0 && len(c.problems) == 0:
		c.fail(nil, "", "must be a mapping")
	case len(docs) > 1:
		c.fail(docs[1], "", "Alertmanager reads only the first YAML document and ignores everything from here on")
	}
	if len(docs) == 0 || !c.checkMapping(docs[0], "") {
		return c.err()
	}
	return c.finish(func(ctx context.Context) { c.check(ctx, docs[0]) })
}

func (c *amChecker) check(ctx context.Context, top *yaml.Node) {
	c.checkKeys(top)
	c.checkReceivers(top)
	yamlnode.Walk(top, yaml.ScalarNode, "", "", c.duration)
	yamlnode.Walk(top, yaml.ScalarNode, "", "", c.matchers)
	yamlnode.Walk(top, yaml.ScalarNode, "", "", c.secretFile)
	c.checkTemplates(ctx, top)
}

// SlackWarnings reports channels that Slack ignores if the webhook belongs to an app. Old
// custom integrations follow them, and the URL does not show the difference, so they are no
// mistakes of the file.
func SlackWarnings(file string) error {
	c := &amChecker{checker: checker{file: file}}
	for _, top := range c.documents() {
		all := yamlnode.Text(yamlnode.Get(top, "global"), "slack_api_url")
		for i, r := range yamlnode.Items(yamlnode.Get(top, "receivers")) {
			for j, s := range yamlnode.Items(yamlnode.Get(r, "slack_configs")) {
				address := cmp.Or(yamlnode.Text(s, "api_url"), all)
				if yamlnode.Text(s, "channel") == "" || address != "" && !strings.HasPrefix(address, "https://hooks.slack.com/") {
					continue
				}
				c.fail(yamlnode.Get(s, "channel"), yamlnode.IndexPath(yamlnode.IndexPath("receivers", i)+".slack_configs", j)+".channel",
					"Slack ignores channel, username and icon for app webhooks: alerts go to the channel that the webhook was created for")
			}
		}
	}
	return c.err()
}

type amChecker struct {
	checker
	dir string
}

// keyList has the keys that Alertmanager supports, see tools/alertmanager/keys.
//
//go:embed alertmanager.keys
var keyList string

// checkKeys finds keys that Alertmanager does not know. path is the position of a
// node in the file, schema that of its type in the list.
func (c *amChecker) checkKeys(top *yaml.Node) {
	all := map[string]bool{}
	for k := range strings.Lines(keyList) {
		all[strings.TrimSpace(k)] = true
	}

	var visit func(n *yaml.Node, path, schema string)
	visit = func(n *yaml.Node, path, schema string) {
		schema = strings.Replace(schema, "route.routes[]", "route", 1) // a route within a route
		if n.Kind == yaml.SequenceNode && !all[schema+".**"] {
			for i, e := range n.Content {
				visit(e, yamlnode.IndexPath(path, i), schema+"[]")
			}
			return
		}
		if n.Kind != yaml.MappingNode || all[schema+".**"] {
			return
		}

		for i := 0; i+1 < len(n.Content); i += 2 {
			k, v := n.Content[i], n.Content[i+1]
			key := yamlnode.KeyPath(schema, k.Value)
			switch {
			case all[schema+".*"]:
				key = schema + ".*"
			case !all[key]:
				c.fail(k, yamlnode.KeyPath(path, k.Value), "unknown key")
				continue
			case k.Value == "http_config", k.Value == "tls_config":
				key = k.Value
			}
			visit(v, yamlnode.KeyPath(path, k.Value), key)
		}
	}

	visit(top, "", "")
}

// checkReceivers checks that routes refer to existing receivers.
func (c *amChecker) checkReceivers(top *yaml.Node) {
	names := map[string]int{}
	list := yamlnode.Get(top, "receivers")
	for i, r := range yamlnode.Items(list) {
		name := yamlnode.Text(r, "name")
		switch line, twice := names[name]; {
		case name == "":
			c.fail(r, yamlnode.IndexPath("receivers", i), "has no name")
		case twice:
			c.fail(r, yamlnode.IndexPath("receivers", i), "duplicate receiver %q (first at line %d)", name, line)
		}
		names[name] = r.Line
	}

	root := yamlnode.Get(top, "route")
	if root == nil {
		c.fail(top, "route", "is missing")
		return
	}
	if yamlnode.Text(root, "receiver") == "" {
		c.fail(root, "route.receiver", "is missing: a default receiver is required for alerts that match no other route")
	}
	if len(yamlnode.Items(yamlnode.Get(root, "matchers"))) > 0 {
		c.fail(yamlnode.Get(root, "matchers"), "route.matchers", "not allowed: the top-level route must match all alerts")
	}

	c.route(root, "route", names)
}

// route checks the receivers of a route and of each route below it.
func (c *amChecker) route(n *yaml.Node, path string, receivers map[string]int) {
	if r := yamlnode.Get(n, "receiver"); r != nil {
		if _, ok := receivers[r.Value]; !ok {
			c.fail(r, path+".receiver", "there is no receiver %q", r.Value)
		}
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		if v := n.Content[i+1]; n.Content[i].Value == "routes" && v.Kind == yaml.SequenceNode {
			for j, r := range v.Content {
				if r.Kind == yaml.MappingNode {
					c.route(r, yamlnode.IndexPath(path+".routes", j), receivers)
				}
			}
		}
	}
}

// durationKeys are the keys of durations, which Alertmanager parses with its own
// units.
var durationKeys = []string{"group_wait", "group_interval", "repeat_interval", "resolve_timeout"}

func (c *amChecker) duration(n *yaml.Node, path, key string) {
	if !slices.Contains(durationKeys, key) {
		return
	}
	d, err := model.ParseDuration(n.Value)
	switch {
	case err != nil:
		c.fail(n, path, "%q is not a duration like 5m", n.Value)
	case d == 0 && key != "group_wait":
		c.fail(n, path, "must not be 0")
	case key == "repeat_interval" && time.Duration(d) > 120*time.Hour:
		c.fail(n, path, "is longer than Alertmanager's --data.retention (120h), so notifications would repeat sooner than configured")
	}
}

// matchers checks the syntax of matchers with the parser that works in all of
// Alertmanager's modes.
func (c *amChecker) matchers(n *yaml.Node, path, key string) {
	if key != "matchers" && key != "source_matchers" && key != "target_matchers" {
		return
	}
	if _, err := parse.Matchers(n.Value); err != nil {
		c.fail(n, path, "%s", err)
	}
}

// insideHTTP matches sections in which relative file names are relative to the
// configuration file. Elsewhere they are relative to Alertmanager's working
// directory.
var insideHTTP = regexp.MustCompile(`\.(http_config|tls_config)\.`)

// secretFile checks that a secret can be read from its file.
func (c *amChecker) secretFile(n *yaml.Node, path, key string) {
	name := n.Value
	isFile := strings.HasSuffix(key, "_file") || key == "files" && insideHTTP.MatchString(path)
	if !isFile || name == "" {
		return
	}
	if !filepath.IsAbs(name) {
		if !insideHTTP.MatchString(path) {
			c.fail(n, path, "%s: use an absolute path, because Alertmanager resolves this "+
				"path against its working directory instead of this file's directory", name)
			return
		}
		name = filepath.Join(c.dir, name)
	}
	if err := readable(name); err != nil {
		c.fail(n, path, "%s: %s", name, err)
	}
}

// readable returns the reason why a secret cannot be read from a file, nil if
// it can.
func readable(name string) error {
	data, err := textfile.ReadRegular(name, config.MaxFile)
	switch {
	case os.IsNotExist(err):
		return errors.New("file not found")
	case err != nil:
		return textfile.Reason(err)
	case len(bytes.TrimSpace(data)) == 0:
		return errors.New("is empty")
	}
	return nil
}
