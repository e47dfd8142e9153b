package deploytest

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestChartKeepsNoPagingClustersFromPagerDuty(t *testing.T) {
	suite.Kubernetes(t)
	const pager = `"pagerdutyConfigs": [{"routingKey": {"name": "a", "key": "b"}}]`
	text := template(t, "alertmanager.yaml", ordersValues, "config.alerts.no_paging={test.eu,orders},config.prometheus.cluster_label=etcd",
		`--set-json=alertmanager.receivers={"critical": {`+pager+`}, "info": {`+pager+`}, "warning": {`+pager+`, "slackConfigs": [{}]}}`)
	spec := in[object](t, objects(t, text)["AlertmanagerConfig"], "spec")

	channels := map[any][]string{}
	for _, item := range in[[]any](t, spec, "receivers") {
		receiver := item.(object)
		name := receiver["name"]
		delete(receiver, "name")
		channels[name] = slices.Sorted(maps.Keys(receiver))
	}

	var got []string
	for _, item := range in[[]any](t, spec, "route", "routes") {
		route, line := item.(object), ""
		for i := range in[[]any](t, route, "matchers") {
			m := in[object](t, route, "matchers", i)
			line += fmt.Sprint(m["name"], m["matchType"], m["value"], " ")
		}
		got = append(got, fmt.Sprint(line, channels[route["receiver"]]))

		children, _ := route["routes"].([]any)
		for _, child := range children {
			if to := child.(object)["receiver"]; to != route["receiver"] {
				t.Errorf("a route below %s leads to %s", line, to)
			}
		}
	}

	want := []string{
		`severity=critical etcd=~test\.eu|orders [slackConfigs]`, "severity=critical [pagerdutyConfigs]",
		`severity=info etcd=~test\.eu|orders [slackConfigs]`, "severity=info [pagerdutyConfigs]",
		`severity=warning etcd=~test\.eu|orders [slackConfigs]`, "severity=warning [pagerdutyConfigs slackConfigs]",
	}
	if !slices.Equal(got, want) {
		t.Errorf("routes:\n%q\nwant\n%q", got, want)
	}
}

func TestChartRefusesNoPagingThatLosesAlerts(t *testing.T) {
	suite.Kubernetes(t)
	for _, c := range []struct{ names, receivers, want string }{
		{names: `["orders"]`, receivers: `{"critical": {"slackConfigs": [{}]}}`, want: "leaves no channel"},
		{names: `["orders"]`, receivers: `{"warning": {"pagerdutyConfigs": [{}], "slackConfigs": []}}`, want: "leaves no channel"},
		{names: `["orders", ""]`, receivers: `{"warning": {"slackConfigs": [{}]}}`, want: "it is empty"},
	} {
		out, err := templated(t, "", ordersValues, "--set-json=config.alerts.no_paging="+c.names, "--set-json=alertmanager.receivers="+c.receivers)
		if err == nil || !strings.Contains(fmt.Sprint(err, string(out)), c.want) {
			t.Errorf("%s with %s: %v, want %q", c.names, c.receivers, err, c.want)
		}
	}
}

func TestChartSaysWhatNoPagingMisses(t *testing.T) {
	suite.Kubernetes(t)
	const (
		receivers = `--set-json=alertmanager.receivers={"critical": {"pagerdutyConfigs": [{}]}, "warning": {"slackConfigs": [{}]}}`
		staging   = "preset=kubeadm,clusterName=staging,prometheusOperator.enabled=true"
		native    = staging + ",prometheusOperator.nativeRules=true"
	)
	for _, c := range []struct {
		values, names, more string
		want                []string
	}{
		{values: staging, names: "staging"},
		{values: native, names: "staging", want: []string{`probably "kube-etcd"`}},
		{values: native, names: "staging,kube-etcd"},
		{values: native, names: "staging,kube-etcd", more: "apiServer.quota=8GiB", want: []string{`probably "apiserver"`}},
		{values: native, names: "staging,kube-etcd", more: "config.prometheus.etcd_selector=job='db'", want: []string{`probably "db"`, `lists "kube-etcd"`}},
		{values: staging, names: "staging", more: "preset=kops", want: []string{`misses "staging-events"`}},
		{values: staging, names: "staging", more: "alertmanager.receivers.warning.opsgenieConfigs[0].priority=P3", want: []string{"opsgenieConfigs"}},
		{values: staging, names: "staging", more: `--set-json=alertmanager.receivers.critical={"slackConfigs": [{}]}`, want: []string{"has no effect"}},
		{values: managedValues, names: "apiserver"},
		{values: managedValues, names: "staging", want: []string{`probably "apiserver"`, `lists "staging"`}},
	} {
		text := string(template(t, "", receivers, c.values, "config.alerts.no_paging={"+c.names+"}", cmp.Or(c.more, "replicas=2")))
		if !strings.Contains(text, "receiver: critical-no-paging") {
			t.Errorf("%+v: the routes ignore no_paging", c)
		}

		warnings := regexp.MustCompile(`(?m)^# WARNING: .*`).FindAllString(text, -1)
		if !slices.EqualFunc(warnings, c.want, strings.Contains) {
			t.Errorf("%+v: the warnings are %q", c, warnings)
		}
	}
}
