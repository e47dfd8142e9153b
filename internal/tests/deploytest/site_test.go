package deploytest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/dashboards"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// forms returns the files that the chart fills for a site, by their names below files/.
func forms(t *testing.T) map[string][]byte {
	t.Helper()
	all := map[string][]byte{"alertmanager.yml": read(t, "../rules/alertmanager.yml"), "commands.yaml": substitutes(t), "messages.yaml": messagesForm(t)}
	for _, name := range append([]string{rulefile.DataVolume}, rules.Names...) {
		form, err := rules.Form(name)
		etcdtest.OK(t, err)
		all[rules.FileName(name)] = form
	}

	templates, err := rules.Templates()
	etcdtest.OK(t, err)
	for name, text := range templates {
		form, err := promql.TemplateForm(string(text))
		etcdtest.OK(t, err)
		all["templates/"+name] = []byte(form)
	}

	boards, err := dashboards.All()
	etcdtest.OK(t, err)
	for _, d := range boards {
		form, err := dashboards.Form(d.Name)
		etcdtest.OK(t, err)
		all["dashboards/"+d.Name+".json"] = []byte(form)
	}
	return all
}

// Keeping longLabel makes the exporter's rules too large for one object.
const longLabel = "the_business_unit_that_owns_and_pays_for_this_etcd_cluster"

// The chart and the program apply the site's settings with separate code, so their rules, dashboards,
// templates and routes are compared.
func TestChartAppliesSiteSettingsLikeRenderCommand(t *testing.T) {
	suite.Kubernetes(t)
	for name, section := range map[string]string{
		"default": `{}`,
		"custom":  `{"cluster_label": "etcd", "keep_labels": ["team"], "custom_rules": ` + someCustomRules + `}`,
		"yields":  `{"native_limits": {"wal_fsync_p99_seconds_warning": "600ms", "db_quota_ratio_critical": 0.5}}`,
		"large":   `{"keep_labels": ["` + longLabel + `", "team"]}`,
		"theirs": `{"cluster_label": "etcd", "keep_labels": ["cluster", "team"], "etcd_selector": "{job=~\"a\\\\.b\",c!=\"\"}",
			"helper_alerts": false,
			"native_limits": {"watchers": 2000000, "wal_fsync_p99_seconds_warning": "250ms", "request_p99_seconds": "2s",
				"wal_fsync_p99_seconds_critical": 1, "backend_commit_p99_seconds": 0.512, "peer_round_trip_p99_seconds": "409.6ms",
				"db_quota_ratio_warning": 0.7, "db_quota_ratio_critical": 0.85, "keys_fall_ratio": 0.25, "keys_fall_min": 1000,
				"max_leader_changes_per_hour": 6, "max_pending_proposals": 20, "leases": 1000000}}`,
	} {
		t.Run(name, func(t *testing.T) {
			text := `{"api": {"external_url": "https://etcd.example.com"}, "prometheus": ` + section +
				`, "clusters": [
				{"name": "a", "endpoints": ["127.0.0.1:1"], "labels": {"team": "d$b"}, "data_volume": "{job=\"node\",disk=\"default\"}"},
				{"name": "b$1", "endpoints": ["127.0.0.1:2"], "data_volume": "job=\"b\""}, {"name": "c", "endpoints": ["127.0.0.1:3"]}`
			for i := range 17 { // enough for a tree of volumes
				text += fmt.Sprintf(`, {"name": "n%d", "endpoints": ["127.0.0.2:%d"], "data_volume": "n=\"%d\""}`, i, i+1, i)
			}
			text += "]}"
			file := filepath.Join(t.TempDir(), "monitor.yml")
			etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o600))
			c, _, err := config.Load(file, config.Overrides{})
			etcdtest.OK(t, err)

			flags := []string{"--set-json=config=" + text, "--set=preset=external,apiServer.quota=8GiB," +
				"prometheusOperator.enabled=true,prometheusOperator.nativeRules=true"}
			made := render(t, "a", chart, append(flags, "--set=alertmanager.config=any")...)
			sameRules(t, made, c)
			sameDashboards(t, made, c.Prometheus())
			sameTemplates(t, made, c.Prometheus())

			for _, severity := range config.Severities {
				flags = append(flags, "--set=alertmanager.receivers."+severity+".slackConfigs[0].channel=a")
			}
			sameRoutes(t, render(t, "a", chart, flags...), c)
		})
	}
}

