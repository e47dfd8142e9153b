package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const chartDir = repo + "/deploy/helm/etcd-monitor"

// yamlObject is a mapping of YAML or JSON.
type yamlObject = map[string]any

// TestManualYAMLBlocksAreValid checks each YAML block with the program that it is meant for.
func TestManualYAMLBlocksAreValid(t *testing.T) {
	suite.Rules(t)
	c := newYAMLChecker(t)
	kinds := map[string]int{}
	for _, p := range readManual(t) {
		for _, b := range p.blocks {
			if b.language != "yaml" {
				continue
			}
			kind, err := c.check(b.text)
			if err != nil {
				t.Errorf("%s: %s: %v", b.where, kind, err)
			}
			kinds[kind]++
		}
	}
	if len(kinds) < 6 {
		t.Errorf("too few kinds of blocks: %v", kinds)
	}
	t.Log(kinds)
}

// TestManualYAMLCheckerDetectsErrors plants a mistake in each kind of block.
func TestManualYAMLCheckerDetectsErrors(t *testing.T) {
	suite.Rules(t)
	c := newYAMLChecker(t)
	for text, want := range map[string]string{
		"etcd: {endpoint: [a]}":                                                         "etcd.endpoint",
		"remediation: {dry_run: false}":                                                 "has no effect",
		"alert: {slack: {enabled: true}}":                                               "not a known kind",
		"scrape_configs: [{job: a}]":                                                    "field job not found",
		"relabel_configs: [{action: hold}]":                                             "hold",
		"receivers: [{name: slack, slack_config: []}]":                                  "slack_config",
		"basic_auth_users: {ann: secret}":                                               "ann",
		"prometheusOperator: {nativeRule: true}":                                        "nativeRule",
		"config: {remediation: {dry_run: false}}":                                       "has no effect",
		"alertmanager: {receivers: {critical: {slackConfigs: []}}}":                     "severity warning",
		"{apiVersion: etcd.clay.io/v1alpha1, kind: EtcdCluster, spec: {endpoint: [a]}}": "endpoint",
	} {
		if _, err := c.check(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", text, err, want)
		}
	}
}

// yamlChecker recognises a block by its keys, and checks it.
type yamlChecker struct {
	t      *testing.T
	files  *standIns
	values yamlObject // the schema of the chart's values, which has our configuration too
}

func newYAMLChecker(t *testing.T) *yamlChecker {
	return &yamlChecker{t: t, files: newStandIns(t), values: readObject(t, chartDir+"/values.schema.json")}
}

func readObject(t *testing.T, file string) (o yamlObject) {
	t.Helper()
	etcdtest.OK(t, yaml.Unmarshal([]byte(fileText(t, file)), &o))
	return o
}

// below returns the mapping at a path, or nil.
func below(o yamlObject, path ...string) yamlObject {
	for _, key := range path {
		o, _ = o[key].(yamlObject)
	}
	return o
}

func (c *yamlChecker) check(text string) (kind string, err error) {
	var o yamlObject
	if err := yaml.Unmarshal([]byte(text), &o); err != nil {
		return "YAML", err
	}
	has := func(keys ...string) bool {
		return slices.ContainsFunc(keys, func(key string) bool { return o[key] != nil })
	}
	within := func(schema yamlObject) bool {
		return !slices.ContainsFunc(slices.Collect(maps.Keys(o)), func(key string) bool { return below(schema, "properties", key) == nil })
	}

	switch {
	case has("apiVersion"):
		return "object of Kubernetes", c.object(o)
	case has("tests"):
		return "test of rules", nil // TestManualRuleTestingExampleWorks runs it
	case has("slos"):
		return "SLO", nil // The tests in ruletest/slo_test.go run it.
	case has("scrape_configs", "rule_files"):
		return "configuration of Prometheus", c.prometheus(o)
	case has("relabel_configs", "metric_relabel_configs"):
		o["job_name"] = "etcd-monitor"
		return "configuration of Prometheus", c.prometheus(yamlObject{"scrape_configs": []any{o}})
	case has("routes", "receivers") && !has("route"):
		return "custom routes", c.customRoutes(o)
	case has("route", "inhibit_rules"):
		return "configuration of Alertmanager", c.alertmanager(o)
	case has("basic_auth_users", "tls_server_config"):
		return "web configuration", checksClean(c.t, "--web.config.file="+c.save(c.files.replaceIn(o, "")))
	case within(below(c.values, "properties", "config")) && below(o, "alertmanager", "receivers") == nil:
		return "configuration of etcd-monitor", c.ours(o)
	case within(c.values):
		return "values of the chart", c.chart(o)
	}
	return "YAML", errors.New("not a known kind of block, or a key at the top is misspelt")
}

