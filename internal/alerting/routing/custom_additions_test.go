package routing_test

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestWithoutChannelAlertsReachTheSitesOwnReceivers(t *testing.T) {
	suite.Rules(t)
	c, _, err := loadRoutes(t, "\n  watchdog_url_file: /watchdog", `
routes:
  - {match: {owner: dba}, receiver: dba, continue: true}
  - {matchers: [shift = day], receiver: dba, active_time_intervals: [office]}
  - {matchers: [shift = never], receiver: nobody}
receivers: [{name: dba, `+hook+`}]`+office)
	etcdtest.OK(t, err)
	d, err := routing.Render(bundled, c.Alerts(), routing.Options{ConsoleURL: "http://127.0.0.1"})
	etcdtest.OK(t, err)

	for hasHelpers, helperGoesTo := range map[bool]string{true: "etcd-nobody", false: "chat"} {
		text, err := d.AdditionsWithoutChannel("*.tmpl", hasHelpers)
		etcdtest.OK(t, err)

		file := decode(t, text)
		root := file["route"].(map[string]any)
		root["receiver"] = "chat"
		root["routes"] = append(root["routes"].([]any), map[string]any{"matchers": []string{"severity = critical"}, "receiver": "pager"})
		file["receivers"] = append(file["receivers"].([]any), map[string]any{"name": "chat"}, map[string]any{"name": "pager"})
		merged, err := yaml.Marshal(file)
		etcdtest.OK(t, err)

		for given, want := range map[string]string{
			"severity=critical":                           "pager",
			"severity=warning":                            "chat",
			"severity=warning owner=dba":                  "etcd-dba,chat",
			"severity=critical owner=dba":                 "etcd-dba,chat,pager",
			"severity=warning shift=day":                  "etcd-dba",
			"severity=warning owner=dba shift=never":      "etcd-dba,etcd-nobody",
			"severity=warning owner=dba origin=other":     "chat",
			"severity=none owner=dba":                     helperGoesTo,
			"severity=none alertname=EtcdMonitorWatchdog": "etcd-watchdog",
		} {
			labels := append([]string{"alertname=EtcdTest", "origin=exporter"}, strings.Fields(given)...)
			if got := receiversOf(t, merged, labels...); got != want {
				t.Errorf("%s goes to %s, want %s", given, got, want)
			}
		}
	}
}