func sameRules(t *testing.T, made []object, c *config.File) {
	t.Helper()
	var printed []object
	for _, name := range rules.Names {
		options := rules.Options{Site: c.Prometheus(), StatusPage: c.ExternalURL().String(), NoHelpers: !c.HelperAlerts()}
		options = options.WithCustomRules(c.CustomRules()).WithDataVolumes(c.DataVolumes())
		if name == rules.APIServer {
			options.Quotas = rules.Quotas{"": 8 << 30}
		}
		text, err := rules.Manifest{}.Render(name, options)
		etcdtest.OK(t, err)
		printed = append(printed, documents(t, text)...)
	}
	sameGroups(t, withoutCommands(groupsIn(t, made)...), withoutCommands(groupsIn(t, printed)...))

	// If the rules are too large, both split them in the same way.
	if !slices.Contains(c.Prometheus().Keep, longLabel) {
		return
	}
	for _, want := range printed {
		name := "PrometheusRule a-" + strings.Replace(in[string](t, want, "metadata", "name"), rulefile.DataVolume, "disks", 1)
		got := slices.DeleteFunc(slices.Clone(made), func(o object) bool { return identity(t, o) != name })
		sameGroups(t, groupsIn(t, got), in[[]any](t, want, "spec", "groups"))
	}
}

func sameDashboards(t *testing.T, made []object, site promql.Site) {
	t.Helper()
	files := map[string]string{}
	for _, o := range ofKind(made, "ConfigMap") {
		for name, text := range in[object](t, o, "data") {
			files[name] = text.(string)
		}
	}

	all, err := dashboards.All()
	etcdtest.OK(t, err)
	for _, d := range all {
		text, err := dashboards.Render(d.Name, "", site)
		etcdtest.OK(t, err)
		var got, want any
		etcdtest.OK(t, json.Unmarshal([]byte(files["etcd-monitor-"+d.Name+".json"]), &got))
		etcdtest.OK(t, json.Unmarshal(text, &want))
		if !reflect.DeepEqual(got, want) {
			t.Errorf("the dashboard %s differs from that of the program", d.Name)
		}
	}
}

func sameTemplates(t *testing.T, made []object, site promql.Site) {
	t.Helper()
	templates, err := rules.RenderTemplates(site)
	etcdtest.OK(t, err)
	for name, want := range templates {
		if got := in[string](t, ofKind(made, "Secret")[0], "stringData", name); strings.TrimSpace(got) != strings.TrimSpace(string(want)) {
			t.Errorf("the template %s differs from that of the program:\n%s", name, got)
		}
	}
}

func sameRoutes(t *testing.T, made []object, c *config.File) {
	t.Helper()
	d, err := rules.Alertmanager(c.Alerts(), rules.DeliveryOptions{Site: c.Prometheus()})
	etcdtest.OK(t, err)
	text, err := d.Additions("")
	etcdtest.OK(t, err)
	var want object
	etcdtest.OK(t, yaml.Unmarshal(text, &want))
	got := in[object](t, ofKind(made, "AlertmanagerConfig")[0], "spec")

	route, ours := in[object](t, got, "route"), in[object](t, want, "route", "routes", 0)
	if !reflect.DeepEqual(route["groupBy"], ours["group_by"]) {
		t.Errorf("the chart groups by %v, and the program by %v", route["groupBy"], ours["group_by"])
	}
	for _, matcher := range in[[]any](t, ours, "matchers") {
		if !strings.Contains(matchers(t, route, "matchers"), matcher.(string)) {
			t.Errorf("without %s, the chart's route takes other people's alerts", matcher)
		}
	}
	inChart := exceptions(route, "groupWait", "groupBy", func(r object) string { return matchers(t, r, "matchers") })
	inFile := exceptions(ours, "group_wait", "group_by", func(r object) string { return fmt.Sprint(r["matchers"]) })
	if len(inFile) == 0 || !slices.Equal(inChart, inFile) {
		t.Errorf("below the severities, the chart has\n%q\nand the program\n%q", inChart, inFile)
	}

	for i, rule := range in[[]any](t, want, "inhibit_rules") {
		if equal := in[object](t, got, "inhibitRules", i)["equal"]; !reflect.DeepEqual(equal, rule.(object)["equal"]) {
			t.Errorf("the chart compares %v in %v", equal, rule)
		}
	}
}