// save writes a file in a directory of its own.
func (c *yamlChecker) save(value any) (file string) {
	text, err := yaml.Marshal(value)
	etcdtest.OK(c.t, err)
	file = filepath.Join(c.t.TempDir(), "block.yml")
	write(c.t, file, string(text))
	return file
}

func (c *yamlChecker) ours(o yamlObject) error {
	return checksClean(c.t, c.save(c.files.replaceIn(o, "")))
}

// checksClean runs check config, and takes a warning for an error.
func checksClean(t *testing.T, args ...string) error {
	code, _, stderr := runCommand(t, append([]string{"check", "config"}, args...)...)
	if code != cli.ExitOK || stderr != "" {
		return fmt.Errorf("check config exits with %d: %s", code, stderr)
	}
	return nil
}

// prometheus checks a configuration with promtool, next to our rules.
func (c *yamlChecker) prometheus(o yamlObject) error {
	file := c.save(o)
	for _, name := range []string{"etcd-monitor.rules.yml", "etcd-native.rules.yml"} {
		write(c.t, filepath.Join(filepath.Dir(file), name), fileText(c.t, filepath.Join(repo, "rules", name)))
	}
	return runChecker(c.t, "promtool", "check", "config", file)
}

func runChecker(t *testing.T, tool string, args ...string) error {
	if out, err := suite.Command(t, buildtest.Tool(t, tool), args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", tool, err, out)
	}
	return nil
}

// alertmanager puts the block into the bundled configuration, where receivers replace those
// of the same name. Our own check runs the templates, which amtool does not.
func (c *yamlChecker) alertmanager(o yamlObject) error {
	whole := readObject(c.t, repo+"/rules/alertmanager.yml")
	receivers := map[any]any{}
	for _, from := range []yamlObject{whole, o} {
		list, _ := from["receivers"].([]any)
		for _, r := range list {
			receivers[r.(yamlObject)["name"]] = r
		}
	}
	templates, err := filepath.Abs(repo + "/rules/templates/*.tmpl")
	etcdtest.OK(c.t, err)
	maps.Copy(whole, o)
	whole["receivers"], whole["templates"] = slices.Collect(maps.Values(receivers)), []any{templates}

	file := c.save(c.files.replaceIn(whole, ""))
	if code, _, stderr := runCommand(c.t, "check", "alertmanager", file); code != cli.ExitOK {
		return errors.New(stderr)
	}
	return runChecker(c.t, "amtool", "check-config", file)
}

// customRoutes renders the block beside the channels that it does not replace, and checks the result.
func (c *yamlChecker) customRoutes(o yamlObject) error {
	alerts := yamlObject{
		"custom_routes_file": c.save(c.files.replaceIn(o, "")),
		"console":            yamlObject{"enabled": false},
		"slack":              yamlObject{"enabled": true, "webhook_url_file": c.files.of("url_file")},
		"pagerduty":          yamlObject{"enabled": true, "integration_key_file": c.files.secret},
	}
	receivers, _ := o["receivers"].([]any)
	for _, r := range receivers {
		delete(alerts, r.(yamlObject)["name"].(string))
	}

	dir := c.t.TempDir()
	file := filepath.Join(dir, "alertmanager.yml")
	for _, command := range [][]string{
		{"render", "alertmanager", "--out=" + dir, "--config.file=" + c.save(yamlObject{"alerts": alerts})},
		{"check", "alertmanager", file},
	} {
		if code, _, stderr := runCommand(c.t, command...); code != cli.ExitOK || routeNotes.ReplaceAllString(stderr, "") != "" {
			return fmt.Errorf("%s exits with %d: %s", command[0], code, stderr)
		}
	}
	return runChecker(c.t, "amtool", "check-config", file)
}

// routeNotes matches what render says of each custom route, but no warning.
var routeNotes = regexp.MustCompile(`(?m)^etcd-monitor: \S+: this route matches \d+ .*\n`)

// chart checks values as Helm does, on top of the defaults.
func (c *yamlChecker) chart(o yamlObject) error {
	if err := c.validate(c.values, merged(readObject(c.t, chartDir+"/values.yaml"), o)); err != nil {
		return err
	}
	receivers := below(o, "alertmanager", "receivers")
	for _, severity := range config.Severities {
		if receivers != nil && receivers[severity] == nil {
			return fmt.Errorf("alerts of severity %s reach nobody", severity)
		}
	}
	if o["config"] != nil {
		return c.ours(below(o, "config"))
	}
	return nil
}

