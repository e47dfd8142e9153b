package deploytest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// ownText has what the chart or the program replaces in bundled texts, and what YAML or Helm could misread.
const ownText = "{{ $labels.cluster | toUpper }} «cluster:» vector(0)\n---\ndashboard_url: /d/x " + rulefile.RunbookBaseURL +
	" /etc/etcd-monitor/access/ etcd-monitor diagnose --config.file=/etc/etcd-monitor/etcd-monitor.yml \"'#\n"

// someCustomRules has each kind of change, as JSON. Turning EtcdKeysFell off leaves a group empty.
var someCustomRules = fmt.Sprintf(`{
	"EtcdMemberDown": {"severity": "critical", "for": "15m", "labels": {"owner": "dba", "on": "yes", "service": "1"}},
	"EtcdNoFaultTolerance/warning": {"for": "1h30m"}, "EtcdServerMemberDown": {"for": "15m"}, "EtcdMemoryHigh": null,
	"EtcdNoFaultTolerance": null, "EtcdServerMemberDown/warning": null,
	"EtcdPeerRoundTripSlow": {"enabled": false}, "EtcdKeysFell": {"enabled": false}, "EtcdMonitorDown/warning": {"enabled": false},
	"EtcdWarningReturned": {"enabled": false}, "EtcdServerWarningReturned": {"enabled": false},
	"EtcdAPIServerWarningReturned": {"enabled": false}, "EtcdCPUHigh": {"enabled": true, "severity": "warning"},
	"EtcdLatencySLOBurn/critical": {"severity": "warning"}, "EtcdServerWALFsyncSlow/critical": {"severity": "warning"},
	"EtcdQuorumLost": {"annotations": {"runbook_url": "https://wiki.example.com/?id=7", "status_url": "", "own": %[1]q}},
	"EtcdAPIServerWritesFailing/critical": {"severity": "warning", "annotations": {"own": %[1]q}}}`, ownText)

func loadCustomRules(t *testing.T, dir, entries string) (*config.File, error) {
	t.Helper()
	file := filepath.Join(dir, "monitor.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte(`{"prometheus": {"custom_rules": `+entries+"}}"), 0o600))
	c, _, err := config.Load(file, config.Overrides{})
	return c, err
}

func TestChartSchemaRefusesSameCustomRulesAsProgram(t *testing.T) {
	suite.Kubernetes(t)
	var values object
	etcdtest.OK(t, json.Unmarshal(read(t, chart+"/values.schema.json"), &values))
	compiler := jsonschema.NewCompiler()
	etcdtest.OK(t, compiler.AddResource("values.json", values))
	schema, err := compiler.Compile("values.json#/properties/config/properties/prometheus/properties/custom_rules")
	etcdtest.OK(t, err)

	dir := t.TempDir()
	compare := func(key, entry string) {
		text := fmt.Sprintf("{%q: {%s}}", key, entry)
		var value any
		etcdtest.OK(t, json.Unmarshal([]byte(text), &value))
		_, ofProgram := loadCustomRules(t, dir, text)
		if ofChart := schema.Validate(value); (ofChart == nil) != (ofProgram == nil) {
			t.Errorf("%s: the chart says %v, and the program %v", text, ofChart, ofProgram)
		}
	}

	for _, a := range config.BundledAlerts {
		compare(a.Name, `"enabled": true`)
		compare(a.Name+"/"+a.Severity, `"enabled": false`)
		compare(a.Key(), `"severity": "critical"`)
		compare(a.Key(), `"severity": "warning"`)
		compare(a.Key(), `"for": "1d"`)
		for _, delay := range []time.Duration{a.For - time.Second, a.For, a.TooLong - time.Second, a.TooLong} {
			if delay > 0 {
				compare(a.Key(), fmt.Sprintf(`"for": %q`, delay))
				compare(a.Key(), fmt.Sprintf(`"for": "%.0fs"`, delay.Seconds()))
			}
		}
	}

	for _, key := range []string{"EtcdMembersDwon", "EtcdFaultKnown", "EtcdMonitorDown/none", "EtcdMemberDown/critical"} {
		compare(key, "")
	}
	for _, entry := range []string{
		`"expr": "up"`, `"severity": "info"`, `"for": 900`, `"for": "1m600s"`, `"enabled": "false"`, `"annotations": {"a-b": "c"}`,
		`"labels": {"kind": "a"}`, `"labels": {"__a": "b"}`, `"labels": {"_a": "b"}`, `"labels": {"a": ""}`, `"labels": {"a": 1}`,
		`"labels": {"a": "{{ $value }}"}`, `"annotations": {"a": "{{ $value }}"}`, `"annotations": {"a": "'quoted'"}`,
	} {
		compare("EtcdMemberDown", entry)
	}
}

func TestChartAndProgramKeepTextsOfCustomRules(t *testing.T) {
	suite.Kubernetes(t)
	const site = "https://site.example.com"
	made := template(t, "", "preset=kubeadm", "prometheusOperator.enabled=true", "prometheusOperator.ownClustersOnly=true",
		"apiServer.quota=8GiB", "prometheusOperator.runbooks="+site, "prometheusOperator.grafana="+site,
		"--set-json=config.prometheus.custom_rules="+someCustomRules)
	groups := groupsIn(t, documents(t, made))
	if !strings.Contains(fmt.Sprint(groups), `,alertname="EtcdLatencySLOBurn",alertstate="firing",default_severity="critical"}`) {
		t.Error("with ownClustersOnly, a demoted page does not select itself")
	}

	c, err := loadCustomRules(t, t.TempDir(), someCustomRules)
	etcdtest.OK(t, err)
	for set, quotas := range map[string]rules.Quotas{rules.Exporter: nil, rules.APIServer: {"": 8 << 30}} {
		options := rules.Options{Links: rules.Links{Runbooks: site, Dashboards: site}, ConfigFile: "/other.yml", Quotas: quotas}
		text, err := rules.Manifest{}.Render(set, options.WithCustomRules(c.CustomRules()))
		etcdtest.OK(t, err)
		groups = append(groups, groupsIn(t, documents(t, text))...)
	}

	var texts []any
	for _, annotations := range annotationsIn(groups) {
		if text, ok := annotations["own"]; ok {
			texts = append(texts, text)
		}
	}
	if !reflect.DeepEqual(texts, []any{ownText, ownText, ownText, ownText}) {
		t.Errorf("the texts became %q", texts)
	}
}

func TestChartAndProgramReportOversizedCustomRules(t *testing.T) {
	suite.Kubernetes(t)
	dir := t.TempDir()
	entries := fmt.Sprintf(`{"EtcdMemberDown": {"annotations": {"own": %q}}}`, strings.Repeat("a", 520_000))
	c, err := loadCustomRules(t, dir, entries)
	etcdtest.OK(t, err)
	values := filepath.Join(dir, "values.yml")
	etcdtest.OK(t, os.WriteFile(values, []byte("config: {prometheus: {custom_rules: "+entries+"}}"), 0o600))

	var warning error
	options := rules.Options{}.WithWarnings(func(text string) { warning = fmt.Errorf("warning: %s", text) })
	_, err = rules.Manifest{}.Render(rules.Exporter, options.WithCustomRules(c.CustomRules()))
	etcdtest.OK(t, err)
	_, ofChart := templated(t, "", "preset=kubeadm", "prometheusOperator.enabled=true", "--values="+values)
	for _, err := range []error{warning, ofChart} {
		if err == nil || !strings.Contains(err.Error(), "shorten the texts") {
			t.Errorf("the error is %v", err)
		}
	}
}