// exceptions describes the routes below those of the severities that wait or group in their own way.
func exceptions(top object, waitKey, groupKey string, matchersOf func(object) string) (all []string) {
	words := func(route any) []string { return strings.Fields(strings.Trim(matchersOf(route.(object)), "[]")) }
	for _, severity := range top["routes"].([]any) {
		routes, _ := severity.(object)["routes"].([]any)
		for _, route := range routes {
			if wait, group := route.(object)[waitKey], route.(object)[groupKey]; wait != nil || group != nil {
				all = append(all, fmt.Sprint(words(severity), words(route), wait, group))
			}
		}
	}
	slices.Sort(all)
	return all
}

func TestChartKeepsWatchdogAlertIfItHasAReceiver(t *testing.T) {
	suite.Kubernetes(t)
	generated := func(a config.Alerts) string {
		d, err := rules.Alertmanager(a, rules.DeliveryOptions{})
		etcdtest.OK(t, err)
		file := filepath.Join(t.TempDir(), "alertmanager.yml")
		etcdtest.OK(t, os.WriteFile(file, d.Config, 0o600))
		return "--set-file=alertmanager.config=" + file
	}

	for _, c := range []struct {
		value     string
		watchdogs int
	}{
		{value: "alertmanager.receivers.critical.slackConfigs[0].channel=a"},
		{value: generated(config.Alerts{})},
		{value: generated(config.Alerts{WatchdogFile: "/watchdog"}), watchdogs: 1},
		{value: "alertmanager.receivers.watchdog.webhookConfigs[0].url=https://watchdog.example.com", watchdogs: 1},
		{value: "config.alerts.watchdog_url_file=/watchdog", watchdogs: 1},
		{value: "config.alerts.webhook.enabled=true,config.alerts.webhook.url=https://hook.example.com", watchdogs: 1},
		{value: "config.prometheus.helper_alerts=watchdog", watchdogs: 1},
	} {
		text := string(template(t, "prometheusrule.yaml",
			"preset=kubeadm", "prometheusOperator.enabled=true", "config.prometheus.helper_alerts=false", c.value))
		helpers, watchdogs := strings.Count(text, "severity: none"), strings.Count(text, "alert: "+rules.WatchdogAlert)
		if helpers != c.watchdogs || watchdogs != c.watchdogs {
			t.Errorf("%+v: %d helper alerts, %d watchdogs", c, helpers, watchdogs)
		}
	}
}

func TestChartRejectsInvalidPrometheusSettings(t *testing.T) {
	suite.Kubernetes(t)
	const delivered = "prometheusOperator.nativeRules=true,alertmanager.receivers.critical.slackConfigs[0].channel=a"
	for value, want := range map[string]string{
		"cluster_label=a-b":                    "cluster_label",
		"keep_labels={job}":                    "keep_labels",
		"keep_labels={cluster}":                "identifies the etcd cluster",
		"keep_labels={namespace}":              "would overwrite",
		"helper_alerts=off":                    "helper_alerts",
		"etcd_selector=etcd":                   "not a list of matchers",
		"native_limits.request_p99_seconds=1m": "request_p99_seconds",

		"custom_rules.EtcdQuorumLost.enabled=false":   "alerts.no_paging",
		"custom_rules.EtcdCPUHigh.labels.namespace=a": "choose another name",

		"custom_rules.EtcdCPUHigh.for=1h,config.prometheus.custom_rules.EtcdCPUHigh/warning.for=2h": "the same alert",
	} {
		_, err := templated(t, "", "preset=kubeadm", "prometheusOperator.enabled=true", delivered, "config.prometheus."+value)
		if err == nil {
			t.Errorf("%s is accepted", value)
		} else if _, said, _ := strings.Cut(err.Error(), "exit status"); !strings.Contains(said, want) {
			t.Errorf("%s: want %q: %s", value, want, said)
		}
	}
}