func merged(defaults, own yamlObject) yamlObject {
	for key, value := range own {
		if inner, ok := value.(yamlObject); ok && below(defaults, key) != nil {
			value = merged(below(defaults, key), inner)
		}
		defaults[key] = value
	}
	return defaults
}

// object checks one of our custom resources against its definition.
func (c *yamlChecker) object(o yamlObject) error {
	files, err := filepath.Glob(chartDir + "/files/crds/*.yaml")
	etcdtest.OK(c.t, err)
	for _, file := range files {
		spec := below(readObject(c.t, file), "spec")
		for _, v := range spec["versions"].([]any) {
			version := v.(yamlObject)
			if o["kind"] == below(spec, "names")["kind"] && o["apiVersion"] == fmt.Sprint(spec["group"], "/", version["name"]) {
				return c.validate(closed(below(version, "schema", "openAPIV3Schema")), o)
			}
		}
	}
	return fmt.Errorf("the chart does not define %v of %v", o["kind"], o["apiVersion"])
}

// closed makes a schema reject unknown fields, as kubectl does.
func closed(schema yamlObject) yamlObject {
	for _, property := range below(schema, "properties") {
		schema["additionalProperties"] = false
		closed(property.(yamlObject))
	}
	if items := below(schema, "items"); items != nil {
		closed(items)
	}
	return schema
}

func (c *yamlChecker) validate(schema, o yamlObject) error {
	asJSON := func(o yamlObject) (value any) {
		text, err := json.Marshal(o)
		etcdtest.OK(c.t, err)
		etcdtest.OK(c.t, json.Unmarshal(text, &value))
		return value
	}

	compiler := jsonschema.NewCompiler()
	etcdtest.OK(c.t, compiler.AddResource("schema.json", asJSON(schema)))
	compiled, err := compiler.Compile("schema.json")
	etcdtest.OK(c.t, err)
	return compiled.Validate(asJSON(o))
}

// standIns are files in place of those that the examples name.
type standIns struct {
	secret string
	byKey  map[string]string
}

func newStandIns(t *testing.T) *standIns {
	dir := t.TempDir()
	file := func(name, text string) string {
		write(t, filepath.Join(dir, name), text)
		return filepath.Join(dir, name)
	}
	ca, err := etcdtest.NewCA(dir, "ca")
	etcdtest.OK(t, err)
	pair, err := ca.Issue(etcdtest.Cert{Name: "etcd-monitor", Hosts: []string{"localhost"}})
	etcdtest.OK(t, err)
	_, token, err := config.NewToken("prometheus", nil)
	etcdtest.OK(t, err)

	return &standIns{secret: file("secret", "0123456789abcdef0123456789abcdef\n"), byKey: map[string]string{
		"ca_file": ca.File, "cacert": ca.File, "ssl_root_cert": ca.File,
		"cert_file": pair.CertFile, "cert": pair.CertFile, "key_file": pair.KeyFile, "key": pair.KeyFile,
		"tokens_file":      file("tokens", token+"\n"),
		"credentials_file": file("credentials", "[default]\naws_access_key_id = id\naws_secret_access_key = secret\n"),
		"file":             file("targets.yml", "- targets: ['127.0.0.1:1']\n"),
		"config.file":      file("monitor.yml", "{}\n"),
		"web.config.file":  file("web.yml", "{}\n"),
		"url_file":         file("url", "https://hooks.example.com/a\n"),
	}}
}

var (
	namesURLFile = regexp.MustCompile(`url[_-]file$`)
	namesFile    = regexp.MustCompile(`[_-]file$`)
)

// of returns the file for a key or a flag, or "" if it does not name one.
func (s *standIns) of(key string) string {
	switch {
	case namesURLFile.MatchString(key):
		return s.byKey["url_file"]
	case namesFile.MatchString(key):
		return cmp.Or(s.byKey[key], s.secret)
	}
	return s.byKey[key]
}

// replaceIn replaces the names of files in the value of a key.
func (s *standIns) replaceIn(value any, key string) any {
	switch v := value.(type) {
	case yamlObject:
		for key := range v {
			v[key] = s.replaceIn(v[key], key)
		}
	case []any:
		for i := range v {
			s.replaceIn(v[i], key)
		}
	case string:
		return cmp.Or(s.of(key), v)
	}
	return value
}
