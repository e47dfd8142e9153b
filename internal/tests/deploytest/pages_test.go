package deploytest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Each receiver is absent, or has a channel. The one for pages can also be empty.
func TestChartSendsEveryPageToAPerson(t *testing.T) {
	suite.Kubernetes(t)
	const channel = `{"slackConfigs": [{}]}`

	for _, critical := range []string{"", `{"slackConfigs": []}`, channel} {
		for set := range 8 {
			var entries []string
			if critical != "" {
				entries = append(entries, `"critical": `+critical)
			}

			// The site's default receiver gets the pages that the chart's routes leave alone.
			want := "theirs"
			for i, name := range []string{"watchdog", "info", "warning"} {
				if set>>i&1 == 1 {
					entries = append(entries, fmt.Sprintf("%q: %s", name, channel))
					want = strings.Replace(name, "watchdog", "theirs", 1)
				}
			}
			if critical == channel {
				want = "critical"
			}

			receivers := "{" + strings.Join(entries, ", ") + "}"
			text, err := templated(t, "", ordersValues, "prometheusOperator.enabled=true", "--set-json=alertmanager.receivers="+receivers)
			if hasOnlyEmpty := set == 0 && critical != "" && critical != channel; hasOnlyEmpty {
				if err == nil || !strings.Contains(err.Error(), "has no channel") {
					t.Errorf("%s: want a refusal, got %v", receivers, err)
				}
				continue
			}
			etcdtest.OK(t, err)

			if got := pageReceivers(t, objects(t, text)["AlertmanagerConfig"]); got != want {
				t.Errorf("%s: a page goes to %s, want %s", receivers, got, want)
			}
			if hasHelpers := strings.Contains(string(text), "alert: EtcdFaultKnown"); hasHelpers != (want != "theirs") {
				t.Errorf("%s: helper alerts: %t", receivers, hasHelpers)
			}
		}
	}
}

// pageReceivers asks amtool where a page goes if the object, which may be nil, is added as the operator adds it.
func pageReceivers(t *testing.T, config object) string {
	t.Helper()
	root, receivers := object{"receiver": "theirs"}, []any{object{"name": "theirs"}}
	if config != nil {
		root["routes"] = []any{plainRoute(in[object](t, config, "spec", "route"))}
		for _, receiver := range in[[]any](t, config, "spec", "receivers") {
			receivers = append(receivers, object{"name": receiver.(object)["name"]})
		}
	}

	text, err := json.Marshal(object{"route": root, "receivers": receivers})
	etcdtest.OK(t, err)
	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	etcdtest.OK(t, os.WriteFile(file, text, 0o600))

	out, err := suite.Command(t, buildtest.Tool(t, "amtool"), "config", "routes", "test", "--config.file="+file,
		"alertname=EtcdQuorumLost", "origin=exporter", "severity=critical", "cluster=orders").CombinedOutput()
	if err != nil {
		t.Fatalf("amtool: %v\n%s", err, out)
	}
	return strings.TrimSpace(string(out))
}

// plainRoute returns a route of an AlertmanagerConfig in Alertmanager's syntax, without its timing.
func plainRoute(route object) object {
	var matchers, children []any
	for _, m := range route["matchers"].([]any) {
		matchers = append(matchers, fmt.Sprintf("%s%s%q", m.(object)["name"], m.(object)["matchType"], m.(object)["value"]))
	}

	below, _ := route["routes"].([]any)
	for _, child := range below {
		children = append(children, plainRoute(child.(object)))
	}
	return object{"receiver": route["receiver"], "matchers": matchers, "routes": children}
}
